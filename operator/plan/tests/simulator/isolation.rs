//! Releases in a namespace whose NetworkPolicy keeps the operator from all pods.

use orlop_crds::release::{HoldReason, ReleaseRecord, Verb};
use orlop_plan::{Kind, labels};
use serde_json::json;

use crate::{
    api_server::Resource,
    final_state::{condition, writes_nothing_more},
    results::expect_ok,
    scenarios::{
        FRONTEND, assert_recovered, ready_condition, running_application, selected_revision,
        set_image, set_release,
    },
    simulation::Simulation,
    user_actions,
};

const APP_SERVICES: Resource = Resource::Of(Kind::AppService);

pub(crate) fn record(simulation: &Simulation) -> ReleaseRecord {
    let service = simulation.api.get(APP_SERVICES, FRONTEND).unwrap();
    let status = service.body.app_service().unwrap().status.clone();
    status.unwrap().record
}

/// All revisions that the Service has selected, in their order.
pub(crate) fn selections(simulation: &Simulation) -> Vec<String> {
    let events = simulation.api.events(Resource::Of(Kind::Service)).iter();
    let states = events.filter(|event| event.name == FRONTEND);
    let selectors = states.filter_map(|event| event.object.as_ref()?.body.selector());
    let mut revisions: Vec<_> = selectors.map(|it| it[labels::REVISION].clone()).collect();
    revisions.dedup();
    revisions
}

fn released_message(simulation: &Simulation) -> String {
    let service = simulation.api.get(APP_SERVICES, FRONTEND).unwrap();
    condition(&service.body, "Released")
        .unwrap()
        .message
        .clone()
}

#[test]
fn a_release_ends_with_one_switch_and_the_status_names_the_network_policy() {
    for deadline in ["10m", "30s"] {
        let mut simulation = running_application();
        simulation.cluster.isolates_operator = true;
        set_release(&mut simulation, &json!({"deadline": deadline}));
        set_image(&mut simulation, "example/frontend:2");
        simulation.settle();
        assert_recovered(&mut simulation);
        assert_eq!(selections(&simulation).len(), 2, "{deadline}");
        let message = released_message(&simulation);
        assert!(message.contains("a NetworkPolicy must admit"), "{message}");

        simulation.cluster.isolates_operator = false;
        set_image(&mut simulation, "example/frontend:3");
        simulation.settle();
        let message = released_message(&simulation);
        assert!(!message.contains("NetworkPolicy"), "{message}");
    }
}

#[test]
fn a_check_that_cannot_be_made_holds_the_revision_back_once_and_has_not_failed() {
    for (when, selected) in [("BeforeSwitch", 1), ("AfterSwitch", 3)] {
        let mut simulation = running_application();
        let old = selected_revision(&simulation);
        simulation.cluster.isolates_operator = true;
        let check = json!({"name": "home", "when": when, "http": {"path": "/"}});
        set_release(
            &mut simulation,
            &json!({"deadline": "30s", "checks": [check]}),
        );
        set_image(&mut simulation, "example/frontend:2");
        simulation.settle();
        let hold = record(&simulation).hold.unwrap();
        assert_eq!(hold.reason, HoldReason::Unreachable, "{when}");
        let (_, message) = ready_condition(&simulation);
        assert!(message.contains("a NetworkPolicy must admit"), "{message}");
        assert_eq!(selections(&simulation).len(), selected, "{when}");
        assert_eq!(selected_revision(&simulation), old, "{when}");
        expect_ok(writes_nothing_more(&mut simulation));

        simulation.cluster.isolates_operator = false;
        user_actions::command_declared(&mut simulation, FRONTEND, Verb::Promote);
        simulation.settle();
        assert_recovered(&mut simulation);
        assert_eq!(selected_revision(&simulation), hold.revision, "{when}");
    }
}

#[test]
fn a_check_that_cannot_be_made_is_named_at_once_and_passes_when_the_network_allows_it() {
    let mut simulation = running_application();
    simulation.cluster.isolates_operator = true;
    let check = json!({"name": "home", "http": {"path": "/"}});
    set_release(&mut simulation, &json!({"checks": [check]}));
    set_image(&mut simulation, "example/frontend:2");
    let begin = simulation.now;
    while ready_condition(&simulation).0 != "Unreachable" {
        assert!(
            simulation.now - begin < 300_000,
            "{:?}",
            record(&simulation)
        );
        expect_ok(simulation.step());
    }
    let (_, message) = ready_condition(&simulation);
    assert!(message.contains("a NetworkPolicy must admit"), "{message}");
    simulation.cluster.isolates_operator = false;
    simulation.settle();
    assert_recovered(&mut simulation);
    assert_eq!(selections(&simulation).len(), 2);
}

#[test]
fn a_revision_that_refuses_connections_is_held_back_if_the_old_one_accepts_them() {
    let mut simulation = running_application();
    let old = selected_revision(&simulation);
    set_release(&mut simulation, &json!({"deadline": "30s"}));
    set_image(&mut simulation, "example/frontend:2-deaf");
    simulation.settle();
    let hold = record(&simulation).hold.unwrap();
    assert_eq!(hold.reason, HoldReason::DeadlineExceeded);
    assert_eq!(selections(&simulation), [old.clone(), hold.revision, old]);
}
