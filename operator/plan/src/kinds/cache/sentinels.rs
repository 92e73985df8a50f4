//! The Sentinels of a cache without shards. They promote a replica if the primary does not answer, also
//! while the operator or the API server is not available.
//!
//! They have no volumes. A new one knows nothing until the operator tells it the primary.

use std::collections::BTreeMap;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::{EmptyDirVolumeSource, Pod, Volume};
use orlop_crds::{
    Quantity, RootCause,
    pod::{Amounts, Resources},
};
use serde_json::json;

use super::{
    build,
    config::{self, ACCESS_PATH, DATA_PATH, Passwords, SENTINEL_CONF, SENTINEL_PORT},
    helpers,
    replicated::SENTINELS,
    validate::ValidatedCache,
};
use crate::{
    Object, Observed,
    kube::{labels, pods, stable::fingerprint},
    tier::{self, DataNodes, Mounted, Tier},
};

pub(super) const ROLE: &str = "sentinel";
const PORT: (&str, u16) = ("sentinel", SENTINEL_PORT);
/// Time between the replacements of two pods. The proxy finds the Sentinels by a DNS name, and CoreDNS
/// keeps an answer for up to 30 s.
const ROLLOUT_PAUSE_SECS: i32 = 30;

/// Name of the Deployment, and of the Service whose name has the addresses of all pods.
pub(super) fn name(tier: &Tier) -> String {
    tier.object_name(ROLE)
}

pub(super) fn objects(
    cache: &ValidatedCache,
    passwords: &Passwords<'_>,
    observed: &Observed,
) -> [Object; 3] {
    let tier = &cache.tier;
    let data = Volume {
        empty_dir: Some(EmptyDirVolumeSource::default()),
        ..Volume::default()
    };
    let template = pod(cache, passwords, observed).pod(tier, data);
    let mut deployment = helpers::deployment(tier, (ROLE, SENTINELS.into()), template);
    deployment.spec.get_or_insert_default().min_ready_seconds = Some(ROLLOUT_PAUSE_SECS);
    let mut service = tier::headless(tier, Some(ROLE), &[PORT]);
    service.metadata.name = Some(name(tier));
    [
        service.into(),
        deployment.into(),
        helpers::budget(tier, ROLE).into(),
    ]
}

fn pod<'a>(
    cache: &'a ValidatedCache,
    passwords: &Passwords<'_>,
    observed: &Observed,
) -> DataNodes<'a> {
    // A Sentinel does not start without a file that it can replace.
    let state = format!("{DATA_PATH}/state.conf");
    let start = format!(
        "echo 'include {ACCESS_PATH}/{SENTINEL_CONF}' > {state} && exec valkey-server {state} --sentinel"
    );
    let amounts = |cpu: Option<&str>, memory: &str| Amounts {
        cpu: cpu.map(Quantity::new),
        memory: Some(Quantity::new(memory)),
    };
    let files = [
        config::sentinel_conf(passwords),
        config::sentinel_users(passwords),
    ];
    DataNodes {
        extra_labels: BTreeMap::from([(labels::ROLE.to_owned(), ROLE.to_owned())]),
        resources: Some(Resources {
            requests: Some(amounts(Some("10m"), "16Mi")),
            limits: Some(amounts(None, "64Mi")),
        }),
        command: Some(["sh", "-c", &start].map(str::to_owned).into()),
        args: None,
        env: Vec::new(),
        ports: vec![(PORT.0, PORT.1.into())],
        mounted: vec![Mounted::secret(
            cache.tier.object_name("access"),
            ACCESS_PATH,
        )],
        startup: Some(build::startup_probe(PORT.0)),
        readiness: Some(build::readiness_probe(PORT.0)),
        spread: pods::spread(&helpers::selector(&cache.tier.name, ROLE)),
        ..build::node(cache, (0, 0), fingerprint(&json!(files)), observed)
    }
}

/// The pods that are not being deleted.
pub(super) fn pods(observed: &Observed) -> impl Iterator<Item = &Pod> {
    helpers::pods(ROLE, observed).filter(|pod| pod.metadata.deletion_timestamp.is_none())
}

/// Why the pods are not complete. `None` if they are, or if the cache has shards.
pub(super) fn cause(
    cache: &ValidatedCache,
    observed: &Observed,
    now: Timestamp,
) -> Option<RootCause> {
    let wanted = cache.is_replicated().then_some((ROLE, SENTINELS.into()))?;
    helpers::cause(&cache.tier, wanted, observed, now)
}
