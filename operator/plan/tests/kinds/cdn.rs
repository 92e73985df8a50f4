//! The objects of routes with `cdn`. `runtime-services/api/tests/cdn` runs their nginx and API.

use jiff::Timestamp;
use orlop_crds::{AppPlatform, AppService, CommonStatus as _, ConditionType};
use orlop_plan::{Kind, Object, Observed, Reconciler, Write};
use serde_json::{Value, json};

use crate::{
    pass::plan,
    render::{platform_objects, second_pass, settings, store},
};

fn platform(spec: &Value) -> AppPlatform {
    let mut platform: AppPlatform = serde_json::from_value(json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppPlatform",
        "metadata": {"name": "shop"},
        "spec": spec,
    }))
    .unwrap();
    store(&mut platform.metadata);
    platform
}

/// An API with one route for each value of `cdn`.
fn with_api(cdns: &[Value]) -> AppPlatform {
    let routes = cdns.iter().enumerate();
    let routes: Vec<_> = routes
        .map(|(at, cdn)| json!({"name": format!("r{at}"), "path": format!("/{at}"), "cdn": cdn}))
        .collect();
    platform(&json!({
        "databases": [{"name": "db", "postgres": {}}],
        "apis": [{"name": "api", "database": "db", "types": [{"name": "Product"}], "routes": routes}],
    }))
}

fn with_service(route: &Value) -> AppPlatform {
    platform(&json!({"services": [{"name": "web", "image": "web", "port": 80, "routes": [route]}]}))
}

fn purged(secret: &str) -> Value {
    json!({"ttl": "1h", "purge": {"format": "Fastly", "secretName": secret}})
}

fn object(platform: &AppPlatform, kind: Kind) -> Value {
    let objects = platform_objects(platform);
    let object = objects.iter().find(|it| it.kind() == kind).unwrap();
    object.to_value().unwrap()
}

/// Pod template of the API with this token in its Secret. `stored` has the revisions and copies of
/// earlier tokens, and gets the new ones.
fn api_pod(platform: &AppPlatform, token: &str, stored: &mut Vec<Object>) -> Value {
    let mut api: AppService = serde_json::from_value(object(platform, Kind::AppService)).unwrap();
    store(&mut api.metadata);
    let secret = json!({"metadata": {"name": "cdn"}, "data": {"url": "dXJs", "token": token}});
    let used = Reconciler::new(&api, &settings()).references();
    let observed = Observed {
        children: stored.clone(),
        existing: used.iter().cloned().collect(),
        ready: used.into_iter().collect(),
        secrets: vec![serde_json::from_value(secret).unwrap()],
        ..Observed::default()
    };
    let mut writes = second_pass(&api, &observed).writes.into_iter();
    let template = writes.find_map(|write| match write {
        Write::Create(Object::Deployment(deployment)) => Some(deployment.spec?.template),
        Write::Create(object) => {
            stored.push(object);
            None
        }
        _ => None,
    });
    json!(template.unwrap())
}

fn refusal(platform: &AppPlatform) -> String {
    let now = Timestamp::UNIX_EPOCH;
    let plan = plan(platform, &Observed::default(), &settings(), now);
    assert!(plan.writes.is_empty());
    let ready = plan.status.condition(ConditionType::Ready).unwrap();
    ready.message.clone()
}

#[test]
fn only_a_route_with_an_edge_ttl_gives_the_edge_a_cache_and_a_volume() {
    for (cdn, has_cache) in [
        (Value::Null, false),
        (json!({"ttl": "1m"}), false),
        (json!({"ttl": "1m", "edgeTtl": "1s"}), true),
    ] {
        let platform = with_api(std::slice::from_ref(&cdn));
        let config = object(&platform, Kind::ConfigMap).to_string();
        assert_eq!(config.contains("cdn"), !cdn.is_null());
        assert_eq!(config.contains("proxy_cache_path /tmp/cache "), has_cache);
        let pod = &object(&platform, Kind::Deployment)["spec"]["template"]["spec"];
        let volume = json!({"name": "cache", "emptyDir": {"sizeLimit": "3Gi"}});
        let mount = json!({"name": "cache", "mountPath": "/tmp/cache"});
        let mounts = pod["containers"][0]["volumeMounts"].as_array().unwrap();
        assert_eq!(
            pod["volumes"].as_array().unwrap().contains(&volume),
            has_cache
        );
        assert_eq!(mounts.contains(&mount), has_cache);
    }
}

#[test]
fn a_change_of_times_and_keys_releases_no_revision() {
    let spec = |cdn: Value| object(&with_api(&[cdn]), Kind::AppService)["spec"].clone();
    assert_eq!(spec(Value::Null).get("cdn"), None);
    assert_eq!(spec(json!({"ttl": "1m"}))["cdn"], json!({}));
    assert_eq!(
        spec(json!({"ttl": "1m"})),
        spec(json!({"ttl": "1h", "edgeTtl": "1s", "keys": ["a"]}))
    );
}

#[test]
fn the_endpoint_of_purges_is_a_copy_of_the_secret_that_belongs_to_the_revision() {
    let platform = with_api(&[json!({"ttl": "1m"}), purged("cdn")]);
    let mut stored = Vec::new();
    let [first, second] = ["YQ==", "Yg=="].map(|token| api_pod(&platform, token, &mut stored));
    assert_ne!(first["metadata"]["labels"], second["metadata"]["labels"]);
    let env = first["spec"]["containers"][0]["env"].as_array().unwrap();
    for (name, key) in [("CDN_PURGE_URL", "url"), ("CDN_PURGE_TOKEN", "token")] {
        let variable = env.iter().find(|it| it["name"] == name).unwrap();
        let reference = &variable["valueFrom"]["secretKeyRef"];
        assert_eq!(reference["key"], key);
        assert!(reference["name"].as_str().unwrap().starts_with("shop-api-"));
    }
    let config = r#""cdn":{"keyPrefix":"shop-api","purge":"Fastly"}"#;
    let mut annotations = first["metadata"]["annotations"]
        .as_object()
        .unwrap()
        .values();
    assert!(annotations.any(|it| it.as_str().unwrap().contains(config)));
}

#[test]
fn settings_that_cannot_work_are_refused_with_their_field() {
    let mut cached = purged("cdn");
    cached["edgeTtl"] = json!("1s");
    let route = |protocol, cdn| json!({"name": "a", "path": "/", "protocol": protocol, "cdn": cdn});
    for (platform, field) in [
        (with_api(&[cached]), "apis[api].routes[r0].cdn.edgeTtl"),
        (
            with_api(&[purged("cdn"), purged("other")]),
            "apis[api].routes[r1].cdn.purge",
        ),
        (
            with_service(&route("HTTP", purged("cdn"))),
            "services[web].routes[a].cdn.purge",
        ),
        (
            with_service(&route("GRPC", json!({"ttl": "1m"}))),
            "services[web].routes[a].cdn",
        ),
        (
            with_api(&[json!({"ttl": "1m", "keys": ["$host\";"]})]),
            "apis[api].routes[r0].cdn.keys",
        ),
    ] {
        let message = refusal(&platform);
        assert!(message.contains(field), "{message}");
    }
}

#[test]
fn the_largest_number_of_routes_with_a_cdn_fits_into_a_config_map() {
    let with_routes = |count: usize| {
        let service = |at: usize| {
            let cdn = json!({
                "ttl": "8760h", "staleWhileRevalidate": "8760h", "staleIfError": "8760h",
                "edgeTtl": "1h", "keys": vec!["k".repeat(64); 8],
            });
            let routes = (8 * at..count.min(8 * at + 8))
                .map(|at| json!({"name": format!("r{at:019}"), "path": format!("/{at:0127}"), "cdn": cdn}));
            let routes: Vec<_> = routes.collect();
            json!({"name": format!("s{at:019}"), "image": "web", "port": 80, "routes": routes})
        };
        platform(&json!({
            "services": (0..count.div_ceil(8)).map(service).collect::<Vec<_>>(),
            "release": {"preview": {"path": "/next"}},
            "edge": {"cors": {"origins": ["https://a.example"], "credentials": true}},
        }))
    };
    let files = &object(&with_routes(83), Kind::ConfigMap)["data"];
    let files = files.as_object().unwrap().values();
    let bytes: usize = files.map(|text| text.as_str().unwrap().len()).sum();
    assert!(bytes < 1 << 20, "{bytes}");
    assert!(refusal(&with_routes(84)).contains("counts six times"));
}

#[test]
fn only_routes_of_services_with_http_are_compressed_or_keep_assets() {
    for (field, value, directive) in [
        ("compress", json!(true), "gzip on;"),
        ("keepAssets", json!("1h"), "http_404;"),
    ] {
        let mut route = json!({"name": "a", "path": "/"});
        let config = |route: &Value| object(&with_service(route), Kind::ConfigMap).to_string();
        assert!(!config(&route).contains(directive));
        route[field] = value;
        assert!(config(&route).contains(directive));

        let mut api = with_api(&[]);
        api.spec.apis[0].routes = vec![serde_json::from_value(route.clone()).unwrap()];
        route["protocol"] = json!("GRPC");
        for refused in [api, with_service(&route)] {
            let message = refusal(&refused);
            assert!(message.contains(&format!("routes[a].{field}")), "{message}");
        }
    }
}
