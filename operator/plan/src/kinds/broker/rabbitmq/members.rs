//! How a RabbitMQ cluster grows and shrinks, one node at a time.
//!
//! The status records how many nodes exist, and whether the last one is being removed. A pass either
//! changes that record or acts on it.
//!
//! **Growth.** A node is added while all others are in sync. Two empty nodes never start together, because
//! they could form a second cluster. When all nodes exist, every quorum queue gets a member on each.
//!
//! RabbitMQ first starts a copy and then makes it a member. If the operator or a node stops in between, the
//! *stray* copy stays, and the queue can never get a member on that node. A Job deletes it.
//!
//! **Streams.** A node refuses the consumers of a stream of which it has no copy. So each stream gets one on every
//! node too. The management interface has no call for that, so Jobs add and delete these copies.
//!
//! **Removal.** It begins while all nodes are in sync, and every queue and stream is on the nodes that stay.
//! They give up their copies on the node, a Job lets the node leave, and then its pod is deleted.
//! Its claim stays, and is marked as empty until the node is added again. Otherwise a broker that is deleted
//! and applied again would start all such nodes together.

use orlop_crds::{Fix, broker_tier::RabbitMq};

use crate::{
    kinds::broker::status::Pass,
    program::job,
    protocols::rabbitmq::{
        action::{Action, Member},
        reading::{BrokerReading, Cluster, Placement, QueueKind},
    },
    tier::{is_emptied, nodes::Nodes},
};

/// Most changes of members in one pass. Each takes a moment, and a broker may have a thousand queues.
const CHANGES_MAX: usize = 32;
/// Older versions can run with a metadata store that does not recover from a network partition.
const VERSION_MIN: [u32; 2] = [4, 3];

/// The record in the status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Members {
    /// Number of nodes that exist.
    pub(super) count: u8,
    /// Whether the last of them is being removed.
    pub(super) is_removing: bool,
}

/// What a pass does about the members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    /// The cluster is as declared, as far as it is known.
    None,
    /// A change is due, but not all nodes are in sync.
    Wait,
    /// A change cannot be made. The text is the cause.
    Blocked(String, Fix),
    Record(Members),
    ChangeQueues(Vec<Action>),
    /// The stray copies on the node with this index are deleted.
    Clean(u8),
    /// The node with this index lacks a copy of this stream, and maybe of others.
    AddStreams(u8, String),
    /// The last node still has a copy of this stream, and maybe of others.
    DropStreams(String),
    /// The last node has no queues, and leaves the cluster.
    Leave,
    /// The last node has left, and its pod is deleted.
    Delete,
    /// The claim of this node gets or loses its mark.
    MarkClaim {
        index: u8,
        is_emptied: bool,
    },
    /// The nodes with these indices serve clients, but belong to another cluster than the others.
    Split(Vec<u8>),
}

impl Step {
    /// Whether the step changes copies of streams. Its Job fails while a copy is behind, and is repeated.
    pub(super) const fn changes_streams(&self) -> bool {
        matches!(self, Self::AddStreams(..) | Self::DropStreams(_))
    }
}

impl Members {
    /// The record, or in the first pass the nodes that a deleted broker has left. They must all start,
    /// because a node with data waits for a majority of the nodes that it knows.
    pub(super) fn of(pass: Pass<'_>, nodes: &Nodes) -> Self {
        let is_left = |index: &u8| {
            let claim = nodes.claim(*index, pass.observed);
            let set = pass.observed.stateful_set(&nodes.set_name(*index));
            set.is_some() || claim.is_some_and(|claim| !is_emptied(claim))
        };
        let left = || (0..RabbitMq::NODES_MAX).rfind(is_left).unwrap_or(0) + 1;
        let count = nodes.recorded_members.unwrap_or_else(left);
        Self {
            count,
            is_removing: count > 1 && pass.recorded.is_some_and(|it| it.is_removing_member),
        }
    }

    /// Number of nodes without the one that is being removed.
    pub(super) fn staying(self) -> u8 {
        self.count - u8::from(self.is_removing)
    }

    /// Whether the cluster is as declared, except for copies of streams. One damaged stream must neither make the
    /// broker unready nor keep its nodes from restarting.
    pub(super) fn are_settled(self, nodes: &Nodes, step: &Step) -> bool {
        match step {
            Step::None => true,
            Step::AddStreams(..) => self.count == nodes.wanted && !self.is_removing,
            _ => false,
        }
    }

    /// Whether the nodes that stay run and have nearly all messages of their queues.
    pub(super) fn are_in_sync(self, nodes: &Nodes, reading: &BrokerReading) -> bool {
        let mut hosts = (0..self.staying()).map(|index| nodes.host(index));
        let has_all = |it: &Cluster| hosts.all(|host| it.in_sync.contains(&host));
        self.count == 1 || reading.cluster.as_ref().is_some_and(has_all)
    }

    /// Whether each quorum queue survives the stop of any one node.
    pub(super) fn are_complete(self, nodes: &Nodes, reading: &BrokerReading) -> bool {
        let mut placements = reading.cluster.iter().flat_map(|it| &it.placements);
        !self.is_removing
            && self.count >= 3
            && self.are_in_sync(nodes, reading)
            && placements.all(|it| !it.is_quorum() || it.nodes.len() >= 3)
    }

    /// `reading` is a recent answer from a time at which the staying nodes were ready.
    pub(super) fn step(
        self,
        pass: Pass<'_>,
        nodes: &Nodes,
        reading: Option<&BrokerReading>,
    ) -> Step {
        // A node is ready only after it has joined a cluster, or has begun one.
        let is_outside = |index: &u8| {
            let cluster = reading.and_then(|reading| reading.cluster.as_ref());
            cluster.is_some_and(|cluster| !cluster.members.contains(&nodes.host(*index)))
        };
        let outside: Vec<_> = (0..self.staying()).filter(is_outside).collect();
        if !outside.is_empty() {
            return Step::Split(outside);
        }
        let reading = reading.filter(|reading| self.are_in_sync(nodes, reading));
        let Some(reading) = reading else {
            let is_due = self.is_removing || self.count != nodes.wanted;
            return if is_due { Step::Wait } else { Step::None };
        };
        if self.count < nodes.wanted && !self.is_removing {
            let marking = mark_claim(pass, nodes, self.count, false);
            return marking.unwrap_or_else(|| self.grow(reading));
        }
        let Some(cluster) = &reading.cluster else {
            return Step::None;
        };
        if self.may_keep_last(pass, nodes, cluster) {
            return Step::Record(Self {
                is_removing: false,
                ..self
            });
        }
        let has_stray = |index: &u8| {
            let mut strays = cluster.strays.iter();
            strays.any(|((host, _), polls)| {
                *host == nodes.host(*index) && *polls >= Cluster::STRAY_POLLS
            })
        };
        if let Some(index) = (0..self.staying()).find(has_stray) {
            return Step::Clean(index);
        }
        let lasting = self.staying().min(nodes.wanted);
        let added = missing_members(cluster, nodes, lasting);
        if !added.is_empty() {
            return Step::ChangeQueues(added);
        }
        let add_streams = |index| {
            let host = nodes.host(index);
            let missing = cluster.streams_without(&host).next()?;
            Some(Step::AddStreams(index, missing.queue.clone()))
        };
        if let Some(step) = (0..lasting).find_map(add_streams) {
            return step;
        }
        if self.count == nodes.wanted && !self.is_removing {
            return Step::None;
        }
        self.shrink(pass, nodes, cluster)
    }

    /// Whether the node that is being removed is declared again, and has not begun to leave. Otherwise a stream or a
    /// classic queue that holds up the removal would do so for ever.
    fn may_keep_last(self, pass: Pass<'_>, nodes: &Nodes, cluster: &Cluster) -> bool {
        let host = nodes.host(self.count - 1);
        let has_ended = |job| job::result(job, pass.observed).is_some();
        self.is_removing
            && self.count <= nodes.wanted
            && cluster.in_sync.contains(&host)
            && cluster
                .placements
                .iter()
                .any(|queue| queue.nodes.contains(&host))
            && pass.observed.jobs().all(has_ended)
    }

    fn grow(self, reading: &BrokerReading) -> Step {
        let version = reading
            .version
            .split('.')
            .map_while(|part| part.parse::<u32>().ok());
        if version.lt(VERSION_MIN) {
            let cause = format!("RabbitMQ {} is too old for a cluster", reading.version);
            // RabbitMQ 4.3 only supports an upgrade from 4.2, and only with all feature flags enabled.
            let fix = "upgrade `image` to 4.3 or newer, one minor version at a time, and run \
                       `rabbitmqctl enable_feature_flag all` in the pod before each step";
            return Step::Blocked(cause, Fix::change("image", fix));
        }
        Step::Record(Self {
            count: self.count + 1,
            is_removing: false,
        })
    }

    fn shrink(self, pass: Pass<'_>, nodes: &Nodes, cluster: &Cluster) -> Step {
        let last = self.count - 1;
        let host = nodes.host(last);
        if self.is_removing && !cluster.members.contains(&host) {
            let has_pod = pass.observed.pod(&nodes.pod_name(last)).is_some();
            let has_set = pass.observed.stateful_set(&nodes.set_name(last)).is_some();
            let without = Self {
                count: last,
                is_removing: false,
            };
            return if has_pod || has_set {
                Step::Delete
            } else {
                mark_claim(pass, nodes, last, true).unwrap_or(Step::Record(without))
            };
        }
        // The first removal waits until all further ones are possible too, because two nodes survive no loss.
        let first = if self.is_removing { last } else { nodes.wanted };
        let leaving: Vec<_> = (first..self.count).map(|index| nodes.host(index)).collect();
        let is_fixed = |queue: &&Placement| {
            queue.kind == QueueKind::Classic
                && leaving.iter().any(|host| queue.nodes.contains(host))
        };
        if let Some(fixed) = cluster.placements.iter().find(is_fixed) {
            let cause = format!(
                "queue '{}' is a classic queue, so Orlop cannot move it off a node that would be removed",
                fixed.queue
            );
            return Step::Blocked(
                cause,
                Fix::change(
                    "nodes",
                    "empty and delete that queue, or keep the number of `nodes`",
                ),
            );
        }
        if !self.is_removing {
            return Step::Record(Self {
                is_removing: true,
                ..self
            });
        }
        if let Some(stream) = cluster
            .streams()
            .find(|stream| stream.nodes.contains(&host))
        {
            return Step::DropStreams(stream.queue.clone());
        }
        let queues = cluster.placements.iter();
        let removed = queues
            .filter(|queue| queue.nodes.contains(&host))
            .take(CHANGES_MAX);
        let removed: Vec<_> = removed
            .map(|it| Action::RemoveMember(member(it, &host)))
            .collect();
        if removed.is_empty() {
            Step::Leave
        } else {
            Step::ChangeQueues(removed)
        }
    }
}

/// `None` if the node has no claim, or if that has the wanted mark.
fn mark_claim(pass: Pass<'_>, nodes: &Nodes, index: u8, wanted: bool) -> Option<Step> {
    let claim = nodes.claim(index, pass.observed)?;
    (is_emptied(claim) != wanted).then_some(Step::MarkClaim {
        index,
        is_emptied: wanted,
    })
}

/// Commands that give the quorum queues members on the first `count` nodes. A queue accepts one change
/// at a time.
fn missing_members(cluster: &Cluster, nodes: &Nodes, count: u8) -> Vec<Action> {
    let hosts: Vec<_> = (0..count).map(|index| nodes.host(index)).collect();
    let queues = cluster.placements.iter().filter(|it| it.is_quorum());
    let missing = queues.filter_map(|queue| {
        let host = hosts.iter().find(|host| !queue.nodes.contains(*host))?;
        Some(Action::AddMember(member(queue, host)))
    });
    missing.take(CHANGES_MAX).collect()
}

fn member(placement: &Placement, node: &str) -> Member {
    Member {
        vhost: placement.vhost.clone(),
        queue: placement.queue.clone(),
        node: node.to_owned(),
    }
}
