//! The object of a known kind that a verb shows, changes or waits for.

use anyhow::{Context as _, anyhow};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::api::{Patch, PatchParams};
use orlop_crds::{
    AppPlatform, AppPlatformSpec, AppPlatformStatus, Backup, BackupSpec, BackupStatus, CacheTier,
    CacheTierSpec, CacheTierStatus, DatabaseTier, DatabaseTierSpec, DatabaseTierStatus, Restore,
    RestoreSpec, RestoreStatus,
};
use orlop_plan::labels;
use serde_json::{Value, json};

use crate::{
    Failure,
    apply::FIELD_MANAGER,
    cluster::{Cluster, read_again},
    object::{AnyObject, StoredObject},
    report::Report,
};

/// An object, as the operator reported it last.
pub(crate) struct Target<K: TargetKind> {
    pub(crate) metadata: ObjectMeta,
    pub(crate) spec: K::Spec,
    pub(crate) status: K::Status,
    pub(crate) report: Report,
}

pub(crate) trait TargetKind: Sized {
    type Spec;
    type Status;

    const KIND: &'static str;
    /// Word for several of them in messages.
    const PLURAL: &'static str;

    /// `None` for an object of another kind.
    fn target(object: &StoredObject) -> Option<Target<Self>>;
}

macro_rules! target_kinds {
    ($($kind:ident($spec:ty, $status:ty): $plural:literal),*) => {$(
        impl TargetKind for $kind {
            type Spec = $spec;
            type Status = $status;

            const KIND: &'static str = stringify!($kind);
            const PLURAL: &'static str = $plural;

            fn target(stored: &StoredObject) -> Option<Target<Self>> {
                let AnyObject::$kind(object) = &stored.object else {
                    return None;
                };
                Some(Target {
                    metadata: object.metadata.clone(),
                    spec: object.spec.clone(),
                    status: object.status.clone().unwrap_or_default(),
                    report: stored.report(),
                })
            }
        }
    )*};
}
target_kinds!(
    AppPlatform(AppPlatformSpec, AppPlatformStatus): "applications",
    Backup(BackupSpec, BackupStatus): "backups",
    CacheTier(CacheTierSpec, CacheTierStatus): "caches",
    DatabaseTier(DatabaseTierSpec, DatabaseTierStatus): "databases",
    Restore(RestoreSpec, RestoreStatus): "restores"
);

impl<K: TargetKind> Target<K> {
    /// Finds one object. Without a name, the namespace must have only one.
    pub(crate) async fn find(name: Option<&str>, cluster: &Cluster) -> Result<Self, Failure> {
        let mut found = Self::matching(name, cluster).await?;
        if found.len() == 1 {
            return Ok(found.remove(0));
        }
        let names: Vec<_> = found.iter().map(Self::name).collect();
        let (plural, names) = (K::PLURAL, names.join(", "));
        let message = format!("there are several {plural}: name one of {names}");
        Err(Failure::Unfit(message))
    }

    /// Returns the object with this name, or else those with this application or component, or else
    /// an error.
    pub(crate) async fn matching(
        name: Option<&str>,
        cluster: &Cluster,
    ) -> anyhow::Result<Vec<Self>> {
        let objects = cluster.labelled(K::KIND, "").await?;
        let mut found: Vec<_> = objects.iter().filter_map(K::target).collect();
        if let Some(name) = name {
            if found.iter().any(|it| it.name() == name) {
                found.retain(|it| it.name() == name);
            } else {
                found.retain(|it| it.is_component(name));
            }
        }
        if found.is_empty() {
            let name = name.map_or_default(|name| format!(" '{name}'"));
            let (kind, namespace) = (K::KIND, cluster.namespace());
            return Err(anyhow!(
                "there is no {kind}{name} in the namespace {namespace}"
            ));
        }
        Ok(found)
    }

    fn is_component(&self, text: &str) -> bool {
        let labels = self.metadata.labels.as_ref();
        let component = labels.and_then(|labels| labels.get(labels::NAME));
        let names = self.report.application.as_ref().zip(component);
        names.is_some_and(|(application, component)| match text.split_once('/') {
            Some((first, second)) => first == application && second == component,
            None => text == application || text == component,
        })
    }

    pub(crate) fn name(&self) -> &str {
        &self.report.name
    }

    pub(crate) fn title(&self) -> String {
        self.report.title()
    }

    /// Reads the object again after a pause. A restart of the API server does not end a wait.
    pub(crate) async fn next(&self, cluster: &Cluster) -> anyhow::Result<Self> {
        let object =
            read_again(async || cluster.get(K::KIND, self.name(), cluster.namespace()).await)
                .await?;
        object
            .as_ref()
            .and_then(K::target)
            .with_context(|| format!("{} was deleted", self.title()))
    }

    /// Sets an annotation that asks the operator for an action.
    pub(crate) async fn request(
        &self,
        annotation: &str,
        value: &str,
        cluster: &Cluster,
    ) -> anyhow::Result<()> {
        let patch = json!({"metadata": {"annotations": {annotation: value}}});
        self.patch(annotation, patch, cluster).await
    }

    /// Removes a request that nobody waits for any more, unless another one has replaced it.
    pub(crate) async fn withdraw(
        &self,
        annotation: &str,
        value: &str,
        cluster: &Cluster,
    ) -> anyhow::Result<()> {
        let annotations = self.metadata.annotations.as_ref();
        let stored = annotations.and_then(|all| all.get(annotation));
        if stored.is_none_or(|stored| stored != value) {
            return Ok(());
        }
        let patch = json!({"metadata": {
            "resourceVersion": self.metadata.resource_version,
            "annotations": {annotation: null},
        }});
        self.patch(annotation, patch, cluster).await
    }

    /// Changes `field` by a merge patch, which leaves the owners of all other fields as they are.
    pub(crate) async fn patch(
        &self,
        field: &str,
        patch: Value,
        cluster: &Cluster,
    ) -> anyhow::Result<()> {
        let params = PatchParams {
            field_manager: Some(FIELD_MANAGER.to_owned()),
            ..PatchParams::default()
        };
        let api = cluster.api(K::KIND, cluster.namespace());
        let patched = api.patch(self.name(), &params, &Patch::Merge(patch)).await;
        patched.with_context(|| format!("failed to change {field} of {}", self.title()))?;
        Ok(())
    }
}
