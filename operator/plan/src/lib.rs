//! The pure engine of the operator. It gets the declared object, the observed state and the time,
//! and returns writes, a status and the time of the next pass. It reads no clock, environment or
//! cluster.
//!
//! One pass of the controller:
//!
//! 1. *Validate* the object once, by [`Reconciler::new`].
//! 2. *Observe* what the validated object needs, as [`Observed`].
//! 3. *Plan* by [`Reconciler::plan`].
//! 4. *Apply* the writes in order. The first failure stops the rest.
//! 5. *Report* the status, guarded by the observed resource version, then the events.
//!
//! **A pass records a decision or acts on a recorded one, never both.** A step may do harm if it is
//! repeated after a crash or by a replaced leader, for example a release's next phase or a
//! deletion. The plan for such a step has no writes, only a status. The next pass finds the
//! recorded decision and acts.

mod engine;
pub mod explain;
mod isolation;
mod kinds;
mod kube;
mod program;
mod protocols;
mod release;

pub use self::{
    engine::{
        Adoption, Answer, Certificate, Cluster, ConditionUpdate, Entropy, Extent, Failure, Invalid,
        Neighbour, Network, Nodes, Notice, NoticeLevel, Observed, Password, Plan, ProbeFailure,
        ProbeKill, ReadFailure, Readiness, Reconcile, Reconciler, Refusal, Report, Snapshot,
        Source, Surroundings, Write, Writes, adds_owner_reference, admitted_changes,
        application_of, diff::fingerprint,
    },
    isolation::{enforcement::DeniedPort, resolve as resolve_flows},
    kinds::{
        broker::{
            self,
            kafka::protocol::{KafkaReading, KafkaSource, KafkaTask},
            rabbitmq::protocol::{ExternalAccess, RabbitMqSource, RabbitMqTask},
        },
        cache::{
            self,
            protocol::{
                CacheProxiesSource, ReplicatedSource, ReplicatedTask, ValkeyNode, ValkeySource,
                ValkeyTask,
            },
        },
        database::{
            DatabaseLogin, Names as DatabaseNames,
            mongodb::{
                self,
                protocol::{MongoDbSource, MongoDbTask},
            },
            protocol::{PostgresReading, PostgresSource, PostgresTask},
        },
        worker::{self, protocol::WorkersSource},
    },
    kube::{Kind, Object, ObjectName, Owner, labels, owners},
    program::volumes::exclusive::has_one_writer,
    protocols::{Action, Snapshots, Sources},
    release::{
        check::{self, CheckRequest, ChecksSource},
        revision::revision_fields,
    },
};

/// Settings of the operator's installation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// DNS suffix of the cluster, usually `cluster.local`.
    pub cluster_domain: String,
    pub images: Images,
}

/// Images for specs that name none. An empty name means that there is no default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Images {
    pub edge: String,
    pub postgres: String,
    pub mongodb: String,
    /// The backup server of a MongoDB, and the Jobs that restore it.
    pub mongodb_backup: String,
    pub rabbitmq: String,
    pub valkey: String,
    pub worker: String,
    pub api: String,
    pub cache: String,
    pub kafka: String,
    /// The agent, the worker and the API with a Kafka client.
    pub kafka_runtime: String,
}

impl Images {
    /// The official image. Orlop publishes no image of MongoDB, because of its licence.
    pub const MONGODB: &str = "docker.io/library/mongo:8.0.26";

    /// Registries of the images, with their paths.
    #[must_use]
    pub fn registries(&self) -> std::collections::BTreeSet<String> {
        let Self {
            edge,
            postgres,
            mongodb,
            mongodb_backup,
            rabbitmq,
            valkey,
            worker,
            api,
            cache,
            kafka,
            kafka_runtime,
        } = self;
        let all = [
            edge,
            postgres,
            mongodb_backup,
            rabbitmq,
            valkey,
            worker,
            api,
            cache,
            kafka,
            kafka_runtime,
        ];
        let registry = |image: &String| Some(image.rsplit_once('/')?.0.to_owned());
        // Only a mirror of MongoDB needs the pull Secrets of Orlop's images.
        let mirror = Some(mongodb).filter(|it| !it.starts_with("docker.io/library/"));
        all.into_iter().chain(mirror).filter_map(registry).collect()
    }

    /// Orlop's own images of one version: `REGISTRY/orlop-edge:VERSION` and so on.
    #[must_use]
    pub fn of(registry: &str, version: &str) -> Self {
        let image = |name: &str| format!("{registry}/orlop-{name}:{version}");
        Self {
            edge: image("edge"),
            postgres: image("postgres"),
            mongodb: Self::MONGODB.to_owned(),
            mongodb_backup: image("mongodb-backup"),
            rabbitmq: image("rabbitmq"),
            valkey: image("valkey"),
            worker: image("worker"),
            api: image("api"),
            cache: image("cache"),
            kafka: image("kafka"),
            kafka_runtime: image("kafka-runtime"),
        }
    }
}
