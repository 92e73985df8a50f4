//! CacheTier: Valkey, with or without shards, or a cache that runs elsewhere.

mod proxy;

use kube::CustomResource;
use orlop_contract::cache::Conflict;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::proxy::{CacheProxy, CacheTls, NearCache, Plaintext};
use crate::{
    Duration, Quantity,
    pod::{PodOptions, Resources},
    rules,
    tier::{BindingReference, DeletionPolicy},
};

/// Desired state of the cache.
#[derive(CustomResource, Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[kube(
    group = "orlop.dev",
    version = "v1alpha1",
    kind = "CacheTier",
    plural = "cachetiers",
    namespaced,
    status = "CacheTierStatus",
    category = "orlop",
    derive = "PartialEq",
    doc = "Cache with the Redis protocol: a primary with replicas, or a cluster of shards.",
    validation = kube::core::Rule::new(
        "self.metadata.name.size() <= 47 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')"
    ).message("`metadata.name` must be at most 47 lowercase letters, digits and dashes, start with a letter and not end with a dash"),
    printcolumn(name = "Nodes", type_ = "string", json_path = ".status.summary"),
    printcolumn(name = "Endpoint", type_ = "string", json_path = ".status.endpoint")
)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "has(self.valkey) != has(self.external)",
        "message": "exactly one of `valkey`, `external` must be set"
    },
    {
        "rule": "!has(self.external) || !(has(self.zoneMajority) || has(self.deletion))",
        "message": "`zoneMajority` and `deletion` must not be set with `external`, because Orlop does not run that cache"
    },
    {
        "rule": format!("!({}) || !(has(self.zoneMajority) || has(self.proxy) && has(self.proxy.replicas) && self.proxy.replicas == 0)", is_replicated("self")),
        "message": "with `mode: Replicated`, `zoneMajority` must not be set, and the proxy must have pods, because it finds the primary"
    },
    {
        "rule": format!("has(self.valkey) == has(oldSelf.valkey) && ({}) == ({})", is_replicated("self"), is_replicated("oldSelf")),
        "message": CacheMode::CHANGE_REFUSED
    }
]))]
pub struct CacheTierSpec {
    /// Valkey that Orlop runs. Exactly one of `valkey` and `external` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub valkey: Option<Valkey>,

    /// A Valkey or Redis that runs elsewhere. Exactly one of `valkey` and `external` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external: Option<ExternalCache>,

    /// Proxy that presents the nodes as one plain server. Default: 2 pods for a new cache with
    /// `valkey`. Any other cache gets one with `proxy: {}`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proxy: Option<CacheProxy>,

    /// Whether one zone may contain half of the primaries or more. This cannot be avoided with 1, 2
    /// or 4 shards in three zones, and the loss of such a zone stops the whole cache until the zone
    /// is back. With `Refuse`, a cache does not start with or change to such a size.
    /// Default: `Refuse`, but `Allow` for a cache that is created in fewer than three zones.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone_majority: Option<ZoneMajority>,

    /// Classes of keys with their time to live. The types of an API refer to them. The class with
    /// the longest matching prefix applies. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub classes: Vec<TierClass>,

    /// Whether entries and credentials stay when this object is deleted. A new object with the same
    /// name uses them again. Default: `Keep`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deletion: Option<DeletionPolicy>,

    #[serde(flatten)]
    pub pods: PodOptions,
}

impl CacheTierSpec {
    #[must_use]
    pub fn zone_majority(&self) -> ZoneMajority {
        self.zone_majority.unwrap_or_default()
    }

    #[must_use]
    pub fn deletion(&self) -> DeletionPolicy {
        self.deletion.unwrap_or_default()
    }
}

/// CEL expression: the spec in this variable has `mode: Replicated`.
fn is_replicated(spec: &str) -> String {
    format!("has({spec}.valkey) && has({spec}.valkey.mode) && {spec}.valkey.mode == 'Replicated'")
}

/// A cache that runs elsewhere.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExternalCache {
    /// Secret with the key `uri`, such as `rediss://user:password@host:6379`. The key `ca.crt`
    /// contains the certificate of a private authority.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub secret_name: String,
}

/// How the nodes of a cache share its keys.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum CacheMode {
    #[default]
    Sharded,
    Replicated,
}

impl CacheMode {
    /// Why the mode of a cache cannot change, with the steps that lead to the other mode.
    pub const CHANGE_REFUSED: &str = "`valkey.mode` and `external` of an existing cache cannot be changed, because its keys would not move; add a cache with another name, copy the keys that you need as docs/guides/caches.md shows, change `uses` to the new cache, and then remove this one";

    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Sharded => "Sharded",
            Self::Replicated => "Replicated",
        }
    }
}

/// Whether one zone may contain half of the primaries or more.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum ZoneMajority {
    #[default]
    Refuse,
    Allow,
}

/// Valkey with one primary or with `shards` primaries, each with `replicasPerShard` replicas.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "has(self.mode) && self.mode == 'Replicated' ? !has(self.shards) : !has(self.keyspaceEvents)",
    "message": "`shards` needs `mode: Sharded`, and `keyspaceEvents` needs `mode: Replicated`"
}]))]
pub struct Valkey {
    /// `Replicated` is one primary with replicas, which every client and job queue can use. `Sharded`
    /// is a Valkey Cluster, which can grow beyond one node but has no transactions across shards and
    /// only database 0. It cannot be changed. Default: `Sharded`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<CacheMode>,

    /// Container image that is compatible with the official one, version 8 or newer. Default: the
    /// image that Orlop provides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: Option<String>,

    /// Number of shards, over which the keys are distributed. A change moves keys while the cache
    /// is in use. Default: 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 16))]
    pub shards: Option<i32>,

    /// Number of replicas of each primary. Without a replica, the keys of a shard are not available
    /// while its node is down. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 3))]
    pub replicas_per_shard: Option<i32>,

    /// Maximum size of the keys and values of each node. Default: 256Mi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("16Mi", "256Gi")))]
    pub memory: Option<Quantity>,

    /// Size of the volume of each node. A new cache needs at least 3 times `memory`. The size can
    /// grow if the storage class allows it. Default: 3 times `memory`, but at least 1Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("64Mi", "16Ti")))]
    pub storage: Option<Quantity>,

    /// Storage class of new volumes. An existing volume keeps its class. Default: that of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub storage_class_name: Option<String>,

    /// Keys that a node removes when `memory` is full, as in Valkey's `maxmemory-policy`.
    /// `NoEviction` removes none and rejects writes. Default: `VolatileLru` for a new cache that an
    /// API of the same AppPlatform uses, otherwise `NoEviction`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub eviction_policy: Option<EvictionPolicy>,

    /// Changes of keys that are published, as in Valkey's `notify-keyspace-events`, for example `Ex`
    /// for expired keys. Only with `mode: Replicated`. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 16), regex(pattern = rules::KEYSPACE_EVENTS))]
    pub keyspace_events: Option<String>,

    /// CPU and memory of each node. The memory limit should be at least 2 times `memory`. Default:
    /// requests of 50m CPU and of `memory` plus 64Mi, and a memory limit of more than 2 times
    /// `memory`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
}

impl Valkey {
    pub const DEFAULT_SHARDS: i32 = 3;
    pub const DEFAULT_REPLICAS_PER_SHARD: i32 = 1;
    pub const DEFAULT_MEMORY: &str = "256Mi";
    pub const DEFAULT_STORAGE: &str = "1Gi";

    #[must_use]
    pub fn mode(&self) -> CacheMode {
        self.mode.unwrap_or_default()
    }

    #[must_use]
    pub fn shards(&self) -> i32 {
        match self.mode() {
            CacheMode::Sharded => self.shards.unwrap_or(Self::DEFAULT_SHARDS),
            CacheMode::Replicated => 1,
        }
    }

    #[must_use]
    pub fn replicas_per_shard(&self) -> i32 {
        self.replicas_per_shard
            .unwrap_or(Self::DEFAULT_REPLICAS_PER_SHARD)
    }

    #[must_use]
    pub fn memory(&self) -> Quantity {
        self.memory
            .clone()
            .unwrap_or_else(|| Quantity::new(Self::DEFAULT_MEMORY))
    }

    #[must_use]
    pub fn eviction_policy(&self) -> EvictionPolicy {
        self.eviction_policy.unwrap_or_default()
    }
}

/// Keys that a node removes when its memory is full. The names are those of Valkey's
/// `maxmemory-policy`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum EvictionPolicy {
    #[default]
    NoEviction,
    AllKeysLru,
    AllKeysLfu,
    AllKeysRandom,
    VolatileLru,
    VolatileLfu,
    VolatileRandom,
    VolatileTtl,
}

impl EvictionPolicy {
    /// Value of `maxmemory-policy` in Valkey's configuration.
    #[must_use]
    pub const fn as_directive(self) -> &'static str {
        match self {
            Self::NoEviction => "noeviction",
            Self::AllKeysLru => "allkeys-lru",
            Self::AllKeysLfu => "allkeys-lfu",
            Self::AllKeysRandom => "allkeys-random",
            Self::VolatileLru => "volatile-lru",
            Self::VolatileLfu => "volatile-lfu",
            Self::VolatileRandom => "volatile-random",
            Self::VolatileTtl => "volatile-ttl",
        }
    }
}

/// Class of keys with the same prefix and time to live.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CacheClass {
    /// Name of the class, unique in the cache.
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub name: String,
    /// Prefix of the keys, for example `product:`.
    #[schemars(length(min = 1, max = 64), regex(pattern = rules::KEY_PREFIX))]
    pub prefix: String,
    /// Time to live of an entry.
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "8760h")))]
    pub ttl: Duration,
}

/// Class of keys, and its use of the near cache.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct TierClass {
    #[serde(flatten)]
    pub class: CacheClass,
    /// Lets the proxy answer reads of these keys from its memory. Default: each read goes to a
    /// node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub near_cache: Option<NearCache>,
}

crate::status! {
    /// Last observed state and recorded decisions.
    pub struct CacheTierStatus {
        /// State of each node.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        #[schemars(
            length(max = 64),
            extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
        )]
        pub nodes: Vec<CacheNode>,
        /// Decisions about the nodes of the cluster. They are recorded before a node gets any key.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub formation: Option<CacheFormation>,
        /// Kinds of commands that the proxy has refused in the last ten minutes, because they need a
        /// cache without shards.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        #[schemars(length(max = 3))]
        pub conflicts: Vec<Conflict>,
        /// Address inside the cluster, without credentials.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub endpoint: Option<String>,
        /// Secret with the address and the credentials of the cache.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub binding: Option<BindingReference>,
        /// Values in use, including defaults. Absent for an external cache.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub effective: Option<EffectiveCache>,
        /// Age of the volumes. Absent until the nodes are ready for the first time.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub volumes: Option<crate::tier::VolumeHistory>,
    }
}

/// Nodes that belong to the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CacheFormation {
    /// Whether the cluster has been complete.
    pub phase: FormationPhase,
    /// Index of the first primary of each shard, counted from 0. With `mode: Replicated` it is the
    /// last known primary.
    #[schemars(length(max = 16))]
    pub primaries: Vec<i32>,
    /// Number of replicas of each primary, including those that are still to be removed. If absent,
    /// `effective.replicasPerShard` applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas_per_shard: Option<i32>,
}

/// Whether the cluster has been complete.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum FormationPhase {
    /// The cluster has never been complete. Slots without an owner can be assigned.
    Forming,
    /// The cluster has been complete. Slots without an owner mean that data was lost, and they are
    /// not assigned.
    Formed,
}

/// State of one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CacheNode {
    /// Name of the StatefulSet of the node.
    pub name: String,
    /// Number of the shard, counted from 0.
    pub shard: i32,
    /// Role in the cluster. Absent if it is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role: Option<CacheRole>,
    /// Zone of the node. Absent if it is unknown.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<String>,
    /// Number of hash slots of a primary, out of 16,384.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub slots: Option<i32>,
    /// Epoch of a primary. It changes with each failover and each move of slots.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub epoch: Option<i64>,
    /// Whether the node answers as a member of the cluster.
    pub ready: bool,
}

/// Role of a node in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum CacheRole {
    Primary,
    Replica,
}

/// Values in use, including the defaults.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EffectiveCache {
    /// How the nodes share the keys. Absent for `Sharded`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mode: Option<CacheMode>,
    /// Container image of the nodes.
    pub image: String,
    /// Number of shards. It changes when a resizing is complete.
    pub shards: i32,
    /// Number of replicas of each primary. It changes when a resizing is complete.
    pub replicas_per_shard: i32,
    /// Number of pods of the proxy. Absent for a cache that was created without a proxy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proxy_replicas: Option<i32>,
    /// Maximum size of the keys and values of each node.
    pub memory: Quantity,
    /// Size of the volume of each node.
    pub storage: Quantity,
    /// Storage class of the volumes, if the spec names one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_class_name: Option<String>,
    /// Keys that a node removes when `memory` is full.
    pub eviction_policy: EvictionPolicy,
    /// Whether one zone may contain half of the primaries or more.
    pub zone_majority: ZoneMajority,
    /// Whether entries and credentials stay when this object is deleted.
    pub deletion: DeletionPolicy,
}
