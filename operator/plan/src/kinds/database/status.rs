//! Status of a database: its state, its root cause and its address.

use jiff::Timestamp;
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::Pod};
use orlop_crds::{
    BindingReference, DatabaseTierStatus, Reason, RootCause, database_tier::EffectiveDatabase,
};

use super::{
    build::{self, SecretProblem},
    validate::{Engine, ValidatedDatabase},
};
use crate::{
    Kind, Object, ObjectName, Observed, Readiness,
    kube::diagnosis::{self, Cause},
};

/// State of a database in one pass.
pub(super) struct View<'a> {
    pub(super) database: &'a ValidatedDatabase,
    pub(super) observed: &'a Observed,
    pub(super) now: Timestamp,
}

impl View<'_> {
    pub(super) fn status(&self) -> DatabaseTierStatus {
        let database = self.database;
        let status = DatabaseTierStatus {
            binding: Some(BindingReference::of(&database.tier.name)),
            ..DatabaseTierStatus::default()
        };
        match &database.engine {
            Engine::Postgres(postgres) => {
                let reached = postgres.volumes.reached(self.observed);
                DatabaseTierStatus {
                    summary: Some(format!("{}/1", i32::from(self.is_running()))),
                    endpoint: Some(build::own_endpoint(database)),
                    effective: Some(EffectiveDatabase {
                        image: postgres.image.clone(),
                        version: postgres.version,
                        storage: reached.size,
                        storage_class_name: reached.class,
                        deletion: database.tier.deletion,
                    }),
                    ..status
                }
            }
            Engine::External { secret_name } => {
                let entries = build::external(secret_name, self.observed).unwrap_or_default();
                let entry = |key| entries.get(key).map(String::as_str);
                let address = || Some((entry("host")?, entry("port")?, entry("database")?));
                DatabaseTierStatus {
                    endpoint: address()
                        .map(|(host, port, database)| build::endpoint(host, port, database)),
                    ..status
                }
            }
        }
    }

    pub(super) fn readiness(&self, problem: Option<SecretProblem>) -> Readiness {
        match &self.database.engine {
            Engine::Postgres(postgres) if self.is_running() => {
                let remarks = postgres.volumes.remarks(self.observed);
                Readiness::available(format!("the primary accepts connections{remarks}"))
            }
            Engine::Postgres(postgres) => postgres
                .volumes
                .explain(self.pod_cause(), self.observed)
                .into(),
            Engine::External { secret_name } => match problem {
                None => Readiness::available(format!("the binding follows Secret '{secret_name}'")),
                Some(problem) => self.secret_cause(secret_name, problem).into(),
            },
        }
    }

    fn pod_cause(&self) -> RootCause {
        let pods: Vec<&Pod> = self.observed.pods.iter().collect();
        let cause = diagnosis::diagnose(None, &pods, self.observed, self.now)
            .filter(|cause| !is_recovering(cause))
            .unwrap_or_else(|| Cause {
                reason: Reason::Starting,
                message: "the primary is starting".to_owned(),
            });
        let tier = &self.database.tier;
        cause.at(
            &tier.component,
            &ObjectName::new(Kind::StatefulSet, &tier.name),
        )
    }

    fn secret_cause(&self, secret_name: &str, problem: SecretProblem) -> RootCause {
        let message = match problem {
            SecretProblem::SecretMissing => "does not exist".to_owned(),
            SecretProblem::KeysMissing(keys) => {
                let keys: Vec<_> = keys.iter().map(|key| format!("'{key}'")).collect();
                format!("has no {}", keys.join(", "))
            }
        };
        let cause = Cause {
            reason: Reason::ConfigMissing,
            message,
        };
        let secret = ObjectName::new(Kind::Secret, secret_name);
        RootCause {
            fix: "create what is missing, or correct `external.secretName`".to_owned(),
            ..cause.at(&self.database.tier.component, &secret)
        }
    }

    /// Whether the pod with the present template is ready.
    fn is_running(&self) -> bool {
        let name = &self.database.tier.name;
        let Some(Object::StatefulSet(set)) = self.observed.get(Kind::StatefulSet, name) else {
            return false;
        };
        let StatefulSet {
            metadata, status, ..
        } = set.as_ref();
        status.as_ref().is_some_and(|status| {
            status.observed_generation >= metadata.generation
                && status.ready_replicas >= Some(1)
                && status.current_revision == status.update_revision
        })
    }
}

/// Whether the server answers but rejects connections (`pg_isready` ends with 1). It is starting,
/// or replays its log after a crash.
fn is_recovering(cause: &Cause) -> bool {
    cause.reason == Reason::ProbeFailing && cause.message.contains("rejecting connections")
}
