//! Random actions of users.

mod commands;
mod manual_edits;
mod random_specs;

use orlop_crds::{AppPlatformSpec, app_platform::ServiceComponent};
use orlop_plan::Kind;
use serde_json::{Value, json};

pub(crate) use self::commands::{command_declared, command_to, promote_all};

use crate::{
    api_server::{ApiServer, Propagation, Resource},
    cluster::{Image, at, autoscaler::Load},
    manifests::{self, PLATFORM, PLATFORMS, STANDALONE},
    simulation::Simulation,
};

const APP_SERVICES: Resource = Resource::Of(Kind::AppService);

/// Names of the services that an application may have.
const NAMES: [&str; 4] = ["backend", "frontend", "reports", "search"];
/// This service always has a route when it is created. A route creates the edge.
const ROUTED: &str = NAMES[1];
const GOOD_TAGS: [&str; 4] = ["1", "2", "3", "4"];
const BAD_TAGS: [&str; 5] = ["5-absent", "6-crash", "7-unready", "8-wrong", "9-deaf"];

/// Creates an application with one to three services, and a standalone service.
pub(crate) fn create_all(simulation: &mut Simulation) {
    if simulation.dice.per_mille(200) {
        manual_edits::take_name(simulation);
    }
    let count = 1 + simulation.dice.below(3);
    create_platform(simulation, &NAMES[..count]);
    let standalone = manifests::standalone_spec("example/standalone:1", 2);
    let standalone = manifests::standalone(standalone);
    simulation
        .api
        .create(standalone, at(simulation.now))
        .unwrap();
}

/// Does one random thing.
pub(crate) fn act(simulation: &mut Simulation) {
    match simulation.dice.below(33) {
        0..5 => change_image(simulation),
        5..7 if simulation.dice.per_mille(500) => change_load(simulation),
        5..7 => change_replicas(simulation),
        7 => add_or_remove_service(simulation),
        8 => add_or_remove_route(simulation),
        9 => change_standalone(simulation),
        10..12 => manual_edits::delete_object(simulation),
        12 => manual_edits::change_replicas(simulation),
        13 => manual_edits::change_selector(simulation),
        14 => manual_edits::remove_labels(simulation),
        15 => manual_edits::remove_owner(simulation),
        16 => manual_edits::take_name(simulation),
        17 => manual_edits::remove_status(simulation),
        18 => {
            simulation.cluster.quota = if simulation.dice.per_mille(500) {
                6
            } else {
                usize::MAX
            }
        }
        19 => isolate_operator(simulation),
        20..22 => change_release(simulation),
        22..29 => commands::send_random(simulation),
        29..31 => change_data_services(simulation),
        _ => delete_or_create_platform(simulation),
    }
}

/// Ends all problems that users have caused: invalid images, a small quota, taken names, a
/// NetworkPolicy.
pub(crate) fn repair_all(simulation: &mut Simulation) {
    simulation.cluster.quota = usize::MAX;
    set_load(simulation, Load::DEFAULT);
    simulation.cluster.job_failures = 0;
    simulation.cluster.isolates_operator = false;
    manual_edits::revert(simulation);
    if live_platform(&simulation.api).is_none() {
        recreate_platform(simulation);
    }
    let good_image = format!("example/frontend:{}", 1 + simulation.dice.below(4));
    edit_platform(simulation, |spec| {
        for service in &mut spec.services {
            if Image::of(&service.image) != Image::Good {
                service.image.clone_from(&good_image);
            }
            let release = service.template.release.as_mut();
            if let Some(migrate) = release.and_then(|release| release.migrate.as_mut()) {
                migrate.container.image = Some("example/migration:6".to_owned());
            }
        }
    });
    log(simulation, "repairs everything");
}

fn isolate_operator(simulation: &mut Simulation) {
    let isolates = &mut simulation.cluster.isolates_operator;
    *isolates = !*isolates;
    log(
        simulation,
        "adds or removes a NetworkPolicy that keeps the operator out",
    );
}

fn change_release(simulation: &mut Simulation) {
    let release = random_specs::release(&mut simulation.dice);
    edit_a_service(simulation, |service| {
        service.template.release = Some(serde_json::from_value(release).unwrap());
    });
    log(simulation, "changes the release policy of a service");
}

fn change_load(simulation: &mut Simulation) {
    let load = Load {
        replicas: i32::try_from(1 + simulation.dice.below(6)).unwrap(),
        has_metrics: simulation.dice.per_mille(800),
    };
    set_load(simulation, load);
    log(simulation, &format!("changes the load to {load:?}"));
}

fn set_load(simulation: &mut Simulation, load: Load) {
    let now = simulation.now;
    simulation
        .cluster
        .set_load(&simulation.api, load, now, &mut simulation.dice);
}

fn log(simulation: &mut Simulation, action: &str) {
    simulation.log(&format!("a user {action}"));
}

fn live_platform(api: &ApiServer) -> Option<AppPlatformSpec> {
    let stored = api.get(PLATFORMS, PLATFORM)?;
    let platform = stored.body.app_platform();
    let platform = platform.filter(|_| !stored.body.is_terminating());
    platform.map(|platform| platform.spec.clone())
}

fn edit_platform(simulation: &mut Simulation, change: impl FnOnce(&mut AppPlatformSpec)) {
    if live_platform(&simulation.api).is_none() {
        return;
    }
    simulation.api.edit(PLATFORMS, PLATFORM, |body| {
        let spec = &mut body.app_platform_mut().unwrap().spec;
        change(spec);
        keep_handlers(spec);
    });
}

/// The handler of the workers may have been removed.
fn keep_handlers(spec: &mut AppPlatformSpec) {
    for worker in &mut spec.workers {
        let handler = &mut worker.spec.handler.as_mut().unwrap().http.service;
        if spec.services.iter().all(|service| service.name != *handler) {
            handler.clone_from(&spec.services[0].name);
        }
    }
}

/// Adds and removes data services, or changes their specs. Then their pods restart.
fn change_data_services(simulation: &mut Simulation) {
    let data = random_specs::data_services(&mut simulation.dice);
    let action = format!("declares the data services {data}");
    edit_platform(simulation, |spec| manifests::set_data_services(spec, data));
    log(simulation, &action);
}

fn edit_a_service(simulation: &mut Simulation, change: impl FnOnce(&mut ServiceComponent)) {
    let roll = simulation.dice.below(NAMES.len());
    edit_platform(simulation, |spec| {
        let count = spec.services.len();
        if let Some(service) = spec.services.get_mut(roll % count.max(1)) {
            change(service);
        }
    });
}

fn change_image(simulation: &mut Simulation) {
    let tags = [&GOOD_TAGS[..], &BAD_TAGS].concat();
    let tag = *simulation.dice.pick(&tags);
    edit_a_service(simulation, |service| {
        service.image = format!("example/{}:{tag}", service.name);
    });
    log(simulation, &format!("changes an image to tag {tag}"));
}

fn change_replicas(simulation: &mut Simulation) {
    let replicas = i32::try_from(simulation.dice.below(5)).unwrap();
    let is_scaled = simulation.dice.per_mille(500);
    let scale = is_scaled.then(|| random_specs::scale(&mut simulation.dice));
    let action = format!("declares {replicas} replicas, or {scale:?}");
    log(simulation, &action);
    edit_a_service(simulation, |service| {
        service.template.replicas = scale.is_none().then_some(replicas);
        service.template.scale = scale;
    });
}

fn add_or_remove_service(simulation: &mut Simulation) {
    let name = *simulation.dice.pick(&NAMES);
    let service = random_specs::service(&mut simulation.dice, name, name == ROUTED);
    edit_platform(simulation, |spec| {
        let count = spec.services.len();
        spec.services
            .retain(|service| service.name != name || count == 1);
        if spec.services.len() == count && spec.services.iter().all(|it| it.name != name) {
            spec.services.push(serde_json::from_value(service).unwrap());
        }
    });
    log(simulation, &format!("adds or removes {name}"));
}

fn add_or_remove_route(simulation: &mut Simulation) {
    edit_a_service(simulation, |service| {
        if service.routes.is_empty() {
            let route = json!({"name": "main", "path": format!("/{}", service.name)});
            service.routes.push(serde_json::from_value(route).unwrap());
        } else {
            service.routes.clear();
        }
    });
    log(simulation, "adds or removes a route");
}

fn change_standalone(simulation: &mut Simulation) {
    let tag = *simulation.dice.pick(&GOOD_TAGS);
    let replicas = i32::try_from(simulation.dice.below(4)).unwrap();
    simulation.api.edit(APP_SERVICES, STANDALONE, |body| {
        let image = format!("example/standalone:{tag}");
        body.app_service_mut().unwrap().spec = manifests::standalone_spec(&image, replicas);
    });
    log(
        simulation,
        &format!("changes {STANDALONE} to tag {tag} and {replicas} replicas"),
    );
}

fn delete_or_create_platform(simulation: &mut Simulation) {
    if live_platform(&simulation.api).is_none() {
        recreate_platform(simulation);
    } else if simulation.dice.per_mille(400) {
        let propagation = random_propagation(simulation);
        let now = at(simulation.now);
        simulation
            .api
            .delete(PLATFORMS, PLATFORM, None, propagation, now)
            .unwrap();
        log(
            simulation,
            &format!("deletes the application ({propagation:?})"),
        );
    }
}

/// Creates the application again, unless its foreground deletion is not finished.
fn recreate_platform(simulation: &mut Simulation) {
    if simulation.api.get(PLATFORMS, PLATFORM).is_none() {
        create_platform(simulation, &NAMES[..2]);
        log(simulation, "creates the application again");
    }
}

fn create_platform(simulation: &mut Simulation, names: &[&str]) {
    let services: Vec<Value> = names
        .iter()
        .map(|name| random_specs::service(&mut simulation.dice, name, *name == ROUTED))
        .collect();
    let mut spec = manifests::platform_spec(&services);
    let data = random_specs::data_services(&mut simulation.dice);
    manifests::set_data_services(&mut spec, data);
    let platform = manifests::platform(spec);
    simulation.api.create(platform, at(simulation.now)).unwrap();
}

fn random_propagation(simulation: &mut Simulation) -> Propagation {
    if simulation.dice.per_mille(700) {
        Propagation::Background
    } else {
        Propagation::Foreground
    }
}
