//! Releases of revisions that cannot run at the same time.

use super::*;

/// Applies decisions until the phase is reached, and returns the decision of this phase.
fn decision_in(phase: ReleasePhase, policy: ReleasePolicy) -> Decision {
    let (mut record, mut cluster) = only_running('a', Faults::NEVER_READY);
    let desired = desired(policy, 1);
    for _ in 0..PHASES_MAX {
        let observation = cluster.observe(&record, &desired);
        let decision = step(&desired, &observation, &record, Timestamp::UNIX_EPOCH);
        let release = decision.record.release.as_ref();
        if decision.record == record && release.is_some_and(|release| release.phase == phase) {
            return decision;
        }
        if decision.record == record {
            cluster.apply(&decision, &desired);
        }
        record = decision.record;
    }
    panic!("{phase:?} is not reached: {record:?}");
}

#[test]
fn the_old_revision_is_stopped_before_the_new_one_starts() {
    let decision = decision_in(ReleasePhase::Starting, policy().stopping_old_first());
    assert_eq!(decision.run[&revision('a')], 0);
    assert_eq!(decision.run[&revision(DECLARED)], 1);
}

#[test]
fn the_old_revision_runs_until_the_new_one_is_promoted() {
    let manual = ReleasePolicy {
        gate: Gate::Manual,
        ..policy()
    };
    let decision = decision_in(ReleasePhase::Gated, manual.stopping_old_first());
    assert_eq!(decision.run, BTreeMap::from([(revision('a'), REPLICAS)]));
}

#[test]
fn the_declared_revision_serves_in_the_end() {
    for policy in policies() {
        let (record, cluster) = only_running('a', Faults::NONE);
        let desired = desired(policy.stopping_old_first(), 1);
        let end = run_until_stable(&desired, &record, &cluster);
        assert_eq!(end.decision.select, revision(DECLARED), "{desired:?}");
        assert_eq!(end.decision.record.release, None, "{desired:?}");
        let only = BTreeMap::from([(revision(DECLARED), 1)]);
        assert_eq!(end.decision.run, only, "{desired:?}");
    }
}

#[test]
fn the_old_revision_starts_again_if_the_new_one_is_not_ready_within_the_deadline() {
    for policy in policies() {
        let (record, cluster) = only_running('a', Faults::NEVER_READY);
        let desired = desired(policy.stopping_old_first(), 1);
        let end = run_until_stable(&desired, &record, &cluster);
        let hold = end.decision.record.hold.unwrap();
        assert_eq!(hold.reason, HoldReason::DeadlineExceeded, "{desired:?}");
        let only = BTreeMap::from([(revision('a'), 1)]);
        assert_eq!(end.decision.run, only, "{desired:?}");
    }
}

#[test]
fn a_revision_that_fails_a_check_before_the_switch_gets_no_requests() {
    let faults = Faults {
        checks_before_fail: true,
        ..Faults::NONE
    };
    for policy in policies().into_iter().filter(|policy| policy.checks_before) {
        let (record, cluster) = only_running('a', faults);
        let desired = desired(policy.stopping_old_first(), 1);
        let end = run_until_stable(&desired, &record, &cluster);
        assert_eq!(end.switches, Vec::<String>::new(), "{desired:?}");
        let hold = end.decision.record.hold.unwrap();
        assert_eq!(hold.reason, HoldReason::CheckFailed, "{desired:?}");
        let only = BTreeMap::from([(revision('a'), 1)]);
        assert_eq!(end.decision.run, only, "{desired:?}");
    }
}

#[test]
fn the_stopped_revision_starts_again_while_a_later_one_waits_for_its_promotion() {
    let manual = ReleasePolicy {
        gate: Gate::Manual,
        ..policy()
    };
    let (_, cluster) = only_running('a', Faults::NONE);
    let cluster = cluster.with_running('a', 0).with_running('b', 1);
    let record = recorded_release(ReleasePhase::Checking, 'a', 'b', 1);
    let desired = desired(manual.stopping_old_first(), 1);
    let observation = cluster.observe(&record, &desired);
    let decision = step(&desired, &observation, &record, Timestamp::UNIX_EPOCH);
    assert_eq!(decision.select, revision('a'));
    assert_eq!(decision.run, BTreeMap::from([(revision('a'), 1)]));
}
