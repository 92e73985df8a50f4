//! An API reads from standbys, and each client still sees its own writes.

use std::{
    net::SocketAddr,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use anyhow::{Result, ensure};
use futures::future::{try_join, try_join_all};
use http::Request;
use orlop_suites::{
    Response, WAIT_MAX,
    database::{Database, Ledger},
    eventually, figure, fixture, get, in_namespace, send, soak_value,
};
use serde_json::{Value, json};
use tokio::time::{MissedTickBehavior, interval};

const READS: &str = "ORLOP_READS";
const CLIENTS: usize = 4;
const READS_PER_WRITE: u64 = 10;
/// A closed connection keeps its port for a minute, and Linux has 28,232 ports for clients. With this time between the
/// writes of a client, all clients use at most 22,000.
const WRITE_INTERVAL: Duration = Duration::from_millis(120);
/// Switchovers during the first half of the reads, and kills of the primary during the second.
const FAILOVERS: u64 = 3;

#[derive(Default)]
struct Counts {
    reads: AtomicU64,
    failed: AtomicU64,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes minutes: cargo xtask soak database"]
async fn no_client_of_an_api_misses_its_own_write_and_a_switchover_fails_no_request() -> Result<()>
{
    in_namespace("own-writes", async |namespace| {
        let mut platform = fixture("api-on-external-database")?;
        platform["metadata"]["name"] = json!("own");
        platform["spec"]["databases"] = json!([{"name": "db", "postgres": {"standbys": 2}}]);
        platform["spec"]["apis"][0]["replicas"] = json!(2);
        namespace.start(&platform).await?;
        let (database, edge) = (
            Database::of(namespace, "own-db"),
            namespace.edge_address("own").await?,
        );
        let ledger = Ledger::create(&database.connect("uri").await?).await?;
        let _writer = ledger.writer(database.access("uri").await?);
        let (counts, reads) = (Counts::default(), soak_value(READS, 100_000_u64)?);
        let share = reads / (2 * FAILOVERS);
        for round in 1..=2 * FAILOVERS {
            database.has_nodes(3).await?;
            database.has_quorum(2).await?;
            let until = AtomicU64::new(u64::MAX);
            let failover = async {
                if round <= FAILOVERS {
                    ledger
                        .pause_around(async || database.request_switchover().await)
                        .await?;
                } else {
                    database.kill_primary(&ledger).await?;
                }
                until.store(
                    (round * share + 1).max(counts.reads.load(Ordering::Relaxed) + 100),
                    Ordering::Relaxed,
                );
                Ok(())
            };
            let clients = (0..CLIENTS).map(|_| client(edge, &counts, &until));
            try_join(try_join_all(clients), failover).await?;
            let failed = counts.failed.load(Ordering::Relaxed);
            ensure!(
                round > FAILOVERS || failed == 0,
                "a switchover has failed {failed} requests"
            );
        }
        figure("own-writes.reads", counts.reads.into_inner(), "reads");
        figure(
            "own-writes.failed-in-kills",
            counts.failed.into_inner(),
            "requests",
        );
        let standby = database.connect("read-uri").await?;
        let sessions = "select from pg_stat_activity where pg_is_in_recovery() \
            and usename = user and pid <> pg_backend_pid()";
        eventually(WAIT_MAX, "the API uses a standby", async || {
            get(edge, "/api/receipts").await?;
            ensure!(
                !standby.query(sessions, &[]).await?.is_empty(),
                "it has no session there"
            );
            Ok(())
        })
        .await
    })
    .await
}

/// Creates rows, and reads each one at once. Every request has a new connection.
async fn client(edge: SocketAddr, counts: &Counts, until: &AtomicU64) -> Result<()> {
    let has_failed = |response: &Response| {
        let has_failed = response.status.is_server_error();
        if has_failed {
            println!("{} {}", response.status, response.body);
            counts.failed.fetch_add(1, Ordering::Relaxed);
        }
        has_failed
    };
    let mut writes = interval(WRITE_INTERVAL);
    writes.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while counts.reads.load(Ordering::Relaxed) < until.load(Ordering::Relaxed) {
        writes.tick().await;
        let receipt = json!({"payer": counts.reads.load(Ordering::Relaxed).to_string()});
        let request = Request::post("/api/receipts").header("content-type", "application/json");
        let created = send(edge, request.body(receipt.to_string())?).await?;
        if has_failed(&created) {
            continue;
        }
        ensure!(created.status == 201, "{created:?}");
        for _ in 0..READS_PER_WRITE {
            let read = get(edge, created.header("location")).await?;
            if !has_failed(&read) {
                ensure!(read.status == 200, "a client misses its write: {read:?}");
                let row: Value = serde_json::from_str(&read.body)?;
                ensure!(row["payer"] == receipt["payer"], "{row}");
                counts.reads.fetch_add(1, Ordering::Relaxed);
            }
        }
    }
    Ok(())
}
