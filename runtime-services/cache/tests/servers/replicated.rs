//! The proxy before one primary with a replica and Sentinels.

use std::{
    sync::atomic::{AtomicBool, AtomicUsize, Ordering},
    thread,
};

use serde_json::{Value, json};

use crate::{
    commands::PIPELINES,
    support::{
        StopOnDrop,
        connection::Connection,
        number,
        proxy::{LONG_MILLIS, Proxy, near_cache},
        server::Server,
        until,
    },
};

/// What only a server without cluster mode can do. Each line is one pipeline.
const WITHOUT_SHARDS: &str = "\
MSET a 1 b 2;MULTI;INCR a;INCR b;RENAME a c;KEYS c;DBSIZE;EXEC;EVAL return·redis.call('keys','c') 0
SET near 0;GET near;SELECT 3;GET near;SET near 3;GET near;DBSIZE;SELECT 0;GET near;SELECT 3;SCAN 0
MULTI;SELECT 5;SET near 5;SELECT 99;EXEC;GET near;MULTI;SELECT 0;DISCARD;GET near;MOVE near 6
WATCH w;SELECT 3;MULTI;GET near;EXEC;WATCH w;SET w 1;MULTI;SELECT 0;EXEC;GET near
RPUSH list x;BLPOP list 0;SELECT 0;GET near;SWAPDB 0 3;GET near;MULTI;FLUSHDB;EXEC;GET near
SELECT x;SELECT 99;SELECT 0;FLUSHALL;RANDOMKEY;SPUBLISH nobody m;MULTI;SCRIPT LOAD return·2;EXEC";

struct Group {
    nodes: [Server; 2],
    sentinels: [Server; 3],
    proxy: Proxy,
}

impl Group {
    fn start(mut config: Value) -> Self {
        let nodes = [Server::standalone(), Server::standalone()];
        nodes[1].follow(&nodes[0]);
        let sentinels = [(); 3].map(|()| Server::sentinel(nodes[0].address, 2));
        config["sentinels"] = json!(sentinels.each_ref().map(|it| it.address));
        let proxy = Proxy::start(nodes[0].address, config);
        Self {
            nodes,
            sentinels,
            proxy,
        }
    }

    /// The Sentinels are not told, so only the old primary is a witness of the new one.
    fn hand_over(&self, from: usize) {
        let (old, new) = (&self.nodes[from], &self.nodes[1 - from]);
        until("the handover begins", || {
            old.ask(&format!("FAILOVER TO 127.0.0.1 {}", new.address.port())) == "+OK"
        });
        until("the handover ends", || {
            new.is_primary() && old.ask("INFO replication").contains("no-failover")
        });
        old.until_in_sync();
    }
}

#[test]
#[ignore = "needs redis-server"]
fn every_answer_is_that_of_a_plain_server() {
    let (group, plain) = (Group::start(near_cache(LONG_MILLIS)), Server::standalone());
    for protocol in ["HELLO 2", "HELLO 3"] {
        let (mut client, mut direct) = (group.proxy.connect(), Connection::open(plain.address));
        client.ask(protocol);
        direct.ask(protocol);
        for pipeline in PIPELINES.lines().chain(WITHOUT_SHARDS.lines()) {
            client.expect(pipeline, &direct.ask(pipeline));
        }
    }
    let mut client = group.proxy.connect();
    assert!(
        client
            .ask("SELECT 16;SET a 1")
            .contains("the last SELECT was refused")
    );

    group.nodes[0].run("CONFIG SET notify-keyspace-events E$");
    client.ask("SELECT 2;HELLO 3");
    client.expect(
        "SUBSCRIBE __keyevent@2__:set",
        ">[subscribe __keyevent@2__:set :1]",
    );
    for _ in 0..50 {
        client.send("MULTI;SET a 1;EXEC");
        assert_eq!(
            client.replies(4),
            "+OK;+QUEUED;*[+OK];>[message __keyevent@2__:set a]"
        );
    }
}

#[test]
#[ignore = "needs redis-server"]
fn a_handover_fails_no_command_and_loses_no_write() {
    let group = Group::start(near_cache(LONG_MILLIS));
    // The Sentinels are not told of handovers. One that sees the new primary for eight seconds would make it a
    // replica again, so their command for that gets a name that no server knows.
    for sentinel in &group.sentinels {
        sentinel.run("SENTINEL SET cache rename-command SLAVEOF UNKNOWN");
    }
    let mut blocked = group.proxy.connect();
    blocked.send("BLPOP jobs 0");
    let script = "EVAL return·redis.call('incr',KEYS[1]) 1";
    let kinds = [
        ("INCR near".to_owned(), ":#"),
        (format!("{script} scripted"), ":#"),
        (
            "MULTI;INCR one;INCR other;EXEC".to_owned(),
            "+OK;+QUEUED;+QUEUED;*[:# :#]",
        ),
        (format!("MULTI;{script} both;EXEC"), "+OK;+QUEUED;*[:#]"),
    ];
    let (stop, rounds) = (AtomicBool::new(false), AtomicUsize::new(0));
    thread::scope(|scope| {
        let _guard = StopOnDrop(&stop);
        let writers = kinds.each_ref().map(|(commands, replies)| {
            scope.spawn(|| {
                let mut client = group.proxy.connect();
                for count in (1..).take_while(|_| !stop.load(Ordering::Relaxed)) {
                    client.expect(commands, &replies.replace('#', &count.to_string()));
                    rounds.fetch_add(1, Ordering::Relaxed);
                }
            })
        });
        for round in 0..2 * number("ORLOP_TEST_DISRUPTIONS", 2) {
            group.hand_over(round % 2);
            let first = rounds.load(Ordering::Relaxed);
            until("clients make progress", || {
                assert!(!writers.iter().any(thread::ScopedJoinHandle::is_finished));
                rounds.load(Ordering::Relaxed) > first + 100
            });
        }
    });
    group.proxy.connect().expect("RPUSH jobs first", ":1");
    assert_eq!(blocked.replies(1), "*[jobs first]");
    assert!(group.proxy.metric("retries_total") > 0);
}

#[test]
#[ignore = "needs redis-server"]
fn a_primary_without_witnesses_gets_no_write() {
    let group = Group::start(json!({"timeouts": {"replyMillis": 10_000}}));
    let cut_off = [&group.nodes[1], &group.sentinels[0], &group.sentinels[1]];
    let signal = |name| cut_off.iter().for_each(|it| it.process.signal(name));
    signal("-STOP");
    group.proxy.until_metric("served_slots", 0);
    let mut client = group.proxy.connect();
    assert!(client.ask("INFO").contains("loading:0"));
    client.send("INCR a");
    until("the write is held back", || {
        group.proxy.metric("retries_total") > 0
    });
    assert_eq!(group.nodes[0].ask("GET a"), "$-1");
    signal("-CONT");
    assert_eq!(client.replies(1), ":1");
}

#[test]
#[ignore = "needs redis-server"]
fn a_client_that_loses_its_only_server_is_disconnected_after_its_earlier_replies() {
    let server = Server::standalone();
    let proxy = Proxy::start(server.address, json!({"timeouts": {"retryMillis": 100}}));
    let (mut worker, mut idle) = (proxy.connect(), proxy.connect());
    worker.send("INCR a;BLPOP jobs 0;PING");
    until("the worker is blocked", || {
        server.ask("INFO clients").contains("blocked_clients:1")
    });
    server.process.signal("-KILL");
    assert_eq!((worker.replies(1), worker.next()), (":1".to_owned(), None));
    idle.expect("PING", "+PONG");
    idle.send("GET a");
    assert_eq!(idle.next(), None);
    assert_eq!(proxy.disconnects("ServerLost"), 2);
}

#[test]
#[ignore = "needs redis-server"]
fn the_list_of_clients_has_the_workers_of_all_proxies() {
    let server = Server::standalone();
    let proxies = [(); 2].map(|()| Proxy::start(server.address, json!({})));
    let [mut near, mut far] = proxies.each_ref().map(Proxy::connect);
    near.expect("CLIENT SETNAME jobs:near;BLPOP jobs 0.01", "+OK;*-1");
    far.expect("CLIENT SETNAME jobs:far;BLPOP jobs 0.01", "+OK;*-1");
    let list = near.ask("CLIENT LIST");
    let names = list.split(' ').filter_map(|it| it.strip_prefix("name="));
    assert_eq!(
        names.filter(|it| !it.is_empty()).collect::<Vec<_>>(),
        ["jobs:near", "jobs:far"]
    );
    let own = format!("addr={} ", near.stream().local_addr().unwrap());
    assert!(near.ask("CLIENT INFO").contains(&own));
}
