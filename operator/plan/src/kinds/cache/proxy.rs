//! The proxy of a cache: `orlop-cache`, which presents the nodes as one plain server.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use k8s_openapi::api::core::v1::{
    Container, ContainerPort, PodSpec, PodTemplateSpec, SecretVolumeSource, Volume, VolumeMount,
};
use orlop_contract::{HEALTH_PORT, cache as contract, worker::Millis};
use orlop_crds::{
    BindingReference, CacheTier, Quantity, RootCause,
    cache_tier::{CacheMode, CacheProxy, Plaintext, TierClass},
    pod::{Amounts, PodOptions, Resources},
};
use serde_json::json;

use super::{
    config::SENTINEL_PORT,
    helpers, sentinels,
    tls::{self, Certificate},
};
use crate::{
    CacheProxiesSource, Invalid, Object, Observed, Settings,
    engine::validation::{bounded, image},
    kube::{labels, pod_status, pods, stable::fingerprint},
    tier::Tier,
};

/// Name of the port for clients. It differs from that of the nodes, so that a Service for the nodes
/// never leads to the proxy.
pub(super) const PORT_NAME: &str = "proxy";
const HEALTH_PORT_NAME: &str = "health";
pub(super) const ROLE: &str = "proxy";
const BINDING_PATH: &str = "/etc/orlop/binding";
const TLS_PATH: &str = "/etc/orlop/tls";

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
    pub(super) tier: Tier,
    /// DNS name of the Service for clients.
    pub(super) host: String,
    /// The user's Secret with the certificate.
    pub(super) tls_secret: Option<String>,
    pods: PodOptions,
    pub(super) replicas: i32,
    image: String,
    resources: Resources,
    /// A [`contract::CacheConfig`] as JSON.
    config: String,
}

/// Labels that select the pods of the proxy of the CacheTier `name`.
#[must_use]
pub fn proxy_selector(name: &str) -> BTreeMap<String, String> {
    helpers::selector(name, ROLE)
}

/// Whether the cache has the settings of a proxy, by its spec or by default. An upgrade of the
/// operator does not put a proxy between the clients and an existing cache.
pub(super) fn applies(object: &CacheTier, settings: &Settings) -> bool {
    let recorded = object.status.as_ref().and_then(|it| it.effective.as_ref());
    let is_older = recorded.is_some_and(|effective| effective.proxy_replicas.is_none());
    let is_default = object.spec.valkey.is_some() && !settings.images.cache.is_empty();
    object.spec.proxy.is_some() || !is_older && is_default
}

/// `None` if the proxy has no pods.
pub(super) fn validate(
    object: &CacheTier,
    tier: &Tier,
    settings: &Settings,
) -> Result<Option<Proxy>, Invalid> {
    let declared = object.spec.proxy.clone().unwrap_or_default();
    let replicas: u16 = bounded("spec.proxy.replicas", declared.replicas(), 0..=16)?;
    if replicas == 0 || !applies(object, settings) {
        return Ok(None);
    }
    let near_cache = near_cache(&declared, &object.spec.classes)?;
    let near_bytes = near_cache.as_ref().map_or(0, |it| it.max_bytes as u64);
    let host = |service: &str| tier.host(service, &settings.cluster_domain);
    let is_replicated = object
        .spec
        .valkey
        .iter()
        .any(|it| it.mode() == CacheMode::Replicated);
    let sentinels =
        is_replicated.then(|| format!("{}:{SENTINEL_PORT}", host(&sentinels::name(tier))));
    let config = contract::CacheConfig {
        binding_path: BINDING_PATH.to_owned(),
        sentinels: Vec::from_iter(sentinels),
        tls: declared.tls.as_ref().map(|tls| contract::Tls {
            path: TLS_PATH.to_owned(),
            allows_plaintext: tls.plaintext == Some(Plaintext::Allow),
        }),
        near_cache,
        limits: contract::Limits::default(),
        timeouts: contract::Timeouts::default(),
    };
    let config = serde_json::to_string(&config)
        .map_err(|error| Invalid::new("spec.proxy", error.to_string()))?;
    Ok(Some(Proxy {
        tier: tier.clone(),
        host: host(&tier.name),
        tls_secret: declared.tls.map(|tls| tls.secret_name),
        pods: object.spec.pods.clone(),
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

/// The objects of the proxy. Its pods restart when the certificate or `access` changes, which stands for
/// the credentials in the binding.
pub(super) fn objects(proxy: &Proxy, access: &str, certificate: &Certificate) -> Vec<Object> {
    let mut pod_labels = proxy.tier.labels();
    pod_labels.extend(proxy_selector(&proxy.tier.name));
    let read_at_start = format!("{access}{}", certificate.chain());
    let annotations = [
        (labels::CACHE_CONFIG.to_owned(), proxy.config.clone()),
        (
            labels::CONFIG.to_owned(),
            fingerprint(&json!(read_at_start)),
        ),
    ];
    let template = PodTemplateSpec {
        spec: Some(pod(proxy, &pod_labels)),
        metadata: Some(pods::metadata(&proxy.pods, pod_labels, annotations)),
    };
    let deployment = helpers::deployment(&proxy.tier, (ROLE, proxy.replicas), template);
    let budget = (proxy.replicas > 1).then(|| helpers::budget(&proxy.tier, ROLE));
    let objects = certificate
        .copy(&proxy.tier)
        .into_iter()
        .chain([deployment.into()]);
    objects.chain(budget.map(Object::from)).collect()
}

pub(super) fn name(proxy: &Proxy) -> String {
    proxy.tier.object_name(ROLE)
}

fn pod(proxy: &Proxy, pod_labels: &BTreeMap<String, String>) -> PodSpec {
    let (directory, file) = pods::split_path(contract::CONFIG_PATH);
    let secret = |name: &str, secret: String| Volume {
        name: name.to_owned(),
        secret: Some(SecretVolumeSource {
            secret_name: Some(secret),
            ..SecretVolumeSource::default()
        }),
        ..Volume::default()
    };
    let mut mounts = vec![("config", directory), ("binding", BINDING_PATH)];
    let mut volumes = vec![
        pods::annotation_volume("config", labels::CACHE_CONFIG, file),
        secret("binding", BindingReference::of(&proxy.tier.name).name),
    ];
    if proxy.tls_secret.is_some() {
        mounts.push(("tls", TLS_PATH));
        volumes.push(secret("tls", tls::copy_name(&proxy.tier)));
    }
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
        lifecycle: Some(pods::drain_pause()),
        volume_mounts: Some(mounts.into_iter().map(mount).collect()),
        ..pods::runtime_container(HEALTH_PORT_NAME, "config", contract::CONFIG_PATH)
    };
    PodSpec {
        containers: vec![container],
        enable_service_links: Some(false),
        automount_service_account_token: Some(false),
        security_context: Some(pods::restricted_pod()),
        termination_grace_period_seconds: Some(pods::DRAIN_PAUSE_SECS + STOP_SECS),
        topology_spread_constraints: Some(pods::spread(&proxy_selector(&proxy.tier.name))),
        volumes: Some(volumes),
        ..pods::options(&proxy.pods)
    }
}

/// Whether the Service of the cache leads to the proxy. An existing Service changes when the first
/// pod of the proxy is ready.
pub(super) fn serves(proxy: &Proxy, observed: &Observed) -> bool {
    let Some(service) = observed.service(&proxy.tier.name) else {
        return true;
    };
    let selector = service
        .spec
        .as_ref()
        .and_then(|spec| spec.selector.as_ref());
    let is_switched = selector.is_some_and(|selector| selector.contains_key(labels::ROLE));
    is_switched || helpers::pods(ROLE, observed).any(pod_status::is_ready)
}

/// Whether all pods run with the present configuration.
pub(super) fn is_rolled_out(proxy: &Proxy, observed: &Observed) -> bool {
    let deployment = observed.deployment(&name(proxy));
    let template = deployment.and_then(|it| it.spec.as_ref()?.template.metadata.as_ref());
    let config = template.and_then(|it| it.annotations.as_ref()?.get(labels::CACHE_CONFIG));
    config == Some(&proxy.config) && helpers::is_complete(deployment, proxy.replicas)
}

/// Why the proxy is not complete. `None` if it is.
pub(super) fn cause(proxy: &Proxy, observed: &Observed, now: Timestamp) -> Option<RootCause> {
    helpers::cause(&proxy.tier, (ROLE, proxy.replicas), observed, now)
}

/// The pods that are asked for their conflicts.
pub(super) fn source(observed: &Observed) -> Option<CacheProxiesSource> {
    let addresses = helpers::pods(ROLE, observed).filter_map(pod_status::address);
    let addresses: BTreeSet<_> = addresses.map(|ip| (ip, HEALTH_PORT).into()).collect();
    (!addresses.is_empty()).then_some(CacheProxiesSource(addresses))
}
