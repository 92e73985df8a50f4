//! A release in a namespace that admits only its own pods, so that the operator reaches none.

use anyhow::{Context as _, Result, ensure};
use orlop_suites::{ReleaseTarget, WAIT_MAX, eventually, in_namespace, with};
use serde_json::json;

#[tokio::test]
async fn a_release_ends_in_an_isolated_namespace_and_names_the_network_policy() -> Result<()> {
    in_namespace("isolated", async |namespace| {
        let policy = json!({
            "apiVersion": "networking.k8s.io/v1",
            "kind": "NetworkPolicy",
            "metadata": {"name": "own-pods-only"},
            "spec": {"podSelector": {}, "ingress": [{"from": [{"podSelector": {}}]}]},
        });
        namespace.apply(&policy).await?;
        let manifest = |revision| {
            let quick = json!({"drain": "0s", "keepOld": "0s"});
            let manifest = ReleaseTarget::manifest(revision, &[], &quick)?;
            with(manifest, "/spec/replicas", json!(1))
        };
        namespace.start(&manifest("first")?).await?;
        let namespace = namespace.clone();
        let target = ReleaseTarget { namespace };
        let first = target.active_revision().await?;

        target.namespace.apply(&manifest("second")?).await?;
        let status = eventually(WAIT_MAX, "the release has ended", async || {
            let status = target.status().await?;
            ensure!(status.record.release.is_none(), "{:?}", status.record);
            Ok(status)
        })
        .await?;
        let record = &status.record;
        ensure!(record.hold.is_none(), "{record:?}");
        ensure!(record.previous_revision == Some(first), "{record:?}");
        let released = status.conditions.iter().find(|it| it.type_ == "Released");
        let released = released.context("there is no condition Released")?;
        ensure!(
            released.status == "True" && released.message.contains("NetworkPolicy"),
            "{released:?}"
        );
        Ok(())
    })
    .await
}
