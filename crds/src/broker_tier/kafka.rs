//! Kafka as the engine of a BrokerTier.

use orlop_contract::kafka::{NAME, NAME_CHARS_MAX};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{DeadLetter, Retry};
use crate::{Duration, Quantity, pod::Resources, rules};

/// Kafka with its topics.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Kafka {
    /// Container image that is compatible with `apache/kafka`, version 4.0 or newer. Default: the
    /// image that Orlop provides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: Option<String>,

    /// Number of nodes: 1 or 3. Three survive the loss of one zone. It cannot change later.
    /// Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 3), extend("x-kubernetes-validations" = [{
        "rule": "self % 2 == 1",
        "message": "must be 1 or 3, because Kafka needs a majority of the nodes"
    }]))]
    pub nodes: Option<i32>,

    /// Size of the volume of each node, which has a copy of all topics. It can grow if the storage
    /// class allows it. Default: 4Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("512Mi", "16Ti")))]
    pub storage: Option<Quantity>,

    /// Storage class of new volumes. An existing volume keeps its class. Default: that of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub storage_class_name: Option<String>,

    /// CPU and memory of each node. Half of the memory is for the heap of Java. Default: requests
    /// of 100m CPU and 1Gi memory, and a limit of 1Gi memory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,

    /// Topics of the broker. A topic that is removed from this list stays with its records.
    /// Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub topics: Vec<Topic>,
}

impl Kafka {
    pub const DEFAULT_NODES: i32 = 1;
    pub const DEFAULT_STORAGE: &str = "4Gi";

    #[must_use]
    pub fn nodes(&self) -> i32 {
        self.nodes.unwrap_or(Self::DEFAULT_NODES)
    }
}

/// Log of records. Records with the same key are in the same partition, and keep their order.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Topic {
    /// Name of the topic. The topic `<name>.dead` belongs to it.
    #[schemars(length(min = 1, max = NAME_CHARS_MAX), regex(pattern = NAME))]
    pub name: String,

    /// Number of partitions, which is the largest number of jobs that run at the same time. It can
    /// only grow, and keys then move to other partitions. Without this field, an existing topic keeps
    /// its number. Default: 6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub partitions: Option<i32>,

    /// Time after which a record is deleted, also if nobody has read it. Without this field, an existing
    /// topic keeps its retention. Default: 168h.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1m", "87600h")))]
    pub retention: Option<Duration>,

    /// Further attempts at failed jobs. Later records of the partition wait meanwhile. Default: the
    /// defaults of its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry: Option<Retry>,

    /// Jobs that failed in all attempts. Default: the defaults of its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dead_letter: Option<DeadLetter>,
}

impl Topic {
    pub const DEFAULT_PARTITIONS: i32 = 6;
    pub const DEFAULT_RETENTION: Duration = Duration::from_secs(168 * 3600);

    #[must_use]
    pub fn partitions(&self) -> i32 {
        self.partitions.unwrap_or(Self::DEFAULT_PARTITIONS)
    }
}
