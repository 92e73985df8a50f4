//! Metrics of sign-in.

use prometheus_client::{
    metrics::{counter::Counter, family::Family},
    registry::Registry,
};

#[derive(Clone, Debug, Default)]
pub(crate) struct Metrics {
    key_failures: Family<[(&'static str, String); 1], Counter>,
    pub(super) failed_logins: Counter,
    pub(super) reused_tokens: Counter,
}

impl Metrics {
    pub(crate) fn register(registry: &mut Registry) -> Self {
        let metrics = Self::default();
        registry.register(
            "orlop_api_issuer_failures",
            "Failed reads of the keys of an issuer",
            metrics.key_failures.clone(),
        );
        registry.register(
            "orlop_api_failed_logins",
            "Wrong passwords and unknown users",
            metrics.failed_logins.clone(),
        );
        registry.register(
            "orlop_api_reused_refresh_tokens",
            "Sessions that have ended because an old refresh token was used",
            metrics.reused_tokens.clone(),
        );
        metrics
    }

    pub(super) fn key_read_failed(&self, issuer: &str) {
        let labels = [("issuer", issuer.to_owned())];
        self.key_failures.get_or_create(&labels).inc();
    }
}
