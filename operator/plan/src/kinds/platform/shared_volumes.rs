//! The volumes of an application. It creates their claims, and its programs refer to them by their short names.

use jiff::Timestamp;
use orlop_crds::{
    AppPlatformSpec, AppPlatformStatus, Flow, Reason, RootCause, app_platform::VolumeStatus,
    pod::Volume,
};

use super::validate::ValidatedPlatform;
use crate::{
    AgentsSource, Invalid, Kind, Object, ObjectName, Observed, Report,
    engine::DEADLINE,
    kinds::{
        database::backup::restores,
        volume::{ValidatedVolume, mounts},
    },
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

/// The declared volumes, and the removed ones whose backup servers may have to run.
fn awake<'a>(
    platform: &'a ValidatedPlatform,
    observed: &'a Observed,
) -> impl Iterator<Item = &'a ValidatedVolume> {
    let removed = platform.removed_volumes.iter();
    platform
        .volumes
        .iter()
        .chain(removed.filter_map(|volume| volume.awake(observed)))
}

/// The objects that the application reads for its volumes.
pub(super) fn to_read(platform: &ValidatedPlatform, observed: &Observed) -> Vec<ObjectName> {
    let removed = platform.removed_volumes.iter();
    awake(platform, observed)
        .flat_map(|volume| volume.to_read(observed))
        .chain(removed.map(|volume| ObjectName::new(Kind::PersistentVolumeClaim, &volume.claim)))
        .collect()
}

pub(super) fn backup_servers(
    platform: &ValidatedPlatform,
    observed: &Observed,
) -> Option<AgentsSource> {
    let volumes: Vec<_> = awake(platform, observed)
        .filter_map(ValidatedVolume::server_host)
        .collect();
    (!volumes.is_empty()).then(|| AgentsSource {
        volumes,
        ..AgentsSource::default()
    })
}

/// The volumes in one pass.
pub(super) struct Volumes<'a> {
    all: &'a [ValidatedVolume],
    /// The status of each removed volume that is remembered, with the volume if its backup server must run.
    removed: Vec<(VolumeStatus, Option<&'a ValidatedVolume>)>,
    observed: &'a Observed,
    pub(super) claims: Vec<Object>,
    /// Claims whose programs are not created or changed before a Restore has succeeded, so that none sees them empty.
    awaited: Vec<&'a str>,
    problems: Vec<RootCause>,
}

impl<'a> Volumes<'a> {
    pub(super) fn new(
        platform: &'a ValidatedPlatform,
        observed: &'a Observed,
        now: Timestamp,
    ) -> Self {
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
            removed: platform
                .removed_volumes
                .iter()
                .filter_map(|volume| volume.next(observed, now))
                .collect(),
            observed,
            claims,
            awaited,
            problems,
        }
    }

    /// The volumes that get a backup server if they have `backup`.
    fn served(&self) -> impl Iterator<Item = &'a ValidatedVolume> {
        let removed = self.removed.iter().filter_map(|(_, running)| *running);
        self.all.iter().chain(removed)
    }

    pub(super) fn flows(&self) -> Vec<Flow> {
        self.served().flat_map(ValidatedVolume::flows).collect()
    }

    /// Removes the programs that wait from the objects to write, and adds the objects of the backups. Returns what must
    /// not be deleted, although it is not among them.
    pub(super) fn complete(&self, objects: &mut Vec<Object>) -> Vec<ObjectName> {
        let waiting = objects.extract_if(.., |object| {
            self.awaited.iter().any(|claim| mounts(object, claim))
        });
        let mut keep: Vec<_> = waiting.map(|object| object.name()).collect();
        for volume in self.served() {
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
        for (mut status, running) in self.removed {
            if let Some(volume) = running {
                conditions.extend(volume.report_backups(&mut status, self.observed, now));
                remarks += &removal_remark(&status);
                volume.report_removal(&mut status, report, self.observed, now);
            }
            report.status.volumes.push(status);
        }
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

/// For the message of a ready application.
fn removal_remark(status: &VolumeStatus) -> String {
    let (name, removal) = (&status.name, status.removal.as_ref());
    match removal.and_then(|removal| removal.needed_by.first()) {
        Some(user) => format!("; {user} still mounts the removed volume '{name}'"),
        None => format!("; the removed volume '{name}' is getting its last backup"),
    }
}
