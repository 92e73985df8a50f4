//! Each kind of change, planned over a namespace that an earlier forecast has filled.

mod api;
mod broker;
mod database;
mod environment;

use orlop_crds::release::{CheckTime, ReleasePhase};
use orlop_plan::{ObjectName, labels};

use super::{
    document::{Change, Gate, Operation, Replicas},
    namespace::{Namespace, label, replicas},
    *,
};

const EVERY_KIND: &str = include_str!("../../../plan/tests/fixtures/every-kind.yaml");
const SECRET: &str = "do-not-print";

fn application() -> Value {
    serde_saphyr::from_str(EVERY_KIND).unwrap()
}

fn alone(kind: &str, spec: &Value) -> Value {
    json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": kind,
        "metadata": {"name": "alone", "namespace": "coast"}, "spec": spec,
    })
}

fn service() -> Value {
    alone("AppService", &json!({"image": "web:1", "port": 80}))
}

fn object(value: Value) -> Object {
    let kind = Kind::parse(value["kind"].as_str().unwrap()).unwrap();
    Object::from_value(kind, value).unwrap()
}

fn forecasts(namespace: &Namespace, manifest: &Value) -> Forecasts {
    let declared = object(manifest.clone());
    let now = Timestamp::UNIX_EPOCH;
    let mut dry_run = namespace.clone();
    dry_run.store(&declared, "test", now).unwrap();
    let stored = [dry_run.objects[&declared.name()].clone()];
    Forecasts::new(namespace, &stored, &read::default_settings(), now).unwrap()
}

fn add(namespace: &mut Namespace, value: Value) {
    let now = Timestamp::UNIX_EPOCH;
    namespace.store(&object(value), "test", now).unwrap();
}

/// The namespace after the apply, with the claims of its StatefulSets.
fn applied(namespace: &Namespace, manifest: &Value) -> Namespace {
    let mut namespace = forecasts(namespace, manifest).with.namespace;
    for set in namespace.objects.clone().values() {
        if set.kind() == Kind::StatefulSet && replicas(set) == Some(1) {
            let owner = [labels::OWNER_KIND, labels::OWNER_NAME].map(|it| (it, label(set, it)));
            let name = format!("data-{}-0", set.name().name);
            let metadata = json!({"name": name, "labels": BTreeMap::from(owner)});
            let claim = json!({"kind": "PersistentVolumeClaim", "metadata": metadata});
            add(&mut namespace, claim);
        }
    }
    namespace
}

fn running(manifest: &Value) -> Namespace {
    applied(&Namespace::new("coast"), manifest)
}

fn plan(namespace: &Namespace, manifest: &Value) -> Document {
    let components = changes::components(namespace, &forecasts(namespace, manifest)).unwrap();
    Document::new(
        components,
        Vec::new(),
        true,
        Input::default(),
        String::new(),
    )
}

/// Plan for an edit of the spec of a running object.
fn edited(manifest: &Value, edit: impl FnOnce(&mut Value)) -> Document {
    let mut new = manifest.clone();
    edit(&mut new["spec"]);
    plan(&running(manifest), &new)
}

/// Names and changes of the changed components.
fn changes(document: &Document) -> Vec<(&str, Change)> {
    let components = document.components.iter();
    let changed = components.filter(|it| it.change != Change::Unchanged);
    changed.map(|it| (&*it.name, it.change)).collect()
}

fn component<'a>(document: &'a Document, name: &str) -> &'a Component {
    let mut components = document.components.iter();
    components.find(|it| it.name == name).unwrap()
}

#[test]
fn a_new_application_creates_every_component() {
    let document = plan(&Namespace::new("coast"), &application());
    assert_eq!(document.components.len(), 8);
    for component in &document.components {
        assert_eq!(component.change, Change::Created, "{component:?}");
        assert_eq!(component.warnings, [""; 0]);
    }
    let cache = component(&document, "harbour-chalkboard");
    assert_eq!(
        cache.replicas,
        Some(Replicas { from: 0, to: 8 }),
        "6 nodes and 2 proxies"
    );
}

#[test]
fn a_smaller_cache_names_the_nodes_and_volumes_that_are_deleted() {
    let cache = |shards: i32| {
        let valkey = json!({"shards": shards, "replicasPerShard": 0});
        alone(
            "CacheTier",
            &json!({"valkey": valkey, "deletion": "Delete"}),
        )
    };
    let mut namespace = running(&cache(5));
    let name = ObjectName::new(Kind::CacheTier, "alone");
    let Some(Object::CacheTier(stored)) = namespace.objects.get_mut(&name) else {
        panic!("the cache is missing");
    };
    let formation = json!({"phase": "Formed", "primaries": [0, 0, 0, 0, 0]});
    stored.status.as_mut().unwrap().formation = serde_json::from_value(formation).unwrap();
    let document = plan(&namespace, &cache(3));
    let cache = component(&document, "alone");
    assert_eq!(cache.replicas, Some(Replicas { from: 7, to: 5 }));
    assert_eq!(
        cache.data.destroyed,
        ["data-alone-3-0-0", "data-alone-4-0-0"]
    );
}

#[test]
fn an_applied_manifest_changes_and_writes_nothing() {
    let document = edited(&application(), |_| ());
    assert!(!document.has_changes);
    for component in &document.components {
        assert!(component.writes.is_empty(), "{component:?}");
    }
    assert!(text::plain(&document).ends_with("No changes.\n"));
}

#[test]
fn each_kind_is_planned_alone() {
    let application = running(&application());
    let components = application.objects.values();
    for live in components.filter(|it| it.kind().is_own() && it.kind() != Kind::AppPlatform) {
        let manifest = alone(live.kind().as_str(), &live.to_value().unwrap()["spec"]);
        let document = plan(&application, &manifest);
        assert_eq!(changes(&document), [("alone", Change::Created)]);
        assert!(!document.components[0].writes.is_empty());
        assert!(!plan(&applied(&application, &manifest), &manifest).has_changes);
    }
}

#[test]
fn a_release_names_its_causes_its_gate_and_its_checks() {
    let document = edited(&service(), |spec| {
        spec["image"] = "web:2".into();
        spec["replicas"] = 2.into();
        spec["release"] = json!({
            "promote": {"mode": "Manual"},
            "migrate": {"command": ["migrate"]},
            "checks": [
                {"name": "home", "http": {"path": "/"}},
                {"name": "smoke", "when": "AfterSwitch", "job": {"command": ["test"]}},
            ],
        });
    });
    assert_eq!(changes(&document), [("alone", Change::Released)]);
    let service = &document.components[0];
    let release = service.release.as_ref().unwrap();
    assert_eq!(release.causes, ["spec.image", "spec.release.migrate"]);
    assert_eq!(release.gate, Some(Gate::Manual));
    let checks: Vec<_> = release.checks.iter().map(|it| it.when).collect();
    assert_eq!(checks, [CheckTime::BeforeSwitch, CheckTime::AfterSwitch]);
    let mut phases = ReleasePhase::ALL.to_vec();
    phases.retain(|phase| *phase != ReleasePhase::Scaling);
    assert_eq!(release.phases, phases);
    let write = |kind: &str, name: &str| {
        let mut writes = service.writes.iter();
        &writes
            .find(|it| it.kind == kind && it.name == name)
            .unwrap()
            .operations
    };
    let old = format!("alone-{}", release.from.as_ref().unwrap());
    assert!(write("Deployment", &old).contains(&Operation::Delete));
    assert!(write("Job", "alone-*").contains(&Operation::Create));
    assert_eq!(service.warnings, [""; 0]);
}

#[test]
fn other_retries_of_a_queue_release_its_workers() {
    let document = edited(&application(), |spec| {
        spec["brokers"][0]["rabbitmq"]["queues"][0]["retry"] = json!({"attempts": 7});
    });
    let release = component(&document, "harbour-crew").release.as_ref();
    let cause = "spec.rabbitmq.queues[name=arrivals].retry of BrokerTier/harbour-flags";
    assert_eq!(release.unwrap().causes, [cause]);
}

#[test]
fn other_replicas_scale_without_a_release() {
    let document = edited(&service(), |spec| spec["replicas"] = 3.into());
    assert_eq!(changes(&document), [("alone", Change::Scaled)]);
    let replicas = document.components[0].replicas;
    assert_eq!(replicas, Some(Replicas { from: 1, to: 3 }));
}

#[test]
fn less_memory_for_a_cache_is_warned_of() {
    let cache = alone("CacheTier", &json!({"valkey": {"memory": "128Mi"}}));
    for (memory, warnings) in [("64Mi", 1), ("256Mi", 0)] {
        let document = edited(&cache, |spec| spec["valkey"]["memory"] = memory.into());
        assert_eq!(component(&document, "alone").warnings.len(), warnings);
    }
}

#[test]
fn other_pod_templates_restart_the_edge_and_all_nodes_of_a_cache() {
    let document = edited(&application(), |spec| {
        spec["apis"][0]["routes"][0]["path"] = "/desk".into();
        spec["caches"][0]["valkey"]["memory"] = "64Mi".into();
    });
    let expected = [
        ("harbour", Change::Updated),
        ("harbour-chalkboard", Change::Restarted),
        ("harbour-edge", Change::Restarted),
    ];
    assert_eq!(changes(&document), expected);
    let writes = component(&document, "harbour-chalkboard").writes.iter();
    assert_eq!(writes.filter(|it| it.kind == "StatefulSet").count(), 6);
}

#[test]
fn a_removed_field_restarts_a_database_and_another_deletion_policy_does_not() {
    let spec = json!({"postgres": {}, "nodeSelector": {"pool": "data"}});
    let database = alone("DatabaseTier", &spec);
    let document = edited(&database, |spec| *spec = json!({"postgres": {}}));
    assert_eq!(changes(&document), [("alone", Change::Restarted)]);
    let document = edited(&database, |spec| spec["deletion"] = "Delete".into());
    assert_eq!(changes(&document), [("alone", Change::Updated)]);
}

#[test]
fn a_deleted_database_keeps_its_data_unless_its_policy_is_delete() {
    for (policy, is_destroyed) in [("Keep", false), ("Delete", true)] {
        let database = json!({"name": "db", "postgres": {}, "deletion": policy});
        let manifest = alone("AppPlatform", &json!({"databases": [database]}));
        let document = edited(&manifest, |spec| *spec = json!({}));
        let database = component(&document, "alone-db");
        assert_eq!(database.change, Change::Deleted);
        let data = &database.data;
        let claims = [&data.kept, &data.destroyed][usize::from(is_destroyed)];
        assert_eq!(*claims, ["data-alone-db-0"]);
        assert_eq!(document.destroys_data, is_destroyed);
    }
}

#[test]
fn another_kind_replaces_a_component_and_destroys_its_volume() {
    let claim = json!({"size": "1Gi", "deletion": "Delete"});
    let volume = json!({"name": "files", "path": "/files", "claim": claim});
    let store = json!({"name": "store", "image": "store:1", "port": 80, "volumes": [volume]});
    let manifest = alone("AppPlatform", &json!({"services": [store]}));
    let document = edited(&manifest, |spec| {
        *spec = json!({"databases": [{"name": "store", "postgres": {}}]});
    });
    let store = component(&document, "alone-store");
    assert_eq!(
        (store.kind, store.change),
        ("DatabaseTier", Change::Replaced)
    );
    assert_eq!(store.data.destroyed, ["alone-store-files"]);
}

#[test]
fn a_changed_job_is_replaced_and_a_changed_schedule_is_updated() {
    let jobs = json!([
        {"name": "once", "image": "job:1"},
        {"name": "nightly", "image": "job:1", "schedule": "0 1 * * *"},
    ]);
    let document = edited(&alone("AppPlatform", &json!({"jobs": jobs})), |spec| {
        spec["jobs"][0]["image"] = "job:2".into();
        spec["jobs"][1]["schedule"] = "0 2 * * *".into();
    });
    let expected = [
        ("alone-nightly", Change::Updated),
        ("alone-once", Change::Replaced),
    ];
    assert_eq!(changes(&document)[1..], expected);
}

#[test]
fn writes_that_the_manifest_does_not_cause_are_a_warning_and_no_change() {
    let mut namespace = running(&service());
    namespace.delete(&ObjectName::new(Kind::Service, "alone"));
    let document = plan(&namespace, &service());
    assert!(!document.has_changes);
    assert_eq!(document.components[0].warnings.len(), 1);
}

#[test]
fn a_taken_name_and_a_missing_secret_are_warnings() {
    let mut namespace = Namespace::new("coast");
    let foreign = json!({"kind": "Service", "metadata": {"name": "alone"}});
    add(&mut namespace, foreign);
    let mut manifest = service();
    manifest["spec"]["envFrom"] = json!([{"secretRef": {"name": "keys"}}]);
    let warnings = plan(&namespace, &manifest).components.remove(0).warnings;
    assert!(
        warnings[0].contains("Service/alone: exists"),
        "{warnings:?}"
    );
    assert_eq!(warnings[1], "Secret/keys does not exist");
}

#[test]
fn no_format_has_a_value_of_a_variable_or_a_config_map() {
    let mut namespace = running(&service());
    let values = json!({"kind": "ConfigMap", "metadata": {"name": "keys"}, "data": {"A": SECRET}});
    add(&mut namespace, values);
    let mut manifest = service();
    manifest["spec"]["env"] = json!([{"name": "TOKEN", "value": SECRET}]);
    manifest["spec"]["envFrom"] = json!([{"configMapRef": {"name": "keys"}}]);
    let document = plan(&namespace, &manifest);
    let json = serde_json::to_string(&document).unwrap();
    for printed in [text::plain(&document), text::markdown(&document), json] {
        assert!(printed.contains("spec.env[name=TOKEN]"), "{printed}");
        assert!(!printed.contains(SECRET), "{printed}");
    }
}

#[test]
fn a_changed_value_in_the_manifests_releases_those_that_read_it() {
    let secret = |read: &str, unread: &str| {
        let data = json!({"read": read, "unread": unread});
        json!({"kind": "Secret", "metadata": {"name": "keys"}, "data": data})
    };
    let mut manifest = service();
    let variable = json!({"name": "KEY", "secretKeyRef": {"name": "keys", "key": "read"}});
    manifest["spec"]["env"] = json!([variable]);
    let mut namespace = Namespace::new("coast");
    add(&mut namespace, secret("YQ==", "YQ=="));
    let namespace = applied(&namespace, &manifest);
    // The service itself is not in the manifests.
    let planned = |secret: Value| {
        let (settings, now) = (read::default_settings(), Timestamp::UNIX_EPOCH);
        let forecasts = Forecasts::new(&namespace, &[object(secret)], &settings, now).unwrap();
        changes::components(&namespace, &forecasts)
            .unwrap()
            .remove(0)
    };
    assert_eq!(planned(secret("YQ==", "Yg==")).change, Change::Unchanged);
    let released = planned(secret("Yg==", "YQ=="));
    assert_eq!(released.change, Change::Released);
    assert_eq!(released.release.unwrap().causes, ["values of Secret/keys"]);
}

#[test]
fn text_of_users_cannot_leave_the_code_block() {
    let mut manifest = service();
    manifest["spec"]["nodeSelector"] = json!({"a": "1"});
    let document = edited(&manifest, |spec| {
        spec["nodeSelector"]["\n```\n@everybody <b>"] = "1".into();
    });
    let markdown = text::markdown(&document);
    let parts: Vec<_> = markdown.split("\n```").collect();
    assert_eq!(parts.len(), 3, "{markdown}");
    assert!(parts[1].contains("@everybody"), "{markdown}");
}
