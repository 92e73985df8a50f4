//! What the relay needs from a broker. RabbitMQ is built in, and the Kafka runtime brings its own.

use std::{error::Error, fmt::Debug};

use futures::future::BoxFuture;
use thiserror::Error;
use uuid::Uuid;

/// Address and credentials of a broker.
pub trait Broker: Debug + Send + Sync {
    /// The relay connects again after each [`Outcome::Unknown`], and limits the time for it.
    fn connect(&self) -> BoxFuture<'_, Result<Box<dyn Connection>, BrokerError>>;
}

/// The brokers of an API.
#[derive(Debug, Default)]
pub struct Brokers {
    /// A RabbitMQ.
    pub queues: Option<Box<dyn Broker>>,
    /// A Kafka.
    pub topics: Option<Box<dyn Broker>>,
}

/// A connection that publishes messages.
pub trait Connection: Debug + Send + Sync {
    fn is_connected(&self) -> bool;

    /// Whether the broker accepts no messages at the moment, because it is short of memory or disk.
    fn is_blocked(&self) -> bool;

    /// Publishes a message and waits for the broker's answer.
    fn send(&self, message: Message) -> BoxFuture<'static, Receipt>;
}

#[derive(Debug, Error)]
pub enum BrokerError {
    #[error("the URL of the broker is not valid: {0}")]
    Url(String),
    #[error("failed to connect to the broker")]
    Connect(#[source] Box<dyn Error + Send + Sync>),
    #[error("failed to connect to the broker in time")]
    Timeout,
}

/// Row of the outbox.
#[derive(Clone, Debug)]
pub struct Message {
    pub(super) position: i64,
    pub id: Uuid,
    /// Name of the queue or of the topic.
    pub queue: String,
    /// Changed object as `<table>:<id>`.
    pub subject: String,
    /// JSON.
    pub body: String,
    /// `traceparent` of the request that made the change.
    pub trace: Option<String>,
    pub priority: Option<u8>,
}

/// The broker's answer to a message.
#[derive(Debug)]
pub struct Receipt {
    pub message: Message,
    pub outcome: Outcome,
    /// Id of a message whose queue does not exist, although the broker confirms it. The client of
    /// RabbitMQ attaches such an id to the next confirm, which may belong to another message.
    pub returned: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The broker has stored the message.
    Confirmed,
    /// The queue does not exist.
    Unroutable,
    /// The queue did not accept the message.
    Rejected,
    /// The connection was lost, so the message may be stored or not.
    Unknown,
}
