//! Patroni's ConfigMaps, which `render` and `plan` fill in its place.

use k8s_openapi::api::core::v1::ConfigMap;
use kube::api::ObjectMeta;
use orlop_crds::DatabaseTier;
use orlop_plan::{DatabaseNames, Object};

/// Suffix of the ConfigMap with the lock. In each ConfigMap, also the annotation with the pod of the
/// primary.
pub(crate) const LEADER: &str = "leader";
/// Suffix of the ConfigMap with the last primary and its standbys.
pub(crate) const SYNC: &str = "sync";
/// Suffix of the ConfigMap with the request for a switchover.
pub(crate) const FAILOVER: &str = "failover";

/// The record of the first primary, after which the operator creates the standbys. `None` for a
/// database without Patroni.
pub(crate) fn first_election(database: &DatabaseTier) -> Option<Object> {
    let name = database.metadata.name.as_deref()?;
    let config_map = ConfigMap {
        metadata: ObjectMeta {
            name: Some(DatabaseNames(name).patroni(SYNC)),
            annotations: Some([(LEADER.to_owned(), DatabaseNames(name).pod(0))].into()),
            ..ObjectMeta::default()
        },
        ..ConfigMap::default()
    };
    (database.spec.postgres.is_some() && database.spec.standbys() > Some(0))
        .then(|| config_map.into())
}
