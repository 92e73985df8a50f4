//! Configurations of the Jobs that restore a PostgreSQL.

use serde::{Deserialize, Serialize};

use crate::backup::Recovery;

/// Configuration of the Job that replaces the data of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RestoreConfig {
    /// Name of the Restore.
    pub name: String,
    /// Its [key](restore_key).
    pub key: String,
    pub origin: Origin,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    /// The backup server at this host.
    Store(String, Recovery),
    /// The data that the Restore with this name has replaced.
    OldData(String),
}

/// Configuration of the Job that tests the backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DrillConfig {
    pub backup_host: String,
    pub query: String,
}
