//! Metrics of purges.

use prometheus_client::{
    metrics::{counter::Counter, gauge::Gauge},
    registry::Registry,
};

#[derive(Clone, Debug, Default)]
pub(crate) struct Metrics {
    pub(super) purged: Counter,
    pub(super) failures: Counter,
    pub(super) waiting: Gauge,
}

impl Metrics {
    pub(crate) fn register(registry: &mut Registry) -> Self {
        let metrics = Self::default();
        registry.register(
            "orlop_api_purged_keys",
            "Surrogate keys whose purge the CDN has confirmed",
            metrics.purged.clone(),
        );
        registry.register(
            "orlop_api_purge_failures",
            "Attempts at a purge that have failed and are repeated",
            metrics.failures.clone(),
        );
        registry.register(
            "orlop_api_purges_waiting",
            "Surrogate keys that are due and not being sent, counted up to 10,001",
            metrics.waiting.clone(),
        );
        metrics
    }
}
