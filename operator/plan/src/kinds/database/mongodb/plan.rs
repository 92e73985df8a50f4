//! The plan for a MongoDB that Orlop runs.

use jiff::Timestamp;
use k8s_openapi::api::apps::v1::StatefulSet;
use orlop_crds::{DatabaseTierStatus, Reason, RootCause};
use serde_json::Value;

use super::{
    PASSWORD, Pass, ValidatedMongoDb, backups, binding, build,
    restoring::{self, Stage},
    sharding, status, steps,
};
use crate::{
    Kind, Object, ObjectName, Observed, Readiness, Report, Writes,
    engine::{present_reason, soon},
    kinds::database::{
        backup::{Backups, protection::Protection},
        lasting_records,
    },
    kube::labels,
    program::job,
    protocols::mongodb::Part,
    tier::{self, restarts},
};

/// The objects that a pass wants, and further ones that must not be deleted.
#[derive(Default)]
struct Desired {
    objects: Vec<Object>,
    keep: Vec<ObjectName>,
}

pub(in crate::kinds::database) fn plan(
    mongodb: &ValidatedMongoDb,
    observed: &Observed,
    now: Timestamp,
) -> Report<DatabaseTierStatus> {
    let (recorded, stage) = (Some(&mongodb.recorded), Stage::of(mongodb, observed));
    let reading = observed
        .snapshots
        .mongodb
        .as_ref()
        .and_then(|it| it.recent(now));
    // During a restore, the status and the binding still describe the declared database.
    let declared = &Pass::new(mongodb, reading.filter(|_| stage.is_open()), observed, now);
    let closed = mongodb.closed(stage);
    let closed = closed
        .as_ref()
        .map(|it| Pass::new(it, reading, observed, now));
    let running = closed.as_ref().or(stage.is_open().then_some(declared));
    let pass = running.unwrap_or(declared);

    let mut status = status::of(declared);
    let mut desired = before_nodes(declared, &mut status);
    let sets = stateful_sets(pass, running.is_some());
    let of_sets = Writes::new(sets.clone(), [], None::<&DatabaseTierStatus>, observed);
    let restarts = restarts::of(&of_sets, observed);
    let are_new = restarts.outdated.is_empty() && !sets.iter().any(|it| is_replacing(it, observed));
    let is_settled = are_new && pass.sets.iter().all(|set| pass.were_ready(set));
    let restore = restoring::advance(pass, stage, is_settled);
    desired.objects.extend(sets);
    desired.keep.extend(pass.add_budgets(&mut desired.objects));
    desired.objects.extend(restore.objects);
    desired.keep.extend(restore.keep);
    if !stage.is_open() {
        // The volumes of nodes that the backup lacks have old data, and may be deleted with their StatefulSets.
        let all = observed.children.iter().map(Object::name);
        desired.keep.extend(
            all.filter(|it| matches!(it.kind, Kind::StatefulSet | Kind::PodDisruptionBudget)),
        );
        // The claims that were read include those of the config servers, which have another size.
        if let Some((present, last)) = status
            .effective
            .as_mut()
            .zip(mongodb.recorded.effective.as_ref())
        {
            present.storage.clone_from(&last.storage);
        }
    }

    let steps = steps::of(pass, &restarts);
    let cluster = pass.reading.and_then(|it| it.cluster.as_ref());
    let todo = cluster.and_then(|it| sharding::todo(pass, it, is_settled));
    let (of_shards, command) = todo.map_or((None, None), |it| (Some(it.cause), it.command));
    let actions = pass.actions(&steps, command);
    let backups = mongodb.backups(observed);
    if let Some(backups) = backups {
        desired.add_backups(declared, backups, stage);
    }
    let mut writes = Writes::new(desired.objects, desired.keep, recorded, observed);
    // With a new certificate, a restarted node could not reach the others. A restore has no clients.
    let config = pass.keys.fingerprint(&Value::Null);
    if matches!(stage, Stage::Serving)
        && observed.stateful_sets().all(|set| has_config(set, &config))
    {
        restarts::delay_unless(&mut writes, |pod| pass.may_restart(pod, &steps), observed);
    }
    if stage.is_open() {
        writes
            .list
            .extend(pass.base.volumes.writes(pass.tier(), observed));
    }

    let of_nodes = running.and_then(|it| status::readiness(it, &steps, of_shards, !are_new));
    let readiness = readiness(of_nodes, restoring::cause(pass, stage), restore.cause);
    let store = observed
        .snapshots
        .agents
        .as_ref()
        .and_then(|it| it.recent(now));
    let condition =
        backups.and_then(|backups| Protection::new(backups, store, now).report(&mut status));
    (status.restore, status.old_data) = (restore.record, restore.old_data);
    // Failed probes and the Secrets of a store are not watched, and an answer becomes newer than the start
    // of a pod without a change.
    let is_at_rest = is_settled
        && present_reason(readiness.as_ref(), recorded) == Some(Reason::Available)
        && condition.as_ref().is_none_or(|it| it.status);
    Report {
        conditions: condition.into_iter().collect(),
        actions,
        wake_at: (!is_at_rest).then(|| soon(now)),
        ..Report::new(status, readiness, writes)
    }
}

/// The Secrets and the Service. It also sets the endpoint, which follows from the binding.
fn before_nodes(pass: &Pass<'_>, status: &mut DatabaseTierStatus) -> Desired {
    let tier = pass.tier();
    let entry = pass.set(
        status
            .sharding
            .as_ref()
            .map_or(Part::Shard(0), |_| Part::Routers),
    );
    let entries =
        entry.map(|it| binding::of_own(it, pass.credentials.get(PASSWORD), pass.keys.authority()));
    status.endpoint = entries
        .as_ref()
        .and_then(|it| binding::endpoint(it.get(binding::URI)?));
    let mut objects = vec![
        pass.credentials.auth(tier).into(),
        lasting_records::add_to(
            pass.keys.secret(tier),
            tier,
            &pass.mongodb.recorded,
            pass.observed,
        )
        .into(),
    ];
    objects.extend(entries.map(|it| tier::binding(tier, it).into()));
    objects.push(tier::headless(tier, None, &build::PORTS).into());
    Desired {
        objects,
        keep: Vec::new(),
    }
}

fn stateful_sets(pass: &Pass<'_>, are_running: bool) -> Vec<Object> {
    let mut sets = build::stateful_sets(
        &pass.sets,
        &pass.keys,
        pass.mongodb.is_closed,
        pass.observed,
    );
    if !are_running {
        // A database that waits for its Restore gets no volumes yet.
        sets.retain(|set| {
            set.metadata
                .name
                .as_ref()
                .is_some_and(|it| pass.observed.stateful_set(it).is_some())
        });
        for set in &mut sets {
            set.spec.get_or_insert_default().replicas = Some(0);
        }
    }
    sets.into_iter().map(Object::from).collect()
}

fn is_replacing(set: &Object, observed: &Observed) -> bool {
    observed
        .stateful_set(&set.name().name)
        .is_some_and(restarts::is_replacing)
}

impl Desired {
    fn add_backups(&mut self, pass: &Pass<'_>, backups: Backups<'_>, stage: Stage<'_>) {
        let is_restoring = !stage.is_open() && !matches!(stage, Stage::Held(_));
        self.objects.extend(backups::objects(
            pass.mongodb,
            backups,
            &pass.base.image,
            &pass.keys,
            is_restoring,
        ));
        self.keep.extend(backups.drills().map(job::name));
        // Last, because the API server may refuse a larger size for ever.
        self.objects.extend(backups.claim().map(Object::from));
    }
}

/// `of_restore`: why a restore keeps clients out. `of_job`: why one of its Jobs fails.
fn readiness(
    of_nodes: Option<Readiness>,
    of_restore: Option<RootCause>,
    of_job: Option<RootCause>,
) -> Option<Readiness> {
    let Some(of_restore) = of_restore else {
        // The Job deletes old data, which does not concern the clients.
        let remark = of_job.map(|it| format!("; old data is not deleted: {it}"));
        return of_nodes.map(|it| it.with_remark(&remark.unwrap_or_default()));
    };
    let of_nodes = of_nodes.and_then(Readiness::into_cause);
    let failure = of_nodes.filter(|it| !it.reason.is_transient());
    Some(of_job.or(failure).unwrap_or(of_restore).into())
}

fn has_config(set: &StatefulSet, config: &str) -> bool {
    let annotations = set
        .spec
        .as_ref()
        .and_then(|it| it.template.metadata.as_ref()?.annotations.as_ref());
    annotations
        .and_then(|all| all.get(labels::CONFIG))
        .is_some_and(|it| it == config)
}
