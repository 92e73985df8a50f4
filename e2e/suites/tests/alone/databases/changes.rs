//! Planned changes of a database lose no write, and its clients get what the spec asks for.

use anyhow::{Result, ensure};
use jiff::Timestamp;
use k8s_openapi::api::{core::v1::Pod, rbac::v1::Role};
use kube::{ResourceExt as _, api::EvictParams};
use orlop_suites::{
    WAIT_MAX,
    database::{Database, connect},
    eventually, figure_seconds, in_namespace, wait_for_reason,
};
use serde_json::json;

use super::{manifest, start};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn settings_drains_and_the_removal_of_standbys_lose_no_write() -> Result<()> {
    in_namespace("database-changes", async |namespace| {
        let mut manifest = manifest("database", 2, None)?;
        let (database, ledger) = start(namespace, &manifest).await?;
        let access = database.access("uri").await?;
        database.has_quorum(2).await?;
        let _writer = ledger.writer(access.clone());

        let began = Timestamp::now();
        let postgres = &mut manifest["spec"]["postgres"];
        postgres["parameters"] = json!({"Work_Mem": "7MB", "max_connections": "57"});
        postgres["extensions"] = json!(["vector", "pg_trgm"]);
        postgres["pooler"] = json!({"connections": 2});
        namespace.start(&manifest).await?;
        figure_seconds("changes.settings.pause", ledger.longest_pause(began));
        has_settings(&database).await?;
        verifies_the_certificate(&database).await?;

        database.has_quorum(2).await?;
        let (pods, primary) = (namespace.api::<Pod>(), database.primary().await?.name_any());
        let evict = async || {
            Ok(pods
                .evict(&primary, &EvictParams::default())
                .await
                .map(drop)?)
        };
        figure_seconds("changes.drain.pause", ledger.pause_around(evict).await?);
        database.has_nodes(3).await?;
        database.has_quorum(2).await?;
        if database.primary().await?.name_any() == "database-0" {
            ledger
                .pause_around(async || database.request_switchover().await)
                .await?;
        }

        manifest["spec"]["postgres"]["standbys"] = json!(0);
        namespace.apply(&manifest).await?;
        database.has_nodes(1).await?;
        eventually(WAIT_MAX, "Patroni's rights are removed", async || {
            let role = namespace.api::<Role>().get_opt("database-patroni").await?;
            ensure!(role.is_none(), "they are there");
            Ok(())
        })
        .await?;
        // The remaining node must be able to get a new pod without them.
        namespace.kubectl("delete pod database-0").await?;
        ledger.next_moment().await?;
        ledger.verify(&access).await?;

        manifest["spec"]["postgres"]["parameters"]["work_mem"] = json!("much");
        manifest["spec"]["postgres"]["standbys"] = json!(1);
        namespace.apply(&manifest).await?;
        wait_for_reason(namespace, &manifest, "InvalidSpec", &["work_mem"], WAIT_MAX).await?;
        database.has_quorum(1).await?;
        database.kill_primary(&ledger).await?;
        ledger.verify(&access).await.map(drop)
    })
    .await
}

async fn has_settings(database: &Database) -> Result<()> {
    let query = "select current_setting('work_mem') || ' ' || current_setting('max_connections') \
        || ' ' || ('[0,3]'::vector <-> '[4,0]') || ' ' || similarity('a', 'a')";
    for key in ["uri", "read-uri", "pooled-uri"] {
        // A lower limit of connections needs one more restart of each node.
        eventually(WAIT_MAX, format!("'{key}' has the settings"), async || {
            let client = database.connect(key).await?;
            let found: String = client.query_one(query, &[]).await?.try_get(0)?;
            ensure!(found == "7MB 57 5 1", "it has {found}");
            Ok(())
        })
        .await?;
    }
    // More clients than the pool has connections.
    let (pooled, mut clients) = (database.access("pooled-uri").await?, Vec::new());
    for _ in 0..100 {
        clients.push(connect(&pooled).await?);
    }
    for client in &clients {
        client.query_one("select 1", &[]).await?;
    }
    Ok(())
}

/// libpq checks the host name against the authority of the binding.
async fn verifies_the_certificate(database: &Database) -> Result<()> {
    let script = r#"printf %s "$1" > /tmp/ca.crt && psql "$2?sslmode=verify-full&sslrootcert=/tmp/ca.crt" -Atc 'select 42'"#;
    let (namespace, authority) = (&database.namespace, database.binding("ca.crt").await?);
    for key in ["uri", "read-uri", "pooled-uri"] {
        let uri = database.binding(key).await?;
        let command = ["sh", "-c", script, "sh", &authority, &uri];
        eventually(WAIT_MAX, format!("psql verifies '{key}'"), async || {
            let answer = namespace.exec("database-0", &command).await?;
            ensure!(answer.trim() == "42", "{answer}");
            Ok(())
        })
        .await?;
    }
    Ok(())
}
