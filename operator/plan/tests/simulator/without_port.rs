//! Releases of programs that fetch their own work: without a port, and as a single instance.

use std::collections::BTreeSet;

use orlop_crds::release::{HoldReason, Verb};
use serde_json::{Value, json};

use crate::{
    api_server::Resource,
    cluster::{at, image_of},
    isolation::record,
    manifests::{self, PLATFORM, PLATFORMS},
    scenarios::{FRONTEND, assert_recovered, ready_condition, selected_revision},
    simulation::Simulation,
    user_actions,
};

/// Declares the only service with this tag and these further fields, and waits until nothing happens any more.
fn declare(simulation: &mut Simulation, tag: &str, fields: &Value) {
    let mut service = fields.clone();
    (service["name"], service["image"]) =
        (json!("frontend"), json!(format!("example/frontend:{tag}")));
    let spec = manifests::platform_spec(&[service]);
    if simulation.api.get(PLATFORMS, PLATFORM).is_some() {
        simulation.api.edit(PLATFORMS, PLATFORM, |body| {
            body.app_platform_mut().unwrap().spec = spec;
        });
    } else {
        simulation
            .api
            .create(manifests::platform(spec), at(simulation.now))
            .unwrap();
    }
    simulation.settle();
}

fn running(seed: u64, fields: &Value) -> Simulation {
    let mut simulation = Simulation::new(seed, 1, 100);
    declare(&mut simulation, "1", fields);
    assert_recovered(&mut simulation);
    simulation
}

fn tags_of_pods(simulation: &Simulation) -> Vec<&str> {
    let images = simulation
        .api
        .list(Resource::Pod)
        .filter_map(|pod| image_of(&pod.body));
    images
        .map(|image| image.rsplit(':').next().unwrap())
        .collect()
}

/// Most pods that have existed at the same time, including terminating ones.
fn most_pods(simulation: &Simulation) -> usize {
    let mut pods = BTreeSet::new();
    let counts = simulation.api.events(Resource::Pod).iter().map(|event| {
        if event.object.is_some() {
            pods.insert(&event.name);
        } else {
            pods.remove(&event.name);
        }
        pods.len()
    });
    counts.max().unwrap()
}

#[test]
fn a_revision_without_a_port_has_no_pod_before_its_promotion() {
    let gated = json!({"replicas": 2, "release": {"promote": {"mode": "Manual"}}});
    let mut simulation = running(1, &gated);
    declare(&mut simulation, "2", &gated);
    assert_eq!(ready_condition(&simulation).0, "AwaitingPromotion");
    assert_eq!(
        (tags_of_pods(&simulation), most_pods(&simulation)),
        (vec!["1", "1"], 2)
    );
    user_actions::command_declared(&mut simulation, FRONTEND, Verb::Promote);
    simulation.settle();
    assert_recovered(&mut simulation);
    assert_eq!(
        (tags_of_pods(&simulation), most_pods(&simulation)),
        (vec!["2", "2"], 4)
    );
    assert_eq!(record(&simulation).unverified_revision, None);
}

#[test]
fn a_port_can_be_added_or_removed_and_both_can_be_undone() {
    let (with, without) = (json!({"port": 3000}), json!({}));
    for (old, new) in [(&with, &without), (&without, &with)] {
        let mut simulation = running(1, old);
        let first = selected_revision(&simulation);
        declare(&mut simulation, "2", new);
        assert_recovered(&mut simulation);
        assert_eq!(tags_of_pods(&simulation), ["2"], "{new}");
        user_actions::command_to(&mut simulation, FRONTEND, Verb::Undo, &first);
        simulation.settle();
        assert_eq!(
            (tags_of_pods(&simulation), record(&simulation).release),
            (vec!["1"], None),
            "{new}"
        );
    }
}

/// The scheduler of the simulator ignores the anti-affinity, so this shows what the operator does by itself.
#[test]
fn a_single_instance_runs_alone_through_releases_a_failure_and_an_undo() {
    let single = json!({"singleInstance": true, "release": {"deadline": "30s"}});
    for seed in 1..=5 {
        let mut simulation = running(seed, &single);
        let first = selected_revision(&simulation);
        declare(&mut simulation, "2", &single);
        assert_recovered(&mut simulation);
        declare(&mut simulation, "3-crash", &single);
        assert_eq!(
            record(&simulation).hold.unwrap().reason,
            HoldReason::DeadlineExceeded,
            "seed {seed}"
        );
        assert_eq!(tags_of_pods(&simulation), ["2"], "seed {seed}");
        declare(&mut simulation, "4", &json!({}));
        assert_recovered(&mut simulation);
        user_actions::command_to(&mut simulation, FRONTEND, Verb::Undo, &first);
        simulation.settle();
        // The revision that serves is a single instance, whatever the spec says.
        declare(&mut simulation, "4", &json!({"replicas": 3}));
        assert_eq!(
            (tags_of_pods(&simulation), most_pods(&simulation)),
            (vec!["1"], 1),
            "seed {seed}"
        );
    }
}

#[test]
fn settings_that_cannot_work_are_refused_by_name() {
    for (field, fields) in [
        (
            "spec.replicas",
            json!({"singleInstance": true, "replicas": 2}),
        ),
        (
            "spec.release.preview",
            json!({"singleInstance": true, "port": 80, "release": {"preview": {}}}),
        ),
        (
            "spec.release.keepOld",
            json!({"release": {"keepOld": "1m"}}),
        ),
        ("spec.release.drain", json!({"release": {"drain": "1m"}})),
        (
            "spec.release.checks[].http",
            json!({"release": {"checks": [{"name": "home", "http": {"path": "/"}}]}}),
        ),
        (
            "spec.probes.liveness",
            json!({"probes": {"liveness": {"tcpSocket": {}}}}),
        ),
        ("spec.protocol", json!({"protocol": "TCP"})),
    ] {
        let mut simulation = Simulation::new(1, 1, 100);
        declare(&mut simulation, "1", &fields);
        let (reason, message) = ready_condition(&simulation);
        assert!(
            reason == "InvalidSpec" && message.contains(field),
            "{message}"
        );
        assert!(tags_of_pods(&simulation).is_empty(), "{field}");
    }
}
