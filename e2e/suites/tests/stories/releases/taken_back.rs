//! A Secret that changes after an `undo`.

use anyhow::{Result, ensure};
use orlop_crds::release::{HoldReason, Verb};
use orlop_suites::{ReleaseTarget, TestNamespace, WAIT_MAX, in_namespace, with};
use serde_json::{Value, json};

#[tokio::test]
async fn after_an_undo_a_rotated_secret_reaches_the_good_revision_only() -> Result<()> {
    in_namespace("taken-back", async |namespace| {
        set_token(namespace, "one").await?;
        namespace.start(&manifest("200")?).await?;
        let target = ReleaseTarget {
            namespace: namespace.clone(),
        };
        let good = target.active_revision().await?;
        namespace.start(&manifest("500")?).await?;
        target.command(Verb::Undo, &good).await?;
        let undone = target.held(HoldReason::Undone, WAIT_MAX).await?;
        target.is_served(ReleaseTarget::NAME, "one").await?;

        set_token(namespace, "two").await?;
        // Only the good revision answers with status 200.
        target.is_served(ReleaseTarget::NAME, "two").await?;
        let hold = target.held(HoldReason::Undone, WAIT_MAX).await?;
        ensure!(hold.revision != undone.revision, "{hold:?}");
        let pods = target.pods(&hold.revision).await?;
        ensure!(
            pods.is_empty(),
            "the faulty version has {} pods",
            pods.len()
        );
        Ok(())
    })
    .await
}

/// A service that answers with this status, and with the token as the name of its revision.
fn manifest(status: &str) -> Result<Value> {
    let release = json!({"drain": "0s", "keepOld": "0s"});
    let manifest = ReleaseTarget::manifest("", &[("ANSWER_STATUS", status)], &release)?;
    let token = json!({"name": "REVISION", "secretKeyRef": {"name": "provider", "key": "token"}});
    let manifest = with(manifest, "/spec/env/0", token)?;
    with(manifest, "/spec/replicas", json!(1))
}

async fn set_token(namespace: &TestNamespace, token: &str) -> Result<()> {
    let secret = json!({
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": "provider"},
        "stringData": {"token": token},
    });
    namespace.apply(&secret).await?;
    Ok(())
}
