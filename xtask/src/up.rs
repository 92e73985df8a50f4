//! `cargo xtask up [EXAMPLE]`: installs Orlop and an example, by default into the local Kubernetes.

use std::path::PathBuf;

use lexopt::{Arg, Error, Parser};

use crate::arguments::{Help, Verb, text};
use crate::cargo::Profile;
use crate::cluster::{self, Layout};
use crate::images::{self, Selection};
use crate::install::{self, Example};
use crate::parallel::both;
use crate::progress::{Progress, print_result};
use crate::target::Target;
use crate::{go, workspace};

pub(crate) const VERB: Verb = Verb {
    name: "up",
    about: "Start the local three-zone Kubernetes, install Orlop and an example",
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
                "The registry to push the images to, from which that cluster pulls them",
            ),
            (
                "--like CONDITION",
                "Let the local Kubernetes imitate another cluster; see docs/local-cluster.md",
            ),
            ("--cluster-only", "Only start the local Kubernetes"),
            ("--compile-only", "Only compile the local Kubernetes"),
            (
                "--release",
                "Compile with the release profile, as always with --push",
            ),
        ],
    }),
    run: |parser| Ok(run(&parse(parser)?)?),
};

struct Args {
    example: PathBuf,
    /// Context and registry.
    other_cluster: Option<(String, String)>,
    like: Vec<String>,
    cluster_only: bool,
    compile_only: bool,
    profile: Profile,
}

fn parse(mut parser: Parser) -> Result<Args, Error> {
    let (mut example, mut context, mut registry) = (None, None, None);
    let (mut cluster_only, mut compile_only, mut profile) = (false, false, Profile::Dev);
    let mut like = Vec::new();
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Long("context") => context = Some(text(&mut parser)?),
            Arg::Long("push") => registry = Some(text(&mut parser)?),
            Arg::Long("like") => like.push(text(&mut parser)?),
            Arg::Long("cluster-only") => cluster_only = true,
            Arg::Long("compile-only") => compile_only = true,
            Arg::Long("release") => profile = Profile::Release,
            Arg::Value(path) if example.is_none() => example = Some(PathBuf::from(path)),
            other => return Err(other.unexpected()),
        }
    }
    let other_cluster = match (context, registry) {
        (Some(context), Some(registry)) => Some((context, registry)),
        (None, None) => None,
        _ => return Err("--context and --push must be used together".into()),
    };
    if (cluster_only || compile_only) && other_cluster.is_some() {
        return Err("--cluster-only and --compile-only cannot be used with --context".into());
    }
    Ok(Args {
        example: example.unwrap_or_else(|| "examples/shop".into()),
        other_cluster,
        like,
        cluster_only,
        compile_only,
        profile,
    })
}

fn run(args: &Args) -> anyhow::Result<()> {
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
        None => local(&example, &Selection::For(manifests), args.profile)?,
        Some((context, registry)) => {
            let target = Target::Context {
                name: context.clone(),
                registry: registry.clone(),
            };
            let selection = Selection::OperatorAnd(manifests);
            let (_, images) = both(
                || go::helm(&layout, progress),
                || images::build(layout.source(), &selection, Profile::Release, progress),
            )?;
            install::install(&layout, &target, &example, &images, progress)?
        }
    };
    print_result(&result);
    Ok(())
}

/// Starts the local Kubernetes and installs Orlop and the smallest example. All images are available, so
/// that tests can use each of them.
pub(crate) fn with_smallest_example(profile: Profile) -> anyhow::Result<()> {
    let example = Example::read(&workspace::root().join("examples/hello"))?;
    local(&example, &Selection::All, profile).map(drop)
}

fn local(example: &Example, selection: &Selection, profile: Profile) -> anyhow::Result<String> {
    let layout = Layout::of_this_checkout();
    let progress = Progress::new();
    let (target, images) = both(
        || cluster::up(&layout, progress),
        || images::build(layout.source(), selection, profile, progress),
    )?;
    let result = install::install(&layout, &target, example, &images, progress)?;
    let missing: Vec<_> = images::of_operator()
        .filter(|name| !images.iter().any(|image| image.name == *name))
        .collect();
    if !missing.is_empty() {
        progress.line(&format!(
            "not built, because this example does not need them: {}. `cargo xtask up FILE` builds the \
             images that FILE needs.",
            missing.join(", ")
        ));
    }
    Ok(result)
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
        assert_eq!(args.other_cluster, Some(("c".into(), "r".into())));
        assert_eq!(args.example, Path::new("examples/hello"));
        for words in [
            &["--context", "c"][..],
            &["--push", "r"],
            &["--context", "c", "--push", "r", "--cluster-only"],
        ] {
            assert!(parsed(words).is_err(), "{words:?}");
        }
    }
}
