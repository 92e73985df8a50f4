//! Data services that do not answer keep no other object waiting.
//!
//! Two hundred external brokers, each with a pool of workers, have the address of a server that accepts
//! connections and sends nothing. So each of their polls lasts until its deadline. They are in the
//! namespace of the real application, where taking turns between namespaces cannot help it.

use std::time::Duration;

use anyhow::{Result, ensure};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use orlop_suites::{Operator, TestNamespace, figure, in_namespace, wait_for_reason};
use serde_json::{Value, json};

use super::{REQUESTS_AT_ONCE, rest, urgent::Urgent};

const BROKERS: u32 = 200;
const REPORTED_WITHIN: Duration = Duration::from_mins(10);
/// Requests in a second that a broker and its pool may make at rest. They read their six Secrets every 15
/// seconds.
const REST_REQUESTS_MAX: f64 = 0.45;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes ten minutes: cargo xtask soak fleet"]
async fn two_hundred_silent_brokers_delay_no_urgent_work() -> Result<()> {
    in_namespace("silent", async |namespace| {
        let operator = Operator::of(&namespace.cluster);
        let urgent = Urgent::start(namespace).await?;
        let container = operator.container().await?;
        namespace.start(&server()).await?;
        let before = rest(namespace, &operator, "without-silent").await?;
        let created = stream::iter(0..BROKERS).map(|number| create(namespace, number));
        let brokers: Vec<_> = created.buffered(REQUESTS_AT_ONCE).try_collect().await?;
        for broker in &brokers {
            wait_for_reason(
                namespace,
                broker,
                "Unreachable",
                &["no answer"],
                REPORTED_WITHIN,
            )
            .await?;
        }
        let requests = (rest(namespace, &operator, "silent").await? - before) / f64::from(BROKERS);
        ensure!(
            requests <= REST_REQUESTS_MAX,
            "{requests} requests in a second for each broker"
        );
        urgent.is_done_during("silent").await?;
        figure(
            "fleet.silent.memory",
            operator.memory().await?.anonymous >> 20,
            "MiB",
        );
        ensure!(
            operator.container().await? == container,
            "the operator has restarted"
        );
        Ok(())
    })
    .await
}

fn server() -> Value {
    let script = "require('net').createServer(s => s.on('error', () => {}).resume()).listen(15672)";
    json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "AppService", "metadata": {"name": "silent"},
        "spec": {
            "image": "orlop.dev/fixture-jobs:1", "args": ["-e", script], "replicas": 1,
            "port": 15672, "protocol": "TCP",
        },
    })
}

/// Returns the manifest of the broker. Each has a virtual host of its own, because equal addresses would
/// share a poller.
async fn create(namespace: &TestNamespace, number: u32) -> Result<Value> {
    let (name, host) = (
        format!("silent-{number}"),
        format!("silent.{}.svc", namespace.name()),
    );
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": name},
        "stringData": {
            "uri": format!("amqp://user:password@{host}/{name}"),
            "management-uri": format!("http://{host}:15672"),
        },
    });
    let broker = json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "BrokerTier", "metadata": {"name": name},
        "spec": {"external": {"secretName": name}, "rabbitmq": {"queues": [{"name": "jobs"}]}},
    });
    let pool = json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "WorkerPool", "metadata": {"name": format!("pool-{number}")},
        "spec": {
            "source": {"rabbitmq": {"broker": name, "queue": "jobs"}},
            "handler": {"http": {"service": "handler", "path": "/job"}},
            "scale": {"min": 0, "max": 1},
        },
    });
    for manifest in [&secret, &broker, &pool] {
        namespace.apply(manifest).await?;
    }
    Ok(broker)
}
