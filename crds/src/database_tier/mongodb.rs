//! MongoDB as the engine of a DatabaseTier.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Quantity, pod::Resources, rules};

/// MongoDB 8.0: one replica set, or several as shards.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "has(self.shards) || !has(self.collections)",
        "message": "`collections` needs `shards`"
    },
    {
        "rule": "has(self.shards) || !has(oldSelf.shards)",
        "message": "`shards` cannot be removed, because the clients use the routers; set it to 1"
    }
]))]
pub struct MongoDb {
    /// Container image with `mongod` and `mongos` of version 8.0. Default: the official image, in the version of
    /// the last restart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: Option<String>,

    /// Number of members of each replica set: 1, 3 or 5. Three survive the loss of one zone. It can change in both
    /// directions while the database runs. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 5), extend("x-kubernetes-validations" = [{
        "rule": "self % 2 == 1",
        "message": "must be 1, 3 or 5, because a write needs a majority of the members"
    }]))]
    pub members: Option<i32>,

    /// Number of replica sets that share the data, behind routers. It can change in both directions.
    /// Setting it first changes the address, which releases the clients. Default: no routers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 16))]
    pub shards: Option<i32>,

    /// Collections that are spread over the shards. Any other one is on a single shard. A collection
    /// that leaves the list stays spread. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    pub collections: Vec<ShardedCollection>,

    /// Size of each member's volume. It can grow if the storage class allows it. Default: 4Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("2Gi", "64Ti")))]
    pub storage: Option<Quantity>,

    /// Storage class of new volumes. An existing volume keeps its class. Default: that of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub storage_class_name: Option<String>,

    /// CPU and memory of each member. The size of its cache follows from the memory limit, which
    /// must be at least 512Mi. Default: 100m CPU and 1Gi memory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
}

/// Collection with its shard key.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ShardedCollection {
    /// Name of the collection.
    #[schemars(length(min = 1, max = 120), regex(pattern = rules::HEADER_WORD))]
    pub name: String,

    /// Database with the collection. Default: app.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), regex(pattern = rules::HEADER_WORD))]
    pub database: Option<String>,

    /// Fields whose values choose the shard of a document. They cannot be changed.
    #[schemars(length(min = 1, max = 8))]
    pub key: Vec<KeyField>,
}

/// Field of a shard key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct KeyField {
    /// Name of the field, with dots for a nested one.
    #[schemars(length(min = 1, max = 120), regex(pattern = rules::HEADER_WORD))]
    pub field: String,

    /// Whether a hash replaces the value, which spreads growing values evenly. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub hashed: bool,
}

/// State of the shards.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ShardingStatus {
    /// Number of the shards that the routers use.
    pub shards: i32,
    /// Chunks, collections and databases that still have to leave the shard that is being removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub remaining: Option<i64>,
    /// Pods of the primaries of the config servers and of the shards.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub primaries: Vec<String>,
    /// Whether the binding has had the address of a replica set before.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub converted: bool,
}

impl MongoDb {
    pub const SHARDS_MAX: u8 = 16;
    pub const DEFAULT_MEMBERS: i32 = 1;
    pub const DEFAULT_STORAGE: &str = "4Gi";

    #[must_use]
    pub fn members(&self) -> i32 {
        self.members.unwrap_or(Self::DEFAULT_MEMBERS)
    }
}
