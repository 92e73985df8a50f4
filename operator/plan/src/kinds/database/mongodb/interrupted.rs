//! A restore that was interrupted because its DatabaseTier was deleted.
//!
//! The status records the step of a restore, and is deleted with the DatabaseTier. The volumes stay, and may have
//! half of a backup. So the Secret with the keys of the members, which stays too, has a copy of the record while
//! the data is incomplete. A DatabaseTier that finds such a copy starts no node, takes it into its status, and
//! goes on from there: it finishes the restore, or brings the earlier data back if the Restore is gone.

use k8s_openapi::api::core::v1::Secret;
use orlop_crds::database_tier::{RestoreRecord, RestoreStep};
use serde_json::json;

use super::{ValidatedMongoDb, keys_name};
use crate::{Observed, kube::metadata};

const ANNOTATION: &str = "orlop.dev/unfinished-restore";

/// The record that only the Secret still has.
pub(super) fn find(mongodb: &ValidatedMongoDb, observed: &Observed) -> Option<RestoreRecord> {
    let secret = observed.secret(&keys_name(&mongodb.nodes.tier.name))?;
    let copy = metadata::annotation(&secret.metadata, ANNOTATION)?;
    // A copy that was edited beyond recognition says as little as none.
    let record = serde_json::from_str(copy).ok();
    record.filter(|_| mongodb.recorded.restore.is_none())
}

/// The Secret with the copy that it needs. It is written before the Jobs and the nodes of the same step.
pub(super) fn with_copy(
    mut secret: Secret,
    mongodb: &ValidatedMongoDb,
    observed: &Observed,
) -> Secret {
    let record = mongodb.recorded.restore.clone();
    let is_incomplete = |record: &RestoreRecord| match record.step {
        RestoreStep::Moving | RestoreStep::Replacing | RestoreStep::Returning => true,
        RestoreStep::Stopping | RestoreStep::Starting | RestoreStep::Ended => false,
    };
    if let Some(record) = record
        .or_else(|| find(mongodb, observed))
        .filter(is_incomplete)
    {
        let annotations = secret.metadata.annotations.get_or_insert_default();
        annotations.insert(ANNOTATION.to_owned(), json!(record).to_string());
    }
    secret
}
