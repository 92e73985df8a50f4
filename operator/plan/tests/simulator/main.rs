//! The simulator: the real plans run against a simulated Kubernetes, with faults at any write.
//!
//! A run is determined by its seed. To repeat a failed run:
//! `ORLOP_SIM_SEED=<seed> cargo test -p orlop-plan --test simulator random_runs`.

// clippy recognises only functions with `#[test]` as tests.
#![allow(
    clippy::unwrap_used,
    clippy::unwrap_in_result,
    clippy::panic,
    clippy::expect_used
)]

mod admission;
mod api_server;
mod assets;
mod autoscaling;
mod cluster;
mod data_services;
mod faults;
mod final_state;
mod handover;
mod invariants;
mod isolation;
mod kinds;
mod lost_writes;
mod manifests;
mod operator;
mod parallel;
mod planted_defects;
mod random_faults;
mod results;
mod scenarios;
mod seed;
mod simulation;
mod snapshot;
mod taken_back;
mod trace;
mod user_actions;
mod volumes;
mod without_port;
