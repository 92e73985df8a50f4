//! Ordinary programs: slow starts, files, changed values, further containers and volumes.

use std::{collections::BTreeSet, net::SocketAddr};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::api::ListParams;
use orlop_crds::AppService;
use orlop_suites::{TestNamespace, WAIT_MAX, eventually_intact, fixture, get, in_namespace, with};
use serde_json::json;

#[tokio::test]
async fn a_slow_program_is_not_restarted_and_gets_changed_values_by_a_release() -> Result<()> {
    in_namespace("programs", async |namespace| {
        set_level(namespace, "info").await?;
        let manifest = fixture("programs")?;
        namespace.start(&manifest).await?;
        answers_until(namespace, "web", &page("info")).await?;

        set_level(namespace, "debug").await?;
        let answers = answers_until(namespace, "web", &page("debug")).await?;
        let of_one_revision = BTreeSet::from([page("info"), page("debug")]);
        ensure!(answers.is_subset(&of_one_revision), "{answers:?}");

        let undo = ["release", "undo", "programs/web", "-n", namespace.name()];
        namespace.cluster.orlop(&undo).await?;
        answers_until(namespace, "web", &page("info")).await?;
        has_never_restarted(namespace).await?;

        answers_until(namespace, "store", "first ").await?;
        let start = "/spec/services/1/env/0/value";
        namespace
            .apply(&with(manifest, start, json!("second"))?)
            .await?;
        answers_until(namespace, "store", "first second ").await?;
        keeps_its_volume(namespace).await
    })
    .await
}

/// Answer of `web`: the variable, the file, the text of the init container and of the sidecar.
fn page(level: &str) -> String {
    format!("{level} {level} news blue")
}

async fn set_level(namespace: &TestNamespace, level: &str) -> Result<()> {
    let settings = json!({
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "settings"},
        "data": {"level": level},
    });
    namespace.apply(&settings).await?;
    Ok(())
}

/// Waits until a service gives this answer. Returns all its answers until then.
async fn answers_until(
    namespace: &TestNamespace,
    component: &str,
    expected: &str,
) -> Result<BTreeSet<String>> {
    let ip = namespace
        .service_ip(&format!("programs-{component}"))
        .await?;
    let mut answers = BTreeSet::new();
    let what = format!("{component} answers '{expected}'");
    eventually_intact(WAIT_MAX, what, async || {
        let answer = get(SocketAddr::new(ip, 80), "/").await?.body;
        answers.insert(answer.clone());
        ensure!(answer == expected, "it answers '{answer}'");
        Ok(())
    })
    .await?;
    Ok(answers)
}

async fn has_never_restarted(namespace: &TestNamespace) -> Result<()> {
    let of_web = ListParams::default().labels("app.kubernetes.io/name=web");
    for pod in namespace.api::<Pod>().list(&of_web).await? {
        let status = pod.status.unwrap_or_default();
        let containers = status.container_statuses.unwrap_or_default();
        let restarts: i32 = containers.iter().map(|it| it.restart_count).sum();
        ensure!(restarts == 0, "{restarts} restarts: {containers:?}");
    }
    Ok(())
}

/// The volume is named in the status, and the deletion of the application does not delete it.
async fn keeps_its_volume(namespace: &TestNamespace) -> Result<()> {
    let store = namespace.api::<AppService>().get("programs-store").await?;
    let effective = store.status.and_then(|status| status.effective);
    let exclusive = effective.context("there is no status")?.exclusive_volume;
    ensure!(exclusive.as_deref() == Some("data"), "{exclusive:?}");
    let claims = namespace.api::<PersistentVolumeClaim>();
    let owners = claims
        .get("programs-store-data")
        .await?
        .metadata
        .owner_references;
    ensure!(owners.is_none(), "the claim has owners: {owners:?}");
    Ok(())
}
