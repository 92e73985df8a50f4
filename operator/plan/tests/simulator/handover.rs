//! Routes, queues and callers move to another component without a gap, also if the operator crashes.

use orlop_plan::{Kind, labels};
use serde_json::{Value, json};

use crate::{
    api_server::{Body, Resource},
    cluster::{at, is_ready},
    faults::{Faults, WriteOutcome},
    final_state::{all_are_ready, condition, writes_nothing_more},
    manifests::{self, PLATFORM, PLATFORMS, with_route, with_use},
    results::expect_ok,
    simulation::Simulation,
};

/// Random steps in which a handover ends. A usual one needs about 1000.
const STEPS_MAX: usize = 10_000;
/// Names of all services in these tests.
const SERVICES: [&str; 4] = ["old", "new", "other", "caller"];

#[test]
fn a_renamed_service_keeps_its_route_with_a_crash_at_any_write() {
    let before = services(&[routed("old", "/")]);
    with_crash_at_each_write(&before, &services(&[routed("new", "/")]));
}

#[test]
fn a_renamed_service_keeps_its_callers_with_a_crash_at_any_write() {
    let spec = |name| services(&[with_use(service("caller"), name), service(name)]);
    with_crash_at_each_write(&spec("old"), &spec("new"));
}

#[test]
fn routes_move_between_services_without_a_gap() {
    let whole = services(&[routed("old", "/")]);
    let two = services(&[routed("old", "/"), routed("other", "/api")]);
    for (before, after) in [
        (&whole, services(&[service("old"), routed("new", "/")])),
        (
            &whole,
            services(&[routed("old", "/"), routed("new", "/api")]),
        ),
        (
            &whole,
            services(&[routed("new", "/"), routed("other", "/api")]),
        ),
        (&two, services(&[routed("new", "/")])),
        (&two, whole.clone()),
    ] {
        hand_over(running(before), &after);
    }
}

#[test]
fn a_queue_has_workers_while_its_pool_or_its_handler_is_renamed() {
    let before = running(&workers("old-pool", "old"));
    for (pool, handler) in [
        ("new-pool", "old"),
        ("old-pool", "new"),
        ("new-pool", "new"),
    ] {
        hand_over(before.clone(), &workers(pool, handler));
    }
}

#[test]
fn the_old_service_keeps_serving_while_the_new_one_is_not_ready() {
    let before = services(&[with_use(routed("old", "/"), "other"), service("other")]);
    let mut simulation = running(&before);
    let mut after = services(&[routed("new", "/")]);
    after["services"][0]["image"] = json!("example/new:2-crash");
    declare(&mut simulation, &after);
    simulation.settle();
    assert_no_gap(&simulation);
    let platform = &simulation.api.get(PLATFORMS, PLATFORM).unwrap().body;
    let ready = condition(platform, "Ready").unwrap();
    assert_eq!(ready.reason, "CrashLooping");
    let remark = "; 'old' still gets the requests for 'new'";
    assert!(ready.message.ends_with(remark), "{}", ready.message);
    let retiring = json!([
        {"name": "old", "kind": "AppService", "neededBy": ["edge"]},
        {"name": "other", "kind": "AppService", "neededBy": ["old"]},
    ]);
    assert_eq!(status(&simulation)["retiring"], retiring);
    hand_over(simulation.clone(), &before);
    hand_over(simulation, &services(&[routed("new", "/")]));
}

#[test]
fn workers_keep_their_handler_while_the_new_one_is_not_ready() {
    for pool in ["old-pool", "new-pool"] {
        let mut simulation = running(&workers("old-pool", "old"));
        let mut after = workers(pool, "new");
        after["services"][0]["image"] = json!("example/new:2-crash");
        declare(&mut simulation, &after);
        simulation.settle();
        assert_no_gap(&simulation);
        assert!(has_ready_pod(&simulation, "old-pool"), "{pool}");
    }
}

#[test]
fn the_old_service_goes_first_if_the_new_one_needs_its_volume() {
    let with_volume = |name: &str, source: &str, claim: &Value| {
        let mut service = routed(name, "/");
        service["volumes"] = json!([{"name": "data", "path": "/data", source: claim}]);
        services(&[service])
    };
    let existing = json!({"name": format!("{PLATFORM}-old-data")});
    for (modes, stays) in [("ReadWriteOnce", false), ("ReadWriteMany", true)] {
        let own = json!({"size": "1Gi", "accessModes": [modes]});
        let mut simulation = running(&with_volume("old", "claim", &own));
        for (old, new) in [("old", "new"), ("new", "other")] {
            let after = with_volume(new, "existingClaim", &existing);
            let mut unready = after.clone();
            unready["services"][0]["image"] = json!("example/new:2-crash");
            let mut stuck = simulation.clone();
            declare(&mut stuck, &unready);
            stuck.settle();
            assert_eq!(has_ready_pod(&stuck, old), stays, "{modes} of {old}");
            declare(&mut simulation, &after);
            simulation.settle();
            expect_ok(all_are_ready(&simulation));
        }
    }
}

fn service(name: &str) -> Value {
    manifests::service(name, &format!("example/{name}:1"), 1)
}

fn routed(name: &str, path: &str) -> Value {
    with_route(service(name), path)
}

fn services(services: &[Value]) -> Value {
    json!({"services": services})
}

fn workers(pool: &str, handler: &str) -> Value {
    let mut data = manifests::data_services(handler);
    data["workers"][0]["name"] = json!(pool);
    json!({"services": [service(handler)], "brokers": data["brokers"], "workers": data["workers"]})
}

fn running(spec: &Value) -> Simulation {
    let mut simulation = Simulation::new(1, 1, 100);
    let body = manifests::platform(serde_json::from_value(spec.clone()).unwrap());
    simulation.api.create(body, at(simulation.now)).unwrap();
    simulation.settle();
    expect_ok(all_are_ready(&simulation));
    simulation
}

fn declare(simulation: &mut Simulation, spec: &Value) {
    simulation.api.edit(PLATFORMS, PLATFORM, |body| {
        body.app_platform_mut().unwrap().spec = serde_json::from_value(spec.clone()).unwrap();
    });
}

fn with_crash_at_each_write(before: &Value, after: &Value) {
    let begin = running(before);
    let first = begin.statistics.writes;
    for write in first..hand_over(begin.clone(), after) {
        let mut simulation = begin.clone();
        let outcome = WriteOutcome::CrashAfter;
        simulation.faults = Faults::At { write, outcome };
        hand_over(simulation, after);
    }
}

/// Declares the spec, and looks for a gap after each change until only the declared components are
/// left. Returns the number of writes until then.
fn hand_over(mut simulation: Simulation, spec: &Value) -> usize {
    declare(&mut simulation, spec);
    let count = |list: &str| spec[list].as_array().map_or(0, Vec::len);
    let mut checked = 0;
    let has_ended = (0..STEPS_MAX).any(|_| {
        expect_ok(simulation.step());
        if std::mem::replace(&mut checked, simulation.api.version()) == checked {
            return false;
        }
        assert_no_gap(&simulation);
        let has = |kind, list| simulation.api.list(Resource::Of(kind)).count() == count(list);
        let platform = simulation.api.get(PLATFORMS, PLATFORM).unwrap();
        let platform = platform.body.app_platform().unwrap();
        let observed = platform.status.as_ref().unwrap().observed_generation;
        observed == platform.metadata.generation
            && has(Kind::AppService, "services")
            && has(Kind::WorkerPool, "workers")
            && all_are_ready(&simulation).is_ok()
    });
    assert!(
        has_ended,
        "{}",
        simulation.violation(format!("{spec} is not reached"))
    );
    let writes = simulation.statistics.writes;
    simulation.settle();
    assert_no_gap(&simulation);
    assert_eq!(status(&simulation)["retiring"], Value::Null);
    expect_ok(writes_nothing_more(&mut simulation));
    writes
}

/// Each service that a pod of the edge or of a service sends requests to has a ready pod. If there is
/// a queue, this holds for one of its workers.
fn assert_no_gap(simulation: &Simulation) {
    let api = &simulation.api;
    let lacks = |settings: String| {
        let mut named = SERVICES.into_iter();
        named.find(|name| {
            settings.contains(&format!("{PLATFORM}-{name}.")) && !has_ready_pod(simulation, name)
        })
    };
    let text = |kind, name: &str| {
        let object = api.get(Resource::Of(kind), name).unwrap().body.object();
        object.unwrap().to_value().unwrap().to_string()
    };
    let mut has_worker = api.list(Resource::Of(Kind::BrokerTier)).next().is_none();
    let mut gap = None;
    for pod in api.list(Resource::Pod).map(|it| &it.body) {
        let label = |name| pod.label(name).unwrap();
        let deployment = || format!("{}-{}", label(labels::OWNER_NAME), label(labels::REVISION));
        // Nobody calls the pods of a deleted component.
        let exists = || {
            api.get(Resource::Of(Kind::Deployment), &deployment())
                .is_some()
                && has_ready_pod(simulation, label(labels::NAME))
        };
        let missing = match label(labels::OWNER_KIND) {
            "AppPlatform" => {
                let config = format!("{PLATFORM}-edge-{}", label(labels::CONFIG));
                lacks(text(Kind::ConfigMap, &config))
            }
            "AppService" if is_ready(pod) && exists() => {
                lacks(text(Kind::Deployment, &deployment()))
            }
            "WorkerPool" if is_ready(pod) && exists() => {
                has_worker |= lacks(text(Kind::Deployment, &deployment())).is_none();
                None
            }
            _ => None,
        };
        gap = gap.or(missing.map(|name| format!("{} needs '{name}'", pod.name())));
    }
    let gap = gap.or((!has_worker).then(|| "no worker handles jobs".to_owned()));
    expect_ok(gap.map_or(Ok(()), |gap| Err(simulation.violation(gap))));
}

/// Also requires the object of the component, whose pods would end with it.
fn has_ready_pod(simulation: &Simulation, component: &str) -> bool {
    let (api, name) = (&simulation.api, format!("{PLATFORM}-{component}"));
    let is_own = |pod: &Body| pod.label(labels::OWNER_NAME) == Some(&name);
    let mut kinds = [Kind::AppService, Kind::WorkerPool].into_iter();
    kinds.any(|kind| api.get(Resource::Of(kind), &name).is_some())
        && api
            .list(Resource::Pod)
            .any(|pod| is_own(&pod.body) && is_ready(&pod.body))
}

fn status(simulation: &Simulation) -> Value {
    let platform = &simulation.api.get(PLATFORMS, PLATFORM).unwrap().body;
    json!(platform.app_platform().unwrap().status)
}
