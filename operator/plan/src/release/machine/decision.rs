//! The desired state in each phase.

use std::collections::BTreeMap;

use orlop_crds::release::{Promotion, ReleasePhase, ReleaseRecord};

use super::{CurrentRelease, MigrationRequest, ReleaseState, StateMachine, Traffic};
use crate::{
    program::revision::Revision,
    release::{Decision, Start, state::round_up_to_second},
};

impl StateMachine<'_> {
    /// Desired state while this release is in its phase.
    pub(super) fn decision(mut self, release: CurrentRelease) -> Decision {
        let (replicas, since) = self.replicas_within_quota(&release);
        let release = CurrentRelease {
            since: round_up_to_second(since),
            ..release
        };
        let select = if release.phase.is_before_switch() {
            &release.from
        } else {
            &release.to
        };
        let mut run = BTreeMap::new();
        if !release.is_first() {
            run.insert(release.from.clone(), self.old_replicas(&release));
        }
        run.extend(replicas.map(|replicas| (release.to.clone(), replicas)));
        Decision {
            select: select.clone(),
            preview: self.is_previewed(&release).then(|| release.to.clone()),
            migrate: MigrationRequest::of(&release).filter(|_| self.shortage.is_none()),
            needed: self.desired.replicas,
            run,
            pod_replacement: self.pod_replacement(&release),
            wake_at: self.wake_at(&release),
            record: self.record(select.clone(), Some(release)),
        }
    }

    /// Desired state while only one revision runs.
    pub(super) fn decision_without_release(mut self, active: Revision) -> Decision {
        let replicas = self.single_revision_within_quota(&active);
        Decision {
            needed: self.desired.replicas,
            run: replicas
                .map(|replicas| (active.clone(), replicas))
                .into_iter()
                .collect(),
            select: active.clone(),
            preview: None,
            migrate: None,
            pod_replacement: None,
            wake_at: None,
            record: self.record(active, None),
        }
    }

    fn old_replicas(&self, release: &CurrentRelease) -> i32 {
        let is_switched = !release.phase.is_before_switch();
        let runs_alone = matches!(release.phase, ReleasePhase::Migrating | ReleasePhase::Gated);
        if self.policy.stops_old_first && !runs_alone {
            return 0;
        }
        match (self.policy.traffic, release.from_replicas) {
            (Traffic::Jobs(_), _) if is_switched => 0,
            // The number of workers follows the queue, also during a release.
            (Traffic::Jobs(_), _) => self.desired.replicas,
            (Traffic::Requests, 0) => 0,
            // The recorded number may come from an outdated cache. The old revision is never scaled
            // down.
            (Traffic::Requests, recorded) => {
                recorded.max(self.state_of(&release.from).replicas.unwrap_or(0))
            }
        }
    }

    /// `None` if the new revision must not run yet.
    pub(super) fn new_replicas(&self, release: &CurrentRelease) -> Option<i32> {
        let all = self.desired.replicas;
        if release.phase == ReleasePhase::Migrating
            || self.policy.start == Start::AfterGate && release.phase == ReleasePhase::Gated
        {
            return None;
        }
        if self.policy.traffic != Traffic::Requests {
            return Some(all);
        }
        Some(match release.phase {
            ReleasePhase::Starting | ReleasePhase::Checking | ReleasePhase::Gated => {
                self.preview_replicas(release)
            }
            ReleasePhase::Scaling | ReleasePhase::Switching => all,
            // A superseded revision serves until the next one is ready.
            _ if self.target != release.to => release.from_replicas.max(all),
            _ => all,
        })
    }

    fn is_previewed(&self, release: &CurrentRelease) -> bool {
        self.policy.traffic == Traffic::Requests
            && self.has_preview()
            && release.promoted != Some(Promotion::Full)
            && release.phase.is_before_switch()
            && self.new_replicas(release).is_some()
    }

    fn record(self, active: Revision, release: Option<CurrentRelease>) -> ReleaseRecord {
        ReleaseState {
            active: Some(active),
            previous: self.previous,
            release,
            hold: self.hold,
            unverified: self.unverified,
            shortage: self.shortage,
            command: None,
        }
        .into_record()
    }
}
