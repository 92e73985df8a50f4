//! An upgrade from a released commit changes nothing that runs or holds data.

use orlop_plan::{Cluster, Kind, Object, ObjectName, labels};
use serde_json::{Value, json};

use crate::{clusters::with_zones, released::ReleasedCluster};

const RECORDINGS: [&str; 5] = [
    "02d7708/kinds",
    "02d7708/shop",
    "ad57d67/programs",
    "ad57d67/shop",
    "342318f/services",
];

/// Kinds that start pods. A new ControllerRevision is a new revision.
const STARTING_PODS: [Kind; 5] = [
    Kind::ControllerRevision,
    Kind::CronJob,
    Kind::Deployment,
    Kind::Job,
    Kind::StatefulSet,
];

/// Fields of a status with sentences, times or generations. A newer operator may say the same in
/// other words.
const SENTENCES_AND_TIMES: [&str; 7] = [
    "detail",
    "fix",
    "lastTransitionTime",
    "message",
    "next",
    "observedGeneration",
    "waitsFor",
];

#[test]
fn an_upgrade_restarts_and_deletes_nothing_releases_no_revision_and_runs_no_job() {
    for recording in RECORDINGS {
        let released = ReleasedCluster::read(recording);
        let mut upgraded = released.clone();
        upgraded.reconcile();
        assert_eq!(changes(&released, &upgraded), [""; 0], "{recording}");
    }
}

#[test]
fn an_upgrade_restarts_nothing_in_a_cluster_to_which_new_pods_would_be_fitted() {
    let secret = json!({"metadata": {"name": "login"}});
    let secret = Object::from_value(Kind::Secret, secret).unwrap();
    for recording in RECORDINGS {
        let mut released = ReleasedCluster::read(recording);
        released.objects.insert(secret.name(), secret.clone());
        released.cluster = Cluster {
            assigns_users: true,
            registries: ["orlop.dev".to_owned()].into(),
            pull_secrets: vec!["login".to_owned()],
            network: released.cluster.network.clone(),
            ..with_zones(&[""])
        };
        let mut upgraded = released.clone();
        upgraded.reconcile();
        assert_eq!(changes(&released, &upgraded), [""; 0], "{recording}");
    }
}

/// A new template of a ready node waits for its turn, which hides it from the first test while the
/// data service has not been polled.
#[test]
fn an_upgrade_changes_no_template_of_a_node_that_is_down() {
    for recording in RECORDINGS {
        let mut released = ReleasedCluster::read(recording);
        released.pods.clear();
        let mut upgraded = released.clone();
        upgraded.reconcile();
        assert_eq!(
            restarted_nodes(&released, &upgraded),
            [""; 0],
            "{recording}"
        );
    }
}

#[test]
fn a_mongodb_that_the_kernel_has_stopped_gets_the_variable_that_lets_it_start() {
    let member = "app-docs-mongo2";
    for (message, expected) in [
        ("Out of memory", None),
        (
            "MongoDB cannot start [...] SERVER-121912 [...]",
            Some("glibc.pthread.rseq=1"),
        ),
    ] {
        let mut released = ReleasedCluster::read("342318f/services");
        let mut pods = released.pods.iter_mut();
        let pod = pods.find(|pod| pod.metadata.name == Some(format!("{member}-0")));
        let status = json!({"containerStatuses": [{
            "name": "docs", "image": "", "imageID": "", "ready": false, "restartCount": 3,
            "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"exitCode": 1, "message": message}},
        }]});
        pod.unwrap().status = serde_json::from_value(status).unwrap();
        let mut upgraded = released.clone();
        upgraded.reconcile();
        let set = upgraded.objects[&ObjectName::new(Kind::StatefulSet, member)]
            .to_value()
            .unwrap();
        let variable = set.pointer("/spec/template/spec/containers/0/env/0/value");
        assert_eq!(variable.and_then(Value::as_str), expected);
        let restarted = Vec::from_iter(expected.map(|_| member));
        assert_eq!(restarted_nodes(&released, &upgraded), restarted);
    }
}

#[test]
fn a_pod_template_that_an_upgrade_would_change_is_found() {
    let edits: [fn(&mut Value); 2] = [
        |set| set["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = json!(1),
        // A field that only the released operator has applied.
        |set| {
            set["spec"]["template"]["spec"]["hostname"] = json!("released");
            let managed = &mut set["metadata"]["managedFields"][0]["fieldsV1"];
            managed["f:spec"]["f:template"]["f:spec"]["f:hostname"] = json!({});
            set["metadata"]["annotations"][labels::INTENT] = json!("of the released object");
        },
    ];
    for edit in edits {
        let mut released = ReleasedCluster::read("02d7708/kinds");
        released.edit(Kind::StatefulSet, edit);
        let mut upgraded = released.clone();
        upgraded.reconcile();
        let found = changes(&released, &upgraded);
        for name in released.objects.keys() {
            let is_found = found.contains(&format!("{name}/spec/template has changed"));
            assert_eq!(
                is_found,
                name.kind == Kind::StatefulSet,
                "{name}: {found:#?}"
            );
        }
    }
}

#[test]
fn a_job_or_a_revision_that_an_upgrade_would_start_is_found() {
    let released = ReleasedCluster::read("ad57d67/programs");
    for (kind, field, started) in [
        (Kind::AppPlatform, "/spec/jobs/0/image", "Job/site-import"),
        (Kind::ConfigMap, "/data/level", "Deployment/site-web-"),
    ] {
        let mut upgraded = released.clone();
        upgraded.edit(kind, |object| {
            let is_copy = object["immutable"] == true;
            if let Some(value) = object.pointer_mut(field).filter(|_| !is_copy) {
                *value = json!("changed");
            }
        });
        upgraded.reconcile();
        let found = changes(&released, &upgraded);
        let is_found = found.iter().any(|change| change.starts_with(started));
        assert!(is_found, "{field}: {found:#?}");
    }
}

#[test]
fn a_version_that_was_taken_back_before_the_upgrade_stays_back_when_its_secret_changes() {
    let mut cluster = ReleasedCluster::read("ad57d67/programs");
    cluster.reconcile();
    cluster.edit(Kind::Secret, |secret| {
        if secret["metadata"]["name"] == "provider" {
            // "new" in base64.
            secret["data"]["token"] = json!("bmV3");
        }
    });
    cluster.reconcile();
    let mut versions = Vec::new();
    for (name, object) in &cluster.objects {
        if name.kind == Kind::Deployment && name.name.starts_with("site-undone-") {
            let pod = object.to_value().unwrap()["spec"]["template"]["spec"].take();
            let mut variables = pod["containers"][0]["env"].as_array().unwrap().iter();
            let version = variables.find(|it| it["name"] == "REVISION").unwrap();
            versions.push(version["value"].clone());
        }
    }
    // The running revision, and the same version with the new value.
    assert_eq!(versions, ["first", "first"]);
}

#[test]
fn a_tier_keeps_its_rendering_if_a_policy_has_changed_its_pods() {
    let mut cluster = ReleasedCluster::read("02d7708/kinds");
    cluster.edit(Kind::StatefulSet, |set| {
        set["spec"]["template"]["spec"]["containers"][0]["image"] = json!("mirror.example/a:1");
    });
    cluster.reconcile();
    assert_eq!(renderings(&cluster), [""; 5]);
}

#[test]
fn a_tier_gets_the_newest_rendering_when_its_pods_start_anyway() {
    let released = ReleasedCluster::read("02d7708/kinds");
    let mut unchanged = released.clone();
    unchanged.reconcile();
    assert_eq!(renderings(&unchanged), [""; 5]);

    let mut changed = released.clone();
    for (kind, limits) in [
        (Kind::BrokerTier, "/spec/rabbitmq/resources/limits"),
        (Kind::CacheTier, "/spec/valkey/resources/limits"),
        (Kind::DatabaseTier, "/spec/postgres/resources/limits"),
    ] {
        changed.edit(kind, |tier| {
            tier.pointer_mut(limits).unwrap()["memory"] = json!("1Gi");
        });
    }
    changed.reconcile();
    assert_eq!(renderings(&changed), ["3"; 5]);

    let mut without_pods = released;
    let objects = &mut without_pods.objects;
    objects.retain(|name, _| name.kind != Kind::StatefulSet);
    without_pods.reconcile();
    assert_eq!(renderings(&without_pods), ["3"; 5]);
}

/// The renderings of all StatefulSets. Empty for the first one.
fn renderings(cluster: &ReleasedCluster) -> Vec<&str> {
    let objects = cluster.objects.values();
    let sets = objects.filter(|object| object.kind() == Kind::StatefulSet);
    let annotations = sets.map(|set| set.metadata().annotations.as_ref());
    annotations
        .map(|annotations| annotations.and_then(|all| all.get(labels::RENDERING)))
        .map(|rendering| rendering.map_or("", String::as_str))
        .collect()
}

/// The StatefulSets that have another pod template.
fn restarted_nodes(released: &ReleasedCluster, upgraded: &ReleasedCluster) -> Vec<String> {
    let template = |cluster: &ReleasedCluster, name: &ObjectName| {
        cluster.objects[name].to_value().unwrap()["spec"]["template"].take()
    };
    let sets = released
        .objects
        .keys()
        .filter(|name| name.kind == Kind::StatefulSet);
    let changed = sets.filter(|name| template(released, name) != template(upgraded, name));
    changed.map(|name| name.name.clone()).collect()
}

/// Everything that an upgrade must not change, but has.
fn changes(released: &ReleasedCluster, upgraded: &ReleasedCluster) -> Vec<String> {
    let mut changes = Vec::new();
    for (name, before) in &released.objects {
        let Some(after) = upgraded.objects.get(name) else {
            changes.push(format!("{name} is deleted"));
            continue;
        };
        let has_status = before.status().is_some();
        let (mut before, after) = (before.to_value().unwrap(), after.to_value().unwrap());
        // With another UID, the object was deleted and created again.
        for field in ["/metadata/uid"]
            .iter()
            .chain(fixed_fields(name.kind, &before))
        {
            if before.pointer(field) != after.pointer(field) {
                changes.push(format!("{name}{field} has changed"));
            }
        }
        if name.kind == Kind::WorkerPool {
            // The default image of the next revision. The workers keep theirs.
            before["status"]["effective"]["image"].take();
        }
        if has_status {
            let lost = lost("/status", &before["status"], &after["status"]);
            changes.extend(lost.into_iter().map(|lost| format!("{name}{lost}")));
        }
    }
    let names = upgraded.objects.keys();
    let new = names.filter(|name| !released.objects.contains_key(name));
    let starting = new.filter(|name| STARTING_PODS.contains(&name.kind));
    changes.extend(starting.map(|name| format!("{name} is created")));
    changes
}

/// Fields of which no part may change.
fn fixed_fields(kind: Kind, object: &Value) -> &'static [&'static str] {
    let name = object["metadata"]["name"].as_str().unwrap();
    let owner = object["metadata"]["labels"][labels::OWNER_KIND].as_str();
    // An upgrade replaces the pods of the edge, of a cache's proxy, of the agent of a Kafka and of
    // the backup server of a MongoDB.
    let is_replaced = matches!(owner, Some("AppPlatform" | "BrokerTier" | "CacheTier"))
        || name.ends_with("-mongo-backup");
    match kind {
        Kind::StatefulSet => &[
            "/spec/replicas",
            "/spec/selector",
            "/spec/template",
            "/spec/volumeClaimTemplates",
        ],
        Kind::Deployment if is_replaced => &["/spec/replicas", "/spec/selector"],
        Kind::Deployment => &["/spec/replicas", "/spec/selector", "/spec/template"],
        Kind::ControllerRevision => &["/data", "/revision"],
        // Kubernetes starts a run at once if a new schedule has a time since the last run.
        Kind::CronJob => &["/spec/schedule", "/spec/timeZone"],
        Kind::Job => &["/spec/template"],
        Kind::PersistentVolumeClaim => &["/spec"],
        Kind::ConfigMap | Kind::Secret if object["immutable"] == true => &["/data"],
        Kind::Service => &["/spec/selector"],
        Kind::Secret if name.ends_with("-auth") || name.ends_with("-binding") => &["/data"],
        _ => &[],
    }
}

/// Fields that have another value or none in `after`. Additional fields are allowed.
fn lost(path: &str, before: &Value, after: &Value) -> Vec<String> {
    let within = |key: &dyn std::fmt::Display, before: &Value, after: Option<&Value>| {
        lost(
            &format!("{path}/{key}"),
            before,
            after.unwrap_or(&Value::Null),
        )
    };
    match (before, after) {
        (Value::Object(before), Value::Object(after)) => before
            .iter()
            .filter(|(key, _)| !SENTENCES_AND_TIMES.contains(&key.as_str()))
            .flat_map(|(key, value)| within(key, value, after.get(key)))
            .collect(),
        (Value::Array(before), Value::Array(after)) => before
            .iter()
            .enumerate()
            .flat_map(|(index, value)| within(&index, value, after.get(index)))
            .collect(),
        _ if before.is_null() || before == after => Vec::new(),
        _ => vec![format!("{path} is {after}, not {before}")],
    }
}
