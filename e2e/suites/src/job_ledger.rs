//! The service `ledger` of the fixtures `ledger-rabbitmq` and `ledger-kafka`. It runs in the cluster, publishes
//! jobs, and handles them. `e2e/fixtures/jobs/ledger.js` describes its requests.

use std::{collections::BTreeMap, net::SocketAddr, time::Duration};

use anyhow::{Context as _, Result, ensure};
use http::Request;
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::{TestNamespace, WAIT_MAX, eventually, eventually_intact, get, send};

pub struct JobLedger {
    address: SocketAddr,
}

/// What the ledger has seen.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct JobReport {
    pub confirmed: u64,
    pub done: u64,
    pub done_by_queue: BTreeMap<String, u64>,
    /// Jobs that the broker has confirmed and that are not done.
    pub missing: u64,
    /// Runs of a message that was done before.
    pub repeated: u64,
    /// Further messages with a job that was done, because the publisher has tried again.
    pub published_twice: u64,
    /// Jobs that were done after a later job with the same key.
    pub out_of_order: u64,
    /// Events of an API, each with the `key` of its record.
    pub events: Vec<Value>,
    /// By queue, the longest time between two jobs in milliseconds.
    job_pauses: BTreeMap<String, u64>,
}

impl JobReport {
    /// The longest time in which no job of the queue was done.
    ///
    /// # Errors
    /// When it had no job.
    pub fn pause(&self, queue: &str) -> Result<Duration> {
        let millis = self.job_pauses.get(queue).context("no job was done")?;
        Ok(Duration::from_millis(*millis))
    }
}

impl JobLedger {
    /// # Errors
    /// When the ledger does not answer.
    pub async fn of(namespace: &TestNamespace) -> Result<Self> {
        let address = SocketAddr::new(namespace.service_ip("app-ledger").await?, 80);
        let ledger = Self { address };
        eventually(WAIT_MAX, "the ledger answers", async || {
            ledger.report().await
        })
        .await?;
        Ok(ledger)
    }

    /// Sends a request such as `/publish?queue=jobs&count=10`.
    ///
    /// # Errors
    /// When it fails.
    pub async fn post(&self, path: &str) -> Result<()> {
        let response = send(self.address, Request::post(path).body(String::new())?).await?;
        ensure!(response.status.is_success(), "{path}: {}", response.body);
        Ok(())
    }

    /// # Errors
    /// When the ledger does not answer.
    pub async fn report(&self) -> Result<JobReport> {
        Ok(serde_json::from_str(
            &get(self.address, "/report").await?.body,
        )?)
    }

    /// Waits until fifty further jobs are confirmed and as many are done.
    ///
    /// # Errors
    /// When the publisher or the workers do not go on.
    pub async fn jobs_flow(&self) -> Result<JobReport> {
        let before = self.report().await?;
        eventually(WAIT_MAX, "jobs flow", async || {
            let now = self.report().await?;
            let flows = now.confirmed >= before.confirmed + 50 && now.done >= before.done + 50;
            ensure!(flows, "{before:?} has become {now:?}");
            Ok(now)
        })
        .await
    }

    /// Stops the publisher, and waits until every confirmed job is done.
    ///
    /// # Errors
    /// When a job is lost.
    pub async fn nothing_is_lost(&self) -> Result<JobReport> {
        self.post("/stop").await?;
        eventually_intact(WAIT_MAX, "every confirmed job is done", async || {
            let report = self.report().await?;
            ensure!(report.missing == 0 && report.done > 0, "{report:?}");
            Ok(report)
        })
        .await
    }
}

impl TestNamespace {
    /// Runs `orlop queue` with these arguments, and returns what it prints as JSON.
    ///
    /// # Errors
    /// When it fails.
    pub async fn orlop_queue(&self, arguments: &[&str]) -> Result<Value> {
        let arguments = [&["queue"], arguments, &["-o", "json", "-n", self.name()]].concat();
        Ok(serde_json::from_str(
            &self.cluster.orlop_succeeds(&arguments).await?,
        )?)
    }
}

/// The pods of the broker's nodes, sorted by name.
///
/// # Errors
/// When they cannot be listed.
pub async fn broker_nodes(namespace: &TestNamespace) -> Result<Vec<Pod>> {
    let nodes = "orlop.dev/owner-kind=BrokerTier,statefulset.kubernetes.io/pod-name";
    let pods = namespace.api::<Pod>();
    Ok(pods.list(&ListParams::default().labels(nodes)).await?.items)
}

/// A component with an own consumer in amqplib or kafkajs, which passes its jobs to the ledger.
#[must_use]
pub fn own_consumer(name: &str, source: &Value) -> Value {
    json!({
        "name": name, "source": source, "uses": [{"name": "ledger"}],
        "image": "orlop.dev/fixture-jobs:1", "args": ["/app/consumer.js"],
    })
}
