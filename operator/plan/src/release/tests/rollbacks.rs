//! Releases that cannot be verified, and rollbacks that fail. Each of them ends.

use super::*;

const ISOLATED: Faults = Faults {
    isolated: true,
    ..Faults::NONE
};

fn of_services() -> impl Iterator<Item = ReleasePolicy> {
    let policies = policies().into_iter();
    let policies = policies.filter(|policy| policy.traffic == Traffic::Requests);
    policies.flat_map(|policy| [policy.clone().stopping_old_first(), policy])
}

fn names(letters: &[char]) -> Vec<String> {
    letters.iter().map(|it| revision(*it).to_string()).collect()
}

#[test]
fn without_connections_a_release_switches_once_or_is_held_back_for_its_checks() {
    for policy in of_services() {
        let (record, cluster) = only_running('a', ISOLATED);
        let desired = desired(policy.clone(), REPLICAS);
        let end = run_until_stable(&desired, &record, &cluster);
        let (switches, reason): (&[char], _) = match (policy.checks_before, policy.checks_after) {
            (true, _) => (&[], Some(HoldReason::Unreachable)),
            (false, true) => (&[DECLARED, 'a'], Some(HoldReason::Unreachable)),
            (false, false) => (&[DECLARED], None),
        };
        let record = end.decision.record;
        assert_eq!(end.switches, names(switches), "{policy:?}");
        assert_eq!(record.hold.map(|hold| hold.reason), reason, "{policy:?}");
        assert_eq!(record.release, None, "{policy:?}");
        assert_eq!(
            record.unverified_revision,
            names(switches).pop(),
            "{policy:?}"
        );
    }
}

#[test]
fn a_rollback_that_does_not_answer_either_keeps_the_hold() {
    for policy in of_services() {
        let faults = Faults {
            none_answers: true,
            ..Faults::NONE
        };
        let (record, cluster) = only_running('a', faults);
        let end = run_until_stable(&desired(policy.clone(), REPLICAS), &record, &cluster);
        assert_eq!(end.switches, names(&[DECLARED, 'a']), "{policy:?}");
        let hold = end.decision.record.hold.unwrap();
        assert_eq!(hold.reason, HoldReason::DeadlineExceeded, "{policy:?}");
        assert_eq!(end.decision.record.release, None, "{policy:?}");
    }
}

#[test]
fn an_undo_to_a_revision_that_does_not_start_is_not_forgotten() {
    for policy in policies() {
        // Only the revision `c` has faults.
        let (record, cluster) = only_running('a', Faults::NEVER_READY);
        let mut cluster = cluster.with_running(DECLARED, 0);
        let desired = DesiredRelease {
            revision: revision('a'),
            command: Some(format!("undo@{}", revision(DECLARED))),
            ..desired(policy, REPLICAS)
        };
        let waiting = run_until_stable(&desired, &record, &cluster);
        assert_eq!(waiting.switches, names(&[]), "{desired:?}");
        let hold = waiting.decision.record.hold.as_ref().unwrap();
        assert_eq!(hold.reason, HoldReason::Undone, "{desired:?}");
        cluster = waiting.cluster;
        cluster.faults = Faults::NONE;
        let end = run_until_stable(&desired, &waiting.decision.record, &cluster);
        assert_eq!(end.switches, names(&[DECLARED]), "{desired:?}");
    }
}

#[test]
fn a_rollback_that_dies_three_times_is_paused_and_keeps_the_hold() {
    let mut desired = desired(policy(), REPLICAS);
    desired.command = Some(format!("undo@{}", revision('a')));
    let (mut record, cluster) = only_running(DECLARED, Faults::NONE);
    let mut cluster = cluster.with_running('a', REPLICAS);
    for second in 0..STEPS_MAX {
        let mut observation = cluster.observe(&record, &desired);
        if cluster.selected == Some(revision('a')) {
            observation.revisions.get_mut(&revision('a')).unwrap().ready = 0;
        }
        let now = simulated_cluster::at(second.try_into().unwrap());
        let decision = step(&desired, &observation, &record, now);
        if decision.record == record {
            cluster.apply(&decision, &desired);
        }
        record = decision.record;
    }
    assert_eq!(record.hold.unwrap().reason, HoldReason::Undone);
    let release = record.release.unwrap();
    assert_eq!(
        (release.deaths, release.paused_since.is_some()),
        (Some(3), true)
    );
}
