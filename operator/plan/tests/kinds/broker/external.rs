//! Brokers that run elsewhere: the binding that follows the user's Secret, and what Orlop changes in them.

use k8s_openapi::{ByteString, api::core::v1::Secret};
use orlop_contract::kafka::{State, TopicState};
use orlop_crds::Reason;
use orlop_plan::{Action, Images, Kind, broker};
use serde_json::{Value, json};

use super::Simulation;
use crate::tier::answer;

/// A broker of this engine after one pass.
fn external(engine: &str, declared: &Value, entries: &[(&str, &str)]) -> Simulation {
    let spec = json!({"external": {"secretName": "access"}, engine: declared});
    let mut simulation = Simulation::of("harbour", "hold", &spec);
    simulation.images = Images::of("registry.example", "1");
    let entry =
        |(key, text): &(&str, &str)| ((*key).to_owned(), ByteString(text.as_bytes().into()));
    let mut secret = Secret::default();
    secret.metadata.name = Some("access".to_owned());
    secret.data = Some(entries.iter().map(entry).collect());
    simulation.observed.secrets.push(secret);
    simulation.pass();
    simulation
}

#[test]
fn a_rabbitmq_gets_only_queues_and_policies() {
    let mut simulation = external(
        "rabbitmq",
        &json!({"queues": [{"name": "letters"}]}),
        &[
            // `echo` and editors end a file with a line break.
            ("uri", "amqps://app:p%40ss%2F@mq.example.org/%2Fshop\n"),
            ("management-uri", "https://mq.example.org/api/"),
        ],
    );
    let keys = ["port", "username", "password", "virtual-host"];
    let entries = keys.map(|key| simulation.secret("hold-binding", key));
    assert_eq!(entries, ["5671", "app", "p@ss/", "/shop"]);
    assert_eq!(simulation.observed.children.len(), 1);

    let empty = broker::BrokerReading::default();
    simulation.observed.snapshots.rabbitmq = Some(answer(empty, simulation.now));
    let plan = simulation.plan();
    assert_eq!(plan.status.endpoint.unwrap(), "amqps://mq.example.org:5671");
    assert!(!plan.actions.is_empty());
    for action in plan.actions {
        let Action::RabbitMq(task) = action else {
            panic!("{action:?} is no command for RabbitMQ");
        };
        let (broker::Action::PutPolicy { name, .. } | broker::Action::DeclareQueue { name }) =
            &task.action
        else {
            panic!("the operator would {}", task.action);
        };
        assert!(name.contains("letters"), "{name}");
        assert_eq!((task.source.port, &*task.source.vhost), (443, "/shop"));
    }
}

#[test]
fn each_spec_lowers_the_retention_of_a_topic_once_and_always_raises_it() {
    const HOUR: i64 = 3_600_000;
    let topics = json!({"topics": [{"name": "letters", "deadLetter": {"keep": "1h"}}]});
    let access = [
        ("bootstrap-servers", "mq:9092"),
        ("security-protocol", "PLAINTEXT"),
    ];
    let mut simulation = external("kafka", &topics, &access);
    // Each line has the generation of the spec, and the retention that this or another application has set.
    for (generation, present, is_changed) in [
        (1, 2 * HOUR, true),
        // The first command may have failed.
        (1, 2 * HOUR, true),
        (1, HOUR, false),
        (1, HOUR / 2, true),
        (1, 2 * HOUR, false),
        (1, -1, false),
        (2, -1, true),
    ] {
        let topic = TopicState {
            partitions: 1,
            retention_millis: Some(present),
            ..TopicState::default()
        };
        let topics = ["letters", "letters.dead"].map(|name| (name.to_owned(), topic.clone()));
        let state = State {
            topics: topics.into(),
            ..State::default()
        };
        simulation.tier.metadata.generation = Some(generation);
        super::kafka::run(&mut simulation, &state);
        let plan = simulation.plan();
        assert_eq!(plan.actions.len(), usize::from(is_changed), "{present}");
        simulation.tier.status = Some(plan.status);
        let message = simulation.ready().1;
        let is_kept = !is_changed && present != HOUR;
        assert_eq!(message.contains("longer retention"), is_kept, "{message}");
    }
}

#[test]
fn a_password_stays_text_in_the_properties_of_a_kafka() {
    let simulation = external(
        "kafka",
        &json!({}),
        &[
            (
                "bootstrap-servers",
                "a.example.org:9096, b.example.org:9096",
            ),
            ("security-protocol", "sasl_ssl"),
            ("sasl-mechanism", "PLAIN"),
            ("username", "$ConnectionString"),
            ("password", "a\"b\\c\nacks=0"),
        ],
    );
    let properties = simulation.secret("hold-binding", "client.properties");
    let lines: Vec<_> = properties.lines().collect();
    assert_eq!(lines.len(), 4, "{properties}");
    assert_eq!(
        lines[0],
        "bootstrap.servers=a.example.org:9096,b.example.org:9096"
    );
    assert!(
        lines[3].ends_with(r#"password="a\\"b\\\\c\\nacks=0";"#),
        "{properties}"
    );
    assert_eq!(simulation.stateful_sets(), [""; 0]);
}

#[test]
fn a_wrong_secret_is_explained_without_its_values() {
    let (management, servers) = (("management-uri", "https://mq"), "bootstrap-servers");
    let cases: [(_, &[_], _); 5] = [
        (
            "rabbitmq",
            &[("uri", "amqp://app:hidden@mq")],
            "management-uri",
        ),
        (
            "rabbitmq",
            &[("uri", "http://app:hidden@mq"), management],
            "amqps://user:",
        ),
        (
            "kafka",
            &[(servers, "hidden:1"), ("security-protocol", "TLS")],
            "SASL_SSL",
        ),
        (
            "kafka",
            &[(servers, "hidden"), ("security-protocol", "SSL")],
            "host:port",
        ),
        (
            "kafka",
            &[(servers, "hidden:1"), ("security-protocol", "SASL_SSL")],
            "SCRAM",
        ),
    ];
    for (engine, entries, expected) in cases {
        let simulation = external(engine, &json!({}), entries);
        let (reason, message) = simulation.ready();
        assert_eq!(reason, Reason::ConfigMissing, "{message}");
        assert!(
            message.contains(expected) && !message.contains("hidden"),
            "{message}"
        );
        assert_eq!(simulation.child(Kind::Secret, "hold-binding"), None);
    }
}
