//! Reads the objects of a life.

use std::{fs, path::PathBuf};

use anyhow::Result;
use k8s_openapi::api::core::v1::Pod;
use kube::{
    Api, ResourceExt as _,
    api::{ApiResource, DynamicObject, GroupVersionKind, ListParams},
};
use orlop_suites::repository;
use serde_json::Value;

use crate::life::Life;

impl Life {
    /// Selects the objects of the data service.
    pub(crate) fn own(&self) -> ListParams {
        ListParams::default().labels(&self.selector())
    }

    fn selector(&self) -> String {
        if self.engine.is_volume() {
            return "app.kubernetes.io/part-of=app".to_owned();
        }
        format!("orlop.dev/owner-name={}", self.manifest.tier())
    }

    /// The DatabaseTier, the CacheTier, the BrokerTier, or the application of a volume.
    pub(crate) async fn tier(&self) -> Result<Option<Value>> {
        let kind = match &*self.engine.list {
            "databases" => "DatabaseTier",
            "volumes" => return self.object("AppPlatform", "app").await,
            "caches" => "CacheTier",
            _ => "BrokerTier",
        };
        self.object(kind, &self.manifest.tier()).await
    }

    pub(crate) async fn object(&self, kind: &str, name: &str) -> Result<Option<Value>> {
        let resource = ApiResource::from_gvk(&GroupVersionKind::gvk("orlop.dev", "v1alpha1", kind));
        let client = self.namespace.api::<Pod>().into_client();
        let objects =
            Api::<DynamicObject>::namespaced_with(client, self.namespace.name(), &resource);
        let object = objects.get_opt(name).await?;
        Ok(object.map(serde_json::to_value).transpose()?)
    }

    /// The pods of the data service, sorted by name, without those of Jobs.
    pub(crate) async fn pods(&self) -> Result<Vec<Pod>> {
        let mut pods = self.namespace.api::<Pod>().list(&self.own()).await?.items;
        pods.retain(|pod| !pod.labels().contains_key("job-name"));
        Ok(pods)
    }

    /// Those with a copy of the data.
    pub(crate) async fn members(&self) -> Result<Vec<Pod>> {
        let has_data = |pod: &Pod| {
            let volumes = pod.spec.iter().flat_map(|spec| &spec.volumes).flatten();
            let mut claims = volumes.filter_map(|volume| volume.persistent_volume_claim.as_ref());
            claims.any(|claim| claim.claim_name == format!("data-{}", pod.name_any()))
        };
        Ok(self.pods().await?.into_iter().filter(has_data).collect())
    }

    pub(crate) async fn delete_own(&self, kinds: &str) -> Result<()> {
        let delete = format!("delete {kinds} --wait=false --selector={}", self.selector());
        self.namespace.kubectl(&delete).await.map(drop)
    }

    /// Writes the objects, the events and the logs of all pods to a folder, and returns it.
    pub(crate) async fn keep_logs(&self) -> Result<PathBuf> {
        let folder = format!(
            "target/soak/lives/{}/step-{}",
            self.namespace.name(),
            self.step
        );
        let folder = repository(&folder);
        fs::create_dir_all(&folder)?;
        let kinds = "appplatforms,databasetiers,cachetiers,brokertiers,workerpools,restores,pods,pvc,configmaps";
        let mut commands = vec![
            ("objects.yaml".to_owned(), format!("get {kinds} -o yaml")),
            ("events.txt".to_owned(), "events".to_owned()),
        ];
        for pod in self
            .namespace
            .api::<Pod>()
            .list(&ListParams::default())
            .await?
        {
            let name = pod.name_any();
            commands.push((
                format!("{name}.log"),
                format!("logs {name} --all-containers --timestamps"),
            ));
        }
        for (file, command) in commands {
            // A pod that has not started has no log, and the file then says so.
            let output = self.namespace.kubectl(&command).await;
            fs::write(
                folder.join(file),
                output.unwrap_or_else(|error| format!("{error:#}")),
            )?;
        }
        Ok(folder.canonicalize()?)
    }
}

/// Empty for an engine without shards.
pub(crate) fn shard_of(pod: &Pod) -> String {
    pod.labels()
        .get("orlop.dev/shard")
        .cloned()
        .unwrap_or_default()
}
