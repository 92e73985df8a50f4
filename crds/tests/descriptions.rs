//! Checks the texts of the generated definitions: the descriptions that `kubectl explain` shows, and
//! the messages of the CEL rules.

use std::fmt::Display;

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    JSONSchemaProps, JSONSchemaPropsOrArray, JSONSchemaPropsOrBool,
};
use orlop_crds::{
    AppPlatformSpec,
    app_platform::{ConcurrencyPolicy, JobComponent},
    broker_tier::{DeadLetter, Kafka, RabbitMq, Retry, Topic},
    cache_tier::Valkey,
    database_tier::{Backups, MongoDb, Pooler, Postgres, PostgresVersion, RestoreDrill, S3Store},
    edge::{Edge, Route},
    job::{JobCheck, Migrate},
    pod::{CpuScale, ServiceTemplate},
    release::{Check, HttpCheck},
    worker_pool::{HttpHandler, Scale, WorkerPoolSpec},
};
use serde_json::json;

/// Texts of all definitions.
#[derive(Default)]
struct Texts {
    properties: Vec<Property>,
    /// Path and message of each CEL rule.
    messages: Vec<(String, String)>,
}

struct Property {
    /// Such as `AppService.spec.env[].name`.
    path: String,
    description: String,
    is_required: bool,
    /// Neither an object nor a list.
    is_scalar: bool,
}

#[test]
fn every_property_has_a_description() {
    let properties = Texts::read().properties;
    let missing = properties
        .iter()
        .filter(|it| !it.description.ends_with('.'));
    assert_eq!(paths(missing), Vec::<String>::new());
}

/// If a variant of an enum has a doc comment, kube replaces the description of an optional field by
/// that of the enum. The test then reports a field with a correct comment.
#[test]
fn every_optional_value_of_a_spec_names_its_default() {
    let properties = Texts::read().properties;
    let optional = properties
        .iter()
        .filter(|it| it.path.contains(".spec.") && it.is_scalar && !it.is_required);
    let without_default = optional.filter(|it| !names_default(&it.description));
    assert_eq!(paths(without_default), Vec::<String>::new());
}

/// Whether the last sentence is `Default: ...`. A field without a default says when it must be set.
fn names_default(description: &str) -> bool {
    const MUST_BE_SET: [&str; 2] = ["Exactly one of ", "Required with "];
    match description.split_once("Default: ") {
        Some((_, default)) => !default.contains(". "),
        None => MUST_BE_SET.iter().any(|text| description.contains(text)),
    }
}

#[test]
fn descriptions_name_the_defaults_of_the_code() {
    let texts = Texts::read();
    let platform: AppPlatformSpec = serde_json::from_value(json!({"release": {}})).unwrap();
    let release = platform.release.unwrap();

    let edge = default_below(&texts, "AppPlatform.spec.edge");
    edge("replicas", &Edge::DEFAULT_REPLICAS);

    let route = default_below(&texts, "AppPlatform.spec.services[].routes[]");
    route("maxBodySize", &Route::DEFAULT_MAX_BODY_SIZE);
    route("timeout", &Route::DEFAULT_TIMEOUT);

    let job = default_below(&texts, "AppPlatform.spec.jobs[]");
    job("timeZone", &JobComponent::DEFAULT_TIME_ZONE);
    job("concurrencyPolicy", &ConcurrencyPolicy::Forbid.as_str());
    job("timeout", &JobComponent::DEFAULT_TIMEOUT);
    job("retries", &JobComponent::DEFAULT_RETRIES);
    job("history", &JobComponent::DEFAULT_HISTORY);

    let service = default_below(&texts, "AppService.spec");
    service("replicas", &ServiceTemplate::DEFAULT_REPLICAS);
    service("scale.min", &CpuScale::DEFAULT_MIN);
    service("scale.cpuPercent", &CpuScale::DEFAULT_CPU_PERCENT);
    service("release.readyAtLeast", &release.ready_at_least());
    service("release.deadline", &release.deadline());
    service("release.drain", &release.drain());
    service("release.keepOld", &release.keep_old());
    service("release.history", &release.history());
    service("release.migrate.timeout", &Migrate::DEFAULT_TIMEOUT);
    service("release.migrate.retries", &Migrate::DEFAULT_RETRIES);
    service("release.checks[].interval", &Check::DEFAULT_INTERVAL);
    service("release.checks[].count", &Check::DEFAULT_COUNT);
    service("release.checks[].failures", &Check::DEFAULT_FAILURES);
    service("release.checks[].http.status", &HttpCheck::DEFAULT_STATUS);
    service("release.checks[].job.timeout", &JobCheck::DEFAULT_TIMEOUT);

    let broker = default_below(&texts, "BrokerTier.spec.rabbitmq");
    broker("nodes", &RabbitMq::DEFAULT_NODES);
    broker("storage", &RabbitMq::DEFAULT_STORAGE);
    broker("queues[].retry.attempts", &Retry::DEFAULT_ATTEMPTS);
    broker("queues[].retry.backoff", &Retry::DEFAULT_BACKOFF);
    broker("queues[].retry.maxBackoff", &Retry::DEFAULT_MAX_BACKOFF);
    broker("queues[].deadLetter.keep", &DeadLetter::DEFAULT_KEEP);

    let kafka = default_below(&texts, "BrokerTier.spec.kafka");
    kafka("nodes", &Kafka::DEFAULT_NODES);
    kafka("storage", &Kafka::DEFAULT_STORAGE);
    kafka("topics[].partitions", &Topic::DEFAULT_PARTITIONS);
    kafka("topics[].retention", &Topic::DEFAULT_RETENTION);

    let cache = default_below(&texts, "CacheTier.spec.valkey");
    cache("shards", &Valkey::DEFAULT_SHARDS);
    cache("replicasPerShard", &Valkey::DEFAULT_REPLICAS_PER_SHARD);
    cache("memory", &Valkey::DEFAULT_MEMORY);

    let workers = default_below(&texts, "WorkerPool.spec");
    workers("concurrency", &WorkerPoolSpec::DEFAULT_CONCURRENCY);
    workers("replicas", &WorkerPoolSpec::DEFAULT_REPLICAS);
    workers("handler.http.timeout", &HttpHandler::DEFAULT_TIMEOUT);
    workers("scale.min", &Scale::DEFAULT_MIN);
    workers("scale.drainWithin", &Scale::DEFAULT_DRAIN_WITHIN);
    let service_time = Scale::DEFAULT_EXPECTED_SERVICE_TIME;
    workers("scale.expectedServiceTime", &service_time);
}

#[test]
fn descriptions_of_a_database_name_the_defaults_of_the_code() {
    let texts = Texts::read();
    let database = default_below(&texts, "DatabaseTier.spec.postgres");
    database("version", &PostgresVersion::default().as_str());
    database("storage", &Postgres::DEFAULT_STORAGE);
    database("standbys", &Postgres::DEFAULT_STANDBYS);
    database("pooler.connections", &Pooler::DEFAULT_CONNECTIONS);

    let mongodb = default_below(&texts, "DatabaseTier.spec.mongodb");
    mongodb("members", &MongoDb::DEFAULT_MEMBERS);
    mongodb("storage", &MongoDb::DEFAULT_STORAGE);

    let backup = default_below(&texts, "DatabaseTier.spec.backup");
    backup("schedule", &Backups::DEFAULT_SCHEDULE);
    backup("keep", &Backups::DEFAULT_KEEP);
    backup("store.s3.region", &S3Store::DEFAULT_REGION);
    let query = format!("`{}`", RestoreDrill::DEFAULT_QUERY);
    backup("restoreDrill.query", &query);
}

/// Returns a function that checks the default in the description of a field below `parent`.
fn default_below(texts: &Texts, parent: &str) -> impl Fn(&str, &dyn Display) {
    move |field, default| {
        let path = format!("{parent}.{field}");
        let property = texts.properties.iter().find(|it| it.path == path);
        let description = property.map(|it| it.description.as_str());
        let sentence = format!(" Default: {default}.");
        assert!(
            description.is_some_and(|text| text.ends_with(&sentence)),
            "{path} has the default {default}, but its description is {description:?}"
        );
    }
}

#[test]
fn every_rule_names_a_field_and_says_what_is_allowed() {
    let messages = Texts::read().messages;
    let names_field = |message: &str| message.starts_with("must ") || message.contains('`');
    let unclear: Vec<_> = messages
        .iter()
        .filter(|(_, message)| !names_field(message) || message.ends_with('.'))
        .collect();
    assert!(unclear.is_empty(), "{unclear:?}");
}

fn paths<'a>(properties: impl Iterator<Item = &'a Property>) -> Vec<String> {
    properties
        .map(|it| format!("{}: {:?}", it.path, it.description))
        .collect()
}

impl Texts {
    fn read() -> Self {
        let mut texts = Self::default();
        for definition in orlop_crds::definitions() {
            for version in &definition.spec.versions {
                let schema = version.schema.as_ref();
                if let Some(root) = schema.and_then(|schema| schema.open_api_v3_schema.as_ref()) {
                    texts.add(root, &definition.spec.names.kind);
                }
            }
        }
        texts
    }

    /// The recursion ends because no type contains itself.
    fn add(&mut self, schema: &JSONSchemaProps, path: &str) {
        for rule in schema.x_kubernetes_validations.iter().flatten() {
            let message = rule.message.clone().unwrap_or_default();
            self.messages.push((path.to_owned(), message));
        }
        let required = schema.required.as_deref().unwrap_or_default();
        for (name, property) in schema.properties.iter().flatten() {
            let path = format!("{path}.{name}");
            let description = property.description.as_deref().unwrap_or_default();
            // Long comments have several lines.
            let words: Vec<_> = description.split_whitespace().collect();
            self.properties.push(Property {
                path: path.clone(),
                description: words.join(" "),
                is_required: required.contains(name),
                is_scalar: !matches!(property.type_.as_deref(), Some("object" | "array")),
            });
            self.add(property, &path);
        }
        if let Some(JSONSchemaPropsOrArray::Schema(items)) = &schema.items {
            self.add(items, &format!("{path}[]"));
        }
        if let Some(JSONSchemaPropsOrBool::Schema(values)) = &schema.additional_properties {
            self.add(values, &format!("{path}{{}}"));
        }
    }
}
