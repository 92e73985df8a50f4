//! The simulated cluster: pods, volumes, zones, addresses and the clients' writes.

use std::collections::{BTreeMap, BTreeSet};

use orlop_plan::cache::{
    Shape, Size,
    reading::{CacheReading, Flag, Member, Node, NodeId, NodeView, Replication, State},
    slots::{SLOTS, Slots},
};

use crate::{
    node::{NODE_TIMEOUT, Process, Volume},
    seed::Dice,
    slots::{Data, KEYS, keys_in, slot_of},
};

pub(crate) type Millis = i64;
/// Last byte of an IP address.
pub(crate) type Address = u8;

pub(crate) const TICK: Millis = 100;
/// Number of addresses. An address is reused, but not at once, as in a real cluster.
const ADDRESSES: Address = 40;
pub(crate) const ZONES: [&str; 3] = ["north", "east", "south"];

/// A node of a cache: its volume, and its pod and process if they exist.
#[derive(Clone, Debug)]
pub(crate) struct SimulatedNode {
    pub(crate) name: String,
    pub(crate) shard: u16,
    /// Whether it belongs to another cache, which has another password.
    pub(crate) is_foreign: bool,
    pub(crate) zone: usize,
    pub(crate) volume: Volume,
    pub(crate) address: Option<Address>,
    pub(crate) process: Option<Process>,
    /// Time at which the pod and the process start again.
    pub(crate) back_at: Millis,
    /// Whether it has a StatefulSet. The volume of a removed node stays.
    pub(crate) exists: bool,
    /// Whether its pod has an older template.
    pub(crate) is_outdated: bool,
}

pub(crate) struct SimulatedCluster {
    pub(crate) shape: Shape,
    pub(crate) now: Millis,
    pub(crate) dice: Dice,
    pub(crate) nodes: Vec<SimulatedNode>,
    /// Zones without connections to other zones and to the operator.
    pub(crate) isolated_zones: BTreeSet<usize>,
    /// Newest write of each key that all its copies contained at the same time.
    pub(crate) replicated: Data,
    /// Newest acknowledged write of each key.
    pub(crate) written: Data,
    /// The size in the status.
    pub(crate) recorded: Option<Size>,
    pub(crate) version: &'static str,
    /// An atomic move of more slots fails.
    pub(crate) movable_slots: u32,
    pub(crate) fill_percent: Option<u32>,
    /// Whether the pods of new nodes start.
    pub(crate) can_schedule: bool,
    /// Number of actions that reached a node.
    pub(crate) done: usize,
    /// The first violation of a rule.
    pub(crate) violation: Option<String>,
    pub(crate) trace: Vec<String>,
    next_address: Address,
}

impl SimulatedCluster {
    pub(crate) fn new(shape: Shape, seed: u64) -> Self {
        let mut cluster = Self {
            now: 0,
            dice: Dice::new(seed),
            nodes: Vec::new(),
            isolated_zones: BTreeSet::new(),
            replicated: Data::default(),
            written: Data::default(),
            recorded: None,
            version: "9.1.0",
            movable_slots: SLOTS.into(),
            fill_percent: None,
            can_schedule: true,
            done: 0,
            violation: None,
            trace: Vec::new(),
            next_address: 1,
            shape,
        };
        cluster.create_nodes(cluster.shape.size);
        for zone in 0..ZONES.len() {
            cluster.add(format!("other-cache-{zone}-0-0"), 0, zone, true);
        }
        cluster
    }

    /// Creates the missing StatefulSets.
    pub(crate) fn create_nodes(&mut self, size: Size) {
        for (shard, index) in size.positions() {
            let name = self.shape.pod(shard, index);
            match self.nodes.iter_mut().find(|node| node.name == name) {
                Some(node) => node.exists = true,
                None => self.add(name, shard, usize::from(shard + index) % ZONES.len(), false),
            }
        }
    }

    /// Deletes the StatefulSets beyond a size. None of them may have the newest claim of a slot.
    pub(crate) fn remove_nodes(&mut self, size: Size) {
        for at in 0..self.nodes.len() {
            if self.nodes[at].is_foreign || !self.nodes[at].exists || self.is_within(at, size) {
                continue;
            }
            let name = self.nodes[at].name.clone();
            if (0..KEYS).any(|key| self.owner(key).is_some_and(|owner| owner.name == name)) {
                self.fail(format!("{name} was removed with its slots"));
            }
            self.log(format!("{name} is removed"));
            self.delete(at);
            self.nodes[at].exists = false;
            self.nodes[at].is_outdated = false;
        }
    }

    fn is_within(&self, at: usize, size: Size) -> bool {
        let position = self.shape.position(&self.nodes[at].name);
        position.is_some_and(|(shard, index)| size.contains(shard, index))
    }

    /// Whether the node exists and has not left the record.
    pub(crate) fn is_needed(&self, at: usize) -> bool {
        self.nodes[at].exists && self.recorded.is_none_or(|size| self.is_within(at, size))
    }

    /// The node with the newest claim of the key's slot.
    pub(crate) fn owner(&self, key: usize) -> Option<&SimulatedNode> {
        let owners = self
            .own()
            .filter(|node| node.volume.me().slots.contains(slot_of(key)));
        owners.max_by_key(|node| node.volume.me().epoch)
    }

    fn add(&mut self, name: String, shard: u16, zone: usize, is_foreign: bool) {
        let id = self.new_id(shard);
        let starts = self.now + self.dice.between(0, 5_000);
        let back_at = if self.can_schedule {
            starts
        } else {
            Millis::MAX
        };
        self.nodes.push(SimulatedNode {
            name,
            shard,
            is_foreign,
            zone,
            volume: Volume::new(id),
            address: None,
            process: None,
            back_at,
            exists: true,
            is_outdated: false,
        });
    }

    /// The end of an identity shows the shard, for which Valkey has an identity of its own.
    fn new_id(&mut self, shard: u16) -> NodeId {
        let digits = format!(
            "{:016x}{:016x}{:08x}",
            self.dice.next(),
            self.dice.next(),
            shard
        );
        NodeId::parse(&digits).unwrap()
    }

    pub(crate) fn log(&mut self, text: impl Into<String>) {
        let text = text.into();
        self.trace.push(format!("{:>7} {text}", self.now));
    }

    pub(crate) fn fail(&mut self, text: String) {
        self.log(format!("VIOLATION {text}"));
        self.violation.get_or_insert(text);
    }

    pub(crate) fn own(&self) -> impl Iterator<Item = &SimulatedNode> {
        self.nodes
            .iter()
            .filter(|node| !node.is_foreign && node.exists)
    }

    pub(crate) fn is_up(&self, at: usize) -> bool {
        let node = &self.nodes[at];
        let loaded = node.process.as_ref().map(|process| process.loaded_at);
        node.address.is_some() && loaded.is_some_and(|loaded| loaded <= self.now)
    }

    /// The node whose process answers at an address.
    pub(crate) fn at_address(&self, address: Address) -> Option<usize> {
        (0..self.nodes.len()).find(|at| self.nodes[*at].address == Some(address) && self.is_up(*at))
    }

    pub(crate) fn reaches(&self, one: usize, other: usize) -> bool {
        let (one, other) = (self.nodes[one].zone, self.nodes[other].zone);
        one == other
            || !(self.isolated_zones.contains(&one) || self.isolated_zones.contains(&other))
    }

    pub(crate) fn by_id(&self, id: &NodeId) -> Option<usize> {
        self.nodes.iter().position(|node| node.volume.id == *id)
    }

    /// Starts pods and processes whose time has come.
    pub(crate) fn start_processes(&mut self) {
        for at in 0..self.nodes.len() {
            let node = &self.nodes[at];
            if node.process.is_some() || node.back_at > self.now || !node.exists {
                continue;
            }
            let address = match self.nodes[at].address {
                Some(address) => address,
                None => self.free_address(),
            };
            let loading = if self.nodes[at].volume.has_data() {
                self.dice.between(100, 3_000)
            } else {
                0
            };
            let now = self.now;
            let node = &mut self.nodes[at];
            node.address = Some(address);
            node.process = Some(Process::new(now + loading));
            node.volume.start(now);
            node.volume.me_mut().address = Some(address);
        }
    }

    fn free_address(&mut self) -> Address {
        loop {
            let address = self.next_address;
            self.next_address = self.next_address % ADDRESSES + 1;
            if self.nodes.iter().all(|node| node.address != Some(address)) {
                return address;
            }
        }
    }

    /// Ends the process. The pod keeps its address.
    pub(crate) fn kill(&mut self, at: usize) {
        let back = self.now + self.dice.between(200, 8_000);
        let node = &mut self.nodes[at];
        node.process = None;
        node.back_at = back;
    }

    /// Deletes the pod. The next one has another address.
    pub(crate) fn delete(&mut self, at: usize) {
        self.kill(at);
        self.nodes[at].address = None;
    }

    pub(crate) fn lose_volume(&mut self, at: usize) {
        self.delete(at);
        let id = self.new_id(self.nodes[at].shard);
        self.nodes[at].volume = Volume::new(id);
    }

    /// Clients write to the primaries that serve requests, and replicas copy.
    pub(crate) fn move_data(&mut self) {
        for at in 0..self.nodes.len() {
            if self.is_up(at) {
                self.replicate(at);
            }
        }
        for at in 0..self.nodes.len() {
            let (shard, volume) = (self.nodes[at].shard, &self.nodes[at].volume);
            if volume.me().slots.is_empty() || !self.is_up(at) || !volume.serves() {
                continue;
            }
            let keys: Vec<_> = keys_in(&volume.me().slots).collect();
            let copies = self.own().filter(|node| node.shard == shard);
            let copies: Vec<_> = copies.map(|node| node.volume.data).collect();
            for key in keys {
                let everywhere = copies.iter().map(|data| data[key]).min().unwrap_or(0);
                self.replicated[key] = self.replicated[key].max(everywhere);
                // A write does not hide that older ones were lost.
                let has = self.nodes[at].volume.data[key];
                let is_owner = || {
                    self.owner(key)
                        .is_some_and(|it| it.name == self.nodes[at].name)
                };
                if has < self.replicated[key] && is_owner() {
                    let name = &self.nodes[at].name;
                    self.fail(format!(
                        "{name} serves key {key} without its replicated writes"
                    ));
                }
                self.nodes[at].volume.data[key] += 1;
                self.written[key] = self.written[key].max(has + 1);
            }
        }
    }

    fn replicate(&mut self, at: usize) {
        let now = self.now;
        let volume = &self.nodes[at].volume;
        let source = volume.me().primary.clone().and_then(|primary| {
            let address = volume.table.get(&primary)?.address?;
            let source = self.at_address(address)?;
            let found = &self.nodes[source].volume;
            let is_it = found.id == primary && found.me().primary.is_none();
            (is_it && self.reaches(at, source)).then_some(source)
        });
        let copying = self.dice.between(200, 2_000);
        let data = source.map(|source| self.nodes[source].volume.data);
        let node = &mut self.nodes[at];
        let Some(process) = node.process.as_mut() else {
            return;
        };
        let Some(data) = data else {
            process.link_up = false;
            process.sync_ends = None;
            return;
        };
        let ends = *process.sync_ends.get_or_insert(now + copying);
        process.link_up = ends <= now;
        if process.link_up {
            process.synced_at = Some(now);
            node.volume.data = data;
        }
    }

    /// The correct result of a poll of all nodes.
    pub(crate) fn read(&self) -> CacheReading {
        let nodes = self.own().map(|node| {
            let at = self.nodes.iter().position(|other| other.name == node.name);
            (node.name.clone(), self.read_node(at.unwrap()))
        });
        CacheReading {
            nodes: nodes.collect(),
        }
    }

    fn read_node(&self, at: usize) -> Node {
        let node = &self.nodes[at];
        let state = match (&node.process, node.address) {
            (_, None) => State::Absent,
            (None, _) => State::Unreachable("connection refused".to_owned()),
            _ if self.isolated_zones.contains(&node.zone) => {
                State::Unreachable("no answer".to_owned())
            }
            _ if !self.is_up(at) => State::Loading,
            (Some(process), _) => State::Up(Box::new(self.view(at, process))),
        };
        Node {
            address: node.address.map(ip),
            zone: Some(ZONES[node.zone].to_owned()),
            state,
        }
    }

    fn view(&self, at: usize, process: &Process) -> NodeView {
        let volume = &self.nodes[at].volume;
        let mut members: BTreeMap<_, _> = volume
            .table
            .iter()
            .map(|(id, known)| {
                let flags = [
                    (Flag::Myself, *id == volume.id),
                    (Flag::Suspected, known.suspected && !known.failed),
                    (Flag::Failed, known.failed),
                    (Flag::NoAddress, known.address.is_none()),
                ];
                let member = Member {
                    address: known.address.map(ip),
                    flags: flags
                        .iter()
                        .filter(|(_, is)| *is)
                        .map(|(flag, _)| *flag)
                        .collect(),
                    primary: known.primary.clone(),
                    epoch: known.epoch,
                    connected: *id == volume.id || known.link,
                    slots: known.slots.clone(),
                };
                (id.clone(), member)
            })
            .collect();
        for address in process.meeting.keys() {
            let placeholder = NodeId::parse(&format!("{:040x}", 0xff00 + u32::from(*address)));
            let member = Member {
                address: Some(ip(*address)),
                flags: BTreeSet::from([Flag::Handshake]),
                primary: None,
                epoch: 0,
                connected: false,
                slots: Slots::default(),
            };
            members.insert(placeholder.unwrap(), member);
        }
        let me = volume.me();
        NodeView {
            id: volume.id.clone(),
            version: self.version.to_owned(),
            moves: self.moves(at),
            fill_percent: self.fill_percent,
            members,
            serves: volume.serves(),
            writes_fail: false,
            is_full: false,
            stray_keys: if me.slots.is_empty() && me.primary.is_none() {
                volume.data.iter().sum()
            } else {
                0
            },
            replication: match me.primary {
                None => Replication::Primary,
                Some(_) => Replication::Replica {
                    link_up: process.link_up,
                    outdated_keys: (!process.link_up && !process.is_valid_replica(self.now))
                        .then(|| volume.data.iter().sum()),
                },
            },
        }
    }

    /// Whether a node may lose its volume without a loss of data: another copy is complete and can
    /// be promoted.
    pub(crate) fn can_spare(&self, at: usize) -> bool {
        let lost = &self.nodes[at];
        let owner = (0..self.nodes.len()).find(|other| {
            self.is_up(*other) && {
                let node = &self.nodes[*other];
                !node.is_foreign && node.shard == lost.shard && !node.volume.me().slots.is_empty()
            }
        });
        let Some(owner) = owner else {
            return false;
        };
        let follows = |other: usize| {
            let node = &self.nodes[other];
            let fresh = node.process.as_ref().and_then(|process| process.synced_at);
            other != at
                && !node.is_foreign
                && node.shard == lost.shard
                && self.is_within(other, self.shape.size)
                && self.is_up(other)
                && fresh.is_some_and(|synced| self.now - synced < NODE_TIMEOUT)
        };
        // All primaries must be able to vote.
        let quiet = self.isolated_zones.is_empty()
            && self.own().all(|node| node.process.is_some())
            && (0..self.nodes.len())
                .filter(|other| !self.nodes[*other].is_foreign && self.nodes[*other].exists)
                .all(|other| self.is_up(other) && self.nodes[other].volume.serves());
        quiet && (owner != at || (0..self.nodes.len()).any(follows))
    }
}

pub(crate) fn ip(address: Address) -> std::net::IpAddr {
    [192, 0, 2, address].into()
}
