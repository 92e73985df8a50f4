//! Which revisions are ready, compared with what the release needs.

use orlop_crds::release::{Promotion, ReleasePhase};

use super::{CurrentRelease, RevisionState, StateMachine, Traffic};
use crate::program::revision::Revision;

pub(super) enum ActiveRevision {
    Known(Revision),
    /// The status was lost while two revisions ran: `from` may have been draining.
    StatusLost {
        from: Revision,
        to: Revision,
    },
}

impl StateMachine<'_> {
    pub(super) fn state_of(&self, revision: &Revision) -> RevisionState {
        let state = self.observation.revisions.get(revision);
        state.copied().unwrap_or_default()
    }

    pub(super) fn is_selected(&self, revision: &Revision) -> bool {
        self.observation.selected.as_ref() == Some(revision)
    }

    /// The recorded active revision. If the status was lost, it is derived from the cluster.
    pub(super) fn active_revision(&self, recorded: Option<Revision>) -> ActiveRevision {
        if let Some(active) = recorded {
            return ActiveRevision::Known(active);
        }
        let revisions = &self.observation.revisions;
        let selected = self.observation.selected.clone();
        let Some(selected) = selected.filter(|revision| revisions.contains_key(revision)) else {
            let ready = revisions
                .keys()
                .filter(|revision| self.state_of(revision).ready > 0);
            let best = ready
                .max_by_key(|revision| (**revision == self.target, self.state_of(revision).ready));
            return ActiveRevision::Known(best.unwrap_or(&self.target).clone());
        };
        let mut others = revisions.keys().filter(|revision| **revision != selected);
        match others.find(|revision| self.state_of(revision).ready > 0) {
            Some(from) => ActiveRevision::StatusLost {
                from: from.clone(),
                to: selected,
            },
            None => ActiveRevision::Known(selected),
        }
    }

    /// Replicas that a revision keeps during the release to another one.
    pub(super) fn replicas_of(&self, revision: &Revision) -> i32 {
        let state = self.state_of(revision);
        if state.never_available && state.ready == 0 {
            0
        } else if self.policy.stops_old_first && state.replicas == Some(0) {
            // It was stopped for a release that another one has superseded.
            self.desired.replicas
        } else {
            state.replicas.unwrap_or(self.desired.replicas)
        }
    }

    /// Whether enough replicas of the new revision are ready for its current phase.
    pub(super) fn is_ready(&self, release: &CurrentRelease) -> bool {
        let replicas = match release.phase {
            ReleasePhase::Scaling => self.desired.replicas,
            _ => self.preview_replicas(release),
        };
        self.has_ready(release, replicas)
    }

    /// Whether the new revision has at least this size, and enough of these replicas are ready. An
    /// autoscaler may have made it larger.
    pub(super) fn has_ready(&self, release: &CurrentRelease, replicas: i32) -> bool {
        let state = self.state_of(&release.to);
        state.is_status_current
            && state.replicas >= Some(replicas)
            && state.ready >= self.required_ready(replicas)
    }

    /// Replicas that must be ready, of this number.
    pub(super) fn required_ready(&self, replicas: i32) -> i32 {
        let percent = i64::from(self.policy.ready_at_least);
        let required = (i64::from(replicas) * percent + 99) / 100;
        i32::try_from(required).unwrap_or(replicas)
    }

    /// Whether the old revision can serve again. One that was stopped for the new revision can be
    /// started again.
    pub(super) fn can_return(&self, release: &CurrentRelease) -> bool {
        self.was_stopped(release) || self.state_of(&release.from).ready > 0
    }

    /// Whether the release itself stops the old revision, which worked until then.
    pub(super) fn was_stopped(&self, release: &CurrentRelease) -> bool {
        self.policy.stops_old_first && release.from_replicas > 0
    }

    /// Whether the new revision has ready replicas and the old one has lost all of its own.
    pub(super) fn is_only_new_ready(&self, release: &CurrentRelease) -> bool {
        self.policy.traffic == Traffic::Requests
            && self.state_of(&release.to).ready > 0
            && self.state_of(&release.from).ready == 0
            && !self.was_stopped(release)
    }

    /// Whether the old revision has ready replicas and the new one has lost all of its own.
    pub(super) fn is_only_old_ready(&self, release: &CurrentRelease) -> bool {
        self.policy.traffic == Traffic::Requests
            && self.desired.replicas > 0
            && self.state_of(&release.to).ready == 0
            && self.state_of(&release.from).ready > 0
    }

    fn are_all_replicas_ready(&self, revision: &Revision) -> bool {
        let state = self.state_of(revision);
        state.is_status_current && state.ready > 0 && Some(state.ready) >= state.replicas
    }

    /// Whether a superseded revision serves although its release is recorded as `Starting`: it lost
    /// its replicas right after a switch that the cache did not show, and is ready again. It must
    /// then be drained. A revision that still needs checks or a promotion does not count: a user
    /// has edited the selector.
    pub(super) fn serves_after_unseen_switch(&self, release: &CurrentRelease) -> bool {
        let may_serve =
            release.deaths > 0 || self.needed_phases(release) == [ReleasePhase::Starting];
        release.phase == ReleasePhase::Starting
            && may_serve
            && self.is_selected(&release.to)
            && self.are_all_replicas_ready(&release.to)
    }

    /// Whether the checks after the switch can still return requests to the old revision.
    pub(super) fn needs_checks_after(&self, release: &CurrentRelease) -> bool {
        self.policy.checks_after
            && self.target == release.to
            && release.promoted != Some(Promotion::Full)
            && self.desired.replicas > 0
            && release.from_replicas > 0
    }

    /// Returns a superseded revision if it is the only one with ready pods. It keeps serving until
    /// the target revision is ready. One that must stop before the target starts cannot do that.
    pub(super) fn only_ready_revision(&self, active: &Revision) -> Option<Revision> {
        let is_needed = self.policy.traffic == Traffic::Requests
            && self.desired.replicas > 0
            && !self.policy.stops_old_first;
        let is_none_ready =
            self.state_of(active).ready == 0 && self.state_of(&self.target).ready == 0;
        let revisions = self.observation.revisions.iter();
        let mut ready = revisions.filter(|(_, state)| state.ready > 0);
        let (revision, _) = ready.next().filter(|_| is_none_ready && is_needed)?;
        Some(revision.clone())
    }
}
