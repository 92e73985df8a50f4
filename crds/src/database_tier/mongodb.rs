//! MongoDB as the engine of a DatabaseTier.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Quantity, pod::Resources, rules};

/// Replica set of MongoDB 8.0.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MongoDb {
    /// Container image with `mongod` of version 8.0. Default: the official image, in the version of
    /// the last restart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: Option<String>,

    /// Number of members: 1, 3 or 5. Three survive the loss of one zone. It can change in both
    /// directions while the database runs. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 5), extend("x-kubernetes-validations" = [{
        "rule": "self % 2 == 1",
        "message": "must be 1, 3 or 5, because a write needs a majority of the members"
    }]))]
    pub members: Option<i32>,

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

impl MongoDb {
    pub const DEFAULT_MEMBERS: i32 = 1;
    pub const DEFAULT_STORAGE: &str = "4Gi";

    #[must_use]
    pub fn members(&self) -> i32 {
        self.members.unwrap_or(Self::DEFAULT_MEMBERS)
    }
}
