//! `orlop-worker` with a broker that the operator configured. Tests that need no operator are in
//! `runtime-services/worker/tests`.

mod handler;
mod process;
mod queue;

use std::{
    collections::BTreeSet,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use axum::http::StatusCode;
use k8s_openapi::api::core::v1::{Pod, Secret, Service};
use kube::api::DeleteParams;
use lapin::{
    types::{AMQPValue, LongString},
    uri::AMQPUri,
};
use orlop_contract::{
    queue::{ATTEMPT_HEADER, DEAD_ERROR_HEADER, DEAD_QUEUE_HEADER, DEAD_REASON_HEADER, DeadReason},
    worker::BrokerErrorKind,
};
use orlop_suites::{TestNamespace, eventually_intact, figure, in_namespace, ready_object};
use serde_json::{Value, json};
use tokio::time::sleep;

use self::{
    handler::{Handler, Job},
    process::Worker,
    queue::Queue,
};

const BROKER: &str = "worker-broker";

/// Time for the volume, the image and the start of a broker.
const BROKER_READY_WITHIN: Duration = Duration::from_mins(4);

/// Time limit of each other wait. Other tests use the same two cores.
const WITHIN: Duration = Duration::from_mins(2);

const JOBS: usize = 2_000;

/// More than the worker's concurrency, so that it also has messages whose jobs are not started.
const PREFETCH: u16 = 32;

#[tokio::test]
async fn a_worker_uses_the_queues_of_the_operator_and_survives_a_restart_of_the_broker()
-> Result<()> {
    in_namespace("worker", async |namespace| {
        let queues = [
            json!({
                "name": "failing",
                "retry": {"attempts": 3, "backoff": "1s", "maxBackoff": "1m"},
            }),
            json!({"name": "restart", "retry": {"attempts": 1}}),
        ];
        let manifest = broker_tier(&queues);
        namespace.apply(&manifest).await?;
        ready_object(namespace, &manifest, BROKER_READY_WITHIN).await?;
        let broker = broker_uri(namespace).await?;
        a_failing_job_is_retried_and_becomes_a_dead_letter(&broker).await?;
        a_missing_queue_is_reported_until_it_is_declared(namespace, &queues, &broker).await?;
        no_job_is_lost_with_the_broker(namespace, &broker).await
    })
    .await
}

fn broker_tier(queues: &[Value]) -> Value {
    json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "BrokerTier",
        "metadata": {"name": BROKER},
        "spec": {"rabbitmq": {"storage": "512Mi", "queues": queues}},
    })
}

/// URL of the broker for applications, with an address that works outside of the cluster.
async fn broker_uri(namespace: &TestNamespace) -> Result<AMQPUri> {
    let binding = format!("{BROKER}-binding");
    let secret = namespace.api::<Secret>().get(&binding).await?;
    let data = secret.data.context("the binding has no data")?;
    let uri = data.get("uri").context("the binding has no URI")?;
    let uri = std::str::from_utf8(&uri.0)?.parse::<AMQPUri>();
    let mut uri = uri.ok().context("the binding has no AMQP URI")?;
    let service = namespace.api::<Service>().get(BROKER).await?;
    let address = service.spec.and_then(|spec| spec.cluster_ip);
    uri.authority.host = address.context("the broker has no address")?;
    Ok(uri)
}

async fn a_failing_job_is_retried_and_becomes_a_dead_letter(broker: &AMQPUri) -> Result<()> {
    let delays = [Duration::from_secs(1), Duration::from_secs(2)];
    let queue = Queue::open(broker, "failing").await?;
    queue.publish(5).await?;
    let handler = Handler::start(async |_| StatusCode::INTERNAL_SERVER_ERROR).await?;
    let worker = Worker::start(&queue, &delays, &handler, broker).await?;
    queue.has_dead_letters(5).await?;
    let stats = eventually_intact(WITHIN, "the worker counts them", async || {
        let stats = worker.stats().await?;
        ensure!(
            (stats.jobs.retried, stats.jobs.dead) == (10, 5),
            "{stats:?}"
        );
        Ok(stats)
    })
    .await?;
    let failure = stats.handler_failure.context("no failure is reported")?;
    let message = "handler answered 500 Internal Server Error";
    ensure!(
        failure.message == message && failure.in_a_row == 15,
        "{failure:?}"
    );
    worker.terminate().await?;
    for id in (0..5).map(queue::id) {
        let attempts = handler.attempts(&id);
        let numbers: Vec<_> = attempts.iter().map(|job| job.attempt).collect();
        ensure!(numbers == [1, 2, 3], "{attempts:?}");
        for (pair, delay) in attempts.windows(2).zip(delays) {
            let waited = pair[1].at.duration_since(pair[0].at);
            ensure!(waited >= delay, "waited {waited:?} of {delay:?}");
        }
    }
    let headers = queue.take_dead_letter().await?;
    for (name, value) in [
        (ATTEMPT_HEADER, AMQPValue::LongLongInt(3)),
        (DEAD_REASON_HEADER, text(DeadReason::Attempts.as_str())),
        (DEAD_QUEUE_HEADER, text("failing")),
        (DEAD_ERROR_HEADER, text(message)),
    ] {
        ensure!(headers.get(name) == Some(&value), "{name}: {headers:?}");
    }
    Ok(())
}

async fn a_missing_queue_is_reported_until_it_is_declared(
    namespace: &TestNamespace,
    declared: &[Value],
    broker: &AMQPUri,
) -> Result<()> {
    let queue = Queue::open(broker, "missing").await?;
    let handler = Handler::start(async |_| StatusCode::OK).await?;
    let worker = Worker::start(&queue, &[], &handler, broker).await?;
    let message = worker.reports(BrokerErrorKind::QueueMissing).await?;
    ensure!(message.contains("'missing'"), "{message}");
    let missing = json!({"name": "missing", "retry": {"attempts": 1}});
    let queues = [declared, &[missing]].concat();
    namespace.apply(&broker_tier(&queues)).await?;
    worker.is_ready_within(WITHIN).await?;
    queue.publish(1).await?;
    handler.has_done(1).await?;
    worker.terminate().await
}

async fn no_job_is_lost_with_the_broker(namespace: &TestNamespace, broker: &AMQPUri) -> Result<()> {
    let queue = Queue::open(broker, "restart").await?;
    queue.publish(JOBS).await?;
    let handler = Handler::start(done_after_some_time).await?;
    let worker = Worker::start(&queue, &[], &handler, broker).await?;
    handler.has_done(JOBS / 4).await?;
    figure("worker.memory-peak", worker.peak_memory()?, "KiB");
    let immediately = DeleteParams::default().grace_period(0);
    let pod = format!("{BROKER}-0");
    namespace.api::<Pod>().delete(&pod, &immediately).await?;
    worker.reports(BrokerErrorKind::Unreachable).await?;
    let lost = Instant::now();
    worker.is_ready_within(BROKER_READY_WITHIN).await?;
    figure("worker.broker-outage", lost.elapsed().as_secs_f64(), "s");
    all_jobs_are_done(&handler).await?;
    let repeated = handler.count() - JOBS;
    ensure!(
        repeated <= usize::from(PREFETCH),
        "{repeated} jobs were done twice"
    );
    worker.terminate().await?;
    let queue = Queue::open(broker, "restart").await?;
    queue.has_messages(0).await
}

async fn all_jobs_are_done(handler: &Handler) -> Result<()> {
    let all: BTreeSet<_> = (0..JOBS).map(queue::id).collect();
    eventually_intact(WITHIN, "all jobs are done", async || {
        let done = handler.done();
        ensure!(done == all, "{} jobs are done", done.len());
        Ok(())
    })
    .await
}

/// Takes up to 20 ms, so that jobs finish in another order than they start.
async fn done_after_some_time(job: Job) -> StatusCode {
    let last_digit = u64::from(job.id.bytes().last().unwrap_or_default());
    sleep(Duration::from_millis(last_digit * 7 % 20)).await;
    StatusCode::NO_CONTENT
}

fn text(text: &str) -> AMQPValue {
    AMQPValue::LongString(LongString::from(text))
}
