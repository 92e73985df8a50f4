//! Settings that all pods of the operator share.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::{
        apps::v1::{DeploymentStrategy, RollingUpdateDeployment},
        core::v1::{
            Capabilities, Container, DownwardAPIVolumeFile, DownwardAPIVolumeSource, EnvVar,
            EnvVarSource, HTTPGetAction, Lifecycle, LifecycleHandler, LocalObjectReference,
            ObjectFieldSelector, PodSecurityContext, PodSpec, PodTemplateSpec, Probe,
            ResourceRequirements, SeccompProfile, SecretKeySelector, SecurityContext, SleepAction,
            Toleration, TopologySpreadConstraint, Volume, VolumeMount,
        },
        policy::v1::PodDisruptionBudgetSpec,
    },
    apimachinery::pkg::{
        api::resource::Quantity,
        apis::meta::v1::{LabelSelector, ObjectMeta},
        util::intstr::IntOrString,
    },
};
use orlop_crds::{edge::AnnotationValue, pod as spec};
use serde_json::json;

use super::{labels, stable::fingerprint};

/// Delay between the deletion of a pod and its stop signal. Meanwhile kube-proxy removes the pod
/// from the Services on all nodes.
pub(crate) const DRAIN_PAUSE_SECS: i64 = 5;
/// Name of the init container that lets an isolated pod wait, and of its program.
pub(crate) const WAIT: &str = "orlop-wait";

pub(crate) fn drain_pause() -> Lifecycle {
    Lifecycle {
        pre_stop: Some(LifecycleHandler {
            sleep: Some(SleepAction {
                seconds: DRAIN_PAUSE_SECS,
            }),
            ..LifecycleHandler::default()
        }),
        ..Lifecycle::default()
    }
}

/// Metadata of a pod: the labels and annotations of the operator, and those of the user.
pub(crate) fn metadata(
    options: &spec::PodOptions,
    labels: BTreeMap<String, String>,
    annotations: impl IntoIterator<Item = (String, String)>,
) -> ObjectMeta {
    let declared = options.pod_labels.iter();
    let declared = declared.map(|(key, value)| (key.clone(), value.0.clone()));
    let mut all = self::annotations(&options.pod_annotations);
    // A comparison with the live template would miss a removed key.
    if !(options.pod_labels.is_empty() && all.is_empty()) {
        let declared = fingerprint(&json!([options.pod_labels, all]));
        all.insert(labels::DECLARED.to_owned(), declared);
    }
    all.extend(annotations);
    ObjectMeta {
        labels: Some(declared.chain(labels).collect()),
        annotations: (!all.is_empty()).then_some(all),
        ..ObjectMeta::default()
    }
}

/// Annotations of the user without those that the operator uses itself.
pub(crate) fn annotations(
    declared: &BTreeMap<String, AnnotationValue>,
) -> BTreeMap<String, String> {
    let others = declared
        .iter()
        .filter(|(key, _)| !key.contains("orlop.dev/"));
    others
        .map(|(key, value)| (key.clone(), value.0.clone()))
        .collect()
}

/// A pod spec with only the user's options. The others are in its [`metadata`].
pub(crate) fn options(options: &spec::PodOptions) -> PodSpec {
    let spec::PodOptions {
        image_pull_secrets,
        tolerations,
        node_selector,
        priority_class_name,
        pod_labels: _,
        pod_annotations: _,
    } = options;
    let image_pull_secrets: Vec<_> = image_pull_secrets.iter().map(local_reference).collect();
    let tolerations: Vec<_> = tolerations.iter().map(toleration).collect();
    let node_selector: BTreeMap<_, _> = node_selector
        .iter()
        .map(|(key, value)| (key.clone(), value.0.clone()))
        .collect();
    PodSpec {
        image_pull_secrets: (!image_pull_secrets.is_empty()).then_some(image_pull_secrets),
        tolerations: (!tolerations.is_empty()).then_some(tolerations),
        node_selector: (!node_selector.is_empty()).then_some(node_selector),
        priority_class_name: priority_class_name.clone(),
        ..PodSpec::default()
    }
}

fn toleration(toleration: &spec::Toleration) -> Toleration {
    let spec::Toleration {
        key,
        operator,
        value,
        effect,
        toleration_seconds,
    } = toleration;
    Toleration {
        key: key.clone(),
        operator: operator.map(|operator| operator.as_str().to_owned()),
        value: value.clone(),
        effect: effect.map(|effect| effect.as_str().to_owned()),
        toleration_seconds: *toleration_seconds,
    }
}

fn local_reference(reference: &spec::LocalReference) -> LocalObjectReference {
    LocalObjectReference {
        name: reference.name.clone(),
    }
}

/// A container whose last output is in the pod's status if it fails.
pub(crate) fn container() -> Container {
    Container {
        termination_message_policy: Some("FallbackToLogsOnError".to_owned()),
        ..Container::default()
    }
}

/// HTTP probe of a named container port.
pub(crate) fn http_probe(
    path: &str,
    port: &str,
    period_seconds: i32,
    failure_threshold: i32,
) -> Probe {
    Probe {
        http_get: Some(HTTPGetAction {
            path: Some(path.to_owned()),
            port: IntOrString::String(port.to_owned()),
            ..HTTPGetAction::default()
        }),
        period_seconds: Some(period_seconds),
        timeout_seconds: Some(2),
        failure_threshold: Some(failure_threshold),
        ..Probe::default()
    }
}

/// Whether the main container has a readiness probe.
pub(crate) fn has_readiness_probe(template: &PodTemplateSpec) -> bool {
    let main = template
        .spec
        .as_ref()
        .and_then(|pod| pod.containers.first());
    main.is_some_and(|main| main.readiness_probe.is_some())
}

/// Time for which a program without a readiness probe must run before it counts as ready. A wrong
/// configuration ends most programs sooner.
pub(crate) fn min_ready_seconds(template: &PodTemplateSpec) -> Option<i32> {
    (!has_readiness_probe(template)).then_some(5)
}

/// The variable `POD_IP`.
pub(crate) fn own_address() -> EnvVar {
    from_field("POD_IP", "status.podIP")
}

pub(crate) fn variable(name: &str, value: impl Into<String>) -> EnvVar {
    EnvVar {
        name: name.to_owned(),
        value: Some(value.into()),
        value_from: None,
    }
}

/// A variable with a key of a Secret. Without a required key the pod does not start.
pub(crate) fn from_secret(name: &str, secret: &str, key: &str, is_required: bool) -> EnvVar {
    EnvVar {
        name: name.to_owned(),
        value: None,
        value_from: Some(EnvVarSource {
            secret_key_ref: Some(SecretKeySelector {
                name: secret.to_owned(),
                key: key.to_owned(),
                optional: (!is_required).then_some(true),
            }),
            ..EnvVarSource::default()
        }),
    }
}

/// A variable with a field of the pod, such as `metadata.name`.
pub(crate) fn from_field(name: &str, path: &str) -> EnvVar {
    EnvVar {
        name: name.to_owned(),
        value_from: Some(EnvVarSource {
            field_ref: Some(ObjectFieldSelector {
                field_path: path.to_owned(),
                ..ObjectFieldSelector::default()
            }),
            ..EnvVarSource::default()
        }),
        ..EnvVar::default()
    }
}

/// Directory and name of a file.
pub(crate) fn split_path(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("/", path))
}

/// Starts one new pod before an old one stops, so that a rollout does not reduce the capacity.
pub(crate) fn surge_one() -> DeploymentStrategy {
    DeploymentStrategy {
        type_: Some("RollingUpdate".to_owned()),
        rolling_update: Some(RollingUpdateDeployment {
            max_surge: Some(IntOrString::Int(1)),
            max_unavailable: Some(IntOrString::Int(0)),
        }),
    }
}

/// Volume with one file, whose content is an annotation of the pod.
pub(crate) fn annotation_volume(name: &str, annotation: &str, file: &str) -> Volume {
    Volume {
        name: name.to_owned(),
        downward_api: Some(DownwardAPIVolumeSource {
            items: Some(vec![DownwardAPIVolumeFile {
                path: file.to_owned(),
                field_ref: Some(ObjectFieldSelector {
                    api_version: Some("v1".to_owned()),
                    field_path: format!("metadata.annotations['{annotation}']"),
                }),
                ..DownwardAPIVolumeFile::default()
            }]),
            ..DownwardAPIVolumeSource::default()
        }),
        ..Volume::default()
    }
}

/// Variables with which a runtime of Orlop names the origin of each line of its log. An object
/// outside an application is its own application.
pub(crate) fn log_origin(of_pod: &BTreeMap<String, String>) -> Vec<EnvVar> {
    let label = |name| of_pod.get(name).cloned();
    let application = label(labels::PART_OF).or_else(|| label(labels::OWNER_NAME));
    let origin = [
        ("ORLOP_APPLICATION", application),
        ("ORLOP_COMPONENT", label(labels::NAME)),
        ("ORLOP_REVISION", label(labels::REVISION)),
    ];
    let variable = |(name, value): (&str, _)| EnvVar {
        name: name.to_owned(),
        value,
        value_from: None,
    };
    origin.map(variable).into()
}

/// Pod part of the Pod Security profile `restricted`.
pub(crate) fn restricted_pod() -> PodSecurityContext {
    PodSecurityContext {
        run_as_non_root: Some(true),
        seccomp_profile: Some(SeccompProfile {
            type_: "RuntimeDefault".to_owned(),
            ..SeccompProfile::default()
        }),
        ..PodSecurityContext::default()
    }
}

/// Container part of the Pod Security profile `restricted`.
pub(crate) fn restricted_container() -> SecurityContext {
    SecurityContext {
        allow_privilege_escalation: Some(false),
        capabilities: Some(Capabilities {
            drop: Some(vec!["ALL".to_owned()]),
            ..Capabilities::default()
        }),
        ..SecurityContext::default()
    }
}

/// Container of one of Orlop's runtimes, without its image and its ports. `health_port` is the name of
/// the port for the probes. The volume `config` is mounted at the directory of `config_path`.
pub(crate) fn runtime_container(health_port: &str, config: &str, config_path: &str) -> Container {
    let (directory, _) = split_path(config_path);
    let mut security = restricted_container();
    security.read_only_root_filesystem = Some(true);
    Container {
        readiness_probe: Some(http_probe("/readyz", health_port, 2, 2)),
        liveness_probe: Some(http_probe("/healthz", health_port, 10, 6)),
        security_context: Some(security),
        volume_mounts: Some(vec![VolumeMount {
            name: config.to_owned(),
            mount_path: directory.to_owned(),
            read_only: Some(true),
            ..VolumeMount::default()
        }]),
        ..container()
    }
}

/// A voluntary disruption, such as the drain of a node, stops one pod at a time. Pods that are not
/// ready do not block it.
pub(crate) fn one_by_one(selector: LabelSelector) -> PodDisruptionBudgetSpec {
    PodDisruptionBudgetSpec {
        max_unavailable: Some(IntOrString::Int(1)),
        selector: Some(selector),
        unhealthy_pod_eviction_policy: Some("AlwaysAllow".to_owned()),
        ..PodDisruptionBudgetSpec::default()
    }
}

/// Spreads pods evenly over zones, then over nodes. It is a preference: if a zone is lost, its pods
/// start in the other zones.
pub(crate) fn spread(selector: &BTreeMap<String, String>) -> Vec<TopologySpreadConstraint> {
    [labels::ZONE, labels::HOSTNAME]
        .into_iter()
        .map(|key| TopologySpreadConstraint {
            max_skew: 1,
            topology_key: key.to_owned(),
            when_unsatisfiable: "ScheduleAnyway".to_owned(),
            label_selector: Some(LabelSelector {
                match_labels: Some(selector.clone()),
                ..LabelSelector::default()
            }),
            ..TopologySpreadConstraint::default()
        })
        .collect()
}

pub(crate) fn resources(resources: &spec::Resources) -> Option<ResourceRequirements> {
    let requests = resources.requests.as_ref().and_then(amounts);
    let limits = resources.limits.as_ref().and_then(amounts);
    (requests.is_some() || limits.is_some()).then(|| ResourceRequirements {
        requests,
        limits,
        ..ResourceRequirements::default()
    })
}

fn amounts(amounts: &spec::Amounts) -> Option<BTreeMap<String, Quantity>> {
    let spec::Amounts { cpu, memory } = amounts;
    let named = [("cpu", cpu), ("memory", memory)];
    let amounts: BTreeMap<_, _> = named
        .into_iter()
        .filter_map(|(name, amount)| {
            Some((name.to_owned(), Quantity(amount.as_ref()?.to_string())))
        })
        .collect();
    (!amounts.is_empty()).then_some(amounts)
}

/// The API omits empty lists.
pub(crate) fn non_empty<T>(items: Vec<T>) -> Option<Vec<T>> {
    (!items.is_empty()).then_some(items)
}
