//! The API with a real PostgreSQL.
//!
//! ```text
//! cargo test -p orlop-api --test rest -- --ignored
//! ```
//!
//! `ORLOP_TEST_POSTGRES_BIN` names the directory with the programs of another PostgreSQL.
//! The oldest supported version is 14.

#![allow(clippy::unwrap_used, clippy::panic)]

mod access;
mod cached;
mod changed_tables;
mod changed_users;
mod client;
mod connections;
mod crud;
mod deletions;
mod dismissal;
mod evolution;
mod faults;
mod gateway;
mod graphql;
mod issuer;
mod kinds;
mod large_tables;
mod lists;
mod memberships;
mod migrations;
mod processes;
mod races;
mod random_requests;
mod rates;
mod recovery;
mod removals;
mod sign_in;
mod standbys;
#[path = "../support/mod.rs"]
mod support;
mod switchovers;
mod test_server;
mod texts;
mod tokens;
mod transactions;
mod upgrade;
mod user;
