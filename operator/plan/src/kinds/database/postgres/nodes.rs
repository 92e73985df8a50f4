//! Which nodes a database has, and in which order they restart and leave.
//!
//! Any node can be the primary. So a node is removed only while the primary is ready on one that
//! stays, and Patroni only while node 0 is known to have the newest data.

use std::collections::BTreeSet;

use orlop_contract::postgres::Content;

use super::{first_node::FirstNode, pass::Pass, patroni::State, stage::Stage};
use crate::{kube::restarts::Restarts, protocols::agents::AgentsReading};

#[derive(Clone, Debug)]
pub(super) struct Layout {
    /// The nodes that must have a StatefulSet.
    pub(super) nodes: BTreeSet<u8>,
    pub(super) has_patroni: bool,
    /// `None` while no node holds Patroni's lock.
    pub(super) primary: Option<u8>,
    /// During a restore: the nodes that may run.
    running: Option<Vec<u8>>,
}

/// The one interruption that a pass may start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Turn {
    Restart(u8),
    Switchover,
}

impl Layout {
    pub(super) fn of(
        pass: Pass<'_>,
        state: &State,
        first: &FirstNode<'_>,
        restore: Stage<'_>,
        reading: Option<&AgentsReading>,
    ) -> Self {
        let standbys = pass.postgres.standbys;
        let leader = state.leader.filter(|leader| pass.is_ready(*leader));
        let is_plain = pass.is_plain();
        let mut nodes = BTreeSet::from([0]);
        nodes.extend(restore.node());
        if state.writer.is_none() {
            nodes.extend(first.nodes());
        }
        // A standby copies its data from a primary that runs with Patroni.
        let may_start = |node: &u8| state.writer.is_some() || pass.stateful_set(*node).is_some();
        let wanted = pass.wanted();
        nodes.extend(wanted.clone().filter(may_start));
        if leader.is_none_or(|leader| leader > standbys) {
            nodes.extend(pass.existing());
            if !is_plain {
                nodes.extend(state.writer.iter().chain(&state.voters));
            }
        }
        nodes.extend(
            pass.existing()
                .filter(|node| has_unreported_data(pass, *node, reading)),
        );
        let mut others = pass
            .existing()
            .chain(pass.with_pods())
            .chain(nodes.clone())
            .chain(wanted);
        let is_complete = leader == Some(0) && state.voters.is_empty();
        let may_be_plain = is_plain || state.writer.is_none() || is_complete;
        let has_patroni = others.any(|node| node > 0) || !may_be_plain;
        Self {
            nodes,
            has_patroni,
            primary: if has_patroni { state.leader } else { Some(0) },
            running: restore.running(),
        }
    }

    /// Whether the node must have a pod.
    pub(super) fn runs(&self, node: u8) -> bool {
        self.running.as_ref().is_none_or(|it| it.contains(&node))
    }

    pub(super) fn ready_standbys<'a>(&'a self, pass: Pass<'a>) -> impl Iterator<Item = u8> + 'a {
        let nodes = self.nodes.iter().copied();
        let standbys = nodes.filter(|node| self.has_patroni && Some(*node) != self.primary);
        standbys.filter(move |node| pass.is_ready(*node))
    }

    /// The standbys restart first, one at a time. Then the primary hands over, and is a standby too.
    pub(super) fn turn(&self, pass: Pass<'_>, state: &State, restarts: &Restarts) -> Option<Turn> {
        let is_outdated = |node: &u8| restarts.outdated.contains(&pass.names().pod(*node));
        if self.nodes.len() == 1 {
            return is_outdated(&0).then_some(Turn::Restart(0));
        }
        let primary = self.primary.filter(|node| pass.is_ready(*node))?;
        let standbys = pass.postgres.standbys;
        let mut successors = self.ready_standbys(pass);
        let has_successor = successors.any(|node| node <= standbys && state.voters.contains(&node));
        let request = pass.postgres.switchover.as_ref();
        let is_requested = request.is_some() && request == state.since.as_ref();
        if has_successor && (primary > standbys || is_requested) {
            return Some(Turn::Switchover);
        }
        if restarts.is_running {
            return None;
        }
        match self.ready_standbys(pass).find(is_outdated) {
            Some(standby) => Some(Turn::Restart(standby)),
            None => (has_successor && is_outdated(&primary)).then_some(Turn::Switchover),
        }
    }
}

/// Whether the volume of a node may have data that the status must name before the node leaves. For example,
/// the user has chosen another first node, and this one has not compared its data with that primary yet.
fn has_unreported_data(pass: Pass<'_>, node: u8, reading: Option<&AgentsReading>) -> bool {
    let Some(state) = reading.and_then(|reading| reading.nodes.get(&node)) else {
        return false;
    };
    let is_recorded = |name: &String| {
        let mut recorded = pass.postgres.recorded.old_data.iter();
        recorded.any(|data| data.node == node && data.restore == *name)
    };
    let waits = matches!(
        state.content,
        Some(Content::Data { .. } | Content::Unreadable)
    );
    (waits && !pass.is_ready(node)) || !state.old_data.iter().all(is_recorded)
}
