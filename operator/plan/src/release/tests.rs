//! Tests of the release state machine.
//!
//! Most tests start from many combinations of a release policy, a recorded status and running
//! revisions. A simulated cluster applies each decision at once. The state machine must reach a
//! stable state within a limited number of decisions.

mod commands;
mod migrations;
mod pod_replacement;
mod quota_headroom;
mod random_events;
mod rollbacks;
#[allow(dead_code, reason = "the simulators use the rest of it")]
#[path = "../../tests/simulator/seed.rs"]
mod seed;
mod simulated_cluster;
mod states;
mod stopping_old_first;

use jiff::{SignedDuration, Timestamp};
use orlop_crds::release::{HoldReason, ReleasePhase, ReleaseRecord};

use self::{
    simulated_cluster::{DECLARED, Faults, REPLICAS, SimulatedCluster},
    states::{only_running, policies, policy, recorded_release, revision, states},
};
use super::*;

/// Most decisions until the cluster is stable: the release in progress ends or returns, the next
/// one completes, and if that fails another one returns. Each release has nine phases.
const DECISIONS_MAX: usize = 30;
/// Most steps until the cluster is stable. Each decision is followed by its application, and some
/// by a timer.
const STEPS_MAX: usize = 200;
/// Most decisions while the cluster does not change: no phase is entered twice.
const PHASES_MAX: usize = 10;

/// Repetitions of a randomised test: `ORLOP_SIM_SEEDS`, or the default.
fn repetitions(default: u64) -> u64 {
    let configured = std::env::var("ORLOP_SIM_SEEDS");
    configured.map_or(default, |count| count.parse().expect("a number"))
}

fn desired(policy: ReleasePolicy, replicas: i32) -> DesiredRelease {
    DesiredRelease {
        revision: revision(DECLARED),
        replicas,
        policy,
        command: None,
        instead: None,
    }
}

/// A state in which no step changes anything any more.
struct StableState {
    decision: Decision,
    cluster: SimulatedCluster,
    /// Answered commands, without those of [`user_command`].
    answers: usize,
    /// Revisions that became active, in their order.
    switches: Vec<String>,
}

/// Applies decisions until nothing changes. If the release waits for a user, the user lets it
/// continue.
fn run_until_stable(
    desired: &DesiredRelease,
    record: &ReleaseRecord,
    cluster: &SimulatedCluster,
) -> StableState {
    let (mut desired, mut record, mut cluster) = (desired.clone(), record.clone(), cluster.clone());
    let mut now = Timestamp::UNIX_EPOCH;
    let (mut decisions, mut answers, mut commands) = (0, 0, 0);
    let mut switches = Vec::new();
    for _ in 0..STEPS_MAX {
        let observation = cluster.observe(&record, &desired);
        let decision = step(&desired, &observation, &record, now);
        if decision.record != record {
            answers += usize::from(decision.record.command != record.command);
            let active = decision.record.active_revision.clone();
            switches.extend(active.filter(|it| Some(it) != record.active_revision.as_ref()));
            decisions += 1;
            assert!(
                decisions <= DECISIONS_MAX + 3 * commands,
                "too many decisions: {:?} after {record:?} in {cluster:?}",
                decision.record
            );
            record = decision.record;
            continue;
        }
        let before = cluster.clone();
        cluster.apply(&decision, &desired);
        if cluster != before {
            continue;
        }
        if let Some(wake_at) = decision.wake_at {
            assert!(
                wake_at > now,
                "woken again without a change: {record:?} in {cluster:?}"
            );
            now = wake_at;
        } else if let Some(command) = user_command(&record, commands) {
            desired.command = Some(command);
            commands += 1;
        } else {
            return StableState {
                decision,
                cluster,
                answers: answers - commands,
                switches,
            };
        }
    }
    panic!(
        "never stable: {record:?} in {cluster:?}, command {:?}",
        desired.command
    );
}

/// The command that lets a waiting release continue. `number` distinguishes repeated commands.
fn user_command(record: &ReleaseRecord, number: usize) -> Option<String> {
    let release = record.release.as_ref()?;
    let verb = match (release.phase, release.paused_since.is_some()) {
        (_, true) => "resume",
        (ReleasePhase::Gated, false) => "promote",
        _ => return None,
    };
    Some(format!("{verb}@{}#{number}", release.to))
}

#[test]
fn the_target_revision_serves_in_the_end_from_every_state() {
    for state in states(Faults::NONE) {
        let end = run_until_stable(&state.desired, &state.record, &state.cluster);
        let record = &end.decision.record;
        let instead = record.hold.as_ref().map(|hold| hold.instead.clone());
        let target = instead.unwrap_or_else(|| state.desired.revision.to_string());
        assert_eq!(record.active_revision, Some(target), "from {state:?}");
        assert_eq!(
            end.decision.select.to_string(),
            record.active_revision.clone().unwrap()
        );
        assert_eq!(record.release, None, "from {state:?}");
        let only = BTreeMap::from([(end.decision.select.clone(), state.desired.replicas)]);
        assert_eq!(end.decision.run, only, "from {state:?}");
        assert_eq!(
            end.cluster.ready(&end.decision.select),
            state.desired.replicas,
            "from {state:?}"
        );
        if state.record.hold.is_none() {
            assert_eq!(record.hold, None, "from {state:?}");
        }
    }
}

#[test]
fn a_revision_that_never_becomes_ready_is_held_back_unless_no_other_is_ready() {
    for state in states(Faults::NEVER_READY) {
        let end = run_until_stable(&state.desired, &state.record, &state.cluster);
        let context = format!("{:?} from {state:?}", end.decision);
        assert_eq!(end.decision.wake_at, None, "{context}");
        if state.desired.replicas == 0 {
            continue;
        }
        if end.decision.record.hold.is_some() {
            assert_eq!(end.decision.record.release, None, "{context}");
            assert_ne!(end.decision.select, revision(DECLARED), "{context}");
            assert_eq!(
                end.cluster.ready(&end.decision.select),
                state.desired.replicas,
                "{context}"
            );
        } else {
            let replicas = end.decision.run.get(&revision(DECLARED));
            assert!(replicas.is_some_and(|replicas| *replicas > 0), "{context}");
            let jobs = matches!(state.desired.policy.traffic, Traffic::Jobs(_));
            let is_any_ready = end.cluster.revisions.values().any(|state| state.ready > 0);
            assert!(jobs || !is_any_ready, "{context}");
        }
    }
}

#[test]
fn a_failed_check_holds_the_revision_back() {
    for (before, after) in [(true, false), (false, true), (true, true)] {
        for policy in policies() {
            let has_check = policy.checks_before && before || policy.checks_after && after;
            if !has_check || policy.traffic != Traffic::Requests {
                continue;
            }
            let faults = Faults {
                checks_before_fail: before,
                checks_after_fail: after,
                ..Faults::NONE
            };
            let (record, cluster) = only_running('a', faults);
            let desired = desired(policy, REPLICAS);
            let end = run_until_stable(&desired, &record, &cluster);
            let hold = end.decision.record.hold.unwrap();
            assert_eq!(hold.reason, HoldReason::CheckFailed, "{desired:?}");
            assert_eq!(hold.message, "check failed");
            assert_eq!(end.decision.select, revision('a'), "{desired:?}");
            assert_eq!(end.decision.run.len(), 1, "{desired:?}");
        }
    }
}

#[test]
fn a_revision_that_exceeds_the_deadline_is_held_back_and_the_next_one_is_released() {
    for policy in policies() {
        let (record, cluster) = only_running('a', Faults::NEVER_READY);
        let desired = desired(policy, REPLICAS);
        let end = run_until_stable(&desired, &record, &cluster);
        let hold = end.decision.record.hold.clone().unwrap();
        assert_eq!(hold.reason, HoldReason::DeadlineExceeded, "{desired:?}");
        assert_eq!(end.decision.select, revision('a'), "{desired:?}");
        // Only the revision `c` has faults.
        let next = DesiredRelease {
            revision: revision('b'),
            ..desired
        };
        let end = run_until_stable(&next, &end.decision.record, &end.cluster);
        assert_eq!(end.decision.record.hold, None, "{next:?}");
        assert_eq!(end.decision.select, revision('b'), "{next:?}");
    }
}

#[test]
fn checks_without_a_result_fail_at_the_deadline() {
    for policy in policies() {
        if !(policy.checks_before || policy.checks_after) || policy.traffic != Traffic::Requests {
            continue;
        }
        let (record, cluster) = only_running('a', Faults::CHECKS_PENDING);
        let desired = desired(policy, REPLICAS);
        let end = run_until_stable(&desired, &record, &cluster);
        let hold = end.decision.record.hold.unwrap();
        assert_eq!(hold.reason, HoldReason::DeadlineExceeded, "{desired:?}");
        assert_eq!(end.decision.select, revision('a'), "{desired:?}");
    }
}

#[test]
fn requests_return_to_the_old_revision_if_the_switch_is_not_verified_within_the_deadline() {
    for policy in policies() {
        if policy.traffic != Traffic::Requests {
            continue;
        }
        let (record, cluster) = only_running('a', Faults::UNREACHABLE);
        let desired = desired(policy, REPLICAS);
        let end = run_until_stable(&desired, &record, &cluster);
        let hold = end.decision.record.hold.unwrap();
        assert_eq!(hold.reason, HoldReason::DeadlineExceeded, "{desired:?}");
        assert_eq!(end.decision.select, revision('a'), "{desired:?}");
    }
}

#[test]
fn a_revision_that_loses_all_replicas_three_times_after_the_switch_is_held_back() {
    for policy in policies() {
        if policy.traffic != Traffic::Requests {
            continue;
        }
        let desired = desired(policy, REPLICAS);
        let (mut record, mut cluster) = only_running('a', Faults::NONE);
        let (mut now, mut commands, mut deaths) = (Timestamp::UNIX_EPOCH, 0, None);
        let new = revision(DECLARED);
        for _ in 0..500 {
            let mut desired = desired.clone();
            desired.command = user_command(&record, commands);
            let mut observation = cluster.observe(&record, &desired);
            let is_active = record.active_revision == Some(new.to_string());
            let is_selected = cluster.selected.as_ref() == Some(&new);
            if is_active && is_selected && cluster.ready(&revision('a')) > 0 {
                let state = observation.revisions.get_mut(&new).unwrap();
                (state.ready, observation.verification) = (0, Verification::Failing);
            }
            let decision = step(&desired, &observation, &record, now);
            deaths = record.release.as_ref().and_then(|release| release.deaths);
            commands += 1;
            now += SignedDuration::from_secs(1);
            if decision.record == record {
                cluster.apply(&decision, &desired);
            } else {
                record = decision.record;
            }
            if record.hold.is_some() {
                break;
            }
        }
        assert_eq!(
            record.hold.clone().unwrap().reason,
            HoldReason::Died,
            "{desired:?}"
        );
        assert_eq!(deaths, Some(2), "{desired:?}");
        let end = run_until_stable(&desired, &record, &cluster);
        assert_eq!(end.decision.select, revision('a'), "{desired:?}");
    }
}

#[test]
fn a_recorded_decision_is_repeated_while_nothing_changes() {
    for state in states(Faults::NONE) {
        let mut record = state.record.clone();
        let mut decisions = 0;
        loop {
            let observation = state.cluster.observe(&record, &state.desired);
            let decision = step(&state.desired, &observation, &record, Timestamp::UNIX_EPOCH);
            let active = decision.record.active_revision.clone();
            assert_eq!(active, Some(decision.select.to_string()), "from {state:?}");
            assert!(
                decision.run.contains_key(&decision.select),
                "from {state:?}"
            );
            if decision.record == record {
                break;
            }
            record = decision.record;
            decisions += 1;
            assert!(decisions <= PHASES_MAX, "{record:?} from {state:?}");
        }
    }
}

#[test]
fn the_only_ready_revision_is_never_stopped() {
    for state in states(Faults::NONE) {
        let observation = state.cluster.observe(&state.record, &state.desired);
        let epoch = Timestamp::UNIX_EPOCH;
        let decision = step(&state.desired, &observation, &state.record, epoch);
        let mut ready = observation
            .revisions
            .iter()
            .filter(|(_, state)| state.ready > 0);
        let (Some((only, _)), None) = (ready.next(), ready.next()) else {
            continue;
        };
        let is_serving = observation.selected.as_ref() == Some(only)
            && state.record.active_revision == Some(only.to_string());
        let is_applied = decision.record == state.record && state.desired.replicas > 0;
        if is_serving && is_applied && state.desired.policy.traffic == Traffic::Requests {
            let replicas = decision.run.get(only);
            assert!(
                replicas.is_some_and(|replicas| *replicas > 0),
                "{decision:?} from {state:?}"
            );
        }
    }
}

#[test]
fn the_old_revision_keeps_its_replicas_until_its_drain_is_over() {
    for state in states(Faults::NONE) {
        let observation = state.cluster.observe(&state.record, &state.desired);
        let epoch = Timestamp::UNIX_EPOCH;
        let decision = step(&state.desired, &observation, &state.record, epoch);
        let Some(release) = &decision.record.release else {
            continue;
        };
        if release.phase.is_before_switch() || state.desired.policy.traffic != Traffic::Requests {
            continue;
        }
        let from = Revision::parse(&release.from).unwrap();
        let replicas = decision.run[&from];
        assert!(
            replicas >= release.from_replicas,
            "{decision:?} from {state:?}"
        );
        let running = observation
            .revisions
            .get(&from)
            .and_then(|state| state.replicas)
            .unwrap_or(0);
        assert!(
            release.from_replicas == 0 || replicas >= running,
            "{decision:?} from {state:?}"
        );
    }
}

#[test]
fn a_promoted_revision_has_all_its_replicas_before_the_switch() {
    for gate in [Gate::After(SignedDuration::from_secs(30)), Gate::Manual] {
        let mut policy = policy();
        (policy.gate, policy.preview_replicas) = (gate, Some(1));
        let mut desired = desired(policy, REPLICAS);
        desired.command = Some(format!("promote@{}", desired.revision));
        let (_, cluster) = only_running('a', Faults::NONE);
        let mut cluster = cluster.with_running(DECLARED, 1);
        let mut record = recorded_release(ReleasePhase::Gated, 'a', DECLARED, REPLICAS);
        let mut now = Timestamp::UNIX_EPOCH;
        loop {
            let observation = cluster.observe(&record, &desired);
            let decision = step(&desired, &observation, &record, now);
            if decision.select == desired.revision {
                assert_eq!(cluster.ready(&desired.revision), REPLICAS);
                break;
            }
            now += SignedDuration::from_secs(1);
            if decision.record == record {
                cluster.apply(&decision, &desired);
            } else {
                record = decision.record;
            }
        }
    }
}

#[test]
fn old_workers_stop_only_when_new_ones_are_ready_and_may_finish_their_jobs() {
    for mode in [HandoverMode::Handover, HandoverMode::Overlap] {
        let mut policy = policy();
        policy.set_traffic(Traffic::Jobs(mode));
        let desired = desired(policy, REPLICAS);
        let (mut record, mut cluster) = only_running('a', Faults::NONE);
        let mut is_drained = false;
        loop {
            let mut observation = cluster.observe(&record, &desired);
            let is_new_ready = cluster.ready(&desired.revision) == REPLICAS;
            let phase = record.release.as_ref().map(|release| release.phase);
            if phase == Some(ReleasePhase::Draining) && !is_drained {
                // Two of the old workers still run their last jobs.
                observation.revisions.get_mut(&revision('a')).unwrap().pods = 2;
            }
            let decision = step(&desired, &observation, &record, Timestamp::UNIX_EPOCH);
            let old = decision.run.get(&revision('a')).copied();
            assert!(
                is_new_ready || old == Some(REPLICAS),
                "{mode:?}: {decision:?}"
            );
            if decision.record != record {
                record = decision.record;
            } else if phase == Some(ReleasePhase::Draining) && !is_drained {
                assert_eq!(old, Some(0), "{mode:?}");
                is_drained = true;
            } else if record.release.is_none() {
                assert!(is_drained, "{mode:?}");
                assert_eq!(old, None);
                break;
            } else {
                cluster.apply(&decision, &desired);
            }
        }
    }
}

#[test]
fn workers_are_promoted_before_their_start_or_while_both_revisions_take_jobs() {
    let new_replicas = [
        (HandoverMode::Handover, None),
        (HandoverMode::Overlap, Some(REPLICAS)),
    ];
    for (mode, expected) in new_replicas {
        let mut policy = policy();
        policy.set_traffic(Traffic::Jobs(mode));
        policy.gate = Gate::Manual;
        let desired = desired(policy, REPLICAS);
        let (mut record, mut cluster) = only_running('a', Faults::NONE);
        let gated = loop {
            let observation = cluster.observe(&record, &desired);
            let decision = step(&desired, &observation, &record, Timestamp::UNIX_EPOCH);
            if decision.record != record {
                record = decision.record;
                continue;
            }
            cluster.apply(&decision, &desired);
            if decision.record.release.clone().unwrap().phase == ReleasePhase::Gated {
                break decision;
            }
        };
        let new = gated.run.get(&revision(DECLARED)).copied();
        assert_eq!(new, expected, "{mode:?}");
        assert_eq!(gated.run[&revision('a')], REPLICAS, "{mode:?}");
    }
}
