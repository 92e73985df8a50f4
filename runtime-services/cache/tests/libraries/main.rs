//! Client libraries in front of the proxy. `cargo xtask soak cache` runs these tests.
//!
//! They need Python, Node.js, Go, Maven and the registries of all four. Each program has the same
//! steps, for RESP2 and RESP3 if its library has both. Then its cluster client starts from the proxy.

#![allow(clippy::unwrap_used)]

mod frameworks;
mod sessions;
#[path = "../support/mod.rs"]
mod support;

use std::{
    path::{Path, PathBuf},
    process::Command,
    time::Duration,
};

use support::{
    process::{Directory, Process},
    proxy::{Proxy, near_cache},
    server::Cluster,
    within,
};

/// Limit of one installation or program.
const LIMIT: Duration = Duration::from_mins(15);

#[test]
fn redis_cli_and_redis_benchmark_work() {
    check(
        &source("python"),
        r#"cli() { redis-cli --no-auth-warning -u "$REDIS_URL" "$@"; }
        test "$(cli mset near-a 1 near-b 2)" = OK
        test "$(cli -3 get near-a)" = 1
        test "$(cli get near-b)" = 2
        test "$(cli get near-b)" = 2
        test "$(cli --scan | wc -l)" = 2
        printf 'SET a 1\r\nSET b 2\r\n' | cli --pipe | grep 'errors: 0, replies: 2'
        test "$(redis-benchmark -u "$REDIS_URL" -n 500 -r 100 -P 4 --csv | grep -c '^"MSET')" = 1"#,
    );
}

#[test]
fn redis_py_works() {
    // The cluster client of the old version reads `cluster_enabled`.
    let install =
        "python3 -m pip install --upgrade --target packages --requirement requirements.txt
        python3 -m pip install --upgrade --target old redis==4.6.0";
    check(
        &prepare("python", install),
        "PYTHONPATH=packages python3 check.py
        PYTHONPATH=packages python3 cluster.py
        PYTHONPATH=old python3 cluster.py",
    );
}

#[test]
fn ioredis_works() {
    check(&node_packages(), "node check.mjs");
}

#[test]
fn go_redis_works() {
    check(
        &prepare("go", "go build -buildvcs=false -o check ."),
        "./check",
    );
}

#[test]
fn lettuce_works() {
    let install = "mvn --batch-mode --quiet dependency:copy-dependencies -DoutputDirectory=jars";
    check(
        &prepare("java", install),
        "java --class-path 'jars/*' Check.java",
    );
}

fn node_packages() -> PathBuf {
    prepare("node", "npm ci --ignore-scripts --no-audit --no-fund")
}

fn source(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/libraries")
        .join(name)
}

/// Copies a program below `target`, and installs its libraries there.
fn prepare(name: &str, install: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR"))
        .join("cache-libraries")
        .join(name);
    std::fs::create_dir_all(&folder).unwrap();
    for entry in std::fs::read_dir(source(name)).unwrap() {
        let entry = entry.unwrap();
        std::fs::copy(entry.path(), folder.join(entry.file_name())).unwrap();
    }
    run(&folder, install, "");
    folder
}

fn check(folder: &Path, script: &str) {
    let cluster = Cluster::start(0);
    let proxy = Proxy::start(cluster.0[0].address, near_cache(60_000));
    run(folder, script, &proxy.url());
    assert!(proxy.reads("Hit") > 0);
    assert_eq!(proxy.disconnects("Protocol"), 0);
}

fn run(folder: &Path, script: &str, url: &str) {
    let mut process = start(folder, script, url);
    within(LIMIT, script, || process.has_ended());
    assert!(process.wait().success(), "{script}");
}

fn start(folder: &Path, script: &str, url: &str) -> Process {
    let mut command = Command::new("sh");
    command.args(["-ec", &format!("cd \"$FOLDER\"\n{script}")]);
    Process::start(
        command.env("FOLDER", folder).env("REDIS_URL", url),
        Directory::new(),
    )
}
