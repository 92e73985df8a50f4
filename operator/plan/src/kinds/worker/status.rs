//! Status of a worker pool: its state, its root cause and its size.

use jiff::Timestamp;
use k8s_openapi::api::{apps::v1::Deployment, core::v1::Pod};
use orlop_crds::{
    ConditionType, Reason, RootCause, WorkerPoolStatus,
    release::{HandoverMode, ReleasePhase, ReleaseRecord},
    worker_pool::{EffectivePool, ScalingDecision},
};

use super::{
    Declared, build, job_queues,
    scaler::ScalerOutput,
    source::Polled,
    validate::{Size, ValidatedPool},
};
use crate::{
    ConditionUpdate, Notice, NoticeLevel, Observed, Readiness,
    diagnosis::{self, Cause},
    engine::present_reason,
    kube::labels,
    program::{
        revision::{Revision, pods_of},
        volumes::shared,
    },
    release::{ReleasePolicy, Traffic, messages},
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

impl View<'_> {
    pub(super) fn status(&self, recorded: Option<&WorkerPoolStatus>) -> WorkerPoolStatus {
        let pool = self.pool;
        let counts = self.counts(self.active());
        let desired = self.decision.record.desired;
        let (min, max) = self.size.bounds();
        let number = |count: u32| i32::try_from(count).unwrap_or(i32::MAX);
        let selector = |active: Revision| labels::selector_text(&build::selector(pool, &active));
        WorkerPoolStatus {
            record: messages::with_messages(self.record.clone(), self.policy),
            shared_claims: shared::mounted(self.observed),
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
            warning: self.warning(recorded),
            ..WorkerPoolStatus::default()
        }
    }

    /// A restarted operator keeps the recorded warning until it has polled.
    fn warning(&self, recorded: Option<&WorkerPoolStatus>) -> Option<String> {
        match self.polled {
            Some(polled) => job_queues::warning(self.pool, polled.job_queues?, self.now),
            None => recorded?.warning.clone(),
        }
    }

    /// The most severe cause. `None` after a restart of the operator, until everything was polled.
    pub(super) fn readiness(&self, recorded: Option<&WorkerPoolStatus>) -> Option<Readiness> {
        let readiness = match self.cause() {
            Some(cause) => cause.into(),
            None => self.progress(recorded),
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

    fn progress(&self, recorded: Option<&WorkerPoolStatus>) -> Readiness {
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
            let remark = self
                .warning(recorded)
                .map(|warning| format!(", but {warning}"));
            return Readiness::available(message + &remark.unwrap_or_default());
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

    pub(super) fn root_cause(&self, reason: Reason, detail: impl Into<String>) -> RootCause {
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
