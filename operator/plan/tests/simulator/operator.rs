//! A simulated operator process: watch caches, a queue, and passes that run the real plans.
//!
//! A pass sends one request at a time, so that anything can happen between two of them. Unlike the
//! real operator, a pass does not wait until the caches show its writes, so it meets more outdated
//! state.

mod caches;
mod checks;
mod defects;
mod observer;
mod pass;
mod polls;
mod wake_ups;

use std::{collections::BTreeMap, sync::Arc};

use orlop_plan::{Entropy, ObjectName, Settings};

pub(crate) use self::{
    defects::Defect,
    observer::{Observer, PlannedPass, plan_pass},
    pass::{Pass, Request},
};

use self::{caches::Caches, observer::Reads, pass::PassResult, polls::Polls};
use crate::{
    api_server::{ApiServer, Resource},
    cluster::Cluster,
    seed::Dice,
};

/// Most passes at the same time, each over another object.
const CONCURRENCY: usize = 3;

/// Time after which a pass notices changes of objects that are not watched, in milliseconds. The
/// real operator makes a pass in this interval. Passes that would find no change are left out.
const UNWATCHED_INTERVAL: i64 = 15_000;

/// All times are milliseconds of the simulated clock.
#[derive(Clone, Debug)]
pub(crate) struct Process {
    pub(crate) number: usize,
    caches: Caches,
    /// Next pass over each object.
    due: BTreeMap<ObjectName, i64>,
    /// Failed passes in a row.
    failures: BTreeMap<ObjectName, u32>,
    polls: BTreeMap<ObjectName, Polls>,
    reads: BTreeMap<ObjectName, Reads>,
    pub(crate) passes: Vec<Pass>,
    /// The process is stopped or hangs until then.
    pub(crate) away_until: i64,
    /// Whether the process believes that it holds the lease. Only then it begins passes.
    pub(crate) leads: bool,
    /// Resources whose watch delivers no events until then.
    pub(crate) stalled: BTreeMap<Resource, i64>,
    pub(crate) defect: Option<Defect>,
}

impl Process {
    pub(crate) fn new(number: usize) -> Self {
        Self {
            number,
            caches: Caches::default(),
            due: BTreeMap::new(),
            failures: BTreeMap::new(),
            polls: BTreeMap::new(),
            reads: BTreeMap::new(),
            passes: Vec::new(),
            away_until: 0,
            leads: false,
            stalled: BTreeMap::new(),
            defect: None,
        }
    }

    /// Restarts with an empty memory and lists all objects.
    pub(crate) fn restart(&mut self, api: &ApiServer, now: i64) {
        *self = Self {
            leads: self.leads,
            defect: self.defect,
            ..Self::new(self.number)
        };
        self.catch_up(api, now);
    }

    pub(crate) fn catch_up(&mut self, api: &ApiServer, now: i64) {
        for resource in Resource::all() {
            self.read_events(api, resource, usize::MAX, now);
        }
    }

    /// Schedules a pass over every object.
    pub(crate) fn resync(&mut self, now: i64) {
        for name in self.caches.primary_names() {
            self.schedule(name, now);
        }
    }

    /// Resources with events that were not read yet.
    pub(crate) fn outdated(&self, api: &ApiServer) -> impl Iterator<Item = Resource> {
        self.caches.outdated(api)
    }

    /// Time of the next pass or check.
    pub(crate) fn next_due(&self) -> Option<i64> {
        let checks = self.polls.values().filter_map(Polls::next_due);
        self.due.values().copied().chain(checks).min()
    }

    /// Polls the data services and makes all checks that are due. Returns whether there was
    /// something new.
    pub(crate) fn poll(&mut self, api: &ApiServer, cluster: &Cluster, now: i64) -> bool {
        let mut changed = Vec::new();
        for (name, polls) in &mut self.polls {
            if polls.run(api, cluster, now) {
                changed.push(name.clone());
            }
        }
        let any = !changed.is_empty();
        for name in changed {
            self.schedule(name, now);
        }
        any
    }

    /// Reads at most `limit` events of a resource.
    pub(crate) fn read_events(
        &mut self,
        api: &ApiServer,
        resource: Resource,
        limit: usize,
        now: i64,
    ) {
        for change in self.caches.read_events(api, resource, limit) {
            for name in wake_ups::affected(&change, &self.caches, &self.reads) {
                self.schedule(name, now);
            }
            for name in wake_ups::affected_later(&change, &self.reads) {
                self.schedule(name, now + UNWATCHED_INTERVAL);
            }
        }
    }

    fn schedule(&mut self, name: ObjectName, at: i64) {
        let due = self.due.entry(name).or_insert(at);
        *due = at.min(*due);
    }

    /// Begins the next pass that is due. Returns its index in `passes`.
    pub(crate) fn begin(
        &mut self,
        api: &ApiServer,
        settings: &Settings,
        dice: &mut Dice,
        now: i64,
    ) -> Option<usize> {
        if !self.leads || self.passes.len() >= CONCURRENCY {
            return None;
        }
        let is_running = |name: &ObjectName| self.passes.iter().any(|pass| pass.name == *name);
        let due = self
            .due
            .iter()
            .filter(|(name, due)| **due <= now && !is_running(name));
        let name = due.min_by_key(|(_, due)| **due)?.0.clone();
        self.due.remove(&name);
        let main = self.caches.get(Resource::Of(name.kind), &name.name);
        let Some(main) = main.filter(|main| !main.body.is_terminating()) else {
            self.polls.remove(&name);
            self.reads.remove(&name);
            return None;
        };
        let mut observer = Observer {
            owner: main.body.as_owner(),
            api,
            caches: &self.caches,
            polls: self.polls.entry(name.clone()).or_default(),
            reads: self.reads.entry(name.clone()).or_default(),
            settings,
            entropy: entropy(dice),
            defect: self.defect,
            now,
        };
        let planned = main.body.primary()?.plan_pass(&mut observer);
        let main = Arc::clone(main);
        self.passes
            .push(Pass::new(name, main, planned, self.defect));
        Some(self.passes.len() - 1)
    }

    /// Removes a finished pass and schedules the next one over its object.
    pub(crate) fn finish(&mut self, pass: usize, now: i64) {
        let Pass {
            name,
            result,
            wake_at,
            ..
        } = self.passes.swap_remove(pass);
        match result {
            PassResult::Ok => {
                self.failures.remove(&name);
                if let Some(wake_at) = wake_at {
                    self.schedule(name, wake_at.as_millisecond().max(now));
                }
            }
            PassResult::Outdated => self.schedule(name, now + 100),
            PassResult::Unanswered | PassResult::Failed => {
                let failures = self.failures.entry(name.clone()).or_default();
                *failures = (*failures + 1).min(8);
                let wait = 100 << *failures;
                self.schedule(name, now + wait);
            }
        }
    }
}

/// New random bytes.
fn entropy(dice: &mut Dice) -> Entropy {
    let mut bytes = [0; 32];
    for part in bytes.chunks_mut(8) {
        part.copy_from_slice(&dice.next().to_be_bytes());
    }
    Entropy::new(bytes)
}
