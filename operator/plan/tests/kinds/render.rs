//! Snapshots of the objects for whole manifests.

use std::{fs, path::Path};

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use orlop_crds::{AppPlatform, AppService, AppServiceStatus};
use orlop_plan::{Images, Kind, Object, Observed, Plan, Reconcile, Reconciler, Settings, Write};
use serde::de::DeserializeOwned;

use crate::pass::plan;

#[test]
fn a_service_that_uses_every_field_is_rendered() {
    let mut service: AppService = read("tests/fixtures/service.yaml");
    store(&mut service.metadata);
    insta::assert_snapshot!(rendered(&service_objects(&service)));
}

#[test]
fn an_application_of_three_services_is_rendered() {
    let mut platform: AppPlatform = read("tests/fixtures/edge.yaml");
    store(&mut platform.metadata);
    insta::assert_snapshot!(rendered(&platform_objects(&platform)));
}

#[test]
fn an_application_of_every_kind_is_composed_of_objects_that_name_each_other() {
    let mut platform: AppPlatform = read("tests/fixtures/every-kind.yaml");
    store(&mut platform.metadata);
    insta::assert_snapshot!(rendered(&platform_objects(&platform)));
}

#[test]
fn pods_get_the_bindings_of_used_components() {
    let mut platform: AppPlatform = read("tests/fixtures/every-kind.yaml");
    store(&mut platform.metadata);
    let mut pods = Vec::new();
    for child in platform_objects(&platform) {
        if let Object::AppService(mut service) = child {
            store(&mut service.metadata);
            let made = service_objects(&service);
            pods.extend(made.into_iter().filter(|it| it.kind() == Kind::Deployment));
        }
    }
    insta::assert_snapshot!(rendered(&pods));
}

#[test]
fn the_example_hello_is_rendered_down_to_its_pods() {
    let mut platform: AppPlatform = read("../../examples/hello/app.yaml");
    store(&mut platform.metadata);
    let mut objects = platform_objects(&platform);
    for child in objects.clone() {
        if let Object::AppService(mut service) = child {
            store(&mut service.metadata);
            objects.extend(service_objects(&service));
        }
    }
    insta::assert_snapshot!(rendered(&objects));
}

#[test]
fn previews_have_routes_at_the_edge_and_services() {
    let mut platform: AppPlatform = read("tests/fixtures/previews.yaml");
    store(&mut platform.metadata);
    let objects = platform_objects(&platform);
    let mut routing: Vec<_> = objects
        .iter()
        .filter(|it| it.kind() == Kind::ConfigMap)
        .cloned()
        .collect();
    for child in objects {
        if let Object::AppService(mut service) = child {
            store(&mut service.metadata);
            let made = service_objects(&service);
            routing.extend(made.into_iter().filter(|it| it.kind() == Kind::Service));
        }
    }
    insta::assert_snapshot!(rendered(&routing));
}

#[test]
fn every_object_has_an_owner_reference() {
    let mut service: AppService = read("tests/fixtures/service.yaml");
    store(&mut service.metadata);
    let objects = service_objects(&service);
    let kinds: Vec<Kind> = objects.iter().map(Object::kind).collect();
    let in_order = [
        Kind::ControllerRevision,
        Kind::Deployment,
        Kind::Service,
        Kind::PodDisruptionBudget,
    ];
    assert_eq!(kinds, in_order);
    for object in &objects {
        let owner = object
            .metadata()
            .owner_references
            .iter()
            .flatten()
            .next()
            .unwrap();
        assert_eq!(
            (owner.kind.as_str(), owner.name.as_str()),
            ("AppService", "lighthouse")
        );
        assert_eq!(owner.controller, Some(true));
    }
}

fn read<T: DeserializeOwned>(path: &str) -> T {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    serde_saphyr::from_str(&fs::read_to_string(path).unwrap()).unwrap()
}

/// Sets the fields that the API server sets.
pub(crate) fn store(metadata: &mut ObjectMeta) {
    metadata.namespace = Some("quay".to_owned());
    metadata.uid = Some("00000000-0000-4000-8000-000000000000".to_owned());
    metadata.generation = Some(1);
    metadata.resource_version = Some("1".to_owned());
}

pub(crate) fn service_objects(service: &AppService) -> Vec<Object> {
    let used = Reconciler::new(service, &settings()).references();
    let observed = Observed {
        existing: used.iter().cloned().collect(),
        ready: used.into_iter().collect(),
        ..Observed::default()
    };
    created(second_pass(service, &observed))
}

/// The first pass records the revision, the second one creates its objects.
pub(crate) fn second_pass(service: &AppService, observed: &Observed) -> Plan<AppServiceStatus> {
    let mut decided = service.clone();
    decided.status = Some(pass(service, observed).status);
    pass(&decided, observed)
}

pub(crate) fn platform_objects(platform: &AppPlatform) -> Vec<Object> {
    created(pass(platform, &Observed::default()))
}

fn pass<P: Reconcile>(object: &P, observed: &Observed) -> Plan<P::Status> {
    plan(object, observed, &settings(), Timestamp::UNIX_EPOCH)
}

pub(crate) fn settings() -> Settings {
    Settings {
        cluster_domain: "cluster.local".to_owned(),
        images: Images {
            edge: "acme/edge:1".to_owned(),
            api: "acme/api:1".to_owned(),
            ..Images::default()
        },
    }
}

fn created<S>(plan: Plan<S>) -> Vec<Object> {
    let objects = plan.writes.into_iter().map(|write| match write {
        Write::Create(object) => object,
        other => panic!("{other:?} is no create"),
    });
    objects.collect()
}

fn rendered(objects: &[Object]) -> String {
    let documents = objects
        .iter()
        .map(|object| serde_saphyr::to_string(&object.to_value().unwrap()).unwrap());
    documents.collect::<Vec<_>>().join("---\n")
}
