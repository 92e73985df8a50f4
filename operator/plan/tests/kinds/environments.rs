//! Environments and their namespaces. The modules test defaults, rules and isolation.

mod defaults;
mod isolation;
mod rules;
mod world;

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use orlop_crds::Reason;
use orlop_plan::{Kind, labels};
use serde_json::{Value, json};

pub(crate) use self::world::World;

fn environment(name: &str, spec: &Value) -> Value {
    json!({"kind": "Environment", "metadata": {"name": name}, "spec": spec})
}

#[test]
fn a_namespace_gets_its_quota_its_limits_and_its_roles_and_loses_them_but_is_never_deleted() {
    let mut world = World::with_environment(&json!({
        "quota": {"requests.memory": "8Gi", "pods": 20},
        "containers": {"defaultRequests": {"memory": "64Mi"}, "max": {"cpu": 2}},
        "deployers": [{"kind": "Group", "name": "crew"}, {"kind": "ServiceAccount", "name": "ci"}],
        "viewers": [{"kind": "User", "name": "audit"}],
    }));
    assert_eq!(world.reason(Kind::Environment, "live"), Reason::Available);
    let level = &world.get(Kind::Namespace, "coast")["metadata"]["labels"];
    assert_eq!(*level, json!({labels::POD_SECURITY: "restricted"}));
    let quota = world.get(Kind::ResourceQuota, "environment");
    assert_eq!(
        quota["spec"]["hard"],
        json!({"requests.memory": "8Gi", "pods": "20"})
    );
    let limits = json!([{
        "type": "Container", "max": {"cpu": "2"}, "default": {"cpu": "2"},
        "defaultRequest": {"cpu": "2", "memory": "64Mi"},
    }]);
    assert_eq!(
        world.get(Kind::LimitRange, "environment")["spec"]["limits"],
        limits
    );
    let deployers = world.get(Kind::RoleBinding, "orlop-environment-deploy");
    let account = json!({"kind": "ServiceAccount", "name": "ci", "namespace": "coast"});
    assert_eq!(deployers["subjects"][1], account);
    assert_eq!(world.names(Kind::RoleBinding).len(), 2);

    world.set_environment(&json!({"network": "Open"}));
    for kind in [
        Kind::ResourceQuota,
        Kind::LimitRange,
        Kind::RoleBinding,
        Kind::NetworkPolicy,
    ] {
        assert_eq!(world.names(kind), [""; 0], "{kind}");
    }
    world.apply(&environment("live", &json!({"namespaces": ["other"]})));
    assert_eq!(world.names(Kind::EnvironmentNamespace), ["other"]);
    assert_eq!(world.names(Kind::Namespace), ["coast", "other"]);
    assert!(world.get(Kind::Namespace, "coast")["metadata"]["ownerReferences"].is_null());
}

#[test]
fn a_new_namespace_is_created_with_the_label_of_its_operator() {
    let world = World::with_environment(&json!({"operator": "payments"}));
    let namespace = world.get(Kind::Namespace, "coast");
    assert_eq!(
        namespace["metadata"]["labels"][labels::SERVED_BY],
        "payments"
    );
}

#[test]
fn a_second_environment_reports_the_first_changes_nothing_there_and_takes_over_when_it_is_free() {
    let mut world = World::with_environment(&json!({}));
    let second =
        json!({"namespaces": ["coast", "free"], "podSecurity": "Privileged", "network": "Open"});
    world.apply(&environment("second", &second));
    assert_eq!(world.reason(Kind::Environment, "second"), Reason::NameTaken);
    assert!(
        world
            .message(Kind::Environment, "second")
            .contains("Namespace/coast: belongs to Environment/live")
    );
    let level = |world: &World, name| {
        world.get(Kind::Namespace, name)["metadata"]["labels"][labels::POD_SECURITY].clone()
    };
    assert_eq!(
        [level(&world, "coast"), level(&world, "free")],
        ["restricted", "privileged"]
    );
    assert_eq!(
        world.get(Kind::Environment, "second")["status"]["summary"],
        "1/2"
    );

    world.apply(&environment("live", &json!({"namespaces": ["other"]})));
    assert_eq!(world.reason(Kind::Environment, "second"), Reason::Available);
    assert_eq!(level(&world, "coast"), "privileged");
}

#[test]
fn a_namespace_that_is_being_deleted_does_not_stop_the_others() {
    let mut world = World::with_environment(&json!({}));
    let namespace = world.object_mut(Kind::Namespace, "coast");
    namespace.metadata_mut().deletion_timestamp = Some(Time(Timestamp::UNIX_EPOCH));
    world.delete(Kind::EnvironmentNamespace, "coast");
    world.apply(&environment(
        "live",
        &json!({"namespaces": ["coast", "other"]}),
    ));
    assert_eq!(world.names(Kind::EnvironmentNamespace), ["other"]);
    assert!(
        world
            .message(Kind::Environment, "live")
            .contains("is being deleted")
    );
}

#[test]
fn settings_that_would_stop_pods_or_give_away_the_operator_are_refused() {
    for (spec, words) in [
        (
            json!({"namespaces": ["orlop-system"]}),
            "rights of the operator",
        ),
        (
            json!({"namespaces": ["a"], "quota": {"cpu": 4}}),
            "`spec.containers.defaultRequests.cpu` must be set",
        ),
        (
            json!({"namespaces": ["a"], "quota": {"limits.memory": "1Gi"}, "containers": {"defaultRequests": {"memory": "1Mi"}}}),
            "`spec.containers.defaultLimits.memory` must be set",
        ),
        (
            json!({"namespaces": ["a"], "containers": {"defaultRequests": {"cpu": 2}, "max": {"cpu": "500m"}}}),
            "must not have more `cpu`",
        ),
    ] {
        let mut world = World::default();
        world.apply(&environment("live", &spec));
        assert_eq!(world.reason(Kind::Environment, "live"), Reason::InvalidSpec);
        let message = world.message(Kind::Environment, "live");
        assert!(message.contains(words), "{message}");
        assert_eq!(world.names(Kind::Namespace), [""; 0]);
    }
}

#[test]
fn the_status_says_whether_a_second_revision_fits_with_the_defaults_of_its_containers() {
    let mut world = World::with_environment(&json!({
        "quota": {"requests.memory": "1Gi"}, "containers": {"defaultRequests": {"memory": "100Mi"}},
    }));
    world.set_application(
        &json!({"services": [{"name": "web", "image": "web:1", "port": 80, "replicas": 3}]}),
    );
    for (used, fits) in [("724Mi", true), ("725Mi", false)] {
        let mut quota = world.get(Kind::ResourceQuota, "environment");
        quota["status"] =
            json!({"hard": {"requests.memory": "1Gi"}, "used": {"requests.memory": used}});
        world.apply(&quota);
        let state = &world.get(Kind::Environment, "live")["status"]["namespaces"][0];
        let expected = json!([{"quota": "environment", "resource": "requests.memory", "used": used, "hard": "1Gi"}]);
        assert_eq!(state["quotas"], expected);
        let [application] = &state["applications"].as_array().unwrap()[..] else {
            panic!("{state}");
        };
        assert_eq!(
            (&application["name"], &application["nextReleaseFits"]),
            (&json!("shop"), &json!(fits))
        );
        let shortage = application["shortage"].as_str().unwrap_or_default();
        assert_eq!(
            shortage.starts_with("web: ") && shortage.contains("300Mi"),
            !fits,
            "{shortage}"
        );
    }
}
