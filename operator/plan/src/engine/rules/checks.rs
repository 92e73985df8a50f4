//! Checks a spec against the rules of an Environment.

use std::collections::BTreeMap;

use orlop_crds::{
    AppServiceSpec, BrokerTierSpec,
    broker_tier::{Kafka, RabbitMq},
    cache_tier::Valkey,
    environment::Rules,
    pod::{Claim, CpuScale},
    status::BrokenField,
};
use serde_json::Value;

use crate::{Object, ObjectName};

/// Maps with keys of users, in which `image` names no image.
const FREE_MAPS: [&str; 5] = [
    "annotations",
    "nodeSelector",
    "parameters",
    "podAnnotations",
    "podLabels",
];
const DOCKER_HUB: &str = "docker.io";

/// A rule that a spec breaks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokenRule {
    pub(super) field: BrokenField,
    /// It names the object and the field.
    pub(super) sentence: String,
}

impl BrokenRule {
    fn new(object: &ObjectName, field: String, value: String, sentence: String) -> Self {
        let object = object.to_string();
        let field = BrokenField {
            object,
            field,
            value,
        };
        Self { field, sentence }
    }
}

pub(crate) fn broken_rules(object: &Object, rules: &Rules) -> Vec<BrokenRule> {
    let name = object.name();
    let rule =
        |field: &str, value, sentence| BrokenRule::new(&name, field.to_owned(), value, sentence);
    let (section, field, least, count) = match object {
        Object::AppService(service) if !may_be_limited_to_one_pod(&service.spec) => {
            let template = &service.spec.template;
            match template.scale.as_ref().map(CpuScale::min) {
                None => (
                    "spec",
                    "replicas",
                    rules.min_replicas,
                    template.fixed_replicas(),
                ),
                min => ("spec", "scale.min", rules.min_replicas, min),
            }
        }
        Object::BrokerTier(broker) => {
            let section = broker
                .spec
                .kafka
                .as_ref()
                .map_or("spec.rabbitmq", |_| "spec.kafka");
            (
                section,
                "nodes",
                rules.min_broker_nodes,
                nodes(&broker.spec),
            )
        }
        Object::CacheTier(cache) => {
            let replicas = cache.spec.valkey.as_ref().map(Valkey::replicas_per_shard);
            (
                "spec.valkey",
                "replicasPerShard",
                rules.min_cache_replicas,
                replicas,
            )
        }
        Object::DatabaseTier(database) => match &database.spec.mongodb {
            Some(mongodb) => {
                let least = rules.min_standbys.map(|standbys| standbys + 1);
                ("spec.mongodb", "members", least, Some(mongodb.members()))
            }
            None => (
                "spec.postgres",
                "standbys",
                rules.min_standbys,
                database.spec.standbys(),
            ),
        },
        _ => ("", "", None, None),
    };
    let too_few = least.zip(count).filter(|(least, count)| count < least);
    let mut broken = Vec::from_iter(too_few.map(|(least, count)| {
        let sentence = format!("`{field}` of {name} must be at least {least}, but is {count}");
        rule(&format!("{section}.{field}"), count.to_string(), sentence)
    }));
    if let Object::DatabaseTier(database) = object
        && database.spec.external.is_none()
        && database.spec.backup.is_none()
    {
        broken.extend(missing_backup(&name, &name.to_string(), "spec", rules));
    }
    if !rules.registries.is_empty() {
        match object.to_value() {
            Ok(value) => broken.extend(foreign_images(
                &name,
                &name.to_string(),
                ("spec", &value["spec"]),
                rules,
            )),
            Err(error) => broken.push(rule(
                "spec",
                String::new(),
                format!("the images of {name} cannot be read: {error}"),
            )),
        }
    }
    broken
}

/// The rule that a database or a shared volume without `backup` breaks. `path` is its place in the object.
pub(crate) fn missing_backup(
    object: &ObjectName,
    subject: &str,
    path: &str,
    rules: &Rules,
) -> Option<BrokenRule> {
    let sentence = format!("{subject} must have `backup`");
    rules
        .backup
        .then(|| BrokenRule::new(object, format!("{path}.backup"), String::new(), sentence))
}

/// The images from other registries in one part of an object's spec. `subject` is the name of that part in
/// sentences. It searches all fields with the name `image`, so that a new sort of container cannot be forgotten.
pub(crate) fn foreign_images(
    object: &ObjectName,
    subject: &str,
    (path, part): (&str, &Value),
    rules: &Rules,
) -> Vec<BrokenRule> {
    let mut images = BTreeMap::new();
    collect_images(part, path, &mut images);
    let registries = &rules.registries;
    images.retain(|image, _| {
        !registries.is_empty() && !registries.iter().any(|registry| is_from(image, registry))
    });
    let allowed = registries.join(" or ");
    let rule = |(image, field): (&str, String)| {
        let sentence = format!("the image '{image}' of {subject} must be from {allowed}");
        BrokenRule::new(object, field, image.to_owned(), sentence)
    };
    images.into_iter().map(rule).collect()
}

/// Whether `singleInstance` or a volume may limit the service to one replica. The spec does not show the access
/// modes of an existing claim.
pub(crate) fn may_be_limited_to_one_pod(spec: &AppServiceSpec) -> bool {
    let mut volumes = spec.container.extensions.volumes.iter();
    spec.container.single_instance
        || volumes.any(|it| {
            it.existing_claim.is_some() || it.claim.as_ref().is_some_and(Claim::is_exclusive)
        })
}

/// `None` for an external broker.
fn nodes(spec: &BrokerTierSpec) -> Option<i32> {
    let of_rabbitmq = spec.rabbitmq.as_ref().map(RabbitMq::nodes);
    let nodes = of_rabbitmq.or(spec.kafka.as_ref().map(Kafka::nodes));
    nodes.filter(|_| spec.external.is_none())
}

/// Adds each image with the path of a field that has it. The recursion ends at the depth of the schema.
fn collect_images<'a>(value: &'a Value, path: &str, images: &mut BTreeMap<&'a str, String>) {
    match value {
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                collect_images(item, &format!("{path}[{index}]"), images);
            }
        }
        Value::Object(fields) => {
            if let Some(image) = fields.get("image").and_then(Value::as_str) {
                images
                    .entry(image)
                    .or_insert_with(|| format!("{path}.image"));
            }
            for (name, below) in fields
                .iter()
                .filter(|(name, _)| !FREE_MAPS.contains(&name.as_str()))
            {
                collect_images(below, &format!("{path}.{name}"), images);
            }
        }
        _ => (),
    }
}

/// Compares whole parts of the path, so that `registry.example/shop` does not allow
/// `registry.example/shop-tests`.
fn is_from(image: &str, registry: &str) -> bool {
    let name = repository(image);
    let rest = name.strip_prefix(registry.trim_end_matches('/'));
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// The name as a container runtime reads it, without tag and digest: `nginx:1` is
/// `docker.io/library/nginx`.
fn repository(image: &str) -> String {
    let name = image.split('@').next().unwrap_or_default();
    let tag = name.rfind(':').filter(|at| !name[*at..].contains('/'));
    let name = tag.map_or(name, |at| &name[..at]);
    let is_host =
        |it: &str| it == "localhost" || it.contains(['.', ':']) || it != it.to_lowercase();
    let (host, path) = name
        .split_once('/')
        .filter(|(first, _)| is_host(first))
        .unwrap_or((DOCKER_HUB, name));
    match (host, path.contains('/')) {
        (DOCKER_HUB, false) => format!("{host}/library/{path}"),
        _ => format!("{host}/{path}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_image_is_from_a_registry_only_by_whole_parts_of_its_full_name() {
        for (image, registry, expected) in [
            ("registry.example/shop/web:1", "registry.example", true),
            (
                "registry.example/shop/web@sha256:ab",
                "registry.example/shop/",
                true,
            ),
            (
                "registry.example/shop/web:1",
                "registry.example/shop/web",
                true,
            ),
            ("registry.example:5000/web", "registry.example:5000", true),
            ("nginx:1", "docker.io/library", true),
            ("docker.io/nginx", "docker.io/library/nginx", true),
            ("team/web", "docker.io/team", true),
            (
                "registry.example/shop-tests/web",
                "registry.example/shop",
                false,
            ),
            (
                "registry.example.other.example/web",
                "registry.example",
                false,
            ),
            ("registry.example:5000/web", "registry.example", false),
            // Without a slash, the name is that of an image on Docker Hub.
            ("registry.example:1", "registry.example", false),
            ("team/web", "team", false),
        ] {
            assert_eq!(is_from(image, registry), expected, "{image} {registry}");
        }
    }
}
