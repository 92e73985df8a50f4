//! Pools on the queues of a job library, and minimums by the time of day.

use jiff::SignedDuration;
use k8s_openapi::ByteString;
use orlop_crds::Reason;
use orlop_plan::{
    Answer, JobQueuesSource, Kind, Object, ReadFailure, Reconciler, Snapshot,
    job_queues::{Counts, JobQueuesReading, QueueCount, Scheduler, Subject},
};
use serde_json::{Value, json};

use crate::simulated_pool::{SimulatedPool, secret};

fn pool_on(cache: &Value) -> SimulatedPool {
    let mut simulation = SimulatedPool::new();
    let source = json!({"redis": {"cache": "jobs", "library": "BullMQ", "queues": ["mails"]}});
    let scale = json!({"max": 50, "drainWithin": "30s", "expectedServiceTime": "2s"});
    simulation.pool.spec =
        serde_json::from_value(json!({"source": source, "image": "mail:1", "scale": scale}))
            .unwrap();
    let ready = json!({
        "type": "Ready", "status": "True", "reason": "Available", "message": "",
        "lastTransitionTime": "2026-01-01T00:00:00Z",
    });
    let cache = json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "CacheTier", "metadata": {"name": "jobs"}, "spec": cache,
        "status": {"conditions": [ready], "formation": {"phase": "Formed", "primaries": [1]}},
    });
    let cache = Object::from_value(Kind::CacheTier, cache).unwrap();
    simulation.observed.existing.insert(cache.name());
    simulation.observed.referenced = vec![cache];
    let mut binding = secret("jobs-binding", "uri");
    let uri = ByteString(b"rediss://app:word@cache.example:6380/2".to_vec());
    binding.data = Some(
        ["uri", "direct-uri"]
            .map(|key| (key.to_owned(), uri.clone()))
            .into(),
    );
    simulation.observed.secrets = vec![binding];
    simulation
}

fn pool() -> SimulatedPool {
    pool_on(&json!({"valkey": {"mode": "Replicated"}}))
}

fn counts(waiting: u64, running: u64) -> Counts {
    Counts {
        queues: vec![QueueCount {
            name: "mails".to_owned(),
            exists: true,
            is_paused: false,
            waiting,
            running,
        }],
        ..Counts::default()
    }
}

impl SimulatedPool {
    fn polled_source(&self) -> JobQueuesSource {
        Reconciler::new(&self.pool, &self.settings())
            .needs(&self.observed)
            .sources
            .job_queues
            .unwrap()
    }

    /// The server gives this answer for some seconds. Returns the number of workers after them.
    fn answers(&mut self, counts: &Counts, seconds: u32) -> u64 {
        for _ in 0..seconds {
            self.now += SignedDuration::from_secs(1);
            let last = self
                .observed
                .snapshots
                .job_queues
                .take()
                .and_then(|snapshot| snapshot.answer);
            let value = JobQueuesReading::after(
                last.map(|answer| answer.value),
                &self.polled_source(),
                counts.clone(),
                self.now,
            );
            self.observed.snapshots.job_queues = Some(Snapshot {
                answer: Some(Answer {
                    at: self.now,
                    value,
                }),
                failure: None,
            });
            self.settle();
        }
        self.replicas().unwrap().try_into().unwrap()
    }
}

#[test]
fn a_steady_load_gets_the_workers_that_it_needs_although_no_finished_job_is_counted() {
    let mut simulation = pool();
    // Eight jobs arrive each second and take two, which keeps 16 workers busy.
    let (mut waiting, mut started, mut workers) = (0, 0, 0_u64);
    for _ in 0..240 {
        let unfinished = started;
        started = workers.saturating_sub(unfinished).min(waiting + 8);
        waiting = waiting + 8 - started;
        workers = simulation.answers(&counts(waiting, unfinished + started), 1);
    }
    assert!(
        (20..=23).contains(&workers) && waiting == 0,
        "{workers} workers, {waiting} jobs"
    );
    assert_eq!(simulation.answers(&counts(0, 0), 120), 0);
}

#[test]
fn no_worker_stops_during_a_job_that_may_outlast_its_drain() {
    for (drain, keeps_all) in [("30s", true), ("10m", false)] {
        let mut simulation = pool();
        simulation.set_field("drain", &json!(drain));
        let before = simulation.answers(&counts(300, 0), 1);
        let one_job = Counts {
            running: vec!["long".to_owned()],
            ..counts(0, 1)
        };
        assert_eq!(
            simulation.answers(&one_job, 100),
            if keeps_all { before } else { 2 }
        );
    }
}

#[test]
fn a_job_that_is_due_soon_gets_one_worker() {
    let mut simulation = pool();
    assert_eq!(simulation.answers(&counts(0, 0), 1), 0);
    assert_eq!(
        simulation.answers(
            &Counts {
                needs_worker: true,
                ..counts(0, 0)
            },
            100
        ),
        1
    );
}

impl SimulatedPool {
    /// Like `answers`, with a due job of RQ. Returns the number of workers that were created meanwhile.
    fn new_workers_with(&mut self, scheduler: Scheduler, running: &[&str], seconds: u32) -> usize {
        let due = Counts {
            scheduler,
            running: running.iter().map(|job| (*job).to_owned()).collect(),
            ..counts(1, 0)
        };
        let mut created = 0;
        for _ in 0..seconds {
            self.answers(&due, 1);
            let pods = self.observed.pods.iter();
            let times = pods.filter_map(|pod| pod.metadata.creation_timestamp.as_ref());
            created += times.filter(|time| time.0 == self.now).count();
        }
        created
    }
}

#[test]
fn one_worker_is_replaced_each_time_that_the_scheduler_of_rq_is_missing() {
    for size in [1, 3] {
        let mut simulation = pool();
        simulation.resize(size);
        simulation.settle();
        assert_eq!(
            simulation.new_workers_with(Scheduler::AwaitsWorker, &[], 60),
            0
        );
        for _ in 0..2 {
            assert_eq!(simulation.new_workers_with(Scheduler::Missing, &[], 9), 0);
            assert_eq!(simulation.new_workers_with(Scheduler::Missing, &[], 3), 1);
            // The command of these workers runs no scheduler.
            assert_eq!(
                simulation.new_workers_with(Scheduler::AwaitsWorker, &[], 5),
                0
            );
            assert_eq!(simulation.new_workers_with(Scheduler::Missing, &[], 60), 0);
            assert_eq!(simulation.replicas(), Some(size));
            assert!(simulation.message().contains("`--with-scheduler`"));
            assert_eq!(simulation.new_workers_with(Scheduler::NotMissed, &[], 1), 0);
            assert_eq!(
                simulation.message(),
                format!("{size} of {size} workers are ready")
            );
        }
    }
}

#[test]
fn the_scheduler_of_rq_waits_for_the_end_of_a_long_job() {
    let mut simulation = pool();
    simulation.resize(2);
    simulation.settle();
    simulation.new_workers_with(Scheduler::NotMissed, &["long"], 30);
    assert_eq!(
        simulation.new_workers_with(Scheduler::Missing, &["long"], 60),
        0
    );
    assert_eq!(simulation.new_workers_with(Scheduler::Missing, &[], 1), 1);
}

#[test]
fn a_paused_queue_is_reported_and_gets_no_worker() {
    let (mut simulation, mut paused) = (pool(), counts(100, 0));
    paused.queues[0].is_paused = true;
    assert_eq!(simulation.answers(&paused, 2), 0);
    assert_eq!(
        simulation.message(),
        "no worker is needed, but the queue 'mails' is paused"
    );
}

#[test]
fn a_queue_is_reported_and_has_one_worker_until_it_has_appeared_once() {
    let mut simulation = pool();
    let mut without_trace = Counts {
        found: vec!["mail".to_owned()],
        ..counts(0, 0)
    };
    without_trace.queues[0].exists = false;
    assert_eq!(simulation.answers(&without_trace, 100), 1);
    let message = simulation.message();
    assert!(
        message.contains("no queue 'mails' has appeared in cache 'jobs', which has 'mail'"),
        "{message}"
    );
    simulation.answers(&counts(0, 0), 1);
    assert_eq!(simulation.answers(&without_trace, 1), 0);
    assert_eq!(simulation.message(), "no worker is needed");
}

#[test]
fn a_server_that_the_operator_cannot_read_does_not_look_empty() {
    let mut simulation = pool();
    simulation.answers(&counts(0, 0), 1);
    let snapshot = simulation.observed.snapshots.job_queues.as_mut().unwrap();
    snapshot.failure = Some(ReadFailure::Unreachable("refused".to_owned()));
    simulation.now += SignedDuration::from_secs(11);
    simulation.settle();
    assert_eq!(
        (simulation.replicas(), simulation.ready().1),
        (Some(1), Reason::StatisticsMissing)
    );

    // A restarted operator has not polled yet, and writes nothing.
    let before = simulation.pool.status.clone().unwrap();
    simulation.observed.snapshots = orlop_plan::Snapshots::default();
    assert_eq!(simulation.pass().status, before);
    assert_eq!(before.effective.unwrap().min, 1);
    assert_eq!(simulation.answers(&counts(0, 0), 120), 0);
}

#[test]
fn a_cache_with_shards_or_one_that_evicts_jobs_is_refused_with_the_fix() {
    for (valkey, fix) in [
        (json!({}), "`valkey.mode: Replicated`"),
        (
            json!({"mode": "Replicated", "evictionPolicy": "AllKeysLru"}),
            "`valkey.evictionPolicy: NoEviction`",
        ),
    ] {
        let mut simulation = pool_on(&json!({"valkey": valkey}));
        simulation.settle();
        assert_eq!(simulation.ready().1, Reason::InvalidSpec);
        assert!(
            simulation.message().contains(fix),
            "{}",
            simulation.message()
        );
    }
}

#[test]
fn only_the_address_of_an_external_cache_comes_from_its_binding() {
    let own = pool().polled_source();
    assert!(
        own.host.starts_with("jobs-0-1-0.jobs-nodes.test.") && own.authorities.is_none(),
        "{own:?}"
    );
    let external = pool_on(&json!({"external": {"secretName": "access"}})).polled_source();
    assert_eq!(
        (
            &*external.host,
            external.port,
            external.authorities.is_some()
        ),
        ("cache.example", 6380, true)
    );
    assert!(matches!(external.question.subject, Subject::Redis(queues) if queues.database == 2));
}

#[test]
fn minimums_follow_the_local_clock_and_the_day_on_which_they_begin() {
    let minimums = json!([
        {"min": 3, "from": "8:00", "until": "18:00", "timeZone": "Europe/Berlin"},
        {"min": 5, "from": "22:00", "until": "08:00", "days": ["Sun"]},
    ]);
    // The clocks of Berlin are put forward on Sunday, the 28th.
    for (day_and_time, workers) in [
        ("27T06:59", 0),
        ("27T07:00", 3),
        ("27T17:00", 0),
        ("28T05:59", 0),
        ("28T06:00", 3),
        ("28T22:00", 5),
        ("29T07:59", 5),
        ("29T08:00", 3),
        ("29T22:00", 0),
    ] {
        let mut simulation = pool();
        simulation.set_field("scale", &json!({"max": 5, "minimums": minimums}));
        simulation.now = format!("2027-03-{day_and_time}Z").parse().unwrap();
        assert_eq!(
            simulation.answers(&counts(0, 0), 1),
            workers,
            "{day_and_time}"
        );
    }
}

#[test]
fn a_minimum_above_the_maximum_or_in_an_unknown_zone_is_refused() {
    for (min, zone, field) in [
        (6, "UTC", "minimums[0].min"),
        (1, "Europe/Bonn", "minimums[0].timeZone"),
    ] {
        let mut simulation = pool();
        let minimum = json!({"min": min, "from": "08:00", "until": "09:00", "timeZone": zone});
        simulation.set_field("scale", &json!({"max": 5, "minimums": [minimum]}));
        simulation.settle();
        assert!(
            simulation.message().contains(field),
            "{}",
            simulation.message()
        );
    }
}
