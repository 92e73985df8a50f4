//! A RabbitMQ becomes a cluster while it runs.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::{
    ResourceExt as _,
    api::{DeleteParams, ListParams},
};
use orlop_suites::{
    JobLedger, WAIT_MAX, broker_nodes, eventually, figure, figure_seconds, fixture, in_namespace,
    process, with,
};
use serde_json::json;
use tokio::time::Instant;

#[tokio::test]
async fn a_broker_with_messages_grows_to_three_nodes_and_loses_the_first_with_its_volume()
-> Result<()> {
    in_namespace("broker-cluster", async |namespace| {
        let app = with(
            fixture("ledger-rabbitmq")?,
            "/spec/workers/0/replicas",
            json!(0),
        )?;
        namespace.start(&app).await?;
        let ledger = JobLedger::of(namespace).await?;
        ledger.post("/publish?queue=jobs&count=1000").await?;
        let first = broker_nodes(namespace).await?.pop().context("no node")?;

        let (app, began) = (
            with(app, "/spec/brokers/0/rabbitmq/nodes", json!(3))?,
            Instant::now(),
        );
        namespace.start(&app).await?;
        figure_seconds("broker.one-to-three-nodes", began.elapsed());
        let nodes = broker_nodes(namespace).await?;
        ensure!(
            nodes[0].uid() == first.uid(),
            "the first node was restarted"
        );
        let of_broker = ListParams::default().labels("orlop.dev/owner-kind=BrokerTier");
        let zones = namespace.pod_zones(&of_broker).await?;
        let distinct: BTreeSet<_> = zones.values().collect();
        ensure!(distinct.len() == 3, "{zones:?}");

        // The first thousand jobs can then only come from the new nodes.
        ledger.post("/start?queue=jobs").await?;
        let (claims, now) = (
            namespace.api::<PersistentVolumeClaim>(),
            DeleteParams::default(),
        );
        claims.delete("data-app-mq-0", &now).await?;
        process::kill(&nodes[0])?;
        let pods = namespace.api::<Pod>();
        pods.delete("app-mq-0", &now.grace_period(0)).await?;
        eventually(WAIT_MAX, "the node has a new pod", async || {
            ensure!(
                pods.get("app-mq-0").await?.uid() != first.uid(),
                "it has the old one"
            );
            Ok(())
        })
        .await?;

        // The application is ready when the new node has all messages too.
        namespace
            .start(&with(app, "/spec/workers/0/replicas", json!(2))?)
            .await?;
        ledger.jobs_flow().await?;
        let report = ledger.nothing_is_lost().await?;
        figure("broker.confirmed-and-done", report.confirmed, "jobs");
        Ok(())
    })
    .await
}
