//! What both engines need to know about the Restores that name their database.

use k8s_openapi::api::batch::v1::Job;
use orlop_contract::backup::restore_key;
use orlop_crds::{
    CommonStatus as _, Fix, Reason, Restore, RestoreStatus, RootCause,
    database_tier::{RestoreRecord, RestoreStep},
    restore::RestorePhase,
};

use crate::{Kind, ObjectName, Observed, diagnosis, program::job, tier::Tier};

/// Role of the pods of a restore's Jobs.
pub(crate) const ROLE: &str = crate::labels::RESTORE_ROLE;
/// Attempts of such a Job. A backup server that restarts ends one, and so does an election.
pub(crate) const ATTEMPTS: i32 = 3;
/// Result of a Restore whose name the data already has.
pub(crate) const HAS_RUN: &str = "a Restore of this name has run before";
/// Failure of a Restore that no longer exists.
pub(crate) const DELETED: &str = "the Restore was deleted";

pub(crate) fn phase(restore: &Restore) -> Option<RestorePhase> {
    restore.status.as_ref()?.phase
}

pub(crate) fn find<'a>(record: &RestoreRecord, observed: &'a Observed) -> Option<&'a Restore> {
    let mut restores = observed.restores.iter();
    restores.find(|restore| restore.metadata.uid.as_ref() == Some(&record.uid))
}

/// Whether the Restore of the record exists, and has not taken a result from it yet.
pub(crate) fn awaits_result(record: &RestoreRecord, observed: &Observed) -> bool {
    find(record, observed).and_then(phase) == Some(RestorePhase::Accepted)
}

pub(crate) fn key(tier: &Tier, restore: &str) -> String {
    restore_key(&tier.namespace, &tier.name, restore)
}

/// Name of the Restore whose old data this one brings back.
pub(crate) fn old_data_of(restore: &Restore) -> Option<&String> {
    restore.spec.from.as_ref()?.old_data.as_ref()
}

/// The Restore for which a new database waits, so that no client sees it empty.
///
/// It does not wait for an undo. That needs kept volumes, which are not empty, and a refused one must not keep them
/// from starting.
pub(crate) fn awaited(observed: &Observed) -> Option<&Restore> {
    observed.restores.iter().find(|restore| {
        phase(restore) != Some(RestorePhase::Succeeded) && old_data_of(restore).is_none()
    })
}

/// The accepted Restores, the oldest first.
pub(crate) fn accepted(observed: &Observed) -> Vec<&Restore> {
    let restores = observed.restores.iter();
    let mut all: Vec<_> = restores
        .filter(|it| phase(it) == Some(RestorePhase::Accepted))
        .collect();
    all.sort_by_key(|it| (&it.metadata.creation_timestamp, &it.metadata.name));
    all
}

/// The oldest accepted Restore with its first record. The Restore of the `last` record must have read its
/// result before that record is replaced.
pub(crate) fn next<'a>(
    last: Option<&RestoreRecord>,
    observed: &'a Observed,
) -> Option<(&'a Restore, RestoreRecord)> {
    let is_read = !last.is_some_and(|record| awaits_result(record, observed));
    let restore = *accepted(observed).first().filter(|_| is_read)?;
    let record = RestoreRecord {
        name: restore.metadata.name.clone()?,
        uid: restore.metadata.uid.clone()?,
        step: RestoreStep::Stopping,
        node: 0,
        volumes: Vec::new(),
        shards: None,
        brings_back: None,
        term: None,
        result: None,
        failure: None,
    };
    Some((restore, record))
}

/// What a Job that has ended says about its result or its failure.
pub(crate) fn outcome(job: &Job, observed: &Observed) -> Option<Result<Option<String>, String>> {
    let message = job::last_message(job, observed).map(|it| diagnosis::quoted(it.trim()));
    Some(match job::result(job, observed)? {
        Ok(()) => Ok(message),
        Err(clause) => Err(message.unwrap_or_else(|| format!("the Job {clause}"))),
    })
}

/// Whether the data that the Restore of this name has replaced may be deleted.
pub(crate) fn is_confirmed(name: &str, observed: &Observed) -> bool {
    observed.restores.iter().any(|restore| {
        let has_ended = phase(restore).is_some_and(|it| it != RestorePhase::Accepted);
        restore.spec.confirmed && has_ended && restore.metadata.name.as_deref() == Some(name)
    })
}

/// Why a new database does not start, or the programs of a new volume.
pub(crate) fn held(tier: &Tier, restore: &Restore) -> RootCause {
    let name = restore.metadata.name.as_deref().unwrap_or_default();
    let detail = if restore.spec.volume.is_some() {
        "the volume waits for the files of this Restore"
    } else {
        "the new database waits for this Restore"
    };
    let reason = match phase(restore) {
        Some(RestorePhase::Refused) => Reason::RestoreRefused,
        Some(RestorePhase::Failed) => Reason::RestoreFailed,
        _ => Reason::Restoring,
    };
    let own_cause = restore.status.as_ref().and_then(RestoreStatus::cause);
    let fix = match reason {
        Reason::Restoring if own_cause.is_none_or(|cause| cause.reason.is_transient()) => {
            reason.into()
        }
        _ => Fix::outside(
            "read its status; to start with a backup, create a Restore that works and then delete this one; to start \
             without one, only delete it",
        ),
    };
    RootCause::new(
        reason,
        &tier.component,
        &ObjectName::new(Kind::Restore, name),
        detail,
    )
    .with_fix(fix)
}
