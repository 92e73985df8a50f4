//! `cargo xtask test [unit|cluster]`: compiles all tests once and runs them.

mod durations;
mod edge_image;
mod machine;
mod output;
mod pool;
mod priority;
mod programs;
mod repeat;
mod report;
mod services;

use std::path::Path;
use std::thread;
use std::time::Duration;

use anyhow::bail;

use self::durations::Durations;
use self::pool::Outcome;
pub(crate) use self::pool::{Job, Pool};
pub(crate) use self::priority::Priority;
use self::programs::only_computes;
pub(crate) use self::programs::{Needs, Programs, runs_alone};
pub(crate) use self::report::Report;
pub(crate) use self::services::{disruptions_of_broker, with_services};
use crate::cargo::Profile;
use crate::cluster::{self, Layout};
use crate::parallel::both;
use crate::progress::Progress;
use crate::stages::Stages;
use crate::{delivery, go, images, misuse, soak, up, workspace};

/// Most stories that run side by side. Fewer run on a busy machine.
pub(crate) const AT_ONCE: usize = 8;
/// For a program whose tests only compute. It may get no processor time until the live tests have ended.
const COMPUTING_LIMIT: Duration = Duration::from_mins(40);

/// Tests that measure times run last, because the kernel gives even a test with the lowest priority whole time
/// slices, which made 5 % of the operator's passes take more than 50 ms.
fn measures(job: &Job) -> bool {
    job.name().starts_with("alone::many_applications::")
}

#[derive(clap::Args)]
pub(crate) struct Args {
    part: Option<Part>,
    /// For cluster: only tests whose name contains TEXT, also those of `soak variants`
    #[arg(
        long,
        value_name = "TEXT",
        default_value = "",
        hide_default_value = true
    )]
    only: String,
}

#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Part {
    /// Only tests that need no cluster
    Unit,
    /// Only tests that need the local Kubernetes, which is started first
    Cluster,
}

pub(crate) fn run(args: &Args) -> anyhow::Result<()> {
    if args.part != Some(Part::Cluster) && !args.only.is_empty() {
        return Err(misuse("--only selects tests of `cluster`"));
    }
    let root = workspace::root();
    let layout = Layout::of_this_checkout();
    let (mut stages, mut report) = (Stages::new(), Report::default());
    let built = report.step(&mut stages, "build", || {
        build(&root, &layout, args.part != Some(Part::Unit))
    });
    if let Some(programs) = built {
        if args.only.is_empty() {
            report.step(&mut stages, "every live test belongs to a run", || {
                soak::every_live_test_runs(&programs)
            });
        }
        let run = Run {
            layout,
            programs,
            durations: Durations::read(),
            pool: Pool::new(root.join("target/tests")),
            only: &args.only,
        };
        if args.part == Some(Part::Unit) {
            report.tests(&mut stages, "unit tests", || {
                run.pool.run(run.unit_tests(), cores())
            });
        } else {
            run.with_cluster(args.part.is_none(), &mut stages, &mut report);
        }
        if args.part.is_none()
            && let Err(error) = run.durations.write(report.outcomes())
        {
            let message = format!("the durations of tests are not stored: {error:#}");
            run.pool.progress.line(&message);
        }
    }
    report.finish(&stages)
}

/// Builds the tests and everything that takes long to build for the local Kubernetes.
fn build(root: &Path, layout: &Layout, with_cluster: bool) -> anyhow::Result<Programs> {
    let progress = Progress::new();
    let tests = || progress.step("compile the tests", || Programs::build(root, false));
    let others = || {
        if !with_cluster {
            // The tests of the chart need it.
            return go::helm(layout, progress).map(drop);
        }
        let packages = || {
            images::prepare(root, progress)?;
            cluster::packages::ensure(&[cluster::packages::PSQL], progress)?;
            delivery::prepare_test(progress)
        };
        both(|| cluster::up(layout, progress), packages).map(drop)
    };
    both(tests, others).map(|(programs, ())| programs)
}

struct Run<'a> {
    layout: Layout,
    programs: Programs,
    durations: Durations,
    pool: Pool,
    /// Part of the names of the tests that need the cluster.
    only: &'a str,
}

impl Run<'_> {
    fn with_cluster(&self, has_unit_tests: bool, stages: &mut Stages, report: &mut Report) {
        let installed = report.step(stages, "install Orlop", || {
            up::with_smallest_example(&[], Profile::Dev)
        });
        if installed.is_none() {
            return;
        }
        let unit_tests = self.unit_tests().into_iter().filter(|_| has_unit_tests);
        let (mut computing, with_timers): (Vec<_>, _) = unit_tests.partition(only_computes);
        for job in &mut computing {
            job.limit = COMPUTING_LIMIT;
        }
        thread::scope(|scope| {
            // The live tests often wait. One program at a time, because each runnable thread makes the
            // machine look busier, and stories then start later.
            let computing = scope.spawn(|| self.pool.run_with(Priority::Lowest, computing, 1));
            self.live_tests(with_timers, stages, report);
            report.tests(stages, "rest of the tests that only compute", || {
                let outcomes = computing.join();
                outcomes.unwrap_or_else(|_| bail!("a thread has panicked"))
            });
        });
        report.tests(stages, "tests that measure", || self.one_by_one(measures));
        report.repeat(stages, &self.pool, Priority::Shared);
        if report.outcomes().is_empty() {
            report.step(stages, "selection", || -> anyhow::Result<()> {
                bail!("no test has a name that contains {:?}", self.only)
            });
        }
    }

    /// The tests with data services and the unit tests with timers run beside the stories.
    fn live_tests(&self, with_timers: Vec<Job>, stages: &mut Stages, report: &mut Report) {
        report.groups(stages, "tests side by side", || {
            beside(
                || {
                    self.pool
                        .run(with_kubeconfig(self.jobs(Needs::Cluster)?), AT_ONCE)
                },
                || {
                    let services = self.service_tests();
                    vec![
                        services,
                        self.pool.run_with(Priority::Reserved, with_timers, 1),
                    ]
                },
            )
        });
        report.tests(stages, "tests one by one", || {
            self.one_by_one(|job| !measures(job))
        });
    }

    /// Runs some of the tests that need the whole cluster.
    fn one_by_one(&self, is_selected: fn(&Job) -> bool) -> Group {
        let mut jobs = self.jobs(Needs::WholeCluster)?;
        jobs.retain(is_selected);
        self.pool.run(with_kubeconfig(jobs), 1)
    }

    /// The longest first.
    fn unit_tests(&self) -> Vec<Job> {
        let mut jobs = self.programs.unit_tests(&self.layout);
        self.durations.sort(&mut jobs);
        jobs
    }

    /// Runs one at a time, because these tests share a broker and start services of their own.
    fn service_tests(&self) -> anyhow::Result<Vec<Outcome>> {
        let jobs = self.jobs(Needs::Services)?;
        if jobs.is_empty() {
            return Ok(Vec::new());
        }
        with_services(jobs, |jobs| self.pool.run_with(Priority::Reserved, jobs, 1))
    }

    /// The selected tests, the longest first.
    fn jobs(&self, needs: Needs) -> anyhow::Result<Vec<Job>> {
        let mut jobs = self.programs.tests(needs)?;
        jobs.retain(|job| job.name().contains(self.only));
        if self.only.is_empty() {
            jobs.retain(|job| !soak::is_variant(&job.name()));
        }
        self.durations.sort(&mut jobs);
        Ok(jobs)
    }
}

type Group = anyhow::Result<Vec<Outcome>>;

/// Runs live tests and other groups of tests at the same time. A failure ends none of them.
fn beside(live: impl FnOnce() -> Group, others: impl FnOnce() -> Vec<Group> + Send) -> Vec<Group> {
    match both(|| Ok(live()), || Ok(others())) {
        Ok((live, others)) => [live].into_iter().chain(others).collect(),
        Err(error) => vec![Err(error)],
    }
}

fn cores() -> usize {
    thread::available_parallelism().map_or(1, usize::from)
}

/// Adds the variables with which tests reach the local Kubernetes.
pub(crate) fn with_kubeconfig(mut jobs: Vec<Job>) -> Vec<Job> {
    let kubeconfig = Layout::of_this_checkout().kubeconfig();
    for job in &mut jobs {
        let variable = ("ORLOP_KUBECONFIG".to_owned(), kubeconfig.clone().into());
        job.variables.push(variable);
        // Live tests download nothing, and their Kubernetes client cannot exempt an address.
        let proxies = ["HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy"];
        job.variables
            .extend(proxies.map(|name| (name.to_owned(), "".into())));
    }
    jobs
}
