//! Backup: one backup of a database or of a shared volume, beside those of its schedule.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{database_tier::Store, rules};

/// What to back up.
#[derive(CustomResource, Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[kube(
    group = "orlop.dev",
    version = "v1alpha1",
    kind = "Backup",
    plural = "backups",
    namespaced,
    status = "BackupStatus",
    category = "orlop",
    derive = "PartialEq",
    doc = "One backup of a database or of a shared volume. It stays when that is deleted, and expires like the other backups in its store.",
    validation = kube::core::Rule::new(rules::SHORT_NAME).message(rules::SHORT_NAME_MESSAGE),
    printcolumn(name = "Database", type_ = "string", json_path = ".spec.database"),
    printcolumn(name = "Volume", type_ = "string", json_path = ".spec.volume"),
    printcolumn(name = "Ended", type_ = "string", json_path = ".status.endedAt")
)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    {"rule": "has(self.database) != has(self.volume)", "message": "exactly one of `database`, `volume` must be set"},
    rules::immutable("database", "''", "Backup"),
    rules::immutable("volume", "''", "Backup")
]))]
pub struct BackupSpec {
    /// Name of a DatabaseTier with `backup`. In an application it is `<application>-<component>`.
    /// Exactly one of `database` and `volume` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub database: Option<String>,

    /// A shared volume with `backup`, as `<application>.<volume>`.
    /// Exactly one of `database` and `volume` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 3, max = 51), regex(pattern = rules::SHARED_VOLUME))]
    pub volume: Option<String>,
}

impl BackupSpec {
    /// Name of the database or of the volume. Only that of a volume has a dot.
    #[must_use]
    pub fn subject(&self) -> &str {
        self.database
            .as_deref()
            .or(self.volume.as_deref())
            .unwrap_or_default()
    }
}

crate::status! {
    /// Result of the backup.
    pub struct BackupStatus {
        /// Name of the backup in its store. Absent until it is complete.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub label: Option<String>,
        /// Time at which the backup ended. It has the state of this time.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub ended_at: Option<Time>,
        /// Size of the data in bytes.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub bytes: Option<i64>,
        /// The store with the backup. A Restore uses it when the database no longer exists.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub store: Option<Store>,
    }
}
