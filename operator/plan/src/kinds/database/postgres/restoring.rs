//! How a database executes a Restore that has been accepted.
//!
//! The status records each step before a pass acts on it:
//!
//! 1. `Stopping`: all nodes but one stop. So none of them takes over when that one stops.
//! 2. `Replacing`: the last node stops, and a Job replaces its data. A failure changes nothing.
//! 3. `Starting`: Patroni's ConfigMaps are created again, and that node starts alone.
//! 4. `Ended`: the other nodes start, and copy the new data.

use k8s_openapi::api::batch::v1::Job;
use orlop_contract::{
    backup::StoreProblem,
    postgres::{DISCARD_PATH, Origin, RestoreConfig, Role},
};
use orlop_crds::{
    Restore,
    database_tier::{CatchUp, OldData, RestoreRecord, RestoreStep},
};
use serde_json::json;

use super::{Names, catch_up, first_node::FirstNode, pass::Pass, runner, status::View};
use crate::{
    Action, Kind, Object, ObjectName,
    kinds::database::{
        agent,
        backup::restores::{self, ATTEMPTS, ROLE, find, key, old_data_of},
        keys::Keys,
    },
    kube::{labels, pod_status},
    program::job,
    protocols::agents::{AgentTask, AgentsReading},
    tier::Volumes,
};

/// The record after this pass, and the wait of an undo that has not begun.
pub(super) fn advance(view: &View<'_>) -> (Option<RestoreRecord>, Option<CatchUp>) {
    let (pass, last) = (view.pass, &view.pass.postgres.recorded.restore);
    if let Some(running) = view.stage.record() {
        return (Some(step(view, running)), None);
    }
    let Some((restore, mut record)) = restores::next(last.as_ref(), pass.observed) else {
        let last = last
            .clone()
            .map(|record| without_false_failure(view, record));
        return (last, None);
    };
    record.node = pass.node_of_undo(restore).unwrap_or(view.last_primary());
    let wait = catch_up::progress(view, &record);
    let may_begin = wait
        .as_ref()
        .is_none_or(|wait| catch_up::gives_up(view, record.node, wait));
    match has_run(view, &record.name) {
        Some(true) => {
            record.step = RestoreStep::Ended;
            record.result = Some(restores::HAS_RUN.to_owned());
            (Some(record), None)
        }
        Some(false) if may_begin && !awaits_node_with_old_data(view, restore) => {
            (Some(record), None)
        }
        Some(false) | None => (last.clone(), wait),
    }
}

/// A Restore that was deleted counts as failed. But its Job may have exchanged the data a moment before, and have been
/// deleted before it could say so. The data then shows that it comes from this Restore.
fn without_false_failure(view: &View<'_>, mut record: RestoreRecord) -> RestoreRecord {
    if record.failure.is_some() && has_run(view, &record.name) == Some(true) {
        let result = "the Restore did not end, but the data comes from it";
        (record.failure, record.result) = (None, Some(result.to_owned()));
    }
    record
}

/// Whether an undo waits until the status names the node with its old data, as after the loss of all records.
/// It goes on and fails when all nodes run, and none has that data.
fn awaits_node_with_old_data(view: &View<'_>, restore: &Restore) -> bool {
    let Some(name) = old_data_of(restore) else {
        return false;
    };
    let lacks_it = |node| {
        let state = view.reading.and_then(|reading| reading.nodes.get(&node));
        state.is_some_and(|state| state.role != Role::Down && !state.old_data.contains(name))
    };
    view.pass.node_of_undo(restore).is_none() && !view.pass.wanted().all(lacks_it)
}

/// The next record of a Restore that runs.
fn step(view: &View<'_>, record: &RestoreRecord) -> RestoreRecord {
    let (pass, mut next) = (view.pass, record.clone());
    let job = pass.observed.job(&pass.names().restore(&record.uid));
    match (
        record.step,
        job.and_then(|job| restores::outcome(job, pass.observed)),
    ) {
        (RestoreStep::Replacing, Some(Ok(result))) => {
            (next.step, next.result) = (RestoreStep::Starting, result);
        }
        (RestoreStep::Replacing, Some(Err(failure))) => {
            (next.step, next.failure) = (RestoreStep::Ended, Some(failure));
        }
        (RestoreStep::Stopping | RestoreStep::Replacing, _)
            if find(record, pass.observed).is_none() =>
        {
            let failure = restores::DELETED.to_owned();
            (next.step, next.failure) = (RestoreStep::Ended, Some(failure));
        }
        // The last node serves its clients during this wait.
        (RestoreStep::Stopping, _) if awaits_own_store(view, record) => (),
        (RestoreStep::Stopping, _) if pass.with_pods().all(|node| node == record.node) => {
            next.step = RestoreStep::Replacing;
        }
        (RestoreStep::Starting, _) if pass.is_ready(record.node) => next.step = RestoreStep::Ended,
        _ => (),
    }
    next
}

/// Whether the data comes from this Restore, which the data itself records. `None` until a ready primary has
/// answered. A primary that cannot answer must not block a restore, and the Job asks its volume again.
///
/// It is also `None` while a database that was applied again compares its volumes. The Job would otherwise get the volume
/// of node 0, which may be far behind, and that node would lead afterwards.
fn has_run(view: &View<'_>, restore: &str) -> Option<bool> {
    let (pass, primary) = (view.pass, view.last_primary());
    if pass.postgres.recorded.primary.is_none() && matches!(view.first, FirstNode::Undecided(_)) {
        return None;
    }
    if !pass.is_ready(primary) || runner::agent_image(pass).is_none() {
        return Some(false);
    }
    let state = view.reading?.nodes.get(&primary)?;
    Some(state.restores.contains(&key(pass.tier, restore)))
}

/// The Job that must stay: while it runs, and for its log after a failure.
pub(super) fn kept_job(pass: Pass<'_>) -> Option<ObjectName> {
    let record = pass.postgres.recorded.restore.as_ref()?;
    let has_failed = record.failure.is_some() && find(record, pass.observed).is_some();
    let name = ObjectName::new(Kind::Job, &pass.names().restore(&record.uid));
    (record.step == RestoreStep::Replacing || has_failed).then_some(name)
}

/// The claim to read, because a new database has none yet.
pub(super) fn claim(pass: Pass<'_>) -> Option<ObjectName> {
    let record = pass.postgres.recorded.restore.as_ref()?;
    let claim = Volumes::claim_of(&pass.names().pod(record.node));
    (record.step == RestoreStep::Replacing).then_some(claim)
}

/// The claims of removed standbys that have old data.
pub(super) fn removed_claims(
    database: &str,
    standbys: u8,
    old_data: &[OldData],
) -> Vec<ObjectName> {
    let removed = old_data.iter().filter(|data| data.node > standbys);
    removed
        .map(|data| Volumes::claim_of(&Names(database).pod(data.node)))
        .collect()
}

/// The Job and its claim, when it is time to create them. Neither is changed afterwards.
pub(super) fn objects(view: &View<'_>, image: &str) -> Vec<Object> {
    let pass = view.pass;
    let (tier, postgres, names) = (pass.tier, pass.postgres, pass.names());
    let (Some(record), Some(claim)) = (&postgres.recorded.restore, claim(pass)) else {
        return Vec::new();
    };
    let name = names.restore(&record.uid);
    let is_due = pass.with_pods().next().is_none()
        && pass.observed.job(&name).is_none()
        && !awaits_own_store(view, record);
    let restore = find(record, pass.observed).filter(|_| is_due);
    let Some((origin, keys)) = restore.and_then(|restore| origin(view, restore)) else {
        return Vec::new();
    };
    let config = RestoreConfig {
        name: record.name.clone(),
        key: key(pass.tier, &record.name),
        origin,
    };
    let pod = agent::base(image, &postgres.pods, postgres.resources.as_ref());
    let pod = agent::run(pod, "restore", &json!(config), &keys);
    let mut template = pod.pod(tier, agent::volume(Some(claim.name.clone())));
    agent::add_label(&mut template, labels::ROLE, ROLE);
    let job = Job {
        metadata: tier.metadata(name),
        spec: Some(job::unlimited(template, ATTEMPTS)),
        status: None,
    };
    let storage = postgres
        .volumes
        .template(&names.node(record.node), pass.observed);
    let mut new = storage.claim(tier, &claim.name);
    new.metadata.namespace = Some(tier.namespace.clone());
    let new = pass.observed.claim(&claim.name).is_none().then_some(new);
    new.map(Object::from)
        .into_iter()
        .chain([job.into()])
        .collect()
}

/// Where the Job gets the data, and the Secret that admits it there.
fn origin(view: &View<'_>, restore: &Restore) -> Option<(Origin, String)> {
    let pass = view.pass;
    if let Some(name) = old_data_of(restore) {
        return Some((Origin::OldData(name.clone()), pass.names().keys()));
    }
    let mut route = restore.status.as_ref()?.route.clone()?;
    let last = &mut route.recovery.last_timeline;
    *last = own_timeline(view).unwrap_or(0).max(*last);
    let origin = Origin::Store(pass.host(&route.server), route.recovery);
    Some((origin, route.secret_name))
}

/// The highest timeline in the database's own store. `None` while that store cannot be read.
fn own_timeline(view: &View<'_>) -> Option<u32> {
    let store = view.reading?.store.as_ref()?;
    let is_unreadable = store
        .problem
        .as_ref()
        .is_some_and(StoreProblem::is_unreadable);
    (store.is_read && !is_unreadable).then_some(store.last_timeline)
}

/// Whether data from another store waits until the database's own store has been read.
///
/// The restored data will write its log there. With the number of a timeline that the store already has, the two logs
/// would collide. The volume does not know that number if it is new, for example after the loss of the old one.
pub(super) fn awaits_own_store(view: &View<'_>, record: &RestoreRecord) -> bool {
    let pass = view.pass;
    let route = || find(record, pass.observed)?.status.as_ref()?.route.as_ref();
    pass.backups().is_some()
        && own_timeline(view).is_none()
        && route().is_some_and(|route| route.server != pass.names().backup())
}

/// The replaced data on all volumes. A node that does not run still has what was recorded, and a removed one
/// has it until its claim is deleted.
pub(super) fn old_data(
    pass: Pass<'_>,
    record: Option<&RestoreRecord>,
    reading: Option<&AgentsReading>,
) -> Vec<OldData> {
    let recorded = &pass.postgres.recorded;
    let states = reading.iter().flat_map(|reading| &reading.nodes);
    let running = states.clone().filter(|(_, state)| state.role != Role::Down);
    let is_silent = |data: &&OldData| running.clone().all(|(node, _)| *node != data.node);
    let has_volume = |data: &&OldData| {
        let claim = pass.names().claim(data.node);
        data.node <= pass.postgres.standbys || pass.observed.claim(&claim).is_some()
    };
    let kept = recorded.old_data.iter().filter(is_silent);
    let mut all: Vec<_> = kept.filter(has_volume).cloned().collect();
    for (node, state) in states {
        all.extend(state.old_data.iter().map(|restore| OldData {
            restore: restore.clone(),
            node: *node,
            ..OldData::default()
        }));
    }
    // Known before the node answers, so that a database that does not start can get its data back.
    let replaced =
        record.filter(|it| it.step == RestoreStep::Starting && recorded.primary.is_some());
    all.extend(replaced.map(|record| OldData {
        restore: record.name.clone(),
        node: record.node,
        ..OldData::default()
    }));
    all.sort();
    all.dedup();
    all
}

/// Commands that delete the data that confirmed Restores have replaced.
pub(super) fn discards(pass: Pass<'_>, reading: &AgentsReading) -> Vec<Action> {
    let is_confirmed = |name: &&String| restores::is_confirmed(name, pass.observed);
    let task = |(node, name): (&u8, &String)| {
        Some(Action::Agent(Box::new(AgentTask {
            host: pod_status::address(pass.pod(*node)?)?.to_string(),
            password: Keys::agent_password(&pass.names().keys(), pass.observed)?,
            path: DISCARD_PATH,
            argument: name.clone(),
        })))
    };
    let nodes = reading.nodes.iter();
    let first = nodes.filter_map(|(node, it)| Some((node, it.old_data.iter().find(is_confirmed)?)));
    first.filter_map(task).collect()
}
