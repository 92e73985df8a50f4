//! A cluster behind the proxy answers as one plain server does.

use std::collections::BTreeSet;

use redis::TypedCommands as _;
use serde_json::json;

use crate::support::{
    DEADLINE,
    connection::{Connection, words},
    proxy::{LONG_MILLIS, Proxy, near_cache},
    server::{Cluster, Server},
    until,
};

/// Each line is one pipeline.
pub(crate) const PIPELINES: &str = "\
FLUSHALL;DBSIZE;RANDOMKEY;PING;PING a;ECHO b;SELECT 0;CLIENT GETNAME;CLIENT SETNAME n;CLIENT GETNAME
SET a 1;SET b 2;SET c 3;get a;GET b;GET c;GET missing;INCR a;APPEND b x;DBSIZE;KEYS b*
MSET a 1 b 2 c 3 a 4 near 5;MGET c missing a b a near;EXISTS a b a missing;TOUCH a b c
DEL a b a missing;UNLINK c near;MGET a b;MSET a;MSET a 1 b;MGET;GET;GET a b;DBSIZE
NOSUCH a b;OBJECT NOSUCH a;EXEC;DISCARD;CLUSTER MEET a 1;ASKING;SET  empty;GET ;MGET  a
HSET near-h f 1 g 2;HGETALL near-h;HGETALL near-h;HGET near-h f;GET near-h;TYPE near-h
HGETALL near-h;HDEL near-h f;HGETALL near-h;HMGET near-h f g;MGET near-h a
ZADD {a}z 1.5 m 2 n;ZRANGE {a}z 0 -1 WITHSCORES;ZSCORE {a}z m;ZUNION 1 {a}z;ZMPOP 1 {a}z MIN
SET a 1;SET c 1;OBJECT ENCODING a;OBJECT ENCODING c;MEMORY USAGE missing{a};RENAME a {a}r
XADD {a}s 1-1 f v;XREAD COUNT 1 STREAMS {a}s {a}t 0 0;XREAD BLOCK 1 STREAMS {a}s 1-1;XINFO GROUPS {a}s
RPUSH {c}l 2 1 3;GET near{c};BLPOP {c}l 1;BLMPOP 1 1 {c}l LEFT;BLPOP {c}none 0.01;LLEN {c}l
EVAL return·redis.call('incr',KEYS[1]) 1 near{a};EVAL return·{1,false,'x'} 0;EVAL x 9 a;EVAL x -1
GET near{a};SCRIPT LOAD return·1;SCRIPT EXISTS e0e1f9fabfc9d4800c877a703b823ac0578ff8db 00
EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 a;EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 c
EVAL redis.call('incr',KEYS[1])·return·redis.error_reply('TRYAGAIN·later') 1 once;GET once
SCRIPT FLUSH;EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 a;EVAL return·1 1 b;SCRIPT EXISTS e0e1f9fabfc9d4800c877a703b823ac0578ff8db
EVALSHA E0E1F9FABFC9D4800C877A703B823AC0578FF8DB 1 a;MULTI;EVALSHA e0e1f9fabfc9d4800c877a703b823ac0578ff8db 1 c;EXEC
MULTI;INCR near{a};GET near{a};PING;LPOP near{a};EXEC;GET near{a};MULTI;EXEC
MULTI;SET a 2;DISCARD;MULTI;SET a 3;GET;EXEC;GET a;MULTI;BLPOP {a}none 0;EXEC
WATCH a;GET a;MULTI;SET a 4;EXEC;WATCH a {a}2;SET a 5;MULTI;SET a 6;EXEC;GET a
WATCH a;UNWATCH;SET a 7;WATCH {a}2;MULTI;SET a 8;EXEC;PUBLISH nobody m
MULTI;MULTI;WATCH a;EXEC;MULTI;SELECT 0;GET a;EXEC;SORT {c}l ALPHA;CONFIG GET maxmemory-policy;SCRIPT KILL";

/// A cluster takes more than two seconds to start, so one test has all parts.
#[test]
#[ignore = "needs redis-server"]
fn a_cluster_answers_as_one_server() {
    let (cluster, plain) = (Cluster::start(0), Server::standalone());
    let proxy = Proxy::start(cluster.0[0].address, near_cache(LONG_MILLIS));
    for protocol in ["2", "3"] {
        let (mut client, mut direct) = (proxy.connect(), Connection::open(plain.address));
        let hello = format!("HELLO {protocol}");
        assert!(client.ask(&hello).contains("mode standalone"));
        direct.ask(&hello);
        for pipeline in PIPELINES.lines() {
            client.expect(pipeline, &direct.ask(pipeline));
        }
    }
    // Each command went to the right node at once, wherever its key is: redis-rs/redis-rs#1814.
    assert_eq!(proxy.metric("retries_total"), 0);
    keys_of_several_slots_are_refused_where_atomicity_is_promised(&proxy);
    a_scan_returns_the_keys_of_all_shards(&proxy);
    subscribers_get_messages_and_notice_a_gap(&proxy, &cluster);
    a_blocked_client_delays_nobody_and_takes_nothing_after_its_end(&proxy, &cluster);
    redis_rs_works(&proxy);
    a_cluster_client_finds_the_nodes(&proxy, &cluster);
    only_an_authenticated_client_reads_the_hot_keys(&cluster);
    a_dead_shard_fails_only_its_own_keys(cluster);
}

fn keys_of_several_slots_are_refused_where_atomicity_is_promised(proxy: &Proxy) {
    let cross = "-CROSSSLOT Keys in request don't hash to the same slot";
    let aborted = "-EXECABORT Transaction discarded because of previous errors.";
    let mut client = proxy.connect();
    client.expect("MSET a 1 b 2;RENAME a b", &format!("+OK;{cross}"));
    client.expect(
        "MULTI;DEL a;DEL b;EXEC",
        &format!("+OK;+QUEUED;{cross};{aborted}"),
    );
    client.expect(
        "WATCH a b;MULTI;DEL a;EXEC",
        &format!("{cross};+OK;+QUEUED;*-1"),
    );
    client.expect("MGET a b", "*[1 2]");
    for command in ["MONITOR", "WAIT 1 0", "SSUBSCRIBE a", "SCRIPT DEBUG YES"] {
        assert!(
            client.ask(command).ends_with("is not supported"),
            "{command}"
        );
    }
    client.expect("MONITOR\0a", "-ERR unknown command 'monitor\0a'");
    assert!(
        client
            .ask("CLIENT REPLY OFF")
            .starts_with("-ERR unknown subcommand")
    );
}

fn a_scan_returns_the_keys_of_all_shards(proxy: &Proxy) {
    let mut client = proxy.connect();
    let keys: BTreeSet<_> = (0..2000)
        .map(|number| format!("scanned-{number}"))
        .collect();
    let pairs: Vec<_> = keys.iter().map(|key| format!("{key} 1")).collect();
    client.expect(&format!("MSET {}", pairs.join(" ")), "+OK");
    let (mut cursor, mut found) = ("0".to_owned(), BTreeSet::new());
    until("the scan ends", || {
        let page = client.ask(&format!("SCAN {cursor} MATCH scanned-* COUNT 200"));
        let mut words = words(&page).into_iter().map(str::to_owned);
        cursor = words.next().unwrap();
        found.extend(words);
        cursor == "0"
    });
    assert_eq!(found, keys);
}

fn subscribers_get_messages_and_notice_a_gap(proxy: &Proxy, cluster: &Cluster) {
    let (mut old, mut new) = (proxy.connect(), proxy.connect());
    old.send("SUBSCRIBE x y;PING");
    assert_eq!(
        old.replies(3),
        "*[subscribe x :1];*[subscribe y :2];*[pong ]"
    );
    assert!(old.ask("GET a").starts_with("-ERR Can't execute 'get'"));
    new.ask("HELLO 3");
    new.expect("GET a;PSUBSCRIBE x*;GET b", "1;>[psubscribe x* :1];2");
    proxy.connect().expect("PUBLISH x first", ":2");
    assert_eq!(old.replies(1), "*[message x first]");
    assert_eq!(new.replies(1), ">[pmessage x* x first]");
    old.send("UNSUBSCRIBE x y;GET a");
    assert_eq!(old.replies(3), "*[unsubscribe x :1];*[unsubscribe y :0];1");
    assert_eq!(cluster.0[0].kill_clients("psub=1"), 1);
    assert_eq!(new.next(), None);
}

fn a_blocked_client_delays_nobody_and_takes_nothing_after_its_end(
    proxy: &Proxy,
    cluster: &Cluster,
) {
    let until_blocked = |count: u32| {
        let line = format!("blocked_clients:{count}");
        until(&line, || cluster.0[2].ask("INFO clients").contains(&line));
    };
    let (mut waiting, mut other) = (proxy.connect(), proxy.connect());
    waiting.send("BLPOP {a}jobs 0;GET a");
    until_blocked(1);
    other.expect("GET a;RPUSH {a}jobs first", "1;:1");
    assert_eq!(waiting.replies(2), "*[{a}jobs first];1");
    waiting.send("BLPOP {a}jobs 0");
    until_blocked(1);
    drop(waiting);
    until_blocked(0);
    other.expect("RPUSH {a}jobs second;LPOP {a}jobs", ":1;second");
}

/// `MSET` with a dead server has crashed another proxy: twitter/twemproxy#376.
fn a_dead_shard_fails_only_its_own_keys(mut cluster: Cluster) {
    let proxy = Proxy::start(
        cluster.0[0].address,
        json!({"timeouts": {"retryMillis": 0}}),
    );
    drop(cluster.0.pop());
    proxy.until_metric("served_slots", 10_923);
    let mut client = proxy.connect();
    for command in ["MSET a 7 b 7 c 7", "MGET b a", "DBSIZE"] {
        let reply = client.ask(command);
        assert!(
            reply.starts_with("-ERR proxy: a part of the command has failed"),
            "{reply}"
        );
    }
    assert!(
        client
            .ask("INCR a")
            .starts_with("-ERR proxy: the command was not executed")
    );
    client.expect("MGET b c", "*[7 7]");
}

fn a_cluster_client_finds_the_nodes(proxy: &Proxy, cluster: &Cluster) {
    let mut client = proxy.connect();
    client.expect("READONLY;CLUSTER KEYSLOT a;READWRITE", "+OK;:15495;+OK");
    assert!(client.ask("cluster info").contains("cluster_state:ok"));
    for command in ["CLUSTER SLOTS", "CLUSTER SHARDS", "CLUSTER NODES"] {
        let reply = client.ask(command);
        let is_listed = |node: &Server| reply.contains(&node.id());
        assert!(cluster.0.iter().all(is_listed), "{reply}");
    }
    let info = client.ask("INFO");
    assert!(info.contains("redis_mode:standalone") && info.contains("cluster_enabled:no"));
    let library = redis::cluster::ClusterClient::new([proxy.url()]).unwrap();
    let mut connection = library.get_connection().unwrap();
    connection.set("{c}direct", "1").unwrap();
    assert_eq!(cluster.0[1].ask("GET {c}direct"), "1");
}

fn only_an_authenticated_client_reads_the_hot_keys(cluster: &Cluster) {
    let proxy = Proxy::start(cluster.0[0].address, json!({}));
    let (mut client, mut anonymous) = (proxy.connect(), Connection::anonymous(proxy.address));
    for _ in 0..20 {
        client.ask(&["GET first;INCR second;MGET first other;GET first;GET second"; 50].join(";"));
        anonymous.ask(&["GET refused"; 250].join(";"));
    }
    let listed = client.ask("ORLOP HOTKEYS");
    let keys: Vec<_> = words(&listed).into_iter().step_by(2).collect();
    assert_eq!(keys, ["first", "second", "other"], "{listed}");
    assert_eq!(words(&client.ask("orlop hotkeys 1")).len(), 2);
    for wrong in ["ORLOP HOTKEYS 101", "ORLOP HOTKEYS x", "ORLOP OTHER"] {
        assert!(client.ask(wrong).starts_with("-ERR syntax"), "{wrong}");
    }
    anonymous.expect("ORLOP HOTKEYS", "-NOAUTH Authentication required.");
}

fn redis_rs_works(proxy: &Proxy) {
    for protocol in ["resp2", "resp3"] {
        let url = format!("{}?protocol={protocol}", proxy.url());
        let client = redis::Client::open(url).unwrap();
        let mut connection = client.get_connection_with_timeout(DEADLINE).unwrap();
        connection.set_read_timeout(Some(DEADLINE)).unwrap();
        connection.mset(&[("a", "1"), ("b", "2")]).unwrap();
        assert_eq!(connection.get("b").unwrap().as_deref(), Some("2"));
        let script = redis::Script::new("return redis.call('incr', KEYS[1])");
        assert_eq!(script.key("a").invoke::<i64>(&mut connection).unwrap(), 2);
        let mut pipeline = redis::pipe();
        let counts = pipeline
            .atomic()
            .incr("a", 1)
            .incr("a", 1)
            .query(&mut connection);
        assert_eq!(counts, Ok((3, 4)));
    }
}
