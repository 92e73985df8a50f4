//! Authentication, limits and the drain.

use std::{net::Shutdown, thread};

use serde_json::json;

use crate::support::{
    PASSWORD,
    connection::{Connection, encode},
    proxy::Proxy,
    server::Server,
    until,
};

const MIB: usize = 1 << 20;

#[test]
#[ignore = "needs redis-server"]
fn no_command_is_executed_before_authentication() {
    let server = Server::standalone();
    let proxy = Proxy::start(server.address, json!({}));
    let mut client = Connection::anonymous(proxy.address);
    for (command, error) in [
        ("SET a 1", "-NOAUTH"),
        ("NOSUCH", "-NOAUTH"),
        ("HELLO 3", "-NOAUTH"),
        ("AUTH wrong", "-WRONGPASS"),
        ("HELLO 3 AUTH app wrong", "-WRONGPASS"),
        ("MULTI", "-NOAUTH"),
    ] {
        assert!(client.ask(command).starts_with(error), "{command}");
    }
    assert!(
        client
            .ask(&format!("HELLO 3 AUTH app {PASSWORD}"))
            .starts_with("%[")
    );
    client.expect(
        "GET a;RESET;GET a",
        "_;+RESET;-NOAUTH Authentication required.",
    );
    client.write("*2\r\n$4\r\nAUTH\r\n$100000\r\n");
    assert_eq!(
        client.replies(2),
        "-ERR Protocol error: the request is too large;closed"
    );
    assert!(!proxy.process.log().contains(PASSWORD));
}

#[test]
#[ignore = "needs redis-server"]
fn a_server_that_refuses_the_proxy_is_named_and_used_after_its_repair() {
    let server = Server::standalone();
    server.run("ACL SETUSER app off");
    let proxy = Proxy::listen(server.address, json!({"timeouts": {"retryMillis": 0}}));
    until("the cause is logged", || {
        proxy.process.log().contains("WRONGPASS")
    });
    let mut client = proxy.connect();
    assert!(
        client
            .ask("SET a 1")
            .starts_with("-ERR proxy: the command was not executed")
    );
    assert!(!proxy.is_ready());
    server.run("ACL SETUSER app on");
    until("the proxy is ready", || proxy.is_ready());
    client.expect("GET a", "$-1");
}

#[test]
#[ignore = "needs redis-server"]
fn requests_and_replies_above_the_limit_disturb_no_other_command() {
    let server = Server::standalone();
    let config = json!({"limits": {"clientBytes": MIB, "clients": 2}});
    let proxy = Proxy::start(server.address, config);
    let (mut client, mut other) = (proxy.connect(), proxy.connect());
    let refusal = Connection::anonymous(proxy.address).replies(2);
    assert_eq!(refusal, "-ERR max number of clients reached;closed");
    let too_large = "-ERR proxy: the reply is larger than limits.clientBytes";
    client.expect(
        "SETRANGE large 3000000 x;GET large;INCR a",
        &format!(":3000001;{too_large};:1"),
    );
    let half = format!("SET a {}", "x".repeat(MIB / 2));
    let replies = client.ask(&format!("MULTI;{half};{half};EXEC"));
    assert!(replies.contains("transaction is larger than limits.clientBytes;-EXECABORT"));
    client.write(&format!(
        "{}*2\r\n$3\r\nGET\r\n${MIB}\r\n",
        encode("INCR a")
    ));
    assert_eq!(
        client.replies(3),
        ":2;-ERR Protocol error: the request is too large;closed"
    );
    other.expect("INCR a", ":3");
}

#[test]
#[ignore = "needs redis-server"]
fn a_long_pipeline_is_answered_although_its_client_reads_late_and_has_closed_its_side() {
    let server = Server::standalone();
    let proxy = Proxy::start(server.address, json!({}));
    let (mut client, value) = (proxy.connect(), "x".repeat(2000));
    // Both directions are larger than the buffers of the sockets.
    client.write(&encode(&format!("SET a {value};GET a;INCR count")).repeat(8000));
    client.stream().shutdown(Shutdown::Write).unwrap();
    for count in 1..=8000 {
        assert_eq!(client.replies(3), format!("+OK;{value};:{count}"));
    }
    assert_eq!(client.next(), None);
}

#[test]
#[ignore = "needs redis-server"]
fn a_client_that_reads_nothing_holds_little_memory_and_is_disconnected() {
    let server = Server::standalone();
    let proxy = Proxy::start(
        server.address,
        json!({"timeouts": {"slowClientMillis": 300}}),
    );
    assert_eq!(server.ask("SETRANGE large 999999 x"), ":1000000");
    let slow = Connection::anonymous(proxy.address);
    slow.write(&(encode(&format!("AUTH {PASSWORD}")) + &encode("GET large").repeat(1000)));
    until("the client is disconnected", || {
        proxy.disconnects("Slow") == 1
    });
    assert!(server.calls("get") < 100);
}

#[test]
#[ignore = "needs redis-server"]
fn clients_that_exceed_the_memory_limits_are_disconnected() {
    let server = Server::standalone();
    let config = json!({"limits": {"clientBytes": MIB, "totalBytes": MIB}});
    let proxy = Proxy::start(server.address, config);
    let (mut subscriber, mut small) = (proxy.connect(), proxy.connect());
    subscriber.expect("SUBSCRIBE news", "*[subscribe news :1]");
    let publish = format!("PUBLISH news {}", "x".repeat(MIB / 2));
    until("the subscriber is disconnected", || {
        server.ask(&publish) == ":0"
    });
    assert_eq!(proxy.disconnects("Memory"), 1);
    let incomplete = format!("*2\r\n$3\r\nGET\r\n$900000\r\n{}", "x".repeat(MIB / 2));
    let large = [proxy.connect(), proxy.connect()];
    for client in &large {
        client.write(&incomplete);
    }
    until("one client is disconnected", || {
        proxy.disconnects("Memory") == 2
    });
    small.expect("GET a", "$-1");
}

#[test]
#[ignore = "needs redis-server"]
fn a_drain_closes_idle_clients_and_completes_commands_and_transactions() {
    let server = Server::standalone();
    let mut proxy = Proxy::start(server.address, json!({}));
    let [mut idle, mut blocked, mut open] = [(); 3].map(|()| proxy.connect());
    blocked.send("BLPOP jobs 0");
    until("the client is blocked", || {
        server.ask("INFO clients").contains("blocked_clients:1")
    });
    open.expect("MULTI;RPUSH jobs last", "+OK;+QUEUED");
    proxy.process.signal("-TERM");
    assert_eq!(idle.next(), None);
    assert!(!proxy.is_ready());

    open.send("EXEC");
    assert_eq!(open.replies(2), "*[:1];closed");
    assert_eq!(blocked.replies(2), "*[jobs last];closed");
    drop((idle, blocked, open));
    assert!(proxy.process.wait().success());
}

/// A proxy that reads faster than its server runs out of memory: twitter/twemproxy#296.
#[test]
#[ignore = "needs redis-server"]
fn a_bulk_load_is_not_read_faster_than_the_server_answers() {
    let server = Server::standalone();
    let proxy = Proxy::start(server.address, json!({}));
    let (mut client, count) = (proxy.connect(), 500);
    // `DBSIZE` waits for all earlier replies, which makes the server the slower side.
    let input = encode(&format!("SET a {};DBSIZE", "x".repeat(8000))).repeat(count);
    let writer = Connection::new(client.stream().try_clone().unwrap());
    thread::scope(|scope| {
        scope.spawn(|| writer.write(&input));
        for answered in 0..count {
            assert_eq!(client.replies(2), "+OK;:1");
            // All replies together fit the buffers of the socket, so the output is never stuck.
            if answered % 50 == 0 {
                assert!(proxy.metric("buffer_bytes") < 1 << 20);
            }
        }
    });
}
