//! One simulated Valkey node: the state on its volume and the state of its process.

use std::collections::BTreeMap;

use orlop_plan::cache::{
    action::Transfer,
    moves::OpenSlot,
    reading::NodeId,
    slots::{SLOTS, Slots},
};

use crate::{
    cluster::{Address, Millis},
    slots::{Data, keys_in, overlap, union, without},
};

/// Time without an answer after which a node suspects another one.
pub(crate) const NODE_TIMEOUT: Millis = 5_000;
/// Time in which a node does not learn a forgotten identity again from others.
pub(crate) const BAN: Millis = 60_000;
/// Longest time without a connection after which a replica stands for election: ten node timeouts.
pub(crate) const REPLICA_VALID: Millis = 10 * NODE_TIMEOUT;

/// State that survives the process: `nodes.conf` and the data.
#[derive(Clone, Debug)]
pub(crate) struct Volume {
    pub(crate) id: NodeId,
    pub(crate) table: BTreeMap<NodeId, Known>,
    pub(crate) current_epoch: u64,
    pub(crate) last_vote: u64,
    pub(crate) data: Data,
    pub(crate) open: Option<OpenSlot>,
}

/// A node in the table of another one.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Known {
    pub(crate) address: Option<Address>,
    pub(crate) slots: Slots,
    pub(crate) epoch: u64,
    pub(crate) primary: Option<NodeId>,
    pub(crate) failed: bool,
    pub(crate) suspected: bool,
    pub(crate) link: bool,
    pub(crate) heard: Millis,
}

/// State that ends with the process.
#[derive(Clone, Debug)]
pub(crate) struct Process {
    /// Time at which the data is loaded.
    pub(crate) loaded_at: Millis,
    /// Reports of suspected nodes: suspected node, reporting primary, time of the last report.
    pub(crate) reports: BTreeMap<NodeId, BTreeMap<NodeId, Millis>>,
    pub(crate) banned: BTreeMap<NodeId, Millis>,
    pub(crate) meeting: BTreeMap<Address, Millis>,
    /// Last time at which the replica was connected and had copied all data.
    pub(crate) synced_at: Option<Millis>,
    pub(crate) link_up: bool,
    pub(crate) sync_ends: Option<Millis>,
    pub(crate) election_at: Option<Millis>,
    pub(crate) handover_until: Option<Millis>,
    /// Until when it stands for election without its primary.
    pub(crate) forced_until: Option<Millis>,
    pub(crate) voted_for: BTreeMap<NodeId, Millis>,
    /// The atomic move from this node, and the time of its end.
    pub(crate) export: Option<(Transfer, Millis)>,
    /// The last atomic moves, the newest first. A failed one has its size and its time.
    pub(crate) exports: Vec<Option<(u32, Millis)>>,
}

impl Process {
    pub(crate) fn new(loaded_at: Millis) -> Self {
        Self {
            loaded_at,
            reports: BTreeMap::new(),
            banned: BTreeMap::new(),
            meeting: BTreeMap::new(),
            synced_at: None,
            link_up: false,
            sync_ends: None,
            election_at: None,
            handover_until: None,
            forced_until: None,
            voted_for: BTreeMap::new(),
            export: None,
            exports: Vec::new(),
        }
    }

    /// Whether the data of a replica is recent enough for an election.
    pub(crate) fn is_valid_replica(&self, now: Millis) -> bool {
        self.synced_at
            .is_some_and(|synced| now - synced < REPLICA_VALID)
    }
}

impl Volume {
    pub(crate) fn new(id: NodeId) -> Self {
        Self {
            table: BTreeMap::from([(id.clone(), Known::default())]),
            id,
            current_epoch: 0,
            last_vote: 0,
            data: Data::default(),
            open: None,
        }
    }

    pub(crate) fn me(&self) -> &Known {
        &self.table[&self.id]
    }

    pub(crate) fn me_mut(&mut self) -> &mut Known {
        let id = self.id.clone();
        self.table.get_mut(&id).unwrap()
    }

    /// The owners of some of the slots.
    pub(crate) fn owners<'a>(
        &'a self,
        slots: &'a Slots,
    ) -> impl Iterator<Item = (&'a NodeId, &'a Known)> {
        self.table
            .iter()
            .filter(|(_, known)| overlap(&known.slots, slots))
    }

    pub(crate) fn has_data(&self) -> bool {
        self.data != Data::default()
    }

    /// Primaries with slots, as this node knows them.
    pub(crate) fn voters(&self) -> impl Iterator<Item = (&NodeId, &Known)> {
        self.table
            .iter()
            .filter(|(_, known)| known.primary.is_none() && !known.slots.is_empty())
    }

    pub(crate) fn majority(&self) -> usize {
        self.voters().count() / 2 + 1
    }

    /// Whether it serves requests: all slots have an owner that answers, and a majority of the
    /// primaries is reachable.
    pub(crate) fn serves(&self) -> bool {
        let answering = self.table.values().filter(|known| !known.failed);
        let covered = answering.map(|known| known.slots.len()).sum::<u32>() == u32::from(SLOTS);
        let reached = self.voters().filter(|(_, known)| !known.suspected).count();
        covered && reached >= self.majority()
    }

    /// Processes a claim of slots by a primary. The higher epoch wins. A node that loses its last
    /// slot, and a replica whose primary does, follow a claimant of their own shard. Otherwise a
    /// primary deletes the keys of its lost slots.
    pub(crate) fn hear_claim(&mut self, claimant: &NodeId, epoch: u64, slots: &Slots) {
        if self
            .table
            .get(claimant)
            .is_none_or(|known| known.slots == *slots)
        {
            return;
        }
        let mine = self.me().primary.clone().unwrap_or_else(|| self.id.clone());
        let of_mine = |volume: &Self| volume.table.get(&mine).map(|known| known.slots.clone());
        let had = of_mine(self).unwrap_or_default();
        let mut won = slots.clone();
        for (_, known) in self.table.iter_mut().filter(|(id, _)| *id != claimant) {
            if known.epoch < epoch {
                known.slots = without(&known.slots, slots);
            } else {
                won = without(&won, &known.slots);
            }
        }
        let known = self.table.get_mut(claimant).unwrap();
        known.slots = union(&known.slots, &won);
        let has = of_mine(self).unwrap_or_default();
        let is_same_shard = claimant.as_str()[32..] == self.id.as_str()[32..];
        if !had.is_empty() && has.is_empty() && is_same_shard && *claimant != self.id {
            self.follow(claimant);
        } else if mine == self.id {
            for key in keys_in(&without(&had, &has)) {
                self.data[key] = 0;
            }
        }
    }

    pub(crate) fn follow(&mut self, primary: &NodeId) {
        let me = self.me_mut();
        me.primary = Some(primary.clone());
        me.slots = Slots::default();
        self.open = None;
    }

    pub(crate) fn start(&mut self, now: Millis) {
        for known in self.table.values_mut() {
            known.suspected = false;
            known.link = false;
            known.heard = now;
        }
    }
}
