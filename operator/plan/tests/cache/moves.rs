//! Moves of slots between simulated nodes.

use orlop_plan::cache::{
    action::Transfer,
    moves::{FailedMove, Moves, OpenSlot},
    slots::{SlotRange, Slots},
};

use crate::{
    cluster::{Millis, SimulatedCluster},
    slots::{keys_in, of_range, union, without},
};

/// Time for which a failed move counts as recent.
const PAUSE: Millis = 5_000;
/// Most slots that one command moves key by key.
const TURN_SLOTS: i64 = 1_500;

impl SimulatedCluster {
    /// Starts an atomic move.
    pub(crate) fn start_move(&mut self, at: usize, transfer: &Transfer) -> Result<(), String> {
        self.check_move(at, transfer)?;
        let ends = self.now + self.dice.between(100, 2_000);
        let process = self.nodes[at].process.as_mut().unwrap();
        if process.export.is_some() {
            return Err("a move runs".to_owned());
        }
        process.export = Some((transfer.clone(), ends));
        Ok(())
    }

    /// Completes the atomic moves whose time has come, and aborts those that have lost a node.
    pub(crate) fn continue_moves(&mut self) {
        for at in 0..self.nodes.len() {
            let process = self.nodes[at].process.as_ref();
            let Some((transfer, ends)) = process.and_then(|it| it.export.clone()) else {
                continue;
            };
            let count = of_range(transfer.slots).len();
            let target = self.check_move(at, &transfer).ok();
            let target = target.filter(|_| count <= self.movable_slots);
            if target.is_some() && ends > self.now {
                continue;
            }
            let now = self.now;
            let process = self.nodes[at].process.as_mut().unwrap();
            process.export = None;
            process
                .exports
                .insert(0, target.is_none().then_some((count, now)));
            process.exports.truncate(8);
            if let Some(target) = target {
                self.hand_over(at, target, &of_range(transfer.slots));
            }
        }
    }

    /// Moves some of the slots key by key. The time may end while the next slot is open.
    pub(crate) fn move_keys(&mut self, at: usize, transfer: &Transfer) -> Result<(), String> {
        let target = self.check_move(at, transfer)?;
        let (first, last) = (transfer.slots.first(), transfer.slots.last());
        let more = u16::try_from(self.dice.between(0, TURN_SLOTS)).unwrap();
        let reached = last.saturating_sub(more).max(first);
        self.hand_over(
            at,
            target,
            &of_range(SlotRange::new(reached, last).unwrap()),
        );
        self.nodes[at].volume.open =
            (reached > first && self.dice.per_mille(500)).then(|| OpenSlot {
                slot: SlotRange::new(reached - 1, reached - 1).unwrap(),
                target: transfer.target.id.clone(),
            });
        Ok(())
    }

    /// Returns the target, if the nodes accept the move.
    fn check_move(&self, at: usize, transfer: &Transfer) -> Result<usize, String> {
        let target = self.by_id(&transfer.target.id);
        let target = target.filter(|target| self.is_up(*target) && self.reaches(at, *target));
        let target = target.ok_or("the target does not answer")?;
        if self.nodes[target].volume.me().primary.is_some() {
            return Err("the target is a replica".to_owned());
        }
        let source = &self.nodes[at].volume;
        let known = self.nodes[target].volume.table.get(&source.id);
        let owns = |slots: &Slots| slots.contains(transfer.slots);
        if !owns(&source.me().slots) || !known.is_some_and(|known| owns(&known.slots)) {
            return Err("the source does not own the slots".to_owned());
        }
        Ok(target)
    }

    /// The target takes the slots with a new epoch and without an election, and tells all nodes.
    fn hand_over(&mut self, source: usize, target: usize, slots: &Slots) {
        let from = &mut self.nodes[source].volume;
        let (id, data, epoch) = (from.id.clone(), from.data, from.current_epoch);
        let volume = &mut self.nodes[target].volume;
        for key in keys_in(slots) {
            volume.data[key] = data[key];
        }
        volume.current_epoch = volume.current_epoch.max(epoch) + 1;
        let known = volume.table.get_mut(&id).unwrap();
        known.slots = without(&known.slots, slots);
        let epoch = volume.current_epoch;
        let me = volume.me_mut();
        me.epoch = epoch;
        me.slots = union(&me.slots, slots);
        for other in 0..self.nodes.len() {
            if other != target && self.is_up(other) && self.reaches(target, other) {
                self.hear(other, target);
            }
        }
    }

    pub(crate) fn moves(&self, at: usize) -> Moves {
        let node = &self.nodes[at];
        let process = node.process.as_ref().unwrap();
        let failures = process.exports.iter().flatten();
        let is_recent = failures.clone().any(|(_, ended)| self.now - ended < PAUSE);
        Moves {
            is_running: process.export.is_some(),
            failed: failures
                .map(|(slots, _)| *slots)
                .min()
                .map(|slots| FailedMove {
                    slots,
                    message: "connection lost".to_owned(),
                    is_recent,
                }),
            open: node.volume.open.clone().into_iter().collect(),
        }
    }
}
