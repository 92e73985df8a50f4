//! `cargo xtask bench NAME`: compares Orlop with other tools on the local Kubernetes.

use std::ffi::OsString;
use std::fs;
use std::process::Command;
use std::time::Duration;

use anyhow::Context;
use lexopt::{Arg, Error, Parser};

use crate::arguments::{Help, Verb, choose};
use crate::cargo::{self, Profile};
use crate::cluster::{Layout, packages};
use crate::progress::{Progress, print_result};
use crate::{command, generate, go, up, workspace};

/// A hundred releases with each tool take about half an hour on two idle cores.
const LIMIT: Duration = Duration::from_hours(3);

pub(crate) const VERB: Verb = Verb {
    name: "bench",
    about: "Compare Orlop with other tools in one run",
    help: Some(Help {
        usage: "<NAME> [--publish] [-- OPTION...]",
        arguments: &[
            (
                "cache",
                "The cache proxy beside nutcracker, on loopback; takes no options",
            ),
            (
                "edge",
                "Requests through the edge, beside a plain nginx, and releases under load",
            ),
            (
                "release",
                "Releases under load, beside a Deployment and Argo Rollouts",
            ),
            (
                "--publish",
                "Store the results in docs/benchmarks, from which `gen` writes the page",
            ),
            (
                "OPTION...",
                "Options of the benchmark, such as `--switches 10`",
            ),
        ],
    }),
    run: |mut parser| {
        if parser.raw_args()?.as_slice() == ["cache"] {
            return Ok(crate::cache::bench()?);
        }
        Ok(run(&parse(parser)?)?)
    },
};

/// A benchmark, and how the other tools are built. The result are arguments of the benchmark.
#[derive(Clone, Copy)]
struct Benchmark {
    name: &'static str,
    /// Programs that work during a measurement are optimised, because they share two cores.
    profile: Profile,
    build: fn(&Layout, Progress) -> anyhow::Result<Vec<OsString>>,
}

const EDGE: Benchmark = Benchmark {
    name: "edge",
    profile: Profile::ReleaseOf("orlop-fixture-revision"),
    build: |_, progress| {
        packages::ensure(&[("wrk", "/usr/bin/wrk")], progress)?;
        Ok(Vec::new())
    },
};

const RELEASE: Benchmark = Benchmark {
    name: "release",
    profile: Profile::Release,
    build: |layout, progress| {
        let (controller, definitions) = go::rollouts(layout, progress)?;
        Ok(vec![
            "--rollouts".into(),
            controller.into(),
            "--rollouts-crds".into(),
            definitions.into(),
        ])
    },
};

struct Args {
    benchmark: Benchmark,
    publish: bool,
    options: Vec<OsString>,
}

fn parse(mut parser: Parser) -> Result<Args, Error> {
    let (mut benchmark, mut publish, mut options) = (None, false, Vec::new());
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Long("publish") => publish = true,
            Arg::Value(name) if benchmark.is_none() => {
                benchmark = Some(choose(
                    &name,
                    &[(EDGE.name, EDGE), (RELEASE.name, RELEASE)],
                )?);
            }
            Arg::Value(option) => options.push(option),
            other => return Err(other.unexpected()),
        }
    }
    Ok(Args {
        benchmark: benchmark.ok_or("missing argument <NAME>")?,
        publish,
        options,
    })
}

fn run(args: &Args) -> anyhow::Result<()> {
    const PROGRAM: &str = "orlop-bench";
    let root = workspace::root();
    let layout = Layout::of_this_checkout()?;
    let progress = Progress::new();
    let Benchmark {
        name,
        profile,
        build,
    } = args.benchmark;
    up::with_smallest_example(profile)?;
    let built = progress.step("compile the benchmark", || {
        cargo::build(&root, &[(PROGRAM, PROGRAM)], profile)
    })?;

    let tools = build(&layout, progress)?;
    let results = root.join("target/bench").join(name).with_extension("json");
    command::run_visibly(
        Command::new(cargo::program(&built, PROGRAM)?)
            .arg("--out")
            .arg(&results)
            .arg(name)
            .args(tools)
            .args(&args.options)
            .env("ORLOP_KUBECONFIG", layout.kubeconfig())
            .current_dir(&root),
        LIMIT,
    )?;
    print_result(&generate::table_of_benchmark(&results)?);
    if args.publish {
        let folder = root.join("docs/benchmarks");
        let published = folder.join(name).with_extension("json");
        fs::create_dir_all(&folder)?;
        fs::copy(&results, &published)
            .with_context(|| format!("failed to write {}", published.display()))?;
        print_result(&format!(
            "stored in {}; `cargo xtask gen` writes docs/benchmarks.md",
            published.display()
        ));
    }
    Ok(())
}
