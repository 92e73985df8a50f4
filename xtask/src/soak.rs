//! `cargo xtask soak NAME`: runs the tests for which `test` has no time, and tests with larger numbers.

mod clusters;
mod coverage;
mod laptop;
mod variants;

use std::time::Duration;

use anyhow::{Result, ensure};
use lexopt::{Arg, Error, Parser};

pub(crate) use self::coverage::every_live_test_runs;
pub(crate) use self::variants::is_variant;
use crate::arguments::{Help, Verb, choose};
use crate::cargo::Profile;
use crate::cluster::{Layout, packages};
use crate::progress::Progress;
use crate::stages::Stages;
use crate::test::{
    AT_ONCE, Job, Needs, Pool, Priority, Programs, Report, disruptions_of_broker, runs_alone,
    with_kubeconfig, with_services,
};
use crate::{api, bench, cache, cargo, conda, delivery, released, up, workspace};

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

const SOAKS: [(&str, Kind); 23] = [
    ("api", Kind::Api),
    ("brokers", Kind::Tests(&BROKERS)),
    ("cache", Kind::Cache),
    ("cache-faults", Kind::Tests(&CACHE_FAULTS)),
    ("clusters", Kind::Clusters),
    ("complete", Kind::Tests(&COMPLETE)),
    ("database", Kind::Tests(&DATABASE)),
    ("delivery", Kind::Tests(&DELIVERY)),
    ("documents", Kind::Tests(&DOCUMENTS)),
    ("environments", Kind::Tests(&ENVIRONMENTS)),
    ("jobs", Kind::Tests(&JOBS)),
    ("laptop", Kind::Laptop),
    ("logs", Kind::Tests(&LOGS)),
    ("monitoring", Kind::Tests(&MONITORING)),
    ("outages", Kind::Tests(&OUTAGES)),
    ("plans", Kind::Tests(&PLANS)),
    ("releases", Kind::Tests(&RELEASES)),
    ("reshard", Kind::Tests(&RESHARD)),
    ("schema", Kind::Tests(&SCHEMA)),
    ("simulator", Kind::Tests(&SIMULATOR)),
    ("speed", Kind::Tests(&SPEED)),
    ("upgrade", Kind::Upgrade),
    ("variants", Kind::Tests(&VARIANTS)),
];

const LIVE: Soak = Soak {
    priority: Priority::Shared,
    at_once: 1,
    needs: Needs::Cluster,
    tests: &[],
    variables: &[],
    prepare: |_, _| Ok(Vec::new()),
    images: Some(Profile::Dev),
};

const BROKERS: Soak = Soak {
    tests: &[
        "alone::brokers::",
        "stories::external_broker::",
        "stories::kafka::twenty_releases_",
        "stories::own_consumers::",
    ],
    // The stories mostly wait for idle workers.
    at_once: 3,
    ..LIVE
};

const CACHE_FAULTS: Soak = Soak {
    tests: &["alone::caches::"],
    ..LIVE
};

const COMPLETE: Soak = Soak {
    tests: &[
        "stories::at_rest::",
        "stories::cache::",
        "stories::edited_fields::",
        "stories::manifests::",
    ],
    variables: &[
        ("ORLOP_ALL_FIELDS", "true"),
        ("ORLOP_EDITS_PER_FIELD", "1000000"),
        ("ORLOP_EDITS_PER_WRITE", "1"),
        ("ORLOP_OBJECTS_PER_KIND", "1000000"),
        ("ORLOP_REST_SECS", "600"),
    ],
    ..LIVE
};

const DATABASE: Soak = Soak {
    tests: &["alone::databases::"],
    prepare: |_, progress| {
        let (root, packages) = (workspace::root(), ["seaweedfs=4.18"]);
        let folder = conda::install(&root, "seaweedfs", &packages, progress, |_| Ok(()))?;
        let program = folder.join("bin/weed").display().to_string();
        Ok(vec![("ORLOP_SEAWEEDFS".to_owned(), program)])
    },
    ..LIVE
};

const DELIVERY: Soak = Soak {
    tests: &["stories::delivery::"],
    prepare: delivery::prepare_soak,
    ..LIVE
};

const DOCUMENTS: Soak = Soak {
    tests: &["alone::documents::"],
    ..DATABASE
};

const ENVIRONMENTS: Soak = Soak {
    tests: &["alone::environments::"],
    ..LIVE
};

const JOBS: Soak = Soak {
    needs: Needs::Services,
    tests: &[
        "runtime-services/worker/broker::disruptions::",
        "runtime-services/api/events::",
    ],
    variables: &[
        ("ORLOP_TEST_JOBS", "100000"),
        ("ORLOP_TEST_WORKER_KILLS", "100"),
        ("ORLOP_TEST_BROKER_RESTARTS", "20"),
        ("ORLOP_TEST_ALARMS", "10"),
        ("ORLOP_TEST_HANDLER_ABSENCES", "10"),
        ("ORLOP_TEST_KILLS", "100"),
        ("ORLOP_TEST_OUTAGE_SECS", "10"),
    ],
    prepare: |layout, _| Ok(disruptions_of_broker(layout)),
    ..LIVE
};

const LOGS: Soak = Soak {
    tests: &["stories::logs::"],
    prepare: delivery::prepare_logs,
    ..LIVE
};

const MONITORING: Soak = Soak {
    tests: &["alone::monitoring::"],
    prepare: |_, progress| {
        packages::ensure(&[("prometheus", "/usr/bin/prometheus")], progress)?;
        Ok(Vec::new())
    },
    ..LIVE
};

const OUTAGES: Soak = Soak {
    tests: &[
        "alone::lost_zone::",
        "alone::unreachable_api_server::",
        "stories::outage::",
    ],
    variables: &[("ORLOP_OUTAGE_SECS", "60")],
    ..LIVE
};

const PLANS: Soak = Soak {
    tests: &["stories::plans::"],
    ..LIVE
};

const RELEASES: Soak = Soak {
    tests: &[
        "alone::killed_operator::",
        "stories::releases::resizing::",
        "stories::releases::workers::",
    ],
    variables: &[
        ("ORLOP_KILLED_RELEASES", "20"),
        ("ORLOP_RESIZED_RELEASES", "10"),
        ("ORLOP_WORKER_RELEASES", "50"),
    ],
    ..LIVE
};

const RESHARD: Soak = Soak {
    tests: &["alone::resharding::"],
    // The operator that is killed runs on this machine, beside the unoptimised tests.
    prepare: |_, progress| {
        let operator = [("orlop-controller", "orlop-operator")];
        progress.step("compile the operator", || {
            cargo::build(&workspace::root(), &operator, Profile::Dev)
        })?;
        let rows = bench::results::start("reshard")?.display().to_string();
        Ok(vec![(bench::results::ROWS.to_owned(), rows)])
    },
    images: Some(Profile::Release),
    priority: Priority::Highest,
    ..LIVE
};

const SCHEMA: Soak = Soak {
    needs: Needs::Nothing,
    tests: &["operator/schema/orlop_schema::corpus::tests::validation_"],
    variables: &[("ORLOP_ALL_FIELDS", "true")],
    images: None,
    ..LIVE
};

const SIMULATOR: Soak = Soak {
    needs: Needs::Nothing,
    tests: &[
        "operator/plan/cache::",
        "operator/plan/scaler::",
        "operator/plan/simulator::",
        "operator/plan/worker_pool::",
    ],
    variables: &[("ORLOP_SIM_SEEDS", "100000")],
    images: None,
    ..LIVE
};

const SPEED: Soak = Soak {
    tests: &["alone::many_applications::"],
    variables: &[("ORLOP_PASS_MILLIS_MAX", "5")],
    images: Some(Profile::Release),
    ..LIVE
};

const UPGRADE: Soak = Soak {
    tests: &["alone::upgrade::"],
    ..LIVE
};

const VARIANTS: Soak = Soak {
    tests: variants::VARIANTS,
    at_once: AT_ONCE,
    ..LIVE
};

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
