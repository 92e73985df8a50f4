//! The Jobs that move or delete the files on the volumes of members, one Job for each volume.

use jiff::Timestamp;
use k8s_openapi::api::{batch::v1::Job, core::v1::PersistentVolumeClaim};
use orlop_contract::mongodb::{DATA_DIR, VolumeTask};
use orlop_crds::{Fix, Reason, RootCause, database_tier::OldData};
use serde_json::json;

use super::{NODES_MAX, ValidatedMongoDb, layout};
use crate::{
    Kind, Object, ObjectName, Observed,
    diagnosis::Cause,
    kinds::database::{
        agent::{self, Agent, LABEL_CHARS_MAX},
        backup::restores::{self, ATTEMPTS, ROLE},
    },
    kube::labels,
    names,
    program::job,
    protocols::mongodb::Part,
    tier::{Volumes, restarts, was_empty_after},
};

/// Tasks for some volumes, each with the name of its claim.
pub(super) struct Tasks<'a> {
    pub(super) mongodb: &'a ValidatedMongoDb,
    pub(super) list: Vec<(String, VolumeTask)>,
    /// UID of the Restore. It distinguishes these Jobs from equal ones of another Restore.
    pub(super) uid: &'a str,
    pub(super) observed: &'a Observed,
}

/// Names of the claims that a database with this number of shards can have.
pub(super) fn claims(mongodb: &ValidatedMongoDb, shards: Option<u8>) -> Vec<String> {
    claims_by_set(mongodb, shards).concat()
}

/// The same for each replica set, in the order of its members.
fn claims_by_set(mongodb: &ValidatedMongoDb, shards: Option<u8>) -> Vec<Vec<String>> {
    let claim = |part, index| {
        Volumes::claim_of(&layout::pod_name(&mongodb.nodes.tier.name, part, index)).name
    };
    let sets = layout::parts(shards)
        .into_iter()
        .filter(|part| *part != Part::Routers);
    sets.map(|part| (0..NODES_MAX).map(|index| claim(part, index)).collect())
        .collect()
}

/// A claim without which the old data cannot come back. `found` are the claims that have their part of it.
///
/// Each replica set needs one member that starts with its part, and the others copy it. The volume of a member that
/// was removed before the data was set aside does not count, because it lacks all later changes.
pub(super) fn lost_claim(
    data: &OldData,
    mongodb: &ValidatedMongoDb,
    found: &[&String],
) -> Option<String> {
    let is_current =
        |claim: &&String| data.volumes.contains(claim) && !data.outdated.contains(claim);
    // The old data has at most as many shards as volumes. A surplus shard has none of them, and is skipped.
    let shards = u8::try_from(data.volumes.len()).unwrap_or(u8::MAX);
    let sets = claims_by_set(mongodb, Some(shards));
    sets.iter().find_map(|claims| {
        let starting = claims.iter().take(mongodb.nodes.wanted.into());
        let is_lost = !starting
            .filter(is_current)
            .any(|claim| found.contains(&claim));
        claims.iter().find(is_current).filter(|_| is_lost).cloned()
    })
}

/// The claims of the present members, without those that removed members have left.
///
/// The StatefulSets of a replica set show its members. It has none just after its database was applied again, and
/// then its members are the declared ones.
pub(super) fn of_members(mongodb: &ValidatedMongoDb, observed: &Observed) -> Vec<String> {
    let sets = observed.stateful_sets();
    let existing: Vec<_> = sets
        .map(|set| Volumes::claim_of(&restarts::pod_name(set)).name)
        .collect();
    let declared = claims_by_set(mongodb, mongodb.shards)
        .into_iter()
        .filter(|claims| !claims.iter().any(|claim| existing.contains(claim)))
        .flat_map(|claims| claims.into_iter().take(mongodb.nodes.wanted.into()));
    declared.chain(existing.iter().cloned()).collect()
}

/// Whether an empty claim has taken the name of one with the old data.
pub(super) fn is_replaced(claim: &str, data: &OldData, observed: &Observed) -> bool {
    let known = observed.claim(claim).zip(data.set_aside_at.as_ref());
    known.is_some_and(|(claim, time)| was_empty_after(claim, time.0))
}

/// Whether a Job can mount the claim. So a user can give up a lost volume by deleting its claim.
pub(super) fn is_usable(claim: &str, observed: &Observed) -> bool {
    let is_bound = |it: &PersistentVolumeClaim| {
        it.status.as_ref().and_then(|it| it.phase.as_deref()) == Some("Bound")
    };
    observed
        .claim(claim)
        .is_some_and(|it| is_bound(it) && it.metadata.deletion_timestamp.is_none())
}

impl Tasks<'_> {
    pub(super) fn are_done(&self) -> bool {
        self.succeeded()
            .is_some_and(|claims| claims.len() == self.list.len())
    }

    /// The claims whose Jobs have succeeded. `None` until all Jobs have ended.
    pub(super) fn succeeded(&self) -> Option<Vec<&String>> {
        let mut claims = Vec::new();
        for entry @ (claim, _) in &self.list {
            let result = job::result(self.observed.job(&self.name(entry))?, self.observed)?;
            claims.extend(result.is_ok().then_some(claim));
        }
        Some(claims)
    }

    /// The Jobs that must stay.
    pub(super) fn names(&self) -> impl Iterator<Item = ObjectName> {
        self.list
            .iter()
            .map(|it| ObjectName::new(Kind::Job, &self.name(it)))
    }

    /// The Jobs that do not exist yet. A Job cannot be changed.
    pub(super) fn missing(&self) -> impl Iterator<Item = Object> {
        let missing = self
            .list
            .iter()
            .filter(|it| self.observed.job(&self.name(it)).is_none());
        missing.map(|it| self.job(it).into())
    }

    /// Why one of the Jobs has failed or cannot start.
    pub(super) fn cause(&self, now: Timestamp) -> Option<RootCause> {
        let component = &self.mongodb.nodes.tier.component;
        self.list.iter().find_map(|entry @ (_, task)| {
            let job = self.observed.job(&self.name(entry))?;
            let Some(outcome) = restores::outcome(job, self.observed) else {
                return blocked(job, component, self.observed, now);
            };
            let failure = outcome.err().filter(|_| !answers_by_failure(task))?;
            let message = format!("the files on a volume cannot be moved: {failure}");
            let fix = Fix::outside("correct the cause and delete the Job, which then runs again");
            let cause = Cause::new(Reason::RestoreFailed, message).at(component, &job::name(job));
            Some(cause.with_fix(fix))
        })
    }

    fn name(&self, task: &(String, VolumeTask)) -> String {
        let hash = names::hash(&json!([self.uid, task]).to_string());
        names::at_most(
            &self.mongodb.nodes.tier.name,
            LABEL_CHARS_MAX,
            &format!("mongo-files-{hash}"),
        )
    }

    fn job(&self, entry @ (claim, task): &(String, VolumeTask)) -> Job {
        let (nodes, resources) = (&self.mongodb.nodes, layout::helper_resources("16Mi"));
        let mut pod = agent::base(&self.mongodb.agent_image, &nodes.pods, Some(&resources));
        pod.data_path = DATA_DIR;
        if matches!(task, VolumeTask::Discard(_)) {
            pod.affinity = Some(agent::beside((labels::POD_NAME, Volumes::pod_of(claim))));
        }
        let pod = Agent::MongoDb.run(pod, "volume", &json!(task));
        let mut template = pod.pod(&nodes.tier, agent::volume(Some(claim.clone())));
        agent::add_label(&mut template, labels::ROLE, ROLE);
        let attempts = if answers_by_failure(task) {
            1
        } else {
            ATTEMPTS
        };
        Job {
            metadata: nodes.tier.metadata(self.name(entry)),
            spec: Some(job::unlimited(template, attempts)),
            status: None,
        }
    }
}

/// Whether a failure of the task is an answer. It is then neither reported nor repeated, since the database is stopped meanwhile.
const fn answers_by_failure(task: &VolumeTask) -> bool {
    matches!(task, VolumeTask::Find(_))
}

/// Why the pod of a Job cannot start without help.
pub(super) fn blocked(
    job: &Job,
    component: &str,
    observed: &Observed,
    now: Timestamp,
) -> Option<RootCause> {
    let cause = job::blocking_cause(job, observed, now).filter(|it| !it.reason.is_transient());
    cause.map(|it| it.at(component, &job::name(job)))
}
