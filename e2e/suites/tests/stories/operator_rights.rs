//! The admission policy of the chart refuses writes that the operator's role alone would allow.

use anyhow::{Result, ensure};
use orlop_suites::{Operator, TestNamespace, in_namespace};
use serde_json::{Value, json};

#[tokio::test]
async fn the_operator_may_not_write_what_it_never_needs() -> Result<()> {
    in_namespace("operator-rights", async |namespace| {
        let object = |version: &str, kind: &str, name: &str, mut fields: Value| {
            fields["apiVersion"] = json!(version);
            fields["kind"] = json!(kind);
            fields["metadata"]["name"] = json!(name);
            fields
        };
        let config = |name| object("v1", "ConfigMap", name, json!({"data": {"a": "b"}}));
        let job = |mut pod: Value| {
            pod["restartPolicy"] = json!("Never");
            pod["containers"] = json!([{"name": "main", "image": "absent"}]);
            object("batch/v1", "Job", "job", json!({"spec": {"template": {"spec": pod}}}))
        };
        let token = json!({
            "type": "kubernetes.io/service-account-token",
            "metadata": {"annotations": {"kubernetes.io/service-account.name": "default"}},
        });
        let group = "rbac.authorization.k8s.io";
        let binding = json!({
            "roleRef": {"apiGroup": group, "kind": "ClusterRole", "name": "orlop-operator"},
            "subjects": [{"kind": "ServiceAccount", "name": "default", "namespace": namespace.name()}],
        });
        let labelled = json!({"metadata": {"labels": {"team": "crew"}}});
        let restore = json!({"spec": {"database": "db"}});
        namespace.apply(&config("of-a-user")).await?;
        let own = namespace.name();
        for allowed in [config("new"), job(json!({}))] {
            dry_run(namespace, own, &allowed).await?;
        }
        for (name, object, refusal) in [
            ("kube-system", config("new"), "protectedNamespaces"),
            (own, config("of-a-user"), "only objects that it has created"),
            (own, object("v1", "Secret", "token", token), "no tokens"),
            (own, object(&format!("{group}/v1"), "RoleBinding", "all", binding), "only Roles"),
            (own, object("v1", "Namespace", own, labelled), "no label of a namespace"),
            (own, object("orlop.dev/v1alpha1", "Restore", "back", restore), "backups and restores"),
            (own, job(json!({"hostNetwork": true})), "access to its node"),
            (own, job(json!({"volumes": [{"name": "a", "hostPath": {"path": "/a"}}]})), "access to its node"),
        ] {
            let answer = format!("{:#?}", dry_run(namespace, name, &object).await);
            ensure!(answer.contains(refusal), "{object}: {answer}");
        }
        Ok(())
    })
    .await
}

/// Asks the API server whether it would accept the object from the operator. Nothing is stored.
async fn dry_run(namespace: &TestNamespace, name: &str, object: &Value) -> Result<String> {
    let user = Operator::of(&namespace.cluster).user().await?;
    let file = std::env::temp_dir().join(format!("{}.json", namespace.name()));
    tokio::fs::write(&file, object.to_string()).await?;
    let path = file.to_string_lossy();
    let apply = [
        "apply",
        "--server-side",
        "--dry-run=server",
        "--validate=false",
    ];
    let options = ["--as", &user, "--namespace", name, "--filename", &path];
    let answer = namespace
        .cluster
        .kubectl(&[&apply[..], &options].concat())
        .await;
    tokio::fs::remove_file(&file).await?;
    answer
}
