//! Backup: asks the backup server of a database for one backup, and records where it is.
//!
//! The request has the UID of the object, and the backup keeps it in the store. So a repeated
//! request makes no second backup.

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use orlop_contract::backup::{BACKUP_PATH, StoreStatus};
use orlop_crds::{
    Backup, BackupStatus, CommonStatus as _, ConditionType, DatabaseTier, DeletionPolicy, Fix,
    Reason, RootCause, database_tier::Store,
};

use crate::{
    Action, AgentTask, AgentsSource, Invalid, Kind, Needs, ObjectName, Observed, Readiness,
    Reconcile, Report, Settings, Sources, Writes, diagnosis,
    engine::soon,
    kinds::database::{agent::Agent, backup::server::is_same_store, keys::Keys},
    tier::Tier,
};

/// A validated Backup.
#[derive(Clone, Debug)]
pub struct ValidatedBackup {
    identity: Tier,
    database: String,
    cluster_domain: String,
    is_complete: bool,
}

impl Reconcile for Backup {
    type Valid = ValidatedBackup;

    const FIELD_MANAGER: &'static str = "orlop-backup";
    const CHILDREN: &'static [Kind] = &[];

    fn validate(&self, settings: &Settings) -> Result<ValidatedBackup, Invalid> {
        let identity = Tier::new("Backup", &self.metadata, DeletionPolicy::Delete)?;
        Ok(ValidatedBackup {
            cluster_domain: settings.cluster_domain.clone(),
            identity,
            database: self.spec.database.clone(),
            is_complete: self.status.as_ref().is_some_and(|it| it.label.is_some()),
        })
    }

    fn references(backup: &ValidatedBackup) -> Vec<ObjectName> {
        vec![ObjectName::new(Kind::DatabaseTier, &backup.database)]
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
        let cause = match backup.database(observed) {
            Ok((database, _)) => backup.waiting(database, store),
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
    /// The database and its store.
    fn database<'a>(&self, observed: &'a Observed) -> Result<(&'a DatabaseTier, Store), RootCause> {
        let name = &self.database;
        let missing = |detail: String| self.identity.cause(Reason::DependencyMissing, detail);
        let database = observed.database(name);
        let database =
            database.ok_or_else(|| missing(format!("the database '{name}' does not exist")))?;
        let backup = database.spec.backup.as_ref().ok_or_else(|| {
            missing(format!("the database '{name}' has no store for backups")).with_fix(
                Fix::change("spec.backup", "add `backup: {}` to the database")
                    .in_object(&ObjectName::new(Kind::DatabaseTier, name)),
            )
        })?;
        Ok((database, backup.store.clone().unwrap_or_default()))
    }

    /// Host of the database's backup server, and name of its Secret. `None` if there is nothing to ask it.
    fn server(&self, observed: &Observed) -> Option<(String, String)> {
        let (database, _) = self.database(observed).ok().filter(|_| !self.is_complete)?;
        let agent = Agent::of(&database.spec)?;
        let host = self
            .identity
            .host(&agent.server(&self.database), &self.cluster_domain);
        Some((host, agent.keys(&self.database)))
    }

    /// The status, once the store has the backup.
    fn made(&self, store: &StoreStatus, observed: &Observed) -> Option<BackupStatus> {
        let mut backups = store.backups.iter();
        let made = backups.find(|it| it.request.as_ref() == Some(&self.identity.uid))?;
        Some(BackupStatus {
            label: Some(made.label.clone()),
            ended_at: Some(Time(made.ended_at)),
            bytes: made.bytes.try_into().ok(),
            store: Some(self.database(observed).ok()?.1),
            ..BackupStatus::default()
        })
    }

    fn of_complete(&self, status: &BackupStatus, observed: &Observed) -> Readiness {
        let oldest = || {
            let (database, store) = self.database(observed).ok()?;
            let present = database.status.as_ref()?.backup.as_ref()?;
            is_same_store(&store, status.store.as_ref()?).then_some(&present.reachable_from)
        };
        if oldest() > status.ended_at.as_ref() {
            let detail = "the store no longer has the backup: it is older than `backup.keep`, or the store was lost";
            return self.identity.cause(Reason::BackupExpired, detail).into();
        }
        Readiness::available("the backup is complete")
    }

    fn waiting(&self, database: &DatabaseTier, store: Option<&StoreStatus>) -> RootCause {
        let mut failed = store.iter().flat_map(|store| &store.failed);
        if let Some((_, cause)) = failed.rfind(|(id, _)| *id == self.identity.uid) {
            let detail = format!("an attempt has failed: {}", diagnosis::quoted(cause));
            return self.identity.cause(Reason::BackupFailed, detail);
        }
        let status = database.status.as_ref();
        let protected = status.and_then(|it| it.condition(ConditionType::DataProtected));
        let is_usable = store.is_some_and(|store| store.problem.is_none());
        match protected.filter(|it| it.status == "False" && !is_usable) {
            Some(it) => self
                .identity
                .cause(Reason::DependencyNotReady, it.message.clone()),
            None => self
                .identity
                .cause(Reason::Progressing, "the backup is not complete yet"),
        }
    }
}
