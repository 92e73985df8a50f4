//! Publishes the messages of the outbox.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
    time::Duration,
};

use orlop_contract::types::Type;
use thiserror::Error;
use tokio::{
    sync::Notify,
    time::{Instant, MissedTickBehavior, interval, sleep, timeout_at},
};
use tokio_util::sync::CancellationToken;

use super::{
    broker::{Broker, BrokerError, Brokers, Message, Outcome},
    metrics::Metrics,
    outbox::{Outbox, OutboxError, Share},
    publisher::Publisher,
};
use crate::store::Pool;

/// Interval for messages of a process that ended before it woke its relay.
const POLL: Duration = Duration::from_secs(1);
/// Interval of the metrics of the outbox.
const MEASURE: Duration = Duration::from_secs(5);
/// Pause while another relay publishes. It doubles from the first value to the second. The first
/// value is short, because that relay may stop before it sees the newest message.
const LOCKED: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(1));
/// Pause while the broker or the database is not available. It doubles from the first value to the
/// second, so that the relay continues within seconds after their return.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(100), Duration::from_secs(2));
/// Pause for a queue that does not exist or rejects messages. It doubles from the first value to
/// the second.
const PAUSE: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(15));
/// Time for open confirms when the process stops.
const STOP: Duration = Duration::from_secs(3);

#[derive(Debug, Error)]
enum RelayError {
    #[error(transparent)]
    Outbox(#[from] OutboxError),
    #[error(transparent)]
    Broker(#[from] BrokerError),
    #[error("the connection to the broker was lost before it confirmed all messages")]
    Unconfirmed,
}

impl From<tokio_postgres::Error> for RelayError {
    fn from(error: tokio_postgres::Error) -> Self {
        Self::Outbox(error.into())
    }
}

/// Wakes the relay of this process after a commit.
#[derive(Clone, Debug, Default)]
pub struct Waker(Arc<Notify>);

impl Waker {
    pub fn wake(&self) {
        self.0.notify_one();
    }
}

/// Publishes the messages of the outbox and deletes them when the broker has confirmed them.
#[derive(Debug)]
pub struct Relay {
    database: Pool,
    broker: Box<dyn Broker>,
    share: Share,
    outbox: Option<Outbox>,
    publisher: Option<Publisher>,
    /// Positions of confirmed messages that are not deleted yet.
    confirmed: Vec<i64>,
    /// Queues that do not accept messages.
    paused: HashMap<String, Pause>,
    /// Queues that were reported because they do not confirm messages.
    stalled: BTreeSet<String>,
    is_blocked: bool,
    measured: Option<Instant>,
    metrics: Metrics,
    waker: Waker,
}

#[derive(Debug)]
struct Pause {
    until: Instant,
    next: Duration,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Pass {
    /// There may be more to do now.
    More,
    /// Another relay publishes.
    Locked,
    Done,
}

impl Relay {
    /// One relay for each broker.
    pub fn of_brokers(
        brokers: Brokers,
        types: &[Type],
        database: &Pool,
        metrics: &Metrics,
    ) -> Vec<Self> {
        let events = || types.iter().flat_map(|it| &it.events);
        let queue_names = events().filter_map(|it| it.publish.queue.clone()).collect();
        let topic_names = events().filter_map(|it| it.publish.topic.clone()).collect();
        let Brokers { queues, topics } = brokers;
        let all = [(queues, topic_names), (topics, queue_names)].into_iter();
        let used = all.filter_map(|(broker, skipped)| Some((broker?, skipped)));
        let relay = |((broker, skipped), lock)| {
            Self::new(
                database.clone(),
                broker,
                Share { lock, skipped },
                metrics.clone(),
            )
        };
        used.zip(0..).map(relay).collect()
    }

    fn new(database: Pool, broker: Box<dyn Broker>, share: Share, metrics: Metrics) -> Self {
        Self {
            database,
            broker,
            share,
            outbox: None,
            publisher: None,
            confirmed: Vec::new(),
            paused: HashMap::new(),
            stalled: BTreeSet::new(),
            is_blocked: false,
            measured: None,
            metrics,
            waker: Waker::default(),
        }
    }

    pub fn waker(&self) -> Waker {
        self.waker.clone()
    }

    /// Publishes until `stop`, then waits for open confirms.
    pub async fn run(mut self, stop: CancellationToken) {
        let mut polls = interval(POLL);
        polls.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let waker = self.waker();
        loop {
            tokio::select! {
                () = stop.cancelled() => break,
                () = waker.0.notified() => {}
                _ = polls.tick() => {}
            }
            self.drain(&stop).await;
        }
        if let Err(error) = self.finish().await {
            let error = &error as &dyn std::error::Error;
            tracing::warn!(
                error,
                "some events may be published again after the restart"
            );
        }
    }

    /// Publishes until the outbox is empty or contains only messages of paused queues.
    async fn drain(&mut self, stop: &CancellationToken) {
        let (mut backoff, mut locked) = (BACKOFF.0, LOCKED.0);
        while !stop.is_cancelled() {
            match self.pass().await {
                Ok(Pass::More) => (backoff, locked) = (BACKOFF.0, LOCKED.0),
                Ok(Pass::Locked) => {
                    stop.run_until_cancelled(sleep(locked)).await;
                    locked = (locked * 2).min(LOCKED.1);
                }
                Ok(Pass::Done) => return,
                Err(error) => {
                    // Logged once for each outage.
                    if backoff == BACKOFF.0 {
                        let error = &error as &dyn std::error::Error;
                        tracing::warn!(error, "failed to publish events; they wait in the outbox");
                    }
                    stop.run_until_cancelled(sleep(backoff)).await;
                    backoff = (backoff * 2).min(BACKOFF.1);
                }
            }
        }
    }

    /// After an error the session is closed, which releases the lock for another relay.
    async fn pass(&mut self) -> Result<Pass, RelayError> {
        let mut outbox = match self.outbox.take() {
            Some(outbox) => outbox,
            None => Outbox::open(&self.database, self.share.clone()).await?,
        };
        let pass = self.publish(&mut outbox).await?;
        self.outbox = Some(outbox);
        Ok(pass)
    }

    async fn publish(&mut self, outbox: &mut Outbox) -> Result<Pass, RelayError> {
        self.measure(outbox).await?;
        self.delete_confirmed(outbox).await?;
        let is_idle = self.publisher.as_ref().is_none_or(Publisher::is_idle);
        if is_idle && outbox.is_empty().await? {
            outbox.unlock().await?;
            return Ok(Pass::Done);
        }
        if !outbox.lock().await? {
            // The other relay publishes what this one had not finished when it lost the lock.
            self.publisher = self.publisher.take().filter(Publisher::is_idle);
            return Ok(Pass::Locked);
        }
        self.connect().await?;
        if !self.report_blocked() && !self.read(outbox).await? {
            outbox.unlock().await?;
            return Ok(Pass::Done);
        }
        let waker = self.waker();
        if let Some(publisher) = &mut self.publisher {
            tokio::select! {
                () = publisher.wait() => {}
                // There may be new messages of other subjects.
                () = waker.0.notified() => {}
                () = sleep(POLL) => {}
            }
        }
        self.settle(outbox).await?;
        Ok(Pass::More)
    }

    async fn connect(&mut self) -> Result<(), BrokerError> {
        // Open confirms of a lost connection are reported as outcomes first.
        let is_usable = |publisher: &Publisher| publisher.is_connected() || !publisher.is_idle();
        if !self.publisher.as_ref().is_some_and(is_usable) {
            self.publisher = None;
            self.publisher = Some(Publisher::open(&*self.broker).await?);
        }
        Ok(())
    }

    /// Returns whether the broker accepts no messages, and logs each change.
    fn report_blocked(&mut self) -> bool {
        let is_blocked = self.publisher.as_ref().is_some_and(Publisher::is_blocked);
        if is_blocked && !self.is_blocked {
            tracing::warn!("events wait: the broker is short of memory or disk space");
        } else if !is_blocked && self.is_blocked {
            tracing::info!("the broker accepts messages again");
        }
        self.is_blocked = is_blocked;
        is_blocked
    }

    /// Reads the next messages and publishes them. Returns whether any message is in progress.
    async fn read(&mut self, outbox: &Outbox) -> Result<bool, RelayError> {
        let Some(publisher) = &mut self.publisher else {
            return Ok(false);
        };
        if !publisher.is_connected() {
            return Ok(true);
        }
        let stalled = publisher.stalled_queues();
        for queue in stalled.difference(&self.stalled) {
            tracing::warn!(queue, "events wait: the queue does not confirm messages");
        }
        self.stalled = stalled;
        let now = Instant::now();
        let paused = self.paused.iter().filter(|(_, pause)| pause.until > now);
        let queues: Vec<&str> = paused
            .map(|(queue, _)| queue.as_str())
            .chain(self.stalled.iter().map(String::as_str))
            .collect();
        let capacity = publisher.capacity();
        let messages = outbox
            .select(&queues, &publisher.subjects(), capacity)
            .await?;
        publisher.publish(messages);
        Ok(!publisher.is_idle())
    }

    /// Handles the outcomes and deletes the confirmed messages.
    async fn settle(&mut self, outbox: &Outbox) -> Result<(), RelayError> {
        let Some(publisher) = &mut self.publisher else {
            return Ok(());
        };
        let outcomes = publisher.take_outcomes();
        let mut rejecting = BTreeMap::new();
        let mut unknown = 0;
        for (message, outcome) in outcomes {
            let Message {
                position, queue, ..
            } = message;
            match outcome {
                Outcome::Confirmed => {
                    self.paused.remove(&queue);
                    self.confirmed.push(position);
                }
                Outcome::Unroutable | Outcome::Rejected => {
                    self.metrics.refused.inc();
                    rejecting.insert(queue, outcome);
                }
                Outcome::Unknown => unknown += 1,
            }
        }
        for (queue, outcome) in rejecting {
            self.pause(queue, outcome);
        }
        self.delete_confirmed(outbox).await?;
        if unknown > 0 {
            self.metrics.unsettled.inc_by(unknown);
            self.publisher = None;
            return Err(RelayError::Unconfirmed);
        }
        Ok(())
    }

    fn pause(&mut self, queue: String, outcome: Outcome) {
        let pause = if let Some(pause) = self.paused.get(&queue) {
            pause.next
        } else {
            report_paused(&queue, outcome);
            PAUSE.0
        };
        let pause = Pause {
            until: Instant::now() + pause,
            next: (pause * 2).min(PAUSE.1),
        };
        self.paused.insert(queue, pause);
    }

    async fn delete_confirmed(&mut self, outbox: &Outbox) -> Result<(), RelayError> {
        if !self.confirmed.is_empty() {
            outbox.delete(&self.confirmed).await?;
            self.metrics.published.inc_by(self.confirmed.len() as u64);
            self.confirmed.clear();
        }
        Ok(())
    }

    async fn measure(&mut self, outbox: &Outbox) -> Result<(), RelayError> {
        if self.measured.is_none_or(|at| at.elapsed() >= MEASURE) {
            let (rows, oldest) = outbox.measure().await?;
            self.metrics.rows.set(rows);
            self.metrics.oldest.set(oldest);
            self.measured = Some(Instant::now());
        }
        Ok(())
    }

    /// Waits for the confirms of the messages that are already sent.
    async fn finish(&mut self) -> Result<(), RelayError> {
        let Some(outbox) = self.outbox.take() else {
            return Ok(());
        };
        let deadline = Instant::now() + STOP;
        while let Some(publisher) = &mut self.publisher
            && !publisher.is_idle()
        {
            publisher.stop();
            let is_late = timeout_at(deadline, publisher.wait()).await.is_err();
            self.settle(&outbox).await?;
            if is_late {
                return Err(RelayError::Unconfirmed);
            }
        }
        self.delete_confirmed(&outbox).await
    }
}

/// Logs the first rejection of a queue.
fn report_paused(queue: &str, outcome: Outcome) {
    if outcome == Outcome::Unroutable {
        tracing::warn!(queue, "events wait: the queue does not exist; declare it");
    } else {
        tracing::warn!(queue, "events wait: the queue is not available");
    }
}
