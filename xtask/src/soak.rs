//! `cargo xtask soak NAME`: runs tests with larger numbers than `test` does.

use std::time::Duration;

use anyhow::{Result, ensure};

use crate::arguments::{Help, Verb, choose, only_word};
use crate::cargo::Profile;
use crate::cluster::{Layout, packages};
use crate::progress::Progress;
use crate::stages::Stages;
use crate::test::{
    Job, Needs, Pool, Priority, Programs, Report, disruptions_of_broker, with_kubeconfig,
    with_services,
};
use crate::{cache, cargo, delivery, released, up, workspace};

/// For one test. The longest ones take some hours.
const LIMIT: Duration = Duration::from_hours(12);

pub(crate) const VERB: Verb = Verb {
    name: "soak",
    about: "Run tests with large numbers, for minutes or hours",
    help: Some(Help {
        usage: "<NAME>",
        arguments: &[
            (
                "cache",
                "The cache proxy with client libraries and a long history",
            ),
            (
                "complete",
                "Every edited field, deleted object and manifest, and ten minutes at rest",
            ),
            (
                "delivery",
                "Argo CD, Terraform modules and the scripts for GitHub",
            ),
            (
                "jobs",
                "Jobs with killed workers, broker restarts, alarms and an absent handler",
            ),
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
                "An upgrade from the released version while the shop is in use",
            ),
        ],
    }),
    run: |parser| Ok(choose(&only_word(parser, "NAME")?, &SOAKS)?()?),
};

/// Tests with the variables that make them long.
struct Soak {
    needs: Needs,
    /// Parts of the names of the tests.
    tests: &'static [&'static str],
    variables: &'static [(&'static str, &'static str)],
    /// Prepares the tests and returns further variables.
    prepare: Prepare,
    /// Applies to tests with the local Kubernetes.
    priority: Priority,
    /// Profile of the programs in images. `None` keeps what is installed.
    images: Option<Profile>,
}

type Prepare = fn(&Layout, Progress) -> Result<delivery::Variables>;

type Run = fn() -> Result<()>;

const SOAKS: [(&str, Run); 13] = [
    ("cache", cache::soak),
    ("complete", || run(&COMPLETE)),
    ("delivery", || run(&DELIVERY)),
    ("jobs", || run(&JOBS)),
    ("logs", || run(&LOGS)),
    ("monitoring", || run(&MONITORING)),
    ("outages", || run(&OUTAGES)),
    ("plans", || run(&PLANS)),
    ("releases", || run(&RELEASES)),
    ("schema", || run(&SCHEMA)),
    ("simulator", || run(&SIMULATOR)),
    ("speed", || run(&SPEED)),
    ("upgrade", || run(&UPGRADE)),
];

const LIVE: Soak = Soak {
    priority: Priority::Shared,
    needs: Needs::Cluster,
    tests: &[],
    variables: &[],
    prepare: |_, _| Ok(Vec::new()),
    images: Some(Profile::Dev),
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

const DELIVERY: Soak = Soak {
    tests: &["stories::delivery::"],
    prepare: delivery::prepare_soak,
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
    prepare: released::prepare,
    ..LIVE
};

/// Runs the tests of `bench reshard`, after an installation if `images` has a profile.
pub(crate) fn reshard(images: Option<Profile>) -> Result<()> {
    run(&Soak {
        tests: &["alone::resharding::"],
        // The operator that is killed runs on this machine, beside the unoptimised tests.
        prepare: |_, progress| {
            let operator = [("orlop-controller", "orlop-operator")];
            progress.step("compile the operator", || {
                cargo::build(&workspace::root(), &operator, Profile::Dev)
            })?;
            Ok(Vec::new())
        },
        images,
        priority: Priority::Highest,
        ..LIVE
    })
}

fn run(soak: &Soak) -> Result<()> {
    let root = workspace::root();
    let pool = Pool::new(root.join("target/soak"));
    let (mut stages, mut report) = (Stages::new(), Report::default());
    let jobs = report.step(&mut stages, "build", || {
        let programs = pool.progress.step("compile the tests", || {
            Programs::build(&root, soak.tests == SIMULATOR.tests)
        })?;
        if let Some(profile) = soak.images {
            up::with_smallest_example(profile)?;
        }
        jobs(soak, &programs, pool.progress)
    });
    if let Some(jobs) = jobs {
        report.tests(&mut stages, "tests", || match soak.needs {
            Needs::Nothing => pool.run(jobs, 1),
            Needs::Services => with_services(jobs, |jobs| pool.run(jobs, 1)),
            Needs::Cluster | Needs::WholeCluster => {
                pool.run_with(soak.priority, with_kubeconfig(jobs), 1)
            }
        });
    }
    report.finish(&stages)
}

fn jobs(soak: &Soak, programs: &Programs, progress: Progress) -> Result<Vec<Job>> {
    let mut jobs = programs.tests(soak.needs)?;
    if soak.needs == Needs::Cluster {
        jobs.extend(programs.tests(Needs::WholeCluster)?);
        jobs.extend(programs.soak_only()?);
    }
    for text in soak.tests {
        let exists = jobs.iter().any(|job| job.name().contains(text));
        ensure!(exists, "no test has a name that contains {text}");
    }
    jobs.retain(|job| soak.tests.iter().any(|text| job.name().contains(text)));
    let prepared = (soak.prepare)(&Layout::of_this_checkout(), progress)?;
    for job in &mut jobs {
        job.limit = LIMIT;
        job.set(soak.variables);
        job.set(&prepared);
    }
    Ok(jobs)
}
