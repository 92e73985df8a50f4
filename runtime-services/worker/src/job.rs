//! Processing of one job, from its delivery to its result.

use std::{sync::Arc, time::Duration};

use jiff::Timestamp;
use lapin::{BasicProperties, types::ShortString};
use orlop_contract::queue::DeadReason;
use tokio::time::{Instant, sleep_until, timeout, timeout_at};
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use crate::{
    backoff::Backoff,
    broker::SessionError,
    config::Settings,
    dispatcher::Dispatcher,
    message::{Message, remaining},
    publisher::{PublishError, PublishHandle},
    retry::{Destination, Failure, NextAttempt, Outcome, Refusal},
    stats::{End, Stats},
};

/// Number of lost deliveries after which a job becomes a dead letter, because it may be what ends
/// the workers. RabbitMQ 4 has the same default.
const DELIVERIES_MAX: u32 = 20;

/// Time after which a missing publisher confirm is reported. A quorum queue confirms within
/// milliseconds, unless it has lost its majority.
const CONFIRM_REPORTED_AFTER: Duration = Duration::from_secs(30);

/// Runs the jobs of one session.
#[derive(Clone, Debug)]
pub(crate) struct JobRunner {
    pub(crate) settings: Arc<Settings>,
    pub(crate) dispatcher: Arc<Dispatcher>,
    pub(crate) publisher: PublishHandle,
    pub(crate) stats: Arc<Stats>,
    pub(crate) stop: CancellationToken,
}

/// Result of a job. The session acknowledges or returns the message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Settled {
    pub(crate) tag: u64,
    pub(crate) end: End,
    pub(crate) handler: HandlerState,
    pub(crate) duration: Duration,
}

/// What a job showed about the handler.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HandlerState {
    /// Nothing, because no request was necessary.
    Unknown,
    Available,
    /// The handler accepts no jobs, and wants no request before this time has passed.
    Unavailable(Duration),
}

impl JobRunner {
    /// Runs the job and publishes a copy if the job is not done.
    ///
    /// # Errors
    /// When the connection to the broker is lost.
    pub(crate) async fn run(self: Arc<Self>, message: Message) -> Result<Settled, SessionError> {
        let (message, began) = (Arc::new(message), Instant::now());
        let span = tracing::info_span!(
            "job",
            message_id = message.id(),
            attempt = message.attempt(),
            trace_id = message.trace().map(|it| tracing::field::display(it.trace)),
        );
        let (end, handler) = self.process(&message).instrument(span).await?;
        Ok(Settled {
            tag: message.tag,
            end,
            handler,
            duration: began.elapsed(),
        })
    }

    async fn process(&self, message: &Arc<Message>) -> Result<(End, HandlerState), SessionError> {
        let job = self.dispatcher.history.start(message);
        if *job.is_done.lock().await {
            tracing::info!("the job was done before the connection to the broker was lost");
            return Ok((End::Done, HandlerState::Unknown));
        }
        let attempt = message.counted_attempt();
        if message.deliveries() >= DELIVERIES_MAX {
            let failure = undeliverable();
            let end = self.settle_failure(message, attempt, &failure).await?;
            return Ok((end, HandlerState::Unknown));
        }
        let max_backoff = self.settings.retry_schedule.max_backoff;
        let mut not_before = message.not_before(Timestamp::now(), max_backoff);
        let mut handler = HandlerState::Unknown;
        loop {
            if let Some(time) = not_before
                && let Some(end) = self.postpone(message, attempt, time).await?
            {
                return Ok((end, handler));
            }
            handler = HandlerState::Available;
            match self.dispatcher.attempt(message, &job.is_done).await {
                Outcome::Done => return Ok((End::Done, handler)),
                Outcome::Failed(failure) => {
                    let end = self.settle_failure(message, attempt, &failure).await?;
                    return Ok((end, handler));
                }
                Outcome::Postponed(refusal) => {
                    not_before = Some(self.next_request(&refusal, attempt));
                }
                Outcome::Unavailable(refusal) => {
                    let end = self.move_to_end(message, attempt, &refusal).await?;
                    let pause = self.settings.retry_schedule.requested_pause(&refusal);
                    return Ok((end, HandlerState::Unavailable(pause)));
                }
                Outcome::Unreachable(_) => {
                    let handler = HandlerState::Unavailable(Duration::ZERO);
                    return Ok((End::NotSent, handler));
                }
            }
        }
    }

    /// Moves a failed job to a retry queue or to the dead-letter queue.
    async fn settle_failure(
        &self,
        message: &Message,
        attempt: u32,
        failure: &Failure,
    ) -> Result<End, SessionError> {
        let settings = &self.settings;
        match settings.retry_schedule.destination(failure, attempt) {
            Destination::RetryQueue(queue) => {
                let properties = message.for_retry(attempt);
                self.publish(message, &queue.name, properties, End::Retried)
                    .await
            }
            Destination::DeadLetterQueue(reason) => {
                tracing::warn!(reason = reason.as_str(), "job is a dead letter");
                let queue = settings.queue.as_str();
                let properties = message.for_dead_letter(queue, reason, attempt, failure);
                let queue = &settings.dead_queue;
                self.publish(message, queue, properties, End::Dead).await
            }
        }
    }

    /// Lets a job wait until `time`: in a retry queue if one returns it in time, otherwise in this
    /// worker. Returns `None` if the job can be tried now.
    async fn postpone(
        &self,
        message: &Message,
        attempt: u32,
        time: Timestamp,
    ) -> Result<Option<End>, SessionError> {
        let wait = remaining(time, Timestamp::now());
        let schedule = &self.settings.retry_schedule;
        if let Some(queue) = schedule.queue_for_postponement(wait) {
            let properties = message.for_postponement(attempt, time);
            let published = self.publish(message, &queue.name, properties, End::Postponed);
            return published.await.map(Some);
        }
        let has_waited = self.sleep(message, wait).await;
        Ok((!has_waited).then_some(End::Returned))
    }

    /// Moves a job that an unavailable handler refused behind the other jobs. Otherwise a job that
    /// the handler always refuses would stop the whole queue.
    async fn move_to_end(
        &self,
        message: &Message,
        attempt: u32,
        refusal: &Refusal,
    ) -> Result<End, SessionError> {
        /// Selects the shortest delay, because no attempt at the job failed.
        const FIRST_ATTEMPT: u32 = 1;
        let schedule = &self.settings.retry_schedule;
        let wait = schedule.postponement(refusal, FIRST_ATTEMPT);
        let queue = schedule
            .queue_for_postponement(wait)
            .map_or(&self.settings.queue, |queue| &queue.name);
        let not_before = self.next_request(refusal, FIRST_ATTEMPT);
        let properties = message.for_postponement(attempt, not_before);
        self.publish(message, queue, properties, End::Postponed)
            .await
    }

    /// Time before which the handler wants no request for this job.
    fn next_request(&self, refusal: &Refusal, attempt: u32) -> Timestamp {
        let wait = self.settings.retry_schedule.postponement(refusal, attempt);
        // The message header has whole milliseconds.
        let wait = wait.saturating_add(Duration::from_millis(1));
        let now = Timestamp::now();
        now.checked_add(wait).unwrap_or(now)
    }

    /// Publishes a copy of the job and returns `end`. Tries again while the broker does not accept
    /// the copy. Returns [`End::Returned`] if the worker stops before, or if the broker would take
    /// the message back.
    async fn publish(
        &self,
        message: &Message,
        queue: &ShortString,
        properties: BasicProperties,
        end: End,
    ) -> Result<End, SessionError> {
        let mut backoff = Backoff::default();
        let mut is_reported = false;
        loop {
            let error = match self.publish_once(message, queue, &properties).await {
                Ok(()) => {
                    self.stats.set_broker_error(None);
                    return Ok(end);
                }
                Err(PublishError::Lost(error)) => return Err(error),
                Err(error) => error,
            };
            if !is_reported {
                tracing::error!(%error, "failed to publish a copy of the job, trying again");
                is_reported = true;
            }
            self.stats.set_broker_error(Some(error.report()));
            if !self.sleep(message, backoff.next()).await {
                return Ok(End::Returned);
            }
        }
    }

    /// Publishes a copy and waits for its confirm. The broker may have the copy already, so the
    /// worker gives up only when the broker would take the original back.
    async fn publish_once(
        &self,
        message: &Message,
        queue: &ShortString,
        properties: &BasicProperties,
    ) -> Result<(), PublishError> {
        let unconfirmed = || PublishError::Unconfirmed {
            queue: queue.as_str().to_owned(),
        };
        let published = self
            .publisher
            .publish(queue, &message.body, properties.clone());
        tokio::pin!(published);
        if let Ok(published) = timeout(CONFIRM_REPORTED_AFTER, &mut published).await {
            return published;
        }
        // An alarm of the broker is reported by the session.
        if !self.publisher.is_blocked() {
            self.stats.set_broker_error(Some(unconfirmed().report()));
        }
        timeout_at(message.settle_by, published)
            .await
            .unwrap_or_else(|_| Err(unconfirmed()))
    }

    /// Waits. Returns `false` if the worker stops before, or if the broker would take the message
    /// back.
    async fn sleep(&self, message: &Message, wait: Duration) -> bool {
        let end = Instant::now() + wait;
        tokio::select! {
            () = sleep_until(end.min(message.settle_by)) => end <= message.settle_by,
            () = self.stop.cancelled() => false,
        }
    }
}

fn undeliverable() -> Failure {
    Failure {
        next: NextAttempt::Never(DeadReason::Deliveries),
        message: format!("delivered {DELIVERIES_MAX} times without a result"),
        detail: String::new(),
        outcome_unknown: false,
    }
}
