//! Restore: replaces the data of a database or of a shared volume by an earlier state, once.

use kube::CustomResource;
use orlop_contract::backup::Recovery;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{database_tier::Store, rules};

/// The database or the volume, the origin of its new data, and the state to reach. Only `confirmed` can be changed.
#[derive(CustomResource, Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[kube(
    group = "orlop.dev",
    version = "v1alpha1",
    kind = "Restore",
    plural = "restores",
    namespaced,
    status = "RestoreStatus",
    category = "orlop",
    derive = "PartialEq",
    doc = "Replaces the data of a database or of a shared volume by an earlier state. It runs once for each name, also if the object is created again.",
    validation = kube::core::Rule::new(rules::SHORT_NAME).message(rules::SHORT_NAME_MESSAGE),
    printcolumn(name = "Database", type_ = "string", json_path = ".spec.database"),
    printcolumn(name = "Volume", type_ = "string", json_path = ".spec.volume")
)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    {"rule": "has(self.database) != has(self.volume)", "message": "exactly one of `database`, `volume` must be set"},
    rules::immutable("volume", "''", "Restore"),
    {
        "rule": "has(self.volume) ? !(has(self.from) && has(self.from.database)) && !(has(self.to) && has(self.to.point)) : !(has(self.from) && has(self.from.volume))",
        "message": "`from.database` and `to.point` must only be set with `database`, and `from.volume` only with `volume`"
    },
    {
        "rule": "(!has(self.database) || !has(oldSelf.database) || self.database == oldSelf.database) && has(self.from) == has(oldSelf.from) && (!has(self.from) || self.from == oldSelf.from) && has(self.to) == has(oldSelf.to) && (!has(self.to) || self.to == oldSelf.to)",
        "message": "`database`, `from` and `to` cannot be changed, because a Restore runs once; create another Restore"
    },
    {
        "rule": "!has(self.from) || !has(self.from.oldData) || !(has(self.to) || has(self.from.database) || has(self.from.volume) || has(self.from.store))",
        "message": "`to`, `from.database`, `from.volume` and `from.store` must not be set with `from.oldData`"
    }
]))]
pub struct RestoreSpec {
    /// Name of the DatabaseTier whose data is replaced. It serves no clients meanwhile. A new
    /// DatabaseTier waits for its Restore, and so starts with the restored data.
    /// Exactly one of `database` and `volume` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub database: Option<String>,

    /// The shared volume whose files are replaced, as `<application>.<volume>`. Its programs keep
    /// running, and those of a new application wait for the Restore.
    /// Exactly one of `database` and `volume` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 3, max = 51), regex(pattern = rules::SHARED_VOLUME))]
    pub volume: Option<String>,

    /// Origin of the data. Default: the backups of `database` or `volume`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<RestoreOrigin>,

    /// State to reach. Default: the newest one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<RestoreTarget>,

    /// Whether the replaced data is deleted. Until then it stays on the volume, and another Restore
    /// can bring it back. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub confirmed: bool,
}

impl RestoreSpec {
    /// Name of the database or of the volume. Only that of a volume has a dot.
    #[must_use]
    pub fn subject(&self) -> &str {
        self.database
            .as_deref()
            .or(self.volume.as_deref())
            .unwrap_or_default()
    }
}

/// Origin of the restored data.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RestoreOrigin {
    /// Name of the DatabaseTier that made the backups. With `store`, it does not have to exist.
    /// Default: the database of the Backup in `to.backup`, or else `database`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub database: Option<String>,

    /// The shared volume whose backups are read. With `store`, it does not have to exist. Default: the
    /// volume of the Backup in `to.backup`, or else `volume`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 3, max = 51), regex(pattern = rules::SHARED_VOLUME))]
    pub volume: Option<String>,

    /// Store with the backups, as that database or volume declared it. It is only read. Default: the store
    /// of the Backup in `to.backup`, or else its present store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub store: Option<Store>,

    /// Name of an earlier Restore that is not confirmed. The data that it replaced comes back.
    /// Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub old_data: Option<String>,
}

/// State to reach: exactly one of `time`, `backup` and `point`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.time), has(self.backup), has(self.point)].filter(x, x).size() == 1",
    "message": "exactly one of `time`, `backup`, `point` must be set"
}]))]
pub struct RestoreTarget {
    /// Time with its offset, for example `2026-03-01T14:30:00+01:00`. The result has all transactions
    /// that were committed until then, or for a volume the files of the last backup until then.
    /// Exactly one of `time`, `backup` and `point` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64))]
    pub time: Option<String>,

    /// Name of a Backup, or label of a backup in the store. Exactly one of `time`, `backup` and
    /// `point` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::HEADER_WORD))]
    pub backup: Option<String>,

    /// Name that a client of PostgreSQL gave to `pg_create_restore_point`. The newest point of this name is used.
    /// Exactly one of `time`, `backup` and `point` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63))]
    pub point: Option<String>,
}

crate::status! {
    /// Progress and result of the restore.
    pub struct RestoreStatus {
        /// Absent while the target is checked. `Accepted`: it can be reached. The other
        /// phases are final.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub phase: Option<RestorePhase>,
        /// The way to the target, once it is accepted.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub route: Option<RestoreRoute>,
        /// What has happened, in a final phase.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub result: Option<String>,
        /// For a volume: the label of the backup that was found for the target.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub backup: Option<String>,
        /// For a volume: the user to which the files belong, if the first Job ran as another one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub user: Option<i64>,
        /// For a volume: whether it has no replaced files of this Restore any more.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub discarded: bool,
    }
}

/// Phase of a Restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum RestorePhase {
    Accepted,
    Succeeded,
    Refused,
    Failed,
}

impl RestorePhase {
    /// Whether a Restore with this phase has not ended. It has no phase while its target is checked.
    pub const fn is_open(phase: Option<Self>) -> bool {
        matches!(phase, None | Some(Self::Accepted))
    }
}

/// Where the data comes from.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RestoreRoute {
    /// Name of the Service of the backup server.
    pub server: String,
    /// Name of the Secret with which that server admits the restore.
    pub secret_name: String,
    /// The backup, and how far the log is replayed after it.
    pub recovery: Recovery,
    /// The store, which the Job of a MongoDB reads itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub store: Option<Store>,
    /// Name of the DatabaseTier that has written that store.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub database: Option<String>,
}
