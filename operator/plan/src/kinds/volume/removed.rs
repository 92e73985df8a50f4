//! Shared volumes that the status has, and the spec has not.
//!
//! The claim of such a volume stays, and so may its programs: an old revision writes to it until a release has ended,
//! and `orlop release undo` can bring one back much later. So the status keeps the settings of the backup server, which
//! runs whenever a program mounts the claim. It makes one backup at the removal, for a Restore into the volume's new
//! name, and one after the last program has ended. Then the volume is *at rest*: the store has its last state.
//!
//! The status also remembers a volume that was lost before its removal. Otherwise an entry that is removed and added
//! again, for example by a reverted commit, would get an empty claim without a word. All others are forgotten: those
//! without `backup` at once, and the rest when a user deletes their claim.

use jiff::Timestamp;
use orlop_contract::backup::BACKUP_PATH;
use orlop_crds::{
    AppPlatform, Fix, RootCause,
    app_platform::{VolumeRemoval, VolumeStatus},
};

use super::{ValidatedVolume, mounts};
use crate::{
    Action, AgentTask, Invalid, Kind, Object, ObjectName, Observed, Settings, engine::remedy,
    kinds::database::keys::Keys, program::job,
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
        (!volume.is_at_rest() || !volume.users(observed).is_empty()).then_some(volume)
    }

    /// Its next status without the news of its server, and the volume if that server must run. `None` if it is forgotten.
    pub(crate) fn next(
        &self,
        observed: &Observed,
        now: Timestamp,
    ) -> Option<(VolumeStatus, Option<&ValidatedVolume>)> {
        let VolumeStatus {
            name, uid, removal, ..
        } = &self.recorded;
        let claim = observed.claim(&self.claim);
        if claim.is_none_or(|claim| claim.metadata.deletion_timestamp.is_some()) {
            let lost = VolumeStatus {
                name: name.clone(),
                uid: uid.clone(),
                ..VolumeStatus::default()
            };
            return (uid.is_some() && removal.is_none()).then_some((lost, None));
        }
        let volume = self.with_backups.as_ref().filter(|_| uid.is_some())?;
        let removal = volume.removal(observed, now);
        let running = removal.has_server().then_some(volume);
        let status = VolumeStatus {
            removal: Some(removal),
            protection_cause: None,
            ..self.recorded.clone()
        };
        Some((status, running))
    }
}

impl ValidatedVolume {
    pub(crate) fn is_at_rest(&self) -> bool {
        let removal = self.recorded.removal.as_ref();
        self.is_removed && removal.is_some_and(|removal| !removal.has_server())
    }

    /// Whether it has left the spec, and its store is about to get its present files.
    pub(crate) fn awaits_last_backup(&self) -> bool {
        self.is_removed
            && (self.recorded.removal.is_none() || self.recorded.awaits_backup_after_removal())
    }

    /// The children of the application that mount the claim, or have a revision that does.
    fn users(&self, observed: &Observed) -> Vec<String> {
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
        let (needed_by, before) = (self.users(observed), self.recorded.removal.as_ref());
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

    /// Asks its server for the backup that the status names, and removes that from `next` once the store has it.
    pub(crate) fn follow_request(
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

    /// The usual fixes name fields of an entry that the spec no longer has.
    pub(super) fn with_fix_after_removal(&self, cause: RootCause) -> RootCause {
        if cause.reason.is_transient() {
            return cause;
        }
        let sentence = format!(
            "{}; the volume '{}' has left the spec, so add it again to change its `backup`, or delete the claim '{}' to \
             give its files up",
            cause.fix, self.declared.name, self.name
        );
        let mut cause = cause.with_fix(Fix::outside(sentence));
        remedy::complete(
            &mut cause,
            &ObjectName::new(Kind::AppPlatform, &self.owner.name),
            |_| None,
        );
        cause
    }
}
