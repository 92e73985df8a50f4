//! Tests of each kind: its objects, its status and its commands for data services.

// Clippy does not recognize functions without `#[test]` as tests.
#![allow(clippy::panic, clippy::unwrap_used)]

mod apis;
mod broker;
mod cache_tier;
mod cdn;
mod clusters;
mod compatibility;
mod database;
mod edge;
mod edits;
mod environments;
mod fixes;
mod jobs;
mod kept_volumes;
#[path = "../simulator/api_server/merge.rs"]
mod merge;
mod mongodb;
mod nginx_config;
mod one_image;
mod pass;
mod platform;
mod programs;
mod released;
mod render;
mod restores;
mod secrets;
#[path = "../simulator/seed.rs"]
#[expect(dead_code, reason = "the simulator uses the rest")]
mod seed;
mod standbys;
mod tier;
mod toy;
mod volume_backups;
mod volumes;
