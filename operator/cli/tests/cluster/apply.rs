//! `orlop apply` of objects that other tools have applied before.

use serde_json::{Value, json};

use crate::{
    api_server::{ApiServer, Cluster, managed_fields},
    ended,
};

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

const SERVICE: &str = "
apiVersion: orlop.dev/v1alpha1
kind: AppService
metadata: {name: api, namespace: test}
spec: {image: 'api:2', port: 80}
";

/// An AppService with `replicas`, of which the manager has set all fields.
fn service_of(manager: &str, managed_metadata: &Value) -> Value {
    let spec = json!({"f:image": {}, "f:port": {}, "f:replicas": {}});
    let fields = json!({"f:metadata": managed_metadata, "f:spec": spec});
    json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppService",
        "metadata": {
            "name": "api", "namespace": "test", "uid": "u-api", "generation": 1,
            "managedFields": [managed_fields(manager, "Update", &fields)],
        },
        "spec": {"image": "api:1", "port": 80, "replicas": 3},
    })
}

fn platform(services: &[&str]) -> Value {
    let service = |name: &&str| {
        json!({
            "name": name, "image": "web:1", "port": 80,
            "release": {"promote": {"mode": "Manual"}},
        })
    };
    json!({
        "apiVersion": "orlop.dev/v1alpha1",
        "kind": "AppPlatform",
        "metadata": {"name": "shop", "namespace": "test"},
        "spec": {"services": services.iter().map(service).collect::<Vec<_>>()},
    })
}

#[test]
fn fields_of_kubectl_apply_that_the_file_omits_are_removed() {
    let annotation = json!({"f:annotations": {(format!("f:{LAST_APPLIED}")): {}}});
    let former = service_of("kubectl-client-side-apply", &annotation);
    let server = ApiServer::start(Cluster::new([former]));
    let printed = ended(&server.apply(SERVICE, &[]), 0);
    assert_eq!(printed, "AppService/api applied in test\n");
    let stored = server.object("appservices", "api");
    assert_eq!(stored["spec"], json!({"image": "api:2", "port": 80}));
}

#[test]
fn fields_of_other_tools_stay_and_are_listed() {
    let former = service_of("kubectl-create", &json!({}));
    let server = ApiServer::start(Cluster::new([former]));
    let printed = ended(&server.apply(SERVICE, &[]), 1);
    assert!(printed.contains("`--force-conflicts`"), "{printed}");
    assert_eq!(
        server.object("appservices", "api")["spec"]["image"],
        "api:1"
    );

    let printed = ended(&server.apply(SERVICE, &["--force-conflicts"]), 0);
    assert!(
        printed.contains("  spec.replicas, set by kubectl-create\n"),
        "{printed}"
    );
    let stored = server.object("appservices", "api");
    assert_eq!(stored["spec"]["image"], "api:2");
    assert_eq!(stored["spec"]["replicas"], 3);
}

#[test]
fn a_saved_object_can_be_applied_again() {
    let mut saved = service_of("kubectl-create", &json!({}));
    saved["metadata"]["resourceVersion"] = "7".into();
    saved["status"] = json!({"observedGeneration": 1});
    let list = json!({"apiVersion": "v1", "kind": "List", "metadata": {}, "items": [saved]});
    let server = ApiServer::start(Cluster::new([]));
    ended(&server.apply(&list.to_string(), &[]), 0);
    let stored = server.object("appservices", "api");
    assert_eq!(stored["spec"]["replicas"], 3);
    for field in ["uid", "resourceVersion", "generation"] {
        assert!(stored["metadata"][field].is_null(), "{field}");
    }
    assert!(stored["status"].is_null());
}

#[test]
fn names_that_clash_are_refused_for_new_applications_only() {
    let manifest = platform(&["web", "web-preview"]);
    let server = ApiServer::start(Cluster::new([]));
    let printed = ended(&server.apply(&manifest.to_string(), &[]), 3);
    assert!(printed.contains("with `-preview` after it"), "{printed}");
    assert_eq!(server.writes(), 0);

    let server = ApiServer::start(Cluster::new([manifest.clone()]));
    ended(&server.apply(&manifest.to_string(), &[]), 0);
}

#[test]
fn a_mistake_that_only_the_operator_would_find_gives_a_warning() {
    let mut manifest = platform(&["web"]);
    manifest["spec"]["services"][0]["migratedBy"] = "absent".into();
    let printed = ended(
        &ApiServer::start(Cluster::new([])).apply(&manifest.to_string(), &[]),
        0,
    );
    assert!(
        printed.contains("warning: ") && printed.contains("but is 'absent'"),
        "{printed}"
    );
}

#[test]
fn a_field_that_only_this_program_knows_shows_that_the_cluster_is_older() {
    let mut cluster = Cluster::new([]);
    cluster.unknown_field = Some("port");
    let printed = ended(&ApiServer::start(cluster).apply(SERVICE, &[]), 1);
    for fact in ["the cluster's Orlop is older", ".spec.port"] {
        assert!(printed.contains(fact), "{printed}");
    }
}
