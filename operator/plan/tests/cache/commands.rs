//! Commands of the operator on simulated nodes, and the rules that no command may violate.

use orlop_plan::cache::{Action, action::Command, reading::NodeId, slots::Slots};

use crate::{
    cluster::{Address, SimulatedCluster},
    node::{BAN, NODE_TIMEOUT},
    slots::{Data, keys_in, overlap},
};

impl SimulatedCluster {
    /// Sends an action to its address. A node with another identity refuses it.
    pub(crate) fn perform(&mut self, action: &Action) -> Result<(), String> {
        let address = last_number(&action.node.address.to_string());
        let at = self.at_address(address).ok_or("no answer")?;
        let node = &self.nodes[at];
        if node.is_foreign || node.volume.id != action.node.id {
            return Err("another node answers".to_owned());
        }
        if self.isolated_zones.contains(&node.zone) {
            return Err("no answer".to_owned());
        }
        self.done += 1;
        self.log(format!("action: {action}"));
        match &action.command {
            Command::SetConfigEpoch(epoch) => self.set_epoch(at, *epoch),
            Command::BumpEpoch => {
                let volume = &mut self.nodes[at].volume;
                volume.current_epoch += 1;
                volume.me_mut().epoch = volume.current_epoch;
                Ok(())
            }
            Command::Meet(peer) => {
                let address = last_number(&peer.address.to_string());
                let now = self.now;
                self.process(at).meeting.insert(address, now);
                Ok(())
            }
            Command::AddSlots(slots) => self.add_slots(at, slots.clone()),
            Command::Replicate(primary) => self.replicate_by_order(at, primary),
            Command::Forget(gone) => self.forget(at, gone),
            Command::Failover => {
                let until = self.now + NODE_TIMEOUT;
                self.process(at).handover_until = Some(until);
                Ok(())
            }
            Command::Promote => self.promote(at),
            Command::TakeOver => {
                self.promote(at)?;
                self.take_over(at);
                Ok(())
            }
            Command::Detach => {
                let volume = &mut self.nodes[at].volume;
                volume.me_mut().primary = None;
                volume.data = Data::default();
                Ok(())
            }
            Command::MoveSlots(transfer) => self.start_move(at, transfer),
            Command::MoveKeys(transfer) => self.move_keys(at, transfer),
            Command::CloseSlot(_) => {
                self.nodes[at].volume.open = None;
                Ok(())
            }
        }
    }

    /// A forced promotion must not discard newer data, unless the user accepted that.
    fn promote(&mut self, at: usize) -> Result<(), String> {
        let node = &self.nodes[at];
        let primary = node.volume.me().primary.as_ref().ok_or("not a replica")?;
        let slots = &node.volume.table[primary].slots;
        let (name, shard, data) = (node.name.clone(), node.shard, node.volume.data);
        let newer = self.own().find(|other| {
            other.shard == shard && keys_in(slots).any(|key| other.volume.data[key] > data[key])
        });
        if let Some(newer) = newer.filter(|_| self.shape.promotion.is_none()) {
            self.fail(format!(
                "{name} was promoted although {} has newer data",
                newer.name
            ));
        }
        let until = self.now + NODE_TIMEOUT;
        self.process(at).forced_until = Some(until);
        Ok(())
    }

    fn process(&mut self, at: usize) -> &mut crate::node::Process {
        self.nodes[at].process.as_mut().unwrap()
    }

    fn set_epoch(&mut self, at: usize, epoch: u64) -> Result<(), String> {
        let volume = &mut self.nodes[at].volume;
        if volume.table.len() > 1 || volume.me().epoch != 0 {
            return Err("not alone, or it has an epoch".to_owned());
        }
        volume.current_epoch = volume.current_epoch.max(epoch);
        volume.me_mut().epoch = epoch;
        Ok(())
    }

    fn add_slots(&mut self, at: usize, slots: Slots) -> Result<(), String> {
        if self.nodes[at].volume.owners(&slots).next().is_some() {
            return Err("slot is busy".to_owned());
        }
        let name = self.nodes[at].name.clone();
        let had = self.own().find(|node| {
            let has_slots = slots
                .ranges()
                .any(|range| node.volume.me().slots.intersects(range));
            node.name != name && has_slots || keys_in(&slots).any(|key| node.volume.data[key] > 0)
        });
        if let Some(had) = had {
            self.fail(format!(
                "{name} got slots that {} owns or has data of",
                had.name
            ));
        }
        // The user has accepted that these keys are lost.
        for key in keys_in(&slots).filter(|_| self.shape.promotion.is_some()) {
            (self.replicated[key], self.written[key]) = (0, 0);
        }
        self.nodes[at].volume.me_mut().slots = slots;
        Ok(())
    }

    fn replicate_by_order(&mut self, at: usize, primary: &NodeId) -> Result<(), String> {
        let node = &self.nodes[at];
        let volume = &node.volume;
        let known = volume.table.get(primary).ok_or("unknown node")?;
        if known.primary.is_some() {
            return Err("not a primary".to_owned());
        }
        let me = volume.me();
        if me.primary.is_none() && (!me.slots.is_empty() || volume.has_data()) {
            return Err("not empty".to_owned());
        }
        let name = node.name.clone();
        let (shard, zone) = (node.shard, node.zone);
        match self.by_id(primary) {
            Some(source) => {
                let source = &self.nodes[source];
                if source.shard != shard {
                    let text = format!(
                        "{name} became a replica of {}, which is in another shard",
                        source.name
                    );
                    self.fail(text);
                } else if source.zone == zone {
                    let text = format!(
                        "{name} became a replica of {}, which is in the same zone",
                        source.name
                    );
                    self.fail(text);
                }
            }
            None => self.fail(format!(
                "{name} became a replica of a node that does not exist"
            )),
        }
        self.nodes[at].volume.follow(primary);
        let process = self.process(at);
        process.synced_at = None;
        process.sync_ends = None;
        process.link_up = false;
        Ok(())
    }

    fn forget(&mut self, at: usize, gone: &NodeId) -> Result<(), String> {
        let volume = &self.nodes[at].volume;
        if !volume.table.contains_key(gone) {
            return Err("unknown node".to_owned());
        }
        if volume.id == *gone || volume.me().primary.as_ref() == Some(gone) {
            return Err("it is itself or its primary".to_owned());
        }
        if let Some(alive) = self.by_id(gone).filter(|at| self.is_needed(*at)) {
            let text = format!(
                "{} forgot {}, whose volume exists",
                self.nodes[at].name, self.nodes[alive].name
            );
            self.fail(text);
        }
        self.nodes[at].volume.table.remove(gone);
        let until = self.now + BAN;
        self.process(at).banned.insert(gone.clone(), until);
        Ok(())
    }

    /// Checks the rules that hold at any time.
    pub(crate) fn check(&mut self) {
        let owners: Vec<_> = self
            .own()
            .filter(|node| !node.volume.me().slots.is_empty())
            .collect();
        let pairs = owners.iter().enumerate();
        let mut pairs =
            pairs.flat_map(|(at, one)| owners[at + 1..].iter().map(move |other| (one, other)));
        let same = pairs.find(|(one, other)| {
            let (one, other) = (one.volume.me(), other.volume.me());
            one.epoch == other.epoch && overlap(&one.slots, &other.slots)
        });
        if let Some((one, other)) = same {
            let text = format!(
                "{} and {} own a slot in the same epoch",
                one.name, other.name
            );
            self.fail(text);
        }
    }
}

fn last_number(address: &str) -> Address {
    address.rsplit('.').next().unwrap().parse().unwrap()
}
