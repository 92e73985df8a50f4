//! Jobs of an application: scheduled, once for each change, or by hand.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::batch::v1::{CronJob, Job};
use kube::{ResourceExt, api::ListParams};
use orlop_crds::{
    AppPlatform,
    app_platform::{ComponentStatus, RunPhase},
};
use orlop_suites::{
    TestNamespace, WAIT_MAX, eventually, fixture, in_namespace, ready_object, with,
};
use serde_json::{Value, json};

const IMAGE: &str = "orlop.dev/fixture-revision:1";
const NODE: &str = "orlop.dev/fixture-mailer:1";

#[tokio::test]
async fn jobs_run_once_or_on_schedule_and_the_status_has_their_results() -> Result<()> {
    in_namespace("jobs", async |namespace| {
        let failing = json!(["end", "--saying", "no such feed", "--code", "3"]);
        let nightly = json!({
            "name": "nightly", "image": IMAGE, "args": failing, "retries": 0,
            "schedule": "* * * * *",
            // With a volume for one writer, the operator starts the Jobs of the CronJob.
            "volumes": [{"name": "data", "path": "/data", "claim": {"size": "16Mi"}}],
        });
        let seed = json!({
            "name": "seed", "image": IMAGE, "args": ["end"], "uses": [{"name": "web"}],
        });
        let jobs = json!([nightly, seed, report("orlop.dev/fixture-mailer:typo")]);
        let platform = with(fixture("one-service")?, "/spec/jobs", jobs)?;
        namespace.start(&platform).await?;
        let seeded = component(namespace, "seed").await?;
        let phases: Vec<_> = seeded.runs.iter().map(|run| run.phase).collect();
        ensure!(phases == [RunPhase::Succeeded], "{seeded:?}");

        let platform = corrects_a_run_by_hand(namespace, &platform).await?;

        eventually(WAIT_MAX, "the scheduled run has failed", async || {
            let nightly = component(namespace, "nightly").await?;
            let message = nightly.message.as_deref().unwrap_or_default();
            ensure!(
                nightly.ready && message.contains("no such feed"),
                "{nightly:?}"
            );
            Ok(())
        })
        .await?;
        ready_object(namespace, &platform, WAIT_MAX).await?;

        let mut renamed = nightly;
        renamed["name"] = json!("daily");
        renamed["serviceAccountName"] = json!("default");
        let platform = with(platform, "/spec/jobs", json!([renamed]))?;
        namespace.apply(&platform).await?;
        eventually(WAIT_MAX, "only the renamed job is left", async || {
            let all = ListParams::default();
            let schedules = namespace.api::<CronJob>().list(&all).await?;
            let schedules: Vec<_> = schedules.iter().map(ResourceExt::name_any).collect();
            let [only] = &schedules[..] else {
                anyhow::bail!("{schedules:?}");
            };
            let jobs = namespace.api::<Job>().list(&all).await?;
            let jobs: Vec<_> = jobs.iter().map(ResourceExt::name_any).collect();
            let are_new = jobs.iter().all(|job| job.starts_with(only));
            ensure!(only.ends_with("-daily") && are_new, "{only}: {jobs:?}");
            Ok(())
        })
        .await?;
        loses_its_account(namespace, platform).await
    })
    .await
}

/// The API server restores an omitted `serviceAccountName` from a deprecated field.
async fn loses_its_account(namespace: &TestNamespace, mut platform: Value) -> Result<()> {
    let job = platform["spec"]["jobs"][0].as_object_mut();
    job.context("no job")?.remove("serviceAccountName");
    namespace.apply(&platform).await?;
    eventually(WAIT_MAX, "the CronJob names no account", async || {
        let schedules = namespace.kubectl("get cronjobs --output=yaml").await?;
        ensure!(!schedules.contains("serviceAccountName:"), "{schedules}");
        Ok(())
    })
    .await
}

/// A job that only runs by hand. It connects once to a sidecar that listens late, and only on
/// 127.0.0.1.
fn report(image: &str) -> Value {
    let node = |script: &str| json!(["/usr/bin/node", "-e", script]);
    let connect = node("require('net').connect(5432, '127.0.0.1', () => process.exit())");
    let listen = node(
        "setTimeout(() => require('net').createServer().listen(5432, '127.0.0.1'), 3000);
         process.on('SIGTERM', () => process.exit())",
    );
    json!({
        "name": "report", "image": image, "command": connect, "retries": 0, "suspend": true,
        "sidecars": [{
            "name": "proxy", "image": NODE, "command": listen,
            "probes": {"startup": {"exec": {"command": connect}, "timeoutSeconds": 10}},
        }],
    })
}

/// Returns the manifest with the right image.
async fn corrects_a_run_by_hand(namespace: &TestNamespace, platform: &Value) -> Result<Value> {
    let name = platform["metadata"]["name"].as_str().context("no name")?;
    let run = ["job", "run", name, "report", "-n", namespace.name()];
    namespace.cluster.orlop_succeeds(&run).await?;
    eventually(WAIT_MAX, "the status names the wrong image", async || {
        let message = component(namespace, "report").await?.message;
        let message = message.unwrap_or_default();
        ensure!(message.contains("typo' cannot be pulled"), "{message}");
        Ok(())
    })
    .await?;
    let corrected = with(platform.clone(), "/spec/jobs/2", report(NODE))?;
    namespace.apply(&corrected).await?;
    let wait = [&run[..], &["--wait"]].concat();
    namespace.cluster.orlop_succeeds(&wait).await?;
    let runs = component(namespace, "report").await?.runs;
    let phases: Vec<_> = runs.iter().map(|run| run.phase).collect();
    ensure!(
        phases == [RunPhase::Succeeded, RunPhase::Cancelled],
        "{runs:?}"
    );
    Ok(corrected)
}

async fn component(namespace: &TestNamespace, name: &str) -> Result<ComponentStatus> {
    let platforms = namespace.api::<AppPlatform>();
    let platforms = platforms.list(&ListParams::default()).await?;
    let platform = platforms.items.into_iter().next();
    let status = platform.and_then(|platform| platform.status);
    let components = status.context("there is no status")?.components;
    let mut components = components.into_iter();
    let component = components.find(|component| component.name == name);
    component.with_context(|| format!("there is no component '{name}'"))
}
