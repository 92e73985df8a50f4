//! The switch, and the phases after it, while the old revision still runs.

use orlop_crds::release::{HoldReason, Promotion, ReleasePhase};

use super::{CurrentRelease, StateMachine, Traffic};
use crate::release::{CheckOutcome, Decision, Verification};

/// A revision is held back when it has lost all its replicas this often after the switch. One loss
/// may be the fault of a node.
const DEATHS_MAX: i32 = 3;

impl StateMachine<'_> {
    pub(super) fn switching(self, release: CurrentRelease) -> Decision {
        if self.is_selected(&release.to) {
            let next = match self.policy.traffic {
                Traffic::Requests => ReleasePhase::Verifying,
                Traffic::Jobs(_) => ReleasePhase::Draining,
            };
            return self.enter_phase(next, release);
        }
        if self.is_only_old_ready(&release) {
            return self.return_from_dead_revision(release);
        }
        // The Service may already select the new revision, although the cache does not show it. A
        // return therefore switches and drains like any other release.
        if self.target == release.from {
            return self.return_to_old(release, ReleasePhase::Switching);
        }
        if self.target != release.to {
            return self.return_to_old(release, ReleasePhase::Verifying);
        }
        self.decision(release)
    }

    pub(super) fn verifying(self, release: CurrentRelease) -> Decision {
        let verification = self.observation.verification;
        let is_overdue =
            self.target == release.to && self.has_elapsed(&release, self.policy.deadline);
        let has_ended = match verification {
            Verification::Answered => true,
            // The endpoints alone then show that the switch has happened.
            Verification::Unreachable => self.has_elapsed(&release, self.connections_for()),
            Verification::Failing if is_overdue && !self.can_fail() => true,
            Verification::Failing if is_overdue && self.can_return(&release) => {
                let message = "it did not answer through its Service within `deadline`".to_owned();
                return self.hold_back(release, HoldReason::DeadlineExceeded, message);
            }
            Verification::Failing | Verification::Pending => false,
        };
        // A superseded revision, or one without replicas, need not answer.
        let needs_no_answer = self.target != release.to || self.desired.replicas == 0;
        if has_ended || needs_no_answer && self.is_selected(&release.to) {
            return self.after_switch(release, |mut machine, release| {
                let is_unverified = verification == Verification::Unreachable;
                machine.unverified = is_unverified.then(|| release.to.clone());
                machine.enter_phase(ReleasePhase::Draining, release)
            });
        }
        self.after_switch(release, Self::decision)
    }

    pub(super) fn draining(self, release: CurrentRelease) -> Decision {
        let is_overdue = self.has_elapsed(&release, self.policy.deadline);
        let has_passed = match &self.observation.checks_after {
            _ if !self.needs_checks_after(&release) => true,
            CheckOutcome::Passed => true,
            CheckOutcome::Pending if is_overdue => {
                let message = "the checks after the switch took longer than `deadline`".to_owned();
                return self.hold_back(release, HoldReason::DeadlineExceeded, message);
            }
            CheckOutcome::Failed(cause) => {
                let cause = cause.clone();
                return self.hold_back(release, HoldReason::CheckFailed, cause);
            }
            CheckOutcome::Unreachable(cause) if is_overdue => {
                let cause = cause.clone();
                return self.hold_back(release, HoldReason::Unreachable, cause);
            }
            CheckOutcome::Pending | CheckOutcome::Unreachable(_) => false,
        };
        let is_drained = match self.policy.traffic {
            Traffic::Requests => self.is_drained(&release),
            Traffic::Jobs(_) => self.state_of(&release.from).pods == 0 || self.is_drained(&release),
        };
        self.after_switch(release, |machine, release| {
            if !is_drained || !has_passed {
                machine.decision(release)
            } else if machine.keeps_old(&release) {
                machine.enter_phase(ReleasePhase::Keeping, release)
            } else {
                machine.finish(release)
            }
        })
    }

    pub(super) fn keeping(self, release: CurrentRelease) -> Decision {
        self.after_switch(release, |machine, release| {
            let is_superseded = machine.target != release.to;
            if is_superseded || machine.has_elapsed(&release, machine.policy.keep_old) {
                machine.finish(release)
            } else {
                machine.decision(release)
            }
        })
    }

    /// Applies the rules of all phases after the switch, then `otherwise`, the rule of one phase.
    fn after_switch(
        self,
        release: CurrentRelease,
        otherwise: impl FnOnce(Self, CurrentRelease) -> Decision,
    ) -> Decision {
        if self.is_only_old_ready(&release) {
            return self.return_from_dead_revision(release);
        }
        // The selector was edited by hand, or an outdated cache had shown the switch too early. The
        // old revision may have received requests since, so the switch and the drain begin again.
        if self.target == release.to && !self.is_selected(&release.to) {
            return self.enter_phase(ReleasePhase::Switching, release);
        }
        if self.target == release.from {
            return self.return_to_old(release, ReleasePhase::Starting);
        }
        otherwise(self, release)
    }

    /// Returns requests to the old revision at once, since the new one has lost all its replicas.
    fn return_from_dead_revision(self, mut release: CurrentRelease) -> Decision {
        release.deaths += 1;
        if release.deaths >= DEATHS_MAX && self.target == release.to {
            if self.can_fail() {
                let message = format!("it lost all its replicas {DEATHS_MAX} times");
                return self.hold_back(release, HoldReason::Died, message);
            }
            // Both revisions have failed now, so a user must choose.
            release.paused_since = Some(self.now);
        }
        self.enter_phase(ReleasePhase::Starting, release)
    }

    /// Begins a release in the opposite direction, in the given phase.
    pub(super) fn return_to_old(self, release: CurrentRelease, phase: ReleasePhase) -> Decision {
        let mut back = CurrentRelease {
            phase,
            promoted: Some(Promotion::Full),
            ..self.new_release(release.to, release.from)
        };
        // The old revision may still run with all its replicas.
        if phase == ReleasePhase::Starting && self.is_ready(&back) {
            back.phase = ReleasePhase::Switching;
        }
        back.decided = (!back.phase.is_before_switch()).then_some(self.now);
        self.decision(back)
    }

    /// Ends the release and stops the old revision.
    fn finish(mut self, release: CurrentRelease) -> Decision {
        self.previous = Some(release.from);
        self.without_release(release.to)
    }
}
