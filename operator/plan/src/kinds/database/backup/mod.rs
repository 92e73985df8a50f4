//! Backups and restores, as far as both engines and shared volumes have them in common. This file has the objects that protect a
//! database: its backup server, that server's volume, and the drill.

pub(crate) mod flows;
pub(crate) mod protection;
pub(crate) mod restores;
pub(crate) mod server;
mod validate;

use std::collections::BTreeMap;

use k8s_openapi::api::{
    batch::v1::{CronJob, CronJobSpec, Job, JobTemplateSpec},
    core::v1::{PersistentVolumeClaim, PodTemplateSpec},
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{Condition, ObjectMeta};
use orlop_contract::backup::Protected;
use orlop_crds::{
    CommonStatus as _, ConditionType, DatabaseTierStatus, Fix, Quantity, Reason, RootCause,
    database_tier::BackupsStatus, pod::PodOptions, quantity::Amount,
};

use self::server::{Means, Server};
pub(crate) use self::validate::{ValidatedBackups, validate};
use super::{
    agent::{self, Agent},
    keys::Keys,
};
use crate::{
    Kind, ObjectName, Observed,
    kube::labels,
    program::job,
    tier::{Storage, Tier, is_waiting},
};

/// Role of a drill's Job and pod.
pub(crate) const DRILL: &str = "drill";
/// A restart of the backup server ends one attempt.
const DRILL_ATTEMPTS: i32 = 2;
/// Default size of the store in volumes of a node: two complete backups, and the log.
const STORE_FACTOR: u32 = 3;

#[derive(Clone, Copy)]
pub(crate) struct Backups<'a> {
    pub(crate) agent: Agent,
    pub(crate) tier: &'a Tier,
    pub(crate) declared: &'a ValidatedBackups,
    pub(crate) pods: &'a PodOptions,
    /// Name of the database, or of the claim of a shared volume.
    pub(crate) name: &'a str,
    /// Size and storage class of a volume with the data.
    pub(crate) storage: (&'a Quantity, Option<&'a String>),
    /// Number of the nodes with different data: 1, or the number of shards.
    pub(crate) shards: u8,
    pub(crate) recorded: Recorded<'a>,
    pub(crate) observed: &'a Observed,
}

/// What the status says about the backups.
#[derive(Clone, Copy)]
pub(crate) struct Recorded<'a> {
    pub(crate) backup: Option<&'a BackupsStatus>,
    pub(crate) cause: Option<&'a RootCause>,
    pub(crate) condition: Option<&'a Condition>,
}

impl<'a> From<&'a DatabaseTierStatus> for Recorded<'a> {
    fn from(status: &'a DatabaseTierStatus) -> Self {
        Self {
            backup: status.backup.as_ref(),
            cause: status.protection_cause.as_ref(),
            condition: status.condition(ConditionType::DataProtected),
        }
    }
}

/// Gives the fix for the pod of an agent that finds no node, although the claims of its `files` and of its `store` have
/// their volumes. For example, the store is left from an earlier volume in another zone. A bucket has no claim.
pub(crate) fn explain_zones(
    cause: RootCause,
    files: &str,
    store: Option<ObjectName>,
    observed: &Observed,
) -> RootCause {
    let is_bound = |name: &str| observed.claim(name).is_some_and(|claim| !is_waiting(claim));
    match store {
        Some(ObjectName { name: store, .. })
            if cause.reason == Reason::VolumePending && is_bound(files) && is_bound(&store) =>
        {
            cause.with_fix(Fix::outside(format!(
                "one node must reach both the files and their store: if the claim '{files}' has no files that you need, \
                 delete it and its pods while a Restore names the store in `from.volume`; if the claim '{store}' has no \
                 backups that you need, delete it and its pod, or use a bucket"
            )))
        }
        _ => cause,
    }
}

impl<'a> Backups<'a> {
    pub(crate) fn server(self) -> Server<'a> {
        Server {
            agent: self.agent,
            owner: self.tier,
            name: self.agent.server(self.name),
            store: &self.declared.store,
            database: self.name,
        }
    }

    /// What its server runs with. It reaches a PostgreSQL at `primary_host`, and a MongoDB at `members`.
    pub(crate) fn means(
        self,
        image: &'a str,
        keys: &'a Keys,
        primary_host: String,
        members: Vec<String>,
    ) -> Means<'a> {
        let protected = Protected {
            database: format!("{}/{}", self.tier.namespace, self.name),
            primary_host,
            members,
            schedule: self.declared.schedule.clone(),
            keep_days: self.declared.keep_days,
        };
        Means {
            image,
            pods: self.pods,
            resources: self.declared.resources.as_ref(),
            keys,
            member_keys: None,
            protects: Some(protected),
        }
    }

    /// Name of the claim, if the store is a volume.
    pub(crate) fn claim_name(self) -> Option<ObjectName> {
        let name = ObjectName::new(Kind::PersistentVolumeClaim, &self.server().name);
        self.declared.store.s3.is_none().then_some(name)
    }

    /// It has no owner reference, so the backups outlive the database.
    pub(crate) fn claim(self) -> Option<PersistentVolumeClaim> {
        let (name, (size, _)) = (self.claim_name()?.name, self.storage);
        let declared = self.declared.store.volume.clone().unwrap_or_default();
        let default = Amount::parse(size.as_str())? * (STORE_FACTOR * u32::from(self.shards));
        let wanted = Storage {
            size: declared
                .storage
                .unwrap_or_else(|| Quantity::new(default.text(true))),
            class: self.class().cloned(),
        };
        let storage = match self.observed.claim(&name) {
            Some(claim) => wanted.possible_for(claim)?,
            None => wanted,
        };
        let mut claim = storage.claim(self.tier, &name);
        claim.metadata = ObjectMeta {
            labels: Some(self.labels(server::ROLE)),
            owner_references: None,
            ..self.tier.metadata(name)
        };
        Some(claim)
    }

    /// The storage class of the store's volume. `None` for the default of the cluster.
    fn class(&self) -> Option<&String> {
        let declared = self.declared.store.volume.as_ref();
        let own = declared.and_then(|volume| volume.storage_class_name.as_ref());
        own.or(self.storage.1)
    }

    /// Gives the fix for a store in another zone than its files, and for a claim that waits with another class than the
    /// spec has by now.
    fn explain(self, cause: RootCause) -> RootCause {
        let cause = match self.agent {
            Agent::Volume => explain_zones(cause, self.name, self.claim_name(), self.observed),
            Agent::Postgres | Agent::MongoDb => cause,
        };
        let stale = self.claim_name().and_then(|ObjectName { name, .. }| {
            let claim = self
                .observed
                .claim(&name)
                .filter(|claim| is_waiting(claim))?;
            let class = claim.spec.as_ref()?.storage_class_name.as_ref()?;
            (Some(class) != self.class()).then_some((name, class))
        });
        let Some((name, class)) = stale.filter(|_| cause.reason == Reason::VolumePending) else {
            return cause;
        };
        let command = format!("kubectl delete pvc/{name} --wait=false");
        let sentence = format!(
            "the claim has no data yet, and its storage class '{class}' cannot change: to get the declared \
             or the default class, run `{command}`"
        );
        cause.with_fix(Fix::run([command], sentence))
    }

    fn labels(self, role: &str) -> BTreeMap<String, String> {
        let mut labels = self.tier.labels();
        labels.insert(labels::ROLE.to_owned(), role.to_owned());
        labels
    }

    /// The CronJob of the drill, if one is declared. `pod` makes its pod for the declared query.
    pub(crate) fn drill(
        self,
        pod: impl FnOnce(Option<&str>) -> PodTemplateSpec,
    ) -> Option<CronJob> {
        let drill = self.declared.drill.as_ref()?;
        let mut template = pod(drill.query.as_deref());
        agent::add_label(&mut template, labels::ROLE, DRILL);
        Some(CronJob {
            metadata: self.tier.metadata(self.agent.drill(self.name)),
            spec: CronJobSpec {
                schedule: drill.schedule.clone(),
                time_zone: Some("Etc/UTC".to_owned()),
                concurrency_policy: Some("Forbid".to_owned()),
                successful_jobs_history_limit: Some(1),
                failed_jobs_history_limit: Some(1),
                // A drill before the first backup could only fail.
                suspend: Some(self.recorded.backup.is_none()),
                job_template: JobTemplateSpec {
                    metadata: Some(ObjectMeta {
                        labels: Some(self.labels(DRILL)),
                        ..ObjectMeta::default()
                    }),
                    spec: Some(job::unlimited(template, DRILL_ATTEMPTS)),
                },
                starting_deadline_seconds: None,
            },
            status: None,
        })
    }

    /// The Jobs of the drill, which its CronJob deletes.
    pub(crate) fn drills(self) -> impl Iterator<Item = &'a Job> {
        let jobs = self.observed.jobs();
        let jobs = jobs.filter(move |_| self.declared.drill.is_some());
        jobs.filter(move |job| self.server().has_role(&job.metadata, DRILL))
    }
}
