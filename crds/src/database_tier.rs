//! DatabaseTier: a database that Orlop runs, or an existing one.

use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Quantity,
    pod::{PodOptions, Resources},
    rules,
    tier::{BindingReference, DeletionPolicy},
};

/// Desired state of the database: exactly one of `postgres` and `external`.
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
    doc = "PostgreSQL database that Orlop runs, or an existing database.",
    validation = kube::core::Rule::new(
        "self.metadata.name.size() <= 52 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')"
    ).message("`metadata.name` must be at most 52 lowercase letters, digits and dashes, start with a letter and not end with a dash"),
    printcolumn(name = "Nodes", type_ = "string", json_path = ".status.summary"),
    printcolumn(name = "Endpoint", type_ = "string", json_path = ".status.endpoint")
)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "[has(self.postgres), has(self.external)].filter(x, x).size() == 1",
        "message": "exactly one of `postgres`, `external` must be set"
    },
    {
        "rule": "!(has(self.external) && has(self.deletion))",
        "message": "`deletion` must not be set with `external`, because Orlop does not delete an existing database"
    },
    {
        "rule": "has(self.postgres) == has(oldSelf.postgres)",
        "message": "`postgres` and `external` cannot be replaced by each other, because the data would not move; create another database"
    }
]))]
pub struct DatabaseTierSpec {
    /// PostgreSQL that Orlop runs. Exactly one of `postgres` and `external` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub postgres: Option<Postgres>,

    /// Existing database that Orlop does not run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external: Option<ExternalDatabase>,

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
}

/// PostgreSQL with one node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    rules::immutable("version", "'17'", "database")
]))]
pub struct Postgres {
    /// Container image that is compatible with the official one of the same major version. Default:
    /// the image that Orlop provided when the database was created.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: Option<String>,

    /// Major version. It cannot be changed. Default: 17.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<PostgresVersion>,

    /// Size of the volume. It can grow if the storage class allows it. Default: 1Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("256Mi", "64Ti")))]
    pub storage: Option<Quantity>,

    /// Storage class of new volumes. An existing volume keeps its class. Default: that of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub storage_class_name: Option<String>,

    /// CPU and memory of the database. The sizes of its buffers follow from the memory limit.
    /// Default: no requests and limits, and buffers for 512Mi memory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
}

impl Postgres {
    pub const DEFAULT_STORAGE: &str = "1Gi";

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
    /// `username`, `password` and `uri`.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub secret_name: String,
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
    }
}

/// Values in use, including the defaults and the values that cannot be changed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EffectiveDatabase {
    /// Container image of the database.
    pub image: String,
    /// Major version of PostgreSQL.
    pub version: PostgresVersion,
    /// Size of the volume.
    pub storage: Quantity,
    /// Storage class of the volumes, if the spec names one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_class_name: Option<String>,
    /// Whether data and credentials stay when this object is deleted.
    pub deletion: DeletionPolicy,
}
