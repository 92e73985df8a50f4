//! Start, logs, metrics, health and shutdown of every Orlop program.
//!
//! A program parses its arguments and calls [`program::run`]. It registers its metrics in a
//! [`prometheus_client::registry::Registry`] and serves them with [`Server`], together with the
//! endpoints of [`Health`].

pub mod build;
pub mod health;
pub mod logs;
pub mod open_files;
pub mod process;
pub mod program;
mod server;
pub mod shutdown;
pub mod trace;

pub use health::Health;
pub use server::{Server, ServerError, any_address};
