use std::collections::BTreeMap;

use orlop_plan::{
    Password,
    broker::reading::{Argument, Policy},
};

use super::*;

#[test]
fn names_are_encoded_as_one_path_segment() {
    assert_eq!(encoded("jobs.retry.1"), "jobs.retry.1");
    assert_eq!(encoded("a/b c%"), "a%2Fb%20c%25");
}

#[test]
fn statistics_are_parsed_and_missing_ones_are_none() {
    let text = r#"# TYPE rabbitmq_detailed_queue_messages_ready gauge
rabbitmq_detailed_queue_messages_ready{vhost="orlop",queue="jobs"} 58
rabbitmq_detailed_queue_messages_unacked{vhost="orlop",queue="jobs"} 2.0
rabbitmq_detailed_queue_exchange_messages_published_total{vhost="orlop",exchange="",queue="jobs"} 100
rabbitmq_detailed_queue_exchange_messages_published_total{vhost="orlop",exchange="amq.topic",queue="jobs"} 5
rabbitmq_detailed_queue_messages_ready{vhost="orlop",queue="jobs.dead"} NaN
rabbitmq_build_info{rabbitmq_version="4.3.6"} 1
"#;
    let counts = metrics::parse(text);
    let jobs = counts["jobs"];
    assert_eq!(jobs.ready, Some(58));
    assert_eq!(jobs.unacknowledged, Some(2));
    assert_eq!(jobs.published_total, Some(105));
    assert_eq!(jobs.acknowledged_total, None);
    assert!(!counts.contains_key("jobs.dead"));
}

fn answer(status: u16, body: &str) -> Answer {
    Answer {
        status: StatusCode::from_u16(status).unwrap(),
        body: body.to_owned().into(),
    }
}

#[test]
fn alarms_are_distinguished_by_their_resource() {
    assert_eq!(
        alarms(&answer(200, r#"{"status":"ok"}"#)),
        Ok(BTreeSet::new())
    );
    let body = r#"{"status":"failed","reason":"There are alarms in effect in the cluster",
        "alarms":[{"node":"rabbit@node","resource":"disk space"},{"node":"rabbit@node","resource":"memory"}]}"#;
    let both = BTreeSet::from([Alarm::Disk, Alarm::Memory]);
    assert_eq!(alarms(&answer(503, body)), Ok(both));
    let unavailable = alarms(&answer(503, "starting"));
    assert!(
        matches!(unavailable, Err(ReadFailure::Failed(_))),
        "{unavailable:?}"
    );
}

#[test]
fn an_error_contains_the_reason_of_the_broker() {
    let body = r#"{"error":"bad_request","reason":"inequivalent arg 'x-queue-type'"}"#;
    let expected = ReadFailure::Failed("400 Bad Request: inequivalent arg 'x-queue-type'".into());
    assert_eq!(failure(&answer(400, body)), expected);
    let refused = failure(&answer(401, r#"{"error":"not_authorized"}"#));
    assert!(
        matches!(refused, ReadFailure::CredentialsRefused(_)),
        "{refused:?}"
    );
}

#[test]
fn definitions_of_other_virtual_hosts_are_ignored() {
    let text = r#"{
        "rabbitmq_version": "4.3.6",
        "vhosts": [{"name": "orlop"}, {"name": "/"}],
        "users": [{"name": "app", "tags": [], "password_hash": "h"}, {"name": "old", "tags": "monitoring,policymaker"}],
        "permissions": [
            {"user": "app", "vhost": "orlop", "configure": "^$", "write": "w", "read": "r"},
            {"user": "app", "vhost": "/", "configure": ".*", "write": ".*", "read": ".*"}
        ],
        "policies": [{"vhost": "orlop", "name": "orlop.jobs", "pattern": "^jobs$",
            "apply-to": "quorum_queues", "priority": 100,
            "definition": {"message-ttl": 5, "overflow": "reject-publish"}}],
        "queues": [
            {"name": "jobs", "vhost": "orlop", "durable": true, "type": "quorum", "arguments": {"x-queue-type": "quorum"}},
            {"name": "jobs", "vhost": "/", "durable": false, "type": "classic", "arguments": {}}
        ]
    }"#;
    let definitions: Definitions = serde_json::from_str(text).unwrap();
    let reading = definitions.reading("orlop");
    assert_eq!(reading.permissions["app"].configure, "^$");
    assert_eq!(reading.queues["jobs"].kind, "quorum");
    assert_eq!(reading.policies["orlop.jobs"].definition.len(), 2);
    assert_eq!(reading.users["old"].tags.len(), 2);
}

/// The broker in the environment variable `ORLOP_TEST_RABBITMQ`, as `HOST PASSWORD`. It has the
/// default ports and the user `orlop-admin`.
fn real_broker() -> RabbitMqSource {
    let named = std::env::var("ORLOP_TEST_RABBITMQ").expect("ORLOP_TEST_RABBITMQ");
    let (host, password) = named.split_once(' ').expect("HOST PASSWORD");
    RabbitMqSource {
        host: host.to_owned(),
        port: orlop_contract::queue::MANAGEMENT_PORT,
        vhost: "test".to_owned(),
        user: orlop_contract::queue::ADMIN_USER.to_owned(),
        password: Password::new(password.to_owned()),
        nodes: Vec::new(),
        external: None,
    }
}

fn commands() -> [Action; 5] {
    let name = || "jobs".to_owned();
    [
        Action::PutVhost,
        Action::PutUser {
            name: name(),
            user: User {
                tags: BTreeSet::new(),
                password_hash: "YWJjZOagPol7Y08IUQ+YiU4JrcWSkR3KFH4LulsQpZWzkSYe".to_owned(),
            },
        },
        Action::PutPermission {
            user: name(),
            permission: Permission {
                configure: "^$".to_owned(),
                write: "^amq\\.default$".to_owned(),
                read: ".*".to_owned(),
            },
        },
        Action::PutPolicy {
            name: name(),
            policy: Policy {
                pattern: "^jobs$".to_owned(),
                apply_to: "quorum_queues".to_owned(),
                priority: 100,
                definition: BTreeMap::from([
                    ("message-ttl".to_owned(), Argument::Number(60_000)),
                    ("delivery-limit".to_owned(), Argument::Number(-1)),
                    (
                        "overflow".to_owned(),
                        Argument::Text("reject-publish".to_owned()),
                    ),
                ]),
            },
        },
        Action::DeclareQueue { name: name() },
    ]
}

#[tokio::test]
#[ignore = "needs a RabbitMQ: ORLOP_TEST_RABBITMQ"]
async fn commands_have_the_same_effect_once_and_twice() {
    let (broker, kept) = (real_broker(), Connections::default());
    for action in commands().iter().chain(&commands()) {
        perform(&broker, action).await.unwrap();
    }
    let reading = read(&broker, &kept).await.unwrap();
    for action in commands() {
        match action {
            Action::PutVhost => assert!(reading.vhosts.contains("test")),
            Action::PutUser { name, user } => assert_eq!(reading.users[&name], user),
            Action::PutPermission { user, permission } => {
                assert_eq!(reading.permissions[&user], permission);
            }
            Action::PutPolicy { name, policy } => assert_eq!(reading.policies[&name], policy),
            Action::DeclareQueue { name } => assert_eq!(reading.queues[&name].kind, "quorum"),
            other => panic!("no command would {other}"),
        }
    }
    assert_eq!(reading.alarms, BTreeSet::new());
    let counted = async {
        loop {
            let reading = read(&broker, &kept).await.unwrap();
            if reading.queues["jobs"].statistics.ready == Some(0) {
                return;
            }
        }
    };
    tokio::time::timeout(Duration::from_secs(10), counted)
        .await
        .unwrap();

    let name = "jobs".to_owned();
    for _ in 0..2 {
        perform(&broker, &Action::DeletePolicy { name: name.clone() })
            .await
            .unwrap();
    }
    assert!(
        !read(&broker, &kept)
            .await
            .unwrap()
            .policies
            .contains_key("jobs")
    );
}

#[tokio::test]
#[ignore = "needs a RabbitMQ: ORLOP_TEST_RABBITMQ"]
async fn a_wrong_password_differs_from_a_missing_broker() {
    let wrong = RabbitMqSource {
        password: Password::new("wrong".to_owned()),
        ..real_broker()
    };
    let refused = read(&wrong, &Connections::default()).await;
    assert!(
        matches!(refused, Err(ReadFailure::CredentialsRefused(_))),
        "{refused:?}"
    );
    let nowhere = RabbitMqSource {
        port: 1,
        ..real_broker()
    };
    let unreachable = read(&nowhere, &Connections::default()).await;
    assert!(
        matches!(unreachable, Err(ReadFailure::Unreachable(_))),
        "{unreachable:?}"
    );
}
