//! `cargo xtask soak lives`: which lives run, and with which steps.

use anyhow::Result;

use super::{Soak, catalog::LIVES, run};
use crate::last_run::Rows;

/// Each engine with its test.
static ENGINES: [(&str, [&str; 1]); 7] = [
    ("postgres", ["lives::seeded::postgres"]),
    ("mongodb", ["lives::seeded::mongodb"]),
    ("replicated", ["lives::seeded::replicated"]),
    ("sharded", ["lives::seeded::sharded"]),
    ("rabbitmq", ["lives::seeded::rabbitmq"]),
    ("kafka", ["lives::seeded::kafka"]),
    ("files", ["lives::seeded::files"]),
];

#[derive(clap::Args, Default, PartialEq, Eq)]
pub(super) struct Choice {
    /// For lives: only that of this engine; `replicated` and `sharded` are the modes of the cache
    #[arg(long, value_parser = ENGINES.map(|(name, _)| name))]
    pub(super) engine: Option<String>,
    /// For lives: the seed of the steps; by default the number of the day
    #[arg(long, value_name = "NUMBER")]
    seed: Option<u64>,
    /// For lives: these steps instead, as a failure prints them
    #[arg(long, requires = "engine", conflicts_with = "seed")]
    steps: Option<String>,
}

pub(super) fn soak(choice: &Choice, rows: &Rows) -> Result<()> {
    let chosen = ENGINES
        .iter()
        .find(|(name, _)| Some(*name) == choice.engine.as_deref());
    let tests = chosen.map_or(LIVES.tests, |(_, test)| test);
    let seed = choice
        .seed
        .map(|seed| ("ORLOP_SEED".to_owned(), seed.to_string()));
    let steps = choice
        .steps
        .clone()
        .map(|steps| ("ORLOP_STEPS".to_owned(), steps));
    let variables = seed.into_iter().chain(steps).collect();
    run(&Soak { tests, ..LIVES }, "", rows, |_, _| Ok(variables))
}
