//! The command `orlop`.
//!
//! `render` validates manifests with the schema of the API server and plans with the operator's engine,
//! without a cluster. `plan` runs the same engine over the objects of a cluster. `apply`, `status`, `why`
//! and `release` show what the operator reports. `queue` shows and moves messages of brokers.
//! `cache` shows the nodes and the hot keys of caches, and asks for failovers. `job` starts jobs and
//! lists their runs. `db` shows, backs up and restores databases, and connects to them. `client` generates
//! what the clients of an API need. `env` shows environments. `doctor` checks a cluster and the installation.
//! `logs` shows what the pods print, and `run` starts a command beside them. `import` converts a Compose file.
//! `volume` shows, backs up and restores shared volumes.
//!
//! Results go to standard output, everything else to standard error. Scripts can rely on the exit codes:
//! see [`Failure`].

mod apply;
mod args;
mod backups;
mod cache;
mod client;
mod cluster;
mod console;
mod db;
mod doctor;
mod encoding;
mod env;
mod failure;
mod forward;
mod import;
mod init;
mod installed;
mod job;
mod logs;
mod manifest;
mod object;
mod output;
mod patroni;
mod plan;
mod proxy;
mod queue;
mod release;
mod render;
mod report;
mod signals;
mod status;
mod target;
mod terminal;
mod volume;
mod why;
mod yaml;

pub use failure::Failure;

use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _};

use args::{Args, Verb};

/// Parses the command line and runs one verb. `name` is the name of the program in its help.
pub fn main(name: &'static str) -> ExitCode {
    let command = Args::command().name(name).bin_name(name);
    let parsed = command
        .try_get_matches()
        .and_then(|matches| Args::from_arg_matches(&matches));
    let verb = args::verb_name(std::env::args_os().skip(1));
    // For `plan`, the exit code of a wrong command line means changes.
    let is_plan = verb.is_some_and(|verb| verb == "plan");
    let failed = |code| if is_plan { ExitCode::FAILURE } else { code };
    match parsed {
        Ok(args) => run(args, name).unwrap_or_else(|failure| {
            eprintln!("{failure}");
            failed(failure.exit_code())
        }),
        // clap returns help and version as errors that do not belong on standard error.
        Err(error) => match error.print() {
            Ok(()) if !error.use_stderr() => ExitCode::SUCCESS,
            _ => failed(ExitCode::from(failure::USAGE)),
        },
    }
}

fn run(args: Args, name: &str) -> Result<ExitCode, Failure> {
    let connection = &args.connection;
    match args.verb {
        Verb::Plan(plan) => return cluster::block_on(plan::run(&plan, connection)),
        Verb::Db(verb) => return cluster::block_on(db::run(&verb, connection)),
        Verb::Run(run) => return cluster::block_on(console::run(&run, connection)),
        Verb::Completion { shell } => print_completions(shell, name),
        Verb::Import(import) => import::run(&import),
        Verb::Init(init) => init::run(&init),
        Verb::Render(render) => render::run(&render, connection),
        Verb::Client(verb) => client::run(&verb),
        Verb::Apply(apply) => cluster::block_on(apply::run(&apply, connection)),
        Verb::Doctor(doctor) => cluster::block_on(doctor::run(&doctor, connection)),
        Verb::Status(status) => cluster::block_on(status::run(&status, connection)),
        Verb::Env(verb) => cluster::block_on(env::run(&verb, connection)),
        Verb::Logs(logs) => cluster::block_on(logs::run(&logs, connection)),
        Verb::Why(why) => cluster::block_on(why::run(&why, connection)),
        Verb::Release(verb) => cluster::block_on(release::run(&verb, connection)),
        Verb::Job(verb) => cluster::block_on(job::run(&verb, connection)),
        Verb::Queue(verb) => cluster::block_on(queue::run(&verb, connection)),
        Verb::Volume(verb) => cluster::block_on(volume::run(&verb, connection)),
        Verb::Cache(verb) => cluster::block_on(cache::run(&verb, connection)),
    }?;
    Ok(ExitCode::SUCCESS)
}

fn print_completions(shell: clap_complete::Shell, name: &str) -> Result<(), Failure> {
    let mut script = Vec::new();
    // A shell completes programs, and `kubectl orlop` is the program `kubectl-orlop`.
    clap_complete::generate(
        shell,
        &mut Args::command(),
        name.replace(' ', "-"),
        &mut script,
    );
    Ok(output::print(&String::from_utf8_lossy(&script))?)
}
