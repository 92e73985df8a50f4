//! The backup server of a shared volume, its drill, and what they report.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::PodTemplateSpec;
use orlop_contract::{HEALTH_PORT, backup::StoreStatus};
use orlop_crds::{
    Flow,
    app_platform::{SharedVolume, VolumeStatus},
};
use serde_json::{Value, json};

use super::ValidatedVolume;
use crate::{
    AgentsReading, ConditionUpdate, Invalid, Kind, Object, ObjectName, Observed, Settings,
    isolation::{Peer, Pods, flows::flow},
    kinds::database::{
        agent::{self, Agent},
        backup::{
            self, Backups, DRILL, Recorded, ValidatedBackups, flows,
            protection::Protection,
            server::{Server, default_resources},
        },
        keys::Keys,
    },
    kube::labels,
    program::job,
    tier::Tier,
};

/// An error has the path that its field would have in a database.
pub(super) fn validate(
    volume: &SharedVolume,
    settings: &Settings,
) -> Result<Option<ValidatedBackups>, Invalid> {
    let Some(declared) = &volume.backup else {
        return Ok(None);
    };
    if settings.images.volume_backup.is_empty() {
        return Err(Invalid::new(
            "spec.backup",
            "must not be set: the operator was installed without `images.volumeBackup`",
        ));
    }
    if declared
        .common
        .restore_drill
        .as_ref()
        .is_some_and(|drill| drill.query.is_some())
    {
        return Err(Invalid::new(
            "spec.backup.restoreDrill.query",
            "must not be set: the drill of a volume reads all files of the newest backup",
        ));
    }
    backup::validate(&declared.common).map(Some)
}

/// `spec.volumes[files].backup.keep` for `spec.backup.keep`. Other fields of a database have no counterpart.
pub(super) fn in_application(field: &str, volume: &SharedVolume) -> String {
    let rest = field.split_once(".backup").map_or("", |(_, rest)| rest);
    format!("spec.volumes[{}].backup{rest}", volume.name)
}

fn polled(observed: &Observed, now: Timestamp) -> Option<&AgentsReading> {
    observed.snapshots.agents.as_ref()?.recent(now)
}

impl ValidatedVolume {
    /// Name of the backup server, of its Secret and of the claim of its store.
    pub(crate) fn server(&self) -> String {
        Agent::Volume.server(&self.name)
    }

    /// `None` without `backup`.
    pub(crate) fn server_host(&self) -> Option<String> {
        self.backup
            .as_ref()
            .map(|_| self.owner.host(&self.server(), &self.cluster_domain))
    }

    fn backups<'a>(&'a self, observed: &'a Observed) -> Option<Backups<'a>> {
        let claim = &self.declared.claim;
        Some(Backups {
            agent: Agent::Volume,
            tier: &self.owner,
            declared: self.backup.as_ref()?,
            pods: &self.pods,
            name: &self.name,
            storage: (&claim.size, claim.storage_class_name.as_ref()),
            shards: 1,
            recorded: Recorded {
                backup: self.recorded.backup.as_ref(),
                cause: self.recorded.protection_cause.as_ref(),
                condition: self.condition.as_ref(),
            },
            observed,
        })
    }

    pub(crate) fn backup_objects(&self, observed: &Observed) -> Vec<Object> {
        let Some(backups) = self.backups(observed) else {
            return Vec::new();
        };
        let (server, keys) = (
            backups.server(),
            Keys::of_agent(&self.owner, self.server(), observed),
        );
        let mut objects = vec![keys.secret(&self.owner).into()];
        objects.extend(server.objects(
            backups.means(&self.image, &keys, String::new(), Vec::new()),
            observed,
        ));
        for template in objects.iter_mut().filter_map(Object::pod_template_mut) {
            self.attach(template, None);
            // restic removes the lock of a killed process at once if it has the same host, and otherwise after 30 minutes.
            template.spec.get_or_insert_default().hostname =
                Some(format!("orlop-{}", crate::names::hash(&self.owner.uid)));
        }
        let drill = backups.drill(|_| {
            self.job_pod(
                &self.owner,
                (DRILL, &json!(server.config(None))),
                Some(&server),
            )
        });
        objects.extend(drill.map(Object::from));
        objects.extend(backups.claim().map(Object::from));
        objects
    }

    /// The pod of a Job in which the agent does `job`. It gets the store of `server`, but not the files.
    pub(crate) fn job_pod(
        &self,
        owner: &Tier,
        (job, config): (&str, &Value),
        server: Option<&Server<'_>>,
    ) -> PodTemplateSpec {
        let resources = self
            .backup
            .as_ref()
            .and_then(|backup| backup.resources.clone());
        let mut pod = agent::base(
            &self.image,
            &self.pods,
            Some(&resources.unwrap_or_else(default_resources)),
        );
        let store = server.map_or_else(
            || agent::volume(None),
            |server| server.mount_store(&mut pod),
        );
        pod.affinity = server.and_then(Server::beside_store);
        let mut template = Agent::Volume.run(pod, job, config).pod(owner, store);
        agent::add_label(&mut template, labels::ROLE, job);
        template
    }

    /// The Jobs of the drill, which its CronJob deletes.
    pub(crate) fn drills(&self, observed: &Observed) -> Vec<ObjectName> {
        self.backups(observed)
            .into_iter()
            .flat_map(Backups::drills)
            .map(job::name)
            .collect()
    }

    pub(crate) fn flows(&self) -> Vec<Flow> {
        let Some(backup) = &self.backup else {
            return Vec::new();
        };
        let pods = Pods::of(Kind::AppPlatform, &self.owner.name).part(&self.owner.component);
        let mut all = flows::to_store(&pods, &backup.store, &self.owner.namespace);
        all.push(flow(Peer::Operator, &pods, [HEALTH_PORT]));
        all
    }

    /// The answer of its server. `None` until that has read its store.
    pub(super) fn store<'a>(
        &self,
        observed: &'a Observed,
        now: Timestamp,
    ) -> Option<&'a StoreStatus> {
        let store = polled(observed, now)?.volumes.get(&self.server_host()?);
        store.filter(|store| store.is_read)
    }

    /// Fills the fields about backups in the status, and returns the condition `DataProtected` for this volume.
    pub(crate) fn report_backups(
        &self,
        status: &mut VolumeStatus,
        observed: &Observed,
        now: Timestamp,
    ) -> Option<ConditionUpdate> {
        let (backups, store) = (self.backups(observed)?, self.store(observed, now));
        status.server = self.server_settings().map(Box::new);
        let reading = polled(observed, now).map(|_| AgentsReading {
            store: store.cloned(),
            ..AgentsReading::default()
        });
        let protection = Protection::new(backups, reading.as_ref(), now);
        (status.backup, status.protection_cause) = (protection.status(), protection.cause());
        if let Some(field) = status
            .protection_cause
            .as_mut()
            .and_then(|cause| cause.remedy.as_mut()?.field.as_mut())
        {
            *field = in_application(field, &self.declared);
        }
        status.user = store
            .and_then(|store| store.user)
            .map(i64::from)
            .or(self.recorded.user);
        status
            .old_data
            .clone_from(store.map_or(&self.recorded.old_data, |store| &store.old_data));
        if self.is_removed {
            status.protection_cause =
                self.cause_after_removal(status.protection_cause.take(), status, observed);
        }
        if let Some(uid) = self
            .recorded
            .uid
            .as_ref()
            .filter(|_| observed.claim(&self.name).is_none())
        {
            (status.protection_cause, status.old_data) = (Some(self.lost(uid)), Vec::new());
        }
        protection.condition(status.protection_cause.as_ref())
    }
}
