//! One connection to the broker: takes jobs, runs them and settles their messages until it ends.

use std::{sync::Arc, time::Duration};

use futures::{
    StreamExt as _,
    future::{BoxFuture, try_join_all},
    stream::{self, BoxStream, FuturesUnordered},
};
use lapin::{
    Channel, Event,
    message::Delivery,
    options::{BasicAckOptions, BasicNackOptions, QueueDeclareOptions},
    types::{FieldTable, ShortString},
};
use orlop_contract::worker::{BrokerError, BrokerErrorKind};
use tokio::time::{Instant, sleep_until, timeout};
use tokio_util::sync::CancellationToken;

use crate::{
    acks::Acks,
    backlog::Backlog,
    broker::{BrokerConnection, SessionError},
    config::{RabbitMq, Settings},
    dispatcher::Dispatcher,
    drain::{CLOSE_TIMEOUT, Drain, DrainedIntake, LongestJob},
    intake::Intake,
    job::{JobRunner, Settled},
    publisher::Publisher,
    stats::{End, Stats},
    throttle::Throttle,
};

/// Longest time between the end of a job and its acknowledgement. A job runs twice if its worker is
/// killed in between.
const FLUSH_AFTER: Duration = Duration::from_millis(3);

/// Number of finished jobs that are acknowledged at once. Larger batches are not faster.
const FLUSH_COUNT: usize = 50;

/// Time limit for the end of a consumer outside of a drain. A new connection replaces one whose
/// broker does not answer.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(10);

/// A worker that holds as many jobs as it may learns of an urgent job only after an acknowledgement.
/// So after a job it waits for the broker's next message before it chooses the next job: for a tenth
/// of the job's duration, and at most for this time.
const REFILL_WAIT_MAX: Duration = Duration::from_millis(250);

/// After a shorter job the worker does not wait. `prefetch` exists to save that time.
const REFILL_AFTER_JOB_MIN: Duration = Duration::from_millis(50);

pub(crate) struct Session {
    settings: Arc<Settings>,
    stats: Arc<Stats>,
    connection: BrokerConnection,
    channel: Channel,
    publisher: Publisher,
    /// Notifications about both connections.
    events: BoxStream<'static, Event>,
    runner: Arc<JobRunner>,
    intake: Intake,
    throttle: Throttle,
    acks: Acks,
    backlog: Backlog,
    /// Time until which no job starts, unless a message arrives. See [`REFILL_WAIT_MAX`].
    refill_until: Option<Instant>,
    jobs: FuturesUnordered<BoxFuture<'static, Result<Settled, SessionError>>>,
    /// Messages that must return to the queue.
    returned: Vec<u64>,
    flush_at: Option<Instant>,
    longest_job: LongestJob,
    drain: Option<Drain>,
}

#[expect(
    clippy::large_enum_variant,
    reason = "only one value exists at a time, and most are deliveries"
)]
enum Next {
    Stop,
    CloseIntake,
    Deadline,
    Settled(Result<Settled, SessionError>),
    Flush,
    NoRefill,
    Event(Event),
    PauseEnded,
    Delivery(Option<Result<Delivery, lapin::Error>>),
    Drained,
}

impl Session {
    /// Connects to the broker and checks that every queue of the configuration exists.
    /// `is_isolating`: take redelivered messages one at a time.
    pub(crate) async fn open(
        broker: &RabbitMq,
        settings: Arc<Settings>,
        dispatcher: Arc<Dispatcher>,
        stats: Arc<Stats>,
        stop: CancellationToken,
        is_isolating: bool,
    ) -> Result<Self, SessionError> {
        let connection = BrokerConnection::open(broker, "orlop-worker consumes").await?;
        let publisher = Publisher::open(broker).await?;
        let events = stream::select(connection.events(), publisher.events()).boxed();
        let channel = connection.open_channel().await?;
        let retry_queues = settings.retry_schedule.queues.iter();
        for queue in [&settings.queue, &settings.dead_queue]
            .into_iter()
            .chain(retry_queues.map(|queue| &queue.name))
        {
            check_queue(&channel, queue).await?;
        }
        let handler = dispatcher.handler.clone();
        let mut throttle = Throttle::new(handler, Arc::clone(&stats), settings.prefetch);
        throttle.set_isolating(is_isolating);
        let mut intake = Intake::new(channel.clone(), settings.queue.clone());
        intake.open(throttle.prefetch()).await?;
        let runner = JobRunner {
            settings: Arc::clone(&settings),
            dispatcher,
            publisher: publisher.handle(),
            stats: Arc::clone(&stats),
            stop,
        };
        Ok(Self {
            settings,
            stats,
            connection,
            channel,
            publisher,
            events,
            runner: Arc::new(runner),
            intake,
            throttle,
            acks: Acks::default(),
            backlog: Backlog::default(),
            refill_until: None,
            jobs: FuturesUnordered::new(),
            returned: Vec::new(),
            flush_at: None,
            longest_job: LongestJob::default(),
            drain: None,
        })
    }

    /// Takes and runs jobs until `stop` is cancelled. Then finishes the jobs that it has, until the
    /// drain time is over.
    pub(crate) async fn run(mut self, stop: &CancellationToken) -> Result<(), SessionError> {
        let ended = self.process_events(stop).await;
        // The broker delivers these jobs again.
        (0..self.jobs.len()).for_each(|_| self.stats.ended(End::Returned));
        ended?;
        self.close().await;
        Ok(())
    }

    async fn process_events(&mut self, stop: &CancellationToken) -> Result<(), SessionError> {
        loop {
            match self.next(stop).await {
                Next::Stop => self.begin_drain(),
                Next::CloseIntake => self.close_intake().await?,
                Next::Deadline | Next::Drained => return self.flush().await,
                Next::Settled(Ok(settled)) => self.settle(settled).await?,
                Next::Settled(Err(error)) => {
                    self.stats.ended(End::Returned);
                    return Err(error);
                }
                Next::Flush => self.flush().await?,
                Next::NoRefill => self.refill_until = None,
                Next::Event(event) => self.handle_event(event)?,
                Next::PauseEnded => tracing::info!("taking jobs again"),
                Next::Delivery(Some(delivery)) => {
                    self.accept(delivery.map_err(SessionError::Lost)?);
                }
                Next::Delivery(None) => {
                    tracing::warn!("the broker cancelled the consumer");
                    self.throttle.consumer_cancelled();
                    self.end_filling();
                }
            }
            self.update_intake().await?;
            if self.is_too_late() && !self.is_filling() {
                self.return_backlog();
            }
            self.return_messages().await?;
            self.start_jobs();
        }
    }

    async fn next(&mut self, stop: &CancellationToken) -> Next {
        let now = Instant::now();
        let mut close_at = None;
        match self.drain.map(|drain| drain.intake) {
            Some(DrainedIntake::Filling(until)) => close_at = Some(until),
            Some(DrainedIntake::Closed) if self.backlog.is_empty() && self.jobs.is_empty() => {
                return Next::Drained;
            }
            Some(DrainedIntake::Closed) | None => (),
        }
        let deadline = self.drain.map(|drain| drain.deadline);
        let flush_at = self.flush_at.filter(|_| close_at.is_none());
        let refill = self.refill_until;
        tokio::select! {
            biased;
            () = stop.cancelled(), if deadline.is_none() => Next::Stop,
            () = sleep_until(deadline.unwrap_or(now)), if deadline.is_some() => Next::Deadline,
            () = sleep_until(close_at.unwrap_or(now)), if close_at.is_some() => Next::CloseIntake,
            Some(event) = self.events.next() => Next::Event(event),
            () = sleep_until(flush_at.unwrap_or(now)), if flush_at.is_some() => Next::Flush,
            () = self.throttle.pause_ended(), if deadline.is_none() => Next::PauseEnded,
            Some(settled) = self.jobs.next() => Next::Settled(settled),
            delivery = self.intake.next() => Next::Delivery(delivery),
            () = sleep_until(refill.unwrap_or(now)), if refill.is_some() => Next::NoRefill,
        }
    }

    fn begin_drain(&mut self) {
        self.stats.draining();
        let has_consumer = self.intake.prefetch() > 0;
        self.drain = Some(Drain::begin(self.settings.drain, has_consumer));
        self.end_filling_at_prefetch();
    }

    /// Ends the filling phase of a drain if the broker has delivered as much as it may.
    fn end_filling_at_prefetch(&mut self) {
        if self.acks.unsettled() >= self.intake.prefetch().into() {
            self.end_filling();
        }
    }

    fn end_filling(&mut self) {
        if let Some(drain) = &mut self.drain
            && let DrainedIntake::Filling(until) = &mut drain.intake
        {
            *until = Instant::now();
        }
    }

    /// Closes the intake after the filling phase of a drain.
    async fn close_intake(&mut self) -> Result<(), SessionError> {
        match self.intake.close(CLOSE_TIMEOUT).await {
            Ok(deliveries) => deliveries
                .into_iter()
                .for_each(|delivery| self.accept(delivery)),
            Err(error @ SessionError::CancelTimeout { .. }) => tracing::warn!(%error),
            Err(error) => return Err(error),
        }
        if let Some(drain) = &mut self.drain {
            drain.intake = DrainedIntake::Closed;
        }
        self.flush().await
    }

    /// Adapts the consumer to the throttle. Jobs that are not started return to the queue when a
    /// pause begins, so that other workers can take them.
    async fn update_intake(&mut self) -> Result<(), SessionError> {
        let prefetch = self.throttle.prefetch();
        if self.drain.is_some() || prefetch == self.intake.prefetch() {
            return Ok(());
        }
        for delivery in self.intake.close(CANCEL_TIMEOUT).await? {
            self.accept(delivery);
        }
        if prefetch == 0 {
            self.return_backlog();
            return Ok(());
        }
        self.intake.open(prefetch).await
    }

    fn return_backlog(&mut self) {
        self.returned.extend(self.backlog.take_tags());
    }

    fn is_filling(&self) -> bool {
        let intake = self.drain.map(|drain| drain.intake);
        matches!(intake, Some(DrainedIntake::Filling(_)))
    }

    /// Whether the drain has no time for further jobs.
    fn is_too_late(&self) -> bool {
        self.drain
            .is_some_and(|drain| !drain.has_time_for(self.longest_job))
    }

    fn accept(&mut self, delivery: Delivery) {
        if delivery.redelivered {
            self.stats.redelivered();
        } else {
            self.throttle.set_isolating(false);
        }
        self.acks.deliver(delivery.delivery_tag);
        self.backlog.push(delivery.into());
        self.refill_until = None;
        self.end_filling_at_prefetch();
    }

    fn start_jobs(&mut self) {
        while self.jobs.len() < self.settings.concurrency
            && self.refill_until.is_none()
            && !self.is_too_late()
            && let Some(message) = self.backlog.pop()
        {
            self.stats.started();
            self.jobs
                .push(Box::pin(Arc::clone(&self.runner).run(message)));
        }
    }

    async fn settle(&mut self, settled: Settled) -> Result<(), SessionError> {
        let Settled {
            tag,
            end,
            handler,
            duration,
        } = settled;
        self.longest_job.observe(duration);
        self.stats.ended(end);
        self.throttle.observe(handler);
        if end.returns_message() {
            self.returned.push(tag);
            return Ok(());
        }
        self.acks.finish(tag);
        let is_full = self.acks.unsettled() >= self.intake.prefetch().into();
        let has_choice = is_full && !self.backlog.is_empty() && self.drain.is_none();
        if has_choice && duration >= REFILL_AFTER_JOB_MIN {
            self.refill_until = Some(Instant::now() + REFILL_WAIT_MAX.min(duration / 10));
            return self.flush().await;
        }
        if self.acks.waiting() >= FLUSH_COUNT {
            return self.flush().await;
        }
        self.flush_at
            .get_or_insert_with(|| Instant::now() + FLUSH_AFTER);
        Ok(())
    }

    /// Returns messages to the queue, oldest first. RabbitMQ delivers them before all others.
    async fn return_messages(&mut self) -> Result<(), SessionError> {
        if self.returned.is_empty() {
            return Ok(());
        }
        let mut tags = std::mem::take(&mut self.returned);
        tags.sort_unstable();
        for tag in &tags {
            self.acks.give_back(*tag);
        }
        let returned = tags.iter().map(|tag| nack(&self.channel, *tag, false));
        try_join_all(returned).await.map_err(SessionError::Lost)?;
        Ok(())
    }

    /// Acknowledges the finished jobs, except in the filling phase of a drain.
    async fn flush(&mut self) -> Result<(), SessionError> {
        if self.is_filling() {
            return Ok(());
        }
        self.flush_at = None;
        let acknowledged = self.acks.take().into_iter().map(|ack| {
            let options = BasicAckOptions {
                multiple: ack.multiple,
            };
            self.channel.basic_ack(ack.tag, options)
        });
        try_join_all(acknowledged)
            .await
            .map_err(SessionError::Lost)?;
        Ok(())
    }

    /// Handles a notification about a connection. RabbitMQ blocks only connections that publish.
    fn handle_event(&mut self, event: Event) -> Result<(), SessionError> {
        match event {
            Event::ConnectionBlocked(reason) => {
                tracing::warn!(reason, "the broker has an alarm, no jobs are taken");
                self.set_blocked(true);
                self.stats.set_broker_error(Some(BrokerError {
                    kind: BrokerErrorKind::PublishRefused,
                    message: format!("the broker accepts no messages: {reason}"),
                }));
            }
            Event::ConnectionUnblocked => {
                tracing::info!("the alarm of the broker is over");
                self.set_blocked(false);
                self.stats.set_broker_error(None);
            }
            Event::Error(error) => return Err(SessionError::Lost(error)),
            _ => (),
        }
        Ok(())
    }

    fn set_blocked(&mut self, blocked: bool) {
        self.publisher.set_blocked(blocked);
        self.throttle.set_broker_blocked(blocked);
    }

    /// Returns unfinished jobs to the queue and closes the connections.
    async fn close(mut self) {
        let unfinished = self.acks.unsettled();
        self.jobs.clear();
        if unfinished > 0 {
            tracing::warn!(
                jobs = unfinished,
                "unfinished jobs return to the queue because the drain time is over"
            );
        }
        let closed = async {
            nack(&self.channel, 0, true).await?;
            self.connection.close().await?;
            self.publisher.close().await
        };
        match timeout(CLOSE_TIMEOUT, closed).await {
            Ok(Ok(())) => (),
            Ok(Err(error)) => {
                tracing::warn!(%error, "failed to close the connection to the broker");
            }
            Err(_) => tracing::warn!("the broker did not close the connection in time"),
        }
    }
}

async fn check_queue(channel: &Channel, queue: &ShortString) -> Result<(), SessionError> {
    let options = QueueDeclareOptions {
        passive: true,
        ..QueueDeclareOptions::default()
    };
    channel
        .queue_declare(queue.clone(), options, FieldTable::default())
        .await
        .map_err(|source| SessionError::Queue {
            queue: queue.as_str().to_owned(),
            source,
        })?;
    Ok(())
}

/// Returns a message to its queue. With `multiple` and tag 0, returns all unacknowledged messages.
async fn nack(channel: &Channel, tag: u64, multiple: bool) -> Result<(), lapin::Error> {
    let options = BasicNackOptions {
        multiple,
        requeue: true,
    };
    channel.basic_nack(tag, options).await
}
