//! Validation of a WorkerPool.

use std::time::Duration;

use orlop_contract::worker::{CONCURRENCY_MAX, PREFETCH_MAX};
use orlop_crds::{
    WorkerPool,
    pod::{Amounts, PodExtensions, ProgramOptions, Resources},
    release::{self, HandoverMode, ReleaseRecord, WorkerRelease},
    tier::DeletionPolicy,
    worker_pool::Scale,
};
use serde_json::Value;

use super::scaler::ScalingPolicy;
use crate::{
    Invalid, Kind, Settings,
    engine::validation::{bounded, image},
    kinds::tier::Tier,
    program::{
        self,
        configuration::Sources,
        volumes::{Conflict, Mounter},
    },
    revision_fields,
};

/// A validated WorkerPool.
#[derive(Clone, Debug)]
pub struct ValidatedPool {
    pub(super) identity: Tier,
    pub(super) image: String,
    pub(super) broker: String,
    pub(super) queue: String,
    pub(super) handler: Handler,
    pub(super) concurrency: u16,
    pub(super) prefetch: u16,
    pub(super) size: Size,
    pub(super) drain: orlop_crds::Duration,
    pub(super) resources: Resources,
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
    /// Command in the annotation of the object.
    pub(super) command: Option<String>,
    pub(super) cluster_domain: String,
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
    let http = &spec.handler.http;
    let revision_spec = serde_json::to_value(spec)
        .map(revision_fields)
        .map_err(|error| Invalid::new("spec", error.to_string()))?;
    let replicas = spec.scale.as_ref().map(|scale| scale.max);
    let replicas = replicas.or(spec.fixed_replicas()).unwrap_or(1);
    program::check(&spec.extensions, &identity.component, replicas)?;
    let annotations = object.metadata.annotations.as_ref();
    let command = annotations.and_then(|annotations| annotations.get(release::COMMAND));
    let scaling = object.status.as_ref().and_then(|it| it.scaling.as_ref());
    Ok(ValidatedPool {
        identity,
        image: image("spec.image", spec.image.as_ref(), &settings.images.worker)?,
        broker: spec.source.rabbitmq.broker.clone(),
        queue: spec.source.rabbitmq.queue.clone(),
        handler: Handler {
            service: http.service.clone(),
            path: http.path.clone(),
            timeout: http.timeout(),
        },
        concurrency,
        prefetch,
        size,
        drain: spec.drain(),
        resources: spec.resources.clone().unwrap_or_else(default_resources),
        sources: Sources::of(&spec.program, &spec.extensions),
        program: spec.program.clone(),
        extensions: spec.extensions.clone(),
        revision_spec,
        release: spec.release.clone().unwrap_or_default(),
        record: object
            .status
            .as_ref()
            .map(|status| status.record.clone())
            .unwrap_or_default(),
        is_idle: scaling.is_some_and(|scaling| scaling.desired == 0),
        command: command.cloned(),
        cluster_domain: settings.cluster_domain.clone(),
    })
}

impl ValidatedPool {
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

    /// Minimum and maximum number of workers.
    pub(super) fn bounds(&self) -> (u32, u32) {
        match &self.size {
            Size::Fixed(replicas) => (*replicas, *replicas),
            Size::Scaled(policy) => (policy.min, policy.max),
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
