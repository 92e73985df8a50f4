//! Cases for references between the components of an application, and for their names.

use serde_json::{Value, json};

use super::objects::Relation;

pub(super) fn references() -> Vec<Relation<'static>> {
    let uses = |name: &str| vec![("/spec/services/0/uses/0/name".to_owned(), json!(name))];
    vec![
        ("another service is used".to_owned(), uses("third"), None),
        ("a database is used".to_owned(), uses("db"), None),
        ("a cache is used".to_owned(), uses("cache"), None),
        ("a broker is used".to_owned(), uses("mq"), None),
        (
            "no such service is used".to_owned(),
            uses("missing"),
            Some("spec.services"),
        ),
        (
            "a service uses itself".to_owned(),
            uses("web"),
            Some("spec.services"),
        ),
        (
            "a service uses the edge".to_owned(),
            uses("edge"),
            Some("spec.services"),
        ),
        (
            "services use each other".to_owned(),
            vec![("/spec/services/1/uses".to_owned(), json!([{"name": "web"}]))],
            None,
        ),
        (
            "a service has the name of the edge".to_owned(),
            vec![("/spec/services/2/name".to_owned(), json!("edge"))],
            Some("spec.services[2].name"),
        ),
    ]
}

/// For the seed whose application previews new revisions.
pub(super) fn object_names() -> Vec<Relation<'static>> {
    let name = |pointer: &str, name: &str| (format!("/spec/{pointer}/name"), json!(name));
    let no_previews = || ("/spec/release".to_owned(), Value::Null);
    vec![
        (
            "a service has the name of the preview of another one".to_owned(),
            vec![name("services/3", "third-preview")],
            Some("spec"),
        ),
        (
            "a broker has the name of the preview of a service".to_owned(),
            vec![name("brokers/2", "third-preview")],
            Some("spec"),
        ),
        (
            "a service has the name that the preview of a service without previews would have"
                .to_owned(),
            vec![name("services/3", "third-preview"), no_previews()],
            None,
        ),
        (
            "a service has the name of the preview of a service with checks".to_owned(),
            vec![name("services/3", "web-preview"), no_previews()],
            Some("spec"),
        ),
        (
            "a service has the name of the nodes of a broker".to_owned(),
            vec![name("services/3", "mq-nodes")],
            Some("spec"),
        ),
        (
            "a service has the name that nodes of an external database would have".to_owned(),
            vec![name("services/3", "elsewhere-nodes")],
            None,
        ),
        (
            "a broker has the name of a node of a cache".to_owned(),
            vec![name("brokers/2", "cache-0-1")],
            Some("spec"),
        ),
        (
            "a cache has the name of a node of another one".to_owned(),
            vec![name("caches/2", "cache-0-1")],
            None,
        ),
    ]
}

/// For the seed with a scheduled job whose pods have all fields.
pub(super) fn jobs() -> Vec<Relation<'static>> {
    let set = |field: &str, value: Value| (format!("/spec/jobs/0/{field}"), value);
    let allow = || set("concurrencyPolicy", json!("Allow"));
    let modes = |modes: Value| set("volumes/3/claim/accessModes", modes);
    let probes = json!({"startup": {"tcpSocket": {"port": 80}}});
    vec![
        (
            "concurrent runs share a volume".to_owned(),
            vec![allow()],
            None,
        ),
        (
            "concurrent runs have a volume for one writer".to_owned(),
            vec![allow(), modes(json!(["ReadWriteOnce"]))],
            Some("spec.jobs[0]"),
        ),
        (
            "concurrent runs have a volume with the default mode".to_owned(),
            vec![allow(), modes(Value::Null)],
            Some("spec.jobs[0]"),
        ),
        (
            "runs that replace each other have a volume for one writer".to_owned(),
            vec![modes(Value::Null)],
            None,
        ),
        (
            "an init container has a probe".to_owned(),
            vec![set("initContainers/0/probes", probes)],
            Some("spec.jobs[0].initContainers[0].probes"),
        ),
    ]
}

pub(super) fn routes() -> Vec<Relation<'static>> {
    let routes = |service, paths: &[&str]| {
        let routes: Vec<_> = paths
            .iter()
            .enumerate()
            .map(|(index, path)| json!({"name": format!("r{index}"), "path": path}))
            .collect();
        (format!("/spec/services/{service}/routes"), json!(routes))
    };
    let of_host = |service, host: &str| {
        let route = json!([{"name": "a", "path": "/a", "host": host}]);
        (format!("/spec/services/{service}/routes"), route)
    };
    vec![
        (
            "routes of one name in two services".to_owned(),
            vec![routes(0, &["/a"]), routes(1, &["/b"])],
            None,
        ),
        (
            "a path in two services".to_owned(),
            vec![routes(0, &["/a"]), routes(1, &["/a"])],
            Some("spec.services"),
        ),
        (
            "a path in the last of two routes".to_owned(),
            vec![routes(0, &["/a", "/b"]), routes(1, &["/c", "/b"])],
            Some("spec.services"),
        ),
        (
            "a path twice in a service".to_owned(),
            vec![routes(0, &["/a", "/a"])],
            Some("spec.services[0].routes"),
        ),
        (
            "a path of two hosts".to_owned(),
            vec![of_host(0, "a.example"), of_host(1, "b.example")],
            None,
        ),
        (
            "a path with and without a host".to_owned(),
            vec![of_host(0, "a.example"), routes(1, &["/a"])],
            None,
        ),
        (
            "a path twice for one host".to_owned(),
            vec![of_host(0, "a.example"), of_host(1, "a.example")],
            Some("spec.services"),
        ),
        (
            "a route without a port".to_owned(),
            vec![("/spec/services/0/port".to_owned(), Value::Null)],
            Some("spec.services[0]"),
        ),
        (
            "a TCP service with a route".to_owned(),
            vec![("/spec/services/0/protocol".to_owned(), json!("TCP"))],
            Some("spec.services[0]"),
        ),
        (
            "a path twice in a service and in another".to_owned(),
            vec![routes(0, &["/a", "/a"]), routes(1, &["/a"])],
            Some("spec.services[0].routes"),
        ),
    ]
}

/// With every origin and credentials, any web page could send requests as its visitors.
pub(super) fn cors() -> Vec<Relation<'static>> {
    let cors = |credentials| {
        let cors = json!({"origins": ["*"], "credentials": credentials});
        vec![("/spec/edge/cors".to_owned(), cors)]
    };
    vec![
        ("all origins".to_owned(), cors(false), None),
        (
            "all origins with credentials".to_owned(),
            cors(true),
            Some("spec.edge.cors"),
        ),
    ]
}

pub(super) fn cdn() -> Vec<Relation<'static>> {
    let route = |protocol: &str, cdn: Value| {
        let route = json!([{"name": "a", "path": "/a", "protocol": protocol, "cdn": cdn}]);
        vec![("/spec/services/0/routes".to_owned(), route)]
    };
    let purge = json!({"format": "Fastly", "secretName": "cdn"});
    vec![
        (
            "a CDN for gRPC".to_owned(),
            route("GRPC", json!({"ttl": "1m"})),
            Some("spec.services[0].routes[0]"),
        ),
        (
            "a purge of the edge's cache".to_owned(),
            route(
                "HTTP",
                json!({"ttl": "1m", "edgeTtl": "1s", "purge": purge}),
            ),
            Some("spec.services[0].routes[0].cdn"),
        ),
    ]
}

/// For the seed in which a worker has a broker, a queue and a handler, and an API has a database and a
/// cache.
pub(super) fn components() -> Vec<Relation<'static>> {
    const SOURCE: &str = "workers/0/source/rabbitmq";
    const HANDLER: &str = "workers/0/handler/http/service";
    let route = json!([{"name": "other", "path": "/orders"}]);
    let services = Some("spec.services");
    let (apis, workers) = (Some("spec.apis"), Some("spec.workers"));
    let broker = &format!("{SOURCE}/broker");
    let queue = &format!("{SOURCE}/queue");
    [
        (
            "an API is used",
            "services/1/uses/0/name",
            json!("orders"),
            None,
        ),
        (
            "a worker is used",
            "services/1/uses/0/name",
            json!("sender"),
            services,
        ),
        (
            "no such database",
            "apis/0/database",
            json!("missing"),
            apis,
        ),
        (
            "a cache in place of a database",
            "apis/0/database",
            json!("cache"),
            apis,
        ),
        ("no such cache", "apis/0/cache", json!("missing"), apis),
        ("no such broker", broker, json!("missing"), workers),
        ("no such queue", queue, json!("missing"), workers),
        ("a queue of another broker", queue, json!("emails"), workers),
        ("no such handler", HANDLER, json!("missing"), workers),
        ("an API as handler", HANDLER, json!("orders"), workers),
        ("no databases", "databases", Value::Null, apis),
        ("no brokers", "brokers", Value::Null, workers),
        (
            "a path of an API in a service",
            "services/0/routes",
            route.clone(),
            services,
        ),
        ("a path in two APIs", "apis/1/routes", route, apis),
        (
            "a job uses no such component",
            "jobs/0/uses/0/name",
            json!("nobody"),
            Some("spec.jobs"),
        ),
        (
            "a time zone without a schedule",
            "jobs/0/timeZone",
            json!("UTC"),
            Some("spec.jobs[0]"),
        ),
        (
            "a name in two lists",
            "workers/1/name",
            json!("helper"),
            Some("spec"),
        ),
        (
            "a worker has the name of the edge",
            "workers/0/name",
            json!("edge"),
            Some("spec.workers[0].name"),
        ),
    ]
    .into_iter()
    .map(|(what, field, value, refused_at)| {
        let edits = vec![(format!("/spec/{field}"), value)];
        (what.to_owned(), edits, refused_at)
    })
    .collect()
}

/// The application with the largest allowed numbers of services, routes and uses. The cost of the
/// rules is highest for it.
pub(super) fn largest() -> Vec<Relation<'static>> {
    const SERVICES: usize = 24;
    const ROUTES: usize = 8;
    let long = |index: usize| format!("{}{index:02}", "s".repeat(18));
    let services: Vec<_> = (0..SERVICES)
        .map(|service| {
            let uses: Vec<_> = (0..SERVICES)
                .filter(|other| *other != service)
                .map(|other| json!({"name": long(other)}))
                .collect();
            let routes: Vec<_> = (0..ROUTES)
                .map(|route| {
                    let path = format!("/{}{service:02}{route}", "p".repeat(124));
                    json!({"name": format!("r{route}"), "path": path})
                })
                .collect();
            json!({"name": long(service), "image": "web", "port": 1, "uses": uses, "routes": routes})
        })
        .collect();
    let mut clashing = services.clone();
    clashing[SERVICES - 1]["routes"][ROUTES - 1]["path"] = services[0]["routes"][0]["path"].clone();
    let set = |services: Vec<Value>| vec![("/spec/services".to_owned(), json!(services))];
    vec![
        ("the largest application".to_owned(), set(services), None),
        (
            "the largest application, one path twice".to_owned(),
            set(clashing),
            Some("spec.services"),
        ),
    ]
}
