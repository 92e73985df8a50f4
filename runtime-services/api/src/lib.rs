//! API runtime: serves declared types as a REST API and stores their objects in PostgreSQL.
//!
//! `request` turns a request into checked values, and `sql` turns these into one statement with
//! parameters. Both do no IO. `store` runs the statement, `http` writes the response, and `service`
//! starts and stops all parts.

pub mod cache;
mod cdn;
pub mod config;
pub mod events;
#[cfg(test)]
mod fixture;
mod http;
mod member;
mod metrics;
mod openapi;
mod request;
mod service;
mod sql;
mod store;
mod value;

pub use service::Service;
