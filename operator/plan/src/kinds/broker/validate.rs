//! Validation of a BrokerTier.

use std::{collections::BTreeSet, time::Duration};

use orlop_contract::queue::ATTEMPTS_MAX;
use orlop_crds::{
    BrokerTier, Quantity,
    broker_tier::{Queue, RabbitMq},
    pod::{Amounts, PodOptions, Resources},
};

use super::topology::DeclaredQueue;
use crate::{
    Invalid, Settings,
    engine::validation::{bounded, image},
    kinds::tier::{Rendering, Storage, Tier, Volumes, older_default},
};

/// A validated BrokerTier.
#[derive(Clone, Debug)]
pub struct ValidatedBroker {
    pub(super) tier: Tier,
    pub(super) image: String,
    /// Image of the existing pods, if it is an older default.
    pub(super) existing_image: Option<String>,
    pub(super) rendering: Rendering,
    pub(super) nodes: i32,
    pub(super) volumes: Volumes,
    /// Size of a node's volume in bytes, from which its limits follow.
    pub(super) disk: u64,
    pub(super) resources: Resources,
    /// Memory of a node in bytes.
    pub(super) memory: u64,
    pub(super) pods: PodOptions,
    pub(super) queues: Vec<DeclaredQueue>,
    pub(super) cluster_domain: String,
}

/// An idle node uses 150 MiB. The rest is for messages.
const DEFAULT_MEMORY: &str = "512Mi";
const DEFAULT_CPU: &str = "100m";

/// Repeats the checks of the schema whose violation would do harm. An object may have been stored
/// under another version of the definition.
pub(super) fn validate(
    object: &BrokerTier,
    settings: &Settings,
) -> Result<ValidatedBroker, Invalid> {
    let rabbitmq = &object.spec.rabbitmq;
    let tier = Tier::new("BrokerTier", &object.metadata, object.spec.deletion())?;
    if rabbitmq.nodes() != RabbitMq::DEFAULT_NODES {
        return Err(Invalid::new("spec.rabbitmq.nodes", "must be 1"));
    }
    let image = image(
        "spec.rabbitmq.image",
        rabbitmq.image.as_ref(),
        &settings.images.rabbitmq,
    )?;
    let recorded = object.status.as_ref();
    let recorded = recorded.and_then(|status| status.effective.as_ref());
    let volumes = Volumes::new(
        rabbitmq.storage.as_ref(),
        &Quantity::new(RabbitMq::DEFAULT_STORAGE),
        rabbitmq.storage_class_name.as_ref(),
        recorded.map(|it| Storage::new(&it.storage, it.storage_class_name.as_ref())),
    );
    let resources = rabbitmq.resources.clone();
    let resources = resources.unwrap_or_else(default_resources);
    Ok(ValidatedBroker {
        tier,
        existing_image: recorded
            .filter(|_| rabbitmq.image.is_none())
            .and_then(|recorded| older_default(&recorded.image, &image)),
        image,
        rendering: Rendering::NEWEST,
        nodes: rabbitmq.nodes(),
        disk: bytes(volumes.size(), "spec.rabbitmq.storage")?,
        volumes,
        memory: bytes(&memory(&resources), "spec.rabbitmq.resources")?,
        resources,
        pods: object.spec.pods.clone(),
        queues: queues(&rabbitmq.queues)?,
        cluster_domain: settings.cluster_domain.clone(),
    })
}

fn queues(queues: &[Queue]) -> Result<Vec<DeclaredQueue>, Invalid> {
    let mut names = BTreeSet::new();
    queues
        .iter()
        .map(|queue| {
            let field = format!("spec.rabbitmq.queues[{}]", queue.name);
            // Names are parts of regular expressions and of other queues' names.
            let is_allowed = |c: u8| c.is_ascii_lowercase() || c.is_ascii_digit() || c == b'-';
            if queue.name.is_empty() || !queue.name.bytes().all(is_allowed) {
                let message = "must be named with lowercase letters, digits and dashes";
                return Err(Invalid::new(field, message));
            }
            if !names.insert(&queue.name) {
                return Err(Invalid::new(field, "must be declared once"));
            }
            declared(queue, &field)
        })
        .collect()
}

fn declared(queue: &Queue, field: &str) -> Result<DeclaredQueue, Invalid> {
    let retry = queue.retry();
    let field = format!("{field}.retry.attempts");
    let duration = |duration: orlop_crds::Duration| Duration::from_millis(duration.as_millis());
    Ok(DeclaredQueue {
        name: queue.name.clone(),
        attempts: bounded(&field, retry.attempts(), 1..=ATTEMPTS_MAX)?,
        backoff: duration(retry.backoff()),
        max_backoff: duration(retry.max_backoff()),
        keep_dead_letters: duration(queue.keep_dead_letters()),
    })
}

fn default_resources() -> Resources {
    let memory = Some(Quantity::new(DEFAULT_MEMORY));
    Resources {
        requests: Some(Amounts {
            cpu: Some(Quantity::new(DEFAULT_CPU)),
            memory: memory.clone(),
        }),
        limits: Some(Amounts { cpu: None, memory }),
    }
}

/// Memory limit of a node, or else its memory request.
fn memory(resources: &Resources) -> Quantity {
    let memory = |amounts: &Option<Amounts>| amounts.as_ref()?.memory.clone();
    memory(&resources.limits)
        .or_else(|| memory(&resources.requests))
        .unwrap_or_else(|| Quantity::new(DEFAULT_MEMORY))
}

fn bytes(quantity: &Quantity, field: &str) -> Result<u64, Invalid> {
    quantity
        .units()
        .ok_or_else(|| Invalid::new(field, "must be an amount of bytes"))
}
