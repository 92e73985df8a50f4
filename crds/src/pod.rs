//! Settings of pods and containers, which several kinds share.
//!
//! The definition of AppPlatform repeats these types up to 30 times, and its size is limited. So the
//! descriptions are short, and the entries of a list have none beside that of the list.

mod env;
mod expose;
mod extensions;
mod probe;
mod volume;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Quantity, edge::AnnotationValue, network::Egress, release::Release, rules};

pub use env::{EnvFrom, EnvVar, FieldReference, KeyReference, ResourceField, ResourceReference};
pub use expose::{Expose, ExposeType, ExposedPort};
pub use extensions::{FurtherContainer, PodExtensions, RunAs, SidecarProbes};
pub use probe::{Exec, HttpGet, HttpHeader, Probe, Probes, TcpSocket};
pub use volume::{AccessMode, Claim, FileSource, Mount, Scratch, SharedFolder, Volume};

/// Environment, identity and scheduling of a program. Services, APIs, workers and jobs share them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ProgramOptions {
    /// Environment variables. They override those of `envFrom` and `uses`. A changed Secret or
    /// ConfigMap is released as a new revision. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 128),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub env: Vec<EnvVar>,

    /// Secrets and ConfigMaps whose keys become environment variables. Later entries override
    /// earlier ones. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), extend("x-kubernetes-list-type" = "atomic"))]
    pub env_from: Vec<EnvFrom>,

    /// ServiceAccount of the pods. They get its API token. Default: `default`, without a token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub service_account_name: Option<String>,

    /// Destinations that isolated pods may connect to, beside the components that they use. A change
    /// alone starts no release. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 32))]
    pub egress: Vec<Egress>,

    #[serde(flatten)]
    pub pods: PodOptions,
}

/// Settings that all services share, those with an image and APIs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ServiceTemplate {
    #[serde(flatten)]
    pub program: ProgramOptions,

    /// CPU and memory of each replica. Default: none, but an API requests 20m CPU and 48Mi memory
    /// and has a limit of 256Mi memory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,

    /// Fixed number of replicas. Not allowed with `scale`. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 1000))]
    pub replicas: Option<i32>,

    /// Scales the number of replicas by their CPU usage. Requires metrics-server in the cluster and
    /// `resources.requests.cpu`. Default: a fixed number of `replicas`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scale: Option<CpuScale>,

    /// Steps of a release, from the start of a new revision to the end of the previous one.
    /// Default: the defaults of its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<Release>,

    /// `appProtocol` of the Service's main port. With `tcp`, Istio routes by address and not by the
    /// header `Host`, which the edge passes on. A change starts no release. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 317), regex(pattern = rules::QUALIFIED_NAME))]
    pub app_protocol: Option<String>,
}

/// Settings of a container besides its image.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ContainerOptions {
    /// Command of the container. Default: the entry point of the image.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(length(max = 4096)))]
    pub command: Vec<String>,

    /// Arguments of the command. Default: those of the image, or none if `command` is set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), inner(length(max = 4096)))]
    pub args: Vec<String>,

    /// Probes of the container. Default: the defaults of its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probes: Option<Probes>,

    /// Protocol of `port`. With `TCP`, the Service has the same port, instead of port 80. Default:
    /// HTTP.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub protocol: Option<Protocol>,

    /// Further TCP ports of the container. The Service has the same ports. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub ports: Vec<Port>,

    /// Makes ports reachable from outside the cluster without the edge, for protocols such as SSH.
    /// A change starts no release. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expose: Option<Expose>,

    /// Time from the stop signal until the container is killed, in which it finishes its work. Default: 30s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "24h")))]
    pub stop_timeout: Option<crate::Duration>,

    /// Whether a pod starts only after the last one has ended, also in a release and after an eviction. It is
    /// for schedulers, and allows one replica. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub single_instance: bool,

    #[serde(flatten)]
    pub extensions: PodExtensions,
}

/// Protocol of a port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
#[serde(rename_all = "UPPERCASE")]
pub enum Protocol {
    Http,
    Tcp,
}

/// TCP port of a container.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(description = "")]
pub struct Port {
    /// Name of the port, unique in the service.
    #[schemars(length(min = 1, max = 15), regex(pattern = rules::LABEL))]
    pub name: String,
    /// Number of the port.
    #[schemars(range(min = 1, max = 65535))]
    pub port: i32,
}

impl ServiceTemplate {
    pub const DEFAULT_REPLICAS: i32 = 1;

    /// Fixed number of replicas. `None` with `scale`.
    #[must_use]
    pub fn fixed_replicas(&self) -> Option<i32> {
        match self.scale {
            Some(_) => None,
            None => Some(self.replicas.unwrap_or(Self::DEFAULT_REPLICAS)),
        }
    }
}

/// Scaling by CPU usage.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.min) || self.min <= self.max",
    "message": "`min` must be less than or equal to `max`"
}]))]
pub struct CpuScale {
    /// Minimum number of replicas. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub min: Option<i32>,
    /// Maximum number of replicas.
    #[schemars(range(min = 1, max = 1000))]
    pub max: i32,
    /// Desired average CPU usage, in percent of `resources.requests.cpu`. A higher usage adds
    /// replicas, a lower one removes them. Default: 80.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1000))]
    pub cpu_percent: Option<i32>,
}

impl CpuScale {
    pub const DEFAULT_MIN: i32 = 1;
    pub const DEFAULT_CPU_PERCENT: i32 = 80;

    #[must_use]
    pub fn min(&self) -> i32 {
        self.min.unwrap_or(Self::DEFAULT_MIN)
    }

    #[must_use]
    pub fn cpu_percent(&self) -> i32 {
        self.cpu_percent.unwrap_or(Self::DEFAULT_CPU_PERCENT)
    }
}

/// Scheduling and metadata of pods, and access to their images. All kinds with pods share these settings.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PodOptions {
    /// Secrets for private registries. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub image_pull_secrets: Vec<LocalReference>,

    /// Tolerated taints. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 16), extend("x-kubernetes-list-type" = "atomic"))]
    pub tolerations: Vec<Toleration>,

    /// Labels that the node must have. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 16, "x-kubernetes-validations" = rules::label_keys()))]
    pub node_selector: BTreeMap<String, NodeLabelValue>,

    /// PriorityClass of the pods. Default: that of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub priority_class_name: Option<String>,

    /// Further labels of all pods. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 16, "x-kubernetes-validations" = rules::keys_of_pods()))]
    pub pod_labels: BTreeMap<String, NodeLabelValue>,

    /// Further annotations of all pods. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 16, "x-kubernetes-validations" = rules::keys_of_pods()))]
    pub pod_annotations: BTreeMap<String, AnnotationValue>,
}

/// Reference to an object in the same namespace.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(description = "")]
pub struct LocalReference {
    /// Name of the object.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub name: String,
}

/// CPU and memory of a container.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "!has(self.requests) || !has(self.limits) || !has(self.requests.cpu) || !has(self.limits.cpu) || quantity(string(self.requests.cpu)).compareTo(quantity(string(self.limits.cpu))) <= 0",
        "message": "`requests.cpu` must be less than or equal to `limits.cpu`"
    },
    {
        "rule": "!has(self.requests) || !has(self.limits) || !has(self.requests.memory) || !has(self.limits.memory) || quantity(string(self.requests.memory)).compareTo(quantity(string(self.limits.memory))) <= 0",
        "message": "`requests.memory` must be less than or equal to `limits.memory`"
    }
]))]
pub struct Resources {
    /// Amounts that the node reserves. Default: `limits`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub requests: Option<Amounts>,
    /// Above them, the container is throttled (CPU) or killed (memory). Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limits: Option<Amounts>,
}

/// Amounts of CPU and memory.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Amounts {
    /// Cores, such as `500m`. Default: unset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cpu: Option<Quantity>,
    /// Bytes, such as `128Mi`. Default: unset.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub memory: Option<Quantity>,
}

/// Taint that the pods tolerate.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "!(has(self.operator) && self.operator == 'Exists' && has(self.value))",
        "message": "`value` must not be set when `operator` is 'Exists'"
    },
    {
        "rule": "has(self.key) || (has(self.operator) && self.operator == 'Exists')",
        "message": "`operator` must be 'Exists' when `key` is not set"
    },
    {
        "rule": "!has(self.tolerationSeconds) || (has(self.effect) && self.effect == 'NoExecute')",
        "message": "`effect` must be 'NoExecute' when `tolerationSeconds` is set"
    }
]))]
#[schemars(description = "")]
pub struct Toleration {
    /// Key of the taint. Default: all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 317), regex(pattern = rules::QUALIFIED_NAME))]
    pub key: Option<String>,
    /// `Exists` matches any value. Default: `Equal`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operator: Option<TolerationOperator>,
    /// Value of the taint. Default: empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 63), regex(pattern = rules::LABEL_VALUE))]
    pub value: Option<String>,
    /// Effect of the taint. Default: all.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effect: Option<TaintEffect>,
    /// Time until a `NoExecute` taint evicts the pod. Default: no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 86400))]
    pub toleration_seconds: Option<i64>,
}

/// Comparison of a toleration with the value of a taint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum TolerationOperator {
    Exists,
    Equal,
}

impl TolerationOperator {
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Exists => "Exists",
            Self::Equal => "Equal",
        }
    }
}

/// Effect of a taint on pods that do not tolerate it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum TaintEffect {
    NoSchedule,
    PreferNoSchedule,
    NoExecute,
}

impl TaintEffect {
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::NoSchedule => "NoSchedule",
            Self::PreferNoSchedule => "PreferNoSchedule",
            Self::NoExecute => "NoExecute",
        }
    }
}

/// Label value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(transparent)]
#[schemars(inline)]
pub struct NodeLabelValue(
    #[schemars(length(max = 63), regex(pattern = rules::LABEL_VALUE))] pub String,
);
