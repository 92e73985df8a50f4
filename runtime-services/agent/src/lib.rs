//! What the agents of PostgreSQL, MongoDB and shared volumes have in common. Each of them is a backup server, and runs the Jobs of
//! restores and drills.

pub mod files;
pub mod http;
pub mod job;
pub mod metrics;
pub mod progress;
pub mod server;
