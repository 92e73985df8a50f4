//! Deliberate mistakes of the operator. A rule must find each of them.

use crate::{operator::Defect, parallel, random_faults::run};

/// Random runs for each mistake. The first run that finds it is the last one.
const RUNS_MAX: u64 = 100;

/// Each mistake, with the seed of its first run and a part of the violation that it causes. That seed
/// finds it, so the test is short. After a change of the simulator some mistakes need dozens of runs:
/// then copy the seeds that the test prints.
const PLANTED: [(Defect, u64, &str); 9] = [
    (
        Defect::ActsBeforeRecording,
        37,
        "is written without a recorded release",
    ),
    (
        Defect::DeletesBeforeRecording,
        37,
        "its deletion is not recorded",
    ),
    (Defect::UpdatesAnyVersion, 41, "but was planned over"),
    (Defect::ReportsOverAnyVersion, 37, "the status of"),
    (Defect::IgnoresNewerWriters, 88, "of its owner and now from"),
    (Defect::AdoptsForeignObjects, 43, "belongs to another owner"),
    (Defect::ForgetsCredentials, 37, "password in Secret/"),
    (Defect::RestartsPods, 37, "restart without a cause"),
    (Defect::ReportsWithoutChange, 37, "writes without a change"),
];

#[test]
fn a_rule_finds_every_planted_defect() {
    let count = u64::try_from(PLANTED.len()).unwrap();
    let missed = parallel::try_each(0..count, |index| {
        let (defect, first, expected) = PLANTED[usize::try_from(index).unwrap()];
        let mut seeds = first..first + RUNS_MAX;
        let found = seeds.find(|seed| {
            let violation = run(*seed, Some(defect)).err();
            violation.is_some_and(|violation| violation.message.contains(expected))
        });
        println!("{defect:?}: found with seed {found:?}");
        found.ok_or(defect)
    });
    assert_eq!(missed.err(), None, "no rule finds this defect");
}
