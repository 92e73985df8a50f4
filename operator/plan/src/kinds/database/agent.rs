//! What all pods with an agent have in common: nodes, backup servers and Jobs.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{
    Affinity, EnvVar, PersistentVolumeClaimVolumeSource, PodAffinity, PodAffinityTerm,
    PodTemplateSpec, Probe, Volume,
};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::LabelSelector;
use orlop_contract::{
    HEALTH_PORT,
    backup::KEYS_DIR,
    mongodb,
    postgres::{BACKUP_PORT, CONFIG, SOCKET_DIR, VOLUME_DIR},
};
use orlop_crds::{
    DatabaseTierSpec, Quantity,
    pod::{PodOptions, Resources},
};
use serde_json::Value;

use crate::{
    Kind, ObjectName,
    engine::{remedy, validation::NAME_CHARS_MAX},
    kube::pods,
    names::at_most,
    tier::{self, DataNodes, Mounted, Rendering, Storage},
};

pub(super) const HEALTH: (&str, u16) = ("health", HEALTH_PORT);
/// The port of pgBackRest.
pub(super) const BACKUP: (&str, u16) = ("backup", BACKUP_PORT);

/// Longest name of a Service or a Job, which is also the value of a label.
pub(crate) const LABEL_CHARS_MAX: usize = 63;

/// A fast shutdown writes all changed buffers, up to a quarter of the memory, to a possibly slow
/// disk.
const GRACE_SECS: i64 = 120;

/// The program that makes and restores the backups of an engine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Agent {
    Postgres,
    MongoDb,
    /// For a shared volume. The name of its claim stands for that of a database.
    Volume,
}

impl Agent {
    /// `None` for an external database.
    pub(crate) fn of(spec: &DatabaseTierSpec) -> Option<Self> {
        let postgres = spec.postgres.as_ref().map(|_| Self::Postgres);
        postgres.or(spec.mongodb.as_ref().map(|_| Self::MongoDb))
    }

    /// The word for what it protects, and the command of `orlop` for that.
    pub(crate) const fn words(self) -> (&'static str, &'static str) {
        match self {
            Self::Postgres | Self::MongoDb => ("database", "db"),
            Self::Volume => ("volume", "volume"),
        }
    }

    /// Name of the Deployment, the Service and the claim of a database's backup server.
    pub(crate) fn server(self, database: &str) -> String {
        match self {
            Self::Postgres => format!("{database}-pg-backup"),
            Self::MongoDb => at_most(database, LABEL_CHARS_MAX, "mongo-backup"),
            Self::Volume => at_most(&database.replace('.', "-"), LABEL_CHARS_MAX, "files-backup"),
        }
    }

    /// Name of the Secret with the password of that server.
    pub(crate) fn keys(self, database: &str) -> String {
        match self {
            Self::Postgres => format!("{database}-pg-keys"),
            Self::MongoDb | Self::Volume => self.server(database),
        }
    }

    /// Name of the CronJob of the restore drill.
    pub(super) fn drill(self, database: &str) -> String {
        match self {
            Self::Postgres => at_most(database, NAME_CHARS_MAX, "pg-drill"),
            Self::MongoDb => at_most(database, NAME_CHARS_MAX, "mongo-drill"),
            Self::Volume => at_most(&database.replace('.', "-"), NAME_CHARS_MAX, "files-drill"),
        }
    }

    /// The path of a setting in the spec of a database, for a cause whose failing object is `blamed`.
    pub(crate) fn field(self, database: &str, setting: &str, blamed: &str) -> Option<String> {
        let server = self.server(database);
        let mut of_server = [Kind::Deployment, Kind::PersistentVolumeClaim].into_iter();
        if setting == "store"
            || of_server.any(|kind| blamed == ObjectName::new(kind, &server).to_string())
        {
            let of_volume = ["storage", "storageClassName"];
            return remedy::within("spec.backup", &["resources", "store"], setting)
                .or_else(|| remedy::within("spec.backup.store.volume", &of_volume, setting))
                .or_else(|| remedy::within("spec.backup.store.s3", &["path"], setting))
                .or_else(|| remedy::of_all_pods("spec", setting));
        }
        match self {
            Self::Postgres => tier::field("spec.postgres", setting),
            Self::MongoDb => tier::field("spec.mongodb", setting),
            Self::Volume => None,
        }
    }

    /// Lets the agent do `job` in the pod.
    pub(crate) fn run<'a>(
        self,
        mut pod: DataNodes<'a>,
        job: &str,
        config: &Value,
    ) -> DataNodes<'a> {
        let (command, variable): (&[_], _) = match self {
            Self::Postgres => (&["tini-static", "--", "orlop-postgres-agent", job], CONFIG),
            Self::MongoDb => {
                pod.scratch.clear();
                (&["orlop-mongodb-agent", job], mongodb::CONFIG)
            }
            Self::Volume => {
                pod.scratch.clear();
                (&["orlop-volume-agent", job], orlop_contract::volume::CONFIG)
            }
        };
        pod.command = Some(command.iter().map(|it| (*it).to_owned()).collect());
        pod.env.push(EnvVar {
            name: variable.to_owned(),
            // Kubernetes replaces `$(NAME)` in a value by another variable, and `$$` by `$`.
            value: Some(config.to_string().replace('$', "$$")),
            value_from: None,
        });
        pod
    }
}

/// The parts that every pod of a database has, also without the agent.
pub(crate) fn base<'a>(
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
        pauses_before_stop: false,
        affinity: None,
        spread: Vec::new(),
        config: String::new(),
    }
}

/// Lets the agent of PostgreSQL do `job` in the pod. `keys`: name of the Secret with its certificate.
pub(super) fn run<'a>(pod: DataNodes<'a>, job: &str, config: &Value, keys: &str) -> DataNodes<'a> {
    let mut pod = Agent::Postgres.run(pod, job, config);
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

pub(crate) fn add_label(template: &mut PodTemplateSpec, name: &str, value: &str) {
    let labels = &mut template.metadata.get_or_insert_default().labels;
    let labels = labels.get_or_insert_default();
    labels.insert(name.to_owned(), value.to_owned());
}

/// A claim as volume, or without one a directory that is deleted with the pod.
pub(crate) fn volume(claim: Option<String>) -> Volume {
    Volume {
        empty_dir: claim.is_none().then(Default::default),
        persistent_volume_claim: claim.map(|claim_name| PersistentVolumeClaimVolumeSource {
            claim_name,
            read_only: None,
        }),
        ..Volume::default()
    }
}

/// Selects the Kubernetes node of the pod with these labels. Only pods on one node can share a volume.
pub(super) fn node_of(labels: &[(&str, &str)]) -> PodAffinityTerm {
    let labels = labels
        .iter()
        .map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    PodAffinityTerm {
        label_selector: Some(LabelSelector {
            match_labels: Some(labels.collect()),
            match_expressions: None,
        }),
        topology_key: "kubernetes.io/hostname".to_owned(),
        ..PodAffinityTerm::default()
    }
}

/// Lets a pod run only on the node of the pod with this label.
pub(super) fn beside(label: (&str, &str)) -> Affinity {
    Affinity {
        pod_affinity: Some(PodAffinity {
            required_during_scheduling_ignored_during_execution: Some(vec![node_of(&[label])]),
            preferred_during_scheduling_ignored_during_execution: None,
        }),
        ..Affinity::default()
    }
}
