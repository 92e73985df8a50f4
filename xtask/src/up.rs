//! `cargo xtask up [EXAMPLE]`: installs Orlop and an example, by default into the local Kubernetes.

mod other_cluster;

use std::ffi::OsString;
use std::path::PathBuf;

use anyhow::ensure;

use crate::cargo::Profile;
use crate::cluster::{self, Layout};
use crate::images::{self, Architecture, Selection};
use crate::install::{Example, Installation, Values};
use crate::parallel::both;
use crate::progress::{Progress, print_result};
use crate::target::Store;
use crate::{go, misuse, workspace};
use other_cluster::OtherCluster;

/// The smallest example.
const HELLO: &str = "examples/hello";

/// The options that only apply to an installation.
const INSTALLING: [&str; 5] = ["context", "push", "platform", "set", "values"];

#[derive(clap::Args)]
pub(crate) struct Args {
    /// A folder or file with manifests
    #[arg(default_value = "examples/shop")]
    example: PathBuf,
    /// Use this context of your kubeconfig instead of the local Kubernetes
    #[arg(long, value_name = "NAME")]
    context: Option<String>,
    /// The registry from which that cluster pulls the images; optional for kind and Docker Desktop
    #[arg(long, value_name = "REGISTRY", requires = "context", value_parser = registry)]
    push: Option<Store>,
    /// The platform of the images for that cluster; by default that of its nodes
    #[arg(long, requires = "context")]
    platform: Option<Architecture>,
    /// A value of the chart, as for helm
    #[arg(long, value_name = "KEY=VALUE")]
    set: Vec<OsString>,
    /// A file with values of the chart
    #[arg(long, short = 'f', value_name = "FILE")]
    values: Vec<OsString>,
    /// Let the local Kubernetes imitate another cluster; see docs/reference/local-cluster.md
    #[arg(long, value_name = "CONDITION")]
    like: Vec<String>,
    /// Only start the local Kubernetes
    #[arg(long, conflicts_with_all = INSTALLING)]
    cluster_only: bool,
    /// Only compile the local Kubernetes
    #[arg(long, conflicts_with_all = INSTALLING)]
    compile_only: bool,
    /// Compile with the release profile, as always with --context
    #[arg(long)]
    release: bool,
}

impl Args {
    /// `None` for the local Kubernetes.
    fn other_cluster(&self) -> anyhow::Result<Option<OtherCluster>> {
        let Some(context) = self.context.clone() else {
            return Ok(None);
        };
        let Some(store) = self.push.clone().or_else(|| Store::of_context(&context)) else {
            return Err(misuse(&format!(
                "context {context} needs --push; only kind-NAME and docker-desktop do not"
            )));
        };
        Ok(Some(OtherCluster {
            context,
            store,
            architecture: self.platform,
        }))
    }

    /// The options for helm. It lets `--set` override the files, whatever their order is.
    fn chart_values(&self) -> anyhow::Result<Values> {
        if self.values.iter().any(|file| file == "-") {
            return Err(misuse("--values cannot read standard input"));
        }
        let set = self.set.iter().map(|value| ["--set".into(), value.clone()]);
        let files = self.values.iter();
        let files = files.map(|file| ["--values".into(), file.clone()]);
        Ok(set.chain(files).flatten().collect())
    }
}

fn registry(address: &str) -> Result<Store, &'static str> {
    let is_allowed = |sign: char| sign.is_ascii_alphanumeric() || "-._/:[]".contains(sign);
    if !address.chars().all(is_allowed) || address.split('/').any(str::is_empty) {
        return Err("it is not of the form HOST[:PORT][/PATH]");
    }
    Ok(Store::Registry(address.to_owned()))
}

pub(crate) fn run(args: &Args) -> anyhow::Result<()> {
    let (other_cluster, values) = (args.other_cluster()?, args.chart_values()?);
    ensure!(
        cfg!(target_os = "linux") || other_cluster.is_some(),
        "the local Kubernetes needs Linux; use `--context kind-kind`, see docs/guides/install.md"
    );
    let layout = Layout::of_this_checkout();
    let progress = Progress::new();
    if args.compile_only {
        return go::cluster(&layout, progress).map(drop);
    }
    if other_cluster.is_none() {
        cluster::imitate(&layout, &args.like)?;
    }
    if args.cluster_only {
        cluster::up(&layout, progress)?;
        return Ok(());
    }
    // The example is read first, so that a wrong path is reported before the build.
    let example = Example::read(&args.example)?;
    let manifests = example.manifests().to_owned();
    let profile = if args.release {
        Profile::Release
    } else {
        Profile::Dev
    };
    let result = match other_cluster {
        None => local(&example, &Selection::local(&manifests), profile, &values)?,
        Some(cluster) => cluster.install(&example, &values)?,
    };
    print_result(&result);
    Ok(())
}

/// Starts the local Kubernetes and installs Orlop and the smallest example. All images are available, so
/// that tests can use each of them. Of the images that need a build of their own, only `large` are.
pub(crate) fn with_smallest_example(
    large: &'static [&'static str],
    profile: Profile,
) -> anyhow::Result<()> {
    with_hello(&Selection::AllAnd(large), profile)
}

/// The same, with only the images that these manifests need.
pub(crate) fn with_images_of(manifests: &str, profile: Profile) -> anyhow::Result<()> {
    let hello = Example::read(&workspace::root().join(HELLO))?;
    with_hello(
        &Selection::local(&format!("{}\n{manifests}", hello.manifests())),
        profile,
    )
}

fn with_hello(selection: &Selection, profile: Profile) -> anyhow::Result<()> {
    let example = Example::read(&workspace::root().join(HELLO))?;
    local(&example, selection, profile, &Values::new()).map(drop)
}

fn local(
    example: &Example,
    selection: &Selection,
    profile: Profile,
    values: &Values,
) -> anyhow::Result<String> {
    let layout = Layout::of_this_checkout();
    let progress = Progress::new();
    let (target, images) = both(
        || cluster::up(&layout, progress),
        || images::build(layout.source(), selection, profile, progress),
    )?;
    images::deliver(&images, &layout, &target, None, progress)?;
    Installation::prepare(&layout, &target, values, progress)?.run(example, &images)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    fn parsed(arguments: &str) -> anyhow::Result<(Option<OtherCluster>, Args)> {
        let args: Args = crate::parse(arguments)?;
        args.chart_values()?;
        Ok((args.other_cluster()?, args))
    }

    #[test]
    fn without_arguments_the_shop_runs_in_the_local_kubernetes() {
        let (other_cluster, args) = parsed("").unwrap();
        assert_eq!(args.example, Path::new("examples/shop"));
        assert_eq!(other_cluster, None);
        assert!(!args.cluster_only);
    }

    #[test]
    fn another_cluster_needs_a_context_and_a_registry() {
        let (cluster, args) = parsed("--context c --push=r examples/hello").unwrap();
        assert_eq!(cluster.unwrap().store, Store::Registry("r".into()));
        assert_eq!(args.example, Path::new("examples/hello"));
        for arguments in [
            "--context c",
            "--push r",
            "--platform linux/amd64",
            "--context c --push https://r",
            "--context c --push r,x",
            "--context kind-c --platform linux/s390x",
            "--context kind-c --values -",
            "--context c --push r --cluster-only",
            "--push r --cluster-only",
            "--set a=b --compile-only",
        ] {
            assert!(parsed(arguments).is_err(), "{arguments}");
        }
    }
}
