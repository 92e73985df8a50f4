//! The validated configuration.

use std::{fmt::Display, ops::RangeInclusive, path::Path, time::Duration};

use http::Uri;
use lapin::{types::ShortString, uri::AMQPUri};
use orlop_contract::{
    queue::ATTEMPTS_MAX,
    worker::{
        self, CONCURRENCY_MAX, HANDLER_TIMEOUT_MAX, Handler, HttpHandler, PREFETCH_MAX,
        WorkerConfig,
    },
};
use orlop_telemetry::program::{self, ConfigFileError};
use thiserror::Error;

use crate::retry::{DEFAULT_MAX_BACKOFF, RetryQueue, RetrySchedule};

/// Heartbeat interval in seconds. Both sides close a connection after two missing heartbeats, so this
/// decides how soon a worker leaves a lost node. RabbitMQ advises against less.
const HEARTBEAT_SECS: u16 = 5;

const HTTP_PORT: u16 = 80;

/// Validated configuration of the worker.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub(crate) queue: ShortString,
    pub(crate) dead_queue: ShortString,
    pub(crate) concurrency: usize,
    /// Number of unacknowledged messages, at most [`worker::prefetch_limit`].
    pub(crate) prefetch: u16,
    pub(crate) handler: HandlerSettings,
    pub(crate) retry_schedule: RetrySchedule,
    pub(crate) drain: Duration,
}

/// Address and credentials of a RabbitMQ.
#[derive(Clone, Debug)]
pub struct RabbitMq {
    pub(crate) uri: AMQPUri,
    /// Certificates in PEM that are trusted beside the public ones.
    pub(crate) authority: Option<String>,
}

impl RabbitMq {
    /// # Errors
    /// When the URL is invalid. The error does not contain it, because it contains a password.
    pub fn new(url: &str, authority: Option<String>) -> Result<Self, ConfigError> {
        let Ok(mut uri) = url.parse::<AMQPUri>() else {
            return invalid("AMQP_URL", "must be amqp://user:password@host:port/vhost");
        };
        uri.query.heartbeat.get_or_insert(HEARTBEAT_SECS);
        Ok(Self { uri, authority })
    }
}

#[derive(Clone, Debug)]
pub(crate) struct HandlerSettings {
    pub(crate) url: Uri,
    /// Host and port of `url`.
    pub(crate) address: String,
    pub(crate) timeout: Duration,
}

/// Reason why a configuration cannot be used. The process ends, because only another configuration
/// helps.
#[derive(Debug, Error)]
pub enum ConfigError {
    #[error(transparent)]
    File(#[from] ConfigFileError),
    /// Invalid value of a field.
    #[error("invalid {field}: {allowed}")]
    Invalid {
        field: &'static str,
        /// What the field may contain.
        allowed: String,
    },
}

impl Settings {
    /// Reads and validates the configuration file.
    pub(crate) fn read(path: &Path) -> Result<Self, ConfigError> {
        Self::validate(program::read_config(path)?)
    }

    fn validate(config: WorkerConfig) -> Result<Self, ConfigError> {
        let WorkerConfig {
            queue,
            dead_queue,
            concurrency,
            prefetch,
            handler: Handler::Http(handler),
            retry,
            drain_millis,
        } = config;
        within("concurrency", concurrency, 1..=CONCURRENCY_MAX)?;
        within("prefetch", prefetch, concurrency..=PREFETCH_MAX)?;
        let handler = handler_settings(&handler)?;
        Ok(Self {
            queue: queue_name("queue", queue)?,
            dead_queue: queue_name("deadQueue", dead_queue)?,
            concurrency: concurrency.into(),
            prefetch: prefetch.min(worker::prefetch_limit(concurrency, handler.timeout)),
            handler,
            retry_schedule: retry_schedule(retry)?,
            drain: drain_millis.into(),
        })
    }
}

fn retry_schedule(retry: worker::Retry) -> Result<RetrySchedule, ConfigError> {
    let worker::Retry {
        attempts,
        queues,
        max_backoff_millis,
    } = retry;
    within("retry.attempts", attempts, 1..=ATTEMPTS_MAX)?;
    if attempts > 1 && queues.is_empty() {
        return invalid(
            "retry.rungs",
            "must not be empty if attempts is more than 1",
        );
    }
    let queues = queues.into_iter().map(|queue| {
        Ok(RetryQueue {
            name: queue_name("retry.rungs.queue", queue.queue)?,
            delay: queue.delay_millis.into(),
        })
    });
    let queues = queues.collect::<Result<Vec<_>, ConfigError>>()?;
    if !queues.is_sorted_by_key(|queue| queue.delay) {
        return invalid("retry.rungs", "must be sorted by delay");
    }
    let longest_delay = queues.last().map_or(Duration::ZERO, |queue| queue.delay);
    Ok(RetrySchedule {
        attempts,
        queues,
        max_backoff: max_backoff_millis
            .map_or(DEFAULT_MAX_BACKOFF.max(longest_delay), Duration::from),
    })
}

fn handler_settings(handler: &HttpHandler) -> Result<HandlerSettings, ConfigError> {
    const URL: &str = "handler.http.url";
    const ALLOWED: &str = "must be http://host:port/path";
    let Ok(url) = handler.url.parse::<Uri>() else {
        return invalid(URL, ALLOWED);
    };
    let Some(host) = url.host().filter(|host| !host.is_empty()) else {
        return invalid(URL, ALLOWED);
    };
    if url.scheme_str() != Some("http") {
        return invalid(URL, ALLOWED);
    }
    let timeout = Duration::from(handler.timeout_millis);
    if timeout.is_zero() || timeout > HANDLER_TIMEOUT_MAX {
        let allowed = format!("must be 1 to {}", HANDLER_TIMEOUT_MAX.as_millis());
        return invalid("handler.http.timeoutMillis", allowed);
    }
    Ok(HandlerSettings {
        address: format!("{host}:{}", url.port_u16().unwrap_or(HTTP_PORT)),
        url,
        timeout,
    })
}

fn queue_name(field: &'static str, name: String) -> Result<ShortString, ConfigError> {
    match ShortString::try_new(name) {
        Ok(name) if !name.as_str().is_empty() => Ok(name),
        _ => invalid(field, "must be 1 to 255 bytes long"),
    }
}

fn within<N: Copy + PartialOrd + Display>(
    field: &'static str,
    number: N,
    allowed: RangeInclusive<N>,
) -> Result<(), ConfigError> {
    if allowed.contains(&number) {
        return Ok(());
    }
    let allowed = format!("must be {} to {}", allowed.start(), allowed.end());
    invalid(field, allowed)
}

fn invalid<T>(field: &'static str, allowed: impl Into<String>) -> Result<T, ConfigError> {
    let allowed = allowed.into();
    Err(ConfigError::Invalid { field, allowed })
}

#[cfg(test)]
pub(crate) mod tests {
    use orlop_contract::worker::{Millis, Retry};

    use super::*;

    const BROKER: &str = "amqp://app:secret@broker:5672/orlop";

    fn config() -> WorkerConfig {
        WorkerConfig {
            queue: "emails".to_owned(),
            dead_queue: "emails.dead".to_owned(),
            concurrency: 8,
            prefetch: 16,
            handler: Handler::Http(HttpHandler {
                url: "http://mailer:3000/jobs".to_owned(),
                timeout_millis: Millis(30_000),
            }),
            retry: Retry {
                attempts: 3,
                queues: vec![retry_queue(1, 2_000), retry_queue(2, 4_000)],
                max_backoff_millis: None,
            },
            drain_millis: Millis(20_000),
        }
    }

    /// Valid settings with this URL of the handler.
    pub(crate) fn settings(handler_url: &str) -> Settings {
        let mut config = config();
        let Handler::Http(http) = &mut config.handler;
        handler_url.clone_into(&mut http.url);
        Settings::validate(config).unwrap()
    }

    fn retry_queue(number: usize, delay: u64) -> worker::RetryQueue {
        worker::RetryQueue {
            queue: orlop_contract::queue::retry("emails", number),
            delay_millis: Millis(delay),
        }
    }

    fn refusal(config: WorkerConfig) -> String {
        Settings::validate(config).unwrap_err().to_string()
    }

    #[test]
    fn a_valid_configuration_gets_a_heartbeat() {
        let settings = Settings::validate(config()).unwrap();
        let broker = RabbitMq::new(BROKER, None).unwrap();
        assert_eq!(broker.uri.vhost, "orlop");
        assert_eq!(broker.uri.query.heartbeat, Some(HEARTBEAT_SECS));
        assert_eq!(settings.retry_schedule.queues.len(), 2);
        assert_eq!(settings.handler.address, "mailer:3000");
    }

    #[test]
    fn the_worker_takes_no_more_messages_than_it_can_finish_in_time() {
        let mut config = config();
        (config.concurrency, config.prefetch) = (1, 8);
        let Handler::Http(http) = &mut config.handler;
        http.timeout_millis = Millis(300_000);
        assert_eq!(Settings::validate(config).unwrap().prefetch, 4);
    }

    #[test]
    fn a_postponement_is_limited_by_the_configuration_or_by_a_default() {
        let limit = |max_backoff: Option<u64>, longest_delay| {
            let mut config = config();
            config.retry.max_backoff_millis = max_backoff.map(Millis);
            config.retry.queues[1].delay_millis = Millis(longest_delay);
            let settings = Settings::validate(config).unwrap();
            settings.retry_schedule.max_backoff.as_secs()
        };
        assert_eq!(limit(Some(30_000), 4_000), 30);
        assert_eq!(limit(None, 4_000), 300);
        assert_eq!(limit(None, 3_600_000), 3_600);
    }

    #[test]
    fn a_refusal_names_the_field_and_its_allowed_values() {
        type Change = fn(&mut WorkerConfig);
        let cases: [(Change, &str); 9] = [
            (
                |c| c.concurrency = 0,
                "invalid concurrency: must be 1 to 1000",
            ),
            (|c| c.prefetch = 7, "invalid prefetch: must be 8 to 2000"),
            (
                |c| c.retry.attempts = 21,
                "invalid retry.attempts: must be 1 to 20",
            ),
            (
                |c| c.retry.queues.clear(),
                "invalid retry.rungs: must not be empty if attempts is more than 1",
            ),
            (
                |c| c.retry.queues.reverse(),
                "invalid retry.rungs: must be sorted by delay",
            ),
            (
                |c| c.queue.clear(),
                "invalid queue: must be 1 to 255 bytes long",
            ),
            (
                |c| c.dead_queue = "x".repeat(256),
                "invalid deadQueue: must be 1 to 255 bytes long",
            ),
            (
                |c| {
                    let Handler::Http(http) = &mut c.handler;
                    http.url = "https://mailer/jobs".to_owned();
                },
                "invalid handler.http.url: must be http://host:port/path",
            ),
            (
                |c| {
                    let Handler::Http(http) = &mut c.handler;
                    http.timeout_millis = Millis(600_001);
                },
                "invalid handler.http.timeoutMillis: must be 1 to 600000",
            ),
        ];
        for (change, expected) in cases {
            let mut config = config();
            change(&mut config);
            assert_eq!(refusal(config), expected);
        }
    }

    #[test]
    fn an_invalid_broker_url_is_refused_without_its_password() {
        for broker in ["http://app:secret@broker/orlop", "secret", ""] {
            let message = RabbitMq::new(broker, None).unwrap_err().to_string();
            assert!(message.starts_with("invalid AMQP_URL: must "), "{message}");
            assert!(!message.contains("secret"), "{message}");
        }
    }

    #[test]
    fn a_missing_file_and_a_file_without_json_are_named() {
        let missing = Settings::read(Path::new("/nowhere/worker.json")).unwrap_err();
        assert_eq!(missing.to_string(), "failed to read /nowhere/worker.json");
        let other = Settings::read(Path::new("/proc/self/status")).unwrap_err();
        let is_parse_error = matches!(other, ConfigError::File(ConfigFileError::Parse { .. }));
        assert!(is_parse_error, "{other}");
    }
}
