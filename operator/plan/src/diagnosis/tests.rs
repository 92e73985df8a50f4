mod placement;

use serde_json::{Value, json};

use super::{probes::without_addresses, *};
use crate::{Kind, ObjectName, PodEvent, ProbeKill, Refusal};

fn now() -> Timestamp {
    "2026-11-22T12:00:00Z".parse().unwrap()
}

fn pod(status: &Value) -> Pod {
    let value = json!({"metadata": {"name": "web-1"}, "spec": null, "status": status});
    serde_json::from_value(value).unwrap()
}

fn container(state: &Value, last: &Value, restarts: i32) -> Value {
    json!({"containerStatuses": [{
        "name": "main", "image": "acme/web:1", "imageID": "", "ready": false,
        "restartCount": restarts, "state": state, "lastState": last,
    }]})
}

fn diagnosed(pod: &Pod, observed: &Observed) -> Option<Reason> {
    diagnose(None, &[pod], observed, now()).map(|cause| cause.reason)
}

#[test]
fn each_failure_of_a_pod_has_its_reason() {
    let waiting = |reason: &str, message: &str| {
        container(
            &json!({"waiting": {"reason": reason, "message": message}}),
            &json!({}),
            0,
        )
    };
    let exit = |reason: &str| json!({"terminated": {"exitCode": 1, "reason": reason}});
    let back_off = json!({"waiting": {"reason": "CrashLoopBackOff"}});
    let unschedulable = json!({"conditions": [{
        "type": "PodScheduled", "status": "False", "reason": "Unschedulable",
        "message": "0/3 nodes are available: 3 Insufficient cpu. preemption: 0/3 nodes",
    }]});
    let cases = [
        (
            waiting("ImagePullBackOff", "Back-off"),
            Some(Reason::ImagePullFailed),
        ),
        (
            waiting("ErrImagePull", "not found"),
            Some(Reason::ImagePullFailed),
        ),
        (
            waiting("CreateContainerConfigError", "secret \"s\" not found"),
            Some(Reason::ConfigMissing),
        ),
        (
            waiting(
                "CreateContainerConfigError",
                "failed to sync secret cache: timed out waiting for the condition",
            ),
            None,
        ),
        (
            waiting("CreateContainerConfigError", "container has runAsNonRoot"),
            Some(Reason::PodsForbidden),
        ),
        (
            waiting("RunContainerError", "exec: not found"),
            Some(Reason::CrashLooping),
        ),
        (waiting("ContainerCreating", ""), None),
        (
            container(&back_off, &exit("Error"), 3),
            Some(Reason::CrashLooping),
        ),
        (
            container(&back_off, &exit("OOMKilled"), 3),
            Some(Reason::OutOfMemory),
        ),
        (
            container(&json!({"running": {}}), &exit("Error"), 1),
            Some(Reason::CrashLooping),
        ),
        (container(&json!({"running": {}}), &json!({}), 0), None),
        (unschedulable, Some(Reason::Unschedulable)),
    ];
    for (status, expected) in cases {
        assert_eq!(
            diagnosed(&pod(&status), &Observed::default()),
            expected,
            "{status}"
        );
    }
}

#[test]
fn an_api_that_refuses_its_types_is_reported_at_its_first_exit_with_all_causes() {
    let causes = ["a".repeat(200), "b".repeat(200)];
    let message = json!({"refusedChanges": causes}).to_string();
    let ended = json!({"terminated": {"exitCode": 1, "message": message}});
    let pod = pod(&container(&ended, &json!({}), 0));
    assert_eq!(
        diagnose(None, &[&pod], &Observed::default(), now()),
        Some(Cause::new(Reason::TypesRefused, causes.join("; ")))
    );
}

#[test]
fn a_failed_probe_is_the_cause_if_the_container_runs() {
    let message = "Readiness probe failed: Get \"http://192.0.2.7:3000/ready\": refused";
    let observed = Observed {
        probe_failures: vec![PodEvent {
            pod: "web-1".into(),
            message: message.into(),
        }],
        ..Observed::default()
    };
    let running = pod(&container(&json!({"running": {}}), &json!({}), 0));
    let cause = diagnose(None, &[&running], &observed, now()).unwrap();
    assert_eq!(cause.reason, Reason::ProbeFailing);
    assert!(
        cause.message.contains("port 3000/ready"),
        "{}",
        cause.message
    );
    assert!(!cause.message.contains("192.0.2.7"), "{}", cause.message);
}

#[test]
fn probe_messages_have_no_addresses() {
    for (error, expected) in [
        (
            "Get \"http://192.0.2.7:3000/\": dial tcp 192.0.2.7:3000: connect: connection refused",
            "GET port 3000/: connection refused",
        ),
        (
            "Get \"http://[2001:db8::7]:80/x\": context deadline exceeded",
            "GET port 80/x: context deadline exceeded",
        ),
        (
            "dial tcp 192.0.2.7:3000: connect: connection refused",
            "port 3000: connection refused",
        ),
        (
            "read tcp 192.0.2.1:41234->192.0.2.7:3000: read: connection reset by peer",
            "port 3000: connection reset by peer",
        ),
        ("127.0.0.1:5432 - no response", "port 5432 - no response"),
        (
            "HTTP probe failed with statuscode: 500",
            "HTTP probe failed with statuscode: 500",
        ),
    ] {
        let message = without_addresses(&format!("Liveness probe failed: {error}"));
        assert_eq!(message, format!("Liveness probe failed: {expected}"));
    }
}

/// A pod whose only container has run for this number of seconds.
fn running_for(seconds: i64) -> Value {
    let started = now() - SignedDuration::from_secs(seconds);
    container(&json!({"running": {"startedAt": started}}), &json!({}), 0)
}

#[test]
fn probes_may_fail_during_a_normal_start() {
    let refused = "Readiness probe failed: dial tcp 192.0.2.7:3000: connect: connection refused";
    let answered = "Readiness probe failed: HTTP probe failed with statuscode: 503";
    let startup = "Startup probe failed: HTTP probe failed with statuscode: 503";
    let cause = |message: &str, status: &Value| {
        let observed = with_failed_probe(message, None);
        diagnose(
            Some(&Deployment::default()),
            &[&pod(status)],
            &observed,
            now(),
        )
    };
    for (message, seconds, expected) in [
        (answered, 3, None),
        (answered, 10, Some(Reason::ProbeFailing)),
        (refused, 10, Some(Reason::Starting)),
        (refused, 120, Some(Reason::ProbeFailing)),
        (startup, 300, Some(Reason::Starting)),
    ] {
        let reason = cause(message, &running_for(seconds)).map(|it| it.reason);
        assert_eq!(reason, expected, "{message} after {seconds} s");
    }
    let starting = cause(refused, &running_for(10)).unwrap().at("web", &"web");
    assert!(starting.fix.contains("correct `port`"), "{starting}");

    let mut was_ready = running_for(60);
    was_ready["conditions"] =
        json!([{"type": "Ready", "status": "False", "lastTransitionTime": now()}]);
    let reason = cause(refused, &was_ready).map(|it| it.reason);
    assert_eq!(reason, Some(Reason::ProbeFailing));
}

#[test]
fn a_new_pod_may_wait_for_its_data_service() {
    let mut observed = with_failed_probe("Readiness probe failed: statuscode: 503", None);
    let broker = ObjectName::new(Kind::BrokerTier, "mq");
    observed.existing.insert(broker.clone());
    let pod = pod(&running_for(20));
    assert_eq!(diagnosed(&pod, &observed), Some(Reason::DependencyNotReady));
    observed.ready.insert(broker);
    assert_eq!(diagnosed(&pod, &observed), Some(Reason::ProbeFailing));
}

#[test]
fn a_pod_has_time_to_connect_after_its_data_service_is_ready() {
    let reason = |status: &Value, message: &str, ready_secs: i64| {
        let since = now() - SignedDuration::from_secs(ready_secs);
        let ready = json!({
            "type": "Ready", "status": "True", "reason": "Available", "message": "",
            "lastTransitionTime": since,
        });
        let broker = json!({
            "metadata": {"name": "mq"}, "spec": {"rabbitmq": {}}, "status": {"conditions": [ready]},
        });
        let name = ObjectName::new(Kind::BrokerTier, "mq");
        let observed = Observed {
            existing: [name.clone()].into(),
            ready: [name].into(),
            referenced: vec![crate::Object::BrokerTier(
                serde_json::from_value(broker).unwrap(),
            )],
            ..with_failed_probe(message, None)
        };
        let (deployment, pod) = (Deployment::default(), pod(status));
        diagnose(Some(&deployment), &[&pod], &observed, now()).map(|cause| cause.reason)
    };
    let answered = "Readiness probe failed: statuscode: 503";
    let (new, mut was_ready) = (running_for(200), running_for(200));
    was_ready["conditions"] =
        json!([{"type": "Ready", "status": "False", "lastTransitionTime": now()}]);
    for status in [&new, &was_ready] {
        assert_eq!(reason(status, answered, 5), Some(Reason::Starting));
        assert_eq!(reason(status, answered, 60), Some(Reason::ProbeFailing));
    }
    let refused = "Readiness probe failed: connection refused";
    assert_eq!(reason(&new, refused, 60), Some(Reason::Starting));
}

#[test]
fn a_sidecar_that_never_passes_its_probe_is_named() {
    let message = |seconds: i64, has_started: bool| {
        let mut sidecar = running_for(seconds)["containerStatuses"].take();
        (sidecar[0]["name"], sidecar[0]["started"]) = ("proxy".into(), has_started.into());
        let pod = pod(&json!({"initContainerStatuses": sidecar}));
        diagnose(None, &[&pod], &Observed::default(), now()).map(|cause| cause.message)
    };
    assert_eq!(message(10, false), None);
    assert_eq!(message(120, true), None, "an init container may run long");
    assert_eq!(
        message(120, false).unwrap(),
        "container 'proxy': it runs, but does not pass its startup probe"
    );
}

#[test]
fn the_fix_of_a_failed_attempt_is_not_to_wait() {
    let fix = |cause: Cause| cause.at("web", &"Job/web-migrate").fix;
    let running = Cause::new(Reason::Migrating, "the migration is running".to_owned());
    assert_eq!(fix(running), "wait");
    let failed = fix(Cause::retried(
        Reason::Migrating,
        "the migration ended with exit code 1",
    ));
    assert!(failed.contains("correct the cause"), "{failed}");
}

#[test]
fn the_exit_of_a_container_outweighs_its_failed_probe() {
    let observed = Observed {
        probe_failures: vec![PodEvent {
            pod: "web-1".into(),
            message: "refused".into(),
        }],
        ..Observed::default()
    };
    let crashing = container(
        &json!({"running": {}}),
        &json!({"terminated": {"exitCode": 1, "reason": "Error"}}),
        2,
    );
    assert_eq!(
        diagnosed(&pod(&crashing), &observed),
        Some(Reason::CrashLooping)
    );
}

#[test]
fn the_last_output_of_a_crashing_container_is_quoted() {
    let ended = json!({"terminated": {
        "exitCode": 1, "reason": "Error",
        "message": "starting\nno configuration file\n",
    }});
    let back_off = json!({"waiting": {"reason": "CrashLoopBackOff"}});
    let crashing = pod(&container(&back_off, &ended, 3));
    let cause = diagnose(None, &[&crashing], &Observed::default(), now()).unwrap();
    assert_eq!(
        cause.message,
        "the container ends with exit code 1 after each start: no configuration file"
    );
}

#[test]
fn a_full_quota_is_not_reported_as_a_policy() {
    let deployment = |message: &str| -> Deployment {
        let condition = json!({"type": "ReplicaFailure", "status": "True", "message": message});
        serde_json::from_value(json!({
            "metadata": {}, "spec": null, "status": {"conditions": [condition]},
        }))
        .unwrap()
    };
    let quota = deployment("pods \"x-1\" is forbidden: exceeded quota: small, requested: pods=1");
    let cause = diagnose(Some(&quota), &[], &Observed::default(), now()).unwrap();
    assert_eq!(cause.reason, Reason::QuotaExceeded);
    assert!(!cause.message.contains("x-1"), "{}", cause.message);
    let refused = Observed {
        refusals: vec![Refusal {
            object: ObjectName::new(Kind::StatefulSet, "db"),
            message: "create Pod db-0 in StatefulSet db failed error: pods \"db-0\" is \
                      forbidden: exceeded quota: small, requested: pods=1"
                .into(),
        }],
        ..Observed::default()
    };
    let same = diagnose(None, &[], &refused, now()).unwrap();
    assert_eq!(same, cause);
    let policy = deployment("pods \"x-1\" is forbidden: violates PodSecurity \"restricted\"");
    let cause = diagnose(Some(&policy), &[], &Observed::default(), now()).unwrap();
    assert_eq!(cause.reason, Reason::PodsForbidden);
}

#[test]
fn a_quota_that_requires_a_limit_names_its_field() {
    let message = "pods \"web-1\" is forbidden: failed quota: compute: must specify \
                   limits.memory for: web";
    let cause = not_created(message);
    assert_eq!(cause.reason, Reason::QuotaExceeded);
    let root = cause.at("web", &ObjectName::new(Kind::Deployment, "web-1"));
    assert_eq!(root.fix, "set `resources.limits.memory`");
}

#[test]
fn a_missing_priority_class_names_its_field() {
    let message = "pods \"db-0\" is forbidden: no PriorityClass with name high was found";
    let field = not_created(message).fix.unwrap().remedy.field;
    assert_eq!(field.as_deref(), Some("priorityClassName"));
}

fn with_failed_probe(message: &str, killed_at: Option<&str>) -> Observed {
    Observed {
        probe_failures: vec![PodEvent {
            pod: "web-1".into(),
            message: message.into(),
        }],
        probe_kills: killed_at
            .map(|at| ProbeKill {
                pod: "web-1".into(),
                at: at.parse().unwrap(),
            })
            .into_iter()
            .collect(),
        ..Observed::default()
    }
}

fn ended(code: i32, started: &str, finished: &str, output: &str) -> Value {
    json!({"terminated": {
        "exitCode": code, "reason": "Error", "message": output,
        "startedAt": started, "finishedAt": finished,
    }})
}

#[test]
fn the_last_words_of_a_container_that_ended_by_itself_are_the_cause() {
    let ended = ended(
        1,
        "2026-11-22T11:58:00Z",
        "2026-11-22T11:58:20Z",
        "DATABASE_HOST is not set",
    );
    let running = json!({"running": {"startedAt": "2026-11-22T11:59:30Z"}});
    let crashing = pod(&container(&running, &ended, 3));
    for probe in ["Liveness", "Readiness", "Startup"] {
        let message = format!("{probe} probe failed: connection refused");
        let observed = with_failed_probe(&message, None);
        let cause = diagnose(None, &[&crashing], &observed, now()).unwrap();
        assert_eq!(cause.reason, Reason::CrashLooping, "{probe}");
        assert!(
            cause.message.ends_with("DATABASE_HOST is not set"),
            "{}",
            cause.message
        );
    }
}

#[test]
fn a_container_that_its_probe_killed_is_reported_with_the_time_it_had() {
    let deployment: Deployment = serde_json::from_value(json!({
        "metadata": {},
        "spec": {"selector": {}, "template": {"spec": {"containers": [{
            "name": "main",
            "startupProbe": {"periodSeconds": 2, "failureThreshold": 300},
            "livenessProbe": {"periodSeconds": 10, "failureThreshold": 3},
        }]}}},
    }))
    .unwrap();
    let running = json!({"running": {"startedAt": "2026-11-22T11:59:30Z"}});
    // The first handles the signal and exits with code 0, the others do not.
    for (probe, code, killed_at, time) in [
        ("Liveness", 0, Some("2026-11-22T11:59:00Z"), "30s"),
        ("Liveness", 137, None, "30s"),
        ("Startup", 143, None, "10m"),
    ] {
        let last = ended(code, "2026-11-22T11:45:00Z", "2026-11-22T11:59:10Z", "");
        let killed = pod(&container(&running, &last, 1));
        let message = format!("{probe} probe failed: HTTP probe failed with statuscode: 503");
        let observed = with_failed_probe(&message, killed_at);
        let cause = diagnose(Some(&deployment), &[&killed], &observed, now()).unwrap();
        assert_eq!(cause.reason, Reason::ProbeFailing, "{probe}");
        let expected =
            format!("the container was killed after its probe had failed for {time}: {message}");
        assert_eq!(cause.message, expected);
    }
}

#[test]
fn an_exit_does_not_matter_after_the_container_has_run_for_long() {
    let last = ended(1, "2026-11-22T10:00:00Z", "2026-11-22T10:00:05Z", "no disk");
    let running = |since: &str| {
        let state = json!({"running": {"startedAt": since}});
        pod(&container(&state, &last, 1))
    };
    let reason = |since| diagnosed(&running(since), &Observed::default());
    assert_eq!(reason("2026-11-22T11:55:00Z"), Some(Reason::CrashLooping));
    assert_eq!(reason("2026-11-22T11:45:00Z"), None);
}

#[test]
fn an_init_container_is_named() {
    let failing = pod(&json!({
        "containerStatuses": [{
            "name": "main", "image": "acme/web:1", "imageID": "", "ready": false,
            "restartCount": 0, "state": {"waiting": {"reason": "PodInitializing"}},
        }],
        "initContainerStatuses": [{
            "name": "fetch", "image": "acme/fetch:1", "imageID": "", "ready": false,
            "restartCount": 2, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"exitCode": 3, "message": "no such feed"}},
        }],
    }));
    let cause = diagnose(None, &[&failing], &Observed::default(), now()).unwrap();
    assert_eq!(cause.reason, Reason::CrashLooping);
    assert_eq!(
        cause.message,
        "container 'fetch': the container ends with exit code 3 after each start: no such feed"
    );
}

#[test]
fn the_name_of_a_user_is_no_failure_but_root_is() {
    let refused = |message: &str| {
        let waiting = json!({"reason": "CreateContainerConfigError", "message": message});
        let status = container(&json!({"waiting": waiting}), &json!({}), 0);
        diagnose(None, &[&pod(&status)], &Observed::default(), now())
    };
    let named = |user: &str| {
        let message = format!(
            "container has runAsNonRoot and image has non-numeric user ({user}), cannot verify \
             user is non-root"
        );
        refused(&message)
    };
    assert_eq!(named("node"), None);
    let numeric = refused("container has runAsNonRoot and image will run as root");
    for cause in [named("root"), numeric] {
        let cause = cause.unwrap();
        assert_eq!(cause.reason, Reason::PodsForbidden);
        assert!(
            cause.message.contains("'acme/web:1' runs as root"),
            "{}",
            cause.message
        );
    }
}
