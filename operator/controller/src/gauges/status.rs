//! The status of each object as gauges.

use std::{any::Any, fmt, sync::Arc};

use orlop_crds::{
    AppPlatform, AppService, BrokerTier, CacheTier, CommonStatus as _, ConditionType, WorkerPool,
    broker_tier::MessageCount, cache_tier::CacheRole, release::ReleaseRecord,
};
use prometheus_client::encoding::DescriptorEncoder;

use super::family;
use crate::{informers::Digest, key::ObjectKey, kinds::Primary};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Gauge {
    Ready,
    Replicas,
    ReadyReplicas,
    Revision,
    ReleaseStart,
    Held,
    DataProtected,
    CacheNode,
    CertificateExpiry,
    CertificateRenewal,
    DeadLetters,
    Undeclared,
}

/// Each gauge with its name and its description.
const GAUGES: [(Gauge, &str, &str); 12] = [
    (
        Gauge::Ready,
        "orlop_status_ready",
        "1 if the object is ready",
    ),
    (
        Gauge::Replicas,
        "orlop_status_replicas",
        "Replicas of the active revision",
    ),
    (
        Gauge::ReadyReplicas,
        "orlop_status_ready_replicas",
        "Ready replicas of the active revision",
    ),
    (
        Gauge::Revision,
        "orlop_status_revision",
        "Always 1; a label names the active revision",
    ),
    (
        Gauge::ReleaseStart,
        "orlop_status_release_start_time_seconds",
        "Unix time of the start of the current release",
    ),
    (
        Gauge::Held,
        "orlop_status_release_held",
        "1 if the declared revision is held back",
    ),
    (
        Gauge::DataProtected,
        "orlop_status_data_protected",
        "1 if a restore can reach the present state",
    ),
    (
        Gauge::CacheNode,
        "orlop_status_cache_node_ready",
        "1 if the node answers as a member of its cluster",
    ),
    (
        Gauge::CertificateExpiry,
        "orlop_status_certificate_expiry_time_seconds",
        "Unix time at which a certificate of the edge expires",
    ),
    (
        Gauge::CertificateRenewal,
        "orlop_status_certificate_renewal_time_seconds",
        "Unix time by which a certificate of the edge should be renewed",
    ),
    (
        Gauge::DeadLetters,
        "orlop_queue_dead_letters",
        "Jobs that failed in all attempts",
    ),
    (
        Gauge::Undeclared,
        "orlop_queue_undeclared_messages",
        "Jobs in queues that are no longer declared",
    ),
];

/// One series of an object.
#[derive(Debug)]
pub(crate) struct Sample {
    gauge: Gauge,
    /// Those beside the [labels of the object](Digest::labels).
    labels: Box<[(&'static str, String)]>,
    value: i64,
}

pub(super) fn encode(encoder: &mut DescriptorEncoder<'_>, digests: &[Arc<Digest>]) -> fmt::Result {
    GAUGES.into_iter().try_for_each(|(gauge, name, help)| {
        let samples = digests.iter().flat_map(|digest| {
            let samples = digest.samples.iter().filter(|sample| sample.gauge == gauge);
            samples.map(|sample| (digest.labels(sample.labels.clone()), sample.value))
        });
        family(encoder, name, help, samples)
    })
}

impl Sample {
    pub(crate) fn all_of<K: Primary>(object: &K) -> Vec<Self> {
        let mut samples = Samples::default();
        samples.add_conditions(object);
        if let Some(record) = object.status().and_then(K::releases) {
            samples.add_releases(record);
        }
        let object: &dyn Any = object;
        if let Some(service) = object.downcast_ref::<AppService>()
            && let Some(status) = &service.status
        {
            samples.add_replicas(status.replicas, status.ready_replicas);
        } else if let Some(pool) = object.downcast_ref::<WorkerPool>()
            && let Some(status) = &pool.status
        {
            samples.add_replicas(status.replicas, status.ready_replicas);
        } else if let Some(cache) = object.downcast_ref::<CacheTier>() {
            samples.add_nodes(cache);
        } else if let Some(platform) = object.downcast_ref::<AppPlatform>() {
            samples.add_certificates(platform);
        } else if let Some(broker) = object.downcast_ref::<BrokerTier>() {
            samples.add_messages(broker);
        }
        samples.0
    }
}

#[derive(Default)]
struct Samples(Vec<Sample>);

impl Samples {
    fn add<const N: usize>(
        &mut self,
        gauge: Gauge,
        labels: [(&'static str, &str); N],
        value: impl Into<i64>,
    ) {
        self.0.push(Sample {
            gauge,
            labels: labels.map(|(name, value)| (name, value.to_owned())).into(),
            value: value.into(),
        });
    }

    /// An object without a status is not ready, and its reason is empty.
    fn add_conditions<K: Primary>(&mut self, object: &K) {
        let status = object.status();
        let condition = |wanted| status.and_then(|status| status.condition(wanted));
        let reason = condition(ConditionType::Ready).map_or("", |ready| &ready.reason);
        self.add(Gauge::Ready, [("reason", reason)], object.is_ready());
        if let Some(protected) = condition(ConditionType::DataProtected) {
            let is_protected = protected.status == "True";
            self.add(
                Gauge::DataProtected,
                [("reason", &protected.reason)],
                is_protected,
            );
        }
    }

    fn add_releases(&mut self, record: &ReleaseRecord) {
        if let Some(active) = &record.active_revision {
            self.add(Gauge::Revision, [("revision", active)], 1);
        }
        if let Some(release) = &record.release {
            let labels = [("phase", release.phase.as_str()), ("revision", &release.to)];
            let begun = release.begun.as_ref();
            let begun = begun.map_or(release.since.0, |begun| begun.0);
            self.add(Gauge::ReleaseStart, labels, begun.as_second());
        }
        // The name of the variant is also its name in the status.
        let hold = record.hold.as_ref();
        let reason = hold.map_or_default(|hold| format!("{:?}", hold.reason));
        self.add(Gauge::Held, [("reason", &reason)], hold.is_some());
    }

    fn add_replicas(&mut self, all: Option<i32>, ready: Option<i32>) {
        self.add(Gauge::Replicas, [], all.unwrap_or(0));
        self.add(Gauge::ReadyReplicas, [], ready.unwrap_or(0));
    }

    fn add_certificates(&mut self, platform: &AppPlatform) {
        for certificate in platform
            .status
            .iter()
            .flat_map(|status| &status.certificates)
        {
            let labels = [("secret", certificate.secret_name.as_str())];
            let (expiry, renewal) = (certificate.expires_at.0, certificate.renew_by.0);
            self.add(Gauge::CertificateExpiry, labels, expiry.as_second());
            self.add(Gauge::CertificateRenewal, labels, renewal.as_second());
        }
    }

    fn add_nodes(&mut self, cache: &CacheTier) {
        for node in cache.status.iter().flat_map(|status| &status.nodes) {
            let role = match node.role {
                Some(CacheRole::Primary) => "Primary",
                Some(CacheRole::Replica) => "Replica",
                None => "Unknown",
            };
            // `node` is the usual label of a node of Kubernetes.
            let labels = [("member", node.name.as_str()), ("role", role)];
            self.add(Gauge::CacheNode, labels, node.ready);
        }
    }

    fn add_messages(&mut self, broker: &BrokerTier) {
        let Some(status) = &broker.status else {
            return;
        };
        let name = ObjectKey::of(&broker.metadata).name;
        for (gauge, counts) in [
            (Gauge::DeadLetters, &status.dead_letters),
            (Gauge::Undeclared, &status.undeclared_queues),
        ] {
            for MessageCount { queue, messages } in counts {
                self.add(gauge, [("broker", &name), ("queue", queue)], *messages);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use orlop_plan::labels;
    use prometheus_client::{encoding::text, registry::Registry};
    use serde_json::{Value, json};

    use super::*;
    use crate::{
        gauges::Gauges,
        informers::{Informers, Queues},
        metrics::Metrics,
    };

    /// Lines of the metrics with the prefix, which is removed.
    fn lines<K: Primary>(object: Value) -> Vec<String> {
        let informers = Arc::new(Informers::default());
        let object: K = serde_json::from_value(object).unwrap();
        informers.store::<K>().apply(object);
        let queues = Arc::new(Queues::new(&Metrics::new()));
        let mut registry = Registry::default();
        registry.register_collector(Box::new(Gauges { informers, queues }));
        let mut text = String::new();
        text::encode(&mut text, &registry).unwrap();
        let lines = text.lines();
        let lines = lines.filter_map(|line| line.strip_prefix("orlop_status_"));
        lines.map(str::to_owned).collect()
    }

    #[test]
    fn a_component_has_its_reason_replicas_release_and_hold() {
        let since = "1970-01-01T00:01:00Z";
        let service = json!({
            "metadata": {
                "namespace": "bay", "name": "shop-web",
                "labels": {labels::PART_OF: "shop", labels::NAME: "web"},
            },
            "spec": {"image": "web:1", "port": 3000},
            "status": {
                "conditions": [{
                    "type": "Ready", "status": "False", "reason": "ReleaseHeld",
                    "message": "", "lastTransitionTime": since,
                }],
                "replicas": 2,
                "activeRevision": "old",
                "release": {
                    "phase": "Draining", "from": "new", "to": "old", "fromReplicas": 2,
                    "since": since,
                },
                "hold": {
                    "revision": "new", "instead": "old", "reason": "CheckFailed",
                    "message": "", "since": since,
                },
            },
        });
        let web = r#"namespace="bay",application="shop",component="web",kind="AppService",name="shop-web""#;
        let expected = [
            format!(r#"ready{{{web},reason="ReleaseHeld"}} 0"#),
            format!("replicas{{{web}}} 2"),
            format!("ready_replicas{{{web}}} 0"),
            format!(r#"revision{{{web},revision="old"}} 1"#),
            format!(r#"release_start_time_seconds{{{web},phase="Draining",revision="old"}} 60"#),
            format!(r#"release_held{{{web},reason="CheckFailed"}} 1"#),
        ];
        assert_eq!(lines::<AppService>(service), expected);
    }

    #[test]
    fn a_certificate_has_its_end_and_the_time_for_its_renewal() {
        let certificate = json!({
            "secretName": "shop-tls",
            "expiresAt": "1970-01-01T00:02:00Z", "renewBy": "1970-01-01T00:01:00Z",
        });
        let platform = json!({
            "metadata": {"namespace": "bay", "name": "shop"},
            "spec": {},
            "status": {"certificates": [certificate]},
        });
        let labels = r#"namespace="bay",application="shop",component="",kind="AppPlatform",name="shop",secret="shop-tls""#;
        let expected = [
            format!("certificate_expiry_time_seconds{{{labels}}} 120"),
            format!("certificate_renewal_time_seconds{{{labels}}} 60"),
        ];
        assert_eq!(lines::<AppPlatform>(platform)[1..], expected);
    }

    #[test]
    fn a_database_with_a_failed_drill_is_not_protected() {
        let database = json!({
            "metadata": {"namespace": "bay", "name": "db"},
            "spec": {"postgres": {}, "backup": {}},
            "status": {"conditions": [{
                "type": "DataProtected", "status": "False", "reason": "RestoreFailed",
                "message": "", "lastTransitionTime": "1970-01-01T00:01:00Z",
            }]},
        });
        let expected = r#"data_protected{namespace="bay",application="db",component="db",kind="DatabaseTier",name="db",reason="RestoreFailed"} 0"#;
        assert_eq!(lines::<orlop_crds::DatabaseTier>(database)[1..], [expected]);
    }

    #[test]
    fn an_application_has_its_own_name_whatever_its_labels_are() {
        let platform = json!({
            "metadata": {"namespace": "bay", "name": "shop", "labels": {labels::PART_OF: "mall"}},
            "spec": {},
        });
        let expected = r#"ready{namespace="bay",application="shop",component="",kind="AppPlatform",name="shop",reason=""} 0"#;
        assert_eq!(lines::<AppPlatform>(platform), [expected]);
    }
}
