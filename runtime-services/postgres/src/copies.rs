//! Reads how far two copies of the database have come: that on this node's volume, and the primary's.

use std::time::Duration;

use anyhow::{Context as _, Result};
use orlop_agent::files;
use orlop_contract::{
    backup::KEYS_DIR,
    postgres::{Content, DataVersion, PORT, Patroni, REPLICATION_PASSWORD, REPLICATION_USER},
};
use tokio::time::timeout;
use tokio_postgres::{Client, Row, types::Type};

use crate::{
    history::{self, History, Mark, Replaced},
    programs, sql,
    volume::{Control, Volume},
    wal::{Position, Segment},
};

/// Longest time for the queries on the primary.
const QUERY_TIMEOUT: Duration = Duration::from_secs(2);

/// One copy of the database.
pub(crate) struct DataCopy {
    pub(crate) version: DataVersion,
    /// The restores from which its data comes.
    restores: Vec<Mark>,
    /// Time of its last checkpoint. Empty for the primary.
    checkpoint: String,
}

impl DataCopy {
    /// The data on a volume on which PostgreSQL does not run. `None` if it has none, or if its end
    /// cannot be found.
    pub(crate) async fn of_volume(volume: &Volume) -> Option<Self> {
        if !volume.has_data() {
            return None;
        }
        let failed = |error: &_| {
            let error = format!("{error:#}");
            tracing::warn!(error, "failed to find the end of the data");
        };
        read_volume(volume).await.inspect_err(failed).ok()
    }

    /// The data behind the Service of the primary. `None` if no primary answers.
    pub(crate) async fn of_primary(cluster: &Patroni) -> Option<Self> {
        ask_primary(cluster, read_primary).await
    }

    /// Whether `other` may be deleted while this copy exists.
    ///
    /// That is so if this one has all its changes, or the data that one of its restores has replaced.
    /// The restored node keeps that data until the user confirms the Restore.
    pub(crate) fn replaces(&self, other: &Self) -> bool {
        let is_in = |replaced: &Replaced| {
            replaced.timelines().any(|(timeline, end)| {
                let kept = DataVersion {
                    system_id: replaced.system_id,
                    timeline,
                    end: end.0,
                    ..other.version.clone()
                };
                kept.contains(&other.version)
            })
        };
        let mut replaced = self
            .restores
            .iter()
            .filter_map(|restore| restore.replaced.as_ref());
        self.version.contains(&other.version) || replaced.any(is_in)
    }
}

/// Whether a primary answers behind its Service.
pub(crate) async fn primary_answers(cluster: &Patroni) -> bool {
    ask_primary(cluster, read_state).await.is_some()
}

/// What the operator needs to choose among the volumes.
pub(crate) async fn content(volume: &Volume) -> Content {
    match DataCopy::of_volume(volume).await {
        Some(DataCopy {
            version,
            checkpoint,
            ..
        }) => Content::Data {
            version,
            checkpoint,
        },
        None if volume.has_data() => Content::Unreadable,
        None => Content::Empty,
    }
}

/// The control file only knows the last checkpoint. After a crash, and on a standby, the log goes on
/// from there, so `pg_waldump` reads it to its end.
async fn read_volume(volume: &Volume) -> Result<DataCopy> {
    let data = volume.data();
    let control = Control::read(&data).await?;
    let log = data.join("pg_wal");
    let names = files::list(&log)?;
    let last = names.iter().filter_map(|name| Segment::parse(name)).max();
    let last = last.context("the data has no log")?;
    let history = History::of_timeline(&data, last.timeline)?;
    let start = history
        .start()
        .max(control.field("Latest checkpoint location")?.parse()?);
    let mut dump = programs::command("pg_waldump");
    dump.args(["--stats", "--start", &start.to_string(), "--path"])
        .arg(&log);
    dump.args([history.segment(start.segment()), last].map(|file| file.to_string()));
    // It reports the end of the log as an error, after the statistics.
    let output = programs::output(&mut dump).await?;
    let end = end_of_statistics(&String::from_utf8_lossy(&output.stdout)).with_context(|| {
        let cause = String::from_utf8_lossy(&output.stderr);
        format!("failed to read the log: {}", cause.trim())
    })?;
    let system_id = control.field("Database system identifier")?.parse()?;
    let is_standby =
        data.join("standby.signal").exists() && !volume.was_writer(system_id, history.timeline);
    Ok(DataCopy {
        version: history.version(system_id, end, is_standby),
        restores: history.restores,
        checkpoint: control.field("Time of latest checkpoint")?.to_owned(),
    })
}

/// The output starts with `WAL statistics between 0/3000028 and 0/30000A0:`.
fn end_of_statistics(output: &str) -> Option<Position> {
    let (_, rest) = output.split_once("WAL statistics between ")?;
    let (range, _) = rest.split_once(':')?;
    range.split_once(" and ")?.1.parse().ok()
}

/// Runs `read` behind the Service of the primary. `None` if that fails.
async fn ask_primary<T>(
    cluster: &Patroni,
    read: impl AsyncFnOnce(&Client) -> Result<T>,
) -> Option<T> {
    let answer = async {
        let mut config = tokio_postgres::Config::new();
        config.host(&cluster.primary_host).port(PORT);
        config.user(REPLICATION_USER).dbname("postgres");
        config.password(files::secret(KEYS_DIR, REPLICATION_PASSWORD)?);
        let client = sql::connect(&mut config).await?;
        timeout(QUERY_TIMEOUT, read(&client)).await?
    };
    let failed = |error: &_| tracing::debug!(error = format!("{error:#}"), "no primary answers");
    answer.await.inspect_err(failed).ok()
}

/// The identifier of the database, the end of its log, and the file of that end. A standby refuses
/// these functions.
async fn read_state(client: &Client) -> Result<Row> {
    let state = "select system_identifier, pg_current_wal_lsn()::text, \
                 pg_walfile_name(pg_current_wal_lsn()) from pg_control_system()";
    Ok(client.query_typed_one(state, &[]).await?)
}

async fn read_primary(client: &Client) -> Result<DataCopy> {
    let state = read_state(client).await?;
    let file = Segment::parse(state.try_get(2)?).context("the log has no valid name")?;
    let mut text = Vec::new();
    if file.timeline > 1 {
        let path = format!("pg_wal/{}", history::file_name(file.timeline));
        let parameters = [(&path as _, Type::TEXT)];
        let content = client.query_typed_one("select pg_read_binary_file($1)", &parameters);
        text = content.await?.try_get(0)?;
    }
    let history = History::parse(file.timeline, &String::from_utf8_lossy(&text));
    let system_id = state.try_get::<_, i64>(0)?.cast_unsigned();
    Ok(DataCopy {
        version: history.version(system_id, state.try_get::<_, &str>(1)?.parse()?, false),
        restores: history.restores,
        checkpoint: String::new(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn copy(timeline: u32, history: &str, end: &str, is_standby: bool) -> DataCopy {
        let history = History::parse(timeline, history);
        DataCopy {
            version: history.version(7, end.parse().unwrap(), is_standby),
            restores: history.restores,
            checkpoint: String::new(),
        }
    }

    #[test]
    fn changes_that_the_primary_lacks_are_deleted_only_if_a_restore_has_kept_them() {
        let promoted = "1\t0/3000000\tno recovery target\n";
        let restore = format!("{promoted}# orlop restore shop/db/noon 2 2026-12-28T12:00:00Z");
        let standby = copy(1, "", "0/4000000", true);
        for (history, is_replaced) in [
            (promoted.to_owned(), false),
            // The restored node had an empty volume.
            (restore.clone(), false),
            (format!("{restore} 7 1 0/4000000"), true),
            (format!("{restore} 7 1 0/5000000"), true),
            // It has taken over from the other copy before the restore.
            (format!("{restore} 7 3 0/5000000 1 0/4000000"), true),
            (format!("{restore} 7 3 0/5000000 1 0/3500000"), false),
            // What it had was older, from another timeline, or from another database.
            (format!("{restore} 7 1 0/3500000"), false),
            (format!("{restore} 7 3 0/5000000"), false),
            (format!("{restore} 8 1 0/5000000"), false),
        ] {
            let primary = copy(2, &history, "0/9000000", false);
            assert_eq!(primary.replaces(&standby), is_replaced, "{history}");
        }
    }
}
