//! Jobs of a release: migrations and checks.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use jiff::Timestamp;
use k8s_openapi::api::{apps::v1::ControllerRevision, batch::v1::Job, core::v1::Pod};
use kube::{
    ResourceExt as _,
    api::{EvictParams, ListParams},
};
use orlop_crds::release::{HoldReason, ReleasePhase, Verb};
use orlop_suites::{ReleaseTarget, WAIT_MAX, eventually, in_namespace};
use serde_json::{Value, json};
use tokio::time::timeout;

const MIGRATION: &str = "release-target-migrate";
/// Status code of an eviction that a disruption budget refuses.
const TOO_MANY_REQUESTS: u16 = 429;
/// Time for which the eviction of a running migration is tried. The migration runs much longer.
const EVICTED_FOR: Duration = Duration::from_secs(3);
/// Annotation of a revision whose migration has succeeded.
const MIGRATED: &str = "orlop.dev/migrated";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_migration_runs_once_before_its_revision_and_is_never_interrupted() -> Result<()> {
    in_namespace("migration-job", async |namespace| {
        let succeeding = migration(&["end", "--after-secs", "2"]);
        let target = ReleaseTarget::start(namespace, &succeeding).await?;
        let first = target.active_revision().await?;
        ended_before_its_pods_started(&target, &first).await?;
        let load = target.load().await?;

        let failing = migration(&["end", "--saying", "no such table", "--code", "3"]);
        target.declare("second", &[], &failing).await?;
        let hold = target.held(HoldReason::MigrationFailed, WAIT_MAX).await?;
        let facts = ["code 3", "no such table"];
        let is_named = facts.iter().all(|fact| hold.message.contains(fact));
        ensure!(hold.instead == first && is_named, "{hold:?}");
        let failed = job(&target).await?.uid();
        target.command(Verb::Promote, &hold.revision).await?;
        let again = "a promotion runs the migration again, and it fails again";
        eventually(WAIT_MAX, again, async || {
            let job = job(&target).await?;
            ensure!(job.uid() != failed, "it is still the first Job");
            let record = target.record().await?;
            ensure!(record.hold.is_some(), "{record:?}");
            Ok(())
        })
        .await?;
        let (pods, _) = target.replicas(&hold.revision).await?;
        ensure!(pods == 0, "{pods} pods were started");

        let slow = migration(&["end", "--after-secs", "15"]);
        target.declare("third", &[], &slow).await?;
        let third = target.in_phase(ReleasePhase::Migrating).await?.to;
        job_runs(&target).await?;
        ensure_not_evicted(&target).await?;
        target.declare("fourth", &[], &succeeding).await?;
        let waits = format!("the next revision waits for the migration of {third}");
        target
            .in_release(waits, |release| {
                let waits_for = release.waits_for.as_deref();
                release.to != third && waits_for.is_some_and(|text| text.contains(&third))
            })
            .await?;
        let fourth = target.released("fourth").await?;
        let revisions = namespace.api::<ControllerRevision>();
        for revision in [&third, &fourth] {
            let name = ReleaseTarget::deployment(revision);
            let recorded = revisions.get(&name).await?;
            let has_migrated = recorded.annotations().contains_key(MIGRATED);
            ensure!(has_migrated, "the migration of {revision} was interrupted");
        }

        let last = job(&target).await?.uid();
        target.declare("first", &[], &succeeding).await?;
        let active = target.released("first").await?;
        ensure!(active == first, "{active} is active, not {first}");
        let now = job(&target).await?.uid();
        ensure!(now == last, "the migration of {first} ran again");
        let load = load.stop().await?;
        load.print("release.migration");
        load.ensure_nothing_lost()
    })
    .await
}

/// Release settings with a migration that runs the fixture's program with these arguments.
fn migration(arguments: &[&str]) -> Value {
    let migrate = json!({"args": arguments, "retries": 0});
    json!({"drain": "3s", "keepOld": "0s", "migrate": migrate})
}

/// Job of the last migration.
async fn job(target: &ReleaseTarget) -> Result<Job> {
    Ok(target.namespace.api::<Job>().get(MIGRATION).await?)
}

async fn job_runs(target: &ReleaseTarget) -> Result<()> {
    eventually(WAIT_MAX, "the migration runs", async || {
        let status = job(target).await?.status;
        let ready = status.and_then(|status| status.ready);
        ensure!(ready == Some(1), "{ready:?} pods run");
        Ok(())
    })
    .await
}

/// A node drain evicts pods, and tries again while it gets this status. So does the client of this
/// test, therefore no answer in this time is the same.
async fn ensure_not_evicted(target: &ReleaseTarget) -> Result<()> {
    let pods = target.namespace.api::<Pod>();
    let of_job = ListParams::default().labels(&format!("job-name={MIGRATION}"));
    let pods_of_job = pods.list(&of_job).await?;
    let pod = pods_of_job.iter().find(|pod| {
        let phase = pod.status.as_ref().and_then(|it| it.phase.as_deref());
        phase == Some("Running")
    });
    let name = pod.context("no pod of the migration runs")?.name_any();
    match timeout(EVICTED_FOR, pods.evict(&name, &EvictParams::default())).await {
        Err(_) => Ok(()),
        Ok(Err(kube::Error::Api(status))) if status.code == TOO_MANY_REQUESTS => Ok(()),
        Ok(other) => bail!("the eviction of a running migration ended with {other:?}"),
    }
}

async fn ended_before_its_pods_started(target: &ReleaseTarget, revision: &str) -> Result<()> {
    let status = job(target).await?.status.unwrap_or_default();
    let ended = status.completion_time;
    let ended = ended.context("the migration did not succeed")?.0;
    let pods = target.pods(revision).await?;
    ensure!(pods.len() == 3, "{revision} has {} pods", pods.len());
    for pod in pods {
        let created = pod.creation_timestamp().map_or(Timestamp::MIN, |it| it.0);
        ensure!(created >= ended, "{} was created before", pod.name_any());
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_failed_check_job_before_or_after_the_switch_holds_the_revision_back() -> Result<()> {
    in_namespace("check-job", async |namespace| {
        // `ask` succeeds when the revision answers with its own name.
        let ask = ["ask"];
        let fail = ["end", "--saying", "wrong price", "--code", "1"];
        let target = ReleaseTarget::start(namespace, &checks(&ask, &ask)).await?;
        let load = target.load().await?;
        target.declare("second", &[], &checks(&ask, &ask)).await?;
        let second = target.released("second").await?;
        eventually(WAIT_MAX, "the check Jobs are deleted", async || {
            let jobs = namespace.api::<Job>();
            let jobs = jobs.list(&ListParams::default()).await?.items.len();
            ensure!(jobs == 0, "{jobs} are left");
            Ok(())
        })
        .await?;

        for (revision, checks, failed) in [
            ("third", checks(&fail, &ask), "before"),
            ("fourth", checks(&ask, &fail), "after"),
        ] {
            target.declare(revision, &[], &checks).await?;
            let hold = target.held(HoldReason::CheckFailed, WAIT_MAX).await?;
            let facts = [failed, "code 1", "wrong price"];
            let is_named = facts.iter().all(|fact| hold.message.contains(fact));
            ensure!(hold.instead == second && is_named, "{hold:?}");
            target.is_served(ReleaseTarget::NAME, "second").await?;
        }
        let load = load.stop().await?;
        load.print("release.check-job");
        ensure!(!load.has_response_of("third"), "the third one answered");
        load.ensure_nothing_lost()
    })
    .await
}

/// Release settings with a check before and one after the switch, which run the fixture's program
/// with these arguments.
fn checks(before: &[&str], after: &[&str]) -> Value {
    let check = |name: &str, when: &str, arguments: &[&str]| {
        let job = json!({"args": arguments});
        json!({"name": name, "when": when, "job": job, "failures": 1})
    };
    let checks = [
        check("before", "BeforeSwitch", before),
        check("after", "AfterSwitch", after),
    ];
    json!({"drain": "3s", "keepOld": "0s", "preview": {"replicas": 1}, "checks": checks})
}
