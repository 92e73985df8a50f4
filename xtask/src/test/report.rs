//! The report at the end of a test run.

use anyhow::{Result, bail, ensure};

use super::pool::{Outcome, Pool};
use super::priority::Priority;
use super::repeat::repeat;
use crate::progress::print_result;
use crate::stages::Stages;

/// Number of tests in the list of the slowest ones.
const SLOWEST: usize = 20;

#[derive(Default)]
pub(crate) struct Report {
    outcomes: Vec<Outcome>,
    /// Stages that could not run their tests.
    broken: Vec<String>,
}

impl Report {
    /// Runs a stage without tests. If it fails, it counts as one failed test.
    pub(crate) fn step<T>(
        &mut self,
        stages: &mut Stages,
        name: &str,
        work: impl FnOnce() -> Result<T>,
    ) -> Option<T> {
        let result = stages.run_visibly(name, work);
        if result.is_none() {
            self.broken.push(name.to_owned());
        }
        result
    }

    /// Runs a stage with tests.
    pub(crate) fn tests(
        &mut self,
        stages: &mut Stages,
        name: &str,
        run: impl FnOnce() -> Result<Vec<Outcome>>,
    ) {
        self.groups(stages, name, || vec![run()]);
    }

    /// Runs a stage with several groups of tests. If a group cannot run, the others still count.
    pub(super) fn groups(
        &mut self,
        stages: &mut Stages,
        name: &str,
        run: impl FnOnce() -> Vec<Result<Vec<Outcome>>>,
    ) {
        stages.run_visibly(name, || {
            let (mut failed, mut errors) = (0, Vec::new());
            for group in run() {
                match group {
                    Ok(outcomes) => {
                        // A later stage decides about the tests that can run again.
                        let decided = outcomes.iter().filter(|it| it.repeatable.is_none());
                        failed += decided.map(|it| it.failed.len()).sum::<usize>();
                        self.outcomes.extend(outcomes);
                    }
                    Err(error) => errors.push(format!("{error:#}")),
                }
            }
            if !errors.is_empty() {
                self.broken.push(name.to_owned());
                bail!("{}", errors.join("\n"));
            }
            ensure!(failed == 0, "{failed} failed");
            Ok(())
        });
    }

    /// Runs a stage for the live tests that have only missed a deadline, if there are any.
    pub(crate) fn repeat(&mut self, stages: &mut Stages, pool: &Pool, priority: Priority) {
        if self.outcomes.iter().all(|it| it.repeatable.is_none()) {
            return;
        }
        // If the stage fails, a test keeps its failure.
        stages.run_visibly("tests that missed a deadline, once more", || {
            repeat(&mut self.outcomes, |job| pool.run_again(priority, job))
        });
    }

    pub(crate) fn outcomes(&self) -> &[Outcome] {
        &self.outcomes
    }

    /// Prints the report. Its last line is `N passed, N failed`.
    ///
    /// # Errors
    /// A test has failed.
    pub(crate) fn finish(&self, stages: &Stages) -> Result<()> {
        print_result(&format!("{}\n\n{}", stages.table(), self.text()));
        let failed = self.failed().len();
        if failed > 0 {
            bail!("{failed} tests failed");
        }
        Ok(())
    }

    fn failed(&self) -> Vec<&String> {
        let tests = self.outcomes.iter().flat_map(|outcome| &outcome.failed);
        self.broken.iter().chain(tests).collect()
    }

    pub(super) fn text(&self) -> String {
        let mut lines = Vec::new();
        let mut by_duration: Vec<_> = self.outcomes.iter().collect();
        by_duration.sort_by_key(|outcome| std::cmp::Reverse(outcome.took));
        if !by_duration.is_empty() {
            lines.push("slowest:".to_owned());
        }
        for Outcome { name, took, .. } in by_duration.into_iter().take(SLOWEST) {
            lines.push(format!("{:>7.1} s  {name}", took.as_secs_f64()));
        }
        for Outcome { name, figures, .. } in &self.outcomes {
            if !figures.is_empty() {
                lines.extend([String::new(), name.clone()]);
                lines.extend(figures.iter().map(|figure| format!("  {figure}")));
            }
        }
        let cause = |it: &Outcome| Some(format!("  {}: {}", it.name, it.cause.as_ref()?));
        let causes: Vec<_> = self.outcomes.iter().filter_map(cause).collect();
        if !causes.is_empty() {
            lines.push("\ncauses:".to_owned());
            lines.extend(causes);
        }
        let flaky: Vec<_> = self.outcomes.iter().filter(|it| it.is_flaky).collect();
        if !flaky.is_empty() {
            lines.push("\nflaky, passed only in the second run:".to_owned());
            lines.extend(flaky.iter().map(|outcome| format!("  {}", outcome.name)));
        }
        let failed = self.failed();
        if !failed.is_empty() {
            lines.extend([String::new(), "failed:".to_owned()]);
            lines.extend(failed.iter().map(|name| format!("  {name}")));
        }
        let passed: usize = self.outcomes.iter().map(|outcome| outcome.passed).sum();
        lines.push(format!("\n{passed} passed, {} failed", failed.len()));
        lines.join("\n").trim_start().to_owned()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    fn outcome(name: &str, seconds: u64, passed: usize, failed: &[&str]) -> Outcome {
        Outcome {
            name: name.to_owned(),
            took: Duration::from_secs(seconds),
            passed,
            failed: failed.iter().map(|name| (*name).to_owned()).collect(),
            figures: vec!["figure: a.ready 3 s".to_owned()],
            ..Outcome::default()
        }
    }

    #[test]
    fn a_group_that_cannot_run_fails_its_stage_and_the_others_count() {
        let (mut stages, mut report) = (Stages::new(), Report::default());
        report.groups(&mut stages, "side by side", || {
            let stories = vec![outcome("stories::a", 1, 1, &[])];
            vec![Err(anyhow::anyhow!("there is no broker")), Ok(stories)]
        });
        assert_eq!(stages.failed(), ["side by side"]);
        assert!(report.text().ends_with("\n1 passed, 1 failed"));
    }

    #[test]
    fn the_report_ends_with_the_number_of_passed_and_failed_tests() {
        let report = Report {
            outcomes: vec![
                outcome("crds", 2, 7, &[]),
                outcome("stories::a", 9, 0, &["stories::a"]),
            ],
            broken: vec!["build".to_owned()],
        };
        let expected = "\
slowest:
    9.0 s  stories::a
    2.0 s  crds

crds
  figure: a.ready 3 s

stories::a
  figure: a.ready 3 s

failed:
  build
  stories::a

7 passed, 2 failed";
        assert_eq!(report.text(), expected);
        assert!(report.finish(&Stages::new()).is_err());
    }
}
