//! Gossip and elections of the simulated nodes, after the rules of Valkey's cluster bus.

use orlop_plan::cache::{reading::NodeId, slots::Slots};

use crate::{
    cluster::{Address, SimulatedCluster},
    node::{Known, NODE_TIMEOUT, Volume},
    slots::without,
};

/// Probability that a node asks another one in a tick, in per mille.
const ASKS: usize = 300;

impl SimulatedCluster {
    pub(crate) fn gossip(&mut self) {
        for at in 0..self.nodes.len() {
            if self.nodes[at].is_foreign || !self.is_up(at) {
                continue;
            }
            let known: Vec<_> = self.nodes[at].volume.table.keys().cloned().collect();
            for id in known {
                if id != self.nodes[at].volume.id && self.dice.per_mille(ASKS) {
                    self.ask(at, &id);
                }
            }
            self.meet(at);
            self.suspect(at);
        }
    }

    /// Asks a node at its known address. If another node answers, the address becomes unknown.
    fn ask(&mut self, at: usize, id: &NodeId) {
        let Some(known) = self.nodes[at].volume.table.get_mut(id) else {
            return;
        };
        known.link = false;
        let Some(address) = known.address else {
            return;
        };
        let Some(other) = self
            .at_address(address)
            .filter(|other| self.reaches(at, *other))
        else {
            // Valkey reports a connection that it cannot open as connected.
            let known = self.nodes[at].volume.table.get_mut(id).unwrap();
            known.link = true;
            return;
        };
        let is_it = self.nodes[other].volume.id == *id;
        let known = self.nodes[at].volume.table.get_mut(id).unwrap();
        if !is_it {
            known.address = None;
            return;
        }
        known.link = true;
        self.hear(other, at);
        self.hear(at, other);
    }

    fn meet(&mut self, at: usize) {
        let now = self.now;
        let process = self.nodes[at].process.as_mut().unwrap();
        process
            .meeting
            .retain(|_, since| now - *since < NODE_TIMEOUT);
        let addresses: Vec<Address> = process.meeting.keys().copied().collect();
        for address in addresses {
            let Some(other) = self
                .at_address(address)
                .filter(|other| self.reaches(at, *other))
            else {
                continue;
            };
            if self.dice.per_mille(500) {
                continue;
            }
            if self.nodes[other].is_foreign {
                let text = format!("{} met {}", self.nodes[at].name, self.nodes[other].name);
                self.fail(text);
                return;
            }
            self.nodes[at]
                .process
                .as_mut()
                .unwrap()
                .meeting
                .remove(&address);
            if at == other {
                continue;
            }
            self.learn(at, other);
            self.learn(other, at);
            self.hear(at, other);
            self.hear(other, at);
        }
    }

    fn learn(&mut self, receiver: usize, sender: usize) {
        let (id, address) = (
            self.nodes[sender].volume.id.clone(),
            self.nodes[sender].address,
        );
        let now = self.now;
        let process = self.nodes[receiver].process.as_mut().unwrap();
        process.banned.remove(&id);
        let known = self.nodes[receiver]
            .volume
            .table
            .entry(id)
            .or_insert_with(|| Known {
                heard: now,
                ..Known::default()
            });
        known.address = address;
    }

    /// The receiver processes the state of the sender and of the nodes that the sender knows.
    pub(crate) fn hear(&mut self, receiver: usize, sender: usize) {
        let now = self.now;
        let message = self.nodes[sender].volume.clone();
        let address = self.nodes[sender].address;
        let volume = &mut self.nodes[receiver].volume;
        let Some(known) = volume.table.get_mut(&message.id) else {
            return;
        };
        let me = message.me();
        known.address = address;
        known.heard = now;
        known.suspected = false;
        known.failed = false;
        known.primary.clone_from(&me.primary);
        if me.primary.is_some() {
            known.slots = Slots::default();
        }
        known.epoch = me.epoch;
        volume.current_epoch = volume
            .current_epoch
            .max(message.current_epoch)
            .max(me.epoch);
        if me.primary.is_none() {
            volume.hear_claim(&message.id, me.epoch, &me.slots);
            // Any node can claim the slots that their owner has given up, whatever its epoch.
            let known = volume.table.get_mut(&message.id).unwrap();
            if known.slots != me.slots {
                known.slots = without(&known.slots, &without(&known.slots, &me.slots));
            }
            settle_collision(volume, &message);
            self.correct(receiver, sender);
        } else {
            self.follow_up(receiver, &message);
        }
        self.take_gossip(receiver, &message);
    }

    /// If the primary of the receiver has become a replica, the receiver follows the new primary.
    fn follow_up(&mut self, receiver: usize, message: &Volume) {
        let volume = &mut self.nodes[receiver].volume;
        if volume.me().primary.as_ref() == Some(&message.id)
            && let Some(next) = message.me().primary.clone()
            && next != volume.id
            && volume.table.contains_key(&next)
        {
            volume.follow(&next);
        }
    }

    /// Answers an outdated claim with the newer one.
    fn correct(&mut self, receiver: usize, sender: usize) {
        let volume = &self.nodes[receiver].volume;
        let message = self.nodes[sender].volume.me();
        let newer = volume.owners(&message.slots).find_map(|(owner, known)| {
            (*owner != self.nodes[sender].volume.id && known.epoch > message.epoch)
                .then(|| (owner.clone(), known.epoch, known.slots.clone()))
        });
        if let Some((owner, epoch, slots)) = newer {
            let outdated = &mut self.nodes[sender].volume;
            if let Some(known) = outdated.table.get_mut(&owner) {
                known.epoch = known.epoch.max(epoch);
                known.primary = None;
            }
            outdated.hear_claim(&owner, epoch, &slots);
        }
    }

    fn take_gossip(&mut self, receiver: usize, message: &Volume) {
        let now = self.now;
        let node = &mut self.nodes[receiver];
        let (volume, process) = (&mut node.volume, node.process.as_mut().unwrap());
        process.banned.retain(|_, until| *until > now);
        let is_from_voter = message.me().primary.is_none() && !message.me().slots.is_empty();
        for (id, theirs) in &message.table {
            if *id == volume.id || *id == message.id {
                continue;
            }
            let Some(mine) = volume.table.get_mut(id) else {
                if theirs.address.is_some() && !process.banned.contains_key(id) {
                    let learned = Known {
                        address: theirs.address,
                        heard: now,
                        ..Known::default()
                    };
                    volume.table.insert(id.clone(), learned);
                }
                continue;
            };
            let lost = theirs.failed || theirs.suspected;
            if is_from_voter {
                let reports = process.reports.entry(id.clone()).or_default();
                if lost {
                    reports.insert(message.id.clone(), now);
                } else {
                    reports.remove(&message.id);
                }
            }
            if (mine.suspected || mine.failed) && !lost && theirs.address.is_some() {
                mine.address = theirs.address;
            }
        }
    }

    /// Marks nodes that do not answer as suspected. If a majority of the primaries suspects a node,
    /// it has failed.
    fn suspect(&mut self, at: usize) {
        let now = self.now;
        let node = &mut self.nodes[at];
        let (volume, process) = (&mut node.volume, node.process.as_mut().unwrap());
        let majority = volume.majority();
        let me = volume.id.clone();
        let own = usize::from(volume.me().primary.is_none() && !volume.me().slots.is_empty());
        let voters: Vec<_> = volume.voters().map(|(id, _)| id.clone()).collect();
        let mut lost = Vec::new();
        for (id, known) in &mut volume.table {
            if *id == me || now - known.heard <= NODE_TIMEOUT {
                continue;
            }
            known.suspected = true;
            let reports = process.reports.entry(id.clone()).or_default();
            reports
                .retain(|voter, since| now - *since < 2 * NODE_TIMEOUT && voters.contains(voter));
            if !known.failed && reports.len() + own >= majority {
                known.failed = true;
                lost.push(id.clone());
            }
        }
        for id in lost {
            for other in 0..self.nodes.len() {
                let hears = other != at && self.is_up(other) && self.reaches(at, other);
                let volume = &mut self.nodes[other].volume;
                if hears
                    && volume.id != id
                    && volume.table.contains_key(&me)
                    && let Some(known) = volume.table.get_mut(&id)
                {
                    known.failed = true;
                }
            }
        }
    }

    /// Replicas of a failed primary stand for election, and so do those that got a failover
    /// command.
    pub(crate) fn elect(&mut self) {
        for at in 0..self.nodes.len() {
            if self.nodes[at].is_foreign || !self.is_up(at) {
                continue;
            }
            let now = self.now;
            let pause = self.dice.between(500, 1_500);
            let node = &mut self.nodes[at];
            let (volume, process) = (&node.volume, node.process.as_mut().unwrap());
            let Some(primary) = volume.me().primary.clone() else {
                continue;
            };
            let handover =
                process.handover_until.is_some_and(|until| until > now) && process.link_up;
            let is_forced = process.forced_until.is_some_and(|until| until > now);
            let is_lost = volume.table.get(&primary).is_some_and(|known| known.failed);
            let is_valid = process.is_valid_replica(now);
            let has_slots = volume
                .table
                .get(&primary)
                .is_some_and(|known| !known.slots.is_empty());
            if !has_slots || !(handover || is_forced || is_lost && is_valid) {
                process.election_at = None;
                continue;
            }
            let stands_at = *process.election_at.get_or_insert(now + pause);
            if stands_at <= now {
                process.election_at = Some(now + 2 * NODE_TIMEOUT);
                self.stand(at, &primary, handover, is_forced);
            }
        }
    }

    fn stand(&mut self, at: usize, primary: &NodeId, handover: bool, is_forced: bool) {
        let volume = &mut self.nodes[at].volume;
        volume.current_epoch += 1;
        let epoch = volume.current_epoch;
        let me = volume.id.clone();
        let claimed = volume.table[primary].clone();
        let majority = volume.majority();
        let voters: Vec<_> = volume.voters().map(|(id, _)| id.clone()).collect();
        let mut granted = 0;
        for voter in voters {
            let Some(other) = self.by_id(&voter).filter(|other| self.is_up(*other)) else {
                continue;
            };
            let by_command = handover || is_forced;
            if self.reaches(at, other)
                && self.votes(other, &me, primary, epoch, &claimed, by_command)
            {
                granted += 1;
            }
        }
        if granted < majority {
            return;
        }
        if handover {
            let from = self.by_id(primary).unwrap();
            self.nodes[at].volume.data = self.nodes[from].volume.data;
        }
        self.take_slots(at, primary);
        // The old primary pauses its clients until it hears of the result.
        if let Some(from) = self.by_id(primary).filter(|_| handover) {
            self.hear(from, at);
        }
        let text = format!("{} is promoted with epoch {epoch}", self.nodes[at].name);
        self.log(text);
    }

    /// Promotes a replica without an election.
    pub(crate) fn take_over(&mut self, at: usize) {
        let volume = &mut self.nodes[at].volume;
        volume.current_epoch += 1;
        if let Some(primary) = volume.me().primary.clone() {
            self.take_slots(at, &primary);
        }
    }

    fn take_slots(&mut self, at: usize, primary: &NodeId) {
        let volume = &mut self.nodes[at].volume;
        let slots = std::mem::take(&mut volume.table.get_mut(primary).unwrap().slots);
        let epoch = volume.current_epoch;
        let myself = volume.me_mut();
        (myself.primary, myself.epoch, myself.slots) = (None, epoch, slots);
    }

    fn votes(
        &mut self,
        voter: usize,
        candidate: &NodeId,
        primary: &NodeId,
        epoch: u64,
        claimed: &Known,
        by_command: bool,
    ) -> bool {
        let now = self.now;
        let node = &mut self.nodes[voter];
        let (volume, process) = (&mut node.volume, node.process.as_mut().unwrap());
        let is_voter = volume.me().primary.is_none() && !volume.me().slots.is_empty();
        let known = volume.table.get(candidate);
        let is_replica = known.is_some_and(|known| known.primary.as_ref() == Some(primary));
        let is_lost = by_command || volume.table.get(primary).is_some_and(|known| known.failed);
        let outdated = volume
            .owners(&claimed.slots)
            .any(|(_, owner)| owner.epoch > claimed.epoch);
        let last = process.voted_for.get(primary);
        let again = last.is_some_and(|last| now - last < 2 * NODE_TIMEOUT);
        let grants = is_voter
            && is_replica
            && is_lost
            && !outdated
            && !again
            && epoch > volume.last_vote
            && epoch >= volume.current_epoch;
        if grants {
            volume.last_vote = epoch;
            volume.current_epoch = epoch;
            process.voted_for.insert(primary.clone(), now);
        }
        grants
    }
}

/// If two primaries have the same epoch, the one with the smaller identity takes a new one.
fn settle_collision(volume: &mut Volume, message: &Volume) {
    let is_primary = volume.me().primary.is_none();
    if is_primary && volume.me().epoch == message.me().epoch && volume.id < message.id {
        volume.current_epoch += 1;
        let epoch = volume.current_epoch;
        volume.me_mut().epoch = epoch;
    }
}
