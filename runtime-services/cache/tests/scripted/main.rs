//! The proxy in front of scripted nodes. These tests need no server.

#![allow(clippy::unwrap_used)]

mod near;
mod node;
mod redirects;
#[path = "../support/mod.rs"]
mod support;
