//! Memory and time that the operator uses for many applications.

use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use futures::{StreamExt as _, TryStreamExt as _, future::try_join_all, stream};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;
use kube::{
    ResourceExt as _,
    api::{ListParams, Patch, PatchParams, PostParams},
};
use orlop_crds::{AppPlatform, AppService};
use orlop_suites::{
    Histogram, Operator, TestNamespace, WAIT_MAX, eventually, figure, fixture, in_namespace,
    observe_for, readiness, soak_value, with,
};
use serde_json::json;

const APPLICATIONS: usize = 50;
/// Secrets that do not belong to Orlop.
const SECRETS: usize = 1000;
const SECRET_BYTES: usize = 100_000;
/// Limit for the operator's heap and stacks, with all that earlier tests have left in them.
const ANONYMOUS_MIB_MAX: u64 = 32;
/// Limit for its whole resident memory. It has no default, because most of that memory is the program's
/// own code unless the program is optimised.
const RESIDENT_MIB_MAX: &str = "ORLOP_RESIDENT_MIB_MAX";
/// Passes of one measurement.
const PASSES: f64 = 1000.0;
/// Limit for 99% of the passes, in milliseconds. An optimised operator must keep 5 ms. The default
/// is for the dev profile, from which local images are built.
const PASS_MILLIS_MAX: &str = "ORLOP_PASS_MILLIS_MAX";
/// Other programs on the machine only add time, so the best measurement counts.
const MEASUREMENTS_MAX: usize = 3;
/// Each round causes a hundred passes or more.
const ROUNDS_MAX: usize = 30;
/// Secrets that are created at the same time.
const REQUESTS_AT_ONCE: usize = 4;
/// Time for writes that follow the first passes after a restart.
const RESTARTED_FOR: Duration = Duration::from_secs(5);

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn fifty_applications_take_little_memory_and_time_and_a_restart_writes_nothing() -> Result<()>
{
    in_namespace("many", async |namespace| {
        let operator = Operator::of(&namespace.cluster);
        operator.leads().await?;
        create_secrets(namespace).await?;
        create_applications(namespace).await?;
        passes_without_change_are_quick(namespace, &operator).await?;
        the_operator_uses_little_memory(&operator).await?;
        a_restart_writes_nothing(namespace, &operator).await
    })
    .await
}

async fn passes_without_change_are_quick(
    namespace: &TestNamespace,
    operator: &Operator,
) -> Result<()> {
    let limit = soak_value(PASS_MILLIS_MAX, 50.0)?;
    let mut measured = Vec::new();
    for measurement in 1..=MEASUREMENTS_MAX {
        let passes = passes_without_change(namespace, operator, measurement).await?;
        let [p50, p99] = [0.5, 0.99].map(|quantile| passes.quantile_at_most(quantile) * 1000.0);
        figure("operator.passes", passes.count(), "passes without change");
        figure("operator.pass-p50-at-most", p50, "ms");
        figure("operator.pass-p99-at-most", p99, "ms");
        if p99 <= limit {
            return Ok(());
        }
        measured.push(passes);
    }
    bail!("p99 is over {limit} ms in each measurement: {measured:?}")
}

/// Changes annotations until the operator has made [`PASSES`] passes. None of them may write.
async fn passes_without_change(
    namespace: &TestNamespace,
    operator: &Operator,
    measurement: usize,
) -> Result<Histogram> {
    is_idle(operator).await?;
    let began = Timestamp::now();
    let before = pass_times(operator).await?;
    for round in 0..ROUNDS_MAX {
        annotate_all(namespace, &format!("{measurement}-{round}")).await?;
        is_idle(operator).await?;
        let passes = pass_times(operator).await?.since(&before)?;
        if passes.count() >= PASSES {
            let writes = namespace.operator_writes(began).await?;
            ensure!(writes.is_empty(), "the operator wrote {writes:#?}");
            return Ok(passes);
        }
    }
    bail!("{ROUNDS_MAX} rounds caused fewer than {PASSES} passes")
}

async fn pass_times(operator: &Operator) -> Result<Histogram> {
    let metrics = operator.metrics().await?;
    Ok(metrics.histogram("controller_runtime_reconcile_time_seconds"))
}

/// Waits until no object waits for a pass and no pass runs.
async fn is_idle(operator: &Operator) -> Result<()> {
    let mut last = -1.0;
    eventually(WAIT_MAX, "the operator's queues are empty", async || {
        let waiting = operator.metrics().await?.sum("workqueue_depth");
        let count = pass_times(operator).await?.count();
        let is_same = (count - last).abs() < 0.5;
        last = count;
        ensure!(
            waiting < 0.5 && is_same,
            "{waiting} objects wait, {count} passes were made"
        );
        Ok(())
    })
    .await
}

/// Memory that many passes need is freed soon afterwards.
async fn the_operator_uses_little_memory(operator: &Operator) -> Result<()> {
    let resident_max = soak_value(RESIDENT_MIB_MAX, u64::MAX)?;
    let memory = eventually(WAIT_MAX, "the operator uses little memory", async || {
        let memory = operator.memory().await?;
        ensure!(memory.anonymous >> 20 < ANONYMOUS_MIB_MAX, "{memory:?}");
        ensure!(memory.resident >> 20 < resident_max, "{memory:?}");
        Ok(memory)
    })
    .await?;
    figure("operator.memory", memory.resident >> 20, "MiB");
    figure("operator.memory-anonymous", memory.anonymous >> 20, "MiB");
    figure("operator.memory-peak", memory.peak >> 20, "MiB");
    Ok(())
}

async fn a_restart_writes_nothing(namespace: &TestNamespace, operator: &Operator) -> Result<()> {
    // Unlike the others, these applications have pods, an edge and an autoscaler.
    let manifests = [fixture("two-services")?, fixture("autoscaled-service")?];
    try_join_all(manifests.iter().map(|it| namespace.start(it))).await?;
    namespace.settled().await?;
    let began = Timestamp::now();
    operator.kill().await?;
    operator.leads().await?;
    is_idle(operator).await?;
    observe_for(RESTARTED_FOR, "a restarted operator").await;
    let writes = namespace.operator_writes(began).await?;
    ensure!(writes.is_empty(), "the operator wrote {writes:#?}");
    Ok(())
}

/// Sets an annotation without a meaning on all AppServices and AppPlatforms. One request at a time leaves a core
/// to the operator, whose passes would otherwise include its waits for the API server's share of the processors.
async fn annotate_all(namespace: &TestNamespace, value: &str) -> Result<()> {
    let annotation = json!({"metadata": {"annotations": {"suites.test/round": value}}});
    let (annotation, parameters) = (Patch::Merge(annotation), PatchParams::default());
    let services = namespace.api::<AppService>();
    let platforms = namespace.api::<AppPlatform>();
    for service in services.list(&ListParams::default()).await? {
        let owner = service.owner_references().first();
        let owner = owner.context("the AppService has no owner")?;
        services
            .patch(&service.name_any(), &parameters, &annotation)
            .await?;
        platforms
            .patch(&owner.name, &parameters, &annotation)
            .await?;
    }
    Ok(())
}

async fn create_secrets(namespace: &TestNamespace) -> Result<()> {
    let secrets = namespace.api::<Secret>();
    let content = "x".repeat(SECRET_BYTES);
    let created = (0..SECRETS).map(|number| {
        let (secrets, content) = (&secrets, &content);
        async move {
            let secret: Secret = serde_json::from_value(json!({
                "metadata": {"name": format!("foreign-{number}")},
                "stringData": {"content": content},
            }))?;
            secrets.create(&PostParams::default(), &secret).await?;
            Ok(())
        }
    });
    stream::iter(created)
        .buffer_unordered(REQUESTS_AT_ONCE)
        .try_collect()
        .await
}

async fn create_applications(namespace: &TestNamespace) -> Result<()> {
    let idle = fixture("idle-application")?;
    for number in 0..APPLICATIONS {
        let name = json!(format!("idle-{number}"));
        let application = with(idle.clone(), "/metadata/name", name)?;
        namespace.apply(&application).await?;
    }
    let platforms = namespace.api::<AppPlatform>();
    eventually(WAIT_MAX, "all applications are ready", async || {
        let platforms = platforms.list(&ListParams::default()).await?;
        let ready = platforms
            .iter()
            .filter(|platform| readiness(*platform).is_ok_and(|it| it.ready));
        let ready = ready.count();
        ensure!(ready == APPLICATIONS, "{ready} of {APPLICATIONS} are ready");
        Ok(())
    })
    .await
}
