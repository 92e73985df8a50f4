//! A broker keeps its queues, messages and credentials.

use std::{collections::BTreeSet, net::SocketAddr};

use anyhow::{Result, ensure};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use http::{Method, Request};
use k8s_openapi::api::core::v1::Pod;
use kube::api::DeleteParams;
use orlop_suites::{
    Operator, WAIT_MAX, eventually, eventually_intact, figure_seconds, fixture, in_namespace,
    readiness, send, wait_for_reason, with,
};
use serde_json::{Value, json};
use tokio::time::Instant;

use crate::data_tier::DataTier;

/// Three Secrets, a ConfigMap, two Services and a StatefulSet.
const OBJECTS: usize = 7;

#[tokio::test]
async fn deleted_objects_and_queues_of_a_broker_are_created_again_and_messages_are_kept()
-> Result<()> {
    in_namespace("broker", async |namespace| {
        let tier = DataTier::start(namespace, fixture("broker")?).await?;
        let broker = tier.object().await?;
        let queues = broker.data.pointer("/status/queues");
        ensure!(
            queues == Some(&json!(["jobs"])),
            "the status has {queues:?}"
        );
        let expected = ["jobs", "jobs.dead", "jobs.retry.1", "jobs.retry.2"];
        let management = Management::of(&tier).await?;
        let queues = management.queues().await?;
        ensure!(
            queues == expected.map(str::to_owned).into(),
            "the broker has {queues:?}"
        );

        management.publish("jobs", 10).await?;
        rejected_messages_become_dead_letters(&management).await?;
        the_dead_letter_is_in_the_metrics(&tier).await?;
        deleted_definitions_are_restored(&management).await?;
        jobs_without_a_declared_queue_are_counted(&tier).await?;

        let password = tier.secret("binding", "password").await?;
        tier.recreates_deleted_objects(OBJECTS).await?;
        let management = Management::of(&tier).await?;
        management.holds("jobs", 9).await?;
        management.holds("jobs.dead", 1).await?;
        let after = tier.secret("binding", "password").await?;
        ensure!(after == password, "users have another password");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn messages_and_credentials_survive_a_changed_password_and_a_new_broker() -> Result<()> {
    in_namespace("new-broker", async |namespace| {
        let manifest = fixture("broker")?;
        let tier = DataTier::start(namespace, manifest.clone()).await?;
        let management = Management::of(&tier).await?;
        management.publish("jobs", 50).await?;

        let changed = json!({"password": "changed", "tags": ["administrator"]});
        let user = "/api/users/orlop-admin";
        management.call(Method::PUT, user, Some(changed)).await?;
        let began = Instant::now();
        let reason = "CredentialsRefused";
        wait_for_reason(namespace, &manifest, reason, &["broker-auth"], WAIT_MAX).await?;
        figure_seconds("broker.changed-password-reported", began.elapsed());
        // At its start the broker sets the password of the Secret.
        let pods = namespace.api::<Pod>();
        pods.delete("broker-0", &DeleteParams::default()).await?;
        tier.ready().await?;
        management.holds("jobs", 50).await?;

        let password = tier.secret("auth", "admin-password").await?;
        tier.delete().await?;
        let claims = tier.volume_claims().await?;
        ensure!(claims == 1, "{claims} volumes are left");
        tier.create().await?;
        let after = tier.secret("auth", "admin-password").await?;
        ensure!(after == password, "the administrator has another password");
        let management = Management::of(&tier).await?;
        management.holds("jobs", 50).await?;
        dead_letters_are_shown_requeued_and_purged(&tier, &management).await
    })
    .await
}

async fn rejected_messages_become_dead_letters(management: &Management) -> Result<()> {
    management.reject("jobs", 1).await?;
    management.holds("jobs.dead", 1).await?;
    management.holds("jobs", 9).await
}

async fn the_dead_letter_is_in_the_metrics(tier: &DataTier<'_>) -> Result<()> {
    let operator = Operator::of(&tier.namespace.cluster);
    eventually_intact(WAIT_MAX, "the dead letter is counted", async || {
        let metrics = operator.metrics().await?;
        let count = metrics.sum_in("orlop_queue_dead_letters", tier.namespace.name());
        ensure!(count.total_cmp(&1.0).is_eq(), "the metric is {count}");
        Ok(())
    })
    .await
}

/// `orlop queue`. The queue `jobs` holds the messages 0 to 49.
async fn dead_letters_are_shown_requeued_and_purged(
    tier: &DataTier<'_>,
    management: &Management,
) -> Result<()> {
    let namespace = tier.namespace;
    let queue = async |arguments: &[&str]| namespace.orlop_queue(arguments).await;
    management.reject("jobs", 12).await?;
    eventually_intact(WAIT_MAX, "the dead letters are listed", async || {
        let listed = queue(&["list"]).await?;
        let items = listed["items"].as_array().into_iter().flatten();
        let counts: Value = items.map(|it| json!([it["queue"], it["ready"]])).collect();
        let expected = json!([
            ["jobs", 38],
            ["jobs.retry.1", 0],
            ["jobs.retry.2", 0],
            ["jobs.dead", 12]
        ]);
        ensure!(counts == expected, "{listed}");
        Ok(())
    })
    .await?;

    // Of the dead letters, 1, 10 and 11 match.
    let filter = "--filter=message 1";
    for (limit, expected) in [("--limit=10", 3), ("--limit=2", 2)] {
        let shown = queue(&["peek", "jobs.dead", filter, limit]).await?;
        let items = shown["items"].as_array().into_iter().flatten();
        let matches: Vec<_> = items
            .map(|it| it.to_string().contains("message 1"))
            .collect();
        ensure!(matches == vec![true; expected], "{shown}");
        management.holds("jobs.dead", 12).await?;
    }
    for (arguments, field, count, left) in [
        (["requeue", "jobs", filter, "--limit=2"], "moved", 2, 10),
        (["purge", "jobs.dead", filter, "--yes"], "deleted", 1, 9),
        (
            ["purge", "jobs.dead", "--limit=4", "--yes"],
            "deleted",
            4,
            5,
        ),
    ] {
        let result = queue(&arguments).await?;
        ensure!(result[field] == count, "{arguments:?}: {result}");
        management.holds("jobs.dead", left).await?;
    }
    management.holds("jobs", 40).await
}

async fn deleted_definitions_are_restored(management: &Management) -> Result<()> {
    let before = management.definitions().await?;
    for path in [
        "/api/queues/orlop/jobs.retry.1",
        "/api/policies/orlop/orlop.jobs",
        "/api/users/app",
    ] {
        management.call(Method::DELETE, path, None).await?;
        eventually(WAIT_MAX, format!("{path} is restored"), async || {
            let now = management.definitions().await?;
            ensure!(now == before, "the definitions are {now}");
            Ok(())
        })
        .await?;
    }
    Ok(())
}

/// Declares the queue `jobs`, which holds nine messages, under another name and back.
async fn jobs_without_a_declared_queue_are_counted(tier: &DataTier<'_>) -> Result<()> {
    let broker = fixture("broker")?;
    let renamed = with(
        broker.clone(),
        "/spec/rabbitmq/queues/0/name",
        json!("tasks"),
    )?;
    let warning = "9 jobs wait in 'jobs', which is not declared any more";
    for (manifest, is_warned) in [(renamed, true), (broker, false)] {
        tier.namespace.apply(&manifest).await?;
        let what = format!("a warning about the queue: {is_warned}");
        eventually(WAIT_MAX, what, async || {
            let readiness = readiness(&tier.object().await?)?;
            let has_warning = readiness.message.contains(warning);
            ensure!(readiness.ready && has_warning == is_warned, "{readiness}");
            Ok(())
        })
        .await?;
    }
    Ok(())
}

/// Management interface of a broker.
struct Management {
    address: SocketAddr,
    authorization: String,
}

impl Management {
    async fn of(tier: &DataTier<'_>) -> Result<Self> {
        let password = tier.secret("auth", "admin-password").await?;
        let credentials = BASE64_STANDARD.encode(format!("orlop-admin:{password}"));
        Ok(Self {
            address: SocketAddr::new(tier.address().await?, 15672),
            authorization: format!("Basic {credentials}"),
        })
    }

    async fn call(&self, method: Method, path: &str, body: Option<Value>) -> Result<Value> {
        let request = Request::builder()
            .method(method)
            .uri(path)
            .header("authorization", &self.authorization)
            .header("content-type", "application/json")
            .body(body.map_or_default(|body| body.to_string()))?;
        let response = send(self.address, request).await?;
        ensure!(
            response.status.is_success(),
            "{path}: {} {}",
            response.status,
            response.body
        );
        if response.body.is_empty() {
            return Ok(Value::Null);
        }
        Ok(serde_json::from_str(&response.body)?)
    }

    /// Publishes persistent messages through the default exchange.
    async fn publish(&self, queue: &str, messages: u32) -> Result<()> {
        for number in 0..messages {
            let message = json!({
                "properties": {"delivery_mode": 2},
                "routing_key": queue,
                "payload": format!("message {number}"),
                "payload_encoding": "string",
            });
            let path = "/api/exchanges/orlop/amq.default/publish";
            let response = self.call(Method::POST, path, Some(message)).await?;
            ensure!(response == json!({"routed": true}), "{response}");
        }
        Ok(())
    }

    /// Rejects the first messages of a queue, as a client does that cannot use them.
    async fn reject(&self, queue: &str, count: u32) -> Result<()> {
        let reject = json!({"count": count, "ackmode": "reject_requeue_false", "encoding": "auto"});
        let path = format!("/api/queues/orlop/{queue}/get");
        self.call(Method::POST, &path, Some(reject)).await.map(drop)
    }

    async fn queues(&self) -> Result<BTreeSet<String>> {
        let definitions = self.definitions().await?;
        let queues = definitions["queues"].as_array().into_iter().flatten();
        let names = queues.filter_map(|queue| queue["name"].as_str());
        Ok(names.map(str::to_owned).collect())
    }

    /// Queues, policies, users, permissions and virtual hosts, in a fixed order.
    async fn definitions(&self) -> Result<Value> {
        let mut definitions = self.call(Method::GET, "/api/definitions", None).await?;
        let mut sorted = json!({});
        for part in ["queues", "policies", "users", "permissions", "vhosts"] {
            let mut items = definitions[part].take();
            if let Some(items) = items.as_array_mut() {
                items.sort_by_key(Value::to_string);
            }
            sorted[part] = items;
        }
        Ok(sorted)
    }

    /// Waits until a queue holds this number of ready messages.
    async fn holds(&self, queue: &str, messages: u64) -> Result<()> {
        let path = format!("/api/queues/orlop/{queue}?disable_stats=true&enable_queue_totals=true");
        let what = format!("{queue} holds {messages} messages");
        eventually_intact(WAIT_MAX, what, async || {
            let queue = self.call(Method::GET, &path, None).await?;
            let ready = queue["messages_ready"].as_u64();
            ensure!(ready == Some(messages), "it holds {ready:?}");
            Ok(())
        })
        .await
    }
}
