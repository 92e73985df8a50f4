//! Decisions about a job after an attempt.

use std::time::Duration;

use lapin::types::ShortString;
use orlop_contract::queue::{DEAD_ERROR_MAX, DeadReason};

use crate::message::truncated;

/// Longest postponement if the configuration sets no limit: the default of a queue's `maxBackoff`.
pub(crate) const DEFAULT_MAX_BACKOFF: Duration = Duration::from_mins(5);

/// Shortest postponement. A handler that answers `Retry-After: 0` must not get the same job without
/// a pause.
const POSTPONEMENT_MIN: Duration = Duration::from_secs(1);

/// Shortest delay of a retry queue that is used for postponed jobs. A job that waits for minutes
/// moves between queues at most once per second.
const POSTPONEMENT_QUEUE_DELAY_MIN: Duration = Duration::from_secs(1);

/// Time by which a postponed job may be late. Without it, the time that passed since the answer
/// would rule out the queue whose delay is exactly what the handler asked for.
const POSTPONEMENT_TOLERANCE: Duration = Duration::from_millis(100);

/// Result of a request to the handler.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Done,
    /// The attempt failed and is counted.
    Failed(Failure),
    /// The handler asks for this job later. No attempt is counted.
    Postponed(Refusal),
    /// The handler cannot accept any job now. No attempt is counted.
    Unavailable(Refusal),
    /// No request was sent, for the given reason. No attempt is counted.
    Unreachable(String),
}

impl Outcome {
    /// Reason why the job is not done.
    pub(crate) fn error(&self) -> Option<&str> {
        match self {
            Self::Done => None,
            Self::Failed(failure) => Some(&failure.message),
            Self::Postponed(refusal) | Self::Unavailable(refusal) => Some(&refusal.message),
            Self::Unreachable(message) => Some(message),
        }
    }
}

/// Failed attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) next: NextAttempt,
    /// One line that is the same for all failures with this cause.
    pub(crate) message: String,
    /// Beginning of the answer's body.
    pub(crate) detail: String,
    /// Whether the handler may have run the job although no complete answer arrived.
    pub(crate) outcome_unknown: bool,
}

impl Failure {
    /// The error for the header of a dead letter.
    pub(crate) fn for_dead_letter(&self) -> String {
        let error = match self.detail.as_str() {
            "" => self.message.clone(),
            detail => format!("{}: {detail}", self.message),
        };
        truncated(&error, DEAD_ERROR_MAX).to_owned()
    }
}

/// When a failed job may be tried again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NextAttempt {
    Never(DeadReason),
    /// After the delay of the retry schedule.
    Scheduled,
    /// Not before this time has passed, on request of the handler.
    After(Duration),
}

/// Answer of a handler that did not try the job.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Refusal {
    /// One line that is the same for all refusals with this cause.
    pub(crate) message: String,
    pub(crate) retry_after: Option<Duration>,
}

/// Destination of a failed job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Destination<'a> {
    RetryQueue(&'a RetryQueue),
    DeadLetterQueue(DeadReason),
}

/// Number of attempts and the delays between them.
#[derive(Clone, Debug)]
pub(crate) struct RetrySchedule {
    pub(crate) attempts: u32,
    /// Shortest delay first.
    pub(crate) queues: Vec<RetryQueue>,
    /// Longest time for which the handler can postpone a job.
    pub(crate) max_backoff: Duration,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RetryQueue {
    pub(crate) name: ShortString,
    pub(crate) delay: Duration,
}

impl RetrySchedule {
    /// Destination of a job whose attempt number `attempt` failed, counted from 1.
    pub(crate) fn destination(&self, failure: &Failure, attempt: u32) -> Destination<'_> {
        let wait = match failure.next {
            NextAttempt::Never(reason) => return Destination::DeadLetterQueue(reason),
            NextAttempt::Scheduled => Duration::ZERO,
            NextAttempt::After(wait) => wait,
        };
        match self.queue_after_failure(attempt, wait) {
            Some(queue) if attempt < self.attempts => Destination::RetryQueue(queue),
            _ => Destination::DeadLetterQueue(DeadReason::Attempts),
        }
    }

    /// Time for which an unavailable handler wants no request at all.
    pub(crate) fn requested_pause(&self, refusal: &Refusal) -> Duration {
        refusal
            .retry_after
            .unwrap_or_default()
            .min(self.max_backoff)
    }

    /// Time for which a job waits that the handler refused to try.
    pub(crate) fn postponement(&self, refusal: &Refusal, attempt: u32) -> Duration {
        match refusal.retry_after {
            Some(wait) => wait.max(POSTPONEMENT_MIN).min(self.max_backoff),
            None => self
                .queue_of(attempt)
                .map_or(POSTPONEMENT_MIN, |queue| queue.delay),
        }
    }

    /// Retry queue in which a postponed job can spend a part of `wait`: the one with the longest
    /// suitable delay.
    pub(crate) fn queue_for_postponement(&self, wait: Duration) -> Option<&RetryQueue> {
        let suitable = POSTPONEMENT_QUEUE_DELAY_MIN..=wait.saturating_add(POSTPONEMENT_TOLERANCE);
        let mut queues = self.queues.iter().rev();
        queues.find(|queue| suitable.contains(&queue.delay))
    }

    /// Queue of this attempt, or the next one if the handler asks for a longer wait. A failure
    /// never skips more than one queue, because the attempt is counted.
    fn queue_after_failure(&self, attempt: u32, wait: Duration) -> Option<&RetryQueue> {
        let own = self.queue_of(attempt)?;
        if wait <= own.delay {
            return Some(own);
        }
        self.queue_of(attempt.saturating_add(1))
    }

    fn queue_of(&self, attempt: u32) -> Option<&RetryQueue> {
        let failures = usize::try_from(attempt.saturating_sub(1)).unwrap_or(usize::MAX);
        let last = self.queues.len().checked_sub(1)?;
        self.queues.get(failures.min(last))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn secs(secs: u64) -> Duration {
        Duration::from_secs(secs)
    }

    fn schedule(attempts: u32, delays: &[u64]) -> RetrySchedule {
        let queues = delays.iter().zip(1..).map(|(delay, number)| RetryQueue {
            name: format!("emails.retry.{number}").into(),
            delay: secs(*delay),
        });
        RetrySchedule {
            attempts,
            queues: queues.collect(),
            max_backoff: secs(30),
        }
    }

    fn failed(next: NextAttempt) -> Failure {
        Failure {
            next,
            message: "handler answered 500 Internal Server Error".to_owned(),
            detail: String::new(),
            outcome_unknown: false,
        }
    }

    fn refused(retry_after: Option<u64>) -> Refusal {
        Refusal {
            message: "handler answered 429 Too Many Requests".to_owned(),
            retry_after: retry_after.map(secs),
        }
    }

    fn queue(destination: Destination<'_>) -> &str {
        match destination {
            Destination::RetryQueue(queue) => queue.name.as_str(),
            other @ Destination::DeadLetterQueue(_) => panic!("{other:?}"),
        }
    }

    fn dead_reason(destination: Destination<'_>) -> DeadReason {
        match destination {
            Destination::DeadLetterQueue(reason) => reason,
            other @ Destination::RetryQueue(_) => panic!("{other:?}"),
        }
    }

    #[test]
    fn each_failure_uses_the_next_queue_and_the_last_attempt_makes_a_dead_letter() {
        let schedule = schedule(5, &[2, 4, 8]);
        let failure = failed(NextAttempt::Scheduled);
        let queues: Vec<_> = (1..5)
            .map(|attempt| queue(schedule.destination(&failure, attempt)))
            .collect();
        let expected = [1, 2, 3, 3].map(|number| format!("emails.retry.{number}"));
        assert_eq!(queues, expected);
        for attempt in [5, 6, u32::MAX] {
            let reason = dead_reason(schedule.destination(&failure, attempt));
            assert_eq!(reason, DeadReason::Attempts);
        }
    }

    #[test]
    fn a_job_that_can_never_succeed_is_a_dead_letter_at_once() {
        for reason in DeadReason::ALL {
            let failure = failed(NextAttempt::Never(reason));
            let schedule = schedule(5, &[2]);
            assert_eq!(dead_reason(schedule.destination(&failure, 1)), reason);
        }
    }

    #[test]
    fn a_failure_with_a_longer_wait_skips_at_most_one_queue() {
        let schedule = schedule(5, &[2, 4, 8]);
        for (wait, number) in [(1, 1), (2, 1), (3, 2), (3600, 2)] {
            let failure = failed(NextAttempt::After(secs(wait)));
            assert_eq!(
                queue(schedule.destination(&failure, 1)),
                format!("emails.retry.{number}")
            );
        }
    }

    #[test]
    fn a_single_attempt_needs_no_retry_queue() {
        let failure = failed(NextAttempt::Scheduled);
        let reason = dead_reason(schedule(1, &[]).destination(&failure, 1));
        assert_eq!(reason, DeadReason::Attempts);
    }

    #[test]
    fn a_postponed_job_waits_as_long_as_asked_up_to_the_largest_backoff() {
        let schedule = schedule(5, &[2, 4, 8]);
        for (asked, wait) in [(Some(25), 25), (Some(3600), 30), (Some(0), 1), (None, 4)] {
            assert_eq!(schedule.postponement(&refused(asked), 2), secs(wait));
        }
    }

    #[test]
    fn a_postponed_job_uses_the_longest_queue_that_returns_it_in_time() {
        let schedule = schedule(5, &[2, 4, 8]);
        let delay = |wait| Some(schedule.queue_for_postponement(wait)?.delay);
        assert_eq!(delay(secs(25)), Some(secs(8)));
        assert_eq!(delay(secs(7)), Some(secs(4)));
        assert_eq!(delay(secs(4).mul_f64(0.999)), Some(secs(4)));
        assert_eq!(delay(secs(1)), None);
    }
}
