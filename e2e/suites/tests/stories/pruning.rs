//! Services that are removed from the manifest, or renamed.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::{ResourceExt as _, api::ListParams};
use orlop_crds::AppService;
use orlop_suites::{
    Load, RequestStream, WAIT_MAX, eventually, fixture, get, in_namespace, operator_objects,
    ready_object, with,
};
use serde_json::{Value, json};

#[tokio::test]
async fn objects_of_a_removed_service_are_deleted_and_all_others_stay() -> Result<()> {
    in_namespace("pruning", async |namespace| {
        let both = fixture("two-services")?;
        namespace.start(&both).await?;
        let before = operator_objects(namespace).await?;
        // The edge gets a configuration with another name.
        let prefixes = ["two-services-extra", "two-services-edge-"];
        let (removed, others): (BTreeMap<_, _>, BTreeMap<_, _>) = before
            .into_iter()
            .partition(|(it, _)| prefixes.iter().any(|prefix| it.name.starts_with(prefix)));
        ensure!(removed.len() >= 5, "it had only {:?}", removed.keys());

        let mut one = both;
        let services = one.pointer_mut("/spec/services");
        let services = services.and_then(Value::as_array_mut);
        services.context("the fixture has no services")?.truncate(1);
        namespace.apply(&one).await?;
        let pods = ListParams::default().labels("orlop.dev/owner-name=two-services-extra");
        eventually(WAIT_MAX, "all its objects are deleted", async || {
            let left = operator_objects(namespace).await?.into_keys();
            let left: Vec<_> = left.filter(|it| removed.contains_key(it)).collect();
            ensure!(left.is_empty(), "{left:?} are left");
            let pods = namespace.api::<Pod>().list(&pods).await?.items.len();
            ensure!(pods == 0, "{pods} pods are left");
            Ok(())
        })
        .await?;

        ready_object(namespace, &one, WAIT_MAX).await?;
        let left = operator_objects(namespace).await?;
        for (identity, object) in &others {
            let now = left.get(identity);
            let now = now.with_context(|| format!("{identity} was deleted too"))?;
            ensure!(now.uid() == object.uid(), "{identity} was created again");
        }
        // The path of the removed service now leads to the service at `/`.
        let edge = namespace.edge_address("two-services").await?;
        eventually(WAIT_MAX, "/extra leads to the other service", async || {
            let body = get(edge, "/extra").await?.body;
            ensure!(body.contains("<h1>main</h1>"), "the page is {body}");
            Ok(())
        })
        .await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_renamed_service_loses_no_request() -> Result<()> {
    in_namespace("renamed", async |namespace| {
        let routes = json!([{"name": "root", "path": "/"}]);
        let old = with(fixture("one-service")?, "/spec/services/0/routes", routes)?;
        namespace.start(&old).await?;
        let edge = namespace.edge_address("one-service").await?;
        eventually(WAIT_MAX, "the edge answers", async || {
            let status = get(edge, "/").await?.status;
            ensure!(status == 200, "the status is {status}");
            Ok(())
        })
        .await?;

        let load = Load::start(edge, &RequestStream::plain(10));
        let new = with(old, "/spec/services/0/name", json!("frontend"))?;
        namespace.apply(&new).await?;
        let services = namespace.api::<AppService>();
        let pods = ListParams::default().labels("orlop.dev/owner-name=one-service-web");
        eventually(WAIT_MAX, "the old service has ended", async || {
            let is_deleted = services.get_opt("one-service-web").await?.is_none();
            let pods = namespace.api::<Pod>().list(&pods).await?.items.len();
            ensure!(is_deleted && pods == 0, "it has {pods} pods");
            Ok(())
        })
        .await?;
        ready_object(namespace, &new, WAIT_MAX).await?;
        load.stop().await?.ensure_nothing_lost()
    })
    .await
}
