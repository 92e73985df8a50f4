//! The time from a burst of jobs until a consumer without pods has all its pods.
//!
//! All tools scale the same program, each on a queue of its own, and get their bursts at the same time.
//! Each round has new queues, so that no tool remembers an earlier burst.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use futures::future::try_join_all;
use k8s_openapi::api::apps::v1::Deployment;
use kube::{
    ResourceExt as _,
    api::{DeleteParams, ListParams},
    runtime::wait::await_condition,
};
use orlop_suites::{JobLedger, TestNamespace, WAIT_MAX, eventually, observe_for, with};
use serde_json::{Value, json};
use tokio::time::{Instant, timeout};

use super::{Engine, keda};
use crate::result::Row;

/// The autoscaler of Kubernetes adds four pods in one step, and further ones only 15 s later. So this
/// size is the best case for KEDA.
const WORKERS: usize = 4;
/// Jobs of one second. They need more workers than that with the settings of all tools.
const BURST: &str = "count=600&millis=1000";
/// KEDA's default.
const POLLING_SECS: u32 = 30;
/// Period of the autoscaler in the local cluster. Kubernetes' default is 15 s.
const AUTOSCALER_SECS: u32 = 5;
/// The name in the results, the start of the names of the queues, and the seconds between two polls.
const TOOLS: [(&str, &str, u32); 3] = [
    ("orlop", "orlop", 1),
    ("KEDA 2.20, defaults", "keda", POLLING_SECS),
    ("KEDA 2.20, polls each second", "tuned", 1),
];

pub(super) async fn measure(
    namespace: &TestNamespace,
    engine: Engine,
    rounds: u32,
) -> Result<Vec<Row>> {
    let mut app = start(namespace, engine, rounds).await?;
    let ledger = JobLedger::of(namespace).await?;
    let mut times = Vec::new();
    for round in 0..rounds {
        for (_, prefix, polling_secs) in &TOOLS[1..] {
            let name = format!("{prefix}-{round}");
            namespace
                .apply(&keda::scaled_object(engine, &name, WORKERS, *polling_secs))
                .await?;
        }
        // The bursts are spread over the time between two polls, and over the period of the autoscaler.
        let span = POLLING_SECS + AUTOSCALER_SECS;
        let phase = Duration::from_secs((span * (2 * round + 1)).into()) / (2 * rounds);
        observe_for(phase, "queues without jobs").await;
        let names = TOOLS.map(|(_, prefix, _)| format!("{prefix}-{round}"));
        let bursts = names.iter().map(|name| burst(namespace, &ledger, name));
        let seconds = try_join_all(bursts).await?;
        eprintln!("{}, round {round}: {seconds:.1?}", engine.name());
        times.push(seconds);

        for name in &names[1..] {
            let scaled = keda::scaled_object(engine, name, WORKERS, 1);
            let (scaled, now) = (namespace.api_of(&scaled).await?.0, DeleteParams::default());
            scaled.delete(name, &now).await?;
            namespace.api::<Deployment>().delete(name, &now).await?;
        }
        app["spec"]["workers"]
            .as_array_mut()
            .context("no pools")?
            .remove(0);
        namespace.start(&app).await?;
    }
    let mut rows = Vec::new();
    for (index, (tool, ..)) in TOOLS.into_iter().enumerate() {
        for (step, metric) in ["size is set", "all pods run"].into_iter().enumerate() {
            let sum: f64 = times.iter().map(|round| round[index][step]).sum();
            rows.push(Row {
                tool: tool.to_owned(),
                case: format!("{}: from 0 to {WORKERS} consumers", engine.name()),
                metric: format!("{metric}, mean of {rounds}"),
                value: sum / f64::from(rounds),
                unit: "s",
            });
        }
    }
    Ok(rows)
}

/// Starts the broker and the Deployments of all rounds, and waits until these have no pods.
async fn start(namespace: &TestNamespace, engine: Engine, rounds: u32) -> Result<Value> {
    let names = |prefix: &'static str| (0..rounds).map(move |round| format!("{prefix}-{round}"));
    let queues: Vec<_> = TOOLS.iter().flat_map(|it| names(it.1)).collect();
    let pool = |name: String| {
        with(
            engine.consumer(&name),
            "/scale",
            json!({"max": WORKERS, "drainWithin": "10s"}),
        )
    };
    let pools = names("orlop").map(pool).collect::<Result<_>>()?;
    let app = engine.application((1, WORKERS), &queues, pools)?;
    namespace.start(&app).await?;
    let model = deployment(namespace, "orlop-0").await?.spec;
    let pod = json!(model.context("the Deployment has no spec")?.template.spec);
    namespace.apply(&keda::authentication(engine)).await?;
    for name in TOOLS[1..].iter().flat_map(|it| names(it.1)) {
        namespace
            .apply(&keda::deployment(&name, pod.clone()))
            .await?;
    }
    eventually(WAIT_MAX * 2, "no consumer has a pod", async || {
        for name in &queues {
            let pods = deployment(namespace, name)
                .await?
                .status
                .and_then(|it| it.replicas);
            ensure!(pods.unwrap_or(0) == 0, "{name} has {pods:?}");
        }
        Ok(())
    })
    .await?;
    Ok(app)
}

/// The seconds from the confirm of the jobs until the Deployment has its size, and until its pods run.
async fn burst(namespace: &TestNamespace, ledger: &JobLedger, queue: &str) -> Result<[f64; 2]> {
    let before = deployment(namespace, queue).await?;
    let size = |it: &Deployment| it.spec.as_ref()?.replicas;
    ensure!(
        size(&before) == Some(0),
        "{queue} has workers without a job"
    );
    ledger
        .post(&format!("/publish?queue={queue}&{BURST}"))
        .await?;
    let (began, name, wanted) = (Instant::now(), before.name_any(), Some(WORKERS.try_into()?));
    let until = async |count: fn(&Deployment) -> Option<i32>| {
        let is_reached = move |it: Option<&Deployment>| it.and_then(count) == wanted;
        let reached = timeout(
            WAIT_MAX,
            await_condition(namespace.api(), &name, is_reached),
        )
        .await;
        reached.with_context(|| format!("{queue} does not reach its size"))??;
        anyhow::Ok(began.elapsed().as_secs_f64())
    };
    Ok([
        until(size).await?,
        until(|it| it.status.as_ref()?.ready_replicas).await?,
    ])
}

/// The Deployment of the consumers of a queue.
async fn deployment(namespace: &TestNamespace, queue: &str) -> Result<Deployment> {
    let all = namespace
        .api::<Deployment>()
        .list(&ListParams::default())
        .await?;
    let of_pool = format!("app-{queue}-");
    let found = all
        .into_iter()
        .find(|it| it.name_any() == queue || it.name_any().starts_with(&of_pool));
    found.with_context(|| format!("{queue} has no Deployment"))
}
