//! The steps that apply and delete the application. Each apply is planned first, as a careful user does.

use std::{env, fs, mem::swap};

use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;
use orlop_suites::{
    WAIT_MAX, eventually,
    lives::{get, set},
};
use serde_json::{Value, json};

use crate::life::Life;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Manifest {
    pub(crate) component: Value,
    pub(crate) has_pools: bool,
    /// End of the names of the worker pools.
    pub(crate) pools: &'static str,
}

impl Manifest {
    /// Name of the data service's own object, or of the claim of a shared volume.
    pub(crate) fn tier(&self) -> String {
        let separator = if self.has("size") { '.' } else { '-' };
        format!(
            "app{separator}{}",
            self.component["name"].as_str().unwrap_or_default()
        )
    }

    pub(crate) fn has(&self, path: &str) -> bool {
        !get(&self.component, path).is_null()
    }

    pub(crate) fn deletes_data(&self) -> bool {
        self.component["deletion"] == "Delete"
    }

    /// `change` is `PATH=VALUE`, or empty.
    pub(crate) fn with(&self, change: &str) -> Result<Self> {
        let mut changed = self.clone();
        if !change.is_empty() {
            let (path, value) = change.split_once('=').context("a change is PATH=VALUE")?;
            set(&mut changed.component, path, serde_json::from_str(value)?)?;
        }
        Ok(changed)
    }

    pub(crate) fn with_fields_of(&self, component: &Value, paths: &[String]) -> Result<Self> {
        let mut changed = self.clone();
        for path in paths {
            set(&mut changed.component, path, get(component, path).clone())?;
        }
        Ok(changed)
    }

    pub(crate) fn renamed(&self, what: &str) -> Self {
        let mut renamed = self.clone();
        if what == "pools" {
            renamed.pools = if self.pools == "a" { "b" } else { "a" };
        } else {
            let is_first = self.component["name"] == "data";
            renamed.component["name"] = json!(if is_first { "other" } else { "data" });
        }
        renamed
    }
}

impl Life {
    /// Applies a changed manifest. The API server may refuse it.
    pub(crate) async fn change(&mut self, next: Manifest) -> Result<()> {
        let before = self.manifest.clone();
        if self.apply(next).await? {
            self.previous = before;
        }
        Ok(())
    }

    pub(crate) async fn toggle(&mut self, section: &str) -> Result<()> {
        let mut next = self.manifest.clone();
        if section == "workers" {
            next.has_pools = !next.has_pools;
        } else {
            let added = self
                .engine
                .sections
                .get(section)
                .context("the engine has no such section")?;
            let value = if next.has(section) {
                &Value::Null
            } else {
                added
            };
            set(&mut next.component, section, value.clone())?;
        }
        self.change(next).await
    }

    /// Executes a fix. A field that cannot change is corrected by deleting the application first.
    pub(crate) async fn correct(&mut self, next: Manifest) -> Result<()> {
        if self.apply(next.clone()).await? {
            return Ok(());
        }
        self.reapply(next).await
    }

    /// Applies the application while it does not exist. If `next` is refused, it applies the last manifest.
    pub(crate) async fn create(&mut self, next: Manifest) -> Result<()> {
        let is_created = self.apply(next).await? || self.apply(self.manifest.clone()).await?;
        ensure!(
            is_created,
            "the manifest that was applied before is refused now"
        );
        Ok(())
    }

    pub(crate) async fn reapply(&mut self, next: Manifest) -> Result<()> {
        self.delete().await?;
        self.create(next).await
    }

    /// Leaves what a tool for the backups of a cluster brings to a new one. The claims keep their UIDs here.
    pub(crate) async fn move_to_new_cluster(&mut self, has_secrets: bool) -> Result<()> {
        if self.manifest.deletes_data() {
            // The tool copies the volumes, so they must not end with the old objects.
            self.change(self.manifest.with("deletion=null")?).await?;
            self.check().await?;
        }
        self.delete().await?;
        self.delete_own(if has_secrets {
            "configmaps"
        } else {
            "configmaps,secrets"
        })
        .await?;
        self.create(self.manifest.clone()).await
    }

    async fn delete(&mut self) -> Result<()> {
        let began = Timestamp::now();
        self.let_member_return().await?;
        self.namespace.kubectl("delete appplatform app").await?;
        self.end_renamed_volume().await;
        self.data_service_ends(began).await
    }

    /// Waits until the data service of the present manifest is gone, and records what that may destroy.
    async fn data_service_ends(&mut self, began: Timestamp) -> Result<()> {
        eventually(WAIT_MAX, "the data service has ended", async || {
            let (tier, pods) = (self.tier().await?, self.pods().await?.len());
            ensure!(tier.is_none() && pods == 0, "{pods} pods are left");
            Ok(())
        })
        .await?;
        self.allow_asynchronous_loss(began).await;
        // Only the status knew that there were other volumes, and it is gone.
        self.data.is_loss_unreported = false;
        if self.manifest.deletes_data() {
            // An orderly deletion has the time to archive each write.
            if self.is_checked && self.manifest.has("backup") && self.engine.is_database() {
                self.data.store.newest = self.witness.book().await.ledger.before(began);
            }
            self.data.copies.clear();
            self.destroy().await;
        }
        Ok(())
    }

    /// Returns whether the API server has accepted it.
    async fn apply(&mut self, next: Manifest) -> Result<bool> {
        let pools = next.has_pools.then_some(next.pools);
        let manifest = self.engine.manifest(&next.component, pools);
        let (plan, began) = (self.plan(&manifest).await, Timestamp::now());
        if let Err(error) = self.namespace.apply(&manifest).await {
            let is_invalid = matches!(error.downcast_ref(), Some(kube::Error::Api(status)) if status.code == 422);
            ensure!(is_invalid, error);
            println!("  refused: {}", error.root_cause());
            return Ok(false);
        }
        let plan = plan.context("the API server accepts a manifest that cannot be planned")?;
        let components = || plan["components"].as_array().into_iter().flatten();
        let mut pools = components().filter(|planned| planned["kind"] == "WorkerPool");
        let is_renamed = next.pools != self.manifest.pools || next.tier() != self.manifest.tier();
        if is_renamed && pools.any(|pool| pool["warnings"] != json!([])) {
            println!("  the plan warns of a pool, so jobs may run again");
            self.finished.clear();
        }
        if next.tier() != self.manifest.tier() && self.engine.is_volume() {
            self.rename_volume(&next, &plan).await;
        } else if next.tier() != self.manifest.tier() {
            let list = if self.manifest.deletes_data() {
                "destroyed"
            } else {
                "kept"
            };
            let old = components().find(|planned| planned["name"] == self.manifest.tier());
            if self.is_checked && old.is_none_or(|old| old["data"][list] == json!([])) {
                self.find(&format!("the plan of a rename lists no {list} volume"))
                    .await;
            }
            self.let_member_return().await?;
            self.data_service_ends(began).await?;
            self.witness.follow_rename(&next.tier()).await;
            swap(&mut self.data, &mut self.renamed);
        }
        self.manifest = next;
        Ok(true)
    }

    async fn plan(&self, manifest: &Value) -> Result<Value> {
        let name = self.namespace.name();
        let file = env::temp_dir().join(format!("{name}.json"));
        fs::write(&file, manifest.to_string())?;
        let path = file.to_string_lossy();
        let arguments = [
            "plan",
            "-n",
            name,
            "-f",
            &path,
            "-o",
            "json",
            "--field-manager",
            orlop_suites::DEVELOPER,
        ];
        // Its exit code tells whether the plan has changes.
        let output = self.namespace.cluster.orlop(&arguments).await;
        fs::remove_file(&file)?;
        let output = output?;
        let plan = serde_json::Deserializer::from_str(&output)
            .into_iter()
            .next();
        plan.context("`orlop plan` prints nothing")?.context(output)
    }
}
