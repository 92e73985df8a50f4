//! A service that writes to a MongoDB on request, and compares a restored database with its record.
//! `e2e/fixtures/jobs/history.js` describes its requests.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Result, ensure};
use http::Request;
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};

use crate::{TestNamespace, WAIT_MAX, eventually, fixture, http::send_within, observe_for, with};

pub struct DocumentHistory {
    address: SocketAddr,
}

/// How the transfers in the database compare with those that were made until a time.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Comparison {
    pub stored: u64,
    /// Transactions that had begun, but were not acknowledged yet.
    pub under_way: u64,
    /// Number of the shards that have accounts.
    pub shards: u8,
    missing: u64,
    later: u64,
    /// Accounts whose balance does not follow from the stored transfers.
    wrong_accounts: u64,
}

impl DocumentHistory {
    /// An application with the service and the database `app-docs`, which has one member and these fields.
    ///
    /// # Errors
    /// When the fixture cannot be read.
    pub fn application(mongodb: &Value, backup: &Value) -> Result<Value> {
        let mut app = with(
            fixture("ledger-mongodb")?,
            "/spec/services/0/args",
            json!(["/app/history.js"]),
        )?;
        app["spec"]["services"][0]["routes"] = json!([{"name": "root", "path": "/"}]);
        let database = &mut app["spec"]["databases"][0];
        (database["mongodb"]["members"], database["backup"]) = (json!(1), backup.clone());
        for (name, value) in mongodb.as_object().into_iter().flatten() {
            database["mongodb"][name] = value.clone();
        }
        Ok(app)
    }

    /// Starts the application. Requests go through its edge, so it can be isolated.
    ///
    /// # Errors
    /// When it does not become ready.
    pub async fn start(namespace: &TestNamespace, app: &Value) -> Result<Self> {
        namespace.start(app).await?;
        let history = Self {
            address: namespace.edge_address("app").await?,
        };
        history.state().await?;
        Ok(history)
    }

    /// Makes transfers while `during` runs.
    ///
    /// # Errors
    /// When that fails, or a transfer.
    pub async fn with_transfers<T>(&self, during: impl Future<Output = Result<T>>) -> Result<T> {
        self.ask::<()>(Request::post("/start")).await?;
        let result = during.await?;
        self.ask::<()>(Request::post("/stop")).await?;
        Ok(result)
    }

    /// Fills the database `name` with all sorts of collections, indexes and changes.
    ///
    /// # Errors
    /// When MongoDB refuses one of them.
    pub async fn add_shapes(&self, name: &str) -> Result<()> {
        self.ask(Request::post(format!("/shapes?name={name}")))
            .await
    }

    /// Tries `count` seeded operations of all sorts, and returns how many MongoDB has accepted.
    ///
    /// # Errors
    /// When the database does not answer.
    pub async fn generate(&self, seed: u64, count: u32, may_rename: bool) -> Result<u32> {
        self.ask(Request::post(format!(
            "/generate?seed={seed}&count={count}&mayRename={may_rename}"
        )))
        .await
    }

    /// The [state](Self::state), once the secondaries have the same one as the primary.
    ///
    /// # Errors
    /// When they keep another.
    pub async fn state_of_secondaries(&self) -> Result<Value> {
        eventually(WAIT_MAX, "a secondary has caught up", async || {
            let state = self.ask(Request::get("/state?from=secondary")).await?;
            self.has_state(&state).await.map(|()| state)
        })
        .await
    }

    /// Options, indexes and a hash of the documents of each collection.
    ///
    /// # Errors
    /// When the database does not answer in time.
    pub async fn state(&self) -> Result<Value> {
        eventually(WAIT_MAX, "the state is read", async || {
            self.ask(Request::get("/state")).await
        })
        .await
    }

    /// # Errors
    /// When the database has another state.
    pub async fn has_state(&self, expected: &Value) -> Result<()> {
        let found = self.state().await?;
        ensure!(
            found == *expected,
            "the database has {found}, and not {expected}"
        );
        Ok(())
    }

    /// Waits for the next whole second, which a restore can reach exactly, and returns it.
    ///
    /// # Errors
    /// When the clock is out of range.
    pub async fn next_second() -> Result<Timestamp> {
        let next = Timestamp::from_second(Timestamp::now().as_second() + 1)?;
        let left = Timestamp::now()
            .duration_until(next)
            .max(SignedDuration::ZERO);
        observe_for(Duration::try_from(left)?, "the second ends").await;
        Ok(next)
    }

    /// # Errors
    /// Unless the database has exactly the transfers of this time, and each of them as a whole.
    pub async fn has_transfers_of(&self, time: Timestamp) -> Result<Comparison> {
        let path = format!("/compare?at={}", time.as_millisecond());
        let found: Comparison = eventually(WAIT_MAX, "the transfers are read", async || {
            self.ask(Request::get(&path)).await
        })
        .await?;
        let differences = found.missing + found.later + found.wrong_accounts;
        ensure!(differences == 0 && found.stored > 0, "at {time}: {found:?}");
        Ok(found)
    }

    async fn ask<T: DeserializeOwned>(&self, request: http::request::Builder) -> Result<T> {
        let response = send_within(WAIT_MAX, self.address, request.body(String::new())?).await?;
        ensure!(response.status.is_success(), "{}", response.body);
        Ok(serde_json::from_str(&response.body)?)
    }
}
