//! The client of a life. `e2e/fixtures/jobs/witness.js` connects to the data service, and this side keeps the
//! record of what was acknowledged.

use std::{
    collections::{BTreeMap, BTreeSet},
    mem::swap,
    net::SocketAddr,
    ops::Range,
    sync::Arc,
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use http::Request;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Secret;
use orlop_contract::queue::ADMIN_USER;
use orlop_suites::{TestNamespace, WAIT_MAX, eventually, fixture, lives::Ledger, send};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};
use tokio::{
    sync::{Mutex, MutexGuard},
    time::sleep,
};

/// Numbers in one write. They reach several shards and partitions.
const BATCH: u64 = 6;
/// Each write has a new connection, which costs the data service more than the write itself.
const PAUSE: Duration = Duration::from_secs(2);

/// By pool and number, how often a job was done.
pub(crate) type Runs = BTreeMap<String, BTreeMap<u64, u32>>;

#[derive(Clone)]
pub(crate) struct Witness {
    namespace: TestNamespace,
    address: SocketAddr,
    /// Locked during a write, so that no acknowledgement arrives after a step has corrected the ledger.
    book: Arc<Mutex<Book>>,
}

#[derive(Default)]
pub(crate) struct Book {
    tier: String,
    pub(crate) ledger: Ledger,
    /// The ledger under the other name of the data service.
    pub(crate) renamed: Ledger,
    /// The number of the next write.
    pub(crate) next: u64,
    /// During a restore, nobody knows which data a write would reach.
    pub(crate) is_paused: bool,
}

/// What a client finds in a data service.
#[derive(Debug, Deserialize)]
pub(crate) struct Content {
    pub(crate) numbers: BTreeSet<u64>,
    /// The copies that the engine counts. `None` for a cache.
    pub(crate) copies: Option<usize>,
    /// The values with which the engine runs, by the paths of their fields.
    #[serde(default)]
    pub(crate) settings: BTreeMap<String, Value>,
}

impl Witness {
    pub(crate) async fn start(namespace: &TestNamespace, tier: &str) -> Result<Self> {
        namespace.start(&fixture("witness")?).await?;
        let book = Book {
            tier: tier.to_owned(),
            ..Book::default()
        };
        Ok(Self {
            namespace: namespace.clone(),
            address: SocketAddr::new(namespace.service_ip("witness").await?, 80),
            book: Arc::new(Mutex::new(book)),
        })
    }

    pub(crate) async fn book(&self) -> MutexGuard<'_, Book> {
        self.book.lock().await
    }

    pub(crate) async fn follow_rename(&self, tier: &str) {
        let book = &mut *self.book().await;
        swap(&mut book.ledger, &mut book.renamed);
        tier.clone_into(&mut book.tier);
    }

    /// Writes during all steps.
    pub(crate) async fn keep_writing(&self) -> ! {
        let mut was_failing = false;
        loop {
            sleep(PAUSE).await;
            let mut book = self.book().await;
            if book.is_paused {
                continue;
            }
            // The steps cause failures. The checks decide whether writes must work.
            let failure = self.write_to(&mut book, false).await.err();
            if let Some(error) = failure.as_ref().filter(|_| !was_failing) {
                println!("  writes fail at {:.0}: {error}", Timestamp::now());
            }
            was_failing = failure.is_some();
        }
    }

    /// Writes with a new client. `fails`: whether the pool `first` refuses these jobs once.
    pub(crate) async fn write(&self, fails: bool) -> Result<Range<u64>> {
        self.write_to(&mut *self.book().await, fails).await
    }

    async fn write_to(&self, book: &mut Book, fails: bool) -> Result<Range<u64>> {
        let numbers = book.next..book.next + BATCH;
        book.next = numbers.end;
        let binding = self.binding(&book.tier).await?;
        let body = json!({"binding": binding, "numbers": numbers.clone().collect::<Vec<_>>(), "fails": fails});
        self.ask::<()>("/write", &body).await?;
        book.ledger.acknowledge(numbers.clone(), Timestamp::now());
        Ok(numbers)
    }

    /// Reads all numbers of a data service, as soon as that works.
    pub(crate) async fn read(&self, tier: &str) -> Result<Content> {
        eventually(WAIT_MAX, "a new client reads", async || {
            let binding = self.binding(tier).await?;
            if binding.contains_key("volume") {
                return self.ask("/read", &json!({"binding": binding})).await;
            }
            // Only the administrator of a RabbitMQ can count the copies of a queue.
            let password = self
                .secret(&format!("{tier}-auth"))
                .await?
                .remove("admin-password");
            let admin = password.map(|password| format!("{ADMIN_USER}:{password}"));
            self.ask("/read", &json!({"binding": binding, "admin": admin}))
                .await
        })
        .await
    }

    /// Without the runs of the last `recent`.
    pub(crate) async fn runs(&self, recent: Duration) -> Result<Runs> {
        self.ask("/runs", &json!({"secondsAgo": recent.as_secs()}))
            .await
    }

    /// Only the name of a shared volume has a dot. It has no Secret with a binding.
    async fn binding(&self, tier: &str) -> Result<BTreeMap<String, String>> {
        if tier.contains('.') {
            return Ok(serde_json::from_value(
                json!({"type": "files", "volume": tier}),
            )?);
        }
        self.secret(&format!("{tier}-binding")).await
    }

    pub(crate) async fn secret(&self, name: &str) -> Result<BTreeMap<String, String>> {
        let secret = self.namespace.api::<Secret>().get_opt(name).await?;
        let entries = secret
            .with_context(|| format!("{name} does not exist"))?
            .data;
        let entries = entries.into_iter().flatten();
        entries
            .map(|(key, value)| Ok((key, String::from_utf8(value.0)?)))
            .collect()
    }

    async fn ask<T: DeserializeOwned>(&self, path: &str, body: &Value) -> Result<T> {
        let mut address = self.address;
        if body["binding"]["type"] == "files" {
            address.set_ip(self.namespace.service_ip("app-files").await?);
        }
        let response = send(address, Request::post(path).body(body.to_string())?).await?;
        ensure!(response.status.is_success(), "{}", response.body);
        Ok(serde_json::from_str(&response.body)?)
    }
}
