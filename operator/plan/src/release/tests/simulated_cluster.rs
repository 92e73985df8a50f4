//! A cluster that applies each decision at once.

use jiff::Timestamp;
use orlop_crds::release::{ReleasePhase, ReleaseRecord};

use super::{
    super::{
        BTreeMap, CheckOutcome, Decision, DesiredRelease, Migration, Migrations, Observation,
        QuotaHeadroom, Revision, RevisionState, Traffic, Verification,
    },
    states::revision,
};

/// Replicas of every revision that runs.
pub(super) const REPLICAS: i32 = 2;
/// The declared revision, which is the only one with faults.
pub(super) const DECLARED: char = 'c';

/// Faults of the declared revision.
#[allow(
    clippy::struct_excessive_bools,
    reason = "a revision may have any combination of faults"
)]
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Faults {
    pub(super) migration_fails: bool,
    pub(super) never_ready: bool,
    pub(super) checks_before_fail: bool,
    pub(super) checks_after_fail: bool,
    /// No check has a result.
    pub(super) checks_pending: bool,
    /// It is ready, but does not answer through its Service.
    pub(super) unreachable: bool,
    /// The same is true for all other revisions.
    pub(super) none_answers: bool,
    /// The operator can connect to no pod of any revision.
    pub(super) isolated: bool,
}

impl Faults {
    pub(super) const NONE: Self = Self {
        migration_fails: false,
        never_ready: false,
        checks_before_fail: false,
        checks_after_fail: false,
        checks_pending: false,
        unreachable: false,
        none_answers: false,
        isolated: false,
    };
    pub(super) const NEVER_READY: Self = Self {
        never_ready: true,
        ..Self::NONE
    };
    pub(super) const CHECKS_PENDING: Self = Self {
        checks_pending: true,
        ..Self::NONE
    };
    pub(super) const UNREACHABLE: Self = Self {
        unreachable: true,
        ..Self::NONE
    };
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct SimulatedCluster {
    /// Revision that the Service selects.
    pub(super) selected: Option<Revision>,
    pub(super) revisions: BTreeMap<Revision, RevisionState>,
    pub(super) migrations: Migrations,
    pub(super) faults: Faults,
    /// Free quota for pods of the declared revision. It does not depend on the running pods.
    pub(super) quota_headroom: QuotaHeadroom,
}

impl SimulatedCluster {
    pub(super) fn ready(&self, revision: &Revision) -> i32 {
        self.revisions.get(revision).map_or(0, |state| state.ready)
    }

    pub(super) fn with_running(mut self, letter: char, replicas: i32) -> Self {
        let state = revision_state(replicas, replicas);
        self.revisions.insert(revision(letter), state);
        self
    }

    pub(super) fn observe(&self, record: &ReleaseRecord, desired: &DesiredRelease) -> Observation {
        let requests = desired.policy.traffic == Traffic::Requests;
        let release = record.release.as_ref();
        let has_faults =
            release.is_some_and(|release| release.to == revision(DECLARED).to_string());
        let Faults {
            migration_fails: _,
            never_ready: _,
            checks_before_fail,
            checks_after_fail,
            checks_pending,
            unreachable,
            none_answers,
            isolated,
        } = self.faults;
        let outcome = |phase: ReleasePhase, fails: bool| match release {
            _ if !requests => CheckOutcome::Passed,
            Some(release) if release.phase == phase && isolated => {
                CheckOutcome::Unreachable("no connection".to_owned())
            }
            Some(release) if release.phase == phase => match (has_faults, checks_pending, fails) {
                (true, true, _) => CheckOutcome::Pending,
                (true, false, true) => CheckOutcome::Failed("check failed".to_owned()),
                _ => CheckOutcome::Passed,
            },
            _ => CheckOutcome::Pending,
        };
        let selected = if requests {
            self.selected.clone()
        } else {
            self.only_revision_with_workers(record)
        };
        let is_ready = |revision: &Revision| self.ready(revision) > 0;
        let is_failing =
            none_answers || has_faults && unreachable || !selected.as_ref().is_some_and(is_ready);
        Observation {
            verification: match (requests, is_failing, isolated) {
                (true, true, _) => Verification::Failing,
                (true, false, true) => Verification::Unreachable,
                _ => Verification::Answered,
            },
            obstacle: None,
            claim_out_of_reach: None,
            selected,
            revisions: self.revisions.clone(),
            migrations: self.migrations.clone(),
            checks_before: outcome(ReleasePhase::Checking, checks_before_fail),
            checks_after: outcome(ReleasePhase::Draining, checks_after_fail),
            quota_headroom: self.quota_headroom.clone(),
        }
    }

    fn only_revision_with_workers(&self, record: &ReleaseRecord) -> Option<Revision> {
        let has_workers = |state: &RevisionState| state.replicas.is_some_and(|it| it > 0);
        let mut working = self
            .revisions
            .iter()
            .filter(|(_, state)| has_workers(state));
        match (working.next(), working.next()) {
            (None, _) => Revision::parse(record.active_revision.as_deref()?),
            (Some((only, _)), None) => Some(only.clone()),
            _ => None,
        }
    }

    pub(super) fn apply(&mut self, decision: &Decision, desired: &DesiredRelease) {
        self.selected = Some(decision.select.clone());
        if let Some(request) = &decision.migrate {
            let fails = self.faults.migration_fails && request.revision == revision(DECLARED);
            let result = if fails {
                Err("ended with exit code 1".to_owned())
            } else {
                self.migrations.due.remove(&request.revision);
                Ok(())
            };
            self.migrations.last = Some(Migration {
                revision: request.revision.clone(),
                release_begun: Some(request.release_begun),
                result: Some(result),
            });
        }
        for (revision, state) in &mut self.revisions {
            if !decision.run.contains_key(revision) {
                *state = RevisionState::default();
            }
        }
        for (revision, replicas) in &decision.run {
            // A revision without a stored template can be started only if it is declared.
            if !self.revisions.contains_key(revision) && *revision != desired.revision {
                continue;
            }
            let never_ready = self.faults.never_ready && *revision == super::revision(DECLARED);
            let ready = if never_ready { 0 } else { *replicas };
            let state = revision_state(*replicas, ready);
            self.revisions.insert(revision.clone(), state);
        }
    }
}

pub(super) fn revision_state(replicas: i32, ready: i32) -> RevisionState {
    RevisionState {
        replicas: Some(replicas),
        ready,
        pods: usize::try_from(replicas).unwrap(),
        is_status_current: true,
        never_available: ready < replicas,
        ..RevisionState::default()
    }
}

pub(super) fn at(seconds: i64) -> Timestamp {
    Timestamp::from_second(seconds).unwrap()
}
