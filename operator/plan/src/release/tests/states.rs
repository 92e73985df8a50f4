//! All release policies, and many states of three revisions `a`, `b` and `c`.

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{MicroTime, Time};
use orlop_crds::release::{
    Hold, HoldReason, Promotion, ReleasePhase, ReleaseRecord, ReleaseStatus,
};

use super::{
    super::{
        BTreeMap, DesiredRelease, Gate, HandoverMode, Migrations, QuotaHeadroom, ReleasePolicy,
        Revision, RevisionState, Start, Traffic,
    },
    repetitions,
    seed::Dice,
    simulated_cluster::{DECLARED, Faults, REPLICAS, SimulatedCluster, revision_state},
};

/// Random states for each combination of a policy and a record. With one, the tests stay below 20 s
/// without optimisation.
const DEFAULT_SEEDS: u64 = 1;

pub(super) fn revision(letter: char) -> Revision {
    Revision::parse(&letter.to_string().repeat(10)).unwrap()
}

/// A policy without optional phases.
pub(super) fn policy() -> ReleasePolicy {
    ReleasePolicy {
        traffic: Traffic::Requests,
        gate: Gate::Open,
        start: Start::BeforeGate,
        preview_replicas: None,
        checks_before: false,
        checks_after: false,
        ready_at_least: 100,
        deadline: SignedDuration::from_secs(600),
        drain: SignedDuration::from_secs(5),
        keep_old: SignedDuration::ZERO,
        stops_old_first: false,
    }
}

impl ReleasePolicy {
    pub(super) fn set_traffic(&mut self, traffic: Traffic) {
        (self.traffic, self.start) = (traffic, Start::of(traffic));
    }
}

/// All combinations of the fields.
pub(super) fn policies() -> Vec<ReleasePolicy> {
    let seconds = SignedDuration::from_secs;
    let traffics = [
        Traffic::Requests,
        Traffic::Jobs(HandoverMode::Handover),
        Traffic::Jobs(HandoverMode::Overlap),
    ];
    let mut policies = vec![policy()];
    let mut combine = |set: &dyn Fn(&mut ReleasePolicy, usize), values: usize| {
        policies = policies
            .iter()
            .flat_map(|policy| {
                (0..values).map(move |value| {
                    let mut policy = policy.clone();
                    set(&mut policy, value);
                    policy
                })
            })
            .collect();
    };
    combine(&|policy, n| policy.set_traffic(traffics[n]), 3);
    let gates = [Gate::Open, Gate::After(seconds(30)), Gate::Manual];
    combine(&|policy, n| policy.gate = gates[n], 3);
    combine(&|policy, n| policy.preview_replicas = [None, Some(1)][n], 2);
    combine(&|policy, n| policy.checks_before = n == 1, 2);
    combine(&|policy, n| policy.checks_after = n == 1, 2);
    combine(&|policy, n| policy.ready_at_least = [100, 50][n], 2);
    combine(&|policy, n| policy.keep_old = seconds([0, 60][n]), 2);
    // Worker pools have no preview, no checks and no `keepOld`.
    policies.retain(|policy| {
        policy.traffic == Traffic::Requests
            || policy.preview_replicas.is_none()
                && !policy.checks_before
                && !policy.checks_after
                && policy.keep_old.is_zero()
    });
    policies
}

#[derive(Clone, Debug)]
pub(super) struct State {
    pub(super) desired: DesiredRelease,
    pub(super) record: ReleaseRecord,
    pub(super) cluster: SimulatedCluster,
}

/// Every policy with every recorded phase, pair of revisions and size. Holds, pauses, promotions,
/// the number of replicas and the running revisions are random.
pub(super) fn states(faults: Faults) -> impl Iterator<Item = State> {
    (0..repetitions(DEFAULT_SEEDS)).flat_map(move |seed| {
        let mut dice = Dice::new(seed);
        policies().into_iter().flat_map(move |policy| {
            let states = records().into_iter().map(|record| {
                let replicas = *dice.pick(&[REPLICAS, REPLICAS, REPLICAS, 0]);
                State {
                    desired: super::desired(policy.clone(), replicas),
                    record: with_random_details(record, &mut dice),
                    cluster: random_cluster(faults, &mut dice),
                }
            });
            states.collect::<Vec<_>>()
        })
    })
}

/// A stable state in which only this revision runs.
pub(super) fn only_running(letter: char, faults: Faults) -> (ReleaseRecord, SimulatedCluster) {
    let record = ReleaseRecord {
        active_revision: Some(revision(letter).to_string()),
        ..ReleaseRecord::default()
    };
    let state = revision_state(REPLICAS, REPLICAS);
    let cluster = SimulatedCluster {
        selected: Some(revision(letter)),
        revisions: BTreeMap::from([(revision(letter), state)]),
        migrations: Migrations::default(),
        faults,
        quota_headroom: QuotaHeadroom::default(),
    };
    (record, cluster)
}

pub(super) fn recorded_release(
    phase: ReleasePhase,
    from: char,
    to: char,
    from_replicas: i32,
) -> ReleaseRecord {
    let (from, to) = (revision(from).to_string(), revision(to).to_string());
    let active = if phase.is_before_switch() { &from } else { &to };
    ReleaseRecord {
        active_revision: Some(active.clone()),
        release: Some(ReleaseStatus {
            phase,
            from,
            to,
            from_replicas,
            since: Time(Timestamp::UNIX_EPOCH),
            begun: Some(MicroTime(Timestamp::UNIX_EPOCH)),
            decided: None,
            switched: None,
            promoted: None,
            paused_since: None,
            deaths: None,
            passed: Vec::new(),
            waits_for: None,
            next: None,
        }),
        ..ReleaseRecord::default()
    }
}

fn records() -> Vec<ReleaseRecord> {
    let letters = ['a', 'b', 'c'];
    let actives = letters.map(Some).into_iter().chain([None]);
    let mut records: Vec<_> = actives
        .map(|active| ReleaseRecord {
            active_revision: active.map(|letter| revision(letter).to_string()),
            ..ReleaseRecord::default()
        })
        .collect();
    for phase in ReleasePhase::ALL {
        for from in letters {
            for to in letters.into_iter().filter(|to| *to != from) {
                let from_replicas = [0, REPLICAS].into_iter();
                records.extend(from_replicas.map(|it| recorded_release(phase, from, to, it)));
            }
        }
    }
    records
}

fn with_random_details(mut record: ReleaseRecord, dice: &mut Dice) -> ReleaseRecord {
    if let Some(release) = &mut record.release {
        release.promoted = *dice.pick(&[None, None, Some(Promotion::Gate), Some(Promotion::Full)]);
        release.deaths = *dice.pick(&[None, Some(1)]);
        if release.phase.is_before_switch() && dice.below(4) == 0 {
            release.paused_since = Some(Time(Timestamp::UNIX_EPOCH));
        }
    }
    let instead = *dice.pick(&[None, None, Some('a'), Some('b')]);
    record.hold = instead.map(|letter| Hold {
        revision: revision(DECLARED).to_string(),
        instead: revision(letter).to_string(),
        reason: HoldReason::Undone,
        message: String::new(),
        origin: None,
        since: Time(Timestamp::UNIX_EPOCH),
    });
    record
}

/// Each revision is unknown, only stored, scaled to zero, starting or ready.
fn random_cluster(faults: Faults, dice: &mut Dice) -> SimulatedCluster {
    let mut revisions = BTreeMap::new();
    for letter in ['a', 'b', 'c'] {
        let state = match dice.below(5) {
            0 => None,
            1 => Some(RevisionState::default()),
            2 => Some(revision_state(0, 0)),
            4 if letter != DECLARED || !faults.never_ready => {
                Some(revision_state(REPLICAS, REPLICAS))
            }
            _ => Some(revision_state(REPLICAS, 0)),
        };
        revisions.extend(state.map(|state| (revision(letter), state)));
    }
    let selected = *dice.pick(&[None, Some('a'), Some('b'), Some('c')]);
    SimulatedCluster {
        selected: selected.map(revision),
        revisions,
        migrations: Migrations::default(),
        faults,
        quota_headroom: QuotaHeadroom::default(),
    }
}
