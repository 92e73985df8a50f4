//! Servers for the tests, from the packages of Debian. Each server belongs to one test. It listens
//! on loopback, has its own directory and ends with the test.

#![allow(clippy::unwrap_used, clippy::panic)]
// Each test program uses only some of them.
#![allow(dead_code)]

pub(crate) mod cluster;
pub(crate) mod mock;
pub(crate) mod postgres;
pub(crate) mod proxy;
pub(crate) mod redis;
mod server;
pub(crate) mod stalls;

use std::{
    net::SocketAddr,
    time::{Duration, Instant},
};

/// Maximum time of each wait for a condition. A cache that has failed several times stays disabled
/// for 30 s.
pub(crate) const DEADLINE: Duration = Duration::from_secs(90);

/// Different addresses on which nothing listens.
pub(crate) fn free_addresses<const N: usize>() -> [SocketAddr; N] {
    [(); N].map(|()| orlop_ports::free_address().unwrap())
}

/// Polls until the condition is true.
pub(crate) async fn until(what: &str, mut condition: impl AsyncFnMut() -> bool) {
    let since = Instant::now();
    while !condition().await {
        assert!(
            since.elapsed() < DEADLINE,
            "not within {DEADLINE:?}: {what}"
        );
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}
