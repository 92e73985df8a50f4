//! Metrics, and the statistics that the operator reads.

use std::{
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use orlop_contract::worker::{BrokerError, HandlerFailure, Jobs, Millis, WorkerStats};
use orlop_telemetry::{Health, trace::TraceId};
use prometheus_client::{
    encoding::EncodeLabelSet,
    metrics::{counter::Counter, family::Family, gauge::Gauge, histogram::Histogram},
    registry::{Registry, Unit},
};
use tokio::time::Instant;

/// Histogram buckets of an attempt's duration in seconds, up to the largest time limit of an
/// attempt.
const SECONDS: [f64; 14] = [
    0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 5.0, 30.0, 120.0, 600.0,
];

/// Time for which a failure describes the present state of the handler. While the worker waits for
/// the handler, it renews this at least every 8 seconds. After a repair, `orlop apply --wait` gives
/// up after 15 seconds of failure.
const FAILURE_VALID_FOR: Duration = Duration::from_secs(10);

/// What happened to a job that was started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum End {
    Done,
    /// A copy is in a retry queue.
    Retried,
    /// A copy is in the dead-letter queue.
    Dead,
    /// The handler refused to try the job. A copy waits for the same attempt.
    Postponed,
    /// No request was sent. The message returns to its queue.
    NotSent,
    /// The job is not finished. The message returns to its queue.
    Returned,
}

impl End {
    /// Whether the message returns to its queue instead of being acknowledged.
    pub(crate) const fn returns_message(self) -> bool {
        matches!(self, Self::NotSent | Self::Returned)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct OutcomeLabel {
    outcome: &'static str,
}

/// Counters and present problems of a worker.
#[derive(Debug)]
pub struct Stats {
    start: String,
    done: Counter,
    retried: Counter,
    dead: Counter,
    postponed: Counter,
    returned: Counter,
    busy_seconds: Counter<f64, AtomicU64>,
    duration: Histogram,
    in_flight: Gauge,
    redelivered: Counter,
    outcome_unknown: Counter,
    connected: Gauge,
    draining: AtomicBool,
    health: Health,
    problems: Mutex<Problems>,
}

#[derive(Debug, Default)]
struct Problems {
    broker: Option<BrokerError>,
    handler: Option<HandlerProblem>,
}

#[derive(Debug)]
struct HandlerProblem {
    message: String,
    last_failure: Instant,
    /// Failures since the last success.
    in_a_row: u64,
    /// Time from which the failures no longer describe the present state.
    valid_until: Instant,
    /// Time from which the handler has accepted no job.
    unavailable_since: Option<Instant>,
}

impl Stats {
    /// Registers the metrics with the prefix `orlop_worker_`. `health` is ready while the worker is
    /// connected to the broker.
    pub(crate) fn new(registry: &mut Registry, health: Health) -> Self {
        let jobs = Family::<OutcomeLabel, Counter>::default();
        let outcome = |outcome| jobs.get_or_create_owned(&OutcomeLabel { outcome });
        let stats = Self {
            start: TraceId::random().to_string(),
            done: outcome("done"),
            retried: outcome("retried"),
            dead: outcome("dead"),
            postponed: outcome("postponed"),
            returned: outcome("returned"),
            busy_seconds: Counter::default(),
            duration: Histogram::new(SECONDS),
            in_flight: Gauge::default(),
            redelivered: Counter::default(),
            outcome_unknown: Counter::default(),
            connected: Gauge::default(),
            draining: AtomicBool::default(),
            health,
            problems: Mutex::default(),
        };
        let registry = registry.sub_registry_with_prefix("orlop_worker");
        registry.register("jobs", "Settled jobs by outcome", jobs.clone());
        registry.register_with_unit(
            "job_duration",
            "Duration of an attempt",
            Unit::Seconds,
            stats.duration.clone(),
        );
        let in_flight = stats.in_flight.clone();
        registry.register("in_flight", "Running jobs", in_flight);
        registry.register(
            "redelivered",
            "Messages that the broker had delivered before",
            stats.redelivered.clone(),
        );
        registry.register(
            "unknown_outcomes",
            "Attempts without a complete answer after the request was sent: these jobs may run twice",
            stats.outcome_unknown.clone(),
        );
        registry.register(
            "connected",
            "1 while the worker is connected to the broker",
            stats.connected.clone(),
        );
        stats
    }

    pub(crate) fn redelivered(&self) {
        self.redelivered.inc();
    }

    pub(crate) fn started(&self) {
        self.in_flight.inc();
    }

    pub(crate) fn attempted(&self, duration: Duration) {
        self.duration.observe(duration.as_secs_f64());
        self.busy_seconds.inc_by(duration.as_secs_f64());
    }

    pub(crate) fn outcome_unknown(&self) {
        self.outcome_unknown.inc();
    }

    pub(crate) fn ended(&self, end: End) {
        self.in_flight.dec();
        match end {
            End::Done => self.done.inc(),
            End::Retried => self.retried.inc(),
            End::Dead => self.dead.inc(),
            End::Postponed | End::NotSent => self.postponed.inc(),
            End::Returned => self.returned.inc(),
        };
    }

    /// The handler did a job, or asked for it at a later time.
    pub(crate) fn handler_answered(&self) {
        if let Some(problem) = &mut self.problems().handler {
            problem.in_a_row = 0;
            problem.unavailable_since = None;
        }
    }

    /// An attempt failed.
    pub(crate) fn handler_failed(&self, message: &str) {
        self.add_failure(message, false, Duration::ZERO);
    }

    /// The handler accepts no jobs. The worker contacts it again within `next_request`.
    pub(crate) fn handler_unavailable(&self, message: &str, next_request: Duration) {
        self.add_failure(message, true, next_request);
    }

    fn add_failure(&self, message: &str, unavailable: bool, next_request: Duration) {
        let now = Instant::now();
        let mut problems = self.problems();
        let previous = problems.handler.take();
        let previous = previous.filter(|problem| problem.valid_until > now);
        let since = previous
            .as_ref()
            .and_then(|problem| problem.unavailable_since);
        problems.handler = Some(HandlerProblem {
            message: message.to_owned(),
            last_failure: now,
            in_a_row: previous.map_or(0, |problem| problem.in_a_row) + 1,
            valid_until: now + next_request + FAILURE_VALID_FOR,
            unavailable_since: unavailable.then(|| since.unwrap_or(now)),
        });
    }

    pub fn connected(&self) {
        let is_new = self.connected.set(1) == 0;
        self.health.set_ready();
        // A worker of Kafka calls this after each check, which says nothing about a refused dead letter.
        if is_new {
            self.problems().broker = None;
        }
    }

    pub fn disconnected(&self, error: Option<BrokerError>) {
        self.connected.set(0);
        self.health.set_unready();
        self.problems().broker = error;
    }

    /// Sets or clears a problem with the broker that does not end the connection.
    pub fn set_broker_error(&self, error: Option<BrokerError>) {
        self.problems().broker = error;
    }

    pub fn draining(&self) {
        self.draining.store(true, Ordering::Relaxed);
        self.health.set_unready();
    }

    pub fn snapshot(&self) -> WorkerStats {
        let now = Instant::now();
        let problems = self.problems();
        let handler = problems.handler.as_ref();
        let present = handler.filter(|problem| problem.valid_until > now);
        let unavailable_since = present.and_then(|problem| problem.unavailable_since);
        WorkerStats {
            start: self.start.clone(),
            connected: self.connected.get() == 1,
            draining: self.draining.load(Ordering::Relaxed),
            jobs: Jobs {
                done: self.done.get(),
                retried: self.retried.get(),
                dead: self.dead.get(),
                returned: self.returned.get(),
                postponed: self.postponed.get(),
            },
            redelivered: self.redelivered.get(),
            busy_seconds: self.busy_seconds.get(),
            in_flight: u64::try_from(self.in_flight.get()).unwrap_or(0),
            last_error: problems.broker.clone(),
            handler_failure: handler.map(|problem| HandlerFailure {
                message: problem.message.clone(),
                in_a_row: present.map_or(0, |problem| problem.in_a_row),
                ago_millis: Millis::from(now - problem.last_failure),
            }),
            handler_unavailable_millis: unavailable_since.map(|since| Millis::from(now - since)),
        }
    }

    fn problems(&self) -> MutexGuard<'_, Problems> {
        self.problems.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use orlop_contract::worker::BrokerErrorKind;

    use super::*;

    fn stats() -> Stats {
        Stats::new(&mut Registry::default(), Health::default())
    }

    #[test]
    fn jobs_are_in_flight_until_they_end_and_are_counted_by_outcome() {
        let stats = stats();
        (0..7).for_each(|_| stats.started());
        stats.redelivered();
        for end in [
            End::Done,
            End::Retried,
            End::Dead,
            End::Returned,
            End::Postponed,
            End::NotSent,
        ] {
            stats.ended(end);
        }
        let snapshot = stats.snapshot();
        assert_eq!((snapshot.in_flight, snapshot.redelivered), (1, 1));
        let Jobs {
            done,
            retried,
            dead,
            returned,
            postponed,
        } = snapshot.jobs;
        assert_eq!([done, retried, dead, returned, postponed], [1, 1, 1, 1, 2]);
    }

    #[test]
    fn a_refused_dead_letter_is_reported_while_the_connection_lasts() {
        let stats = stats();
        let refusal = Some(BrokerError {
            kind: BrokerErrorKind::PublishRefused,
            message: "topic 'jobs.dead' accepts no dead letter".to_owned(),
        });
        stats.connected();
        stats.set_broker_error(refusal.clone());
        stats.connected();
        assert_eq!(stats.snapshot().last_error, refusal);
    }

    #[test]
    fn a_success_ends_the_failures_in_a_row_and_keeps_the_last_message() {
        let stats = stats();
        stats.handler_failed("handler answered 501 Not Implemented");
        stats.handler_failed("handler answered 500 Internal Server Error");
        assert_eq!(stats.snapshot().handler_failure.unwrap().in_a_row, 2);
        stats.handler_answered();
        let failure = stats.snapshot().handler_failure.unwrap();
        assert_eq!(failure.in_a_row, 0);
        assert_eq!(
            failure.message,
            "handler answered 500 Internal Server Error"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn an_old_failure_does_not_describe_the_present_state() {
        let stats = stats();
        stats.handler_failed("handler answered 500 Internal Server Error");
        stats.handler_failed("handler answered 500 Internal Server Error");
        tokio::time::advance(FAILURE_VALID_FOR).await;
        let failure = stats.snapshot().handler_failure.unwrap();
        assert_eq!((failure.in_a_row, failure.ago_millis), (0, Millis(10_000)));
        stats.handler_failed("handler answered 500 Internal Server Error");
        assert_eq!(stats.snapshot().handler_failure.unwrap().in_a_row, 1);
    }

    #[tokio::test(start_paused = true)]
    async fn an_unavailable_handler_is_reported_with_its_time_until_it_answers() {
        let stats = stats();
        let unavailable = |next_request| {
            stats.handler_unavailable("handler answered 503 Service Unavailable", next_request);
        };
        assert_eq!(stats.snapshot().handler_unavailable_millis, None);
        unavailable(Duration::from_mins(1));
        tokio::time::advance(Duration::from_mins(1)).await;
        unavailable(Duration::ZERO);
        tokio::time::advance(Duration::from_secs(5)).await;
        let snapshot = stats.snapshot();
        assert_eq!(snapshot.handler_unavailable_millis, Some(Millis(65_000)));
        assert_eq!(snapshot.handler_failure.unwrap().in_a_row, 2);
        stats.handler_answered();
        let snapshot = stats.snapshot();
        assert_eq!(snapshot.handler_unavailable_millis, None);
        assert_eq!(snapshot.handler_failure.unwrap().in_a_row, 0);
    }

    #[test]
    fn a_broker_error_is_reported_until_the_worker_is_connected_again() {
        let stats = stats();
        let error = BrokerError {
            kind: BrokerErrorKind::QueueMissing,
            message: "queue 'emails' does not exist".to_owned(),
        };
        stats.disconnected(Some(error.clone()));
        assert_eq!(stats.snapshot().last_error, Some(error));
        assert!(!stats.health.is_ready());
        stats.connected();
        let snapshot = stats.snapshot();
        assert_eq!((snapshot.connected, snapshot.last_error), (true, None));
        assert!(stats.health.is_ready());
    }

    #[test]
    fn the_metrics_have_their_documented_names() {
        let mut registry = Registry::default();
        let stats = Stats::new(&mut registry, Health::default());
        stats.started();
        stats.redelivered();
        stats.outcome_unknown();
        stats.attempted(Duration::from_millis(3));
        stats.ended(End::Done);
        let mut text = String::new();
        prometheus_client::encoding::text::encode(&mut text, &registry).unwrap();
        for line in [
            "orlop_worker_jobs_total{outcome=\"done\"} 1",
            "orlop_worker_jobs_total{outcome=\"dead\"} 0",
            "orlop_worker_job_duration_seconds_count 1",
            "orlop_worker_in_flight 0",
            "orlop_worker_redelivered_total 1",
            "orlop_worker_unknown_outcomes_total 1",
            "orlop_worker_connected 0",
        ] {
            assert!(text.contains(line), "{line} is missing in {text}");
        }
    }
}
