//! Killed members, a cut zone, and lost volumes and Secrets.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::{
    ResourceExt as _,
    api::{DeleteParams, ListParams},
};
use orlop_crds::DatabaseTier;
use orlop_suites::{
    DocumentLedger, Operator, TestNamespace, WAIT_MAX, ZoneFault, database::ready_pods, documents,
    eventually, figure, figure_seconds, fixture, in_namespace, observe_for, process, readiness,
    soak_value, with,
};
use serde_json::json;
use tokio::time::Instant;

use super::{DATABASE, Run};

const OUTAGE: Duration = Duration::from_mins(1);
/// Kills of the replica set with MongoDB's defaults. Its times differ little.
const KILLS_OF_PEER: usize = 5;
/// Tests never cut this zone, because the ledger runs there.
const SAFE_ZONE: &str = "zone-1";

#[tokio::test]
#[ignore = "measures: cargo xtask soak documents"]
async fn twenty_kills_lose_no_write_and_are_measured_beside_the_defaults() -> Result<()> {
    let (mut own, mut plain) = (Vec::new(), Vec::new());
    in_namespace("mongo-kills", async |namespace| {
        let run = Run::start(namespace, 3).await?;
        for _ in 0..soak_value("ORLOP_KILLS", 20)? {
            own.push(run.ledger.kill_primary().await?);
            has_new_member(&run).await?;
        }
        run.finish("kills").await
    })
    .await?;
    in_namespace("mongo-plain", async |namespace| {
        let ledger = plain_replica_set(namespace).await?;
        for _ in 0..KILLS_OF_PEER {
            plain.push(ledger.kill_primary().await?);
            has_plain_members(namespace).await?;
        }
        ledger.nothing_is_lost().await.map(drop)
    })
    .await?;
    let [own, plain] = [("orlop", own), ("defaults", plain)].map(|(name, mut pauses)| {
        pauses.sort();
        figure_seconds(
            &format!("documents.kill.{name}.longest"),
            pauses[pauses.len() - 1],
        );
        let median = pauses[pauses.len() / 2];
        figure_seconds(&format!("documents.kill.{name}.median"), median);
        median
    });
    figure(
        "documents.kill.ratio",
        format!("{:.2}", own.div_duration_f64(plain)),
        "of the defaults",
    );
    Ok(())
}

#[tokio::test]
#[ignore = "cuts a zone: cargo xtask soak documents"]
async fn no_write_is_lost_when_the_zone_of_the_primary_is_cut_or_all_members_are_killed()
-> Result<()> {
    in_namespace("mongo-zone", async |namespace| {
        let run = Run::start(namespace, 3).await?;
        let zone = primary_outside_the_safe_zone(&run).await?;
        run.ledger.pause().await?;
        let (began, cluster) = (Instant::now(), &namespace.cluster);
        cluster.zone(ZoneFault::Cut, zone).await?;
        let pause = tokio::time::timeout_at(began + OUTAGE, run.ledger.pause()).await;
        observe_for(
            OUTAGE.saturating_sub(began.elapsed()),
            "the rest of the outage",
        )
        .await;
        cluster.zone(ZoneFault::Heal, zone).await?;
        let pause = pause.context("no write is acknowledged while the zone is cut")??;
        figure_seconds("documents.cut-zone.pause", pause);
        run.recovers(3, "healed-zone").await?;

        run.members().await?.iter().try_for_each(process::kill)?;
        run.recovers(3, "all-killed").await?;
        run.finish("zone").await
    })
    .await
}

#[tokio::test]
#[ignore = "takes several minutes: cargo xtask soak documents"]
async fn the_data_outlives_a_volume_the_secrets_and_the_object() -> Result<()> {
    in_namespace("mongo-losses", async |namespace| {
        let mut run = Run::start(namespace, 3).await?;
        // Node 0 must not start a second replica set.
        let lost = ["pvc/data-app-docs-0", "pod/app-docs-0"];
        let delete = [&["delete", "-n", namespace.name()], &lost[..]].concat();
        namespace.cluster.kubectl(&delete).await?;
        has_new_member(&run).await?;
        run.recovers(3, "lost-volume").await?;

        // The volumes still have a configuration with three members.
        run.app = with(
            run.app.clone(),
            "/spec/databases/0/mongodb/members",
            json!(1),
        )?;
        let databases = namespace.api::<DatabaseTier>();
        let former = databases.get(DATABASE).await?.uid();
        databases
            .delete(DATABASE, &DeleteParams::foreground())
            .await?;
        namespace.apply(&run.app).await?;
        eventually(WAIT_MAX, "the database is created again", async || {
            ensure!(
                databases.get(DATABASE).await?.uid() != former,
                "it is the old one"
            );
            Ok(())
        })
        .await?;
        run.recovers(1, "created-again").await?;
        run.ledger.nothing_is_lost().await?;

        run.app = with(
            run.app.clone(),
            "/spec/databases/0/mongodb/members",
            json!(3),
        )?;
        namespace.start(&run.app).await?;
        new_secrets_reach_the_members(&run).await
    })
    .await
}

/// Running clients keep the old password and certificate, so a new ledger makes the check.
async fn new_secrets_reach_the_members(run: &Run<'_>) -> Result<()> {
    let (namespace, before) = (run.namespace, run.members().await?);
    let (password, secrets) = (
        run.database.binding("password").await?,
        namespace.api::<Secret>(),
    );
    // A running operator would restore each of the first two from the other.
    Operator::of(&namespace.cluster).kill().await?;
    for part in ["binding", "auth", "mongo-keys"] {
        secrets
            .delete(&format!("{DATABASE}-{part}"), &DeleteParams::default())
            .await?;
    }
    eventually(WAIT_MAX, "all members have restarted", async || {
        let now = run.members().await?;
        ensure!(
            now.len() == 3
                && now
                    .iter()
                    .all(|new| before.iter().all(|old| old.uid() != new.uid())),
            "not yet"
        );
        Ok(())
    })
    .await?;
    run.database.has_nodes(3).await?;
    ensure!(
        run.database.binding("password").await? != password,
        "the password is the old one"
    );
    let ledgers = [
        "delete",
        "pod",
        "-l",
        "orlop.dev/owner-name=app-ledger",
        "-n",
        namespace.name(),
    ];
    namespace.cluster.kubectl(&ledgers).await?;
    eventually(WAIT_MAX, "a new ledger commits transactions", async || {
        ensure!(run.ledger.report().await?.transfers > 0, "not yet");
        Ok(())
    })
    .await
}

/// The status may still be from the time before a pod was deleted.
async fn has_new_member(run: &Run<'_>) -> Result<()> {
    eventually(
        WAIT_MAX,
        "the replica set has all members again",
        async || {
            let readiness = readiness(&run.namespace.api::<DatabaseTier>().get(DATABASE).await?)?;
            ensure!(
                run.members().await?.len() == 3 && readiness.ready,
                "{readiness}"
            );
            Ok(())
        },
    )
    .await
}

/// Returns the number of the zone of the primary, after a switchover if it was in the safe one.
async fn primary_outside_the_safe_zone(run: &Run<'_>) -> Result<u8> {
    let members = ListParams::default().labels("orlop.dev/owner-kind=DatabaseTier");
    let zones = run.namespace.pod_zones(&members).await?;
    let mut distinct: Vec<_> = zones.values().collect();
    distinct.sort();
    distinct.dedup();
    ensure!(distinct.len() == 3, "the members are not spread: {zones:?}");
    if zones[&run.ledger.primary().await?.name_any()] == SAFE_ZONE {
        let switchover = ["db", "switchover", "-n", run.namespace.name()];
        run.namespace.cluster.orlop_succeeds(&switchover).await?;
        run.recovers(3, "switchover").await?;
    }
    let zone = &zones[&run.ledger.primary().await?.name_any()];
    ensure!(zone != SAFE_ZONE, "the primary has not moved");
    Ok(zone.trim_start_matches("zone-").parse()?)
}

async fn plain_replica_set(namespace: &TestNamespace) -> Result<DocumentLedger> {
    for object in documents("e2e/suites/fixtures/plain-mongodb.yaml")? {
        namespace.apply(&object).await?;
    }
    has_plain_members(namespace).await?;
    let hosts = [0, 1, 2]
        .map(|it| format!("plain-{it}.plain:27017"))
        .join(",");
    let mut app = with(fixture("ledger-mongodb")?, "/spec/databases", json!([]))?;
    app["spec"]["services"][0]["uses"] = json!([]);
    app["spec"]["services"][0]["env"] = json!([
        {"name": "INITIATE", "value": hosts},
        {"name": "MONGODB_URI", "value": format!("mongodb://{hosts}/app?replicaSet=rs0")},
    ]);
    namespace.start(&app).await?;
    DocumentLedger::of(namespace).await
}

/// No operator reports on these members, so their log says whether they have joined.
async fn has_plain_members(namespace: &TestNamespace) -> Result<()> {
    eventually(WAIT_MAX, "three members run", async || {
        let pods: Vec<Pod> = ready_pods(namespace, "app=plain").await?;
        ensure!(pods.len() == 3, "{} are ready", pods.len());
        for pod in pods {
            let log = ["logs", &pod.name_any(), "-n", namespace.name()];
            let log = namespace.cluster.kubectl(&log).await?;
            let is_new = log.contains("Did not find local replica set configuration");
            ensure!(
                is_new || log.contains(r#""newState":"SECONDARY""#),
                "a member recovers"
            );
        }
        Ok(())
    })
    .await
}
