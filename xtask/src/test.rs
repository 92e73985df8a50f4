//! `cargo xtask test [unit|cluster]`: compiles all tests once and runs them.

mod durations;
mod edge_image;
mod machine;
mod output;
mod pool;
mod programs;
mod report;
mod services;

use std::path::Path;
use std::thread;

use anyhow::bail;
use lexopt::{Arg, Error, Parser};

use self::durations::Durations;
pub(crate) use self::pool::{Job, Pool};
pub(crate) use self::programs::{Needs, Programs};
pub(crate) use self::report::Report;
pub(crate) use self::services::{disruptions_of_broker, with_services};
use crate::arguments::{Help, Verb, choose, text};
use crate::cargo::Profile;
use crate::cluster::{self, Layout, packages};
use crate::parallel::both;
use crate::progress::Progress;
use crate::stages::Stages;
use crate::{delivery, go, images, up, workspace};

/// Most tests of the cluster that run side by side. Fewer run on a busy machine.
const AT_ONCE: usize = 6;

pub(crate) const VERB: Verb = Verb {
    name: "test",
    about: "Run the tests: all, those without a cluster, or those with the local Kubernetes",
    help: Some(Help {
        usage: "[unit|cluster] [--only TEXT]",
        arguments: &[
            ("unit", "Only tests that need no cluster"),
            (
                "cluster",
                "Only tests that need the local Kubernetes, which is started first",
            ),
            (
                "--only TEXT",
                "Of these, only tests whose name contains TEXT",
            ),
        ],
    }),
    run: |parser| Ok(run(&parse(parser)?)?),
};

#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Unit,
    Cluster,
}

struct Args {
    part: Option<Part>,
    only: String,
}

fn parse(mut parser: Parser) -> Result<Args, Error> {
    let (mut part, mut only) = (None, String::new());
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Long("only") => only = text(&mut parser)?,
            Arg::Value(word) if part.is_none() => {
                let parts = [("unit", Part::Unit), ("cluster", Part::Cluster)];
                part = Some(choose(&word, &parts)?);
            }
            other => return Err(other.unexpected()),
        }
    }
    if part != Some(Part::Cluster) && !only.is_empty() {
        return Err("--only selects tests of `cluster`".into());
    }
    Ok(Args { part, only })
}

fn run(args: &Args) -> anyhow::Result<()> {
    let root = workspace::root();
    let layout = Layout::of_this_checkout()?;
    let pool = Pool::new(root.join("target/tests"));
    let includes = |part| args.part.is_none_or(|only| only == part);
    let (mut stages, mut report) = (Stages::new(), Report::default());
    let programs = report.step(&mut stages, "build", || {
        build(&root, &layout, includes(Part::Cluster))
    });
    if let Some(programs) = programs {
        let durations = Durations::read();
        if includes(Part::Unit) {
            report.tests(&mut stages, "unit tests", || {
                let mut jobs = programs.unit_tests(&layout);
                durations.sort(&mut jobs);
                pool.run(jobs, thread::available_parallelism().map_or(1, usize::from))
            });
        }
        if includes(Part::Cluster) {
            run_live(
                &programs,
                &durations,
                &args.only,
                &pool,
                &mut stages,
                &mut report,
            );
        }
        if args.part.is_none()
            && let Err(error) = durations.write(report.outcomes())
        {
            let message = format!("the durations of tests are not stored: {error:#}");
            pool.progress.line(&message);
        }
    }
    report.finish(&stages)
}

/// Builds the tests and everything that takes long to build for the local Kubernetes.
fn build(root: &Path, layout: &Layout, with_cluster: bool) -> anyhow::Result<Programs> {
    let progress = Progress::new();
    let tests = || progress.step("compile the tests", || Programs::build(root, false));
    let (programs, ()) = both(tests, || {
        if !with_cluster {
            // The tests of the chart need it.
            return go::helm(layout, progress).map(drop);
        }
        both(
            || cluster::up(layout, progress),
            || images::prepare(root, progress),
        )
        .map(drop)
    })?;
    Ok(programs)
}

/// Runs the tests that need the local Kubernetes. `text` is part of their names.
fn run_live(
    programs: &Programs,
    durations: &Durations,
    text: &str,
    pool: &Pool,
    stages: &mut Stages,
    report: &mut Report,
) {
    let installed = report.step(stages, "install Orlop", || {
        packages::ensure(&delivery::OF_ACTION, pool.progress)?;
        up::with_smallest_example(Profile::Dev)
    });
    if installed.is_none() {
        return;
    }
    let before = report.outcomes().len();
    for (stage, needs, at_once) in [
        // These tests measure, and each starts services of its own.
        ("tests with data services", Needs::Services, 1),
        ("tests side by side", Needs::Cluster, AT_ONCE),
        ("tests one by one", Needs::WholeCluster, 1),
    ] {
        report.tests(stages, stage, || {
            let mut jobs = programs.tests(needs)?;
            jobs.retain(|job| job.name().contains(text));
            durations.sort(&mut jobs);
            if needs == Needs::Services && !jobs.is_empty() {
                return with_services(jobs, |jobs| pool.run(jobs, at_once));
            }
            pool.run(with_kubeconfig(jobs)?, at_once)
        });
    }
    if report.outcomes().len() == before {
        report.step(stages, "selection", || -> anyhow::Result<()> {
            bail!("no test has a name that contains {text:?}")
        });
    }
}

/// Adds the variables with which tests reach the local Kubernetes.
pub(crate) fn with_kubeconfig(mut jobs: Vec<Job>) -> anyhow::Result<Vec<Job>> {
    let kubeconfig = Layout::of_this_checkout()?.kubeconfig();
    for job in &mut jobs {
        let variable = ("ORLOP_KUBECONFIG".to_owned(), kubeconfig.clone().into());
        job.variables.push(variable);
        // Live tests download nothing, and their Kubernetes client cannot exempt an address.
        let proxies = ["HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy"];
        job.variables
            .extend(proxies.map(|name| (name.to_owned(), "".into())));
    }
    Ok(jobs)
}
