//! The nodes, and the primary of each slot.

mod slot;
mod view;
mod witnesses;

use std::{
    collections::{HashSet, hash_map::Entry},
    net::SocketAddr,
    time::Instant,
};

use orlop_contract::cache::cluster_nodes;
pub(crate) use orlop_contract::cache::cluster_nodes::SLOTS;
pub(crate) use view::View;

use crate::{
    id::{Id, IdMap, Ids},
    resp::Session,
};

#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) address: SocketAddr,
    /// Link for heartbeats and invalidations.
    pub(crate) monitor: Option<Id>,
    /// Links that all clients share.
    pub(crate) shared: Vec<(Session, Id)>,
    pub(crate) is_sentinel: bool,
    /// It has owed the reply to a heartbeat for too long.
    pub(crate) is_silent: bool,
    /// Last reply on the present monitor link.
    pub(crate) view: Option<View>,
    pub(crate) tracking: Tracking,
    /// Time at which the last answered heartbeat was sent. The invalidations of all writes that were
    /// acknowledged before it have arrived.
    pub(crate) confirmed: Instant,
    pub(crate) next_heartbeat: Instant,
    /// Earliest time of the next attempt to connect.
    pub(crate) next_connect: Instant,
    /// Last failure since the node has answered.
    pub(crate) failure: Option<String>,
}

/// State of `CLIENT TRACKING` on the monitor link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tracking {
    Off,
    Requested,
    On,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Slot {
    pub(crate) owner: Option<Id>,
    /// The owner has confirmed the slot, and no keys move.
    pub(crate) is_settled: bool,
    /// The slot is settled, and its owner reports changes of keys.
    pub(crate) is_tracked: bool,
    /// A slot that has left and returned between two heartbeats has another epoch.
    epoch: u64,
    /// Changes with each other field. Cached replies of other generations are invalid.
    pub(crate) generation: u32,
}

#[derive(Debug)]
pub(crate) struct Topology {
    pub(crate) nodes: IdMap<Node>,
    slots: Vec<Slot>,
    /// Number of slots of each node that has any.
    slot_counts: IdMap<usize>,
    /// Changes whenever a slot gets another owner.
    pub(crate) version: u64,
    /// The server is no cluster. All keys then count as slot 0.
    pub(crate) is_standalone: bool,
    /// A primary needs [`witnesses`].
    pub(crate) has_sentinels: bool,
    /// A redirect has changed a slot since the last update.
    pub(crate) is_outdated: bool,
    /// Slot for commands without keys. All proxies choose the same one, so that `PUBLISH` counts
    /// their subscribers.
    pub(crate) default_slot: u16,
    pub(crate) served_slots: usize,
    pub(crate) tracked_slots: usize,
    ids: Ids,
}

impl Topology {
    pub(crate) fn new(has_sentinels: bool) -> Self {
        Self {
            nodes: IdMap::default(),
            slots: vec![Slot::default(); SLOTS.into()],
            slot_counts: IdMap::default(),
            version: 0,
            is_standalone: has_sentinels,
            has_sentinels,
            is_outdated: false,
            default_slot: 0,
            served_slots: 0,
            tracked_slots: 0,
            ids: Ids::default(),
        }
    }

    pub(crate) fn slot_of(&self, key: &[u8]) -> u16 {
        if self.is_standalone { 0 } else { slot::of(key) }
    }

    pub(crate) fn slot(&self, slot: u16) -> &Slot {
        &self.slots[usize::from(slot % SLOTS)]
    }

    /// The lowest slot of each primary, in ascending order. `None` if a slot has no known primary.
    pub(crate) fn shards(&self) -> Option<Vec<u16>> {
        if self.is_standalone {
            return Some(vec![0]);
        }
        let (mut owners, mut shards) = (Vec::new(), Vec::new());
        for (number, slot) in (0..).zip(&self.slots) {
            let owner = slot.owner?;
            if !owners.iter().rev().any(|other| *other == owner) {
                owners.push(owner);
                shards.push(number);
            }
        }
        Some(shards)
    }

    pub(crate) fn has_several_shards(&self) -> bool {
        self.slot_counts.len() > 1
    }

    /// Whether the primary of the slot answers heartbeats.
    pub(crate) fn is_served(&self, slot: u16) -> bool {
        let owner = self.slot(slot).owner.and_then(|id| self.nodes.get(&id));
        owner.is_some_and(|node| node.view.is_some() && !node.is_silent)
    }

    pub(crate) fn owns_slots(&self, node: Id) -> bool {
        self.slot_counts.contains_key(&node)
    }

    /// The node with this address. It is added if it is new.
    pub(crate) fn node_at(&mut self, address: SocketAddr, now: Instant) -> Id {
        if let Some((id, _)) = self.nodes.iter().find(|(_, node)| node.address == address) {
            return *id;
        }
        let node = Node {
            address,
            monitor: None,
            shared: Vec::new(),
            is_sentinel: false,
            is_silent: false,
            view: None,
            tracking: Tracking::Off,
            confirmed: now,
            next_heartbeat: now,
            next_connect: now,
            failure: None,
        };
        let id = self.ids.next();
        self.nodes.insert(id, node);
        id
    }

    /// Addresses of the nodes that any node knows.
    pub(crate) fn members(&self) -> HashSet<SocketAddr> {
        self.all_members().map(|(address, _)| *address).collect()
    }

    /// Address of the target of a redirect from the node `source`.
    pub(crate) fn endpoint(&self, text: &str, source: Id) -> Option<SocketAddr> {
        cluster_nodes::address(text).or_else(|| {
            let (host, port) = text.rsplit_once(':')?;
            let ip = if host.is_empty() {
                self.nodes.get(&source)?.address.ip()
            } else {
                self.all_members().find(|(_, name)| name == host)?.0.ip()
            };
            Some(SocketAddr::new(ip, port.parse().ok()?))
        })
    }

    /// Notes that a server has refused a command for a slot, and asks all nodes for their slots.
    pub(crate) fn unsettle(&mut self, slot: u16, new_owner: Option<Id>, now: Instant) {
        let present = *self.slot(slot);
        let unsettled = Slot {
            owner: new_owner.or(present.owner),
            is_settled: false,
            is_tracked: false,
            ..present
        };
        if unsettled == present {
            return;
        }
        self.set(usize::from(slot % SLOTS), unsettled);
        self.is_outdated = true;
        for node in self.nodes.values_mut() {
            node.next_heartbeat = now;
        }
    }

    /// Gives each slot to the node that claims it with the highest epoch. A slot that nobody claims
    /// keeps its owner. With Sentinels, only the claim of a primary with witnesses counts.
    pub(crate) fn update(&mut self) {
        let witnessed = witnesses::primary(&self.nodes);
        let unclaimed = |slot: &Slot| Slot {
            owner: slot.owner.filter(|_| !self.has_sentinels),
            ..Slot::default()
        };
        let mut slots: Vec<_> = self.slots.iter().map(unclaimed).collect();
        let mut is_claimed = vec![false; slots.len()];
        for (id, node) in &self.nodes {
            let is_believed = !self.has_sentinels || witnessed == Some(*id);
            let Some(view) = node.view.as_ref().filter(|_| is_believed) else {
                continue;
            };
            for number in view.slots.iter().cloned().flatten() {
                let index = usize::from(number);
                let was_owner = self.slots[index].owner == Some(*id);
                if is_claimed[index] && (view.epoch, was_owner) <= (slots[index].epoch, false) {
                    continue;
                }
                let is_settled = !view.open_slots.contains(&number);
                is_claimed[index] = true;
                slots[index] = Slot {
                    owner: Some(*id),
                    is_settled,
                    is_tracked: is_settled && node.tracking == Tracking::On,
                    epoch: view.epoch,
                    generation: 0,
                };
            }
        }
        self.served_slots = is_claimed.iter().filter(|is| **is).count();
        self.tracked_slots = slots.iter().filter(|slot| slot.is_tracked).count();
        let default_slot = (0..SLOTS).find(|slot| is_claimed[usize::from(*slot)]);
        let default_slot = default_slot.unwrap_or_default();
        self.version += u64::from(default_slot != self.default_slot);
        self.default_slot = default_slot;
        self.is_outdated = false;
        for (index, slot) in slots.into_iter().enumerate() {
            self.set(index, slot);
        }
    }

    fn set(&mut self, index: usize, mut slot: Slot) {
        let present = &mut self.slots[index];
        slot.generation = present.generation;
        if slot == *present {
            return;
        }
        slot.generation = slot.generation.wrapping_add(1);
        let previous = std::mem::replace(present, slot).owner;
        if slot.owner == previous {
            return;
        }
        self.version += 1;
        if let Some(owner) = slot.owner {
            *self.slot_counts.entry(owner).or_default() += 1;
        }
        if let Some(Entry::Occupied(mut count)) = previous.map(|id| self.slot_counts.entry(id)) {
            *count.get_mut() -= 1;
            if *count.get() == 0 {
                count.remove();
            }
        }
    }

    fn all_members(&self) -> impl Iterator<Item = &(SocketAddr, String)> {
        let views = self.nodes.values().filter_map(|node| node.view.as_ref());
        views.flat_map(|view| &view.members)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(topology: &mut Topology, port: u16, epoch: u64, slots: &str) -> Id {
        let address = SocketAddr::from(([127, 0, 0, 1], port));
        let text = format!("a {address}@1,name-{port} myself,master - 0 0 {epoch} up {slots}");
        let id = topology.node_at(address, Instant::now());
        let node = topology.nodes.get_mut(&id).unwrap();
        (node.view, node.tracking) = (View::of_cluster(&text, address), Tracking::On);
        topology.update();
        id
    }

    #[test]
    fn the_claim_with_the_highest_epoch_wins() {
        let mut topology = Topology::new(false);
        let old = report(&mut topology, 1, 1, "0-16383");
        let new = report(&mut topology, 2, 2, "7");
        report(&mut topology, 1, 1, "0-16383");
        assert_eq!(topology.slot(6).owner, Some(old));
        assert_eq!(topology.slot(7).owner, Some(new));
        assert_eq!(topology.shards(), Some(vec![0, 7]));
    }

    #[test]
    fn a_node_owns_slots_until_its_last_one_has_another_owner() {
        let mut topology = Topology::new(false);
        let old = report(&mut topology, 1, 1, "0-1");
        let new = report(&mut topology, 2, 2, "0");
        assert!(topology.owns_slots(old) && topology.owns_slots(new));
        topology.unsettle(1, Some(new), Instant::now());
        assert!(!topology.owns_slots(old) && topology.owns_slots(new));
    }

    #[test]
    fn an_open_slot_and_a_new_epoch_start_a_generation() {
        let mut topology = Topology::new(false);
        report(&mut topology, 1, 1, "0-9");
        let before = *topology.slot(5);
        report(&mut topology, 1, 1, "0-9 [4->-b]");
        assert!(!topology.slot(4).is_tracked);
        assert_eq!(*topology.slot(5), before);
        report(&mut topology, 1, 3, "0-9");
        assert_ne!(topology.slot(5).generation, before.generation);
    }

    #[test]
    fn a_redirect_can_name_a_host_or_only_a_port() {
        let mut topology = Topology::new(false);
        let source = report(&mut topology, 1, 1, "0");
        let expected = Some(SocketAddr::from(([127, 0, 0, 1], 9)));
        assert_eq!(topology.endpoint("name-1:9", source), expected);
        assert_eq!(topology.endpoint(":9", source), expected);
        assert_eq!(topology.endpoint("unknown:9", source), None);
    }
}
