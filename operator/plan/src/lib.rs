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
//!
//! The modules are layers, and each imports only those below it. `ARCHITECTURE.md` has their order.

mod certificate;
mod diagnosis;
mod engine;
pub mod explain;
mod isolation;
mod kinds;
mod kube;
mod names;
mod program;
mod protocols;
mod quota;
mod release;
mod settings;
mod tier;

pub use self::{
    engine::{
        Adoption, BrokenRule, Certificate, Cluster, ConditionUpdate, Entropy, Extent, Failure,
        Invalid, Needs, Neighbour, Network, Nodes, Notice, NoticeLevel, Observed, Plan, PodEvent,
        ProbeKill, Readiness, Reconcile, Reconciler, Refusal, Report, Surroundings, Write, Writes,
        adds_owner_reference, admitted_changes, application_of,
    },
    isolation::{pod_owners, resolve as resolve_flows},
    kinds::{
        broker, cache,
        database::{
            mongodb,
            postgres::{DatabaseLogin, Names as DatabaseNames},
        },
        worker,
    },
    kube::{Kind, Object, ObjectName, Owner, labels, owners, stable::fingerprint},
    program::{
        revision::revision_fields, revision_template::pod_of_revision,
        volumes::exclusive::has_one_writer,
    },
    protocols::{
        Action, Answer, Password, ReadFailure, Snapshot, Snapshots, Source, Sources,
        agents::{AgentTask, AgentsReading, AgentsSource},
        cache_proxies::CacheProxiesSource,
        checks::{self as check, CheckRequest, ChecksSource},
        denied_port::DeniedPort,
        job_queues::{self, JobQueuesSource},
        kafka::{KafkaReading, KafkaSource, KafkaTask},
        mongodb::{MongoDbSource, MongoDbTask},
        rabbitmq::{ExternalAccess, RabbitMqSource, RabbitMqTask},
        replicated::{ReplicatedSource, ReplicatedTask},
        valkey::{ValkeyNode, ValkeySource, ValkeyTask},
        workers::WorkersSource,
    },
    release::messages::unverified,
    settings::{Images, Settings},
};
