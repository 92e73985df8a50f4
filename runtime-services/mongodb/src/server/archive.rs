//! Copies the logs of all replica sets into one slice, up to one position.

use std::time::Duration;

use anyhow::{Result, ensure};
use bson::{Document, doc};
use tokio::time::Instant;

use crate::{
    catalog::Slice,
    cluster::{Cluster, ReplicaSet},
    node::Node,
    position::Position,
    store::{Store, Upload},
};

/// A member overwrites its oldest entries when its log is full. So a slice is written early when it would
/// have this part of the log.
const EARLY_PART: i64 = 8;
/// Namespaces whose entries no restore replays: users, sessions, and all of `config` but the routing tables.
const SKIPPED: &str = r"^(admin\.system\.|config\.(?!(databases|collections|chunks|tags)$))";

#[derive(Debug)]
pub(super) struct Archiver {
    pub(super) cluster: Cluster,
    /// Time at which its last slice was due, and the bytes that each shard had written to its log by then.
    last: Option<(Instant, Vec<i64>)>,
}

impl Archiver {
    pub(super) const fn new(cluster: Cluster) -> Self {
        Self {
            cluster,
            last: None,
        }
    }

    /// Whether the next slice must be written now. If that fails, the caller drops this value.
    pub(super) async fn is_due(&mut self, interval: Duration) -> Result<bool> {
        self.cluster.check().await?;
        let mut logs = Vec::new();
        for shard in &mut self.cluster.shards {
            logs.push(log_bytes(&mut shard.primary).await?);
        }
        let is_filling =
            |(before, (written, size)): (&i64, &(i64, i64))| written - before > size / EARLY_PART;
        let is_due = self.last.as_ref().is_none_or(|(at, before)| {
            at.elapsed() >= interval || before.iter().zip(&logs).any(is_filling)
        });
        if is_due {
            self.last = Some((Instant::now(), logs.into_iter().map(|it| it.0).collect()));
        }
        Ok(is_due)
    }

    /// Continues `last`. If a member has overwritten what follows it, the log in the store gets a gap.
    pub(super) async fn write(&mut self, last: Option<Slice>, store: &Store) -> Result<Slice> {
        let mut slice = self.cut(last.map_or_default(|it| it.to)).await?;
        match last {
            Some(last) if self.has_log_since(last.to).await? => slice.from = last.to,
            Some(_) => tracing::warn!("the log was overwritten before it was archived"),
            None => (),
        }
        let mut upload = store.prepare("slice")?;
        let copied = async {
            for set in self.cluster.sets() {
                copy(set, slice, &mut upload).await?;
            }
            Ok(())
        };
        let copied = copied.await;
        upload.end(copied).await?;
        let is_whole = self.has_log_since(slice.from).await?;
        ensure!(
            is_whole,
            "the log is overwritten faster than it is archived"
        );
        self.cluster.check().await?;
        store
            .publish("slice", &slice.path(&self.cluster.identity.line))
            .await?;
        Ok(slice)
    }

    /// Chooses the end of a slice, and makes the logs of all replica sets final up to there. The slice starts
    /// at its settled position, as the first one of a line does.
    async fn cut(&mut self, after: Position) -> Result<Slice> {
        let (mut settled, mut to) = (Position(u64::MAX), after);
        for set in self.cluster.sets() {
            // A transaction that has begun before the first mark is still open, or has ended before the second.
            let first = set.primary.advance(to).await?;
            let open = oldest_open_transaction(&mut set.primary).await?;
            settled = settled.min(open.map_or(first, |it| it.previous().min(first)));
            to = set.primary.advance(first).await?;
        }
        for set in self.cluster.sets() {
            set.primary.advance(to).await?;
        }
        Ok(Slice {
            from: settled,
            to,
            settled,
        })
    }

    async fn has_log_since(&mut self, from: Position) -> Result<bool> {
        for set in self.cluster.sets() {
            let query =
                doc! {"find": "oplog.rs", "limit": 1, "projection": {"ts": 1}, "$db": "local"};
            let oldest: Vec<Document> = set.primary.rows(query).await?;
            let oldest = oldest
                .first()
                .map(|it| it.get_timestamp("ts"))
                .transpose()?;
            if oldest.is_none_or(|it| Position::from(it) > from) {
                return Ok(false);
            }
        }
        Ok(true)
    }
}

async fn oldest_open_transaction(primary: &mut Node) -> Result<Option<Position>> {
    let query = doc! {
        "find": "transactions",
        "filter": {"state": {"$in": ["prepared", "inProgress"]}, "startOpTime": {"$exists": true}},
        "sort": {"startOpTime.ts": 1},
        "limit": 1,
        "$db": "config",
    };
    let oldest: Vec<Document> = primary.rows(query).await?;
    let start = |it: &Document| Ok(it.get_document("startOpTime")?.get_timestamp("ts")?.into());
    oldest.first().map(start).transpose()
}

/// Bytes that a member has written to its log since its start, and the size of that log.
async fn log_bytes(primary: &mut Node) -> Result<(i64, i64)> {
    let written = "$storageStats.wiredTiger.cursor.insert key and value bytes";
    let figures =
        doc! {"written": {"$toLong": written}, "size": {"$toLong": "$storageStats.maxSize"}};
    let stages = [
        doc! {"$collStats": {"storageStats": {}}},
        doc! {"$project": figures},
    ];
    let query =
        doc! {"aggregate": "oplog.rs", "pipeline": stages.as_slice(), "cursor": {}, "$db": "local"};
    let figures: Document = primary.rows(query).await?.pop().unwrap_or_default();
    Ok((figures.get_i64("written")?, figures.get_i64("size")?))
}

async fn copy(set: &mut ReplicaSet, slice: Slice, upload: &mut Upload) -> Result<()> {
    upload.write(&doc! {"set": &set.name}.to_vec()?).await?;
    let filter = doc! {
        "ts": {"$gt": slice.from, "$lte": slice.to},
        "op": {"$ne": "n"},
        "ns": {"$not": {"$regex": SKIPPED}},
    };
    let mut cursor = set
        .primary
        .cursor(doc! {"find": "oplog.rs", "filter": filter, "$db": "local"});
    while let Some(batch) = cursor.batch().await? {
        for entry in batch {
            upload.write(entry.as_bytes()).await?;
        }
    }
    Ok(())
}
