//! The lives of `cargo xtask soak lives`, one for each engine.

use std::env;

use anyhow::{Context as _, Result};
use jiff::Timestamp;
use orlop_suites::{
    figure,
    lives::{Engine, Sort, pairs, steps_of_seed},
    soak_value,
};

use crate::{live, parse};

/// The default is the number of the day, so that each night continues the circle of the night before.
const SEED: &str = "ORLOP_SEED";
/// Steps that replace those of the seed, separated by spaces.
const STEPS: &str = "ORLOP_STEPS";

macro_rules! lives {
    ($($engine:ident),*) => {$(
        #[tokio::test]
        #[ignore = "takes up to an hour: cargo xtask soak lives"]
        async fn $engine() -> Result<()> {
            live_as_asked(stringify!($engine)).await
        }
    )*};
}

lives!(
    files, kafka, mongodb, postgres, rabbitmq, replicated, sharded
);

async fn live_as_asked(name: &str) -> Result<()> {
    if let Some(steps) = env::var_os(STEPS) {
        return live(name, &parse(&steps.to_string_lossy())?).await;
    }
    let engine = Engine::named(name)?;
    let seed = soak_value(SEED, Timestamp::now().as_second().unsigned_abs() / 86_400)?;
    let steps = steps_of_seed(&engine, seed);
    figure(&format!("lives.{name}.seed"), seed, "seed");
    let lived = live(name, &steps).await;
    lived.with_context(|| format!("the life of {name} with the seed {seed} has failed"))?;
    let all = Sort::of(&engine).len().pow(2);
    figure(&format!("lives.{name}.pairs"), pairs(&steps).len(), "pairs");
    figure(&format!("lives.{name}.all-pairs"), all, "pairs");
    Ok(())
}
