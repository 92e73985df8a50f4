//! Releases of a service whose volume allows one writer.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::api::DeleteParams;
use orlop_crds::{Reason, release::HoldReason};
use orlop_suites::{ReleaseTarget, WAIT_MAX, eventually, in_namespace, with};
use serde_json::{Value, json};

/// Name of the claim that Orlop creates.
const CLAIM: &str = "release-target-data";
/// Name of a pod that Orlop does not run.
const OTHER: &str = "file-browser";

#[tokio::test]
async fn a_service_waits_for_the_writer_of_its_volume_and_obeys_its_check() -> Result<()> {
    in_namespace("one-writer", async |namespace| {
        let target = ReleaseTarget {
            namespace: namespace.clone(),
        };
        namespace.apply(&other_pod()).await?;
        namespace.apply(&manifest("first", "200")?).await?;
        let cause = eventually(WAIT_MAX, "the status names the other pod", async || {
            let cause = target.status().await?.cause.context("there is no cause")?;
            ensure!(cause.reason == Reason::VolumeInUse, "{cause:?}");
            Ok(cause)
        })
        .await?;
        ensure!(cause.detail.contains(OTHER), "{cause:?}");
        let first = target.active_revision().await?;
        let pods = target.pods(&first).await?;
        ensure!(pods.is_empty(), "{} pods have started", pods.len());
        let pods = namespace.api::<Pod>();
        pods.delete(OTHER, &DeleteParams::default()).await?;
        target.is_served(ReleaseTarget::NAME, "first").await?;

        namespace.apply(&manifest("second", "500")?).await?;
        let hold = target.held(HoldReason::CheckFailed, WAIT_MAX).await?;
        ensure!(hold.instead == first, "{hold:?}");
        target.is_served(ReleaseTarget::NAME, "first").await?;
        let record = target.record().await?;
        ensure!(
            record.previous_revision.is_none(),
            "it was switched: {record:?}"
        );
        Ok(())
    })
    .await
}

fn manifest(revision: &str, status: &str) -> Result<Value> {
    let release = json!({"checks": [{"name": "home", "http": {"path": "/"}, "failures": 1}]});
    let manifest = ReleaseTarget::manifest(revision, &[("ANSWER_STATUS", status)], &release)?;
    let mut manifest = with(manifest, "/spec/replicas", json!(1))?;
    manifest["spec"]["volumes"] =
        json!([{"name": "data", "path": "/data", "claim": {"size": "16Mi"}}]);
    Ok(manifest)
}

fn other_pod() -> Value {
    json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": OTHER},
        "spec": {
            "terminationGracePeriodSeconds": 1,
            "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [{
                "name": "main",
                "image": "orlop.dev/fixture-revision:1",
                "securityContext": {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}},
                "volumeMounts": [{"name": "files", "mountPath": "/files"}],
            }],
            "volumes": [{"name": "files", "persistentVolumeClaim": {"claimName": CLAIM}}],
        },
    })
}
