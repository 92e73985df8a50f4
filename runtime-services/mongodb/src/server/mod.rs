//! The backup server of a MongoDB: archives the log, makes backups, and answers what they reach.

mod archive;
mod dump;
mod search;

use std::{future::pending, time::Duration};

use anyhow::{Context as _, Result, ensure};
use jiff::{SignedDuration, Timestamp};
use orlop_agent::server::{self, Content, Due, Engine};
use orlop_contract::backup::{Answer, Protected, Search, StoreConfig, StoreProblem};
use tokio::{
    sync::{Mutex, watch},
    time::{Instant, sleep, timeout},
};

use crate::{
    catalog::{Backup, Catalog, Slice},
    cluster::{Cluster, Identity},
    position::Position,
    store::Store,
};

/// Longest time between two slices of the log, and so the most that a lost database loses.
const SLICE_INTERVAL: Duration = Duration::from_secs(55);
/// Interval in which the database is asked whether its shards have changed or its log is filling.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// An archive that has failed for this long is reported. An election interrupts it for some seconds.
const LATE_AFTER: Duration = Duration::from_secs(30);
/// The server knows what it has written itself. Each listing of a bucket costs a request for 1,000 files.
const LIST_INTERVAL: Duration = Duration::from_hours(1);
/// Interval in which old files are deleted while the archive fails. Each time, the store is listed.
const EXPIRY_INTERVAL: SignedDuration = SignedDuration::from_mins(1);
/// Longest wait for the open transactions. MongoDB ends one after a minute.
const SETTLE_WAIT: Duration = Duration::from_secs(90);
/// The members stop 5 s after their deletion. The rest is for the upload.
const LAST_SLICE_MAX: Duration = Duration::from_secs(20);
const SETTLE_PAUSE: Duration = Duration::from_millis(500);

type Server = server::Server<Backups>;

/// The locks are taken in the order of the fields.
struct Backups {
    store: Store,
    /// The connections of the archive. Locked while a slice is written or the store is listed.
    archiver: Mutex<Option<archive::Archiver>>,
    catalog: Mutex<Catalog>,
    /// Time of the last listing. `None` if the next reading must list the store.
    listed_at: watch::Sender<Option<Instant>>,
    /// `None` while the database does not answer, or must not write to this store.
    present: watch::Sender<Option<Present>>,
    /// Time of the last [`Work::Expire`].
    expired_at: watch::Sender<Option<Timestamp>>,
}

/// The database that writes to the store.
#[derive(Clone)]
struct Present {
    identity: Identity,
    /// Whether the last attempt to archive its log has succeeded.
    is_archived: bool,
}

#[derive(Debug, PartialEq, Eq)]
enum Work {
    BackUp,
    /// No backup is possible without the log. The cause may be a full volume, so old files must still go.
    Expire,
}

pub(crate) async fn run(config: StoreConfig, stop: impl Future<Output = ()>) -> Result<()> {
    let backups = Backups {
        store: Store::open(&config).await?,
        archiver: Mutex::default(),
        catalog: Mutex::default(),
        listed_at: watch::Sender::default(),
        present: watch::Sender::default(),
        expired_at: watch::Sender::default(),
    };
    let server = Server::new(backups, config);
    server.status.send_modify(|it| it.awaits_backup = true);
    tokio::select! {
        ended = server.run() => ended,
        never = keep_archiving(&server) => match never {},
        () = archive_last_writes(&server, stop) => Ok(()),
    }
}

/// Writes one more slice after the stop signal, because the database may be deleted together with this
/// server. Its names are gone by then, so only the open connections can reach it.
async fn archive_last_writes(server: &Server, stop: impl Future<Output = ()>) {
    stop.await;
    let Some(protected) = &server.config.protects else {
        return;
    };
    let slice = timeout(LAST_SLICE_MAX, archive(server, protected, Duration::ZERO)).await;
    if let Err(error) = slice.unwrap_or_else(|elapsed| Err(elapsed.into())) {
        tracing::warn!(
            error = format!("{error:#}"),
            "failed to archive the last writes"
        );
    }
}

impl Engine for Backups {
    const PROGRAM: &'static str = crate::PROGRAM;

    async fn read(&self) -> Result<Content> {
        if self
            .listed_at
            .borrow()
            .is_none_or(|it| it.elapsed() > LIST_INTERVAL)
        {
            self.list().await?;
        }
        let catalog = self.catalog.lock().await;
        Ok(Content {
            backups: catalog.backups.iter().map(Backup::info).collect(),
            until: catalog.latest().map(|(_, reach)| reach.next().second()),
            owner: catalog.backups.last().map(|it| it.database.clone()),
            ..Content::default()
        })
    }

    fn problem(message: &str) -> StoreProblem {
        let has = |parts: &[&str]| parts.iter().any(|part| message.contains(part));
        if has(&["StatusCode: 401", "StatusCode: 403"]) {
            StoreProblem::Refused("the bucket does not accept the keys".to_owned())
        } else if has(&["bad password", "encrypted", "unsupported format"]) {
            let cause = "the store was not written with this passphrase, or only one side has one";
            StoreProblem::Refused(cause.to_owned())
        } else {
            StoreProblem::Unreadable(message.to_owned())
        }
    }

    async fn back_up(server: &Server, due: Due<'_>) -> Result<bool> {
        let backups = &server.engine;
        let Some(present) = backups.present.borrow().clone() else {
            return Ok(false);
        };
        let (line, now) = (&present.identity.line, Timestamp::now());
        let work = {
            let catalog = backups.catalog.lock().await;
            let is_late = server.status.borrow().archive_failure.is_some();
            next_work(
                &catalog,
                &present,
                is_late,
                due,
                *backups.expired_at.borrow(),
                now,
            )
        };
        match work {
            Some(Work::BackUp) if make_room(server, due.protected, line).await? => {
                make(server, due).await?;
                backups.list().await?;
                backups.expire(due.protected, line).await?;
                return Ok(true);
            }
            Some(Work::Expire) => {
                backups.expired_at.send_replace(Some(now));
                // This is no failed backup, and the status already has the failure of the archive.
                if let Err(error) = make_room(server, due.protected, line).await {
                    tracing::warn!(error = format!("{error:#}"), "failed to delete old files");
                }
                server.read().await;
            }
            Some(Work::BackUp) | None => (),
        }
        Ok(false)
    }

    async fn search(server: &Server, search: &Search) -> Result<Answer> {
        search::run(server, search).await
    }
}

impl Backups {
    async fn list(&self) -> Result<()> {
        let _no_slice = self.archiver.lock().await;
        self.listed_at.send_replace(None);
        let listed = Catalog::read(&self.store).await?;
        *self.catalog.lock().await = listed;
        self.listed_at.send_replace(Some(Instant::now()));
        Ok(())
    }

    async fn expire(&self, protected: &Protected, line: &str) -> Result<()> {
        let oldest =
            Timestamp::now() - SignedDuration::from_hours(24 * i64::from(protected.keep_days));
        let expired = self.catalog.lock().await.expired(oldest, line);
        for paths in expired.iter().filter(|it| !it.is_empty()) {
            self.listed_at.send_replace(None);
            self.store.delete(paths).await?;
        }
        Ok(())
    }
}

/// Deletes what has expired. Returns `false` instead if a new listing shows a problem of the store, such
/// as the backups of another database.
async fn make_room(server: &Server, protected: &Protected, line: &str) -> Result<bool> {
    server.engine.list().await?;
    server.read().await;
    if server.status.borrow().problem.is_some() {
        return Ok(false);
    }
    server.engine.expire(protected, line).await?;
    Ok(true)
}

/// `is_late`: the archive has failed for [`LATE_AFTER`]. One failure starts no expiry, because a Restore also
/// causes one when it stops the database, and may need the oldest backup.
fn next_work(
    catalog: &Catalog,
    present: &Present,
    is_late: bool,
    due: Due<'_>,
    expired_at: Option<Timestamp>,
    now: Timestamp,
) -> Option<Work> {
    if present.is_archived {
        return is_due(catalog, &present.identity, due, now).then_some(Work::BackUp);
    }
    let is_time = expired_at.is_none_or(|last| now.duration_since(last) >= EXPIRY_INTERVAL);
    (is_late && is_time).then_some(Work::Expire)
}

/// A backup is due by its schedule, and whenever none leads to the present. The schedule waits while a shard
/// is removed, because dumps fail while collections move, and a backup follows the removal anyway.
fn is_due(catalog: &Catalog, present: &Identity, due: Due<'_>, now: Timestamp) -> bool {
    let is_scheduled = |last: &Backup| {
        due.schedule
            .next_after(last.started_at)
            .is_some_and(|it| it <= now)
    };
    due.request.is_some()
        || leading_to_present(catalog, &present.line)
            .is_none_or(|it| is_scheduled(it) && !present.is_draining)
}

/// The last backup. `None` after a restore, after a change of the shards, and after a gap in the log.
fn leading_to_present<'a>(catalog: &'a Catalog, line: &str) -> Option<&'a Backup> {
    let newest = catalog.log.get(line).and_then(|slices| slices.last());
    let last = catalog.backups.last().filter(|it| it.line == line);
    last.filter(|it| catalog.slices_after(it).last().as_ref() == newest)
}

async fn make(server: &Server, due: Due<'_>) -> Result<()> {
    let (store, started_at) = (&server.engine.store, Timestamp::now());
    let first = archive_now(server, due.protected).await?;
    let mut cluster = Cluster::find(&due.protected.members).await?;
    let Identity {
        origin,
        line,
        restores,
        is_draining: _,
    } = cluster.identity.clone();
    let mut backup = Backup {
        label: started_at.strftime("%Y%m%d-%H%M%S").to_string(),
        database: due.protected.database.clone(),
        request: due.request.cloned(),
        origin,
        line,
        restores,
        started_at,
        start: first.settled,
        begun: first.to,
        shards: cluster.shard_count(),
        ..Backup::default()
    };
    dump::all(&mut cluster, store, &mut backup).await?;
    let last = backup.dumps.values().copied().fold(first.to, Position::max);
    backup.end = Position::before(last.end_of_second());
    archive_until(server, due.protected, backup.end).await?;
    let is_whole = server.engine.catalog.lock().await.reach(&backup).is_some();
    ensure!(
        is_whole,
        "the shards have changed during the backup, or its log has a gap"
    );
    let mut upload = store.prepare("backup")?;
    let written = upload.write(&serde_json::to_vec(&backup)?).await;
    upload.end(written).await?;
    store.publish("backup", &backup.path()).await?;
    tracing::info!(backup.label, backup.request, backup.bytes, "made a backup");
    Ok(())
}

async fn keep_archiving(server: &Server) -> ! {
    let Some(protected) = &server.config.protects else {
        pending().await
    };
    let mut worked_at = Instant::now();
    loop {
        sleep(CHECK_INTERVAL).await;
        let failure = match archive(server, protected, SLICE_INTERVAL).await {
            Ok(_) => {
                worked_at = Instant::now();
                None
            }
            Err(error) => (worked_at.elapsed() > LATE_AFTER).then(|| format!("{error:#}")),
        };
        let catalog = server.engine.catalog.lock().await;
        server.status.send_modify(|status| {
            if let Some(present) = &*server.engine.present.borrow()
                && present.is_archived
            {
                let line = &present.identity.line;
                status.awaits_backup = leading_to_present(&catalog, line).is_none();
            }
            if let Some(error) = failure
                .as_ref()
                .filter(|_| failure != status.archive_failure)
            {
                tracing::warn!(error, "failed to archive the log");
            }
            status.archive_failure = failure;
        });
    }
}

/// Archives the log until a restore can reach this position.
async fn archive_until(server: &Server, protected: &Protected, wanted: Position) -> Result<()> {
    let deadline = Instant::now() + SETTLE_WAIT;
    let early = Timestamp::now().duration_until(wanted.end_of_second());
    sleep(early.try_into().unwrap_or_default()).await;
    while archive_now(server, protected).await?.settled < wanted {
        ensure!(
            Instant::now() < deadline,
            "a transaction over several shards does not end"
        );
        sleep(SETTLE_PAUSE).await;
    }
    Ok(())
}

async fn archive_now(server: &Server, protected: &Protected) -> Result<Slice> {
    // The kept connections may lead to former primaries. The second attempt has new ones.
    let first = archive(server, protected, Duration::ZERO).await;
    let slice = match first {
        Ok(slice) => slice,
        Err(_) => archive(server, protected, Duration::ZERO).await?,
    };
    slice.context("the database must not write to this store")
}

/// Writes the next slice, unless the last one is younger than `interval` and the log has room.
async fn archive(
    server: &Server,
    protected: &Protected,
    interval: Duration,
) -> Result<Option<Slice>> {
    let backups = &server.engine;
    let mut kept = backups.archiver.lock().await;
    let mut allowed = None;
    let written = async {
        let mut archiver = match kept.take() {
            Some(archiver) => archiver,
            None => archive::Archiver::new(Cluster::find(&protected.members).await?),
        };
        let identity = archiver.cluster.identity.clone();
        let (is_earlier, last) = {
            let catalog = backups.catalog.lock().await;
            let last = catalog
                .log
                .get(&identity.line)
                .and_then(|it| it.last().copied());
            (is_earlier(&catalog, &identity, &protected.database), last)
        };
        if !server.may_write(is_earlier) {
            return Ok(None);
        }
        allowed = Some(identity.clone());
        let mut slice = None;
        if archiver.is_due(interval).await? {
            let new = archiver.write(last, &backups.store).await?;
            backups
                .catalog
                .lock()
                .await
                .log
                .entry(identity.line.clone())
                .or_default()
                .push(new);
            slice = Some(new);
        }
        *kept = Some(archiver);
        anyhow::Ok(slice)
    };
    let written = written.await;
    backups
        .present
        .send_replace(allowed.map(|identity| Present {
            identity,
            is_archived: written.is_ok(),
        }));
    written
}

/// Another database may use a store with backups only if a Restore has brought it here.
fn is_earlier(catalog: &Catalog, present: &Identity, database: &str) -> bool {
    let is_restored = present.restores.iter().any(|it| it.is_of(database));
    let is_same = catalog.backups.iter().any(|it| it.origin == present.origin);
    !is_same && !is_restored && !catalog.backups.is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        catalog::tests::{at, catalog},
        cluster::Mark,
    };

    #[test]
    fn a_backup_is_due_by_its_schedule_and_when_none_leads_to_the_present() {
        let protected =
            serde_json::from_str(r#"{"database": "", "schedule": "", "keepDays": 1}"#).unwrap();
        let due = Due {
            protected: &protected,
            schedule: &"@daily".parse().unwrap(),
            request: None,
            has_failed: false,
        };
        let on = |line: &str, is_draining| Identity {
            line: line.to_owned(),
            is_draining,
            ..Identity::default()
        };
        let mut catalog = catalog();
        assert!(!is_due(&catalog, &on("b", true), due, at(25).second()));
        assert!(!is_due(&catalog, &on("b", false), due, at(23).second()));
        assert!(is_due(&catalog, &on("b", false), due, at(25).second()));
        assert!(is_due(&catalog, &on("new", false), due, at(11).second()));
        catalog.backups.pop();
        assert!(is_due(&catalog, &on("a", false), due, at(7).second()));
    }

    #[test]
    fn old_files_expire_each_minute_while_the_log_cannot_be_archived() {
        let protected =
            serde_json::from_str(r#"{"database": "", "schedule": "", "keepDays": 1}"#).unwrap();
        let due = Due {
            protected: &protected,
            schedule: &"@daily".parse().unwrap(),
            request: None,
            has_failed: false,
        };
        // The next backup is due at 24:00.
        for (is_archived, is_late, hour, seconds_since_expiry, expected) in [
            (true, false, 23, None, None),
            (true, false, 25, Some(1), Some(Work::BackUp)),
            (false, false, 25, None, None),
            (false, true, 23, None, Some(Work::Expire)),
            (false, true, 25, Some(59), None),
            (false, true, 25, Some(60), Some(Work::Expire)),
        ] {
            let identity = Identity {
                line: "b".to_owned(),
                ..Identity::default()
            };
            let present = Present {
                identity,
                is_archived,
            };
            let now = at(hour).second();
            let last = seconds_since_expiry.map(|seconds| now - SignedDuration::from_secs(seconds));
            let work = next_work(&catalog(), &present, is_late, due, last, now);
            assert_eq!(work, expected, "{is_archived} {is_late} {hour}");
        }
    }

    #[test]
    fn a_database_that_started_empty_leaves_the_backups_of_its_predecessor_alone() {
        let mut present = Identity {
            origin: "new".to_owned(),
            ..Identity::default()
        };
        assert!(!is_earlier(&Catalog::default(), &present, "shop/db"));
        for (key, expected) in [("shop/db2/undo", true), ("shop/db/undo", false)] {
            present.restores = vec![Mark {
                key: key.to_owned(),
                at: Timestamp::UNIX_EPOCH,
            }];
            assert_eq!(is_earlier(&catalog(), &present, "shop/db"), expected);
        }
    }
}
