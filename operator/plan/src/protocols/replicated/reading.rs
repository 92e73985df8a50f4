//! State of a cache without shards, as its nodes and Sentinels report it.
//!
//! Each change of a reading starts a reconcile pass. So it contains counts of keys and writes only for
//! a node that gets no writes.

use std::{collections::BTreeMap, net::IpAddr};

use serde_json::json;

use super::SENTINELS;
use crate::{
    kube::stable::fingerprint,
    protocols::valkey::{
        memory::is_full,
        reading::{Node, ParseError, State, field, is_outdated, keys, number},
        shape::Shape,
    },
};

/// Both by the name of the pod.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Reading {
    pub nodes: BTreeMap<String, Node<NodeView>>,
    pub sentinels: BTreeMap<String, Node<SentinelView>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "the states are independent")]
pub struct NodeView {
    /// Changes with each start of the process.
    pub run_id: String,
    /// A number from the identity of the history of writes, which each promotion changes.
    pub epoch: u64,
    pub role: Role,
    /// Whether the Sentinels may promote it. A node is not until it has had all data since its start.
    pub is_eligible: bool,
    /// Whether it is in the middle of a `FAILOVER`, and holds back writes.
    pub is_handing_over: bool,
    pub writes_fail: bool,
    /// Whether it refuses new keys for lack of memory.
    pub is_full: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Primary,
    /// A replica that has copied all data, and receives each write.
    Connected {
        to: IpAddr,
    },
    /// A replica that waits for its primary or copies from it. Every node starts like this.
    Disconnected {
        /// `None` until it is told a primary.
        from: Option<IpAddr>,
        /// Position of its last write, if it has received writes until about a minute ago.
        offset: Option<u64>,
        keys: u64,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SentinelView {
    pub run_id: String,
    /// There is one, except in a new Sentinel.
    pub watches: Vec<Watch>,
}

/// A primary that a Sentinel watches.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Watch {
    /// Sentinels work together only if they have the same name for the primary.
    pub name: String,
    pub primary: IpAddr,
    /// Numbers of the replicas and of the other Sentinels that it has found.
    pub replicas: usize,
    pub peers: usize,
    pub is_failing_over: bool,
}

impl Reading {
    /// What a complete cache of this shape reports, with node 0 as its primary. `orlop plan` assumes it.
    #[must_use]
    pub fn complete(shape: &Shape) -> Self {
        fn server<View>(pod: &str, number: u16, view: View) -> (String, Node<View>) {
            let (address, state) = (Some(address(number)), State::Up(Box::new(view)));
            (
                pod.to_owned(),
                Node {
                    address,
                    zone: None,
                    state,
                },
            )
        }
        fn address(number: u16) -> IpAddr {
            std::net::Ipv4Addr::from(u32::from(number)).into()
        }
        let nodes: Vec<_> = shape
            .size
            .positions()
            .map(|(shard, index)| shape.pod(shard, index))
            .collect();
        let sentinels: Vec<_> = (0..SENTINELS).map(|it| format!("sentinel-{it}")).collect();
        let watch = Watch {
            name: Watch::name_for(nodes.iter().chain(&sentinels).map(String::as_str)),
            primary: address(0),
            replicas: nodes.len().saturating_sub(1),
            peers: sentinels.len() - 1,
            is_failing_over: false,
        };
        let node = |(index, pod): (u16, &String)| {
            let view = NodeView {
                run_id: pod.clone(),
                epoch: 0,
                role: if index == 0 {
                    Role::Primary
                } else {
                    Role::Connected { to: address(0) }
                },
                is_eligible: true,
                is_handing_over: false,
                writes_fail: false,
                is_full: false,
            };
            server(pod, index, view)
        };
        let sentinel = |(number, pod): (u16, &String)| {
            let (run_id, watches) = (pod.clone(), vec![watch.clone()]);
            server(pod, number, SentinelView { run_id, watches })
        };
        Self {
            nodes: (0..).zip(&nodes).map(node).collect(),
            sentinels: (100..).zip(&sentinels).map(sentinel).collect(),
        }
    }
}

impl Watch {
    /// A name that changes with each of these processes, of which the primary is the first.
    pub(crate) fn name_for<'a>(run_ids: impl Iterator<Item = &'a str>) -> String {
        format!(
            "primary-{}",
            fingerprint(&json!(run_ids.collect::<Vec<_>>()))
        )
    }
}

impl NodeView {
    /// Parses the answer to `INFO server persistence replication keyspace`. Returns `None` for a node
    /// that loads its data.
    pub fn parse(info: &str) -> Result<Option<Self>, ParseError> {
        let text = |name| field(info, name).ok_or(ParseError::NoField(name));
        if text("loading")? == "1" {
            return Ok(None);
        }
        let primary = number::<IpAddr>(info, "master_host")
            .filter(|_| field(info, "master_port") != Some("1"));
        let role = match (text("role")?, primary) {
            ("master", _) => Role::Primary,
            (_, Some(to)) if text("master_link_status")? == "up" => Role::Connected { to },
            (_, from) => Role::Disconnected {
                from,
                offset: number(info, "slave_repl_offset").filter(|_| !is_outdated(info)),
                keys: keys(info).0,
            },
        };
        let epoch = text("master_replid")?
            .get(..7)
            .and_then(|it| u64::from_str_radix(it, 16).ok());
        Ok(Some(Self {
            run_id: text("run_id")?.to_owned(),
            epoch: epoch.ok_or(ParseError::NoField("master_replid"))?,
            role,
            // Only a replica shows its priority.
            is_eligible: field(info, "slave_priority") != Some("0"),
            is_handing_over: text("master_failover_state")? != "no-failover",
            writes_fail: field(info, "aof_last_write_status") == Some("err"),
            is_full: is_full(info),
        }))
    }
}

impl SentinelView {
    /// Parses the answers to `INFO server` and `SENTINEL MASTERS`.
    pub fn parse(info: &str, primaries: &[BTreeMap<String, String>]) -> Result<Self, ParseError> {
        let watch = |fields: &BTreeMap<String, String>| {
            Some(Watch {
                name: fields.get("name")?.clone(),
                primary: fields.get("ip")?.parse().ok()?,
                replicas: fields.get("num-slaves")?.parse().ok()?,
                peers: fields.get("num-other-sentinels")?.parse().ok()?,
                is_failing_over: fields.get("flags")?.contains("failover_in_progress"),
            })
        };
        let watches: Option<_> = primaries.iter().map(watch).collect();
        Ok(Self {
            run_id: field(info, "run_id")
                .ok_or(ParseError::NoField("run_id"))?
                .to_owned(),
            watches: watches.ok_or(ParseError::NoField("master0"))?,
        })
    }
}
