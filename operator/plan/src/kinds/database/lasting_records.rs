//! What a database knows about its restores outlives the deletion of its DatabaseTier.
//!
//! The status records the step of a restore, and the volumes that have replaced data. It is deleted with the
//! DatabaseTier, but the volumes stay. They may have half of a backup, or old data that an undo needs. So the Secret
//! with the keys of the nodes, which stays too, has a copy of both records.
//!
//! A new DatabaseTier that finds such copies first takes them into its status, and starts nothing in that pass. Then
//! it goes on from there. For example, it finishes the restore, or starts with the earlier data if the Restore is gone.
//!
//! The Secret also records that a new database waits for its first data. Its volumes cannot show that, because a failed
//! restore leaves empty ones. Any other database with volumes starts with them, and waits for no Restore.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Secret};
use orlop_crds::{
    DatabaseTierStatus, Fix, Reason, Restore, RootCause,
    database_tier::{RestoreRecord, RestoreStep},
};
use serde::de::DeserializeOwned;
use serde_json::json;

use super::backup::restores;
use crate::{
    ObjectName, Observed, Report, Writes,
    engine::soon,
    kube::{labels, metadata},
    tier::{self, Tier, Volumes},
};

/// Annotation with a copy of `status.restore`.
const RESTORE: &str = "orlop.dev/unfinished-restore";
/// Annotation with a copy of `status.oldData`.
const OLD_DATA: &str = "orlop.dev/old-data";
/// Annotation that is `true` while the database waits for its first data.
const IS_EMPTY: &str = "orlop.dev/awaits-first-restore";

/// The Secret of the keys with the copies. It is written before the Jobs and the nodes of the recorded step.
pub(super) fn add_to(
    mut keys: Secret,
    tier: &Tier,
    recorded: &DatabaseTierStatus,
    observed: &Observed,
) -> Secret {
    let restore = recorded.restore.as_ref();
    let restore = restore.filter(|record| is_unfinished(record, observed));
    let old_data = Some(&recorded.old_data).filter(|all| !all.is_empty());
    let secret = keys.metadata.name.clone().unwrap_or_default();
    let is_empty = awaited_restore(tier, &secret, recorded, observed).is_some();
    for (name, copy) in [
        (RESTORE, json!(restore)),
        (OLD_DATA, json!(old_data)),
        (IS_EMPTY, json!(is_empty.then_some(true))),
    ] {
        // Leaving a copy out would not remove it from a Secret that a backup tool has created again, because that tool
        // then owns it. The next DatabaseTier would repeat the step of a restore that has long ended. So it becomes `null`.
        let is_stored = stored(&secret, name, observed).is_some();
        if is_stored || !copy.is_null() {
            let annotations = keys.metadata.annotations.get_or_insert_default();
            annotations.insert(name.to_owned(), copy.to_string());
        }
    }
    keys
}

/// The Restore for which a new database waits. `None` if it has kept data, which it must serve although a
/// refused Restore from long ago names it, or one that has stayed in Git.
pub(super) fn awaited_restore<'a>(
    tier: &Tier,
    keys: &str,
    recorded: &DatabaseTierStatus,
    observed: &'a Observed,
) -> Option<&'a Restore> {
    let restore = restore_before_first_start(recorded, observed)?;
    // A claim without this label is one that a user has prepared for the new database. With another name in the label,
    // it belongs to another database: the first node of `db-pg1` has the same claim as node 1 of `db`.
    let is_kept = |claim: &PersistentVolumeClaim| {
        let was_used = metadata::label(&claim.metadata, labels::OWNER_NAME) == Some(&tier.name);
        was_used && tier::is_of_node(claim) && tier::may_have_data(claim)
    };
    // Earlier versions wrote no annotation. For their databases, only this record shows that the volumes are empty.
    let record = recorded.restore.as_ref();
    let has_failed = record.is_some_and(|record| record.failure.is_some());
    let is_empty = stored(keys, IS_EMPTY, observed) == Some("true")
        || has_failed
        || !observed.claims.iter().any(is_kept);
    is_empty.then_some(restore)
}

/// The claims that [`awaited_restore`] needs to know. `pods` are all that can have data, because any one of them may
/// have the only volume that is left.
pub(super) fn claims_to_read(
    pods: impl Iterator<Item = String>,
    recorded: &DatabaseTierStatus,
    observed: &Observed,
) -> Vec<ObjectName> {
    if restore_before_first_start(recorded, observed).is_none() {
        return Vec::new();
    }
    pods.map(|pod| Volumes::claim_of(&pod)).collect()
}

fn restore_before_first_start<'a>(
    recorded: &DatabaseTierStatus,
    observed: &'a Observed,
) -> Option<&'a Restore> {
    restores::awaited(observed).filter(|_| recorded.primary.is_none())
}

fn stored<'a>(keys: &str, annotation: &str, observed: &'a Observed) -> Option<&'a str> {
    metadata::annotation(&observed.secret(keys)?.metadata, annotation)
}

/// From the first change of the data until the Restore has read its result. Without a record, it would run again.
fn is_unfinished(record: &RestoreRecord, observed: &Observed) -> bool {
    match record.step {
        RestoreStep::Stopping => false,
        RestoreStep::Moving
        | RestoreStep::Replacing
        | RestoreStep::Returning
        | RestoreStep::Starting => true,
        RestoreStep::Ended => restores::awaits_result(record, observed),
    }
}

/// The pass in which a new database takes the copies from the Secret `keys`. `None` in every other pass.
pub(super) fn read_back(
    tier: &Tier,
    keys: &str,
    recorded: Option<&DatabaseTierStatus>,
    observed: &Observed,
    now: Timestamp,
) -> Option<Report<DatabaseTierStatus>> {
    let is_new = recorded.is_none_or(|status| status.effective.is_none() && !has_records(status));
    let secret = observed.secret(keys).filter(|_| is_new)?;
    if !are_volumes_kept(secret, observed) {
        return None;
    }
    let (status, cause) = match status_from(secret, tier) {
        Ok(status) if !has_records(&status) => return None,
        Ok(status) => {
            let detail = "the volumes have data from restores, whose records are read";
            (status, tier.cause(Reason::Starting, detail))
        }
        Err(cause) => (DatabaseTierStatus::default(), *cause),
    };
    Some(Report {
        wake_at: Some(soon(now)),
        ..Report::new(status, Some(cause.into()), Writes::default())
    })
}

fn has_records(status: &DatabaseTierStatus) -> bool {
    status.restore.is_some() || !status.old_data.is_empty()
}

/// With `deletion: Delete`, the Secret still has the deleted DatabaseTier as its owner, and is about to go with the
/// volumes. A user may also have deleted the claims, to start without data.
fn are_volumes_kept(keys: &Secret, observed: &Observed) -> bool {
    let mut owners = keys.metadata.owner_references.iter().flatten();
    owners.next().is_none() && observed.claims.iter().any(tier::is_of_node)
}

fn status_from(keys: &Secret, tier: &Tier) -> Result<DatabaseTierStatus, Box<RootCause>> {
    let of_restore = "the volumes may have only a part of a backup, so restore again afterwards";
    Ok(DatabaseTierStatus {
        restore: read(keys, RESTORE, of_restore, tier)?,
        old_data: read(keys, OLD_DATA, "an undo may not find its data", tier)?.unwrap_or_default(),
        ..DatabaseTierStatus::default()
    })
}

/// A damaged copy keeps the nodes stopped, until a user accepts the `risk` of going on without it.
fn read<T: DeserializeOwned>(
    keys: &Secret,
    annotation: &str,
    risk: &str,
    tier: &Tier,
) -> Result<Option<T>, Box<RootCause>> {
    let text = metadata::annotation(&keys.metadata, annotation);
    serde_json::from_str(text.unwrap_or("null")).map_err(|error| {
        let secret = keys.metadata.name.as_deref().unwrap_or_default();
        let detail = format!(
            "the record of a restore in the Secret '{secret}' is damaged at character {}",
            error.column()
        );
        let command = format!("kubectl annotate secret {secret} {annotation}-");
        let sentence = format!("start the nodes without it by `{command}`; {risk}");
        let cause = tier.cause(Reason::RestoreFailed, detail);
        Box::new(cause.with_fix(Fix::run([command], sentence)))
    })
}
