//! Decides which entries of the log of one replica set belong to the restored state.
//!
//! A transaction over several shards first writes its operations to the log of each shard, and later an entry
//! with its result. These entries have different positions on each shard. But all of them name the same
//! position as the one of the commit, and only that one is compared with the target.

use std::collections::HashMap;

use anyhow::{Context as _, Result};
use bson::{RawBsonRef, RawDocument, RawDocumentBuf};

use crate::{node::documents, position::Position};

/// Session and number of a transaction.
type Key = (Vec<u8>, Option<i64>);

#[derive(Debug)]
pub(super) struct Transactions {
    /// The dump has all changes up to here.
    dumped: Position,
    target: Position,
    /// Position of the last entry, because two slices may overlap.
    seen: Position,
    /// The operations of the transactions that have no result yet.
    open: HashMap<Key, Vec<RawDocumentBuf>>,
}

impl Transactions {
    pub(super) fn new(dumped: Position, target: Position) -> Self {
        Self {
            dumped,
            target,
            seen: Position::default(),
            open: HashMap::new(),
        }
    }

    /// The operations to apply for the next entry of the log.
    pub(super) fn operations(&mut self, entry: &RawDocument) -> Result<Vec<RawDocumentBuf>> {
        let at = Position::from(entry.get_timestamp("ts")?);
        if at <= self.seen {
            return Ok(Vec::new());
        }
        self.seen = at;
        let body = entry.get_document("o")?;
        let has = |flag| anyhow::Ok(body.get(flag)?.and_then(RawBsonRef::as_bool) == Some(true));
        let (operations, committed) = match super::apply::command(entry)?.map(|(name, _)| name) {
            Some("applyOps") => {
                let mut all = self.open.remove(&key(entry)?).unwrap_or_default();
                all.extend(documents(body.get_array("applyOps")?)?);
                if has("partialTxn")? || has("prepare")? {
                    self.open.insert(key(entry)?, all);
                    return Ok(Vec::new());
                }
                (Some(all), at)
            }
            Some("commitTransaction") => (
                self.open.remove(&key(entry)?),
                body.get_timestamp("commitTimestamp")?.into(),
            ),
            Some("abortTransaction") => {
                self.open.remove(&key(entry)?);
                return Ok(Vec::new());
            }
            _ => (Some(vec![entry.to_owned()]), at),
        };
        if at <= self.dumped || committed > self.target {
            return Ok(Vec::new());
        }
        operations.context("the log has the end of a transaction without its start")
    }
}

fn key(entry: &RawDocument) -> Result<Key> {
    let session = entry.get("lsid")?.and_then(RawBsonRef::as_document);
    let number = entry.get("txnNumber")?.and_then(RawBsonRef::as_i64);
    Ok((session.map_or_default(|it| it.as_bytes().to_vec()), number))
}

#[cfg(test)]
mod tests {
    use bson::{Document, doc};

    use super::*;

    fn insert(name: &str) -> Document {
        doc! {"op": "i", "ns": "app.a", "o": {"_id": name}}
    }

    fn of(session: i32, body: Document) -> Document {
        doc! {"op": "c", "ns": "admin.$cmd", "lsid": {"id": session}, "txnNumber": 1_i64, "o": body}
    }

    fn prepare(session: i32, name: &str) -> Document {
        of(session, doc! {"applyOps": [insert(name)], "prepare": true})
    }

    fn commit(session: i32, at: u64) -> Document {
        of(
            session,
            doc! {"commitTransaction": 1, "commitTimestamp": Position(at)},
        )
    }

    /// The names of the inserts between a dump at 10 and the target 20.
    fn restored(log: Vec<(u64, Document)>) -> Result<String> {
        let (mut transactions, mut names) =
            (Transactions::new(Position(10), Position(20)), Vec::new());
        for (at, mut entry) in log {
            entry.insert("ts", Position(at));
            for operation in transactions.operations(&RawDocumentBuf::try_from(&entry)?)? {
                names.push(operation.get_document("o")?.get_str("_id")?.to_owned());
            }
        }
        Ok(names.join(" "))
    }

    #[test]
    fn an_entry_is_applied_once_if_it_is_between_the_dump_and_the_target() {
        let log = [
            (10, "dumped"),
            (11, "first"),
            (11, "again"),
            (20, "last"),
            (21, "late"),
        ];
        assert_eq!(
            restored(log.map(|(at, name)| (at, insert(name))).into()).unwrap(),
            "first last"
        );
    }

    #[test]
    fn a_transaction_over_several_shards_counts_by_the_position_of_its_commit() {
        let log = vec![
            (5, prepare(1, "dumped")),
            (6, prepare(2, "open-during-the-dump")),
            (9, commit(1, 7)),
            (12, commit(2, 8)),
            (13, prepare(3, "aborted")),
            (14, of(3, doc! {"abortTransaction": 1})),
            (18, prepare(4, "told-late")),
            (19, prepare(5, "committed-late")),
            (25, commit(4, 20)),
            (26, commit(5, 21)),
        ];
        assert_eq!(restored(log).unwrap(), "open-during-the-dump told-late");
        assert!(restored(vec![(12, commit(1, 11))]).is_err());
    }

    #[test]
    fn a_transaction_in_several_entries_is_whole_or_absent() {
        let part = |name| of(1, doc! {"applyOps": [insert(name)], "partialTxn": true});
        let last = |name| of(1, doc! {"applyOps": [insert(name)], "count": 2});
        let log = vec![
            (10, part("a")),
            (11, last("b")),
            (20, part("c")),
            (21, last("d")),
        ];
        assert_eq!(restored(log).unwrap(), "a b");
    }
}
