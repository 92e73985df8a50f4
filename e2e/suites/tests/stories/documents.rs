//! A MongoDB with Mongoose and PyMongo.

use std::net::SocketAddr;

use anyhow::{Context as _, Result, ensure};
use orlop_crds::restore::RestorePhase;
use orlop_suites::{
    DocumentHistory, DocumentLedger, Operator, WAIT_MAX, database::Database, eventually,
    figure_seconds, fixture, get, in_namespace,
};
use serde_json::{Value, json};

#[tokio::test]
async fn a_replica_set_serves_two_drivers_and_loses_no_write_when_its_primary_is_killed()
-> Result<()> {
    in_namespace("documents", async |namespace| {
        let mut app = fixture("ledger-mongodb")?;
        let services = app["spec"]["services"].as_array_mut();
        services.context("the fixture has no service")?.push(json!({
            "name": "python", "image": "orlop.dev/fixture-celery:1", "args": ["/app/documents.py"],
            "port": 3000, "replicas": 1, "uses": [{"name": "docs"}],
        }));
        namespace.start(&app).await?;
        let ledger = DocumentLedger::of(namespace).await?;

        figure_seconds("documents.kill.pause", ledger.kill_primary().await?);
        Database::of(namespace, "app-docs").has_nodes(3).await?;
        ledger.nothing_is_lost().await?;

        let python = SocketAddr::new(namespace.service_ip("app-python").await?, 80);
        let expected = json!({"changed": ["orders", "receipts"], "readsFromSecondary": true});
        eventually(
            WAIT_MAX,
            "PyMongo sees its transaction in a change stream",
            async || {
                let answer: Value = serde_json::from_str(&get(python, "/").await?.body)?;
                ensure!(answer == expected, "{answer}");
                Ok(())
            },
        )
        .await?;

        let operator = Operator::of(&namespace.cluster);
        eventually(
            WAIT_MAX,
            "the metrics show one primary and two secondaries",
            async || {
                let metrics = operator.metrics().await?;
                let roles = ["orlop_mongodb_primary", "orlop_mongodb_secondary"];
                let roles = roles.map(|name| metrics.sum_in(name, namespace.name()).to_string());
                ensure!(roles == ["1", "2"], "{roles:?}");
                Ok(())
            },
        )
        .await
    })
    .await
}

#[tokio::test]
async fn all_sorts_of_collections_come_back_from_a_backup_and_its_log() -> Result<()> {
    in_namespace("document-backups", async |namespace| {
        let app = DocumentHistory::application(&json!({}), &json!({}))?;
        let history = DocumentHistory::start(namespace, &app).await?;
        let database = Database::of(namespace, "app-docs");
        history.add_shapes("dumped").await?;
        database.back_up("manual").await?;
        history.add_shapes("logged").await?;
        let (state, time) = (
            history.state().await?,
            DocumentHistory::next_second().await?,
        );
        history.add_shapes("mistake").await?;

        let spec = json!({"to": {"time": time}});
        database
            .restore("before-the-mistake", spec, RestorePhase::Succeeded)
            .await?;
        history.has_state(&state).await
    })
    .await
}
