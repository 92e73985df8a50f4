//! The proxy in front of real servers. `cargo xtask test` runs these tests.

#![allow(clippy::unwrap_used)]

mod commands;
mod connections;
mod disruptions;
mod near;
mod replicated;
mod resizing;
mod shards;
#[path = "../support/mod.rs"]
mod support;
mod tls;
