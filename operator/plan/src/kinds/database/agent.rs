//! What all pods with the agent have in common: nodes, backup servers and Jobs.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{
    EnvVar, PersistentVolumeClaimVolumeSource, PodTemplateSpec, Probe, Volume,
};
use orlop_contract::{
    HEALTH_PORT,
    postgres::{BACKUP_PORT, CONFIG, KEYS_DIR, SOCKET_DIR, VOLUME_DIR},
};
use orlop_crds::{
    Quantity,
    pod::{PodOptions, Resources},
};
use serde_json::Value;

use crate::{
    kinds::tier::{DataNodes, Mounted, Rendering, Storage},
    kube::pods,
};

pub(super) const HEALTH: (&str, u16) = ("health", HEALTH_PORT);
/// The port of pgBackRest.
pub(super) const BACKUP: (&str, u16) = ("backup", BACKUP_PORT);

/// A fast shutdown writes all changed buffers, up to a quarter of the memory, to a possibly slow
/// disk.
const GRACE_SECS: i64 = 120;

/// The parts that every pod of a database has, also without the agent.
pub(super) fn base<'a>(
    image: &str,
    pods: &'a PodOptions,
    resources: Option<&Resources>,
) -> DataNodes<'a> {
    DataNodes {
        name: String::new(),
        extra_labels: BTreeMap::new(),
        rendering: Rendering::NEWEST,
        nodes: 1,
        service: String::new(),
        pods,
        resources: resources.cloned(),
        image: image.to_owned(),
        command: None,
        args: None,
        env: Vec::new(),
        ports: Vec::new(),
        data_path: VOLUME_DIR,
        storage: Storage::new(&Quantity::new("0"), None),
        shared_memory: None,
        mounted: Vec::new(),
        scratch: vec![SOCKET_DIR],
        startup: None,
        readiness: None,
        // PostgreSQL restarts its own processes. A long crash recovery must not be interrupted.
        liveness: None,
        grace_secs: GRACE_SECS,
        affinity: None,
        spread: Vec::new(),
        config: String::new(),
    }
}

/// Lets the agent do `job` in the pod. `keys`: name of the Secret with its certificate.
pub(super) fn run<'a>(
    mut pod: DataNodes<'a>,
    job: &str,
    config: &Value,
    keys: &str,
) -> DataNodes<'a> {
    let command = ["tini-static", "--", "orlop-postgres-agent", job];
    pod.command = Some(command.map(str::to_owned).into());
    pod.env.push(EnvVar {
        name: CONFIG.to_owned(),
        // Kubernetes replaces `$(NAME)` in a value by another variable, and `$$` by `$`.
        value: Some(config.to_string().replace('$', "$$")),
        value_from: None,
    });
    pod.mounted.push(Mounted::secret(keys.to_owned(), KEYS_DIR));
    pod
}

pub(super) fn readiness() -> Probe {
    pods::http_probe("/readyz", HEALTH.0, 2, 2)
}

pub(super) fn ports(ports: &[(&'static str, u16)]) -> Vec<(&'static str, i32)> {
    let ports = ports.iter();
    ports.map(|(name, port)| (*name, (*port).into())).collect()
}

pub(super) fn add_label(template: &mut PodTemplateSpec, name: &str, value: &str) {
    let labels = &mut template.metadata.get_or_insert_default().labels;
    let labels = labels.get_or_insert_default();
    labels.insert(name.to_owned(), value.to_owned());
}

/// A claim as volume, or without one a directory that is deleted with the pod.
pub(super) fn volume(claim: Option<String>) -> Volume {
    Volume {
        empty_dir: claim.is_none().then(Default::default),
        persistent_volume_claim: claim.map(|claim_name| PersistentVolumeClaimVolumeSource {
            claim_name,
            read_only: None,
        }),
        ..Volume::default()
    }
}
