//! `orlop import`: a manifest for a Compose file.
//!
//! A translation of each container into a Deployment would run, but the database would have no backup and the
//! workers would not scale. This verb writes what a person would: known images become data services, their addresses
//! become bindings, and a worker gets its queue. That takes guesses, and each is reported with its line.
//!
//! Each step takes the keys that it understands out of the services. What is left at the end is reported as
//! dropped, so no key can be forgotten.

mod addresses;
mod application;
mod compose;
mod container;
mod environment;
mod mounts;
mod ports;
mod print;
mod roles;
mod tiers;
mod values;

use std::{
    cell::RefCell,
    collections::{BTreeMap, BTreeSet},
    fs::OpenOptions,
    io::Write as _,
    os::unix::fs::OpenOptionsExt as _,
    path::{Path, PathBuf},
};

use anyhow::Context as _;

use self::compose::{Place, Project};
use crate::{
    Failure,
    manifest::{self, Source},
    output,
    terminal::printable,
};

#[derive(clap::Args)]
pub(crate) struct Args {
    /// Compose files, of which later ones change earlier ones; default: compose.yaml and compose.override.yaml
    #[arg(short = 'f', long = "file", value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Files with the variables; default: .env beside the first Compose file
    #[arg(long = "env-file", value_name = "FILE")]
    env_files: Vec<PathBuf>,
    /// Also import the services of this profile
    #[arg(long = "profile", value_name = "NAME")]
    profiles: Vec<String>,
    /// Name of the application; default: that of the project
    #[arg(long)]
    name: Option<String>,
    /// New file for the passwords and the mounted files, as Secrets and ConfigMaps
    #[arg(long, value_name = "FILE")]
    values: Option<PathBuf>,
}

/// What was dropped or guessed. A line that several services share through an anchor is reported once.
#[derive(Default)]
struct Notes(RefCell<BTreeSet<(Place, String)>>);

impl Notes {
    fn add(&self, place: &Place, text: impl Into<String>) {
        self.0.borrow_mut().insert((place.clone(), text.into()));
    }
}

pub(crate) fn run(args: &Args) -> Result<(), Failure> {
    let notes = Notes::default();
    let shell = std::env::vars_os()
        .filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
    let project = Project::read(args, shell.collect::<BTreeMap<_, _>>(), &notes)?;
    let (application, values) = application::convert(project, &notes)?;
    if let Some(file) = args.values.as_ref().filter(|_| !values.is_empty()) {
        let text = values
            .iter()
            .map(print::document)
            .collect::<Vec<_>>()
            .join("---\n");
        write_privately(file, &text).with_context(|| {
            format!(
                "failed to create {}, which must not exist yet",
                file.display()
            )
        })?;
    }
    let text = print::document(&application);
    output::print(&text)?;
    for (place, note) in notes.0.into_inner() {
        eprintln!("{}", printable(&format!("{place}: {note}")));
    }
    if args.values.is_none() && !values.is_empty() {
        eprintln!(
            "the manifest refers to passwords or files: `--values FILE` writes them as Secrets and ConfigMaps"
        );
    } else if args.values.is_some() && values.is_empty() {
        eprintln!(
            "the manifest needs no passwords and no files, so `--values` has written nothing"
        );
    }
    // A Compose file can exceed a limit. The manifest is printed nevertheless, so that the user can correct it.
    manifest::validate(vec![Source::parse(
        "the printed manifest".to_owned(),
        &text,
    )?])?
    .new_objects()
    .map(drop)
}

fn write_privately(file: &Path, text: &str) -> std::io::Result<()> {
    let mut created = OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(file)?;
    created.write_all(text.as_bytes())
}
