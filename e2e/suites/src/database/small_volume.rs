//! A volume that can become full. Those of the local cluster are directories without a limit.

use std::{env, fs, path::Path, process::Command};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::PersistentVolume;
use kube::{
    Api,
    api::{DeleteParams, PostParams},
};
use serde_json::{Value, json};

use crate::TestNamespace;

/// A file system in memory.
pub struct SmallVolume<'a> {
    pub folder: &'a Path,
    class: &'a str,
}

impl SmallVolume<'_> {
    /// Runs `work` while a volume of 256 MiB exists.
    ///
    /// # Errors
    /// When `work` fails, or the volume cannot be created or removed.
    pub async fn with(
        namespace: &TestNamespace,
        work: impl AsyncFnOnce(SmallVolume<'_>) -> Result<()>,
    ) -> Result<()> {
        let (name, volumes) = (
            namespace.name(),
            Api::<PersistentVolume>::all(namespace.client()),
        );
        let folder = env::temp_dir().join(format!("{name}-volume"));
        let any_node = json!({"key": "kubernetes.io/hostname", "operator": "Exists"});
        let volume = serde_json::from_value(json!({
            "metadata": {"name": name},
            "spec": {
                "capacity": {"storage": "256Mi"}, "accessModes": ["ReadWriteOnce"],
                "storageClassName": name, "local": {"path": folder},
                "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [any_node]}]}},
            },
        }))?;
        fs::create_dir(&folder)?;
        run(
            "mount",
            &["-t", "tmpfs", "-o", "size=256m", "tmpfs"],
            &folder,
        )?;
        let done = async {
            volumes.create(&PostParams::default(), &volume).await?;
            work(SmallVolume {
                folder: &folder,
                class: name,
            })
            .await
        };
        let done = done.await;
        let deleted = volumes.delete(name, &DeleteParams::default()).await;
        done.and(run("umount", &["--lazy"], &folder))?;
        deleted?;
        Ok(fs::remove_dir(&folder)?)
    }

    /// Lets the database of a manifest use the volume. The files count as its memory.
    pub fn give_to(&self, manifest: &mut Value) {
        manifest["spec"]["postgres"]["storageClassName"] = json!(self.class);
        manifest["spec"]["postgres"]["resources"]["limits"]["memory"] = json!("1Gi");
    }

    /// # Errors
    /// When the files need more than this size.
    pub fn resize(&self, mib: u32) -> Result<()> {
        run(
            "mount",
            &["-o", &format!("remount,size={mib}m")],
            self.folder,
        )
    }
}

fn run(program: &str, arguments: &[&str], folder: &Path) -> Result<()> {
    let status = Command::new(program).args(arguments).arg(folder).status();
    ensure!(
        status.context(program.to_owned())?.success(),
        "{program} has failed"
    );
    Ok(())
}
