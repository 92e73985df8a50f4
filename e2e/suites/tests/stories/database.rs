//! A database keeps its rows and credentials.

use std::time::Duration;

use anyhow::{Result, ensure};
use orlop_suites::{WAIT_MAX, eventually, eventually_intact, fixture, in_namespace};
use tokio_postgres::{Client, NoTls};

use crate::data_tier::DataTier;

const ROWS: i64 = 1000;
/// Three Secrets, a ConfigMap, two Services and a StatefulSet.
const OBJECTS: usize = 7;

#[tokio::test]
async fn deleted_objects_of_a_database_are_created_again_and_rows_are_kept() -> Result<()> {
    in_namespace("database", async |namespace| {
        let tier = DataTier::start(namespace, fixture("database")?).await?;
        write_rows(&tier).await?;
        let password = tier.secret("binding", "password").await?;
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

/// Connects with the values of the Secret `<name>-binding`.
async fn connect(tier: &DataTier<'_>) -> Result<Client> {
    let (client, connection) = tokio_postgres::Config::new()
        .host(tier.address().await?.to_string())
        .user(tier.secret("binding", "username").await?)
        .password(tier.secret("binding", "password").await?)
        .dbname(tier.secret("binding", "database").await?)
        .connect_timeout(Duration::from_secs(10))
        .connect(NoTls)
        .await?;
    // The task ends with the client. An error reaches the statement that runs.
    tokio::spawn(connection);
    Ok(client)
}
