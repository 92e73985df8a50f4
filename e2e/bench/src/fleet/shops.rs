//! The applications of the fleet: the example `shop` in many namespaces.

use std::{ops::Range, time::Duration};

use anyhow::{Context as _, Result};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::core::v1::{Namespace, Secret};
use kube::{
    Api, Client,
    api::{Patch, PatchParams, PostParams},
    runtime::wait::await_condition,
};
use orlop_crds::{AppPlatform, AppService};
use orlop_suites::{document, readiness, with};
use serde_json::{Value, json};
use tokio::time::{Instant, timeout};

const SHOP: &str = "shop";
/// The example has no Secret of its user, but most applications do. The service `mailer` gets this one.
const SECRET: &str = "mail";
/// Shops that start at the same time.
const AT_ONCE: usize = 10;
const READY_WITHIN: Duration = Duration::from_mins(10);

pub(super) struct Shops {
    client: Client,
    manifest: Value,
}

impl Shops {
    pub(super) fn new(client: Client) -> Result<Self> {
        let variable = json!([{"name": "KEY", "secretKeyRef": {"name": SECRET, "key": "key"}}]);
        let manifest = document("examples/shop/app.yaml")?;
        let manifest = with(manifest, "/spec/services/0/env", variable)?;
        Ok(Self { client, manifest })
    }

    /// Returns when all are ready.
    pub(super) async fn create(&self, numbers: Range<u32>) -> Result<()> {
        let created = stream::iter(numbers).map(|number| self.create_one(namespace(number)));
        created.buffer_unordered(AT_ONCE).try_collect().await
    }

    async fn create_one(&self, namespace: String) -> Result<()> {
        let parameters = PostParams::default();
        let own: Namespace = serde_json::from_value(json!({"metadata": {"name": namespace}}))?;
        Api::all(self.client.clone())
            .create(&parameters, &own)
            .await?;
        self.set_secret(&namespace, "first").await?;
        self.apply(&namespace, &self.manifest).await
    }

    /// The time from a new variable of a service until the shop is ready with the new revision.
    pub(super) async fn change(&self, number: u32) -> Result<Duration> {
        let variable = json!([{"name": "CHANGED", "value": "yes"}]);
        let manifest = with(self.manifest.clone(), "/spec/services/1/env", variable)?;
        let began = Instant::now();
        self.apply(&namespace(number), &manifest).await?;
        Ok(began.elapsed())
    }

    /// The time from a new value in the Secret until the status of its service shows the release.
    pub(super) async fn change_secret(&self, number: u32) -> Result<Duration> {
        let (namespace, name) = (namespace(number), format!("{SHOP}-mailer"));
        let services = Api::<AppService>::namespaced(self.client.clone(), &namespace);
        let (before, began) = (services.get(&name).await?.status, Instant::now());
        self.set_secret(&namespace, "second").await?;
        let is_new = |service: Option<&AppService>| service.is_some_and(|now| now.status != before);
        let noticed = timeout(READY_WITHIN, await_condition(services, &name, is_new)).await;
        noticed.context("the changed Secret is not noticed")??;
        Ok(began.elapsed())
    }

    /// Returns when the shop is ready with this manifest.
    async fn apply(&self, namespace: &str, manifest: &Value) -> Result<()> {
        let shops = Api::<AppPlatform>::namespaced(self.client.clone(), namespace);
        let applied = shops
            .patch(SHOP, &applying(), &Patch::Apply(manifest))
            .await?;
        let is_ready = |shop: Option<&AppPlatform>| {
            shop.is_some_and(|shop| {
                shop.metadata.generation == applied.metadata.generation
                    && readiness(shop).is_ok_and(|state| state.ready)
            })
        };
        let ready = timeout(READY_WITHIN, await_condition(shops.clone(), SHOP, is_ready)).await;
        let Ok(ready) = ready else {
            let state = readiness(&shops.get(SHOP).await?)?;
            anyhow::bail!("the shop in {namespace} is not ready: {state}");
        };
        Ok(ready.map(drop)?)
    }

    async fn set_secret(&self, namespace: &str, value: &str) -> Result<()> {
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"name": SECRET}, "stringData": {"key": value},
        });
        let secrets = Api::<Secret>::namespaced(self.client.clone(), namespace);
        secrets
            .patch(SECRET, &applying(), &Patch::Apply(secret))
            .await?;
        Ok(())
    }
}

fn applying() -> PatchParams {
    PatchParams::apply("benchmark")
}

fn namespace(number: u32) -> String {
    format!("shop-{number}")
}
