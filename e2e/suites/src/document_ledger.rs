//! The service `ledger` of the fixture `ledger-mongodb`. It runs in the cluster and writes to a MongoDB.
//! `e2e/fixtures/jobs/documents.js` describes its requests.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, Result, ensure};
use http::Request;
use k8s_openapi::api::core::v1::Pod;
use serde::{Deserialize, de::DeserializeOwned};

use crate::{TestNamespace, WAIT_MAX, eventually, eventually_intact, process, send};

pub struct DocumentLedger {
    namespace: TestNamespace,
    address: SocketAddr,
}

/// What the ledger has seen.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct DocumentReport {
    pub acknowledged: u64,
    /// Committed transactions.
    pub transfers: u64,
    /// Operations that have ended with an error, although the driver repeats them.
    pub failed: u64,
    pub last_error: String,
    /// Pod of the primary, as the driver knows it.
    primary: Option<String>,
    /// The longest time without a write since the last call of [`DocumentLedger::pause`].
    pub pause_millis: u64,
    /// Start and end of the numbers of the entries that are acknowledged without a gap.
    ids: (u64, u64),
}

/// How the database differs from the record of the ledger.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
struct Audit {
    lost: u64,
    not_streamed: u64,
    /// Sum of all accounts, which no transfer changes.
    balance: i64,
    /// Number of the transfers in the database.
    moved: u64,
}

impl DocumentLedger {
    /// # Errors
    /// When the ledger does not write.
    pub async fn of(namespace: &TestNamespace) -> Result<Self> {
        Self::at(
            namespace,
            SocketAddr::new(namespace.service_ip("app-ledger").await?, 80),
        )
        .await
    }

    /// # Errors
    /// When the ledger at this address does not write.
    pub async fn at(namespace: &TestNamespace, address: SocketAddr) -> Result<Self> {
        let ledger = Self {
            namespace: namespace.clone(),
            address,
        };
        eventually(WAIT_MAX, "the ledger answers", async || {
            ledger.report().await
        })
        .await?;
        ledger.pause().await?;
        Ok(ledger)
    }

    /// # Errors
    /// When the ledger does not answer.
    pub async fn report(&self) -> Result<DocumentReport> {
        self.ask(Request::get("/report")).await
    }

    /// Number of the shards that have accounts.
    ///
    /// # Errors
    /// When the ledger does not answer.
    pub async fn shards(&self) -> Result<u8> {
        self.ask(Request::get("/shards")).await
    }

    /// Waits until further inserts and transfers are acknowledged. Returns the longest time without an
    /// insert since the last call.
    ///
    /// # Errors
    /// When the writes do not go on.
    pub async fn pause(&self) -> Result<Duration> {
        let before = self.report().await?;
        eventually(WAIT_MAX, "writes are acknowledged", async || {
            let now = self.report().await?;
            let goes_on =
                now.acknowledged >= before.acknowledged + 20 && now.transfers > before.transfers;
            ensure!(goes_on, "{before:?} has become {now:?}");
            Ok(())
        })
        .await?;
        let report: DocumentReport = self.ask(Request::post("/report")).await?;
        Ok(Duration::from_millis(report.pause_millis))
    }

    /// # Errors
    /// When the driver finds no primary.
    pub async fn primary(&self) -> Result<Pod> {
        eventually(WAIT_MAX, "the driver knows the primary", async || {
            let name = self.report().await?.primary.context("it knows none")?;
            Ok(self.namespace.api::<Pod>().get(&name).await?)
        })
        .await
    }

    /// Kills the primary, and returns the time without an acknowledged write.
    ///
    /// # Errors
    /// When the writes do not go on.
    pub async fn kill_primary(&self) -> Result<Duration> {
        let primary = self.primary().await?;
        self.pause().await?;
        process::kill(&primary)?;
        let pause = self.pause().await?;
        self.namespace.replace_killed(&primary).await?;
        Ok(pause)
    }

    /// Stops the writes, and checks that the database and the change stream have all acknowledged ones,
    /// and that each transaction is whole.
    ///
    /// # Errors
    /// When a write is lost.
    pub async fn nothing_is_lost(&self) -> Result<DocumentReport> {
        self.audit("/audit", true).await
    }

    /// The same without the change stream, which MongoDB may end when a shard is removed. It also checks
    /// the entries of an earlier ledger.
    ///
    /// # Errors
    /// When a write is lost.
    pub async fn nothing_is_lost_after(
        &self,
        earlier: Option<&DocumentReport>,
    ) -> Result<DocumentReport> {
        let (from, to) = earlier.map_or((0, 0), |it| it.ids);
        self.audit(&format!("/audit?from={from}&to={to}"), false)
            .await
    }

    async fn audit(&self, path: &str, needs_stream: bool) -> Result<DocumentReport> {
        eventually_intact(WAIT_MAX, "every acknowledged write is stored", async || {
            let audit: Audit = self.ask(Request::post(path)).await?;
            let report = self.report().await?;
            let is_whole = audit.balance == 0 && audit.moved >= report.transfers;
            let is_streamed = audit.not_streamed == 0 || !needs_stream;
            ensure!(
                is_whole && is_streamed && audit.lost == 0,
                "{audit:?} after {report:?}"
            );
            Ok(report)
        })
        .await
    }

    async fn ask<T: DeserializeOwned>(&self, request: http::request::Builder) -> Result<T> {
        let response = send(self.address, request.body(String::new())?).await?;
        ensure!(response.status.is_success(), "{}", response.body);
        Ok(serde_json::from_str(&response.body)?)
    }
}
