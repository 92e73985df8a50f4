//! Secrets that change while a user has taken a revision back.

use std::collections::BTreeMap;

use k8s_openapi::{ByteString, api::core::v1::Secret};
use orlop_crds::release::{HoldReason, Verb};
use orlop_plan::{Kind, Object};
use serde_json::json;

use crate::{
    api_server::{Body, Resource},
    cluster::{at, image_of},
    final_state::writes_nothing_more,
    isolation::{record, selections},
    manifests::{PLATFORM, PLATFORMS},
    results::expect_ok,
    scenarios::{
        FRONTEND, assert_recovered, running_application, selected_revision, set_image, set_release,
    },
    simulation::Simulation,
    user_actions,
};

const SECRETS: Resource = Resource::Of(Kind::Secret);
const SECRET: &str = "provider";
const GOOD: &str = "example/frontend:1";
const FAULTY: &str = "example/frontend:2";

/// An application whose service reads the keys `token` and `mode` of a Secret.
fn application() -> Simulation {
    let mut simulation = running_application();
    set_values(&mut simulation, "one", "safe");
    simulation.api.edit(PLATFORMS, PLATFORM, |body| {
        let services = &mut body.app_platform_mut().unwrap().spec.services;
        let all = json!([{"secretRef": {"name": SECRET}}]);
        services[0].template.program.env_from = serde_json::from_value(all).unwrap();
    });
    simulation.settle();
    simulation
}

fn set_values(simulation: &mut Simulation, token: &str, mode: &str) {
    let data = [("token", token), ("mode", mode)];
    let data = data.map(|(key, value)| (key.to_owned(), ByteString(value.into())));
    let mut secret = Secret {
        data: Some(BTreeMap::from(data)),
        ..Secret::default()
    };
    secret.metadata.name = Some(SECRET.to_owned());
    delete_secret(simulation);
    let secret = Body::Object(Object::from(secret));
    simulation.api.create(secret, at(simulation.now)).unwrap();
    simulation.settle();
}

/// Passes notice the deletion before the Secret is created again.
fn delete_secret(simulation: &mut Simulation) {
    if simulation.api.get(SECRETS, SECRET).is_some() {
        simulation.api.remove(SECRETS, SECRET);
        simulation.settle();
    }
}

fn undo(simulation: &mut Simulation) {
    let previous = record(simulation).previous_revision.unwrap();
    user_actions::command_to(simulation, FRONTEND, Verb::Undo, &previous);
    simulation.settle();
}

/// Image, token and mode of the pods that get the requests.
fn served(simulation: &Simulation) -> [String; 3] {
    let name = format!("{FRONTEND}-{}", selected_revision(simulation));
    let deployment = simulation.api.get(Resource::Of(Kind::Deployment), &name);
    let spec = deployment.unwrap().body.deployment().unwrap().spec.clone();
    let container = spec.unwrap().template.spec.unwrap().containers.remove(0);
    let copy = container.env_from.unwrap().remove(0).secret_ref.unwrap();
    let Some(Object::Secret(copy)) = simulation
        .api
        .get(SECRETS, &copy.name)
        .unwrap()
        .body
        .object()
    else {
        panic!("not a Secret");
    };
    let value = |key: &str| String::from_utf8(copy.data.as_ref().unwrap()[key].0.clone()).unwrap();
    [container.image.unwrap(), value("token"), value("mode")]
}

fn pod_events(simulation: &Simulation, image: &str) -> usize {
    let events = simulation.api.events(Resource::Pod).iter();
    let pods = events.filter_map(|event| event.object.as_ref());
    pods.filter(|pod| image_of(&pod.body) == Some(image))
        .count()
}

#[test]
fn after_an_undo_the_good_revision_gets_each_new_value_and_the_faulty_one_never_starts() {
    let mut simulation = application();
    set_release(&mut simulation, &json!({"history": 1}));
    set_image(&mut simulation, FAULTY);
    simulation.settle();
    undo(&mut simulation);
    let faulty_pods = pod_events(&simulation, FAULTY);
    for token in ["two", "three", "one", "four"] {
        set_values(&mut simulation, token, "safe");
        assert_eq!(served(&simulation), [GOOD, token, "safe"]);
        assert_eq!(record(&simulation).hold.unwrap().reason, HoldReason::Undone);
    }
    delete_secret(&mut simulation);
    assert_eq!(served(&simulation), [GOOD, "four", "safe"]);
    set_values(&mut simulation, "four", "safe");
    assert_eq!(pod_events(&simulation, FAULTY), faulty_pods);
    expect_ok(writes_nothing_more(&mut simulation));

    // The manifest now declares what runs, so nothing is released.
    let before = selections(&simulation);
    set_image(&mut simulation, GOOD);
    simulation.settle();
    assert_recovered(&mut simulation);
    assert_eq!(selections(&simulation), before);
}

#[test]
fn an_aborted_revision_stays_back_until_it_is_promoted_with_the_new_value() {
    let mut simulation = application();
    set_release(&mut simulation, &json!({"promote": {"mode": "Manual"}}));
    set_image(&mut simulation, FAULTY);
    simulation.settle();
    user_actions::command_declared(&mut simulation, FRONTEND, Verb::Abort);
    simulation.settle();
    set_values(&mut simulation, "two", "safe");
    assert_eq!(served(&simulation), [GOOD, "two", "safe"]);
    assert_eq!(
        record(&simulation).hold.unwrap().reason,
        HoldReason::Aborted
    );
    user_actions::command_declared(&mut simulation, FRONTEND, Verb::Promote);
    simulation.settle();
    assert_recovered(&mut simulation);
    assert_eq!(served(&simulation), [FAULTY, "two", "safe"]);
}

#[test]
fn a_value_that_was_taken_back_stays_back_until_it_is_corrected() {
    let mut simulation = application();
    set_values(&mut simulation, "one", "risky");
    undo(&mut simulation);
    assert_eq!(served(&simulation), [GOOD, "one", "safe"]);
    set_values(&mut simulation, "two", "risky");
    assert_eq!(served(&simulation), [GOOD, "two", "safe"]);
    set_values(&mut simulation, "two", "careful");
    assert_eq!(served(&simulation), [GOOD, "two", "careful"]);
    assert_recovered(&mut simulation);
}

#[test]
fn new_values_do_not_repeat_the_migration_of_the_good_revision() {
    let mut simulation = application();
    set_release(
        &mut simulation,
        &json!({"migrate": {"args": ["up"], "timeout": "2m"}}),
    );
    set_image(&mut simulation, FAULTY);
    simulation.settle();
    undo(&mut simulation);
    let job_events = simulation.api.events(Resource::Of(Kind::Job)).len();
    set_values(&mut simulation, "two", "safe");
    assert_eq!(served(&simulation), [GOOD, "two", "safe"]);
    assert_eq!(
        simulation.api.events(Resource::Of(Kind::Job)).len(),
        job_events
    );
}

#[test]
fn if_the_good_revision_does_not_start_with_new_values_it_keeps_the_old_ones() {
    let mut simulation = application();
    set_image(&mut simulation, FAULTY);
    simulation.settle();
    undo(&mut simulation);
    set_release(&mut simulation, &json!({"deadline": "30s"}));
    simulation.cluster.quota = simulation.api.list(Resource::Pod).count();
    set_values(&mut simulation, "two", "safe");
    assert_eq!(served(&simulation), [GOOD, "one", "safe"]);
    let record = record(&simulation);
    assert_eq!(record.release, None);
    assert!(record.hold.unwrap().origin.unwrap().failed.is_some());
    expect_ok(writes_nothing_more(&mut simulation));
    simulation.cluster.quota = usize::MAX;
    set_values(&mut simulation, "three", "safe");
    assert_eq!(served(&simulation), [GOOD, "three", "safe"]);
}
