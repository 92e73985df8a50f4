//! One module for each kind, and `tier` for what the kinds with data share. Each module has
//! `validate.rs` (the spec becomes a validated type), files that build the objects, and `status.rs`
//! (the report on the observed state).

mod backup;
pub mod broker;
pub mod cache;
pub(crate) mod database;
mod environment;
pub(crate) mod platform;
mod restore;
mod service;
mod tier;
pub mod worker;
