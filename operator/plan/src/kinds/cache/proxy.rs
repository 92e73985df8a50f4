//! The proxy of a cache: `orlop-cache`, which presents the cluster as one plain server.

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::{
    api::{
        apps::v1::{Deployment, DeploymentSpec},
        core::v1::{
            Container, ContainerPort, Pod, PodSpec, PodTemplateSpec, SecretVolumeSource,
            SecurityContext, Volume, VolumeMount,
        },
        policy::v1::PodDisruptionBudget,
    },
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use orlop_contract::{HEALTH_PORT, cache as contract, worker::Millis};
use orlop_crds::{
    BindingReference, CacheTier, Quantity, Reason,
    cache_tier::{CacheProxy, TierClass},
    pod::{Amounts, Resources},
};
use serde_json::json;

use super::{build::label_selector_of, validate::ValidatedCache};
use crate::{
    Invalid, Object, Observed, Settings,
    engine::{
        diff::fingerprint,
        validation::{bounded, image},
    },
    kube::{
        diagnosis::{self, Cause},
        labels, pods,
    },
};

/// Name of the port for clients. It differs from that of the nodes, so that a Service for the nodes
/// never leads to the proxy.
pub(super) const PORT_NAME: &str = "proxy";
const HEALTH_PORT_NAME: &str = "health";
const ROLE: &str = "proxy";
const BINDING_PATH: &str = "/etc/orlop/binding";

const MIB: u64 = 1 << 20;
/// Memory of a proxy with a few hundred clients.
const MEMORY_USUAL: u64 = 32 * MIB;
/// The buffers of all clients at their limit, and half as much for the rest.
const MEMORY_MAX: u64 = 384 * MIB;
/// Time after the pause: 10 s for the remaining replies, and a reserve.
const STOP_SECS: i64 = 15;

/// Key in the cluster with the most frequent reads, which a new pod repeats.
const WARMING_KEY: &str = "orlop:warming";
/// The warming takes half a second at most, so it hardly delays a rollout.
const WARMING_READS: usize = 1_000;
const WARMING_READS_PER_SECOND: u32 = 2_000;

/// A validated proxy with at least one pod.
#[derive(Clone, Debug)]
pub(super) struct Proxy {
    pub(super) replicas: i32,
    image: String,
    resources: Resources,
    /// A [`contract::CacheConfig`] as JSON.
    config: String,
}

/// Labels that select the pods of the proxy of the CacheTier `name`.
#[must_use]
pub fn proxy_selector(name: &str) -> BTreeMap<String, String> {
    let selector = [
        (labels::OWNER_KIND, "CacheTier"),
        (labels::OWNER_NAME, name),
        (labels::ROLE, ROLE),
    ];
    selector
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .into()
}

/// Whether the cache has the settings of a proxy, by its spec or by default. An upgrade of the
/// operator does not put a proxy between the clients and an existing cache.
pub(super) fn applies(object: &CacheTier, settings: &Settings) -> bool {
    let recorded = object.status.as_ref().and_then(|it| it.effective.as_ref());
    let is_older = recorded.is_some_and(|effective| effective.proxy_replicas.is_none());
    object.spec.proxy.is_some() || !is_older && !settings.images.cache.is_empty()
}

/// `None` if the proxy has no pods.
pub(super) fn validate(object: &CacheTier, settings: &Settings) -> Result<Option<Proxy>, Invalid> {
    let declared = object.spec.proxy.clone().unwrap_or_default();
    let replicas: u16 = bounded("spec.proxy.replicas", declared.replicas(), 0..=16)?;
    if replicas == 0 || !applies(object, settings) {
        return Ok(None);
    }
    let near_cache = near_cache(&declared, &object.spec.classes)?;
    let near_bytes = near_cache.as_ref().map_or(0, |it| it.max_bytes as u64);
    let config = contract::CacheConfig {
        binding_path: BINDING_PATH.to_owned(),
        near_cache,
        limits: contract::Limits::default(),
        timeouts: contract::Timeouts::default(),
    };
    let config = serde_json::to_string(&config)
        .map_err(|error| Invalid::new("spec.proxy", error.to_string()))?;
    Ok(Some(Proxy {
        replicas: replicas.into(),
        image: image(
            "spec.proxy.image",
            declared.image.as_ref(),
            &settings.images.cache,
        )?,
        resources: declared
            .resources
            .unwrap_or_else(|| default_resources(near_bytes)),
        config,
    }))
}

/// `None` if no class uses the near cache.
fn near_cache(
    proxy: &CacheProxy,
    classes: &[TierClass],
) -> Result<Option<contract::NearCache>, Invalid> {
    let is_cached = |class: &TierClass| class.near_cache.is_some();
    // A class without the near cache excludes its keys from a class with a shorter prefix.
    let matters = |class: &&TierClass| {
        let mut cached = classes.iter().filter(|other| is_cached(other));
        cached.any(|other| class.class.prefix.starts_with(&other.class.prefix))
    };
    let mut classes: Vec<_> = classes.iter().filter(matters).map(key_class).collect();
    if classes.is_empty() {
        return Ok(None);
    }
    // Of several classes with one prefix, the one with the shortest time applies.
    classes.sort_by(|a, b| (&a.prefix, a.ttl_millis.0).cmp(&(&b.prefix, b.ttl_millis.0)));
    classes.dedup_by(|a, b| a.prefix == b.prefix);
    let bytes = proxy
        .memory()
        .units()
        .and_then(|it| usize::try_from(it).ok());
    let invalid = || Invalid::new("spec.proxy.memory", "must be a positive amount of bytes");
    let max_age = proxy.max_age.map(orlop_crds::Duration::as_millis);
    Ok(Some(contract::NearCache {
        max_bytes: bytes.filter(|bytes| *bytes > 0).ok_or_else(invalid)?,
        max_age_millis: Millis(max_age.unwrap_or(CacheProxy::DEFAULT_MAX_AGE_MILLIS)),
        classes,
        warming: Some(contract::Warming {
            path: None,
            key: Some(WARMING_KEY.to_owned()),
            reads: WARMING_READS,
            reads_per_second: WARMING_READS_PER_SECOND,
        }),
    }))
}

fn key_class(TierClass { class, near_cache }: &TierClass) -> contract::KeyClass {
    let ttl = near_cache
        .as_ref()
        .map(|near| near.ttl.unwrap_or(class.ttl));
    let stale = near_cache.as_ref().and_then(|near| near.stale);
    contract::KeyClass {
        prefix: class.prefix.clone(),
        ttl_millis: Millis(ttl.map_or(0, orlop_crds::Duration::as_millis)),
        stale_millis: stale.map(|stale| Millis(stale.as_millis())),
    }
}

fn default_resources(near_bytes: u64) -> Resources {
    let amounts = |cpu: Option<&str>, bytes: u64| Amounts {
        cpu: cpu.map(Quantity::new),
        memory: Some(Quantity::new((bytes + near_bytes).to_string())),
    };
    Resources {
        requests: Some(amounts(Some("20m"), MEMORY_USUAL)),
        limits: Some(amounts(None, MEMORY_MAX)),
    }
}

/// The objects of the proxy. Its pods restart when `password` changes.
pub(super) fn objects(cache: &ValidatedCache, password: &str) -> Vec<Object> {
    let Some(proxy) = &cache.proxy else {
        return Vec::new();
    };
    let selector = proxy_selector(&cache.tier.name);
    let mut pod_labels = cache.tier.labels();
    pod_labels.extend(selector.clone());
    let annotations = [
        (labels::CACHE_CONFIG.to_owned(), proxy.config.clone()),
        (labels::CONFIG.to_owned(), fingerprint(&json!(password))),
    ];
    let deployment = Deployment {
        metadata: cache.tier.metadata(name(cache)),
        spec: Some(DeploymentSpec {
            replicas: Some(proxy.replicas),
            revision_history_limit: Some(2),
            selector: label_selector_of(selector.clone()),
            strategy: Some(pods::surge_one()),
            template: PodTemplateSpec {
                spec: Some(pod(cache, proxy, &pod_labels)),
                metadata: Some(ObjectMeta {
                    labels: Some(pod_labels),
                    annotations: Some(annotations.into()),
                    ..ObjectMeta::default()
                }),
            },
            ..DeploymentSpec::default()
        }),
        ..Deployment::default()
    };
    let budget = (proxy.replicas > 1).then(|| PodDisruptionBudget {
        // A service can have the name of the Deployment, and its budget has the service's name.
        metadata: cache.tier.metadata(format!("{}.{ROLE}", cache.tier.name)),
        spec: Some(pods::one_by_one(label_selector_of(selector))),
        ..PodDisruptionBudget::default()
    });
    let objects = std::iter::once(deployment.into());
    objects.chain(budget.map(Object::from)).collect()
}

fn name(cache: &ValidatedCache) -> String {
    cache.tier.object_name(ROLE)
}

fn pod(cache: &ValidatedCache, proxy: &Proxy, pod_labels: &BTreeMap<String, String>) -> PodSpec {
    let (directory, file) = pods::split_path(contract::CONFIG_PATH);
    let binding = Volume {
        name: "binding".to_owned(),
        secret: Some(SecretVolumeSource {
            secret_name: Some(BindingReference::of(&cache.tier.name).name),
            ..SecretVolumeSource::default()
        }),
        ..Volume::default()
    };
    let mount = |(name, path): (&str, &str)| VolumeMount {
        name: name.to_owned(),
        mount_path: path.to_owned(),
        read_only: Some(true),
        ..VolumeMount::default()
    };
    let port = |(name, number): (&str, u16)| ContainerPort {
        name: Some(name.to_owned()),
        container_port: number.into(),
        protocol: Some("TCP".to_owned()),
        ..ContainerPort::default()
    };
    let container = Container {
        name: ROLE.to_owned(),
        image: Some(proxy.image.clone()),
        env: Some(pods::log_origin(pod_labels)),
        ports: Some(
            [(PORT_NAME, contract::PORT), (HEALTH_PORT_NAME, HEALTH_PORT)]
                .map(port)
                .into(),
        ),
        resources: pods::resources(&proxy.resources),
        readiness_probe: Some(pods::http_probe("/readyz", HEALTH_PORT_NAME, 2, 2)),
        liveness_probe: Some(pods::http_probe("/healthz", HEALTH_PORT_NAME, 10, 6)),
        lifecycle: Some(pods::drain_pause()),
        security_context: Some(SecurityContext {
            read_only_root_filesystem: Some(true),
            ..pods::restricted_container()
        }),
        volume_mounts: Some(
            [("config", directory), ("binding", BINDING_PATH)]
                .map(mount)
                .into(),
        ),
        ..pods::container()
    };
    PodSpec {
        containers: vec![container],
        enable_service_links: Some(false),
        automount_service_account_token: Some(false),
        security_context: Some(pods::restricted_pod()),
        termination_grace_period_seconds: Some(pods::DRAIN_PAUSE_SECS + STOP_SECS),
        topology_spread_constraints: Some(pods::spread(&proxy_selector(&cache.tier.name))),
        volumes: Some(vec![
            pods::annotation_volume("config", labels::CACHE_CONFIG, file),
            binding,
        ]),
        ..pods::options(&cache.pods)
    }
}

/// Whether the Service of the cache leads to the proxy. An existing Service changes when the first
/// pod of the proxy is ready.
pub(super) fn serves(cache: &ValidatedCache, observed: &Observed) -> bool {
    let Some(service) = observed.service(&cache.tier.name) else {
        return cache.proxy.is_some();
    };
    let selector = service
        .spec
        .as_ref()
        .and_then(|spec| spec.selector.as_ref());
    let is_switched = selector.is_some_and(|selector| selector.contains_key(labels::ROLE));
    let is_ready = |pod: &Pod| is_proxy(pod) && diagnosis::is_ready(pod);
    cache.proxy.is_some() && (is_switched || observed.pods.iter().any(is_ready))
}

pub(super) fn is_proxy(pod: &Pod) -> bool {
    let of_pod = pod.metadata.labels.as_ref();
    of_pod.is_some_and(|it| it.contains_key(labels::ROLE))
}

/// Why the proxy is not complete. `None` if it is, or if the cache has none.
pub(super) fn cause(cache: &ValidatedCache, observed: &Observed, now: Timestamp) -> Option<Cause> {
    let wanted = Some(cache.proxy.as_ref()?.replicas);
    let deployment = observed.deployment(&name(cache));
    let is_complete = deployment.is_some_and(|deployment| {
        deployment.status.as_ref().is_some_and(|status| {
            status.observed_generation >= deployment.metadata.generation
                && [
                    status.replicas,
                    status.updated_replicas,
                    status.ready_replicas,
                ] == [wanted; 3]
        })
    });
    if is_complete {
        return None;
    }
    let pods: Vec<_> = observed.pods.iter().filter(|pod| is_proxy(pod)).collect();
    let cause = diagnosis::diagnose(deployment, &pods, observed, now);
    Some(cause.map_or_else(
        || Cause {
            reason: Reason::Progressing,
            message: "pods of the proxy are starting".to_owned(),
        },
        |Cause { reason, message }| Cause {
            reason,
            message: format!("the proxy: {message}"),
        },
    ))
}
