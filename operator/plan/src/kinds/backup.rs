//! Backup: asks the backup server of a database or of a shared volume for one backup, and records where it is.
//!
//! The request has the UID of the object, and the backup keeps it in the store. So a repeated
//! request makes no second backup.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use orlop_contract::backup::{BACKUP_PATH, StoreStatus};
use orlop_crds::{
    Backup, BackupSpec, BackupStatus, DeletionPolicy, Fix, Reason, RootCause,
    database_tier::{BackupsStatus, Store},
};

use crate::{
    Action, AgentTask, AgentsSource, Invalid, Kind, Needs, ObjectName, Observed, Readiness,
    Reconcile, Report, Settings, Sources, Writes, diagnosis,
    engine::soon,
    kinds::database::{agent::Agent, backup::server::is_same_store, keys::Keys},
    kinds::volume::{self, ValidatedVolume},
    tier::Tier,
};

/// A validated Backup.
#[derive(Clone, Debug)]
pub struct ValidatedBackup {
    identity: Tier,
    spec: BackupSpec,
    settings: Settings,
    is_complete: bool,
}

/// The database or the volume, as far as a Backup needs to know it.
struct Subject {
    agent: Agent,
    store: Store,
    backups: Option<BackupsStatus>,
    /// Why its backups do not work.
    cause: Option<RootCause>,
}

impl Reconcile for Backup {
    type Valid = ValidatedBackup;

    const FIELD_MANAGER: &'static str = "orlop-backup";
    const CHILDREN: &'static [Kind] = &[];

    fn validate(&self, settings: &Settings) -> Result<ValidatedBackup, Invalid> {
        let identity = Tier::new("Backup", &self.metadata, DeletionPolicy::Delete)?;
        Ok(ValidatedBackup {
            settings: settings.clone(),
            identity,
            spec: self.spec.clone(),
            is_complete: self.status.as_ref().is_some_and(|it| it.label.is_some()),
        })
    }

    fn references(backup: &ValidatedBackup) -> Vec<ObjectName> {
        vec![volume::declaring_object(backup.spec.subject())]
    }

    fn unwatched(backup: &ValidatedBackup, observed: &Observed) -> Vec<ObjectName> {
        ObjectName::secrets(backup.server(observed).map(|(_, keys)| keys))
    }

    fn needs(backup: &ValidatedBackup, observed: &Observed) -> Needs {
        Sources {
            agents: backup.server(observed).map(|(host, _)| AgentsSource {
                store: Some(host),
                ..AgentsSource::default()
            }),
            ..Sources::default()
        }
        .into()
    }

    fn plan(
        backup: &ValidatedBackup,
        recorded: Option<&BackupStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<BackupStatus> {
        let snapshot = observed.snapshots.agents.as_ref();
        let store = snapshot.and_then(|it| it.recent(now)?.store.as_ref());
        let status = recorded.filter(|_| backup.is_complete).cloned();
        if let Some(status) = status.or_else(|| backup.made(store?, observed)) {
            let readiness = backup.of_complete(&status, observed);
            return Report::new(status, readiness, Writes::default());
        }
        let cause = match backup.subject(observed) {
            Ok(subject) => backup.waiting(subject, store),
            Err(cause) => cause,
        };
        let is_due = store.is_some_and(|it| !it.requested.contains(&backup.identity.uid));
        let request = backup
            .server(observed)
            .filter(|_| is_due)
            .and_then(|(host, keys)| {
                Some(AgentTask {
                    host,
                    password: Keys::agent_password(&keys, observed)?,
                    path: BACKUP_PATH,
                    argument: backup.identity.uid.clone(),
                })
            });
        Report {
            actions: Vec::from_iter(request.map(|task| Action::Agent(Box::new(task)))),
            wake_at: Some(soon(now)),
            ..Report::new(
                BackupStatus::default(),
                Readiness::from(cause),
                Writes::default(),
            )
        }
    }
}

impl ValidatedBackup {
    fn subject(&self, observed: &Observed) -> Result<Subject, RootCause> {
        let name = self.spec.subject();
        let missing = |detail: String| self.identity.cause(Reason::DependencyMissing, detail);
        let no_store = |noun: &str, field: &str| {
            let fix = Fix::change(field, format!("add `backup: {{}}` to the {noun}"))
                .in_object(&volume::declaring_object(name));
            missing(format!("the {noun} '{name}' has no store for backups")).with_fix(fix)
        };
        if self.spec.volume.is_some() {
            let volume = ValidatedVolume::find(name, &self.settings, observed).map_err(missing)?;
            if volume.is_at_rest() {
                let detail =
                    format!("the volume '{name}' has left the spec, and its backups have ended");
                return Err(missing(detail).with_fix(Fix::outside("add it to `volumes` again")));
            }
            let ValidatedVolume {
                backup, recorded, ..
            } = volume;
            let backup = backup.ok_or_else(|| {
                no_store("volume", &format!("spec.volumes[{}].backup", recorded.name))
            })?;
            return Ok(Subject {
                agent: Agent::Volume,
                store: backup.store,
                backups: recorded.backup,
                cause: recorded.protection_cause,
            });
        }
        let database = observed
            .database(name)
            .ok_or_else(|| missing(format!("the database '{name}' does not exist")))?;
        let declared = Agent::of(&database.spec).zip(database.spec.backup.clone());
        let (agent, backup) = declared.ok_or_else(|| no_store("database", "spec.backup"))?;
        let status = database.status.clone().unwrap_or_default();
        Ok(Subject {
            agent,
            store: backup.store.unwrap_or_default(),
            backups: status.backup,
            cause: status.protection_cause,
        })
    }

    /// Host of the backup server, and name of its Secret. `None` if there is nothing to ask it.
    fn server(&self, observed: &Observed) -> Option<(String, String)> {
        let agent = self
            .subject(observed)
            .ok()
            .filter(|_| !self.is_complete)?
            .agent;
        let name = self.spec.subject();
        Some((
            self.identity
                .host(&agent.server(name), &self.settings.cluster_domain),
            agent.keys(name),
        ))
    }

    /// The status, once the store has the backup.
    fn made(&self, store: &StoreStatus, observed: &Observed) -> Option<BackupStatus> {
        let mut backups = store.backups.iter();
        let made = backups.find(|it| it.request.as_ref() == Some(&self.identity.uid))?;
        Some(BackupStatus {
            label: Some(made.label.clone()),
            ended_at: Some(Time(made.ended_at)),
            bytes: made.bytes.try_into().ok(),
            store: Some(self.subject(observed).ok()?.store),
            ..BackupStatus::default()
        })
    }

    fn of_complete(&self, status: &BackupStatus, observed: &Observed) -> Readiness {
        let oldest = || {
            let Subject { store, backups, .. } = self.subject(observed).ok()?;
            is_same_store(&store, status.store.as_ref()?).then_some(backups?.reachable_from)
        };
        if oldest() > status.ended_at {
            let detail = "the store no longer has the backup: it is older than `backup.keep`, or the store was lost";
            return self.identity.cause(Reason::BackupExpired, detail).into();
        }
        Readiness::available("the backup is complete")
    }

    fn waiting(&self, subject: Subject, store: Option<&StoreStatus>) -> RootCause {
        let mut failed = store.iter().flat_map(|store| &store.failed);
        if let Some((_, cause)) = failed.rfind(|(id, _)| *id == self.identity.uid) {
            let detail = format!("an attempt has failed: {}", diagnosis::quoted(cause));
            return self.identity.cause(Reason::BackupFailed, detail);
        }
        let is_usable = store.is_some_and(|store| store.problem.is_none());
        match subject.cause.filter(|_| !is_usable) {
            Some(cause) => self
                .identity
                .cause(Reason::DependencyNotReady, cause.to_string()),
            None => self
                .identity
                .cause(Reason::Progressing, "the backup is not complete yet"),
        }
    }
}
