//! A revision whose pods crash after the switch.

use std::{ops::RangeInclusive, time::Duration};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use orlop_crds::release::{HoldReason, ReleasePhase};
use orlop_suites::{ReleaseTarget, WAIT_MAX, eventually, figure_seconds, in_namespace, process};
use serde_json::json;

/// The kubelet restarts a container at once after its first crash, so the revision may never be
/// reported without a ready pod. After the next crashes the kubelet waits 10 s, 20 s, 40 s and 80 s.
const CRASHES: RangeInclusive<i32> = 3..=5;
/// Without the previous revision nothing would answer for the 20 s after the third crash.
const GAP_MAX: Duration = Duration::from_secs(15);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_previous_revision_serves_while_a_new_one_crashes_and_the_third_crash_ends_the_release()
-> Result<()> {
    in_namespace("crashes", async |namespace| {
        let kept = json!({"drain": "3s", "keepOld": "10m"});
        let target = ReleaseTarget::start(namespace, &kept).await?;
        let first = target.active_revision().await?;
        let load = target.load().await?;

        target.declare("second", &[], &kept).await?;
        let mut crashes = 0;
        while let Some(pods) = serving_pods(&target, crashes).await? {
            ensure!(
                crashes < *CRASHES.end(),
                "it serves after {crashes} crashes"
            );
            target.is_served(ReleaseTarget::NAME, "second").await?;
            pods.iter().try_for_each(process::kill)?;
            crashes += 1;
        }
        ensure!(CRASHES.contains(&crashes), "held after {crashes} crashes");
        let hold = target.held(HoldReason::Died, WAIT_MAX).await?;
        ensure!(hold.instead == first, "{hold:?}");
        target.is_served(ReleaseTarget::NAME, "first").await?;
        let active = target.active_revision().await?;
        ensure!(active == first, "{active} is active, not {first}");

        let load = load.stop().await?;
        load.print("release.crashes");
        ensure!(
            load.has_response_of("second"),
            "the second one never answered"
        );
        let gap = load.longest_gap();
        figure_seconds("release.crashes.longest-gap", gap);
        ensure!(gap < GAP_MAX, "nothing answered for {gap:?}");
        Ok(())
    })
    .await
}

/// Waits until the new revision serves with pods that have restarted this often, and returns them.
/// `None` if the revision is held back.
async fn serving_pods(target: &ReleaseTarget, restarts: i32) -> Result<Option<Vec<Pod>>> {
    eventually(WAIT_MAX, "the new revision serves", async || {
        let record = target.record().await?;
        if record.hold.is_some() {
            return Ok(None);
        }
        let release = record.release.context("there is no release")?;
        ensure!(release.phase == ReleasePhase::Keeping, "{release:?}");
        let pods = target.pods(&release.to).await?;
        let containers = pods.iter().filter_map(container);
        let ready = containers.filter(|it| it.ready && it.restart_count == restarts);
        let ready = i32::try_from(ready.count())?;
        ensure!(ready == ReleaseTarget::REPLICAS, "{ready} pods are ready");
        Ok(Some(pods))
    })
    .await
}

fn container(pod: &Pod) -> Option<&ContainerStatus> {
    pod.status.as_ref()?.container_statuses.as_ref()?.first()
}
