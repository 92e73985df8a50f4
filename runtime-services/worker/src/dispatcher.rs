//! Requests to the handler. They continue when the connection to the broker is lost, because the
//! handler continues its work too.

use std::{panic, sync::Arc, time::Duration};

use orlop_telemetry::trace::{Details, Kind};
use tokio::{sync::Semaphore, time::Instant};
use tracing::Instrument as _;

use crate::{
    config::Settings,
    handler::{Handler, Job},
    history::{History, IsDone},
    message::Message,
    retry::{Failure, Outcome},
    stats::Stats,
};

/// Sends the requests of all sessions.
#[derive(Debug)]
pub(crate) struct Dispatcher {
    pub(crate) handler: Handler,
    pub(crate) history: History,
    settings: Arc<Settings>,
    stats: Arc<Stats>,
    /// Requests of an earlier session count towards the concurrency.
    pub(crate) requests: Semaphore,
}

impl Dispatcher {
    pub(crate) fn new(settings: Arc<Settings>, stats: Arc<Stats>) -> Self {
        Self {
            handler: Handler::new(&settings),
            history: History::new(settings.prefetch),
            requests: Semaphore::new(settings.concurrency),
            settings,
            stats,
        }
    }

    /// Makes an attempt, unless an earlier request has done the job. The request continues if the
    /// future is dropped.
    pub(crate) async fn attempt(
        self: &Arc<Self>,
        message: &Arc<Message>,
        is_done: &IsDone,
    ) -> Outcome {
        let mut is_done = Arc::clone(is_done).lock_owned().await;
        if *is_done {
            return Outcome::Done;
        }
        let (dispatcher, message) = (Arc::clone(self), Arc::clone(message));
        let request = async move {
            // The semaphore is never closed.
            let _permit = dispatcher.requests.acquire().await;
            let outcome = dispatcher.send(message.job(), message.attempt()).await;
            *is_done = outcome == Outcome::Done;
            outcome
        };
        match tokio::spawn(request.in_current_span()).await {
            Ok(outcome) => outcome,
            // Nothing cancels the task while this future is polled.
            Err(error) => panic::resume_unwind(error.into_panic()),
        }
    }

    /// Sends one request and records its result.
    pub(crate) async fn send(&self, job: Job, attempt: u32) -> Outcome {
        let began = Instant::now();
        let span = job.trace().map(|parent| parent.child(Kind::Consumer));
        let outcome = self.handler.attempt(job, attempt).await;
        if let Some(span) = span {
            let queue = self.settings.queue.as_str();
            let details = Details {
                queue: Some(queue),
                error: outcome.error(),
                ..Details::default()
            };
            span.end(format_args!("process {queue}"), details);
        }
        match &outcome {
            Outcome::Done => {
                self.stats.attempted(began.elapsed());
                self.stats.handler_answered();
            }
            Outcome::Failed(failure) => {
                let Failure {
                    next: _,
                    message,
                    detail,
                    outcome_unknown,
                } = failure;
                tracing::warn!(error = message, detail, "attempt failed");
                self.stats.attempted(began.elapsed());
                self.stats.handler_failed(message);
                if *outcome_unknown {
                    self.stats.outcome_unknown();
                }
            }
            Outcome::Postponed(refusal) => {
                tracing::info!(answer = refusal.message, "the handler postponed the job");
                self.stats.handler_answered();
            }
            Outcome::Unavailable(refusal) => {
                tracing::warn!(error = refusal.message, "the handler is unavailable");
                let pause = self.settings.retry_schedule.requested_pause(refusal);
                self.stats.handler_unavailable(&refusal.message, pause);
            }
            Outcome::Unreachable(message) => {
                tracing::warn!(error = message, "the handler is unavailable");
                self.stats.handler_unavailable(message, Duration::ZERO);
            }
        }
        outcome
    }
}
