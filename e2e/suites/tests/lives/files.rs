//! What differs in the life of a shared volume: it has no object and no members of its own, and its files can only
//! be read with a generated secret.

use std::mem::swap;

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use crate::{life::Life, manifests::Manifest};

impl Life {
    pub(crate) async fn lose_files(&mut self) -> Result<()> {
        let delete = format!(
            "delete pvc {} --wait=false --ignore-not-found",
            self.manifest.tier()
        );
        self.namespace.kubectl(&delete).await?;
        let pods = self.pods().await?;
        self.lose_all_pods().await?;
        for pod in &pods {
            self.namespace.killed_pod_is_gone(pod).await?;
        }
        self.data.is_loss_unreported = self.is_checked;
        self.destroy().await;
        Ok(())
    }

    /// The claim under the old name stays, at least as long as the application.
    pub(crate) async fn rename_volume(&mut self, next: &Manifest, plan: &Value) {
        let mut components = plan["components"].as_array().into_iter().flatten();
        if self.is_checked
            && !components.any(|planned| planned["warnings"].to_string().contains("the files"))
        {
            self.find("the plan of a rename does not warn of the files")
                .await;
        }
        self.data.ends_with_application = self.manifest.deletes_data();
        self.data.is_loss_unreported = false;
        self.witness.follow_rename(&next.tier()).await;
        swap(&mut self.data, &mut self.renamed);
    }

    pub(crate) async fn end_renamed_volume(&mut self) {
        if self.renamed.ends_with_application {
            self.witness.book().await.renamed.release(..);
            self.renamed.store.may_be_needed = true;
        }
    }

    pub(crate) async fn save_key(&mut self) -> Result<()> {
        if self.engine.is_volume() && self.saved_key.is_none() {
            self.saved_key = self.witness.secret("app.key").await?.remove("value");
        }
        Ok(())
    }

    /// The way back that loses no data. With the label, a later step can lose the Secret again.
    pub(crate) async fn restore_key(&self) -> Result<()> {
        println!("  fix: creating the Secret with the saved value");
        let secret = json!({
            "apiVersion": "v1", "kind": "Secret",
            "metadata": {"name": "app.key", "labels": {"app.kubernetes.io/part-of": "app"}},
            "stringData": {"value": self.saved_key.as_ref().context("no value was saved")?},
        });
        self.namespace.apply(&secret).await.map(drop)
    }
}
