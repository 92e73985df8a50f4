//! DatabaseTier: a database that Orlop runs, or an existing one.

mod backups;
mod mongodb;
mod restores;

use std::collections::BTreeMap;

use kube::CustomResource;
use orlop_contract::postgres::Privilege;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::{
    backups::{Backups, BackupsStatus, RestoreDrill, S3Store, Store, VolumeStore},
    mongodb::{KeyField, MongoDb, ShardedCollection, ShardingStatus},
    restores::{CatchUp, OldData, RestoreRecord, RestoreStep},
};
use crate::{
    Quantity,
    pod::{PodOptions, Resources},
    rules,
    tier::{BindingReference, DeletionPolicy},
};

/// Desired state of the database: exactly one of `postgres`, `mongodb` and `external`.
#[derive(CustomResource, Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[kube(
    group = "orlop.dev",
    version = "v1alpha1",
    kind = "DatabaseTier",
    plural = "databasetiers",
    namespaced,
    status = "DatabaseTierStatus",
    category = "orlop",
    derive = "PartialEq",
    doc = "PostgreSQL or MongoDB that Orlop runs, or an existing database.",
    validation = kube::core::Rule::new(rules::SHORT_NAME).message(rules::SHORT_NAME_MESSAGE),
    printcolumn(name = "Nodes", type_ = "string", json_path = ".status.summary"),
    printcolumn(name = "Endpoint", type_ = "string", json_path = ".status.endpoint")
)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "[has(self.postgres), has(self.mongodb), has(self.external)].filter(x, x).size() == 1",
        "message": "exactly one of `postgres`, `mongodb`, `external` must be set"
    },
    {
        "rule": "!(has(self.external) && has(self.deletion))",
        "message": "`deletion` must not be set with `external`, because Orlop does not delete an existing database"
    },
    {
        "rule": "!(has(self.external) && has(self.backup))",
        "message": "`backup` must not be set with `external`, because Orlop does not run that database"
    },
    {
        "rule": "has(self.postgres) == has(oldSelf.postgres) && has(self.mongodb) == has(oldSelf.mongodb)",
        "message": "`postgres`, `mongodb` and `external` cannot be replaced by each other, because the data would not move; create another database"
    }
]))]
pub struct DatabaseTierSpec {
    /// PostgreSQL that Orlop runs. Exactly one of `postgres`, `mongodb` and `external` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub postgres: Option<Postgres>,

    /// MongoDB that Orlop runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mongodb: Option<MongoDb>,

    /// Existing database that Orlop does not run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external: Option<ExternalDatabase>,

    /// Backups, which a Restore needs. Not allowed with `external`. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<Backups>,

    /// Whether data and credentials stay when this object is deleted. A new object with the same
    /// name uses them again. Not allowed with `external`. Default: `Keep`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deletion: Option<DeletionPolicy>,

    #[serde(flatten)]
    pub pods: PodOptions,
}

impl DatabaseTierSpec {
    #[must_use]
    pub fn deletion(&self) -> DeletionPolicy {
        self.deletion.unwrap_or_default()
    }

    /// Whether it is a MongoDB, also an external one.
    #[must_use]
    pub fn is_mongodb(&self) -> bool {
        let external = self.external.as_ref().and_then(|it| it.engine);
        self.mongodb.is_some() || external == Some(ExternalEngine::MongoDb)
    }

    /// Declared number of copies beside the primary. `None` for an external database.
    #[must_use]
    pub fn standbys(&self) -> Option<i32> {
        let of_postgres = |it: &Postgres| it.standbys.unwrap_or(Postgres::DEFAULT_STANDBYS);
        let of_mongodb = self.mongodb.as_ref().map(|it| it.members() - 1);
        self.postgres.as_ref().map(of_postgres).or(of_mongodb)
    }
}

/// PostgreSQL with one primary and its standbys.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    rules::immutable("version", "'17'", "database")
]))]
pub struct Postgres {
    /// Container image that is compatible with the official one of the same major version. With
    /// `standbys`, `locale`, `parameters`, `extensions`, `privileges`, `pooler` or `backup`, it also needs the programs
    /// that Orlop's image has for them. Default: Orlop's image, in the version of the last restart.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: Option<String>,

    /// Major version. It cannot be changed. Default: 17.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<PostgresVersion>,

    /// Order of text and language of searches in a new database: `C.UTF-8`, a language such as
    /// `de-DE`, or `C`. An existing database keeps its locale. Default: C.UTF-8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 17), regex(pattern = orlop_contract::postgres::LOCALE))]
    pub locale: Option<String>,

    /// Number of copies beside the primary, spread over zones. A commit waits for one of them, they
    /// answer reads, and one takes over when the primary fails. Default: 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 8))]
    pub standbys: Option<i32>,

    /// Size of each node's volume. It can grow if the storage class allows it. Default: 1Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("256Mi", "64Ti")))]
    pub storage: Option<Quantity>,

    /// Storage class of new volumes. An existing volume keeps its class. Default: that of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub storage_class_name: Option<String>,

    /// CPU and memory of the database. The sizes of its buffers follow from the memory limit.
    /// Default: requests of 100m CPU and 128Mi memory, no limits, and buffers for 512Mi memory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,

    /// Settings of PostgreSQL, for example `work_mem: 64MB`. They replace those that follow from the
    /// memory. A change restarts the nodes. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 128))]
    pub parameters: BTreeMap<String, ParameterValue>,

    /// Extensions that are created in the database, for example `vector` or `pg_trgm`. A change
    /// restarts the nodes. Clients may drop, create and update these, and Orlop drops none. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        inner(length(min = 1, max = 63), regex(pattern = rules::HEADER_WORD))
    )]
    pub extensions: Vec<String>,

    /// What the user of the binding may do outside of its own database. A change restarts the nodes.
    /// Default: nothing.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 2), extend("x-kubernetes-list-type" = "set"))]
    pub privileges: Vec<Privilege>,

    /// PgBouncer, which lets many clients share few connections, one transaction at a time. Its
    /// address is `pooled-uri` in the binding. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pooler: Option<Pooler>,
}

/// Value of a setting, as text: `"200"`, `64MB`, `"on"`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
pub struct ParameterValue(#[schemars(length(max = 1024))] pub String);

/// Pool of connections on each node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Pooler {
    /// Number of connections to PostgreSQL that the clients share. Default: 20.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub connections: Option<i32>,
}

impl Pooler {
    pub const DEFAULT_CONNECTIONS: i32 = 20;
}

impl Postgres {
    pub const DEFAULT_STORAGE: &str = "1Gi";
    pub const DEFAULT_STANDBYS: i32 = 0;
    pub const STANDBYS_MAX: i32 = 8;

    #[must_use]
    pub fn version(&self) -> PostgresVersion {
        self.version.unwrap_or_default()
    }
}

/// Major version of PostgreSQL.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum PostgresVersion {
    #[default]
    #[serde(rename = "17")]
    V17,
}

impl PostgresVersion {
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::V17 => "17",
        }
    }
}

/// Existing database that Orlop does not run.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExternalDatabase {
    /// Name of a Secret in the same namespace with the keys `type`, `host`, `port`, `database`,
    /// `username`, `password` and `uri`, and optionally `read-uri` with the address of its standbys.
    /// A MongoDB needs only `uri`.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub secret_name: String,

    /// Sort of the database, from which the variables of its clients follow. Default: `PostgreSQL`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub engine: Option<ExternalEngine>,
}

/// Sort of an external database.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum ExternalEngine {
    #[serde(rename = "PostgreSQL")]
    Postgres,
    #[serde(rename = "MongoDB")]
    MongoDb,
}

crate::status! {
    /// Last observed state and recorded decisions.
    pub struct DatabaseTierStatus {
        /// Address inside the cluster, without credentials.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub endpoint: Option<String>,
        /// Secret with the address and the credentials of the database.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub binding: Option<BindingReference>,
        /// Values in use, including defaults.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub effective: Option<EffectiveDatabase>,
        /// Age of the volumes. Absent until the nodes are ready for the first time.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub volumes: Option<crate::tier::VolumeHistory>,
        /// The node that accepts writes, or did so last. Absent until the database has started.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub primary: Option<Primary>,
        /// State of a MongoDB with `shards`. Absent until the binding has the address of the routers.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub sharding: Option<ShardingStatus>,
        /// Content of the store. Absent without a backup.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub backup: Option<BackupsStatus>,
        /// Why the condition `DataProtected` is false, with the fix as data. Absent while it is true.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub protection_cause: Option<crate::RootCause>,
        /// The running or the last restore.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub restore: Option<RestoreRecord>,
        /// Present while the undo of a restore waits for a standby of a PostgreSQL.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub catch_up: Option<CatchUp>,
        /// Data that restores have replaced. It stays until they are confirmed.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub old_data: Vec<OldData>,
    }
}

/// The primary of a database.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Primary {
    /// Name of its pod.
    pub pod: String,
    /// Time at which it became the primary. Absent without standbys. The annotation
    /// `orlop.dev/switchover` with this value asks for one switchover.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<String>,
}

impl Primary {
    /// Annotation of a DatabaseTier that asks for a switchover. Its value is [`Self::since`], so it
    /// does nothing once another node is the primary.
    pub const SWITCHOVER_ANNOTATION: &str = "orlop.dev/switchover";
}

/// Values in use, including the defaults and the values that cannot be changed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EffectiveDatabase {
    /// Container image of the database.
    pub image: String,
    /// Major version of PostgreSQL. Absent for MongoDB.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<PostgresVersion>,
    /// Size of the volume.
    pub storage: Quantity,
    /// Storage class of the volumes, if the spec names one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_class_name: Option<String>,
    /// Whether data and credentials stay when this object is deleted.
    pub deletion: DeletionPolicy,
}
