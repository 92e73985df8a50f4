//! The simulated operator around the real state machine. Its readings may be lost, late or mixed,
//! its status writes need the current version, and its process may end between any two steps.

use orlop_plan::cache::{
    Action, CacheReading, Formation, Restarts, Size, Step, ZoneRule, is_still_due,
    placement::{ShardZones, crowded_zone},
    reading::State,
    slots::SLOTS,
    step,
};

use crate::{
    cluster::{Millis, SimulatedCluster, SimulatedNode, TICK, ZONES},
    seed::Dice,
    slots::KEYS,
};

/// Status of the CacheTier in the API server.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Stored {
    pub(crate) version: u64,
    pub(crate) formation: Option<Formation>,
}

/// Probabilities of faults in per mille.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Faults {
    pub(crate) node_unread: usize,
    pub(crate) reading_late: usize,
    pub(crate) lost: usize,
    pub(crate) answer_lost: usize,
    pub(crate) crash: usize,
}

/// One process of the operator.
pub(crate) struct Operator {
    pub(crate) leads: bool,
    pub(crate) away_until: Millis,
    /// The status in its informer, which may be outdated.
    cached: Stored,
    reading: Option<CacheReading>,
    /// An incomplete reading. Half of the nodes have answered.
    half: Option<CacheReading>,
    due: Vec<Action>,
    fresh: Option<CacheReading>,
    pub(crate) last: Option<Step>,
}

impl Operator {
    pub(crate) fn new(leads: bool) -> Self {
        Self {
            leads,
            away_until: 0,
            cached: Stored::default(),
            reading: None,
            half: None,
            due: Vec::new(),
            fresh: None,
            last: None,
        }
    }

    /// Starts again without its memory.
    pub(crate) fn restart(&mut self, now: Millis) {
        *self = Self {
            away_until: now + 2_000,
            ..Self::new(self.leads)
        };
    }

    pub(crate) fn turn(
        &mut self,
        cluster: &mut SimulatedCluster,
        stored: &mut Stored,
        faults: Faults,
    ) {
        if !self.leads || self.away_until > cluster.now {
            return;
        }
        // The informer lags behind.
        if cluster.dice.per_mille(700) {
            self.cached = stored.clone();
        }
        if !self.due.is_empty() {
            return self.act(cluster, faults);
        }
        match self.reading.take() {
            None => self.poll(cluster, faults),
            Some(reading) if cluster.dice.per_mille(faults.reading_late) => {
                self.reading = Some(reading);
            }
            Some(reading) => self.pass(cluster, stored, &reading, faults),
        }
    }

    /// Takes two ticks. Some nodes answer in the first, the others in the second.
    fn poll(&mut self, cluster: &mut SimulatedCluster, faults: Faults) {
        let now = read(cluster, faults);
        match self.half.take() {
            None => self.half = Some(now),
            Some(mut reading) => {
                for (name, node) in now.nodes {
                    if cluster.dice.per_mille(500) {
                        reading.nodes.insert(name, node);
                    }
                }
                self.reading = Some(reading);
            }
        }
    }

    fn pass(
        &mut self,
        cluster: &mut SimulatedCluster,
        stored: &mut Stored,
        reading: &CacheReading,
        faults: Faults,
    ) {
        let step = step(&cluster.shape, reading, self.cached.formation.as_ref());
        self.last = Some(step.clone());
        if step.formation != self.cached.formation {
            let dies = cluster.dice.per_mille(faults.crash);
            if !(dies && cluster.dice.per_mille(500) || cluster.dice.per_mille(faults.lost)) {
                self.write(cluster, stored, step.formation);
            }
            if dies {
                cluster.log("the operator ends while it writes a status");
                self.restart(cluster.now);
            }
            return;
        }
        let size = cluster.shape.running_size(self.cached.formation.as_ref());
        // These writes name the version of the CacheTier.
        if self.cached.version == stored.version {
            cluster.create_nodes(size);
            if step.may_remove {
                cluster.remove_nodes(size);
            }
            let restarted = cluster
                .nodes
                .iter()
                .position(|it| Some(&it.name) == step.restart.as_ref());
            if let Some(at) = restarted {
                cluster.log(format!("{} restarts", cluster.nodes[at].name));
                cluster.nodes[at].is_outdated = false;
                cluster.delete(at);
            }
        }
        self.due = step.actions;
    }

    fn write(
        &self,
        cluster: &mut SimulatedCluster,
        stored: &mut Stored,
        formation: Option<Formation>,
    ) {
        if self.cached.version != stored.version {
            cluster.log("the API server refuses an outdated status");
            return;
        }
        cluster.log(format!("status: {formation:?}"));
        stored.version += 1;
        cluster.recorded = formation.as_ref().map(Formation::size);
        stored.formation = formation;
    }

    /// Does one action: reads all nodes, checks whether the action is still due, and sends it a
    /// tick later.
    fn act(&mut self, cluster: &mut SimulatedCluster, faults: Faults) {
        let Some(fresh) = self.fresh.take() else {
            self.fresh = Some(read(cluster, faults));
            return;
        };
        let action = self.due.remove(0);
        if !is_still_due(
            &action,
            &cluster.shape,
            &fresh,
            self.cached.formation.as_ref(),
        ) {
            return;
        }
        let dies = cluster.dice.per_mille(faults.crash);
        let lost = cluster.dice.per_mille(faults.lost) || dies && cluster.dice.per_mille(500);
        let unanswered = cluster.dice.per_mille(faults.answer_lost);
        let done = if lost {
            Err("lost".to_owned())
        } else {
            cluster.perform(&action)
        };
        if done.is_err() || unanswered {
            self.due.clear();
        }
        if dies {
            cluster.log("the operator ends during an action");
            self.restart(cluster.now);
        }
    }
}

fn read(cluster: &mut SimulatedCluster, faults: Faults) -> CacheReading {
    let mut reading = cluster.read();
    for node in reading.nodes.values_mut() {
        if cluster.dice.per_mille(faults.node_unread) {
            node.state = State::Unreachable("no answer".to_owned());
        }
    }
    reading
}

fn restarts(cluster: &SimulatedCluster) -> Restarts {
    let outdated = cluster.own().filter(|node| node.is_outdated);
    Restarts {
        outdated: outdated.map(|node| node.name.clone()).collect(),
        is_running: cluster.own().any(|node| node.process.is_none()),
    }
}

/// One run: the cluster, the status and the processes of the operator.
pub(crate) struct Simulation {
    pub(crate) cluster: SimulatedCluster,
    pub(crate) stored: Stored,
    pub(crate) operators: Vec<Operator>,
    pub(crate) faults: Faults,
    dice: Dice,
}

impl Simulation {
    pub(crate) fn new(cluster: SimulatedCluster, operators: usize, seed: u64) -> Self {
        Self {
            cluster,
            stored: Stored::default(),
            operators: (0..operators)
                .map(|number| Operator::new(number == 0))
                .collect(),
            faults: Faults::default(),
            dice: Dice::new(!seed),
        }
    }

    pub(crate) fn chance(&mut self) -> &mut Dice {
        &mut self.dice
    }

    pub(crate) fn resize(&mut self, size: Size) {
        self.cluster.log(format!("the spec changes to {size:?}"));
        self.cluster.shape.size = size;
        self.stored.version += 1;
    }

    pub(crate) fn outdate_pods(&mut self) {
        self.cluster.log("the pod template changes");
        for node in &mut self.cluster.nodes {
            node.is_outdated = node.exists && !node.is_foreign;
        }
    }

    pub(crate) fn tick(&mut self) -> Result<(), String> {
        self.cluster.now += TICK;
        self.cluster.start_processes();
        self.cluster.gossip();
        self.cluster.elect();
        self.cluster.continue_moves();
        self.cluster.move_data();
        for operator in &mut self.operators {
            self.cluster.shape.restarts = restarts(&self.cluster);
            operator.turn(&mut self.cluster, &mut self.stored, self.faults);
        }
        self.cluster.check();
        match &self.cluster.violation {
            Some(violation) => Err(violation.clone()),
            None => Ok(()),
        }
    }

    /// Runs until the cache is complete and recorded as such.
    pub(crate) fn until_ready(&mut self, within: Millis) -> Result<(), String> {
        let deadline = self.cluster.now + within;
        while self.cluster.now < deadline {
            self.tick()?;
            if self.is_ready() {
                return Ok(());
            }
        }
        let last = self.operators.iter().filter(|operator| operator.leads);
        let causes: Vec<_> = last.map(|operator| operator.last.as_ref()).collect();
        Err(format!("not ready after {within} ms: {causes:?}"))
    }

    /// Whether the cache is complete, and the leader knows it.
    fn is_ready(&self) -> bool {
        let formation = self.stored.formation.as_ref();
        let truth = step(&self.cluster.shape, &self.cluster.read(), formation);
        truth.cause.is_none()
            && self.cluster.own().count() == self.cluster.shape.size.positions().count()
            && truth.actions.is_empty()
            && formation.is_some_and(|formation| formation.formed)
            && self
                .operators
                .iter()
                .filter(|operator| operator.leads)
                .all(|operator| {
                    let last = operator.last.as_ref();
                    operator.reading.is_none()
                        && last.is_some_and(|step| step.cause.is_none() && step.actions.is_empty())
                })
    }

    /// Checks that the operator writes and does nothing for a while.
    pub(crate) fn check_quiet(&mut self, length: Millis) -> Result<(), String> {
        let before = (self.cluster.done, self.stored.version);
        let end = self.cluster.now + length;
        while self.cluster.now < end {
            self.tick()?;
        }
        if before == (self.cluster.done, self.stored.version) {
            Ok(())
        } else {
            Err("the operator changed something in a complete cache".to_owned())
        }
    }

    /// Checks that no write is lost that all copies contained at the same time.
    pub(crate) fn check_no_data_lost(&self) -> Result<(), String> {
        for key in 0..KEYS {
            let has = self
                .cluster
                .owner(key)
                .map_or(0, |node| node.volume.data[key]);
            let replicated = self.cluster.replicated[key];
            if has < replicated {
                return Err(format!(
                    "key {key} has write {has}, but all copies contained write {replicated}"
                ));
            }
        }
        Ok(())
    }

    /// Checks that exactly the wanted nodes run, with the newest template, even shares of the
    /// slots, and no majority in one zone.
    pub(crate) fn check_shape(&self) -> Result<(), String> {
        let (cluster, size) = (&self.cluster, self.cluster.shape.size);
        let mut names: Vec<_> = cluster.own().map(|node| node.name.clone()).collect();
        names.sort();
        let wanted = size
            .positions()
            .map(|(shard, index)| cluster.shape.pod(shard, index));
        let owners: Vec<_> = cluster
            .own()
            .filter(|node| !node.volume.me().slots.is_empty())
            .collect();
        let shares: Vec<_> = owners
            .iter()
            .map(|node| node.volume.me().slots.len())
            .collect();
        let share = u32::from(SLOTS / size.shards);
        let zone = |node: &&SimulatedNode| ShardZones {
            primary: ZONES[node.zone],
            replicas: Vec::new(),
        };
        let zones: Vec<_> = owners.iter().map(zone).collect();
        let is_free = cluster.shape.zones == ZoneRule::AnyMajority;
        let is_right = wanted.eq(names.iter().cloned())
            && shares
                .iter()
                .all(|slots| (share..=share + 1).contains(slots))
            && cluster
                .own()
                .all(|node| !node.is_outdated && node.volume.open.is_none())
            && (is_free || crowded_zone(&zones).is_none());
        is_right.then_some(()).ok_or(format!(
            "the cache has {names:?} with {shares:?} slots in {zones:?}"
        ))
    }
}
