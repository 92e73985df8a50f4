//! Scripts and the list for warming while a cluster gets a new shard.

use serde_json::json;

use crate::support::{
    proxy::{LONG_MILLIS, Proxy, near_cache},
    server::Cluster,
    until,
};

#[test]
#[ignore = "needs redis-server"]
fn a_new_shard_gets_the_scripts_of_the_proxy() {
    let cluster = Cluster::start(1);
    let proxy = Proxy::start(cluster.0[0].address, json!({}));
    let mut client = proxy.connect();
    let hash = client.ask("SCRIPT LOAD return·7");
    cluster.move_slot("a", 2, 3, || ());
    client.expect(&format!("EVALSHA {hash} 1 a"), ":7");
    assert_eq!(cluster.0[3].ask(&format!("SCRIPT EXISTS {hash}")), "*[:1]");
}

#[test]
#[ignore = "needs redis-server"]
fn a_new_proxy_repeats_the_reads_in_a_key_of_the_cluster() {
    let cluster = Cluster::start(0);
    let mut config = near_cache(LONG_MILLIS);
    config["nearCache"]["warming"] = json!({"key": "{a}reads", "reads": 2, "readsPerSecond": 100});
    let start = || Proxy::start(cluster.0[0].address, config.clone());
    let end = |mut proxy: Proxy| {
        proxy.process.signal("-TERM");
        assert!(proxy.process.wait().success());
    };
    let (busy, idle) = (start(), start());
    busy.connect().ask("SET near1 secret;GET near-rare");
    for _ in 0..3 {
        busy.until_cached("GET near1", "secret");
        busy.until_cached("HGET near2 f", "$-1");
    }
    end(busy);
    end(idle);
    let life: u32 = cluster.0[2].ask("TTL {a}reads")[1..].parse().unwrap();
    assert!((80_000..=86_400).contains(&life));
    let list = cluster.0[2].ask("GET {a}reads");
    assert!(!list.contains("secret") && !list.contains("near-rare"));

    cluster.move_slot("a", 2, 1, || ());
    let next = start();
    until("all reads are sent", || next.reads("Miss") == 2);
    next.connect()
        .expect("GET near1;HGET near2 f", "secret;$-1");
    assert_eq!(next.reads("Miss"), 2);

    // Any client can change the key.
    let write = "*2\r\n$1\r\n2\r\n$24\r\n*2\r\n$3\r\nDEL\r\n$5\r\nnear1\r\n\r\n";
    for change in [
        format!("SET {{a}}reads {write}*9"),
        "DEL {a}reads;LPUSH {a}reads x".to_owned(),
    ] {
        cluster.0[1].ask(&change);
        start().connect().expect("GET near1", "secret");
    }
}
