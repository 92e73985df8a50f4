//! Which node starts first when nothing records the last primary.
//!
//! Patroni's ConfigMaps say which volumes have all confirmed commits. A new database has none yet, and
//! one that starts from kept claims may have lost them. Node 0 can then be far behind. So every node
//! that has a claim starts its agent, which reports what the volume has and does not start PostgreSQL.
//! The operator names the former primary whose data contains that of all others in the annotation
//! [`FIRST_NODE`]. If there is none, the user chooses a node. The other nodes wait for it, and set aside
//! what it lacks.

use std::collections::BTreeSet;

use orlop_contract::postgres::{Content, DataVersion, FIRST_NODE};
use orlop_crds::{Fix, database_tier::RestoreStep};

use super::{Names, pass::Pass, patroni::State, runner::Runner, stage::Stage};
use crate::{
    ObjectName,
    kube::{labels, metadata},
    protocols::agents::AgentsReading,
    tier::Volumes,
};

/// The state of that choice in one pass.
#[derive(Clone, Debug)]
pub(super) enum FirstNode<'a> {
    /// Patroni knows the primary or elects one, or no node may run.
    NotNeeded,
    Chosen(u8),
    /// These nodes have volumes. `None` for one that has not reported yet.
    Undecided(Vec<(u8, Option<&'a Content>)>),
}

impl<'a> FirstNode<'a> {
    pub(super) fn of(
        pass: Pass<'_>,
        state: &State,
        restore: Stage<'_>,
        reading: Option<&'a AgentsReading>,
    ) -> Self {
        let restored = restore
            .record()
            .filter(|record| record.step == RestoreStep::Starting);
        if let Some(node) = restored.map(|record| record.node).or(state.first) {
            return Self::Chosen(node);
        }
        if !matches!(restore, Stage::Serving) || state.writer.is_some() {
            return Self::NotNeeded;
        }
        if !needs_comparison(pass, state) {
            // A single node that gets standbys has had all clients.
            return if pass.is_plain() {
                Self::Chosen(0)
            } else {
                Self::NotNeeded
            };
        }
        let kept: BTreeSet<_> = Names::indices()
            .filter(|node| has_claim(pass, *node))
            .collect();
        // A single node needs no comparison: it refuses the data of a standby by itself.
        let is_single = pass.postgres.standbys == 0 && kept.iter().all(|node| *node == 0);
        if kept.is_empty() || is_single {
            return Self::Chosen(0);
        }
        let content = |node| reading?.nodes.get(&node)?.content.as_ref();
        let nodes = Names::indices().filter(|node| *node == 0 || kept.contains(node));
        let volumes: Vec<_> = nodes.map(|node| (node, content(node))).collect();
        newest(&volumes).map_or(Self::Undecided(volumes), Self::Chosen)
    }

    pub(super) const fn chosen(&self) -> Option<u8> {
        match self {
            Self::Chosen(node) => Some(*node),
            Self::NotNeeded | Self::Undecided(_) => None,
        }
    }

    /// The nodes that must run until there is a primary, also if the spec has fewer standbys.
    pub(super) fn nodes(&self) -> Vec<u8> {
        match self {
            Self::Undecided(volumes) => volumes.iter().map(|(node, _)| *node).collect(),
            Self::NotNeeded | Self::Chosen(_) => self.chosen().into_iter().collect(),
        }
    }
}

/// The claims to read: those of all possible nodes, as long as the volumes must be compared.
pub(super) fn claims(pass: Pass<'_>) -> impl Iterator<Item = ObjectName> {
    let is_needed = needs_comparison(pass, &State::of(pass));
    let nodes = Names::indices().filter(move |_| is_needed);
    nodes.map(move |node| Volumes::claim_of(&pass.names().pod(node)))
}

/// The way out while the choice is undecided. It deletes nothing.
pub(super) fn fix(pass: Pass<'_>, candidates: impl Iterator<Item = u8>) -> Fix {
    let record = pass.names().patroni("sync");
    let choose =
        |pod: &str| format!("kubectl annotate configmap {record} {FIRST_NODE}={pod} --overwrite");
    let sentence = format!(
        "choose the node whose data counts by `{}`; the other nodes keep or set aside what it lacks",
        choose("POD")
    );
    let commands: Vec<_> = candidates
        .map(|node| choose(&pass.names().pod(node)))
        .collect();
    if commands.is_empty() {
        return Fix::outside(sentence);
    }
    Fix::run(commands, sentence)
}

fn needs_comparison(pass: Pass<'_>, state: &State) -> bool {
    let is_recorded = state.writer.is_some() || state.first.is_some();
    // Nodes that serve while their ConfigMaps are deleted write them again.
    let is_running = pass.with_pods().any(|node| pass.is_ready(node));
    let stays_plain = pass.is_plain() && pass.postgres.standbys == 0;
    // The image of a user may have no agent that could read a volume.
    let has_agent = || Runner::newest(pass, false).start.has_agent;
    !is_recorded && !is_running && !stays_plain && has_agent()
}

/// A claim that is not bound yet counts too, because it may be filled from a snapshot.
fn has_claim(pass: Pass<'_>, node: u8) -> bool {
    let name = pass.names().claim(node);
    pass.observed.claim(&name).is_some_and(|claim| {
        // The first node of a database `db-pg1` has the same claim as node 1 of `db`.
        let owner = metadata::label(&claim.metadata, labels::OWNER_NAME);
        owner.is_none_or(|owner| owner == pass.tier.name)
            && claim.metadata.deletion_timestamp.is_none()
    })
}

/// The former primary whose data contains that of all others, or node 0 if no volume has data. A standby
/// does not count: without the volume of its primary, nothing shows how far it is behind.
fn newest(volumes: &[(u8, Option<&Content>)]) -> Option<u8> {
    let mut versions: Vec<(u8, &DataVersion)> = Vec::new();
    for (node, content) in volumes {
        match (*content)? {
            Content::Empty => (),
            Content::Unreadable => return None,
            Content::Data { version, .. } => versions.push((*node, version)),
        }
    }
    let has_all = |own: &DataVersion| versions.iter().all(|(_, other)| own.contains(other));
    let mut primaries = versions.iter().filter(|(_, version)| !version.is_standby);
    let first = primaries.find(|(_, version)| has_all(version));
    first
        .map(|(node, _)| *node)
        .or(versions.is_empty().then_some(0))
}
