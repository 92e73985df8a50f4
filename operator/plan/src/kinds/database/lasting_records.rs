//! What a database knows about its restores outlives the deletion of its DatabaseTier.
//!
//! The status records the step of a restore, and the volumes that have replaced data. It is deleted with the
//! DatabaseTier, but the volumes stay. They may have half of a backup, or old data that an undo needs. So the Secret
//! with the keys of the nodes, which stays too, has a copy of both records.
//!
//! A new DatabaseTier that finds such copies first takes them into its status, and starts nothing in that pass. Then
//! it goes on from there. For example, it finishes the restore, or starts with the earlier data if the Restore is gone.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;
use orlop_crds::{
    DatabaseTierStatus, Fix, Reason, RootCause,
    database_tier::{RestoreRecord, RestoreStep},
};
use serde::de::DeserializeOwned;
use serde_json::json;

use super::backup::restores;
use crate::{
    Observed, Report, Writes,
    engine::soon,
    kube::metadata,
    tier::{self, Tier},
};

/// Annotation with a copy of `status.restore`.
const RESTORE: &str = "orlop.dev/unfinished-restore";
/// Annotation with a copy of `status.oldData`.
const OLD_DATA: &str = "orlop.dev/old-data";

/// The Secret of the keys with the copies. It is written before the Jobs and the nodes of the recorded step.
pub(super) fn add_to(
    mut keys: Secret,
    recorded: &DatabaseTierStatus,
    observed: &Observed,
) -> Secret {
    let restore = recorded.restore.as_ref();
    let restore = restore.filter(|record| is_unfinished(record, observed));
    let copies = [
        restore.map(|record| (RESTORE, json!(record))),
        (!recorded.old_data.is_empty()).then(|| (OLD_DATA, json!(recorded.old_data))),
    ];
    for (name, copy) in copies.into_iter().flatten() {
        let annotations = keys.metadata.annotations.get_or_insert_default();
        annotations.insert(name.to_owned(), copy.to_string());
    }
    keys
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
    text.map(serde_json::from_str).transpose().map_err(|error| {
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
