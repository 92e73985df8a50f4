//! Commands whose answer depends on several shards, and those that a cluster cannot execute.

use std::collections::BTreeSet;

use serde_json::json;

use crate::support::{
    connection::Connection,
    proxy::Proxy,
    server::{Cluster, Server},
    until,
};

/// A cluster takes more than two seconds to start, so one test has all parts.
#[test]
#[ignore = "needs redis-server"]
fn no_answer_comes_from_one_shard_alone() {
    let cluster = Cluster::start(1);
    let proxy = Proxy::start(cluster.0[0].address, json!({}));
    let mut client = proxy.connect();
    client.expect("MSET a 1 b 1 c 1", "+OK");
    let random = client.ask(&["RANDOMKEY"; 100].join(";"));
    assert_eq!(
        random.split(';').collect::<BTreeSet<_>>(),
        ["a", "b", "c"].into()
    );
    info_is_that_of_one_server(&mut client, &cluster.0[0]);
    conflicts_are_refused_and_counted(&proxy);
    an_endless_script_can_be_killed(&proxy, &cluster.0[1]);
    subscribers_follow_a_planned_failover(&proxy, &cluster);
}

fn info_is_that_of_one_server(client: &mut Connection, node: &Server) {
    let (info, direct) = (client.ask("INFO"), node.ask("INFO"));
    for start in ["redis_version:", "valkey_version:", "maxmemory_policy:"] {
        let line = |text: &str| {
            text.lines()
                .find(|it| it.starts_with(start))
                .map(str::to_owned)
        };
        assert_eq!(line(&info), line(&direct));
    }
    assert!(
        info.contains("db0:keys=3,") && info.contains("used_memory_human:"),
        "{info}"
    );
    assert!(!client.ask("INFO memory").contains("# Server"));
}

fn conflicts_are_refused_and_counted(proxy: &Proxy) {
    let mut client = proxy.connect();
    assert!(
        client
            .ask("SELECT 1")
            .starts_with("-ERR DB index is out of range")
    );
    assert!(
        client
            .ask("SET a 2")
            .contains("the last SELECT was refused")
    );
    assert!(
        client
            .ask("MULTI;SET a 2;EXEC")
            .ends_with("because of previous errors.")
    );
    client.expect("SELECT 0;GET a", "+OK;1");
    assert!(client.ask("RENAME a b").starts_with("-CROSSSLOT"));
    let search = client.ask("EVAL return·redis.call('KEYS','*') 0");
    assert!(search.contains("would search one shard only"), "{search}");
    client.expect("EVAL return·redis.call('KEYS','a') 1 a", "*[a]");
    for reason in ["Database", "CrossSlot", "KeylessScript"] {
        assert_eq!(proxy.conflicts(reason), 1, "{reason}");
        proxy.until_metric(&format!("recent_conflicts{{reason=\"{reason}\"}}"), 1);
    }
}

fn an_endless_script_can_be_killed(proxy: &Proxy, node: &Server) {
    node.run("CONFIG SET busy-reply-threshold 50");
    let (mut running, mut other) = (proxy.connect(), proxy.connect());
    running.send("EVAL while·true·do·end 1 c");
    until("the script is killed", || other.ask("SCRIPT KILL") == "+OK");
    assert!(running.replies(1).contains("killed"));
    other.expect("GET c", "1");
}

fn subscribers_follow_a_planned_failover(proxy: &Proxy, cluster: &Cluster) {
    cluster.replicate(3, 0);
    let mut subscriber = proxy.connect();
    subscriber.expect("SUBSCRIBE news", "*[subscribe news :1]");
    cluster.fail_over(3, 0);
    assert_eq!(subscriber.next(), None);
    let mut subscriber = proxy.connect();
    subscriber.expect("SUBSCRIBE news", "*[subscribe news :1]");
    proxy
        .connect()
        .expect("PUBLISH news x;PUBSUB NUMSUB news", ":1;*[news :1]");
}
