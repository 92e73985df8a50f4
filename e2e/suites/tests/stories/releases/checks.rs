//! New revisions that do not become ready or fail a check.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, Result, ensure};
use http::Request;
use orlop_crds::release::{HoldReason, ReleasePhase};
use orlop_suites::{ReleaseTarget, WAIT_MAX, figure_seconds, in_namespace, observe_for, send};
use serde_json::json;

/// Time from the first to the last failed request. Three checks fail, one second apart, before the
/// previous revision is selected again. Without that, all requests would fail until the end.
const FAILURES_MAX: Duration = Duration::from_mins(1);
/// Port of the pods in the fixture.
const PORT: u16 = 3000;
/// Time in which a wrong release of a revision that is held back would begin.
const HELD_FOR: Duration = Duration::from_secs(10);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_revision_that_misses_its_deadline_is_held_back_until_another_is_declared() -> Result<()>
{
    in_namespace("deadline", async |namespace| {
        let quick = json!({"drain": "3s", "keepOld": "0s"});
        let target = ReleaseTarget::start(namespace, &quick).await?;
        let first = target.active_revision().await?;
        let load = target.load().await?;

        let never_ready = [("NEVER_READY", "true")];
        let strict = json!({"drain": "3s", "keepOld": "0s", "deadline": "5s"});
        target.declare("second", &never_ready, &strict).await?;
        let hold = target.held(HoldReason::DeadlineExceeded, WAIT_MAX).await?;
        ensure!(hold.instead == first, "{hold:?}");
        observe_for(HELD_FOR, "a revision that is held back").await;
        target.is_served(ReleaseTarget::NAME, "first").await?;
        let still = target.held(HoldReason::DeadlineExceeded, WAIT_MAX).await?;
        ensure!(still == hold, "{still:?}, before {hold:?}");

        target.declare("third", &[], &quick).await?;
        target.released("third").await?;
        let load = load.stop().await?;
        load.print("release.deadline");
        ensure!(!load.has_response_of("second"), "the second one answered");
        load.ensure_nothing_lost()
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_revision_that_fails_a_check_before_the_switch_gets_no_requests() -> Result<()> {
    in_namespace("check-before", async |namespace| {
        let check = json!({"name": "home", "http": {"path": "/"}, "failures": 5});
        let checked = json!({"drain": "3s", "keepOld": "0s", "preview": {"replicas": 1},
            "checks": [check]});
        let target = ReleaseTarget::start(namespace, &checked).await?;
        let first = target.active_revision().await?;
        let load = target.load().await?;

        let failing = [("ANSWER_STATUS", "500")];
        target.declare("second", &failing, &checked).await?;
        let release = target.in_phase(ReleasePhase::Checking).await?;
        let (preview, _) = target.replicas(&release.to).await?;
        ensure!(preview == 1, "the preview has {preview} replicas");
        let hold = target.held(HoldReason::CheckFailed, WAIT_MAX).await?;
        ensure!(
            hold.revision == release.to && hold.instead == first,
            "{hold:?}"
        );
        ensure!(hold.message.contains("home"), "no check is named: {hold:?}");

        target.declare("third", &[], &checked).await?;
        let third = target.released("third").await?;
        let replicas = target.replicas(&third).await?;
        let all = (ReleaseTarget::REPLICAS, ReleaseTarget::REPLICAS);
        ensure!(replicas == all, "existing and ready are {replicas:?}");
        let load = load.stop().await?;
        load.print("release.check-before");
        ensure!(!load.has_response_of("second"), "the second one answered");
        load.ensure_nothing_lost()
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn when_a_check_fails_after_the_switch_the_previous_revision_serves_again() -> Result<()> {
    in_namespace("check-after", async |namespace| {
        let check = json!({"name": "home", "when": "AfterSwitch", "http": {"path": "/"},
            "count": 240, "failures": 3});
        let checked = json!({"drain": "90s", "keepOld": "10m", "preview": {"replicas": 1},
            "checks": [check]});
        let target = ReleaseTarget::start(namespace, &checked).await?;
        let first = target.active_revision().await?;
        let load = target.load().await?;

        target.declare("second", &[], &checked).await?;
        let release = target.in_phase(ReleasePhase::Draining).await?;
        target.is_served(ReleaseTarget::NAME, "second").await?;
        make_fail(&target, &release.to).await?;
        let hold = target.held(HoldReason::CheckFailed, WAIT_MAX).await?;
        ensure!(hold.instead == first, "{hold:?}");
        target.is_served(ReleaseTarget::NAME, "first").await?;

        let load = load.stop().await?;
        load.print("release.check-after");
        ensure!(
            load.has_response_of("second"),
            "the second one never answered"
        );
        let others = load.lost().filter(|outcome| outcome.result != Ok(500));
        ensure!(others.count() == 0, "there were other failures: {load}");
        let first_failure = load.lost().map(|it| it.due).min().unwrap_or_default();
        let last_failure = load.lost().map(|it| it.due).max().unwrap_or_default();
        let failures = last_failure.saturating_sub(first_failure);
        figure_seconds("release.check-after.failures", failures);
        ensure!(failures < FAILURES_MAX, "requests failed for {failures:?}");
        Ok(())
    })
    .await
}

/// Makes all pods of a revision answer with 500.
async fn make_fail(target: &ReleaseTarget, revision: &str) -> Result<()> {
    for pod in target.pods(revision).await? {
        let address = pod.status.and_then(|status| status.pod_ip);
        let address = address.context("a pod has no address")?.parse()?;
        let request = Request::post("/fail").body(String::new())?;
        let status = send(SocketAddr::new(address, PORT), request).await?.status;
        ensure!(status.is_success(), "{address} responds with {status}");
    }
    Ok(())
}
