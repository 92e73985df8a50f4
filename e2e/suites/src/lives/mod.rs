//! A *life* is a sequence of ordinary operations on one data service: changes of its spec, losses, deletions
//! and restores.
//!
//! Each operation works in the story that was written for it. Faults hide in the second step, such as a backup
//! that is removed and added again. Nobody writes stories for all those pairs, so a seed generates them.
//!
//! This module has the parts that need no cluster: what can be done with each [`Engine`], the [`Step`]s of a
//! seed, and the [`Ledger`] of the writes that must survive. `tests/lives` executes and checks the steps.

mod engine;
mod ledger;
mod step;

pub use self::{
    engine::{Engine, get, set},
    ledger::Ledger,
    step::{LENGTH, Sort, Step, pairs, steps_of_seed},
};
