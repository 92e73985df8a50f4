//! Root causes of services that cannot start.
//!
//! `stories/causes.rs` has the root causes of data services, APIs and workers.

use std::time::Duration;

use anyhow::{Result, ensure};
use futures::future::try_join_all;
use k8s_openapi::api::core::v1::{ResourceQuota, Secret};
use kube::api::{Patch, PatchParams, PostParams};
use orlop_suites::{
    EmptyRegistry, TestNamespace, WAIT_MAX, ensure_explained, figure_seconds, fixture,
    in_namespace, ready_object, wait_for_reason, with,
};
use serde_json::{Value, json};
use tokio::time::Instant;

/// Longest promised time from a broken manifest to its root cause in `kubectl get` and `orlop why`.
const NAMED_WITHIN: Duration = Duration::from_secs(15);
const QUOTA: &str = "pod-quota";
const SECRET: &str = "credentials";

/// An application whose service cannot start.
struct Fault<'a> {
    namespace: &'a TestNamespace,
    name: &'static str,
    manifest: Value,
    reason: &'static str,
    facts: Vec<&'a str>,
}

#[tokio::test]
async fn five_root_causes_are_named_within_15_seconds_and_disappear_when_corrected() -> Result<()> {
    in_namespace("causes", async |namespace| {
        // The quota applies to a namespace of its own, without the other applications.
        in_namespace("causes-quota", async |limited| {
            let registry = EmptyRegistry::start(&namespace.cluster).await?;
            let image = registry.missing_image();
            create_secret(namespace).await?;
            create_quota(limited).await?;
            let faults = faults(namespace, limited, &image)?;
            try_join_all(faults.iter().map(Fault::is_named)).await?;
            correct(namespace, limited).await?;
            try_join_all(faults.iter().map(Fault::is_over)).await?;
            Ok(())
        })
        .await
    })
    .await
}

fn faults<'a>(
    namespace: &'a TestNamespace,
    limited: &'a TestNamespace,
    image: &'a str,
) -> Result<[Fault<'a>; 5]> {
    let fault = |name, field: &str, value, reason, facts: &[&'a str]| -> Result<Fault<'a>> {
        let field = format!("/spec/services/0/{field}");
        Ok(Fault {
            namespace,
            name,
            manifest: with(correct_manifest(name)?, &field, value)?,
            reason,
            facts: [&["web/"], facts].concat(),
        })
    };
    let token = json!([{"name": "TOKEN", "secretKeyRef": {"name": SECRET, "key": "token"}}]);
    let unhealthy = json!([{"name": "HEALTH_STATUS", "value": "503"}]);
    let huge = json!({"requests": {"cpu": "900"}});
    let mut quota = fault(
        "no-quota",
        "replicas",
        json!(3),
        "QuotaExceeded",
        &[QUOTA, "pods"],
    )?;
    quota.namespace = limited;
    Ok([
        fault(
            "no-image",
            "image",
            json!(image),
            "ImagePullFailed",
            &[image],
        )?,
        fault("no-key", "env", token, "ConfigMissing", &[SECRET, "token"])?,
        fault(
            "no-node",
            "resources",
            huge,
            "Unschedulable",
            &["Insufficient cpu"],
        )?,
        fault(
            "no-health",
            "env",
            unhealthy,
            "ProbeFailing",
            &["Readiness probe", "503"],
        )?,
        quota,
    ])
}

fn correct_manifest(name: &str) -> Result<Value> {
    with(fixture("one-service")?, "/metadata/name", json!(name))
}

/// Creates the Secret without the key that a service needs.
async fn create_secret(namespace: &TestNamespace) -> Result<()> {
    let secret = json!({"metadata": {"name": SECRET}, "stringData": {"user": "web"}});
    let secret = serde_json::from_value(secret)?;
    let secrets = namespace.api::<Secret>();
    secrets.create(&PostParams::default(), &secret).await?;
    Ok(())
}

async fn create_quota(namespace: &TestNamespace) -> Result<()> {
    let quota = json!({"metadata": {"name": QUOTA}, "spec": {"hard": {"pods": "1"}}});
    let quota = serde_json::from_value(quota)?;
    let quotas = namespace.api::<ResourceQuota>();
    quotas.create(&PostParams::default(), &quota).await?;
    Ok(())
}

async fn correct(namespace: &TestNamespace, limited: &TestNamespace) -> Result<()> {
    for name in ["no-image", "no-node", "no-health"] {
        namespace.apply(&correct_manifest(name)?).await?;
    }
    let parameters = PatchParams::default();
    let key = Patch::Merge(json!({"stringData": {"token": "value"}}));
    let secrets = namespace.api::<Secret>();
    secrets.patch(SECRET, &parameters, &key).await?;
    let raised = Patch::Merge(json!({"spec": {"hard": {"pods": "6"}}}));
    let quotas = limited.api::<ResourceQuota>();
    quotas.patch(QUOTA, &parameters, &raised).await?;
    Ok(())
}

impl Fault<'_> {
    /// Applies the manifest and checks that the root cause is named in time.
    async fn is_named(&self) -> Result<()> {
        let Self {
            namespace,
            name,
            manifest,
            reason,
            facts,
        } = self;
        let began = Instant::now();
        namespace.apply(manifest).await?;
        wait_for_reason(namespace, manifest, reason, facts, NAMED_WITHIN).await?;
        let row = ["get", "appplatforms", name, "--no-headers", "-n"];
        let row = [&row[..], &[namespace.name()]].concat();
        let row = namespace.cluster.kubectl(&row).await?;
        ensure!(
            row.contains("False") && row.contains(reason),
            "`kubectl get` shows {row}"
        );
        let explained = [&facts[..], &["there is no earlier state to go back to"]].concat();
        ensure_explained(namespace, name, &explained).await?;
        let named = began.elapsed();
        figure_seconds(&format!("causes.{name}"), named);
        ensure!(named < NAMED_WITHIN, "{reason} was named after {named:?}");
        Ok(())
    }

    /// Waits until the application is ready.
    async fn is_over(&self) -> Result<()> {
        let began = Instant::now();
        ready_object(self.namespace, &self.manifest, WAIT_MAX).await?;
        figure_seconds(&format!("causes.{}.recovery", self.name), began.elapsed());
        Ok(())
    }
}
