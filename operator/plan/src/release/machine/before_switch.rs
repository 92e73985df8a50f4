//! Phases before the switch, while the old revision serves.

use orlop_crds::release::{HoldReason, Promotion, ReleasePhase};

use super::{CurrentRelease, Gate, StateMachine};
use crate::release::{CheckOutcome, Decision, Start};

impl StateMachine<'_> {
    pub(super) fn before_switch(self, mut release: CurrentRelease) -> Decision {
        if release.from_replicas == 0 && self.state_of(&release.from).ready > 0 {
            // The old revision became ready only after the release had begun.
            release.from_replicas = self.replicas_of(&release.from);
        }
        if let Some(ready) = self.only_ready_revision(&release.from) {
            return self.begin_release(ready);
        }
        if self.target != release.to && self.serves_after_unseen_switch(&release) {
            return self.enter_phase(ReleasePhase::Draining, release);
        }
        if self.target == release.from {
            return self.without_release(release.from);
        }
        if self.target != release.to {
            return self.begin_release(release.from);
        }
        if self.is_only_new_ready(&release) {
            return self.enter_phase(ReleasePhase::Switching, release);
        }
        if release.paused_since.is_some() {
            return self.decision(release);
        }
        // Nothing serves meanwhile, and waiting does not move a volume.
        if let Some(claim) = &self.observation.claim_out_of_reach
            && self.was_stopped(&release)
            && self.can_fail()
        {
            let message = format!(
                "no node reaches all its volumes with the new claim '{claim}': they must be in one zone, or have ReadWriteMany"
            );
            return self.hold_back(release, HoldReason::VolumeOutOfReach, message);
        }
        // A migration has its own timeout, and `Gated` may last for ever.
        let has_deadline = !matches!(release.phase, ReleasePhase::Migrating | ReleasePhase::Gated);
        if has_deadline
            && self.has_elapsed(&release, self.policy.deadline)
            && self.can_fail()
            && self.can_return(&release)
        {
            return self.miss_deadline(release);
        }
        match release.phase {
            ReleasePhase::Migrating => self.migrating(release),
            ReleasePhase::Checking if release.promoted == Some(Promotion::Full) => {
                self.next_phase(release)
            }
            ReleasePhase::Checking => match &self.observation.checks_before {
                CheckOutcome::Passed => self.next_phase(release),
                CheckOutcome::Failed(cause) => {
                    let cause = cause.clone();
                    self.hold_back(release, HoldReason::CheckFailed, cause)
                }
                CheckOutcome::Pending | CheckOutcome::Unreachable(_) => self.decision(release),
            },
            ReleasePhase::Gated if self.is_gate_open(&release) => self.next_phase(release),
            ReleasePhase::Gated => self.decision(release),
            _ if self.is_ready(&release) => self.next_phase(release),
            _ => self.decision(release),
        }
    }

    fn miss_deadline(self, release: CurrentRelease) -> Decision {
        if let CheckOutcome::Unreachable(cause) = &self.observation.checks_before {
            return self.hold_back(release, HoldReason::Unreachable, cause.clone());
        }
        let shortage = self.shortage.as_ref().map(ToString::to_string);
        let cause = shortage.or_else(|| self.observation.obstacle.clone());
        let message = format!(
            "phase {} took longer than `deadline`{}",
            release.phase.as_str(),
            cause.map_or_default(|cause| format!(": {cause}"))
        );
        self.hold_back(release, HoldReason::DeadlineExceeded, message)
    }

    /// Enters the next phase that has a purpose.
    pub(super) fn next_phase(self, release: CurrentRelease) -> Decision {
        let mut phases = self.needed_phases(&release).into_iter();
        let next = phases.find(|phase| self.position(*phase) > self.position(release.phase));
        self.enter_phase(next.unwrap_or(ReleasePhase::Switching), release)
    }

    pub(super) fn first_phase(&self, release: &CurrentRelease) -> ReleasePhase {
        let phases = self.needed_phases(release);
        phases.first().copied().unwrap_or(ReleasePhase::Starting)
    }

    /// Phases before the switch that have a purpose, in their order.
    pub(super) fn needed_phases(&self, release: &CurrentRelease) -> Vec<ReleasePhase> {
        use ReleasePhase::{Checking, Gated, Migrating, Scaling, Starting};
        let mut phases = vec![Starting];
        if self.needs_migration(&release.to) {
            phases.push(Migrating);
        }
        // Without replicas there is no pod to check.
        let has_replicas = self.desired.replicas > 0;
        if self.policy.checks_before && has_replicas && release.promoted != Some(Promotion::Full) {
            phases.push(Checking);
        }
        if self.policy.gate != Gate::Open && release.promoted.is_none() {
            phases.push(Gated);
        }
        // The desired replicas may have changed since `Starting`, or some may have been lost.
        let lacks_replicas =
            release.phase != Starting && !self.has_ready(release, self.desired.replicas);
        if self.preview_replicas(release) < self.desired.replicas || lacks_replicas {
            phases.push(Scaling);
        }
        phases.sort_by_key(|phase| self.position(*phase));
        phases
    }

    /// Position of a phase in the order of the phases before the switch.
    fn position(&self, phase: ReleasePhase) -> usize {
        use ReleasePhase::{Checking, Gated, Migrating, Scaling, Starting};
        let order = match self.policy.start {
            Start::BeforeGate => [Migrating, Starting, Checking, Gated, Scaling],
            Start::AfterGate => [Migrating, Gated, Starting, Checking, Scaling],
        };
        let position = order.iter().position(|it| *it == phase);
        position.unwrap_or(order.len())
    }

    /// Replicas of the new revision until its checks have passed and it is promoted.
    pub(super) fn preview_replicas(&self, release: &CurrentRelease) -> i32 {
        let all = self.desired.replicas;
        match self.policy.preview_replicas {
            Some(preview) if self.has_preview() && release.promoted.is_none() => preview.min(all),
            _ => all,
        }
    }

    /// Whether a preview is declared, or the new revision waits for checks or a promotion before the
    /// switch.
    pub(super) fn has_preview(&self) -> bool {
        self.policy.preview_replicas.is_some()
            || self.policy.checks_before
            || self.policy.gate != Gate::Open
    }

    fn is_gate_open(&self, release: &CurrentRelease) -> bool {
        release.promoted.is_some()
            || match self.policy.gate {
                Gate::Open => true,
                Gate::After(after) => self.has_elapsed(release, after),
                Gate::Manual => false,
            }
    }
}
