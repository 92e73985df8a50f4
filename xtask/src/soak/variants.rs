//! Live tests that `test` leaves to `soak variants`.

/// Beginnings of their names. Each repeats on the cluster what a quicker test of `test` proves, and
/// the comment above it names that test. `plan` is `operator/plan`.
pub(crate) const VARIANTS: &[&str] = &[
    // plan/tests/simulator/lost_writes.rs and random_faults.rs; alone/many_applications.rs restarts
    // the operator.
    "alone::killed_operator::",
    "alone::unreachable_api_server::",
    // runtime-services/worker/tests/broker
    "runtimes::worker::",
    // plan/tests/simulator/admission.rs
    "stories::admission::",
    // stories/shop.rs and alone/many_applications.rs
    "stories::at_rest::",
    // stories/database.rs and plan/tests/kinds/broker.rs
    "stories::broker::deleted_objects_",
    "stories::cache::deleted_objects_",
    // plan/tests/kinds/database.rs and stories/broker.rs
    "stories::database::a_database_that_is_created_again_",
    // plan/tests/kinds/volumes.rs
    "stories::database::a_wrong_storage_class_",
    // plan/tests/cache/resizing.rs and runtime-services/cache/tests/servers
    "stories::cache_changes::a_cache_gets_replicas_",
    // plan/tests/kinds/{broker,cache_tier}.rs, plan/src/kube/diagnosis/tests.rs and
    // runtime-services/api/tests/rest/migrations.rs; alone/causes.rs has the causes of a service.
    "stories::causes::",
    // plan/tests/simulator/data_services.rs
    "stories::deletion::",
    "stories::operation::objects_of_a_deleted_owner_",
    // plan/tests/kinds/edits.rs
    "stories::edited_fields::every_edited_field_of_data_services_",
    // plan/tests/kinds/kept_volumes.rs and runtime-services/postgres/src/copies.rs
    "stories::kept_volumes::a_primary_that_was_demoted_",
    "stories::kept_volumes::rows_that_the_chosen_node_lacks_",
    // operator/schema/src/corpus/tests.rs
    "stories::manifests::",
    // plan/tests/simulator/scenarios.rs
    "stories::name_conflicts::",
    "stories::releases::checks::a_revision_that_fails_a_check_before_",
    "stories::releases::quota::",
    // plan/src/kube/quota/tests.rs
    "stories::operation::a_quota_on_limits_",
    // runtime-services/api/tests/{rest/faults.rs,cache,events}
    "stories::outage::",
    // plan/src/release/tests.rs and plan/src/release/tests
    "stories::releases::checks::a_revision_that_misses_its_deadline_",
    "stories::releases::commands::a_newer_revision_",
    "stories::releases::commands::a_paused_release_",
    "stories::releases::commands::a_release_can_be_aborted_",
    "stories::releases::resizing::",
    // plan/tests/simulator
    "stories::releases::jobs::a_failed_check_job_",
    // plan/tests/simulator/{autoscaling,isolation,taken_back,volumes,handover}.rs
    "stories::releases::autoscaling::",
    "stories::releases::isolation::",
    "stories::releases::taken_back::",
    "stories::releases::volumes::",
    "stories::pruning::a_renamed_service_",
    // plan/tests/worker_pool/release.rs
    "stories::releases::workers::",
];

pub(crate) fn is_variant(test: &str) -> bool {
    VARIANTS.iter().any(|start| test.starts_with(start))
}
