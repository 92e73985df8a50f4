//! Validation of a WorkerPool.

use std::time::Duration;

use orlop_contract::worker::{CONCURRENCY_MAX, PREFETCH_MAX};
use orlop_crds::{
    WorkerPool, WorkerPoolSpec,
    app_service::{Use, UseTarget},
    pod::{Amounts, PodExtensions, ProgramOptions, Resources, SidecarProbes},
    release::{self, HandoverMode, ReleaseRecord, WorkerRelease},
    tier::DeletionPolicy,
    worker_pool::{Scale, Source},
};
use serde_json::Value;

use super::{minimums::Minimums, scaler::ScalingPolicy};
use crate::{
    Invalid, Kind, ObjectName, Settings,
    engine::validation::{bounded, image},
    program::{
        self, bindings,
        configuration::Sources,
        volumes::{Conflict, Mounter},
    },
    revision_fields,
    tier::Tier,
};

/// A validated WorkerPool.
#[derive(Clone, Debug)]
pub struct ValidatedPool {
    pub(super) identity: Tier,
    pub(super) image: String,
    pub(super) source: Source,
    /// The broker, the cache or the database of the source.
    pub(super) tier: ObjectName,
    /// As [`Source::queue`] returns it.
    pub(super) queue: String,
    /// The consumer group, if the broker is a Kafka.
    pub(super) group: Option<String>,
    pub(super) consumer: Consumer,
    pub(super) concurrency: u16,
    pub(super) prefetch: u16,
    pub(super) size: Size,
    pub(super) minimums: Minimums,
    pub(super) drain: orlop_crds::Duration,
    pub(super) resources: Option<Resources>,
    pub(super) program: ProgramOptions,
    pub(super) extensions: PodExtensions,
    /// ConfigMaps and Secrets that the pods read.
    pub(super) sources: Sources,
    /// The part of the spec that identifies a revision: without the size and the release options.
    pub(super) revision_spec: Value,
    pub(super) release: WorkerRelease,
    /// Recorded state of the releases.
    pub(super) record: ReleaseRecord,
    /// Whether the status records that no worker is needed.
    pub(super) is_idle: bool,
    /// Largest number of workers in the status.
    pub(super) recorded_max: Option<u32>,
    /// Whether the status of this generation has a minimum of at least one worker.
    pub(super) keeps_a_worker: bool,
    /// Command in the annotation of the object.
    pub(super) command: Option<String>,
    pub(super) cluster_domain: String,
}

/// The program that takes the jobs.
#[derive(Clone, Debug)]
pub(super) enum Consumer {
    /// Orlop's worker runtime, which sends them to a handler.
    Runtime(Handler),
    Own(Box<OwnConsumer>),
}

/// A program of the user that connects to the source itself.
#[derive(Clone, Debug)]
pub(super) struct OwnConsumer {
    pub(super) command: Vec<String>,
    pub(super) args: Vec<String>,
    pub(super) probes: SidecarProbes,
    pub(super) uses: Vec<Use>,
}

/// The service that handles the jobs.
#[derive(Clone, Debug)]
pub(super) struct Handler {
    pub(super) service: String,
    pub(super) path: String,
    pub(super) timeout: orlop_crds::Duration,
}

/// Number of workers.
#[derive(Clone, Debug)]
pub(super) enum Size {
    Fixed(u32),
    Scaled(ScalingPolicy),
}

/// Repeats the checks of the schema whose violation would do harm. An object may have been stored
/// under another version of the definition.
pub(super) fn validate(object: &WorkerPool, settings: &Settings) -> Result<ValidatedPool, Invalid> {
    let spec = &object.spec;
    // A pool has no data to delete.
    let identity = Tier::new("WorkerPool", &object.metadata, DeletionPolicy::Keep)?;
    let concurrency = spec.concurrency();
    let concurrency = bounded("spec.concurrency", concurrency, 1..=CONCURRENCY_MAX)?;
    let prefetch = bounded("spec.prefetch", spec.prefetch(), concurrency..=PREFETCH_MAX)?;
    let size = match &spec.scale {
        Some(scale) => Size::Scaled(policy(scale, concurrency)?),
        None => Size::Fixed(count("spec.replicas", spec.fixed_replicas().unwrap_or(0))?),
    };
    let minimums = spec.scale.as_ref().map(Minimums::validate).transpose()?;
    let (consumer, image) = consumer(spec, settings)?;
    let group = object.kafka_group().map(|(_, group)| group.to_owned());
    let effective = object.status.as_ref().and_then(|it| it.effective.as_ref());
    let revision_spec = serde_json::to_value(spec)
        .map(revision_fields)
        .map_err(|error| Invalid::new("spec", error.to_string()))?;
    let replicas = spec.scale.as_ref().map(|scale| scale.max);
    let replicas = replicas.or(spec.fixed_replicas()).unwrap_or(1);
    program::check(
        (&spec.program, &spec.extensions),
        &identity.component,
        replicas,
    )?;
    let annotations = object.metadata.annotations.as_ref();
    let command = annotations.and_then(|annotations| annotations.get(release::COMMAND));
    let scaling = object.status.as_ref().and_then(|it| it.scaling.as_ref());
    let is_status_current = object
        .status
        .as_ref()
        .is_some_and(|status| status.observed_generation == object.metadata.generation);
    Ok(ValidatedPool {
        group,
        identity,
        image,
        source: spec.source.clone(),
        tier: bindings::object_name(spec.source.target()),
        queue: spec.source.queue(),
        consumer,
        concurrency,
        prefetch,
        size,
        minimums: minimums.unwrap_or_default(),
        drain: spec.drain(),
        resources: spec
            .resources
            .clone()
            .or_else(|| spec.handler.as_ref().map(|_| default_resources())),
        sources: Sources::of(&spec.program, &spec.extensions),
        program: spec.program.clone(),
        extensions: spec.extensions.clone(),
        revision_spec,
        release: spec.release.clone().unwrap_or_default(),
        record: object
            .status
            .as_ref()
            .map_or_default(|status| status.record.clone()),
        is_idle: scaling.is_some_and(|scaling| scaling.desired == 0),
        recorded_max: effective.and_then(|it| it.max.try_into().ok()),
        keeps_a_worker: is_status_current && effective.is_some_and(|effective| effective.min > 0),
        command: command.cloned(),
        cluster_domain: settings.cluster_domain.clone(),
    })
}

/// The program of the workers and its image.
fn consumer(spec: &WorkerPoolSpec, settings: &Settings) -> Result<(Consumer, String), Invalid> {
    let Some(handler) = &spec.handler else {
        let own = OwnConsumer {
            command: spec.command.clone(),
            args: spec.args.clone(),
            probes: spec.probes.clone().unwrap_or_default(),
            uses: spec.uses.clone(),
        };
        let missing = || Invalid::new("spec.image", "must be set without `handler`");
        return Ok((
            Consumer::Own(Box::new(own)),
            spec.image.clone().ok_or_else(missing)?,
        ));
    };
    let handler = Handler {
        service: handler.http.service.clone(),
        path: handler.http.path.clone(),
        timeout: handler.http.timeout(),
    };
    let images = &settings.images;
    let default = spec
        .source
        .kafka
        .as_ref()
        .map_or(&images.worker, |_| &images.kafka_runtime);
    Ok((
        Consumer::Runtime(handler),
        image("spec.image", spec.image.as_ref(), default)?,
    ))
}

impl ValidatedPool {
    /// `None` for the user's own consumer.
    pub(super) const fn handler(&self) -> Option<&Handler> {
        match &self.consumer {
            Consumer::Runtime(handler) => Some(handler),
            Consumer::Own(_) => None,
        }
    }

    /// The objects to which the workers connect, the source first.
    pub(super) fn targets(&self) -> Vec<UseTarget<'_>> {
        let mut targets = vec![self.source.target()];
        match &self.consumer {
            Consumer::Runtime(handler) => targets.push(UseTarget::Service(&handler.service)),
            Consumer::Own(own) => targets.extend(own.uses.iter().filter_map(Use::target)),
        }
        targets
    }

    pub(super) fn mounter(&self) -> Mounter<'_> {
        Mounter {
            kind: Kind::WorkerPool,
            name: &self.identity.name,
            volumes: &self.extensions.volumes,
            record: &self.record,
        }
    }

    /// A declared setting that cannot work with a claim for one writer.
    pub(super) fn conflict(&self) -> Option<Conflict> {
        match &self.size {
            Size::Fixed(2..) => Some(Conflict::Replicas),
            Size::Scaled(policy) if policy.max > 1 => Some(Conflict::Scale),
            _ => (self.release.mode == Some(HandoverMode::Overlap)).then_some(Conflict::Overlap),
        }
    }
}

impl Size {
    /// Minimum and maximum number of workers.
    pub(super) const fn bounds(&self) -> (u32, u32) {
        match self {
            Self::Fixed(replicas) => (*replicas, *replicas),
            Self::Scaled(policy) => (policy.min, policy.max),
        }
    }
}

fn policy(scale: &Scale, concurrency: u16) -> Result<ScalingPolicy, Invalid> {
    let min = count("spec.scale.min", scale.min())?;
    let max = count("spec.scale.max", scale.max)?;
    if max < min.max(1) {
        let message = "must be at least 1 and at least `min`";
        return Err(Invalid::new("spec.scale.max", message));
    }
    Ok(ScalingPolicy {
        min,
        max,
        concurrency: concurrency.into(),
        drain_within: Duration::from_millis(scale.drain_within().as_millis()),
        expected_service_time: Duration::from_millis(scale.expected_service_time().as_millis()),
    })
}

fn count(field: &str, value: i32) -> Result<u32, Invalid> {
    u32::try_from(value).map_err(|_| Invalid::new(field, "must be at least 0"))
}

/// Measured need of a worker, with memory for the jobs that it has taken.
fn default_resources() -> Resources {
    let amounts = |cpu: Option<&str>, memory: &str| Amounts {
        cpu: cpu.map(orlop_crds::Quantity::new),
        memory: Some(orlop_crds::Quantity::new(memory)),
    };
    Resources {
        requests: Some(amounts(Some("10m"), "24Mi")),
        limits: Some(amounts(None, "128Mi")),
    }
}
