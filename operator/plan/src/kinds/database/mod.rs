//! DatabaseTier: PostgreSQL with one primary on a volume, or the binding of an external database.

mod build;
mod login;
mod settings;
mod status;
mod validate;

use jiff::Timestamp;
use orlop_crds::{DatabaseTier, DatabaseTierStatus};

pub use self::login::DatabaseLogin;
use self::{
    build::{AUTH, BINDING, DesiredObjects, STATEMENTS},
    status::View,
    validate::{Engine, ValidatedDatabase},
};
use crate::{
    Invalid, Kind, ObjectName, Observed, Reconcile, Report, Settings, Writes,
    engine::next_while_starting,
};

impl Reconcile for DatabaseTier {
    type Valid = ValidatedDatabase;

    const FIELD_MANAGER: &'static str = "orlop-databasetier";
    const CHILDREN: &'static [Kind] = &[
        Kind::Secret,
        Kind::ConfigMap,
        Kind::Service,
        Kind::StatefulSet,
    ];

    fn validate(&self, settings: &Settings) -> Result<ValidatedDatabase, Invalid> {
        validate::validate(self, settings)
    }

    fn secrets(database: &ValidatedDatabase) -> Vec<String> {
        let own = [BINDING, AUTH, STATEMENTS].map(|part| database.tier.object_name(part));
        let external = match &database.engine {
            Engine::External { secret_name } => Some(secret_name.clone()),
            Engine::Postgres(_) => None,
        };
        own.into_iter().chain(external).collect()
    }

    fn configuration(database: &ValidatedDatabase, observed: &Observed) -> Vec<ObjectName> {
        let pod = database.tier.object_name("0");
        let volumes = database.volumes();
        volumes.map_or_else(Vec::new, |volumes| volumes.claims([pod], observed))
    }

    fn plan(
        database: &ValidatedDatabase,
        recorded: Option<&DatabaseTierStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<DatabaseTierStatus> {
        let DesiredObjects { objects, problem } = build::objects(database, observed);
        // An incomplete external Secret does not delete the existing binding.
        let binding = ObjectName::new(Kind::Secret, &database.tier.object_name(BINDING));
        let mut writes = Writes::new(objects, [binding], recorded, observed);
        if let Some(volumes) = database.volumes() {
            writes.list.extend(volumes.writes(&database.tier, observed));
        }
        let view = View {
            database,
            observed,
            now,
        };
        let readiness = view.readiness(problem);
        Report {
            wake_at: next_while_starting(readiness.reason(), now),
            ..Report::new(view.status(), readiness, writes)
        }
    }
}
