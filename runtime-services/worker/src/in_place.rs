//! Jobs whose further attempts wait in the worker. A broker that keeps jobs in order needs this, such as
//! Kafka: a failed job cannot move to another queue, because later jobs would overtake it.

use std::time::Duration;

use orlop_contract::queue::DeadReason;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::{
    Jobs,
    backoff::Backoff,
    handler::Job,
    retry::{Destination, Outcome},
    stats::End,
};

/// Result of all attempts at a job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finished {
    Done,
    /// The caller must store the job as a dead letter.
    Dead {
        reason: DeadReason,
        attempts: u32,
        error: String,
    },
}

impl Jobs {
    /// Sends a job to the handler until it is done or has failed finally. Returns `None` if `stop` is
    /// cancelled between two requests. A running request is not interrupted.
    pub async fn finish(&self, job: &Job, stop: &CancellationToken) -> Option<Finished> {
        let schedule = &self.settings.retry_schedule;
        let (mut attempt, mut backoff) = (1, Backoff::default());
        loop {
            // A job that waits does not count towards the concurrency. The semaphore is never closed.
            let requests = &self.dispatcher.requests;
            let permit = stop.run_until_cancelled(requests.acquire()).await?;
            self.stats.started();
            let outcome = self.dispatcher.send(job.clone(), attempt).await;
            drop(permit);
            let (end, wait): (End, Duration) = match outcome {
                Outcome::Done => {
                    self.stats.ended(End::Done);
                    return Some(Finished::Done);
                }
                Outcome::Failed(failure) => match schedule.destination(&failure, attempt) {
                    Destination::RetryQueue(queue) => {
                        attempt += 1;
                        (End::Retried, queue.delay)
                    }
                    Destination::DeadLetterQueue(reason) => {
                        tracing::warn!(reason = reason.as_str(), "job is a dead letter");
                        self.stats.ended(End::Dead);
                        return Some(Finished::Dead {
                            reason,
                            attempts: attempt,
                            error: failure.for_dead_letter(),
                        });
                    }
                },
                Outcome::Postponed(it) => (End::Postponed, schedule.postponement(&it, attempt)),
                Outcome::Unavailable(it) => {
                    let pause = schedule.requested_pause(&it);
                    (End::Postponed, pause.max(backoff.next()))
                }
                Outcome::Unreachable(_) => (End::NotSent, backoff.next()),
            };
            self.stats.ended(end);
            stop.run_until_cancelled(sleep(wait)).await?;
        }
    }
}
