//! Which tests each soak runs, and what they need.

use super::{Kind, Soak, variants};
use crate::cargo::Profile;
use crate::cluster::packages;
use crate::test::{AT_ONCE, Needs, Priority, disruptions_of_broker};
use crate::{cargo, conda, delivery, script, workspace};

/// The soaks, as the command line and the scheduled workflow name them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Name {
    /// The API with client libraries, generators and conformance suites
    Api,
    /// n8n, Airflow and NetBox, from a Compose file through a release under load to a restore
    Apps,
    /// RabbitMQ and Kafka with cut zones and killed nodes, own consumers, external brokers
    Brokers,
    /// The cache proxy with client libraries and a long history
    Cache,
    /// Caches with killed primaries, a cut zone, an endless script and full shards
    CacheFaults,
    /// One node, Kubernetes 1.33, assigned users, IPv6 and other clusters; replaces the local one
    Clusters,
    /// Every edited field, deleted object and manifest, and ten minutes at rest
    Complete,
    /// Fifty failovers, restores to random moments, and faults of volumes and stores
    Database,
    /// Argo CD, Terraform modules and the scripts for GitHub
    Delivery,
    /// MongoDB with faults, shards and restores
    Documents,
    /// Dumps of PostgreSQL and MongoDB in each format
    Dumps,
    /// Isolation during a release, a failover and a backup, and 200 namespaces
    Environments,
    /// A thousand applications: the operator's memory, a restart, and urgent work during a flood
    Fleet,
    /// Jobs with killed workers, broker restarts, alarms and an absent handler
    Jobs,
    /// The Dockerfile with buildah, and xtask for macOS
    Laptop,
    /// Generated sequences of changes, losses and restores for each data service
    Lives,
    /// Logs and traces, with the collector and OpenSearch
    Logs,
    /// The commands of the tutorial and of the guides
    Manual,
    /// Every panel and every alert of the chart, with Prometheus
    Monitoring,
    /// A minute without a zone, the API server or a data service
    Outages,
    /// A hundred edits of the shop, compared with their plans
    Plans,
    /// Workers of BullMQ, Bull, Sidekiq, Celery, RQ and a table, from zero and back
    Queues,
    /// Releases with a killed operator, other sizes and workers with long jobs
    Releases,
    /// A cache that is resized under load, with optimised images
    Reshard,
    /// Good and bad values of every field, without a cluster
    Schema,
    /// A hundred thousand seeds of the simulated cluster
    Simulator,
    /// New standbys, a failover, a backup and a restore with 0.5 and 5 GB in each database
    Sizes,
    /// The operator's times, with optimised images
    Speed,
    /// examples/storefront in Chromium, with releases, a cut zone and half an hour of load
    Storefront,
    /// An upgrade from each released commit while the shop is in use
    Upgrade,
    /// Live tests of what `test` proves with quicker tests
    Variants,
}

impl Name {
    pub(super) fn kind(self) -> Kind {
        match self {
            Self::Api => Kind::Api,
            Self::Apps => Kind::Tests(&APPS),
            Self::Brokers => Kind::Tests(&BROKERS),
            Self::Cache => Kind::Cache,
            Self::CacheFaults => Kind::Tests(&CACHE_FAULTS),
            Self::Clusters => Kind::Clusters,
            Self::Complete => Kind::Tests(&COMPLETE),
            Self::Database => Kind::Tests(&DATABASE),
            Self::Delivery => Kind::Tests(&DELIVERY),
            Self::Documents => Kind::Tests(&DOCUMENTS),
            Self::Dumps => Kind::Tests(&DUMPS),
            Self::Environments => Kind::Tests(&ENVIRONMENTS),
            Self::Fleet => Kind::Tests(&FLEET),
            Self::Jobs => Kind::Tests(&JOBS),
            Self::Laptop => Kind::Laptop,
            Self::Lives => Kind::Lives,
            Self::Logs => Kind::Tests(&LOGS),
            Self::Manual => Kind::Tests(&MANUAL),
            Self::Monitoring => Kind::Tests(&MONITORING),
            Self::Outages => Kind::Tests(&OUTAGES),
            Self::Plans => Kind::Tests(&PLANS),
            Self::Queues => Kind::Tests(&QUEUES),
            Self::Releases => Kind::Tests(&RELEASES),
            Self::Reshard => Kind::Tests(&RESHARD),
            Self::Schema => Kind::Tests(&SCHEMA),
            Self::Simulator => Kind::Tests(&SIMULATOR),
            Self::Sizes => Kind::Tests(&SIZES),
            Self::Speed => Kind::Tests(&SPEED),
            Self::Storefront => Kind::Storefront,
            Self::Upgrade => Kind::Upgrade,
            Self::Variants => Kind::Tests(&VARIANTS),
        }
    }
}

pub(super) const LIVE: Soak = Soak {
    priority: Priority::Shared,
    at_once: 1,
    needs: Needs::Cluster,
    tests: &[],
    variables: &[],
    prepare: |_, _| Ok(Vec::new()),
    images: Some(Profile::Dev),
    large_images: &[],
};

const APPS: Soak = Soak {
    tests: &["stories::applications::"],
    large_images: &[
        "orlop-fixture-airflow",
        "orlop-fixture-n8n",
        "orlop-fixture-netbox",
    ],
    prepare: |_, progress| {
        packages::ensure(&[("patch", "/usr/bin/patch")], progress)?;
        let node = script::Tools::Latest.install(progress)?.join("bin/node");
        Ok(vec![("ORLOP_NODE".to_owned(), node.display().to_string())])
    },
    // They run one by one. Their pods request no processor time, and n8n gives up a start that takes too long.
    ..LIVE
};

const BROKERS: Soak = Soak {
    tests: &[
        "alone::brokers::",
        "stories::external_broker::",
        "stories::kafka::large_dead_letters_",
        "stories::kafka::twenty_releases_",
        "stories::kafka::two_requeues_",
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
    tests: &[
        "alone::databases::",
        "stories::database_faults::",
        "stories::volume_backups::a_bucket_",
    ],
    at_once: 4,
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

const DUMPS: Soak = Soak {
    tests: &["stories::dumps::"],
    at_once: 3,
    prepare: |_, progress| {
        let (root, packages) = (
            workspace::root(),
            ["postgresql=17", "mongo-tools=100.13", "zstd"],
        );
        let folder = conda::install(&root, "dump-tools", &packages, progress, |_| Ok(()))?;
        Ok(vec![(
            "ORLOP_DUMP_TOOLS".to_owned(),
            folder.join("bin").display().to_string(),
        )])
    },
    ..LIVE
};

const ENVIRONMENTS: Soak = Soak {
    tests: &["alone::environments::"],
    ..LIVE
};

const FLEET: Soak = Soak {
    tests: &["alone::fleet::"],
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

pub(super) const LIVES: Soak = Soak {
    tests: &["lives::replayed::", "lives::seeded::"],
    // More would starve the engines on two cores. A life survives an operator that another one has killed.
    at_once: 2,
    ..LIVE
};

const LOGS: Soak = Soak {
    tests: &["stories::logs::"],
    prepare: delivery::prepare_logs,
    ..LIVE
};

const MANUAL: Soak = Soak {
    tests: &["stories::manual::"],
    prepare: |_, progress| {
        packages::ensure(
            &[
                ("curl", "/usr/bin/curl"),
                ("jq", "/usr/bin/jq"),
                packages::PSQL,
            ],
            progress,
        )?;
        Ok(Vec::new())
    },
    at_once: 3,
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

const QUEUES: Soak = Soak {
    tests: &["stories::job_queues::"],
    large_images: &["orlop-fixture-queues"],
    // The stories mostly wait for delayed jobs and for idle workers.
    at_once: 7,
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

pub(super) const RESHARD: Soak = Soak {
    tests: &["alone::resharding::"],
    // The operator that is killed runs on this machine, beside the unoptimised tests.
    prepare: |_, progress| {
        let operator = [("orlop-controller", "orlop-operator")];
        progress.step("compile the operator", || {
            cargo::build(&workspace::root(), &operator, Profile::Dev)
        })?;
        Ok(Vec::new())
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

pub(super) const SIMULATOR: Soak = Soak {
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

const SIZES: Soak = Soak {
    tests: &["alone::sizes::"],
    ..LIVE
};

const SPEED: Soak = Soak {
    tests: &["alone::many_applications::"],
    variables: &[
        ("ORLOP_PASS_MILLIS_MAX", "5"),
        ("ORLOP_RESIDENT_MIB_MAX", "64"),
    ],
    images: Some(Profile::Release),
    ..LIVE
};

pub(super) const UPGRADE: Soak = Soak {
    tests: &["alone::upgrade::"],
    ..LIVE
};

const VARIANTS: Soak = Soak {
    tests: variants::VARIANTS,
    at_once: AT_ONCE,
    ..LIVE
};
