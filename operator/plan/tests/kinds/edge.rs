//! The edge of an application: the configuration of nginx, and the objects around it.

mod certificates;

use std::{collections::BTreeMap, env, fs, path::Path, process::Command};

use jiff::Timestamp;
use orlop_crds::AppPlatform;
use orlop_plan::{Images, Kind, Object, Observed, Settings};
use proptest::{collection::vec, prelude::*, test_runner::TestCaseError};
use serde_json::{Value, json};

use crate::{
    nginx_config::{Directive, parse},
    pass::{plan, store},
};

/// The service `web` with these routes.
fn platform(routes: &Value, edge: &Value) -> AppPlatform {
    let web = json!({"name": "web", "image": "web:1", "port": 80, "routes": routes});
    let platform = json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppPlatform",
        "metadata": {
            "name": "shop", "namespace": "test", "uid": "uid-1",
            "generation": 1, "resourceVersion": "1",
        },
        "spec": {"services": [web], "edge": edge},
    });
    serde_json::from_value(platform).unwrap()
}

fn settings() -> Settings {
    Settings {
        cluster_domain: "cluster.local".to_owned(),
        images: Images {
            edge: "edge:1".to_owned(),
            ..Images::default()
        },
    }
}

fn objects(platform: &AppPlatform) -> Vec<Object> {
    let (mut objects, nothing) = (Vec::new(), Observed::default());
    for write in plan(platform, &nothing, &settings(), Timestamp::UNIX_EPOCH).writes {
        store(&mut objects, write, 1);
    }
    objects
}

/// JSON of the edge's object of this kind.
fn object(objects: &[Object], kind: Kind) -> Value {
    let mut of_edge = objects.iter().filter(|it| it.name().name == "shop-edge");
    let object = of_edge.find(|it| it.kind() == kind);
    let object = object.unwrap_or_else(|| panic!("the edge has no {kind}"));
    object.to_value().unwrap()
}

/// `None` if the application is invalid.
fn nginx_conf(platform: &AppPlatform) -> Option<String> {
    files(platform)?.remove("nginx.conf")
}

fn files(platform: &AppPlatform) -> Option<BTreeMap<String, String>> {
    let objects = objects(platform);
    let mut configs = objects.into_iter().filter_map(|object| match object {
        Object::ConfigMap(config) => Some(*config),
        _ => None,
    });
    configs.next()?.data
}

fn config(routes: &Value, edge: &Value) -> Directive {
    parse(&nginx_conf(&platform(routes, edge)).unwrap())
}

/// The server for HTTP requests to this host, or to all others.
fn server<'a>(config: &'a Directive, host: &str) -> &'a Directive {
    let mut servers = config.block("http", "").block.iter();
    let is_wanted = |it: &&Directive| {
        let listens = it.all("listen").iter().any(|port| port.starts_with("8080"));
        let names = it.all("server_name").concat();
        it.name() == "server" && listens && names == host
    };
    servers.find(is_wanted).unwrap()
}

#[test]
fn a_route_has_its_limits_and_its_protocol() {
    let config = config(
        &json!([
            {"name": "root", "path": "/"},
            {"name": "files", "path": "/files", "maxBodySize": "1Gi", "timeout": "5m", "buffering": "Responses"},
            {"name": "rpc", "path": "/rpc", "protocol": "GRPC"},
        ]),
        &json!({}),
    );
    let server = server(&config, "");
    let root = server.block("location", "/");
    assert_eq!(root.all("proxy_pass"), ["http://web$orlop_once"]);
    for matched in ["= /files", "^~ /files/"] {
        let files = server.block("location", matched);
        assert_eq!(files.all("client_max_body_size"), ["1073741824"]);
        assert_eq!(files.all("proxy_read_timeout"), ["300000ms"]);
        assert_eq!(files.all("proxy_buffering"), ["on"]);
    }
    let rpc = server.block("location", "^~ /rpc/");
    assert_eq!(rpc.all("grpc_pass"), ["grpc://web_grpc"]);
    assert_eq!(rpc.all("client_body_timeout"), ["3600000ms"]);
    assert_eq!(rpc.all("client_max_body_size"), ["0"]);
}

#[test]
fn only_idempotent_requests_reuse_connections_and_reach_two_pods_at_most() {
    let config = config(&json!([{"name": "root", "path": "/"}]), &json!({}));
    let http = config.block("http", "");
    let (reused, once) = (
        http.block("upstream", "web"),
        http.block("upstream", "web_once"),
    );
    assert_eq!(reused.all("keepalive"), ["64"]);
    assert_eq!(reused.all("server").len(), 2);
    assert_eq!(once.all("keepalive"), ["0"]);
    assert_eq!(once.all("server").len(), 3);
    let methods = http.block("map", "$request_method $orlop_once");
    for (method, suffix) in [("default", "_once"), ("GET", ""), ("PUT", "")] {
        assert_eq!(methods.all(method), [suffix], "{method}");
    }
}

#[test]
fn a_host_has_its_own_server() {
    let config = config(
        &json!([
            {"name": "root", "path": "/"},
            {"name": "shop", "path": "/", "host": "shop.example.com", "maxBodySize": "1Mi"},
        ]),
        &json!({}),
    );
    let limits = |host| {
        server(&config, host)
            .block("location", "/")
            .all("client_max_body_size")
    };
    assert_eq!(limits("shop.example.com"), ["1048576"]);
    assert_eq!(limits(""), Vec::<String>::new());
}

#[test]
fn forwarded_headers_are_those_of_trusted_proxies_only() {
    let trusted = json!({"trustedProxies": ["10.0.0.0/8"]});
    let config = config(&json!([{"name": "root", "path": "/"}]), &trusted);
    let http = config.block("http", "");
    assert_eq!(http.all("set_real_ip_from"), ["10.0.0.0/8"]);
    let trust = http.block("geo", "$realip_remote_addr $orlop_is_trusted");
    assert_eq!(
        (trust.all("default"), trust.all("10.0.0.0/8")),
        (vec!["0".into()], vec!["1".into()])
    );
    let proto = http.block("map", "$orlop_is_trusted $orlop_x_forwarded_proto");
    assert_eq!(proto.all("default"), ["$scheme"]);
    assert_eq!(proto.all("1"), ["$orlop_x_forwarded_proto_received"]);
    // A program that reads `X_Real_IP` as `X-Real-IP` would believe the client.
    let headers = http.all("proxy_set_header");
    assert!(headers.contains(&"X_Real_IP ".to_owned()), "{headers:?}");
}

#[test]
fn a_direct_request_gets_the_headers_of_a_client_that_is_not_trusted() {
    let platform = platform(&json!([{"name": "root", "path": "/"}]), &json!({}));
    let files = files(&platform).unwrap();
    let config = parse(&files["nginx.conf"]);
    assert_eq!(server(&config, "").all("include"), ["direct-requests.conf"]);
    let direct = parse(&files["direct-requests.conf"]);
    let set = direct.block("if", "($orlop_is_direct)").all("set");
    let maps = config.block("http", "").block.iter();
    let maps: Vec<_> = maps.filter(|it| it.name() == "map").collect();
    let is_direct = maps.iter().find(|it| it.words[2] == "$orlop_is_direct");
    let absent = &is_direct.unwrap().words[1];
    let by_trust = maps.iter().filter(|it| it.words[1] == "$orlop_is_trusted");
    assert_eq!(by_trust.clone().count(), 9);
    for map in by_trust {
        let (variable, default) = (&map.words[2], map.all("default").concat());
        assert!(set.contains(&format!("{variable} {default}")), "{set:?}");
        let received = variable.replace("$orlop_", "$http_");
        assert!(absent.contains(&received), "{received} is not in {absent}");
    }
}

#[test]
fn proxies_with_private_addresses_are_trusted_by_default() {
    let config = config(&json!([{"name": "root", "path": "/"}]), &json!({}));
    let trusted = config.block("http", "").all("set_real_ip_from");
    assert!(trusted.contains(&"10.0.0.0/8".to_owned()), "{trusted:?}");
    assert!(!trusted.contains(&"0.0.0.0/0".to_owned()), "{trusted:?}");
}

#[test]
fn pages_of_allowed_origins_can_use_a_route() {
    let cors = json!({"origins": ["http://localhost:5173", "https://*.example.com"]});
    let config = config(
        &json!([
            {"name": "api", "path": "/api"},
            {"name": "open", "path": "/open", "cors": {"origins": ["*"]}},
        ]),
        &json!({"cors": cors}),
    );
    let http = config.block("http", "");
    let origins = http.block("map", "$http_origin $orlop_origin_0");
    assert_eq!(origins.all("http://localhost:5173"), ["$http_origin"]);
    let pattern = "~^https://[a-z0-9.-]+[.]example[.]com$";
    assert_eq!(origins.all(pattern), ["$http_origin"]);
    let open = http.block("map", "$http_origin $orlop_origin_1");
    assert_eq!(open.all("default"), ["*"]);
    for (matched, origin) in [
        ("= /api", "$orlop_origin_0"),
        ("= /open", "$orlop_origin_1"),
    ] {
        let headers = server(&config, "")
            .block("location", matched)
            .all("add_header");
        let allowed = format!("Access-Control-Allow-Origin {origin} always");
        assert!(headers.contains(&allowed), "{headers:?}");
    }
}

#[test]
fn options_of_the_edge_appear_in_its_objects() {
    let objects = objects(&platform(
        &json!([{"name": "root", "path": "/", "host": "shop.example.com"}]),
        &json!({
            "nodeSelector": {"disk": "ssd"},
            "annotations": {"note": "text", "orlop.dev/config": "changed"},
            "labels": {"team": "a", "app.kubernetes.io/managed-by": "changed"},
            "ingress": {"className": "public"},
        }),
    ));
    let pods = &object(&objects, Kind::Deployment)["spec"]["template"];
    assert_eq!(pods["spec"]["nodeSelector"], json!({"disk": "ssd"}));
    assert_ne!(
        pods["metadata"]["annotations"]["orlop.dev/config"],
        "changed"
    );
    for metadata in [
        &pods["metadata"],
        &object(&objects, Kind::Service)["metadata"],
    ] {
        assert_eq!(metadata["annotations"]["note"], "text");
        assert_eq!(metadata["labels"]["team"], "a");
        assert_eq!(metadata["labels"]["app.kubernetes.io/managed-by"], "orlop");
    }
    let ingress = &object(&objects, Kind::Ingress)["spec"];
    assert_eq!(ingress["ingressClassName"], "public");
    let rule = &ingress["rules"][0];
    assert_eq!(rule["host"], "shop.example.com");
    let service = &rule["http"]["paths"][0]["backend"]["service"];
    assert_eq!(
        service,
        &json!({"name": "shop-edge", "port": {"number": 80}})
    );
}

/// A route, an origin, a certificate's host and a preview with these texts.
fn with_texts(texts: &[String; 5]) -> AppPlatform {
    let [path, host, origin, certified, preview] = texts;
    let cors = json!({"origins": [format!("https://{origin}")]});
    let mut platform = platform(
        &json!([{"name": "root", "path": format!("/a{path}"), "host": format!("a{host}"), "cors": cors}]),
        &json!({"tls": [{"secretName": "certificate", "hosts": [format!("b{certified}")]}]}),
    );
    let header = json!({"name": "X-Preview", "value": format!("a{preview}")});
    let release = json!({"preview": {"header": header}});
    platform.spec.release = serde_json::from_value(release).unwrap();
    platform
}

proptest! {
    /// The API server accepts none of the special characters. An object may have been stored under
    /// another definition.
    #[test]
    fn texts_of_users_never_become_directives(
        texts in vec("[-a-z0-9.;{}\"'\\\\$# \n*~/]{0,6}", 5),
    ) {
        let texts: [String; 5] = texts.try_into().map_err(|_| TestCaseError::reject("length"))?;
        let plain = nginx_conf(&with_texts(&Default::default())).unwrap();
        if let Some(config) = nginx_conf(&with_texts(&texts)) {
            prop_assert_eq!(parse(&config).names(), parse(&plain).names());
        }
    }
}

/// Runs the nginx of the edge's image, which `cargo xtask test` unpacks to `ORLOP_TEST_EDGE`.
#[test]
#[ignore = "needs the image of the edge: ORLOP_TEST_EDGE"]
fn nginx_accepts_the_configuration() {
    let root = env::var("ORLOP_TEST_EDGE").unwrap();
    let root = Path::new(&root);
    let certified = rcgen::generate_simple_self_signed(["shop.example.com".to_owned()]).unwrap();
    let folder = root.join("etc/orlop/tls/certificate");
    fs::create_dir_all(&folder).unwrap();
    fs::write(folder.join("tls.crt"), certified.cert.pem()).unwrap();
    fs::write(
        folder.join("tls.key"),
        certified.signing_key.serialize_pem(),
    )
    .unwrap();
    fs::write(root.join("tmp/resolver.conf"), "resolver 127.0.0.1;\n").unwrap();

    // nginx refuses an origin or a location that occurs twice, and some forms of addresses.
    let origins = [
        "http://localhost:5173",
        "https://*.example.com",
        "http://localhost:5173",
    ];
    let cors = json!({"origins": origins, "credentials": true});
    let proxies = [
        "10.0.0.1/8",
        "2001:db8::/32",
        "1:2:3:4:5:6:7::",
        "255.255.255.255/32",
    ];
    let routes = json!([
        {"name": "root", "path": "/"},
        {"name": "files", "path": "/files", "maxBodySize": "1Gi", "timeout": "5m", "buffering": "Responses"},
        {"name": "rpc", "path": "/rpc", "protocol": "GRPC"},
        {"name": "host", "path": "/", "host": "shop.example.com", "cors": cors},
        {"name": "below", "path": "/", "host": "*.example.com"},
        {"name": "like-preview", "path": "/next/files", "host": "blog.example.org"},
        {"name": "assets", "path": "/assets", "keepAssets": "1h", "compress": true},
        {"name": "cached", "path": "/cached", "cdn": {"ttl": "1m", "edgeTtl": "1s", "keys": ["a"]}},
    ]);
    let mut edge = json!({
        "trustedProxies": proxies,
        "tls": [{"secretName": "certificate", "hosts": ["shop.example.com"]}],
        "cors": {"origins": ["*"]},
    });
    for (preview, traced) in [
        (json!({}), None),
        (json!({}), Some(0)),
        (
            json!({"header": {"name": "X-Preview", "value": "default"}}),
            Some(1),
        ),
        (json!({"path": "/next"}), Some(100)),
    ] {
        edge["tracePercent"] = json!(traced);
        let mut platform = platform(&routes, &edge);
        let release = json!({"preview": preview});
        platform.spec.release = serde_json::from_value(release).unwrap();
        for (name, text) in files(&platform).unwrap() {
            fs::write(root.join("tmp").join(name), text).unwrap();
        }
        assert_eq!(nginx_test("/tmp/nginx.conf"), Ok(()), "{preview}");
    }
}

/// The error is the output of an nginx that refuses the configuration or warns.
#[allow(clippy::unwrap_in_result)]
fn nginx_test(config: &str) -> Result<(), String> {
    let tested = Command::new("chroot")
        .arg("--userspec=65532:65532")
        .arg(env::var("ORLOP_TEST_EDGE").unwrap())
        .args(["/usr/sbin/nginx", "-t", "-e", "stderr", "-c", config])
        .output()
        .unwrap();
    let output = String::from_utf8_lossy(&tested.stderr);
    let is_accepted = tested.status.success() && !output.contains("[warn]");
    is_accepted.then_some(()).ok_or_else(|| output.into_owned())
}
