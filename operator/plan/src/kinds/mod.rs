//! One module for each kind, and one each for the edge and the shared volumes of an application. Each has `validate.rs` (the spec
//! becomes a validated type), files that build the objects, and `status.rs` (the report on the observed
//! state).

mod backup;
pub mod broker;
pub mod cache;
pub(crate) mod database;
mod edge;
mod environment;
mod platform;
mod restore;
mod service;
mod volume;
pub mod worker;
