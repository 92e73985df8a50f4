//! Environments. With a NetworkPolicy in the cluster, each new pod makes all nodes rewrite their rules,
//! which would slow down other tests.

mod access;
mod declared;
mod matrix;
mod namespaces;
mod operations;

use anyhow::{Result, ensure};
use futures::future::try_join;
use orlop_suites::{
    TestEnvironment, WAIT_MAX, eventually, fixture, in_environment, ready_object, wait_for_reason,
};
use serde_json::{Value, json};

use self::{declared::Declared, matrix::Matrix};

fn dev() -> Value {
    json!({"deployers": [{"kind": "Group", "name": access::DEVELOPERS}]})
}

fn production() -> Value {
    json!({
        "quota": {"requests.memory": "16Gi", "pods": 60},
        "containers": {"defaultRequests": {"memory": "32Mi"}},
        "viewers": [{"kind": "Group", "name": access::AUDITORS}],
        "defaults": {"replicas": 2},
        "rules": {"registries": ["orlop.dev"]},
    })
}

#[tokio::test]
async fn one_manifest_runs_in_two_environments_with_only_its_flows_and_their_rules() -> Result<()> {
    in_environment("dev", dev(), async |dev| {
        in_environment("production", production(), async |production| {
            let site = fixture("front-and-back")?;
            let mut of_dev = site.clone();
            // The edges admit everybody, but their addresses are private, so `front` must not reach them.
            of_dev["spec"]["services"][0]["egress"] = json!([{"network": "Internet"}]);
            of_dev["spec"]["services"][1]["egress"] =
                json!([{"application": "site", "namespace": production.name()}]);
            try_join(
                dev.namespace.start(&of_dev),
                production.namespace.start(&site),
            )
            .await?;
            let declared = Declared::new([(dev.name(), &of_dev), (production.name(), &site)]);
            let matrix = Matrix::new(&dev.namespace.cluster, declared);
            matrix.becomes_right().await?.print("environments");
            production.reports_isolation("the cluster enforces").await?;

            access::is_limited(dev, production).await?;
            shows_its_state(production).await?;
            holds_back_another_registry(production, site).await
        })
        .await
    })
    .await
}

async fn shows_its_state(production: &TestEnvironment) -> Result<()> {
    let cluster = &production.namespace.cluster;
    eventually(
        WAIT_MAX,
        "`orlop env` shows the application and the quota",
        async || {
            let text = cluster.orlop_succeeds(&["env", production.name()]).await?;
            let rows: Vec<Vec<_>> = text
                .lines()
                .map(|it| it.split_whitespace().skip(1).collect())
                .collect();
            // Two replicas of each service, the edge and the database.
            for row in [
                ["AppPlatform/site", "Available", "0", "fits"],
                ["environment", "pods", "6", "60"],
            ] {
                ensure!(rows.contains(&row.to_vec()), "{text}");
            }
            Ok(())
        },
    )
    .await
}

async fn holds_back_another_registry(production: &TestEnvironment, site: Value) -> Result<()> {
    let namespace = &production.namespace;
    let mut foreign = site.clone();
    foreign["spec"]["services"][0]["image"] = "other.example/front:1".into();
    namespace.apply(&foreign).await?;
    let facts = ["'other.example/front:1'", "must be from orlop.dev"];
    wait_for_reason(namespace, &foreign, "RuleBroken", &facts, WAIT_MAX).await?;
    let front = json!({"apiVersion": "orlop.dev/v1alpha1", "kind": "AppService", "metadata": {"name": "site-front"}});
    let front = ready_object(namespace, &front, WAIT_MAX).await?;
    ensure!(front.metadata.generation == Some(1), "{front:?}");
    let status = namespace.start(&site).await?.data["status"].take();
    let source = format!("Environment/{}", production.name());
    let expected =
        json!({"component": "front", "field": "replicas", "value": "2", "source": source});
    ensure!(status["effective"][0] == expected, "{status}");
    Ok(())
}
