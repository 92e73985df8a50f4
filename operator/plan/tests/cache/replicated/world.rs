//! Simulated nodes and Sentinels of a cache without shards. One tick is a quarter of a second.
//!
//! The data of a node is the list of its writes, each with a number of its own. So a write that was lost
//! cannot be mistaken for a later one.

use std::net::IpAddr;

use orlop_plan::cache::{
    Shape,
    reading::{Node as Read, State},
    replicated::{Action, Command, NodeView, QUORUM, Reading, Role, SentinelView, Watch},
};

use crate::cluster::ip;

/// Ticks until the Sentinels replace a primary, and until a replica's data counts as outdated.
const DOWN_AFTER: u32 = 20;
const OUTDATED_AFTER: u32 = 260;

#[derive(Clone, Default)]
pub(super) struct Node {
    pub(super) writes: Vec<u32>,
    pub(super) process: Option<Process>,
    /// Whether it has a StatefulSet, and the tick at which that starts its pod.
    pub(super) exists: bool,
    pub(super) starts_at: u32,
    pub(super) is_outdated: bool,
    /// Tick at which a deleted pod ends.
    pub(super) stops_at: Option<u32>,
}

#[derive(Clone)]
pub(super) struct Process {
    address: IpAddr,
    pub(super) is_primary: bool,
    follows: Option<IpAddr>,
    is_connected: bool,
    connected_at: Option<u32>,
    is_eligible: bool,
    epoch: u64,
}

#[derive(Clone)]
pub(super) struct Sentinel {
    address: IpAddr,
    watch: Option<(String, IpAddr)>,
    /// Number of the failovers that it knows of.
    failovers: u32,
    replicas: Vec<IpAddr>,
    primary_seen_at: u32,
}

/// Node and Sentinel number `n` are in zone `n`. The operator and the clients are in no cut zone.
pub(super) struct World {
    pub(super) now: u32,
    pub(super) shape: Shape,
    pub(super) nodes: [Node; 3],
    pub(super) sentinels: [Option<Sentinel>; 3],
    pub(super) cut_zone: Option<usize>,
    /// Writes that were acknowledged, and those of them that two nodes have had.
    pub(super) acknowledged: Vec<u32>,
    pub(super) replicated: Vec<u32>,
    pub(super) commands: usize,
    addresses: u8,
}

impl World {
    pub(super) fn new(shape: Shape) -> Self {
        Self {
            now: 0,
            shape,
            nodes: Default::default(),
            sentinels: Default::default(),
            cut_zone: None,
            acknowledged: Vec::new(),
            replicated: Vec::new(),
            commands: 0,
            addresses: 0,
        }
    }

    pub(super) fn tick(&mut self) {
        self.now += 1;
        for at in 0..3 {
            self.run_pods(at);
        }
        for at in 0..3 {
            self.replicate(at);
            self.supervise(at);
        }
        if let Some(primary) = self.primary_of_clients() {
            self.nodes[primary].writes.push(self.now);
            self.acknowledged.push(self.now);
        }
    }

    /// The node that the proxy uses: one that is elected, or else followed.
    pub(super) fn primary_of_clients(&self) -> Option<usize> {
        let reached = || (0..3).filter(|at| self.cut_zone != Some(*at));
        let votes = |address| {
            reached()
                .filter(|at| self.named_by(*at) == Some(address))
                .count()
        };
        let is_followed = |address| {
            let mut processes = reached().filter_map(|at| self.nodes[at].process.as_ref());
            processes.any(|it| it.is_connected && it.follows == Some(address))
        };
        let primaries = reached().filter_map(|at| Some((at, self.nodes[at].process.as_ref()?)));
        let ranked = primaries
            .filter(|(_, it)| it.is_primary)
            .map(|(at, it)| ((votes(it.address) >= QUORUM, is_followed(it.address)), at));
        ranked
            .max()
            .filter(|(rank, _)| *rank != (false, false))
            .map(|(_, at)| at)
    }

    /// Ends the process. The next one has another address.
    pub(super) fn kill(&mut self, at: usize, pause: u32) {
        let node = &mut self.nodes[at];
        (node.process, node.stops_at, node.starts_at) = (None, None, self.now + pause);
    }

    fn address(&mut self) -> IpAddr {
        self.addresses += 1;
        ip(self.addresses)
    }

    fn run_pods(&mut self, at: usize) {
        if self.cut_zone == Some(at) {
            return;
        }
        if self.nodes[at].stops_at.is_some_and(|it| it <= self.now) {
            self.kill(at, 8);
        }
        let node = &self.nodes[at];
        if node.exists && node.process.is_none() && node.starts_at <= self.now {
            self.nodes[at].process = Some(Process {
                address: self.address(),
                is_primary: false,
                follows: None,
                is_connected: false,
                connected_at: None,
                is_eligible: false,
                epoch: self.now.into(),
            });
        }
        if self.sentinels[at].is_none() {
            self.sentinels[at] = Some(Sentinel {
                address: self.address(),
                watch: None,
                failovers: 0,
                replicas: Vec::new(),
                primary_seen_at: self.now,
            });
        }
    }

    fn reaches(&self, one: usize, other: usize) -> bool {
        one == other || self.cut_zone.is_none_or(|cut| cut != one && cut != other)
    }

    /// The node with this address, if it can be reached from the zone.
    fn find(&self, address: IpAddr, zone: usize) -> Option<(usize, &Process)> {
        let mut processes = (0..3).filter_map(|at| Some((at, self.nodes[at].process.as_ref()?)));
        processes.find(|(at, it)| it.address == address && self.reaches(*at, zone))
    }

    fn named_by(&self, at: usize) -> Option<IpAddr> {
        Some(self.sentinels[at].as_ref()?.watch.as_ref()?.1)
    }

    fn copy(&mut self, from: usize, to: usize) {
        let writes = self.nodes[from].writes.clone();
        self.nodes[to].writes = writes;
    }

    fn replicate(&mut self, at: usize) {
        let follows = self.nodes[at].process.as_ref().and_then(|it| it.follows);
        let source = follows.and_then(|address| self.find(address, at));
        let source = source
            .filter(|(_, it)| it.is_primary || it.is_connected)
            .map(|(at, _)| at);
        if let Some(source) = source {
            self.copy(source, at);
            if self.nodes[at]
                .process
                .as_ref()
                .is_some_and(|it| it.is_eligible)
            {
                self.replicated.extend(self.nodes[at].writes.last());
            }
        }
        if let Some(process) = &mut self.nodes[at].process {
            process.is_connected = source.is_some();
            process.connected_at = source.map(|_| self.now).or(process.connected_at);
        }
    }

    /// What one Sentinel does in a tick.
    fn supervise(&mut self, at: usize) {
        let Some(mut own) = self.sentinels[at].clone() else {
            return;
        };
        let Some((name, _)) = own.watch.clone() else {
            return;
        };
        let peers: Vec<_> = (0..3)
            .filter(|other| self.reaches(at, *other))
            .filter_map(|other| self.sentinels[other].clone())
            .collect();
        let peers: Vec<_> = peers
            .into_iter()
            .filter(|it| it.watch.iter().any(|it| it.0 == name))
            .collect();
        if let Some(newer) = peers.iter().find(|it| it.failovers > own.failovers) {
            own = Sentinel {
                address: own.address,
                ..newer.clone()
            };
        }
        let named = own.watch.as_ref().map_or(own.address, |it| it.1);
        if self.find(named, at).is_some_and(|(_, it)| it.is_primary) {
            own.primary_seen_at = self.now;
            let processes = self.nodes.iter().filter_map(|it| it.process.as_ref());
            let replicas = processes.filter(|it| it.is_connected && it.follows == Some(named));
            own.replicas.extend(replicas.map(|it| it.address));
            own.replicas.sort();
            own.replicas.dedup();
        } else if peers
            .iter()
            .filter(|it| it.primary_seen_at + DOWN_AFTER < self.now)
            .count()
            >= QUORUM
        {
            let replicas = own
                .replicas
                .iter()
                .filter_map(|address| self.find(*address, at));
            let eligible = replicas
                .filter(|(_, it)| it.is_eligible)
                .map(|(at, it)| (self.nodes[at].writes.len(), at, it.address));
            if let Some((_, best, address)) = eligible.max() {
                println!("{}: Sentinel {at} promotes node {best}", self.now);
                self.execute(best, &Command::Promote);
                for other in own.replicas.iter().filter(|it| **it != address) {
                    if let Some((other, _)) = self.find(*other, at) {
                        self.nodes[other].process.as_mut().unwrap().follows = Some(address);
                    }
                }
                (own.watch, own.failovers, own.primary_seen_at) =
                    (Some((name, address)), own.failovers + 1, self.now);
            }
        }
        self.sentinels[at] = Some(own);
    }

    pub(super) fn perform(&mut self, action: &Action) {
        self.commands += 1;
        println!("{}: {action}", self.now);
        if let Command::Watch { primary, .. } = &action.command {
            let mut sentinels = self.sentinels.iter_mut().flatten();
            if let Some(it) = sentinels.find(|it| it.address == action.address) {
                (it.watch, it.failovers, it.primary_seen_at) = (primary.clone(), 0, self.now);
                it.replicas.clear();
            }
        } else if let Some((at, _)) = self.find(action.address, usize::MAX) {
            self.execute(at, &action.command);
        }
    }

    fn execute(&mut self, at: usize, command: &Command) {
        if let Command::HandOver(address) = command {
            let Some((target, _)) = self.find(*address, at) else {
                return;
            };
            self.copy(at, target);
            self.execute(target, &Command::Promote);
        }
        let process = self.nodes[at].process.as_mut().unwrap();
        match command {
            Command::Promote => {
                (process.is_primary, process.follows, process.is_eligible) = (true, None, true);
                process.epoch = self.now.into();
            }
            Command::Follow(address) | Command::HandOver(address) => {
                (process.is_primary, process.follows, process.is_connected) =
                    (false, Some(*address), false);
                process.is_eligible = matches!(command, Command::HandOver(_));
                process.connected_at = process.is_eligible.then_some(self.now);
            }
            Command::MakeEligible => process.is_eligible = true,
            Command::AbortHandOver | Command::Watch { .. } => panic!("{command:?}"),
        }
    }

    pub(super) fn read(&self) -> Reading {
        fn read<View>(answer: Option<(IpAddr, View)>, is_cut: bool) -> Read<View> {
            let address = answer.as_ref().map(|it| it.0);
            let state = match answer {
                None => State::Absent,
                Some(_) if is_cut => State::Unreachable("no answer".to_owned()),
                Some((_, view)) => State::Up(Box::new(view)),
            };
            Read {
                address,
                zone: None,
                state,
            }
        }
        let mut reading = Reading::default();
        for (index, at) in (0..).zip(0..3) {
            let is_cut = self.cut_zone == Some(at);
            if self.nodes[at].exists {
                let answer = self.nodes[at]
                    .process
                    .as_ref()
                    .map(|it| (it.address, self.view(at, it)));
                reading
                    .nodes
                    .insert(self.shape.pod(0, index), read(answer, is_cut));
            }
            let answer = self.sentinels[at]
                .as_ref()
                .map(|it| (it.address, self.view_of_sentinel(it)));
            reading
                .sentinels
                .insert(format!("sentinel-{at}"), read(answer, is_cut));
        }
        reading
    }

    fn view(&self, at: usize, process: &Process) -> NodeView {
        let writes = self.nodes[at].writes.len() as u64;
        let is_recent = process
            .connected_at
            .is_some_and(|it| self.now <= it + OUTDATED_AFTER);
        NodeView {
            run_id: process.address.to_string(),
            epoch: process.epoch,
            role: match process.follows {
                _ if process.is_primary => Role::Primary,
                Some(to) if process.is_connected => Role::Connected { to },
                from => Role::Disconnected {
                    from,
                    offset: is_recent.then_some(writes),
                    keys: writes,
                },
            },
            is_eligible: process.is_eligible,
            is_handing_over: false,
            writes_fail: false,
            is_full: false,
        }
    }

    fn view_of_sentinel(&self, sentinel: &Sentinel) -> SentinelView {
        let watches = sentinel.watch.iter().map(|(name, primary)| {
            let all = self
                .sentinels
                .iter()
                .flatten()
                .filter_map(|it| it.watch.as_ref());
            Watch {
                name: name.clone(),
                primary: *primary,
                replicas: sentinel.replicas.len(),
                peers: all.filter(|it| it.0 == *name).count() - 1,
                is_failing_over: false,
            }
        });
        SentinelView {
            run_id: sentinel.address.to_string(),
            watches: watches.collect(),
        }
    }
}
