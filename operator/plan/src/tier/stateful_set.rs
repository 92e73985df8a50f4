//! StatefulSets of the data services. Each pod has one volume.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::{
        apps::v1::{
            RollingUpdateStatefulSetStrategy, StatefulSet,
            StatefulSetPersistentVolumeClaimRetentionPolicy, StatefulSetSpec,
            StatefulSetUpdateStrategy,
        },
        core::v1::{
            Affinity, ConfigMapVolumeSource, Container, ContainerPort, EmptyDirVolumeSource,
            EnvVar, PodSecurityContext, PodSpec, PodTemplateSpec, Probe, SecretVolumeSource,
            SecurityContext, TopologySpreadConstraint, Volume, VolumeMount,
        },
    },
    apimachinery::pkg::{api::resource::Quantity, apis::meta::v1::LabelSelector},
};
use orlop_crds::{
    pod::{PodOptions, Resources},
    tier::DeletionPolicy,
};

use super::{Rendering, Storage, Tier, volumes::TEMPLATE};
use crate::kube::{labels, pods};

/// User and group of every data pod. It does not depend on the image, because another image may use
/// the same volume later.
pub(crate) const DATA_USER: i64 = 65_532;
const SHARED_MEMORY: &str = "shared-memory";
const SHARED_MEMORY_PATH: &str = "/dev/shm";

/// Everything that differs between the StatefulSets of the data services.
pub(crate) struct DataNodes<'a> {
    /// Name of the StatefulSet.
    pub(crate) name: String,
    /// Labels beside those of the tier's selector. They distinguish the tier's StatefulSets.
    pub(crate) extra_labels: BTreeMap<String, String>,
    /// Version of how the tier's objects are built.
    pub(crate) rendering: Rendering,
    /// Number of pods.
    pub(crate) nodes: i32,
    /// Headless Service that gives each pod a DNS name.
    pub(crate) service: String,
    pub(crate) pods: &'a PodOptions,
    pub(crate) resources: Option<Resources>,
    pub(crate) image: String,
    pub(crate) command: Option<Vec<String>>,
    pub(crate) args: Option<Vec<String>>,
    pub(crate) env: Vec<EnvVar>,
    /// Names and port numbers.
    pub(crate) ports: Vec<(&'static str, i32)>,
    /// Mount path of the volume.
    pub(crate) data_path: &'static str,
    /// Values of the claim template.
    pub(crate) storage: Storage,
    /// Size of `/dev/shm`. `None` leaves it to the container runtime, which provides 64 MiB.
    pub(crate) shared_memory: Option<Quantity>,
    /// Mounted ConfigMaps and Secrets.
    pub(crate) mounted: Vec<Mounted>,
    /// Writable directories that are deleted with the pod. `/tmp` is always one.
    pub(crate) scratch: Vec<&'static str>,
    pub(crate) startup: Option<Probe>,
    pub(crate) readiness: Option<Probe>,
    pub(crate) liveness: Option<Probe>,
    /// Termination grace period.
    pub(crate) grace_secs: i64,
    /// Whether a pod goes on for some seconds before it gets its stop signal.
    pub(crate) pauses_before_stop: bool,
    pub(crate) affinity: Option<Affinity>,
    pub(crate) spread: Vec<TopologySpreadConstraint>,
    /// Fingerprint of the configuration that the pods read only at their start. They restart when
    /// it changes.
    pub(crate) config: String,
}

/// A ConfigMap or a Secret that is mounted as a directory.
pub(crate) struct Mounted {
    pub(crate) source: Source,
    pub(crate) path: &'static str,
    /// Mode of the files. Their group is [`DATA_USER`].
    pub(crate) mode: i32,
}

/// Name of the mounted object.
pub(crate) enum Source {
    ConfigMap(String),
    Secret(String),
}

impl Mounted {
    pub(crate) fn config_map(name: String, path: &'static str) -> Self {
        Self {
            source: Source::ConfigMap(name),
            path,
            mode: 0o444,
        }
    }

    pub(crate) fn secret(name: String, path: &'static str) -> Self {
        Self {
            source: Source::Secret(name),
            path,
            mode: 0o440,
        }
    }
}

impl DataNodes<'_> {
    pub(crate) fn stateful_set(self, tier: &Tier) -> StatefulSet {
        let mut metadata = tier.metadata(self.name.clone());
        let labels = metadata.labels.get_or_insert_default();
        labels.extend(self.extra_labels.clone());
        if let Some(rendering) = self.rendering.annotation() {
            let annotations = metadata.annotations.get_or_insert_default();
            annotations.insert(labels::RENDERING.to_owned(), rendering.to_owned());
        }
        let mut selector = tier.selector();
        selector.extend(self.extra_labels.clone());
        StatefulSet {
            metadata,
            spec: Some(StatefulSetSpec {
                service_name: Some(self.service.clone()),
                replicas: Some(self.nodes),
                // The data services find their peers themselves, in any order.
                pod_management_policy: Some("Parallel".to_owned()),
                revision_history_limit: Some(1),
                selector: LabelSelector {
                    match_labels: Some(selector),
                    ..LabelSelector::default()
                },
                update_strategy: Some(StatefulSetUpdateStrategy {
                    type_: Some("RollingUpdate".to_owned()),
                    // Set explicitly, because a partition that a user sets would stop updates.
                    rolling_update: Some(RollingUpdateStatefulSetStrategy {
                        partition: Some(0),
                        ..RollingUpdateStatefulSetStrategy::default()
                    }),
                }),
                persistent_volume_claim_retention_policy: Some(retention(tier.deletion)),
                volume_claim_templates: Some(vec![self.storage.claim(tier, TEMPLATE)]),
                template: self.template(tier),
                ..StatefulSetSpec::default()
            }),
            ..StatefulSet::default()
        }
    }

    /// The pod for another controller than a StatefulSet. `data` is the source of its volume.
    pub(crate) fn pod(self, tier: &Tier, data: Volume) -> PodTemplateSpec {
        let mut template = self.template(tier);
        let volumes = template
            .spec
            .get_or_insert_default()
            .volumes
            .get_or_insert_default();
        volumes.push(Volume {
            name: TEMPLATE.to_owned(),
            ..data
        });
        template
    }

    fn template(self, tier: &Tier) -> PodTemplateSpec {
        let mut pod_labels = tier.labels();
        pod_labels.extend(self.extra_labels.clone());
        let annotations = BTreeMap::from([(labels::CONFIG.to_owned(), self.config.clone())]);
        let scheduling = pods::options(self.pods);
        let spread = self.spread.clone();
        PodTemplateSpec {
            metadata: Some(pods::metadata(self.pods, pod_labels, annotations)),
            spec: Some(PodSpec {
                enable_service_links: Some(false),
                automount_service_account_token: Some(false),
                security_context: Some(PodSecurityContext {
                    run_as_user: Some(DATA_USER),
                    run_as_group: Some(DATA_USER),
                    fs_group: Some(DATA_USER),
                    fs_group_change_policy: Some("OnRootMismatch".to_owned()),
                    ..pods::restricted_pod()
                }),
                termination_grace_period_seconds: Some(self.grace_secs),
                affinity: self.affinity.clone(),
                topology_spread_constraints: (!spread.is_empty()).then_some(spread),
                volumes: Some(self.volumes()),
                containers: vec![self.container(tier)],
                ..scheduling
            }),
        }
    }

    fn volumes(&self) -> Vec<Volume> {
        let scratch = (0..=self.scratch.len()).map(|index| Volume {
            name: scratch_name(index),
            empty_dir: Some(EmptyDirVolumeSource::default()),
            ..Volume::default()
        });
        let mounted = self.mounted.iter().enumerate().map(|(index, mounted)| {
            let mode = Some(mounted.mode);
            let (config_map, secret) = match &mounted.source {
                Source::ConfigMap(name) => (
                    Some(ConfigMapVolumeSource {
                        name: name.clone(),
                        default_mode: mode,
                        ..ConfigMapVolumeSource::default()
                    }),
                    None,
                ),
                Source::Secret(name) => (
                    None,
                    Some(SecretVolumeSource {
                        secret_name: Some(name.clone()),
                        default_mode: mode,
                        ..SecretVolumeSource::default()
                    }),
                ),
            };
            Volume {
                name: mounted_name(index),
                config_map,
                secret,
                ..Volume::default()
            }
        });
        let shared_memory = self.shared_memory.iter().map(|size| Volume {
            name: SHARED_MEMORY.to_owned(),
            empty_dir: Some(EmptyDirVolumeSource {
                medium: Some("Memory".to_owned()),
                size_limit: Some(size.clone()),
            }),
            ..Volume::default()
        });
        scratch.chain(mounted).chain(shared_memory).collect()
    }

    fn container(self, tier: &Tier) -> Container {
        let mount = |name: String, path: &str, read_only: bool| VolumeMount {
            name,
            mount_path: path.to_owned(),
            read_only: read_only.then_some(true),
            ..VolumeMount::default()
        };
        let data = mount(TEMPLATE.to_owned(), self.data_path, false);
        let scratch = ["/tmp"].into_iter().chain(self.scratch.iter().copied());
        let scratch = scratch
            .enumerate()
            .map(|(index, path)| mount(scratch_name(index), path, false));
        let mounted = self.mounted.iter().enumerate();
        let mounted = mounted.map(|(index, it)| mount(mounted_name(index), it.path, true));
        let shared_memory = self.shared_memory.iter();
        let shared_memory =
            shared_memory.map(|_| mount(SHARED_MEMORY.to_owned(), SHARED_MEMORY_PATH, false));
        let port = |(name, number): &(&str, i32)| ContainerPort {
            name: Some((*name).to_owned()),
            container_port: *number,
            protocol: Some("TCP".to_owned()),
            ..ContainerPort::default()
        };
        Container {
            name: tier.component.clone(),
            volume_mounts: Some(
                [data]
                    .into_iter()
                    .chain(scratch)
                    .chain(mounted)
                    .chain(shared_memory)
                    .collect(),
            ),
            ports: Some(self.ports.iter().map(port).collect()),
            image: Some(self.image),
            command: self.command,
            args: self.args,
            env: (!self.env.is_empty()).then_some(self.env),
            resources: self.resources.as_ref().and_then(pods::resources),
            startup_probe: self.startup,
            readiness_probe: self.readiness,
            liveness_probe: self.liveness,
            lifecycle: self.pauses_before_stop.then(pods::drain_pause),
            security_context: Some(SecurityContext {
                read_only_root_filesystem: Some(true),
                ..pods::restricted_container()
            }),
            ..pods::container()
        }
    }
}

fn scratch_name(index: usize) -> String {
    format!("scratch-{index}")
}

fn mounted_name(index: usize) -> String {
    format!("mounted-{index}")
}

/// Volumes are deleted with the tier only if its spec says so, and never when it is scaled down.
fn retention(deletion: DeletionPolicy) -> StatefulSetPersistentVolumeClaimRetentionPolicy {
    let when_deleted = match deletion {
        DeletionPolicy::Keep => "Retain",
        DeletionPolicy::Delete => "Delete",
    };
    StatefulSetPersistentVolumeClaimRetentionPolicy {
        when_deleted: Some(when_deleted.to_owned()),
        when_scaled: Some("Retain".to_owned()),
    }
}
