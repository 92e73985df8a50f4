//! A shared volume of an application, as the application itself, a Backup and a Restore see it.
//!
//! `claim` creates its claim and notices a loss. `backups` gives it the backup server of a database, with another
//! agent. `removed` continues both after the volume has left the spec.

mod backups;
mod claim;
mod removed;

use k8s_openapi::{
    api::core::v1::{PodTemplateSpec, Volume, VolumeMount},
    apimachinery::pkg::apis::meta::v1::Condition,
};
use orlop_contract::volume::FILES_DIR;
use orlop_crds::{
    AppPlatform, AppPlatformSpec, CommonStatus as _, ConditionType, DeletionPolicy, Restore,
    app_platform::{SharedVolume, VolumeServer, VolumeStatus},
    pod::{PodExtensions, PodOptions, RunAs},
};

pub(crate) use self::removed::RemovedVolume;
use crate::{
    Invalid, Kind, Object, ObjectName, Observed, Settings,
    kinds::database::{
        agent,
        backup::{self, ValidatedBackups},
    },
    kube::metadata::annotation,
    names,
    program::{users, volumes::shared},
    tier::Tier,
};

#[derive(Clone, Debug)]
pub(crate) struct ValidatedVolume {
    /// Name of the claim: `<application>.<volume>`.
    pub(crate) name: String,
    declared: SharedVolume,
    /// Whether `declared` is from the status, because the spec no longer has it.
    pub(crate) is_removed: bool,
    /// The application, with the backups of this volume as its component.
    pub(crate) owner: Tier,
    pub(crate) backup: Option<ValidatedBackups>,
    /// The agents must be allowed on the nodes of the programs.
    pub(crate) pods: PodOptions,
    /// The user of the agents, unless they find it from the files.
    pub(crate) fixed_user: Option<i64>,
    pub(crate) image: String,
    cluster_domain: String,
    /// UID of the lost claim that a user has given up.
    given_up: Option<String>,
    /// Claims of the volumes that are leaving the application, or were lost before they left. If this one is new, it may
    /// be one of them under another name.
    removed: Vec<String>,
    /// Other claims that its programs mount.
    beside: Vec<String>,
    /// Names of the objects of its programs.
    programs: Vec<String>,
    pub(crate) recorded: VolumeStatus,
    /// `DataProtected` of the application.
    condition: Option<Condition>,
}

/// The object that declares the subject of a Backup or a Restore: the application for `<application>.<volume>`, and
/// otherwise the DatabaseTier of that name.
pub(crate) fn declaring_object(subject: &str) -> ObjectName {
    match subject.split_once('.') {
        Some((application, _)) => ObjectName::new(Kind::AppPlatform, application),
        None => ObjectName::new(Kind::DatabaseTier, subject),
    }
}

/// The programs that mount a volume, each with the name of its object.
fn programs<'a>(
    spec: &'a AppPlatformSpec,
    application: &str,
    volume: &str,
) -> Vec<(String, &'a PodOptions, &'a PodExtensions)> {
    let services = spec.services.iter().map(|service| {
        (
            service.name.as_str(),
            &service.template.program.pods,
            &service.container.extensions,
        )
    });
    let pools = spec.workers.iter().map(|pool| {
        (
            pool.name.as_str(),
            &pool.spec.program.pods,
            &pool.spec.extensions,
        )
    });
    let jobs = spec
        .jobs
        .iter()
        .map(|job| (job.name.as_str(), &job.program.pods, &job.extensions));
    services
        .chain(pools)
        .chain(jobs)
        .filter(|(_, _, pod)| shared::claims(&pod.volumes).contains(volume))
        .map(|(name, pods, pod)| (names::of_component(application, name), pods, pod))
        .collect()
}

/// Whether the object runs a program with this claim.
pub(crate) fn mounts(object: &Object, claim: &str) -> bool {
    let job = match object {
        Object::AppService(service) => {
            return shared::claims(&service.spec.container.extensions.volumes).contains(claim);
        }
        Object::WorkerPool(pool) => {
            return shared::claims(&pool.spec.extensions.volumes).contains(claim);
        }
        Object::CronJob(cron_job) => &cron_job.spec.job_template.spec,
        Object::Job(job) => &job.spec,
        _ => return false,
    };
    let volumes = job
        .iter()
        .flat_map(|job| &job.template.spec)
        .flat_map(|pod| &pod.volumes)
        .flatten();
    volumes
        .flat_map(|volume| &volume.persistent_volume_claim)
        .any(|source| source.claim_name == claim)
}

impl ValidatedVolume {
    pub(crate) fn new(
        application: &AppPlatform,
        declared: &SharedVolume,
        removed: &[RemovedVolume],
        settings: &Settings,
    ) -> Result<Self, Invalid> {
        let mut owner = Tier::new(
            Kind::AppPlatform.as_str(),
            &application.metadata,
            DeletionPolicy::Delete,
        )?;
        (owner.component, owner.part_of) = (declared.backup_component(), Some(owner.name.clone()));
        let programs = programs(&application.spec, &owner.name, &declared.name);
        let pods = programs.first().map(|(_, pods, _)| PodOptions {
            tolerations: pods.tolerations.clone(),
            node_selector: pods.node_selector.clone(),
            ..PodOptions::default()
        });
        let root = programs
            .iter()
            .find_map(|(_, _, pod)| pod.run_as.user.filter(|user| *user == 0));
        let status = application.status.as_ref();
        let recorded = status.and_then(|status| {
            status
                .volumes
                .iter()
                .find(|volume| volume.name == declared.name)
        });
        let backup = backups::validate(declared, settings).map_err(|mut invalid| {
            invalid.field = backups::in_application(&invalid.field, declared);
            invalid
        });
        let beside = programs.iter().flat_map(|(program, _, pod)| {
            let volumes = pod.volumes.iter();
            volumes.filter_map(|volume| volume.claim_name(program))
        });
        let leaving = removed.iter().filter(|volume| !volume.is_at_rest());
        Ok(Self {
            removed: leaving.map(|volume| volume.claim.clone()).collect(),
            beside: beside.collect(),
            programs: programs.into_iter().map(|(name, ..)| name).collect(),
            name: declared.claim_name(&owner.name),
            declared: declared.clone(),
            is_removed: false,
            owner,
            backup: backup?,
            pods: pods.unwrap_or_default(),
            fixed_user: declared
                .backup
                .as_ref()
                .and_then(|backup| backup.run_as_user)
                .or(root),
            image: settings.images.volume_backup.clone(),
            cluster_domain: settings.cluster_domain.clone(),
            given_up: annotation(
                &application.metadata,
                &claim::replacement_annotation(declared),
            )
            .map(str::to_owned),
            recorded: VolumeStatus {
                name: declared.name.clone(),
                ..recorded.cloned().unwrap_or_default()
            },
            condition: status
                .and_then(|status| status.condition(ConditionType::DataProtected))
                .cloned(),
        })
    }

    /// A volume that has left the spec, from what [`Self::server_settings`] has recorded.
    fn of_record(
        application: &AppPlatform,
        server: &VolumeServer,
        settings: &Settings,
    ) -> Result<Self, Invalid> {
        Ok(Self {
            is_removed: true,
            pods: PodOptions {
                tolerations: server.tolerations.clone(),
                node_selector: server.node_selector.clone(),
                ..PodOptions::default()
            },
            ..Self::new(application, &server.volume, &[], settings)?
        })
    }

    /// `None` without `backup`.
    fn server_settings(&self) -> Option<VolumeServer> {
        let mut volume = self.declared.clone();
        let backup = volume.backup.as_mut()?;
        (backup.run_as_user, backup.common.restore_drill) = (self.fixed_user, None);
        Some(VolumeServer {
            volume,
            tolerations: self.pods.tolerations.clone(),
            node_selector: self.pods.node_selector.clone(),
        })
    }

    /// The volume `<application>.<volume>` among the referenced applications, or why it cannot be used. It may have
    /// left the spec.
    pub(crate) fn find(
        name: &str,
        settings: &Settings,
        observed: &Observed,
    ) -> Result<Self, String> {
        let found = observed
            .references::<AppPlatform>()
            .find_map(|application| {
                let owner = application.metadata.name.as_deref()?;
                let is_it = |volume: &SharedVolume| volume.claim_name(owner) == name;
                if let Some(declared) = application.spec.volumes.iter().find(|volume| is_it(volume))
                {
                    return Some(Self::new(application, declared, &[], settings));
                }
                let recorded = application.status.as_ref()?.volumes.iter();
                let mut servers = recorded.filter_map(|volume| volume.server.as_ref());
                let server = servers.find(|server| is_it(&server.volume))?;
                Some(Self::of_record(application, server, settings))
            });
        found
            .ok_or_else(|| format!("no application has the volume '{name}'"))?
            .map_err(|invalid| format!("the application is invalid: {invalid}"))
    }

    /// The Restores of this volume, in a pass of its application.
    pub(crate) fn restores<'a>(&self, observed: &'a Observed) -> impl Iterator<Item = &'a Restore> {
        observed
            .restores
            .iter()
            .filter(|restore| restore.spec.subject() == self.name)
    }

    /// Gives the pod of an agent the files, their node and their user. `found` is the user that an earlier pod has
    /// asked for.
    pub(crate) fn attach(&self, template: &mut PodTemplateSpec, found: Option<i64>) {
        const FILES: &str = "files";
        shared::OneNode(
            self.declared
                .claim
                .is_exclusive()
                .then(|| self.name.clone()),
        )
        .keep_together(template);
        let pod = template.spec.get_or_insert_default();
        pod.volumes.get_or_insert_default().push(Volume {
            name: FILES.to_owned(),
            ..agent::volume(Some(self.name.clone()))
        });
        // What a pod says must never make the next one root.
        let user = self
            .fixed_user
            .or(found.or(self.recorded.user).filter(|user| *user > 0));
        for container in &mut pod.containers {
            let mount = VolumeMount {
                name: FILES.to_owned(),
                mount_path: FILES_DIR.to_owned(),
                ..VolumeMount::default()
            };
            container.volume_mounts.get_or_insert_default().push(mount);
            container.security_context = container
                .security_context
                .take()
                .map(|context| users::declared(context, RunAs { user, group: None }));
        }
    }

    /// The objects that its application reads for it.
    pub(crate) fn to_read(&self, observed: &Observed) -> Vec<ObjectName> {
        let secrets = self
            .backup
            .iter()
            .flat_map(|declared| backup::server::secrets(&declared.store).chain([self.server()]));
        let claims = self
            .mounted_with(observed)
            .into_iter()
            .chain([self.name.clone()]);
        let mut names = ObjectName::secrets(secrets);
        names.extend(claims.map(|claim| ObjectName::new(Kind::PersistentVolumeClaim, &claim)));
        names
    }
}
