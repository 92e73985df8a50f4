//! `keepAssets`: which revisions run after a release, and which of them the edge can ask for files.

use std::collections::BTreeMap;

use orlop_crds::release::Verb;
use orlop_plan::{Kind, Object, labels};
use serde_json::json;

use crate::{
    api_server::Resource,
    manifests::{PLATFORM, PLATFORMS},
    results::expect_ok,
    scenarios::{
        FRONTEND, assert_recovered, ready_condition, running_application, selected_revision,
        set_image, set_release,
    },
    simulation::Simulation,
    user_actions,
};

/// Random steps in which a release ends.
const STEPS_MAX: usize = 50_000;

#[test]
fn the_previous_revision_keeps_one_pod_until_its_time_is_over() {
    let (mut simulation, first, second) = after_a_release();
    assert_eq!(running(&simulation), sizes([(&first, 1), (&second, 2)]));
    assert_eq!(slots(&simulation), [second.clone(), first]);
    assert_eq!(ready_condition(&simulation).0, "Available");

    keep_assets(&mut simulation, "1s");
    assert_eq!(running(&simulation), sizes([(&second, 2)]));
    assert_eq!(slots(&simulation), [second.clone(), second]);
    assert_recovered(&mut simulation);
}

#[test]
fn each_revision_is_in_its_slot_before_it_serves_and_stays_there_also_with_crashes() {
    let (mut simulation, _, _) = after_a_release();
    for tag in 3..8 {
        let old = selected_revision(&simulation);
        let slot = slots(&simulation).iter().position(|it| *it == old).unwrap();
        set_image(&mut simulation, &format!("example/frontend:{tag}"));
        let mut step = 0;
        while selected_revision(&simulation) == old || running(&simulation).get(&old) != Some(&1) {
            step += 1;
            assert!(step < STEPS_MAX, "the release of {tag} does not end");
            if step % (100 * tag) == 0 {
                simulation.crash(0);
            }
            expect_ok(simulation.step());
            let slots = slots(&simulation);
            assert_eq!(slots[slot], old, "step {step} of release {tag}");
            assert!(
                slots.contains(&selected_revision(&simulation)),
                "step {step} of release {tag}"
            );
        }
        simulation.settle();
        let new = selected_revision(&simulation);
        assert_eq!(running(&simulation), sizes([(&old, 1), (&new, 2)]));
    }
}

#[test]
fn a_revision_that_waits_or_fails_does_not_replace_the_kept_one() {
    let (mut simulation, first, second) = after_a_release();
    set_release(&mut simulation, &json!({"promote": {"mode": "Manual"}}));
    for (tag, reason) in [("3", "AwaitingPromotion"), ("4-crash", "CrashLooping")] {
        set_image(&mut simulation, &format!("example/frontend:{tag}"));
        simulation.settle();
        assert_eq!(ready_condition(&simulation).0, reason);
        assert_eq!(slots(&simulation), [second.clone(), first.clone()]);
        assert_eq!(running(&simulation).get(&first), Some(&1));
    }
}

#[test]
fn an_undo_returns_to_the_kept_revision_and_keeps_no_other() {
    let (mut simulation, first, _) = after_a_release();
    user_actions::command_to(&mut simulation, FRONTEND, Verb::Undo, &first);
    simulation.settle();
    assert_eq!(selected_revision(&simulation), first);
    assert_eq!(running(&simulation), sizes([(&first, 2)]));
    assert_eq!(slots(&simulation), [first.clone(), first]);
}

/// An application with `keepAssets`, its previous revision and its active one.
fn after_a_release() -> (Simulation, String, String) {
    let mut simulation = running_application();
    let first = selected_revision(&simulation);
    keep_assets(&mut simulation, "720h");
    assert_eq!(
        selected_revision(&simulation),
        first,
        "it is no new revision"
    );
    set_image(&mut simulation, "example/frontend:2");
    simulation.settle();
    let second = selected_revision(&simulation);
    (simulation, first, second)
}

fn keep_assets(simulation: &mut Simulation, time: &str) {
    simulation.api.edit(PLATFORMS, PLATFORM, |body| {
        let services = &mut body.app_platform_mut().unwrap().spec.services;
        services[0].routes[0].keep_assets = serde_json::from_value(json!(time)).unwrap();
    });
    simulation.settle();
}

fn slots(simulation: &Simulation) -> [String; 2] {
    ["a", "b"].map(|slot| {
        let name = format!("{FRONTEND}-assets-{slot}");
        let service = simulation.api.get(Resource::Of(Kind::Service), &name);
        service.unwrap().body.selector().unwrap()[labels::REVISION].clone()
    })
}

/// Replicas of each revision with a Deployment.
fn running(simulation: &Simulation) -> BTreeMap<String, i32> {
    let deployments = simulation.api.list(Resource::Of(Kind::Deployment));
    let size = |object: &Object| {
        let Object::Deployment(it) = object else {
            return None;
        };
        let revision = it.metadata.labels.as_ref()?.get(labels::REVISION)?;
        Some((revision.clone(), it.spec.as_ref()?.replicas?))
    };
    deployments
        .filter_map(|it| size(it.body.object()?))
        .collect()
}

fn sizes<const N: usize>(sizes: [(&String, i32); N]) -> BTreeMap<String, i32> {
    sizes
        .map(|(revision, size)| (revision.clone(), size))
        .into()
}
