//! Counters that are written and read while a cluster changes.

use std::{
    sync::atomic::{AtomicBool, AtomicUsize, Ordering},
    thread,
    time::{Duration, Instant},
};

use crate::support::{
    StopOnDrop,
    history::{Event, largest_age},
    number,
    proxy::{LONG_MILLIS, Proxy, near_cache},
    server::Cluster,
    until,
};

const MAX_AGE_MILLIS: u64 = 100;
/// The first three keys are in the slot that moves.
const KEYS: [&str; 5] = ["near{b}1", "near{b}2", "{b}3", "near{c}", "near{a}"];

#[test]
#[ignore = "needs redis-server"]
fn no_command_fails_and_no_read_exceeds_the_maximum_age() {
    let cluster = Cluster::start(2);
    cluster.replicate(3, 0);
    let start = || Proxy::start(cluster.0[1].address, near_cache(MAX_AGE_MILLIS));
    let (own, other) = (start(), start());
    let mut blocked = own.connect();
    blocked.send("BLPOP {b}jobs 0");
    let (stop, rounds) = (AtomicBool::new(false), AtomicUsize::new(0));
    let (writes, own_reads, other_reads) = thread::scope(|scope| {
        let guard = StopOnDrop(&stop);
        let writer = scope.spawn(|| write(&own, &stop, &rounds));
        let readers = [&own, &other].map(|proxy| scope.spawn(|| read(proxy, &stop)));
        // A lost invalidation must have the time to show as an old value.
        let proceed = || {
            let (since, first) = (Instant::now(), rounds.load(Ordering::Relaxed));
            let hits = other.reads("Hit");
            until("clients make progress", || {
                assert!(
                    !writer.is_finished()
                        && !readers.iter().any(thread::ScopedJoinHandle::is_finished)
                );
                since.elapsed() > Duration::from_millis(3 * MAX_AGE_MILLIS / 2)
                    && rounds.load(Ordering::Relaxed) > first + 1
                    && other.reads("Hit") > hits
            });
        };
        for round in 0..number("ORLOP_TEST_DISRUPTIONS", 1) {
            disrupt(&cluster, round, &other, proceed);
        }
        drop(guard);
        let [own_reads, other_reads] = readers.map(|reader| reader.join().unwrap());
        (writer.join().unwrap(), own_reads, other_reads)
    });
    own.connect().expect("RPUSH {b}jobs first", ":1");
    assert_eq!(blocked.replies(1), "*[{b}jobs first]");
    assert_eq!(largest_age(&writes, &own_reads), Duration::ZERO);
    let age = largest_age(&writes, &other_reads);
    println!("figure: cache-proxy-writes {} writes", writes.len());
    println!(
        "figure: cache-proxy-hits {} reads",
        own.reads("Hit") + other.reads("Hit")
    );
    println!("figure: cache-proxy-largest-age {} ms", age.as_millis());
    assert!(age <= Duration::from_millis(MAX_AGE_MILLIS), "{age:?}");
    assert!(own.metric("retries_total") > 0);
}

fn disrupt(cluster: &Cluster, round: usize, proxy: &Proxy, proceed: impl Fn() + Copy) {
    let (primary, replica) = if round.is_multiple_of(2) {
        (0, 3)
    } else {
        (3, 0)
    };
    proceed();
    until("tracking is ended", || {
        cluster.0[primary].kill_clients("flags=tB") > 0
    });
    proceed();
    cluster.move_slot("b", primary, 4, proceed);
    proceed();
    cluster.move_slot("b", 4, primary, || ());
    proceed();
    cluster.fail_over(replica, primary);
    proceed();
    proxy.process.signal("-STOP");
    let since = Instant::now();
    until("the pause ends", || {
        since.elapsed() > Duration::from_millis(2 * MAX_AGE_MILLIS)
    });
    proxy.process.signal("-CONT");
    proceed();
}

/// Each pipeline also checks the order of the commands for one key.
fn write(proxy: &Proxy, stop: &AtomicBool, rounds: &AtomicUsize) -> Vec<Event> {
    let (mut client, mut events, mut count) = (proxy.connect(), Vec::new(), 0);
    while !stop.load(Ordering::Relaxed) {
        for (key, name) in KEYS.iter().enumerate() {
            let (first, second) = (count + 1, count + 2);
            client.expect(
                &format!("INCR {name};GET {name};MULTI;INCR {name};EXEC;GET {name}"),
                &format!(":{first};{first};+OK;+QUEUED;*[:{second}];{second}"),
            );
            let time = Instant::now();
            events.extend([first, second].map(|value| Event { key, value, time }));
        }
        count += 2;
        rounds.fetch_add(1, Ordering::Relaxed);
    }
    events
}

fn read(proxy: &Proxy, stop: &AtomicBool) -> Vec<Event> {
    let (mut client, mut events) = (proxy.connect(), Vec::<Event>::new());
    let pipeline = KEYS.map(|key| format!("GET {key}")).join(";");
    let mut latest = [None; KEYS.len()];
    while !stop.load(Ordering::Relaxed) {
        let time = Instant::now();
        for (key, reply) in client.ask(&pipeline).split(';').enumerate() {
            let value = if reply == "$-1" { Ok(0) } else { reply.parse() };
            assert!(value.is_ok(), "{reply}");
            let event = Event {
                key,
                value: value.unwrap(),
                time,
            };
            // The last read of a value has its largest age.
            let earlier = latest[key].replace(event);
            events.extend(earlier.filter(|earlier| earlier.value != event.value));
        }
    }
    events.extend(latest.into_iter().flatten());
    events
}

#[test]
#[ignore = "needs redis-server"]
fn commands_wait_for_the_replica_of_a_hung_primary() {
    let cluster = Cluster::start(1);
    cluster.replicate(3, 0);
    let (primary, replica) = (&cluster.0[0], &cluster.0[3]);
    // The only node in the binding is the one that hangs.
    let mut config = near_cache(LONG_MILLIS);
    config["timeouts"]["replyMillis"] = 10_000.into();
    let proxy = Proxy::start(primary.address, config);
    let [mut reader, mut writer, mut blocked] = [(); 3].map(|()| proxy.connect());
    writer.expect("MSET b 1 near{b} old a 2", "+OK");
    until("the replica has the keys", || replica.ask("DBSIZE") == ":2");
    proxy.until_cached("GET near{b}", "old");
    blocked.send("BLPOP {b}jobs 0");
    until("the client is blocked", || {
        primary.ask("INFO clients").contains("blocked_clients:1")
    });
    primary.process.signal("-STOP");
    let commands = proxy.metric("commands_total");
    reader.send("GET b");
    writer.send("INCR {b}count");
    until("both are sent", || {
        proxy.metric("commands_total") >= commands + 2
    });
    proxy.connect().expect("GET a", "2");
    replica.run("CLUSTER FAILOVER TAKEOVER");
    assert_eq!(reader.replies(1), "1");
    for client in [&mut writer, &mut blocked] {
        let reply = client.replies(1);
        assert!(
            reply.starts_with("-ERR proxy: the command may have been executed"),
            "{reply}"
        );
    }
    replica.run("SET near{b} new");
    proxy.until_cached("GET near{b}", "new");
    writer.expect("INCR {b}count", ":1");
}
