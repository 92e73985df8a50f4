//! Crates that others must not depend on. The engine needs no IO and the runtimes need no Kubernetes.
//!
//! cargo-deny cannot check this: its bans apply to the whole workspace, and each rule here to one crate.

use std::path::Path;
use std::time::Duration;

use anyhow::ensure;

use crate::{cargo, command};

const LIMIT: Duration = Duration::from_mins(1);

/// What no runtime may depend on.
const KUBERNETES: &[&str] = &[
    "kube",
    "kube-core",
    "k8s-openapi",
    "orlop-crds",
    "orlop-plan",
];
/// What only the Kafka runtime may depend on.
const KAFKA: &[&str] = &["rdkafka"];

/// Crates of the workspace, each with those that it must not depend on, directly or indirectly.
const BOUNDARIES: [(&str, &[&[&str]]); 15] = [
    ("orlop-api", &[KUBERNETES, KAFKA]),
    ("orlop-cache", &[KUBERNETES]),
    ("orlop-cli", &[KAFKA]),
    (
        "orlop-contract",
        &[&["tokio", "hyper", "kube", "kube-core"]],
    ),
    ("orlop-controller", &[KAFKA]),
    ("orlop-crds", &[&["tokio", "hyper", "kube-client"]]),
    (
        "orlop-descriptions",
        &[&["tokio", "hyper", "kube", "kube-core"]],
    ),
    ("orlop-edge-metrics", &[KUBERNETES]),
    ("orlop-kafka-runtime", &[KUBERNETES]),
    ("orlop-mongodb-agent", &[KUBERNETES]),
    (
        "orlop-plan",
        &[&["tokio", "hyper", "kube-client", "rand", "getrandom"]],
    ),
    ("orlop-postgres-agent", &[KUBERNETES]),
    ("orlop-telemetry", &[KUBERNETES]),
    ("orlop-volume-agent", &[KUBERNETES]),
    ("orlop-worker", &[KUBERNETES, KAFKA]),
];

pub(super) fn check(root: &Path) -> anyhow::Result<()> {
    let mut errors = Vec::new();
    for (package, forbidden) in BOUNDARIES {
        let dependencies = dependencies(root, package)?;
        errors.extend(violations(&dependencies, &forbidden.concat()).map(|name| {
            format!("{package} depends on {name}: see `cargo tree -p {package} -i {name}`")
        }));
    }
    ensure!(errors.is_empty(), "{}", errors.join("\n"));
    Ok(())
}

fn violations<'a>(dependencies: &'a str, forbidden: &'a [&str]) -> impl Iterator<Item = &'a str> {
    forbidden
        .iter()
        .copied()
        .filter(|name| dependencies.lines().any(|line| line == *name))
}

/// Names of all crates that are linked into the package, one on each line. `cargo metadata` would also
/// contain those that only features of other packages need.
fn dependencies(root: &Path, package: &str) -> anyhow::Result<String> {
    let mut tree = cargo::command(root);
    tree.args(["tree", "--locked", "--package", package])
        .args(["--edges", "normal", "--prefix", "none", "--format", "{lib}"]);
    Ok(command::output(&mut tree, LIMIT)?.replace('_', "-"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_complete_names_match() {
        let dependencies = "orlop-plan\nkube-core\ntokio\n";
        let found: Vec<_> = violations(dependencies, &["kube", "tokio", "hyper"]).collect();
        assert_eq!(found, ["tokio"]);
    }

    #[test]
    fn the_dependencies_of_a_package_are_found() {
        let dependencies = dependencies(&crate::workspace::root(), "orlop-crds").unwrap();
        assert!(
            violations(&dependencies, &["serde"]).next().is_some(),
            "{dependencies}"
        );
    }
}
