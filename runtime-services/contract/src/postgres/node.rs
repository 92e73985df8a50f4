//! Configuration and state of one node of a database.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Content, Locale};
use crate::backup::Space;

/// `POST` to the primary: commits an empty transaction and archives the log up to it.
pub const FLUSH_PATH: &str = "/flush";
/// `POST` with the name of a Restore as JSON: deletes the data that it has replaced on this node.
pub const DISCARD_PATH: &str = "/discard";

/// Label that Patroni sets on a pod: [`PRIMARY`] or [`STANDBY`].
pub const ROLE_LABEL: &str = "orlop.dev/role";
pub const PRIMARY: &str = "primary";
pub const STANDBY: &str = "standby";
/// Label of the pods and the ConfigMaps of one Patroni cluster. Its value is [`Patroni::scope`].
pub const SCOPE_LABEL: &str = "orlop.dev/patroni";
/// Annotation on Patroni's ConfigMap `<scope>-sync`, with the name of a pod. While that ConfigMap
/// names no primary, only this node may start PostgreSQL.
pub const FIRST_NODE: &str = "orlop.dev/first-node";
/// Start of a name in [`NodeState::old_data`] that no Restore has given. A node has moved this data
/// aside before it copied the primary's, because the primary may lack a part of it.
pub const SET_ASIDE: &str = "set-aside-";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct NodeConfig {
    /// Name of the pod.
    pub name: String,
    /// Of equally complete standbys, the lowest one is promoted.
    pub index: u8,
    /// Settings of the user. The agent leaves out those that PostgreSQL rejects.
    pub parameters: BTreeMap<String, String>,
    pub extensions: Vec<String>,
    /// The declared locale. A missing one is left out instead of written as null, so that an upgrade of
    /// the operator changes no configuration and restarts no node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub locale: Option<Locale>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub privileges: Vec<Privilege>,
    /// Host of the backup server, which gets the write-ahead log.
    pub backup_host: Option<String>,
    /// Connections of PgBouncer to PostgreSQL. `None` without PgBouncer.
    pub pool_size: Option<u16>,
    /// `None` for a database with one node.
    pub patroni: Option<Patroni>,
}

/// The attributes `CREATEDB` and `CREATEROLE` of a role.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, schemars::JsonSchema,
)]
#[schemars(inline)]
pub enum Privilege {
    CreateDatabases,
    CreateRoles,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Patroni {
    pub namespace: String,
    /// Start of the names of Patroni's ConfigMaps.
    pub scope: String,
    /// Labels of its pods and ConfigMaps beside [`SCOPE_LABEL`].
    pub labels: BTreeMap<String, String>,
    /// Host of the Service of the primary.
    pub primary_host: String,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NodeStatus {
    pub state: NodeState,
    pub figures: NodeFigures,
}

/// The part of the status that changes seldom. The operator plans again when it does.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NodeState {
    pub role: Role,
    pub space: Space,
    /// Whether the volume has no database.
    pub is_empty: bool,
    /// What the volume has, while the node waits for the choice of the [`FIRST_NODE`].
    pub content: Option<Content>,
    /// On the primary: how far the slowest copy for a standby has come, in steps of ten percent.
    pub copy_percent: Option<u8>,
    /// Whether the node sends its log to a backup server.
    pub has_archive: bool,
    /// Whether a part of the log has waited too long for the archive.
    pub is_archive_late: bool,
    /// Why PostgreSQL runs without parameters, extensions or the locale, one sentence for each.
    pub rejected: Vec<String>,
    /// The field of `spec.postgres` that the first sentence is about. Earlier agents name none.
    pub rejected_field: Option<String>,
    /// Restores whose replaced data is on this node's volume, and data that was [`SET_ASIDE`].
    pub old_data: Vec<String>,
    /// Identifier of the database, which all its copies and backups share.
    pub system_id: Option<u64>,
    /// Timeline of the primary. Each failover and each restore starts a new one.
    pub timeline: Option<u32>,
    /// The [keys](super::restore_key) of the restores from which the data comes.
    pub restores: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    Primary,
    /// A standby that gets the changes of the primary.
    Standby,
    /// A standby that does not get them.
    Detached,
    /// PostgreSQL accepts no connections.
    #[default]
    #[serde(other)]
    Down,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NodeFigures {
    pub volume_bytes: u64,
    pub volume_free_bytes: u64,
    /// On the primary: log that each connected standby has not applied yet, by its pod.
    pub lag_bytes: BTreeMap<String, u64>,
    /// Files of the log that wait for the archive, and the age of the oldest one.
    pub archive_waiting_files: u64,
    pub archive_waiting_seconds: u64,
}
