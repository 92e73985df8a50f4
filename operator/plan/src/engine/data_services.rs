//! Data services as the engine sees them: addresses to poll, last answers, and commands.
//!
//! A pass names the [`Sources`] that it needs. The controller polls them in the background over
//! their own protocols, and later passes get the last answers as [`Snapshots`]. No pass waits for a
//! data service.

use std::{fmt, net::IpAddr};

use jiff::{SignedDuration, Timestamp};

use crate::{
    kinds::{broker, cache, worker},
    release::check::{CheckResults, ChecksSource},
};

/// Data services that an object needs. Objects with equal sources share one poller.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Sources {
    pub rabbitmq: Option<RabbitMqSource>,
    pub valkey: Option<ValkeySource>,
    pub workers: Option<WorkersSource>,
    pub checks: Option<ChecksSource>,
}

/// The management interface of a broker.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct RabbitMqSource {
    /// DNS name or IP address.
    pub host: String,
    pub port: u16,
    pub vhost: String,
    pub user: String,
    pub password: Password,
}

/// All nodes of one cache.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ValkeySource {
    pub nodes: Vec<ValkeyNode>,
    pub port: u16,
    /// Whether the user may read the log of moved slots. A refused command would be in the node's
    /// log of violations after each poll.
    pub has_move_log: bool,
    pub user: String,
    pub password: Password,
}

/// One node of a cache.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct ValkeyNode {
    /// Name of its pod.
    pub name: String,
    /// `None` while the pod has no address.
    pub address: Option<IpAddr>,
    pub zone: Option<String>,
}

/// The pods of a worker pool.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct WorkersSource {
    /// Name and address of each pod.
    pub pods: Vec<(String, IpAddr)>,
    pub port: u16,
}

impl WorkersSource {
    #[must_use]
    pub fn has(&self, pod: &str) -> bool {
        self.pods.iter().any(|(name, _)| name == pod)
    }
}

/// Last state of each source. `None` before the first poll has ended.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Snapshots {
    pub rabbitmq: Option<Snapshot<broker::BrokerReading>>,
    pub valkey: Option<Snapshot<cache::CacheReading>>,
    pub workers: Option<Snapshot<worker::WorkerReading>>,
    pub checks: Option<Snapshot<CheckResults>>,
}

/// A command for a data service.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    RabbitMq {
        source: RabbitMqSource,
        action: broker::Action,
    },
    Valkey(Box<ValkeyTask>),
}

/// A command for a cache, and everything that decides whether the command is still right when it is
/// sent: see [`cache::is_still_due`].
#[derive(Clone, Debug, PartialEq)]
pub struct ValkeyTask {
    pub source: ValkeySource,
    pub shape: cache::Shape,
    pub formation: Option<cache::Formation>,
    pub action: cache::Action,
}

/// The last answer of a source, and the error of the last poll.
#[derive(Clone, Debug, PartialEq)]
pub struct Snapshot<T> {
    pub answer: Option<Answer<T>>,
    /// `None` if the last poll succeeded.
    pub failure: Option<ReadFailure>,
}

/// Age at which an answer no longer describes the present state. Several polls in a row have failed
/// then. A data service that starts, or pauses under load, is back earlier.
pub(crate) const ANSWER_AGE_MAX: SignedDuration = SignedDuration::from_secs(10);

impl<T> Snapshot<T> {
    /// The last answer, unless it is outdated.
    pub(crate) fn recent(&self, now: Timestamp) -> Option<&T> {
        let answer = self.answer.as_ref()?;
        (now.duration_since(answer.at) <= ANSWER_AGE_MAX).then_some(&answer.value)
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Answer<T> {
    /// Time of the answer.
    pub at: Timestamp,
    pub value: T,
}

/// Why a poll failed. The text does not change while the cause is the same.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReadFailure {
    /// No connection, or no answer in time.
    Unreachable(String),
    /// The user or the password is not accepted.
    CredentialsRefused(String),
    /// An error, or an answer that cannot be read.
    Failed(String),
}

impl fmt::Display for ReadFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unreachable(cause) => write!(f, "does not answer: {cause}"),
            Self::CredentialsRefused(cause) => write!(f, "refuses the credentials: {cause}"),
            Self::Failed(cause) => write!(f, "answers with an error: {cause}"),
        }
    }
}

/// A password. `Debug` does not show it.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Password(String);

impl Password {
    #[must_use]
    pub fn new(text: String) -> Self {
        Self(text)
    }

    /// The text. It may only be sent to the data service.
    #[must_use]
    pub fn reveal(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Password {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Password(***)")
    }
}
