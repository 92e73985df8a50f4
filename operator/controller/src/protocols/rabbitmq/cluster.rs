//! Reads a broker with several nodes.
//!
//! A node reports the length of the queues that it leads, and counts only the acknowledgements of its own
//! clients. So every node is asked, and one that does not answer fails no poll.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::join_all;
use orlop_plan::{
    RabbitMqSource, ReadFailure,
    broker::{
        BrokerReading,
        reading::{Cluster, Placement, QueueKind},
    },
};
use serde::Deserialize;

use super::{counted, declared, get, management, metrics, within};
use crate::http_client::Connections;

/// Entries of a queue's log by which a member may be behind and still count as in sync. The nodes are not
/// read at the same instant, and a member catches up with so many in less than a second.
const BEHIND_MAX: u64 = 5_000;

#[derive(Deserialize)]
struct ListedNode {
    name: String,
    running: bool,
}

#[derive(Deserialize)]
struct ListedQueue {
    vhost: String,
    name: String,
    #[serde(rename = "type")]
    kind: String,
    durable: bool,
    exclusive: bool,
    /// The node of a classic queue.
    node: Option<String>,
    /// The nodes of a quorum queue or of a stream.
    members: Option<Vec<String>>,
}

/// The metrics of the nodes that have answered, by DNS name.
type Texts<'a> = BTreeMap<&'a str, String>;

pub(super) async fn read(
    source: &RabbitMqSource,
    kept: &Connections,
    last: &BrokerReading,
) -> Result<BrokerReading, ReadFailure> {
    let families = [&metrics::FAMILIES[..], &[metrics::RAFT]].concat();
    let hosts = source.nodes.iter().map(String::as_str);
    let answers = join_all(
        hosts
            .clone()
            .map(|host| within(counted(source, kept, host, &families))),
    )
    .await;
    let answers = hosts.zip(answers);
    let answered: Vec<_> = answers
        .filter_map(|(host, it)| Some((host, it.ok()?)))
        .collect();
    // Without any answer, the Service reports the cause.
    let host = answered.first().map_or(&*source.host, |(host, _)| host);
    let (reading, listed) = futures::join!(
        within(declared(source, kept, host)),
        within(list(source, kept, host))
    );
    let (mut reading, texts) = (reading?, answered.into_iter().collect());
    add_statistics(&mut reading, &texts, last);
    match listed {
        Ok((nodes, queues)) => {
            let mut cluster = describe(&nodes, queues, &texts, &source.vhost);
            for (stray, polls) in &mut cluster.strays {
                let before = last.cluster.as_ref().and_then(|it| it.strays.get(stray));
                *polls = before.map_or(1, |it| it + 1).min(Cluster::STRAY_POLLS);
            }
            reading.cluster = Some(cluster);
        }
        Err(failure) => tracing::debug!(%failure, "failed to list the nodes of a broker"),
    }
    Ok(reading)
}

/// These calls ask all nodes. They hang for up to a minute after a node was cut off.
async fn list(
    source: &RabbitMqSource,
    kept: &Connections,
    host: &str,
) -> Result<(Vec<ListedNode>, Vec<ListedQueue>), ReadFailure> {
    let ask = |mut connection| async move {
        let nodes = get(&mut connection, "/api/nodes?columns=name,running").await?;
        let queues =
            "/api/queues?disable_stats=true&columns=vhost,name,type,durable,exclusive,node,members";
        let queues = get(&mut connection, queues).await?;
        Ok((connection, (nodes, queues)))
    };
    kept.ask((host.to_owned(), "nodes"), || management(source, host), ask)
        .await
}

fn add_statistics(reading: &mut BrokerReading, texts: &Texts<'_>, last: &BrokerReading) {
    let queues = &mut reading.queues;
    for (name, queue) in queues.iter_mut() {
        let before = last.queues.get(name);
        queue.statistics.acknowledged_total =
            before.and_then(|it| it.statistics.acknowledged_total);
    }
    let mut by_node = last.acknowledged_by_node.clone();
    by_node.retain(|(_, queue), _| queues.contains_key(queue));
    for (host, text) in texts {
        for (name, own) in metrics::parse(text) {
            let Some(all) = queues.get_mut(&name).map(|queue| &mut queue.statistics) else {
                continue;
            };
            // For a moment after an election two nodes report a queue.
            all.ready = all.ready.max(own.ready);
            all.unacknowledged = all.unacknowledged.max(own.unacknowledged);
            all.consumers = all.consumers.max(own.consumers);
            if let Some(now) = own.acknowledged_total {
                let before = by_node.insert(((*host).to_owned(), name), now);
                // A smaller number is from a node that has restarted.
                let growth = now.checked_sub(before.unwrap_or(0)).unwrap_or(now);
                all.acknowledged_total = Some(all.acknowledged_total.unwrap_or(0) + growth);
            }
        }
    }
    reading.acknowledged_by_node = by_node;
}

/// The metrics have only the queues of `vhost`.
fn describe(
    nodes: &[ListedNode],
    queues: Vec<ListedQueue>,
    texts: &Texts<'_>,
    vhost: &str,
) -> Cluster {
    let host = |node: &str| {
        node.split_once('@')
            .map_or(node, |(_, host)| host)
            .to_owned()
    };
    let kept = queues.into_iter().filter(|it| it.durable && !it.exclusive);
    let placements = kept.map(|queue| Placement {
        nodes: queue
            .members
            .unwrap_or_else(|| Vec::from_iter(queue.node))
            .iter()
            .map(|it| host(it))
            .collect(),
        kind: match &*queue.kind {
            "quorum" => QueueKind::Quorum,
            "stream" => QueueKind::Stream,
            _ => QueueKind::Classic,
        },
        vhost: queue.vhost,
        queue: queue.name,
    });
    let placements: Vec<_> = placements.collect();
    let applied = texts
        .iter()
        .map(|(host, text)| (*host, metrics::applied(text)));
    let applied: BTreeMap<_, _> = applied.collect();
    let is_in_sync = |node: &String| {
        let Some(own) = applied.get(node.as_str()) else {
            return false;
        };
        // The metrics escape such characters in a name.
        let is_counted =
            |it: &&Placement| it.vhost == vhost && !it.queue.contains(['"', '\\', '\n']);
        let queues = placements.iter().filter(is_counted);
        queues
            .filter(|it| it.is_quorum() && it.nodes.contains(node))
            .all(|it| {
                let newest = applied
                    .values()
                    .filter_map(|node| node.get(&it.queue))
                    .max();
                let indices = own.get(&it.queue).zip(newest);
                indices.is_some_and(|(own, newest)| newest - own <= BEHIND_MAX)
            })
    };
    let mut strays = BTreeMap::new();
    for (host, copies) in &applied {
        let queues = placements.iter().filter(|it| it.vhost == vhost);
        let found = queues.filter(|it| copies.contains_key(&it.queue) && !it.nodes.contains(*host));
        strays.extend(found.map(|it| (((*host).to_owned(), it.queue.clone()), 1)));
    }
    let running = nodes.iter().filter(|node| node.running);
    let in_sync: BTreeSet<_> = running
        .map(|node| host(&node.name))
        .filter(is_in_sync)
        .collect();
    Cluster {
        members: nodes.iter().map(|node| host(&node.name)).collect(),
        in_sync,
        placements,
        strays,
    }
}

#[cfg(test)]
mod tests {
    use orlop_plan::broker::reading::Queue;
    use serde_json::{from_value, json};

    use super::*;

    fn text(lines: &[(&str, u64)]) -> String {
        let line = |(name, value): &(&str, u64)| {
            format!("rabbitmq_detailed_{name}{{vhost=\"orlop\",queue=\"jobs\"}} {value}\n")
        };
        lines.iter().map(line).collect::<Vec<_>>().concat()
    }

    #[test]
    fn acknowledgements_keep_growing_while_nodes_are_absent_and_restart() {
        let mut last = BrokerReading::default();
        let polls = [
            (vec![("a", 100), ("b", 50)], 150),
            (vec![("a", 110)], 160),
            (vec![("a", 110), ("b", 55)], 165),
            (vec![("a", 3), ("b", 55)], 168),
        ];
        for (nodes, total) in polls {
            let mut reading = BrokerReading::default();
            reading.queues.insert("jobs".to_owned(), Queue::default());
            let of_node = |(node, count)| (node, text(&[("queue_messages_acked_total", count)]));
            add_statistics(
                &mut reading,
                &nodes.into_iter().map(of_node).collect(),
                &last,
            );
            assert_eq!(
                reading.queues["jobs"].statistics.acknowledged_total,
                Some(total)
            );
            last = reading;
        }
    }

    #[test]
    fn a_node_is_in_sync_if_it_runs_and_has_nearly_all_of_its_queues() {
        let names = ["current", "near", "behind", "empty", "silent", "stopped"];
        let nodes =
            names.map(|it| json!({"name": format!("rabbit@{it}"), "running": it != "stopped"}));
        let queue = json!([{
            "vhost": "orlop", "name": "jobs", "type": "quorum", "durable": true, "exclusive": false,
            "members": names.map(|it| format!("rabbit@{it}")),
        }]);
        let at = |index| text(&[("raft_last_applied", index)]);
        let texts = [
            ("current", at(9_000)),
            ("near", at(8_900)),
            ("behind", at(100)),
            ("empty", String::new()),
            ("stopped", at(9_000)),
            ("other", at(0)),
        ];
        let nodes: Vec<_> = from_value(json!(nodes)).unwrap();
        let cluster = describe(&nodes, from_value(queue).unwrap(), &texts.into(), "orlop");
        assert_eq!(Vec::from_iter(&cluster.in_sync), ["current", "near"]);
        assert_eq!(cluster.members.len(), names.len());
        assert!(cluster.strays.keys().eq([&("other".into(), "jobs".into())]));
    }
}
