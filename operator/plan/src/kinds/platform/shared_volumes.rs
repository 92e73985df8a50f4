//! The volumes of an application. It creates their claims, and its programs refer to them by their short names.

use jiff::Timestamp;
use orlop_crds::{
    AppPlatformSpec, AppPlatformStatus, Reason, RootCause, app_platform::SharedVolume, pod::Volume,
};

use super::validate::ValidatedPlatform;
use crate::{
    AgentsSource, Invalid, Kind, Object, ObjectName, Observed, Report,
    engine::DEADLINE,
    kinds::{
        database::backup::restores,
        volume::{RemovedVolume, ValidatedVolume},
    },
    kube::{labels, metadata::label},
    program::volumes::shared,
};

/// Checks the references of all programs, and replaces them by the names of the claims.
pub(super) fn resolve(spec: &mut AppPlatformSpec, application: &str) -> Result<(), Invalid> {
    let declared = &spec.volumes;
    let resolve = |list: &str, program: &str, mounted: &mut Vec<Volume>| {
        let refused = |message: String| {
            Invalid::in_spec(
                &format!("{list}[{program}].volumes[].shared.name"),
                &message,
            )
        };
        let mut for_one_node = None;
        for name in shared::claims(mounted) {
            let volume = declared.iter().find(|volume| volume.name == name);
            let volume = volume.ok_or_else(|| {
                refused(format!(
                    "must be in `volumes` of the application, but is '{name}'"
                ))
            })?;
            if volume.claim.is_exclusive()
                && let Some(other) = for_one_node.replace(name)
            {
                return Err(refused(format!(
                    "must not be both '{other}' and '{name}', which lack ReadWriteMany and could be on different nodes: \
                     use one volume with a `folder` for each path"
                )));
            }
        }
        for shared in mounted
            .iter_mut()
            .filter_map(|volume| volume.shared.as_mut())
        {
            if let Some(volume) = declared.iter().find(|volume| volume.name == shared.name) {
                shared.name = volume.claim_name(application);
            }
        }
        Ok(())
    };
    for service in &mut spec.services {
        resolve(
            "services",
            &service.name,
            &mut service.container.extensions.volumes,
        )?;
    }
    for pool in &mut spec.workers {
        resolve("workers", &pool.name, &mut pool.spec.extensions.volumes)?;
    }
    spec.jobs
        .iter_mut()
        .try_for_each(|job| resolve("jobs", &job.name, &mut job.extensions.volumes))
}

/// The claims of the files and of their backups.
pub(super) fn claim_names(platform: &ValidatedPlatform) -> impl Iterator<Item = ObjectName> {
    let names = platform
        .volumes
        .iter()
        .flat_map(|volume| [volume.name.clone(), volume.server()]);
    names.map(|name| ObjectName::new(Kind::PersistentVolumeClaim, &name))
}

/// The objects that the application reads for its volumes.
pub(super) fn to_read(platform: &ValidatedPlatform, observed: &Observed) -> Vec<ObjectName> {
    let declared = platform
        .volumes
        .iter()
        .flat_map(|volume| volume.to_read(observed));
    let removed = platform.removed_volumes.iter();
    declared
        .chain(removed.map(|volume| ObjectName::new(Kind::PersistentVolumeClaim, &volume.claim)))
        .collect()
}

pub(super) fn backup_servers(platform: &ValidatedPlatform) -> Option<AgentsSource> {
    let volumes: Vec<_> = platform
        .volumes
        .iter()
        .filter_map(ValidatedVolume::server_host)
        .collect();
    (!volumes.is_empty()).then(|| AgentsSource {
        volumes,
        ..AgentsSource::default()
    })
}

/// The backup server of a volume that has left the spec. It retires like a component, because an earlier revision may
/// still write to the volume.
pub(super) struct RemovedServer {
    pub(super) deployment: ObjectName,
    /// Its name in the labels of its pods.
    pub(super) component: String,
}

impl RemovedServer {
    pub(super) fn all(platform: &ValidatedPlatform, observed: &Observed) -> Vec<Self> {
        let removed = observed.deployments().filter_map(|deployment| {
            let name = deployment.metadata.name.as_ref()?;
            let component = label(&deployment.metadata, labels::NAME)?;
            let mut declared = platform.volumes.iter();
            let is_removed = component.ends_with(SharedVolume::BACKUP_SUFFIX)
                && declared.all(|volume| volume.server() != *name);
            is_removed.then(|| Self {
                deployment: ObjectName::new(Kind::Deployment, name),
                component: component.to_owned(),
            })
        });
        removed.collect()
    }

    /// The objects that stay as long as its Deployment.
    pub(super) fn companions(&self) -> [ObjectName; 3] {
        [Kind::Service, Kind::Secret, Kind::ConfigMap]
            .map(|kind| ObjectName::new(kind, &self.deployment.name))
    }
}

/// The volumes in one pass.
pub(super) struct Volumes<'a> {
    all: &'a [ValidatedVolume],
    removed: &'a [RemovedVolume],
    observed: &'a Observed,
    pub(super) claims: Vec<Object>,
    /// Claims whose programs are not created or changed before a Restore has succeeded, so that none sees them empty.
    awaited: Vec<&'a str>,
    problems: Vec<RootCause>,
}

impl<'a> Volumes<'a> {
    pub(super) fn new(platform: &'a ValidatedPlatform, observed: &'a Observed) -> Self {
        let (mut claims, mut awaited, mut problems) = (Vec::new(), Vec::new(), Vec::new());
        for volume in &platform.volumes {
            match volume.claim(platform.metadata(volume.name.clone()), observed) {
                Ok(claim) => claims.push(claim.into()),
                Err(cause) => problems.push(cause),
            }
            let mut programs = observed.children.iter().chain(&observed.left_components);
            let is_unused = !programs.any(|program| mounts(program, &volume.name));
            if let Some(restore) = volume.awaited(is_unused, observed) {
                awaited.push(volume.name.as_str());
                problems.push(restores::held(&volume.owner, restore));
            }
        }
        Self {
            all: &platform.volumes,
            removed: &platform.removed_volumes,
            observed,
            claims,
            awaited,
            problems,
        }
    }

    /// Removes the programs that wait from the objects to write, and adds the objects of the backups. Returns what must
    /// not be deleted, although it is not among them.
    pub(super) fn complete(&self, objects: &mut Vec<Object>) -> Vec<ObjectName> {
        let waiting = objects.extract_if(.., |object| {
            self.awaited.iter().any(|claim| mounts(object, claim))
        });
        let mut keep: Vec<_> = waiting.map(|object| object.name()).collect();
        for volume in self.all {
            objects.extend(volume.backup_objects(self.observed));
            keep.extend(volume.drills(self.observed));
        }
        keep
    }

    pub(super) fn report(self, report: &mut Report<AppPlatformStatus>, now: Timestamp) {
        let (mut conditions, mut remarks) = (Vec::new(), String::new());
        for volume in self.all {
            let mut status = volume.status(self.observed);
            conditions.extend(volume.report_backups(&mut status, self.observed, now));
            remarks += &volume.remark(&status, now);
            report.status.volumes.push(status);
        }
        let is_new = |claim: &Object| self.observed.claim(&claim.name().name).is_none();
        let has_new_claim = self.claims.iter().any(is_new);
        let remembered = self
            .removed
            .iter()
            .filter_map(|volume| volume.status(has_new_claim, self.observed));
        report.status.volumes.extend(remembered);
        let worst = conditions
            .into_iter()
            .min_by_key(|condition| (condition.status, condition.reason));
        report.conditions.extend(worst);
        // A problem of a volume is also the cause of the components that wait for it.
        if !self.problems.is_empty() {
            report.deadline = DEADLINE;
        }
        report.readiness = match (self.problems.into_iter().min(), report.readiness.take()) {
            (Some(cause), _) => Some(cause.into()),
            (None, Some(ready)) if ready.reason() == Reason::Available => {
                Some(ready.with_remark(&remarks))
            }
            (None, other) => other,
        };
    }
}

/// Whether the object runs a program with this claim.
fn mounts(object: &Object, claim: &str) -> bool {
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
