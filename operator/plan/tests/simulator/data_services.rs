//! Applications with all kinds and single data services: their creation, and what stays when they are
//! deleted.

use std::collections::{BTreeMap, BTreeSet};

use orlop_plan::{Kind, Object};
use serde_json::{Value, json};

use crate::{
    api_server::{Body, Propagation, Resource},
    cluster::at,
    final_state::{all_are_ready, writes_nothing_more},
    kinds::PRIMARY,
    manifests::{self, STANDALONE},
    random_faults::as_declared,
    results::{Violation, expect_ok},
    simulation::Simulation,
    snapshot::{difference, snapshot},
};

#[test]
fn an_application_with_all_kinds_becomes_ready() {
    let mut simulation = application_with_all_kinds();
    for kind in kinds_of_applications() {
        let mut objects = simulation.api.list(Resource::Of(*kind));
        assert!(objects.next().is_some(), "there is no {kind}");
    }
    expect_ok(all_are_ready(&simulation));
    expect_ok(writes_nothing_more(&mut simulation));
}

#[test]
fn a_new_owner_adopts_the_objects_of_a_deleted_one_and_their_pods_stay() {
    let begin = application_with_all_kinds();
    let failures = kinds_of_applications().filter_map(|kind| {
        let violation = replace_owner(&begin, *kind).err()?;
        Some(format!("{kind}: {}", violation.message))
    });
    assert_eq!(failures.collect::<Vec<_>>(), [""; 0]);
}

/// Replaces an object of this kind by a new one, without its dependents.
fn replace_owner(begin: &Simulation, kind: Kind) -> Result<(), Violation> {
    let mut simulation = begin.clone();
    let owner = begin.api.list(Resource::Of(kind)).next().unwrap();
    delete_without_dependents(&mut simulation, &owner.body);
    // The application creates its components again.
    if owner.body.owners().next().is_none() {
        let declared = as_declared(&owner.body);
        simulation.api.create(declared, at(simulation.now)).unwrap();
    }
    simulation.run_until_stable()?;
    all_are_ready(&simulation)?;
    if pods(&simulation) != pods(begin) {
        return Err(simulation.violation("pods were replaced".to_owned()));
    }
    if let Some(difference) = difference(&snapshot(&simulation.api), &snapshot(&begin.api)) {
        return Err(simulation.violation(difference));
    }
    writes_nothing_more(&mut simulation)
}

#[test]
fn lost_credentials_return_each_time_and_their_lost_copy_restarts_no_pod() {
    let secrets = Resource::Of(Kind::Secret);
    let kinds = manifests::data_kinds().into_iter();
    // The nodes of a cache read another Secret.
    for (kind, spec) in kinds.filter(|(kind, _)| *kind != Kind::CacheTier) {
        let mut simulation = Simulation::new(1, 1, 100);
        create(&mut simulation, kind, &spec);
        let begin = snapshot(&simulation.api);
        for (part, restarts) in [("auth", true), ("auth", true), ("auth-copy", false)] {
            let (name, before) = (format!("{STANDALONE}-{part}"), simulation.clone());
            simulation.api.remove(secrets, &name);
            simulation.settle();
            assert!(
                simulation.api.get(secrets, &name).is_some(),
                "{kind}: {name}"
            );
            assert_eq!(
                pods(&simulation) != pods(&before),
                restarts,
                "{kind}: {name}"
            );
            assert_eq!(difference(&snapshot(&simulation.api), &begin), None);
            let [original, copy] = ["auth", "auth-copy"].map(|part| {
                let stored = simulation.api.get(secrets, &format!("{STANDALONE}-{part}"));
                stored.unwrap().body.secret().unwrap().data.clone()
            });
            assert_eq!(copy, original, "{kind}: {name}");
        }
    }
}

#[test]
fn a_deleted_data_service_leaves_only_what_its_policy_keeps() {
    for (kind, spec) in manifests::data_kinds() {
        for policy in ["Keep", "Delete"] {
            let mut simulation = Simulation::new(1, 1, 100);
            let spec = with_policy(&spec, policy);
            create(&mut simulation, kind, &spec);
            let before = data(&simulation);
            assert!(before.len() > 1, "{kind}: {before:?}");

            let now = at(simulation.now);
            let propagation = Propagation::Background;
            let resource = Resource::Of(kind);
            let deleted = simulation
                .api
                .delete(resource, STANDALONE, None, propagation, now);
            deleted.unwrap();
            simulation.settle();
            let left = simulation.api.all().count();
            let expected = if policy == "Keep" { before.len() } else { 0 };
            assert_eq!(left, expected, "{kind} with {policy}");

            create(&mut simulation, kind, &spec);
            let is_same = data(&simulation) == before;
            assert_eq!(is_same, policy == "Keep", "{kind} with {policy}");
        }
    }
}

fn kinds_of_applications() -> impl Iterator<Item = &'static Kind> {
    let others = [
        Kind::Backup,
        Kind::Restore,
        Kind::Environment,
        Kind::EnvironmentNamespace,
    ];
    PRIMARY.iter().filter(move |kind| !others.contains(kind))
}

fn application_with_all_kinds() -> Simulation {
    let mut simulation = Simulation::new(1, 1, 100);
    create_all_kinds(&mut simulation);
    simulation.settle();
    simulation
}

pub(crate) fn create_all_kinds(simulation: &mut Simulation) {
    let backend = manifests::service("backend", "example/backend:1", 1);
    let backend = manifests::with_route(manifests::with_use(backend, "database"), "/");
    let mut spec = manifests::platform_spec(&[backend]);
    manifests::set_data_services(&mut spec, manifests::data_services("backend"));
    let body = manifests::platform(spec);
    simulation.api.create(body, at(simulation.now)).unwrap();
}

/// Deletes an object like `kubectl delete --cascade=orphan`.
fn delete_without_dependents(simulation: &mut Simulation, owner: &Body) {
    let is_dependent = |body: &Body| body.owners().any(|(_, _, uid)| uid == owner.uid());
    let objects = simulation.api.all().map(|stored| &stored.body);
    let dependents: Vec<_> = objects
        .filter(|body| is_dependent(body))
        .map(|body| (body.resource(), body.name().to_owned()))
        .collect();
    for (resource, name) in dependents {
        simulation.api.edit(resource, &name, |body| {
            body.meta_mut().owner_references = None;
        });
    }
    simulation.api.remove(owner.resource(), owner.name());
}

/// UIDs of all pods.
fn pods(simulation: &Simulation) -> BTreeSet<&str> {
    let pods = simulation.api.list(Resource::Pod);
    pods.map(|stored| stored.body.uid()).collect()
}

fn with_policy(spec: &Value, policy: &str) -> Value {
    let mut spec = spec.clone();
    spec["deletion"] = json!(policy);
    spec
}

fn create(simulation: &mut Simulation, kind: Kind, spec: &Value) {
    let body = manifests::data_service(kind, spec);
    simulation.api.create(body, at(simulation.now)).unwrap();
    simulation.settle();
    expect_ok(all_are_ready(simulation));
}

/// Credentials by the name of their Secret, and the UIDs of all volume claims.
fn data(simulation: &Simulation) -> BTreeMap<String, Value> {
    let credentials = ["auth", "pg-keys"].map(|part| format!("{STANDALONE}-{part}"));
    let objects = simulation.api.all().map(|stored| &stored.body);
    let data = objects.filter_map(|body| {
        let value = match body.object()? {
            Object::PersistentVolumeClaim(claim) => json!(claim.metadata.uid),
            Object::Secret(secret) if credentials.iter().any(|it| it == body.name()) => {
                json!(secret.data)
            }
            _ => return None,
        };
        Some((body.name().to_owned(), value))
    });
    data.collect()
}
