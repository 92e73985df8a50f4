//! The objects of the edge: nginx, which routes requests by path.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::{
        apps::v1::{Deployment, DeploymentSpec},
        core::v1::{
            ConfigMap, ConfigMapVolumeSource, Container, ContainerPort, EmptyDirVolumeSource,
            KeyToPath, PodSpec, PodTemplateSpec, ProjectedVolumeSource, SecretProjection, Service,
            ServicePort, ServiceSpec, Volume, VolumeMount, VolumeProjection,
        },
        policy::v1::PodDisruptionBudget,
    },
    apimachinery::pkg::{
        api::resource::Quantity,
        apis::meta::v1::{LabelSelector, ObjectMeta},
        util::intstr::IntOrString,
    },
};
use orlop_crds::{
    edge::{AnnotationValue, Edge, EdgeTls},
    pod::{Amounts, Resources},
};
use serde_json::json;

use super::{EDGE, certificates, children, ingress, nginx, validate::ValidatedPlatform};
use crate::{
    Object, Observed,
    engine::diff,
    kube::{labels, pods},
};

/// Directory in which the image reads its configuration.
const CONFIG_DIR: &str = "/etc/orlop/edge";
/// Port of the Service for HTTP.
pub(super) const HTTP_PORT: i32 = 80;
/// Port of the image's metrics.
const METRICS_PORT: i32 = 9090;
/// Time after the stop signal: 15 s for idle connections, then 30 s for open requests.
const STOP_SECS: i64 = 15 + 30;
/// Room for the cached responses, and for those that arrive before nginx removes old ones. The
/// kubelet evicts a pod whose volume is larger.
const CACHE_SIZE_MAX: &str = "3Gi";

/// All objects of the edge in the order in which they are applied. Empty without routes.
pub(super) fn objects(platform: &ValidatedPlatform, observed: &Observed) -> Vec<Object> {
    let Some(edge) = &platform.edge else {
        return Vec::new();
    };
    let served = certificates::without_missing(edge, &name(platform), observed);
    let config = nginx::files(platform, &served);
    // The pods read these files only when they start.
    let files = json!([config, certificates::fingerprint(edge, observed)]);
    let fingerprint = diff::fingerprint(&files);
    let mut objects: Vec<Object> = vec![
        config_map(platform, config).into(),
        deployment(platform, &served, fingerprint).into(),
        service(platform, edge).into(),
    ];
    if edge.replicas() > 1 {
        objects.push(disruption_budget(platform).into());
    }
    let ingress = edge.ingress.as_ref();
    objects.extend(ingress.map(|it| ingress::ingress(platform, edge, it).into()));
    objects
}

pub(super) fn name(platform: &ValidatedPlatform) -> String {
    platform.object_name(EDGE)
}

fn config_map(platform: &ValidatedPlatform, files: BTreeMap<String, String>) -> ConfigMap {
    ConfigMap {
        metadata: metadata(platform),
        data: Some(files),
        ..ConfigMap::default()
    }
}

fn deployment(platform: &ValidatedPlatform, edge: &Edge, fingerprint: String) -> Deployment {
    let mut labels = labels_of(platform, edge);
    labels.extend(selector(platform));
    let mut annotations = annotations(&edge.annotations);
    annotations.insert(labels::CONFIG.to_owned(), fingerprint);
    Deployment {
        metadata: metadata(platform),
        spec: Some(DeploymentSpec {
            replicas: Some(edge.replicas()),
            revision_history_limit: Some(2),
            selector: label_selector(platform),
            strategy: Some(pods::surge_one()),
            template: PodTemplateSpec {
                metadata: Some(ObjectMeta {
                    labels: Some(labels),
                    annotations: Some(annotations),
                    ..ObjectMeta::default()
                }),
                spec: Some(pod(platform, edge)),
            },
            ..DeploymentSpec::default()
        }),
        ..Deployment::default()
    }
}

fn pod(platform: &ValidatedPlatform, edge: &Edge) -> PodSpec {
    let mut volumes = vec![
        Volume {
            name: "config".to_owned(),
            config_map: Some(ConfigMapVolumeSource {
                name: name(platform),
                ..ConfigMapVolumeSource::default()
            }),
            ..Volume::default()
        },
        Volume {
            name: "tmp".to_owned(),
            empty_dir: Some(EmptyDirVolumeSource {
                medium: Some("Memory".to_owned()),
                size_limit: Some(Quantity("16Mi".to_owned())),
            }),
            ..Volume::default()
        },
    ];
    volumes.extend(certificate_volume(&edge.tls));
    volumes.extend(platform.has_edge_cache().then(|| Volume {
        name: "cache".to_owned(),
        empty_dir: Some(EmptyDirVolumeSource {
            medium: None,
            size_limit: Some(Quantity(CACHE_SIZE_MAX.to_owned())),
        }),
        ..Volume::default()
    }));
    PodSpec {
        containers: vec![container(platform, edge)],
        enable_service_links: Some(false),
        automount_service_account_token: Some(false),
        security_context: Some(pods::restricted_pod()),
        termination_grace_period_seconds: Some(pods::DRAIN_PAUSE_SECS + STOP_SECS),
        topology_spread_constraints: Some(pods::spread(&selector(platform))),
        volumes: Some(volumes),
        ..pods::options(&edge.pods)
    }
}

/// Volume with a folder for each Secret.
fn certificate_volume(tls: &[EdgeTls]) -> Option<Volume> {
    let source = |certificate: &EdgeTls| {
        let secret = &certificate.secret_name;
        let file = |key: &str| KeyToPath {
            key: key.to_owned(),
            path: format!("{secret}/{key}"),
            ..KeyToPath::default()
        };
        VolumeProjection {
            secret: Some(SecretProjection {
                name: secret.clone(),
                items: Some(certificates::KEYS.map(file).into()),
                ..SecretProjection::default()
            }),
            ..VolumeProjection::default()
        }
    };
    (!tls.is_empty()).then(|| Volume {
        name: "tls".to_owned(),
        projected: Some(ProjectedVolumeSource {
            sources: Some(tls.iter().map(source).collect()),
            ..ProjectedVolumeSource::default()
        }),
        ..Volume::default()
    })
}

fn container(platform: &ValidatedPlatform, edge: &Edge) -> Container {
    let port = |name: &str, port| ContainerPort {
        name: Some(name.to_owned()),
        container_port: port,
        protocol: Some("TCP".to_owned()),
        ..ContainerPort::default()
    };
    let mount = |name: &str, path: &str| VolumeMount {
        name: name.to_owned(),
        mount_path: path.to_owned(),
        ..VolumeMount::default()
    };
    let mut ports = vec![
        port("http", nginx::PORT),
        port("health", nginx::HEALTH_PORT),
        port("metrics", METRICS_PORT),
    ];
    let mut mounts = vec![mount("config", CONFIG_DIR), mount("tmp", "/tmp")];
    if !edge.tls.is_empty() {
        ports.push(port("https", nginx::TLS_PORT));
        mounts.push(mount("tls", nginx::TLS_DIR));
    }
    if platform.has_edge_cache() {
        mounts.push(mount("cache", nginx::CACHE_DIR));
    }
    let mut security = pods::restricted_container();
    security.read_only_root_filesystem = Some(true);
    Container {
        name: "nginx".to_owned(),
        image: Some(platform.edge_image.clone()),
        ports: Some(ports),
        resources: pods::resources(&edge.resources.clone().unwrap_or_else(default_resources)),
        readiness_probe: Some(pods::http_probe("/healthz", "health", 2, 2)),
        liveness_probe: Some(pods::http_probe("/healthz", "health", 10, 6)),
        lifecycle: Some(pods::drain_pause()),
        security_context: Some(security),
        volume_mounts: Some(mounts),
        ..pods::container()
    }
}

/// Enough for two worker processes with 4096 connections each.
fn default_resources() -> Resources {
    let amounts = |cpu: Option<&str>, memory: &str| Amounts {
        cpu: cpu.map(orlop_crds::Quantity::new),
        memory: Some(orlop_crds::Quantity::new(memory)),
    };
    Resources {
        requests: Some(amounts(Some("20m"), "32Mi")),
        limits: Some(amounts(None, "256Mi")),
    }
}

fn service(platform: &ValidatedPlatform, edge: &Edge) -> Service {
    let port = |name: &str, port| ServicePort {
        name: Some(name.to_owned()),
        port,
        protocol: Some("TCP".to_owned()),
        target_port: Some(IntOrString::String(name.to_owned())),
        ..ServicePort::default()
    };
    let mut ports = vec![port("http", HTTP_PORT)];
    if !edge.tls.is_empty() {
        ports.push(port("https", 443));
    }
    let annotations = annotations(&edge.annotations);
    Service {
        metadata: ObjectMeta {
            labels: Some(labels_of(platform, edge)),
            annotations: (!annotations.is_empty()).then_some(annotations),
            ..metadata(platform)
        },
        spec: Some(ServiceSpec {
            type_: Some(edge.service_type().as_str().to_owned()),
            selector: Some(selector(platform)),
            ports: Some(ports),
            ..ServiceSpec::default()
        }),
        ..Service::default()
    }
}

fn disruption_budget(platform: &ValidatedPlatform) -> PodDisruptionBudget {
    PodDisruptionBudget {
        metadata: metadata(platform),
        spec: Some(pods::one_by_one(label_selector(platform))),
        ..PodDisruptionBudget::default()
    }
}

fn selector(platform: &ValidatedPlatform) -> BTreeMap<String, String> {
    BTreeMap::from([
        (labels::OWNER_KIND.to_owned(), "AppPlatform".to_owned()),
        (labels::OWNER_NAME.to_owned(), platform.name.clone()),
        (labels::NAME.to_owned(), EDGE.to_owned()),
    ])
}

fn label_selector(platform: &ValidatedPlatform) -> LabelSelector {
    LabelSelector {
        match_labels: Some(selector(platform)),
        ..LabelSelector::default()
    }
}

/// Labels of the user and of the operator. Those of the operator cannot be changed.
fn labels_of(platform: &ValidatedPlatform, edge: &Edge) -> BTreeMap<String, String> {
    let labels = edge.labels.iter();
    let mut labels: BTreeMap<_, _> = labels
        .map(|(key, value)| (key.clone(), value.0.clone()))
        .collect();
    labels.extend(common_labels(platform));
    labels
}

/// Annotations of the user without those that the operator uses itself.
pub(super) fn annotations(
    declared: &BTreeMap<String, AnnotationValue>,
) -> BTreeMap<String, String> {
    let others = declared
        .iter()
        .filter(|(key, _)| !key.contains("orlop.dev/"));
    others
        .map(|(key, value)| (key.clone(), value.0.clone()))
        .collect()
}

fn common_labels(platform: &ValidatedPlatform) -> BTreeMap<String, String> {
    children::owner(platform).labels(EDGE, Some(&platform.name))
}

pub(super) fn metadata(platform: &ValidatedPlatform) -> ObjectMeta {
    children::owner(platform).child(name(platform), common_labels(platform))
}
