//! A database keeps its rows and credentials, and its volume follows the spec.

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::ResourceExt as _;
use orlop_suites::{
    WAIT_MAX,
    database::{self, Database},
    eventually, eventually_intact, fixture, in_namespace, wait_for_reason, with,
};
use serde_json::json;
use tokio_postgres::Client;

use crate::data_tier::DataTier;

const POD: &str = "database-0";
const CLAIM: &str = "data-database-0";
const ROWS: i64 = 1000;
/// Four Secrets, a ConfigMap, three Services and a StatefulSet.
const OBJECTS: usize = 9;

#[tokio::test]
async fn a_database_grows_gets_deleted_objects_again_and_keeps_its_rows() -> Result<()> {
    in_namespace("database", async |namespace| {
        let tier = DataTier::start(namespace, fixture("database")?).await?;
        write_rows(&tier).await?;
        let password = tier.secret("binding", "password").await?;
        for other in ["'other'", "null"] {
            let change = format!("alter role current_user password {other}");
            connect(&tier).await?.batch_execute(&change).await?;
            eventually(WAIT_MAX, "the binding works again", async || {
                connect(&tier).await
            })
            .await?;
        }
        // PostgreSQL refuses `allow_connections false` for the database of the session.
        let close = "alter database app connection limit 0; revoke connect on database app from public, app";
        connect(&tier).await?.batch_execute(close).await?;
        ensure!(connect(&tier).await.is_err(), "the database is open");
        eventually(WAIT_MAX, "it is open again", async || connect(&tier).await).await?;
        grows_without_a_restart(&tier).await?;
        tier.recreates_deleted_objects(OBJECTS).await?;
        has_all_rows(&tier, &password).await
    })
    .await
}

#[tokio::test]
async fn a_database_that_is_created_again_has_its_rows_and_credentials() -> Result<()> {
    in_namespace("new-database", async |namespace| {
        let tier = DataTier::start(namespace, fixture("database")?).await?;
        write_rows(&tier).await?;
        let password = tier.secret("binding", "password").await?;
        let superuser = tier.secret("auth", "superuser-password").await?;

        tier.delete().await?;
        let claims = tier.volume_claims().await?;
        ensure!(claims == 1, "{claims} volumes are left");

        tier.create().await?;
        let after = tier.secret("auth", "superuser-password").await?;
        ensure!(after == superuser, "the superuser has another password");
        has_all_rows(&tier, &password).await
    })
    .await
}

#[tokio::test]
async fn a_wrong_storage_class_is_corrected_by_the_command_in_the_status() -> Result<()> {
    in_namespace("storage-class", async |namespace| {
        let mut manifest = fixture("database")?;
        manifest["spec"]["postgres"]["storageClassName"] = json!("misspelled");
        namespace.apply(&manifest).await?;
        wait_for_reason(namespace, &manifest, "VolumePending", &[], WAIT_MAX).await?;

        manifest["spec"]["postgres"]["storageClassName"] = json!("local");
        namespace.apply(&manifest).await?;
        let start = "`kubectl ";
        let status =
            wait_for_reason(namespace, &manifest, "VolumePending", &[start], WAIT_MAX).await?;
        let command = status
            .message
            .split(start)
            .nth(1)
            .and_then(|it| it.split('`').next());
        let command = command.context("the message has no command")?;
        namespace.kubectl(command).await?;

        let tier = DataTier::start(namespace, manifest).await?;
        write_rows(&tier).await?;
        let claims = namespace.api::<PersistentVolumeClaim>();
        let class = claims
            .get(CLAIM)
            .await?
            .spec
            .and_then(|it| it.storage_class_name);
        ensure!(
            class.as_deref() == Some("local"),
            "the claim has the class {class:?}"
        );
        Ok(())
    })
    .await
}

async fn grows_without_a_restart(tier: &DataTier<'_>) -> Result<()> {
    let pods = tier.namespace.api::<Pod>();
    let before = pods.get(POD).await?.uid();
    let larger = with(fixture("database")?, "/spec/postgres/storage", json!("2Gi"))?;
    tier.namespace.apply(&larger).await?;
    eventually(WAIT_MAX, "the volume has grown", async || {
        let object = tier.object().await?;
        let reported = &object.data["status"]["effective"]["storage"];
        ensure!(reported == "2Gi", "the status has {reported}");
        Ok(())
    })
    .await?;
    tier.ready().await?;
    let claim = tier
        .namespace
        .api::<PersistentVolumeClaim>()
        .get(CLAIM)
        .await?;
    let capacity = json!(claim.status)["capacity"]["storage"].take();
    ensure!(capacity == "2Gi", "the claim has {capacity}");
    ensure!(pods.get(POD).await?.uid() == before, "the pod was replaced");
    Ok(())
}

async fn write_rows(tier: &DataTier<'_>) -> Result<()> {
    // A node may learn the Service's address later than the database is ready.
    let rows = eventually(WAIT_MAX, "rows are written", async || {
        let client = connect(tier).await?;
        client
            .batch_execute("create table if not exists entry (number bigint primary key)")
            .await?;
        let write = "insert into entry select generate_series(1, $1::bigint)";
        Ok(client.execute(write, &[&ROWS]).await?)
    })
    .await?;
    ensure!(i64::try_from(rows)? == ROWS, "{rows} rows were written");
    Ok(())
}

/// Checks that users still have this password, and that all rows are there.
async fn has_all_rows(tier: &DataTier<'_>, password: &str) -> Result<()> {
    let now = tier.secret("binding", "password").await?;
    ensure!(now == password, "users have another password");
    let rows: i64 = eventually_intact(WAIT_MAX, "rows are read", async || {
        let client = connect(tier).await?;
        let row = client.query_one("select count(*) from entry", &[]).await?;
        Ok(row.try_get(0)?)
    })
    .await?;
    ensure!(rows == ROWS, "{rows} of {ROWS} rows are there");
    Ok(())
}

async fn connect(tier: &DataTier<'_>) -> Result<Client> {
    database::connect(
        &Database::of(tier.namespace, "database")
            .access("uri")
            .await?,
    )
    .await
}
