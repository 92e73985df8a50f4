//! DatabaseTier: a PostgreSQL or a MongoDB that Orlop runs, or the binding of an external one.
//!
//! Each engine has a module, and neither uses the other. They share `backup` for backups and restores,
//! `lasting_records` for the records of restores that outlive a deletion, `agent` for the pods that run Orlop's agents,
//! and `keys` for the certificate of those pods.

pub(crate) mod agent;
pub(crate) mod backup;
pub(crate) mod keys;
mod lasting_records;
pub mod mongodb;
pub(crate) mod postgres;
mod validate;

use jiff::Timestamp;
use orlop_crds::{
    BindingReference, DatabaseTier, DatabaseTierStatus, RootCause, environment::Rules,
};

use self::{
    agent::Agent,
    postgres::Pass,
    validate::{Engine, ValidatedDatabase},
};
use crate::{
    BrokenRule, Invalid, Kind, Needs, ObjectName, Observed, Reconcile, Report, Settings,
    engine::rules, program::bindings, tier,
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

    fn unwatched(database: &ValidatedDatabase, observed: &Observed) -> Vec<ObjectName> {
        let tier = &database.tier;
        let (credentials, of_engine) = match &database.engine {
            Engine::External { secret_name, .. } => (secret_name.clone(), Vec::new()),
            Engine::MongoDb(mongodb) => (tier.auth_secret(), mongodb.unwatched(observed)),
            Engine::Postgres(postgres) => (
                tier.auth_secret(),
                postgres::unwatched(Pass::new(tier, postgres, observed)),
            ),
        };
        let binding = BindingReference::of(&tier.name).name;
        let secrets = [binding, bindings::variables_secret(&tier.name), credentials];
        [ObjectName::secrets(secrets), of_engine].concat()
    }

    fn needs(database: &ValidatedDatabase, observed: &Observed) -> Needs {
        match &database.engine {
            Engine::External { .. } => Needs::default(),
            Engine::MongoDb(mongodb) => mongodb.needs(observed),
            Engine::Postgres(postgres) => {
                postgres::needs(Pass::new(&database.tier, postgres, observed))
            }
        }
    }

    fn broken_rules(&self, _: &ValidatedDatabase, rules: &Rules, _: &Observed) -> Vec<BrokenRule> {
        rules::broken_rules(&self.clone().into(), rules)
    }

    /// A Backup expires when the range of the store begins after it.
    fn has_news_for_readers(&self, before: &Self) -> bool {
        let oldest =
            |database: &Self| Some(database.status.as_ref()?.backup.as_ref()?.reachable_from.0);
        oldest(self) != oldest(before)
    }

    fn field(&self, setting: &str, cause: &RootCause) -> Option<String> {
        Agent::of(&self.spec)?.field(self.metadata.name.as_deref()?, setting, &cause.object)
    }

    fn plan(
        database: &ValidatedDatabase,
        recorded: Option<&DatabaseTierStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<DatabaseTierStatus> {
        let tier = &database.tier;
        let (keys, volumes, plan_nodes): (_, _, &dyn Fn() -> _) = match &database.engine {
            Engine::MongoDb(mongodb) => (
                mongodb::keys_name(&tier.name),
                &mongodb.nodes.volumes,
                &|| mongodb::plan(mongodb, observed, now),
            ),
            Engine::Postgres(postgres) => {
                (Agent::Postgres.keys(&tier.name), &postgres.volumes, &|| {
                    postgres::plan(Pass::new(tier, postgres, observed), now)
                })
            }
            Engine::External {
                secret_name,
                is_mongodb: true,
            } => return mongodb::external::plan(tier, secret_name, recorded, observed),
            Engine::External { secret_name, .. } => {
                return postgres::external::plan(tier, secret_name, recorded, observed);
            }
        };
        if let Some(report) = lasting_records::read_back(tier, &keys, recorded, observed, now) {
            return report;
        }
        let mut report = plan_nodes();
        report.status.volumes = tier::report_losses(&mut report, tier, volumes, observed, now);
        report
    }
}
