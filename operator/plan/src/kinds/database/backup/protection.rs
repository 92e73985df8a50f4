//! The condition `DataProtected`, and the range of time that a restore can reach.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use orlop_contract::{
    backup::{Space, StoreStatus},
    postgres::{NodeState, Role},
};
use orlop_crds::{
    ConditionType, DatabaseTierStatus, Fix, Reason, RootCause, database_tier::BackupsStatus,
};

use super::Backups;
use crate::{
    ConditionUpdate,
    diagnosis::{self, Cause},
    engine::remedy,
    kinds::database::agent::Agent,
    kube::stable::whole_second,
    program::job,
    protocols::agents::AgentsReading,
};

pub(crate) struct Protection<'a> {
    backups: Backups<'a>,
    /// `None` if the server has not answered, or has not read its store yet.
    store: Option<&'a StoreStatus>,
    /// The primary of a PostgreSQL.
    primary: Option<&'a NodeState>,
    /// Whether the last poll is known.
    is_polled: bool,
    now: Timestamp,
}

impl<'a> Protection<'a> {
    pub(crate) fn new(
        backups: Backups<'a>,
        reading: Option<&'a AgentsReading>,
        now: Timestamp,
    ) -> Self {
        let mut nodes = reading.into_iter().flat_map(|it| it.nodes.values());
        let store = reading.and_then(|reading| reading.store.as_ref());
        Self {
            backups,
            store: store.filter(|store| store.is_read),
            primary: nodes.find(|node| node.role == Role::Primary),
            is_polled: reading.is_some(),
            now,
        }
    }

    pub(crate) fn status(&self) -> Option<BackupsStatus> {
        let recorded = self.backups.recorded.backup;
        let Some(store) = self.store else {
            return recorded.cloned();
        };
        // A store that cannot be read may still have what it had.
        let Some(last) = store.backups.last() else {
            return recorded.cloned().filter(|_| store.problem.is_some());
        };
        let is_archived = |node: &NodeState| node.has_archive && !node.is_archive_late;
        let follows = match self.backups.agent {
            Agent::Postgres => self.primary.is_some_and(is_archived),
            Agent::MongoDb => store.archive_failure.is_none(),
            Agent::Volume => false,
        };
        let follows = follows && store.problem.is_none() && !store.awaits_backup;
        Some(BackupsStatus {
            last: last.label.clone(),
            last_at: Time(last.ended_at),
            reachable_from: Time(store.from()?),
            reachable_until: store.until.filter(|_| !follows).map(whole_second).map(Time),
        })
    }

    /// Fills the fields about backups in the status, and returns the condition `DataProtected`.
    pub(crate) fn report(&self, status: &mut DatabaseTierStatus) -> Option<ConditionUpdate> {
        (status.backup, status.protection_cause) = (self.status(), self.cause());
        self.condition(status.protection_cause.as_ref())
    }

    /// Why the data is not protected.
    pub(crate) fn cause(&self) -> Option<RootCause> {
        let Backups {
            agent,
            tier,
            name,
            recorded,
            observed,
            ..
        } = self.backups;
        let server = self.backups.server();
        let mut cause = match (server.absence(observed, self.now), self.store) {
            (Some(cause), _) => self.backups.explain(cause),
            (None, Some(store)) => self.cause_in(store).or_else(|| self.failed_drill())?,
            (None, None) if self.is_polled => {
                let message = "the backup server has not read the store yet".to_owned();
                server.cause(Reason::Starting, message)
            }
            (None, None) => return recorded.cause.cloned(),
        };
        let (database, blamed) = (format!("{}/{}", tier.kind, tier.name), cause.object.clone());
        remedy::complete(&mut cause, &database, |setting| {
            agent.field(name, setting, &blamed)
        });
        Some(cause)
    }

    /// The condition for the result of [`Self::cause`].
    pub(crate) fn condition(&self, cause: Option<&RootCause>) -> Option<ConditionUpdate> {
        let kind = ConditionType::DataProtected;
        if cause.is_none() && !self.is_polled {
            return ConditionUpdate::unchanged(self.backups.recorded.condition?, kind);
        }
        let is_nearly_full = self.store.is_some_and(|it| it.space == Space::NearlyFull);
        let mut protected = match self.backups.agent {
            Agent::Postgres | Agent::MongoDb => "a restore can reach the present state",
            Agent::Volume => "a restore can reach the last backup of the files",
        }
        .to_owned();
        if is_nearly_full {
            protected += "; the volume of the backups is nearly full, so raise `backup.store.volume.storage`";
        }
        Some(ConditionUpdate {
            kind,
            status: cause.is_none(),
            reason: cause.map_or(Reason::Available, |cause| cause.reason),
            message: cause.map_or(protected, RootCause::to_string),
        })
    }

    fn cause_in(&self, store: &StoreStatus) -> Option<RootCause> {
        let server = self.backups.server();
        if let Some(problem) = &store.problem {
            return Some(server.problem(problem));
        }
        let claim = self
            .backups
            .claim_name()
            .and_then(|claim| self.backups.observed.claim(&claim.name));
        if claim.is_some_and(|claim| claim.metadata.deletion_timestamp.is_some()) {
            let message =
                "the claim of the backups is being deleted, and they end with this pod".to_owned();
            let fix = "give its PersistentVolume the reclaim policy Retain if you need them, and delete the pod for a new store";
            return Some(
                server
                    .cause(Reason::BackupFailed, message)
                    .with_fix(Fix::outside(fix)),
            );
        }
        if store.space == Space::Full {
            let message = "the volume of the backups is full".to_owned();
            return Some(
                server
                    .cause(Reason::DiskFull, message)
                    .with_fix(Fix::change(
                        "spec.backup.store.volume.storage",
                        "raise `backup.store.volume.storage`, or lower `backup.keep`",
                    )),
            );
        }
        if self.primary.is_some_and(|node| node.is_archive_late) {
            let message = "the log of the primary does not reach the store, and fills its volume";
            return Some(server.cause(Reason::ArchiveFailing, message.to_owned()));
        }
        if let Some(failure) = &store.archive_failure {
            let message = format!(
                "the changes do not reach the store: {}",
                diagnosis::quoted(failure)
            );
            return Some(server.cause(Reason::ArchiveFailing, message));
        }
        if let Some(failure) = &store.failure {
            let message = format!("the last backup has failed: {}", diagnosis::quoted(failure));
            return Some(server.cause(Reason::BackupFailed, message));
        }
        let message = match store.backups.first() {
            None => "the first backup is not complete yet",
            Some(_) if self.primary.is_some_and(|node| !node.has_archive) => {
                "the primary has not restarted with `backup` yet"
            }
            Some(_) if store.awaits_backup => "no backup leads to the present state yet",
            Some(_) => return None,
        };
        Some(server.cause(Reason::Starting, message.to_owned()))
    }

    /// Why a drill cannot start, or the failure of the last one that has ended.
    fn failed_drill(&self) -> Option<RootCause> {
        let observed = self.backups.observed;
        let component = &self.backups.tier.component;
        for job in self.backups.drills().filter(|job| !job::is_finished(job)) {
            let cause = job::blocking_cause(job, observed, self.now);
            if let Some(cause) = cause.filter(|it| !it.reason.is_transient()) {
                return Some(cause.at(component, &job::name(job)));
            }
        }
        let ended = self.backups.drills().filter(|job| job::is_finished(job));
        let last = ended.max_by_key(|job| &job.metadata.creation_timestamp)?;
        let clause = job::result(last, observed)?.err()?;
        let message = match job::last_message(last, observed) {
            Some(text) => format!("the drill has failed: {}", diagnosis::quoted(text.trim())),
            None => format!("the drill {clause}"),
        };
        let reason = Reason::RestoreFailed;
        Some(Cause::new(reason, message).at(component, &job::name(last)))
    }
}
