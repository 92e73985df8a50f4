//! Publishes messages over one connection, and keeps those of each subject in order.

use std::{
    collections::{BTreeMap, BTreeSet, HashSet, VecDeque},
    time::Duration,
};

use futures::{FutureExt as _, StreamExt as _, future::BoxFuture, stream::FuturesUnordered};
use orlop_telemetry::trace::{Context, Details, Kind};
use tokio::time::{Instant, timeout, timeout_at};

use super::broker::{Broker, BrokerError, Connection, Message, Outcome, Receipt};

/// Maximum number of messages in progress, without those of stalled queues. If a relay ends, at
/// most this number of messages is published twice.
pub const BATCH_MAX: usize = 256;
/// Maximum time to open a connection.
const CONNECT: Duration = Duration::from_secs(5);
/// Time for further confirms after the first one. Then the confirmed messages are deleted from the
/// outbox, so that few are published again if the relay ends.
const SLICE: Duration = Duration::from_millis(20);
/// Time without a confirm after which a queue gets no further messages.
const STALLED: Duration = Duration::from_secs(3);

/// Messages of one subject are published one after another, each after the confirm of the previous
/// one. Messages of different subjects are published at the same time.
pub(super) struct Publisher {
    connection: Box<dyn Connection>,
    subjects: BTreeMap<String, Subject>,
    confirms: FuturesUnordered<BoxFuture<'static, Receipt>>,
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

impl Publisher {
    pub(super) async fn open(broker: &dyn Broker) -> Result<Self, BrokerError> {
        let connected = timeout(CONNECT, broker.connect()).await;
        Ok(Self {
            connection: connected.map_err(|_| BrokerError::Timeout)??,
            subjects: BTreeMap::new(),
            confirms: FuturesUnordered::new(),
            returned: HashSet::new(),
            outcomes: Vec::new(),
            is_stopping: false,
        })
    }

    pub(super) fn is_connected(&self) -> bool {
        self.connection.is_connected()
    }

    pub(super) fn is_blocked(&self) -> bool {
        self.connection.is_blocked()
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
            let Some(receipt) = next else {
                break;
            };
            self.complete(receipt);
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

    fn complete(&mut self, receipt: Receipt) {
        let mut ready = vec![receipt];
        // All available receipts are needed to know which messages were returned.
        while let Some(Some(next)) = self.confirms.next().now_or_never() {
            ready.push(next);
        }
        self.returned
            .extend(ready.iter_mut().filter_map(|it| it.returned.take()));
        for Receipt {
            message, outcome, ..
        } in ready
        {
            let outcome = match outcome {
                Outcome::Confirmed if self.returned.remove(&message.id.to_string()) => {
                    Outcome::Unroutable
                }
                outcome => outcome,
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
        let request = message.trace.as_deref().and_then(Context::parse);
        let span = request.map(|request| request.child(Kind::Producer));
        let sent = self.connection.send(message);
        self.confirms.push(Box::pin(async move {
            let receipt = sent.await;
            if let Some(span) = span {
                let is_confirmed = receipt.outcome == Outcome::Confirmed;
                let queue = &receipt.message.queue;
                let details = Details {
                    queue: Some(queue),
                    error: (!is_confirmed).then_some("the broker has not confirmed the message"),
                    ..Details::default()
                };
                span.end(format_args!("send {queue}"), details);
            }
            receipt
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
