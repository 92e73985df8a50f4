//! Checks the dependencies against deny.toml: licences, banned crates, duplicates and sources. cargo-deny
//! reads the same file and also runs if it is installed. Building it would take minutes.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, ensure};
use serde::Deserialize;

use crate::{cargo, command};

const LIMIT: Duration = Duration::from_mins(2);
const REGISTRY: &str = "registry+https://github.com/rust-lang/crates.io-index";

pub(super) fn check(root: &Path) -> anyhow::Result<()> {
    let text =
        std::fs::read_to_string(root.join("deny.toml")).context("failed to read deny.toml")?;
    let policy: Policy = toml::from_str(&text).context("failed to read deny.toml")?;
    let violations = violations(&policy, &resolved(root)?);
    ensure!(violations.is_empty(), "{}", violations.join("\n"));

    let mut installed = cargo::command(root);
    if command::run(installed.args(["deny", "--version"]), LIMIT).is_ok() {
        let mut deny = cargo::command(root);
        deny.args(["deny", "check", "bans", "licenses", "sources"]);
        command::run(&mut deny, LIMIT)?;
    }
    Ok(())
}

#[derive(Deserialize)]
struct Policy {
    licenses: Licenses,
    bans: Bans,
}

#[derive(Deserialize)]
struct Licenses {
    allow: Vec<String>,
    #[serde(default)]
    clarify: Vec<Clarified>,
}

/// The licence of `name@version`, whose manifest names only a file.
#[derive(Deserialize)]
struct Clarified {
    #[serde(rename = "crate")]
    spec: String,
    expression: String,
}

#[derive(Deserialize)]
struct Bans {
    deny: Vec<Named>,
    skip: Vec<Named>,
}

/// `name`, or `name@1.2` for all versions with that prefix. Each entry needs a reason.
#[derive(Deserialize)]
struct Named {
    #[serde(rename = "crate")]
    spec: String,
    reason: String,
    /// Crates that may depend on a banned one.
    #[serde(default)]
    wrappers: Vec<String>,
}

#[derive(Deserialize)]
struct Metadata {
    packages: Vec<Package>,
    resolve: Resolve,
}

#[derive(Deserialize)]
struct Resolve {
    nodes: Vec<Node>,
}

#[derive(Deserialize)]
struct Node {
    id: String,
    dependencies: Vec<String>,
}

#[derive(Deserialize)]
struct Package {
    id: String,
    name: String,
    version: String,
    license: Option<String>,
    source: Option<String>,
    /// Ids of the packages that are compiled for it.
    #[serde(skip)]
    uses: Vec<String>,
}

impl Named {
    fn covers(&self, package: &Package) -> bool {
        match self.spec.split_once('@') {
            None => self.spec == package.name,
            Some((name, version)) => {
                name == package.name
                    && format!("{}.", package.version).starts_with(&format!("{version}."))
            }
        }
    }
}

/// All packages that are compiled for this platform, also those for tests.
fn resolved(root: &Path) -> anyhow::Result<Vec<Package>> {
    let mut metadata = cargo::command(root);
    metadata
        .args(["metadata", "--format-version", "1", "--locked"])
        .args(["--all-features"])
        .args(["--filter-platform", "x86_64-unknown-linux-gnu"]);
    let text = command::output(&mut metadata, LIMIT)?;
    let metadata: Metadata =
        serde_json::from_str(&text).context("failed to read what `cargo metadata` printed")?;
    let nodes = metadata.resolve.nodes.into_iter();
    let mut compiled: BTreeMap<_, _> = nodes.map(|it| (it.id, it.dependencies)).collect();
    let packages = metadata.packages.into_iter().filter_map(|package| {
        let uses = compiled.remove(&package.id)?;
        Some(Package { uses, ..package })
    });
    Ok(packages.collect())
}

fn violations(policy: &Policy, packages: &[Package]) -> Vec<String> {
    let mut violations = Vec::new();
    for package in packages {
        let name = format!("{} {}", package.name, package.version);
        let is_wrapped = |ban: &Named| {
            let mut users = packages.iter().filter(|it| it.uses.contains(&package.id));
            !ban.wrappers.is_empty() && users.all(|it| ban.wrappers.contains(&it.name))
        };
        let mut bans = policy.bans.deny.iter();
        if let Some(ban) = bans.find(|ban| ban.covers(package) && !is_wrapped(ban)) {
            violations.push(format!("{name} is banned: {}", ban.reason));
        }
        if package
            .source
            .as_deref()
            .is_some_and(|source| source != REGISTRY)
        {
            violations.push(format!("{name} does not come from crates.io"));
        }
        let spec = format!("{}@{}", package.name, package.version);
        let clarified = policy.licenses.clarify.iter().find(|it| it.spec == spec);
        let license = package
            .license
            .as_deref()
            .or(clarified.map(|it| it.expression.as_str()));
        if !is_allowed(license, &policy.licenses.allow) {
            let license = license.unwrap_or("none");
            violations.push(format!(
                "{name} has a licence that is not allowed: {license}"
            ));
        }
    }
    violations.extend(duplicates(&policy.bans.skip, packages));
    violations
}

fn is_allowed(license: Option<&str>, allowed: &[String]) -> bool {
    let Some(license) = license else {
        return false;
    };
    // Old manifests use `MIT/Apache-2.0` instead of `MIT OR Apache-2.0`.
    spdx::Expression::parse_mode(license, spdx::ParseMode::LAX).is_ok_and(|expression| {
        expression.evaluate(|wanted| allowed.iter().any(|name| *name == wanted.to_string()))
    })
}

/// Packages with more than one version, except those to skip, and entries to skip that are not needed.
fn duplicates(skip: &[Named], packages: &[Package]) -> Vec<String> {
    let mut versions: BTreeMap<&str, Vec<&Package>> = BTreeMap::new();
    for package in packages {
        versions.entry(&package.name).or_default().push(package);
    }
    versions.retain(|_, versions| versions.len() > 1);
    let duplicates = versions.iter().filter_map(|(name, versions)| {
        let left: Vec<_> = versions
            .iter()
            .filter(|package| !skip.iter().any(|entry| entry.covers(package)))
            .map(|package| package.version.as_str())
            .collect();
        (left.len() > 1).then(|| format!("{name} has {} versions: {}", left.len(), left.join(", ")))
    });
    let unneeded = skip
        .iter()
        .filter(|entry| {
            !versions
                .values()
                .flatten()
                .any(|package| entry.covers(package))
        })
        .map(|entry| format!("deny.toml skips {}, which is not a duplicate", entry.spec));
    duplicates.chain(unneeded).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn package(name: &str, version: &str, license: &str) -> Package {
        Package {
            id: format!("{name} {version}"),
            name: name.to_owned(),
            version: version.to_owned(),
            license: Some(license.to_owned()),
            source: Some(REGISTRY.to_owned()),
            uses: Vec::new(),
        }
    }

    fn policy() -> Policy {
        toml::from_str(
            r#"
            [licenses]
            allow = ["MIT", "Apache-2.0"]
            [bans]
            deny = [{crate = "bad", reason = "it is bad"}]
            skip = [{crate = "twice@1", reason = "another crate needs it"}]
            "#,
        )
        .unwrap()
    }

    #[test]
    fn allowed_packages_pass() {
        let packages = [
            package("fine", "0.1.0", "MIT/Apache-2.0"),
            package("choice", "0.1.0", "GPL-3.0-only OR (MIT AND Apache-2.0)"),
            package("twice", "1.9.0", "MIT"),
            package("twice", "2.0.0", "MIT"),
        ];
        assert_eq!(violations(&policy(), &packages), Vec::<String>::new());
    }

    #[test]
    fn only_a_wrapper_may_use_a_banned_package() {
        let mut policy = policy();
        policy.bans.skip.clear();
        policy.bans.deny[0].wrappers.push("wrapper".to_owned());
        for (name, expected) in [("wrapper", 0), ("other", 1)] {
            let (bad, mut user) = (
                package("bad", "0.1.0", "MIT"),
                package(name, "1.0.0", "MIT"),
            );
            user.uses.push(bad.id.clone());
            assert_eq!(violations(&policy, &[bad, user]).len(), expected);
        }
    }

    #[test]
    fn each_violation_names_the_package() {
        let mut foreign = package("foreign", "0.1.0", "MIT");
        foreign.source = Some("git+https://example.com/foreign".to_owned());
        let packages = [
            package("bad", "0.1.0", "MIT"),
            package("copyleft", "0.1.0", "MIT AND GPL-3.0-only"),
            package("thrice", "1.0.0", "MIT"),
            package("thrice", "2.0.0", "MIT"),
            foreign,
        ];
        assert_eq!(
            violations(&policy(), &packages),
            [
                "bad 0.1.0 is banned: it is bad",
                "copyleft 0.1.0 has a licence that is not allowed: MIT AND GPL-3.0-only",
                "foreign 0.1.0 does not come from crates.io",
                "thrice has 2 versions: 1.0.0, 2.0.0",
                "deny.toml skips twice@1, which is not a duplicate",
            ]
        );
    }
}
