//! How the operator polls a cache with shards and sends commands to it.

pub mod action;
pub(super) mod memory;
pub mod moves;
pub mod reading;
pub mod shape;
pub mod slots;

use std::net::IpAddr;

use self::{
    action::Action,
    reading::CacheReading,
    shape::{Formation, Shape},
};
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
/// sent: see `cache::is_still_due`.
#[derive(Clone, Debug, PartialEq)]
pub struct ValkeyTask {
    pub source: ValkeySource,
    pub shape: Shape,
    pub formation: Option<Formation>,
    pub action: Action,
}
