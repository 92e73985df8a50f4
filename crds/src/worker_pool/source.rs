//! Where the jobs of a WorkerPool wait: in a broker, a cache or a database.

use orlop_contract::kafka;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::WorkerPool;
use crate::{app_service::UseTarget, rules};

/// Queue or topic of the jobs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.rabbitmq), has(self.kafka), has(self.redis), has(self.postgres)].filter(x, x).size() == 1",
    "message": "exactly one of `rabbitmq`, `kafka`, `redis`, `postgres` must be set"
}]))]
pub struct Source {
    /// Queue of a RabbitMQ broker. Exactly one of `rabbitmq`, `kafka`, `redis` and `postgres` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rabbitmq: Option<RabbitMqSource>,
    /// Topic of a Kafka broker. Exactly one of `rabbitmq`, `kafka`, `redis` and `postgres` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kafka: Option<KafkaSource>,
    /// Queues of a job library in a cache. Exactly one of `rabbitmq`, `kafka`, `redis` and `postgres` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub redis: Option<RedisSource>,
    /// Jobs in a database. Exactly one of `rabbitmq`, `kafka`, `redis` and `postgres` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub postgres: Option<PostgresSource>,
}

impl Source {
    /// The tier with its engine. Its name is empty without an engine, which the schema rejects.
    #[must_use]
    pub fn target(&self) -> UseTarget<'_> {
        match (&self.rabbitmq, &self.kafka, &self.redis, &self.postgres) {
            (Some(source), ..) => UseTarget::Broker(&source.broker),
            (_, Some(source), ..) => UseTarget::Kafka(&source.broker),
            (.., Some(source), _) => UseTarget::Cache(&source.cache),
            (.., Some(source)) => UseTarget::Database(&source.database),
            _ => UseTarget::Broker(""),
        }
    }

    /// Name of the queue or of the topic. Several queues have commas between them, and a query has no name.
    #[must_use]
    pub fn queue(&self) -> String {
        match (&self.rabbitmq, &self.kafka, &self.redis) {
            (Some(source), ..) => source.queue.clone(),
            (_, Some(source), _) => source.topic.clone(),
            (.., Some(source)) => source.queues.join(","),
            _ => String::new(),
        }
    }

    /// Name of the broker. `None` if the jobs are in a cache or a database.
    #[must_use]
    pub fn broker(&self) -> Option<&str> {
        match self.target() {
            UseTarget::Broker(name) | UseTarget::Kafka(name) => Some(name),
            _ => None,
        }
    }
}

/// Topic of a Kafka broker.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KafkaSource {
    /// Name of the BrokerTier. In an AppPlatform, name of the component.
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub broker: String,
    /// Name of a topic of this broker. With `handler` it must be declared there.
    #[schemars(length(min = 1, max = kafka::NAME_CHARS_MAX), regex(pattern = kafka::NAME))]
    pub topic: String,
    /// Consumer group, in which Kafka stores the progress. A new group starts at the oldest record.
    /// Default: the name of the WorkerPool.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = kafka::NAME_CHARS_MAX), regex(pattern = kafka::NAME))]
    pub group: Option<String>,
}

impl WorkerPool {
    /// Its source and its consumer group, if it reads a topic.
    #[must_use]
    pub fn kafka_group(&self) -> Option<(&KafkaSource, &str)> {
        let source = self.spec.source.kafka.as_ref()?;
        Some((
            source,
            source.group.as_ref().or(self.metadata.name.as_ref())?,
        ))
    }
}

/// Queue of a RabbitMQ broker.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RabbitMqSource {
    /// Name of the BrokerTier. In an AppPlatform, name of the component.
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub broker: String,
    /// Name of a queue of this broker. With `handler` it must be declared there. Your own consumer
    /// can also declare it itself.
    #[schemars(length(min = 1, max = 255), regex(pattern = rules::QUEUE))]
    pub queue: String,
}

/// Queues that a job library keeps in a cache.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RedisSource {
    /// Name of the CacheTier. In an AppPlatform, name of the component. It must have no shards, and
    /// must not evict keys without an expiry.
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub cache: String,
    /// Library of your program, which determines the keys that are counted.
    pub library: JobLibrary,
    /// Names of the queues from which the workers take jobs, as your program calls them.
    #[schemars(
        length(min = 1, max = 32),
        inner(length(min = 1, max = 255), regex(pattern = rules::JOB_QUEUE)),
        extend("x-kubernetes-list-type" = "set")
    )]
    pub queues: Vec<String>,
    /// Number of the database that your program selects. Default: the one in the address of the
    /// cache, which is usually 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 15))]
    pub database: Option<i32>,
    /// Prefix of the keys, as your program gives it to the library. Default: that of the library.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64), regex(pattern = rules::JOB_QUEUE))]
    pub prefix: Option<String>,
}

/// A library that keeps jobs in Redis.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum JobLibrary {
    #[serde(rename = "BullMQ")]
    BullMq,
    Bull,
    Sidekiq,
    Celery,
    #[serde(rename = "RQ")]
    Rq,
}

/// Jobs in the tables of a PostgreSQL.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PostgresSource {
    /// Name of the DatabaseTier. In an AppPlatform, name of the component.
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub database: String,
    /// Query for one row with the number of waiting jobs, and optionally that of running jobs. It
    /// runs each second in a read-only transaction, for at most 3 seconds.
    #[schemars(length(min = 1, max = 4096))]
    pub query: String,
}
