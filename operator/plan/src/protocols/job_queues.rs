//! Jobs that a library keeps in a cache or in a database: how they are polled, and what the scaler makes of them.
//!
//! A broker counts the jobs that have passed, which gives the rate of arrivals. These queues only show the jobs
//! that are there. So the number of finished jobs is estimated: four running jobs of two seconds finish two jobs
//! each second. If jobs take longer than declared, the estimate is too high and the pool grows, as it should.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use jiff::Timestamp;
use orlop_crds::worker_pool::{self, JobLibrary};

use super::{
    rabbitmq::reading::QueueStatistics,
    window::{History, NewestSample, Window},
};
use crate::{Password, Source};

/// Names of other queues that are remembered for a message.
const OTHERS_MAX: usize = 10;
/// All queues of a pool share one window, because each worker serves all of them.
const ALL_QUEUES: &str = "";

/// The server with the jobs of one pool, and the question for it.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct JobQueuesSource {
    pub host: String,
    pub port: u16,
    /// `None` without TLS. Otherwise certificates in PEM that are trusted beside the public ones.
    pub authorities: Option<String>,
    pub question: Question,
    /// Declared duration of a job.
    pub service_time: Duration,
    /// A job that has run for this time may not end before its worker is killed.
    pub long_after: Duration,
}

impl Source for JobQueuesSource {
    type Reading = JobQueuesReading;
}

/// What is counted, and as which user.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Question {
    /// It can be empty for a cache, like the password.
    pub user: String,
    pub password: Password,
    pub subject: Subject,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Subject {
    Redis(RedisQueues),
    Postgres { database: String, query: String },
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct RedisQueues {
    pub database: i32,
    pub library: JobLibrary,
    /// The beginning of all keys, with its separator.
    pub prefix: String,
    pub names: Vec<String>,
    /// Name of the WorkerPool, with which the names of its pods begin.
    pub pool: String,
}

impl RedisQueues {
    /// `database` applies unless the source declares one.
    #[must_use]
    pub fn new(source: &worker_pool::RedisSource, pool: &str, database: i32) -> Self {
        let prefix = match (source.library, source.prefix.as_deref()) {
            (JobLibrary::Celery, Some(prefix)) => prefix.to_owned(),
            (_, Some(prefix)) => format!("{prefix}:"),
            (JobLibrary::Bull | JobLibrary::BullMq, None) => "bull:".to_owned(),
            (JobLibrary::Rq, None) => "rq:".to_owned(),
            (JobLibrary::Celery | JobLibrary::Sidekiq, None) => String::new(),
        };
        Self {
            database: source.database.unwrap_or(database),
            library: source.library,
            prefix,
            names: source.queues.clone(),
            pool: pool.to_owned(),
        }
    }
}

/// One answer of the server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// In the order of the question. A query has one queue without a name.
    pub queues: Vec<QueueCount>,
    /// Texts that identify running jobs, or at least the oldest ones, from one answer to the next.
    pub running: Vec<String>,
    /// Whether there is work for one worker beside the counted jobs, such as a job that is due soon.
    pub needs_worker: bool,
    pub scheduler: Scheduler,
    /// Some of the library's queues. The search goes on in each answer while a queue is missing.
    pub found: Vec<String>,
    /// Whether a full cache removes keys without an expiry.
    pub evicts_jobs: bool,
}

/// RQ moves delayed jobs into their queue only while one of its workers has the lock of the scheduler.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Scheduler {
    /// A worker has the lock, or no job is due, or the library is another one.
    #[default]
    NotMissed,
    /// Jobs are due, and no worker has started yet that could take the lock.
    AwaitsWorker,
    /// Jobs are due and workers run, but none has the lock.
    Missing,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct QueueCount {
    pub name: String,
    /// Whether a job or a worker has left a trace of it.
    pub exists: bool,
    /// Whether a user has stopped it in the library, so that no worker would get its jobs.
    pub is_paused: bool,
    /// With prioritised jobs, and delayed ones that are due.
    pub waiting: u64,
    pub running: u64,
}

/// The last answer, with what the earlier ones have shown.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JobQueuesReading {
    pub queues: Vec<QueueCount>,
    /// Queues of the library that the pool does not name.
    pub others: BTreeSet<String>,
    pub evicts_jobs: bool,
    /// Whether a job has been running for `long_after`.
    pub has_long_job: bool,
    /// Since when due jobs have waited for the scheduler of RQ, although workers ran.
    pub without_scheduler_since: Option<Timestamp>,
    subject: Option<Subject>,
    running_since: BTreeMap<String, Timestamp>,
    /// Estimate in thousandths of a job.
    finished: u64,
    history: History,
}

impl JobQueuesReading {
    /// The reading after a further answer.
    #[must_use]
    pub fn after(
        last: Option<Self>,
        source: &JobQueuesSource,
        mut counts: Counts,
        at: Timestamp,
    ) -> Self {
        let subject = Some(source.question.subject.clone());
        let mut last = last
            .filter(|last| last.subject == subject)
            .unwrap_or_default();
        // The only trace of a queue without jobs can vanish with its last worker.
        for (index, queue) in counts.queues.iter_mut().enumerate() {
            queue.exists |= counts.found.contains(&queue.name)
                || last.queues.get(index).is_some_and(|before| before.exists);
        }
        last.add_sample(&counts, source.service_time, at);
        for name in counts.found {
            if last.others.len() < OTHERS_MAX
                && counts.queues.iter().all(|queue| queue.name != name)
            {
                last.others.insert(name);
            }
        }
        let with_start = |job: String| {
            let start = last.running_since.get(&job).copied();
            (job, start.unwrap_or(at))
        };
        let running_since: BTreeMap<_, _> = counts.running.into_iter().map(with_start).collect();
        let oldest = running_since.values().min();
        Self {
            queues: counts.queues,
            evicts_jobs: counts.evicts_jobs,
            has_long_job: oldest
                .is_some_and(|start| at.duration_since(*start).unsigned_abs() >= source.long_after),
            without_scheduler_since: match counts.scheduler {
                Scheduler::NotMissed => None,
                // A pool whose only worker is being replaced has none for a moment.
                Scheduler::AwaitsWorker => last.without_scheduler_since,
                Scheduler::Missing => last.without_scheduler_since.or(Some(at)),
            },
            subject,
            running_since,
            ..last
        }
    }

    fn add_sample(&mut self, counts: &Counts, service_time: Duration, at: Timestamp) {
        let sum = |number: fn(&QueueCount) -> u64| {
            counts
                .queues
                .iter()
                .map(number)
                .fold(0, u64::saturating_add)
        };
        let running = sum(|queue| queue.running);
        let waiting = sum(|queue| if queue.is_paused { 0 } else { queue.waiting })
            .max(u64::from(counts.needs_worker && running == 0));
        if let Some(NewestSample::Current(before)) = self.window().map(|window| window.newest(at)) {
            let busy = u128::from(before.unacknowledged)
                * at.duration_since(before.at).unsigned_abs().as_micros();
            let estimated =
                u64::try_from(busy / service_time.as_millis().max(1)).unwrap_or(u64::MAX);
            let gone = before
                .depth()
                .saturating_sub(waiting.saturating_add(running));
            self.finished = self
                .finished
                .saturating_add(estimated.max(gone.saturating_mul(1000)));
        }
        let statistics = QueueStatistics {
            ready: Some(waiting),
            unacknowledged: Some(running),
            acknowledged_total: Some(self.finished / 1000),
            ..QueueStatistics::default()
        };
        self.history.push(at, &[(ALL_QUEUES, statistics)].into());
    }

    pub(crate) fn window(&self) -> Option<&Window> {
        self.history.of(ALL_QUEUES)
    }

    /// Names of the pool's queues of which no answer has had a trace.
    pub(crate) fn missing(&self) -> Vec<&str> {
        let missing = self.queues.iter().filter(|queue| !queue.exists);
        missing.map(|queue| queue.name.as_str()).collect()
    }
}
