//! Workers that follow the length of their queue.

use std::{pin::pin, time::Duration};

use anyhow::{Context as _, Result, bail, ensure};
use futures::{TryStreamExt as _, future::try_join_all};
use http::StatusCode;
use jiff::Timestamp;
use k8s_openapi::api::{apps::v1::Deployment, core::v1::Pod};
use kube::{
    ResourceExt as _,
    api::{ListParams, WatchEvent, WatchParams},
};
use orlop_crds::{WorkerPool, worker_pool::ScalingDecision};
use orlop_suites::{
    JobQueue, TestNamespace, WAIT_MAX, Write, documents, eventually, eventually_intact, figure,
    figure_seconds, in_namespace, process, ready_object, wait_for_reason, with,
};
use serde_json::{Value, json};
use tokio::time::Instant;

/// Time until no worker is left. Workers are stopped one to one and a half minutes after the last
/// job.
const IDLE_WITHIN: Duration = Duration::from_mins(5);
const WORKER_BYTES_MAX: u64 = 25_000_000;
const POOL: &str = "workers";
/// `scale.max` in the fixture.
const WORKERS_MAX: i32 = 6;
const JOBS: usize = 2000;
/// With the fixture's settings, a burst of 1,044 jobs needs all workers.
const JOBS_FOR_MAXIMUM: usize = 1100;

#[tokio::test]
async fn workers_start_for_a_burst_with_one_write_and_stop_after_the_last_job() -> Result<()> {
    in_namespace("workers", async |namespace| {
        let manifests = documents("e2e/suites/fixtures/worker-pool.yaml")?;
        try_join_all(manifests.iter().map(|it| namespace.start(it))).await?;
        let pool = manifests.last().context("the fixture has no pool")?;
        ensure!(replicas(namespace).await? == 0, "workers without a job");

        let queue = JobQueue::of(namespace).await?;
        a_burst_causes_one_write(namespace, &queue).await?;
        every_job_was_done_once(&queue).await?;
        workers_use_little_memory(namespace).await?;
        workers_stop(namespace, &queue).await?;
        root_causes_are_named(namespace, pool, &queue).await
    })
    .await
}

async fn a_burst_causes_one_write(namespace: &TestNamespace, queue: &JobQueue) -> Result<()> {
    let began = Timestamp::now();
    let before = namespace.api::<WorkerPool>().get(POOL).await?;
    queue.publish(durations(JOBS)).await?;
    let published = Timestamp::now();
    eventually(WAIT_MAX, "as many workers as allowed", async || {
        let decision = decision(namespace).await?;
        let asked = replicas(namespace).await?;
        ensure!(
            decision.desired == WORKERS_MAX && asked == WORKERS_MAX,
            "{} are decided, the Deployment has {asked}",
            decision.desired
        );
        Ok(())
    })
    .await?;
    let decided = Timestamp::now().duration_since(published);
    eventually_intact(WAIT_MAX, "all jobs are done", async || {
        let done = queue.count("messages_acked_total").await?;
        ensure!(done >= JOBS, "{done} are done");
        Ok(())
    })
    .await?;
    let done = Timestamp::now().duration_since(published);

    let prefix = format!("{POOL}-");
    let mut writes = namespace.operator_writes(began).await?;
    writes.retain(|write| {
        let is_deployment = write.resource == "deployments" && write.subresource.is_empty();
        is_deployment && write.name.starts_with(&prefix)
    });
    // While workers start, Kubernetes writes the status of their Deployment. A write of the operator
    // that meets such a change is refused with a conflict, and changes nothing.
    let (writes, refused): (Vec<_>, Vec<_>) = writes.into_iter().partition(Write::is_accepted);
    let are_conflicts = refused.iter().all(|it| it.code == StatusCode::CONFLICT);
    ensure!(are_conflicts, "the API server has refused {refused:?}");
    // The operator may read the queue's length in the middle of the burst.
    let earlier = decisions_below_maximum(namespace, &before).await?;
    for decision in &earlier {
        let seen = decision.ready.unwrap_or(0) + decision.unacknowledged.unwrap_or(0);
        let is_partial = usize::try_from(seen)? < JOBS_FOR_MAXIMUM;
        ensure!(is_partial, "too few workers: {decision:?}");
    }
    ensure!(
        !writes.is_empty() && writes.len() <= 1 + earlier.len(),
        "the Deployment was written {} times after {} smaller decisions: {writes:?}, {earlier:?}",
        writes.len(),
        earlier.len()
    );
    figure("workers.burst-to-decision", decided.as_millis(), "ms");
    figure("workers.burst-to-done", done.as_millis(), "ms");
    Ok(())
}

/// The decisions for more workers after this version of the pool, up to the one for all workers.
async fn decisions_below_maximum(
    namespace: &TestNamespace,
    since: &WorkerPool,
) -> Result<Vec<ScalingDecision>> {
    let version = since
        .resource_version()
        .context("the pool has no version")?;
    let pools = namespace.api::<WorkerPool>();
    let mut changes = pin!(pools.watch(&WatchParams::default(), &version).await?);
    let mut decisions: Vec<ScalingDecision> = Vec::new();
    while let Some(change) = changes.try_next().await? {
        let pool = match change {
            WatchEvent::Modified(pool) => pool,
            WatchEvent::Error(error) => bail!("failed to watch the pool: {error:?}"),
            _ => continue,
        };
        match pool.status.and_then(|status| status.scaling) {
            Some(decision) if decision.desired == WORKERS_MAX => return Ok(decisions),
            Some(decision) if decision.desired > decisions.last().map_or(0, |it| it.desired) => {
                decisions.push(decision);
            }
            _ => (),
        }
    }
    bail!("no version of the pool has {WORKERS_MAX} workers")
}

async fn every_job_was_done_once(queue: &JobQueue) -> Result<()> {
    eventually_intact(WAIT_MAX, "the queue is empty", async || {
        let ready = queue.count("messages_ready").await?;
        let unacked = queue.count("messages_unacked").await?;
        ensure!(
            ready == 0 && unacked == 0,
            "{ready} are ready, {unacked} are not acknowledged"
        );
        Ok(())
    })
    .await?;
    let done = queue.count("messages_acked_total").await?;
    ensure!(done == JOBS, "{done} of {JOBS} jobs were done");
    queue.ensure_nothing_redelivered().await
}

async fn workers_use_little_memory(namespace: &TestNamespace) -> Result<()> {
    let pods = namespace.api::<Pod>().list(&of_pool()).await?;
    let mut checked = 0;
    for pod in &pods {
        // Some workers may still be starting.
        let Ok(memory) = process::memory(pod) else {
            continue;
        };
        checked += 1;
        let peak = memory.peak;
        ensure!(peak < WORKER_BYTES_MAX, "a worker has used {peak} bytes");
        figure("workers.memory", peak / 1_000_000, "MB at most");
    }
    ensure!(checked > 0, "no worker runs");
    Ok(())
}

async fn workers_stop(namespace: &TestNamespace, queue: &JobQueue) -> Result<()> {
    let began = Instant::now();
    eventually(IDLE_WITHIN, "no worker is left", async || {
        let asked = replicas(namespace).await?;
        ensure!(asked == 0, "the Deployment has {asked}");
        Ok(())
    })
    .await?;
    figure_seconds("workers.idle-to-stopped", began.elapsed());
    queue.ensure_nothing_redelivered().await
}

async fn root_causes_are_named(
    namespace: &TestNamespace,
    pool: &Value,
    queue: &JobQueue,
) -> Result<()> {
    let other_queue = json!("missing-queue");
    let broken = with(pool.clone(), "/spec/source/rabbitmq/queue", other_queue)?;
    namespace.apply(&broken).await?;
    let facts = ["missing-queue"];
    wait_for_reason(namespace, &broken, "QueueMissing", &facts, WAIT_MAX).await?;

    // The handler responds to a `POST` on this path with 405.
    let failing = with(pool.clone(), "/spec/handler/http/path", json!("/healthz"))?;
    namespace.apply(&failing).await?;
    ready_object(namespace, &failing, WAIT_MAX).await?;
    queue.publish(durations(20)).await?;
    wait_for_reason(namespace, &failing, "HandlerFailing", &["405"], WAIT_MAX).await?;
    Ok(())
}

async fn decision(namespace: &TestNamespace) -> Result<ScalingDecision> {
    let pool = namespace.api::<WorkerPool>().get(POOL).await?;
    let status = pool.status.context("there is no status")?;
    status.scaling.context("there is no decision")
}

/// Replicas in the specs of all revisions' Deployments.
async fn replicas(namespace: &TestNamespace) -> Result<i32> {
    let deployments = namespace.api::<Deployment>().list(&of_pool()).await?;
    ensure!(!deployments.items.is_empty(), "there is no Deployment");
    let replicas = deployments.iter().map(|it| it.spec.as_ref()?.replicas);
    let replicas = replicas.sum::<Option<i32>>();
    replicas.context("a Deployment has no replicas")
}

fn of_pool() -> ListParams {
    ListParams::default().labels(&format!("app.kubernetes.io/name={POOL}"))
}

/// Durations of jobs between 200 and 249 ms. None is below `expectedServiceTime` in the fixture: on a
/// slow machine the first jobs end during the burst, and shorter ones would rightly get fewer workers.
fn durations(jobs: usize) -> impl Iterator<Item = usize> {
    (0..jobs).map(|number| 200 + number * 37 % 50)
}
