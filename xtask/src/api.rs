//! The client tests and the benchmark of the API runtime. They run on loopback, without Kubernetes.

use std::{fs, process::Command, time::Duration};

use anyhow::Result;

use crate::cargo::Profile;
use crate::cluster::packages::{self, Package};
use crate::last_run::{self, Rows};
use crate::progress::Progress;
use crate::{cargo, command, workspace};

const POSTGRES: Package = ("postgresql", "/usr/lib/postgresql");
/// Each takes some minutes on two idle cores, with the compilation.
const LIMIT: Duration = Duration::from_hours(2);

/// Runs client libraries, generators and conformance suites.
pub(crate) fn soak() -> Result<()> {
    packages::ensure(&[POSTGRES], Progress::new())?;
    let root = workspace::root();
    let mut cargo = cargo::command(&root);
    // With `--package`, cargo would choose other features of dependencies and compile them again.
    cargo
        .args(["test", "--locked", "--workspace", "--test", "clients"])
        .args(["--", "--test-threads=1"]);
    cargo::provide_cli(&root, &mut cargo)?;
    command::run_visibly(&mut cargo, LIMIT)
}

pub(crate) fn bench(rows: &Rows) -> Result<()> {
    const PROGRAMS: [&str; 2] = ["orlop-api-bench", "orlop-api"];
    let (root, progress) = (workspace::root(), Progress::new());
    packages::ensure(&[POSTGRES, ("wrk", "/usr/bin/wrk")], progress)?;
    let built = progress.step("compile the programs", || {
        cargo::build(&root, &PROGRAMS.map(|name| (name, name)), Profile::Release)
    })?;
    let folder = root.join("target/tmp/api-peers");
    fs::create_dir_all(&folder)?;
    for file in fs::read_dir(root.join("e2e/api-bench/peers"))? {
        let file = file?;
        fs::copy(file.path(), folder.join(file.file_name()))?;
    }
    progress.step("install the peers", || {
        let mut npm = Command::new("npm");
        npm.args(["ci", "--ignore-scripts", "--no-audit", "--no-fund"]);
        command::run(npm.current_dir(&folder), LIMIT)
    })?;
    // Debian's script runs a command with a temporary PostgreSQL. It does not wait for the disk.
    let mut bench = Command::new("pg_virtualenv");
    bench.args(["-t", "-o", "fsync=off", "-o", "shared_buffers=512MB"]);
    for name in PROGRAMS {
        bench.arg(cargo::program(&built, name)?);
    }
    bench.env(last_run::ROWS, rows.path()).current_dir(folder);
    command::run_visibly(&mut bench, LIMIT)
}
