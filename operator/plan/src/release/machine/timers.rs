//! Times at which a release continues without another event. Each is computed from recorded times.

use jiff::{SignedDuration, Timestamp};
use orlop_crds::release::ReleasePhase;

use super::{CurrentRelease, Gate, StateMachine, Traffic};
use crate::{kube::pods::DRAIN_PAUSE_SECS, release::Verification};

/// Time from the decision to stop a pod until its containers have ended, without the pause in which
/// every stopping pod still serves. Three controllers and the kubelet take part. The longest of 100
/// releases on a busy machine took 4.2 s.
const STOP_DELAY: SignedDuration = SignedDuration::from_secs(5);

/// Time for which the operator tries to connect through a Service before it blames the network.
/// kube-proxy and the controllers of network policies need a few seconds on a busy node.
const CONNECTIONS_FOR: SignedDuration = SignedDuration::from_secs(10);

impl StateMachine<'_> {
    pub(super) fn wake_at(&self, release: &CurrentRelease) -> Option<Timestamp> {
        if release.paused_since.is_some() {
            return None;
        }
        let after = |wait| add(release.since, wait);
        let at = match release.phase {
            ReleasePhase::Migrating => return None,
            ReleasePhase::Gated => match self.policy.gate {
                Gate::After(wait) => after(wait),
                Gate::Open | Gate::Manual => return None,
            },
            // The drain is over and only the checks are pending: the next time is their deadline.
            ReleasePhase::Draining
                if self.is_drained(release) && self.needs_checks_after(release) =>
            {
                after(self.policy.deadline)
            }
            ReleasePhase::Draining if self.keeps_old(release) => {
                let steps = [
                    self.new_pods_start_at(release),
                    self.old_pods_stop_at(release),
                ];
                let next = steps.into_iter().find(|at| *at > self.now);
                next.unwrap_or_else(|| self.drained_at(release))
            }
            ReleasePhase::Draining => self.drained_at(release),
            ReleasePhase::Keeping => after(self.policy.keep_old),
            ReleasePhase::Verifying
                if self.observation.verification == Verification::Unreachable =>
            {
                after(self.connections_for())
            }
            _ => after(self.policy.deadline),
        };
        // A deadline has no effect while no other revision can serve. Once it is over, it causes no
        // further pass.
        let is_deadline = !matches!(
            release.phase,
            ReleasePhase::Gated | ReleasePhase::Draining | ReleasePhase::Keeping
        );
        (!is_deadline || at > self.now).then(|| at.max(self.now))
    }

    /// Longest time of `Verifying` if the operator cannot connect.
    pub(super) fn connections_for(&self) -> SignedDuration {
        CONNECTIONS_FOR.min(self.policy.deadline)
    }

    /// Whether the release has been in its phase for this time.
    pub(super) fn has_elapsed(&self, release: &CurrentRelease, time: SignedDuration) -> bool {
        self.now >= add(release.since, time)
    }

    pub(super) fn is_drained(&self, release: &CurrentRelease) -> bool {
        self.now >= self.drained_at(release)
    }

    /// Time at which `Draining` may end. If the old revision is not kept, the end of the phase
    /// stops its pods.
    fn drained_at(&self, release: &CurrentRelease) -> Timestamp {
        if self.policy.traffic == Traffic::Requests && !self.keeps_old(release) {
            self.old_pods_stop_at(release)
        } else {
            add(release.drains_since(), self.policy.drain)
        }
    }

    /// Time at which the pods from before the switch must be stopped, so that they have ended when
    /// `drain` is over.
    pub(super) fn old_pods_stop_at(&self, release: &CurrentRelease) -> Timestamp {
        let ahead = SignedDuration::from_secs(DRAIN_PAUSE_SECS) + STOP_DELAY;
        let wait = (self.policy.drain - ahead).max(SignedDuration::ZERO);
        add(release.drains_since(), wait)
    }
}

fn add(since: Timestamp, time: SignedDuration) -> Timestamp {
    since.checked_add(time).unwrap_or(Timestamp::MAX)
}
