//! The phases of a release.
//!
//! ```text
//! phase      Service selects  next phase  condition
//! (none)     active revision  Migrating   the target revision is not the active one
//! Migrating  old              Starting    the migration has succeeded
//! Starting   old              Checking    the new revision is ready, in the size of its preview
//! Checking   old              Gated       the checks before the switch have passed
//! Gated      old              Scaling     a user has promoted the new revision, or `after` is over
//! Scaling    old              Switching   all replicas of the new revision are ready
//! Switching  old, then new    Verifying   the Service selects the new revision
//! Verifying  new              Draining    all endpoints belong to the new revision, and answer
//! Draining   new              Keeping     `drain` is over, the checks after the switch have passed
//! Keeping    new              (none)      `keepOld` is over
//!
//! any        unchanged        Starting    the new revision has lost all ready replicas,
//!                                         or the target revision has changed
//! any        old              (none)      the old revision is the target again and still selected
//! ```
//!
//! The first revision needs no release, unless it has a migration: then it is in phase `Migrating`,
//! with itself as the old revision.
//!
//! A phase without a purpose is skipped. Worker pools have no Service, so their phases differ:
//!
//! - `Gated` comes before `Starting` with `Handover`, and while both revisions take jobs with
//!   `Overlap`.
//! - `Switching` scales the old revision to zero, so that it takes no new jobs.
//! - `Draining` lasts until the old revision has finished its last job.
//! - There is no preview and no `Keeping`.
//!
//! A service without a port also has `Gated` before `Starting`, and no `Keeping`.
//!
//! If two revisions cannot run at the same time, `Gated` comes before `Starting`, which scales the
//! old revision to zero. No revision serves from then until the checks before the switch have passed.
//!
//! A phase starts no pod before the namespace's quotas have room for it: see `quota_headroom`.
//!
//! A failure creates a *hold*. The hold names the revision that serves instead of the declared one.
//! It ends when another revision is declared, or when a user promotes the declared one. The release
//! to that revision is a *rollback*. A rollback has no deadline and never ends the hold, so requests
//! cannot go back and forth between two revisions that both fail.
//!
//! The Service's selector follows only the recorded phase: a selector that was edited by hand is
//! corrected and does not promote a revision.

mod after_switch;
mod before_switch;
mod decision;
mod migration;
mod pod_replacement;
mod quota_headroom;
mod readiness;
mod timers;

use jiff::Timestamp;
use orlop_crds::release::{HoldReason, Promotion, ReleasePhase, Shortage};

pub(crate) use self::{
    migration::{Migration, MigrationRequest, Migrations},
    pod_replacement::PodReplacement,
};

use self::readiness::ActiveRevision;
use super::{
    Decision, DesiredRelease, Gate, Observation, ReleasePolicy, RevisionState, Traffic,
    state::{CurrentRelease, ReleaseState, RevisionHold},
};
use crate::program::revision::Revision;

/// One step of the state machine: its inputs, and the parts of the record that it changes.
pub(super) struct StateMachine<'a> {
    desired: &'a DesiredRelease,
    policy: &'a ReleasePolicy,
    observation: &'a Observation,
    now: Timestamp,
    /// Revision that should serve: the declared one, or the one that a hold names instead.
    target: Revision,
    hold: Option<RevisionHold>,
    previous: Option<Revision>,
    /// Revision of the last switch, if the operator could not connect to it.
    unverified: Option<Revision>,
    /// Promotion for a release that begins in this step.
    promoted: Option<Promotion>,
    /// Missing quota: the recorded shortage, until this step computes the current one.
    shortage: Option<Shortage>,
}

impl<'a> StateMachine<'a> {
    pub(super) fn new(
        desired: &'a DesiredRelease,
        observation: &'a Observation,
        now: Timestamp,
        promoted: Option<Promotion>,
        state: &ReleaseState,
    ) -> Self {
        let hold = state.hold.clone();
        let instead = hold.as_ref().map(|hold| hold.instead.clone());
        Self {
            desired,
            policy: &desired.policy,
            observation,
            now,
            target: instead.unwrap_or_else(|| desired.revision.clone()),
            hold,
            previous: state.previous.clone(),
            unverified: state.unverified.clone(),
            promoted,
            shortage: state.shortage.clone(),
        }
    }

    pub(super) fn decide(self, state: ReleaseState) -> Decision {
        let command = state.command.clone();
        let mut decision = match state.release {
            Some(release) => self.continue_release(release),
            None => match self.active_revision(state.active) {
                ActiveRevision::Known(active) => self.without_release(active),
                ActiveRevision::StatusLost { from, to } => {
                    let release = CurrentRelease {
                        phase: ReleasePhase::Draining,
                        from_replicas: self.replicas_of(&from),
                        ..self.new_release(from, to)
                    };
                    self.decision(release)
                }
            },
        };
        decision.record.command = command;
        decision
    }

    /// Begins a release if one is needed.
    fn without_release(self, active: Revision) -> Decision {
        if let Some(ready) = self.only_ready_revision(&active) {
            return self.begin_release(ready);
        }
        if active != self.target {
            return self.begin_release(active);
        }
        if self.needs_migration(&active) {
            let first = self.new_release(active.clone(), active);
            return self.enter_phase(ReleasePhase::Migrating, first);
        }
        self.decision_without_release(active)
    }

    fn begin_release(self, from: Revision) -> Decision {
        let mut release = self.new_release(from, self.target.clone());
        release.phase = self.first_phase(&release);
        self.decision(release)
    }

    fn new_release(&self, from: Revision, to: Revision) -> CurrentRelease {
        // The target of a hold has served before, so it needs no promotion.
        let is_rollback = self.hold.is_some();
        CurrentRelease {
            phase: ReleasePhase::Starting,
            from_replicas: self.replicas_of(&from),
            from,
            to,
            since: self.now,
            begun: self.now,
            decided: None,
            switched: None,
            promoted: if is_rollback {
                Some(Promotion::Full)
            } else {
                self.promoted
            },
            paused_since: None,
            deaths: 0,
        }
    }

    fn continue_release(self, mut release: CurrentRelease) -> Decision {
        // A user may return to the revision of a release that had begun before.
        if self.hold.is_some() && self.target == release.to {
            release.promoted = Some(Promotion::Full);
        }
        match release.phase {
            ReleasePhase::Migrating if release.is_first() => self.first_migration(release),
            ReleasePhase::Migrating
            | ReleasePhase::Starting
            | ReleasePhase::Checking
            | ReleasePhase::Gated
            | ReleasePhase::Scaling => self.before_switch(release),
            ReleasePhase::Switching => self.switching(release),
            ReleasePhase::Verifying => self.verifying(release),
            ReleasePhase::Draining => self.draining(release),
            ReleasePhase::Keeping => self.keeping(release),
        }
    }

    fn enter_phase(mut self, phase: ReleasePhase, release: CurrentRelease) -> Decision {
        if phase == ReleasePhase::Draining {
            self.previous = Some(release.from.clone());
        }
        let since = self.now;
        let decided = match phase {
            ReleasePhase::Switching => release.decided.or(Some(since)),
            _ if phase.is_before_switch() => None,
            _ => release.decided,
        };
        let switched = match phase {
            ReleasePhase::Verifying => Some(since),
            ReleasePhase::Draining | ReleasePhase::Keeping => release.switched,
            _ => None,
        };
        // A release can be paused only before the switch.
        let paused_since = release.paused_since.filter(|_| phase.is_before_switch());
        self.decision(CurrentRelease {
            phase,
            since,
            decided,
            switched,
            paused_since,
            ..release
        })
    }

    /// Whether a failure of the target revision returns to the old one. A rollback cannot fail,
    /// unless its revision is no longer stored. The release of changed values during a hold can.
    fn can_fail(&self) -> bool {
        self.hold.as_ref().is_none_or(RevisionHold::is_renewal)
            || !self.observation.revisions.contains_key(&self.target)
    }

    /// Holds the target revision back, if it [can fail](Self::can_fail). The old revision continues
    /// to serve.
    fn hold_back(
        mut self,
        release: CurrentRelease,
        reason: HoldReason,
        message: String,
    ) -> Decision {
        let hold = match self.hold.take() {
            Some(hold) => hold.returning_to(&release.from),
            None => RevisionHold {
                revision: self.desired.revision.clone(),
                instead: release.from.clone(),
                reason,
                message,
                since: self.now,
                origin: None,
            },
        };
        self.target = hold.instead.clone();
        self.hold = Some(hold).filter(|hold| hold.instead != hold.revision);
        if release.phase.is_before_switch() {
            self.without_release(release.from)
        } else {
            self.return_to_old(release, ReleasePhase::Starting)
        }
    }
}
