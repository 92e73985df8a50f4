//! Backup: one backup of a database, beside those of its schedule.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{database_tier::Store, rules};

/// The database to back up.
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
    doc = "One backup of a database. It stays when the database is deleted, and expires like the other backups in its store.",
    validation = kube::core::Rule::new(rules::SHORT_NAME).message(rules::SHORT_NAME_MESSAGE),
    printcolumn(name = "Database", type_ = "string", json_path = ".spec.database"),
    printcolumn(name = "Ended", type_ = "string", json_path = ".status.endedAt")
)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [rules::immutable("database", "''", "Backup")]))]
pub struct BackupSpec {
    /// Name of a DatabaseTier with `backup`. In an application it is `<application>-<component>`.
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub database: String,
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
        /// Size of the database in bytes.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub bytes: Option<i64>,
        /// The store with the backup. A Restore uses it when the database no longer exists.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub store: Option<Store>,
    }
}
