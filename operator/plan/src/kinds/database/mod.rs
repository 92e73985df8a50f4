//! DatabaseTier: PostgreSQL with its standbys and backups, MongoDB, or the binding of an external
//! database. MongoDB has the module `mongodb`. It shares `agent`, `backups`, `keys`, `protection`, `restores`
//! and `server` with PostgreSQL, which the other modules are about.
//!
//! Each node is a StatefulSet with one pod, in which `orlop-postgres-agent` runs PostgreSQL. With
//! standbys, Patroni elects the primary. A backup server beside the nodes archives the log and makes
//! the backups. None of that needs the operator, which only changes the set of nodes, restarts them
//! in a safe order, and executes Restores.

pub(crate) mod agent;
mod backups;
mod binding;
mod build;
mod entry_point;
mod external;
mod first_node;
pub(crate) mod flows;
pub(crate) mod keys;
mod login;
pub mod mongodb;
mod names;
mod nodes;
mod pass;
mod patroni;
mod plan;
mod protection;
pub(crate) mod protocol;
mod restores;
mod restoring;
mod runner;
pub(crate) mod server;
mod settings;
mod status;
mod validate;

use jiff::Timestamp;
use orlop_crds::{DatabaseTier, DatabaseTierStatus, environment::Rules};

pub(crate) use self::binding::{READ_URI, READ_URL};
use self::{
    backups::Backups,
    keys::Keys,
    protocol::PostgresSource,
    validate::{Engine, ValidatedDatabase},
};
pub use self::{login::DatabaseLogin, names::Names};
use crate::{
    Invalid, Kind, ObjectName, Observed, Reconcile, Report, Settings, Sources, kinds::environment,
    kube::diagnosis,
};

impl Reconcile for DatabaseTier {
    type Valid = ValidatedDatabase;

    const FIELD_MANAGER: &'static str = "orlop-databasetier";
    const CHILDREN: &'static [Kind] = &[
        Kind::Secret,
        Kind::ConfigMap,
        Kind::CronJob,
        Kind::Deployment,
        Kind::Job,
        Kind::PodDisruptionBudget,
        Kind::Role,
        Kind::RoleBinding,
        Kind::Service,
        Kind::ServiceAccount,
        Kind::StatefulSet,
    ];

    fn validate(&self, settings: &Settings) -> Result<ValidatedDatabase, Invalid> {
        validate::validate(self, settings)
    }

    fn secrets(database: &ValidatedDatabase) -> Vec<String> {
        let (tier, names) = (&database.tier, Names(&database.tier.name));
        let mut secrets = vec![tier.object_name(binding::BINDING), names.variables()];
        match &database.engine {
            Engine::External { secret_name, .. } => secrets.push(secret_name.clone()),
            Engine::MongoDb(mongodb) => {
                secrets.push(tier.object_name(build::AUTH));
                secrets.extend(mongodb.secrets());
            }
            Engine::Postgres(postgres) => {
                let own = [build::AUTH, entry_point::STATEMENTS];
                secrets.extend(own.map(|part| tier.object_name(part)));
                secrets.push(names.keys());
                let stores = postgres.backup.iter().map(|backup| &backup.store);
                secrets.extend(stores.flat_map(server::secrets));
            }
        }
        secrets
    }

    fn configuration(database: &ValidatedDatabase, observed: &Observed) -> Vec<ObjectName> {
        if let Engine::MongoDb(mongodb) = &database.engine {
            return mongodb.claims(observed);
        }
        let Some(pass) = database.pass(observed) else {
            return Vec::new();
        };
        let nodes = (0..=pass.postgres.standbys).chain(pass.existing());
        let pods = nodes.map(|node| pass.names().pod(node));
        let mut claims = pass.postgres.volumes.claims(pods, observed);
        claims.extend(first_node::claims(pass));
        claims.extend(restoring::claim(pass));
        claims.extend(pass.backups().and_then(Backups::claim_name));
        claims
    }

    fn needs_certificate(database: &ValidatedDatabase, observed: &Observed) -> Option<Vec<String>> {
        if let Engine::MongoDb(mongodb) = &database.engine {
            return mongodb.missing_certificate(observed);
        }
        let pass = database.pass(observed)?;
        let (tier, names) = (pass.tier, pass.names());
        let services = [tier.name.clone(), names.read(), names.backup()];
        let domain = &pass.postgres.cluster_domain;
        Keys::missing_certificate(tier, &names.keys(), &services, domain, observed)
    }

    fn broken_rules(&self, _: &ValidatedDatabase, rules: &Rules, _: &Observed) -> Vec<String> {
        environment::broken_rules(&self.clone().into(), rules)
    }

    fn sources(database: &ValidatedDatabase, observed: &Observed) -> Sources {
        if let Engine::MongoDb(mongodb) = &database.engine {
            return Sources {
                mongodb: mongodb.source(observed),
                postgres: mongodb.backup_source(),
                ..Sources::default()
            };
        }
        let pass = database.pass(observed);
        let pass = pass.filter(|pass| runner::agent_image(*pass).is_some());
        let source = pass.map(|pass| {
            let address = |node| Some((node, diagnosis::address(pass.pod(node)?)?));
            PostgresSource {
                nodes: pass.with_pods().filter_map(address).collect(),
                store: pass.backups().map(|_| pass.host(&pass.names().backup())),
                search: None,
            }
        });
        Sources {
            postgres: source,
            ..Sources::default()
        }
    }

    fn plan(
        database: &ValidatedDatabase,
        recorded: Option<&DatabaseTierStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<DatabaseTierStatus> {
        let tier = &database.tier;
        let mut report = match &database.engine {
            Engine::MongoDb(mongodb) => return mongodb::plan(mongodb, observed, now),
            Engine::External {
                secret_name,
                is_mongodb: true,
            } => {
                return mongodb::external::plan(tier, secret_name, recorded, observed);
            }
            Engine::External { secret_name, .. } => {
                external::plan(tier, secret_name, recorded, observed)
            }
            Engine::Postgres(postgres) => {
                let pass = pass::Pass {
                    tier,
                    postgres,
                    observed,
                };
                plan::plan(pass, now)
            }
        };
        report.status.flows = flows::of(database, observed);
        report
    }
}
