//! `cargo xtask soak NAME`: runs the tests for which `test` has no time, and tests with larger numbers.

mod catalog;
mod clusters;
mod coverage;
mod laptop;
mod lives;
mod status;
mod variants;

use std::time::Duration;

use anyhow::{Result, ensure};

use self::catalog::{LIVE, LIVES, Name, RESHARD, SIMULATOR, UPGRADE};
pub(crate) use self::coverage::every_live_test_runs;
pub(crate) use self::variants::is_variant;
use crate::cargo::Profile;
use crate::cluster::Layout;
use crate::last_run::{self, Rows};
use crate::progress::Progress;
use crate::stages::Stages;
use crate::test::{
    Job, Needs, Pool, Priority, Programs, Report, runs_alone, with_kubeconfig, with_services,
};
use crate::{api, cache, delivery, misuse, released, storefront, up, workspace};

/// For one test. The longest ones take some hours.
const LIMIT: Duration = Duration::from_hours(12);

#[derive(clap::Args)]
pub(crate) struct Args {
    #[arg(required_unless_present = "status")]
    name: Option<Name>,
    /// Run nothing, and show which soaks have not run since their code changed
    #[arg(long, exclusive = true)]
    status: bool,
    /// For upgrade: only from this release
    #[arg(long, value_name = "COMMIT", value_parser = released::COMMITS)]
    from: Option<String>,
    /// For clusters: only with this condition
    #[arg(long, value_name = "CONDITION", value_parser = clusters::CONDITIONS)]
    like: Option<String>,
    #[command(flatten)]
    lives: lives::Choice,
}

impl Args {
    /// The commits from which an upgrade starts, or the conditions of clusters. Other soaks have no cases.
    fn cases(&self) -> Result<Vec<&str>> {
        if self.name != Some(Name::Lives) && self.lives != lives::Choice::default() {
            return Err(misuse("only `lives` takes --engine, --seed and --steps"));
        }
        match (self.name, self.from.as_deref(), self.like.as_deref()) {
            (Some(Name::Upgrade), Some(case), None) | (Some(Name::Clusters), None, Some(case)) => {
                Ok(vec![case])
            }
            (Some(Name::Upgrade), None, None) => Ok(released::COMMITS.into()),
            (Some(Name::Clusters), None, None) => Ok(clusters::CONDITIONS.into()),
            (_, None, None) => Ok(Vec::new()),
            _ => Err(misuse(
                "only `upgrade` takes --from, and only `clusters` takes --like",
            )),
        }
    }
}

pub(crate) fn run_named(args: &Args) -> Result<()> {
    let Some(name) = args.name else {
        return status::print();
    };
    let (root, cases) = (workspace::root(), args.cases()?);
    let mut this_run = status::run_of(name, &root);
    if args.from.is_some() || args.like.is_some() || args.lives.engine.is_some() {
        // One case must not pass for the whole soak.
        this_run.file = "target/soak/one-case.jsonl".into();
    }
    this_run.record(|rows| match name.kind() {
        Kind::Api => api::soak(),
        Kind::Cache => cache::soak(rows),
        Kind::Clusters => clusters::soak(&cases, rows),
        Kind::Laptop => laptop::soak(),
        Kind::Lives => lives::soak(&args.lives, rows),
        Kind::Storefront => storefront::soak(rows),
        Kind::Tests(soak) => run(soak, "", rows, soak.prepare),
        Kind::Upgrade => upgrade(&cases, rows),
    })
}

#[derive(Clone, Copy)]
enum Kind {
    Api,
    Cache,
    Clusters,
    Laptop,
    Lives,
    Storefront,
    Tests(&'static Soak),
    Upgrade,
}

impl Kind {
    /// `None` if the soak does not use the runner of `test`.
    fn soak(self) -> Option<&'static Soak> {
        match self {
            Self::Api | Self::Cache | Self::Laptop | Self::Storefront => None,
            Self::Tests(soak) => Some(soak),
            Self::Clusters => Some(&clusters::CLUSTERS),
            Self::Lives => Some(&LIVES),
            Self::Upgrade => Some(&UPGRADE),
        }
    }
}

/// Tests with the variables that make them long.
struct Soak {
    needs: Needs,
    /// Beginnings of the names of the tests.
    tests: &'static [&'static str],
    variables: &'static [(&'static str, &'static str)],
    /// Prepares the tests and returns further variables.
    prepare: Prepare,
    /// Applies to tests with the local Kubernetes.
    priority: Priority,
    /// Most stories that run side by side.
    at_once: usize,
    /// Profile of the programs in images. `None` keeps what is installed.
    images: Option<Profile>,
    /// Names of the images that the tests need and that take minutes to build.
    large_images: &'static [&'static str],
}

type Prepare = fn(&Layout, Progress) -> Result<delivery::Variables>;

/// Runs the tests of `bench reshard`, after an installation if `images` has a profile.
pub(crate) fn reshard(images: Option<Profile>, rows: &Rows) -> Result<()> {
    run(&Soak { images, ..RESHARD }, "", rows, RESHARD.prepare)
}

/// Tries each commit, also after a failure.
fn upgrade(commits: &[&str], rows: &Rows) -> Result<()> {
    let mut stages = Stages::new();
    for commit in commits {
        stages.run_visibly(&format!("upgrade from {commit}"), || {
            run(&UPGRADE, commit, rows, |layout, progress| {
                released::prepare(commit, layout, progress)
            })
        });
    }
    stages.finish()
}

/// `case` names the folder of the logs below `target/soak` and the column of the figures, or is empty.
fn run(
    soak: &Soak,
    case: &str,
    rows: &Rows,
    prepare: impl FnOnce(&Layout, Progress) -> Result<delivery::Variables>,
) -> Result<()> {
    let root = workspace::root();
    let pool = Pool::new(root.join("target/soak").join(case));
    let (mut stages, mut report) = (Stages::new(), Report::default());
    let jobs = report.step(&mut stages, "build", || {
        let programs = pool.progress.step("compile the tests", || {
            Programs::build(&root, soak.tests == SIMULATOR.tests)
        })?;
        if let Some(profile) = soak.images {
            up::with_smallest_example(soak.large_images, profile)?;
        }
        let mut jobs = jobs(soak, &programs)?;
        let prepared = prepare(&Layout::of_this_checkout(), pool.progress)?;
        for job in &mut jobs {
            job.limit = LIMIT;
            job.set(soak.variables);
            job.set(&prepared);
            job.set(&[(last_run::ROWS, rows.path().to_string_lossy())]);
        }
        Ok(jobs)
    });
    if let Some(jobs) = jobs {
        report.tests(&mut stages, "tests", || match soak.needs {
            Needs::Nothing => pool.run(jobs, 1),
            Needs::Services => with_services(jobs, |jobs| pool.run(jobs, 1)),
            Needs::Cluster | Needs::WholeCluster => {
                let (alone, stories) = with_kubeconfig(jobs).into_iter().partition(runs_alone);
                let mut outcomes = pool.run_with(soak.priority, stories, soak.at_once)?;
                outcomes.extend(pool.run_with(soak.priority, alone, 1)?);
                Ok(outcomes)
            }
        });
        report.repeat(&mut stages, &pool, soak.priority);
    }
    // The tests of `reshard` have already written their figures as tables.
    if soak.tests != RESHARD.tests {
        let figures = report.outcomes().iter().flat_map(|test| &test.figures);
        rows.add(case, figures.map(String::as_str))?;
    }
    report.finish(&stages)
}

fn jobs(soak: &Soak, programs: &Programs) -> Result<Vec<Job>> {
    let mut jobs = programs.tests(soak.needs)?;
    if soak.needs == Needs::Cluster {
        jobs.extend(programs.tests(Needs::WholeCluster)?);
        jobs.extend(programs.soak_only()?);
    }
    for start in soak.tests {
        let exists = jobs.iter().any(|job| job.name().starts_with(start));
        ensure!(exists, "no test has a name that begins with {start}");
    }
    jobs.retain(|job| soak.tests.iter().any(|start| job.name().starts_with(start)));
    Ok(jobs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_upgrade_starts_from_all_released_commits_or_from_the_named_one() {
        let commits = |arguments| -> Result<String> {
            Ok(crate::parse::<Args>(arguments)?.cases()?.join(" "))
        };
        assert_eq!(commits("upgrade").unwrap(), released::COMMITS.join(" "));
        assert_eq!(commits("upgrade --from=ad57d67").unwrap(), "ad57d67");
        let unknown = commits("upgrade --from=main").unwrap_err().to_string();
        assert!(unknown.contains("02d7708, ad57d67"), "{unknown}");
        assert!(commits("jobs --from=ad57d67").is_err());
    }

    #[test]
    fn the_status_is_asked_for_instead_of_a_soak() {
        assert_eq!(crate::parse::<Args>("--status").unwrap().name, None);
        for arguments in ["", "jobs --status"] {
            assert!(crate::parse::<Args>(arguments).is_err(), "{arguments}");
        }
    }
}
