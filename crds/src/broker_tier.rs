//! BrokerTier: a message broker with its queues.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Duration, Quantity,
    pod::{PodOptions, Resources},
    rules,
    tier::{BindingReference, DeletionPolicy},
};

/// Desired state of the broker.
#[derive(CustomResource, Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[kube(
    group = "orlop.dev",
    version = "v1alpha1",
    kind = "BrokerTier",
    plural = "brokertiers",
    namespaced,
    status = "BrokerTierStatus",
    category = "orlop",
    derive = "PartialEq",
    doc = "Message broker with its queues.",
    validation = kube::core::Rule::new(rules::SHORT_NAME).message(rules::SHORT_NAME_MESSAGE),
    printcolumn(name = "Nodes", type_ = "string", json_path = ".status.summary"),
    printcolumn(name = "Endpoint", type_ = "string", json_path = ".status.endpoint")
)]
#[serde(rename_all = "camelCase")]
pub struct BrokerTierSpec {
    /// RabbitMQ with quorum queues.
    pub rabbitmq: RabbitMq,

    /// Whether messages and credentials stay when this object is deleted. A new object with the
    /// same name uses them again. Default: `Keep`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deletion: Option<DeletionPolicy>,

    #[serde(flatten)]
    pub pods: PodOptions,
}

impl BrokerTierSpec {
    #[must_use]
    pub fn deletion(&self) -> DeletionPolicy {
        self.deletion.unwrap_or_default()
    }
}

/// RabbitMQ with quorum queues.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RabbitMq {
    /// Container image that is compatible with the official one, version 4.1 or newer. Default: the
    /// image that Orlop provides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: Option<String>,

    /// Number of nodes. Only 1 is supported. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1))]
    pub nodes: Option<i32>,

    /// Size of the volume of each node. It can grow if the storage class allows it. Default: 1Gi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("256Mi", "16Ti")))]
    pub storage: Option<Quantity>,

    /// Storage class of new volumes. An existing volume keeps its class. Default: that of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub storage_class_name: Option<String>,

    /// CPU and memory of each node. Default: requests of 100m CPU and 512Mi memory, and a limit of
    /// 512Mi memory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,

    /// Queues of the broker. A queue that is removed from this list stays with its messages.
    /// Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub queues: Vec<Queue>,
}

impl RabbitMq {
    pub const DEFAULT_NODES: i32 = 1;
    pub const DEFAULT_STORAGE: &str = "1Gi";

    #[must_use]
    pub fn nodes(&self) -> i32 {
        self.nodes.unwrap_or(Self::DEFAULT_NODES)
    }
}

/// Durable, replicated queue. Failed jobs are tried again, and then become dead letters.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Queue {
    /// Name of the queue. The queues `<name>.retry.<n>` and `<name>.dead` belong to it.
    #[schemars(length(min = 1, max = 40), regex(pattern = rules::LABEL))]
    pub name: String,

    /// Further attempts at failed jobs. Default: the defaults of its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry: Option<Retry>,

    /// Jobs that failed in all attempts. Default: the defaults of its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dead_letter: Option<DeadLetter>,
}

impl Queue {
    #[must_use]
    pub fn retry(&self) -> Retry {
        self.retry.clone().unwrap_or_default()
    }

    /// Time after which a dead letter is deleted.
    #[must_use]
    pub fn keep_dead_letters(&self) -> Duration {
        self.dead_letter
            .as_ref()
            .and_then(|dead_letter| dead_letter.keep)
            .unwrap_or(DeadLetter::DEFAULT_KEEP)
    }
}

/// Further attempts at failed jobs. The delay doubles with each attempt.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "duration(has(self.backoff) ? self.backoff : '2s') <= duration(has(self.maxBackoff) ? self.maxBackoff : '5m')",
    "message": "`backoff` (default 2s) must be less than or equal to `maxBackoff` (default 5m)"
}]))]
pub struct Retry {
    /// Number of attempts at a job, including the first one. Default: 5.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 20))]
    pub attempts: Option<i32>,
    /// Delay before the second attempt. It doubles with each further attempt. Default: 2s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("100ms", "24h")))]
    pub backoff: Option<Duration>,
    /// Longest delay between two attempts. Default: 5m.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("100ms", "24h")))]
    pub max_backoff: Option<Duration>,
}

impl Retry {
    pub const DEFAULT_ATTEMPTS: i32 = 5;
    pub const DEFAULT_BACKOFF: Duration = Duration::from_secs(2);
    pub const DEFAULT_MAX_BACKOFF: Duration = Duration::from_secs(5 * 60);

    #[must_use]
    pub fn attempts(&self) -> i32 {
        self.attempts.unwrap_or(Self::DEFAULT_ATTEMPTS)
    }

    #[must_use]
    pub fn backoff(&self) -> Duration {
        self.backoff.unwrap_or(Self::DEFAULT_BACKOFF)
    }

    #[must_use]
    pub fn max_backoff(&self) -> Duration {
        self.max_backoff.unwrap_or(Self::DEFAULT_MAX_BACKOFF)
    }
}

/// Jobs that failed in all attempts.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DeadLetter {
    /// Time after which a dead letter is deleted. Default: 336h.
    // RabbitMQ stores the time in milliseconds as 32 bits, which is less than 50 days.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1m", "1176h")))]
    pub keep: Option<Duration>,
}

impl DeadLetter {
    pub const DEFAULT_KEEP: Duration = Duration::from_secs(336 * 3600);
}

crate::status! {
    /// Last observed state and recorded decisions.
    pub struct BrokerTierStatus {
        /// Declared queues that exist on the broker with all their parts.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        #[schemars(length(max = 64))]
        pub queues: Vec<String>,
        /// Jobs that failed in all attempts, by the queue that they come from.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        #[schemars(length(max = 64))]
        pub dead_letters: Vec<MessageCount>,
        /// Jobs that no worker takes, because their queue is no longer declared.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        #[schemars(length(max = 64))]
        pub undeclared_queues: Vec<MessageCount>,
        /// Time at which `deadLetters` and `undeclaredQueues` were counted. Later counts with the
        /// same result do not change it. Absent before the first count.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub counted_at: Option<Time>,
        /// Address inside the cluster, without credentials.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub endpoint: Option<String>,
        /// Secret with the address and the credentials of the broker.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub binding: Option<BindingReference>,
        /// Values in use, including defaults.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub effective: Option<EffectiveBroker>,
    }
}

/// Number of messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct MessageCount {
    /// Name of the queue.
    pub queue: String,
    /// Number of messages.
    pub messages: i64,
}

/// Values in use, including the defaults.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EffectiveBroker {
    /// Container image of the nodes.
    pub image: String,
    /// Number of nodes.
    pub nodes: i32,
    /// Size of the volume of each node.
    pub storage: Quantity,
    /// Storage class of the volumes, if the spec names one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub storage_class_name: Option<String>,
    /// Whether messages and credentials stay when this object is deleted.
    pub deletion: DeletionPolicy,
}
