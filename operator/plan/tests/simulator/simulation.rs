//! One simulation run: the API server, the cluster and one or two operators, step by step.

use std::sync::Arc;

use orlop_plan::{Images, Settings};

use crate::{
    api_server::{ApiError, ApiServer, Resource, Stored},
    cluster::{Cluster, at},
    faults::{Faults, WriteOutcome},
    invariants::{AppliedWrite, Invariants},
    operator::{Defect, Pass, Process, Request},
    results::{Statistics, Violation, expect_ok},
    seed::Dice,
    trace::{Trace, describe},
};

/// Begin of each run, in milliseconds: 2026-11-22T00:00:00Z. The date does not matter.
const BEGIN: i64 = 1_795_305_600_000;
/// Longest simulated time until a run without faults is stable.
const STABLE_WITHIN: i64 = 3_600_000;
/// Most steps until then. A usual run needs some hundreds.
const STABLE_STEPS_MAX: usize = 100_000;
/// Simulated time without a change after which a run is stable, even if passes are still scheduled.
const STABLE_AFTER: i64 = 90_000;

#[derive(Clone)]
pub(crate) struct Simulation {
    pub(crate) api: ApiServer,
    pub(crate) cluster: Cluster,
    pub(crate) processes: Vec<Process>,
    pub(crate) faults: Faults,
    pub(crate) dice: Dice,
    /// The simulated clock, in milliseconds.
    pub(crate) now: i64,
    pub(crate) statistics: Statistics,
    pub(crate) trace: Trace,
    invariants: Invariants,
    settings: Settings,
    last_change: i64,
}

impl Simulation {
    /// `delay_percent`: percentage of the cluster's usual delays.
    pub(crate) fn new(seed: u64, processes: usize, delay_percent: i64) -> Self {
        let mut processes: Vec<_> = (0..processes).map(Process::new).collect();
        processes[0].leads = true;
        Self {
            api: ApiServer::default(),
            cluster: Cluster::new(delay_percent),
            processes,
            faults: Faults::None,
            dice: Dice::new(seed),
            now: BEGIN,
            statistics: Statistics::default(),
            trace: Trace::new(),
            invariants: Invariants::default(),
            settings: Settings {
                cluster_domain: "cluster.local".to_owned(),
                images: Images::of("example", "1"),
            },
            last_change: BEGIN,
        }
    }

    /// Plants the defect in all processes.
    pub(crate) fn plant(&mut self, defect: Defect) {
        for process in &mut self.processes {
            process.defect = Some(defect);
        }
    }

    pub(crate) fn elapsed(&self) -> i64 {
        self.now - BEGIN
    }

    /// Adds a line to the trace.
    pub(crate) fn log(&mut self, text: &str) {
        let line = format!("{:>9} ms  {text}", self.elapsed());
        self.trace.push(line);
    }

    pub(crate) fn violation(&self, message: String) -> Violation {
        Violation {
            step: self.statistics.steps,
            message,
            trace: self.trace.lines(),
        }
    }

    pub(crate) fn finished(&self) -> Statistics {
        Statistics {
            runs: 1,
            time: self.elapsed(),
            ..self.statistics
        }
    }

    /// Makes one random step.
    pub(crate) fn step(&mut self) -> Result<(), Violation> {
        self.statistics.steps += 1;
        self.cluster.watch(&self.api, self.now, &mut self.dice);
        match self.dice.below(100) {
            0..45 => self.step_pass()?,
            45..48 => self.poll(),
            48..71 => self.deliver_events(),
            71..88 => {
                self.run_cluster()?;
            }
            88..98 => self.now += self.dice.between(1, 700),
            _ => self.now += self.dice.between(700, 8000),
        }
        Ok(())
    }

    /// Begins a pass, or sends the next request of one.
    fn step_pass(&mut self) -> Result<(), Violation> {
        let process = self.dice.below(self.processes.len());
        if self.processes[process].away_until > self.now {
            return Ok(());
        }
        let passes = self.processes[process].passes.len();
        if passes == 0 || self.dice.per_mille(250) {
            self.begin_pass(process);
            return Ok(());
        }
        let pass = self.dice.below(passes);
        self.send_next(process, pass)
    }

    /// Begins the next pass that is due. Returns whether there was one.
    fn begin_pass(&mut self, process: usize) -> bool {
        let begun =
            self.processes[process].begin(&self.api, &self.settings, &mut self.dice, self.now);
        if let Some(pass) = begun {
            self.statistics.passes += 1;
            self.finish_if_done(process, pass);
        }
        begun.is_some()
    }

    /// Delivers some or all new events of one resource to one process.
    fn deliver_events(&mut self) {
        let process = self.dice.below(self.processes.len());
        let outdated: Vec<_> = self.processes[process].outdated(&self.api).collect();
        if outdated.is_empty() {
            return;
        }
        let resource = *self.dice.pick(&outdated);
        let limit = if self.dice.per_mille(500) {
            usize::MAX
        } else {
            self.dice.below(4)
        };
        let process = &mut self.processes[process];
        let stalled_until = process.stalled.get(&resource);
        if stalled_until.is_none_or(|until| *until <= self.now) && process.away_until <= self.now {
            process.read_events(&self.api, resource, limit, self.now);
        }
    }

    fn poll(&mut self) {
        let process = self.dice.below(self.processes.len());
        if self.processes[process].away_until <= self.now {
            self.processes[process].poll(&self.api, &self.cluster, self.now);
        }
    }

    fn finish_if_done(&mut self, process: usize, pass: usize) {
        if self.processes[process].passes[pass].next().is_none() {
            self.processes[process].finish(pass, self.now);
        }
    }

    fn send_next(&mut self, process: usize, pass: usize) -> Result<(), Violation> {
        let now = at(self.now);
        let current = &mut self.processes[process].passes[pass];
        let Some(request) = current.next() else {
            self.finish_if_done(process, pass);
            return Ok(());
        };
        if let Request::LookUp(object) = &request {
            let live = target(&self.api, &request, current).cloned();
            current.looked_up(object, live.as_deref(), now);
            self.finish_if_done(process, pass);
            return Ok(());
        }
        let outcome = self
            .faults
            .outcome_of(self.statistics.writes, &mut self.dice);
        self.statistics.writes += 1;
        if outcome == WriteOutcome::CrashBefore {
            self.crash(process);
            return Ok(());
        }
        let is_blocked = self.cluster.isolates_operator && matches!(request, Request::Command(_));
        let response = if outcome == WriteOutcome::RequestLost || is_blocked {
            self.log(&format!("p{process} {}: request lost", describe(&request)));
            Err(ApiError::Unclear("request lost"))
        } else {
            self.write(process, pass, &request)?
        };
        let response = if outcome == WriteOutcome::ResponseLost {
            Err(ApiError::Unclear("response lost"))
        } else {
            response
        };
        if let (Request::Apply { object, .. }, Ok(())) = (&request, &response) {
            let current = &mut self.processes[process].passes[pass];
            let stored = target(&self.api, &request, current).unwrap();
            current.applied(object, stored);
        }
        if outcome == WriteOutcome::CrashAfter {
            self.crash(process);
        } else if self.processes[process].passes[pass].answered(&request, response, now) {
            self.processes[process].finish(pass, self.now);
        }
        Ok(())
    }

    /// Executes a write and checks all invariants if it changed an object.
    fn write(
        &mut self,
        process: usize,
        pass: usize,
        request: &Request,
    ) -> Result<Result<(), ApiError>, Violation> {
        let current = &self.processes[process].passes[pass];
        let before = target(&self.api, request, current).cloned();
        let version = self.api.version();
        let services = &mut self.cluster.data_services;
        let response = current.send(&mut self.api, services, request, at(self.now));
        let has_changed = self.api.version() != version;
        let line = format!(
            "p{process} for {}@{}: {} -> {}",
            current.name,
            current.main.body.version(),
            describe(request),
            match &response {
                Ok(()) if has_changed => "changed".to_owned(),
                Ok(()) => "unchanged".to_owned(),
                Err(error) => format!("{error:?}"),
            }
        );
        self.log(&line);
        if has_changed {
            self.statistics.changes += 1;
            self.last_change = self.now;
            let write = AppliedWrite {
                pass: &self.processes[process].passes[pass],
                request,
                before,
                api: &self.api,
                now: self.now,
            };
            if let Err(message) = self.invariants.check(&write) {
                return Err(self.violation(message));
            }
        }
        Ok(response)
    }

    pub(crate) fn crash(&mut self, process: usize) {
        self.statistics.crashes += 1;
        self.log(&format!("p{process} crashes"));
        let away = self.dice.between(0, 5000);
        let process = &mut self.processes[process];
        process.restart(&self.api, self.now);
        process.away_until = self.now + away;
    }

    /// Runs in a fixed order, without random steps, until nothing changes any more.
    pub(crate) fn run_until_stable(&mut self) -> Result<(), Violation> {
        let begin = self.now;
        self.last_change = self.now;
        for _ in 0..STABLE_STEPS_MAX {
            self.statistics.steps += 1;
            self.cluster.watch(&self.api, self.now, &mut self.dice);
            if self.run_one()? {
                continue;
            }
            let passes = self.processes.iter().filter_map(|process| {
                process
                    .next_due()
                    .filter(|_| process.leads)
                    .map(|due| due.max(process.away_until))
            });
            let next = passes.chain(self.cluster.next_due()).min();
            let Some(next) = next else {
                return Ok(());
            };
            let is_cluster_idle = self.cluster.next_due().is_none();
            if is_cluster_idle && next.max(self.now) - self.last_change > STABLE_AFTER {
                return Ok(());
            }
            self.now = self.now.max(next);
            if self.now - begin > STABLE_WITHIN {
                return Err(self.violation("objects still change after an hour".to_owned()));
            }
        }
        Err(self.violation(format!("not stable after {STABLE_STEPS_MAX} steps")))
    }

    /// Like `run_until_stable`, but fails the test if a rule is violated.
    pub(crate) fn settle(&mut self) {
        expect_ok(self.run_until_stable());
    }

    /// Does the first thing that can be done now. Returns whether there was one.
    fn run_one(&mut self) -> Result<bool, Violation> {
        for process in 0..self.processes.len() {
            if self.processes[process].away_until > self.now {
                continue;
            }
            if self.processes[process].outdated(&self.api).next().is_some() {
                self.processes[process].catch_up(&self.api, self.now);
                return Ok(true);
            }
            if !self.processes[process].passes.is_empty() {
                self.send_next(process, 0)?;
                return Ok(true);
            }
            if self.processes[process].leads
                && self.processes[process].poll(&self.api, &self.cluster, self.now)
                || self.begin_pass(process)
            {
                return Ok(true);
            }
        }
        self.run_cluster()
    }

    /// Runs one task of the cluster that is due. Returns whether there was one.
    fn run_cluster(&mut self) -> Result<bool, Violation> {
        let cluster = &mut self.cluster;
        let any = cluster.run_one(&mut self.api, self.now, &mut self.dice);
        match cluster.migrations.violation.take() {
            Some(message) => Err(self.violation(message)),
            None => Ok(any),
        }
    }

    /// Ends all faults. Only the first process leads from now on.
    pub(crate) fn end_faults(&mut self) {
        self.faults = Faults::None;
        for process in &mut self.processes {
            process.stalled.clear();
            process.away_until = process.away_until.min(self.now);
            process.leads = process.number == 0;
        }
    }
}

/// The stored object that a request reads or writes.
fn target<'a>(api: &'a ApiServer, request: &Request, pass: &Pass) -> Option<&'a Arc<Stored>> {
    let name = match request {
        Request::LookUp(object)
        | Request::Apply { object, .. }
        | Request::Relabel { object, .. } => object.name(),
        Request::Delete { name, .. } => name.clone(),
        Request::Command(_) => return None,
        Request::PutStatus(_) => pass.name.clone(),
    };
    api.get(Resource::Of(name.kind), &name.name)
}
