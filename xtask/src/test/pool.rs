//! Runs tests side by side, each in a process of its own with a log file and a time limit.

use std::collections::VecDeque;
use std::ffi::OsString;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, ExitStatus, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};

use super::machine::Machine;
use super::output::{Output, cause, tail};
use super::priority::Priority;
use super::repeat::has_only_missed_a_deadline;
use crate::progress::Progress;
use crate::{cargo, process_tree};

/// How often the ends of processes are checked.
const INTERVAL: Duration = Duration::from_millis(50);
/// How long a stage waits in all for memory and processor time while none of its tests run. After that it
/// runs one test at a time.
const IDLE_WAIT_MAX: Duration = Duration::from_mins(2);
/// Lines of a failed test's log that are printed.
const TAIL: usize = 80;

/// A process that runs one test, or all tests of a program.
#[derive(Clone, Debug)]
pub(crate) struct Job {
    /// Name of the program.
    pub(crate) program: String,
    /// Name of the test in the program. `None` for all tests.
    pub(crate) test: Option<String>,
    pub(crate) executable: PathBuf,
    pub(crate) arguments: Vec<String>,
    /// The working directory.
    pub(crate) folder: PathBuf,
    pub(crate) variables: Vec<(String, OsString)>,
    pub(crate) limit: Duration,
    /// Whether it is a test of the local Kubernetes.
    pub(crate) is_live: bool,
}

/// The result of a job.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outcome {
    pub(crate) name: String,
    pub(crate) took: Duration,
    /// Number of tests that passed.
    pub(crate) passed: usize,
    /// Names of the tests that failed.
    pub(crate) failed: Vec<String>,
    /// Why it has failed. A flaky test keeps the cause of its first run.
    pub(super) cause: Option<String>,
    pub(crate) figures: Vec<String>,
    /// The job, if it has only missed a deadline and may run again.
    pub(super) repeatable: Option<Job>,
    /// Whether it has passed only in its second run.
    pub(super) is_flaky: bool,
}

impl Job {
    pub(crate) fn name(&self) -> String {
        match &self.test {
            Some(test) => format!("{}::{test}", self.program),
            None => self.program.clone(),
        }
    }

    /// Adds environment variables.
    pub(crate) fn set(&mut self, variables: &[(impl AsRef<str>, impl AsRef<str>)]) {
        for (name, value) in variables {
            let variable = (name.as_ref().to_owned(), value.as_ref().into());
            self.variables.push(variable);
        }
    }

    fn log(&self, logs: &Path) -> PathBuf {
        let name = self.name().replace("::", ".").replace('/', ".");
        logs.join(format!("{name}.log"))
    }

    fn start(&self, log: &Path, priority: Priority) -> Result<Child> {
        let file =
            File::create(log).with_context(|| format!("failed to create {}", log.display()))?;
        let mut command = priority.command(&self.executable);
        for (name, _) in std::env::vars_os() {
            if cargo::is_of_package(&name.to_string_lossy()) {
                command.env_remove(name);
            }
        }
        command
            .args(&self.arguments)
            .current_dir(&self.folder)
            .env("CARGO_MANIFEST_DIR", &self.folder)
            // The backtrace of an error would fill the end of the log, which is printed.
            .env("RUST_LIB_BACKTRACE", "0")
            .envs(self.variables.iter().map(|(name, value)| (name, value)))
            .stdin(Stdio::null())
            .stdout(file.try_clone()?)
            .stderr(file)
            .spawn()
            .with_context(|| format!("failed to start {}", self.executable.display()))
    }

    /// The outcome, from the log's text and from the problem that ended the process, if there was one.
    fn outcome(&self, took: Duration, log: &str, problem: Option<&str>) -> Outcome {
        let output = Output::parse(log);
        let mut failed: Vec<_> = output
            .failed
            .iter()
            .map(|test| format!("{}::{test}", self.program))
            .collect();
        if let Some(problem) = problem
            && failed.is_empty()
        {
            failed.push(format!("{} ({problem})", self.name()));
        }
        let is_repeatable = self.is_live
            && !failed.is_empty()
            && has_only_missed_a_deadline(log, took >= self.limit);
        Outcome {
            name: self.name(),
            took,
            // Programs without cargo's test harness count as one test.
            passed: output.passed.unwrap_or(usize::from(problem.is_none())),
            cause: (!failed.is_empty()).then(|| cause(log)).flatten(),
            failed,
            figures: output.figures,
            repeatable: is_repeatable.then(|| self.clone()),
            is_flaky: false,
        }
    }
}

/// Where and how jobs run.
pub(crate) struct Pool {
    /// Folder of the log files.
    pub(crate) logs: PathBuf,
    pub(crate) progress: Progress,
    /// Whether another job may start.
    has_capacity: fn(&mut Machine, &[Duration]) -> bool,
}

impl Pool {
    pub(crate) fn new(logs: PathBuf) -> Self {
        Self {
            logs,
            progress: Progress::new(),
            has_capacity: Machine::has_capacity,
        }
    }

    /// Runs the jobs in their order, at most `at_once` at the same time, and prints each result.
    pub(crate) fn run(&self, jobs: Vec<Job>, at_once: usize) -> Result<Vec<Outcome>> {
        self.run_with(Priority::Shared, jobs, at_once)
    }

    /// Runs a job for the second time. The log of its first run is kept.
    pub(super) fn run_again(&self, priority: Priority, job: Job) -> Result<Outcome> {
        let pool = Self {
            logs: self.logs.join("repeated"),
            ..*self
        };
        let mut outcomes = pool.run_with(priority, vec![job], 1)?;
        outcomes.pop().context("the job has no outcome")
    }

    /// As [`Self::run`]. The limit of a job is the time on the clock, with any priority.
    pub(crate) fn run_with(
        &self,
        priority: Priority,
        jobs: Vec<Job>,
        at_once: usize,
    ) -> Result<Vec<Outcome>> {
        fs::create_dir_all(&self.logs)
            .with_context(|| format!("failed to create {}", self.logs.display()))?;
        let mut waiting = VecDeque::from(jobs);
        let mut running: Vec<Running> = Vec::new();
        let mut outcomes = Vec::new();
        let mut machine = Machine::new();
        let mut idle_wait_left = IDLE_WAIT_MAX;
        while !(waiting.is_empty() && running.is_empty()) {
            let ended = running.extract_if(.., Running::has_ended);
            outcomes.extend(ended.map(|ended| ended.outcome(self.progress)));
            let ages: Vec<_> = running.iter().map(|it| it.started.elapsed()).collect();
            let is_allowed = priority != Priority::Shared
                || (self.has_capacity)(&mut machine, &ages)
                || (running.is_empty() && idle_wait_left.is_zero());
            if running.len() < at_once
                && is_allowed
                && let Some(job) = waiting.pop_front()
            {
                running.push(Running::start(job, &self.logs, priority));
                continue;
            }
            if running.is_empty() {
                idle_wait_left = idle_wait_left.saturating_sub(INTERVAL);
            }
            thread::sleep(INTERVAL);
        }
        Ok(outcomes)
    }
}

struct Running {
    job: Job,
    log: PathBuf,
    started: Instant,
    state: State,
}

enum State {
    Started(Child),
    Ended(Result<ExitStatus>),
}

impl Running {
    fn start(job: Job, logs: &Path, priority: Priority) -> Self {
        let log = job.log(logs);
        let state = match job.start(&log, priority) {
            Ok(child) => State::Started(child),
            Err(error) => State::Ended(Err(error)),
        };
        Self {
            job,
            log,
            started: Instant::now(),
            state,
        }
    }

    /// Kills the process if it has exceeded its limit.
    fn has_ended(&mut self) -> bool {
        let State::Started(child) = &mut self.state else {
            return true;
        };
        let result = match child.try_wait() {
            Ok(Some(status)) => Ok(status),
            Ok(None) if self.started.elapsed() < self.job.limit => return false,
            Ok(None) => Err(match process_tree::kill(child) {
                Ok(()) => anyhow!("timed out after {} s", self.job.limit.as_secs()),
                Err(error) => anyhow!("timed out and cannot be killed: {error}"),
            }),
            Err(error) => Err(error.into()),
        };
        self.state = State::Ended(result);
        true
    }

    fn outcome(self, progress: Progress) -> Outcome {
        let took = self.started.elapsed();
        let problem = match self.state {
            State::Ended(Ok(status)) if status.success() => None,
            State::Ended(Ok(status)) => Some(status.to_string()),
            State::Ended(Err(error)) => Some(format!("{error:#}")),
            State::Started(_) => Some("it still runs".to_owned()),
        };
        // Without a log there is no output. The error of the process says why.
        let log = fs::read(&self.log).unwrap_or_default();
        let log = String::from_utf8_lossy(&log);
        let outcome = self.job.outcome(took, &log, problem.as_deref());
        let mark = if outcome.failed.is_empty() {
            "ok"
        } else {
            "!!"
        };
        let seconds = took.as_secs_f64();
        progress.line(&format!("  {mark} {} ({seconds:.1} s)", outcome.name));
        if !outcome.failed.is_empty() {
            let path = self.log.display();
            progress.line(&format!("{}\n  the whole log: {path}", tail(&log, TAIL)));
        }
        outcome
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(in crate::test) fn job(script: &str, test: Option<&str>) -> Job {
        Job {
            program: "shell".to_owned(),
            test: test.map(str::to_owned),
            executable: "/bin/sh".into(),
            arguments: vec!["-c".to_owned(), script.to_owned()],
            folder: "/".into(),
            variables: vec![("GREETING".to_owned(), "hello".into())],
            limit: Duration::from_mins(1),
            is_live: false,
        }
    }

    pub(in crate::test) fn pool(name: &str) -> Pool {
        Pool {
            has_capacity: |_, _| true,
            ..Pool::new(std::env::temp_dir().join(format!("orlop-{name}-{}", std::process::id())))
        }
    }

    fn run_all(name: &str, jobs: Vec<Job>) -> Vec<Outcome> {
        let pool = pool(name);
        let mut outcomes = pool.run(jobs, 2).unwrap();
        fs::remove_dir_all(&pool.logs).unwrap();
        outcomes.sort_by(|one, other| one.name.cmp(&other.name));
        outcomes
    }

    #[test]
    fn each_job_gets_its_variables_and_reports_its_result() {
        let outcomes = run_all(
            "results",
            vec![
                job("test $GREETING = hello && echo 'figure: a 1 s'", Some("a")),
                job("echo 'test result: ok. 7 passed; 0 failed'", Some("b")),
                job(
                    "printf '\\nfailures:\\n    m::x\\n\\n'; exit 101",
                    Some("c"),
                ),
                job("exit 3", Some("d")),
            ],
        );
        let results: Vec<_> = outcomes
            .iter()
            .map(|outcome| (outcome.passed, outcome.failed.join(", ")))
            .collect();
        let expected = [
            (1, String::new()),
            (7, String::new()),
            (0, "shell::m::x".to_owned()),
            (0, "shell::d (exit status: 3)".to_owned()),
        ];
        assert_eq!(results, expected);
        assert_eq!(outcomes[0].figures, ["figure: a 1 s"]);
    }

    #[test]
    fn a_job_that_exceeds_its_limit_is_killed_and_the_others_run() {
        let slow = Job {
            limit: Duration::from_millis(100),
            ..job("sleep 60; true", Some("slow"))
        };
        let outcomes = run_all("limits", vec![slow, job("true", None)]);
        assert_eq!(outcomes[0].failed, Vec::<String>::new());
        assert_eq!(outcomes[1].failed, ["shell::slow (timed out after 0 s)"]);
        assert!(outcomes[1].took < Duration::from_secs(30));
    }
}
