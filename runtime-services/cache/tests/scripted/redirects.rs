//! Order and repetition of commands. The key `a` has the slot 15495, and `b` has 3300.

use serde_json::json;

use crate::{
    node::{Node, pair},
    support::{connection::Connection, proxy::Proxy, until},
};

const TRY_AGAIN: &str = "-TRYAGAIN Multiple keys request during rehashing of slot";
const DOWN: &str = "-CLUSTERDOWN The cluster is down";

fn start() -> (Node, Node, Proxy, Connection) {
    let (first, second) = pair();
    let proxy = Proxy::start(first.address, json!({}));
    let client = proxy.connect();
    (first, second, proxy, client)
}

/// Moves the slot of `a`. One more slot stays unclaimed, which shows when the proxy knows both claims.
fn move_slot(from: &Node, to: &Node, proxy: &Proxy) {
    to.claim(2, "15495", from);
    from.claim(1, "0-15494 15497-16383", to);
    proxy.until_metric("served_slots", 16_383);
}

#[test]
fn replies_of_two_nodes_keep_the_order_of_the_requests() {
    let (first, second) = pair();
    first.claim(1, "0-9999", &second);
    second.claim(2, "10000-16383", &first);
    let proxy = Proxy::start(first.address, json!({}));
    let mut client = proxy.connect();
    client.send("GET a;PING;GET b;MGET b a b");
    first.receive("GET b;MGET b b").reply("+b;*2;+b1;+b2");
    second.receive("GET a;MGET a").reply("+a;*1;+a1");
    assert_eq!(client.replies(4), "+a;+PONG;+b;*[+b1 +a1 +b2]");
}

#[test]
fn a_later_command_does_not_overtake_one_that_is_redirected() {
    let (first, second, proxy, mut client) = start();
    client.send("INCR a");
    let early = first.receive("INCR a");
    move_slot(&first, &second, &proxy);
    client.send("GET a");
    let mut other = proxy.connect();
    // The proxy has read the request before it answers a later one of another client.
    other.expect("PING", "+PONG");
    early.reply(&format!("-MOVED 15495 {}", second.address));
    second.receive("INCR a").reply(":1");
    second.receive("GET a").reply("+1");
    assert_eq!(client.replies(2), ":1;+1");
}

#[test]
fn only_refused_commands_are_repeated_and_ask_changes_no_slot() {
    let (first, second, _proxy, mut client) = start();
    let ask = format!("-ASK 15495 {}", second.address);
    client.send("INCR a;INCR {a}2;GET a");
    first
        .receive("INCR a;INCR {a}2;GET a")
        .reply(&format!("{ask};:7;{ask}"));
    second.receive("ASKING;INCR a").reply("+OK;:1");
    second.receive("ASKING;GET a").reply("+OK;+1");
    assert_eq!(client.replies(3), ":1;:7;+1");
    client.send("GET {a}2");
    first.receive("GET {a}2").reply("+7");
    assert_eq!(client.replies(1), "+7");
}

#[test]
fn temporary_refusals_are_repeated_in_order() {
    let (first, _second, _proxy, mut client) = start();
    client.send("RENAME a {a}2;INCR a");
    first
        .receive("RENAME a {a}2;INCR a")
        .reply(&format!("{TRY_AGAIN};{DOWN}"));
    first.receive("RENAME a {a}2").reply(DOWN);
    first.receive("RENAME a {a}2").reply("+OK");
    first.receive("INCR a").reply(":1");
    assert_eq!(client.replies(2), "+OK;:1");
}

#[test]
fn a_refused_write_is_not_repeated_after_a_later_write_of_its_key() {
    let (first, _second, _proxy, mut client) = start();
    client.send("RENAME {a}2 a;INCR a");
    first
        .receive("RENAME {a}2 a;INCR a")
        .reply(&format!("{TRY_AGAIN};:1"));
    let error = "-ERR proxy: the command was not executed: a later command for its key came first";
    assert_eq!(client.replies(2), format!("{error};:1"));
    client.send("GET b");
    first.receive("GET b");
}

#[test]
fn after_a_lost_connection_a_read_is_repeated_and_a_write_is_not() {
    let (first, _second, _proxy, mut client) = start();
    client.send("INCR a;GET b");
    first.receive("INCR a;GET b").close();
    first.receive("GET b").reply("+b");
    let unknown = client.replies(1);
    assert!(
        unknown.starts_with("-ERR proxy: the command may have been executed"),
        "{unknown}"
    );
    assert_eq!(client.replies(1), "+b");
}

#[test]
fn a_late_reply_reaches_no_other_command() {
    let (first, _second, proxy, gone) = start();
    gone.send("GET a");
    let late = first.receive("GET a");
    drop(gone);
    let mut client = proxy.connect();
    client.send("GET b");
    first.receive("GET b");
    late.reply("+a;+b");
    assert_eq!(client.replies(1), "+b");
}

#[test]
fn a_write_to_a_silent_node_ends_with_an_unknown_result() {
    let (first, _second) = pair();
    let proxy = Proxy::start(first.address, json!({"timeouts": {"replyMillis": 500}}));
    let reply = proxy.connect().ask("INCR a");
    let expected = "-ERR proxy: the command may have been executed: the server does not answer";
    assert_eq!(reply, expected);
}

#[test]
fn a_redirected_transaction_is_repeated_as_a_whole() {
    let (first, second, _proxy, mut client) = start();
    let ask = format!("-ASK 15495 {}", second.address);
    client.send("MULTI;INCR a;GET a;EXEC");
    let aborted = format!("+OK;{ask};{ask};-EXECABORT previous errors");
    first.receive("MULTI;INCR a;GET a;EXEC").reply(&aborted);
    let repeated = second.receive("ASKING;MULTI;INCR a;GET a;EXEC");
    repeated.reply("+OK;+OK;+QUEUED;+QUEUED;*2;:1;+1");
    assert_eq!(client.replies(4), "+OK;+QUEUED;+QUEUED;*[:1 +1]");
}

#[test]
fn a_transaction_is_aborted_if_its_watch_is_lost_or_its_slot_has_moved() {
    let (first, second, proxy, mut client) = start();
    for is_lost in [true, false] {
        client.send("WATCH a");
        let watch = first.receive("WATCH a");
        watch.reply("+OK");
        assert_eq!(client.replies(1), "+OK");
        if is_lost {
            proxy.until_metric("server_connections", 3);
            watch.close();
            proxy.until_metric("server_connections", 2);
        }
        client.send("MULTI;INCR a;EXEC");
        if !is_lost {
            let moved = format!("+OK;+QUEUED;-MOVED 15495 {}", second.address);
            first.receive("MULTI;INCR a;EXEC").reply(&moved);
        }
        assert_eq!(client.replies(3), "+OK;+QUEUED;*-1");
    }
}

#[test]
fn endless_redirects_end_with_an_error_that_is_no_redirect() {
    let (first, _second) = pair();
    let proxy = Proxy::start(first.address, json!({"timeouts": {"retryMillis": 0}}));
    let mut client = proxy.connect();
    client.send("INCR a");
    for _ in 0..4 {
        first
            .receive("INCR a")
            .reply(&format!("-MOVED 15495 {}", first.address));
    }
    let error = "-ERR proxy: the command was not executed: the nodes disagree about the slot";
    assert_eq!(client.replies(1), error);
    client.send("DEL a b");
    first.receive("DEL a;DEL b").reply(&format!(":1;{DOWN}"));
    let error = "-ERR proxy: a part of the command has failed: The cluster is down";
    assert_eq!(client.replies(1), error);
}

#[test]
fn a_proxy_without_servers_is_not_ready_and_waits_for_them() {
    let (first, second) = pair();
    first.claim(1, "", &second);
    let proxy = Proxy::listen(first.address, json!({}));
    let mut client = proxy.connect();
    proxy.until_metric("server_connections", 2);
    assert!(!proxy.is_ready());
    second.claim(2, "0-16383", &first);
    until("the proxy is ready", || proxy.is_ready());
    client.send("GET a");
    second.receive("GET a").reply("+a");
    assert_eq!(client.replies(1), "+a");
}

/// A version of Valkey has sent two redirects to a blocked client: valkey-io/valkey#2734.
#[test]
fn a_reply_without_a_request_ends_its_connection_and_reaches_no_client() {
    let (first, second, proxy, mut client) = start();
    client.send("BLPOP a 0;BLPOP b 0");
    let moved = format!("-MOVED 15495 {}", second.address);
    let blocked = first.receive("BLPOP a 0");
    move_slot(&first, &second, &proxy);
    blocked.reply(&format!("{moved};{moved}"));
    second.receive("BLPOP a 0").reply("+a");
    first.receive("BLPOP b 0").reply("+b");
    assert_eq!(client.replies(2), "+a;+b");
}
