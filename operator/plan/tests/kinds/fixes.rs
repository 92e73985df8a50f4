//! A program can execute the fix of a cause: its field exists, its command is whole, and waiting ends.

use std::{collections::BTreeMap, sync::LazyLock};

use kube::CustomResourceExt as _;
use orlop_crds::{
    AppService, BrokerTier, CacheTier, DatabaseTier, Fix, Reason, RemedyType, Restore, RootCause,
    WorkerPool,
};
use orlop_plan::Reconcile;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

static SCHEMAS: LazyLock<BTreeMap<&str, Value>> = LazyLock::new(|| {
    macro_rules! schemas {
        ($($kind:ident),*) => {
            [$((stringify!($kind), json!(orlop_crds::$kind::crd().spec.versions[0].schema))),*].into()
        };
    }
    orlop_crds::for_each_kind!(schemas)
});

/// Whether the kind has a field such as `spec.kafka.topics[mail].partitions`.
fn has_field(kind: &str, path: &str) -> bool {
    let mut schema = &SCHEMAS[kind]["openAPIV3Schema"];
    // The name of an item may contain dots.
    let path = path
        .split(['[', ']'])
        .step_by(2)
        .collect::<Vec<_>>()
        .join("[]");
    for part in path.split('.') {
        // The rest of the path is a key that the user has chosen.
        if schema["additionalProperties"].is_object() || part == "metadata" {
            return true;
        }
        schema = match part.split_once('[') {
            Some((list, _)) => &schema["properties"][list]["items"],
            None => &schema["properties"][part],
        };
    }
    !schema.is_null()
}

/// The tests of the tiers call this for the status of every pass.
pub(crate) fn assert_is_executable(cause: &RootCause) {
    let remedy = cause.remedy.as_ref().unwrap();
    let (kind, _) = remedy.object.as_ref().unwrap().split_once('/').unwrap();
    let is_complete = match remedy.kind {
        RemedyType::Wait => remedy.within.is_some(),
        RemedyType::Change => remedy.field.is_some(),
        RemedyType::Command => !remedy.commands.is_empty(),
        RemedyType::Outside => true,
    };
    assert!(is_complete, "{cause:#?}");
    assert!(
        remedy.field.iter().all(|field| has_field(kind, field)),
        "{cause:#?}"
    );
}

/// The fields that the usual fixes name in an object with this spec, by reason.
fn fields<K: Reconcile + DeserializeOwned>(spec: &Value, blamed: &str) -> BTreeMap<Reason, String> {
    let object: K =
        serde_json::from_value(json!({"metadata": {"name": "shop"}, "spec": spec})).unwrap();
    let field = |reason| {
        let cause = RootCause::new(reason, "shop", &blamed, "detail");
        let field = object.field(&Fix::from(reason).remedy.field?, &cause)?;
        assert!(has_field(&K::kind(&()), &field), "{reason}: {field}");
        Some((reason, field))
    };
    Reason::ALL.into_iter().filter_map(field).collect()
}

#[test]
fn each_kind_knows_where_it_has_the_setting_that_a_fix_names() {
    let node = "StatefulSet/shop";
    let source = json!({"rabbitmq": {"broker": "broker", "queue": "mail"}});
    for (fields, memory) in [
        (
            fields::<AppService>(&json!({"image": "web", "port": 80}), node),
            "spec",
        ),
        (
            fields::<WorkerPool>(&json!({"image": "mailer", "source": source}), node),
            "spec",
        ),
        (
            fields::<DatabaseTier>(&json!({"postgres": {}}), node),
            "spec.postgres",
        ),
        (
            fields::<DatabaseTier>(&json!({"postgres": {}}), "Deployment/shop-pg-backup"),
            "spec.backup",
        ),
        (
            fields::<DatabaseTier>(&json!({"mongodb": {}}), node),
            "spec.mongodb",
        ),
        (
            fields::<CacheTier>(&json!({"valkey": {}}), node),
            "spec.valkey",
        ),
        (
            fields::<CacheTier>(&json!({"valkey": {}}), "Deployment/shop-proxy"),
            "spec.proxy",
        ),
        (
            fields::<BrokerTier>(&json!({"rabbitmq": {}}), node),
            "spec.rabbitmq",
        ),
        (
            fields::<BrokerTier>(&json!({"kafka": {}}), node),
            "spec.kafka",
        ),
    ] {
        assert_eq!(
            fields[&Reason::OutOfMemory],
            format!("{memory}.resources.limits.memory")
        );
    }
    let of_restore = fields::<Restore>(&json!({"database": "db"}), "Restore/shop");
    assert_eq!(
        of_restore,
        [(Reason::RestoreRefused, "spec.to".to_owned())].into()
    );
}

#[test]
fn an_external_tier_has_none_of_the_settings_of_nodes() {
    let spec = json!({"external": {"secretName": "address"}});
    assert_eq!(fields::<DatabaseTier>(&spec, "Secret/address"), [].into());
    assert_eq!(fields::<CacheTier>(&spec, "Secret/address"), [].into());
    assert_eq!(fields::<BrokerTier>(&spec, "Secret/address"), [].into());
}

#[test]
fn a_further_container_and_the_job_of_a_release_have_their_own_fields() {
    let spec = json!({
        "image": "web", "port": 80,
        "initContainers": [{"name": "fetch", "image": "fetch"}],
        "sidecars": [{"name": "proxy", "image": "proxy"}],
        "release": {
            "migrate": {"image": "migrate"},
            "checks": [{"name": "smoke", "job": {"image": "smoke"}}],
        },
    });
    let service = json!({"metadata": {"name": "shop"}, "spec": spec});
    let service: AppService = serde_json::from_value(service).unwrap();
    for (setting, blamed, image, expected) in [
        (
            "containers[fetch].image",
            "Deployment/shop",
            "fetch",
            "spec.initContainers[fetch].image",
        ),
        (
            "containers[proxy].resources",
            "Deployment/shop",
            "",
            "spec.sidecars[proxy].resources",
        ),
        ("image", "Job/shop", "migrate", "spec.release.migrate.image"),
        (
            "image",
            "Job/shop",
            "smoke",
            "spec.release.checks[smoke].job.image",
        ),
        ("image", "Job/shop", "web", "spec.image"),
        ("nodeSelector", "Deployment/shop", "", "spec.nodeSelector"),
    ] {
        let cause = RootCause::new(Reason::ImagePullFailed, "shop", &blamed, "detail");
        let cause = cause.with_fix(Fix::change(setting, "").with_value(image));
        assert_eq!(service.field(setting, &cause).as_deref(), Some(expected));
        assert!(has_field("AppService", expected), "{expected}");
    }
}
