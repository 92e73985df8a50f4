//! `cargo xtask COMMAND`: the project's commands. Each command has a file of its own.

mod api;
mod arguments;
mod bench;
mod build_images;
mod cache;
mod cargo;
mod cluster;
mod command;
mod conda;
mod delivery;
mod docs;
mod down;
mod folder;
mod generate;
mod go;
mod images;
mod install;
mod kubectl;
mod lint;
mod linux;
mod parallel;
mod process_tree;
mod progress;
mod released;
mod script;
mod search_path;
mod soak;
mod stages;
mod storefront;
mod target;
mod test;
mod up;
mod workspace;
mod zone;

use std::process::ExitCode;

use arguments::{Failure, Verb};
use rustix::fs::Mode;

/// Exit code for arguments that are not understood.
const USAGE_ERROR: u8 = 2;

const VERBS: [Verb; 12] = [
    up::VERB,
    down::VERB,
    generate::VERB,
    test::VERB,
    bench::VERB,
    soak::VERB,
    lint::VERB,
    docs::VERB,
    build_images::VERB,
    kubectl::VERB,
    zone::VERB,
    cluster::LAUNCH,
];

/// Unprivileged pods read files that the commands create. Keys get a stricter mode of their own.
const UMASK: Mode = Mode::from_raw_mode(0o022);

fn main() -> ExitCode {
    rustix::process::umask(UMASK);
    let result = workspace::ensure_own_checkout()
        .and_then(|()| search_path::ensure_system_folders())
        .map_err(Failure::Run)
        .and_then(|()| arguments::run(&VERBS, std::env::args_os().skip(1)));
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(Failure::Usage(error)) => {
            eprintln!("error: {error}\n\nFor more information, try '--help'.");
            ExitCode::from(USAGE_ERROR)
        }
        Err(Failure::Run(error)) => {
            eprintln!("error: {error:#}");
            ExitCode::FAILURE
        }
    }
}
