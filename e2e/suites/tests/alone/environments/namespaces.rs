//! The namespaces of an environment while people and other tools change them.

use std::time::Instant;

use anyhow::{Result, ensure};
use k8s_openapi::api::{
    core::v1::{Namespace, ResourceQuota},
    networking::v1::NetworkPolicy,
};
use kube::{
    Api, ResourceExt as _,
    api::{DeleteParams, ListParams},
};
use orlop_suites::{
    TestEnvironment, WAIT_MAX, eventually, figure_seconds, fixture, in_environment, readiness,
};
use serde_json::{Value, json};

/// Ten times as many as a large environment has.
const NAMESPACES: usize = 200;

#[tokio::test]
#[ignore = "cargo xtask soak environments"]
async fn soak_edits_are_reverted_but_the_objects_and_labels_of_others_stay() -> Result<()> {
    in_environment(
        "edits",
        json!({"quota": {"pods": 20}}),
        async |environment| {
            let namespace = &environment.namespace;
            let mut site = fixture("front-and-back")?;
            // The pods of a job and of a check are new, connect at once, and get no second attempt.
            let args = ["ask", "--url", "http://site-back"];
            site["spec"]["services"][0]["release"] =
                json!({"checks": [{"name": "ask", "job": {"args": ["ask"]}}]});
            site["spec"]["jobs"] = json!([{
                "name": "ask", "image": "orlop.dev/fixture-revision:1", "args": args, "retries": 0,
                "uses": [{"name": "back"}],
            }]);
            namespace.start(&site).await?;
            site["spec"]["services"][0]["env"] = json!([{"name": "REVISION", "value": "2"}]);
            namespace.start(&site).await?;

            let (policies, quotas) = (
                namespace.api::<NetworkPolicy>(),
                namespace.api::<ResourceQuota>(),
            );
            let specs = async || {
                let all = policies.list(&ListParams::default()).await?.into_iter();
                let all: Vec<_> = all.map(|it| json!([it.name_any(), it.spec])).collect();
                anyhow::Ok(json!([all, quotas.get("environment").await?.spec]))
            };
            namespace.apply(&fixture("deny-all")?).await?;
            let right = specs().await?;
            let add =
                |path: &str, value: Value| json!([{"op": "add", "path": path, "value": value}]);
            let back = "networkpolicy environment-in.appservice.site-back";
            for edit in [
                "label resourcequota environment team=crew".to_owned(),
                format!(
                    "patch resourcequota environment --type=json -p {}",
                    add("/spec/hard/pods", json!("99"))
                ),
                format!(
                    "patch networkpolicy environment-in --type=json -p {}",
                    add("/spec/ingress", json!([{}]))
                ),
                format!(
                    "patch {back} --type=json -p {}",
                    add("/spec/ingress/0/from/0/namespaceSelector", json!({}))
                ),
                format!(
                    "patch {back} --type=json -p {}",
                    add("/spec/podSelector/matchLabels/a", json!("b"))
                ),
                format!("label {back} app.kubernetes.io/managed-by-"),
                "delete networkpolicy environment-out".to_owned(),
                format!("delete environmentnamespace {}", environment.name()),
            ] {
                environment.namespace.kubectl(&edit).await?;
                eventually(WAIT_MAX, format!("'{edit}' is reverted"), async || {
                    let present = specs().await?;
                    ensure!(present == right, "{present}");
                    Ok(())
                })
                .await?;
                let is_deleted = edit.starts_with("delete environmentnamespace");
                ensure!(
                    is_deleted
                        || quotas
                            .get("environment")
                            .await?
                            .labels()
                            .contains_key("team"),
                    "{edit}"
                );
            }

            let everything =
                json!({"podSelector": {}, "policyTypes": ["Ingress"], "ingress": [{}]});
            let mut open = fixture("deny-all")?;
            open["spec"] = everything;
            namespace.apply(&open).await?;
            environment
                .reports_isolation("the cluster allows a connection")
                .await?;
            policies
                .delete("deny-all", &DeleteParams::default())
                .await?;
            environment.reports_isolation("the cluster enforces").await
        },
    )
    .await
}

#[tokio::test]
#[ignore = "cargo xtask soak environments"]
async fn soak_many_namespaces_are_created_taken_back_claimed_twice_and_never_deleted() -> Result<()>
{
    in_environment("many", json!({}), async |environment| {
        let names: Vec<_> = (0..NAMESPACES)
            .map(|it| format!("{}-{it}", environment.name()))
            .collect();
        let outcome = many(environment, &names).await;
        // The Environment must not create them again.
        environment.set(json!({})).await?;
        let namespaces = Api::<Namespace>::all(environment.namespace.client());
        for name in &names {
            let deleted = namespaces.delete(name, &DeleteParams::default()).await;
            ensure!(deleted.is_ok() || outcome.is_err(), "{name}: {deleted:?}");
        }
        outcome
    })
    .await
}

async fn many(environment: &TestEnvironment, names: &[String]) -> Result<()> {
    let (client, began) = (environment.namespace.client(), Instant::now());
    let viewers = json!([{"kind": "Group", "name": "suite-auditors"}]);
    let spec =
        |names: &[String]| json!({"namespaces": names, "quota": {"pods": 5}, "viewers": viewers});
    environment.set(spec(names)).await?;
    figure_seconds("environments.many-namespaces", began.elapsed());

    let namespaces = Api::<Namespace>::all(client.clone());
    let quotas = |name: &str| Api::<ResourceQuota>::namespaced(client.clone(), name);
    let old = quotas(&names[0]).get("environment").await?.uid();
    namespaces
        .delete(&names[0], &DeleteParams::default())
        .await?;
    eventually(
        WAIT_MAX,
        "a deleted namespace is created again",
        async || {
            ensure!(
                quotas(&names[0]).get("environment").await?.uid() != old,
                "it is the old one"
            );
            Ok(())
        },
    )
    .await?;

    let second = format!("{}-second", environment.name());
    environment
        .apply(
            &second,
            &json!({"namespaces": [names[1]], "podSecurity": "Baseline"}),
        )
        .await?;
    let says = async |words: &str| {
        eventually(
            WAIT_MAX,
            format!("the second Environment says '{words}'"),
            async || {
                let state = readiness(&environment.api().get(&second).await?)?;
                ensure!(state.message.contains(words), "{state}");
                let labels = namespaces
                    .get(&names[1])
                    .await?
                    .metadata
                    .labels
                    .unwrap_or_default();
                Ok(labels["pod-security.kubernetes.io/enforce"].clone())
            },
        )
        .await
    };
    let outcome = async {
        let level = says(&format!("belongs to Environment/{}", environment.name())).await?;
        ensure!(level == "restricted", "{level}");
        environment.set(spec(&names[2..])).await?;
        let level = says("1 of 1 namespaces").await?;
        ensure!(level == "baseline", "{level}");
        eventually(
            WAIT_MAX,
            "the namespaces that have left lose their quotas",
            async || {
                for name in &names[..2] {
                    ensure!(
                        quotas(name).get_opt("environment").await?.is_none(),
                        "{name} has one"
                    );
                    let deletion = namespaces.get(name).await?.metadata.deletion_timestamp;
                    ensure!(deletion.is_none(), "{name} is deleted");
                }
                Ok(())
            },
        )
        .await
    }
    .await;
    environment
        .api()
        .delete(&second, &DeleteParams::default())
        .await?;
    outcome
}
