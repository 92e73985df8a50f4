//! Interface between the operator and `orlop-volume-agent`, which makes and restores the backups of a shared volume.

use serde::{Deserialize, Serialize};

use crate::backup::{StoreConfig, Target};

/// Variable with the configuration: a [`StoreConfig`] for the backup server and the drill, or a [`Task`].
pub const CONFIG: &str = "ORLOP_VOLUME";
/// Mount path of the shared volume. It is also the path of the files in each backup.
pub const FILES_DIR: &str = "/files";

/// What a Job does for a Restore.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Task {
    /// Name of the Restore.
    pub restore: String,
    pub work: Work,
    /// Whether the Job may end with [`Outcome::NeedsUser`].
    pub may_change_user: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Work {
    /// Finds out whether the store has a backup for the target. This Job does not get the files.
    Search(Box<StoreConfig>, Target),
    /// Replaces the files by those of a backup.
    Restore(Box<StoreConfig>, Target),
    /// Replaces them by those that the Restore of this name has replaced.
    Undo(String),
    /// Deletes the files that this Restore has replaced.
    Discard,
}

/// The termination message of a Job that has not failed, as JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// The label of the backup for a search, and otherwise a sentence for users.
    Done(String),
    /// A Restore of this name has run before. Its replaced files may still be there.
    HasRun { has_old_data: bool },
    /// Nothing has changed, for this reason.
    Refused(String),
    /// Nothing has changed. The files belong to this user, so another Job must run as it.
    NeedsUser(u32),
}
