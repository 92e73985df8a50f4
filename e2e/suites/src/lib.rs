//! Harness for tests against the live three-zone cluster.
//!
//! A test runs in a namespace of its own ([`in_namespace`]). It applies manifests as a developer
//! does, and checks objects, HTTP responses, the API server's audit log and the operator's metrics.
//! It polls with a deadline ([`eventually`], and [`eventually_intact`] for data). It sleeps only if
//! the test is about the passing of time ([`observe_for`]).
//!
//! The runner starts one process for each test. The test target decides what runs beside it:
//!
//! | target | tests run | holds |
//! |---|---|---|
//! | `alone` | one by one | tests that disturb the whole cluster or measure it |
//! | all others | side by side | tests that touch only their own namespace and assert no short times |
//!
//! A test with a long form reads its numbers from environment variables ([`soak_value`]).

mod audit;
mod cache;
mod cluster;
pub mod database;
mod diagnostics;
mod document_history;
mod document_ledger;
mod environment;
mod eventually;
mod failure;
pub mod field_edits;
mod http;
mod job_ledger;
mod job_queue;
pub mod lives;
mod load;
mod local_operator;
mod manifest;
mod metrics;
mod namespace;
mod objects;
mod operator;
pub mod process;
mod readiness;
mod registry;
mod release_target;
mod shop;
mod zones;

use std::{
    env,
    path::{Path, PathBuf},
    str::FromStr,
    time::Duration,
};

use anyhow::{Context as _, Result};

pub use audit::{AuditLog, Write};
pub use cache::{Cache, ClusterClient, Keys, ProxyClient, WriteRate, Writes};
pub use cluster::{Cluster, ZoneFault, built};
pub use document_history::{Comparison, DocumentHistory};
pub use document_ledger::{DocumentLedger, DocumentReport};
pub use environment::{TestEnvironment, in_environment};
pub use eventually::{WAIT_MAX, eventually, eventually_intact, observe_for};
pub use http::{Response, get, send, send_within};
pub use job_ledger::{JobLedger, JobReport, broker_nodes, own_consumer};
pub use job_queue::JobQueue;
pub use load::{Load, LoadReport, Outcome, RequestKind, RequestStream};
pub use local_operator::{LocalOperator, kubeconfig_of_account, without_operator};
pub use manifest::{document, documents, fixture, with};
pub use metrics::{Histogram, Metrics};
pub use namespace::{DEVELOPER, NAMESPACE_PREFIX, TestNamespace, in_namespace};
pub use objects::{Identity, differences, normalised, operator_objects};
pub use operator::{OPERATOR_NAMESPACE, Operator};
pub use orlop_ports::{free_address, free_address_at};
pub use readiness::{Readiness, ensure_explained, readiness, ready_object, wait_for_reason};
pub use registry::EmptyRegistry;
pub use release_target::ReleaseTarget;
pub use shop::{Shop, Visits};
pub use zones::ZONE;

/// Absolute path of a file or folder of the repository.
#[must_use]
pub fn repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../..")
        .join(path)
}

/// Prints a measured figure. The runner repeats it in its report, and a soak records it for the
/// manual. `name` has no spaces.
pub fn figure(name: &str, value: impl std::fmt::Display, unit: &str) {
    println!("figure: {name} {value} {unit}");
}

/// Prints a measured time in seconds.
pub fn figure_seconds(name: &str, time: Duration) {
    figure(name, format!("{:.1}", time.as_secs_f64()), "s");
}

/// Number from an environment variable that `cargo xtask soak` sets, or `default` without it.
///
/// # Errors
/// When the variable is set to something else than such a number.
pub fn soak_value<T>(variable: &str, default: T) -> Result<T>
where
    T: FromStr,
    T::Err: std::error::Error + Send + Sync + 'static,
{
    match env::var(variable) {
        Ok(text) => text
            .parse()
            .with_context(|| format!("{variable} must be a number, but is '{text}'")),
        Err(env::VarError::NotPresent) => Ok(default),
        Err(error) => Err(error).context(variable.to_owned()),
    }
}
