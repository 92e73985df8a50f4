//! `cargo xtask soak NAME`: runs the tests for which `test` has no time, and tests with larger numbers.

mod catalog;
mod clusters;
mod coverage;
mod laptop;
mod variants;

use std::time::Duration;

use anyhow::{Result, ensure};
use lexopt::{Arg, Error, Parser};

use self::catalog::{LIVE, RESHARD, SIMULATOR, SOAKS, UPGRADE};
pub(crate) use self::coverage::every_live_test_runs;
pub(crate) use self::variants::is_variant;
use crate::arguments::{Help, Verb, choose};
use crate::cargo::Profile;
use crate::cluster::Layout;
use crate::progress::Progress;
use crate::stages::Stages;
use crate::test::{
    Job, Needs, Pool, Priority, Programs, Report, runs_alone, with_kubeconfig, with_services,
};
use crate::{api, cache, delivery, released, storefront, up, workspace};

/// For one test. The longest ones take some hours.
const LIMIT: Duration = Duration::from_hours(12);

pub(crate) const VERB: Verb = Verb {
    name: "soak",
    about: "Run tests with large numbers, for minutes or hours",
    help: Some(Help {
        usage: "<NAME> [--from COMMIT] [--like CONDITION]",
        arguments: &[
            (
                "api",
                "The API with client libraries, generators and conformance suites",
            ),
            (
                "brokers",
                "RabbitMQ and Kafka with cut zones and killed nodes, own consumers, external brokers",
            ),
            (
                "cache",
                "The cache proxy with client libraries and a long history",
            ),
            (
                "cache-faults",
                "Caches with killed primaries, a cut zone, an endless script and full shards",
            ),
            (
                "clusters",
                "One node, Kubernetes 1.33, assigned users, IPv6 and other clusters; replaces the local one",
            ),
            (
                "complete",
                "Every edited field, deleted object and manifest, and ten minutes at rest",
            ),
            (
                "database",
                "Fifty failovers, restores to random moments, and faults of volumes and stores",
            ),
            (
                "delivery",
                "Argo CD, Terraform modules and the scripts for GitHub",
            ),
            ("documents", "MongoDB with faults, shards and restores"),
            (
                "environments",
                "Isolation during a release, a failover and a backup, and 200 namespaces",
            ),
            (
                "jobs",
                "Jobs with killed workers, broker restarts, alarms and an absent handler",
            ),
            ("laptop", "The Dockerfile with buildah, and xtask for macOS"),
            ("logs", "Logs and traces, with the collector and OpenSearch"),
            ("manual", "The commands of the tutorial and of the guides"),
            (
                "monitoring",
                "Every panel and every alert of the chart, with Prometheus",
            ),
            (
                "outages",
                "A minute without a zone, the API server or a data service",
            ),
            (
                "plans",
                "A hundred edits of the shop, compared with their plans",
            ),
            (
                "releases",
                "Releases with a killed operator, other sizes and workers with long jobs",
            ),
            (
                "reshard",
                "A cache that is resized under load, with optimised images",
            ),
            (
                "schema",
                "Good and bad values of every field, without a cluster",
            ),
            (
                "simulator",
                "A hundred thousand seeds of the simulated cluster",
            ),
            ("speed", "The operator's times, with optimised images"),
            (
                "storefront",
                "examples/storefront in Chromium, with releases, a cut zone and half an hour of load",
            ),
            (
                "upgrade",
                "An upgrade from each released commit while the shop is in use",
            ),
            (
                "variants",
                "Live tests of what `test` proves with quicker tests",
            ),
            ("--from COMMIT", "For upgrade: only from this release"),
            ("--like CONDITION", "For clusters: only with this condition"),
        ],
    }),
    run: |parser| {
        let (kind, cases) = parse(parser)?;
        Ok(match kind {
            Kind::Api => api::soak(),
            Kind::Cache => cache::soak(),
            Kind::Clusters => clusters::soak(&cases),
            Kind::Laptop => laptop::soak(),
            Kind::Storefront => storefront::soak(),
            Kind::Tests(soak) => run(soak, "", soak.prepare),
            Kind::Upgrade => upgrade(&cases),
        }?)
    },
};

/// The soak, and its cases: the commits from which an upgrade starts, or the conditions of clusters.
fn parse(mut parser: Parser) -> Result<(Kind, Vec<&'static str>), Error> {
    let (mut kind, mut from, mut like) = (None, None, None);
    while let Some(argument) = parser.next()? {
        match argument {
            Arg::Long("from") => {
                let commits = released::COMMITS.map(|commit| (commit, commit));
                from = Some(choose(&parser.value()?, &commits)?);
            }
            Arg::Long("like") => {
                like = Some(choose(
                    &parser.value()?,
                    &clusters::CONDITIONS.map(|it| (it, it)),
                )?);
            }
            Arg::Value(name) if kind.is_none() => kind = Some(choose(&name, &SOAKS)?),
            other => return Err(other.unexpected()),
        }
    }
    match (kind.ok_or("missing argument <NAME>")?, from, like) {
        (Kind::Clusters, None, None) => Ok((Kind::Clusters, clusters::CONDITIONS.into())),
        (kind, None, None) => Ok((kind, released::COMMITS.into())),
        (kind @ Kind::Upgrade, Some(case), None) | (kind @ Kind::Clusters, None, Some(case)) => {
            Ok((kind, vec![case]))
        }
        _ => Err("only `upgrade` takes --from, and only `clusters` takes --like".into()),
    }
}

#[derive(Clone, Copy)]
enum Kind {
    Api,
    Cache,
    Clusters,
    Laptop,
    Storefront,
    Tests(&'static Soak),
    Upgrade,
}

/// Tests with the variables that make them long.
struct Soak {
    needs: Needs,
    /// Beginnings of the names of the tests.
    tests: &'static [&'static str],
    variables: &'static [(&'static str, &'static str)],
    /// Prepares the tests and returns further variables.
    prepare: Prepare,
    /// Applies to tests with the local Kubernetes.
    priority: Priority,
    /// Most stories that run side by side.
    at_once: usize,
    /// Profile of the programs in images. `None` keeps what is installed.
    images: Option<Profile>,
}

type Prepare = fn(&Layout, Progress) -> Result<delivery::Variables>;

/// Runs the tests of `bench reshard`, after an installation if `images` has a profile.
pub(crate) fn reshard(images: Option<Profile>) -> Result<()> {
    run(&Soak { images, ..RESHARD }, "", RESHARD.prepare)
}

/// Tries each commit, also after a failure.
fn upgrade(commits: &[&str]) -> Result<()> {
    let mut stages = Stages::new();
    for commit in commits {
        stages.run_visibly(&format!("upgrade from {commit}"), || {
            run(&UPGRADE, commit, |layout, progress| {
                released::prepare(commit, layout, progress)
            })
        });
    }
    stages.finish()
}

/// `logs` is a folder below `target/soak`, or empty.
fn run(
    soak: &Soak,
    logs: &str,
    prepare: impl FnOnce(&Layout, Progress) -> Result<delivery::Variables>,
) -> Result<()> {
    let root = workspace::root();
    let pool = Pool::new(root.join("target/soak").join(logs));
    let (mut stages, mut report) = (Stages::new(), Report::default());
    let jobs = report.step(&mut stages, "build", || {
        let programs = pool.progress.step("compile the tests", || {
            Programs::build(&root, soak.tests == SIMULATOR.tests)
        })?;
        if let Some(profile) = soak.images {
            up::with_smallest_example(profile)?;
        }
        let mut jobs = jobs(soak, &programs)?;
        let prepared = prepare(&Layout::of_this_checkout(), pool.progress)?;
        for job in &mut jobs {
            job.limit = LIMIT;
            job.set(soak.variables);
            job.set(&prepared);
        }
        Ok(jobs)
    });
    if let Some(jobs) = jobs {
        report.tests(&mut stages, "tests", || match soak.needs {
            Needs::Nothing => pool.run(jobs, 1),
            Needs::Services => with_services(jobs, |jobs| pool.run(jobs, 1)),
            Needs::Cluster | Needs::WholeCluster => {
                let (alone, stories) = with_kubeconfig(jobs).into_iter().partition(runs_alone);
                let mut outcomes = pool.run_with(soak.priority, stories, soak.at_once)?;
                outcomes.extend(pool.run_with(soak.priority, alone, 1)?);
                Ok(outcomes)
            }
        });
        report.repeat(&mut stages, &pool, soak.priority);
    }
    report.finish(&stages)
}

fn jobs(soak: &Soak, programs: &Programs) -> Result<Vec<Job>> {
    let mut jobs = programs.tests(soak.needs)?;
    if soak.needs == Needs::Cluster {
        jobs.extend(programs.tests(Needs::WholeCluster)?);
        jobs.extend(programs.soak_only()?);
    }
    for start in soak.tests {
        let exists = jobs.iter().any(|job| job.name().starts_with(start));
        ensure!(exists, "no test has a name that begins with {start}");
    }
    jobs.retain(|job| soak.tests.iter().any(|start| job.name().starts_with(start)));
    Ok(jobs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_upgrade_starts_from_all_released_commits_or_from_the_named_one() {
        let commits = |words: &[&str]| {
            let parsed = parse(Parser::from_args(words));
            parsed
                .map(|(_, commits)| commits)
                .map_err(|it| it.to_string())
        };
        assert_eq!(commits(&["upgrade"]).unwrap(), released::COMMITS);
        assert_eq!(
            commits(&["upgrade", "--from=ad57d67"]).unwrap(),
            ["ad57d67"]
        );
        let unknown = commits(&["upgrade", "--from=main"]).unwrap_err();
        assert!(unknown.contains("02d7708, ad57d67"), "{unknown}");
        assert!(commits(&["jobs", "--from=ad57d67"]).is_err());
    }
}
