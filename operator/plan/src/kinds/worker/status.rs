//! Status of a worker pool: its state, its root cause and its size.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{apps::v1::Deployment, core::v1::Pod};
use orlop_contract::worker::{BrokerError, BrokerErrorKind};
use orlop_crds::{
    AppService, BindingReference, BrokerTier, CommonStatus as _, ConditionType, Fix, Reason,
    RootCause, WorkerPoolStatus,
    release::{HandoverMode, ReleasePhase, ReleaseRecord},
    worker_pool::{EffectivePool, ScalingDecision},
};

use super::{
    Declared, build,
    scaler::{ScalerOutput, StatisticsState},
    source::Polled,
    validate::{Size, ValidatedPool},
};
use crate::{
    ConditionUpdate, Kind, Notice, NoticeLevel, ObjectName, Observed, ReadFailure, Readiness,
    diagnosis::{self, Cause},
    engine::present_reason,
    kube::labels,
    program::{bindings, revision::Revision},
    release::{ReleasePolicy, Traffic, messages, pods_of},
};

/// State of a worker pool in one pass.
pub(super) struct View<'a> {
    pub(super) pool: &'a ValidatedPool,
    pub(super) declared: &'a Declared,
    pub(super) record: &'a ReleaseRecord,
    pub(super) policy: &'a ReleasePolicy,
    pub(super) decision: &'a ScalerOutput,
    pub(super) size: &'a Size,
    pub(super) polled: Option<Polled<'a>>,
    pub(super) observed: &'a Observed,
    pub(super) now: Timestamp,
}

/// Numbers of one revision's Deployment.
#[derive(Clone, Copy, Default)]
struct Counts {
    replicas: i32,
    ready: i32,
    /// Whether the numbers describe the desired size.
    settled: bool,
}

/// Reasons that come from data services and workers. A restarted operator does not know them before
/// it has polled.
const POLLED_REASONS: [Reason; 6] = [
    Reason::CredentialsRefused,
    Reason::Unreachable,
    Reason::QueueMissing,
    Reason::HandlerFailing,
    Reason::StatisticsMissing,
    Reason::DependencyNotReady,
];

/// Time after the start of a broker in which workers may still report an error from before it.
const RECONNECT_WITHIN: SignedDuration = SignedDuration::from_secs(15);

impl View<'_> {
    pub(super) fn status(&self) -> WorkerPoolStatus {
        let pool = self.pool;
        let counts = self.counts(self.active());
        let desired = self.decision.record.desired;
        let (min, max) = self.size.bounds();
        let number = |count: u32| i32::try_from(count).unwrap_or(i32::MAX);
        let selector = |active: Revision| labels::selector_text(&build::selector(pool, &active));
        WorkerPoolStatus {
            record: messages::with_messages(self.record.clone(), self.policy),
            scaling: Some(self.decision.record.clone()),
            replicas: Some(counts.replicas),
            ready_replicas: Some(counts.ready),
            selector: self.active().map(selector),
            summary: Some(format!("{}/{desired}", counts.ready)),
            effective: Some(EffectivePool {
                image: pool.image.clone(),
                concurrency: pool.concurrency.into(),
                prefetch: pool
                    .handler()
                    .filter(|_| pool.group.is_none())
                    .map(|_| pool.prefetch.into()),
                min: number(min),
                max: number(max),
                timeout: pool.handler().map(|handler| handler.timeout),
                drain: pool.drain,
                exclusive_volume: self.declared.exclusive.volume().map(str::to_owned),
            }),
            ..WorkerPoolStatus::default()
        }
    }

    /// The most severe cause. `None` after a restart of the operator, until everything was polled.
    pub(super) fn readiness(&self, recorded: Option<&WorkerPoolStatus>) -> Option<Readiness> {
        let readiness = match self.cause() {
            Some(cause) => cause.into(),
            None => self.progress(),
        };
        let snapshots = &self.observed.snapshots;
        let is_scaled = matches!(self.pool.size, Size::Scaled(_));
        let polled_broker = !is_scaled || self.polled.is_some();
        let has_statistics = self.pool.handler().is_some() && !self.observed.pods.is_empty();
        let polled_workers = !has_statistics || snapshots.workers.is_some();
        let is_known =
            (polled_broker && polled_workers) || readiness.reason() < Reason::StatisticsMissing;
        let was_polled = || {
            let reason = present_reason(None, recorded);
            reason.is_some_and(|reason| POLLED_REASONS.contains(&reason))
        };
        (is_known || !was_polled()).then_some(readiness)
    }

    fn cause(&self) -> Option<RootCause> {
        if let Some(missing) = self.missing_dependency() {
            return Some(missing);
        }
        let goal = self.goal();
        let pods: Vec<&Pod> = goal
            .iter()
            .flat_map(|goal| pods_of(self.observed, goal))
            .collect();
        let deployment = goal.as_ref().and_then(|goal| self.deployment(goal));
        let of_pods = diagnosis::diagnose(deployment, &pods, self.observed, self.now);
        let exclusive = &self.declared.exclusive;
        let of_pods = of_pods.map(|it| exclusive.unless_replacing(it, self.observed));
        let missing_quota = messages::missing_quota(self.record, self.observed);
        let missing_value = self.missing_value(deployment);
        let causes = of_pods
            .into_iter()
            .chain(missing_quota)
            .chain(missing_value)
            .chain(exclusive.in_use(self.observed));
        let hold = self.record.hold.as_ref();
        causes
            .map(|cause| self.pool.identity.blamed(cause))
            .chain(self.worker_error())
            .chain(self.missing_statistics())
            .chain(hold.map(|hold| self.root_cause(Reason::ReleaseHeld, messages::held(hold))))
            .min()
    }

    /// A ConfigMap, a Secret or a key that does not exist. Workers that run already do not need it.
    fn missing_value(&self, deployment: Option<&Deployment>) -> Option<Cause> {
        let status = deployment.and_then(|deployment| deployment.status.as_ref());
        let ready = status.and_then(|status| status.ready_replicas);
        let missing = self.declared.configuration.missing.first();
        missing
            .filter(|_| ready.unwrap_or(0) < self.decision.record.desired)
            .cloned()
    }

    /// The revision that takes the jobs.
    fn active(&self) -> Option<Revision> {
        Revision::parse(self.record.active_revision.as_deref()?)
    }

    /// The revision that will take the jobs: the declared one, unless it is held back.
    fn goal(&self) -> Option<Revision> {
        let hold = self.record.hold.as_ref();
        let instead = hold.and_then(|hold| Revision::parse(&hold.instead));
        instead.or_else(|| self.declared.revision.clone())
    }

    fn deployment(&self, revision: &Revision) -> Option<&Deployment> {
        let name = build::revision_name(self.pool, revision);
        self.observed.deployment(&name)
    }

    fn missing_dependency(&self) -> Option<RootCause> {
        let pool = self.pool;
        let exists = |kind, name: &str| {
            self.observed
                .existing
                .contains(&ObjectName::new(kind, name))
        };
        if !exists(Kind::BrokerTier, &pool.broker) {
            let message = format!("BrokerTier '{}' does not exist", pool.broker);
            return Some(self.root_cause(Reason::DependencyMissing, message));
        }
        if self.declared.queue.is_none() {
            let message = format!(
                "{} is not declared on BrokerTier '{}'",
                self.queue(),
                pool.broker
            );
            return Some(self.root_cause(Reason::QueueMissing, message));
        }
        let mut names = pool.targets().into_iter().map(bindings::object_name);
        if let Some(ObjectName { kind, name }) = names.find(|it| !exists(it.kind, &it.name)) {
            let role = pool
                .handler()
                .map_or("the workers use", |_| "handles the jobs");
            let message = format!("{} '{name}', which {role}, does not exist", kind.as_str());
            return Some(self.root_cause(Reason::DependencyMissing, message));
        }
        let binding = BindingReference::of(&pool.broker).name;
        let mut secrets = self.observed.secrets.iter();
        let is_bound = secrets.any(|secret| secret.metadata.name.as_ref() == Some(&binding));
        (!is_bound).then(|| {
            let message = format!("Secret '{binding}' does not exist yet");
            self.root_cause(Reason::BindingMissing, message)
        })
    }

    /// The most severe error that the workers report.
    fn worker_error(&self) -> Option<RootCause> {
        let snapshot = self.observed.snapshots.workers.as_ref()?;
        let reading = &snapshot.answer.as_ref()?.value;
        let causes = reading.workers.values().flat_map(|worker| {
            let broker = worker.broker_error.as_ref();
            let handler = worker.handler_failure.as_ref();
            let broker = broker.map(|error| self.broker_error(error));
            let handler = handler.zip(self.pool.handler());
            let handler = handler.map(|(failure, it)| self.handler_failure(&it.service, failure));
            broker.into_iter().chain(handler)
        });
        causes.min()
    }

    fn handler_failure(&self, service: &str, failure: &str) -> RootCause {
        if self.is_switched_off(service) {
            let message = "it handles jobs, but has no replicas".to_owned();
            let cause = Cause::new(Reason::HandlerFailing, message);
            let service = ObjectName::new(Kind::AppService, service);
            return cause.at(&self.pool.identity.component, &service).with_fix(
                Fix::change("spec.replicas", "set its `replicas` to at least 1")
                    .in_object(&service),
            );
        }
        let message = format!("AppService '{service}' fails to handle jobs: {failure}");
        self.root_cause(Reason::HandlerFailing, message)
    }

    /// The queue or the topic, for a message.
    fn queue(&self) -> String {
        let kind = self.pool.group.as_ref().map_or("queue", |_| "topic");
        format!("{kind} '{}'", self.pool.queue)
    }

    /// Whether the service is declared with `replicas: 0`.
    fn is_switched_off(&self, service: &str) -> bool {
        let name = Some(service);
        let mut services = self.observed.references::<AppService>();
        let service = services.find(|service| service.metadata.name.as_deref() == name);
        service.is_some_and(|service| service.spec.template.fixed_replicas() == Some(0))
    }

    /// A worker reads the binding only at its start, so it may have an older password than the Secret.
    fn refused_credentials(&self, message: &str) -> RootCause {
        let (broker, pods) = (&self.pool.broker, self.pool.identity.selector());
        let binding = BindingReference::of(broker).name;
        let detail =
            format!("broker '{broker}' refuses the credentials in Secret '{binding}': {message}");
        let command = format!(
            "kubectl delete pod -l {} --wait=false",
            labels::selector_text(&pods)
        );
        let sentence = format!(
            "if they have changed, restart the workers by `{command}`; otherwise correct them or their rights"
        );
        self.root_cause(Reason::CredentialsRefused, detail)
            .with_fix(Fix::run([command], sentence))
    }

    fn broker_error(&self, BrokerError { kind, message }: &BrokerError) -> RootCause {
        let broker = &self.pool.broker;
        let (reason, message) = match kind {
            // A broker that starts refuses connections, and then has no queues.
            _ if self.is_broker_starting() => return self.waits_for_broker(),
            BrokerErrorKind::AccessRefused => return self.refused_credentials(message),
            BrokerErrorKind::QueueMissing => (
                Reason::QueueMissing,
                format!("a queue does not exist on broker '{broker}': {message}"),
            ),
            BrokerErrorKind::Unreachable => (
                Reason::Unreachable,
                format!("broker '{broker}' does not answer: {message}"),
            ),
            BrokerErrorKind::PublishRefused | BrokerErrorKind::Other => (
                Reason::DependencyNotReady,
                format!("broker '{broker}': {message}"),
            ),
        };
        self.root_cause(reason, message)
    }

    fn waits_for_broker(&self) -> RootCause {
        let message = format!(
            "workers wait for the start of broker '{}'",
            self.pool.broker
        );
        self.root_cause(Reason::DependencyNotReady, message)
    }

    /// Whether the broker starts or declares its queues, or has done so until a moment ago.
    fn is_broker_starting(&self) -> bool {
        let statuses = self
            .observed
            .references::<BrokerTier>()
            .flat_map(|it| &it.status);
        let mut conditions = statuses.filter_map(|it| it.condition(ConditionType::Ready));
        conditions.any(|ready| match Reason::parse(&ready.reason) {
            Some(Reason::Available) => {
                self.now.duration_since(ready.last_transition_time.0) < RECONNECT_WITHIN
            }
            reason => matches!(reason, Some(Reason::Starting | Reason::Progressing)),
        })
    }

    /// Why the number of workers cannot follow the queue.
    fn missing_statistics(&self) -> Option<RootCause> {
        if matches!(self.pool.size, Size::Fixed(_)) {
            return None;
        }
        let failure = self.polled?.failure.map(ReadFailure::to_string);
        let (broker, queue) = (&self.pool.broker, &self.pool.queue);
        let why = match self.decision.statistics {
            StatisticsState::Current | StatisticsState::Contradictory => return None,
            StatisticsState::NotRead if failure.is_none() => {
                let message = format!("{} does not exist on broker '{broker}' yet", self.queue());
                return Some(self.root_cause(Reason::DependencyNotReady, message));
            }
            StatisticsState::Missing => {
                format!("it does not report how many messages are in '{queue}'")
            }
            StatisticsState::NotRead | StatisticsState::Stale => {
                failure.unwrap_or_else(|| "its last answer is too old".to_owned())
            }
        };
        if self.is_broker_starting() {
            return Some(self.waits_for_broker());
        }
        let message = format!("broker '{broker}' gives no statistics: {why}");
        Some(self.root_cause(Reason::StatisticsMissing, message))
    }

    fn progress(&self) -> Readiness {
        let desired = self.decision.record.desired;
        let phase = self.record.release.as_ref().map(|release| release.phase);
        if phase == Some(ReleasePhase::Gated) {
            let message = "a new revision waits to be promoted";
            return self.root_cause(Reason::AwaitingPromotion, message).into();
        }
        let counts = self.counts(self.goal());
        let message = if desired == 0 {
            "no worker is needed".to_owned()
        } else {
            format!("{} of {desired} workers are ready", counts.ready)
        };
        if self.is_released() && counts.settled && counts.ready >= desired {
            return Readiness::available(message);
        }
        let reason = if counts.settled {
            Reason::Starting
        } else {
            Reason::Progressing
        };
        messages::unless_paused(self.root_cause(reason, message), self.record).into()
    }

    /// Whether no other revision takes jobs.
    fn is_released(&self) -> bool {
        let active = self.active();
        let phase = self.record.release.as_ref().map(|release| release.phase);
        active.is_some()
            && active == self.goal()
            && phase.is_none_or(|phase| phase == ReleasePhase::Draining)
    }

    /// The condition `Released`.
    pub(super) fn released(&self, readiness: &Readiness) -> ConditionUpdate {
        let is_released = self.is_released() && self.record.hold.is_none();
        let (reason, message) = match (&self.record.hold, self.goal()) {
            (Some(hold), _) => (
                Reason::ReleaseHeld,
                format!("revision {} is held back", hold.revision),
            ),
            (None, Some(revision)) if is_released => (
                Reason::Available,
                format!("revision {revision} takes the jobs"),
            ),
            (None, Some(revision)) => (
                Reason::Progressing,
                format!("workers of revision {revision} are starting"),
            ),
            (None, None) => (
                readiness.reason(),
                "the declared revision is not known yet".to_owned(),
            ),
        };
        ConditionUpdate {
            kind: ConditionType::Released,
            status: is_released,
            reason,
            message,
        }
    }

    fn counts(&self, revision: Option<Revision>) -> Counts {
        let deployment = revision.and_then(|revision| self.deployment(&revision));
        let Some(deployment) = deployment else {
            return Counts::default();
        };
        let replicas = deployment.spec.as_ref().and_then(|spec| spec.replicas);
        let status = deployment.status.clone().unwrap_or_default();
        let desired = self.decision.record.desired;
        Counts {
            replicas: status.replicas.unwrap_or(0),
            // After a reduction the status still counts the pods that are about to stop.
            ready: status.ready_replicas.unwrap_or(0).min(desired),
            settled: replicas == Some(desired)
                && status.observed_generation >= deployment.metadata.generation,
        }
    }

    fn root_cause(&self, reason: Reason, detail: impl Into<String>) -> RootCause {
        self.pool.identity.cause(reason, detail)
    }
}

/// Events for a new size and for the steps of a release.
pub(super) fn notices(
    recorded: Option<&WorkerPoolStatus>,
    planned: &WorkerPoolStatus,
) -> Vec<Notice> {
    let decided = recorded.and_then(|status| status.scaling.as_ref());
    let scaled = decided.zip(planned.scaling.as_ref());
    let scaled = scaled
        .filter(|(before, after)| before.desired != after.desired)
        .map(|(before, after)| Notice {
            level: NoticeLevel::Normal,
            reason: Reason::Progressing,
            action: "Scale",
            message: format!(
                "from {} to {} workers{}",
                before.desired,
                after.desired,
                numbers(after)
            ),
        });
    let traffic = Traffic::Jobs(HandoverMode::Handover);
    let before = recorded.map(|status| &status.record);
    let released = messages::release_step(before, &planned.record, traffic);
    scaled.into_iter().chain(released).collect()
}

/// The measurements behind a decision.
fn numbers(decision: &ScalingDecision) -> String {
    let numbers = (
        decision.arrivals_per_second.as_ref(),
        decision.backlog,
        decision.service_time,
    );
    let (Some(arrivals), Some(backlog), Some(service_time)) = numbers else {
        return String::new();
    };
    format!(": {arrivals} jobs arrive per second, {backlog} wait, each takes {service_time}")
}
