use k8s_openapi::api::{batch::v1::Job, core::v1::ConfigMap, policy::v1::PodDisruptionBudget};
use serde_json::json;

use super::*;
use crate::fake_api_server::{Reply, Script, failure, metadata};

const CONFIG: &str = "/api/v1/namespaces/test/configmaps/config";
const APPLY: &str = "/api/v1/namespaces/test/configmaps/config?";

fn config() -> Object {
    let config = json!({"metadata": {"namespace": "test", "name": "config"}});
    serde_json::from_value::<ConfigMap>(config).unwrap().into()
}

fn update() -> Write {
    Write::Update {
        object: config(),
        resource_version: "5".to_owned(),
    }
}

fn delete() -> Write {
    let (uid, resource_version) = ("uid-2".to_owned(), "5".to_owned());
    Write::Delete {
        name: config().name(),
        uid,
        resource_version,
    }
}

/// Owner reference to the AppService `web`.
fn owner(uid: &str) -> Value {
    json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "AppService", "name": "web",
        "uid": uid, "controller": true
    })
}

/// Writes for the AppService `web`.
async fn apply(
    planned: impl IntoIterator<Item = Write>,
    replies: impl IntoIterator<Item = Reply>,
) -> (Applied, Script) {
    let script = Script::new(replies);
    let (client, metrics) = (script.client(), Metrics::new());
    let writer = writer(&client, &metrics);
    let outcome = writer.apply_all(planned.into_iter().collect()).await;
    (outcome, script)
}

fn writer<'a>(client: &'a Client, metrics: &'a Metrics) -> Writer<'a> {
    Writer {
        client,
        metrics,
        owner: Owner {
            kind: "AppService",
            name: "web",
            namespace: "test",
            uid: "uid-1",
        },
        field_manager: "orlop-test",
    }
}

/// Response to a write.
fn stored(object: &Object, version: &str) -> Reply {
    let mut object = object.to_value().unwrap();
    object["metadata"]["resourceVersion"] = version.into();
    (200, object)
}

fn effect(version: u64) -> Effect {
    Effect::Applied {
        kind: Kind::ConfigMap,
        version,
    }
}

#[tokio::test]
async fn a_missing_object_is_applied_without_force() {
    let replies = [failure(404, "not found"), stored(&config(), "6")];
    let (applied, script) = apply([Write::Create(config())], replies).await;
    assert!(applied.result.is_ok(), "{applied:?}");
    assert_eq!(applied.effects, [effect(6)]);
    let lines = [
        format!("GET {CONFIG}"),
        format!("PATCH {APPLY}&fieldManager=orlop-test"),
    ];
    assert_eq!(script.lines(), lines);
    assert_eq!(
        script.calls()[1].body["metadata"]["resourceVersion"],
        Value::Null
    );
}

#[tokio::test]
async fn an_own_object_without_labels_is_applied_over_its_found_version() {
    let found = json!({"resourceVersion": "5", "ownerReferences": [owner("uid-1")]});
    let replies = [metadata(&found), stored(&config(), "6")];
    let (applied, script) = apply([Write::Create(config())], replies).await;
    assert!(applied.result.is_ok(), "{applied:?}");
    let call = script.calls().pop().unwrap();
    assert_eq!(
        call.line,
        format!("PATCH {APPLY}&force=true&fieldManager=orlop-test")
    );
    assert_eq!(call.body["metadata"]["resourceVersion"], "5");
}

#[tokio::test]
async fn an_existing_job_only_gets_its_labels() {
    let job = json!({
        "metadata": {"namespace": "test", "name": "migrate", "labels": {"a": "b"}},
        "spec": {"suspend": true, "template": {}},
    });
    let job: Job = serde_json::from_value(job).unwrap();
    let found = json!({"resourceVersion": "5", "labels": {labels::OWNER: "uid-1"}});
    let replies = [metadata(&found), metadata(&json!({"resourceVersion": "6"}))];
    let (applied, script) = apply([Write::Create(job.into())], replies).await;
    assert!(applied.result.is_ok(), "{applied:?}");
    let body = script.calls().pop().unwrap().body;
    let only_labels = json!({"metadata": {"labels": {"a": "b"}, "resourceVersion": "5"}});
    assert_eq!(body, only_labels);
}

#[tokio::test]
async fn an_unobserved_deployment_keeps_its_replicas() {
    let found =
        json!({"name": "web-1", "resourceVersion": "5", "ownerReferences": [owner("uid-1")]});
    let deployment = |replicas: i32, metadata: &Value| {
        let spec = json!({"replicas": replicas, "selector": {}, "template": {}});
        json!({"metadata": metadata, "spec": spec})
    };
    let desired = deployment(2, &json!({"namespace": "test", "name": "web-1"}));
    let desired: Deployment = serde_json::from_value(desired).unwrap();
    let replies = [
        metadata(&found),
        (200, deployment(7, &found)),
        (
            200,
            deployment(
                7,
                &json!({"namespace": "test", "name": "web-1", "resourceVersion": "6"}),
            ),
        ),
    ];
    let (applied, script) = apply([Write::Create(desired.into())], replies).await;
    assert!(applied.result.is_ok(), "{applied:?}");
    let call = script.calls().pop().unwrap();
    assert_eq!(call.body["spec"]["replicas"], 7);
    assert_eq!(call.body["metadata"]["resourceVersion"], "5");
}

#[tokio::test]
async fn objects_of_other_owners_are_not_written() {
    let cases = [
        (
            json!({"labels": {labels::OWNER_KIND: "AppPlatform", labels::OWNER_NAME: "shop",
            labels::OWNER: "uid-9"}}),
            "AppPlatform/shop",
        ),
        (json!({"labels": {labels::MANAGED_BY: "Helm"}}), "Helm"),
        (
            json!({"managedFields": [
                {"manager": "orlop-appservice-status", "subresource": "status"},
                {"manager": "kubectl"}
            ]}),
            "kubectl",
        ),
        (json!({}), "an unknown owner"),
    ];
    for (found, expected) in cases {
        let writes = [Write::Create(config()), delete()];
        let (applied, script) = apply(writes, [metadata(&found)]).await;
        let Err(Stop::Failed(Failure::NameTaken { target, owner })) = applied.result else {
            panic!("{applied:?}");
        };
        assert_eq!((target, owner.as_str()), (config().name(), expected));
        assert_eq!(script.lines(), [format!("GET {CONFIG}")]);
    }
}

#[tokio::test]
async fn objects_of_a_deleted_owner_with_the_same_name_are_stale() {
    let found = metadata(&json!({"resourceVersion": "5", "ownerReferences": [owner("uid-0")]}));
    let (applied, script) = apply([Write::Create(config())], [found]).await;
    assert!(matches!(applied.result, Err(Stop::Stale)), "{applied:?}");
    assert_eq!(script.lines(), [format!("GET {CONFIG}")]);
}

#[tokio::test]
async fn an_update_contains_its_version_and_a_conflict_stops_the_rest() {
    let replies = [stored(&config(), "6"), failure(409, "changed")];
    let (applied, script) = apply([update(), update(), delete()], replies).await;
    assert!(matches!(applied.result, Err(Stop::Stale)), "{applied:?}");
    assert_eq!(applied.effects, [effect(6)]);
    for call in script.calls() {
        assert_eq!(
            call.line,
            format!("PATCH {APPLY}&force=true&fieldManager=orlop-test")
        );
        assert_eq!(call.body["metadata"]["resourceVersion"], "5");
    }
}

#[tokio::test]
async fn an_update_without_a_change_has_no_effect() {
    let (applied, _) = apply([update()], [stored(&config(), "5")]).await;
    assert_eq!(applied.effects, []);
}

#[tokio::test]
async fn a_deletion_contains_uid_and_version() {
    let (applied, script) = apply([delete()], [(200, json!({"kind": "Status"}))]).await;
    let key = ObjectKey::new("test", "config");
    let uid = "uid-2".to_owned();
    assert_eq!(
        applied.effects,
        [Effect::Deleted {
            kind: Kind::ConfigMap,
            key,
            uid
        }]
    );
    let call = script.calls().pop().unwrap();
    assert!(
        call.line.starts_with(&format!("DELETE {CONFIG}")),
        "{call:?}"
    );
    assert_eq!(
        call.body,
        json!({
            "propagationPolicy": "Background",
            "preconditions": {"resourceVersion": "5", "uid": "uid-2"}
        })
    );
}

#[tokio::test]
async fn deleting_a_missing_object_succeeds_and_a_conflict_is_stale() {
    let (applied, _) = apply([delete()], [failure(404, "not found")]).await;
    assert!(applied.result.is_ok(), "{applied:?}");
    let (applied, _) = apply([delete()], [failure(409, "changed")]).await;
    assert!(matches!(applied.result, Err(Stop::Stale)), "{applied:?}");
}

#[tokio::test]
async fn only_a_refusal_is_a_failure_for_the_status() {
    let (applied, _) = apply([update()], [failure(403, "spec.x is wrong")]).await;
    let Err(Stop::Failed(Failure::Refused { message, .. })) = applied.result else {
        panic!("{applied:?}")
    };
    assert_eq!(message, "spec.x is wrong");
    let (applied, _) = apply([update()], [failure(503, "unavailable")]).await;
    assert!(
        matches!(applied.result, Err(Stop::Unclear(_))),
        "{applied:?}"
    );
}

#[tokio::test]
async fn an_object_that_cannot_be_merged_is_replaced_and_applied_again() {
    let replies = [
        failure(422, "spec.ports[1].name: Duplicate value"),
        metadata(&json!({"resourceVersion": "5"})),
        metadata(&json!({"resourceVersion": "6"})),
        stored(&config(), "7"),
    ];
    let (applied, script) = apply([update()], replies).await;
    assert!(applied.result.is_ok(), "{applied:?}");
    assert_eq!(applied.effects, [effect(7)]);
    let apply = format!("PATCH {APPLY}&force=true&fieldManager=orlop-test");
    let (read, merge) = (format!("GET {CONFIG}"), format!("PATCH {APPLY}"));
    assert_eq!(script.lines(), [apply.clone(), read, merge, apply]);
    let versions = script
        .calls()
        .into_iter()
        .map(|call| call.body["metadata"]["resourceVersion"].clone());
    let versions: Vec<_> = versions.filter(|version| !version.is_null()).collect();
    assert_eq!(versions, ["5", "5", "6"]);
}

#[tokio::test]
async fn a_field_that_excludes_a_desired_one_is_removed() {
    let budget = |metadata: &Value, spec: &Value| json!({"metadata": metadata, "spec": spec});
    let desired = budget(
        &json!({"namespace": "test", "name": "web"}),
        &json!({"maxUnavailable": 1, "selector": {"matchLabels": {"app": "web"}}}),
    );
    let desired: PodDisruptionBudget = serde_json::from_value(desired).unwrap();
    let edited = budget(
        &json!({"name": "web", "resourceVersion": "5"}),
        &json!({"minAvailable": 1, "selector": {"matchLabels": {"app": "web", "new": "label"}}}),
    );
    let replies = [
        failure(422, "minAvailable and maxUnavailable cannot be both set"),
        (200, edited),
        metadata(&json!({"resourceVersion": "6"})),
        stored(&desired.clone().into(), "7"),
    ];
    let update = Write::Update {
        object: desired.into(),
        resource_version: "5".to_owned(),
    };
    let (applied, script) = apply([update], replies).await;
    assert!(applied.result.is_ok(), "{applied:?}");
    let expected = json!({
        "minAvailable": null,
        "maxUnavailable": 1,
        "selector": {"matchLabels": {"app": "web", "new": null}},
    });
    assert_eq!(script.calls()[2].body["spec"], expected);
}

#[tokio::test]
async fn an_invalid_object_is_refused_after_one_replacement() {
    let replies = [
        failure(422, "spec.x is wrong"),
        metadata(&json!({"resourceVersion": "5"})),
        failure(422, "spec.x is wrong"),
    ];
    let (applied, _) = apply([update()], replies).await;
    assert!(
        matches!(applied.result, Err(Stop::Failed(Failure::Refused { .. }))),
        "{applied:?}"
    );
}

#[tokio::test]
async fn nothing_is_written_for_an_owner_that_is_deleted_or_replaced() {
    let deleting = json!({"uid": "uid-1", "deletionTimestamp": "2026-01-01T00:00:00Z"});
    let replaced = json!({"uid": "uid-2"});
    for owner in [
        failure(404, "not found"),
        metadata(&deleting),
        metadata(&replaced),
    ] {
        let script = Script::new([owner]);
        let (client, metrics) = (script.client(), Metrics::new());
        let writer = writer(&client, &metrics);
        let applied = writer
            .apply_for_live_owner(Kind::AppService, vec![update()])
            .await;
        assert!(matches!(applied.result, Err(Stop::Stale)), "{applied:?}");
        let read = "GET /apis/orlop.dev/v1alpha1/namespaces/test/appservices/web";
        assert_eq!(script.lines(), [read]);
    }
}

/// A ConfigMap with one value.
fn config_with(value: &str) -> Object {
    let mut config = config().to_value().unwrap();
    config["data"] = json!({"key": value});
    Object::from_value(Kind::ConfigMap, config).unwrap()
}

#[tokio::test]
async fn a_change_by_a_policy_is_recorded_in_a_second_write() {
    let (desired, changed) = (config_with("desired"), config_with("changed"));
    let record = admitted_changes(&desired, &changed).unwrap().unwrap();
    let replies = || [stored(&changed, "6"), stored(&changed, "7")];

    let missing = [failure(404, "not found")].into_iter();
    let create = Write::Create(desired.clone());
    let (applied, script) = apply([create], missing.chain(replies())).await;
    assert_eq!(applied.effects, [effect(7)]);
    let annotations = json!({labels::ADMITTED: record});
    let only_record = json!({"metadata": {"annotations": annotations}});
    assert_eq!(script.calls()[2].body, only_record);

    let update = Write::Update {
        object: desired,
        resource_version: "5".to_owned(),
    };
    let (applied, script) = apply([update], replies()).await;
    assert_eq!(applied.effects, [effect(7)]);
    let body = script.calls().pop().unwrap().body;
    assert_eq!(body["data"]["key"], "desired");
    assert_eq!(body["metadata"]["annotations"], annotations);
    assert_eq!(body["metadata"]["resourceVersion"], "6");
}
