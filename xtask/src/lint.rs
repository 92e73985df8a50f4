//! `cargo xtask lint`: all checks that need no tests.

mod boundaries;
mod dependencies;
mod languages;
mod layers;

use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::ensure;

use self::languages::Files;
use crate::cluster::{Layout, packages};
use crate::progress::Progress;
use crate::stages::Stages;
use crate::{cargo, command, docs, go, storefront, workspace};

/// The first run of clippy checks all dependencies too.
const CARGO_LIMIT: Duration = Duration::from_mins(20);
const QUICK_LIMIT: Duration = Duration::from_mins(1);

const LUACHECK: packages::Package = ("lua-check", "/usr/bin/luacheck");
const RUBOCOP: packages::Package = ("rubocop", "/usr/bin/rubocop");
const SHELLCHECK: packages::Package = ("shellcheck", "/usr/bin/shellcheck");

#[derive(clap::Args)]
pub(crate) struct Args {
    /// For CI, which compiles the tests with clippy
    #[arg(long)]
    without_clippy: bool,
    /// Only look for security advisories about dependencies. This needs the internet
    #[arg(long)]
    advisories: bool,
}

pub(crate) fn run(args: &Args) -> anyhow::Result<()> {
    let root = workspace::root();
    let mut stages = Stages::new();
    // A new advisory is no fault of a change, so only the scheduled workflow asks for them.
    if args.advisories {
        stages.run("crates", || dependencies::advisories_of_crates(&root));
        stages.run("npm", || dependencies::advisories_of_storefront(&root));
        return stages.finish();
    }
    let files = Files::read(&root)?;
    stages.run("format", || run_cargo(&root, &["fmt", "--all", "--check"]));
    stages.run("dependencies", || dependencies::check(&root));
    stages.run("crate boundaries", || boundaries::check(&root));
    stages.run("layers of the planner", || layers::check(&root));
    stages.run("chart", || chart(&root));
    stages.run("shell scripts", || shell_scripts(&root, &files));
    stages.run("Lua", || check_with(&root, LUACHECK, files.code(&[".lua"])));
    stages.run("Ruby", || check_with(&root, RUBOCOP, files.code(&[".rb"])));
    stages.run("workflows", || workflows(&root));
    stages.run("manual", || docs::build(&root).map(drop));
    stages.run("unchecked files", || files.ensure_unchecked_exist());
    stages.run("gofmt", || languages::gofmt(&files));
    stages.run("go vet", || languages::go_vet(&files));
    stages.run("install the linters", || languages::install(&root));
    stages.run("Biome", || languages::biome(&files));
    stages.run("tsc", || languages::tsc(&files));
    stages.run("Ruff", || languages::ruff(&files));
    stages.run("mypy", || languages::mypy(&files));
    stages.run("storefront", || storefront::check(&root));
    if !args.without_clippy {
        stages.run("clippy", || {
            cargo::prepare_kafka()?;
            let scope = ["clippy", "--locked", "--workspace", "--all-targets"];
            // A finding in one crate does not hide those in the others.
            let options = ["--keep-going", "--", "-D", "warnings"];
            run_cargo(&root, &[scope, options].concat())
        });
    }
    stages.finish()
}

fn run_cargo(root: &Path, arguments: &[&str]) -> anyhow::Result<()> {
    command::run(cargo::command(root).args(arguments), CARGO_LIMIT)
}

/// Uses helm if it is built or installed. The tests of the chart run `helm lint` too.
fn chart(root: &Path) -> anyhow::Result<()> {
    let built = root.join("target/cluster/bin/helm");
    let helm = if built.exists() {
        built
    } else {
        PathBuf::from("helm")
    };
    if command::run(Command::new(&helm).arg("version"), QUICK_LIMIT).is_err() {
        Progress::new().line("  helm is not built yet; the tests check the chart");
        return Ok(());
    }
    let mut lint = Command::new(helm);
    command::run(
        lint.args(["lint", "--strict", "charts/orlop"])
            .current_dir(root),
        QUICK_LIMIT,
    )
}

fn shell_scripts(root: &Path, files: &Files<'_>) -> anyhow::Result<()> {
    let is_script = |file: &&str| languages::has_ending(file, &[".sh"]) || file.starts_with(".ci/");
    check_with(root, SHELLCHECK, files.all().filter(is_script).collect())
}

/// Runs a linter from Debian.
fn check_with(root: &Path, linter: packages::Package, files: Vec<&str>) -> anyhow::Result<()> {
    let (name, program) = linter;
    if let Err(error) = packages::ensure(&[linter], Progress::new()) {
        // Developers without root may not have it. CI runs as root.
        ensure!(!packages::is_root(), "{error:#}");
        Progress::new().line(&format!("  {name} does not run: {error:#}"));
        return Ok(());
    }
    command::run(
        Command::new(program).args(files).current_dir(root),
        QUICK_LIMIT,
    )
}

/// actionlint also runs shellcheck for the commands in workflows.
fn workflows(root: &Path) -> anyhow::Result<()> {
    let actionlint = go::actionlint(&Layout::of_this_checkout(), Progress::new())?;
    command::run(Command::new(actionlint).current_dir(root), QUICK_LIMIT)
}
