//! Isolated applications while they are released, fail over and are backed up, and while their isolation
//! begins and ends.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use futures::future::{join, try_join_all};
use k8s_openapi::api::{core::v1::Pod, networking::v1::NetworkPolicy};
use kube::{
    ResourceExt as _,
    api::{DeleteParams, ListParams},
};
use orlop_crds::{AppService, restore::RestorePhase};
use orlop_suites::{
    Load, RequestStream, Shop, TestEnvironment, TestNamespace, WAIT_MAX, database::Database,
    document, eventually, fixture, in_environment, process,
};
use serde_json::{Value, json};

use super::{
    declared::Declared,
    dev,
    matrix::{MONITORING, Matrix, Tally},
    production,
};

/// Time limit of the shop's script, which waits a minute for idle workers.
const WALK_WITHIN: Duration = Duration::from_mins(7);
const REQUESTS_PER_SECOND: u32 = 20;

#[tokio::test]
#[ignore = "cargo xtask soak environments"]
async fn soak_exactly_the_declared_flows_connect_during_a_release_a_failover_and_a_backup()
-> Result<()> {
    in_environment("dev", dev(), async |dev| {
        let settings = json!({"quota": {"pods": 60}, "rules": {"backup": true}, "defaults": {"backupStore": {}}});
        in_environment("production", settings, async |production| {
            let (every, shop) = (fixture("every-pod")?, document("examples/shop/app.yaml")?);
            let (mut site, mut guest) = (fixture("front-and-back")?, fixture("front-and-back")?);
            site["spec"]["release"]["promote"] = json!({"mode": "Manual"});
            site["spec"]["services"][0]["egress"] = json!([{"application": "app", "component": "ledger"}]);
            guest["spec"]["services"][1]["egress"] =
                json!([{"application": "shop"}, {"application": "site", "namespace": production.name()}]);
            let all = [(production, &site), (production, &every), (dev, &shop), (dev, &guest)];
            try_join_all(all.map(|(environment, it)| environment.namespace.start(it))).await?;
            let declared = Declared::new(all.map(|(environment, it)| (environment.name(), it)));
            let namespace = &production.namespace;
            with_prometheus(namespace, async || {
                let matrix = Matrix::new(&namespace.cluster, declared.clone());
                matrix.becomes_right().await?.print("environments.at-rest");
                during(&matrix, "failover", Box::pin(fail_over(namespace))).await?;
                during(&matrix, "backup", Box::pin(back_up_and_restore(namespace))).await?;
                Box::pin(release(namespace, declared.clone(), site.clone())).await
            })
            .await
        })
        .await
    })
    .await
}

/// Runs a pod in the namespace that may read metrics.
async fn with_prometheus(
    namespace: &TestNamespace,
    test: impl AsyncFnOnce() -> Result<()>,
) -> Result<()> {
    let cluster = &namespace.cluster;
    cluster
        .kubectl(&["create", "namespace", MONITORING])
        .await?;
    let outcome = async {
        // A pod needs the ServiceAccount, which is created after the namespace.
        let run = [
            "run",
            "prometheus",
            "--image=orlop.dev/fixture-revision:1",
            "-n",
            MONITORING,
        ];
        eventually(WAIT_MAX, "the pod is created", async || {
            cluster.kubectl(&run).await
        })
        .await?;
        cluster
            .kubectl(&[
                "wait",
                "--for=condition=Ready",
                "pod/prometheus",
                "-n",
                MONITORING,
            ])
            .await?;
        test().await
    }
    .await;
    cluster
        .kubectl(&["delete", "namespace", MONITORING])
        .await?;
    outcome
}

/// Makes rounds of the matrix until the action has ended, and one more. None may have a wrong result.
async fn during(
    matrix: &Matrix<'_>,
    name: &str,
    action: impl Future<Output = Result<()>>,
) -> Result<()> {
    let is_over = AtomicBool::new(false);
    let rounds = async {
        let mut tally = Tally::default();
        while !is_over.load(Ordering::Relaxed) {
            tally = matrix.round(tally).await?;
        }
        matrix.round(tally).await
    };
    let action = async {
        let result = action.await;
        is_over.store(true, Ordering::Relaxed);
        result
    };
    let (tally, result) = join(rounds, action).await;
    result.with_context(|| format!("the {name} has failed"))?;
    let tally = tally.with_context(|| format!("during the {name}"))?;
    ensure!(tally.allowed > 0, "{tally:?}");
    tally.print(&format!("environments.{name}"));
    Ok(())
}

async fn fail_over(namespace: &TestNamespace) -> Result<()> {
    let database = Database::of(namespace, "app-db");
    database.has_quorum(1).await?;
    let old = database.primary().await?;
    process::kill(&old)?;
    let at_once = DeleteParams::default().grace_period(1);
    namespace
        .api::<Pod>()
        .delete(&old.name_any(), &at_once)
        .await?;
    eventually(WAIT_MAX, "the standby has taken over", async || {
        ensure!(
            database.primary().await?.name_any() != old.name_any(),
            "it has not"
        );
        Ok(())
    })
    .await?;
    database.has_quorum(1).await
}

/// The Job of the restore reads from the backup server of another database.
async fn back_up_and_restore(namespace: &TestNamespace) -> Result<()> {
    let backup = json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "Backup", "metadata": {"name": "now"}, "spec": {"database": "app-db"},
    });
    namespace.start(&backup).await?;
    let (database, to) = (
        Database::of(namespace, "site-db"),
        json!({"to": {"backup": "now"}}),
    );
    database
        .restore("copy", to, RestorePhase::Succeeded)
        .await?;
    database.has_nodes(1).await
}

/// The new revision of `front` uses the database instead of `back`. Both revisions run until the promotion.
async fn release(namespace: &TestNamespace, declared: Declared, mut site: Value) -> Result<()> {
    let old = namespace
        .api::<Pod>()
        .list(&ListParams::default())
        .await?
        .items;
    site["spec"]["services"][0]["uses"] = json!([{"name": "db"}]);
    let matrix = Matrix::new(&namespace.cluster, declared.changed(&site, &old));
    let services = namespace.api::<AppService>();
    let has_phase = async |phase: Value| {
        eventually(WAIT_MAX, format!("the phase is {phase}"), async || {
            let status = json!(services.get("site-front").await?.status);
            ensure!(status["release"]["phase"] == phase, "{status}");
            Ok(())
        })
        .await
    };
    let gated = async {
        namespace.apply(&site).await?;
        has_phase(json!("Gated")).await
    };
    during(&matrix, "start-of-a-release", gated).await?;
    let promoted = async {
        let promote = ["release", "promote", "site-front", "-n", namespace.name()];
        namespace.cluster.orlop_succeeds(&promote).await?;
        has_phase(Value::Null).await
    };
    during(&matrix, "end-of-a-release", promoted).await
}

#[tokio::test]
#[ignore = "cargo xtask soak environments"]
async fn soak_the_shop_passes_its_walk_in_an_isolated_environment() -> Result<()> {
    let mut settings = production();
    settings["defaults"] = json!({"standbys": 1, "backupStore": {}});
    in_environment("shop", settings, async |environment| {
        let namespace = &environment.namespace;
        namespace
            .start(&document("examples/shop/app.yaml")?)
            .await?;
        environment
            .reports_isolation("the cluster enforces")
            .await?;
        let walk = "examples/shop/walk.sh";
        println!(
            "{}",
            namespace
                .cluster
                .script(walk, namespace.name(), WALK_WITHIN)
                .await?
        );
        Ok(())
    })
    .await
}

#[tokio::test]
#[ignore = "cargo xtask soak environments"]
async fn soak_no_request_is_lost_while_the_isolation_begins_and_ends() -> Result<()> {
    in_environment("switch", json!({"network": "Open"}), async |environment| {
        let (namespace, manifest) = (&environment.namespace, document("examples/shop/app.yaml")?);
        namespace.start(&manifest).await?;
        let shop = Shop::open(namespace).await?;
        let load = Load::start(shop.edge, &RequestStream::plain(REQUESTS_PER_SECOND));
        let is_over = AtomicBool::new(false);
        let changes = async {
            let result = switch(environment, manifest).await;
            is_over.store(true, Ordering::Relaxed);
            result
        };
        let (visits, switched) = join(shop.visit(&is_over), changes).await;
        let load = load.stop().await?;
        switched?;
        load.print("environments.switch");
        load.ensure_nothing_lost()?;
        shop.has_everything(&visits).await
    })
    .await
}

/// Isolates the application by its own field, then by the environment, and releases it in both states.
async fn switch(environment: &TestEnvironment, mut manifest: Value) -> Result<()> {
    let namespace = &environment.namespace;
    let matrix = Matrix::new(
        &namespace.cluster,
        Declared::new([(namespace.name(), &manifest)]),
    );
    let is_open = async || {
        eventually(WAIT_MAX, "everything connects again", async || {
            let policies = namespace
                .api::<NetworkPolicy>()
                .list(&ListParams::default())
                .await?;
            ensure!(
                policies.items.is_empty() && matrix.round(Tally::default()).await.is_err(),
                "it does not"
            );
            Ok(())
        })
        .await
    };
    manifest["spec"]["release"] = json!({"keepOld": "0s", "drain": "2s"});
    for by_environment in [false, true] {
        for is_isolated in [true, false] {
            if by_environment {
                environment
                    .set(json!({"network": if is_isolated { "Isolated" } else { "Open" }}))
                    .await?;
            } else {
                manifest["spec"]["isolated"] = is_isolated.into();
                namespace.start(&manifest).await?;
            }
            if !is_isolated {
                is_open().await?;
                continue;
            }
            matrix.becomes_right().await?;
            let variable = json!([{"name": "RELEASE", "value": by_environment.to_string()}]);
            manifest["spec"]["apis"][0]["env"] = variable.clone();
            manifest["spec"]["services"][1]["env"] = variable;
            manifest["spec"]["edge"] =
                json!({"annotations": {"release": by_environment.to_string()}});
            namespace.start(&manifest).await?;
        }
    }
    Ok(())
}
