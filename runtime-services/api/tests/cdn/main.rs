//! `routes[].cdn` and `routes[].rateLimit` with the configurations that the operator writes, the nginx of the edge's image,
//! and a real PostgreSQL. `cargo xtask test` unpacks the image to `ORLOP_TEST_EDGE`.

#![allow(clippy::unwrap_used, clippy::panic)]

mod application;
#[allow(dead_code)]
#[path = "../rest/client.rs"]
mod client;
mod edge;
mod purges;
mod rates;
#[path = "../support/mod.rs"]
mod support;
