//! What a database records about the Restores that it executes.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use k8s_openapi::jiff::civil::DateTime;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Progress of a standby that catches up with the primary before an undo.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CatchUp {
    /// UID of the Restore that waits.
    pub uid: String,
    /// When the wait began, or when `copyPercent` last rose.
    pub progress_at: Time,
    /// The furthest that a copy of the data has come. Absent before the first copy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copy_percent: Option<u8>,
    /// Restarts that the primary and the standby had together at `progressAt`.
    pub restarts: i32,
}

/// Progress of a restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RestoreRecord {
    /// Name of the Restore.
    pub name: String,
    /// UID of the Restore.
    pub uid: String,
    /// `Stopping`: the nodes stop. `Moving`: Jobs set the data of a MongoDB aside. `Replacing`: a Job
    /// restores the data. `Returning`: after a failure, the data of a MongoDB comes back. `Starting`:
    /// the database starts again. `Ended`: it serves clients.
    pub step: RestoreStep,
    /// Number of the node of a PostgreSQL whose data is replaced.
    pub node: u8,
    /// Claims of the members of a MongoDB that had a volume when they stopped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<String>,
    /// Number of the shards in the backup of a MongoDB.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shards: Option<u8>,
    /// The old data of a MongoDB that comes back, by its `uid`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brings_back: Option<String>,
    /// Least number of the elections of a MongoDB after the restore. Drivers ignore a primary with a
    /// lower number than one that they have seen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term: Option<i64>,
    /// What the Job has restored.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result: Option<String>,
    /// Why the restore has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
}

/// Step of a restore.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum RestoreStep {
    Stopping,
    Moving,
    Replacing,
    Returning,
    Starting,
    Ended,
}

/// Data that a restore has replaced.
#[derive(
    Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "camelCase")]
pub struct OldData {
    /// Name of the Restore.
    pub restore: String,
    /// Number of the node of a PostgreSQL whose volume has the data.
    pub node: u8,
    /// Claims of the members of a MongoDB that have the data.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<String>,
    /// Those of the claims whose members had been removed before, so that their part of the data is outdated.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outdated: Vec<String>,
    /// UID of the Restore, which names the directory on these volumes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uid: Option<String>,
    /// Time at which a MongoDB has set it aside. A claim that was created later does not have it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set_aside_at: Option<Time>,
    /// Whether Jobs are deleting it from these volumes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub discarding: bool,
}

impl OldData {
    /// Whether a node of a PostgreSQL has moved this data aside, so that it belongs to no Restore. The node
    /// ends the name with the time, such as `20260131-120000`, or with `earlier`.
    #[must_use]
    pub fn is_set_aside(&self) -> bool {
        let is_time = |text: &str| DateTime::strptime("%Y%m%d-%H%M%S", text).is_ok();
        let end = self
            .restore
            .strip_prefix(orlop_contract::postgres::SET_ASIDE);
        end.is_some_and(|end| end == "earlier" || is_time(end))
    }
}
