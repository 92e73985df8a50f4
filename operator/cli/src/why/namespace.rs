//! Reads what the claims of an explanation follow from.

use anyhow::Context as _;
use k8s_openapi::{
    NamespaceResourceScope,
    api::{
        apps::v1::ControllerRevision,
        core::v1::{Pod, Service},
    },
};
use kube::{Api, Resource, api::ListParams};
use orlop_plan::{Object, labels};
use serde::de::DeserializeOwned;

use crate::cluster::{Cluster, Scope, list_all};

/// The fields of the same names in [`orlop_plan::explain::Facts`].
#[derive(Default)]
pub(super) struct Namespace {
    pub(super) objects: Vec<Object>,
    pub(super) pods: Option<Vec<Pod>>,
}

impl Namespace {
    pub(super) async fn read(cluster: &Cluster, name: &str) -> anyhow::Result<Self> {
        let cluster = cluster.in_namespace(name);
        let stored = cluster.find(Scope::Namespace).await?.into_iter();
        let mut objects: Vec<_> = stored.map(|it| Object::from(it.object)).collect();
        let pods = match running(&cluster).await {
            Ok((created, pods)) => {
                objects.extend(created);
                Some(pods)
            }
            Err(kube::Error::Api(status)) if status.is_forbidden() => None,
            Err(error) => {
                return Err(error).with_context(|| format!("failed to read what runs in {name}"));
            }
        };
        Ok(Self { objects, pods })
    }
}

async fn running(cluster: &Cluster) -> kube::Result<(Vec<Object>, Vec<Pod>)> {
    let all = ListParams::default();
    let created = all.clone().labels(labels::OWNER_KIND);
    // A Service that has lost its labels still forwards requests.
    let services = list::<Service>(cluster, &all).await?.into_iter();
    let revisions = list::<ControllerRevision>(cluster, &created).await?;
    let revisions = revisions.into_iter().map(Object::from);
    let objects = services.map(Object::from).chain(revisions).collect();
    Ok((objects, list(cluster, &created).await?))
}

async fn list<K>(cluster: &Cluster, parameters: &ListParams) -> kube::Result<Vec<K>>
where
    K: Resource<Scope = NamespaceResourceScope, DynamicType = ()>
        + Clone
        + DeserializeOwned
        + std::fmt::Debug,
{
    let api = Api::<K>::namespaced(cluster.client(), cluster.namespace());
    list_all(&api, parameters).await
}
