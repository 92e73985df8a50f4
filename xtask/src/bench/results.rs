//! The results of a benchmark.
//!
//! A benchmark appends each figure to a file as one line of JSON, with the fields `party`, `case`,
//! `metric`, `value` and `unit`. This module adds the day and the machine, and shows the tables.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result};
use serde_json::{Value, json};

use crate::progress::print_result;
use crate::{command, generate, workspace};

/// Variable with the path of that file.
pub(crate) const ROWS: &str = "ORLOP_BENCH_ROWS";

/// Returns the empty file for the figures of a new run.
pub(crate) fn start(name: &str) -> Result<PathBuf> {
    fs::create_dir_all(folder())?;
    fs::write(rows(name), "")?;
    Ok(rows(name))
}

pub(super) fn finish(name: &str, publish: bool) -> Result<()> {
    let lines = fs::read_to_string(rows(name))?;
    let rows: Vec<Value> = lines
        .lines()
        .map(serde_json::from_str)
        .collect::<Result<_, _>>()?;
    let now = command::output(
        Command::new("date").args(["-u", "+%FT%TZ"]),
        Duration::from_secs(10),
    )?;
    let results = json!({"contest": name, "at": now.trim(), "machine": machine(), "rows": rows});
    let folder = if publish {
        workspace::root().join("docs/benchmarks")
    } else {
        folder()
    };
    let file = folder.join(name).with_extension("json");
    fs::write(&file, serde_json::to_string_pretty(&results)? + "\n")
        .with_context(|| format!("failed to write {}", file.display()))?;
    print_result(&generate::table_of_benchmark(&file)?);
    if publish {
        print_result(&format!(
            "stored in {}; `cargo xtask gen` writes docs/benchmarks.md",
            file.display()
        ));
    }
    Ok(())
}

fn folder() -> PathBuf {
    workspace::root().join("target/bench")
}

fn rows(name: &str) -> PathBuf {
    folder().join(name).with_extension("jsonl")
}

/// Number of cores, memory and kernel version. Figures of different machines cannot be compared.
fn machine() -> String {
    let cores = std::thread::available_parallelism().map_or(0, std::num::NonZero::get);
    let memory = std::fs::read_to_string("/proc/meminfo").unwrap_or_default();
    let kib = memory
        .lines()
        .find_map(|line| line.strip_prefix("MemTotal:"))
        .and_then(|line| line.split_whitespace().next()?.parse::<u64>().ok());
    let gib = kib.unwrap_or_default().div_ceil(1024 * 1024);
    let kernel = std::fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    let kernel: Vec<&str> = kernel.trim().split('.').take(2).collect();
    let kernel = kernel.join(".");
    format!("{cores} cores, {gib} GiB, Linux {kernel}")
}
