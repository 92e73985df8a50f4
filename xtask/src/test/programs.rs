//! The compiled tests of the workspace, and how they run.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};

use super::pool::Job;
use crate::cargo::{self, Executable};
use crate::cluster::Layout;
use crate::{command, go};

/// Folder of the tests that need the local Kubernetes.
const SUITES: &str = "e2e/suites";
/// Names of the test programs there whose tests disturb or measure the whole cluster.
const ALONE: &str = "alone";
/// Folders below `e2e` with tests in Go.
const GO_PACKAGES: [&str; 4] = [
    "cluster/certificates",
    "cluster/podevents",
    "cluster/rulecost",
    "delivery/lua",
];
/// Beginnings of the names of programs whose unit tests only compute. They have no timer and no
/// deadline, so they pass at any speed.
const COMPUTING: [&str; 7] = [
    "crds/",
    "operator/plan/",
    "operator/schema/",
    "runtime-services/api/cache_protocol",
    "runtime-services/contract/",
    "runtime-services/descriptions/",
    "xtask/generate/",
];
/// Compiling everything takes about ten minutes on two idle cores.
const BUILD_LIMIT: Duration = Duration::from_mins(40);
/// Programs list their tests at once.
const LIST_LIMIT: Duration = Duration::from_mins(1);
/// For one test, and for all unit tests of a program.
pub(crate) const TEST_LIMIT: Duration = Duration::from_mins(10);

/// The test programs.
pub(crate) struct Programs {
    root: PathBuf,
    all: Vec<Executable>,
}

/// What a test needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Needs {
    Nothing,
    /// Data services: the ignored tests outside of `e2e/suites`.
    Services,
    /// The local Kubernetes. Such tests run side by side.
    Cluster,
    /// The local Kubernetes for itself.
    WholeCluster,
}

impl Programs {
    /// Compiles all tests in one run, because cargo would choose other features of dependencies for a part
    /// of the workspace, and compile them again. The engine is optimised for long runs of the simulators.
    pub(crate) fn build(root: &Path, optimises_engine: bool) -> Result<Self> {
        cargo::prepare_kafka()?;
        let mut cargo = cargo::command(root);
        cargo.args(["test", "--locked", "--workspace", "--no-run"]);
        if optimises_engine {
            cargo.args(["--config", "profile.dev.package.orlop-plan.opt-level=2"]);
        }
        let mut all = cargo::executables(&mut cargo, BUILD_LIMIT)?;
        all.retain(|executable| executable.is_test);
        Ok(Self {
            root: root.to_owned(),
            all,
        })
    }

    /// One job for each program with unit tests, and one for each package with tests in Go.
    pub(super) fn unit_tests(&self, layout: &Layout) -> Vec<Job> {
        let programs = self.all.iter().filter(|program| !self.is_live(program));
        let mut jobs: Vec<_> = programs.map(|program| self.job(program, None)).collect();
        // With the flags of the build, the packages of Kubernetes are not compiled again.
        let options = ["test", "-trimpath", "-count=1", "-vet=off"].map(str::to_owned);
        let arguments = [options.into(), go::compiler_flags()].concat();
        let variables = go::ENVIRONMENT.map(|(name, value)| (name.to_owned(), value.into()));
        jobs.extend(GO_PACKAGES.map(|package| Job {
            program: format!("e2e/{package}"),
            test: None,
            executable: "go".into(),
            arguments: arguments.clone(),
            folder: layout.modules().join(package),
            variables: variables.to_vec(),
            limit: TEST_LIMIT,
            is_live: false,
        }));
        jobs
    }

    /// One job for each test with these needs.
    pub(crate) fn tests(&self, needs: Needs) -> Result<Vec<Job>> {
        let mut jobs = Vec::new();
        for program in &self.all {
            let matches = match needs {
                Needs::Nothing | Needs::Services => !self.is_live(program),
                Needs::Cluster => self.is_live(program) && !program.target.starts_with(ALONE),
                Needs::WholeCluster => self.is_live(program) && program.target.starts_with(ALONE),
            };
            if matches {
                let tests = list(program, needs == Needs::Services)?;
                jobs.extend(tests.into_iter().map(|test| self.job(program, Some(test))));
            }
        }
        Ok(jobs)
    }

    /// One job for each live test that only `soak` runs. These tests are marked as ignored.
    pub(crate) fn soak_only(&self) -> Result<Vec<Job>> {
        let mut jobs = Vec::new();
        for program in self.all.iter().filter(|program| self.is_live(program)) {
            let tests = list(program, true)?.into_iter();
            jobs.extend(tests.map(|test| self.job(program, Some(test))));
        }
        Ok(jobs)
    }

    fn is_live(&self, program: &Executable) -> bool {
        program.kind == "test" && program.package == self.root.join(SUITES)
    }

    fn job(&self, program: &Executable, test: Option<String>) -> Job {
        let package = program.package.strip_prefix(&self.root);
        let package = package.unwrap_or(&program.package).display();
        let name = if self.is_live(program) {
            program.target.clone()
        } else {
            format!("{package}/{}", program.target)
        };
        let arguments = test.iter().flat_map(|test| {
            let options = ["--exact", test, "--include-ignored", "--nocapture"];
            options.map(str::to_owned)
        });
        Job {
            program: name,
            arguments: arguments.collect(),
            test,
            executable: program.path.clone(),
            folder: program.package.clone(),
            variables: Vec::new(),
            limit: TEST_LIMIT,
            is_live: self.is_live(program),
        }
    }
}

/// Whether a live test needs the local Kubernetes for itself.
pub(crate) fn runs_alone(job: &Job) -> bool {
    job.program.starts_with(ALONE)
}

/// Whether a job with unit tests may run with the lowest priority.
pub(super) fn only_computes(job: &Job) -> bool {
    COMPUTING.iter().any(|start| job.program.starts_with(start))
}

/// The names of a program's tests: the ignored ones, or the others.
fn list(program: &Executable, ignored: bool) -> Result<Vec<String>> {
    let list = |options: &[&str]| {
        let mut command = std::process::Command::new(&program.path);
        command
            .args(["--list", "--format", "terse"])
            .args(options)
            .current_dir(&program.package);
        let text = command::output(&mut command, LIST_LIMIT)
            .with_context(|| format!("failed to list the tests of {}", program.target))?;
        Ok::<_, anyhow::Error>(names(&text))
    };
    let only_ignored = list(&["--ignored"])?;
    if ignored {
        return Ok(only_ignored.into_iter().collect());
    }
    let all = list(&[])?;
    Ok(all.difference(&only_ignored).cloned().collect())
}

/// Each line is `NAME: test`.
fn names(list: &str) -> BTreeSet<String> {
    let names = list.lines().filter_map(|line| line.strip_suffix(": test"));
    names.map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn program(package: &str, target: &str, kind: &str) -> Executable {
        Executable {
            path: "/t".into(),
            package: Path::new("/w").join(package),
            target: target.to_owned(),
            kind: kind.to_owned(),
            is_test: true,
        }
    }

    #[test]
    fn only_integration_tests_of_the_suites_need_a_cluster() {
        let programs = Programs {
            root: "/w".into(),
            all: Vec::new(),
        };
        assert!(programs.is_live(&program(SUITES, "stories", "test")));
        assert!(!programs.is_live(&program(SUITES, "orlop_suites", "lib")));
        assert!(!programs.is_live(&program("operator/plan", "simulator", "test")));
    }

    #[test]
    fn a_job_runs_exactly_one_test() {
        let programs = Programs {
            root: "/w".into(),
            all: Vec::new(),
        };
        let suite = program(SUITES, "stories", "test");
        let job = programs.job(&suite, Some("hello::page".to_owned()));
        assert_eq!(job.name(), "stories::hello::page");
        assert_eq!(job.arguments[..2], ["--exact", "hello::page"]);
        let unit = programs.job(&program("crds", "orlop_crds", "lib"), None);
        assert_eq!(unit.name(), "crds/orlop_crds");
        assert_eq!(unit.arguments, Vec::<String>::new());
    }

    #[test]
    fn simulators_only_compute_but_tests_with_timers_do_not() {
        let programs = Programs {
            root: "/w".into(),
            all: Vec::new(),
        };
        let computes =
            |package, target| only_computes(&programs.job(&program(package, target, "test"), None));
        assert!(computes("operator/plan", "simulator"));
        assert!(!computes("operator/controller", "orlop_controller"));
        assert!(!computes("runtime-services/cache", "scripted"));
    }

    #[test]
    fn names_of_tests_are_read_from_the_terse_list() {
        let list = "a::b: test\nc: test\nd: benchmark\n";
        assert_eq!(
            names(list),
            BTreeSet::from(["a::b".to_owned(), "c".to_owned()])
        );
    }
}
