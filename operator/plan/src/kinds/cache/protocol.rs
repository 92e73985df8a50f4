//! How the operator polls a cache and sends commands to it.

use std::{
    collections::BTreeSet,
    net::{IpAddr, SocketAddr},
};

use orlop_contract::cache::Conflict;

use super::{Action, CacheReading, Formation, Shape, replicated};
use crate::{Password, Source};

/// All nodes of a cache with shards.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ValkeySource {
    pub nodes: Vec<ValkeyNode>,
    pub port: u16,
    /// Whether the user may read the log of moved slots. A refused command would be in the node's
    /// log of violations after each poll.
    pub has_move_log: bool,
    pub user: String,
    pub password: Password,
}

impl Source for ValkeySource {
    type Reading = CacheReading;
}

/// One node of a cache.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ValkeyNode {
    /// Name of its pod.
    pub name: String,
    /// `None` while the pod has no address.
    pub address: Option<IpAddr>,
    pub zone: Option<String>,
}

/// A command for a cache, and everything that decides whether the command is still right when it is
/// sent: see [`is_still_due`](super::is_still_due).
#[derive(Clone, Debug, PartialEq)]
pub struct ValkeyTask {
    pub source: ValkeySource,
    pub shape: Shape,
    pub formation: Option<Formation>,
    pub action: Action,
}

/// All nodes and Sentinels of a cache without shards.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ReplicatedSource {
    pub nodes: ValkeySource,
    pub sentinels: ValkeySource,
    /// User and password with which a Sentinel connects to the nodes.
    pub watcher: (String, Password),
}

impl Source for ReplicatedSource {
    type Reading = replicated::Reading;
}

/// As [`ValkeyTask`], for a cache without shards.
#[derive(Clone, Debug, PartialEq)]
pub struct ReplicatedTask {
    pub source: ReplicatedSource,
    pub shape: Shape,
    pub formation: Option<Formation>,
    pub action: replicated::Action,
}

/// Addresses of the health ports of a cache's proxies.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct CacheProxiesSource(pub BTreeSet<SocketAddr>);

impl Source for CacheProxiesSource {
    /// The recent conflicts of all proxies that answer.
    type Reading = BTreeSet<Conflict>;
}
