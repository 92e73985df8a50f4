//! Volumes that belong to an application.

use std::collections::BTreeMap;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use crate::{
    RootCause,
    database_tier::{Backups, BackupsStatus},
    pod::{Claim, NodeLabelValue, Toleration},
    rules,
};

/// Files that several programs share, such as uploads.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SharedVolume {
    /// Name of the volume. Its PersistentVolumeClaim has the name `<application>.<name>`.
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub name: String,

    #[serde(flatten)]
    pub claim: Claim,

    /// Backups, which a Restore needs. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<VolumeBackups>,
}

impl SharedVolume {
    pub const BACKUP_SUFFIX: &str = "-files-backup";

    /// Name of its claim, by which a Backup and a Restore refer to it. No name of an application or a component
    /// has a dot, so no other claim of Orlop can have this name.
    #[must_use]
    pub fn claim_name(&self, application: &str) -> String {
        format!("{application}.{}", self.name)
    }

    /// Component in the labels of the pods that make its backups.
    #[must_use]
    pub fn backup_component(&self) -> String {
        self.name.clone() + Self::BACKUP_SUFFIX
    }
}

/// Backups of the files, made by restic. What is written after one is safe with the next one.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VolumeBackups {
    /// Numeric user that reads and restores the files. Private files of several users need 0, which is root.
    /// Default: 0 if a program of the volume has it, and otherwise the user to which the files belong.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 2_147_483_647))]
    pub run_as_user: Option<i64>,

    #[serde(flatten)]
    pub common: Backups,
}

/// State of a shared volume.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VolumeStatus {
    /// Name in `volumes`. A volume that is removed there stays in this list if it is lost, or had `backup` and still
    /// has its claim.
    pub name: String,
    /// UID of the claim, once it has had a volume. If that claim is missing, it counts as lost.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uid: Option<String>,
    /// Time at which an empty volume last replaced a lost one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_at: Option<Time>,
    /// Creation time of the Restore for which the claim was created. It is set until that Restore or a later one has
    /// succeeded, or all of them are deleted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub awaits_restore_since: Option<Time>,
    /// Content of the store. Absent without a backup.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup: Option<BackupsStatus>,
    /// Why its backups do not work, with the fix as data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub protection_cause: Option<RootCause>,
    /// User to which the files belong, as the backup server has found it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub user: Option<i64>,
    /// Restores whose replaced files are on the volume. Only a volume with `backup` reports them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub old_data: Vec<String>,
    /// Settings of its backup server, for the time after the volume has left the spec. Absent without `backup`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub server: Option<Box<VolumeServer>>,
    /// Present if the volume has left the spec and had `backup`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub removal: Option<VolumeRemoval>,
}

/// Settings of the backup server of a shared volume.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VolumeServer {
    /// The last entry in `volumes`, with the user that its programs have chosen, and without a drill.
    #[schemars(schema_with = "unchecked_object")]
    pub volume: SharedVolume,
    /// Tolerations of its programs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(schema_with = "unchecked_objects")]
    pub tolerations: Vec<Toleration>,
    /// Node selector of its programs.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub node_selector: BTreeMap<String, NodeLabelValue>,
}

/// A copy from the spec, which the API server has checked there.
fn unchecked_object(_: &mut SchemaGenerator) -> Schema {
    json_schema!({"type": "object", "x-kubernetes-preserve-unknown-fields": true})
}

fn unchecked_objects(generator: &mut SchemaGenerator) -> Schema {
    json_schema!({"type": "array", "items": unchecked_object(generator)})
}

/// Backups of a volume that has left the spec. Its server runs while one of these fields is set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VolumeRemoval {
    /// Components, jobs or pods that still mount the volume, for example after `orlop release undo`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub needed_by: Vec<String>,
    /// Identifier of a backup that is not complete yet. One is made at the removal, and one when `neededBy` ends.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub request: Option<String>,
}

impl VolumeRemoval {
    #[must_use]
    pub const fn has_server(&self) -> bool {
        !self.needed_by.is_empty() || self.request.is_some()
    }
}
