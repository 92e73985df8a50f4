//! Configuration and statistics of `orlop-worker`.
//!
//! Durations are whole milliseconds, because only programs write and read these documents.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Path of the [`WorkerConfig`], a JSON file.
pub const CONFIG_PATH: &str = "/etc/orlop/worker/worker.json";

/// Environment variable with the URL of the broker, `amqp://user:password@host:port/vhost`.
pub const AMQP_URL_VARIABLE: &str = "AMQP_URL";

/// HTTP path of the [`WorkerStats`] on [`crate::HEALTH_PORT`].
pub const STATS_PATH: &str = "/stats";

/// Largest number of jobs that one worker runs at once. Each job uses a connection to the handler.
pub const CONCURRENCY_MAX: u16 = 1000;

/// Largest number of unacknowledged messages that a quorum queue gives to one consumer.
pub const PREFETCH_MAX: u16 = 2000;

/// Largest time limit of one attempt.
pub const HANDLER_TIMEOUT_MAX: Duration = Duration::from_mins(10);

/// Longest time between the delivery of a message and its acknowledgement. RabbitMQ takes a message
/// back after 30 minutes (`consumer_timeout`), and the job would run a second time.
pub const DELIVERY_TIME_MAX: Duration = Duration::from_mins(25);

/// Request header: number of the attempt, counted from 1.
pub const ATTEMPT_REQUEST_HEADER: &str = "orlop-attempt";

/// Request header: message id from the publisher, the same for every attempt. Absent if the
/// publisher set none.
pub const MESSAGE_ID_REQUEST_HEADER: &str = "orlop-message-id";

/// Request header: name of the queue.
pub const QUEUE_REQUEST_HEADER: &str = "orlop-queue";

/// Request header: key of a Kafka record. Absent if it has none, or one that HTTP does not allow.
pub const KEY_REQUEST_HEADER: &str = "orlop-key";

/// Environment variable with the consumer group of the workers of a Kafka topic.
pub const GROUP_VARIABLE: &str = "KAFKA_GROUP_ID";

/// Largest prefetch count with which a worker can finish each message within
/// [`DELIVERY_TIME_MAX`], even if every attempt lasts until `handler_timeout`.
#[must_use]
pub fn prefetch_limit(concurrency: u16, handler_timeout: Duration) -> u16 {
    let available = DELIVERY_TIME_MAX.as_millis() - 1;
    let attempts_in_sequence = available / handler_timeout.as_millis().max(1);
    let limit = attempts_in_sequence.max(1) * u128::from(concurrency);
    u16::try_from(limit).map_or(PREFETCH_MAX, |limit| limit.min(PREFETCH_MAX))
}

/// Configuration of a worker: one queue and the handler of its jobs.
///
/// For Kafka the queues are topics. A failed job waits in its worker, so only the delays of the retry
/// queues are used, and `prefetch` is not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct WorkerConfig {
    pub queue: String,
    /// Queue for jobs that failed finally. All queues of this configuration must exist.
    pub dead_queue: String,
    /// Number of jobs that run at once, 1 to [`CONCURRENCY_MAX`].
    pub concurrency: u16,
    /// Number of unacknowledged messages, `concurrency` to [`PREFETCH_MAX`]. The worker takes at
    /// most [`prefetch_limit`].
    pub prefetch: u16,
    pub handler: Handler,
    pub retry: Retry,
    /// Time from SIGTERM to the end of the process. Jobs that are not finished shortly before it
    /// return to the queue.
    pub drain_millis: Millis,
}

/// Program that handles the jobs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub enum Handler {
    Http(HttpHandler),
}

/// HTTP endpoint to which the worker posts the body of each message, with its content type.
///
/// | answer | result |
/// |---|---|
/// | 200 to 299 | the job is done |
/// | 429 | the job is sent again later and no attempt is counted |
/// | 502, 503, 504, no connection | the worker waits for the handler and no attempt is counted |
/// | 408, 425, other 5xx, no answer in time, connection lost after the request | failed attempt |
/// | any other | the job becomes a dead letter |
///
/// The worker waits for the time in `Retry-After` of a 429 or 503, up to
/// [`Retry::max_backoff_millis`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct HttpHandler {
    /// `http://host:port/path`
    pub url: String,
    /// Time limit of an attempt, from the connection to the end of the answer. At most
    /// [`HANDLER_TIMEOUT_MAX`].
    pub timeout_millis: Millis,
}

/// Number of attempts and the delays between them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Retry {
    /// Number of attempts, 1 to [`crate::queue::ATTEMPTS_MAX`].
    pub attempts: u32,
    /// Retry queues, shortest delay first. Failure number `n` uses queue `n`, later failures use
    /// the last one. Can be empty only if `attempts` is 1.
    #[serde(rename = "rungs")]
    pub queues: Vec<RetryQueue>,
    /// Longest time for which a handler can postpone a job. Default: 5 minutes, or the longest
    /// delay of `queues` if that is longer. Workers of the first release refuse a configuration
    /// with this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_backoff_millis: Option<Millis>,
}

/// Queue in which failed jobs wait for a fixed time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RetryQueue {
    pub queue: String,
    pub delay_millis: Millis,
}

/// Duration in whole milliseconds, serialized as a number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Millis(pub u64);

impl From<Millis> for Duration {
    fn from(millis: Millis) -> Self {
        Self::from_millis(millis.0)
    }
}

impl From<Duration> for Millis {
    fn from(duration: Duration) -> Self {
        Self(u64::try_from(duration.as_millis()).unwrap_or(u64::MAX))
    }
}

/// Statistics of a worker since its start. Counters never decrease while `start` is the same.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct WorkerStats {
    /// Random id of this run of the process.
    pub start: String,
    /// Whether the worker is connected to the broker.
    pub connected: bool,
    /// Whether the worker has received SIGTERM and finishes its jobs.
    pub draining: bool,
    /// Settled jobs by result.
    pub jobs: Jobs,
    /// Number of messages that the broker had delivered before, to any consumer.
    pub redelivered: u64,
    /// Total duration of all finished attempts.
    pub busy_seconds: f64,
    /// Number of jobs that run now.
    pub in_flight: u64,
    /// Present problem with the broker.
    pub last_error: Option<BrokerError>,
    /// Last failure of the handler, also if later attempts succeeded.
    pub handler_failure: Option<HandlerFailure>,
    /// Time for which the worker has waited for an unavailable handler. Absent while the handler
    /// answers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handler_unavailable_millis: Option<Millis>,
}

/// Number of jobs by result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Jobs {
    pub done: u64,
    /// Failed and moved to a retry queue.
    pub retried: u64,
    /// Moved to the dead-letter queue.
    pub dead: u64,
    /// Returned to the queue before they were finished, because the worker stopped, the connection
    /// was lost, or no queue accepted the failed job.
    pub returned: u64,
    /// Postponed without an attempt, because the handler was unavailable or asked for a later
    /// request. A job can be postponed several times.
    #[serde(default)]
    pub postponed: u64,
}

/// Problem between a worker and the broker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct BrokerError {
    pub kind: BrokerErrorKind,
    /// One line without credentials, counters and times.
    pub message: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum BrokerErrorKind {
    /// The worker has no connection to the broker.
    Unreachable,
    /// The broker refuses the credentials, or the user lacks a permission.
    AccessRefused,
    /// A queue of the configuration does not exist.
    QueueMissing,
    /// The broker does not accept messages.
    PublishRefused,
    /// Any other error from the broker.
    Other,
}

/// Failure of the handler.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct HandlerFailure {
    /// One line without counters and times, such as `handler answered 500 Internal Server Error`.
    pub message: String,
    /// Number of failures since the last success. Zero after a success, and zero when the last
    /// failure no longer describes the present state of the handler.
    pub in_a_row: u64,
    /// Time since the failure.
    pub ago_millis: Millis,
}

#[cfg(test)]
mod tests {
    use super::*;

    const CONFIG: &str = r#"{"queue":"emails","deadQueue":"emails.dead","concurrency":8,"prefetch":16,"handler":{"http":{"url":"http://mailer:3000/jobs","timeoutMillis":30000}},"retry":{"attempts":2,"rungs":[{"queue":"emails.retry.1","delayMillis":2000}]},"drainMillis":20000}"#;

    /// Statistics as the first release writes them.
    const STATS: &str = r#"{"start":"1","connected":true,"draining":false,"jobs":{"done":7,"retried":0,"dead":0,"returned":0},"redelivered":0,"busySeconds":1.5,"inFlight":0,"lastError":null,"handlerFailure":null}"#;

    #[test]
    fn a_configuration_keeps_its_json_form() {
        let config: WorkerConfig = serde_json::from_str(CONFIG).unwrap();
        assert_eq!(Duration::from(config.drain_millis), Duration::from_secs(20));
        assert_eq!(serde_json::to_string(&config).unwrap(), CONFIG);
    }

    #[test]
    fn statistics_of_the_first_release_are_read() {
        let stats: WorkerStats = serde_json::from_str(STATS).unwrap();
        assert_eq!((stats.jobs.done, stats.jobs.postponed), (7, 0));
        assert_eq!(stats.handler_unavailable_millis, None);
    }

    #[test]
    fn an_unknown_field_is_refused_at_every_depth() {
        for (known, unknown) in [
            ("\"queue\":\"emails\"", "\"queues\":\"emails\""),
            ("\"timeoutMillis\":30000", "\"timeoutMillis\":30000,\"x\":1"),
            ("\"delayMillis\":2000", "\"delayMillis\":2000,\"x\":1"),
            ("\"attempts\":2", "\"attempts\":2,\"x\":1"),
        ] {
            let changed = CONFIG.replacen(known, unknown, 1);
            assert_ne!(changed, CONFIG);
            let error = serde_json::from_str::<WorkerConfig>(&changed).unwrap_err();
            assert!(error.to_string().contains("unknown field"), "{error}");
        }
    }

    #[test]
    fn the_prefetch_limit_keeps_every_message_below_the_time_of_the_broker() {
        let cases = [
            (1, Duration::from_mins(5), 4),
            (1, Duration::from_mins(10), 2),
            (8, Duration::from_mins(10), 16),
            (4, Duration::from_secs(30), 196),
            (1000, Duration::from_millis(100), PREFETCH_MAX),
        ];
        for (concurrency, timeout, expected) in cases {
            assert_eq!(prefetch_limit(concurrency, timeout), expected);
        }
    }
}
