//! Cases for rules between the fields of a tier, a WorkerPool or an API.

use serde_json::{Value, json};

use super::objects::Relation;

/// A case with one change of the seed.
pub(super) fn edit<'a>(
    what: &str,
    pointer: &str,
    value: Value,
    refused_at: Option<&'a str>,
) -> Relation<'a> {
    (
        what.to_owned(),
        vec![(pointer.to_owned(), value)],
        refused_at,
    )
}

pub(super) fn image_or_api() -> Vec<Relation<'static>> {
    let api = json!({"database": "db", "types": [{"name": "Product"}]});
    let spec = |what: &str, value: Value, refused_at| edit(what, "/spec", value, refused_at);
    vec![
        spec("only an image", json!({"image": "web", "port": 80}), None),
        spec("only an API", json!({"api": api}), None),
        spec(
            "an image and an API",
            json!({"image": "web", "port": 80, "api": api}),
            Some("spec"),
        ),
        spec("neither image nor API", json!({}), Some("spec")),
        spec("an image without a port", json!({"image": "web"}), None),
        spec(
            "an API with a port",
            json!({"api": api, "port": 80}),
            Some("spec"),
        ),
        spec(
            "an API with a command",
            json!({"api": api, "command": ["/bin/serve"]}),
            Some("spec"),
        ),
        spec(
            "an API that uses something",
            json!({"api": api, "uses": [{"name": "db", "database": {"name": "db"}}]}),
            Some("spec"),
        ),
        spec(
            "an API with a volume",
            json!({"api": api, "volumes": [{"name": "data", "path": "/data", "scratch": {}}]}),
            Some("spec"),
        ),
        spec(
            "an API with exposed ports",
            json!({"api": api, "expose": {"ports": [{"name": "main"}]}}),
            Some("spec"),
        ),
        spec(
            "an API that keeps assets",
            json!({"api": api, "keepAssets": "1h"}),
            Some("spec"),
        ),
        spec(
            "a label of Orlop for the pods",
            json!({"image": "web", "port": 80, "podLabels": {"orlop.dev/revision": "1"}}),
            Some("spec.podLabels"),
        ),
        spec(
            "an image with a CDN",
            json!({"image": "web", "port": 80, "cdn": {}}),
            Some("spec"),
        ),
        spec(
            "an image with classes",
            json!({
                "image": "web",
                "port": 80,
                "classes": [{"name": "order", "prefix": "order:", "ttl": "1m"}]
            }),
            Some("spec"),
        ),
    ]
}

/// For a service or an API whose seed has `replicas` and a CPU request.
pub(super) fn scale<'a>(
    pointer: &str,
    [field, scale]: [&'a str; 2],
    is_api: bool,
) -> Vec<Relation<'a>> {
    let load = json!({"min": 2, "max": 3});
    let limit = json!({"limits": {"cpu": 1}});
    let memory = json!({"requests": {"memory": "32Mi"}});
    [
        (
            "a scale",
            Value::Null,
            json!({"requests": {"cpu": "1m"}}),
            &load,
            None,
        ),
        (
            "a scale beside replicas",
            json!(3),
            limit.clone(),
            &load,
            Some(field),
        ),
        (
            "a scale with only a CPU limit",
            Value::Null,
            limit.clone(),
            &load,
            None,
        ),
        (
            "a scale without a CPU request",
            Value::Null,
            memory,
            &load,
            Some(field),
        ),
        (
            "a scale without resources",
            Value::Null,
            Value::Null,
            &load,
            (!is_api).then_some(field),
        ),
        (
            "a scale whose minimum exceeds its maximum",
            Value::Null,
            limit,
            &json!({"min": 4, "max": 3}),
            Some(scale),
        ),
    ]
    .into_iter()
    .map(|(what, replicas, resources, load, refused_at)| {
        let edits = [
            ("replicas", replicas),
            ("resources", resources),
            ("scale", load.clone()),
        ];
        let edits = edits.map(|(name, value)| (format!("{pointer}/{name}"), value));
        (format!("{field}: {what}"), edits.into(), refused_at)
    })
    .collect()
}

/// Jobs of a release. For a service with an image.
pub(super) fn jobs() -> Vec<Relation<'static>> {
    const CHECK: &str = "spec.release.checks[0]";
    let check = |what: &str, value: Value, refused_at| {
        edit(what, "/spec/release/checks/0", value, refused_at)
    };
    let job = json!({"args": ["smoke"]});
    let http = json!({"path": "/"});
    let api = |release: Value| json!({"api": {"database": "db", "types": [{"name": "Product"}]}, "release": release});
    vec![
        check(
            "a check by a job",
            json!({"name": "a", "job": job, "failures": 1}),
            None,
        ),
        check(
            "a check by a job and a request",
            json!({"name": "a", "job": job, "http": http}),
            Some(CHECK),
        ),
        check(
            "a check without a job, request or query",
            json!({"name": "a"}),
            Some(CHECK),
        ),
        check(
            "a job with an interval",
            json!({"name": "a", "job": job, "interval": "1s"}),
            Some(CHECK),
        ),
        check(
            "a job with a count",
            json!({"name": "a", "job": job, "count": 2}),
            Some(CHECK),
        ),
        check(
            "a job without an image or a command",
            json!({"name": "a", "job": {"timeout": "1m"}}),
            Some("spec.release.checks[0].job"),
        ),
        edit(
            "a migration without an image or a command",
            "/spec/release/migrate",
            json!({"retries": 0}),
            Some("spec.release.migrate"),
        ),
        edit(
            "an API with a migration",
            "/spec",
            api(json!({"migrate": {"image": "tools"}})),
            None,
        ),
        edit(
            "an API that migrates with its own image",
            "/spec",
            api(json!({"migrate": {"args": ["up"]}})),
            Some("spec.release"),
        ),
        edit(
            "an API that is checked with its own image",
            "/spec",
            api(json!({"checks": [{"name": "a", "job": job}]})),
            Some("spec.release"),
        ),
    ]
}

pub(super) fn retry() -> Vec<Relation<'static>> {
    const FIELD: &str = "spec.rabbitmq.queues[0].retry";
    let retry = |what: &str, value: Value, refused_at| {
        edit(what, "/spec/rabbitmq/queues/0/retry", value, refused_at)
    };
    vec![
        retry(
            "a first backoff equal to the longest one",
            json!({"backoff": "1m", "maxBackoff": "60s"}),
            None,
        ),
        retry(
            "a first backoff above the longest one",
            json!({"backoff": "61s", "maxBackoff": "1m"}),
            Some(FIELD),
        ),
        retry(
            "a first backoff above the default of the longest one",
            json!({"backoff": "6m"}),
            Some(FIELD),
        ),
        retry(
            "a longest backoff below the default of the first one",
            json!({"maxBackoff": "1s"}),
            Some(FIELD),
        ),
        retry("no backoffs", json!({}), None),
    ]
}

pub(super) fn workers() -> Vec<Relation<'static>> {
    let scale = |what: &str, value: Value, refused_at| edit(what, "/spec/scale", value, refused_at);
    vec![
        edit(
            "replicas beside a scale",
            "/spec/replicas",
            json!(1),
            Some("spec"),
        ),
        edit(
            "the concurrency equals the prefetch count",
            "/spec/concurrency",
            json!(256),
            None,
        ),
        (
            "the prefetch count is less than the concurrency".to_owned(),
            vec![
                ("/spec/concurrency".to_owned(), json!(8)),
                ("/spec/prefetch".to_owned(), json!(7)),
            ],
            Some("spec"),
        ),
        (
            "the prefetch count is less than the default concurrency".to_owned(),
            vec![
                ("/spec/concurrency".to_owned(), Value::Null),
                ("/spec/prefetch".to_owned(), json!(3)),
            ],
            Some("spec"),
        ),
        scale(
            "the minimum equals the maximum",
            json!({"min": 5, "max": 5}),
            None,
        ),
        scale(
            "the minimum exceeds the maximum",
            json!({"min": 6, "max": 5}),
            Some("spec.scale"),
        ),
        scale("only a maximum", json!({"max": 1}), None),
    ]
}
