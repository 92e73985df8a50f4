//! Argo CD syncs applications from a Git repository, with the scripts of `integrations/argocd`.

mod instance;

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use http::{Request, StatusCode};
use k8s_openapi::api::core::v1::ResourceQuota;
use kube::api::DeleteParams;
use orlop_crds::{AppPlatform, AppService, release::CommandOutcome};
use orlop_suites::{
    EmptyRegistry, ReleaseTarget, TestNamespace, WAIT_MAX, document, eventually, eventually_intact,
    figure, fixture, get, in_namespace, readiness, send, with,
};
use serde_json::{Value, json};

pub(super) use self::instance::ArgoCd;
use super::volume_claims;

#[tokio::test]
#[ignore = "cargo xtask soak delivery"]
async fn an_application_is_synced_reports_a_broken_image_and_keeps_its_data() -> Result<()> {
    in_namespace("argocd", async |namespace| {
        let argo = ArgoCd::start(namespace).await?;
        let database = json!([{"name": "db", "postgres": {"storage": "256Mi"}}]);
        let manifest = with(fixture("one-service")?, "/spec/databases", database)?;
        argo.deliver(&[&manifest], "Healthy").await?;
        change_break_and_prune(&argo, namespace, manifest, "/spec/services/0").await
    })
    .await
}

#[tokio::test]
#[ignore = "cargo xtask soak delivery"]
async fn the_shop_is_synced_reports_a_broken_image_and_keeps_its_data_when_pruned() -> Result<()> {
    in_namespace("argocd-shop", async |namespace| {
        let argo = ArgoCd::start(namespace).await?;
        let shop = document("examples/shop/app.yaml")?;
        argo.deliver(&[&shop], "Healthy").await?;
        let product = create_product(namespace).await?;
        change_break_and_prune(&argo, namespace, shop.clone(), "/spec/services/1").await?;
        argo.deliver(&[&shop], "Healthy").await?;
        let edge = namespace.edge_address("shop").await?;
        eventually_intact(WAIT_MAX, "the product is still there", async || {
            let response = get(edge, &product).await?;
            ensure!(response.body.contains("lantern"), "{}", response.status);
            Ok(())
        })
        .await
    })
    .await
}

#[tokio::test]
#[ignore = "cargo xtask soak delivery"]
async fn a_sync_wave_waits_for_the_database() -> Result<()> {
    in_namespace("argocd-waves", async |namespace| {
        let argo = ArgoCd::start(namespace).await?;
        // The database cannot start while this quota exists.
        let quota = json!({
            "apiVersion": "v1",
            "kind": "ResourceQuota",
            "metadata": {"name": "no-pods"},
            "spec": {"hard": {"pods": "0"}},
        });
        namespace.apply(&quota).await?;
        let wave = json!({"argocd.argoproj.io/sync-wave": "-1"});
        let database = with(fixture("database")?, "/metadata/annotations", wave)?;
        let commit = argo.commit(&[&database, &fixture("one-service")?]).await?;
        eventually(WAIT_MAX, "the sync waits for the database", async || {
            let message = argo.refreshed().await?["operationState"]["message"].to_string();
            ensure!(
                message.contains("waiting for healthy state of orlop.dev/DatabaseTier"),
                "{message}"
            );
            Ok(())
        })
        .await?;
        let platforms = namespace.api::<AppPlatform>();
        argo.refreshed().await?;
        ensure!(
            platforms.get_opt("one-service").await?.is_none(),
            "the next wave has begun"
        );
        let quotas = namespace.api::<ResourceQuota>();
        quotas.delete("no-pods", &DeleteParams::default()).await?;
        argo.is_synced(&commit, "Healthy").await?;
        ensure!(
            readiness(&platforms.get("one-service").await?)?.ready,
            "it is not ready"
        );
        Ok(())
    })
    .await
}

#[tokio::test]
#[ignore = "cargo xtask soak delivery"]
async fn actions_control_a_release_and_the_application_stays_synced() -> Result<()> {
    in_namespace("argocd-actions", async |namespace| {
        let argo = ArgoCd::start(namespace).await?;
        figure("argocd.cases", argo.cases().await?, "passed");
        let manifest = |revision| {
            let release = json!({"drain": "1s", "promote": {"mode": "Manual"}});
            let manifest = ReleaseTarget::manifest(revision, &[], &release)?;
            // Lua has no difference between an empty object and an empty list.
            with(manifest, "/spec/resources", json!({}))
        };
        let target = ReleaseTarget {
            namespace: namespace.clone(),
        };
        argo.deliver(&[&manifest("first")?], "Healthy").await?;
        let commit = argo.deliver(&[&manifest("second")?], "Suspended").await?;
        for (action, health, served) in [
            ("pause", "Suspended", "first"),
            ("resume", "Suspended", "first"),
            ("abort", "Degraded", "first"),
            ("promote", "Healthy", "second"),
            ("undo", "Degraded", "first"),
            ("promote", "Healthy", "second"),
        ] {
            println!("action: {action}");
            run_action(&argo, &target, action).await?;
            target.is_served(ReleaseTarget::NAME, served).await?;
            let status = argo.is_synced(&commit, health).await?;
            let message = status["resources"][0]["health"]["message"].to_string();
            ensure!(
                message.contains("is paused") == (action == "pause"),
                "{message}"
            );
        }
        argo.stays_synced().await
    })
    .await
}

/// Changes a healthy application with both diff modes, breaks its image, and removes it from Git.
/// `service` is the JSON pointer of one of its services.
async fn change_break_and_prune(
    argo: &ArgoCd<'_>,
    namespace: &TestNamespace,
    mut manifest: Value,
    service: &str,
) -> Result<()> {
    let name = manifest["metadata"]["name"].as_str().unwrap_or_default();
    let (name, platforms) = (name.to_owned(), namespace.api::<AppPlatform>());
    let live = readiness(&platforms.get(&name).await?)?;
    ensure!(live.ready, "it is healthy too early: {live}");
    for (is_server_side, replicas) in [(false, 1), (true, 2)] {
        argo.set_server_side(is_server_side).await?;
        manifest = with(manifest, &format!("{service}/replicas"), json!(replicas))?;
        argo.deliver(&[&manifest], "Healthy").await?;
        let stored = platforms.get(&name).await?.spec;
        ensure!(
            stored == serde_json::from_value(manifest["spec"].clone())?,
            "{stored:?}"
        );
        argo.stays_synced().await?;
    }

    let registry = EmptyRegistry::start(&namespace.cluster).await?;
    let image = json!(registry.missing_image());
    let broken = with(manifest.clone(), &format!("{service}/image"), image)?;
    argo.deliver(&[&broken], "Degraded").await?;
    eventually(WAIT_MAX, "Argo CD shows the root cause", async || {
        let cause = readiness(&platforms.get(&name).await?)?;
        let status = argo.refreshed().await?;
        let shown = &status["resources"][0]["health"]["message"];
        let is_shown = cause.reason == "ImagePullFailed" && *shown == cause.message;
        ensure!(is_shown, "it shows {shown} for {cause}");
        Ok(())
    })
    .await?;
    argo.deliver(&[&manifest], "Healthy").await?;

    let claims = volume_claims(namespace).await?;
    argo.deliver(&[], "Healthy").await?;
    namespace.no_pod_is_left().await?;
    let left = volume_claims(namespace).await?;
    ensure!(
        left == claims && left != BTreeSet::new(),
        "{left:?} are left of {claims:?}"
    );
    Ok(())
}

/// Runs an action, and checks that it only writes a command and that the operator executes it.
async fn run_action(argo: &ArgoCd<'_>, target: &ReleaseTarget, action: &str) -> Result<()> {
    let services = target.namespace.api::<AppService>();
    let object = format!("appservice/{}", ReleaseTarget::NAME);
    let patch = argo.run_action(&object, action).await?;
    let command = &patch["metadata"]["annotations"][orlop_crds::release::COMMAND];
    let only_command =
        json!({"metadata": {"annotations": {orlop_crds::release::COMMAND: command}}});
    ensure!(patch == only_command, "the action writes {patch}");
    let answer = eventually(WAIT_MAX, "the operator answers", async || {
        let status = services.get(ReleaseTarget::NAME).await?.status;
        let answer = status.and_then(|status| status.record.command);
        let answer = answer.filter(|answer| *command == answer.command);
        answer.ok_or_else(|| anyhow::anyhow!("{command} has no answer"))
    })
    .await?;
    ensure!(answer.outcome == CommandOutcome::Done, "{answer:?}");
    Ok(())
}

/// Returns the path of the product.
async fn create_product(namespace: &TestNamespace) -> Result<String> {
    let edge = namespace.edge_address("shop").await?;
    let mut attempt = 0;
    eventually(WAIT_MAX, "a product is created", async || {
        attempt += 1;
        let product: Value =
            json!({"sku": format!("sku-{attempt}"), "name": "lantern", "price": "1"});
        let request = Request::post("/api/products")
            .header("content-type", "application/json")
            .body(product.to_string())?;
        let response = send(edge, request).await?;
        ensure!(response.status == StatusCode::CREATED, "{}", response.body);
        Ok(response.header("location").to_owned())
    })
    .await
}
