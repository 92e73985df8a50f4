//! How a MongoDB executes a Restore that has been accepted.
//!
//! The status records each step before a pass acts on it:
//!
//! 1. `Stopping`: all nodes stop. If old data comes back, Jobs look for it on the volumes.
//! 2. `Moving`: a Job sets the data on each volume aside. If old data comes back, step 4 follows.
//! 3. `Replacing`: an empty database with the shards of the backup starts. It admits no clients, and a Job
//!    fills it. After a failure, the step `Returning` stops it and brings the data back.
//! 4. `Starting`: all nodes restart at once, and admit clients. Shards that the spec has more or fewer than
//!    the backup are then added or removed as usual.

use k8s_openapi::{
    api::{apps::v1::StatefulSet, batch::v1::Job, core::v1::Pod},
    apimachinery::pkg::apis::meta::v1::Time,
};
use orlop_contract::mongodb::{RestoreConfig, VolumeTask};
use orlop_crds::{
    Reason, Restore, RootCause,
    database_tier::{OldData, RestoreRecord, RestoreStep},
};
use serde_json::json;

use super::{
    Pass, ValidatedMongoDb, backups,
    files::{self, Tasks},
    first_record::first_record,
    keys_name, layout,
};
use crate::{
    Kind, Object, ObjectName, Observed,
    kinds::database::{
        agent::{self, Agent, LABEL_CHARS_MAX},
        backup::{
            restores::{self, ATTEMPTS, ROLE},
            server::Server,
        },
        lasting_records,
    },
    kube::{labels, metadata, pod_status, stable::whole_second},
    names,
    program::job,
};

/// What the recorded step allows.
#[derive(Clone, Copy)]
pub(super) enum Stage<'a> {
    Serving,
    /// A new database waits for its Restore, so that no client sees it empty.
    Held(&'a Restore),
    Restoring(&'a RestoreRecord),
}

impl<'a> Stage<'a> {
    pub(super) fn of(mongodb: &'a ValidatedMongoDb, observed: &'a Observed) -> Self {
        if let Some(record) = mongodb
            .recorded
            .restore
            .as_ref()
            .filter(|it| it.step != RestoreStep::Ended)
        {
            return Self::Restoring(record);
        }
        let keys = keys_name(&mongodb.nodes.tier.name);
        lasting_records::awaited_restore(&mongodb.nodes.tier, &keys, &mongodb.recorded, observed)
            .filter(|_| !nodes(observed).any(pod_status::is_ready))
            .map_or(Self::Serving, Self::Held)
    }

    pub(super) const fn step(self) -> Option<RestoreStep> {
        match self {
            Self::Restoring(record) => Some(record.step),
            Self::Serving | Self::Held(_) => None,
        }
    }

    /// Whether the nodes run as the spec declares them.
    pub(super) fn is_open(self) -> bool {
        matches!(self, Self::Serving) || self.step() == Some(RestoreStep::Starting)
    }
}

impl ValidatedMongoDb {
    /// The database that a Job fills in the step `Replacing`. `None` in every other step.
    pub(super) fn closed(&self, stage: Stage<'_>) -> Option<Self> {
        let Stage::Restoring(
            record @ RestoreRecord {
                step: RestoreStep::Replacing,
                ..
            },
        ) = stage
        else {
            return None;
        };
        let mut closed = Self {
            shards: record.shards,
            collections: Vec::new(),
            switchover: None,
            is_closed: true,
            ..self.clone()
        };
        // Its second shard need not wait for clients to leave the first one.
        closed.recorded.sharding.get_or_insert_default();
        Some(closed)
    }

    /// The claims that the step of a restore needs to know. `None` if it needs none.
    pub(super) fn claims_of_restore(&self, observed: &Observed) -> Option<Vec<String>> {
        let record = self.recorded.restore.as_ref()?;
        let mut claims = match record.step {
            RestoreStep::Stopping => {
                let existing = self
                    .shards
                    .map(|_| layout::existing_shards(&self.nodes, observed));
                let mut claims = files::claims(self, self.shards.max(record.shards).max(existing));
                claims.extend(
                    self.brought_back(record)
                        .iter()
                        .flat_map(|it| it.volumes.clone()),
                );
                claims
            }
            RestoreStep::Moving => record.volumes.clone(),
            RestoreStep::Returning => {
                [files::claims(self, record.shards), record.volumes.clone()].concat()
            }
            RestoreStep::Replacing | RestoreStep::Starting | RestoreStep::Ended => return None,
        };
        claims.sort();
        claims.dedup();
        Some(claims)
    }

    fn brought_back(&self, record: &RestoreRecord) -> Option<&OldData> {
        let uid = record.brings_back.as_ref()?;
        self.recorded
            .old_data
            .iter()
            .find(|it| it.uid.as_ref() == Some(uid))
    }
}

/// What restores add to one pass.
#[derive(Default)]
pub(super) struct Progress {
    /// The record and the old data after this pass.
    pub(super) record: Option<RestoreRecord>,
    pub(super) old_data: Vec<OldData>,
    /// Jobs to create, and Jobs that must stay.
    pub(super) objects: Vec<Object>,
    pub(super) keep: Vec<ObjectName>,
    /// Why a Job has failed or cannot start.
    pub(super) cause: Option<RootCause>,
}

/// `is_settled`: whether all nodes run with their newest template, and have answered since.
pub(super) fn advance(pass: &Pass<'_>, stage: Stage<'_>, is_settled: bool) -> Progress {
    let recorded = &pass.mongodb.recorded;
    let mut progress = Progress {
        old_data: recorded.old_data.clone(),
        ..Progress::default()
    };
    let record = if let Stage::Restoring(record) = stage {
        Some(progress.step(pass, record, is_settled))
    } else {
        progress.old_data.retain(|data| {
            let mut claims = data.volumes.iter();
            !claims.all(|claim| files::is_replaced(claim, data, pass.observed))
        });
        progress.discard(pass);
        first_record(pass, stage, &progress.old_data).or_else(|| recorded.restore.clone())
    };
    // The log of a failed Job stays as long as its Restore.
    let failed = record
        .iter()
        .filter(|it| it.failure.is_some() && restores::find(it, pass.observed).is_some());
    progress.keep.extend(failed.map(|it| job_name(pass, it)));
    Progress { record, ..progress }
}

/// Why the database serves no clients. `None` if no restore is the reason.
pub(super) fn cause(pass: &Pass<'_>, stage: Stage<'_>) -> Option<RootCause> {
    let record = match stage {
        Stage::Serving => return None,
        Stage::Held(restore) => return Some(restores::held(pass.tier(), restore)),
        Stage::Restoring(record) => record,
    };
    let step = match record.step {
        RestoreStep::Stopping => "the nodes stop",
        RestoreStep::Moving => "the present data is set aside",
        RestoreStep::Replacing => "the backup is loaded",
        RestoreStep::Returning => "it has failed, and the earlier data comes back",
        RestoreStep::Starting | RestoreStep::Ended => "the nodes start",
    };
    let detail = format!("the Restore '{}' runs: {step}", record.name);
    Some(pass.tier().cause(Reason::Restoring, detail))
}

impl Progress {
    /// Does the work of the recorded step, and returns the next record.
    fn step(&mut self, pass: &Pass<'_>, record: &RestoreRecord, is_settled: bool) -> RestoreRecord {
        let (observed, mut next) = (pass.observed, record.clone());
        let restore = restores::find(record, observed);
        let have_stopped =
            nodes(observed).next().is_none() && observed.stateful_sets().all(is_stopped);
        // A new database stays stopped after a failure, so that no client sees it empty.
        let after_failure = pass
            .mongodb
            .recorded
            .primary
            .as_ref()
            .map_or(RestoreStep::Ended, |_| RestoreStep::Starting);
        let mut fail =
            |step, failure: &str| (next.step, next.failure) = (step, Some(failure.to_owned()));
        match record.step {
            RestoreStep::Stopping if restore.is_none() => fail(after_failure, restores::DELETED),
            RestoreStep::Stopping if have_stopped => match self.volumes_to_move(pass, record) {
                Some(Ok(volumes)) => (next.step, next.volumes) = (RestoreStep::Moving, volumes),
                Some(Err(failure)) => fail(after_failure, &failure),
                None => (),
            },
            RestoreStep::Moving | RestoreStep::Returning
                if have_stopped && self.run(pass, &tasks(pass, record)) =>
            {
                next.step = match (record.step, &record.brings_back) {
                    (RestoreStep::Returning, _) => after_failure,
                    (_, Some(_)) => RestoreStep::Starting,
                    (_, None) => RestoreStep::Replacing,
                };
            }
            RestoreStep::Replacing => match self.fill(pass, record, is_settled) {
                Some(Ok(result)) => (next.step, next.result) = (RestoreStep::Starting, result),
                Some(Err(failure)) => fail(RestoreStep::Returning, &failure),
                None if restore.is_none() => fail(RestoreStep::Returning, restores::DELETED),
                None => (),
            },
            // Data that does not start must not keep the next Restore from replacing it.
            RestoreStep::Starting
                if is_settled && pass.admits_clients()
                    || restore.is_none()
                    || restores::accepted(observed).len() > 1 =>
            {
                next.step = RestoreStep::Ended;
            }
            _ => (),
        }
        let starts = next.step == RestoreStep::Starting && record.step != next.step;
        if starts {
            // Elections are rarer than seconds, so this is more than any earlier data has reached.
            next.term = Some(pass.now.as_second());
        }
        if starts && next.failure.is_none() {
            let of_members = files::of_members(pass.mongodb, observed);
            let mut outdated = record.volumes.clone();
            outdated.retain(|claim| !of_members.contains(claim));
            self.old_data.retain(|it| it.uid != record.brings_back);
            self.old_data
                .extend((!record.volumes.is_empty()).then(|| OldData {
                    restore: record.name.clone(),
                    volumes: record.volumes.clone(),
                    outdated,
                    uid: Some(record.uid.clone()),
                    set_aside_at: Some(Time(whole_second(pass.now))),
                    ..OldData::default()
                }));
        }
        next
    }

    /// The claims whose data is set aside, or why old data cannot come back. `None` while Jobs look for that data.
    ///
    /// The record of old data is no proof that it exists. For example, it may come from a copy of the Secret that was
    /// made before the data was deleted. The members would then start empty.
    fn volumes_to_move(
        &mut self,
        pass: &Pass<'_>,
        record: &RestoreRecord,
    ) -> Option<Result<Vec<String>, String>> {
        let (mongodb, observed) = (pass.mongodb, pass.observed);
        let mut volumes = mongodb.claims_of_restore(observed).unwrap_or_default();
        volumes.retain(|claim| files::is_usable(claim, observed));
        let Some((data, uid)) = mongodb
            .brought_back(record)
            .zip(record.brings_back.as_ref())
        else {
            return Some(Ok(volumes));
        };
        let searched = volumes.iter().filter(|claim| data.volumes.contains(claim));
        let tasks = Tasks {
            mongodb,
            list: searched
                .map(|claim| (claim.clone(), VolumeTask::Find(uid.clone())))
                .collect(),
            uid: &record.uid,
            observed,
        };
        self.run(pass, &tasks);
        Some(
            match files::lost_claim(data, mongodb, &tasks.succeeded()?) {
                Some(claim) => Err(format!(
                    "the claim {claim} was deleted, or no longer has its part of the old data; if that part is \
                     gone for good, confirm the Restore '{}', which removes the rest and its record",
                    data.restore
                )),
                None => Ok(volumes),
            },
        )
    }

    /// Starts the Job when the empty database is complete, and returns its outcome.
    fn fill(
        &mut self,
        pass: &Pass<'_>,
        record: &RestoreRecord,
        is_settled: bool,
    ) -> Option<Result<Option<String>, String>> {
        let name = job_name(pass, record);
        let Some(job) = pass.observed.job(&name.name) else {
            let shards = pass
                .reading
                .and_then(|it| it.cluster.as_ref())
                .map(|it| it.shards);
            let is_due = is_settled && pass.have_primaries() && shards == record.shards;
            self.objects.extend(
                job(pass, record, name.name)
                    .filter(|_| is_due)
                    .map(Object::from),
            );
            return None;
        };
        self.keep.push(name);
        self.cause = files::blocked(job, &pass.tier().component, pass.observed, pass.now);
        restores::outcome(job, pass.observed)
    }

    /// Deletes the old data of confirmed Restores. Removed members keep theirs, because no pod has their volumes.
    fn discard(&mut self, pass: &Pass<'_>) {
        let observed = pass.observed;
        let of_members = files::of_members(pass.mongodb, observed);
        for mut data in std::mem::take(&mut self.old_data) {
            let uid = data.uid.clone().unwrap_or_default();
            let list = data
                .volumes
                .iter()
                .filter(|claim| of_members.contains(claim))
                .map(|it| (it.clone(), VolumeTask::Discard(uid.clone())));
            let tasks = Tasks {
                mongodb: pass.mongodb,
                list: list.collect(),
                uid: &uid,
                observed,
            };
            if !(data.discarding && self.run(pass, &tasks)) {
                data.discarding |= restores::is_confirmed(&data.restore, observed);
                self.old_data.push(data);
            }
        }
    }

    /// Returns whether all tasks are done.
    fn run(&mut self, pass: &Pass<'_>, tasks: &Tasks<'_>) -> bool {
        self.objects.extend(tasks.missing());
        self.keep.extend(tasks.names());
        self.cause = self.cause.take().or_else(|| tasks.cause(pass.now));
        tasks.are_done()
    }
}

/// The tasks of the step `Moving` or `Returning`.
fn tasks<'a>(pass: &'a Pass<'_>, record: &'a RestoreRecord) -> Tasks<'a> {
    let task = |claim: String| {
        let task = match (record.step, record.volumes.contains(&claim)) {
            (RestoreStep::Returning, true) => VolumeTask::Return(record.uid.clone()),
            (RestoreStep::Returning, false) => VolumeTask::Clear,
            _ => VolumeTask::SetAside {
                restore: record.uid.clone(),
                bring_back: record.brings_back.clone(),
            },
        };
        (claim, task)
    };
    let claims = pass
        .mongodb
        .claims_of_restore(pass.observed)
        .into_iter()
        .flatten();
    Tasks {
        mongodb: pass.mongodb,
        list: claims
            .filter(|it| files::is_usable(it, pass.observed))
            .map(task)
            .collect(),
        uid: &record.uid,
        observed: pass.observed,
    }
}

/// The Job that fills the database. `None` without its Restore.
fn job(pass: &Pass<'_>, record: &RestoreRecord, name: String) -> Option<Job> {
    let route = restores::find(record, pass.observed)?
        .status
        .as_ref()?
        .route
        .as_ref()?;
    let server = Server {
        agent: Agent::MongoDb,
        owner: pass.tier(),
        name: route.server.clone(),
        store: route.store.as_ref()?,
        database: route.database.as_ref()?,
    };
    let config = RestoreConfig {
        store: server.config(None),
        members: layout::seeds(&pass.base),
        key: restores::key(pass.tier(), &record.name),
        recovery: route.recovery.clone(),
    };
    let mut template = backups::reader_pod(pass.mongodb, &server, "restore", &json!(config));
    agent::add_label(&mut template, labels::ROLE, ROLE);
    Some(Job {
        metadata: pass.tier().metadata(name),
        spec: Some(job::unlimited(template, ATTEMPTS)),
        status: None,
    })
}

fn job_name(pass: &Pass<'_>, record: &RestoreRecord) -> ObjectName {
    let suffix = format!("mongo-restore-{}", names::hash(&record.uid));
    ObjectName::new(
        Kind::Job,
        &names::at_most(&pass.tier().name, LABEL_CHARS_MAX, &suffix),
    )
}

/// The pods of members and routers.
pub(super) fn nodes(observed: &Observed) -> impl Iterator<Item = &Pod> {
    observed
        .pods
        .iter()
        .filter(|it| metadata::label(&it.metadata, labels::NODE_INDEX).is_some())
}

/// Whether its controller knows that it must create no pod.
fn is_stopped(set: &StatefulSet) -> bool {
    let seen = set.status.as_ref().and_then(|it| it.observed_generation);
    set.spec.as_ref().and_then(|it| it.replicas) == Some(0) && seen >= set.metadata.generation
}
