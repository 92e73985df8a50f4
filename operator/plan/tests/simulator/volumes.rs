//! Releases of a service whose volume allows one writer.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use orlop_crds::release::{HoldReason, Verb};
use orlop_plan::Object;
use serde_json::{Value, json};

use crate::{
    api_server::{Body, Resource},
    cluster::at,
    isolation::{record, selections},
    manifests::{self, PLATFORM, PLATFORMS},
    results::expect_ok,
    scenarios::{
        FRONTEND, assert_recovered, ready_condition, selected_revision, set_image, set_release,
    },
    simulation::Simulation,
    user_actions,
};

const CLAIM: &str = "uploads";
/// Name of a pod that Orlop does not run.
const OTHER: &str = "file-browser";

/// Declares a service with these further fields that mounts an existing claim.
fn declare(fields: &Value) -> Simulation {
    let mut simulation = Simulation::new(1, 1, 100);
    let claim = json!({"metadata": {"name": CLAIM}, "spec": {"accessModes": ["ReadWriteOnce"]}});
    let claim: PersistentVolumeClaim = serde_json::from_value(claim).unwrap();
    let claim = Body::Object(Object::from(claim));
    simulation.api.create(claim, at(simulation.now)).unwrap();
    let mut service = manifests::service("frontend", "example/frontend:1", 1);
    service["volumes"] =
        json!([{"name": "data", "path": "/data", "existingClaim": {"name": CLAIM}}]);
    let fields = fields.as_object().unwrap().clone();
    service.as_object_mut().unwrap().extend(fields);
    let platform = manifests::platform(manifests::platform_spec(&[service]));
    simulation.api.create(platform, at(simulation.now)).unwrap();
    simulation
}

fn running() -> Simulation {
    let mut simulation = declare(&json!({}));
    simulation.settle();
    assert_recovered(&mut simulation);
    simulation
}

fn start_other_pod(simulation: &mut Simulation, read_only: bool) {
    let mount = json!({"name": "files", "mountPath": "/files", "readOnly": read_only});
    let pod: Pod = serde_json::from_value(json!({
        "metadata": {"name": OTHER},
        "spec": {
            "containers": [{"name": "main", "volumeMounts": [mount]}],
            "volumes": [{"name": "files", "persistentVolumeClaim": {"claimName": CLAIM}}],
        },
    }))
    .unwrap();
    let pod = Body::Pod(Box::new(pod));
    simulation.api.create(pod, at(simulation.now)).unwrap();
}

/// Most pods with the claim that have existed at the same time, including terminating ones.
fn most_writers(simulation: &Simulation) -> usize {
    let mut writers = BTreeSet::new();
    let counts = simulation.api.events(Resource::Pod).iter().map(|event| {
        let pod = event.object.as_ref().and_then(|it| it.body.pod());
        if json!(pod).to_string().contains(CLAIM) {
            writers.insert(&event.name);
        } else {
            writers.remove(&event.name);
        }
        writers.len()
    });
    counts.max().unwrap()
}

fn run_until_reason(simulation: &mut Simulation, reason: &str) -> String {
    let begin = simulation.now;
    let is_reported = |simulation: &Simulation| {
        let platform = simulation.api.get(PLATFORMS, PLATFORM).unwrap();
        platform.body.object().unwrap().status().is_some()
            && ready_condition(simulation).0 == reason
    };
    while !is_reported(simulation) {
        assert!(
            simulation.now - begin < 300_000,
            "{:?}",
            ready_condition(simulation)
        );
        expect_ok(simulation.step());
    }
    ready_condition(simulation).1
}

#[test]
fn checks_before_the_switch_hold_a_revision_back_and_let_a_good_one_pass() {
    for kind in [
        json!({"http": {"path": "/"}}),
        json!({"job": {"args": ["test"]}}),
    ] {
        let mut check = kind.clone();
        check["name"] = json!("smoke");
        let mut simulation = running();
        let old = selected_revision(&simulation);
        set_release(&mut simulation, &json!({"checks": [check]}));
        // An `http` check fails by the image, and a `job` by its pods.
        simulation.cluster.job_failures = 1000;
        set_image(&mut simulation, "example/frontend:2-wrong");
        simulation.settle();
        assert_eq!(
            record(&simulation).hold.unwrap().reason,
            HoldReason::CheckFailed,
            "{kind}"
        );
        assert_eq!(selections(&simulation), [old], "{kind}");
        simulation.cluster.job_failures = 0;
        set_image(&mut simulation, "example/frontend:3");
        simulation.settle();
        assert_recovered(&mut simulation);
        assert_eq!(selections(&simulation).len(), 2, "{kind}");
        assert_eq!(most_writers(&simulation), 1, "{kind}");
    }
}

#[test]
fn a_gate_a_migration_a_check_after_the_switch_and_an_undo_never_add_a_second_writer() {
    let mut simulation = running();
    let check = json!({"name": "smoke", "when": "AfterSwitch", "http": {"path": "/"}});
    let release = json!({"promote": {"mode": "Manual"}, "migrate": {"args": ["up"], "timeout": "2m"}, "checks": [check]});
    let promote = |simulation: &mut Simulation| {
        simulation.settle();
        assert_eq!(ready_condition(simulation).0, "AwaitingPromotion");
        user_actions::command_declared(simulation, FRONTEND, Verb::Promote);
        simulation.settle();
    };
    let first = selected_revision(&simulation);
    set_release(&mut simulation, &release);
    promote(&mut simulation);
    let second = selected_revision(&simulation);
    set_image(&mut simulation, "example/frontend:2-wrong");
    promote(&mut simulation);
    let hold = record(&simulation).hold.unwrap();
    assert_eq!(hold.reason, HoldReason::CheckFailed);
    user_actions::command_to(&mut simulation, FRONTEND, Verb::Undo, &first);
    simulation.settle();
    let expected = [first.clone(), second.clone(), hold.revision, second, first];
    assert_eq!(selections(&simulation), expected);
    assert_eq!(most_writers(&simulation), 1);
}

#[test]
fn the_first_pod_waits_for_the_pod_of_another_workload() {
    let mut simulation = declare(&json!({}));
    start_other_pod(&mut simulation, false);
    let message = run_until_reason(&mut simulation, "VolumeInUse");
    let cause = format!("'{CLAIM}' allows one writer, and Pod '{OTHER}' uses it");
    assert!(message.contains(&cause), "{message}");
    simulation.settle();
    simulation.api.remove(Resource::Pod, OTHER);
    simulation.settle();
    assert_recovered(&mut simulation);
    assert_eq!(most_writers(&simulation), 1);
}

#[test]
fn the_old_revision_keeps_running_while_another_workload_blocks_the_new_one() {
    let mut simulation = running();
    set_release(&mut simulation, &json!({"deadline": "30s"}));
    start_other_pod(&mut simulation, false);
    let pod_events = simulation.api.events(Resource::Pod).len();
    set_image(&mut simulation, "example/frontend:2");
    simulation.settle();
    let hold = record(&simulation).hold.unwrap();
    assert!(hold.message.contains(OTHER), "{hold:?}");
    assert_eq!(simulation.api.events(Resource::Pod).len(), pod_events);
}

#[test]
fn a_pod_that_only_reads_delays_nothing() {
    let mut simulation = declare(&json!({}));
    start_other_pod(&mut simulation, true);
    simulation.settle();
    assert_recovered(&mut simulation);
}

#[test]
fn settings_that_need_two_pods_at_once_are_refused_with_the_reason() {
    let cpu = json!({"requests": {"cpu": "10m"}});
    let cases = [
        ("spec.replicas", json!({"replicas": 2})),
        (
            "spec.scale.max",
            json!({"replicas": null, "scale": {"max": 2}, "resources": cpu}),
        ),
        (
            "spec.release.keepOld",
            json!({"release": {"keepOld": "1m"}}),
        ),
        (
            "spec.release.preview",
            json!({"release": {"preview": {"replicas": 1}}}),
        ),
    ];
    for (field, fields) in cases {
        let mut simulation = declare(&fields);
        simulation.settle();
        let (reason, message) = ready_condition(&simulation);
        assert_eq!(reason, "InvalidSpec", "{message}");
        assert!(
            message.contains(field) && message.contains("volume 'data'"),
            "{message}"
        );
        assert_eq!(simulation.api.list(Resource::Pod).count(), 0, "{field}");
    }
}

#[test]
fn the_scheduler_keeps_two_pods_of_the_claim_apart_and_drain_is_their_time_to_stop() {
    let mut simulation = declare(&json!({"release": {"drain": "90s"}}));
    simulation.settle();
    let pod = simulation.api.list(Resource::Pod).next().unwrap();
    let pod = json!(pod.body.pod().unwrap());
    let apart = &pod["spec"]["affinity"]["podAntiAffinity"];
    let term = &apart["requiredDuringSchedulingIgnoredDuringExecution"][0];
    let selector = term["labelSelector"]["matchLabels"].as_object().unwrap();
    assert_eq!(selector.len(), 1);
    assert!(
        selector
            .iter()
            .all(|(name, value)| pod["metadata"]["labels"][name] == *value)
    );
    assert_eq!(term["topologyKey"], "kubernetes.io/hostname");
    assert!(pod["spec"]["terminationGracePeriodSeconds"].as_i64() > Some(90));
}
