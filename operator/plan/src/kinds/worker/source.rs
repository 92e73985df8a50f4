//! The queue or the topic of a pool: its declaration, its statistics, and the limits that it puts on the
//! number of workers.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Condition;
use orlop_contract::kafka::StateRequest;
use orlop_crds::{
    CommonStatus as _, ConditionType, Reason, app_service::UseTarget, broker_tier::Retry,
};

use super::{
    Window, job_queues,
    scaler::ScalingPolicy,
    validate::{Size, ValidatedPool},
};
use crate::{
    Kind, Observed, ReadFailure, Snapshot, Sources,
    kinds::broker::{kafka, rabbitmq},
    protocols::job_queues::JobQueuesReading,
};

/// Time after the start of a tier in which an error from before it may still be reported.
const RECONNECT_WITHIN: SignedDuration = SignedDuration::from_secs(15);

/// What the workers need of the declaration of their queue.
#[derive(Clone, Debug, Default)]
pub(super) struct Declaration {
    pub(super) retry: Option<Retry>,
}

/// `None` while the worker runtime cannot be configured, because the broker does not declare the queue.
/// The user's own consumer needs no declaration.
pub(super) fn declaration(pool: &ValidatedPool, observed: &Observed) -> Option<Declaration> {
    observed.existing.get(&pool.tier)?;
    let retry = match pool.handler() {
        Some(_) => observed
            .broker(pool.source.broker()?)?
            .spec
            .retry_of(&pool.queue)?
            .clone(),
        None => None,
    };
    Some(Declaration { retry })
}

/// The server to poll.
pub(super) fn sources(pool: &ValidatedPool, observed: &Observed) -> Sources {
    let (namespace, domain) = (&pool.identity.namespace, &pool.cluster_domain);
    let mut sources = Sources::default();
    match pool.source.target() {
        UseTarget::Broker(name) => {
            let broker = observed.broker(name);
            sources.rabbitmq =
                broker.and_then(|broker| rabbitmq::source_of(broker, domain, observed));
        }
        UseTarget::Kafka(name) => {
            let request = StateRequest {
                topics: vec![pool.queue.clone()],
                group: pool.group.clone(),
            };
            sources.kafka = kafka::source_of(name, (namespace, domain), request, observed);
        }
        _ => sources.job_queues = job_queues::source(pool, observed),
    }
    sources
}

/// What the last poll says about the queue.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Polled<'a> {
    /// `None` if the queue does not exist on its broker, or if the server has never answered.
    pub(super) window: Option<&'a Window>,
    pub(super) failure: Option<&'a ReadFailure>,
    /// Of a cache or a database.
    pub(super) job_queues: Option<&'a JobQueuesReading>,
    has_recent_answer: bool,
    /// Of a topic.
    partitions: Option<u32>,
}

impl<'a> Polled<'a> {
    /// `None` before the first poll.
    pub(super) fn of(pool: &ValidatedPool, observed: &'a Observed, now: Timestamp) -> Option<Self> {
        let (snapshots, queue) = (&observed.snapshots, &pool.queue);
        Some(match pool.source.target() {
            UseTarget::Broker(_) => Self::new(snapshots.rabbitmq.as_ref()?, now, |reading| Self {
                window: reading.history.of(queue),
                ..Self::default()
            }),
            UseTarget::Kafka(_) => Self::new(snapshots.kafka.as_ref()?, now, |reading| Self {
                window: reading.history.of(queue),
                partitions: reading
                    .state
                    .topics
                    .get(queue)
                    .map(|topic| topic.partitions),
                ..Self::default()
            }),
            _ => Self::new(snapshots.job_queues.as_ref()?, now, |reading| Self {
                window: reading.window(),
                job_queues: Some(reading),
                ..Self::default()
            }),
        })
    }

    fn new<T>(
        snapshot: &'a Snapshot<T>,
        now: Timestamp,
        of_reading: impl FnOnce(&'a T) -> Self,
    ) -> Self {
        let answer = snapshot.answer.as_ref();
        Self {
            failure: snapshot.failure.as_ref(),
            has_recent_answer: snapshot.recent(now).is_some(),
            ..answer.map_or_default(|answer| of_reading(&answer.value))
        }
    }
}

/// The condition `Ready` of the tier.
fn readiness<'a>(pool: &ValidatedPool, observed: &'a Observed) -> Option<&'a Condition> {
    let (name, wanted) = (&pool.tier.name, ConditionType::Ready);
    match pool.tier.kind {
        Kind::CacheTier => observed.cache(name)?.status.as_ref()?.condition(wanted),
        Kind::DatabaseTier => observed.database(name)?.status.as_ref()?.condition(wanted),
        _ => observed.broker(name)?.status.as_ref()?.condition(wanted),
    }
}

/// Whether the tier starts or declares its queues, or has done so until a moment ago.
pub(super) fn is_starting(pool: &ValidatedPool, observed: &Observed, now: Timestamp) -> bool {
    readiness(pool, observed).is_some_and(|ready| match Reason::parse(&ready.reason) {
        Some(Reason::Available) => {
            now.duration_since(ready.last_transition_time.0) < RECONNECT_WITHIN
        }
        reason => matches!(
            reason,
            Some(Reason::Starting | Reason::Progressing | Reason::Forming | Reason::Restoring)
        ),
    })
}

/// The declared size at this time, within the limits of the queue.
pub(super) fn size(
    pool: &ValidatedPool,
    observed: &Observed,
    polled: Option<Polled<'_>>,
    now: Timestamp,
) -> Size {
    let topics = observed
        .broker(&pool.tier.name)
        .map(|broker| broker.spec.topics());
    let topic = topics
        .into_iter()
        .flatten()
        .find(|topic| topic.name == pool.queue);
    let declared = topic.and_then(|topic| u32::try_from(topic.partitions()).ok());
    // A further worker would get no partition. The topic may have more than are declared, so a restarted
    // operator keeps its last limit until it has polled.
    let partitions = polled.and_then(|polled| polled.partitions);
    let partitions = partitions.or(declared.max(pool.recorded_max));
    let most = partitions
        .filter(|_| pool.group.is_some())
        .unwrap_or(u32::MAX);
    // Until its first poll, a restarted operator keeps the one worker of a source that could not be read.
    let least = u32::from(polled.map_or(pool.keeps_a_worker, |polled| {
        needs_one_worker(pool, polled, observed, now)
    }));
    match &pool.size {
        Size::Fixed(replicas) => Size::Fixed(most.min(*replicas)),
        Size::Scaled(policy) => Size::Scaled(ScalingPolicy {
            min: policy.min.max(least).max(pool.minimums.at(now)).min(most),
            max: policy.max.min(most),
            ..policy.clone()
        }),
    }
}

/// Whether one worker runs although no job is known.
///
/// A consumer may have to create its queue or its table, and a broker drops messages until then. And a wrong name
/// or query must not look like an empty queue, whose jobs would wait for ever.
fn needs_one_worker(
    pool: &ValidatedPool,
    polled: Polled<'_>,
    observed: &Observed,
    now: Timestamp,
) -> bool {
    match pool.source.broker() {
        Some(name) => {
            let is_declared = observed
                .broker(name)
                .is_some_and(|broker| broker.spec.retry_of(&pool.queue).is_some());
            polled.has_recent_answer
                && polled.window.is_none()
                && pool.handler().is_none()
                && !is_declared
        }
        // A new worker would crash until the tier is ready.
        None if pool.is_idle
            && readiness(pool, observed).is_none_or(|ready| ready.status != "True") =>
        {
            false
        }
        None if polled.has_recent_answer => polled
            .job_queues
            .is_some_and(|reading| !reading.missing().is_empty()),
        None => {
            matches!(polled.failure, Some(ReadFailure::Failed(_)))
                || !is_starting(pool, observed, now)
        }
    }
}
