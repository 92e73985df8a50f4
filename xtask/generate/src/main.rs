//! Writes the generated files of the repository. `cargo xtask gen` runs it.

mod argocd;
mod benchmarks;
mod files;
mod reference;
mod terraform;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::Context as _;
use lexopt::{Arg, Parser};

enum Command {
    Write,
    /// Write nothing, and fail if a file is out of date.
    Check,
    /// Print the results of a benchmark as Markdown.
    Benchmark(PathBuf),
}

fn main() -> ExitCode {
    match parse(Parser::from_env())
        .context("usage: orlop-generate [--check | --benchmark FILE]")
        .and_then(|command| run(&command))
    {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}

fn parse(mut parser: Parser) -> Result<Command, lexopt::Error> {
    let mut command = Command::Write;
    while let Some(argument) = parser.next()? {
        command = match argument {
            Arg::Long("check") => Command::Check,
            Arg::Long("benchmark") => Command::Benchmark(parser.value()?.into()),
            other => return Err(other.unexpected()),
        };
    }
    Ok(command)
}

fn run(command: &Command) -> anyhow::Result<()> {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let root = package
        .ancestors()
        .nth(2)
        .context("the package is not in a workspace")?;
    match command {
        Command::Write => files::write(root),
        Command::Check => files::check(root),
        Command::Benchmark(results) => {
            println!("{}", benchmarks::table(results)?);
            Ok(())
        }
    }
}
