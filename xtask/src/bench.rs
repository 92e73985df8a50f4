//! `cargo xtask bench NAME`: measures Orlop, mostly beside other tools.

pub(crate) mod results;

use std::ffi::OsString;
use std::fs;
use std::process::Command;
use std::time::Duration;

use lexopt::{Arg, Error, Parser};

use crate::arguments::{Help, Verb, choose};
use crate::cargo::{self, Profile};
use crate::cluster::{Layout, images, packages};
use crate::progress::Progress;
use crate::{api, cache, command, folder, go, soak, up, workspace};

/// A hundred releases with each tool take about half an hour on two idle cores.
const LIMIT: Duration = Duration::from_hours(3);

pub(crate) const VERB: Verb = Verb {
    name: "bench",
    about: "Measure Orlop, or compare it with other tools in one run",
    help: Some(Help {
        usage: "<NAME> [--release] [--publish] [-- OPTION...]",
        arguments: &[
            (
                "api",
                "The API beside axum, Express and PostGraphile, on loopback; takes no options",
            ),
            (
                "cache",
                "The cache proxy beside HAProxy, nutcracker and Envoy, on loopback",
            ),
            (
                "edge",
                "Requests through the edge, beside a plain nginx, and releases under load",
            ),
            (
                "failover",
                "Failovers of a database, beside Patroni's defaults and CloudNativePG",
            ),
            (
                "queues",
                "Consumers beside KEDA, and after the loss of a node of their broker",
            ),
            (
                "release",
                "Releases under load, beside a Deployment and Argo Rollouts",
            ),
            (
                "reshard",
                "A cache that is resized and restarted under load, in the running local Kubernetes",
            ),
            ("--release", "For reshard: install optimised images first"),
            (
                "--publish",
                "Except for api: store the results in docs/benchmarks, from which `gen` writes the page",
            ),
            (
                "OPTION...",
                "For edge, failover, queues and release: their options, such as `--switches 10`",
            ),
        ],
    }),
    run: |parser| Ok(run(parse(parser)?)?),
};

/// A benchmark of `orlop-bench`, and how the other tools are built. The result are arguments of the benchmark.
#[derive(Clone, Copy)]
struct Comparison {
    name: &'static str,
    /// Programs that work during a measurement are optimised, because they share two cores.
    profile: Profile,
    build: fn(&Layout, Progress) -> anyhow::Result<Vec<OsString>>,
}

const EDGE: Comparison = Comparison {
    name: "edge",
    profile: Profile::ReleaseOf("orlop-fixture-revision"),
    build: |_, progress| {
        packages::ensure(&[("wrk", "/usr/bin/wrk")], progress)?;
        Ok(Vec::new())
    },
};

/// Orlop's programs only wait during a failover, so they need no optimisation.
const FAILOVER: Comparison = Comparison {
    name: "failover",
    profile: Profile::Dev,
    build: |layout, progress| {
        const IMAGE: &str = "orlop.dev/cloudnative-pg:local";
        let (manager, manifest) = go::cloudnative_pg(layout, progress)?;
        // The operator looks there for the architectures that it supports.
        let architecture = if cfg!(target_arch = "aarch64") {
            "arm64"
        } else {
            "amd64"
        };
        let folder = layout.bin().join("operator");
        folder::remove(&folder)?;
        fs::create_dir(&folder)?;
        fs::hard_link(&manager, folder.join(format!("manager_{architecture}")))?;
        images::import_program(layout, &manager, &["operator"], IMAGE, progress)?;
        Ok(vec![
            "--cloudnative-pg".into(),
            manifest.into(),
            "--cloudnative-pg-image".into(),
            IMAGE.into(),
        ])
    },
};

/// The scalers and the workers mostly wait, so they need no optimisation.
const QUEUES: Comparison = Comparison {
    name: "queues",
    profile: Profile::Dev,
    build: |layout, progress| {
        const IMAGE: &str = "orlop.dev/keda:local";
        let (operator, manifests) = go::keda(layout, progress)?;
        images::import_program(layout, &operator, &["keda-adapter"], IMAGE, progress)?;
        Ok(vec![
            "--keda".into(),
            manifests.into(),
            "--keda-image".into(),
            IMAGE.into(),
        ])
    },
};

const RELEASE: Comparison = Comparison {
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

/// A name on the command line.
#[derive(Clone, Copy)]
enum Benchmark {
    Api,
    Cache,
    Comparison(Comparison),
    Reshard,
}

const BENCHMARKS: [(&str, Benchmark); 7] = [
    ("api", Benchmark::Api),
    ("cache", Benchmark::Cache),
    (EDGE.name, Benchmark::Comparison(EDGE)),
    (FAILOVER.name, Benchmark::Comparison(FAILOVER)),
    (QUEUES.name, Benchmark::Comparison(QUEUES)),
    (RELEASE.name, Benchmark::Comparison(RELEASE)),
    ("reshard", Benchmark::Reshard),
];

/// A benchmark with the options that it takes.
enum Args {
    Api,
    Cache {
        publish: bool,
    },
    Comparison {
        comparison: Comparison,
        publish: bool,
        options: Vec<OsString>,
    },
    Reshard {
        /// `None` keeps what is installed.
        images: Option<Profile>,
        publish: bool,
    },
}

fn parse(mut parser: Parser) -> Result<Args, Error> {
    let (mut benchmark, mut publish, mut options) = (None, false, Vec::new());
    let mut images = None;
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Long("publish") => publish = true,
            Arg::Long("release") => images = Some(Profile::Release),
            Arg::Value(name) if benchmark.is_none() => {
                benchmark = Some(choose(&name, &BENCHMARKS)?);
            }
            Arg::Value(option) => options.push(option),
            other => return Err(other.unexpected()),
        }
    }
    match benchmark.ok_or("missing argument <NAME>")? {
        Benchmark::Api | Benchmark::Cache | Benchmark::Comparison(_) if images.is_some() => {
            Err("only `reshard` takes --release".into())
        }
        Benchmark::Api | Benchmark::Cache | Benchmark::Reshard if !options.is_empty() => {
            Err("only `edge`, `failover`, `queues` and `release` take further options".into())
        }
        Benchmark::Api if publish => Err("`api` does not take --publish".into()),
        Benchmark::Api => Ok(Args::Api),
        Benchmark::Cache => Ok(Args::Cache { publish }),
        Benchmark::Comparison(comparison) => Ok(Args::Comparison {
            comparison,
            publish,
            options,
        }),
        Benchmark::Reshard => Ok(Args::Reshard { images, publish }),
    }
}

fn run(args: Args) -> anyhow::Result<()> {
    match args {
        Args::Api => api::bench(),
        Args::Cache { publish } => {
            cache::bench(&results::start("cache")?)?;
            results::finish("cache", publish)
        }
        Args::Comparison {
            comparison,
            publish,
            options,
        } => compare(comparison, publish, &options),
        Args::Reshard { images, publish } => {
            soak::reshard(images)?;
            results::finish("reshard", publish)
        }
    }
}

fn compare(comparison: Comparison, publish: bool, options: &[OsString]) -> anyhow::Result<()> {
    const PROGRAM: &str = "orlop-bench";
    let root = workspace::root();
    let layout = Layout::of_this_checkout();
    let progress = Progress::new();
    let Comparison {
        name,
        profile,
        build,
    } = comparison;
    up::with_smallest_example(profile)?;
    let built = progress.step("compile the benchmark", || {
        cargo::build(&root, &[(PROGRAM, PROGRAM)], profile)
    })?;

    let tools = build(&layout, progress)?;
    command::run_visibly(
        Command::new(cargo::program(&built, PROGRAM)?)
            .arg("--out")
            .arg(results::start(name)?)
            .arg(name)
            .args(tools)
            .args(options)
            .env("ORLOP_KUBECONFIG", layout.kubeconfig())
            .current_dir(&root),
        LIMIT,
    )?;
    results::finish(name, publish)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(words: &[&str]) -> Result<Args, Error> {
        parse(Parser::from_args(words))
    }

    #[test]
    fn each_benchmark_takes_only_its_own_options() {
        assert!(matches!(
            parsed(&["cache", "--publish"]),
            Ok(Args::Cache { publish: true })
        ));
        let installed = parsed(&["reshard"]);
        assert!(matches!(installed, Ok(Args::Reshard { images: None, .. })));
        let optimised = parsed(&["reshard", "--release"]);
        assert!(matches!(
            optimised,
            Ok(Args::Reshard {
                images: Some(_),
                ..
            })
        ));
        assert!(matches!(
            parsed(&["edge", "--publish", "--", "--switches", "10"]),
            Ok(Args::Comparison { publish: true, options, .. }) if options == ["--switches", "10"]
        ));
        for words in [
            &["api", "--publish"][..],
            &["cache", "--release"],
            &["edge", "--release"],
            &["reshard", "--", "--switches"],
        ] {
            assert!(parsed(words).is_err(), "{words:?}");
        }
    }
}
