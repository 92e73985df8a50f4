//! The cluster as all its nodes together report it.

use std::net::IpAddr;

use super::{cause::CacheCause, placement::ShardZones};
use crate::protocols::valkey::{
    action::NodeRef,
    reading::{CacheReading, Flag, Member, NodeId, NodeView, Replication, State},
    shape::{Shape, Size},
    slots::{SLOTS, Slots},
};

/// The nodes of a cache and their views of the cluster.
pub(super) struct ClusterView<'a> {
    pub(super) shape: &'a Shape,
    /// The nodes that belong to the cluster. During a resizing these are more than the wanted ones.
    pub(super) size: Size,
    /// Nodes that answer, in the order of shards and indices.
    pub(super) live: Vec<LiveNode<'a>>,
    /// Nodes that do not answer.
    pub(super) missing: Vec<MissingNode<'a>>,
    /// By shard.
    owners: Vec<SlotOwner<'a>>,
}

pub(super) struct MissingNode<'a> {
    pub(super) name: String,
    pub(super) shard: u16,
    /// `None` if the node was not asked.
    pub(super) state: Option<&'a State>,
}

/// A node that answers.
#[derive(Clone)]
pub(super) struct LiveNode<'a> {
    pub(super) name: String,
    pub(super) shard: u16,
    pub(super) index: u16,
    pub(super) address: IpAddr,
    pub(super) zone: Option<&'a str>,
    pub(super) view: &'a NodeView,
}

/// The node of one shard that owns slots, by all views.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SlotOwner<'a> {
    /// No node knows one.
    Unassigned,
    /// All nodes agree on one.
    One(&'a NodeId),
    /// Some nodes know one owner, the others none.
    Spreading(&'a NodeId),
    /// The nodes know different owners.
    Disputed,
    /// A node knows several owners.
    Split,
}

impl<'a> ClusterView<'a> {
    pub(super) fn of(
        shape: &'a Shape,
        size: Size,
        reading: &'a CacheReading,
    ) -> Result<Self, CacheCause> {
        let (mut live, mut missing): (Vec<LiveNode<'a>>, Vec<_>) = (Vec::new(), Vec::new());
        for (shard, index) in size.positions() {
            let name = shape.pod(shard, index);
            let node = reading.nodes.get(&name);
            match node.map(|node| (&node.state, node.address)) {
                Some((State::Up(view), Some(address))) => live.push(LiveNode {
                    name,
                    shard,
                    index,
                    address,
                    zone: node.and_then(|node| node.zone.as_deref()),
                    view,
                }),
                state => missing.push(MissingNode {
                    name,
                    shard,
                    state: state.map(|(state, _)| state),
                }),
            }
        }
        for (position, one) in live.iter().enumerate() {
            if let Some(other) = live[position + 1..]
                .iter()
                .find(|other| other.view.id == one.view.id)
            {
                return Err(CacheCause::DuplicateIdentity {
                    one: one.name.clone(),
                    other: other.name.clone(),
                });
            }
        }
        let owners = (0..size.shards).map(|shard| owner(&live, shard)).collect();
        Ok(Self {
            shape,
            size,
            live,
            missing,
            owners,
        })
    }

    /// Whether all nodes answer. An identity that none of them has then belongs to a volume that
    /// does not exist any more.
    pub(super) fn is_complete(&self) -> bool {
        self.missing.is_empty()
    }

    pub(super) fn by_id(&self, id: &NodeId) -> Option<&LiveNode<'a>> {
        self.live.iter().find(|node| node.view.id == *id)
    }

    pub(super) fn nodes_of(&self, shard: u16) -> impl Iterator<Item = &LiveNode<'a>> {
        self.live.iter().filter(move |node| node.shard == shard)
    }

    pub(super) fn owner(&self, shard: u16) -> SlotOwner<'a> {
        let owner = self.owners.get(usize::from(shard));
        owner.copied().unwrap_or(SlotOwner::Unassigned)
    }

    /// The primary of a shard, if it answers and all nodes agree on it.
    pub(super) fn primary(&self, shard: u16) -> Option<&LiveNode<'a>> {
        match self.owner(shard) {
            SlotOwner::One(id) => self.by_id(id),
            _ => None,
        }
    }

    /// The primary of a shard, also if the shard has no slots. Such a shard may have several
    /// primaries until they are attached to this one.
    pub(super) fn leader(&self, shard: u16) -> Option<&LiveNode<'a>> {
        if self.owner(shard) != SlotOwner::Unassigned {
            return self.primary(shard);
        }
        let is_followed = |node: &LiveNode<'_>| {
            self.nodes_of(shard)
                .any(|other| other.follows(&node.view.id))
        };
        let primaries = self.primaries().filter(|node| node.shard == shard);
        primaries.min_by_key(|node| (node.view.moves.open.is_empty(), !is_followed(node)))
    }

    /// The nodes that are no replicas, with or without slots.
    pub(super) fn primaries(&self) -> impl Iterator<Item = &LiveNode<'a>> {
        let nodes = self.live.iter();
        nodes.filter(|node| node.view.replication == Replication::Primary)
    }

    /// The slots that have an owner in any view.
    pub(super) fn known_slots(&self) -> Slots {
        let members = self.live.iter().flat_map(|node| node.view.members.values());
        members.flat_map(|member| member.slots.ranges()).collect()
    }

    /// Number of primaries with slots, including those that do not answer. They vote in elections.
    pub(super) fn voters(&self) -> usize {
        let counts = self.live.iter().map(|node| node.owners().count());
        counts.max().unwrap_or(0)
    }

    /// Whether slots have no owner, or one whose shard is unknown: it does not answer, and no node
    /// replicates it.
    pub(super) fn has_lost_slots(&self) -> bool {
        let mut owners = self.live.iter().flat_map(LiveNode::owners);
        self.known_slots().len() < u32::from(SLOTS)
            || owners.any(|(id, _)| shard_of(&self.live, id).is_none())
    }

    /// Whether all nodes that answer know the same owner of each slot, and all owners answer.
    pub(super) fn agrees(&self) -> bool {
        let Some(first) = self.live.first() else {
            return false;
        };
        let owned: u32 = first.owners().map(|(_, slots)| slots.len()).sum();
        owned == u32::from(SLOTS)
            && first.owners().all(|(id, _)| self.by_id(id).is_some())
            && self.has_one_view()
    }

    /// Whether all nodes that answer know the same owners.
    pub(super) fn has_one_view(&self) -> bool {
        let is_same = |pair: &[LiveNode<'_>]| pair[0].owners().eq(pair[1].owners());
        self.live.windows(2).all(is_same)
    }

    /// The slots that no node that answers claims. If all nodes answer, waiting cannot bring them back.
    pub(super) fn unclaimed_slots(&self) -> Slots {
        let claimed: Vec<_> = self.live.iter().map(LiveNode::slots).collect();
        let claimed: Slots = claimed.iter().flat_map(Slots::ranges).collect();
        claimed.others()
    }

    /// Whether the nodes agree, and no slot is being moved.
    pub(super) fn is_settled(&self) -> bool {
        let is_idle =
            |node: &LiveNode<'_>| !node.view.moves.is_running && node.view.moves.open.is_empty();
        self.agrees() && self.primaries().all(is_idle)
    }

    /// Zones of the wanted nodes of each wanted shard. `may_change`: whether another node of a shard
    /// may become its primary.
    pub(super) fn zones<'v>(
        &'v self,
        primary: impl Fn(u16) -> Option<&'v LiveNode<'a>>,
        may_change: impl Fn(u16) -> bool,
    ) -> Result<Vec<ShardZones<'a>>, CacheCause> {
        let wanted = self.shape.size;
        let zone = |node: &LiveNode<'a>| {
            let pod = node.name.clone();
            node.zone.ok_or(CacheCause::ZoneUnknown { pod })
        };
        let of_shard = |shard| {
            let primary = primary(shard).ok_or(CacheCause::Converging)?;
            let replicas = self.nodes_of(shard).filter(|node| {
                node.index != primary.index
                    && wanted.contains(shard, node.index)
                    && may_change(shard)
            });
            Ok(ShardZones {
                primary: zone(primary)?,
                replicas: replicas.map(zone).collect::<Result<_, _>>()?,
            })
        };
        (0..wanted.shards).map(of_shard).collect()
    }

    /// The entries of a node in the views of all others.
    pub(super) fn views_of(&self, id: &NodeId) -> impl Iterator<Item = &'a Member> {
        self.live
            .iter()
            .filter_map(move |node| node.view.members.get(id))
    }

    /// Nodes that cannot write to their volumes.
    pub(super) fn write_errors(&self) -> Option<CacheCause> {
        let failing = self.live.iter().filter(|node| node.view.writes_fail);
        let names: Vec<_> = failing.map(|node| node.name.clone()).collect();
        (!names.is_empty()).then_some(CacheCause::WritesFail(names))
    }

    /// The most severe reason why nodes do not answer. `None` if all answer.
    pub(super) fn absence(&self) -> Option<CacheCause> {
        CacheCause::of_absent(self.missing.iter().map(|it| (it.name.as_str(), it.state)))
    }
}

fn owner<'a>(live: &[LiveNode<'a>], shard: u16) -> SlotOwner<'a> {
    let mut found: Option<&NodeId> = None;
    let mut unknown_to_some = false;
    let nodes: Vec<_> = live.iter().filter(|node| node.shard == shard).collect();
    let belongs = |id: &NodeId| {
        nodes
            .iter()
            .any(|node| node.view.id == *id || node.follows(id))
            && shard_of(live, id) == Some(shard)
    };
    for node in live {
        let mut owners = node.owners().map(|(id, _)| id).filter(|id| belongs(id));
        match (owners.next(), owners.next()) {
            (None, _) => unknown_to_some = true,
            (Some(owner), None) if found.is_none_or(|other| other == owner) => found = Some(owner),
            (Some(_), None) => return SlotOwner::Disputed,
            (Some(_), Some(_)) => return SlotOwner::Split,
        }
    }
    match found {
        Some(owner) if unknown_to_some => SlotOwner::Spreading(owner),
        Some(owner) => SlotOwner::One(owner),
        None => SlotOwner::Unassigned,
    }
}

/// The shard of a node. If the node does not answer, its replicas show it.
fn shard_of(live: &[LiveNode<'_>], id: &NodeId) -> Option<u16> {
    let itself = live.iter().find(|node| node.view.id == *id);
    let node = itself.or_else(|| live.iter().find(|node| node.follows(id)));
    node.map(|node| node.shard)
}

impl<'a> LiveNode<'a> {
    pub(super) fn reference(&self) -> NodeRef {
        NodeRef {
            name: self.name.clone(),
            id: self.view.id.clone(),
            address: self.address,
        }
    }

    /// Whether it knows no owner of any slot, like a node after its first start.
    pub(super) fn is_blank(&self) -> bool {
        self.view
            .members
            .values()
            .all(|member| member.slots.is_empty())
    }

    pub(super) fn has_slots(&self) -> bool {
        self.view
            .myself()
            .is_some_and(|member| !member.slots.is_empty())
    }

    /// Its slots by its own view.
    pub(super) fn slots(&self) -> Slots {
        let myself = self.view.myself();
        myself.map_or_default(|member| member.slots.clone())
    }

    /// The members with slots in its view.
    pub(super) fn owners(&self) -> impl Iterator<Item = (&'a NodeId, &'a Slots)> + use<'a> {
        let members = self.view.members.iter();
        let members = members.filter(|(_, member)| !member.slots.is_empty());
        members.map(|(id, member)| (id, &member.slots))
    }

    pub(super) fn follows(&self, primary: &NodeId) -> bool {
        let myself = self.view.myself();
        myself.is_some_and(|member| member.primary.as_ref() == Some(primary))
    }

    /// Whether it is connected to its primary and has copied all data.
    pub(super) fn is_synced_replica(&self) -> bool {
        matches!(
            self.view.replication,
            Replication::Replica { link_up: true, .. }
        )
    }

    pub(super) fn unexpected_keys(&self) -> CacheCause {
        CacheCause::UnexpectedKeys {
            pod: self.name.clone(),
            keys: self.view.stray_keys,
        }
    }

    /// Whether it knows the current address of the other node.
    pub(super) fn knows(&self, other: &LiveNode<'_>) -> bool {
        self.view.members.get(&other.view.id).is_some_and(|member| {
            member.address == Some(other.address) && !member.is(Flag::Handshake)
        })
    }

    /// Whether it got the address of the other node and waits for an answer.
    pub(super) fn is_meeting(&self, other: &LiveNode<'_>) -> bool {
        self.view
            .members
            .values()
            .any(|member| member.is(Flag::Handshake) && member.address == Some(other.address))
    }

    /// Whether both have been in the same cluster: one knows the other, or both know a third node.
    pub(super) fn shares_cluster(&self, other: &Self) -> bool {
        self.view
            .members
            .iter()
            .filter(|(_, member)| !member.is(Flag::Handshake))
            .any(|(id, _)| other.view.members.contains_key(id))
    }
}
