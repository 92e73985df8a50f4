//! Shared volumes that the status has, and the spec has not.
//!
//! The claim of such a volume stays, and so may its programs: an old revision writes to it until a release has ended,
//! and `orlop release undo` can bring one back much later. So the status keeps the settings of the backup server, which
//! runs whenever a program mounts the claim. It makes one backup at the removal, for a Restore into the volume's new
//! name, and one after the last program has ended. Then the volume is *at rest*: the store has its last state.
//!
//! The status also remembers a volume that was lost before its removal. Otherwise an entry that is removed and added
//! again, for example by a reverted commit, would get an empty claim without a word. All others are forgotten: those
//! without `backup` at once, and the rest when a user deletes their claim after its use.

use jiff::Timestamp;
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use orlop_contract::backup::BACKUP_PATH;
use orlop_crds::{
    AppPlatform, AppPlatformStatus, Fix, RootCause,
    app_platform::{VolumeRemoval, VolumeStatus},
};

use super::{ValidatedVolume, mounts};
use crate::{
    Action, AgentTask, Invalid, Kind, Object, ObjectName, Observed, Report, Settings,
    engine::{remedy, soon},
    kinds::database::keys::Keys,
    program::{job, volumes::shared},
};

/// Most removed volumes that an application remembers. The status has the newest first.
const REMEMBERED_MAX: usize = 16;

#[derive(Clone, Debug)]
pub(crate) struct RemovedVolume {
    pub(crate) claim: String,
    recorded: VolumeStatus,
    /// `None` if it had no `backup`.
    with_backups: Option<ValidatedVolume>,
}

impl RemovedVolume {
    pub(crate) fn all(
        application: &AppPlatform,
        application_name: &str,
        settings: &Settings,
    ) -> Result<Vec<Self>, Invalid> {
        let declared = &application.spec.volumes;
        let recorded = application.status.iter().flat_map(|status| &status.volumes);
        let removed = recorded.filter(|old| declared.iter().all(|volume| volume.name != old.name));
        let validate = |old: &VolumeStatus| {
            // An operator without this image has no backup servers.
            let server = old
                .server
                .as_ref()
                .filter(|_| !settings.images.volume_backup.is_empty());
            let volume =
                server.map(|server| ValidatedVolume::of_record(application, server, settings));
            Ok(Self {
                claim: format!("{application_name}.{}", old.name),
                recorded: old.clone(),
                with_backups: volume.transpose()?,
            })
        };
        removed.take(REMEMBERED_MAX).map(validate).collect()
    }

    pub(super) fn is_at_rest(&self) -> bool {
        self.with_backups
            .as_ref()
            .is_some_and(ValidatedVolume::is_at_rest)
    }

    /// The volume, if its backup server may have to run in this pass. Its claim need not be read for this.
    pub(crate) fn awake(&self, observed: &Observed) -> Option<&ValidatedVolume> {
        let volume = self.with_backups.as_ref()?;
        (!volume.is_at_rest() || !volume.objects_with_claim(observed).is_empty()).then_some(volume)
    }

    /// Whether only the pods of the namespace can show that it is still in use. They outlive their Deployment and their
    /// component until their time to stop has ended.
    pub(crate) fn needs_pods(&self, observed: &Observed) -> bool {
        let awake = self.awake(observed);
        awake.is_some_and(|volume| volume.objects_with_claim(observed).is_empty())
    }

    /// Its next status without the news of its server, and the volume if that server must run. `None` if it is forgotten.
    pub(crate) fn next(
        &self,
        observed: &Observed,
        now: Timestamp,
    ) -> Option<(VolumeStatus, Option<&ValidatedVolume>)> {
        let VolumeStatus {
            name,
            uid,
            removal,
            protection_cause,
            ..
        } = &self.recorded;
        uid.as_ref()?;
        let was_used = removal
            .as_ref()
            .is_none_or(|removal| !removal.needed_by.is_empty());
        let has_files =
            |claim: &PersistentVolumeClaim| match (&claim.metadata.deletion_timestamp, removal) {
                (None, _) => true,
                (Some(_), None) => false,
                // The pods of the programs and of the server delay the deletion, so the last backup is still possible.
                (Some(_), Some(removal)) => {
                    was_used || removal.request.is_some() && !is_failure(protection_cause.as_ref())
                }
            };
        if !observed.claim(&self.claim).is_some_and(has_files) {
            let lost = VolumeStatus {
                name: name.clone(),
                uid: uid.clone(),
                ..VolumeStatus::default()
            };
            return was_used.then_some((lost, None));
        }
        let volume = self.with_backups.as_ref()?;
        let removal = volume.removal(observed, now);
        let running = removal.has_server().then_some(volume);
        // Only a server knows these two.
        let status = VolumeStatus {
            removal: Some(removal),
            protection_cause: None,
            old_data: Vec::new(),
            ..self.recorded.clone()
        };
        Some((status, running))
    }
}

fn is_failure(cause: Option<&RootCause>) -> bool {
    cause.is_some_and(|cause| !cause.reason.is_transient())
}

impl ValidatedVolume {
    pub(crate) fn is_at_rest(&self) -> bool {
        let removal = self.recorded.removal.as_ref();
        self.is_removed && removal.is_some_and(|removal| !removal.has_server())
    }

    /// Whether it has left the spec, and its store has yet to get its present files.
    pub(crate) fn awaits_last_backup(&self) -> bool {
        let removal = self.recorded.removal.as_ref();
        self.is_removed && removal.is_none_or(|removal| removal.request.is_some())
    }

    /// The children of the application that mount the claim, or have a revision that does.
    fn objects_with_claim(&self, observed: &Observed) -> Vec<String> {
        let is_user = |child: &&Object| {
            let of_revisions = match child {
                Object::AppService(service) => {
                    service.status.as_ref().map(|status| &status.shared_claims)
                }
                Object::WorkerPool(pool) => {
                    pool.status.as_ref().map(|status| &status.shared_claims)
                }
                Object::Job(run) if job::is_finished(run) => return false,
                _ => None,
            };
            mounts(child, &self.name)
                || of_revisions.is_some_and(|claims| claims.contains(&self.name))
        };
        let users = observed.children.iter().filter(is_user);
        let mut users: Vec<_> = users.map(|child| child.name().to_string()).collect();
        users.sort();
        users
    }

    fn removal(&self, observed: &Observed, now: Timestamp) -> VolumeRemoval {
        let (mut needed_by, before) = (
            self.objects_with_claim(observed),
            self.recorded.removal.as_ref(),
        );
        if needed_by.is_empty() && !self.is_at_rest() {
            let has_claim = |pod: &&Pod| {
                pod.spec
                    .iter()
                    .flat_map(shared::claims_of)
                    .any(|claim| *claim == self.name)
            };
            let pods = observed.pods_with_claims.iter().filter(has_claim);
            needed_by.extend(
                pods.filter_map(|pod| Some(format!("Pod/{}", pod.metadata.name.as_ref()?)))
                    .min(),
            );
        }
        let is_due =
            before.is_none_or(|before| needed_by.is_empty() && !before.needed_by.is_empty());
        // A store that has never worked would keep its server for ever, for example after a mistake is reverted.
        let request = if is_due && self.recorded.backup.is_some() {
            Some(format!("removed-{}", now.as_millisecond()))
        } else {
            before.and_then(|before| before.request.clone())
        };
        VolumeRemoval { needed_by, request }
    }

    /// Completes the `next` status of a removed volume whose server runs, and plans what follows from it.
    pub(crate) fn report_removal(
        &self,
        next: &mut VolumeStatus,
        report: &mut Report<AppPlatformStatus>,
        observed: &Observed,
        now: Timestamp,
    ) {
        // The next pass sends a recorded request, deletes the server after its last backup, or looks for the last pod.
        let has_request = next
            .removal
            .as_ref()
            .is_some_and(|removal| removal.request.is_some());
        let is_waiting = has_request || self.objects_with_claim(observed).is_empty();
        if is_waiting && !is_failure(next.protection_cause.as_ref()) {
            report.wake_at = report.wake_at.into_iter().chain([soon(now)]).min();
        }
        report
            .actions
            .extend(self.follow_request(next, observed, now));
    }

    /// Asks its server for the backup that the status names, and removes that from `next` once the store has it.
    fn follow_request(
        &self,
        next: &mut VolumeStatus,
        observed: &Observed,
        now: Timestamp,
    ) -> Option<Action> {
        let request = self.recorded.removal.as_ref()?.request.as_ref()?;
        let store = self.store(observed, now)?;
        if store
            .backups
            .iter()
            .any(|backup| backup.request.as_ref() == Some(request))
        {
            next.removal
                .as_mut()?
                .request
                .take_if(|next| next == request);
            return None;
        }
        if store.requested.contains(request) {
            return None;
        }
        Some(Action::Agent(Box::new(AgentTask {
            host: self.server_host()?,
            password: Keys::agent_password(&self.server(), observed)?,
            path: BACKUP_PATH,
            argument: request.clone(),
        })))
    }

    /// Why the backups of a removed volume do not work, from the `usual` cause that a declared one would have.
    pub(super) fn cause_after_removal(
        &self,
        usual: Option<RootCause>,
        next: &VolumeStatus,
        observed: &Observed,
    ) -> Option<RootCause> {
        let is_used = next
            .removal
            .as_ref()
            .is_some_and(|removal| !removal.needed_by.is_empty());
        let deleted = observed
            .claim(&self.name)
            .filter(|claim| is_used && claim.metadata.deletion_timestamp.is_some());
        let cause = deleted.map(|claim| self.deleted(claim));
        let mut cause = cause.or_else(|| usual.map(|cause| self.with_fix_after_removal(cause)))?;
        remedy::complete(
            &mut cause,
            &ObjectName::new(Kind::AppPlatform, &self.owner.name),
            |_| None,
        );
        Some(cause)
    }

    /// The usual fixes name fields of an entry that the spec no longer has.
    fn with_fix_after_removal(&self, cause: RootCause) -> RootCause {
        if cause.reason.is_transient() {
            return cause;
        }
        let sentence = format!(
            "{}; the volume '{}' has left the spec, so add it again to change its `backup`, or delete the claim '{}' to \
             give its files up",
            cause.fix, self.declared.name, self.name
        );
        cause.with_fix(Fix::outside(sentence))
    }
}
