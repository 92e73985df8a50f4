//! Interface between the operator and the runtimes that it deploys: configuration, names, ports and
//! headers.
//!
//! This crate depends on no client library and not on Kubernetes.

pub mod api;
pub mod cache;
pub mod postgres;
pub mod queue;
pub mod types;
pub mod worker;

/// Port on which every runtime serves health, readiness and metrics.
pub const HEALTH_PORT: u16 = 9090;
