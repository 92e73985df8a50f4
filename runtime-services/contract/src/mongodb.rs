//! Interface between the operator and `orlop-mongodb-agent`, which makes and restores the backups of a
//! MongoDB.
//!
//! The agent runs as the backup server, and in Jobs. It never runs in the pod of a member. Each job gets its
//! configuration as JSON in the variable [`CONFIG`].

use serde::{Deserialize, Serialize};

use crate::backup::{Recovery, StoreConfig};

/// Variable with the configuration.
pub const CONFIG: &str = "ORLOP_MONGODB";

/// Database in the address of the clients. They may use others too.
pub const DATABASE: &str = "app";
/// Mount path of a member's volume. The official image has its data there too.
pub const DATA_DIR: &str = "/data/db";
/// Mount path of the Secret with the certificate of the members.
pub const MEMBER_KEYS_DIR: &str = "/etc/orlop/keys";
/// Key of that certificate together with its private key, which MongoDB needs in one file.
pub const IDENTITY: &str = "tls.pem";

/// Name of the replica set of the config servers.
pub const CONFIG_SET: &str = "rsconfig";
/// Collection in the database `config` of the first shard, which clients cannot change. The `_id` of each
/// document is the [key](crate::backup::restore_key) of a Restore from which the data comes.
pub const RESTORES: &str = "orlop_restores";

/// Ports in the pod of a drill. Each further shard has the next one.
pub const DRILL_ROUTER_PORT: u16 = 27017;
pub const DRILL_CONFIG_PORT: u16 = 27018;
pub const DRILL_SHARD_PORT: u16 = 27019;

/// Name of a shard and of its replica set. A database without shards has only the first one.
#[must_use]
pub fn shard_name(index: u8) -> String {
    format!("rs{index}")
}

/// Configuration of the Job that fills an empty database from a store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct RestoreConfig {
    pub store: StoreConfig,
    /// Hosts and ports of members of the first replica set.
    pub members: Vec<String>,
    /// The [key](crate::backup::restore_key) of the Restore.
    pub key: String,
    pub recovery: Recovery,
}

/// Configuration of the Job that tests the backups. Its pod has one empty member for each replica set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DrillConfig {
    pub store: StoreConfig,
    /// `None` for a replica set without a router.
    pub shards: Option<u8>,
    /// A command of MongoDB as JSON.
    pub query: String,
}

/// Configuration of a Job that moves the files on the volume of one member. Each task can be repeated.
/// Old data is named by the UID of the Restore that has replaced it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VolumeTask {
    /// Fails unless the volume has this old data. It changes nothing.
    Find(String),
    /// Makes the present data the old data of `restore`. The member then starts empty, or with the old
    /// data of `bring_back`.
    SetAside {
        restore: String,
        bring_back: Option<String>,
    },
    /// Takes back what `SetAside` has done, and deletes what was written since.
    Return(String),
    /// Deletes the data on a volume that a failed restore has created.
    Clear,
    /// Deletes old data. The member may run meanwhile.
    Discard(String),
}
