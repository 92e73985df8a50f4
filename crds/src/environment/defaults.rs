//! What an environment gives to applications, and what it requires of them.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{database_tier::Store, rules};

/// Values for the components of AppPlatforms that do not set them. A component keeps a value when
/// its default is removed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Defaults {
    /// `replicas` of services and APIs, except those with `scale`, `singleInstance` or a volume for one
    /// writer. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub replicas: Option<i32>,

    /// `standbys` of databases without an `image` of their own. A MongoDB gets 3 members for 1 or 2,
    /// and 5 for more. A lower value removes no standby. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 8))]
    pub standbys: Option<i32>,

    /// `replicasPerShard` of caches. A lower value removes no replica. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 3))]
    pub cache_replicas: Option<i32>,

    /// `nodes` of brokers: 1 or 3. A lower value removes no node, and an existing Kafka keeps its
    /// number. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 3), extend("x-kubernetes-validations" = [{
        "rule": "self % 2 == 1",
        "message": "must be 1 or 3, because a broker needs a majority of the nodes"
    }]))]
    pub broker_nodes: Option<i32>,

    /// `storageClassName` of new databases, caches and brokers. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub storage_class_name: Option<String>,

    /// `backup.store` of each PostgreSQL without an `image` of its own, which so gets backups. A database
    /// that has backups keeps its store. `/<namespace>/<database>` is added to `s3.path`, and each
    /// namespace needs the Secrets. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_store: Option<Store>,
}

/// Requirements for the objects of an environment. They apply after the defaults, and not to
/// external data services.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Rules {
    /// Lowest `replicas` or `scale.min` of a service or an API, unless it has `singleInstance` or a
    /// volume for one writer. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub min_replicas: Option<i32>,

    /// Lowest `standbys` of a database. A MongoDB needs one member more. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 8))]
    pub min_standbys: Option<i32>,

    /// Lowest `replicasPerShard` of a cache. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 3))]
    pub min_cache_replicas: Option<i32>,

    /// Lowest `nodes` of a broker. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 3))]
    pub min_broker_nodes: Option<i32>,

    /// Whether each database and each shared volume must have `backup`. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub backup: bool,

    /// Registries, with optional paths, from which all images in specs must come, for example
    /// `registry.example/shop` or `docker.io/library`. Orlop's default images are exempt. Default:
    /// all registries.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32), inner(length(min = 1, max = 256), regex(pattern = rules::IMAGE)))]
    pub registries: Vec<String>,
}

/// Value that a component has from an environment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(description = "")]
pub struct InheritedValue {
    /// Name of the component.
    pub component: String,
    /// Path of the field in the component.
    pub field: String,
    /// The value as text.
    pub value: String,
    /// `Environment/<name>`, or `an earlier default` if the present one would shrink or move data, or
    /// is removed.
    pub source: String,
}
