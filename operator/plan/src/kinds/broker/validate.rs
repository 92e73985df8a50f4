//! Validation of a BrokerTier.

use std::{collections::BTreeSet, time::Duration};

use orlop_contract::{
    kafka,
    queue::{ATTEMPTS_MAX, Setting},
};
use orlop_crds::{
    BrokerTier,
    broker_tier::{DeadLetter, Kafka, Queue, RabbitMq, Topic},
    pod::PodOptions,
};

use super::{
    kafka::{DeclaredKafka, SCHEME},
    nodes::WORD,
    rabbitmq::topology::DeclaredQueue,
};
use crate::{
    Invalid, Settings,
    engine::validation::bounded,
    tier::{
        Storage, Tier,
        nodes::{NodeSettings, Nodes, Recorded},
    },
};

/// A validated BrokerTier.
#[derive(Clone, Debug)]
pub struct ValidatedBroker {
    pub(super) tier: Tier,
    pub(super) engine: Engine,
    pub(super) hosting: Hosting,
    pub(super) pods: PodOptions,
    pub(super) cluster_domain: String,
    pub(super) generation: Option<i64>,
}

#[derive(Clone, Debug)]
pub(super) enum Engine {
    RabbitMq(Vec<DeclaredQueue>),
    Kafka(DeclaredKafka),
}

#[derive(Clone, Debug)]
pub(super) enum Hosting {
    Own(Box<Nodes>),
    External { secret: String },
}

impl ValidatedBroker {
    /// `None` for an external broker.
    pub(super) fn nodes(&self) -> Option<&Nodes> {
        match &self.hosting {
            Hosting::Own(nodes) => Some(nodes),
            Hosting::External { .. } => None,
        }
    }
}

/// Repeats the checks of the schema whose violation would do harm. An object may have been stored
/// under another version of the definition.
pub(super) fn validate(
    object: &BrokerTier,
    settings: &Settings,
) -> Result<ValidatedBroker, Invalid> {
    let spec = &object.spec;
    let tier = Tier::new("BrokerTier", &object.metadata, spec.deletion())?;
    let without_queues = RabbitMq::default();
    let (engine, node_settings) = match (&spec.rabbitmq, &spec.kafka, &spec.external) {
        (Some(_), Some(_), _) | (None, None, None) => {
            return Err(Invalid::new(
                "spec",
                "must have either `rabbitmq` or `kafka`",
            ));
        }
        (None, Some(kafka), _) => of_kafka(kafka, settings)?,
        (rabbitmq, None, _) => of_rabbitmq(rabbitmq.as_ref().unwrap_or(&without_queues), settings)?,
    };
    let hosting = match &spec.external {
        Some(external) => Hosting::External {
            secret: external.secret_name.clone(),
        },
        None => Hosting::Own(Box::new(nodes(object, &tier, &node_settings, settings)?)),
    };
    check_change(object)?;
    Ok(ValidatedBroker {
        tier,
        engine,
        hosting,
        pods: spec.pods.clone(),
        cluster_domain: settings.cluster_domain.clone(),
        generation: object.metadata.generation,
    })
}

/// Refuses the changes that would leave messages behind.
fn check_change(object: &BrokerTier) -> Result<(), Invalid> {
    const INSTEAD: &str = "declare a second broker, and remove this one when it is empty";
    let status = object.status.as_ref();
    let Some((status, endpoint)) = status.and_then(|it| Some((it, it.endpoint.as_ref()?))) else {
        return Ok(());
    };
    let (spec, effective) = (&object.spec, status.effective.as_ref());
    let nodes = spec.kafka.as_ref().map(Kafka::nodes).zip(effective);
    let field = if endpoint.starts_with(SCHEME) != spec.kafka.is_some() {
        "spec.kafka"
    } else if effective.is_some() == spec.external.is_some() {
        "spec.external"
    } else if let Some((_, effective)) = nodes.filter(|(nodes, it)| *nodes != it.nodes) {
        let message = format!("must stay {}: {INSTEAD}", effective.nodes);
        return Err(Invalid::new("spec.kafka.nodes", message));
    } else {
        return Ok(());
    };
    let message = format!("must not be added to or removed from a broker that exists: {INSTEAD}");
    Err(Invalid::new(field, message))
}

fn of_rabbitmq<'a>(
    rabbitmq: &'a RabbitMq,
    settings: &'a Settings,
) -> Result<(Engine, NodeSettings<'a>), Invalid> {
    let nodes = NodeSettings {
        field: "spec.rabbitmq",
        word: WORD,
        image: (rabbitmq.image.as_ref(), &settings.images.rabbitmq),
        count: ("nodes", rabbitmq.nodes(), &[1, 3, 5]),
        storage: (rabbitmq.storage.as_ref(), RabbitMq::DEFAULT_STORAGE),
        class: rabbitmq.storage_class_name.as_ref(),
        resources: rabbitmq.resources.as_ref(),
        // An idle node uses 150 MiB. The rest is for messages.
        default_memory: "512Mi",
    };
    Ok((Engine::RabbitMq(queues(&rabbitmq.queues)?), nodes))
}

fn of_kafka<'a>(
    kafka: &'a Kafka,
    settings: &'a Settings,
) -> Result<(Engine, NodeSettings<'a>), Invalid> {
    let nodes = NodeSettings {
        field: "spec.kafka",
        word: WORD,
        image: (kafka.image.as_ref(), &settings.images.kafka),
        count: ("nodes", kafka.nodes(), &[1, 3]),
        storage: (kafka.storage.as_ref(), Kafka::DEFAULT_STORAGE),
        class: kafka.storage_class_name.as_ref(),
        resources: kafka.resources.as_ref(),
        default_memory: "1Gi",
    };
    let agent_image = settings.images.kafka_runtime.clone();
    if agent_image.is_empty() {
        let message = "must not be set: the operator was installed without `images.kafkaRuntime`";
        return Err(Invalid::new("spec.kafka", message));
    }
    let declared = DeclaredKafka {
        topics: topics(&kafka.topics)?,
        agent_image,
    };
    Ok((Engine::Kafka(declared), nodes))
}

fn nodes(
    object: &BrokerTier,
    tier: &Tier,
    declared: &NodeSettings<'_>,
    settings: &Settings,
) -> Result<Nodes, Invalid> {
    let status = object.status.as_ref();
    let effective = status.and_then(|status| status.effective.as_ref());
    let recorded = effective.map(|it| Recorded {
        image: &it.image,
        storage: Storage::new(&it.storage, it.storage_class_name.as_ref()),
        history: object
            .status
            .as_ref()
            .and_then(|status| status.volumes.clone()),
        members: members(object),
    });
    declared.validate(tier, recorded, &object.spec.pods, settings)
}

/// Number of nodes that the status of a RabbitMQ records.
pub(super) fn members(object: &BrokerTier) -> u8 {
    let members = object.status.as_ref().and_then(|status| status.members);
    let members = members.and_then(|members| u8::try_from(members).ok());
    members.unwrap_or(1).clamp(1, RabbitMq::NODES_MAX)
}

/// Each topic with the topic for its dead letters.
fn topics(topics: &[Topic]) -> Result<Vec<kafka::Declare>, Invalid> {
    let mut declared: Vec<kafka::Declare> = Vec::new();
    for topic in topics {
        let field = format!("spec.kafka.topics[{}]", topic.name);
        let dead = orlop_contract::queue::dead(&topic.name);
        // Kafka treats dots and underscores alike in the names of its metrics, and refuses such twins.
        let is_twin = |one: &str, other: &str| one.replace('_', ".") == other.replace('_', ".");
        let mut names = declared.iter().map(|it| it.topic.as_str());
        if let Some(twin) = names.find(|it| is_twin(it, &topic.name) || is_twin(it, &dead)) {
            let message = format!("must have another name, because there is also '{twin}'");
            return Err(Invalid::new(field, message));
        }
        let millis = |time: orlop_crds::Duration| time.as_millis().try_into().unwrap_or(i64::MAX);
        let partitions = bounded(&format!("{field}.partitions"), topic.partitions(), 1..=1000)?;
        let keep = topic.dead_letter.as_ref().and_then(|letters| letters.keep);
        declared.push(kafka::Declare {
            topic: topic.name.clone(),
            partitions: Setting::new(topic.partitions.map(|_| partitions), partitions),
            retention_millis: Setting::new(
                topic.retention.map(millis),
                millis(Topic::DEFAULT_RETENTION),
            ),
            is_for_dead_letters: false,
        });
        declared.push(kafka::Declare {
            topic: dead,
            partitions: Setting::Default(1),
            retention_millis: Setting::new(keep.map(millis), millis(DeadLetter::DEFAULT_KEEP)),
            is_for_dead_letters: true,
        });
    }
    Ok(declared)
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
    let keep = queue.dead_letter.as_ref().and_then(|letters| letters.keep);
    Ok(DeclaredQueue {
        name: queue.name.clone(),
        attempts: bounded(&field, retry.attempts(), 1..=ATTEMPTS_MAX)?,
        backoff: duration(retry.backoff()),
        max_backoff: duration(retry.max_backoff()),
        declares_retry: queue.retry.is_some(),
        keep_dead_letters: Setting::new(keep.map(duration), duration(DeadLetter::DEFAULT_KEEP)),
    })
}
