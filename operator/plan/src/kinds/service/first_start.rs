//! The first pods of a service wait for its data services, and for the migration that its application names.
//!
//! Many programs exit if their database does not answer. The kubelet would restart them after ever
//! longer pauses, which continue after the database has become ready.

use orlop_crds::AppService;

use super::validate::{ValidatedService, Workload};
use crate::{Kind, Observed, Reconcile as _};

/// What the first revision waits for. `None` once a revision was stored or started, so that a data
/// service that is not ready never delays a release or a repair.
pub(super) fn waits_for(service: &ValidatedService, observed: &Observed) -> Option<String> {
    // The API runtime waits by itself, and so does a migration.
    let is_waiting_itself =
        matches!(service.workload, Workload::Api(_)) || service.release.migrate.is_some();
    let has_started =
        observed.controller_revisions().next().is_some() || observed.deployments().next().is_some();
    if is_waiting_itself || has_started {
        return None;
    }
    let migration = || {
        Some(format!(
            "the migration of '{}'",
            service.awaited_migration.as_ref()?
        ))
    };
    unready_data_service(service, observed).or_else(migration)
}

/// A used data service that is not ready, as the end of a sentence with "waits for".
pub(super) fn unready_data_service(
    service: &ValidatedService,
    observed: &Observed,
) -> Option<String> {
    let mut used = AppService::references(service).into_iter();
    let unready = used.find(|it| it.kind != Kind::AppService && !observed.ready.contains(it))?;
    Some(format!("{} '{}' to be ready", unready.kind, unready.name))
}
