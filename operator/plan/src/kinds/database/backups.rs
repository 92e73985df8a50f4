//! The objects that protect a database: its backup server, that server's volume, and the drill.

use std::collections::BTreeMap;

use k8s_openapi::api::{
    batch::v1::{CronJob, CronJobSpec, Job, JobTemplateSpec},
    core::v1::PersistentVolumeClaim,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use orlop_contract::postgres::{DrillConfig, Protected};
use orlop_crds::{Quantity, database_tier::RestoreDrill, quantity::Amount};
use serde_json::json;

use super::{
    agent,
    keys::Keys,
    pass::Pass,
    server::{self, Means, Server},
    validate::ValidatedBackups,
};
use crate::{
    Kind, Object, ObjectName,
    kinds::tier::Storage,
    kube::{labels, metadata},
    program::job,
};

/// Role of a drill's Job and pod.
const DRILL: &str = "drill";
/// A restart of the backup server ends one attempt.
const DRILL_ATTEMPTS: i32 = 2;
/// Default size of the store in volumes of a node: two complete backups, and the log.
const STORE_FACTOR: u32 = 3;

#[derive(Clone, Copy)]
pub(super) struct Backups<'a> {
    pub(super) pass: Pass<'a>,
    pub(super) declared: &'a ValidatedBackups,
}

impl<'a> Backups<'a> {
    pub(super) fn of(pass: Pass<'a>) -> Option<Self> {
        let declared = pass.postgres.backup.as_ref()?;
        Some(Self { pass, declared })
    }

    pub(super) fn server(self) -> Server<'a> {
        Server {
            owner: self.pass.tier,
            name: self.pass.names().backup(),
            store: &self.declared.store,
            database: &self.pass.tier.name,
        }
    }

    pub(super) fn objects(self, image: &str, keys: &Keys) -> Vec<Object> {
        let (pass, tier) = (self.pass, self.pass.tier);
        let means = Means {
            image,
            pods: &pass.postgres.pods,
            resources: self.declared.resources.as_ref(),
            keys,
            protects: Some(Protected {
                database: format!("{}/{}", tier.namespace, tier.name),
                primary_host: pass.host(&tier.name),
                schedule: self.declared.schedule.clone(),
                keep_days: self.declared.keep_days,
            }),
        };
        let mut objects = Vec::from(self.server().objects(means, pass.observed));
        let drill = self.declared.drill.as_ref();
        objects.extend(drill.map(|drill| self.drill(drill, image, keys).into()));
        objects
    }

    /// Name of the claim, if the store is a volume.
    pub(super) fn claim_name(self) -> Option<ObjectName> {
        let name = ObjectName::new(Kind::PersistentVolumeClaim, &self.pass.names().backup());
        self.declared.store.s3.is_none().then_some(name)
    }

    /// It has no owner reference, so the backups outlive the database.
    pub(super) fn claim(self) -> Option<PersistentVolumeClaim> {
        let (name, volumes) = (self.claim_name()?.name, &self.pass.postgres.volumes);
        let declared = self.declared.store.volume.clone().unwrap_or_default();
        let default = Amount::parse(volumes.size().as_str())? * STORE_FACTOR;
        let wanted = Storage {
            size: declared
                .storage
                .unwrap_or_else(|| Quantity::new(default.text(true))),
            class: declared
                .storage_class_name
                .or_else(|| volumes.class().cloned()),
        };
        let storage = match self.pass.observed.claim(&name) {
            Some(claim) => wanted.possible_for(claim)?,
            None => wanted,
        };
        let mut claim = storage.claim(self.pass.tier, &name);
        claim.metadata = ObjectMeta {
            labels: Some(self.labels(server::ROLE)),
            owner_references: None,
            ..self.pass.tier.metadata(name)
        };
        Some(claim)
    }

    fn labels(self, role: &str) -> BTreeMap<String, String> {
        let mut labels = self.pass.tier.labels();
        labels.insert(labels::ROLE.to_owned(), role.to_owned());
        labels
    }

    fn drill(self, drill: &RestoreDrill, image: &str, keys: &Keys) -> CronJob {
        let (pass, postgres) = (self.pass, self.pass.postgres);
        let query = drill.query.as_deref();
        let config = DrillConfig {
            backup_host: pass.host(&pass.names().backup()),
            query: query.unwrap_or(RestoreDrill::DEFAULT_QUERY).to_owned(),
        };
        let pod = agent::base(image, &postgres.pods, postgres.resources.as_ref());
        let pod = agent::run(pod, DRILL, &json!(config), &keys.name);
        let mut template = pod.pod(pass.tier, agent::volume(None));
        agent::add_label(&mut template, labels::ROLE, DRILL);
        CronJob {
            metadata: pass.tier.metadata(pass.names().drill()),
            spec: CronJobSpec {
                schedule: drill.schedule.clone(),
                time_zone: Some("Etc/UTC".to_owned()),
                concurrency_policy: Some("Forbid".to_owned()),
                successful_jobs_history_limit: Some(1),
                failed_jobs_history_limit: Some(1),
                // A drill before the first backup could only fail.
                suspend: Some(postgres.recorded.backup.is_none()),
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
        }
    }

    /// The Jobs of the drill, which its CronJob deletes.
    pub(super) fn drills(self) -> impl Iterator<Item = &'a Job> {
        let jobs = self.pass.observed.jobs();
        let jobs = jobs.filter(move |_| self.declared.drill.is_some());
        jobs.filter(|job| metadata::label(&job.metadata, labels::ROLE) == Some(DRILL))
    }
}
