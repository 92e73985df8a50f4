//! Whether an accepted Restore of a MongoDB begins, waits, or ends at once. `restoring.rs` has its steps.

use orlop_crds::{
    CommonStatus as _,
    database_tier::{OldData, RestoreRecord, RestoreStep},
};

use super::{
    Pass,
    group::Group,
    restoring::{Stage, nodes},
};
use crate::{
    kinds::database::{agent::Agent, backup::restores},
    kube::pod_status,
    protocols::mongodb::Part,
};

/// The first record of the oldest accepted Restore.
pub(super) fn first_record(
    pass: &Pass<'_>,
    stage: Stage<'_>,
    old_data: &[OldData],
) -> Option<RestoreRecord> {
    let (restore, mut record) =
        restores::next(pass.mongodb.recorded.restore.as_ref(), pass.observed)?;
    let old_data = |name: &String| old_data.iter().find(|it| it.restore == *name);
    let route = restore.status.as_ref().and_then(|it| it.route.as_ref());
    // The database's own store has already said that this Restore has not run. Another store cannot know that.
    let is_in_doubt = matches!(stage, Stage::Serving)
        && route.is_some_and(|route| route.server != Agent::MongoDb.server(&pass.tier().name));
    let has_run = old_data(&record.name).is_some() || comes_from(pass, &record.name, is_in_doubt)?;
    record.shards = route.and_then(|it| it.recovery.shards);
    let earlier =
        restores::old_data_of(restore).map(|name| old_data(name).filter(|it| !it.discarding));
    record.brings_back = earlier.flatten().and_then(|it| it.uid.clone());
    if has_run {
        (record.step, record.result) = (RestoreStep::Ended, Some(restores::HAS_RUN.to_owned()));
    } else if earlier.is_some() && record.brings_back.is_none() {
        let failure = "the database no longer has a record of that old data";
        (record.step, record.failure) = (RestoreStep::Ended, Some(failure.to_owned()));
    }
    Some(record)
}

/// Whether the data comes from this Restore, which the data itself records. `None` while the answer is awaited.
///
/// If it `is_in_doubt`, the Restore waits for a primary. Without this wait, a Restore that has stayed in Git would replace
/// all later changes when it is applied again with its database. The wait ends if the members run and get no primary.
fn comes_from(pass: &Pass<'_>, restore: &str, is_in_doubt: bool) -> Option<bool> {
    let is_ready = nodes(pass.observed).any(pod_status::is_ready);
    let group = pass.set(Part::Shard(0)).and_then(|set| set.group);
    if let Some(leader) = group.filter(|_| is_ready).and_then(Group::leader) {
        return Some(
            leader
                .view
                .restores
                .contains(&restores::key(pass.tier(), restore)),
        );
    }
    let have_failed = pass.mongodb.recorded.is_stalled()
        && (is_ready || nodes(pass.observed).any(|pod| pod_status::last_end(pod).is_some()));
    let waits = (is_in_doubt && !have_failed) || (is_ready && group.is_none());
    (!waits).then_some(false)
}
