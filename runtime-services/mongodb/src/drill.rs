//! Tests the backups: restores the newest state into the empty members in this pod, and runs a query.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use bson::{Bson, Document, doc};
use orlop_contract::mongodb::{
    CONFIG_SET, DATABASE, DRILL_CONFIG_PORT, DRILL_ROUTER_PORT, DRILL_SHARD_PORT, DrillConfig,
    shard_name,
};
use tokio::time::{Instant, sleep};

use crate::{
    catalog::Catalog,
    cluster::Cluster,
    node::{Node, despite},
    restore::{self, Source},
    store::Store,
};

/// Longest wait for the start of one node.
const START_WAIT: Duration = Duration::from_mins(5);
const START_PAUSE: Duration = Duration::from_millis(500);

pub(crate) async fn run(config: DrillConfig) -> Result<String> {
    let mut query: Document =
        serde_json::from_str(&config.query).context("the query is no JSON object")?;
    let store = Store::open(&config.store).await?;
    let catalog = Catalog::read(&store).await?;
    let (backup, target) = catalog.latest().context("the store has no backup")?;
    let entry = assemble(config.shards).await?;
    let mut cluster = Cluster::find(&[host(DRILL_SHARD_PORT)]).await?;
    let result = restore::run(
        &Source {
            store: &store,
            catalog: &catalog,
            backup,
            target,
        },
        &mut cluster,
    )
    .await?;

    if !query.contains_key("$db") {
        query.insert("$db", DATABASE);
    }
    let mut entry = Node::open(&entry).await?;
    entry.allow_long_commands();
    ensure!(
        has_passed(&entry.ask(query).await?),
        "the query has found nothing"
    );
    Ok(result)
}

/// Joins the nodes to one database, and returns the host for its clients.
async fn assemble(shards: Option<u8>) -> Result<String> {
    let shard = |index: u8| (shard_name(index), host(DRILL_SHARD_PORT + u16::from(index)));
    let sets: Vec<_> = (0..shards.unwrap_or(1)).map(shard).collect();
    let config = shards.map(|_| (CONFIG_SET.to_owned(), host(DRILL_CONFIG_PORT)));
    for (name, host) in sets.iter().chain(&config) {
        let initiate =
            doc! {"replSetInitiate": {"_id": name, "members": [{"_id": 0, "host": host}]}};
        until_started(async || {
            let mut node = Node::open(host).await?;
            despite("AlreadyInitialized", node.send(initiate.clone()).await)?;
            let hello: Document = node.ask(doc! {"hello": 1}).await?;
            ensure!(
                hello.get_bool("isWritablePrimary")?,
                "{name} has no primary"
            );
            Ok(())
        })
        .await?;
    }
    if shards.is_none() {
        return Ok(host(DRILL_SHARD_PORT));
    }
    let router = host(DRILL_ROUTER_PORT);
    for (name, host) in &sets {
        let add = doc! {"addShard": format!("{name}/{host}"), "name": name};
        until_started(async || Node::open(&router).await?.send(add.clone()).await).await?;
    }
    Ok(router)
}

async fn until_started(attempt: impl AsyncFn() -> Result<()>) -> Result<()> {
    let deadline = Instant::now() + START_WAIT;
    loop {
        match attempt().await {
            Err(_) if Instant::now() < deadline => sleep(START_PAUSE).await,
            result => return result,
        }
    }
}

fn host(port: u16) -> String {
    format!("localhost:{port}")
}

/// A command that counts or finds must have a result. Every other one passes by its success.
fn has_passed(answer: &Document) -> bool {
    let rows = answer
        .get_document("cursor")
        .and_then(|it| it.get_array("firstBatch"));
    let rows = rows.or_else(|_| answer.get_array("values"));
    !matches!(answer.get("n"), Some(Bson::Int32(0) | Bson::Int64(0)))
        && !rows.is_ok_and(Vec::is_empty)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_query_without_a_result_fails_the_drill() {
        for (answer, expected) in [
            (doc! {"ok": 1}, true),
            (doc! {"n": 3}, true),
            (doc! {"n": 0}, false),
            (doc! {"cursor": {"firstBatch": [{}]}}, true),
            (doc! {"cursor": {"firstBatch": []}}, false),
            (doc! {"values": []}, false),
        ] {
            assert_eq!(has_passed(&answer), expected, "{answer}");
        }
    }
}
