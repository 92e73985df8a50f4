//! Connection to the broker that publishes messages with confirms.

use std::{
    collections::{BTreeMap, BTreeSet, HashSet, VecDeque},
    pin::Pin,
    time::Duration,
};

use futures::{FutureExt as _, StreamExt as _, stream::FuturesUnordered};
use lapin::{
    BasicProperties, Channel, Confirmation, Connection, ConnectionProperties,
    options::{BasicPublishOptions, ConfirmSelectOptions},
    types::{AMQPValue, FieldTable, ShortString},
    uri::AMQPUri,
};
use orlop_telemetry::trace::{Context, Details, Kind};
use thiserror::Error;
use tokio::time::{Instant, timeout, timeout_at};
use uuid::Uuid;

/// Maximum number of messages in progress, without those of stalled queues. If a relay ends, at
/// most this number of messages is published twice.
pub const BATCH_MAX: usize = 256;
/// Maximum time to open a connection.
const CONNECT: Duration = Duration::from_secs(5);
/// Interval of heartbeats. A connection without an answer is lost after twice this time.
const HEARTBEAT_SECONDS: u16 = 10;
/// Time for further confirms after the first one. Then the confirmed messages are deleted from the
/// outbox, so that few are published again if the relay ends.
const SLICE: Duration = Duration::from_millis(20);
/// Time without a confirm after which a queue gets no further messages.
const STALLED: Duration = Duration::from_secs(3);
/// Delivery mode of messages that are stored on disk (AMQP 0-9-1, `delivery-mode`).
const PERSISTENT: u8 = 2;

#[derive(Debug, Error)]
pub enum BrokerError {
    #[error("the URL of the broker is not valid: {0}")]
    Url(String),
    #[error("failed to connect to the broker")]
    Connect(#[source] lapin::Error),
    #[error("failed to connect to the broker in time")]
    Timeout,
}

/// Row of the outbox.
#[derive(Clone, Debug)]
pub(super) struct Message {
    pub(super) position: i64,
    pub(super) id: Uuid,
    pub(super) queue: String,
    pub(super) subject: String,
    pub(super) body: String,
    pub(super) trace: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The broker has stored the message.
    Confirmed,
    /// The queue does not exist.
    Unroutable,
    /// The queue did not accept the message.
    Rejected,
    /// The connection was lost, so the message may be stored or not.
    Unknown,
}

type Confirm = Pin<Box<dyn Future<Output = (Message, lapin::Result<Confirmation>)> + Send>>;

/// Messages of one subject are published one after another, each after the confirm of the previous
/// one. Messages of different subjects are published at the same time.
pub(super) struct Publisher {
    connection: Connection,
    channel: Channel,
    subjects: BTreeMap<String, Subject>,
    confirms: FuturesUnordered<Confirm>,
    /// Messages that the broker has returned, but not confirmed yet.
    returned: HashSet<String>,
    outcomes: Vec<(Message, Outcome)>,
    is_stopping: bool,
}

/// Subject with an unconfirmed message.
struct Subject {
    queue: String,
    published: Instant,
    waiting: VecDeque<Message>,
}

/// Parses the URL of the broker.
pub(super) fn parse(url: &str) -> Result<AMQPUri, BrokerError> {
    let mut uri: AMQPUri = url.parse().map_err(BrokerError::Url)?;
    uri.query.heartbeat.get_or_insert(HEARTBEAT_SECONDS);
    Ok(uri)
}

impl Publisher {
    pub(super) async fn open(uri: &AMQPUri) -> Result<Self, BrokerError> {
        let open = async {
            let name = "orlop-api publishes";
            let properties = ConnectionProperties::default().with_connection_name(name.into());
            let connection = Connection::connect_uri(uri.clone(), properties).await?;
            let channel = connection.create_channel().await?;
            channel
                .confirm_select(ConfirmSelectOptions::default())
                .await?;
            Ok(Self {
                connection,
                channel,
                subjects: BTreeMap::new(),
                confirms: FuturesUnordered::new(),
                returned: HashSet::new(),
                outcomes: Vec::new(),
                is_stopping: false,
            })
        };
        match timeout(CONNECT, open).await {
            Ok(opened) => opened.map_err(BrokerError::Connect),
            Err(_) => Err(BrokerError::Timeout),
        }
    }

    pub(super) fn is_connected(&self) -> bool {
        self.connection.status().connected() && self.channel.status().connected()
    }

    /// Whether the broker accepts no messages at the moment, because it is short of memory or disk.
    pub(super) fn is_blocked(&self) -> bool {
        self.connection.status().blocked()
    }

    /// Whether no message is in progress.
    pub(super) fn is_idle(&self) -> bool {
        self.subjects.is_empty()
    }

    /// Subjects of the messages in progress.
    pub(super) fn subjects(&self) -> Vec<&str> {
        self.subjects.keys().map(String::as_str).collect()
    }

    /// Queues that have not confirmed a message for some time.
    pub(super) fn stalled_queues(&self) -> BTreeSet<String> {
        let stalled = self
            .subjects
            .values()
            .filter(|subject| subject.is_stalled());
        stalled.map(|subject| subject.queue.clone()).collect()
    }

    /// Number of further messages that can be published.
    pub(super) fn capacity(&self) -> usize {
        let active = self
            .subjects
            .values()
            .filter(|subject| !subject.is_stalled());
        let in_progress: usize = active.map(|subject| 1 + subject.waiting.len()).sum();
        BATCH_MAX.saturating_sub(in_progress)
    }

    /// Publishes messages. No message of their subjects may be in progress.
    pub(super) fn publish(&mut self, messages: Vec<Message>) {
        for message in messages {
            match self.subjects.get_mut(&message.subject) {
                Some(subject) => subject.waiting.push_back(message),
                None => self.send(message, VecDeque::new()),
            }
        }
    }

    /// Publishes no message after those that are already sent.
    pub(super) fn stop(&mut self) {
        self.is_stopping = true;
    }

    /// Collects outcomes until shortly after the first one. Waits forever if no message is in
    /// progress. If this future is dropped, the next call continues.
    pub(super) async fn wait(&mut self) {
        let mut end = None;
        loop {
            let next = self.confirms.next();
            let next = match end {
                None => next.await,
                Some(end) => timeout_at(end, next).await.unwrap_or_default(),
            };
            let Some((message, confirmation)) = next else {
                break;
            };
            self.complete(message, confirmation);
            end.get_or_insert_with(|| Instant::now() + SLICE);
        }
        if self.outcomes.is_empty() {
            std::future::pending::<()>().await;
        }
    }

    /// Returns the collected outcomes.
    pub(super) fn take_outcomes(&mut self) -> Vec<(Message, Outcome)> {
        std::mem::take(&mut self.outcomes)
    }

    fn complete(&mut self, message: Message, confirmation: lapin::Result<Confirmation>) {
        let mut ready = vec![(message, confirmation)];
        // The client library attaches a returned message to the next confirm, which may belong to
        // another message. So all available confirms are needed to know which messages were
        // returned.
        while let Some(Some(next)) = self.confirms.next().now_or_never() {
            ready.push(next);
        }
        for (_, confirmation) in &ready {
            if let Ok(Confirmation::Ack(Some(returned)) | Confirmation::Nack(Some(returned))) =
                confirmation
            {
                let id = returned.delivery.properties.message_id().as_ref();
                self.returned.extend(id.map(ToString::to_string));
            }
        }
        for (message, confirmation) in ready {
            let outcome = match confirmation {
                Ok(Confirmation::Ack(_)) if self.returned.remove(&message.id.to_string()) => {
                    Outcome::Unroutable
                }
                Ok(Confirmation::Ack(_)) => Outcome::Confirmed,
                Ok(Confirmation::Nack(_)) => Outcome::Rejected,
                Ok(Confirmation::NotRequested) | Err(_) => Outcome::Unknown,
            };
            self.advance(&message.subject, outcome);
            self.outcomes.push((message, outcome));
        }
    }

    /// Publishes the next message of a subject. After an error, the relay reads the others again
    /// later.
    fn advance(&mut self, subject: &str, outcome: Outcome) {
        let Some(Subject { mut waiting, .. }) = self.subjects.remove(subject) else {
            return;
        };
        if outcome == Outcome::Confirmed
            && !self.is_blocked()
            && !self.is_stopping
            && let Some(next) = waiting.pop_front()
        {
            self.send(next, waiting);
        }
    }

    fn send(&mut self, message: Message, waiting: VecDeque<Message>) {
        let subject = Subject {
            queue: message.queue.clone(),
            published: Instant::now(),
            waiting,
        };
        self.subjects.insert(message.subject.clone(), subject);
        let channel = self.channel.clone();
        self.confirms.push(Box::pin(async move {
            let request = message.trace.as_deref().and_then(Context::parse);
            let span = request.map(|request| request.child(Kind::Producer));
            let confirmation = send(&channel, &message).await;
            if let Some(span) = span {
                let is_confirmed = matches!(confirmation, Ok(Confirmation::Ack(_)));
                let details = Details {
                    queue: Some(&message.queue),
                    error: (!is_confirmed).then_some("the broker has not confirmed the message"),
                    ..Details::default()
                };
                span.end(format_args!("send {}", message.queue), details);
            }
            (message, confirmation)
        }));
    }
}

impl Subject {
    fn is_stalled(&self) -> bool {
        self.published.elapsed() > STALLED
    }
}

impl std::fmt::Debug for Publisher {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Publisher")
            .field("connection", &self.connection)
            .field("subjects", &self.subjects.len())
            .finish_non_exhaustive()
    }
}

async fn send(channel: &Channel, message: &Message) -> lapin::Result<Confirmation> {
    let mut properties = BasicProperties::default()
        .with_message_id(message.id.to_string().into())
        .with_delivery_mode(PERSISTENT)
        .with_content_type("application/json".into());
    if let Some(trace) = &message.trace {
        let mut headers = FieldTable::default();
        headers.insert(
            "traceparent".into(),
            AMQPValue::LongString(trace.as_str().into()),
        );
        properties = properties.with_headers(headers);
    }
    let options = BasicPublishOptions {
        // Otherwise the broker confirms and discards a message for a queue that does not exist.
        mandatory: true,
        ..BasicPublishOptions::default()
    };
    let queue = ShortString::from(message.queue.as_str());
    let body = message.body.as_bytes();
    channel
        .basic_publish("".into(), queue, options, body, properties)
        .await?
        .await
}
