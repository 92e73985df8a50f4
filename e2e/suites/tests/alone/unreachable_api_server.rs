//! An API server that does not respond in the middle of a release.

use std::{collections::BTreeMap, time::Duration};

use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use kube::{ResourceExt as _, api::ListParams};
use orlop_suites::{
    ReleaseTarget, TestNamespace, WAIT_MAX, eventually, figure, in_namespace, observe_for,
    process::{Paused, kill_controller_manager},
    soak_value,
};
use serde_json::json;

/// Length of the outage, in seconds. The default is longer than the operator's Lease of 15 s and
/// the nodes' grace period of 16 s.
const OUTAGE_SECS: &str = "ORLOP_OUTAGE_SECS";
/// Writes of one object, or of its status, in the rest of a release. The operator records each
/// phase, what it waits for and the number of ready replicas.
const WRITES_MAX: usize = 15;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn without_the_api_server_no_pod_ends_and_the_release_completes_afterwards() -> Result<()> {
    in_namespace("unreachable", async |namespace| {
        let outage = Duration::from_secs(soak_value(OUTAGE_SECS, 20)?);
        let release = json!({"drain": "5s", "keepOld": "0s"});
        let target = ReleaseTarget::start(namespace, &release).await?;
        let before = restarts(namespace).await?;
        let load = target.load().await?;
        target.declare("second", &[], &release).await?;
        let has_begun = "the release has begun".to_owned();
        target.in_release(has_begun, |_| true).await?;

        let began = load.elapsed();
        {
            let _paused = Paused::api_server(&namespace.cluster).await?;
            // In other clusters it loses its Lease and exits. The local one has no Lease, so it
            // would mark all nodes and pods as not ready when the API server returns.
            kill_controller_manager(&namespace.cluster).await?;
            observe_for(outage, "the API server does not respond").await;
        }
        let ended = load.elapsed();
        let returned = Timestamp::now();
        namespace.cluster.start_components().await?;
        let after = eventually(WAIT_MAX, "the API server responds", async || {
            restarts(namespace).await
        })
        .await?;
        for (pod, restarts) in &after {
            ensure!(*restarts == 0, "pod {pod} was restarted");
        }
        let lost: Vec<_> = before
            .keys()
            .filter(|pod| !after.contains_key(*pod))
            .collect();
        ensure!(lost.is_empty(), "the pods {lost:?} have ended");

        target.released("second").await?;
        namespace.settled().await?;
        let load = load.stop().await?;
        load.print("unreachable");
        let during = load.lost().filter(|it| (began..ended).contains(&it.due));
        figure("unreachable.lost-during-outage", during.count(), "requests");
        writes_are_few(namespace, returned).await?;
        load.ensure_nothing_lost()
    })
    .await
}

/// Number of restarts of each pod, by its UID.
async fn restarts(namespace: &TestNamespace) -> Result<BTreeMap<String, i32>> {
    let pods = namespace.api::<Pod>().list(&ListParams::default()).await?;
    let restarts = pods.into_iter().map(|pod| {
        let statuses = pod.status.iter();
        let containers = statuses.filter_map(|status| status.container_statuses.as_ref());
        let restarts = containers.flatten().map(|it| it.restart_count).sum();
        Ok((pod.uid().context("a pod has no UID")?, restarts))
    });
    restarts.collect()
}

async fn writes_are_few(namespace: &TestNamespace, since: Timestamp) -> Result<()> {
    let mut writes = namespace.operator_writes(since).await?;
    writes.retain(|write| write.resource != "events");
    let mut counts = BTreeMap::<_, usize>::new();
    for write in &writes {
        let object = (&write.resource, &write.name, &write.subresource);
        *counts.entry(object).or_default() += 1;
    }
    figure("unreachable.writes-afterwards", writes.len(), "writes");
    let most = counts.values().max().copied().unwrap_or_default();
    ensure!(most <= WRITES_MAX, "the operator wrote {counts:#?}");
    Ok(())
}
