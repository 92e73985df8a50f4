//! The store from which a Restore gets its data, and the server that reads it.

use orlop_contract::{
    HEALTH_PORT,
    backup::{Search, Target, restore_key},
    postgres::BACKUP_PORT,
};
use orlop_crds::{Backup, DatabaseTier, Fix, Flow, Reason, RootCause, database_tier::Store};

use super::validate::ValidatedRestore;
use crate::{
    AgentsSource, Kind, Object, Observed,
    isolation::{Peer, Pods, flows::flow},
    kinds::database::{
        agent::Agent,
        backup::{
            flows,
            server::{Means, Server, is_same_store},
        },
        keys::Keys,
    },
    kube::labels,
};

pub(super) struct Origin<'a> {
    restore: &'a ValidatedRestore,
    /// The DatabaseTier whose data is replaced.
    destination: &'a DatabaseTier,
    agent: Agent,
    /// Name of the DatabaseTier that made the backups.
    database: &'a str,
    pub(super) store: Store,
    target: Target,
    /// Whether the Restore starts a server, because that DatabaseTier has none for this store.
    pub(super) has_own_server: bool,
}

impl ValidatedRestore {
    /// Name of the Restore's own server and of its Secret.
    pub(super) fn own_server(&self) -> String {
        self.identity.object_name("pg-source")
    }

    /// The target with a label in place of the name of a Backup, and that Backup.
    pub(super) fn resolved_target<'a>(
        &self,
        observed: &'a Observed,
    ) -> Result<(Target, Option<&'a Backup>), RootCause> {
        let backup = observed.references::<Backup>().next();
        let made = backup.and_then(|backup| backup.status.as_ref());
        let target = match (&self.target, made.and_then(|it| it.label.clone())) {
            (Target::Backup(_), Some(label)) => Target::Backup(label),
            // A label starts with its date, and the name of a Backup with a letter.
            (Target::Backup(name), None) if !name.starts_with(|c: char| c.is_ascii_digit()) => {
                let (reason, state) = match backup {
                    Some(_) => (Reason::DependencyNotReady, "is not complete"),
                    None => (Reason::DependencyMissing, "does not exist"),
                };
                return Err(self
                    .identity
                    .cause(reason, format!("the Backup '{name}' {state}")));
            }
            (target, _) => target.clone(),
        };
        if let Some(other) = backup.filter(|backup| backup.spec.volume.is_some() != self.is_volume)
        {
            let detail = format!(
                "the Backup is one of '{}', and a database and a volume cannot replace each other",
                other.spec.subject()
            );
            return Err(self
                .identity
                .cause(Reason::DependencyMissing, detail)
                .with_fix(Fix::outside("create a Restore with another Backup")));
        }
        Ok((target, backup))
    }

    /// The cause if neither the Restore nor its origin names a store.
    pub(super) fn without_store(&self, detail: String) -> RootCause {
        let fix =
            Fix::outside("create a Restore that names the store of the backups in `from.store`");
        self.identity
            .cause(Reason::DependencyMissing, detail)
            .with_fix(fix.with_field("spec.from.store"))
    }

    /// # Errors
    /// The DatabaseTier does not exist, or is external.
    pub(super) fn destination<'a>(
        &self,
        observed: &'a Observed,
    ) -> Result<(&'a DatabaseTier, Agent), RootCause> {
        let database = observed.database(&self.subject);
        database
            .and_then(|it| Some((it, Agent::of(&it.spec)?)))
            .ok_or_else(|| {
                let detail = format!(
                    "no database '{}' with `postgres` or `mongodb` exists",
                    self.subject
                );
                self.identity.cause(Reason::DependencyMissing, detail)
            })
    }
}

impl<'a> Origin<'a> {
    /// # Errors
    /// An object that the Restore waits for.
    pub(super) fn of(
        restore: &'a ValidatedRestore,
        observed: &'a Observed,
    ) -> Result<Self, RootCause> {
        let from = &restore.from;
        let (destination, agent) = restore.destination(observed)?;
        let (target, backup) = restore.resolved_target(observed)?;
        let made = backup.and_then(|backup| backup.status.as_ref());
        let database = from
            .database
            .as_ref()
            .or(backup.and_then(|backup| backup.spec.database.as_ref()));
        let database = database.unwrap_or(&restore.subject);
        let present = observed
            .database(database)
            .filter(|it| Agent::of(&it.spec) == Some(agent))
            .and_then(|it| it.spec.backup.as_ref());
        let present = present.map(|backup| backup.store.clone().unwrap_or_default());
        let store = from
            .store
            .as_ref()
            .or(made.and_then(|it| it.store.as_ref()));
        let store = store.or(present.as_ref()).cloned().ok_or_else(|| {
            let detail =
                format!("no database '{database}' of the same engine with `backup` exists");
            restore.without_store(detail)
        })?;
        // The server of a database does not serve a bucket that another one has written.
        let names_bucket = from.store.as_ref().is_some_and(|store| store.s3.is_some());
        Ok(Self {
            restore,
            destination,
            agent,
            database,
            has_own_server: names_bucket || present.is_none_or(|it| !is_same_store(&it, &store)),
            store,
            target,
        })
    }

    pub(super) fn server(&self) -> Server<'_> {
        Server {
            agent: self.agent,
            owner: &self.restore.identity,
            name: self.either(Agent::server),
            store: &self.store,
            database: self.database,
        }
    }

    /// The connections of the Restore's own server, and those of the Job that reads the store.
    pub(super) fn flows(&self) -> Vec<Flow> {
        let (identity, job) = (
            &self.restore.identity,
            &flows::restore_jobs(&self.restore.subject),
        );
        let (server, mut all) = if self.has_own_server {
            let server = Pods::of(Kind::Restore, &identity.name);
            let mut all = flows::to_store(&server, &self.store, &identity.namespace);
            all.push(flow(Peer::Operator, &server, [HEALTH_PORT]));
            (server, all)
        } else {
            (
                Pods::of(Kind::DatabaseTier, self.database).part(labels::BACKUP_ROLE),
                Vec::new(),
            )
        };
        match self.agent {
            Agent::Postgres => all.push(flow(job, &server, [BACKUP_PORT, HEALTH_PORT])),
            Agent::MongoDb | Agent::Volume => {
                all.extend(flows::to_store(job, &self.store, &identity.namespace));
            }
        }
        all
    }

    /// Shards cannot be merged into a replica set without routers.
    pub(super) fn may_have_shards(&self) -> bool {
        self.destination
            .spec
            .mongodb
            .as_ref()
            .is_some_and(|it| it.shards.is_some())
    }

    /// Name of the Secret with which the server admits clients.
    pub(super) fn keys(&self) -> String {
        self.either(Agent::keys)
    }

    fn either(&self, of_database: fn(Agent, &str) -> String) -> String {
        if self.has_own_server {
            self.restore.own_server()
        } else {
            of_database(self.agent, self.database)
        }
    }

    /// The objects of the Restore's own server.
    pub(super) fn objects(&self, observed: &Observed) -> Vec<Object> {
        if !self.has_own_server {
            return Vec::new();
        }
        let (owner, spec) = (&self.restore.identity, &self.destination.spec);
        let keys = Keys::of(owner, self.keys(), observed);
        let images = &self.restore.settings.images;
        // The image of the Job, because both sides of pgBackRest must have the same version.
        let of_postgres = spec
            .postgres
            .as_ref()
            .map(|it| it.image.as_ref().unwrap_or(&images.postgres));
        let means = Means {
            image: of_postgres.unwrap_or(&images.mongodb_backup),
            member_keys: None,
            pods: &spec.pods,
            resources: spec.backup.as_ref().and_then(|it| it.resources.as_ref()),
            keys: &keys,
            protects: None,
        };
        let server = self.server().objects(means, observed);
        [keys.secret(owner).into()]
            .into_iter()
            .chain(server)
            .collect()
    }

    /// The question for the server. `None` until its Secret is stored.
    pub(super) fn source(&self, observed: &Observed) -> Option<AgentsSource> {
        let (restore, identity) = (self.restore, &self.restore.identity);
        let search = Search {
            id: identity.uid.clone(),
            restore: Some(restore_key(
                &identity.namespace,
                &restore.subject,
                &identity.name,
            )),
            target: self.target.clone(),
        };
        Some(AgentsSource {
            store: Some(identity.host(&self.server().name, &restore.settings.cluster_domain)),
            search: Some((search, Keys::agent_password(&self.keys(), observed)?)),
            ..AgentsSource::default()
        })
    }
}
