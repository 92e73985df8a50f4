//! How each engine gets its rows. Both have the same memory limit in the small and in the large run.

use std::{net::SocketAddr, ops::Range, time::Duration};

use anyhow::{Context as _, Result, ensure};
use http::Request;
use orlop_suites::{
    DocumentLedger, TestNamespace, WAIT_MAX,
    database::{Database, Ledger, Writer, connect, small},
    fixture, send_within, with,
};
use serde_json::{Value, json};
use tokio::time::timeout;
use tokio_postgres::Config;

/// A connection to a killed primary may never get an answer.
const INSERT_MAX: Duration = Duration::from_secs(30);

pub(super) trait Engine: Sized {
    const NAME: &str;
    /// Name of the DatabaseTier.
    const DATABASE: &str;

    /// Starts one member with backups, and the ledger.
    async fn start(namespace: &TestNamespace, storage: &str) -> Result<Self>;
    /// The manifest with three members.
    fn with_members(&self) -> Result<Value>;
    /// Inserts the rows with these numbers that are missing.
    async fn insert(&self, rows: Range<u32>) -> Result<()>;
    async fn count(&self) -> Result<u32>;
    /// Returns the time without a write.
    async fn kill_primary(&self) -> Result<Duration>;
    /// Compares the database with the ledger.
    async fn has_all_writes(&mut self) -> Result<()>;
}

pub(super) struct Postgres {
    manifest: Value,
    database: Database,
    access: Config,
    ledger: Ledger,
    writer: Option<Writer>,
}

impl Engine for Postgres {
    const NAME: &str = "postgres";
    const DATABASE: &str = "database";

    async fn start(namespace: &TestNamespace, storage: &str) -> Result<Self> {
        let mut manifest = small::manifest(Self::DATABASE, 0, Some(json!({})))?;
        manifest["spec"]["postgres"]["storage"] = json!(storage);
        manifest["spec"]["postgres"]["resources"]["limits"]["memory"] = json!("512Mi");
        let (database, ledger) = small::start(namespace, &manifest).await?;
        let access = database.access("uri").await?;
        let create = "create table bulk (number int primary key, text text)";
        connect(&access).await?.batch_execute(create).await?;
        let writer = Some(ledger.writer(access.clone()));
        Ok(Self {
            manifest,
            database,
            access,
            ledger,
            writer,
        })
    }

    fn with_members(&self) -> Result<Value> {
        with(self.manifest.clone(), "/spec/postgres/standbys", json!(2))
    }

    async fn insert(&self, Range { start, end }: Range<u32>) -> Result<()> {
        let insert = format!(
            "insert into bulk select number, left(repeat(encode(sha512(int4send(number)), 'hex'), 8), 968) \
             from generate_series({start}, {end} - 1) number on conflict do nothing"
        );
        Ok(timeout(
            INSERT_MAX,
            connect(&self.access).await?.batch_execute(&insert),
        )
        .await??)
    }

    async fn count(&self) -> Result<u32> {
        let row = connect(&self.access)
            .await?
            .query_one("select count(*) from bulk", &[])
            .await?;
        Ok(row.try_get::<_, i64>(0)?.try_into()?)
    }

    async fn kill_primary(&self) -> Result<Duration> {
        self.database.kill_primary(&self.ledger).await
    }

    async fn has_all_writes(&mut self) -> Result<()> {
        self.writer = None;
        self.ledger.verify(&self.access).await.map(drop)
    }
}

pub(super) struct MongoDb {
    manifest: Value,
    bulk: SocketAddr,
    ledger: DocumentLedger,
}

impl MongoDb {
    async fn ask(&self, limit: Duration, request: http::request::Builder) -> Result<u32> {
        let response = send_within(limit, self.bulk, request.body(String::new())?).await?;
        ensure!(response.status.is_success(), "{}", response.body);
        Ok(response.body.parse()?)
    }
}

impl Engine for MongoDb {
    const NAME: &str = "mongodb";
    const DATABASE: &str = "app-docs";

    async fn start(namespace: &TestNamespace, storage: &str) -> Result<Self> {
        let mut manifest = fixture("ledger-mongodb")?;
        manifest["spec"]["databases"][0] =
            json!({"name": "docs", "mongodb": {"members": 1, "storage": storage}, "backup": {}});
        let mut bulk = manifest["spec"]["services"][0].clone();
        (bulk["name"], bulk["args"]) = (json!("bulk"), json!(["/app/bulk.js"]));
        manifest["spec"]["services"]
            .as_array_mut()
            .context("the fixture has no service")?
            .push(bulk);
        namespace.start(&manifest).await?;
        Ok(Self {
            manifest,
            bulk: SocketAddr::new(namespace.service_ip("app-bulk").await?, 80),
            ledger: DocumentLedger::of(namespace).await?,
        })
    }

    fn with_members(&self) -> Result<Value> {
        with(
            self.manifest.clone(),
            "/spec/databases/0/mongodb/members",
            json!(3),
        )
    }

    async fn insert(&self, Range { start, end }: Range<u32>) -> Result<()> {
        self.ask(
            INSERT_MAX,
            Request::post(format!("/?from={start}&to={end}")),
        )
        .await
        .map(drop)
    }

    async fn count(&self) -> Result<u32> {
        self.ask(WAIT_MAX, Request::get("/")).await
    }

    async fn kill_primary(&self) -> Result<Duration> {
        self.ledger.kill_primary().await
    }

    async fn has_all_writes(&mut self) -> Result<()> {
        self.ledger.nothing_is_lost().await.map(drop)
    }
}
