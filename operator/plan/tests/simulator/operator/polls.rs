//! The operator's polls of data services, which run in the background.

use jiff::{SignedDuration, Timestamp};
use orlop_plan::{
    Answer, ReadFailure, Snapshot, Snapshots, Sources, cache::reading::State, worker::WorkerReading,
};

use super::checks::Checks;
use crate::{
    api_server::ApiServer,
    cluster::{Cluster, at},
};

/// Age at which the plans ignore an answer.
const OUTDATED_AFTER: SignedDuration = SignedDuration::from_secs(10);

/// Data services that one object needs, with their last answers. A restart loses both.
#[derive(Clone, Debug, Default)]
pub(super) struct Polls {
    sources: Sources,
    snapshots: Snapshots,
    checks: Checks,
}

impl Polls {
    /// Polls these sources from now on. Returns their last answers.
    pub(super) fn snapshots(&mut self, sources: Sources, now: i64) -> Snapshots {
        let Sources {
            // A database with one node and without backups needs no answer of its agent.
            agents: _,
            // The simulated cluster has no NetworkPolicies.
            denied_port: _,
            // All jobs of the simulator are in a RabbitMQ.
            job_queues: _,
            kafka: _,
            // All its databases are PostgreSQL. `tests/kinds/mongodb` has a replica set with faults.
            mongodb: _,
            // Its caches have shards, and its clients send no commands.
            replicated: _,
            cache_proxies: _,
            rabbitmq,
            valkey,
            workers,
            checks,
        } = sources;
        let requests = checks.map(|source| source.requests);
        self.checks.request(requests.unwrap_or_default());
        let Self {
            sources, snapshots, ..
        } = self;
        replace(&mut sources.rabbitmq, rabbitmq, &mut snapshots.rabbitmq);
        replace(&mut sources.valkey, valkey, &mut snapshots.valkey);
        if workers.is_none() {
            snapshots.workers = None;
        }
        sources.workers = workers;
        Snapshots {
            checks: Some(self.checks.snapshot(now)),
            ..self.snapshots.clone()
        }
    }

    /// Time of the next check. The other polls only matter when something changes.
    pub(super) fn next_due(&self) -> Option<i64> {
        self.checks.next_due()
    }

    /// Polls all sources and makes the checks that are due. Returns whether the object must be
    /// reconciled.
    pub(super) fn run(&mut self, api: &ApiServer, cluster: &Cluster, now: i64) -> bool {
        let (services, is_isolated) = (&cluster.data_services, cluster.isolates_operator);
        let mut has_news = self.checks.run(api, is_isolated, now);
        let Self {
            sources, snapshots, ..
        } = self;
        let blocked = || "no connection".to_owned();
        if let Some(source) = &sources.rabbitmq {
            let answer = if is_isolated {
                Err(ReadFailure::Unreachable(blocked()))
            } else {
                services.read_broker(api, source)
            };
            has_news |= store(&mut snapshots.rabbitmq, answer, at(now));
        }
        if let Some(source) = &sources.valkey {
            let mut answer = services.read_cache(api, source);
            let nodes = answer.nodes.values_mut();
            for node in nodes.filter(|node| is_isolated && node.address.is_some()) {
                node.state = State::Unreachable(blocked());
            }
            has_news |= store(&mut snapshots.valkey, Ok(answer), at(now));
        }
        if sources.workers.is_some() {
            // All workers are idle, or none is reached. The reading is the same.
            let answer = WorkerReading::default();
            has_news |= store(&mut snapshots.workers, Ok(answer), at(now));
        }
        has_news
    }
}

/// Another source has no answer yet.
fn replace<S: PartialEq, T>(
    source: &mut Option<S>,
    new: Option<S>,
    snapshot: &mut Option<Snapshot<T>>,
) {
    if *source != new {
        *source = new;
        *snapshot = None;
    }
}

/// Stores the result of a poll. Returns whether a pass must see it: it differs from the last one, or
/// it ends a silence in which a pass may have ignored the last answer.
fn store<T: Clone + PartialEq>(
    snapshot: &mut Option<Snapshot<T>>,
    result: Result<T, ReadFailure>,
    now: Timestamp,
) -> bool {
    let before = snapshot.take();
    let last = || before.as_ref()?.answer.clone();
    let new = match result {
        Ok(value) => Snapshot {
            answer: Some(Answer { at: now, value }),
            failure: None,
        },
        Err(failure) => Snapshot {
            answer: last(),
            failure: Some(failure),
        },
    };
    let content = |snapshot: &Snapshot<T>| {
        let answer = snapshot.answer.as_ref();
        let value = answer.map(|answer| answer.value.clone());
        (value, snapshot.failure.clone())
    };
    let is_new = before.as_ref().map(content) != Some(content(&new));
    let is_outdated = |last: Answer<T>| now.duration_since(last.at) > OUTDATED_AFTER;
    let ends_silence = new.failure.is_none() && last().is_some_and(is_outdated);
    *snapshot = Some(new);
    is_new || ends_silence
}
