//! The replica set as its nodes report it, and the next step towards the spec.
//!
//! The members are always the nodes from 0 up to some number. MongoDB stores that list, so the status
//! needs no record of it. MongoDB also elects the primary and copies data to a new member. The operator
//! never forces a configuration, because that can lose acknowledged writes.

use std::collections::BTreeSet;

use crate::protocols::mongodb::{Members, Node, Primary, Role};

#[derive(Clone, Copy)]
pub(super) struct Group<'a> {
    pub(super) reading: &'a Members,
}

/// What the spec and the StatefulSets ask for.
pub(super) struct Goal<'a> {
    pub(super) members: u8,
    /// Number of nodes that have a StatefulSet after this pass.
    pub(super) nodes: u8,
    /// Whether it may start without data. A shard that has lost its volumes must not.
    pub(super) may_initiate: bool,
    /// Fingerprint of the password of the clients. `None` if their user is at the routers.
    pub(super) credentials: Option<&'a str>,
    /// Least number of the election of the primary.
    pub(super) term: i64,
    /// Value of the annotation that asks for a switchover.
    pub(super) switchover: Option<&'a str>,
    /// Nodes whose pods must be replaced.
    pub(super) outdated: &'a BTreeSet<u8>,
    /// Whether all pods are ready, and were so before the reading.
    pub(super) is_calm: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Initiate,
    RaiseTerm,
    SetUser,
    /// The new number of members, which differs by one from the present number.
    Resize(u8),
    /// The primary steps down.
    HandOver,
    Restart(u8),
}

/// The primary, with the number of its node and of all members.
#[derive(Clone, Copy)]
pub(super) struct Leader<'a> {
    pub(super) node: u8,
    pub(super) members: u8,
    pub(super) view: &'a Primary,
}

impl<'a> Group<'a> {
    /// The next step. `None` if the goal is reached, or if no step is safe now.
    pub(super) fn step(self, goal: &Goal<'_>) -> Option<Step> {
        let Some(leader) = self.leader() else {
            return (goal.may_initiate && self.are_empty(goal.nodes)).then_some(Step::Initiate);
        };
        if leader.view.term < goal.term {
            return Some(Step::RaiseTerm);
        }
        if goal.credentials.is_some() && leader.view.credentials.as_deref() != goal.credentials {
            return Some(Step::SetUser);
        }
        let members = leader.members;
        if members > goal.members {
            return self.shrink(leader);
        }
        if members < goal.members {
            let next = self.is_empty(members) || self.own().any(|(node, ..)| node == members);
            let has_data = self.role(members) != Some(&Role::TooStale);
            return (self.is_complete() && next && has_data).then_some(Step::Resize(members + 1));
        }
        let has_successor = (0..members).any(|node| node != leader.node && self.is_current(node));
        if has_successor && goal.switchover == Some(&leader.view.since) {
            return Some(Step::HandOver);
        }
        self.restart(leader, goal.outdated).filter(|_| goal.is_calm)
    }

    /// Removes the last member, also a lost one, if the others have a majority without it.
    fn shrink(self, leader: Leader<'_>) -> Option<Step> {
        let last = leader.members - 1;
        let staying = (0..last).filter(|node| self.is_current(*node)).count();
        let step = if leader.node == last {
            Step::HandOver
        } else {
            Step::Resize(last)
        };
        (staying > usize::from(last / 2)).then_some(step)
    }

    /// The secondaries restart first. Then the primary hands over, and is a secondary too.
    fn restart(self, leader: Leader<'_>, outdated: &BTreeSet<u8>) -> Option<Step> {
        let may_stop = |node: u8| (0..leader.members).all(|it| it == node || self.is_current(it));
        let mut secondaries = outdated.iter().copied().filter(|node| *node != leader.node);
        let is_last = outdated.iter().eq([&leader.node]) && may_stop(leader.node);
        let next = secondaries.rfind(|node| may_stop(*node)).map(Step::Restart);
        next.or((is_last && leader.members > 1).then_some(Step::HandOver))
    }

    /// Number of nodes that must run. A node stops only when a majority knows that it is no member.
    /// `has_run`: whether the replica set is known to exist.
    pub(super) fn nodes(self, wanted: u8, existing: u8, has_run: bool) -> u8 {
        let needed = match self.leader() {
            Some(leader) if leader.view.is_committed => leader.members,
            None if !has_run && self.is_empty(0) && self.own().next().is_none() => 0,
            // The volumes of a deleted database can have more members than the new spec.
            _ => {
                let members = self.own().filter(|(.., role)| **role != Role::Removed);
                members
                    .map(|(_, members, _)| members)
                    .fold(existing, u8::max)
            }
        };
        needed.max(wanted)
    }

    /// How far the slowest copy of the data has come.
    pub(super) fn copy_percent(self) -> Option<u8> {
        let copies = self.own().filter_map(|(.., role)| match role {
            Role::Copying(percent) => Some(*percent),
            _ => None,
        });
        copies.min()
    }

    /// A replaced primary that is cut off takes some seconds to notice it, so the newest one counts.
    pub(super) fn leader(self) -> Option<Leader<'a>> {
        let leaders = self.own().filter_map(|(node, members, role)| match role {
            Role::Primary(view) => Some(Leader {
                node,
                members,
                view,
            }),
            _ => None,
        });
        leaders.max_by_key(|leader| leader.view.term)
    }

    /// Whether the node is the primary, or a secondary that could take over.
    pub(super) fn is_current(self, node: u8) -> bool {
        self.leader().is_some_and(|leader| {
            leader.node == node
                || leader.view.followers.contains(&node)
                    && self.role(node) == Some(&Role::Secondary)
        })
    }

    /// Whether all members are current and vote.
    pub(super) fn is_complete(self) -> bool {
        self.leader().is_some_and(|leader| {
            leader.view.is_committed && (0..leader.members).all(|node| self.is_current(node))
        })
    }

    /// `None` for a node that is silent, empty, or from another replica set.
    pub(super) fn role(self, node: u8) -> Option<&'a Role> {
        self.own()
            .find(|(it, ..)| *it == node)
            .map(|(.., role)| role)
    }

    /// Whether the volume of the node is from another replica set than that of the first node.
    pub(super) fn is_foreign(self, node: u8) -> bool {
        matches!(self.reading.get(&node), Some(Node::Configured { .. }))
            && self.role(node).is_none()
    }

    /// Whether each of the first `count` nodes says that it is empty. A silent one may have the data.
    pub(super) fn are_empty(self, count: u8) -> bool {
        (0..count).all(|node| self.is_empty(node))
    }

    fn is_empty(self, node: u8) -> bool {
        self.reading.get(&node) == Some(&Node::Empty)
    }

    /// Number, number of members and role of each node that is in the same replica set as the first one.
    fn own(self) -> impl Iterator<Item = (u8, u8, &'a Role)> {
        let mut first = None;
        self.reading
            .iter()
            .filter_map(move |(node, state)| match state {
                Node::Configured {
                    set_id,
                    members,
                    role,
                } if *first.get_or_insert(set_id) == set_id => Some((*node, *members, role)),
                _ => None,
            })
    }
}
