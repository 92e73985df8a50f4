//! Releases of a service whose volume allows one writer.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::{ResourceExt as _, api::DeleteParams};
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
        a_deleted_pod_ends_before_its_replacement_starts(&target, &first).await
    })
    .await
}

/// Kubernetes creates the replacement at once, and only the scheduler keeps it from the volume.
async fn a_deleted_pod_ends_before_its_replacement_starts(
    target: &ReleaseTarget,
    revision: &str,
) -> Result<()> {
    let old = target
        .pods(revision)
        .await?
        .pop()
        .context("there is no pod")?;
    let old = old.name_any();
    let pods = target.namespace.api::<Pod>();
    pods.delete(&old, &DeleteParams::default()).await?;
    let has_node = |pod: &Pod| pod.spec.as_ref().is_some_and(|it| it.node_name.is_some());
    let phase = |pod: &Pod| pod.status.as_ref().and_then(|it| it.phase.clone());
    let old_phase = eventually(WAIT_MAX, "the replacement has a node", async || {
        let pods = target.pods(revision).await?.into_iter();
        let (old, new): (Vec<_>, Vec<_>) = pods.partition(|pod| pod.name_any() == old);
        ensure!(new.iter().any(has_node), "it has none");
        Ok(old.first().and_then(phase))
    })
    .await?;
    ensure!(
        old_phase.as_deref() != Some("Running"),
        "the old pod still runs"
    );
    Ok(())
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
