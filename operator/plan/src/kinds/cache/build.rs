//! Builds the Kubernetes objects of a cache.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::{
        apps::v1::StatefulSet,
        core::v1::{ConfigMap, Probe, Secret, Service, TCPSocketAction},
        policy::v1::PodDisruptionBudget,
    },
    apimachinery::pkg::{
        apis::meta::v1::{LabelSelector, LabelSelectorRequirement},
        util::intstr::IntOrString,
    },
};
use serde_json::json;

use super::{
    config::{
        self, ACCESS_PATH, APP_USER, BUS_PORT, CONF, CONFIG_PATH, DATA_PATH, PORT, Passwords,
        REPLICATION, SENTINEL_CONF, SENTINEL_USERS, USERS,
    },
    kept_volumes, proxy, sentinels, sizes,
    tls::Certificate,
    validate::ValidatedCache,
    zones,
};
use crate::{
    Object, Observed,
    kube::{labels, pods, stable::fingerprint},
    tier::{
        self, Credential, Credentials, DataNodes, Mounted, Rendering, Tier,
        external::{AUTHORITY, Entries},
    },
};

const ADMIN_PASSWORD: &str = "admin-password";
const REPLICA_PASSWORD: &str = "replica-password";
const PASSWORD: &str = "password";

const CREDENTIALS: [Credential; 3] = [
    Credential {
        key: ADMIN_PASSWORD,
        published: None,
    },
    Credential {
        key: REPLICA_PASSWORD,
        published: None,
    },
    Credential {
        key: PASSWORD,
        published: Some("password"),
    },
];

/// Names and port numbers.
const PORTS: [(&str, u16); 2] = [("valkey", PORT), ("bus", BUS_PORT)];

/// Termination grace period. The node writes its buffers to the volume.
const GRACE_SECS: i64 = 30;

const STARTUP_PERIOD_SECS: i32 = 1;
const READINESS_PERIOD_SECS: i32 = 5;
/// Two minutes until the port is open. A node opens it before it loads its data.
const STARTUP_FAILURES_MAX: i32 = 120;

/// Credentials of a cache.
pub(super) struct CacheCredentials(Credentials);

impl CacheCredentials {
    pub(super) fn of(cache: &ValidatedCache, observed: &Observed) -> Self {
        Self(Credentials::of(&cache.tier, &CREDENTIALS, observed))
    }

    pub(super) fn passwords(&self) -> Passwords<'_> {
        Passwords {
            admin: self.0.get(ADMIN_PASSWORD),
            app: self.0.get(PASSWORD),
            replica: self.0.get(REPLICA_PASSWORD),
        }
    }
}

/// Gives the cache its existing rendering and image, unless its pods restart anyway.
pub(super) fn keep_rendering(
    cache: &ValidatedCache,
    credentials: &CacheCredentials,
    nodes: &[(u16, u16)],
    observed: &Observed,
) -> ValidatedCache {
    // The users of rendering 1 may not move slots.
    if cache.is_resharding && Rendering::of_tier(observed) == Some(Rendering::V1) {
        return cache.clone();
    }
    let as_existing = |cache: &ValidatedCache, rendering| {
        let mut cache = cache.clone();
        cache.rendering = rendering;
        if let Some(image) = &cache.existing_image {
            cache.effective.image.clone_from(image);
        }
        cache
    };
    tier::choose(cache.clone(), observed, as_existing, |cache| {
        stateful_sets(cache, credentials, nodes, observed)
    })
}

/// All objects in the order in which they are applied. Referenced objects come first. `nodes`: shard
/// and index of each node.
pub(super) fn objects(
    cache: &ValidatedCache,
    (credentials, certificate): (&CacheCredentials, &Certificate),
    nodes: &[(u16, u16)],
    observed: &Observed,
) -> Vec<Object> {
    let CacheCredentials(all) = credentials;
    let leads_to_proxy = cache.proxy.iter().any(|it| proxy::serves(it, observed));
    let mut objects: Vec<Object> = vec![
        kept_volumes::with_mode(all.auth(&cache.tier), cache).into(),
        access(cache, credentials).into(),
        binding(cache, all, certificate).into(),
        config_map(cache).into(),
        nodes_service(cache).into(),
        service(&cache.tier, leads_to_proxy).into(),
        disruption_budget(cache).into(),
    ];
    let stateful_sets = stateful_sets(cache, credentials, nodes, observed);
    objects.extend(stateful_sets.into_iter().map(Object::from));
    if cache.is_replicated() {
        objects.extend(sentinels::objects(
            cache,
            &credentials.passwords(),
            observed,
        ));
    }
    if let Some(proxy) = &cache.proxy {
        objects.extend(proxy::objects(proxy, all.get(PASSWORD), certificate));
    }
    objects
}

/// One StatefulSet for each node.
fn stateful_sets(
    cache: &ValidatedCache,
    credentials: &CacheCredentials,
    nodes: &[(u16, u16)],
    observed: &Observed,
) -> Vec<StatefulSet> {
    let passwords = credentials.passwords();
    let config = fingerprint(&json!([
        config::conf(cache),
        config::users_at_start(cache, &passwords),
        config::replication(&passwords),
    ]));
    let stateful_set = |position: &(u16, u16)| {
        let node = DataNodes {
            // In this time the operator makes a primary hand over.
            pauses_before_stop: cache.is_replicated(),
            ..node(cache, *position, config.clone(), observed)
        };
        node.stateful_set(&cache.tier)
    };
    nodes.iter().map(stateful_set).collect()
}

/// Names of the Secrets of a cache.
pub(super) fn secrets(cache: &ValidatedCache) -> Vec<String> {
    let tier = &cache.tier;
    vec![
        tier.auth_secret(),
        tier.binding_secret(),
        tier.object_name("access"),
    ]
}

/// DNS name of the Service for clients. It reaches the proxy, or else any node.
pub(super) fn host(cache: &ValidatedCache) -> String {
    cache.tier.host(&cache.tier.name, &cache.cluster_domain)
}

/// Files with the users and their permissions. They have a Secret of their own, because the Secret
/// with the credentials is immutable.
fn access(cache: &ValidatedCache, credentials: &CacheCredentials) -> Secret {
    let passwords = credentials.passwords();
    let mut files = vec![
        (USERS, config::users(cache, &passwords)),
        (REPLICATION, config::replication(&passwords)),
    ];
    if cache.is_replicated() {
        files.push((SENTINEL_CONF, config::sentinel_conf(&passwords)));
        files.push((SENTINEL_USERS, config::sentinel_users(&passwords)));
    }
    Secret {
        metadata: cache.tier.metadata(cache.tier.object_name("access")),
        type_: Some("Opaque".to_owned()),
        data: Some(tier::credentials::bytes(files)),
        ..Secret::default()
    }
}

/// The entry `nodes` contains the addresses of all nodes for clients of a cluster.
fn binding(cache: &ValidatedCache, credentials: &Credentials, certificate: &Certificate) -> Secret {
    let nodes = cache.tier.host(&nodes_name(cache), &cache.cluster_domain);
    let nodes: Vec<_> = cache
        .shape
        .size
        .positions()
        .map(|(shard, index)| format!("{}.{nodes}:{PORT}", cache.shape.pod(shard, index)))
        .collect();
    let mut entries = entries(&host(cache), credentials.get(PASSWORD), certificate);
    entries.insert("nodes", nodes.join(","));
    tier::binding(&cache.tier, entries)
}

/// The entries of a binding that lead to the cache's own Service.
pub(super) fn entries(host: &str, password: &str, certificate: &Certificate) -> Entries {
    let scheme = certificate.scheme();
    let mut entries = Entries::from([
        ("type", "redis".to_owned()),
        ("provider", "orlop".to_owned()),
        (
            "uri",
            format!("{scheme}://{APP_USER}:{password}@{host}:{PORT}"),
        ),
        ("host", host.to_owned()),
        ("port", PORT.to_string()),
        ("username", APP_USER.to_owned()),
        ("password", password.to_owned()),
    ]);
    if certificate.is_published {
        entries.insert("ssl", true.to_string());
        entries.extend(certificate.authority.clone().map(|it| (AUTHORITY, it)));
    }
    entries
}

fn config_map(cache: &ValidatedCache) -> ConfigMap {
    ConfigMap {
        metadata: cache.tier.metadata(cache.tier.object_name("config")),
        data: Some(BTreeMap::from([(CONF.to_owned(), config::conf(cache))])),
        ..ConfigMap::default()
    }
}

fn nodes_name(cache: &ValidatedCache) -> String {
    cache.tier.object_name("nodes")
}

/// Gives each node its DNS name, also while it is not ready.
fn nodes_service(cache: &ValidatedCache) -> Service {
    tier::headless(&cache.tier, None, ports(cache))
}

/// Only the nodes of a cluster talk to each other on a port of their own.
fn ports(cache: &ValidatedCache) -> &'static [(&'static str, u16)] {
    if cache.is_replicated() {
        &PORTS[..1]
    } else {
        &PORTS
    }
}

pub(super) fn service(tier: &Tier, leads_to_proxy: bool) -> Service {
    let mut service = tier::service(tier, tier.name.clone(), None, &PORTS[..1]);
    if let Some(spec) = service.spec.as_mut().filter(|_| leads_to_proxy) {
        spec.selector = Some(proxy::proxy_selector(&tier.name));
        for port in spec.ports.iter_mut().flatten() {
            port.target_port = Some(IntOrString::String(proxy::PORT_NAME.to_owned()));
        }
    }
    service
}

/// Allows voluntary disruptions of one node at a time.
fn disruption_budget(cache: &ValidatedCache) -> PodDisruptionBudget {
    // The pods of the proxy have their own budget, and a pod in two budgets cannot be evicted.
    let only_nodes = LabelSelectorRequirement {
        key: labels::SHARD.to_owned(),
        operator: "Exists".to_owned(),
        values: None,
    };
    let selector = LabelSelector {
        match_expressions: cache.effective.proxy_replicas.map(|_| vec![only_nodes]),
        ..label_selector_of(cache.tier.selector())
    };
    let mut spec = pods::one_by_one(selector);
    // A pod is ready before it has copied the data, and cannot take over from the primary until then.
    if cache.is_replicated() && cache.lacks_copies {
        spec.max_unavailable = Some(IntOrString::Int(0));
    }
    PodDisruptionBudget {
        metadata: cache.tier.metadata(cache.tier.name.clone()),
        spec: Some(spec),
        ..PodDisruptionBudget::default()
    }
}

pub(super) fn node<'a>(
    cache: &'a ValidatedCache,
    (shard, index): (u16, u16),
    config: String,
    observed: &Observed,
) -> DataNodes<'a> {
    let name = cache.shape.stateful_set(shard, index);
    let announce = if cache.is_replicated() {
        "--replica-announce-ip"
    } else {
        "--cluster-announce-ip"
    };
    let (affinity, spread) = zones::scheduling(cache, (shard, index));
    let default_resources = || sizes::resources(cache.memory, cache.rendering);
    let resources = cache.resources.clone().unwrap_or_else(default_resources);
    DataNodes {
        storage: cache.volumes.template(&name, observed),
        name,
        extra_labels: BTreeMap::from([
            (labels::SHARD.to_owned(), shard.to_string()),
            (labels::NODE_INDEX.to_owned(), index.to_string()),
        ]),
        rendering: cache.rendering,
        nodes: 1,
        service: nodes_name(cache),
        pods: &cache.pods,
        resources: Some(resources),
        image: cache.effective.image.clone(),
        command: Some(vec!["valkey-server".to_owned()]),
        args: Some(vec![
            format!("{CONFIG_PATH}/{CONF}"),
            // The address for other nodes and clients. The node may detect another one.
            announce.to_owned(),
            "$(POD_IP)".to_owned(),
        ]),
        env: vec![pods::own_address()],
        ports: ports(cache)
            .iter()
            .map(|(name, number)| (*name, i32::from(*number)))
            .collect(),
        data_path: DATA_PATH,
        shared_memory: None,
        mounted: vec![
            Mounted::config_map(cache.tier.object_name("config"), CONFIG_PATH),
            Mounted::secret(cache.tier.object_name("access"), ACCESS_PATH),
        ],
        scratch: Vec::new(),
        startup: Some(startup_probe(PORTS[0].0)),
        readiness: Some(readiness_probe(PORTS[0].0)),
        // A replica replaces a node that hangs, and the operator reports the node.
        liveness: None,
        grace_secs: GRACE_SECS,
        pauses_before_stop: false,
        affinity,
        spread,
        config,
    }
}

pub(super) fn startup_probe(port: &str) -> Probe {
    Probe {
        failure_threshold: Some(STARTUP_FAILURES_MAX),
        period_seconds: Some(STARTUP_PERIOD_SECS),
        ..readiness_probe(port)
    }
}

pub(super) fn readiness_probe(port: &str) -> Probe {
    Probe {
        tcp_socket: Some(TCPSocketAction {
            port: IntOrString::String(port.to_owned()),
            ..TCPSocketAction::default()
        }),
        period_seconds: Some(READINESS_PERIOD_SECS),
        timeout_seconds: Some(2),
        ..Probe::default()
    }
}

pub(super) fn label_selector_of(labels: BTreeMap<String, String>) -> LabelSelector {
    LabelSelector {
        match_labels: Some(labels),
        ..LabelSelector::default()
    }
}
