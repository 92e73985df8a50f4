//! Backups and restores, as far as both engines share them. This file has the objects that protect a
//! database: its backup server, that server's volume, and the drill.

pub(crate) mod flows;
pub(super) mod protection;
pub(super) mod restores;
pub(crate) mod server;
mod validate;

use std::collections::BTreeMap;

use k8s_openapi::api::{
    batch::v1::{CronJob, CronJobSpec, Job, JobTemplateSpec},
    core::v1::{PersistentVolumeClaim, PodTemplateSpec},
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use orlop_contract::backup::Protected;
use orlop_crds::{
    DatabaseTierStatus, Fix, Quantity, Reason, RootCause, pod::PodOptions, quantity::Amount,
};

use self::server::{Means, Server};
pub(super) use self::validate::{ValidatedBackups, validate};
use super::{
    agent::{self, Agent},
    keys::Keys,
};
use crate::{
    Kind, ObjectName, Observed,
    kube::{labels, metadata},
    program::job,
    tier::{Storage, Tier, Volumes, is_waiting},
};

/// Role of a drill's Job and pod.
pub(super) const DRILL: &str = "drill";
/// A restart of the backup server ends one attempt.
const DRILL_ATTEMPTS: i32 = 2;
/// Default size of the store in volumes of a node: two complete backups, and the log.
const STORE_FACTOR: u32 = 3;

#[derive(Clone, Copy)]
pub(super) struct Backups<'a> {
    pub(super) agent: Agent,
    pub(super) tier: &'a Tier,
    pub(super) declared: &'a ValidatedBackups,
    pub(super) pods: &'a PodOptions,
    /// The volumes of the nodes.
    pub(super) volumes: &'a Volumes,
    /// Number of the nodes with different data: 1, or the number of shards.
    pub(super) shards: u8,
    pub(super) recorded: &'a DatabaseTierStatus,
    pub(super) observed: &'a Observed,
}

impl<'a> Backups<'a> {
    pub(super) fn server(self) -> Server<'a> {
        Server {
            agent: self.agent,
            owner: self.tier,
            name: self.agent.server(&self.tier.name),
            store: &self.declared.store,
            database: &self.tier.name,
        }
    }

    /// What its server runs with. It reaches a PostgreSQL at `primary_host`, and a MongoDB at `members`.
    pub(super) fn means(
        self,
        image: &'a str,
        keys: &'a Keys,
        primary_host: String,
        members: Vec<String>,
    ) -> Means<'a> {
        let protected = Protected {
            database: format!("{}/{}", self.tier.namespace, self.tier.name),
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
    pub(super) fn claim_name(self) -> Option<ObjectName> {
        let name = ObjectName::new(Kind::PersistentVolumeClaim, &self.server().name);
        self.declared.store.s3.is_none().then_some(name)
    }

    /// It has no owner reference, so the backups outlive the database.
    pub(super) fn claim(self) -> Option<PersistentVolumeClaim> {
        let (name, volumes) = (self.claim_name()?.name, self.volumes);
        let declared = self.declared.store.volume.clone().unwrap_or_default();
        let default =
            Amount::parse(volumes.size().as_str())? * (STORE_FACTOR * u32::from(self.shards));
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
        own.or(self.volumes.class())
    }

    /// Gives the fix for a claim that waits with another class than the spec has by now.
    fn explain(self, cause: RootCause) -> RootCause {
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
    pub(super) fn drill(
        self,
        pod: impl FnOnce(Option<&str>) -> PodTemplateSpec,
    ) -> Option<CronJob> {
        let drill = self.declared.drill.as_ref()?;
        let mut template = pod(drill.query.as_deref());
        agent::add_label(&mut template, labels::ROLE, DRILL);
        Some(CronJob {
            metadata: self.tier.metadata(self.agent.drill(&self.tier.name)),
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
    pub(super) fn drills(self) -> impl Iterator<Item = &'a Job> {
        let jobs = self.observed.jobs();
        let jobs = jobs.filter(move |_| self.declared.drill.is_some());
        jobs.filter(|job| metadata::label(&job.metadata, labels::ROLE) == Some(DRILL))
    }
}
