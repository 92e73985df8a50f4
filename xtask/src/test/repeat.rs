//! A live test that has only missed a deadline runs once more, alone. On a slow machine the other
//! tests can be the cause. A second run that passes would hide lost data, so no other failure is
//! repeated.

use anyhow::{Result, ensure};

use super::pool::{Job, Outcome};

/// With more missed deadlines, the cause is the build or the cluster.
const REPEATED_MAX: usize = 5;

// The lines of `e2e/suites/src/failure.rs`. xtask must compile without that crate.
const MISSED_DEADLINE: &str = "failure: a deadline was missed";
const OTHER_FAILURE: &str = "failure: an assertion or a step has failed";
const DATA_AWAITED: &str = "data awaited:";
const DATA_FOUND: &str = "data found:";
/// The standard library prints this for each panic.
const PANIC: &str = " panicked at ";

/// Whether the log of a failed live test shows a missed deadline and nothing worse. `is_killed`: the
/// test has exceeded its time limit.
pub(super) fn has_only_missed_a_deadline(log: &str, is_killed: bool) -> bool {
    let count = |line| log.matches(line).count();
    (is_killed || log.contains(MISSED_DEADLINE))
        && count(OTHER_FAILURE) + count(PANIC) == 0
        && count(DATA_AWAITED) == count(DATA_FOUND)
}

/// Runs the tests that have missed a deadline again, and replaces their outcomes. The first one that
/// fails again ends this, so a broken build takes longer by one test at most.
///
/// # Errors
/// A test has failed again, or too many have missed a deadline.
pub(super) fn repeat(
    outcomes: &mut [Outcome],
    mut run: impl FnMut(Job) -> Result<Outcome>,
) -> Result<()> {
    let late = outcomes.iter().filter(|it| it.repeatable.is_some()).count();
    ensure!(
        late <= REPEATED_MAX,
        "{late} tests have missed a deadline; above {REPEATED_MAX}, none is repeated"
    );
    for outcome in outcomes {
        let Some(job) = outcome.repeatable.take() else {
            continue;
        };
        let first = std::mem::replace(outcome, run(job)?);
        outcome.cause = outcome.cause.take().or(first.cause);
        outcome.is_flaky = outcome.failed.is_empty();
        ensure!(
            outcome.is_flaky,
            "{} has failed again, so no further test is repeated",
            outcome.name
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::time::Duration;

    use super::*;
    use crate::stages::Stages;
    use crate::test::pool::tests::{job, pool};
    use crate::test::{Priority, Report};

    const SLOW: &str = "exec sleep 60";

    /// Result of a run of tests.
    struct Run {
        has_passed: bool,
        report: String,
        failed_stages: Vec<String>,
        /// The tests in the order of their starts.
        starts: String,
        /// Log of the first run of the test `a`.
        first_log: String,
    }

    /// Runs the tests `a`, `b` and so on. Each has a script for its first run, and one for all others.
    fn run(name: &str, is_live: bool, scripts: &[(&str, &str)]) -> Run {
        let pool = pool(name);
        let jobs = ('a'..).zip(scripts).map(|(test, (first, later))| {
            let script = format!(
                "printf {test} >> starts; if [ -e {test} ]; then {later}; else touch {test}; {first}; fi"
            );
            let seconds = if first.ends_with(SLOW) { 5 } else { 60 };
            Job {
                folder: pool.logs.clone(),
                limit: Duration::from_secs(seconds),
                is_live,
                ..job(&script, Some(&test.to_string()))
            }
        });
        let (mut stages, mut report) = (Stages::new(), Report::default());
        report.tests(&mut stages, "tests", || pool.run(jobs.collect(), 1));
        report.repeat(&mut stages, &pool, Priority::Shared);
        let read = |file| fs::read_to_string(pool.logs.join(file)).unwrap();
        let run = Run {
            has_passed: report.finish(&stages).is_ok(),
            report: report.text(),
            failed_stages: stages.failed().into_iter().map(str::to_owned).collect(),
            starts: read("starts"),
            first_log: read("shell.a.log"),
        };
        fs::remove_dir_all(&pool.logs).unwrap();
        run
    }

    fn failing(lines: &[&str]) -> String {
        format!("printf '{}\\n'; exit 1", lines.join("\\n"))
    }

    #[test]
    fn a_test_that_misses_a_deadline_runs_again_after_all_others_and_is_listed_as_flaky() {
        let late = failing(&[DATA_AWAITED, DATA_FOUND, MISSED_DEADLINE, "Error: no pod"]);
        let scripts = [(&*late, "true"), ("true", "false"), (SLOW, "true")];
        let run = run("flaky", true, &scripts);
        assert_eq!(run.starts, "abcac");
        assert!(run.has_passed && run.failed_stages.is_empty());
        let end = "second run:\n  shell::a\n  shell::c\n\n3 passed, 0 failed";
        assert!(run.report.ends_with(end), "{}", run.report);
        assert!(run.report.contains("causes:\n  shell::a: no pod\n"));
        assert!(run.first_log.contains(MISSED_DEADLINE));
    }

    #[test]
    fn a_failure_that_can_mean_lost_data_is_never_repeated() {
        let failures = [
            failing(&[OTHER_FAILURE]),
            failing(&[DATA_AWAITED, MISSED_DEADLINE]),
            failing(&[MISSED_DEADLINE, OTHER_FAILURE]),
            failing(&["thread main panicked at keys.rs:7", MISSED_DEADLINE]),
            failing(&["the test has no namespace"]),
            format!("echo '{DATA_AWAITED}'; {SLOW}"),
            // The test hangs while it deletes its namespace.
            format!("echo '{OTHER_FAILURE}'; {SLOW}"),
        ];
        let scripts: Vec<_> = failures.iter().map(|it| (it.as_str(), "true")).collect();
        let run = run("lost", true, &scripts);
        assert_eq!(run.starts, "abcdefg");
        assert!(!run.has_passed && run.report.ends_with("\n0 passed, 7 failed"));
    }

    #[test]
    fn a_test_without_the_cluster_is_never_repeated() {
        let run = run("unit", false, &[(&failing(&[MISSED_DEADLINE]), "true")]);
        assert_eq!((&*run.starts, run.has_passed), ("a", false));
    }

    #[test]
    fn the_first_test_that_fails_again_is_the_last_that_is_repeated() {
        let late = &*failing(&[MISSED_DEADLINE]);
        let scripts = [(late, "true"), (late, late), (late, "true")];
        let run = run("again", true, &scripts);
        assert_eq!((&*run.starts, run.has_passed), ("abcab", false));
        assert!(run.report.contains("second run:\n  shell::a\n\nfailed:"));
        assert!(run.report.ends_with("\n1 passed, 2 failed"));
    }

    #[test]
    fn no_test_is_repeated_if_many_have_missed_a_deadline() {
        let late = &*failing(&[MISSED_DEADLINE]);
        let run = run("broken", true, &[(late, "true"); REPEATED_MAX + 1]);
        assert_eq!((&*run.starts, run.has_passed), ("abcdef", false));
    }

    #[test]
    fn the_suites_print_the_lines_that_the_runner_reads() {
        let suites = include_str!("../../../e2e/suites/src/failure.rs");
        for (name, line) in [
            ("MISSED_DEADLINE", MISSED_DEADLINE),
            ("OTHER_FAILURE", OTHER_FAILURE),
            ("DATA_AWAITED", DATA_AWAITED),
            ("DATA_FOUND", DATA_FOUND),
        ] {
            let constant = format!("{name}: &str = {line:?};");
            assert!(suites.contains(&constant), "{constant}");
        }
    }
}
