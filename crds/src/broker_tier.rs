//! BrokerTier: a message broker with its queues or topics.

mod kafka;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::kafka::{Kafka, Topic};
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
    doc = "Message broker with its queues or topics.",
    validation = kube::core::Rule::new(rules::SHORT_NAME).message(rules::SHORT_NAME_MESSAGE),
    printcolumn(name = "Nodes", type_ = "string", json_path = ".status.summary"),
    printcolumn(name = "Endpoint", type_ = "string", json_path = ".status.endpoint")
)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "has(self.rabbitmq) ? !has(self.kafka) : has(self.kafka) || has(self.external)",
        "message": "one of `rabbitmq`, `kafka`, `external` must be set, and not both `rabbitmq` and `kafka`"
    },
    {
        "rule": format!("!has(self.external) || !({} || {})", has_node_settings("rabbitmq"), has_node_settings("kafka")),
        "message": "with `external`, `rabbitmq` may only have `queues`, and `kafka` only `topics`"
    }
]))]
pub struct BrokerTierSpec {
    /// RabbitMQ with quorum queues. One of `rabbitmq`, `kafka` and `external` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rabbitmq: Option<RabbitMq>,

    /// Kafka with its topics. One of `rabbitmq`, `kafka` and `external` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kafka: Option<Kafka>,

    /// A broker that runs elsewhere. It is a Kafka if `kafka` is set, and otherwise a RabbitMQ. The
    /// declared queues or topics are created on it. Default: Orlop runs the broker.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub external: Option<ExternalBroker>,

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

    /// The declared queues of a RabbitMQ.
    #[must_use]
    pub fn queues(&self) -> &[Queue] {
        self.rabbitmq.as_ref().map_or(&[], |it| &it.queues)
    }

    /// The declared topics of a Kafka.
    #[must_use]
    pub fn topics(&self) -> &[Topic] {
        self.kafka.as_ref().map_or(&[], |it| &it.topics)
    }

    /// Retry settings of the declared queue or topic. `None` if it is not declared.
    #[must_use]
    pub fn retry_of(&self, name: &str) -> Option<&Option<Retry>> {
        let queues = self.queues().iter().map(|it| (&it.name, &it.retry));
        let topics = self.topics().iter().map(|it| (&it.name, &it.retry));
        let found = queues.chain(topics).find(|(known, _)| *known == name);
        found.map(|(_, retry)| retry)
    }
}

/// CEL expression: the engine has a setting that only concerns nodes which Orlop runs.
fn has_node_settings(engine: &str) -> String {
    let fields = ["image", "nodes", "storage", "storageClassName", "resources"];
    let any = fields.map(|field| format!("has(self.{engine}.{field})"));
    format!("has(self.{engine}) && ({})", any.join(" || "))
}

/// A broker that runs elsewhere.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ExternalBroker {
    /// Secret with its address and credentials. RabbitMQ needs `uri` and `management-uri`. Kafka
    /// needs `bootstrap-servers` and `security-protocol`, and for SASL `sasl-mechanism`, `username`
    /// and `password`. `ca.crt` contains the certificate of a private authority.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub secret_name: String,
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

    /// Number of nodes: 1, 3 or 5. Three survive the loss of one zone. It can change in both
    /// directions while the broker runs. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 5), extend("x-kubernetes-validations" = [{
        "rule": "self % 2 == 1",
        "message": "must be 1, 3 or 5, because a queue needs a majority of the nodes"
    }]))]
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
    pub const NODES_MAX: u8 = 5;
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
        /// Number of nodes that a RabbitMQ cluster has now. It follows `nodes` one node at a time.
        /// Absent for one node.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub members: Option<i32>,
        /// Whether the last of the members is being removed. A removal that has begun is completed.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub is_removing_member: bool,
        /// Whether every node has all messages, so that one node may stop. Absent for one node.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub replication: Option<Replication>,
        /// Declared queues or topics that exist on the broker with all their parts.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        #[schemars(length(max = 64))]
        pub queues: Vec<String>,
        /// Last generation whose settings have all reached an external broker.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub declared_generation: Option<i64>,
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
        /// Values in use, including defaults. Absent for an external broker.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub effective: Option<EffectiveBroker>,
        /// Age of the volumes. Absent until the nodes are ready for the first time.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub volumes: Option<crate::tier::VolumeHistory>,
    }
}

/// Whether every node has all messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum Replication {
    Complete,
    Incomplete,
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
