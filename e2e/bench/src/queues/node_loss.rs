//! The longest time without a finished job when a broker with three nodes loses one.
//!
//! Orlop's worker and a plain consumer each work on a backlog of their own, in a zone that is never cut.
//! Before each fault, both are connected to the node that will be lost. Otherwise chance would decide the result,
//! because a client of another node only waits for a new leader of its queue.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::{ResourceExt as _, api::ListParams};
use orlop_suites::{
    JobLedger, TestNamespace, WAIT_MAX, ZoneFault, broker_nodes, eventually, own_consumer, process,
    ready_object, with,
};
use serde_json::{Value, json};

use super::Engine;
use crate::result::Row;

/// The name in the results, and the queue.
const TOOLS: [(&str, &str); 2] = [("orlop", "runtime"), ("amqplib", "plain")];

pub(super) async fn measure(namespace: &TestNamespace, engine: Engine) -> Result<Vec<Row>> {
    let (app, ledger) = start(namespace, engine).await?;
    let (mut killed, mut cut) = (Vec::new(), Vec::new());
    for node in broker_nodes(namespace).await? {
        connect_clients_to(&node, namespace, &ledger).await?;
        process::kill(&node)?;
        eventually(WAIT_MAX, "the node has restarted", async || {
            let nodes = broker_nodes(namespace).await?;
            let now = nodes
                .iter()
                .find(|it| it.metadata.name == node.metadata.name);
            let restarts = |pod: &Pod| {
                Some(
                    pod.status
                        .as_ref()?
                        .container_statuses
                        .as_ref()?
                        .first()?
                        .restart_count,
                )
            };
            ensure!(now.and_then(restarts) > restarts(&node), "not yet");
            Ok(())
        })
        .await?;
        killed.push(pauses(&ledger).await?);
        ready_object(namespace, &app, WAIT_MAX).await?;
    }
    for zone in [2, 3] {
        let node = node_in_zone(namespace, zone).await?;
        connect_clients_to(&node, namespace, &ledger).await?;
        namespace.cluster.zone(ZoneFault::Cut, zone).await?;
        let measured = pauses(&ledger).await;
        namespace.cluster.zone(ZoneFault::Heal, zone).await?;
        cut.push(measured?);
        ready_object(namespace, &app, WAIT_MAX).await?;
    }
    let mut rows = Vec::new();
    for (metric, faults) in [("a node is killed", killed), ("a zone is cut", cut)] {
        eprintln!("{}, {metric}: {faults:.1?}", engine.name());
        rows.extend(TOOLS.iter().enumerate().map(|(index, (tool, _))| Row {
            tool: (*tool).to_owned(),
            case: format!("{}: longest time without a job", engine.name()),
            metric: format!("{metric}, {} times", faults.len()),
            value: faults.iter().map(|it| it[index]).fold(0.0, f64::max),
            unit: "s",
        }));
    }
    Ok(rows)
}

async fn start(namespace: &TestNamespace, engine: Engine) -> Result<(Value, JobLedger)> {
    let queues = TOOLS.map(|(_, queue)| queue.to_owned());
    let runtime = json!({
        "name": "runtime", "source": engine.source(&queues[0]), "concurrency": 1,
        "handler": {"http": {"service": "ledger", "path": "/job"}},
    });
    let pools = [runtime, own_consumer("plain", &engine.source(&queues[1]))];
    let pools = pools.map(|pool| {
        with(
            pool,
            "/nodeSelector",
            json!({"topology.kubernetes.io/zone": "zone-1"}),
        )
    });
    let app = engine.application((3, 1), &queues, pools.into_iter().collect::<Result<_>>()?)?;
    namespace.start(&app).await?;
    let ledger = JobLedger::of(namespace).await?;
    for queue in queues.iter().cycle().take(8) {
        ledger
            .post(&format!("/publish?queue={queue}&count=5000&millis=50"))
            .await?;
    }
    pauses(&ledger).await?;
    Ok((app, ledger))
}

async fn node_in_zone(namespace: &TestNamespace, zone: u8) -> Result<Pod> {
    let zones = namespace.pod_zones(&ListParams::default()).await?;
    let wanted = format!("zone-{zone}");
    let mut nodes = broker_nodes(namespace).await?.into_iter();
    nodes
        .find(|node| zones.get(&node.name_any()) == Some(&wanted))
        .with_context(|| format!("the broker has no node in zone {zone}"))
}

/// Closes the connections of the other nodes until the Service has led each client to this one. Then it starts
/// a new measurement of pauses.
async fn connect_clients_to(
    node: &Pod,
    namespace: &TestNamespace,
    ledger: &JobLedger,
) -> Result<()> {
    let mut others = broker_nodes(namespace).await?;
    others.retain(|other| other.name_any() != node.name_any());
    // A worker has two connections, so only one of nine attempts leads both to this node.
    eventually(WAIT_MAX * 3, "the other nodes have no client", async || {
        for other in others.iter().map(Pod::name_any) {
            let close = ["rabbitmqctl", "close_all_connections", "--global", "moved"];
            let output = namespace.exec(&other, &close).await?;
            ensure!(output.contains("Closed 0 connections"), "{output}");
        }
        Ok(())
    })
    .await?;
    pauses(ledger).await?;
    ledger.post("/report").await
}

/// Waits until each tool has done a hundred further jobs, and returns its longest pause in seconds.
async fn pauses(ledger: &JobLedger) -> Result<Vec<f64>> {
    let before = ledger.report().await?.done_by_queue;
    eventually(WAIT_MAX, "both tools do jobs", async || {
        let report = ledger.report().await?;
        let pause = |(_, queue): &(&str, &str)| {
            let [before, now] = [&before, &report.done_by_queue].map(|it| it.get(*queue).copied());
            ensure!(
                now >= Some(before.unwrap_or(0) + 100),
                "{queue} has done {now:?}"
            );
            Ok(report.pause(queue)?.as_secs_f64())
        };
        TOOLS.iter().map(pause).collect()
    })
    .await
}
