//! Programs for the tests. Each one listens on loopback and ends with its test.

#![allow(clippy::unwrap_used, clippy::panic)]
// Each test program uses only some of them.
#![allow(dead_code)]

pub(crate) mod connection;
pub(crate) mod history;
pub(crate) mod process;
pub(crate) mod proxy;
pub(crate) mod server;

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::{Duration, Instant},
};

/// Limit of each wait. Only a failing test reaches it.
pub(crate) const DEADLINE: Duration = Duration::from_secs(90);
pub(crate) const PASSWORD: &str = "test-password";

/// Polls until the condition is true.
#[track_caller]
pub(crate) fn until(what: &str, condition: impl FnMut() -> bool) {
    within(DEADLINE, what, condition);
}

#[track_caller]
pub(crate) fn within(limit: Duration, what: &str, mut condition: impl FnMut() -> bool) {
    let since = Instant::now();
    while !condition() {
        assert!(since.elapsed() < limit, "not within {limit:?}: {what}");
        std::thread::sleep(Duration::from_millis(5));
    }
}

/// Number from the environment, with which `cargo xtask soak cache` makes a test longer.
pub(crate) fn number(variable: &str, default: usize) -> usize {
    std::env::var(variable).map_or(default, |text| text.parse().unwrap())
}

/// Stops the threads of a test, also after a failed assertion.
pub(crate) struct StopOnDrop<'a>(pub(crate) &'a AtomicBool);

impl Drop for StopOnDrop<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}
