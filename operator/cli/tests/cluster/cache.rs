//! `orlop cache`.

use std::{
    io::{BufRead as _, BufReader},
    process::{Output, Stdio},
};

use base64::{Engine as _, prelude::BASE64_STANDARD};
use orlop_plan::cache::{FAILOVER_ANNOTATION, proxy_selector};
use serde_json::{Value, json};

use crate::{
    api_server::{ApiServer, Cluster},
    ended, text,
};

/// Zone `a` can only lose a primary after zone `b` has lost one.
const UNEVEN: [&str; 7] = ["ab", "ab", "bc", "ab", "bc", "ca", "dd"];

/// The cache `kv` of the application `shop`. Each shard is the zones of its nodes, first that of its
/// primary.
fn cache(shards: &[&str]) -> Value {
    let mut nodes = Vec::new();
    for (shard, zones) in shards.iter().enumerate() {
        for (index, zone) in zones.chars().enumerate() {
            let mut node = json!({
                "name": format!("shop-kv-{shard}-{index}"), "shard": shard, "zone": zone,
                "role": "Replica", "ready": true,
            });
            if index == 0 {
                node["role"] = "Primary".into();
                node["slots"] = (16_384 / shards.len()).into();
                node["epoch"] = (shard + 1).into();
            }
            nodes.push(node);
        }
    }
    json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "CacheTier",
        "metadata": {
            "name": "shop-kv", "namespace": "test", "generation": 1,
            "labels": {
                "app.kubernetes.io/name": "kv",
                "orlop.dev/owner-kind": "AppPlatform",
                "orlop.dev/owner-name": "shop",
            },
        },
        "spec": {"valkey": {"shards": shards.len()}},
        "status": {
            "conditions": [condition("True", "Available")],
            "nodes": nodes,
            "effective": {
                "image": "valkey:9", "shards": shards.len(), "replicasPerShard": 1,
                "proxyReplicas": 2, "memory": "256Mi", "storage": "1Gi",
                "evictionPolicy": "NoEviction", "zoneMajority": "Refuse", "deletion": "Keep",
            },
        },
    })
}

fn condition(status: &str, reason: &str) -> Value {
    json!({
        "type": "Ready", "status": status, "reason": reason, "message": "the cause",
        "observedGeneration": 1, "lastTransitionTime": "2026-01-01T00:00:00Z",
    })
}

/// An operator that executes a request with the right epoch. The cache is then not ready for one
/// read, in which a further request would be a mistake.
fn with_operator(cache: Value) -> ApiServer {
    let mut cluster = Cluster::new([cache]);
    cluster.reconcile = Some(Box::new(|cache| {
        let request = cache["metadata"]["annotations"][FAILOVER_ANNOTATION].clone();
        let was_ready = cache["status"]["conditions"][0]["status"] == "True";
        cache["status"]["conditions"][0] = condition("True", "Available");
        let (pod, epoch) = request.as_str().unwrap().split_once('@').unwrap();
        let nodes = cache["status"]["nodes"].as_array_mut().unwrap();
        let is_named = |node: &Value| node["name"] == pod.strip_suffix("-0").unwrap();
        let new = nodes.iter().position(is_named).unwrap();
        let is_primary = |it: &Value| it["shard"] == nodes[new]["shard"] && it["role"] == "Primary";
        let old = nodes.iter().position(is_primary).unwrap();
        let epoch: i64 = epoch.parse().unwrap();
        if nodes[old]["epoch"] == epoch {
            assert!(was_ready);
            (nodes[old]["role"], nodes[old]["epoch"]) = ("Replica".into(), Value::Null);
            (nodes[new]["role"], nodes[new]["epoch"]) = ("Primary".into(), (epoch + 100).into());
            cache["status"]["conditions"][0] = condition("False", "Progressing");
        }
    }));
    ApiServer::start(cluster)
}

fn run(server: &ApiServer, line: &str) -> Output {
    let mut orlop = server.orlop();
    orlop.arg("cache").args(line.split(' ')).output().unwrap()
}

fn items(server: &ApiServer, line: &str) -> Value {
    let output = run(server, &format!("{line} -o json"));
    ended(&output, 0);
    serde_json::from_slice::<Value>(&output.stdout).unwrap()["items"].take()
}

fn annotation(server: &ApiServer) -> Value {
    server.object("cachetiers", "shop-kv")["metadata"]["annotations"][FAILOVER_ANNOTATION].take()
}

#[test]
fn the_status_shows_sizes_zones_and_the_cause() {
    let mut growing = cache(&["ab", "bc", "ba"]);
    growing["spec"]["valkey"]["shards"] = 6.into();
    growing["status"]["conditions"][0] = condition("False", "Progressing");
    growing["status"]["nodes"][1]["ready"] = false.into();
    let server = ApiServer::start(Cluster::new([growing]));
    assert_eq!(
        ended(&run(&server, "status"), 0),
        "NAME     READY  NODES  SHARDS  REPLICAS  MEMORY  PROXIES  PRIMARIES\n\
         shop-kv  False  5/6    3->6    1         256Mi   2        a=1,b=2\n\
         shop-kv: Progressing: the cause\n"
    );
    let listed = &items(&server, "status")[0];
    assert_eq!(listed["shards"], json!({"present": 3, "declared": 6}));
    assert_eq!(listed["primariesByZone"], json!({"a": 1, "b": 2}));
}

#[test]
fn a_cache_is_found_by_its_name_its_application_and_its_component() {
    let mut alone = cache(&["ab"]);
    alone["metadata"] = json!({"name": "alone", "namespace": "test"});
    alone["status"].take();
    let server = ApiServer::start(Cluster::new([cache(&["ab"]), alone]));
    for name in ["shop-kv", "shop", "kv", "shop/kv"] {
        let nodes = items(&server, &format!("topology {name}"));
        assert_eq!(nodes[1]["name"], "shop-kv-0-1", "{name}");
    }
    assert_eq!(items(&server, "topology alone"), json!([]));
    assert_eq!(items(&server, "status").as_array().unwrap().len(), 2);
    assert!(ended(&run(&server, "topology"), 2).contains("alone, shop-kv"));
    assert!(ended(&run(&server, "status blog/kv"), 1).contains("no CacheTier 'blog/kv'"));
}

#[test]
fn a_watched_topology_is_shown_again_after_a_change() {
    let mut cluster = Cluster::new([cache(&["ab"])]);
    let change = |cache: &mut Value| cache["status"]["nodes"][1]["ready"] = false.into();
    cluster.after_reads = Some((1, Box::new(change)));
    let server = ApiServer::start(cluster);
    let mut orlop = server.orlop();
    orlop
        .args(["cache", "topology", "-w"])
        .stdout(Stdio::piped());
    let mut orlop = orlop.spawn().unwrap();
    let lines = BufReader::new(orlop.stdout.take().unwrap()).lines();
    let (sender, receiver) = std::sync::mpsc::channel();
    std::thread::spawn(move || sender.send(lines.take(7).map(Result::unwrap).collect::<Vec<_>>()));
    let lines = receiver.recv_timeout(std::time::Duration::from_mins(1));
    orlop.kill().unwrap();
    orlop.wait().unwrap();
    let table = "SHARD  NODE         ROLE     ZONE  SLOTS  EPOCH  READY\n\
                 0      shop-kv-0-0  primary  a     16384  1      True\n\
                 0      shop-kv-0-1  replica  b     -      -      ";
    assert_eq!(
        lines.unwrap().join("\n"),
        format!("{table}True\n\n{table}False")
    );
}

#[test]
fn a_failover_chooses_the_emptiest_zone_and_names_the_epoch() {
    let server = with_operator(cache(&["ab", "bac", "ab", "bc", "cb"]));
    assert_eq!(
        ended(&run(&server, "failover --shard 1"), 0),
        "shard 1: the primary is now shop-kv-1-2 in c, instead of shop-kv-1-0 in b\n"
    );
    assert_eq!(annotation(&server), "shop-kv-1-2-0@2");
}

#[test]
fn a_failover_that_the_operator_would_ignore_is_not_written() {
    let mut degraded = cache(&["ab", "bc", "ca"]);
    degraded["status"]["nodes"][3]["ready"] = false.into();
    degraded["status"]["nodes"][4]["epoch"].take();
    let server = with_operator(degraded);
    for (line, cause) in [
        ("failover --shard 0", "2 of 3 primaries in b"),
        ("failover --shard 1", "shard 1 has no ready replica"),
        ("failover --shard 2", "has no epochs"),
        ("failover --shard 3", "no such node or shard"),
        ("failover --to shop-kv-0-0", "is no ready replica"),
        ("failover", "--shard"),
    ] {
        let printed = ended(&run(&server, line), 2);
        assert!(printed.contains(cause), "{printed}");
    }
    assert!(ended(&run(&server, "rebalance"), 4).contains("not ready"));
    assert_eq!(server.writes(), 0);
}

#[test]
fn a_cache_that_allows_a_majority_in_a_zone_fails_over_to_a_named_pod() {
    let mut allowing = cache(&["ab", "bc", "ca"]);
    allowing["spec"]["zoneMajority"] = "Allow".into();
    let server = with_operator(allowing);
    let output = run(&server, "failover --to shop-kv-2-1-0 -o json");
    ended(&output, 0);
    let printed: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(printed["to"], "shop-kv-2-1");
    assert_eq!(annotation(&server), "shop-kv-2-1-0@3");
}

#[test]
fn a_failover_without_an_operator_is_withdrawn() {
    let server = ApiServer::start(Cluster::new([cache(&UNEVEN)]));
    let printed = ended(&run(&server, "failover --shard 0 --timeout 1s"), 4);
    assert!(printed.contains("withdrawn"), "{printed}");
    assert_eq!((annotation(&server), server.writes()), (Value::Null, 2));
}

#[test]
fn a_rebalancing_makes_the_failovers_of_its_dry_run_one_at_a_time() {
    let server = with_operator(cache(&UNEVEN));
    let planned = items(&server, "rebalance --dry-run");
    assert_eq!(planned.as_array().unwrap().len(), 2);
    let printed = ended(&run(&server, "rebalance --dry-run"), 0);
    assert!(printed.starts_with("shard 2: the primary would be shop-kv-2-1 in c"));
    assert_eq!(server.writes(), 0);
    assert_eq!(items(&server, "rebalance"), planned);
    let zones = &items(&server, "status")[0]["primariesByZone"];
    assert_eq!(*zones, json!({"a": 2, "b": 2, "c": 2, "d": 1}));
    assert!(ended(&run(&server, "rebalance"), 0).starts_with("no failover"));
    assert_eq!(server.writes(), 2);
}

fn with_proxies(login: &str, lists: [&[u8]; 2]) -> ApiServer {
    let pod = |name: &str, cache: &str, ready: &str| {
        json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": name, "labels": proxy_selector(cache)},
            "status": {"conditions": [{"type": "Ready", "status": ready}]},
        })
    };
    let encoded = |text| BASE64_STANDARD.encode(text);
    let mut cluster = Cluster::new([
        cache(&["ab"]),
        pod("first", "shop-kv", "True"),
        pod("second", "shop-kv", "True"),
        pod("starting", "shop-kv", "False"),
        pod("foreign", "blog-kv", "True"),
        json!({
            "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "shop-kv-binding"},
            "data": {"username": encoded("app"), "password": encoded("secret")},
        }),
    ]);
    for (pod, list) in ["first", "second"].into_iter().zip(lists) {
        let auth = "*3\r\n$4\r\nAUTH\r\n$3\r\napp\r\n$6\r\nsecret\r\n";
        let command = "*2\r\n$5\r\nORLOP\r\n$7\r\nHOTKEYS\r\n";
        let dialogue = vec![(auth.into(), login.into()), (command.into(), list.into())];
        cluster.pods.insert(pod.to_owned(), dialogue);
    }
    ApiServer::start(cluster)
}

#[test]
fn the_hot_keys_of_all_ready_proxies_are_added() {
    let first = b"*2\r\n*2\r\n$1\r\na\r\n:48\r\n*2\r\n$1\r\nb\r\n:32\r\n";
    let second = b"*2\r\n*2\r\n$1\r\nb\r\n:32\r\n*2\r\n$4\r\n\x1b\\ \xff\r\n:16\r\n";
    let server = with_proxies("+OK\r\n", [first, second]);
    assert_eq!(
        ended(&run(&server, "hot-keys shop"), 0),
        "COMMANDS  KEY\n64        b\n48        a\n16        \\x1b\\x5c\\x20\\xff\n"
    );
    let listed = items(&server, "hot-keys --limit 1");
    assert_eq!(listed, json!([{"key": "b", "commands": 64}]));
    ended(&run(&server, "hot-keys --limit 101"), 2);
}

#[test]
fn hot_keys_need_a_proxy_that_accepts_the_binding() {
    let server = with_proxies("-WRONGPASS no\r\n", [b"", b""]);
    let output = run(&server, "hot-keys");
    assert!(ended(&output, 1).contains("failed to read the hot keys of the pod first"));
    assert_eq!(text(&output.stdout), "");

    let mut cache = cache(&["ab"]);
    let server = ApiServer::start(Cluster::new([cache.clone()]));
    assert!(ended(&run(&server, "hot-keys"), 1).contains("no proxy of CacheTier/shop-kv is ready"));
    cache["status"]["effective"]["proxyReplicas"].take();
    let server = ApiServer::start(Cluster::new([cache]));
    assert!(ended(&run(&server, "hot-keys"), 2).contains("set proxy.replicas"));
}
