//! The queue or the topic of a pool: its declaration, its statistics, and the limits that it puts on the
//! number of workers.

use jiff::Timestamp;
use orlop_contract::kafka::StateRequest;
use orlop_crds::broker_tier::Retry;

use super::{
    Window,
    scaler::ScalingPolicy,
    validate::{Size, ValidatedPool},
};
use crate::{
    Observed, ReadFailure, Sources,
    kinds::broker::{kafka, rabbitmq},
};

/// What the workers need of the declaration of their queue.
#[derive(Clone, Debug, Default)]
pub(super) struct Declaration {
    pub(super) retry: Option<Retry>,
}

/// `None` while the worker runtime cannot be configured, because the broker does not declare the queue.
/// The user's own consumer needs no declaration.
pub(super) fn declaration(pool: &ValidatedPool, observed: &Observed) -> Option<Declaration> {
    let broker = observed.broker(&pool.broker)?;
    let retry = match pool.handler() {
        Some(_) => broker.spec.retry_of(&pool.queue)?.clone(),
        None => None,
    };
    Some(Declaration { retry })
}

/// The broker to poll.
pub(super) fn sources(pool: &ValidatedPool, observed: &Observed) -> Sources {
    let (namespace, domain) = (&pool.identity.namespace, &pool.cluster_domain);
    if pool.group.is_none() {
        let broker = observed.broker(&pool.broker);
        return Sources {
            rabbitmq: broker.and_then(|broker| rabbitmq::source_of(broker, domain, observed)),
            ..Sources::default()
        };
    }
    let request = StateRequest {
        topics: vec![pool.queue.clone()],
        group: pool.group.clone(),
    };
    Sources {
        kafka: kafka::source_of(&pool.broker, (namespace, domain), request, observed),
        ..Sources::default()
    }
}

/// What the last poll of the broker says about the queue.
#[derive(Clone, Copy, Debug)]
pub(super) struct Polled<'a> {
    /// `None` if the queue does not exist, or if the broker has never answered.
    pub(super) window: Option<&'a Window>,
    pub(super) failure: Option<&'a ReadFailure>,
    has_recent_answer: bool,
    /// Of a topic.
    partitions: Option<u32>,
}

impl<'a> Polled<'a> {
    /// `None` before the first poll.
    pub(super) fn of(pool: &ValidatedPool, observed: &'a Observed, now: Timestamp) -> Option<Self> {
        if pool.group.is_none() {
            let snapshot = observed.snapshots.rabbitmq.as_ref()?;
            let reading = snapshot.answer.as_ref().map(|answer| &answer.value);
            return Some(Self {
                window: reading.and_then(|it| it.history.of(&pool.queue)),
                failure: snapshot.failure.as_ref(),
                has_recent_answer: snapshot.recent(now).is_some(),
                partitions: None,
            });
        }
        let snapshot = observed.snapshots.kafka.as_ref()?;
        let reading = snapshot.answer.as_ref().map(|answer| &answer.value);
        Some(Self {
            window: reading.and_then(|it| it.history.of(&pool.queue)),
            failure: snapshot.failure.as_ref(),
            has_recent_answer: snapshot.recent(now).is_some(),
            partitions: reading.and_then(|it| Some(it.state.topics.get(&pool.queue)?.partitions)),
        })
    }
}

/// The declared size within the limits of the queue.
pub(super) fn size(pool: &ValidatedPool, observed: &Observed, polled: Option<Polled<'_>>) -> Size {
    let topics = observed.broker(&pool.broker).map(|it| it.spec.topics());
    let topic = topics
        .into_iter()
        .flatten()
        .find(|it| it.name == pool.queue);
    let declared = topic.and_then(|it| u32::try_from(it.partitions()).ok());
    // A further worker would get no partition. The topic may have more than are declared, so a restarted
    // operator keeps its last limit until it has polled.
    let partitions = polled.and_then(|it| it.partitions);
    let partitions = partitions.or(declared.max(pool.recorded_max));
    let most = partitions
        .filter(|_| pool.group.is_some())
        .unwrap_or(u32::MAX);
    // One consumer must run to declare its queue. Messages for it would be dropped until then.
    let is_missing = polled.is_some_and(|it| it.has_recent_answer && it.window.is_none());
    let is_declared = observed
        .broker(&pool.broker)
        .is_some_and(|it| it.spec.retry_of(&pool.queue).is_some());
    let least = u32::from(is_missing && pool.handler().is_none() && !is_declared);
    match &pool.size {
        Size::Fixed(replicas) => Size::Fixed(most.min(*replicas)),
        Size::Scaled(policy) => Size::Scaled(ScalingPolicy {
            min: policy.min.max(least).min(most),
            max: policy.max.min(most),
            ..policy.clone()
        }),
    }
}
