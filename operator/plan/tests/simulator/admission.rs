//! An admission policy that changes fields which the operator sets.

use orlop_plan::{Kind, Object, ObjectName, labels};
use serde_json::{Value, json};

use crate::{
    api_server::{Body, Resource},
    data_services::create_all_kinds,
    final_state::{all_are_ready, writes_nothing_more},
    manifests::{PLATFORM, PLATFORMS},
    results::expect_ok,
    simulation::Simulation,
};

const GRACE: &str = "/spec/template/spec/terminationGracePeriodSeconds";
const GRACE_SECS: u64 = 47;

/// Changes a field of all pods, and a label of every object.
fn policy(object: &mut Value) {
    object["metadata"]["labels"][labels::PART_OF] = json!("team");
    if let Some(grace) = object.pointer_mut(GRACE) {
        *grace = json!(GRACE_SECS);
    }
}

fn application_under_policy() -> Simulation {
    let mut simulation = Simulation::new(1, 1, 100);
    simulation.api.policy = Some(policy);
    create_all_kinds(&mut simulation);
    assert_settles(&mut simulation);
    simulation
}

fn assert_settles(simulation: &mut Simulation) {
    simulation.settle();
    expect_ok(all_are_ready(simulation));
    expect_ok(writes_nothing_more(simulation));
}

/// All Deployments and StatefulSets. Fails unless they have the value of the policy.
fn changed_by_policy(simulation: &Simulation) -> Vec<ObjectName> {
    let kinds = [Kind::Deployment, Kind::StatefulSet].into_iter();
    let objects = kinds.flat_map(|kind| simulation.api.list(Resource::Of(kind)));
    let names = objects.map(|stored| {
        let object = stored.body.object().unwrap();
        let grace = object.to_value().unwrap().pointer(GRACE).cloned();
        assert_eq!(grace, Some(json!(GRACE_SECS)), "{}", object.name());
        object.name()
    });
    names.collect()
}

#[test]
fn an_application_becomes_ready_under_a_policy_and_releases_a_revision() {
    let mut simulation = application_under_policy();
    let before = changed_by_policy(&simulation);
    simulation.api.edit(PLATFORMS, PLATFORM, |body| {
        let services = &mut body.app_platform_mut().unwrap().spec.services;
        "example/backend:2".clone_into(&mut services[0].image);
    });
    assert_settles(&mut simulation);
    assert_ne!(changed_by_policy(&simulation), before);
}

#[test]
fn edits_are_restored_under_a_policy() {
    let mut simulation = application_under_policy();
    let before = changed_by_policy(&simulation);
    for ObjectName { kind, name } in &before {
        simulation.api.edit(Resource::Of(*kind), name, |body| {
            let mut value = body.object().unwrap().to_value().unwrap();
            *value.pointer_mut(GRACE).unwrap() = json!(GRACE_SECS + 1);
            *body = Body::Object(Object::from_value(*kind, value).unwrap());
        });
        simulation.settle();
        assert_eq!(changed_by_policy(&simulation), before, "{kind} {name}");
    }
    assert_settles(&mut simulation);
}
