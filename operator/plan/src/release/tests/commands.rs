//! Commands of users, in many states.

use jiff::Timestamp;
use orlop_crds::release::{CommandOutcome, ReleasePhase, ReleaseRecord, Verb};

use super::{
    super::{Gate, HandoverMode, ReleasePolicy, Revision, Traffic, step},
    desired, policies, run_until_stable,
    simulated_cluster::{DECLARED, Faults, REPLICAS},
    states::{State, only_running, policy, recorded_release, revision, states},
};

fn with_command(mut state: State, verb: Verb, revision: &Revision) -> State {
    state.desired.command = Some(format!("{}@{revision}", verb.as_str()));
    state
}

fn without_answer(record: &ReleaseRecord) -> ReleaseRecord {
    ReleaseRecord {
        command: None,
        ..record.clone()
    }
}

/// All states, each with one command. Verbs and revisions take turns.
fn states_with_commands() -> impl Iterator<Item = State> {
    let commands = Verb::ALL
        .into_iter()
        .flat_map(|verb| ['a', 'b', 'c'].map(|letter| (verb, revision(letter))));
    let commands: Vec<_> = commands.collect();
    states(Faults::NONE)
        .zip(commands.into_iter().cycle())
        .map(|(state, (verb, revision))| with_command(state, verb, &revision))
}

#[test]
fn every_command_is_answered_exactly_once() {
    for state in states_with_commands() {
        let end = run_until_stable(&state.desired, &state.record, &state.cluster);
        assert_eq!(end.answers, 1, "{:?} from {state:?}", end.decision.record);
    }
}

#[test]
fn a_refused_command_changes_nothing() {
    let mut refused = 0;
    for state in states_with_commands() {
        let observation = state.cluster.observe(&state.record, &state.desired);
        let epoch = Timestamp::UNIX_EPOCH;
        let with = step(&state.desired, &observation, &state.record, epoch);
        let answer = with.record.command.as_ref();
        if answer.is_none_or(|answer| answer.outcome == CommandOutcome::Done) {
            continue;
        }
        let mut desired = state.desired.clone();
        desired.command = None;
        let without = step(&desired, &observation, &state.record, epoch);
        assert_eq!(
            without_answer(&with.record),
            without.record,
            "from {state:?}"
        );
        assert_eq!(
            (with.select, with.run),
            (without.select, without.run),
            "from {state:?}"
        );
        refused += 1;
    }
    assert!(refused > 1000, "only {refused} commands were refused");
}

#[test]
fn a_command_for_a_revision_that_is_not_being_released_is_refused() {
    let verbs = [
        Verb::Promote,
        Verb::PromoteFull,
        Verb::Abort,
        Verb::Pause,
        Verb::Resume,
    ];
    for verb in verbs {
        for phase in ReleasePhase::ALL {
            let (_, cluster) = only_running('a', Faults::NONE);
            let state = State {
                desired: desired(policy(), REPLICAS),
                record: recorded_release(phase, 'a', DECLARED, REPLICAS),
                cluster: cluster.with_running(DECLARED, REPLICAS),
            };
            let state = with_command(state, verb, &revision('b'));
            let observation = state.cluster.observe(&state.record, &state.desired);
            let epoch = Timestamp::UNIX_EPOCH;
            let decision = step(&state.desired, &observation, &state.record, epoch);
            let answer = decision.record.command.unwrap();
            assert_eq!(
                answer.outcome,
                CommandOutcome::Refused,
                "{verb:?} in {phase:?}"
            );
        }
    }
}

#[test]
fn an_invalid_command_is_refused_with_an_answer() {
    let (record, cluster) = only_running(DECLARED, Faults::NONE);
    for text in [
        "",
        "abort",
        "abort@",
        "abort@nonsense",
        "explode@aaaaaaaaaa",
    ] {
        let mut desired = desired(policy(), REPLICAS);
        desired.command = Some(text.to_owned());
        let observation = cluster.observe(&record, &desired);
        let decision = step(&desired, &observation, &record, Timestamp::UNIX_EPOCH);
        let answer = decision.record.command.unwrap();
        assert_eq!(answer.outcome, CommandOutcome::Refused, "{text}");
        assert_eq!(answer.command, text);
    }
}

#[test]
fn abort_and_undo_return_to_the_old_revision_from_every_phase() {
    for state in states(Faults::NONE) {
        let Some(release) = state.record.release.clone() else {
            continue;
        };
        let from = Revision::parse(&release.from).unwrap();
        let is_old_known = state.cluster.revisions.contains_key(&from);
        if release.to != state.desired.revision.to_string() || !is_old_known {
            continue;
        }
        let to = state.desired.revision.clone();
        for state in [
            with_command(state.clone(), Verb::Abort, &to),
            with_command(state, Verb::Undo, &from),
        ] {
            let end = run_until_stable(&state.desired, &state.record, &state.cluster);
            assert_eq!(
                end.decision.select, from,
                "{:?} from {state:?}",
                end.decision.record
            );
            let hold = end.decision.record.hold.unwrap();
            assert_eq!(hold.revision, to.to_string(), "from {state:?}");
        }
    }
}

#[test]
fn undo_needs_no_promotion_and_a_later_promotion_ends_the_hold() {
    for policy in policies() {
        let (record, cluster) = only_running(DECLARED, Faults::NONE);
        let cluster = cluster.with_running('b', 0);
        let mut desired = desired(policy, REPLICAS);
        desired.command = Some(format!("undo@{}", revision('b')));
        let undone = run_until_stable(&desired, &record, &cluster);
        assert_eq!(undone.decision.select, revision('b'), "{desired:?}");
        assert_eq!(undone.answers, 1, "it waited for a user: {desired:?}");
        desired.command = Some(format!("promote-full@{}", revision(DECLARED)));
        let promoted = run_until_stable(&desired, &undone.decision.record, &undone.cluster);
        assert_eq!(promoted.decision.select, revision(DECLARED), "{desired:?}");
        assert_eq!(promoted.decision.record.hold, None, "{desired:?}");
    }
}

#[test]
fn a_full_promotion_ends_a_running_check_and_another_one_does_not() {
    let policy = ReleasePolicy {
        checks_before: true,
        checks_after: true,
        ..policy()
    };
    for phase in [ReleasePhase::Checking, ReleasePhase::Draining] {
        for (verb, served) in [(Verb::PromoteFull, DECLARED), (Verb::Promote, 'a')] {
            let (_, cluster) = only_running('a', Faults::CHECKS_PENDING);
            let mut cluster = cluster.with_running(DECLARED, REPLICAS);
            let record = recorded_release(phase, 'a', DECLARED, REPLICAS);
            cluster.selected = Revision::parse(record.active_revision.as_ref().unwrap());
            let mut desired = desired(policy.clone(), REPLICAS);
            desired.command = Some(format!("{}@{}", verb.as_str(), revision(DECLARED)));
            let end = run_until_stable(&desired, &record, &cluster);
            assert_eq!(
                end.decision.select,
                revision(served),
                "{verb:?} in {phase:?}"
            );
        }
    }
}

#[test]
fn a_paused_release_stays_in_its_phase_until_it_is_resumed() {
    let mut desired = desired(policy(), REPLICAS);
    for phase in ReleasePhase::ALL
        .into_iter()
        .filter(|it| it.is_before_switch())
    {
        let (_, cluster) = only_running('a', Faults::NONE);
        let cluster = cluster.with_running(DECLARED, REPLICAS);
        let mut record = recorded_release(phase, 'a', DECLARED, REPLICAS);
        desired.command = Some(format!("pause@{}", revision(DECLARED)));
        for _ in 0..5 {
            let observation = cluster.observe(&record, &desired);
            let decision = step(&desired, &observation, &record, Timestamp::UNIX_EPOCH);
            assert_eq!(decision.wake_at, None, "{phase:?}");
            record = decision.record;
        }
        assert_eq!(record.release.clone().unwrap().phase, phase);
        desired.command = Some(format!("resume@{}", revision(DECLARED)));
        let end = run_until_stable(&desired, &record, &cluster);
        assert_eq!(end.decision.select, revision(DECLARED), "{phase:?}");
        assert_eq!(end.answers, 1);
    }
}

#[test]
fn a_promotion_before_the_release_begins_takes_effect() {
    let mut policy = policy();
    policy.gate = Gate::Manual;
    for traffic in [Traffic::Requests, Traffic::Jobs(HandoverMode::Handover)] {
        policy.set_traffic(traffic);
        let (record, cluster) = only_running('a', Faults::NONE);
        let mut desired = desired(policy.clone(), REPLICAS);
        desired.command = Some(format!("promote@{}", revision(DECLARED)));
        let end = run_until_stable(&desired, &record, &cluster);
        assert_eq!((end.decision.select, end.answers), (revision(DECLARED), 1));
    }
}
