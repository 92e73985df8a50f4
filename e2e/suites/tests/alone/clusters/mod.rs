//! Orlop on clusters that differ from the usual local one. `cargo xtask soak clusters` starts one cluster
//! for each condition.

mod conditions;

use std::{
    net::{IpAddr, SocketAddr},
    sync::atomic::{AtomicBool, Ordering},
    time::Instant,
};

use anyhow::{Context as _, Result, ensure};
use futures::future::join;
use k8s_openapi::api::core::v1::{Node, Pod, Service};
use kube::{
    Api, ResourceExt as _,
    api::{ListParams, Patch, PatchParams},
};
use orlop_crds::{AppService, CacheTier, restore::RestorePhase};
use orlop_suites::{
    JobLedger, Load, RequestStream, Shop, TestNamespace, WAIT_MAX, ZONE,
    database::{Database, Ledger},
    document, eventually, figure_seconds, fixture, get, in_namespace, readiness, ready_object,
    with,
};
use serde_json::{Value, json};

use self::conditions::Condition;

const REQUESTS_PER_SECOND: u32 = 20;

/// The other two nodes take no pods, and no node has a zone.
#[tokio::test]
async fn the_shop_is_ready_on_one_node_without_zones_and_loses_no_request_in_a_release()
-> Result<()> {
    in_namespace("one-node", async |namespace| {
        let nodes = Api::<Node>::all(namespace.client());
        let all = nodes.list(&ListParams::default()).await?.items;
        let change = async |node: &Node, zone: Option<String>, is_closed: bool| {
            let patch =
                json!({"metadata": {"labels": {ZONE: zone}}, "spec": {"unschedulable": is_closed}});
            let patch = Patch::Merge(patch);
            nodes
                .patch(&node.name_any(), &PatchParams::default(), &patch)
                .await
        };
        let outcome = async {
            for (index, node) in all.iter().enumerate() {
                change(node, None, index > 0).await?;
            }
            shop_is_released(namespace, &Condition::usual()).await?;
            cache_says(namespace, "would not survive the loss of node node-1").await
        }
        .await;
        // An earlier run may have been ended before it restored the labels.
        for node in &all {
            change(node, Some(node.name_any().replace("node", "zone")), false).await?;
        }
        outcome
    })
    .await
}

#[tokio::test]
#[ignore = "needs the clusters of `cargo xtask soak clusters`"]
async fn soak_the_shop_is_ready_and_loses_no_request_in_a_release() -> Result<()> {
    let condition = Condition::of_soak()?;
    in_namespace("clusters", async |namespace| {
        let shop = shop_is_released(namespace, &condition).await?;
        if condition.is("one-node") {
            let message = readiness(&ready_object(namespace, &shop, WAIT_MAX).await?)?.message;
            ensure!(message.contains("the cluster has one node"), "{message}");
            return cache_says(namespace, "would not survive the loss of node node-1").await;
        }
        let edge = json!(namespace.api::<Service>().get("shop-edge").await?);
        let addresses: Vec<IpAddr> = serde_json::from_value(edge["spec"]["clusterIPs"].clone())?;
        ensure!(
            (addresses.len() == 2) == condition.is("dual-stack"),
            "{addresses:?}"
        );
        for address in addresses {
            let status = get(SocketAddr::new(address, 80), "/api/products")
                .await?
                .status;
            ensure!(status == 200, "{address}: {status}");
        }
        let cache = namespace.api::<CacheTier>().get("shop-cache").await?;
        let nodes = cache.status.context("the cache has no status")?.nodes;
        for shard in nodes.chunks(2) {
            let are_apart = shard[0].zone.is_some() && shard[0].zone != shard[1].zone;
            ensure!(are_apart, "{nodes:#?}");
        }
        Ok(())
    })
    .await
}

/// Other operators have failed in their less common pods: helpers, Jobs, and nodes that join a cluster.
#[tokio::test]
#[ignore = "needs the clusters of `cargo xtask soak clusters`"]
async fn soak_every_other_sort_of_pod_does_its_work() -> Result<()> {
    let condition = Condition::of_soak()?;
    in_namespace("clusters-pods", async |namespace| {
        let app = with_settings_of_pods(fixture("every-pod")?);
        let app = condition.start(namespace, app).await?;
        pods_have_their_settings(namespace).await?;
        is_reachable_from_outside(namespace).await?;

        let jobs = JobLedger::of(namespace).await?;
        jobs.post("/publish?queue=jobs&count=100").await?;
        // A Job removes the nodes.
        namespace
            .start(&with(app, "/spec/brokers/0/rabbitmq/nodes", json!(1))?)
            .await?;
        jobs.nothing_is_lost().await?;

        let database = Database::of(namespace, "app-db");
        database.reports_protection("Available", "").await?;
        let access = database.access("uri").await?;
        let ledger = Ledger::create(&database.connect("uri").await?).await?;
        let writer = ledger.writer(access.clone());
        let moment = ledger.next_moment().await?;
        database.kill_primary(&ledger).await?;
        drop(writer);
        let rows = ledger.verify(&access).await?;
        let to = json!({"to": {"time": moment.time}});
        database
            .restore("earlier", to, RestorePhase::Succeeded)
            .await?;
        Ledger::verify_restored(&access, &rows, moment).await
    })
    .await
}

/// Starts the shop, and releases its page and its API while customers use both.
async fn shop_is_released(namespace: &TestNamespace, condition: &Condition) -> Result<Value> {
    let began = Instant::now();
    // The test lasts until the old pods have stopped.
    let release = json!({"keepOld": "5s"});
    let manifest = with(
        document("examples/shop/app.yaml")?,
        "/spec/release",
        release,
    )?;
    let mut manifest = condition.start(namespace, manifest).await?;
    figure_seconds("clusters.ready", began.elapsed());
    services_match_the_policy_of_the_chart(namespace).await?;
    let shop = Shop::open(namespace).await?;
    let before = revisions(namespace).await?;
    let variable = json!([{"name": "RELEASE", "value": "2"}]);
    manifest["spec"]["apis"][0]["env"] = variable.clone();
    manifest["spec"]["services"][1]["env"] = variable;

    let load = Load::start(shop.edge, &RequestStream::plain(REQUESTS_PER_SECOND));
    let is_over = AtomicBool::new(false);
    let release = async {
        let released = async {
            namespace.start(&manifest).await?;
            eventually(WAIT_MAX, "both releases have ended", async || {
                let after = revisions(namespace).await?;
                ensure!(before.iter().all(|it| !after.contains(it)), "{after:?}");
                Ok(())
            })
            .await
        }
        .await;
        is_over.store(true, Ordering::Relaxed);
        released
    };
    let (visits, released) = join(shop.visit(&is_over), release).await;
    let load = load.stop().await?;
    released?;
    load.print("clusters");
    load.ensure_nothing_lost()?;
    shop.has_everything(&visits).await?;
    Ok(manifest)
}

/// The revisions of the API and of the page. An error during a release.
async fn revisions(namespace: &TestNamespace) -> Result<Vec<String>> {
    let mut revisions = Vec::new();
    for name in ["shop-api", "shop-page"] {
        let service = namespace.api::<AppService>().get(name).await?;
        let record = service.status.context("the service has no status")?.record;
        ensure!(record.release.is_none(), "{name}: {:?}", record.release);
        revisions.extend(record.active_revision);
    }
    Ok(revisions)
}

async fn cache_says(namespace: &TestNamespace, words: &str) -> Result<()> {
    eventually(WAIT_MAX, "the cache names its weak point", async || {
        let cache = namespace.api::<CacheTier>().get("shop-cache").await?;
        let message = readiness(&cache)?.message;
        ensure!(message.contains(words), "{message}");
        Ok(())
    })
    .await
}

/// EKS allows the cluster IP of a Service only if the selector of the policy matches that of the Service.
async fn services_match_the_policy_of_the_chart(namespace: &TestNamespace) -> Result<()> {
    for service in namespace
        .api::<Service>()
        .list(&ListParams::default())
        .await?
    {
        let selector = service.spec.as_ref().and_then(|it| it.selector.as_ref());
        let has_label = selector.is_some_and(|it| it.contains_key("orlop.dev/owner-kind"));
        ensure!(has_label, "{} selects {selector:?}", service.name_any());
    }
    Ok(())
}

fn with_settings_of_pods(mut app: Value) -> Value {
    for list in app["spec"]
        .as_object_mut()
        .into_iter()
        .flat_map(|it| it.values_mut())
    {
        let components = match list {
            Value::Array(components) => &mut components[..],
            edge => std::slice::from_mut(edge),
        };
        for component in components {
            component["podLabels"] = json!({"mesh.example/inject": "true"});
            component["podAnnotations"] = json!({"mesh.example/ports": "1,2"});
        }
    }
    app
}

async fn pods_have_their_settings(namespace: &TestNamespace) -> Result<()> {
    let created = ListParams::default().labels("app.kubernetes.io/managed-by=orlop");
    for pod in namespace.api::<Pod>().list(&created).await? {
        let has_both = pod.labels().contains_key("mesh.example/inject")
            && pod.annotations().contains_key("mesh.example/ports");
        ensure!(has_both, "{:#?}", pod.metadata);
    }
    Ok(())
}

/// Connects to the exposed port of a node.
async fn is_reachable_from_outside(namespace: &TestNamespace) -> Result<()> {
    let service = json!(namespace.api::<Service>().get("app-ledger-exposed").await?);
    let port = serde_json::from_value(service["spec"]["ports"][0]["nodePort"].clone())?;
    let nodes = Api::<Node>::all(namespace.client());
    let node = json!(nodes.get("node-1").await?);
    let address = serde_json::from_value(node["status"]["addresses"][0]["address"].clone())?;
    eventually(WAIT_MAX, "the exposed port answers", async || {
        let response = get(SocketAddr::new(address, port), "/report").await?;
        ensure!(response.status == 200, "{}", response.status);
        Ok(())
    })
    .await
}
