//! The nodes of a database, from their pods. The labels of PostgreSQL are right also while the operator
//! is down. The roles of MongoDB are from the status.

use k8s_openapi::api::core::v1::Pod;
use orlop_contract::{
    HEALTH_PORT,
    postgres::{PRIMARY, ROLE_LABEL, SCOPE_LABEL, STANDBY},
};
use orlop_crds::database_tier::{MongoDb, Postgres};
use orlop_plan::{
    DatabaseNames, Kind,
    mongodb::{self, Part},
};
use serde::Serialize;

use super::Database;
use crate::{cluster::Cluster, forward};

/// Role of a `mongos`.
pub(super) const ROUTER: &str = "router";

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Node {
    pub(super) pod: String,
    pub(super) role: Option<String>,
    pub(super) zone: Option<String>,
    pub(super) ready: bool,
    /// Whether the pod runs, and Orlop's agent in it.
    #[serde(skip)]
    pub(super) has_agent: bool,
}

/// Returns the declared nodes, and further ones that still have a pod.
pub(super) async fn read(database: &Database, cluster: &Cluster) -> anyhow::Result<Vec<Node>> {
    let Some(standbys) = database.spec.standbys() else {
        return Ok(Vec::new());
    };
    let name = database.name();
    let selector = forward::selector(Kind::DatabaseTier, name, None);
    let pods = forward::pods(&selector, cluster).await?;
    let node = |(pod, is_declared): (String, bool)| match pods
        .iter()
        .find(|it| it.metadata.name.as_ref() == Some(&pod))
    {
        Some(found) => Some(Node::new(pod, found, database)),
        None => is_declared.then(|| Node {
            pod,
            ..Node::default()
        }),
    };
    Ok(possible(database, standbys)
        .into_iter()
        .filter_map(node)
        .collect())
}

/// Names of the pods that the database can have, each with whether the spec asks for it.
fn possible(database: &Database, standbys: i32) -> Vec<(String, bool)> {
    let name = database.name();
    let Some(declared) = &database.spec.mongodb else {
        let indices = (0..=Postgres::STANDBYS_MAX).filter_map(|it| u8::try_from(it).ok());
        return indices
            .map(|it| (DatabaseNames(name).pod(it), i32::from(it) <= standbys))
            .collect();
    };
    let wanted = mongodb::parts(declared.shards.and_then(|it| it.try_into().ok()));
    let parts = mongodb::parts(Some(MongoDb::SHARDS_MAX)).into_iter();
    let nodes = parts.flat_map(|part| (0..mongodb::NODES_MAX).map(move |index| (part, index)));
    let pod = |(part, index)| {
        let is_declared = wanted.contains(&part)
            && i32::from(index) <= standbys
            && (part != Part::Routers || index < mongodb::SEEDS_MAX);
        (mongodb::pod_name(name, part, index), is_declared)
    };
    nodes.map(pod).collect()
}

pub(super) fn ready<'a>(nodes: &'a [Node], role: &str) -> Option<&'a Node> {
    let mut nodes = nodes.iter();
    nodes.find(|node| node.ready && node.role.as_deref() == Some(role))
}

impl Node {
    fn new(name: String, pod: &Pod, database: &Database) -> Self {
        let label = |name: &str| pod.metadata.labels.as_ref()?.get(name).cloned();
        // The only node of an older database has no label with its role.
        let alone = label(SCOPE_LABEL).is_none().then(|| PRIMARY.to_owned());
        let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
        let mut ports = containers.flat_map(|it| it.ports.iter().flatten());
        let phase = pod.status.as_ref().and_then(|it| it.phase.as_deref());
        let role = match database.spec.mongodb {
            Some(_) if label(ROLE_LABEL) == Some(Part::Routers.name()) => Some(ROUTER.to_owned()),
            Some(_) => {
                let (first, sharding) = (&database.status.primary, &database.status.sharding);
                let mut primaries = sharding.iter().flat_map(|it| &it.primaries);
                let is_primary = primaries.any(|it| *it == name)
                    || first.as_ref().is_some_and(|it| it.pod == name);
                first
                    .as_ref()
                    .map(|_| if is_primary { PRIMARY } else { STANDBY }.to_owned())
            }
            None => label(ROLE_LABEL).or(alone),
        };
        Self {
            pod: name,
            role,
            zone: label(orlop_plan::labels::ZONE),
            ready: forward::is_ready(pod) && pod.metadata.deletion_timestamp.is_none(),
            has_agent: phase == Some("Running")
                && ports.any(|port| port.container_port == i32::from(HEALTH_PORT)),
        }
    }
}
