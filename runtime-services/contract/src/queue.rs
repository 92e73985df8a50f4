//! Names and message headers on a RabbitMQ broker.
//!
//! A declared queue `Q` has a dead-letter queue `Q.dead` and the retry queues `Q.retry.1` to
//! `Q.retry.n`. A failed job waits in a retry queue until its time to live ends, and then returns
//! to `Q`. Each retry queue has one time to live for all its messages, because RabbitMQ expires
//! messages only at the head of a queue.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Virtual host of all queues that Orlop declares.
pub const VHOST: &str = "orlop";

/// User with all permissions. Only the operator uses it.
pub const ADMIN_USER: &str = "orlop-admin";

/// User of applications. It has all permissions in the virtual host, and none beyond it.
pub const APP_USER: &str = "app";

pub const AMQP_PORT: u16 = 5672;
pub const MANAGEMENT_PORT: u16 = 15672;
pub const PROMETHEUS_PORT: u16 = 15692;

/// Environment variable with further certificate authorities for `amqps://`, in PEM.
pub const AUTHORITY_VARIABLE: &str = "AMQP_CA";

/// Priority of a message that has none. RabbitMQ delivers higher numbers first.
pub const DEFAULT_PRIORITY: u8 = 4;
/// Highest priority of a quorum queue. Higher numbers count as this one.
pub const PRIORITY_MAX: u8 = 31;

/// Largest number of attempts. Each attempt except the last can need a retry queue of its own.
pub const ATTEMPTS_MAX: u32 = 20;

/// Message header: number of failed attempts, an integer. Absent before the first one.
pub const ATTEMPT_HEADER: &str = "x-orlop-attempt";

/// Message header: time before which the job must not be tried, in milliseconds since the Unix
/// epoch. Set on a job that the handler postponed. Workers that do not know the header try the job
/// as soon as it leaves its retry queue.
pub const NOT_BEFORE_HEADER: &str = "x-orlop-not-before";

/// Message header of a dead letter: a [`DeadReason`] as text.
pub const DEAD_REASON_HEADER: &str = "x-orlop-dead-reason";

/// Message header of a dead letter: error of the last attempt, a text of at most [`DEAD_ERROR_MAX`]
/// bytes.
pub const DEAD_ERROR_HEADER: &str = "x-orlop-dead-error";

/// Message header of a dead letter: name of the queue that it came from.
pub const DEAD_QUEUE_HEADER: &str = "x-orlop-dead-queue";

/// Largest size of [`DEAD_ERROR_HEADER`] in bytes. Headers must fit into one AMQP frame.
pub const DEAD_ERROR_MAX: usize = 512;

/// Reason why a job is in the dead-letter queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum DeadReason {
    /// The last allowed attempt failed.
    Attempts,
    /// The handler answered that another attempt cannot succeed.
    Refused,
    /// The broker delivered the job many times, and every worker ended before it finished the job.
    Deliveries,
}

impl DeadReason {
    pub const ALL: [Self; 3] = [Self::Attempts, Self::Refused, Self::Deliveries];

    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Attempts => "attempts",
            Self::Refused => "refused",
            Self::Deliveries => "deliveries",
        }
    }
}

/// Name of the dead-letter queue of `queue`.
#[must_use]
pub fn dead(queue: &str) -> String {
    format!("{queue}.dead")
}

/// Name of retry queue number `number` of `queue`, counted from 1.
#[must_use]
pub fn retry(queue: &str, number: usize) -> String {
    format!("{queue}.retry.{number}")
}

/// Times to live of the retry queues, shortest first: element 0 belongs to [`retry`]`(queue, 1)`.
/// Each delay is twice the previous one, up to `max_backoff`. Later failures wait in the last queue
/// again.
///
/// Empty for a single attempt. More than [`ATTEMPTS_MAX`] attempts count as [`ATTEMPTS_MAX`].
#[must_use]
pub fn retry_delays(attempts: u32, backoff: Duration, max_backoff: Duration) -> Vec<Duration> {
    let retries = attempts.min(ATTEMPTS_MAX).saturating_sub(1);
    let mut delays: Vec<Duration> = (0..retries)
        .map(|retry| backoff.saturating_mul(1 << retry).min(max_backoff))
        .collect();
    delays.dedup();
    delays
}

/// A setting of a queue or a topic, and whether the manifest has it.
///
/// A manifest can name a topic that another team has created. A default must not change that topic:
/// the default retention of a week would delete all its older records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Setting<T> {
    /// Also applies to a queue or a topic that exists.
    Declared(T),
    /// Only applies to one that Orlop creates.
    Default(T),
}

impl<T> Setting<T> {
    pub fn new(declared: Option<T>, default: T) -> Self {
        declared.map_or(Self::Default(default), Self::Declared)
    }

    /// The value for a new queue or topic.
    pub fn value(self) -> T {
        let (Self::Declared(value) | Self::Default(value)) = self;
        value
    }

    /// The value for an existing one. `None` if it keeps its own.
    pub fn declared(self) -> Option<T> {
        match self {
            Self::Declared(value) => Some(value),
            Self::Default(_) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn secs(secs: u64) -> Duration {
        Duration::from_secs(secs)
    }

    #[test]
    fn delays_double_up_to_the_largest_backoff_which_appears_once() {
        let delays = retry_delays(7, secs(2), secs(10));
        assert_eq!(delays, [secs(2), secs(4), secs(8), secs(10)]);
    }

    #[test]
    fn a_single_attempt_has_no_retry_queue() {
        assert_eq!(retry_delays(1, secs(2), secs(10)), []);
        assert_eq!(retry_delays(0, secs(2), secs(10)), []);
    }

    #[test]
    fn the_number_of_retry_queues_is_bounded() {
        let delays = retry_delays(u32::MAX, Duration::from_millis(1), Duration::MAX);
        assert_eq!(delays.len(), 19);
        assert!(delays.is_sorted());
    }

    #[test]
    fn a_first_delay_above_the_largest_backoff_is_shortened() {
        assert_eq!(retry_delays(5, secs(60), secs(10)), [secs(10)]);
    }
}
