//! The report of a kind, and the parts of status and plan that the engine adds.

use jiff::{SignedDuration, Timestamp};
use kube::Resource;
use orlop_crds::{CommonStatus, ConditionType, Duration, Fix, Reason, Remedy, RootCause};

use super::{ConditionUpdate, Failure, Notice, Plan, Reconcile, Writes, condition, fence, remedy};
use crate::{Action, kube::metadata};

/// Decisions of a kind in one pass. The engine adds the shared part of the status and makes a
/// [`Plan`].
#[derive(Debug)]
pub struct Report<S> {
    /// The kind's own fields and `summary`. The engine fills the other shared fields.
    pub status: S,
    /// `None` if nothing new is known. The recorded conditions and cause stay then.
    pub readiness: Option<Readiness>,
    /// Conditions beside `Ready`, `Reconciling` and `Stalled`. One of these three replaces the
    /// condition of the engine.
    pub conditions: Vec<ConditionUpdate>,
    pub writes: Writes,
    pub actions: Vec<Action>,
    /// Events beside those for a change of the conditions.
    pub notices: Vec<Notice>,
    pub wake_at: Option<Timestamp>,
    /// Time for which the object may be not ready because of a failure that
    /// [may recover](Reason::may_recover). After it, the object is `Stalled`.
    pub deadline: SignedDuration,
}

pub(crate) const DEADLINE: SignedDuration =
    SignedDuration::from_millis(Remedy::USUAL_WAIT.as_millis().cast_signed());

impl<S> Report<S> {
    pub fn new(status: S, readiness: impl Into<Option<Readiness>>, writes: Writes) -> Self {
        Self {
            status,
            readiness: readiness.into(),
            conditions: Vec::new(),
            writes,
            actions: Vec::new(),
            notices: Vec::new(),
            wake_at: None,
            deadline: DEADLINE,
        }
    }
}

/// Whether an object is ready, and otherwise why not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Readiness {
    reason: Reason,
    message: String,
    cause: Option<RootCause>,
}

impl Readiness {
    pub fn available(message: impl Into<String>) -> Self {
        Self {
            reason: Reason::Available,
            message: message.into(),
            cause: None,
        }
    }

    /// Takes over the state that another object reports.
    pub(crate) const fn reported(
        reason: Reason,
        message: String,
        cause: Option<RootCause>,
    ) -> Self {
        Self {
            reason,
            message,
            cause,
        }
    }

    /// Adds a remark to the sentence of the `Ready` condition.
    #[must_use]
    pub fn with_remark(mut self, remark: &str) -> Self {
        self.message.push_str(remark);
        self
    }

    #[must_use]
    pub const fn reason(&self) -> Reason {
        self.reason
    }

    pub(crate) fn into_cause(self) -> Option<RootCause> {
        self.cause
    }
}

impl From<RootCause> for Readiness {
    fn from(cause: RootCause) -> Self {
        Self {
            reason: cause.reason,
            message: cause.to_string(),
            cause: Some(cause),
        }
    }
}

/// Interval of the passes while pods start. Their failed probes are events, which are not watched.
const START_INTERVAL: SignedDuration = SignedDuration::from_secs(3);

/// Time of the next pass while pods start or fail their probes.
pub(crate) fn next_while_starting(reason: Reason, now: Timestamp) -> Option<Timestamp> {
    matches!(reason, Reason::Starting | Reason::ProbeFailing).then(|| soon(now))
}

/// Whether no watch reports the end of this cause: the creation of a ConfigMap or Secret, or the end
/// of another owner's pod.
pub(crate) fn is_unwatched(reason: Reason) -> bool {
    matches!(reason, Reason::ConfigMissing | Reason::VolumeInUse)
}

/// Time of the next pass if its cause is not watched.
pub(crate) fn soon(now: Timestamp) -> Timestamp {
    now.checked_add(START_INTERVAL).unwrap_or(Timestamp::MAX)
}

/// Reason of the `Ready` condition after this pass.
pub(crate) fn present_reason(
    readiness: Option<&Readiness>,
    recorded: Option<&impl CommonStatus>,
) -> Option<Reason> {
    let recorded = || Reason::parse(&recorded?.condition(ConditionType::Ready)?.reason);
    readiness.map(Readiness::reason).or_else(recorded)
}

/// Report on an object whose spec is refused. It keeps everything as it is.
pub(super) fn unchanged<K: Reconcile>(
    object: &K,
    reason: Reason,
    detail: String,
    fix: Fix,
) -> Report<K::Status> {
    let status = object.status().cloned().unwrap_or_default();
    let writes = Writes {
        pruning: status.pruning().to_vec(),
        ..Writes::default()
    };
    let cause = own_cause(object, reason, detail).with_fix(fix);
    Report::new(status, Readiness::from(cause), writes)
}

/// Completes the report of a kind.
pub(super) fn plan<K: Reconcile>(
    object: &K,
    report: Report<K::Status>,
    now: Timestamp,
) -> Plan<K::Status> {
    let Report {
        mut status,
        readiness,
        conditions: further,
        writes,
        actions,
        mut notices,
        mut wake_at,
        deadline,
    } = report;
    let Writes {
        list: mut writes,
        pruning,
        error,
    } = writes;
    let error = error.map(|error| own_cause(object, Reason::InvalidSpec, error.to_string()));
    let recorded = object.status();
    let before = recorded.map_or_default(CommonStatus::conditions);
    let generation = object.meta().generation;
    let (conditions, cause) = match error.map(Readiness::from).or(readiness) {
        Some(readiness) => {
            let stalled_at =
                condition::stalled_at(readiness.reason, before, generation, deadline, now);
            let is_stalled = stalled_at.is_some_and(|at| at <= now);
            let next = stalled_at.filter(|_| !is_stalled);
            wake_at = wake_at.into_iter().chain(next).min();
            let updates = updates(&readiness, further, is_stalled);
            let conditions = condition::conditions(before, updates, generation, now);
            (
                conditions,
                readiness
                    .cause
                    .map(|cause| completed(object, &cause, deadline)),
            )
        }
        None => (before.to_vec(), recorded.and_then(|it| it.cause().cloned())),
    };
    notices.extend(condition::ready_changed(before, &conditions));
    notices.extend(condition::stopped_working(before, &conditions));
    status.set_common(generation, conditions, cause, pruning);
    fence::stamp(&mut writes, object.meta());
    Plan {
        writes,
        actions,
        status,
        wake_at,
        notices,
    }
}

pub(super) fn failed<K: Reconcile>(
    object: &K,
    mut planned: K::Status,
    failure: &Failure,
    now: Timestamp,
) -> K::Status {
    let (reason, target, detail) = failure.parts();
    let cause = RootCause {
        object: target.to_string(),
        ..own_cause(object, reason, detail)
    };
    let readiness = Readiness::from(cause.with_fix(failure.fix().unwrap_or_else(|| reason.into())));
    let recorded = object.status().map(CommonStatus::conditions);
    let generation = object.meta().generation;
    // A failed write is repeated, but only a change can make it succeed.
    let updates = updates(&readiness, Vec::new(), true);
    let mut conditions =
        condition::conditions(recorded.unwrap_or_default(), updates, generation, now);
    conditions.extend(condition::further(planned.conditions()).cloned());
    let pruning = planned.pruning().to_vec();
    planned.set_common(
        generation,
        conditions,
        readiness
            .cause
            .map(|cause| completed(object, &cause, DEADLINE)),
        pruning,
    );
    planned
}

/// The summary of the readiness and the kind's own conditions, each type once.
fn updates(
    readiness: &Readiness,
    further: Vec<ConditionUpdate>,
    is_stalled: bool,
) -> Vec<ConditionUpdate> {
    let mut updates = condition::summary(readiness.reason, &readiness.message, is_stalled);
    for update in further {
        match updates.iter_mut().find(|it| it.kind == update.kind) {
            Some(replaced) => *replaced = update,
            None => updates.push(update),
        }
    }
    updates
}

/// A cause of which the object itself is the failing object.
fn own_cause<K: Resource<DynamicType = ()>>(
    object: &K,
    reason: Reason,
    detail: String,
) -> RootCause {
    let component = metadata::component(object.meta()).0;
    RootCause::new(reason, &component, &title(object), detail)
}

/// Kind and name, as in the fields of a cause.
pub(super) fn title<K: Resource<DynamicType = ()>>(object: &K) -> String {
    let name = object.meta().name.as_deref().unwrap_or_default();
    format!("{}/{name}", K::kind(&()))
}

/// The cause as the status has it.
fn completed<K: Reconcile>(
    object: &K,
    original: &RootCause,
    deadline: SignedDuration,
) -> RootCause {
    let mut cause = original.clone();
    let own = cause
        .remedy
        .as_mut()
        .filter(|remedy| remedy.object.is_none());
    if let Some(within) = own.and_then(|remedy| remedy.within.as_mut())
        && deadline != SignedDuration::MAX
    {
        // A release may declare a longer time than usual. An object that never stalls by itself names the usual one.
        *within = Duration::from_secs(deadline.as_secs().unsigned_abs()).max(*within);
    }
    let field = |setting: &str| object.field(setting, original);
    remedy::complete(&mut cause, &title(object), field);
    cause
}
