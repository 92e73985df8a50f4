//! State of a cache, as its nodes report it.
//!
//! Formats: `CLUSTER NODES` (<https://valkey.io/commands/cluster-nodes/>), `CLUSTER INFO` and
//! `INFO`.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    net::IpAddr,
};

use orlop_contract::cache::cluster_nodes::{self, Line};
use serde::{Deserialize, Serialize};

use super::{
    memory::{fill_percent, is_full},
    moves::{MoveEntry, Moves, OpenSlot},
    slots::{SlotRange, Slots},
};

/// State of all nodes, by pod name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CacheReading {
    pub nodes: BTreeMap<String, Node>,
}

/// State of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node<View = NodeView> {
    /// Address of the pod. `None` while it has none.
    pub address: Option<IpAddr>,
    pub zone: Option<String>,
    pub state: State<View>,
}

/// Answer of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum State<View = NodeView> {
    /// There is no pod, or it has no address.
    Absent,
    /// No connection, no answer in time, or an answer that cannot be parsed. The text says which.
    Unreachable(String),
    /// The node does not accept the operator's user or password.
    Refused,
    /// The node loads its data from the volume.
    Loading,
    /// The node has been running one script for seconds, and executes nothing else.
    Busy,
    Up(Box<View>),
}

/// The cluster as one node reports it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeView {
    /// Identity of this node.
    pub id: NodeId,
    /// Version of the server, `9.1.0`.
    pub version: String,
    /// All nodes that it knows, including itself.
    pub members: BTreeMap<NodeId, Member>,
    /// Whether the node serves requests: `cluster_state:ok`.
    pub serves: bool,
    /// Number of keys on a primary without slots. 0 for all other nodes: their number of keys
    /// changes all the time, and each change of a reading starts a reconcile pass.
    pub stray_keys: u64,
    /// Whether the node failed to write to its volume: `aof_last_write_status:err`.
    pub writes_fail: bool,
    /// Whether it refuses new keys for lack of memory.
    pub is_full: bool,
    pub replication: Replication,
    pub moves: Moves,
    /// Share of `maxmemory` that the data of a primary fills, in steps of 2 %. `None` for a node
    /// that can evict its keys.
    pub fill_percent: Option<u32>,
}

/// Replication role of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replication {
    Primary,
    Replica {
        /// Whether it is connected to its primary and has copied all data.
        link_up: bool,
        /// Number of keys of a replica whose data is too old for an automatic failover: it was
        /// restarted or disconnected and has not copied from its primary since. `None` for all
        /// other replicas.
        outdated_keys: Option<u64>,
    },
}

/// Identity of a node: 40 hexadecimal digits that it generates at its first start and keeps on its
/// volume.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct NodeId(String);

impl NodeId {
    const DIGITS: usize = 40;

    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let valid = text.len() == Self::DIGITS
            && text
                .bytes()
                .all(|c| c.is_ascii_digit() || (b'a'..=b'f').contains(&c));
        valid.then(|| Self(text.to_owned()))
    }

    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for NodeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0[..8])
    }
}

/// A node as another node knows it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Member {
    /// `None` if the address is unknown.
    pub address: Option<IpAddr>,
    pub flags: BTreeSet<Flag>,
    /// The primary that it replicates. `None` for a primary.
    pub primary: Option<NodeId>,
    /// Configuration epoch. If two primaries claim a slot, it belongs to the one with the higher
    /// epoch.
    pub epoch: u64,
    /// Whether the connection to it is open or is being opened.
    pub connected: bool,
    pub slots: Slots,
}

impl Member {
    #[must_use]
    pub fn is(&self, flag: Flag) -> bool {
        self.flags.contains(&flag)
    }
}

/// Flags of a member. Flags that Orlop does not need are ignored.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Flag {
    Myself,
    /// The member did not answer this node in time.
    Suspected,
    /// The member did not answer a majority of the primaries in time.
    Failed,
    /// The member is known by its address and has not answered yet. Its identity is a placeholder.
    Handshake,
    NoAddress,
}

impl Flag {
    const NAMES: [(&str, Self); 5] = [
        ("myself", Self::Myself),
        ("fail?", Self::Suspected),
        ("fail", Self::Failed),
        ("handshake", Self::Handshake),
        ("noaddr", Self::NoAddress),
    ];
}

/// An answer that cannot be parsed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ParseError {
    #[error("failed to parse the line `{0}` of CLUSTER NODES")]
    Line(String),
    #[error("failed to find the node itself in CLUSTER NODES")]
    NoMyself,
    #[error("failed to find `{0}` in INFO")]
    NoField(&'static str),
}

/// Longest part of a line that an error message quotes.
const QUOTED_CHARS_MAX: usize = 120;

/// Valkey promotes a replica by itself only if it lost the connection to its primary at most this
/// long ago: `cluster-node-timeout` x (`cluster-replica-validity-factor` + 1) +
/// `repl-ping-replica-period`.
const REPLICA_VALID_SECS: i64 = 65;

impl NodeView {
    /// Parses the answers to `CLUSTER NODES`, `CLUSTER INFO`, `INFO server memory persistence
    /// replication keyspace` and `DBSIZE`.
    pub fn parse(
        cluster_nodes: &str,
        cluster_info: &str,
        info: &str,
        keys: u64,
    ) -> Result<Self, ParseError> {
        let quoted = |text: &str| ParseError::Line(text.chars().take(QUOTED_CHARS_MAX).collect());
        let lines = cluster_nodes::parse(cluster_nodes).map_err(quoted)?;
        let members = lines
            .iter()
            .map(|it| member(it).ok_or_else(|| quoted(it.id)));
        let members: BTreeMap<_, _> = members.collect::<Result<_, _>>()?;
        let own = lines.iter().find(|line| line.has("myself"));
        let id = own.and_then(|line| NodeId::parse(line.id));
        let (own, id) = own.zip(id).ok_or(ParseError::NoMyself)?;
        // In Valkey, `redis_version` is the version of Redis that it is compatible with.
        let version = field(info, "valkey_version")
            .or_else(|| field(info, "redis_version"))
            .ok_or(ParseError::NoField("redis_version"))?;
        let state =
            field(cluster_info, "cluster_state").ok_or(ParseError::NoField("cluster_state"))?;
        let replication = match field(info, "role") {
            Some("master") => Replication::Primary,
            Some("slave") => replica(info, keys),
            _ => return Err(ParseError::NoField("role")),
        };
        let is_empty = members
            .get(&id)
            .is_some_and(|member: &Member| member.slots.is_empty());
        let stray_keys = if is_empty && replication == Replication::Primary {
            keys
        } else {
            0
        };
        let open = own.open_slots.iter().filter_map(|(slot, target)| {
            let (slot, target) = (SlotRange::new(*slot, *slot)?, NodeId::parse(target)?);
            Some(OpenSlot { slot, target })
        });
        Ok(Self {
            moves: Moves {
                open: open.collect(),
                ..Moves::default()
            },
            fill_percent: fill_percent(info).filter(|_| replication == Replication::Primary),
            id,
            version: version.to_owned(),
            members,
            serves: state == "ok",
            stray_keys,
            writes_fail: field(info, "aof_last_write_status") == Some("err"),
            is_full: is_full(info),
            replication,
        })
    }

    /// Adds the answer to `CLUSTER GETSLOTMIGRATIONS`. `info` contains the node's time.
    pub fn add_move_log(&mut self, log: &[MoveEntry], info: &str) {
        let micros: i64 = number(info, "server_time_usec").unwrap_or(i64::MAX);
        self.moves.add_log(log, micros / 1_000_000);
    }

    /// Whether the server has `CLUSTER MIGRATESLOTS` and `CLUSTER REPLICATE NO ONE`.
    #[must_use]
    pub fn moves_atomically(&self) -> bool {
        let major = self.version.split('.').next();
        major.and_then(|major| major.parse::<u32>().ok()) >= Some(9)
    }

    /// The entry of the node itself.
    #[must_use]
    pub fn myself(&self) -> Option<&Member> {
        self.members.get(&self.id)
    }
}

/// Number of keys in all databases, and that of the keys with an expiry.
pub(crate) fn keys(info: &str) -> (u64, u64) {
    let databases = info.lines().filter(|line| line.starts_with("db"));
    let counts = databases.flat_map(|line| line.split([':', ',']));
    let sum = |name: &str| {
        let named = counts
            .clone()
            .filter_map(|it| it.strip_prefix(name)?.parse::<u64>().ok());
        named.fold(0, u64::saturating_add)
    };
    (sum("keys="), sum("expires="))
}

/// Whether a replica without a connection has not received a write for too long, or never.
pub(crate) fn is_outdated(info: &str) -> bool {
    // -1: not connected since the start of the process.
    let down_secs: Option<i64> = number(info, "master_link_down_since_seconds");
    down_secs.is_some_and(|secs| !(0..=REPLICA_VALID_SECS).contains(&secs))
}

fn replica(info: &str, keys: u64) -> Replication {
    let link_up = field(info, "master_link_status") == Some("up");
    Replication::Replica {
        link_up,
        outdated_keys: (!link_up && is_outdated(info)).then_some(keys),
    }
}

fn member(line: &Line<'_>) -> Option<(NodeId, Member)> {
    let flags = Flag::NAMES.into_iter().filter(|(name, _)| line.has(name));
    let slots = line
        .slots
        .iter()
        .map(|it| SlotRange::new(*it.start(), *it.end()));
    let member = Member {
        address: line.address.map(|address| address.ip()),
        flags: flags.map(|(_, flag)| flag).collect(),
        primary: match line.primary {
            Some(id) => Some(NodeId::parse(id)?),
            None => None,
        },
        epoch: line.epoch,
        connected: line.is_connected,
        slots: slots.collect::<Option<_>>()?,
    };
    Some((NodeId::parse(line.id)?, member))
}

pub(crate) fn number<T: std::str::FromStr>(text: &str, name: &str) -> Option<T> {
    field(text, name)?.parse().ok()
}

/// Value of the line `name:value`.
pub(crate) fn field<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines()
        .find_map(|line| line.strip_prefix(name)?.strip_prefix(':'))
        .map(str::trim_end)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const NODES: &str = "\
07c37dfeb235213a872192d90877d0cd55635b91 192.0.2.4:6379@16379,cache-1,shard-id=69bc slave e7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca 0 1426238317239 4 connected
67ed2db8d677e59ec4a4cefb06858cf2a1a89fa1 :0@0 master,fail,noaddr - 0 1426238316232 2 disconnected 5461-10922
e7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca 192.0.2.1:6379@16379 myself,master - 0 0 1 connected 0-5460 10923 [93-<-292f8b365bb7edb5e285caf0b7e6ddc7265d2f4f]
a24df5ef0d3a2e7f1b5f5b6dbd0bc7ba4d5d0a3c 2001:db8::7:6379@16379 handshake - 0 0 0 disconnected
";
    const CLUSTER_INFO: &str = "cluster_enabled:1\r\ncluster_state:fail\r\n";
    const INFO: &str =
        "# Server\r\nredis_version:7.2.4\r\nvalkey_version:9.1.0\r\n\r\nrole:master\r\n";

    #[test]
    fn a_view_contains_the_answers_of_the_node() {
        let view = NodeView::parse(NODES, CLUSTER_INFO, INFO, 7).unwrap();
        assert_eq!(view.id.as_str(), "e7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca");
        assert_eq!(
            (view.version.as_str(), view.serves, view.stray_keys),
            ("9.1.0", false, 0)
        );
        assert_eq!(view.replication, Replication::Primary);
        let myself = view.myself().unwrap();
        assert_eq!(myself.slots.len(), 5462);
        let open = OpenSlot {
            slot: SlotRange::new(93, 93).unwrap(),
            target: view.id.clone(),
        };
        assert_eq!(view.moves.open, [open]);
        assert_eq!(myself.address, Some("192.0.2.1".parse().unwrap()));
        let by_prefix = |prefix: &str| {
            let found = view
                .members
                .iter()
                .find(|(id, _)| id.as_str().starts_with(prefix));
            found.unwrap().1
        };
        assert_eq!(by_prefix("07c3").primary.as_ref(), Some(&view.id));
        let failed = by_prefix("67ed");
        assert_eq!(failed.address, None);
        assert!(failed.is(Flag::Failed) && !failed.connected && failed.slots.len() == 5462);
        let introduced = by_prefix("a24d");
        assert!(introduced.is(Flag::Handshake));
        assert_eq!(introduced.address, Some("2001:db8::7".parse().unwrap()));
    }

    #[test]
    fn a_replica_reports_whether_it_is_connected_and_whether_its_data_is_outdated() {
        for (status, link_up, outdated_keys) in [
            ("up", true, None),
            ("down", false, None),
            ("down\r\nmaster_link_down_since_seconds:9", false, None),
            ("down\r\nmaster_link_down_since_seconds:900", false, Some(5)),
            ("down\r\nmaster_link_down_since_seconds:-1", false, Some(5)),
        ] {
            let info =
                format!("redis_version:7.0.15\r\nrole:slave\r\nmaster_link_status:{status}\r\n");
            let view = NodeView::parse(NODES, CLUSTER_INFO, &info, 5).unwrap();
            let expected = Replication::Replica {
                link_up,
                outdated_keys,
            };
            assert_eq!(view.replication, expected, "{status}");
        }
    }

    #[test]
    fn a_node_reports_that_it_cannot_write_to_its_volume() {
        for (status, writes_fail) in [("ok", false), ("err", true)] {
            let info = format!("{INFO}aof_last_write_status:{status}\r\n");
            let view = NodeView::parse(NODES, CLUSTER_INFO, &info, 0).unwrap();
            assert_eq!(view.writes_fail, writes_fail);
        }
    }

    #[test]
    fn an_error_names_the_part_that_cannot_be_parsed() {
        let cut = &NODES[..60];
        let quoted = ParseError::Line(cut.to_owned());
        assert_eq!(NodeView::parse(cut, CLUSTER_INFO, INFO, 0), Err(quoted));
        assert_eq!(
            NodeView::parse("", CLUSTER_INFO, INFO, 0),
            Err(ParseError::NoMyself)
        );
        let no_state = NodeView::parse(NODES, "", INFO, 0);
        assert_eq!(no_state, Err(ParseError::NoField("cluster_state")));
        let beyond = NODES.replace("0-5460", "0-16384");
        assert!(NodeView::parse(&beyond, CLUSTER_INFO, INFO, 0).is_err());
    }

    proptest! {
        #[test]
        fn any_text_is_parsed_or_refused(nodes in ".{0,200}", info in ".{0,100}") {
            let refused = NodeView::parse(&nodes, &info, &info, 0);
            prop_assert!(refused.is_err());
        }

        #[test]
        fn a_changed_byte_never_creates_further_slots(at in 0..NODES.len(), byte in 32_u8..127) {
            let mut bytes = NODES.as_bytes().to_vec();
            bytes[at] = byte;
            let text = String::from_utf8(bytes).unwrap();
            if let Ok(view) = NodeView::parse(&text, CLUSTER_INFO, INFO, 0) {
                let all: u32 = view.members.values().map(|member| member.slots.len()).sum();
                prop_assert!(all <= 2 * u32::from(super::super::slots::SLOTS));
            }
        }
    }
}
