//! Consumers that know nothing of Orlop scale from zero and back.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, Result, ensure};
use http::Request;
use k8s_openapi::api::core::v1::Pod;
use kube::api::ListParams;
use orlop_suites::{
    JobLedger, TestNamespace, WAIT_MAX, eventually, eventually_intact, figure_seconds, fixture,
    in_namespace, own_consumer, send, wait_for_reason, with,
};
use serde_json::{Value, json};
use tokio::time::Instant;

/// Workers are stopped one to one and a half minutes after the last job.
const IDLE_WITHIN: Duration = Duration::from_mins(5);
const WORKERS_MAX: usize = 3;

#[tokio::test]
#[ignore = "waits for idle workers: cargo xtask soak brokers"]
async fn an_amqplib_consumer_declares_its_queue_scales_and_is_released_without_a_lost_job()
-> Result<()> {
    in_namespace("amqplib", async |namespace| {
        let source = json!({"rabbitmq": {"broker": "mq", "queue": "app.own_jobs"}});
        let app = start(
            namespace,
            fixture("ledger-rabbitmq")?,
            own_consumer("own", &source),
        )
        .await?;
        let ledger = JobLedger::of(namespace).await?;
        ledger
            .post("/publish?queue=app.own_jobs&count=1500&millis=50")
            .await?;
        scales_up(namespace, "amqplib").await?;

        let crashing = with(
            app.clone(),
            "/spec/workers/0/args",
            json!(["-e", "setTimeout(() => process.exit(1), 1000)"]),
        )?;
        let before = pods(namespace).await?;
        namespace.apply(&crashing).await?;
        wait_for_reason(namespace, &crashing, "CrashLooping", &[], WAIT_MAX).await?;
        let now = pods(namespace).await?;
        ensure!(
            before.iter().all(|it| now.contains(it)),
            "a crashing revision has replaced {before:?}"
        );

        let variable = json!([{"name": "REVISION", "value": "2"}]);
        namespace
            .start(&with(app, "/spec/workers/0/env", variable)?)
            .await?;
        ledger.nothing_is_lost().await?;
        has_workers(namespace, 0, IDLE_WITHIN).await
    })
    .await
}

#[tokio::test]
#[ignore = "waits for idle workers: cargo xtask soak brokers"]
async fn a_kafkajs_consumer_gets_the_records_for_which_it_was_started() -> Result<()> {
    in_namespace("kafkajs", async |namespace| {
        let source = json!({"kafka": {"broker": "mq", "topic": "jobs"}});
        start(
            namespace,
            fixture("ledger-kafka")?,
            own_consumer("own", &source),
        )
        .await?;
        let ledger = JobLedger::of(namespace).await?;
        ledger
            .post("/publish?queue=jobs&count=600&millis=50")
            .await?;
        scales_up(namespace, "kafkajs").await?;
        // The marker at the end of a transaction must not keep the workers running.
        ledger
            .post("/publish?queue=jobs&count=20&transaction=true")
            .await?;
        ledger.nothing_is_lost().await?;
        has_workers(namespace, 0, IDLE_WITHIN).await
    })
    .await
}

#[tokio::test]
#[ignore = "waits for idle workers: cargo xtask soak brokers"]
async fn a_celery_worker_with_its_default_settings_scales_from_zero_and_back() -> Result<()> {
    const IMAGE: &str = "orlop.dev/fixture-celery:1";
    const TASKS: u64 = 600;
    in_namespace("celery", async |namespace| {
        let mut app = fixture("ledger-rabbitmq")?;
        let services = app["spec"]["services"].as_array_mut().context("no services")?;
        services.push(json!({
            "name": "web", "image": IMAGE, "args": ["/app/tasks.py"], "port": 3000, "replicas": 1,
            "uses": [{"name": "mq"}],
        }));
        let pool = json!({
            "name": "own", "source": {"rabbitmq": {"broker": "mq", "queue": "celery"}},
            "image": IMAGE, "args": ["-m", "celery", "-A", "tasks", "worker"], "uses": [{"name": "ledger"}],
        });
        start(namespace, app, pool).await?;
        let web = SocketAddr::new(namespace.service_ip("app-web").await?, 80);
        let published = send(web, Request::post(format!("/{TASKS}")).body(String::new())?).await?;
        ensure!(published.status.is_success(), "{published:?}");
        scales_up(namespace, "celery").await?;
        let ledger = JobLedger::of(namespace).await?;
        eventually_intact(WAIT_MAX, "all tasks are done", async || {
            let report = ledger.report().await?;
            ensure!(report.done == TASKS, "{report:?}");
            Ok(())
        })
        .await?;
        has_workers(namespace, 0, IDLE_WITHIN).await
    })
    .await
}

/// Starts the application with this pool instead of its own, and waits until the pool is idle.
async fn start(namespace: &TestNamespace, app: Value, pool: Value) -> Result<Value> {
    let pool = with(
        pool,
        "/scale",
        json!({"max": WORKERS_MAX, "drainWithin": "10s"}),
    )?;
    let app = with(app, "/spec/workers/0", pool)?;
    namespace.start(&app).await?;
    has_workers(namespace, 0, IDLE_WITHIN).await?;
    Ok(app)
}

async fn scales_up(namespace: &TestNamespace, client: &str) -> Result<()> {
    let began = Instant::now();
    has_workers(namespace, WORKERS_MAX, WAIT_MAX).await?;
    figure_seconds(
        &format!("own-consumers.{client}.burst-to-pods"),
        began.elapsed(),
    );
    Ok(())
}

async fn has_workers(namespace: &TestNamespace, count: usize, within: Duration) -> Result<()> {
    eventually(within, format!("{count} workers exist"), async || {
        let pods = pods(namespace).await?;
        ensure!(pods.len() == count, "there are {pods:?}");
        Ok(())
    })
    .await
}

/// Names of the pool's pods.
async fn pods(namespace: &TestNamespace) -> Result<Vec<String>> {
    let of_pool = ListParams::default().labels("orlop.dev/owner-kind=WorkerPool");
    let pods = namespace.api::<Pod>().list(&of_pool).await?.into_iter();
    Ok(pods.filter_map(|pod| pod.metadata.name).collect())
}
