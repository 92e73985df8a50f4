//! What the operator, `orlop` and the Kafka runtime share: the keys of a binding, and the calls of
//! the agent.
//!
//! The *agent* is a small HTTP server beside each Kafka broker. It has the only Kafka client that the
//! operator and `orlop` need, so that neither of them contains one. Each call is a POST request with a
//! JSON body and a bearer token.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::queue::Setting;

/// Port of the nodes for clients.
pub const CLIENT_PORT: u16 = 9092;
/// Port of the agent.
pub const AGENT_PORT: u16 = 8080;
/// Key of the agent's token in the Secret `<broker>-auth`.
pub const TOKEN_KEY: &str = "agent-token";
/// Environment variable with that token.
pub const TOKEN_VARIABLE: &str = "ORLOP_AGENT_TOKEN";
/// Value of the label `orlop.dev/role` on the pods of the agent.
pub const AGENT_ROLE: &str = "agent";

/// Key of the binding with `host:port` of some nodes, separated by commas.
pub const SERVERS: &str = "bootstrap-servers";
/// Key of the binding with `PLAINTEXT`, `SSL`, `SASL_PLAINTEXT` or `SASL_SSL`.
pub const PROTOCOL: &str = "security-protocol";
/// Key of the binding with `PLAIN`, `SCRAM-SHA-256` or `SCRAM-SHA-512`.
pub const MECHANISM: &str = "sasl-mechanism";

/// Environment variables of clients without their prefix, such as `KAFKA_`, and their keys in the
/// binding. Every binding has the first two.
pub const VARIABLES: [(&str, &str); 6] = [
    ("BROKERS", SERVERS),
    ("SECURITY_PROTOCOL", PROTOCOL),
    ("SASL_MECHANISM", MECHANISM),
    ("USERNAME", "username"),
    ("PASSWORD", "password"),
    ("CA", "ca.crt"),
];

/// Names that Kafka allows for a topic, except those that start with a dot or a dash.
pub const NAME: &str = "^[a-zA-Z0-9_][-a-zA-Z0-9._]*$";
/// Kafka allows 249 characters. The name of the topic for dead letters is five longer.
pub const NAME_CHARS_MAX: usize = 200;

/// Header of a record with its id, which stays the same if the record is published again.
pub const ID_HEADER: &str = "message-id";
/// Header of a record with the media type of its value.
pub const CONTENT_TYPE_HEADER: &str = "content-type";

/// Header of a dead letter with the consumer group in which its job has failed. A requeued record keeps it, and
/// the workers of other groups skip that record, because they have had the original.
pub const GROUP_HEADER: &str = "x-orlop-group";

/// Whether the text is a [`NAME`].
#[must_use]
pub fn is_name(text: &str) -> bool {
    let is_allowed = |c: u8| c.is_ascii_alphanumeric() || b"-._".contains(&c);
    (1..=NAME_CHARS_MAX).contains(&text.len())
        && !text.starts_with(['.', '-'])
        && text.bytes().all(is_allowed)
}

/// Asks for the [`State`] of the cluster and of some topics.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct StateRequest {
    pub topics: Vec<String>,
    /// A consumer group whose progress in these topics is needed. The agent sets a group that has no
    /// position in a partition to the oldest record. Otherwise most clients would start at the end,
    /// and would skip the records for which they were started.
    pub group: Option<String>,
}

impl StateRequest {
    pub const PATH: &str = "/state";
}

/// State of a Kafka cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct State {
    /// Number of nodes that serve clients.
    pub nodes: u32,
    /// Number of partitions in all topics that have no leader, or a replica that is not in sync.
    pub under_replicated: u32,
    /// The requested topics that exist.
    pub topics: BTreeMap<String, TopicState>,
}

/// State of a topic. A number that is `None` is unknown, for example during an election.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct TopicState {
    pub partitions: u32,
    /// Fewest replicas of a partition. Earlier agents do not count them.
    pub copies: Option<u32>,
    /// Time for which records are kept. It is not read in a request with a group.
    pub retention_millis: Option<i64>,
    /// Number of records that the topic keeps.
    pub records: Option<u64>,
    /// Records that the group has not finished.
    pub lag: Option<u64>,
    /// Sum of the group's positions. It grows by one with each finished record.
    pub finished: Option<u64>,
}

/// Creates a topic, or gives an existing one the declared settings. It can be repeated. The answer is `null`,
/// or the reason for which Kafka would refuse it again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Declare {
    pub topic: String,
    /// An existing topic only gets more partitions.
    pub partitions: Setting<u32>,
    pub retention_millis: Setting<i64>,
    /// Such a topic accepts larger records, because a dead letter has further headers.
    pub is_for_dead_letters: bool,
}

impl Declare {
    pub const PATH: &str = "/declare";
}

/// Does something with the oldest records of a topic. The answer is a [`Visited`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Visit {
    pub topic: String,
    pub purpose: Purpose,
    /// The agent handles at most [`Self::RECORDS_MAX`] records in one call.
    pub limit: u32,
    /// [`Visited::ends`] of the previous call of one command. Without them, it would meet its own too large records
    /// again if another command removes some of the others.
    #[serde(default)]
    pub ends: BTreeMap<i32, i64>,
}

impl Visit {
    pub const PATH: &str = "/visit";
    /// Keeps the answer and the duration of a call small.
    pub const RECORDS_MAX: u32 = 1000;
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Purpose {
    /// Returns the records whose key, value or a header contains the text.
    Peek {
        filter: String,
    },
    /// Publishes each record to this topic, and then deletes it.
    Requeue {
        to: String,
        /// The groups that read the topic. A dead letter of another one goes to all, or it would be lost.
        #[serde(default)]
        groups: Vec<String>,
    },
    Delete,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Visited {
    /// Number of records that were returned, moved or deleted.
    pub count: u32,
    /// Number of those that were too large to be requeued. They are now the newest records of their topic.
    #[serde(default)]
    pub too_large: u32,
    /// By partition, the offset before which records were taken.
    #[serde(default)]
    pub ends: BTreeMap<i32, i64>,
    /// Only for [`Purpose::Peek`].
    pub records: Vec<Record>,
}

/// A record for a person to read. Bytes of the key and the headers that are not UTF-8 are replaced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Record {
    pub key: Option<String>,
    pub headers: BTreeMap<String, String>,
    pub value_base64: String,
}
