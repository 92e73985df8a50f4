//! Tests of a worker pool: its objects, its number of workers and its status.

// Clippy allows these only in functions marked as tests.
#![allow(clippy::unwrap_used, clippy::panic)]

mod configuration;
mod job_queues;
mod own_consumers;
mod release;
mod simulated_pool;
mod volumes;

use jiff::SignedDuration;
use orlop_contract::worker::{BrokerError, BrokerErrorKind, HandlerFailure, Millis, WorkerStats};
use orlop_crds::{Reason, worker_pool::ScalingReason};
use orlop_plan::{Images, Kind, Object, ObjectName, ReadFailure, Reconciler};
use serde_json::json;

use crate::simulated_pool::{SimulatedPool, broker_tier, statistics};

#[test]
fn a_pool_that_uses_every_field_is_rendered() {
    let simulation = SimulatedPool::idle();
    let objects: Vec<_> = simulation
        .observed
        .children
        .iter()
        .map(|object| object.to_value().unwrap())
        .collect();
    insta::assert_yaml_snapshot!(objects);
}

#[test]
fn new_jobs_cause_one_write_with_the_number_in_the_status() {
    let mut simulation = SimulatedPool::idle();
    simulation.now += SignedDuration::from_secs(1);
    simulation.set_queue_statistics(200, 0, None);
    assert_eq!(simulation.settle(), 1);
    let status = simulation.pool.status.clone().unwrap();
    let scaling = status.scaling.unwrap();
    // (200 / 20 s x 0.3 s / 0.8 + 200 x 0.3 s / 30 s) / 2 = 2.875
    assert_eq!(scaling.desired, 3);
    assert_eq!(scaling.reason, ScalingReason::Load);
    assert_eq!(simulation.replicas(), Some(3));
    assert_eq!(status.summary.as_deref(), Some("3/3"));
    assert_eq!(simulation.ready(), ("True".to_owned(), Reason::Available));
}

#[test]
fn a_decision_is_recorded_before_it_is_applied() {
    let mut simulation = SimulatedPool::idle();
    simulation.now += SignedDuration::from_secs(1);
    simulation.set_queue_statistics(200, 0, None);
    let decided = simulation.pass();
    assert_eq!(decided.writes, []);
    assert_eq!(decided.status.scaling.unwrap().desired, 3);
    assert_eq!(decided.notices.len(), 2, "{:?}", decided.notices);
    let acted = simulation.pass();
    assert_eq!(acted.writes.len(), 1);
}

#[test]
fn the_configuration_names_the_retry_queues() {
    let simulation = SimulatedPool::idle();
    let config = simulation.config();
    assert_eq!(config.dead_queue, "jobs.dead");
    let rungs: Vec<_> = config
        .retry
        .queues
        .iter()
        .map(|rung| (rung.queue.as_str(), rung.delay_millis.0))
        .collect();
    assert_eq!(config.retry.attempts, 3);
    assert_eq!(rungs, [("jobs.retry.1", 1000), ("jobs.retry.2", 2000)]);
}

#[test]
fn other_retry_settings_create_a_revision_and_another_number_of_workers_does_not() {
    let mut simulation = SimulatedPool::idle();
    let revision = simulation.active();
    simulation.pool.spec.scale = None;
    simulation.pool.spec.replicas = Some(2);
    simulation.settle();
    assert_eq!(simulation.replicas(), Some(2));
    assert_eq!(simulation.active(), revision);
    let scaling = simulation.pool.status.clone().unwrap().scaling.unwrap();
    assert_eq!(scaling.reason, ScalingReason::Fixed);
    *simulation.broker() = broker_tier(&json!({"attempts": 1}));
    simulation.settle();
    assert_ne!(simulation.active(), revision);
    assert_eq!(simulation.config().retry.attempts, 1);
}

#[test]
fn an_upgrade_of_the_operator_creates_no_revision() {
    let mut simulation = SimulatedPool::idle();
    let template = simulation.template();
    simulation.images = Images::of("registry.example", "2");
    assert_eq!(simulation.settle(), 0);
    assert_eq!(simulation.template(), template);
    simulation.pool.spec.concurrency = Some(3);
    simulation.settle();
    let image = simulation.template().spec.unwrap().containers[0]
        .image
        .clone();
    assert_eq!(image.as_deref(), Some("registry.example/orlop-worker:2"));
}

#[test]
fn a_missing_dependency_is_reported() {
    let without = |change: fn(&mut SimulatedPool)| {
        let mut simulation = SimulatedPool::new();
        change(&mut simulation);
        simulation.settle();
        (simulation.ready().1, simulation.message())
    };
    let (reason, message) = without(|simulation| {
        simulation.observed.existing.clear();
        simulation.observed.referenced.clear();
    });
    assert_eq!(reason, Reason::DependencyMissing);
    assert!(
        message.contains("BrokerTier 'broker' does not exist"),
        "{message}"
    );
    let (reason, message) =
        without(|it| it.pool.spec.source.rabbitmq.as_mut().unwrap().queue = "missing".into());
    assert_eq!(reason, Reason::QueueMissing);
    assert!(
        message.contains("queue 'missing' is not declared"),
        "{message}"
    );
    let (reason, message) = without(|simulation| {
        let crane = ObjectName::new(Kind::AppService, "handler");
        simulation.observed.existing.remove(&crane);
    });
    assert_eq!(reason, Reason::DependencyMissing);
    assert!(message.contains("AppService 'handler'"), "{message}");
    let (reason, message) = without(|simulation| simulation.observed.secrets.clear());
    assert_eq!(reason, Reason::BindingMissing);
    assert!(message.contains("'broker-binding'"), "{message}");
}

#[test]
fn the_deletion_of_the_broker_stops_no_worker() {
    let mut simulation = SimulatedPool::idle();
    simulation.now += SignedDuration::from_secs(1);
    simulation.set_queue_statistics(200, 0, None);
    simulation.settle();
    simulation.observed.existing.clear();
    simulation.observed.referenced.clear();
    simulation.observed.secrets.clear();
    simulation.observed.snapshots.rabbitmq = None;
    simulation.now += SignedDuration::from_hours(1);
    assert_eq!(simulation.settle(), 0);
    assert_eq!(simulation.replicas(), Some(3));
    assert_eq!(simulation.ready().1, Reason::DependencyMissing);
}

#[test]
fn the_number_of_workers_stays_while_the_broker_does_not_answer() {
    let mut simulation = SimulatedPool::idle();
    simulation.now += SignedDuration::from_secs(1);
    simulation.set_queue_statistics(200, 0, None);
    simulation.settle();
    let snapshot = simulation.observed.snapshots.rabbitmq.as_mut().unwrap();
    snapshot.failure = Some(ReadFailure::Unreachable("refused".to_owned()));
    simulation.settle();
    assert_eq!(
        simulation.ready().1,
        Reason::Available,
        "a short failure is not reported"
    );
    simulation.now += SignedDuration::from_hours(1);
    assert_eq!(simulation.settle(), 0);
    assert_eq!(simulation.replicas(), Some(3));
    assert_eq!(simulation.ready().1, Reason::StatisticsMissing);
    assert!(
        simulation.message().contains("refused"),
        "{}",
        simulation.message()
    );
}

#[test]
fn errors_that_workers_report_are_in_the_status() {
    let failure = |in_a_row| {
        Some(HandlerFailure {
            message: "handler answered 500 Internal Server Error".to_owned(),
            in_a_row,
            ago_millis: Millis(1),
        })
    };
    let error = |kind| {
        Some(BrokerError {
            kind,
            message: "no".to_owned(),
        })
    };
    let cases = [
        (failure(1), None, Reason::Available),
        (failure(5), None, Reason::HandlerFailing),
        (
            None,
            error(BrokerErrorKind::AccessRefused),
            Reason::CredentialsRefused,
        ),
        (
            failure(5),
            error(BrokerErrorKind::QueueMissing),
            Reason::QueueMissing,
        ),
        (
            None,
            error(BrokerErrorKind::Unreachable),
            Reason::Unreachable,
        ),
    ];
    for (handler_failure, last_error, expected) in cases {
        let mut simulation = SimulatedPool::idle();
        simulation.now += SignedDuration::from_secs(1);
        simulation.set_queue_statistics(200, 0, None);
        simulation.settle();
        simulation.set_worker_statistics(WorkerStats {
            last_error,
            handler_failure,
            ..statistics()
        });
        simulation.settle();
        assert_eq!(simulation.ready().1, expected, "{}", simulation.message());
    }
}

#[test]
fn errors_during_the_start_of_the_broker_are_no_fault_of_the_pool() {
    let mut simulation = SimulatedPool::idle();
    simulation.now += SignedDuration::from_secs(1);
    simulation.set_queue_statistics(200, 0, None);
    simulation.settle();
    let since = simulation.now;
    for (of_broker, later_secs, expected) in [
        ("Starting", 60, Reason::DependencyNotReady),
        ("Progressing", 60, Reason::DependencyNotReady),
        ("Available", 5, Reason::DependencyNotReady),
        ("Available", 60, Reason::QueueMissing),
    ] {
        let status = json!({"conditions": [{
            "type": "Ready", "status": "Unknown", "reason": of_broker, "message": "",
            "lastTransitionTime": since,
        }]});
        simulation.broker().status = serde_json::from_value(status).unwrap();
        simulation.now = since + SignedDuration::from_secs(later_secs);
        simulation.set_worker_statistics(WorkerStats {
            last_error: Some(BrokerError {
                kind: BrokerErrorKind::QueueMissing,
                message: "no queue".to_owned(),
            }),
            ..statistics()
        });
        simulation.settle();
        assert_eq!(
            simulation.ready().1,
            expected,
            "{of_broker}, {later_secs} s"
        );
    }
}

#[test]
fn a_pool_is_ready_again_when_its_handler_is_repaired() {
    let after_failures = |in_a_row, ago_millis| WorkerStats {
        handler_failure: Some(HandlerFailure {
            message: "handler answered 500".to_owned(),
            in_a_row,
            ago_millis: Millis(ago_millis),
        }),
        ..statistics()
    };
    // A job succeeds, or no further job shows the state of the handler.
    for repaired in [after_failures(0, 2), after_failures(5, 120_000)] {
        let mut simulation = SimulatedPool::idle();
        simulation.now += SignedDuration::from_secs(1);
        simulation.set_queue_statistics(200, 0, None);
        simulation.settle();
        simulation.set_worker_statistics(after_failures(5, 1));
        simulation.settle();
        assert_eq!(simulation.ready().1, Reason::HandlerFailing);
        simulation.set_worker_statistics(repaired);
        simulation.settle();
        assert_eq!(simulation.ready(), ("True".to_owned(), Reason::Available));
        assert_eq!(simulation.pool.status.unwrap().cause, None);
    }
}

#[test]
fn a_handler_without_replicas_is_named_as_the_cause() {
    let mut simulation = SimulatedPool::idle();
    simulation.now += SignedDuration::from_secs(1);
    simulation.set_queue_statistics(200, 0, None);
    simulation.settle();
    let handler = json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "AppService",
        "metadata": {"name": "handler"},
        "spec": {"image": "handler:1", "port": 80, "replicas": 0},
    });
    simulation
        .observed
        .referenced
        .push(Object::AppService(serde_json::from_value(handler).unwrap()));
    simulation.settle();
    assert_eq!(simulation.ready().1, Reason::Available, "no job has failed");
    simulation.set_worker_statistics(WorkerStats {
        handler_failure: Some(HandlerFailure {
            message: "no answer from the handler".to_owned(),
            in_a_row: 1,
            ago_millis: Millis(1),
        }),
        handler_unavailable_millis: Some(Millis(1)),
        ..statistics()
    });
    simulation.settle();
    assert_eq!(simulation.ready().1, Reason::HandlerFailing);
    let message = simulation.message();
    assert!(
        message.contains(
            "AppService/handler: it handles jobs, but has no replicas; set its `replicas`"
        ),
        "{message}"
    );
}

#[test]
fn a_restart_of_the_operator_keeps_the_reported_errors() {
    let mut simulation = SimulatedPool::idle();
    simulation.now += SignedDuration::from_secs(1);
    simulation.set_queue_statistics(200, 0, None);
    simulation.settle();
    simulation.set_worker_statistics(WorkerStats {
        handler_failure: Some(HandlerFailure {
            message: "handler answered 500".to_owned(),
            in_a_row: 5,
            ago_millis: Millis(1),
        }),
        ..statistics()
    });
    simulation.settle();
    let before = simulation.pool.status.clone();
    simulation.observed.snapshots = orlop_plan::Snapshots::default();
    let restarted = simulation.pass();
    assert_eq!(Some(restarted.status), before);
    simulation.set_queue_statistics(200, 0, None);
    simulation.set_worker_statistics(statistics());
    simulation.settle();
    assert_eq!(simulation.ready().1, Reason::Available);
}

#[test]
fn deleted_objects_are_created_again() {
    let mut simulation = SimulatedPool::idle();
    let before: Vec<_> = simulation
        .observed
        .children
        .iter()
        .map(Object::name)
        .collect();
    for name in &before {
        simulation
            .observed
            .children
            .retain(|object| object.name() != *name);
        simulation.settle();
        let mut after: Vec<_> = simulation
            .observed
            .children
            .iter()
            .map(Object::name)
            .collect();
        after.sort();
        let mut expected = before.clone();
        expected.sort();
        assert_eq!(after, expected);
    }
}

#[test]
fn the_pool_reads_the_same_source_as_its_broker() {
    let simulation = SimulatedPool::idle();
    let reconciler = Reconciler::new(&simulation.pool, &simulation.settings());
    let sources = reconciler.needs(&simulation.observed).sources;
    let source = sources.rabbitmq.unwrap();
    assert_eq!(source.host, "broker.test.svc.cluster.local");
    assert_eq!(source.password.reveal(), "password-1");
}
