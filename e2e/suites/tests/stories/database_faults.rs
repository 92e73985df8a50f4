//! The tests of `cargo xtask soak database` that touch only their own namespace.

mod disasters;
mod faults;
mod interrupted;
mod targets;
