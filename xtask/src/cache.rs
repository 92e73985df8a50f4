//! Long tests and the benchmark of the cache proxy. They run on loopback, without Kubernetes.

use std::time::Duration;

use anyhow::Result;

use crate::cluster::packages::{self, Package, REDIS};
use crate::progress::Progress;
use crate::{cargo, command, workspace};

const NUTCRACKER: Package = ("nutcracker", "/usr/sbin/nutcracker");
/// Each takes some minutes on two idle cores, with the compilation.
const LIMIT: Duration = Duration::from_hours(2);

/// Runs the client libraries, and all other tests with larger numbers.
pub(crate) fn soak() -> Result<()> {
    packages::ensure(&[REDIS], Progress::new())?;
    let mut cargo = cargo::command(&workspace::root());
    cargo
        .args(["test", "--locked", "--package", "orlop-cache"])
        .args(["--no-fail-fast", "--bins", "--test", "*"])
        .args(["--", "--include-ignored", "--test-threads=1", "--nocapture"])
        .env("ORLOP_TEST_SEEDS", "200000")
        .env("ORLOP_TEST_DISRUPTIONS", "40");
    command::run_visibly(&mut cargo, LIMIT)
}

/// Prints the tables of `docs/cache-proxy.md`.
pub(crate) fn bench() -> Result<()> {
    packages::ensure(&[REDIS, NUTCRACKER], Progress::new())?;
    let mut cargo = cargo::command(&workspace::root());
    cargo
        .args(["bench", "--locked", "--package", "orlop-cache"])
        .args(["--bench", "peers"])
        // Benchmarks always unwind. With `abort` for the proxy, everything would be compiled twice.
        .args(["--config", "profile.release.panic='unwind'"]);
    command::run_visibly(&mut cargo, LIMIT)
}
