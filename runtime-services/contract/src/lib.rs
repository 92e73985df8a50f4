//! Interface between the operator and the runtimes that it deploys: configuration, names, ports and
//! headers.
//!
//! This crate depends on no client library and not on Kubernetes.

pub mod address;
pub mod api;
pub mod backup;
pub mod cache;
pub mod duration;
pub mod kafka;
pub mod mongodb;
pub mod postgres;
pub mod queue;
pub mod types;
pub mod url;
pub mod volume;
pub mod worker;

pub use duration::Duration;

/// Pattern for names of Kubernetes objects, such as Secrets.
pub const SUBDOMAIN: &str = "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$";
/// Pattern for paths of URLs. They need no escaping.
pub const URL_PATH: &str = "^/[-a-zA-Z0-9._~/]*$";

/// Port on which every runtime serves health, readiness and metrics.
pub const HEALTH_PORT: u16 = 9090;
