//! Status of a service: its state, its root cause and its release.

mod scaling;

use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use orlop_crds::{
    AppService, AppServiceStatus, ConditionType, Duration, Fix, Reason, RootCause,
    app_service::EffectiveService,
    pod::CpuScale,
    release::{ReleasePhase, ReleaseRecord},
};

use super::{
    build, checks, job_checks, migration, single_instance,
    validate::{ValidatedService, Workload},
};
use crate::{
    ConditionUpdate, Kind, Notice, NoticeLevel, ObjectName, Observed, Readiness, Reconcile as _,
    diagnosis::{self, Cause},
    kube::labels,
    program::{
        job,
        revision::{Revision, pods_of},
        volumes::shared,
    },
    release::{Decision, Start, Traffic, messages, ready_replicas},
};

/// State of a service in one pass.
pub(super) struct View<'a> {
    service: &'a ValidatedService,
    decision: &'a Decision,
    observed: &'a Observed,
    now: Timestamp,
    /// The revision that will be served: the declared one, unless it is held back.
    goal: Revision,
    /// `None` if the goal has no Deployment.
    goal_size: Option<Size>,
    /// Size of the revision that the Service selects.
    active_size: Size,
    /// Ready replicas with which the service is ready. Further replicas of an autoscaler may still
    /// be starting.
    replicas_min: i32,
    /// Whether requests reach the goal.
    served: bool,
    /// Whether the Service selects the active revision, and that has a ready replica.
    active_answers: bool,
    /// Why a quota prevents further pods.
    missing_quota: Option<Cause>,
}

/// Size of one revision's Deployment.
#[derive(Clone, Copy, Default)]
struct Size {
    replicas: i32,
    ready: i32,
}

impl<'a> View<'a> {
    pub(super) fn new(
        service: &'a ValidatedService,
        decision: &'a Decision,
        observed: &'a Observed,
        now: Timestamp,
    ) -> Self {
        let size = |revision: &Revision| {
            let name = build::revision_name(&service.name, revision);
            let deployment = observed.deployment(&name)?;
            let status = deployment.status.as_ref();
            Some(Size {
                replicas: status.and_then(|status| status.replicas).unwrap_or(0),
                ready: ready_replicas(deployment),
            })
        };
        let scale = service.spec.template.scale.as_ref();
        let hold = decision.record.hold.as_ref();
        let instead = hold.and_then(|hold| Revision::parse(&hold.instead));
        let goal = instead.unwrap_or_else(|| service.revision.clone());
        let phase = decision.record.release.as_ref().map(|it| it.phase);
        let is_selected = build::selected(service, observed).as_ref() == Some(&decision.select);
        let active_size = size(&decision.select).unwrap_or_default();
        Self {
            goal_size: size(&goal),
            active_size,
            active_answers: is_selected && active_size.ready > 0,
            replicas_min: scale.map_or(decision.needed, CpuScale::min),
            served: is_selected
                && decision.select == goal
                && phase != Some(ReleasePhase::Migrating),
            missing_quota: messages::missing_quota(&decision.record, observed),
            goal,
            service,
            decision,
            observed,
            now,
        }
    }

    pub(super) fn status(&self) -> AppServiceStatus {
        let service = self.service;
        let selector = build::selector(&service.name, &self.decision.select);
        let Size { replicas, ready } = self.active_size;
        AppServiceStatus {
            record: self.record(),
            shared_claims: shared::mounted(self.observed),
            replicas: Some(replicas),
            ready_replicas: Some(ready),
            selector: Some(labels::selector_text(&selector)),
            summary: Some(format!("{ready}/{}", self.decision.needed)),
            endpoint: service.spec.has_port().then(|| service.url(&service.name)),
            effective: Some(EffectiveService {
                replicas: service.spec.template.fixed_replicas(),
                scale: service.spec.template.scale.as_ref().map(with_defaults),
                drain: if service.spec.has_port() {
                    service.release.strategy.drain()
                } else {
                    Duration::from_secs(0)
                },
                exclusive_volume: service.exclusive.volume().map(str::to_owned),
            }),
            ..AppServiceStatus::default()
        }
    }

    /// The release record with its texts, and with the reason why a migration or a check waits.
    fn record(&self) -> ReleaseRecord {
        let service = self.service;
        let mut record = messages::with_messages(self.decision.record.clone(), &service.policy);
        let request = self.decision.migrate.as_ref();
        let reason =
            request.and_then(|request| migration::waits_for(service, request, self.observed));
        let unreachable = checks::unreachable_check(service, self.observed);
        let reason = reason.or(unreachable.map(|cause| format!("a connection: {cause}")));
        if let (Some(release), Some(reason)) = (&mut record.release, reason) {
            release.waits_for = Some(reason);
        }
        record
    }

    /// `awaited`: what the first revision waits for.
    pub(super) fn readiness(&self, awaited: Option<&str>) -> Readiness {
        if let Some(missing) = self.missing_dependency() {
            return missing.into();
        }
        if let Some(awaited) = awaited {
            let detail = format!("its first pods wait for {awaited}");
            return self.own_cause(Reason::DependencyNotReady, detail).into();
        }
        let hold = self.decision.record.hold.as_ref();
        let release_held =
            hold.map(|hold| self.own_cause(Reason::ReleaseHeld, messages::held(hold)));
        if self.served && self.has_enough_replicas() {
            let available = || Readiness::available(self.replica_count());
            return release_held.map_or_else(available, Readiness::from);
        }
        let cause = messages::unless_paused(self.cause(), &self.decision.record);
        if let Some(worse) = release_held.filter(|held| *held < cause) {
            return worse.into();
        }
        let active = &self.decision.select;
        if !self.served && *active != self.goal && self.active_answers {
            let remark = format!("; revision {active} is still served");
            return Readiness::from(cause).with_remark(&remark);
        }
        cause.into()
    }

    fn missing_dependency(&self) -> Option<RootCause> {
        let references = AppService::references(self.service);
        let missing = references
            .iter()
            .find(|name| !self.observed.existing.contains(name))?;
        let detail = format!(
            "{} '{}', which it uses, does not exist",
            missing.kind, missing.name
        );
        Some(self.own_cause(Reason::DependencyMissing, detail))
    }

    fn has_enough_replicas(&self) -> bool {
        self.goal_size
            .is_some_and(|size| size.ready >= self.replicas_min)
    }

    fn replica_count(&self) -> String {
        let ready = self.goal_size.unwrap_or_default().ready;
        format!("{ready} of {} replicas are ready", self.decision.needed)
    }

    /// Why the goal is not served yet.
    fn cause(&self) -> RootCause {
        let (service, observed) = (self.service, self.observed);
        let name = build::revision_name(&service.name, &self.goal);
        let deployment = ObjectName::new(Kind::Deployment, &name);
        let is_migrating =
            self.phase() == Some(ReleasePhase::Migrating) && self.missing_quota.is_none();
        let (object, cause) = if is_migrating {
            migration::cause(service, self.decision.migrate.as_ref(), observed, self.now)
        } else {
            let pods: Vec<&Pod> = pods_of(observed, &self.goal).collect();
            let of_pods =
                diagnosis::diagnose(observed.deployment(&name), &pods, observed, self.now);
            let of_pods = of_pods.map(|it| service.exclusive.unless_replacing(it, observed));
            let of_pods = of_pods.map(|cause| with_fix_of_api(cause, &service.workload));
            let of_pods = single_instance::wait(service, observed, self.now).or(of_pods);
            let unreachable = checks::unreachable_check(service, observed)
                .map(|message| Cause::new(Reason::Unreachable, message));
            let in_use = service.exclusive.in_use(observed);
            let causes = [of_pods, self.missing_quota.clone(), unreachable, in_use];
            let worst = causes.into_iter().flatten().min();
            let worst = worst.map(|cause| (deployment.clone(), cause));
            worst
                .or_else(|| job_checks::blocking_cause(service, observed, self.now))
                .unwrap_or_else(|| (deployment.clone(), self.progress()))
        };
        match self.missing_configuration() {
            Some(missing) if missing < cause => missing.at(&service.component, &deployment),
            _ => cause.at(&service.component, &object),
        }
    }

    /// A ConfigMap, a Secret or a key that the goal reads and that does not exist.
    fn missing_configuration(&self) -> Option<Cause> {
        let missing = self.service.configuration.missing.first();
        missing
            .filter(|_| self.goal == self.service.revision)
            .cloned()
    }

    fn progress(&self) -> Cause {
        let (reason, message) = if self.phase() == Some(ReleasePhase::Gated) {
            let message = match self.service.policy.start {
                Start::BeforeGate => "it is ready and waits to be promoted",
                Start::AfterGate => "it waits to be promoted, and starts then",
            };
            (Reason::AwaitingPromotion, message.to_owned())
        } else if self.phase() == Some(ReleasePhase::Checking) {
            return self.checks();
        } else if self.has_enough_replicas() {
            let message = if self.service.spec.has_port() {
                "its replicas are ready, and requests will reach them soon"
            } else {
                "its replicas are ready, and its revision will be the active one soon"
            };
            (Reason::Progressing, message.to_owned())
        } else {
            (Reason::Starting, self.replica_count())
        };
        Cause::new(reason, message)
    }

    /// Why the checks before the switch have not passed yet.
    fn checks(&self) -> Cause {
        let observed = self.observed;
        let jobs = observed
            .jobs()
            .filter(|it| job::result(it, observed).is_none());
        let failure = jobs.filter_map(|it| job::last_failure(it, observed)).min();
        failure.map_or_else(
            || {
                Cause::new(
                    Reason::Progressing,
                    "its checks have not passed yet".to_owned(),
                )
            },
            |why| Cause::retried(Reason::Progressing, &format!("the Job of a check {why}")),
        )
    }

    /// Conditions that only services have, and `Reconciling` while an old revision drains.
    pub(super) fn conditions(&self, readiness: &Readiness) -> Vec<ConditionUpdate> {
        let drains = [ReleasePhase::Verifying, ReleasePhase::Draining];
        let is_draining = self.phase().is_some_and(|phase| drains.contains(&phase))
            && readiness.reason() == Reason::Available;
        let draining = is_draining.then(|| ConditionUpdate {
            kind: ConditionType::Reconciling,
            status: true,
            reason: Reason::Draining,
            message: "the previous revision finishes its open requests".to_owned(),
        });
        let released = self.released(readiness);
        draining
            .into_iter()
            .chain([released])
            .chain(self.scaling())
            .collect()
    }

    fn released(&self, readiness: &Readiness) -> ConditionUpdate {
        let (active, declared) = (&self.decision.select, &self.service.revision);
        let hold = self.decision.record.hold.as_ref();
        let state = if self.active_answers {
            "is served"
        } else {
            "is active, but gets no requests"
        };
        let (reason, message) = if let Some(hold) = hold {
            let message = format!("revision {} is held back", hold.revision);
            (Reason::ReleaseHeld, message)
        } else if self.served {
            (Reason::Available, format!("revision {active} {state}"))
        } else if active == declared {
            let message = format!("revision {active} is not served yet");
            (Reason::Progressing, message)
        } else {
            let message = format!("revision {active} {state}, {declared} is declared");
            (readiness.reason(), message)
        };
        ConditionUpdate {
            kind: ConditionType::Released,
            status: self.served && hold.is_none(),
            reason,
            message: match messages::unverified(&self.decision.record) {
                Some(warning) => format!("{message}; {warning}"),
                None => message,
            },
        }
    }

    fn phase(&self) -> Option<ReleasePhase> {
        let release = self.decision.record.release.as_ref();
        release.map(|release| release.phase)
    }

    /// A root cause with the service itself as the failing object.
    fn own_cause(&self, reason: Reason, message: String) -> RootCause {
        let object = ObjectName::new(Kind::AppService, &self.service.name);
        Cause::new(reason, message).at(&self.service.component, &object)
    }
}

fn with_defaults(scale: &CpuScale) -> CpuScale {
    CpuScale {
        min: Some(scale.min()),
        max: scale.max,
        cpu_percent: Some(scale.cpu_percent()),
    }
}

pub(super) fn notices(
    recorded: Option<&AppServiceStatus>,
    planned: &AppServiceStatus,
) -> Vec<Notice> {
    let before = recorded.map(|status| &status.record);
    let warning = messages::unverified(&planned.record);
    let warning = warning.filter(|it| before.and_then(messages::unverified).as_ref() != Some(it));
    let warning = warning.map(|message| Notice {
        level: NoticeLevel::Warning,
        reason: Reason::Unreachable,
        action: "Release",
        message,
    });
    let step = messages::release_step(before, &planned.record, Traffic::Requests);
    step.into_iter().chain(warning).collect()
}

/// An API has no program and no probes that its user could correct. It is not ready while it changes its tables.
fn with_fix_of_api(cause: Cause, workload: &Workload) -> Cause {
    if cause.reason != Reason::ProbeFailing || !matches!(workload, Workload::Api(_)) {
        return cause;
    }
    cause.with_fix(Fix::outside(
        "read its log with `orlop logs`: it may be building an index, or waiting for its database or for the end of a \
         dump or another long transaction",
    ))
}
