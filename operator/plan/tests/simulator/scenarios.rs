//! Common problems: what the status reports, and that the service recovers once they are solved.

use k8s_openapi::api::core::v1::Service;
use orlop_crds::release::Verb;
use orlop_plan::{Kind, Object, labels};
use serde_json::{Value, json};

use crate::{
    api_server::{Body, Resource},
    cluster::{at, image_of},
    final_state::{all_are_ready, condition, writes_nothing_more},
    manifests::{self, PLATFORM, PLATFORMS, STANDALONE},
    results::expect_ok,
    simulation::Simulation,
    user_actions,
};

const SERVICES: Resource = Resource::Of(Kind::Service);
/// Name of the AppService and of the Service for the component `frontend`.
pub(crate) const FRONTEND: &str = "application-frontend";

#[test]
fn a_bad_image_is_reported_and_the_old_revision_keeps_serving() {
    let cases = [
        ("2-absent", "ImagePullFailed", "cannot be pulled"),
        ("2-crash", "CrashLooping", "ends with exit code 1"),
        ("2-unready", "ProbeFailing", "statuscode: 503"),
    ];
    for (tag, reason, cause) in cases {
        let mut simulation = running_application();
        let old = selected_revision(&simulation);
        set_image(&mut simulation, &format!("example/frontend:{tag}"));
        simulation.settle();
        let ready = ready_condition(&simulation);
        assert_eq!(ready.0, reason, "{tag}");
        assert!(ready.1.contains(cause), "{ready:?}");
        assert_eq!(selected_revision(&simulation), old, "{tag}");
        set_image(&mut simulation, "example/frontend:3");
        simulation.settle();
        assert_recovered(&mut simulation);
        assert_ne!(selected_revision(&simulation), old, "{tag}");
    }
}

#[test]
fn an_exceeded_quota_is_reported() {
    let mut simulation = running_application();
    simulation.cluster.quota = 5;
    set_image(&mut simulation, "example/frontend:2");
    simulation.api.edit(PLATFORMS, PLATFORM, |body| {
        let services = &mut body.app_platform_mut().unwrap().spec.services;
        services[0].template.replicas = Some(4);
    });
    for _ in 0..3000 {
        expect_ok(simulation.step());
    }
    let ready = ready_condition(&simulation);
    assert_eq!(ready.0, "QuotaExceeded", "{ready:?}");
    simulation.cluster.quota = usize::MAX;
    simulation.settle();
    assert_recovered(&mut simulation);
}

#[test]
fn a_revision_without_free_quota_is_never_started_and_is_held_back_at_the_deadline() {
    let mut simulation = running_application();
    let old = selected_revision(&simulation);
    let pods = simulation.api.list(Resource::Pod).count();
    simulation.cluster.quota = pods + 1;
    set_release(&mut simulation, &json!({"deadline": "30s"}));
    set_image(&mut simulation, "example/frontend:2");
    simulation.settle();
    let (reason, message) = ready_condition(&simulation);
    assert_eq!(reason, "ReleaseHeld", "{message}");
    let cause = format!(
        "it needs 2 pods, and ResourceQuota 'pod-quota' leaves 1 of {}",
        pods + 1
    );
    assert!(message.contains(&cause), "{message}");
    assert_eq!(selected_revision(&simulation), old);
    let events = simulation.api.events(Resource::Pod).iter();
    let new_pods = events.filter(|event| {
        let object = event.object.as_ref();
        object.is_some_and(|it| image_of(&it.body) == Some("example/frontend:2"))
    });
    assert_eq!(new_pods.count(), 0);

    simulation.cluster.quota = usize::MAX;
    user_actions::command_declared(&mut simulation, FRONTEND, Verb::Promote);
    simulation.settle();
    assert_recovered(&mut simulation);
    assert_ne!(selected_revision(&simulation), old);
}

#[test]
fn the_first_revision_waits_for_free_quota_and_then_starts() {
    let mut simulation = Simulation::new(1, 1, 100);
    simulation.cluster.quota = 0;
    simulation.settle();
    let spec = manifests::standalone_spec("example/standalone:1", 2);
    let body = manifests::standalone(spec);
    simulation.api.create(body, at(simulation.now)).unwrap();
    simulation.settle();
    let services = Resource::Of(Kind::AppService);
    let service = simulation.api.get(services, STANDALONE).unwrap();
    let ready = condition(&service.body, "Ready").unwrap();
    assert_eq!(ready.reason, "QuotaExceeded", "{}", ready.message);
    let deployments = simulation.api.list(Resource::Of(Kind::Deployment));
    assert_eq!(deployments.count(), 0);
    simulation.cluster.quota = usize::MAX;
    simulation.settle();
    assert_recovered(&mut simulation);
}

#[test]
fn a_name_that_another_owner_uses_is_reported_and_its_object_is_not_changed() {
    let mut simulation = Simulation::new(1, 1, 100);
    let foreign: Service = serde_json::from_value(json!({
        "metadata": {"name": FRONTEND}, "spec": {"selector": {"app": "other"}},
    }))
    .unwrap();
    let foreign = Body::Object(Object::from(foreign));
    simulation.api.create(foreign, at(simulation.now)).unwrap();
    create_application(&mut simulation);
    simulation.settle();
    let (reason, message) = ready_condition(&simulation);
    assert_eq!(reason, "NameTaken");
    assert!(
        message.contains(&format!("Service/{FRONTEND}")),
        "{message}"
    );
    let service = simulation.api.get(SERVICES, FRONTEND).unwrap();
    assert_eq!(service.body.selector().unwrap()["app"], "other");
    simulation.api.remove(SERVICES, FRONTEND);
    simulation.settle();
    assert_recovered(&mut simulation);
}

#[test]
fn a_disrupted_pod_uses_up_no_attempt_of_a_migration() {
    let mut simulation = running_application();
    set_release(
        &mut simulation,
        &json!({"migrate": {"args": ["up"], "timeout": "2m"}}),
    );
    set_image(&mut simulation, "example/frontend:2");
    simulation.settle();
    let name = format!("{FRONTEND}-migrate");
    let job = simulation.api.get(Resource::Of(Kind::Job), &name).unwrap();
    let spec = job.body.job().unwrap().spec.as_ref().unwrap();
    let disrupted = json!({"type": "DisruptionTarget", "status": "True"});
    let expected = json!({"rules": [{"action": "Ignore", "onPodConditions": [disrupted]}]});
    assert_eq!(json!(spec.pod_failure_policy), expected);
}

#[test]
fn a_paused_release_says_how_it_continues() {
    let mut simulation = running_application();
    set_image(&mut simulation, "example/frontend:2");
    let services = Resource::Of(Kind::AppService);
    let is_releasing = |simulation: &Simulation| {
        let service = simulation.api.get(services, FRONTEND).unwrap();
        let status = service.body.app_service().unwrap().status.as_ref();
        status.unwrap().record.release.is_some()
    };
    for _ in 0..3000 {
        if !is_releasing(&simulation) {
            expect_ok(simulation.step());
        }
    }
    user_actions::command_declared(&mut simulation, FRONTEND, Verb::Pause);
    simulation.settle();
    let (_, message) = ready_condition(&simulation);
    let expected = "its release is paused; run `orlop release resume`";
    assert!(message.contains(expected), "{message}");
    user_actions::command_declared(&mut simulation, FRONTEND, Verb::Resume);
    simulation.settle();
    assert_recovered(&mut simulation);
}

#[test]
fn a_failed_check_is_reported_and_the_old_revision_serves() {
    for when in ["BeforeSwitch", "AfterSwitch"] {
        let mut simulation = running_application();
        let old = selected_revision(&simulation);
        set_release(
            &mut simulation,
            &json!({"checks": [{"name": "home", "when": when, "http": {"path": "/"}}]}),
        );
        set_image(&mut simulation, "example/frontend:2-wrong");
        simulation.settle();
        let (reason, message) = ready_condition(&simulation);
        assert_eq!(reason, "ReleaseHeld", "{when}: {message}");
        assert!(message.contains("check 'home' failed"), "{message}");
        assert_eq!(selected_revision(&simulation), old, "{when}");
        set_image(&mut simulation, "example/frontend:3");
        simulation.settle();
        assert_recovered(&mut simulation);
        assert_ne!(selected_revision(&simulation), old, "{when}");
    }
}

#[test]
fn an_edited_selector_does_not_promote_a_revision() {
    let mut simulation = running_application();
    let old = selected_revision(&simulation);
    set_release(
        &mut simulation,
        &json!({"promote": {"mode": "Manual"}, "preview": {"replicas": 1}}),
    );
    set_image(&mut simulation, "example/frontend:2");
    simulation.settle();
    assert_eq!(ready_condition(&simulation).0, "AwaitingPromotion");
    let preview = format!("{FRONTEND}-preview");
    let preview = simulation.api.get(SERVICES, &preview).unwrap();
    let new = preview.body.selector().unwrap()[labels::REVISION].clone();
    assert_ne!(new, old);
    for revision in [Some(new.clone()), None] {
        simulation.api.edit(SERVICES, FRONTEND, |body| {
            edit_selector(body, revision);
        });
        simulation.settle();
        assert_eq!(selected_revision(&simulation), old);
        assert_eq!(ready_condition(&simulation).0, "AwaitingPromotion");
    }
    user_actions::command_declared(&mut simulation, FRONTEND, Verb::Promote);
    simulation.settle();
    assert_recovered(&mut simulation);
    assert_eq!(selected_revision(&simulation), new);
}

/// `None` removes the whole selector.
fn edit_selector(body: &mut Body, revision: Option<String>) {
    let Body::Object(Object::Service(service)) = body else {
        panic!("not a Service");
    };
    let selector = service.spec.as_mut().unwrap().selector.as_mut().unwrap();
    match revision {
        Some(revision) => drop(selector.insert(labels::REVISION.to_owned(), revision)),
        None => selector.clear(),
    }
}

pub(crate) fn running_application() -> Simulation {
    let mut simulation = Simulation::new(1, 1, 100);
    create_application(&mut simulation);
    simulation.settle();
    expect_ok(all_are_ready(&simulation));
    simulation
}

fn create_application(simulation: &mut Simulation) {
    let frontend = manifests::service("frontend", "example/frontend:1", 2);
    let spec = manifests::platform_spec(&[manifests::with_route(frontend, "/")]);
    let body = manifests::platform(spec);
    simulation.api.create(body, at(simulation.now)).unwrap();
}

pub(crate) fn set_release(simulation: &mut Simulation, release: &Value) {
    let release = serde_json::from_value(release.clone()).unwrap();
    simulation.api.edit(PLATFORMS, PLATFORM, |body| {
        let services = &mut body.app_platform_mut().unwrap().spec.services;
        services[0].template.release = Some(release);
    });
    simulation.settle();
}

pub(crate) fn set_image(simulation: &mut Simulation, image: &str) {
    simulation.api.edit(PLATFORMS, PLATFORM, |body| {
        let services = &mut body.app_platform_mut().unwrap().spec.services;
        image.clone_into(&mut services[0].image);
    });
}

pub(crate) fn assert_recovered(simulation: &mut Simulation) {
    expect_ok(all_are_ready(simulation));
    expect_ok(writes_nothing_more(simulation));
}

/// Reason and message of the application's condition `Ready`.
pub(crate) fn ready_condition(simulation: &Simulation) -> (String, String) {
    let platform = simulation.api.get(PLATFORMS, PLATFORM).unwrap();
    let ready = condition(&platform.body, "Ready").unwrap();
    (ready.reason.clone(), ready.message.clone())
}

pub(crate) fn selected_revision(simulation: &Simulation) -> String {
    let service = simulation.api.get(SERVICES, FRONTEND).unwrap();
    service.body.selector().unwrap()[labels::REVISION].clone()
}
