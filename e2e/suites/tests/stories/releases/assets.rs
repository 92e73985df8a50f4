//! Pages of the previous revision load their assets during and after a release.

use std::{collections::BTreeSet, net::SocketAddr};

use anyhow::{Context as _, Result, ensure};
use http::Request;
use k8s_openapi::api::{apps::v1::Deployment, core::v1::Pod};
use kube::api::ListParams;
use orlop_crds::AppService;
use orlop_suites::{TestNamespace, WAIT_MAX, eventually, fixture, get, in_namespace, send, with};
use serde_json::json;
use tokio::time::Instant;

const SERVICE: &str = "assets-web";

#[tokio::test]
async fn pages_of_both_revisions_load_their_assets_until_the_time_is_over() -> Result<()> {
    in_namespace("assets", async |namespace| {
        let first = fixture("assets")?;
        namespace.start(&first).await?;
        let edge = namespace.edge_address("assets").await?;
        eventually(WAIT_MAX, "the edge has found all Services", async || {
            has_status(edge, "/assets/first", 200).await?;
            has_status(edge, "/assets/missing", 404).await
        })
        .await?;
        a_page_in_place_of_a_script_is_reported_and_not_stored(namespace, edge).await?;

        let second = with(first, "/spec/services/0/env/0/value", json!("second"))?;
        namespace.apply(&second).await?;
        // Each visitor has opened a page, and asks for the asset of its revision again and again.
        let (mut pages, deadline) = (
            BTreeSet::from(["first".to_owned()]),
            Instant::now() + WAIT_MAX,
        );
        while pages.len() < 2 || !has_one_old_pod(namespace).await? {
            ensure!(Instant::now() < deadline, "the release has not ended");
            let page = get(edge, "/").await?;
            ensure!(page.status == 200, "{page:?}");
            pages.insert(page.body);
            for revision in &pages {
                has_status(edge, &format!("/assets/{revision}"), 200).await?;
            }
        }
        has_status(edge, "/assets/first", 200).await?;
        has_status(edge, "/assets/missing", 404).await?;
        for method in ["POST", "PUT", "DELETE"] {
            let write = Request::builder().method(method).uri("/assets/first");
            let response = send(edge, write.body(String::new())?).await?;
            ensure!(response.header("x-revision") == "second", "{response:?}");
        }

        let over = with(second, "/spec/services/0/routes/1/keepAssets", json!("1s"))?;
        namespace.apply(&over).await?;
        eventually(WAIT_MAX, "the old asset is gone", async || {
            has_status(edge, "/assets/first", 404).await
        })
        .await
    })
    .await
}

async fn a_page_in_place_of_a_script_is_reported_and_not_stored(
    namespace: &TestNamespace,
    edge: SocketAddr,
) -> Result<()> {
    for (path, control, is_stored) in [
        ("/app/orders", "max-age=3600", true),
        ("/app/orders.js?v=1", "no-store, max-age=0", false),
    ] {
        // With five requests, one replica of the edge gets at least two.
        let mut has_hit = false;
        for _ in 0..5 {
            let response = get(edge, path).await?;
            ensure!(
                response.header("cdn-cache-control") == control,
                "{path}: {response:?}"
            );
            has_hit |= response.header("cache-status").contains("hit");
        }
        ensure!(has_hit == is_stored, "{path}: stored is {has_hit}");
    }
    let of_edge = ListParams::default().labels("app.kubernetes.io/name=edge");
    let pods = namespace.api::<Pod>().list(&of_edge).await?;
    let addresses = pods.into_iter().filter_map(|pod| pod.status?.pod_ip);
    let addresses: Vec<_> = addresses.collect();
    let name = r#"orlop_edge_errors_total{route="web/app",cause="page_for_asset"} "#;
    eventually(WAIT_MAX, "only the scripts are counted", async || {
        let mut counted = 0;
        for address in &addresses {
            let metrics = get(SocketAddr::new(address.parse()?, 9090), "/metrics").await?;
            let count = metrics.body.lines().find_map(|it| it.strip_prefix(name));
            counted += count.unwrap_or("0").parse::<u32>()?;
        }
        ensure!(counted == 5, "the count is {counted}");
        Ok(())
    })
    .await
}

async fn has_status(edge: SocketAddr, path: &str, status: u16) -> Result<()> {
    let response = get(edge, path).await?;
    ensure!(response.status == status, "{path}: {response:?}");
    Ok(())
}

/// Whether the release has ended, and the previous revision runs with one pod.
async fn has_one_old_pod(namespace: &TestNamespace) -> Result<bool> {
    let service = namespace.api::<AppService>().get(SERVICE).await?;
    let status = service.status.context("there is no status")?;
    let (None, Some(kept)) = (status.record.release, status.kept_for_assets) else {
        return Ok(false);
    };
    let name = format!("{SERVICE}-{}", kept.revision);
    let deployment = namespace.api::<Deployment>().get(&name).await?;
    Ok(deployment.status.and_then(|it| it.replicas) == Some(1))
}
