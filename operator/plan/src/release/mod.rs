//! Releases of new revisions, for services and for worker pools.
//!
//! [`step`] is a pure function of the desired revision, the observed cluster, the recorded status
//! and the time. It has no other state. A decision is written to the status first, and a later pass
//! acts on it. The module `machine` describes the phases.

mod command;
mod machine;
pub(crate) mod messages;
mod observation;
mod state;

use std::collections::BTreeMap;

use jiff::{SignedDuration, Timestamp};
use orlop_crds::{
    Duration,
    release::{
        HandoverMode, PromoteMode, Promotion, ReleaseRecord, ReleaseStrategy, WorkerRelease,
    },
};

pub(crate) use machine::{Migration, MigrationRequest, Migrations, PodReplacement};
pub(crate) use observation::{pod_replacement_mark, ready_replicas, revision_states};
pub(crate) use state::{active, taken_back, under_way, without_messages};

use self::{machine::StateMachine, state::ReleaseState};
use crate::{program::revision::Revision, quota::QuotaHeadroom};

/// Desired revision, and how it is released.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct DesiredRelease {
    pub(crate) revision: Revision,
    pub(crate) replicas: i32,
    pub(crate) policy: ReleasePolicy,
    /// Value of the annotation `release.orlop.dev/command`.
    pub(crate) command: Option<String>,
    /// Revision that must serve instead, if the declared one still contains what a user took back.
    pub(crate) instead: Option<Revision>,
}

/// Steps and times of a release, with defaults applied.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ReleasePolicy {
    pub(crate) traffic: Traffic,
    pub(crate) gate: Gate,
    pub(crate) start: Start,
    /// Replicas of the new revision until its checks have passed and it is promoted. `None` if no
    /// preview is declared.
    pub(crate) preview_replicas: Option<i32>,
    pub(crate) checks_before: bool,
    pub(crate) checks_after: bool,
    /// Percentage of the desired replicas that must be ready.
    pub(crate) ready_at_least: i32,
    pub(crate) deadline: SignedDuration,
    /// Time from the switch until the old pods have no connections any more.
    pub(crate) drain: SignedDuration,
    pub(crate) keep_old: SignedDuration,
    /// Whether two revisions cannot run at the same time, for example with a volume for one writer.
    /// The old revision then stops before the new one starts, and starts again if that fails.
    pub(crate) stops_old_first: bool,
}

/// What a release moves from the old revision to the new one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Traffic {
    /// Requests. A Service selects the revision that receives them.
    Requests,
    /// Jobs of a queue. Every running revision takes them.
    Jobs(HandoverMode),
}

/// When the pods of a new revision start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Start {
    BeforeGate,
    /// For pods that cannot wait for a promotion: they take work as soon as they run, or the old ones must stop first.
    AfterGate,
}

/// What a ready revision waits for before the release continues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Gate {
    /// Nothing.
    Open,
    /// This time, or a user who promotes the revision earlier.
    After(SignedDuration),
    /// A user who promotes the revision.
    Manual,
}

impl ReleasePolicy {
    pub(crate) fn of_service(
        strategy: &ReleaseStrategy,
        checks_before: bool,
        checks_after: bool,
    ) -> Self {
        Self {
            traffic: Traffic::Requests,
            gate: Gate::of(strategy.promote.as_ref()),
            start: Start::BeforeGate,
            preview_replicas: strategy
                .preview
                .as_ref()
                .map(|preview| preview.replicas.unwrap_or(i32::MAX)),
            checks_before,
            checks_after,
            ready_at_least: strategy.ready_at_least(),
            deadline: signed(strategy.deadline()),
            drain: signed(strategy.drain()),
            keep_old: signed(strategy.keep_old()),
            stops_old_first: false,
        }
    }

    /// `stop_timeout`: longest time that a worker needs to finish its jobs and end.
    pub(crate) fn of_workers(release: &WorkerRelease, stop_timeout: SignedDuration) -> Self {
        let traffic = Traffic::Jobs(release.mode.unwrap_or(HandoverMode::Handover));
        Self {
            traffic,
            start: Start::of(traffic),
            gate: Gate::of(release.promote.as_ref()),
            preview_replicas: None,
            checks_before: false,
            checks_after: false,
            ready_at_least: ReleaseStrategy::DEFAULT_READY_AT_LEAST,
            deadline: signed(
                release
                    .deadline
                    .unwrap_or(ReleaseStrategy::DEFAULT_DEADLINE),
            ),
            drain: stop_timeout,
            keep_old: SignedDuration::ZERO,
            stops_old_first: false,
        }
    }

    /// The policy for revisions that cannot run at the same time. Nothing is left to drain after
    /// the switch.
    pub(crate) fn stopping_old_first(self) -> Self {
        Self {
            stops_old_first: true,
            ..self.without_waiting_pods()
        }
    }

    /// The policy in which no revision runs while it waits, neither for its promotion nor for an `undo`.
    pub(crate) fn without_waiting_pods(self) -> Self {
        Self {
            start: Start::AfterGate,
            drain: SignedDuration::ZERO,
            keep_old: SignedDuration::ZERO,
            ..self
        }
    }
}

impl Start {
    const fn of(traffic: Traffic) -> Self {
        match traffic {
            Traffic::Requests | Traffic::Jobs(HandoverMode::Overlap) => Self::BeforeGate,
            Traffic::Jobs(HandoverMode::Handover) => Self::AfterGate,
        }
    }
}

impl Gate {
    fn of(promote: Option<&orlop_crds::release::Promote>) -> Self {
        let Some(promote) = promote else {
            return Self::Open;
        };
        match (promote.mode, promote.after) {
            (Some(PromoteMode::Manual), _) => Self::Manual,
            (_, Some(after)) if after.as_millis() > 0 => Self::After(signed(after)),
            _ => Self::Open,
        }
    }
}

pub(crate) fn signed(duration: Duration) -> SignedDuration {
    SignedDuration::from_millis(i64::try_from(duration.as_millis()).unwrap_or(i64::MAX))
}

/// Observed revisions, and what the release waits for.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Observation {
    /// Revision that receives all requests or takes all jobs. `None` if it is not exactly one.
    pub(crate) selected: Option<Revision>,
    /// Revisions that run, or can be started because their template is stored.
    pub(crate) revisions: BTreeMap<Revision, RevisionState>,
    pub(crate) migrations: Migrations,
    pub(crate) verification: Verification,
    pub(crate) checks_before: CheckOutcome,
    pub(crate) checks_after: CheckOutcome,
    /// Free quota of the namespace for pods of the declared revision.
    pub(crate) quota_headroom: QuotaHeadroom,
    /// Why new pods cannot start, as a clause: another workload has their volume, or an API refuses its types.
    pub(crate) obstacle: Option<String>,
    /// A claim that the new revision adds, and with which its pod finds no node.
    pub(crate) claim_out_of_reach: Option<String>,
}

/// Observed Deployment and pods of one revision. The default value is that of a revision without a
/// Deployment.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RevisionState {
    /// `spec.replicas` of the Deployment. `None` without a Deployment.
    pub(crate) replicas: Option<i32>,
    pub(crate) ready: i32,
    /// Number of pods, including terminating ones.
    pub(crate) pods: usize,
    /// Whether the Deployment's status describes its current spec.
    pub(crate) is_status_current: bool,
    /// Whether the Deployment has never had all its pods available.
    pub(crate) never_available: bool,
    /// Shortest time from a pod's creation until it was ready.
    pub(crate) startup: SignedDuration,
    /// Mark of the last [`PodReplacement`] of this revision.
    pub(crate) replacement_mark: Option<Timestamp>,
}

/// Whether the Service leads only to ready pods of the selected revision, and they answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Verification {
    /// The endpoints are not those of the revision, or the revision does not answer although the
    /// operator reaches other pods.
    #[default]
    Failing,
    /// The endpoints are right, and the first connection has no result yet.
    Pending,
    /// The endpoints are right, but the network does not let the operator ask.
    Unreachable,
    Answered,
}

/// Result of all checks of one phase.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) enum CheckOutcome {
    #[default]
    Pending,
    Passed,
    /// The cause, as a clause: `check 'home' failed 3 times: ...`.
    Failed(String),
    /// The operator cannot connect to make a check. The cause is a clause.
    Unreachable(String),
}

/// Desired state after one step of a release.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Decision {
    /// Record for the status. If it differs from the stored record, the pass writes the status and
    /// nothing else.
    pub(crate) record: ReleaseRecord,
    /// Revision that the Service selects.
    pub(crate) select: Revision,
    /// Revision that the preview Service selects.
    pub(crate) preview: Option<Revision>,
    /// Migration that must succeed before the new revision starts.
    pub(crate) migrate: Option<MigrationRequest>,
    /// Replicas that a revision needs if it serves alone.
    pub(crate) needed: i32,
    /// Desired replicas of each revision that runs.
    pub(crate) run: BTreeMap<Revision, i32>,
    pub(crate) pod_replacement: Option<PodReplacement>,
    pub(crate) wake_at: Option<Timestamp>,
}

/// Decides what a release does next.
pub(crate) fn step(
    desired: &DesiredRelease,
    observation: &Observation,
    recorded: &ReleaseRecord,
    now: Timestamp,
) -> Decision {
    let mut state = ReleaseState::read(recorded);
    if let (Some(hold), Some(instead)) = (&mut state.hold, &desired.instead) {
        hold.renew(&desired.revision, instead);
    }
    state.hold.take_if(|hold| {
        hold.revision != desired.revision || is_lost(&hold.first_instead(), observation)
    });
    let promoted: Option<Promotion> = command::execute(&mut state, desired, observation, now);
    StateMachine::new(desired, observation, now, promoted, &state).decide(state)
}

/// Whether the revision can no longer be started, and no revision is ready.
fn is_lost(revision: &Revision, observation: &Observation) -> bool {
    let revisions = &observation.revisions;
    !revisions.contains_key(revision) && revisions.values().all(|state| state.ready == 0)
}

#[cfg(test)]
mod tests;
