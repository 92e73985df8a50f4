//! `cargo xtask bench NAME`: measures Orlop, mostly beside other tools.

use std::ffi::OsString;
use std::fs;
use std::os::unix::fs::symlink;
use std::process::Command;
use std::time::Duration;

use crate::cargo::{self, Profile};
use crate::cluster::{Layout, images, packages};
use crate::last_run::{Rows, Run};
use crate::progress::{Progress, print_result};
use crate::{api, cache, command, folder, generate, go, misuse, name_of, soak, up, workspace};

/// A hundred releases with each tool take about half an hour on two idle cores.
const LIMIT: Duration = Duration::from_hours(3);
const PROGRAM: &str = "orlop-bench";

#[derive(clap::Args)]
pub(crate) struct Args {
    name: Benchmark,
    /// For reshard: install optimised images first
    #[arg(long)]
    release: bool,
    /// Has no effect, because every run is recorded in docs/benchmarks
    #[arg(long = "publish", hide = true)]
    _publish: bool,
    /// For edge, failover, fleet, job-queues, queues and release: their options, such as `-- --switches 10`
    #[arg(value_name = "OPTION")]
    options: Vec<OsString>,
}

#[derive(Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Benchmark {
    /// The API beside axum, Express and PostGraphile, on loopback; takes no options
    Api,
    /// The cache proxy beside HAProxy, nutcracker and Envoy, on loopback
    Cache,
    /// Requests through the edge, beside a plain nginx, and releases under load
    Edge,
    /// Failovers of a database, beside Patroni's defaults and CloudNativePG
    Failover,
    /// One operator with up to 1,000 applications, in a Kubernetes with simulated nodes
    Fleet,
    /// Workers on Redis beside KEDA
    JobQueues,
    /// Consumers beside KEDA, and after the loss of a node of their broker
    Queues,
    /// Releases under load, beside a Deployment and Argo Rollouts
    Release,
    /// A cache that is resized and restarted under load, in the running local Kubernetes
    Reshard,
}

impl Args {
    /// Refuses an option that the benchmark would ignore.
    fn validate(&self) -> anyhow::Result<()> {
        use Benchmark::{Api, Cache, Reshard};
        let problem = match self.name {
            name if name != Reshard && self.release => "only `reshard` takes --release",
            Api | Cache | Reshard if !self.options.is_empty() => {
                "only `edge`, `failover`, `fleet`, `job-queues`, `queues` and `release` take further options"
            }
            _ => return Ok(()),
        };
        Err(misuse(problem))
    }
}

/// A benchmark of `orlop-bench`, and how the other tools are built. The result are arguments of the benchmark.
#[derive(Clone, Copy)]
struct Comparison {
    /// Programs that work during a measurement are optimised, because they share two cores.
    profile: Profile,
    /// The only image that it needs beside the operator and the edge. `None` builds all, which takes long if
    /// they are optimised.
    image: Option<&'static str>,
    build: fn(&Layout, Progress) -> anyhow::Result<Vec<OsString>>,
}

const EDGE: Comparison = Comparison {
    profile: Profile::ReleaseOf("orlop-fixture-revision"),
    image: None,
    build: |_, progress| {
        packages::ensure(&[("wrk", "/usr/bin/wrk")], progress)?;
        Ok(Vec::new())
    },
};

/// Orlop's programs only wait during a failover, so they need no optimisation.
const FAILOVER: Comparison = Comparison {
    profile: Profile::Dev,
    image: None,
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
    profile: Profile::Dev,
    image: None,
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
    profile: Profile::Release,
    image: Some("orlop.dev/fixture-revision:1"),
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

pub(crate) fn run(args: &Args) -> anyhow::Result<()> {
    args.validate()?;
    let (root, name) = (workspace::root(), name_of(&args.name));
    let profile = match args.name {
        Benchmark::Api | Benchmark::Cache | Benchmark::Fleet => Some(Profile::Release),
        Benchmark::Edge => Some(EDGE.profile),
        Benchmark::Failover => Some(FAILOVER.profile),
        Benchmark::JobQueues | Benchmark::Queues => Some(QUEUES.profile),
        Benchmark::Release => Some(RELEASE.profile),
        Benchmark::Reshard => args.release.then_some(Profile::Release),
    };
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    let run = Run {
        root: &root,
        file: format!("docs/benchmarks/{name}.jsonl").into(),
        arguments: arguments.join(" ".as_ref()).to_string_lossy().into_owned(),
        profile,
        own_code: Vec::new(),
    };
    run.record(|rows| match args.name {
        Benchmark::Api => api::bench(rows),
        Benchmark::Cache => cache::bench(rows),
        Benchmark::Edge => compare(EDGE, args, rows),
        Benchmark::Failover => compare(FAILOVER, args, rows),
        Benchmark::Fleet => fleet(args, rows),
        Benchmark::JobQueues | Benchmark::Queues => compare(QUEUES, args, rows),
        Benchmark::Release => compare(RELEASE, args, rows),
        Benchmark::Reshard => soak::reshard(profile, rows),
    })?;
    print_result(&generate::table_of_benchmark(&run.file)?);
    Ok(())
}

fn compare(comparison: Comparison, args: &Args, rows: &Rows) -> anyhow::Result<()> {
    let root = workspace::root();
    let layout = Layout::of_this_checkout();
    let progress = Progress::new();
    let Comparison {
        profile,
        image,
        build,
    } = comparison;
    match image {
        Some(image) => up::with_images_of(image, profile)?,
        None => up::with_smallest_example(&[], profile)?,
    }
    let built = progress.step("compile the benchmark", || {
        cargo::build(&root, &[(PROGRAM, PROGRAM)], profile)
    })?;

    let tools = build(&layout, progress)?;
    let mut program = Command::new(cargo::program(&built, PROGRAM)?);
    program.env("ORLOP_KUBECONFIG", layout.kubeconfig());
    measure(program, &tools, args, rows)
}

/// `tools`: the arguments of the benchmark that say where its other programs are.
fn measure(
    mut program: Command,
    tools: &[OsString],
    args: &Args,
    rows: &Rows,
) -> anyhow::Result<()> {
    program.arg("--out").arg(rows.path());
    program
        .arg(name_of(&args.name))
        .args(tools)
        .args(&args.options);
    command::run_visibly(program.current_dir(workspace::root()), LIMIT)
}

/// The benchmark starts a Kubernetes of its own, in namespaces that end with it.
fn fleet(args: &Args, rows: &Rows) -> anyhow::Result<()> {
    let (root, layout) = (workspace::root(), Layout::of_this_checkout());
    let progress = Progress::new();
    packages::require_root("bench fleet")?;
    packages::ensure(&[("iproute2", "/usr/sbin/ip")], progress)?;
    go::cluster(&layout, progress)?;
    let kwok = go::kwok(&layout, progress)?;
    let programs = [(PROGRAM, PROGRAM), ("orlop-controller", "orlop-operator")];
    let built = progress.step("compile the operator and the benchmark", || {
        cargo::build(&root, &programs, Profile::Release)
    })?;
    let cluster = root.join("target/tmp/fleet");
    folder::remove(&cluster)?;
    fs::create_dir_all(&cluster)?;
    symlink(layout.bin(), cluster.join("bin"))?;
    let mut program = Command::new("unshare");
    program.args(["--net", "--pid", "--mount-proc", "--kill-child"]);
    program.arg(cargo::program(&built, PROGRAM)?);
    program.env("ORLOP_KUBECONFIG", cluster.join("kubeconfig"));
    let tools = [
        "--kwok".into(),
        kwok.into(),
        "--cluster".into(),
        cluster.into(),
    ];
    measure(program, &tools, args, rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parsed(arguments: &str) -> anyhow::Result<Args> {
        let args: Args = crate::parse(arguments)?;
        args.validate().map(|()| args)
    }

    #[test]
    fn each_benchmark_takes_only_its_own_options() {
        assert!(parsed("cache --publish").is_ok());
        assert!(!parsed("reshard").unwrap().release);
        assert!(parsed("reshard --release").unwrap().release);
        let edge = parsed("edge --publish -- --switches 10").unwrap();
        assert_eq!(edge.options, ["--switches", "10"]);
        for arguments in ["cache --release", "edge --release", "reshard -- --switches"] {
            assert!(parsed(arguments).is_err(), "{arguments}");
        }
    }
}
