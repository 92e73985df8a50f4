//! Races of the near cache.

use std::time::{Duration, Instant};

use crate::{
    node::{Node, pair},
    support::{
        connection::Connection,
        proxy::{LONG_MILLIS, Proxy, near_cache},
        until,
    },
};

const FILL: &str = "PTTL near;GET near";

fn start() -> (Node, Node, Proxy, Connection) {
    let (first, second) = pair();
    let proxy = Proxy::start(first.address, near_cache(LONG_MILLIS));
    let client = proxy.connect();
    (first, second, proxy, client)
}

/// Reads the key from the node, and then from the near cache.
#[track_caller]
fn fill(client: &mut Connection, node: &Node, key: &str, value: &str) {
    client.send(&format!("GET {key}"));
    node.receive(&format!("PTTL {key};GET {key}"))
        .reply(&format!(":-1;{value}"));
    assert_eq!(client.replies(1), value);
    client.expect(&format!("GET {key}"), value);
}

#[test]
fn many_readers_of_a_cold_key_cause_one_read() {
    let (node, _other, proxy, mut client) = start();
    let mut readers: Vec<_> = (0..50).map(|_| proxy.connect()).collect();
    for reader in &readers {
        reader.send("GET near");
    }
    until("all readers wait", || proxy.reads("Collapsed") == 49);
    node.receive(FILL).reply(":-1;+value");
    for reader in &mut readers {
        assert_eq!(reader.replies(1), "+value");
    }
    fill(&mut client, &node, "near-other", "+other");
}

#[test]
fn a_hit_is_answered_while_the_server_owes_the_next_reply_of_its_pipeline() {
    let (node, _other, _proxy, mut client) = start();
    fill(&mut client, &node, "near", "+cached");
    client.send("GET near;GET near-other");
    let miss = node.receive("PTTL near-other;GET near-other");
    assert_eq!(client.replies(1), "+cached");
    miss.reply(":-1;+late");
    assert_eq!(client.replies(1), "+late");
}

#[test]
fn a_reply_that_arrives_after_its_invalidation_is_not_cached() {
    let (node, _other, proxy, mut client) = start();
    client.send("GET near");
    let read = node.receive(FILL);
    node.invalidate("near");
    proxy.until_metric("near_invalidations_total", 1);
    read.reply(":-1;+old");
    assert_eq!(client.replies(1), "+old");
    fill(&mut client, &node, "near", "+new");
}

#[test]
fn a_write_through_the_proxy_is_read_without_any_invalidation() {
    let (node, _other, proxy, mut client) = start();
    fill(&mut client, &node, "near", "+0");
    client.send("INCR near;GET near");
    let write = node.receive("INCR near;GET near");
    // RESP3 has another connection, on which a read can overtake the write.
    let mut other = proxy.connect();
    other.ask("HELLO 3");
    other.send("GET near");
    node.receive("GET near").reply("+0");
    assert_eq!(other.replies(1), "+0");
    write.reply(":1;+1");
    assert_eq!(client.replies(2), ":1;+1");
    fill(&mut other, &node, "near", "+1");
    fill(&mut client, &node, "near", "+1");
}

#[test]
fn nothing_that_was_cached_before_tracking_was_lost_is_returned() {
    let (node, other, proxy, mut client) = start();
    fill(&mut client, &node, "near", "+old");
    // A change of another slot keeps the reply.
    node.claim(1, "0-16382", &other);
    proxy.until_metric("tracked_slots", 16_383);
    client.expect("GET near", "+old");
    node.end_tracking();

    until("tracking is on again", || node.is_tracking());
    node.invalidate("near-other");
    proxy.until_metric("near_invalidations_total", 1);
    fill(&mut client, &node, "near", "+new");
}

#[test]
fn nothing_is_cached_while_a_slot_moves_and_nothing_stays_from_before() {
    let (node, other, proxy, mut client) = start();
    fill(&mut client, &node, "near{a}", "+old");
    node.claim(1, "0-16383 [15495->-b]", &other);
    proxy.until_metric("tracked_slots", 16_383);
    client.send("GET near{a}");
    node.receive("GET near{a}").reply("+moving");
    assert_eq!(client.replies(1), "+moving");
    node.claim(1, "0-16383", &other);
    proxy.until_metric("tracked_slots", 16_384);
    fill(&mut client, &node, "near{a}", "+new");
}

#[test]
fn a_node_that_answers_no_heartbeat_is_asked_after_the_maximum_age() {
    let max_age = Duration::from_millis(300);
    let (node, _other) = pair();
    let proxy = Proxy::start(node.address, near_cache(300));
    let mut client = proxy.connect();
    // On a busy machine the near cache may pause before, and the read has no `PTTL`.
    until("the key is cached", || {
        client.send("GET near");
        let is_fill = node.answer_read("+old");
        assert_eq!(client.replies(1), "+old");
        is_fill
    });
    node.ignore_heartbeats();
    let since = Instant::now();
    until("the maximum age has passed", || since.elapsed() > max_age);
    client.send("GET near");
    node.receive("GET near").reply("+new");
    assert_eq!(client.replies(1), "+new");
}

#[test]
fn a_class_with_stale_answers_does_not_wait_for_the_refresh() {
    let (node, _other, proxy, mut client) = start();
    fill(&mut client, &node, "near-stale", "+old");
    node.invalidate("near-stale");
    proxy.until_metric("near_invalidations_total", 1);
    client.expect("GET near-stale;GET near-stale", "+old;+old");
    node.receive("PTTL near-stale;GET near-stale")
        .reply(":-1;+new");
    proxy.until_cached("GET near-stale", "+new");
    fill(&mut client, &node, "near", "+other");
}

#[test]
fn errors_and_redirected_reads_are_not_cached() {
    let (node, other, _proxy, mut client) = start();
    client.send("GET near");
    node.receive(FILL).reply(":-1;-WRONGTYPE");
    assert_eq!(client.replies(1), "-WRONGTYPE");
    fill(&mut client, &node, "near", "+value");
    let ask = format!("-ASK 15495 {}", other.address);
    client.send("GET near{a}");
    node.receive("PTTL near{a};GET near{a}")
        .reply(&format!("{ask};{ask}"));
    other.receive("ASKING;GET near{a}").reply("+OK;+moved");
    assert_eq!(client.replies(1), "+moved");
    client.send("GET near{a}");
    node.answer_read("+back");
    assert_eq!(client.replies(1), "+back");
}
