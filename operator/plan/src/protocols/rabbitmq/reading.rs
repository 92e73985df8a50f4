//! State of a broker, as its management interface reports it.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Deserializer, Serialize, de::IgnoredAny};

use crate::protocols::window::History;

/// State of a RabbitMQ broker. Permissions, policies and queues are those of one virtual host.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BrokerReading {
    /// Version of the server, `4.3.6`.
    pub version: String,
    /// Active resource alarms of all nodes. RabbitMQ blocks publishers while there is one.
    pub alarms: BTreeSet<Alarm>,
    /// Names of all virtual hosts.
    pub vhosts: BTreeSet<String>,
    /// Whether a durable queue that a client declares without a type becomes a quorum queue.
    pub has_quorum_default: bool,
    /// All users by name.
    pub users: BTreeMap<String, User>,
    /// By user name.
    pub permissions: BTreeMap<String, Permission>,
    /// By name.
    pub policies: BTreeMap<String, Policy>,
    /// By name.
    pub queues: BTreeMap<String, Queue>,
    /// Earlier statistics of the queues. The poller fills it.
    pub history: History,
    /// `None` for one node, and while the nodes cannot tell because they wait for a lost one.
    pub cluster: Option<Cluster>,
    /// The last number of acknowledged messages by node and queue. The poller adds up their growth,
    /// because a sum of them would fall when a node restarts.
    pub acknowledged_by_node: BTreeMap<(String, String), u64>,
}

impl BrokerReading {
    /// Adds the present statistics to the history.
    pub fn record(&mut self, at: Timestamp) {
        let queues = self.queues.iter();
        let queues = queues.map(|(name, queue)| (name.as_str(), queue.statistics));
        self.history.push(at, &queues.collect());
    }
}

/// The nodes of a broker and the places of its queues. Nodes have their DNS names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cluster {
    /// All nodes that belong to the cluster, also those that do not run.
    pub members: BTreeSet<String>,
    /// The members that run, and whose copies of queues have nearly all messages.
    pub in_sync: BTreeSet<String>,
    /// The durable queues of all virtual hosts, without those that end with their connection.
    pub placements: Vec<Placement>,
    /// The nodes that run a copy of a queue without being its member, each with that queue. The value is
    /// the number of polls in a row that have seen it, up to [`Self::STRAY_POLLS`].
    pub strays: BTreeMap<(String, String), u8>,
}

impl Cluster {
    /// A copy that is seen in fewer polls may be about to become a member.
    pub const STRAY_POLLS: u8 = 3;

    pub(crate) fn streams(&self) -> impl Iterator<Item = &Placement> {
        let placements = self.placements.iter();
        placements.filter(|placement| placement.kind == QueueKind::Stream)
    }

    /// The streams whose consumers this node refuses, because it has no copy of them.
    pub(crate) fn streams_without<'a>(
        &'a self,
        host: &'a str,
    ) -> impl Iterator<Item = &'a Placement> {
        self.streams()
            .filter(move |stream| !stream.nodes.contains(host))
    }
}

/// The nodes that have the messages of a queue.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement {
    pub vhost: String,
    pub queue: String,
    pub kind: QueueKind,
    pub nodes: BTreeSet<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QueueKind {
    Classic,
    Quorum,
    Stream,
}

impl Placement {
    #[must_use]
    pub fn is_quorum(&self) -> bool {
        self.kind == QueueKind::Quorum
    }
}

/// A resource that is nearly used up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Alarm {
    Disk,
    Memory,
}

/// A user of the broker.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct User {
    /// Tags such as `administrator`.
    pub tags: BTreeSet<String>,
    /// Salted SHA-256 in base64, as RabbitMQ stores it.
    pub password_hash: String,
}

/// Permissions of a user in the virtual host, as regular expressions of names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Permission {
    pub configure: String,
    pub write: String,
    pub read: String,
}

/// A policy, which configures all queues whose names match.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Policy {
    /// Regular expression of queue names.
    pub pattern: String,
    /// Type of the queues, such as `quorum_queues`.
    pub apply_to: String,
    /// If several policies match a queue, the one with the highest priority applies.
    pub priority: i64,
    pub definition: BTreeMap<String, Argument>,
}

/// Value of a policy key or of a queue argument.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Argument {
    Flag(bool),
    Number(i64),
    Text(String),
    /// A list, a table or a fraction. Applications may declare queues with any arguments.
    #[serde(deserialize_with = "ignore")]
    Other,
}

fn ignore<'de, D: Deserializer<'de>>(deserializer: D) -> Result<(), D::Error> {
    IgnoredAny::deserialize(deserializer).map(drop)
}

/// A queue and its statistics.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Queue {
    /// `quorum`, `classic`, `stream`.
    pub kind: String,
    pub durable: bool,
    /// Arguments of the declaration. They cannot change.
    pub arguments: BTreeMap<String, Argument>,
    pub statistics: QueueStatistics,
}

/// Statistics of one queue. `None` means that the broker did not report the number. It does not
/// mean zero. A total is reported once it is above zero, and starts again with the broker's
/// process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct QueueStatistics {
    /// Messages that are ready for delivery.
    pub ready: Option<u64>,
    /// Messages that were delivered and are not acknowledged yet.
    pub unacknowledged: Option<u64>,
    /// Number of consumers.
    pub consumers: Option<u64>,
    /// Messages that clients published. Dead letters from another queue are not counted.
    pub published_total: Option<u64>,
    /// Deliveries to consumers with manual acknowledgement, redeliveries included.
    pub delivered_total: Option<u64>,
    /// Messages that consumers acknowledged.
    pub acknowledged_total: Option<u64>,
    /// Messages that were delivered again.
    pub redelivered_total: Option<u64>,
    /// Messages whose time to live ended. RabbitMQ up to 4.3 counts them for a whole node only.
    pub expired_total: Option<u64>,
    /// Messages that became dead letters for any reason. RabbitMQ up to 4.3 counts them for a whole
    /// node only.
    pub dead_lettered_total: Option<u64>,
}
