//! The controller of one kind: takes objects from the queue and makes a pass over each.
//!
//! A pass observes, plans, applies and reports. If it is interrupted, the next pass starts from
//! what it observes then.

mod pass;

use std::{
    collections::HashMap,
    marker::PhantomData,
    panic,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use jiff::Timestamp;
use kube::Client;
use orlop_crds::CommonStatus as _;
use orlop_plan::{Failure, Settings};
use orlop_telemetry::{health::Heartbeat, trace::TraceId};
use tokio::{
    task::{JoinError, JoinSet},
    time::{Instant, sleep, timeout},
};
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use crate::{
    cluster::ClusterReader,
    error_chain::ErrorChain,
    expectation::Expectation,
    informers::{Informers, Queues},
    key::ObjectKey,
    kinds::Primary,
    metrics::{ControllerLabel, Metrics, ResultLabels},
    overload::Overload,
    protocols::Pollers,
    queue::{Queue, Urgency},
    rate_limit::RateLimit,
    unwatched::Unwatched,
};

/// Time for running passes to end at a shutdown. It is enough for several calls. The next leader
/// repeats a pass that is interrupted.
pub(crate) const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);
/// Interval of the heartbeat while there is nothing to do.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(5);
/// Longest time without a heartbeat. The loop waits only for its own queue, so it hangs then.
pub(crate) const HEARTBEAT_TIMEOUT: Duration = Duration::from_mins(1);

/// State that all controllers share.
#[derive(Clone)]
pub(crate) struct Context {
    pub(crate) client: Client,
    /// The pause that the answers to `client` have asked for.
    pub(crate) overload: Overload,
    pub(crate) informers: Arc<Informers>,
    pub(crate) queues: Arc<Queues>,
    pub(crate) pollers: Arc<Pollers>,
    pub(crate) unwatched: Arc<Unwatched>,
    pub(crate) settings: Settings,
    pub(crate) cluster: Arc<ClusterReader>,
    pub(crate) metrics: Metrics,
    /// Name of the operator's pod.
    pub(crate) identity: String,
}

impl Context {
    pub(crate) fn new(
        client: Client,
        settings: Settings,
        metrics: Metrics,
        identity: String,
    ) -> Self {
        let queues = Arc::new(Queues::new(&metrics));
        Self {
            client,
            overload: Overload::default(),
            informers: Arc::default(),
            pollers: Arc::new(Pollers::new(&queues)),
            unwatched: Arc::new(Unwatched::new(&queues)),
            queues,
            settings,
            cluster: Arc::default(),
            metrics,
            identity,
        }
    }
}

pub(crate) struct Controller<K> {
    context: Context,
    queue: Arc<Queue>,
    /// Recent writes of objects. No decision depends on them.
    recent: Mutex<HashMap<ObjectKey, RecentWrites>>,
    kind: PhantomData<fn() -> K>,
}

#[derive(Debug)]
struct RecentWrites {
    /// Changes that the informers must have before the next pass.
    expectation: Option<Expectation>,
    /// Time of the last command to a data service. It must have been polled before the next pass.
    commanded: Option<Timestamp>,
    limit: RateLimit,
}

impl RecentWrites {
    fn new() -> Self {
        Self {
            expectation: None,
            commanded: None,
            limit: RateLimit::full(),
        }
    }
}

/// Result of a pass.
#[derive(Debug)]
enum Outcome {
    /// There is nothing to do until something changes.
    Done,
    /// There is nothing to do until this time.
    WakeAt(Instant, Urgency),
    /// The pass must wait for the informers, for a poller or for the rate limit.
    Wait {
        until: Instant,
    },
    /// An object has changed since it was observed.
    Stale,
    /// A write fails until a user changes something. The status contains the cause.
    Failed(Failure),
    Error(Box<dyn std::error::Error + Send + Sync>),
}

impl Outcome {
    /// Label value. Dashboards for controller-runtime use the same values.
    const fn result(&self) -> &'static str {
        match self {
            Self::Done => "success",
            Self::WakeAt(..) | Self::Wait { .. } => "requeue_after",
            Self::Stale => "requeue",
            Self::Failed(_) | Self::Error(_) => "error",
        }
    }
}

impl<K: Primary> Controller<K> {
    pub(crate) fn new(context: &Context) -> Arc<Self> {
        Arc::new(Self {
            context: context.clone(),
            queue: Arc::clone(context.queues.of::<K>()),
            recent: Mutex::default(),
            kind: PhantomData,
        })
    }

    fn label() -> ControllerLabel {
        ControllerLabel {
            controller: K::controller(),
        }
    }

    /// Makes at most `concurrency` passes at a time until `stop`, then waits for the running ones.
    /// Dropping the future interrupts them.
    pub(crate) async fn run(
        self: Arc<Self>,
        concurrency: usize,
        stop: CancellationToken,
        heartbeat: Heartbeat,
    ) {
        let metrics = &self.context.metrics;
        let max = i64::try_from(concurrency).unwrap_or(i64::MAX);
        metrics.max_workers.get_or_create(&Self::label()).set(max);
        let active = metrics.active_workers.get_or_create_owned(&Self::label());
        // Each object waits for its first pass. Those that need something go first.
        self.queue.postpone(|key| self.is_settled(key));
        let mut passes = JoinSet::new();
        loop {
            heartbeat.beat();
            active.set(i64::try_from(passes.len()).unwrap_or(i64::MAX));
            tokio::select! {
                biased;
                () = stop.cancelled() => break,
                Some(ended) = passes.join_next() => propagate_panic(ended),
                Some(key) = self.queue.next(), if passes.len() < concurrency => {
                    passes.spawn(Arc::clone(&self).work(key));
                }
                () = sleep(HEARTBEAT_INTERVAL) => (),
            }
        }
        self.queue.close();
        let all_ended = async {
            while let Some(ended) = passes.join_next().await {
                propagate_panic(ended);
            }
        };
        if timeout(SHUTDOWN_TIMEOUT, all_ended).await.is_err() {
            tracing::warn!(controller = K::controller(), "interrupted running passes");
        }
    }

    /// Whether the last leader has left the object ready with its present spec, or it is deleted.
    fn is_settled(&self, key: &ObjectKey) -> bool {
        let object = self.context.informers.store::<K>().get(key);
        object.is_none_or(|object| {
            object.status().is_some_and(|status| {
                status.is_ready() && status.observed_generation() == object.meta().generation
            })
        })
    }

    async fn work(self: Arc<Self>, key: ObjectKey) {
        let span = tracing::info_span!(
            "reconcile",
            controller = K::controller(),
            namespace = key.namespace,
            object_name = key.name,
            trace_id = %TraceId::random(),
        );
        async {
            self.context.overload.has_ended().await;
            let start = Instant::now();
            let outcome = self.pass(&key).await;
            let took = start.elapsed();
            self.count(&outcome, took);
            self.schedule(&key, outcome, took);
            self.queue.done(&key);
        }
        .instrument(span)
        .await;
    }

    /// Schedules the next pass over the object.
    fn schedule(&self, key: &ObjectKey, outcome: Outcome, took: Duration) {
        let queue = &self.queue;
        match outcome {
            Outcome::Done => queue.reset_retries(key),
            Outcome::WakeAt(at, urgency) => {
                queue.reset_retries(key);
                queue.add_at(key.clone(), at, urgency);
            }
            // The change that the pass waits for wakes the object earlier.
            Outcome::Wait { until } => queue.add_at(key.clone(), until, Urgency::Prompt),
            Outcome::Stale => {
                tracing::debug!("the object has changed since it was observed");
                queue.retry(key.clone());
            }
            Outcome::Failed(failure) => {
                tracing::warn!(?failure, "failed to write an object; see the status");
                queue.retry(key.clone());
            }
            Outcome::Error(error) => {
                tracing::warn!(
                    error = %ErrorChain(&*error),
                    took_seconds = took.as_secs_f64(),
                    "failed to reconcile; it will be retried",
                );
                queue.retry(key.clone());
            }
        }
    }

    fn count(&self, outcome: &Outcome, took: Duration) {
        let metrics = &self.context.metrics;
        let labels = ResultLabels {
            controller: K::controller(),
            result: outcome.result(),
        };
        metrics.reconciles.get_or_create(&labels).inc();
        if labels.result == "error" {
            metrics.reconcile_errors.get_or_create(&Self::label()).inc();
        }
        metrics
            .reconcile_time
            .get_or_create(&Self::label())
            .observe(took.as_secs_f64());
    }

    fn recent(&self) -> MutexGuard<'_, HashMap<ObjectKey, RecentWrites>> {
        // A panic cannot leave a partial change, so a poisoned lock is safe.
        self.recent.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A panic is a bug that a retry does not correct, so the process ends.
fn propagate_panic(ended: Result<(), JoinError>) {
    if let Err(error) = ended
        && error.is_panic()
    {
        panic::resume_unwind(error.into_panic());
    }
}

/// The time `at` of the wall clock as a time of the monotonic clock.
fn instant(at: Timestamp, now: Timestamp) -> Instant {
    let delay = Duration::try_from(at.duration_since(now)).unwrap_or_default();
    Instant::now() + delay
}

#[cfg(test)]
mod tests;
