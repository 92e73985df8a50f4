//! The near cache with the invalidations of a real server.

use std::time::{Duration, Instant};

use serde_json::json;

use crate::support::{
    process::Directory,
    proxy::{LONG_MILLIS, Proxy, near_cache},
    server::Server,
    until,
};

#[test]
#[ignore = "needs redis-server"]
fn each_kind_of_change_on_the_server_ends_a_cached_reply() {
    let server = Server::standalone();
    let proxy = Proxy::start(server.address, near_cache(LONG_MILLIS));
    proxy.until_cached("GET near", "$-1");
    for (change, value) in [
        ("SET near 1", "1"),
        ("EVAL redis.call('incr','near') 0", "2"),
        ("RENAME near other", "$-1"),
        ("MULTI;COPY other near;EXEC", "2"),
        ("FLUSHALL", "$-1"),
        ("SET near 3", "3"),
        ("PEXPIRE near 1", "$-1"),
    ] {
        server.ask(change);
        proxy.until_cached("GET near", value);
    }
    let reads = server.calls("get");
    proxy.connect().expect("GET near;GET near", "$-1;$-1");
    // One late invalidation of the expiry can cause one more read.
    assert!(server.calls("get") <= reads + 1);
}

#[test]
#[ignore = "needs redis-server"]
fn a_key_is_not_returned_after_its_expiry_although_the_server_has_not_deleted_it() {
    let server = Server::standalone();
    server.run("DEBUG SET-ACTIVE-EXPIRE 0");
    let proxy = Proxy::start(server.address, near_cache(LONG_MILLIS));
    let mut client = proxy.connect();
    server.run("SET near-stale 1 PX 300");
    let since = Instant::now();
    until("the key has expired", || {
        let is_expired = since.elapsed() > Duration::from_millis(310);
        let reply = client.ask("GET near-stale");
        assert!(!is_expired || reply == "$-1");
        is_expired
    });
}

#[test]
#[ignore = "needs redis-server"]
fn a_destination_that_the_server_does_not_declare_is_read_after_its_write() {
    let server = Server::standalone();
    let proxy = Proxy::start(server.address, near_cache(LONG_MILLIS));
    proxy.until_cached("LLEN near", ":0");
    proxy
        .connect()
        .expect("RPUSH list 1;SORT list STORE near;LLEN near", ":1;:1;:1");
}

#[test]
#[ignore = "needs redis-server"]
fn without_the_permission_for_tracking_nothing_is_cached() {
    let server = Server::standalone();
    server.run("ACL SETUSER app -client|tracking");
    let proxy = Proxy::listen(server.address, near_cache(LONG_MILLIS));
    until("the cause is logged", || {
        proxy.process.log().contains("NOPERM")
    });
    let mut client = proxy.connect();
    client.expect("GET near", "$-1");
    server.run("SET near 1");
    client.expect("GET near", "1");
    assert_eq!(proxy.reads("Bypass"), 2);
}

#[test]
#[ignore = "needs redis-server"]
fn the_next_run_reads_the_most_frequent_keys_at_a_limited_rate() {
    let (server, directory) = (Server::standalone(), Directory::new());
    let mut config = near_cache(LONG_MILLIS);
    let path = directory.0.join("reads");
    config["nearCache"]["warming"] = json!({"path": path, "reads": 3, "readsPerSecond": 10});
    let mut first = Proxy::start(server.address, config.clone());
    first.connect().ask("GET near-rare");
    for _ in 0..3 {
        first.connect().ask("GET near1;GET near2;HGET near3 f");
    }
    first.process.signal("-TERM");
    assert!(first.process.wait().success());
    server.run("SET near1 new");
    let since = Instant::now();
    let second = Proxy::start(server.address, config);
    until("all reads are sent", || second.reads("Miss") == 3);
    assert!(since.elapsed() >= Duration::from_millis(200));
    second
        .connect()
        .expect("GET near1;GET near2;HGET near3 f", "new;$-1;$-1");
    assert_eq!(second.reads("Miss"), 3);
}
