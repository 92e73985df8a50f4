//! Values that workers read from ConfigMaps and Secrets, and numeric users of their containers.

use k8s_openapi::api::core::v1::{ConfigMap, EnvVar, Pod};
use orlop_crds::Reason;
use orlop_plan::{Kind, Object, ObjectName, labels};
use serde_json::json;

use crate::simulated_pool::{SimulatedPool, secret};

/// Two workers that read `LOG_LEVEL` from the ConfigMap `settings` and `TOKEN` from a Secret.
fn pool() -> SimulatedPool {
    let mut simulation = SimulatedPool::new();
    simulation.set_field(
        "env",
        &json!([
            {"name": "LOG_LEVEL", "configMapKeyRef": {"name": "settings", "key": "level"}},
            {"name": "TOKEN", "secretKeyRef": {"name": "access", "key": "token"}},
        ]),
    );
    simulation.resize(2);
    simulation
}

/// The pool after its first release.
fn released(level: &str) -> SimulatedPool {
    let mut simulation = pool();
    set_level(&mut simulation, level);
    simulation.observed.secrets.push(secret("access", "token"));
    simulation.settle();
    assert_eq!(
        simulation.ready().1,
        Reason::Available,
        "{}",
        simulation.message()
    );
    simulation
}

fn set_level(simulation: &mut SimulatedPool, level: &str) {
    simulation.observed.config_maps = vec![config_map(&[("level", level), ("other", "1")])];
}

fn config_map(data: &[(&str, &str)]) -> ConfigMap {
    let data = data
        .iter()
        .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()));
    let mut config_map = ConfigMap::default();
    config_map.metadata.name = Some("settings".to_owned());
    config_map.data = Some(data.collect());
    config_map
}

fn variable(simulation: &SimulatedPool, name: &str) -> EnvVar {
    let containers = simulation.template().spec.unwrap().containers;
    let mut env = containers[0].env.clone().unwrap().into_iter();
    env.find(|it| it.name == name).unwrap()
}

/// Name of the ConfigMap that new pods of the active revision read.
fn level_source(simulation: &SimulatedPool) -> String {
    let source = variable(simulation, "LOG_LEVEL").value_from.unwrap();
    source.config_map_key_ref.unwrap().name
}

/// Value of `LOG_LEVEL` in new pods of the active revision.
fn level(simulation: &SimulatedPool) -> String {
    let name = ObjectName::new(Kind::ConfigMap, &level_source(simulation));
    let mut children = simulation.observed.children.iter();
    match children.find(|it| it.name() == name) {
        Some(Object::ConfigMap(copy)) => {
            assert_eq!(copy.immutable, Some(true));
            copy.data.as_ref().unwrap()["level"].clone()
        }
        other => panic!("{name} is {other:?}"),
    }
}

fn copies(simulation: &SimulatedPool, kind: Kind) -> usize {
    let children = simulation.observed.children.iter();
    children.filter(|it| it.kind() == kind).count()
}

#[test]
fn a_changed_value_is_a_new_revision() {
    let mut simulation = released("info");
    let old = simulation.active();
    assert_eq!(level(&simulation), "info");
    set_level(&mut simulation, "debug");
    simulation.settle();
    assert_ne!(simulation.active(), old);
    assert_eq!(level(&simulation), "debug");
    assert_eq!(simulation.sizes(), [(simulation.active(), 2)].into());
    // The token is the same, so both revisions share its copy.
    assert_eq!(copies(&simulation, Kind::ConfigMap), 2);
    assert_eq!(copies(&simulation, Kind::Secret), 1);

    set_level(&mut simulation, "info");
    simulation.settle();
    assert_eq!(simulation.active(), old, "the value is the old one again");
}

#[test]
fn the_name_of_a_copy_cannot_be_computed_from_the_values_of_its_secret() {
    let set_token = |simulation: &mut SimulatedPool, uid: &str, token: &str| {
        let mut access = secret("access", "token");
        access.metadata.uid = Some(uid.to_owned());
        let data = access.data.get_or_insert_default();
        data.insert("token".to_owned(), k8s_openapi::ByteString(token.into()));
        let secrets = &mut simulation.observed.secrets;
        secrets.retain(|it| it.metadata.name.as_deref() != Some("access"));
        secrets.push(access);
        simulation.settle();
        (simulation.active(), variable(simulation, "TOKEN"))
    };
    let (mut one, mut other) = (pool(), pool());
    set_level(&mut one, "info");
    set_level(&mut other, "info");
    // The first names are equal whatever the values, and later ones differ although the values are equal.
    let first = set_token(&mut one, "one", "1111");
    assert_eq!(first, set_token(&mut other, "other", "2222"));
    let (second, of_other) = (
        set_token(&mut one, "one", "3333"),
        set_token(&mut other, "other", "3333"),
    );
    assert!(second.0 != first.0 && second.0 != of_other.0 && second.1 != of_other.1);

    // Tools that manage Secrets often delete and create them.
    assert_eq!(set_token(&mut one, "new", "3333"), second);
    assert_eq!(set_token(&mut one, "new", "1111"), first);
}

#[test]
fn a_deleted_first_copy_is_created_again_only_with_its_own_values() {
    for is_changed in [false, true] {
        let mut simulation = released("info");
        let active = simulation.active();
        simulation
            .observed
            .children
            .retain(|it| it.kind() != Kind::Secret);
        let mut secrets = simulation.observed.secrets.iter_mut();
        let access = secrets.find(|it| it.metadata.name.as_deref() == Some("access"));
        let token = access
            .unwrap()
            .data
            .as_mut()
            .unwrap()
            .get_mut("token")
            .unwrap();
        token.0.extend(is_changed.then_some(b'x'));
        simulation.settle();
        assert_eq!(simulation.active() != active, is_changed);
        assert_eq!(copies(&simulation, Kind::Secret), 1);
    }
}

#[test]
fn a_revision_that_was_aborted_before_its_start_stays_back_and_the_old_one_gets_a_new_value() {
    let mut simulation = released("info");
    simulation.set_release(&json!({"promote": {"mode": "Manual"}}));
    let pod =
        |simulation: &SimulatedPool| json!(simulation.template().metadata.unwrap().annotations);
    let good = pod(&simulation);
    simulation.change_spec();
    simulation.settle();
    let faulty = simulation.record().release.unwrap().to;
    simulation.command("abort", &faulty);
    simulation.settle();
    set_level(&mut simulation, "debug");
    simulation.settle();
    assert_eq!(simulation.ready().1, Reason::ReleaseHeld);
    assert_eq!(level(&simulation), "debug");
    assert_eq!(pod(&simulation), good);
    assert_eq!(simulation.sizes(), [(simulation.active(), 2)].into());
}

#[test]
fn an_aborted_release_restores_the_old_value() {
    let mut simulation = released("info");
    simulation.set_release(&json!({"mode": "Overlap", "promote": {"mode": "Manual"}}));
    set_level(&mut simulation, "debug");
    simulation.settle();
    assert_eq!(
        level(&simulation),
        "info",
        "the release waits for its promotion"
    );
    let new = simulation.record().release.unwrap().to;
    simulation.command("abort", &new);
    simulation.settle();
    assert_eq!(level(&simulation), "info");
    assert_eq!(simulation.ready().1, Reason::ReleaseHeld);
}

#[test]
fn a_key_that_no_worker_reads_changes_nothing() {
    let mut simulation = released("info");
    simulation.observed.config_maps = vec![config_map(&[("level", "info"), ("other", "2")])];
    assert_eq!(simulation.settle(), 0);
}

#[test]
fn a_deleted_object_changes_nothing_that_runs() {
    let mut simulation = released("info");
    simulation.observed.config_maps.clear();
    simulation
        .observed
        .secrets
        .retain(|it| it.metadata.name.as_deref() != Some("access"));
    assert_eq!(simulation.settle(), 0);
    assert_eq!(simulation.ready().1, Reason::Available);
    assert_eq!(level(&simulation), "info");
    simulation.resize(3);
    simulation.settle();
    assert_eq!(simulation.replicas(), Some(3));
}

#[test]
fn a_missing_object_or_key_is_the_cause() {
    let mut simulation = pool();
    simulation.observed.secrets.push(secret("access", "token"));
    simulation.pass();
    simulation.pass();
    for (config_maps, expected) in [
        (vec![], "ConfigMap 'settings' does not exist"),
        (
            vec![config_map(&[])],
            "ConfigMap 'settings' has no key 'level'",
        ),
    ] {
        simulation.observed.config_maps = config_maps;
        let plan = simulation.pass();
        assert_eq!(simulation.ready().1, Reason::ConfigMissing);
        assert!(
            simulation.message().contains(expected),
            "{}",
            simulation.message()
        );
        assert!(plan.wake_at.is_some(), "the object is read again soon");
    }
    set_level(&mut simulation, "info");
    simulation.settle();
    assert_eq!(simulation.ready().1, Reason::Available);
    assert_eq!(level(&simulation), "info");
}

#[test]
fn a_revision_without_copies_stays_until_a_value_changes() {
    let mut simulation = pool();
    simulation.observed.secrets.push(secret("access", "token"));
    simulation.settle();
    // Version 0.1.0 noted no values.
    for child in &mut simulation.observed.children {
        if let Some(annotations) = &mut child.metadata_mut().annotations {
            annotations.remove(labels::CONFIG);
        }
    }
    let old = simulation.active();
    set_level(&mut simulation, "info");
    assert_eq!(simulation.settle(), 0, "an upgrade releases nothing");
    assert_eq!(simulation.active(), old);
    assert_eq!(level_source(&simulation), "settings");

    set_level(&mut simulation, "debug");
    simulation.settle();
    assert_ne!(simulation.active(), old);
    assert_eq!(level(&simulation), "debug");
}

#[test]
fn copies_of_revisions_outside_the_history_are_deleted() {
    let mut simulation = released("0");
    simulation.set_release(&json!({"history": 2}));
    for level in 1..6 {
        set_level(&mut simulation, &level.to_string());
        simulation.settle();
    }
    let revisions = copies(&simulation, Kind::ControllerRevision);
    assert!(revisions <= 3, "{revisions}");
    assert_eq!(copies(&simulation, Kind::ConfigMap), revisions);
    assert_eq!(level(&simulation), "5");
}

#[test]
fn a_container_with_the_name_of_a_user_gets_a_number() {
    let mut simulation = SimulatedPool::with_workers(1);
    let revision = simulation.active();
    let container = simulation.template().spec.unwrap().containers[0]
        .name
        .clone();
    let refused: Pod = serde_json::from_value(json!({
        "metadata": {"name": "refused", "labels": {labels::REVISION: revision}},
        "status": {"phase": "Pending", "containerStatuses": [{
            "name": container, "image": "worker:1", "imageID": "", "ready": false,
            "restartCount": 0,
            "state": {"waiting": {
                "reason": "CreateContainerConfigError",
                "message": "container has runAsNonRoot and image has non-numeric user (node), \
                            cannot verify user is non-root",
            }},
        }]},
    }))
    .unwrap();
    simulation.observed.pods = vec![refused];
    simulation.settle();
    assert_eq!(simulation.active(), revision);
    let user = |simulation: &SimulatedPool| {
        let containers = simulation.template().spec.unwrap().containers;
        containers[0].security_context.as_ref().unwrap().run_as_user
    };
    assert_eq!(user(&simulation), Some(1000));
    // The refused pod is gone, and later pods have the number too.
    assert_eq!(simulation.settle(), 0);
    assert_eq!(user(&simulation), Some(1000));
}
