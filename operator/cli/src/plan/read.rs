//! Reads a namespace and the settings of the operator.

use anyhow::Context as _;
use k8s_openapi::api::{apps::v1::Deployment, core::v1::ResourceQuota};
use kube::{
    Api,
    api::{DynamicObject, ListParams},
};
use orlop_plan::{Images, Kind, Object, ObjectName, Settings, labels};

use super::namespace::Namespace;
use crate::{
    args::{CLUSTER_DOMAIN, REGISTRY},
    cluster::{Cluster, lacks_kind, list_all},
    installed,
};

/// Kinds that a plan never reads, because the roles `view` and `edit` allow no access to the first
/// two. An application has the first three only for Patroni, and they follow from the name of the
/// database. A plan shows flows instead of NetworkPolicies. The rest belongs to environments.
pub(super) const UNREAD: [Kind; 8] = [
    Kind::Role,
    Kind::RoleBinding,
    Kind::ServiceAccount,
    Kind::NetworkPolicy,
    Kind::Environment,
    Kind::LimitRange,
    Kind::Namespace,
    Kind::ResourceQuota,
];

/// Reads the objects of Orlop, the objects that the operator has created, and the quotas. Secrets
/// are read only by name.
pub(super) async fn namespace(cluster: &Cluster, name: &str) -> anyhow::Result<Namespace> {
    let mut namespace = Namespace::new(name);
    let all = ListParams::default();
    let selector = format!("{}={}", labels::MANAGED_BY, labels::ORLOP);
    let created = all.clone().labels(&selector);
    let is_listed = |kind: &&Kind| **kind != Kind::Secret && !UNREAD.contains(kind);
    for kind in Kind::ALL.iter().filter(is_listed) {
        let failed = || format!("failed to list {} in {name}", kind.api_resource().plural);
        let parameters = if kind.is_own() { &all } else { &created };
        let list = match list_all(&api(cluster, *kind, name), parameters).await {
            Err(error) if lacks_kind(kind.as_str(), &error) => continue,
            list => list.with_context(failed)?,
        };
        for object in list {
            add(&mut namespace, *kind, &object)?;
        }
    }
    let quotas = Api::<ResourceQuota>::namespaced(cluster.client(), name);
    let quotas = list_all(&quotas, &all).await;
    namespace.quotas =
        quotas.with_context(|| format!("failed to list resourcequotas in {name}"))?;
    Ok(namespace)
}

/// Reads the objects that were not read yet. Returns whether one of them exists.
pub(super) async fn requested(
    cluster: &Cluster,
    namespace: &mut Namespace,
    names: impl Iterator<Item = &ObjectName>,
) -> anyhow::Result<bool> {
    let known = namespace.objects.len();
    for name in names.filter(|name| !UNREAD.contains(&name.kind)) {
        if namespace.objects.contains_key(name) || !namespace.looked_up.insert(name.clone()) {
            continue;
        }
        let api = api(cluster, name.kind, &namespace.name);
        let found = api.get_opt(&name.name).await;
        let failed = || format!("failed to read {name} in {}", namespace.name);
        if let Some(object) = found.with_context(failed)? {
            add(namespace, name.kind, &object)?;
        }
    }
    Ok(namespace.objects.len() > known)
}

fn api(cluster: &Cluster, kind: Kind, namespace: &str) -> Api<DynamicObject> {
    Api::namespaced_with(cluster.client(), namespace, &kind.api_resource())
}

/// A terminating object counts as gone.
fn add(namespace: &mut Namespace, kind: Kind, object: &DynamicObject) -> anyhow::Result<()> {
    if object.metadata.deletion_timestamp.is_none() {
        let object = Object::from_value(kind, serde_json::to_value(object)?);
        let object = object.with_context(|| format!("failed to read a {kind} of the cluster"))?;
        namespace.objects.insert(object.name(), object);
    }
    Ok(())
}

/// Reads the Deployments of the installed operators. Empty if the user may not list them.
pub(super) async fn operators(cluster: &Cluster) -> anyhow::Result<Vec<Deployment>> {
    let parameters = ListParams::default().labels(&installed::selector());
    let deployments = Api::<Deployment>::all(cluster.client());
    match list_all(&deployments, &parameters).await {
        Err(kube::Error::Api(status)) if status.is_forbidden() => Ok(Vec::new()),
        listed => listed.context("failed to find the Deployment of the operator"),
    }
}

/// Settings of the operator that watches the namespace, as the chart passes them.
pub(super) fn settings(operators: &[Deployment], namespace: &str) -> Option<Settings> {
    let operator = installed::watching(operators, namespace)?;
    let image = |name: &str| {
        let image = installed::variable(operator, &format!("ORLOP_{name}_IMAGE"));
        image.unwrap_or_default().to_owned()
    };
    let domain = installed::options(operator, "--cluster-domain=").pop();
    Some(Settings {
        cluster_domain: domain.unwrap_or(CLUSTER_DOMAIN).to_owned(),
        images: Images {
            edge: image("EDGE"),
            postgres: image("POSTGRES"),
            mongodb: image("MONGODB"),
            mongodb_backup: image("MONGODB_BACKUP"),
            volume_backup: image("VOLUME_BACKUP"),
            rabbitmq: image("RABBITMQ"),
            valkey: image("VALKEY"),
            worker: image("WORKER"),
            api: image("API"),
            cache: image("CACHE"),
            kafka: image("KAFKA"),
            kafka_runtime: image("KAFKA_RUNTIME"),
        },
    })
}

pub(super) fn default_settings() -> Settings {
    Settings {
        cluster_domain: CLUSTER_DOMAIN.to_owned(),
        images: Images::of(REGISTRY, env!("CARGO_PKG_VERSION")),
    }
}
