//! Valid and invalid manifests, made from the schema: each bound reached and exceeded by one, each
//! union with none, one and two of its members, each reference with and without its target.
//!
//! The expected result of a case follows from how it was made, not from [`super::validate`]. Tests
//! compare it with the result of [`super::validate`] and of a real API server.

#![expect(
    clippy::expect_used,
    reason = "test data: a seed that does not fit the schema is a mistake of the test"
)]

mod application;
mod brokers;
mod caches;
mod databases;
mod environments;
mod fields;
mod location;
mod objects;
mod ranges;
mod references;
mod samples;
mod tiers;

use std::collections::BTreeSet;

use serde_json::Value;

use super::{Kind, kinds};
use location::Location;

/// A manifest and the expected result of its validation.
#[derive(Clone, Debug)]
pub struct Case {
    /// Unique description: `AppService spec.port: one beyond its maximum`.
    pub name: String,
    /// Plural of the tested kind, also if the manifest declares another one: `appservices`.
    pub plural: &'static str,
    pub manifest: Value,
    /// Field at which the manifest must be rejected. `None` if it must be accepted.
    pub refused_at: Option<String>,
}

impl Case {
    #[must_use]
    pub fn is_accepted(&self) -> bool {
        self.refused_at.is_none()
    }
}

/// Which fields get cases. Seeds and the cases of whole objects are always included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fields {
    All,
    /// One of all fields with the same type, bounds and rules.
    Distinct,
}

impl Fields {
    /// All fields if `ORLOP_ALL_FIELDS` is `true`, as in the long tests. Their cases take minutes.
    #[must_use]
    pub fn of_this_run() -> Self {
        match std::env::var("ORLOP_ALL_FIELDS").as_deref() {
            Ok("true") => Self::All,
            _ => Self::Distinct,
        }
    }
}

/// Returns the cases of all kinds, always in the same order.
#[must_use]
pub fn cases(fields: Fields) -> Vec<Case> {
    let mut cases = Vec::new();
    for_each_case(fields, |case| cases.push(case));
    cases
}

/// Calls `visit` with each case of [`cases`]. Only a few cases are in memory at the same time.
fn for_each_case(selection: Fields, mut visit: impl FnMut(Case)) {
    let mut seen = BTreeSet::new();
    let mut kinds: Vec<_> = kinds().iter().collect();
    // An application repeats most fields of the other kinds, in larger manifests.
    kinds.sort_by_key(|kind| kind.name == "AppPlatform");
    for kind in kinds {
        let seeds = seeds(kind);
        for (index, seed) in seeds.iter().enumerate() {
            visit(Case {
                name: format!("{} seed {index}", kind.name),
                plural: &kind.plural,
                manifest: seed.clone(),
                refused_at: None,
            });
        }
        for location in locations(kind, &seeds) {
            if selection == Fields::All || seen.insert(fields::constraints(kind, &location)) {
                fields::cases(kind, &location)
                    .into_iter()
                    .for_each(&mut visit);
            }
        }
        objects::cases(kind, &seeds)
            .into_iter()
            .for_each(&mut visit);
    }
}

/// Valid manifests from which the cases of a kind are made.
fn seeds(kind: &Kind) -> Vec<Value> {
    let text = match kind.name.as_str() {
        "AppPlatform" => include_str!("app_platform.yaml"),
        "AppService" => include_str!("app_service.yaml"),
        "Backup" => include_str!("backup.yaml"),
        "BrokerTier" => include_str!("broker_tier.yaml"),
        "CacheTier" => include_str!("cache_tier.yaml"),
        "DatabaseTier" => include_str!("database_tier.yaml"),
        "Environment" | "EnvironmentNamespace" => include_str!("environment.yaml"),
        "Restore" => include_str!("restore.yaml"),
        "WorkerPool" => include_str!("worker_pool.yaml"),
        other => unreachable!("{other} has seeds"),
    };
    let seeds: Vec<Value> = serde_saphyr::from_multiple(text).expect("valid YAML");
    match kind.name.as_str() {
        "EnvironmentNamespace" => seeds.into_iter().map(environments::of_namespace).collect(),
        _ => seeds,
    }
}

/// Returns the first value of each field of the spec.
fn locations<'a>(kind: &'a Kind, seeds: &'a [Value]) -> Vec<Location<'a>> {
    let (mut seen, mut locations) = (BTreeSet::new(), Vec::new());
    for seed in seeds {
        location::collect(&kind.schema, seed, &mut seen, &mut locations);
    }
    locations
}

#[cfg(test)]
mod tests;
