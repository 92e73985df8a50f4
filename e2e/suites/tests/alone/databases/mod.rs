//! The tests of `cargo xtask soak database` that measure a time or disturb the cluster. The others are in
//! `stories/database_faults`.

mod changes;
mod failovers;
mod machines;
mod reads;
pub(crate) mod restores;

use orlop_suites::database::small::{FILL, manifest, start};
