//! A replica set becomes sharded, and gets more and fewer shards, while transactions span them.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use orlop_suites::{
    DocumentLedger, DocumentReport, WAIT_MAX, database::ready_pods, eventually, figure,
    figure_seconds, in_namespace, process, with,
};
use serde_json::{Value, json};

use super::{Run, changes::CHANGED_WITHIN};

const LEDGERS: &str = "orlop.dev/owner-name=app-ledger";

/// Pods of three config servers, three routers, and the shards.
const fn pods(shards: u8) -> u8 {
    6 + 3 * shards
}

pub(super) fn hashed(database: &str, name: &str) -> Value {
    json!({"database": database, "name": name, "key": [{"field": "_id", "hashed": true}]})
}

#[tokio::test]
#[ignore = "kills the operator: cargo xtask soak documents"]
async fn shards_come_and_go_without_a_lost_write_and_with_the_operator_killed_at_each_step()
-> Result<()> {
    let test = in_namespace("mongo-shards", async |namespace| {
        let mut run = Run::start(namespace, 3).await?;
        // The collection has documents already, so it needs an index first.
        run.app["spec"]["databases"][0]["mongodb"]["collections"] =
            json!([hashed("app", "entries")]);
        let earlier = convert(&mut run).await?;
        ensure!(
            earlier.failed == 0,
            "the conversion has failed a write: {earlier:?}"
        );
        run.change("shards", json!(3), pods(3), "to-3-shards")
            .await?;
        // The balancer does not move so little data, but an empty collection is spread at once.
        let collections = json!([hashed("app", "entries"), hashed("second", "accounts")]);
        run.change("collections", collections, pods(3), "collection")
            .await?;
        let grown = run.ledger.nothing_is_lost_after(Some(&earlier)).await?;
        ensure!(
            grown.failed == 0,
            "a new shard has failed a write: {grown:?}"
        );

        spread_accounts(&mut run).await?;
        kill_all_primaries(&run).await?;
        // The entries are not sharded now. They are on one of the two shards that leave, or on the first.
        for shards in [2, 1] {
            run.change(
                "shards",
                json!(shards),
                pods(shards),
                &format!("to-{shards}-shards"),
            )
            .await?;
            ensure!(
                run.ledger.shards().await? == shards,
                "the accounts have not moved"
            );
        }
        let report = run.ledger.nothing_is_lost_after(None).await?;
        let acknowledged = earlier.acknowledged + grown.acknowledged + report.acknowledged;
        figure("documents.shards.acknowledged", acknowledged, "entries");
        figure(
            "documents.shards.transfers",
            report.transfers,
            "transactions",
        );
        figure("documents.shards.failed", report.failed, "writes");
        Ok(())
    });
    Box::pin(test).await
}

/// Sets `shards: 2`, which releases the ledger. Returns the last report of the old one.
async fn convert(run: &mut Run<'_>) -> Result<DocumentReport> {
    let namespace = run.namespace;
    let pod = ready_pods(namespace, LEDGERS)
        .await?
        .pop()
        .context("there is no ledger")?;
    let ip = pod.status.as_ref().and_then(|it| it.pod_ip.as_ref());
    let old = DocumentLedger::at(
        namespace,
        SocketAddr::new(ip.context("it has no address")?.parse()?, 3000),
    )
    .await?;
    let mut last = old.report().await?;
    let ends = eventually(CHANGED_WITHIN, "the old ledger ends", async || {
        if let Ok(report) = old.report().await {
            last = report;
        }
        ensure!(
            namespace
                .api::<Pod>()
                .get_opt(&pod.name_any())
                .await?
                .is_none(),
            "it runs"
        );
        Ok(())
    });
    tokio::try_join!(run.change("shards", json!(2), pods(2), "conversion"), ends)?;
    // `change` has only measured the ledger that began after the conversion.
    figure_seconds(
        "documents.conversion.pause-of-old-client",
        Duration::from_millis(last.pause_millis),
    );
    Ok(last)
}

/// Releases a ledger that writes to the database whose accounts are on all shards.
async fn spread_accounts(run: &mut Run<'_>) -> Result<()> {
    let variables = json!([{"name": "DB_NAME", "value": "second"}]);
    run.app = with(run.app.clone(), "/spec/services/0/env", variables)?;
    run.namespace.start(&run.app).await?;
    eventually(WAIT_MAX, "three shards have accounts", async || {
        ensure!(run.ledger.shards().await? == 3, "not yet");
        Ok(())
    })
    .await
}

/// Kills the primaries of the config servers and of all shards at once.
async fn kill_all_primaries(run: &Run<'_>) -> Result<()> {
    run.ledger.pause().await?;
    let sharding = run
        .database
        .status()
        .await?
        .sharding
        .context("the status has no shards")?;
    let mut primaries = run.members().await?;
    primaries.retain(|pod| sharding.primaries.contains(&pod.name_any()));
    ensure!(primaries.len() == 4, "{sharding:?}");
    primaries.iter().try_for_each(process::kill)?;
    run.recovers(pods(3), "four-primaries-killed").await
}
