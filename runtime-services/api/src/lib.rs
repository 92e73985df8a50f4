//! API runtime: serves declared types with REST and GraphQL, and stores their objects in PostgreSQL.
//!
//! `auth` finds the caller of a request, and `limits` counts it. `request` or `graphql` turns it into
//! checked values, to which `access` adds the caller's rules. `sql` turns these into one statement
//! with parameters. `store` runs the statement, `http` writes the response, and `service` starts and
//! stops all parts.

mod access;
mod auth;
pub mod cache;
mod cdn;
pub mod config;
pub mod events;
#[cfg(test)]
mod fixture;
mod graphql;
mod http;
mod limits;
mod member;
mod metrics;
mod outbound;
mod predicate;
mod problem;
mod request;
mod selection;
mod service;
mod sql;
mod store;
mod value;
mod writes;

pub use service::Service;
pub use store::Pool;
