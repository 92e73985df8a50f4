//! Surrogate keys of responses, and their purge from a CDN.
//!
//! A write adds its keys to the table `orlop_purges` in its own transaction. So a key is purged
//! exactly if its change was committed, also if the process ends or the CDN is not available.
//! Every replica runs a purger, which sends the keys in batches.
//!
//! Each key is sent twice. A read that began before the commit can reach the CDN after the first
//! purge, and would then stay there. The second purge follows when all such reads have ended.

mod endpoint;
mod keys;
mod metrics;
mod purger;
mod queue;

pub(crate) use endpoint::Endpoint;
pub(crate) use keys::Keys;
pub(crate) use metrics::Metrics;
pub(crate) use purger::Purger;
pub(crate) use queue::{Queue, SCHEMA};
