//! Calls of cargo.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result};
use serde::Deserialize;

use crate::cluster::packages::{self, Package};
use crate::progress::Progress;
use crate::{command, workspace};

/// The only package with a Kafka client.
const KAFKA: &str = "orlop-kafka-runtime";

/// The release profile needs about eight minutes for all programs on two cores, and many times as long on
/// an emulated processor.
pub(crate) const BUILD_LIMIT: Duration = Duration::from_hours(4);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Profile {
    /// Compiles quickly, and shares compiled dependencies with the tests.
    Dev,
    /// `Release` for the program of this name, and `Dev` for all others.
    ReleaseOf(&'static str),
    Release,
}

/// A program that cargo has built.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Executable {
    pub(crate) path: PathBuf,
    /// Folder of the package.
    pub(crate) package: PathBuf,
    /// Name of the target in the package.
    pub(crate) target: String,
    /// `lib`, `bin`, `test`, ...
    pub(crate) kind: String,
    /// Whether it contains the tests of the target.
    pub(crate) is_test: bool,
}

/// cargo as it runs in a shell. `cargo xtask` sets variables of its own package. Build scripts that
/// read them would run again, and cargo would compile half of the dependencies again.
pub(crate) fn command(root: &Path) -> Command {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.current_dir(root);
    if root != workspace::root() {
        // cargo would take the crates of this checkout for those of the other one.
        cargo.env("CARGO_TARGET_DIR", root.join("target"));
    }
    for (name, _) in std::env::vars_os() {
        if is_of_package(&name.to_string_lossy()) {
            cargo.env_remove(name);
        }
    }
    cargo
}

/// Whether cargo sets this variable for the package whose program it runs.
pub(crate) fn is_of_package(variable: &str) -> bool {
    ["CARGO_MANIFEST_", "CARGO_PKG_"]
        .iter()
        .any(|prefix| variable.starts_with(prefix))
}

/// Builds programs of the workspace, each given by its package and its name, and returns their paths by
/// name.
///
/// # Errors
/// The compiler's messages, if they cannot be built.
pub(crate) fn build(
    root: &Path,
    programs: &[(&str, &str)],
    profile: Profile,
) -> Result<BTreeMap<String, PathBuf>> {
    let has_kafka = programs.iter().any(|(package, _)| *package == KAFKA);
    if has_kafka {
        prepare_kafka()?;
    }
    let mut cargo = command(root);
    cargo.args(["build", "--locked"]);
    match profile {
        // As for tests: cargo then chooses the same features of dependencies, so that each dependency
        // is compiled once. There are no examples, but features of tests only count with this option.
        Profile::Dev => {
            cargo.args(["--workspace", "--examples"]);
            if !has_kafka && root.join("runtime-services/kafka").exists() {
                // cargo would download its dependencies.
                cargo.args(["--exclude", KAFKA]);
            }
        }
        Profile::ReleaseOf(optimised) => {
            let mut built = build(root, programs, Profile::Dev)?;
            if let Some(program) = programs.iter().find(|(_, name)| *name == optimised) {
                built.extend(build(root, &[*program], Profile::Release)?);
            }
            return Ok(built);
        }
        Profile::Release => {
            cargo.arg("--release");
            for (package, _) in programs {
                cargo.args(["--package", package]);
            }
        }
    }
    for (_, name) in programs {
        cargo.args(["--bin", name]);
    }
    let built = executables(&mut cargo, BUILD_LIMIT)?;
    Ok(built
        .into_iter()
        .map(|built| (built.target, built.path))
        .collect())
}

/// Builds the command line `orlop`, and names it in `ORLOP_CLI` for tests that cargo does not give its path.
pub(crate) fn provide_cli(root: &Path, tests: &mut Command) -> Result<()> {
    let built = build(root, &[("orlop-cli", "orlop")], Profile::Dev)?;
    tests.env("ORLOP_CLI", program(&built, "orlop")?);
    Ok(())
}

/// Installs what the C library of the Kafka runtime needs for its build.
pub(crate) fn prepare_kafka() -> Result<()> {
    const NEEDED: [Package; 5] = [
        ("g++", "/usr/bin/g++"),
        ("libssl-dev", "/usr/include/openssl/ssl.h"),
        ("make", "/usr/bin/make"),
        ("pkg-config", "/usr/bin/pkg-config"),
        ("zlib1g-dev", "/usr/include/zlib.h"),
    ];
    packages::ensure(&NEEDED, Progress::new())
}

/// The path of a program that [`build`] has built.
pub(crate) fn program<'a>(built: &'a BTreeMap<String, PathBuf>, name: &str) -> Result<&'a Path> {
    let program = built.get(name).map(PathBuf::as_path);
    program.with_context(|| format!("cargo has not built {name}"))
}

/// Runs a build and returns all programs that it contains, also those that were built before.
pub(crate) fn executables(cargo: &mut Command, limit: Duration) -> Result<Vec<Executable>> {
    cargo.arg("--message-format=json-render-diagnostics");
    // rustc allocates with jemalloc. With huge pages it has an eighth of the page faults.
    cargo.env("MALLOC_CONF", "thp:always,metadata_thp:always");
    parse(&command::output(cargo, limit)?)
}

/// One line that cargo prints. Only artifacts have these fields.
#[derive(Deserialize)]
struct Message {
    manifest_path: Option<PathBuf>,
    target: Option<Target>,
    profile: Option<CompilerProfile>,
    executable: Option<PathBuf>,
}

#[derive(Deserialize)]
struct Target {
    name: String,
    kind: Vec<String>,
}

#[derive(Deserialize)]
struct CompilerProfile {
    test: bool,
}

fn parse(messages: &str) -> Result<Vec<Executable>> {
    let mut executables = Vec::new();
    for line in messages.lines() {
        let message =
            serde_json::from_str(line).context("failed to read the messages that cargo printed")?;
        if let Message {
            manifest_path: Some(manifest),
            target: Some(Target { name, kind }),
            profile: Some(CompilerProfile { test }),
            executable: Some(path),
        } = message
        {
            executables.push(Executable {
                path,
                package: manifest.parent().unwrap_or(Path::new("/")).to_owned(),
                target: name,
                kind: kind.into_iter().next().unwrap_or_default(),
                is_test: test,
            });
        }
    }
    Ok(executables)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn programs_are_read_from_the_messages_of_cargo() {
        let messages = [
            r#"{"reason":"compiler-artifact","manifest_path":"/w/a/Cargo.toml","executable":null,
                "target":{"kind":["lib"],"name":"a"},"profile":{"test":false}}"#,
            r#"{"reason":"compiler-artifact","manifest_path":"/w/a/Cargo.toml","executable":"/t/b-1",
                "target":{"kind":["test"],"name":"b"},"profile":{"test":true}}"#,
            r#"{"reason":"build-finished","success":true}"#,
        ];
        let messages = messages.map(|message| message.replace('\n', "")).join("\n");
        let expected = Executable {
            path: "/t/b-1".into(),
            package: "/w/a".into(),
            target: "b".into(),
            kind: "test".into(),
            is_test: true,
        };
        assert_eq!(parse(&messages).unwrap(), [expected]);
    }

    #[test]
    fn only_variables_of_a_package_are_removed() {
        assert!(is_of_package("CARGO_PKG_NAME"));
        assert!(!is_of_package("CARGO_HOME"));
    }
}
