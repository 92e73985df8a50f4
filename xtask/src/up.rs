//! `cargo xtask up [EXAMPLE]`: installs Orlop and an example, by default into the local Kubernetes.

mod other_cluster;

use std::path::PathBuf;

use anyhow::ensure;
use lexopt::{Arg, Error, Parser};

use crate::arguments::{Help, Verb, choose, text};
use crate::cargo::Profile;
use crate::cluster::{self, Layout};
use crate::images::{self, Architecture, Selection};
use crate::install::{Example, Installation, Values};
use crate::parallel::both;
use crate::progress::{Progress, print_result};
use crate::target::Store;
use crate::{go, workspace};
use other_cluster::OtherCluster;

pub(crate) const VERB: Verb = Verb {
    name: "up",
    about: "Install Orlop and an example into the local three-zone Kubernetes, or into your cluster",
    help: Some(Help {
        usage: "[OPTIONS] [EXAMPLE]",
        arguments: &[
            (
                "[EXAMPLE]",
                "A folder or file with manifests [default: examples/shop]",
            ),
            (
                "--context NAME",
                "Use this context of your kubeconfig instead of the local Kubernetes",
            ),
            (
                "--push REGISTRY",
                "The registry from which that cluster pulls the images; optional for kind and Docker Desktop",
            ),
            (
                "--platform PLATFORM",
                "linux/amd64 or linux/arm64, for that cluster [default: that of its nodes]",
            ),
            ("--set KEY=VALUE", "A value of the chart, as for helm"),
            ("-f, --values FILE", "A file with values of the chart"),
            (
                "--like CONDITION",
                "Let the local Kubernetes imitate another cluster; see docs/reference/local-cluster.md",
            ),
            ("--cluster-only", "Only start the local Kubernetes"),
            ("--compile-only", "Only compile the local Kubernetes"),
            (
                "--release",
                "Compile with the release profile, as always with --context",
            ),
        ],
    }),
    run: |parser| Ok(run(&parse(parser)?)?),
};

/// The smallest example.
const HELLO: &str = "examples/hello";

struct Args {
    example: PathBuf,
    other_cluster: Option<OtherCluster>,
    values: Values,
    like: Vec<String>,
    cluster_only: bool,
    compile_only: bool,
    profile: Profile,
}

fn parse(mut parser: Parser) -> Result<Args, Error> {
    let (mut example, mut context, mut registry) = (None, None, None);
    let (mut cluster_only, mut compile_only, mut profile) = (false, false, Profile::Dev);
    let mut like = Vec::new();
    let (mut architecture, mut values) = (None, Values::new());
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Long("context") => context = Some(text(&mut parser)?),
            Arg::Long("push") => registry = Some(text(&mut parser)?),
            Arg::Long("like") => like.push(text(&mut parser)?),
            Arg::Long("platform") => {
                let platforms = Architecture::ALL.map(|it| (it.platform(), it));
                architecture = Some(choose(&parser.value()?, &platforms)?);
            }
            Arg::Long("set") => values.extend(["--set".into(), parser.value()?]),
            Arg::Long("values") | Arg::Short('f') => match parser.value()? {
                file if file == "-" => return Err("--values cannot read standard input".into()),
                file => values.extend(["--values".into(), file]),
            },
            Arg::Long("cluster-only") => cluster_only = true,
            Arg::Long("compile-only") => compile_only = true,
            Arg::Long("release") => profile = Profile::Release,
            Arg::Value(path) if example.is_none() => example = Some(PathBuf::from(path)),
            other => return Err(other.unexpected()),
        }
    }
    let other_cluster = match context {
        Some(context) => Some(OtherCluster {
            store: store(&context, registry)?,
            context,
            architecture,
        }),
        None if registry.is_none() && architecture.is_none() => None,
        None => return Err("--push and --platform need --context".into()),
    };
    if (cluster_only || compile_only) && !values.is_empty() {
        return Err("--cluster-only and --compile-only install no chart and take no values".into());
    }
    if (cluster_only || compile_only) && other_cluster.is_some() {
        return Err("--cluster-only and --compile-only cannot be used with --context".into());
    }
    Ok(Args {
        example: example.unwrap_or_else(|| "examples/shop".into()),
        other_cluster,
        values,
        like,
        cluster_only,
        compile_only,
        profile,
    })
}

fn store(context: &str, registry: Option<String>) -> Result<Store, Error> {
    let Some(registry) = registry else {
        return Store::of_context(context).ok_or_else(|| {
            format!("context {context} needs --push; only kind-NAME and docker-desktop do not")
                .into()
        });
    };
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "-._/:[]".contains(it);
    let is_valid = registry.chars().all(is_allowed) && !registry.split('/').any(str::is_empty);
    if !is_valid {
        return Err(format!("--push {registry} is not of the form HOST[:PORT][/PATH]").into());
    }
    Ok(Store::Registry(registry))
}

fn run(args: &Args) -> anyhow::Result<()> {
    ensure!(
        cfg!(target_os = "linux") || args.other_cluster.is_some(),
        "the local Kubernetes needs Linux; use `--context kind-kind`, see docs/guides/install.md"
    );
    let layout = Layout::of_this_checkout();
    let progress = Progress::new();
    if args.compile_only {
        return go::cluster(&layout, progress).map(drop);
    }
    if args.other_cluster.is_none() {
        cluster::imitate(&layout, &args.like)?;
    }
    if args.cluster_only {
        cluster::up(&layout, progress)?;
        return Ok(());
    }
    // The example is read first, so that a wrong path is reported before the build.
    let example = Example::read(&args.example)?;
    let manifests = example.manifests().to_owned();
    let result = match &args.other_cluster {
        None => local(
            &example,
            &Selection::local(&manifests),
            args.profile,
            &args.values,
        )?,
        Some(cluster) => cluster.install(&example, &args.values)?,
    };
    print_result(&result);
    Ok(())
}

/// Starts the local Kubernetes and installs Orlop and the smallest example. All images are available, so
/// that tests can use each of them.
pub(crate) fn with_smallest_example(profile: Profile) -> anyhow::Result<()> {
    with_hello(&Selection::All, profile)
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

    fn parsed(words: &[&str]) -> Result<Args, String> {
        parse(Parser::from_args(words)).map_err(|error| error.to_string())
    }

    #[test]
    fn without_arguments_the_shop_runs_in_the_local_kubernetes() {
        let args = parsed(&[]).unwrap();
        assert_eq!(args.example, Path::new("examples/shop"));
        assert_eq!(args.other_cluster, None);
        assert!(!args.cluster_only);
    }

    #[test]
    fn another_cluster_needs_a_context_and_a_registry() {
        let args = parsed(&["--context", "c", "--push=r", "examples/hello"]).unwrap();
        let cluster = args.other_cluster.unwrap();
        assert_eq!(cluster.store, Store::Registry("r".into()));
        assert_eq!(args.example, Path::new("examples/hello"));
        for words in [
            &["--context", "c"][..],
            &["--push", "r"],
            &["--platform", "linux/amd64"],
            &["--context", "c", "--push", "https://r"],
            &["--context", "c", "--push", "r,x"],
            &["--context", "kind-c", "--platform", "linux/s390x"],
            &["--context", "kind-c", "--values", "-"],
            &["--context", "c", "--push", "r", "--cluster-only"],
        ] {
            assert!(parsed(words).is_err(), "{words:?}");
        }
    }
}
