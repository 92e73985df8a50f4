//! Programs of one application that share a migration or a volume.

use jiff::Timestamp;
use orlop_crds::{AppPlatform, AppPlatformStatus};
use orlop_plan::{Images, Kind, Object, Observed, Settings, Write};
use serde_json::{Value, json};

use crate::{
    pass::{plan, store},
    render,
};

/// With the images of Orlop's own programs, which migrations and backups need.
pub(crate) fn settings() -> Settings {
    Settings {
        images: Images::of("acme", "1"),
        ..render::settings()
    }
}

fn application(spec: &Value) -> AppPlatform {
    serde_json::from_value(json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "AppPlatform",
        "metadata": {"name": "shop", "namespace": "test", "uid": "uid-1", "generation": 1},
        "spec": spec,
    }))
    .unwrap()
}

fn apply(spec: &Value, observed: &mut Observed) {
    for write in plan(
        &application(spec),
        observed,
        &settings(),
        Timestamp::UNIX_EPOCH,
    )
    .writes
    {
        store(&mut observed.children, write, 1);
    }
}

fn service<'a>(name: &str, observed: &'a mut Observed) -> &'a mut orlop_crds::AppService {
    let found = observed.children.iter_mut().find_map(|child| match child {
        Object::AppService(service) if service.metadata.name.as_deref() == Some(name) => {
            Some(service)
        }
        _ => None,
    });
    found.unwrap()
}

#[test]
fn a_follower_gets_new_pods_only_after_the_migration_of_the_present_spec_but_can_be_scaled() {
    let spec = |web: &str, tasks: &str, replicas: u8| {
        json!({"services": [
            {"name": "web", "image": web, "port": 80, "release": {"migrate": {"args": ["migrate"]}}},
            {"name": "tasks", "image": tasks, "replicas": replicas, "migratedBy": "web"},
        ]})
    };
    let report = |generation, migrated, observed: &mut Observed| {
        let web = service("shop-web", observed);
        web.metadata.generation = Some(generation);
        web.status.get_or_insert_default().migrated_generation = Some(migrated);
    };
    let tasks_after = |spec: Value, observed: &mut Observed| {
        apply(&spec, observed);
        let tasks = &service("shop-tasks", observed).spec;
        json!([tasks.image, tasks.template.replicas])
    };
    let observed = &mut Observed::default();
    apply(&spec("old", "old", 1), observed);
    report(1, 1, observed);
    apply(&spec("old", "old", 1), observed);

    assert_eq!(
        tasks_after(spec("new", "new", 1), observed),
        json!(["old", 1])
    );
    report(2, 1, observed);
    assert_eq!(
        tasks_after(spec("new", "new", 1), observed),
        json!(["old", 1])
    );
    assert_eq!(
        tasks_after(spec("new", "old", 3), observed),
        json!(["old", 3])
    );
    report(2, 2, observed);
    assert_eq!(
        tasks_after(spec("new", "new", 3), observed),
        json!(["new", 3])
    );
}

#[test]
fn a_service_and_the_renamed_follower_that_it_uses_do_not_wait_for_each_other() {
    let spec = |follower: &str| {
        json!({"services": [
            {"name": "web", "image": "web", "port": 80, "uses": [{"name": follower}], "release": {"migrate": {"args": ["migrate"]}}},
            {"name": follower, "image": "web", "port": 80, "migratedBy": "web"},
        ]})
    };
    let observed = &mut Observed::default();
    apply(&spec("old"), observed);
    let mut renamed = application(&spec("new"));
    // The first pass only records who needs the old service.
    renamed.status = Some(plan(&renamed, observed, &settings(), Timestamp::UNIX_EPOCH).status);
    for write in plan(&renamed, observed, &settings(), Timestamp::UNIX_EPOCH).writes {
        store(&mut observed.children, write, 1);
    }
    assert_eq!(service("shop-web", observed).spec.uses[0].name, "new");
}

/// Applies one spec, and makes several passes with another one while no component becomes ready.
fn after_change(old: &Value, new: &Value, observed: &mut Observed) -> AppPlatformStatus {
    apply(old, observed);
    let mut changed = application(new);
    for _ in 0..4 {
        let planned = plan(&changed, observed, &settings(), Timestamp::UNIX_EPOCH);
        changed.status = Some(planned.status);
        for write in planned.writes {
            if matches!(write, Write::Delete { .. }) {
                observed
                    .children
                    .retain(|child| child.name() != write.target());
            } else {
                store(&mut observed.children, write, 1);
            }
        }
    }
    changed.status.unwrap()
}

#[test]
fn a_removed_program_stays_while_a_possible_successor_waits_for_the_migration() {
    let service = |name| json!({"name": name, "image": "web", "migratedBy": "web"});
    let pool = |name, queues: &[&str]| {
        let source = json!({"redis": {"cache": "jobs", "library": "Bull", "queues": queues}});
        json!({"name": name, "image": "web", "migratedBy": "web", "source": source, "scale": {"max": 1}})
    };
    let spec = |image, mut services: Vec<Value>, workers: Vec<Value>| {
        services.push(json!({"name": "web", "image": image, "port": 80, "release": {"migrate": {"args": ["migrate"]}}}));
        json!({"caches": [{"name": "jobs", "valkey": {"mode": "Replicated"}}], "services": services, "workers": workers})
    };
    let mut leading_pool = pool("old", &["a"]);
    leading_pool["migratedBy"] = Value::Null;
    for old in [
        spec("1", vec![service("old")], vec![]),
        spec("1", vec![], vec![leading_pool]),
    ] {
        let same_name = if old["workers"] == json!([]) {
            spec("2", vec![], vec![pool("old", &["a"])])
        } else {
            spec("2", vec![service("old")], vec![])
        };
        assert_eq!(
            after_change(&old, &same_name, &mut Observed::default()).retiring[0].name,
            "old",
            "{old}"
        );
        for new in [
            spec("2", vec![service("new")], vec![]),
            spec("2", vec![], vec![pool("new", &["a", "b"])]),
        ] {
            let status = after_change(&old, &new, &mut Observed::default());
            assert_eq!(
                json!([status.retiring[0].name, status.retiring[0].needed_by]),
                json!(["old", ["new"]]),
                "{old} {new}"
            );
        }
    }
}

#[test]
fn a_removed_host_name_and_its_component_stay_while_an_old_revision_may_need_them() {
    let web = |image| json!([{"name": "web", "image": image, "port": 80}]);
    let search = json!({"name": "search", "image": "search", "port": 80});
    let old = json!({
        "services": [web("1")[0], search],
        "hostNames": [{"name": "api", "component": "search"}],
    });
    for (new, stays) in [(json!({"services": web("2")}), true), (json!({}), false)] {
        let observed = &mut Observed::default();
        after_change(&old, &new, observed);
        for (kind, name) in [(Kind::Service, "api"), (Kind::AppService, "shop-search")] {
            assert_eq!(
                observed
                    .children
                    .iter()
                    .any(|child| child.kind() == kind && child.name().name == name),
                stays,
                "{name} with {new}"
            );
        }
    }
}

#[test]
fn a_short_host_name_stays_with_a_renamed_service_until_the_new_one_is_ready() {
    let spec = |name: &str, is_single: bool| {
        json!({
            "hostNames": [{"name": "api", "component": name}],
            "services": [{"name": name, "image": "web", "port": 80, "singleInstance": is_single}],
        })
    };
    for (is_single, target, retiring) in [(false, "shop-old.", 1), (true, "shop-new.", 0)] {
        let observed = &mut Observed::default();
        let status = after_change(&spec("old", is_single), &spec("new", is_single), observed);
        let alias = observed
            .children
            .iter()
            .find(|child| child.name().name == "api");
        let alias = alias.unwrap().to_value().unwrap();
        assert!(
            alias["spec"]["externalName"]
                .as_str()
                .unwrap()
                .starts_with(target),
            "{alias}"
        );
        assert_eq!(status.retiring.len(), retiring);
    }
}

fn mount(volume: &str, folder: &str) -> Value {
    json!({"name": folder, "path": format!("/{folder}"), "shared": {"name": volume, "folder": folder}})
}

#[test]
fn only_a_volume_for_one_node_keeps_the_pods_together_and_lets_a_drain_take_them_all() {
    for (mode, is_one_node) in [("ReadWriteOnce", true), ("ReadWriteMany", false)] {
        let mut stored = Observed::default();
        let web = json!({"name": "web", "image": "web", "port": 80, "replicas": 2, "volumes": [mount("files", "a"), mount("files", "b")]});
        apply(
            &json!({"volumes": [{"name": "files", "size": "1Gi", "accessModes": [mode]}], "services": [web]}),
            &mut stored,
        );
        let Object::PersistentVolumeClaim(claim) = stored.children[0].clone() else {
            panic!("the claim is not written first");
        };
        assert_eq!(claim.metadata.owner_references, None);
        let mut observed = Observed {
            claims: vec![*claim],
            ..Observed::default()
        };
        let web = service("shop-web", &mut stored);
        for _ in 0..3 {
            let planned = plan(web, &observed, &settings(), Timestamp::UNIX_EPOCH);
            web.status = Some(planned.status);
            for write in planned.writes {
                store(&mut observed.children, write, 1);
            }
        }
        let find = |kind| observed.children.iter().find(|child| child.kind() == kind);
        let deployment = find(Kind::Deployment).unwrap().to_value().unwrap();
        let pod = &deployment["spec"]["template"]["spec"];
        assert_eq!(pod["volumes"].to_string().matches("shop.files").count(), 1);
        assert_eq!(pod["affinity"]["podAffinity"].is_object(), is_one_node);
        assert_eq!(pod["affinity"]["podAntiAffinity"], Value::Null);
        assert_eq!(find(Kind::PodDisruptionBudget).is_none(), is_one_node);
    }
}

#[test]
fn references_that_cannot_work_are_refused_before_anything_is_created() {
    let migrate = json!({"migrate": {"args": ["migrate"]}});
    let source = json!({"redis": {"cache": "cache", "library": "RQ", "queues": ["default"]}});
    for (list, mut component, message) in [
        (
            "services",
            json!({"migratedBy": "cache"}),
            "must name a service that has `release.migrate`",
        ),
        (
            "services",
            json!({"migratedBy": "web", "release": migrate}),
            "must not be set with `release.migrate`",
        ),
        (
            "jobs",
            json!({"volumes": [mount("file", "a")]}),
            "must be in `volumes` of the application",
        ),
        (
            "jobs",
            json!({"volumes": [mount("one", "a"), mount("two", "b")]}),
            "use one volume with a `folder`",
        ),
        (
            "workers",
            json!({"source": source}),
            "`valkey.mode: Replicated`",
        ),
    ] {
        (component["name"], component["image"]) = (json!("web"), json!("web"));
        let volumes = ["one", "two"].map(|name| json!({"name": name, "size": "1Gi"}));
        let spec = json!({"volumes": volumes, "caches": [{"name": "cache", "valkey": {}}], list: [component]});
        let planned = plan(
            &application(&spec),
            &Observed::default(),
            &settings(),
            Timestamp::UNIX_EPOCH,
        );
        let detail = planned.status.cause.unwrap().detail;
        assert!(
            planned.writes.is_empty() && detail.contains(message),
            "{detail}"
        );
    }
}
