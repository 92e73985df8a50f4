//! What a node says about itself in its reply to a heartbeat.

use std::{net::SocketAddr, ops::RangeInclusive};

use orlop_contract::cache::cluster_nodes;

use super::SLOTS;
use crate::resp::Value;

/// What a node reports. Only its statement about its own slots is used, because gossip is late.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct View {
    pub(super) epoch: u64,
    pub(super) slots: Vec<RangeInclusive<u16>>,
    /// Slots whose keys move one by one.
    pub(super) open_slots: Vec<u16>,
    /// The nodes that it knows, with their announced host names.
    pub(super) members: Vec<(SocketAddr, String)>,
    /// The primary from which a replica without cluster mode receives writes.
    pub(super) follows: Option<SocketAddr>,
    /// The primaries that a Sentinel names, each with the number of Sentinels that must agree.
    pub(super) votes: Vec<(SocketAddr, usize)>,
}

impl View {
    pub(crate) fn has_slots(&self) -> bool {
        !self.slots.is_empty()
    }

    /// Reads the reply to `CLUSTER NODES` that came from `source`.
    pub(crate) fn of_cluster(text: &str, source: SocketAddr) -> Option<Self> {
        let mut view = Self::default();
        for line in cluster_nodes::parse(text).ok()? {
            if let Some(address) = line.address.filter(|_| !line.has("handshake")) {
                view.members.push((address, line.name.to_owned()));
            }
            // Another address can be a Service, whose next connection leads to another node.
            let is_source = line.address.is_none_or(|own| own == source);
            if line.has("myself") && line.has("master") && is_source {
                view.open_slots = line.open_slots.iter().map(|(slot, _)| *slot).collect();
                (view.epoch, view.slots) = (line.epoch, line.slots);
            }
        }
        view.members.sort();
        Some(view)
    }

    /// Reads the reply to `HELLO` of a server without cluster mode. A primary has all slots.
    pub(crate) fn of_greeting(reply: &Value) -> Option<Self> {
        Some(Self::of_server(reply.get("role")?.text == "master"))
    }

    /// Reads the reply to `ROLE`: <https://valkey.io/commands/role/>.
    pub(crate) fn of_role(reply: &Value) -> Option<Self> {
        let mut view = Self::of_server(reply.items.first()?.text == "master");
        let others = match &reply.items[..] {
            [_, _offset, replicas] => {
                let of_replica = |it: &Value| address(it.items.first()?, it.items.get(1)?);
                replicas.items.iter().filter_map(of_replica).collect()
            }
            [_, host, port, state, _offset] => {
                view.follows = address(host, port).filter(|_| state.text == "connected");
                Vec::from_iter(view.follows)
            }
            _ => return None,
        };
        view.add_members(others);
        Some(view)
    }

    /// Reads the reply to `SENTINEL MASTERS`.
    pub(crate) fn of_sentinel(reply: &Value) -> Option<Self> {
        let vote = |primary: &Value| {
            let address = address(primary.get("ip")?, primary.get("port")?)?;
            Some((address, primary.get("quorum")?.number()?))
        };
        let mut view = Self {
            votes: reply.items.iter().map(vote).collect::<Option<_>>()?,
            ..Self::default()
        };
        view.add_members(view.votes.iter().map(|(address, _)| *address).collect());
        Some(view)
    }

    fn of_server(is_primary: bool) -> Self {
        Self {
            slots: Vec::from_iter(is_primary.then_some(0..=SLOTS - 1)),
            ..Self::default()
        }
    }

    fn add_members(&mut self, addresses: Vec<SocketAddr>) {
        let members = addresses.into_iter().map(|it| (it, String::new()));
        self.members.extend(members);
    }
}

fn address(host: &Value, port: &Value) -> Option<SocketAddr> {
    Some(SocketAddr::new(host.number()?, port.number()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODES: &str = "\
a 127.0.0.1:7000@17000,first myself,master - 0 0 4 connected 0-9 12 [12->-b]
b ::1:7001@17001 master - 0 0 5 connected 10-11
c :0@0 slave,noaddr a 0 0 4 disconnected
";

    #[test]
    fn a_node_claims_only_its_own_slots() {
        let view = View::of_cluster(NODES, "127.0.0.1:7000".parse().unwrap()).unwrap();
        assert_eq!((view.epoch, &view.slots[..]), (4, &[0..=9, 12..=12][..]));
        assert_eq!(view.open_slots, [12]);
        let members = [("127.0.0.1:7000", "first"), ("[::1]:7001", "")];
        let members = members.map(|(address, name)| (address.parse().unwrap(), name.to_owned()));
        assert_eq!(view.members, members);
    }

    #[test]
    fn a_node_behind_another_address_only_names_the_members() {
        let view = View::of_cluster(NODES, "127.0.0.2:6379".parse().unwrap()).unwrap();
        assert_eq!((view.slots.len(), view.members.len()), (0, 2));
    }
}
