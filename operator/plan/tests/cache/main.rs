//! Simulator of caches. The real state machine runs against simulated Valkey nodes while pods end,
//! zones are isolated, volumes are lost, the size changes and the operator crashes. All random choices depend on a
//! seed, so a failed run can be repeated:
//! `ORLOP_SIM_SEED=<seed> cargo test -p orlop-plan --test cache`.

// Clippy allows these only in functions marked as tests.
#![allow(
    clippy::unwrap_used,
    clippy::unwrap_in_result,
    clippy::panic,
    clippy::expect_used
)]

mod cluster;
mod commands;
mod gossip;
mod moves;
mod node;
mod operator;
mod random_faults;
mod replicated;
mod resizing;
mod scenarios;
#[path = "../simulator/seed.rs"]
mod seed;
mod slots;
