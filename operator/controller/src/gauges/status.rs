//! The status of each object as gauges with the prefix `orlop_status_`.

use std::fmt;

use orlop_crds::{
    AppPlatform, AppService, CacheTier, CommonStatus as _, ConditionType, WorkerPool,
    cache_tier::CacheRole, release::ReleaseRecord,
};
use orlop_plan::{Kind, labels};
use prometheus_client::encoding::DescriptorEncoder;

use super::family;
use crate::{informers::Informers, key::ObjectKey, kinds::Primary};

pub(crate) type Labels = Vec<(&'static str, String)>;
type Samples = Vec<(Labels, i64)>;

#[derive(Default)]
pub(super) struct StatusGauges {
    ready: Samples,
    replicas: Samples,
    ready_replicas: Samples,
    revision: Samples,
    release_start: Samples,
    held: Samples,
    data_protected: Samples,
    cache_nodes: Samples,
    certificate_expiry: Samples,
    certificate_renewal: Samples,
}

impl StatusGauges {
    pub(super) fn of(informers: &Informers) -> Self {
        let mut gauges = Self::default();
        macro_rules! add {
            ($($kind:ident),*) => {
                $(for object in informers.store::<orlop_crds::$kind>().all() {
                    gauges.add(&*object);
                })*
            };
        }
        orlop_crds::for_each_kind!(add);
        for service in informers.store::<AppService>().all() {
            if let Some(status) = &service.status {
                gauges.add_replicas(&*service, status.replicas, status.ready_replicas);
            }
        }
        for pool in informers.store::<WorkerPool>().all() {
            if let Some(status) = &pool.status {
                gauges.add_replicas(&*pool, status.replicas, status.ready_replicas);
            }
        }
        for cache in informers.store::<CacheTier>().all() {
            gauges.add_nodes(&cache);
        }
        for platform in informers.store::<AppPlatform>().all() {
            gauges.add_certificates(&platform);
        }
        gauges
    }

    pub(super) fn encode(self, encoder: &mut DescriptorEncoder<'_>) -> fmt::Result {
        let Self {
            ready,
            replicas,
            ready_replicas,
            revision,
            release_start,
            held,
            data_protected,
            cache_nodes,
            certificate_expiry,
            certificate_renewal,
        } = self;
        let families = [
            ("orlop_status_ready", "1 if the object is ready", ready),
            (
                "orlop_status_replicas",
                "Replicas of the active revision",
                replicas,
            ),
            (
                "orlop_status_ready_replicas",
                "Ready replicas of the active revision",
                ready_replicas,
            ),
            (
                "orlop_status_revision",
                "Always 1; a label names the active revision",
                revision,
            ),
            (
                "orlop_status_release_start_time_seconds",
                "Unix time of the start of the current release",
                release_start,
            ),
            (
                "orlop_status_release_held",
                "1 if the declared revision is held back",
                held,
            ),
            (
                "orlop_status_data_protected",
                "1 if a restore can reach the present state",
                data_protected,
            ),
            (
                "orlop_status_cache_node_ready",
                "1 if the node answers as a member of its cluster",
                cache_nodes,
            ),
            (
                "orlop_status_certificate_expiry_time_seconds",
                "Unix time at which a certificate of the edge expires",
                certificate_expiry,
            ),
            (
                "orlop_status_certificate_renewal_time_seconds",
                "Unix time by which a certificate of the edge should be renewed",
                certificate_renewal,
            ),
        ];
        families
            .into_iter()
            .try_for_each(|(name, help, samples)| family(encoder, name, help, samples))
    }

    /// An object without a status is not ready, and its reason is empty.
    fn add<K: Primary>(&mut self, object: &K) {
        let status = object.status();
        let condition = status.and_then(|status| status.condition(ConditionType::Ready));
        let reason = condition.map(|condition| condition.reason.clone());
        let labels = labels_of(object, [("reason", reason.unwrap_or_default())]);
        let is_ready = status.is_some_and(K::Status::is_ready);
        self.ready.push((labels, is_ready.into()));
        if let Some(condition) = status.and_then(|it| it.condition(ConditionType::DataProtected)) {
            let labels = labels_of(object, [("reason", condition.reason.clone())]);
            let is_protected = condition.status == "True";
            self.data_protected.push((labels, is_protected.into()));
        }
        if let Some(record) = status.and_then(K::releases) {
            self.add_releases(object, record);
        }
    }

    fn add_releases(&mut self, object: &impl Primary, record: &ReleaseRecord) {
        if let Some(active) = &record.active_revision {
            let labels = labels_of(object, [("revision", active.clone())]);
            self.revision.push((labels, 1));
        }
        if let Some(release) = &record.release {
            let phase = ("phase", release.phase.as_str().to_owned());
            let labels = labels_of(object, [phase, ("revision", release.to.clone())]);
            let begun = release.begun.as_ref();
            let begun = begun.map_or(release.since.0, |begun| begun.0);
            self.release_start.push((labels, begun.as_second()));
        }
        // The name of the variant is also its name in the status.
        let reason = record.hold.as_ref().map(|it| format!("{:?}", it.reason));
        let labels = labels_of(object, [("reason", reason.unwrap_or_default())]);
        self.held.push((labels, record.hold.is_some().into()));
    }

    fn add_replicas(&mut self, object: &impl Primary, all: Option<i32>, ready: Option<i32>) {
        let sample = |count: Option<i32>| (labels_of(object, []), count.unwrap_or(0).into());
        self.replicas.push(sample(all));
        self.ready_replicas.push(sample(ready));
    }

    fn add_certificates(&mut self, platform: &AppPlatform) {
        for certificate in platform.status.iter().flat_map(|it| &it.certificates) {
            let labels = labels_of(platform, [("secret", certificate.secret_name.clone())]);
            let (expiry, renewal) = (certificate.expires_at.0, certificate.renew_by.0);
            self.certificate_expiry
                .push((labels.clone(), expiry.as_second()));
            self.certificate_renewal.push((labels, renewal.as_second()));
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
            let own = [("member", node.name.clone()), ("role", role.to_owned())];
            let labels = labels_of(cache, own);
            self.cache_nodes.push((labels, node.ready.into()));
        }
    }
}

/// `application` and `component` are the same as in the metrics of the object's pods. An object
/// outside an application is its own application.
pub(crate) fn labels_of<K: Primary, const N: usize>(
    object: &K,
    own: [(&'static str, String); N],
) -> Labels {
    let ObjectKey { namespace, name } = ObjectKey::of(object.meta());
    let label = |key: &str| {
        let value = object.meta().labels.as_ref().and_then(|all| all.get(key));
        value.unwrap_or(&name).clone()
    };
    let (application, component) = if K::KIND == Kind::AppPlatform {
        (name.clone(), String::new())
    } else {
        (label(labels::PART_OF), label(labels::NAME))
    };
    let common = [
        ("namespace", namespace),
        ("application", application),
        ("component", component),
        ("kind", K::KIND.as_str().to_owned()),
        ("name", name),
    ];
    common.into_iter().chain(own).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use prometheus_client::{encoding::text, registry::Registry};
    use serde_json::{Value, json};

    use super::*;
    use crate::{gauges::Gauges, informers::Queues, metrics::Metrics};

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
