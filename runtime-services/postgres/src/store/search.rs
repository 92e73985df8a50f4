//! Finds the way to a target before any database is stopped.
//!
//! The search reads the archived log itself. So a target that it accepts has no gap before it, and
//! PostgreSQL will find the record at which it has to stop.

use std::time::Duration;

use anyhow::Result;
use jiff::{SignedDuration, Timestamp};
use orlop_contract::{
    backup::{Answer, Recovery, Search, Target},
    postgres::FLUSH_PATH,
};
use tokio::time::{Instant, sleep};

use super::{
    catalog::{Backup, Catalog, Catalogs},
    repository::{self, Log},
};
use crate::{
    history::History,
    http,
    wal::{Position, Record},
};

/// Longest wait for the archive to get the newest changes of a running primary.
const FLUSH_WAIT: Duration = Duration::from_secs(30);
const FLUSH_PAUSE: Duration = Duration::from_millis(300);
/// A time that is at most this far in the future may come from another clock, and is waited for.
const CLOCK_SKEW_MAX: SignedDuration = SignedDuration::from_secs(5);

/// `primary`: host of the database that writes to the store.
pub(super) async fn run(
    search: &Search,
    known: &Catalogs,
    primary: Option<&str>,
) -> Result<Answer> {
    let mut catalogs = repository::catalogs(known).await?;
    let restore = search.restore.as_ref();
    if let Some(time) = restore.and_then(|key| catalogs.time_of_restore(key)) {
        return Ok(Answer::HasRun(time));
    }
    if catalogs.backups().next().is_none() {
        return Ok(Answer::Unreachable("the store has no backup".to_owned()));
    }
    let mut until = reach(&catalogs.present).await?.until;
    let (needs_flush, wait) = match search.target {
        Target::Backup(_) => (false, SignedDuration::ZERO),
        Target::Time(time) => (Some(time) >= until, Timestamp::now().duration_until(time)),
        Target::Latest | Target::Point(_) => (true, SignedDuration::ZERO),
    };
    if let Some(primary) = primary.filter(|_| needs_flush && wait <= CLOCK_SKEW_MAX) {
        sleep(wait.try_into().unwrap_or_default()).await;
        flush(primary, &mut catalogs, &mut until).await?;
    }
    let found = match &search.target {
        Target::Latest => latest(&catalogs.present).await?,
        Target::Time(time) => at_time(catalogs.at(*time), *time).await?,
        Target::Backup(label) => at_backup(&catalogs, label),
        Target::Point(name) => at_point(&catalogs, name).await?,
    };
    Ok(match (found, catalogs.backups().next().zip(until)) {
        (Ok(recovery), _) => Answer::Found(Recovery {
            last_timeline: catalogs.last_timeline(),
            ..recovery
        }),
        (Err(cause), None) => Answer::Unreachable(cause),
        (Err(cause), Some((first, until))) => Answer::Unreachable(format!(
            "{cause}; the store reaches from {} to {until:.0}",
            first.ended_at
        )),
    })
}

/// How far a restore of the present state comes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Reach {
    /// The newest time. `None` if no backup leads to the present state.
    pub(super) until: Option<Timestamp>,
    /// Whether the archive has later changes behind a missing part, which only a new backup makes usable.
    pub(super) has_gap: bool,
}

pub(super) async fn reach(catalog: &Catalog) -> Result<Reach> {
    let line = catalog.present_line();
    let Some(backup) = catalog.backups_on(&line).next_back() else {
        return Ok(Reach::default());
    };
    let log = Log::after(backup, &line, catalog).await?;
    let commit = log.last_commit().await?.map(|(_, time)| time);
    Ok(Reach {
        until: commit.max(Some(backup.ended_at)),
        has_gap: log.has_gap,
    })
}

/// Has the primary archive its log up to now. Without a primary, the archive is all that there is.
async fn flush(
    primary: &str,
    catalogs: &mut Catalogs,
    reached: &mut Option<Timestamp>,
) -> Result<()> {
    let flushed: Timestamp = match http::ask_agent(primary, FLUSH_PATH, Some(&())).await {
        Ok(time) => time,
        Err(error) => {
            tracing::info!(error = format!("{error:#}"), "no primary archives its log");
            return Ok(());
        }
    };
    let deadline = Instant::now() + FLUSH_WAIT;
    loop {
        sleep(FLUSH_PAUSE).await;
        *catalogs = repository::catalogs(catalogs).await?;
        *reached = reach(&catalogs.present).await?.until;
        if *reached >= Some(flushed) || Instant::now() > deadline {
            return Ok(());
        }
    }
}

/// The way, or why there is none.
type Found = Result<Recovery, String>;

async fn latest(catalog: &Catalog) -> Result<Found> {
    let line = catalog.present_line();
    let Some(backup) = catalog.backups_on(&line).next_back() else {
        return Ok(Err("no backup leads to the present state".to_owned()));
    };
    let log = Log::after(backup, &line, catalog).await?;
    if log.has_gap {
        return Ok(Err(
            "a part of the archive is missing, so name a time".to_owned()
        ));
    }
    let end = log.last_commit().await?.map(|(position, _)| position);
    Ok(Ok(recovery(backup, &line, end)))
}

async fn at_time(catalog: &Catalog, time: Timestamp) -> Result<Found> {
    let (line, is_left) = catalog.line_at(time);
    let Some(backup) = catalog.backups_on(&line).rfind(|it| it.ended_at <= time) else {
        return Ok(Err(format!("no backup leads to {time}")));
    };
    let log = Log::after(backup, &line, catalog).await?;
    Ok(match log.last_commit().await? {
        Some((_, last)) if last > time => Ok(Recovery {
            time: Some(time.strftime("%F %T%.6f+00").to_string()),
            ..recovery(backup, &line, None)
        }),
        _ if log.has_gap => Err(format!(
            "a part of the archive before {time} is missing; the next backup is complete again"
        )),
        // Nothing has changed between the last commit and the restore that followed.
        last if is_left => Ok(recovery(backup, &line, last.map(|it| it.0))),
        _ => Err(format!("the archive ends before {time}")),
    })
}

fn at_backup(catalogs: &Catalogs, label: &str) -> Found {
    let backup = catalogs.backups().find(|backup| backup.label == label);
    let backup = backup.ok_or_else(|| format!("the store has no backup '{label}'"))?;
    let line = History::parse(backup.timeline, "");
    Ok(recovery(backup, &line, None))
}

async fn at_point(catalogs: &Catalogs, name: &str) -> Result<Found> {
    let lines = |part| {
        Catalog::lines(part)
            .into_iter()
            .map(move |line| (part, line))
    };
    let lines: Vec<_> = catalogs.parts().flat_map(lines).collect();
    for (catalog, line) in lines {
        let Some(oldest) = catalog.backups_on(&line).next() else {
            continue;
        };
        let is_named = |record| (record == Record::Point(name.to_owned())).then_some(());
        // Behind a gap, the log is complete again from the next backup.
        let mut logs = vec![Log::after(oldest, &line, catalog).await?];
        for backup in catalog.backups_on(&line).skip(1) {
            if logs.last().is_some_and(|log| log.has_gap) {
                logs.push(Log::after(backup, &line, catalog).await?);
            }
        }
        for log in logs.iter().rev() {
            if let Some((position, ())) = log.last(is_named).await?
                && let Some(backup) = catalog.backups_on(&line).rfind(|it| it.end <= position)
            {
                return Ok(Ok(recovery(backup, &line, Some(position))));
            }
        }
    }
    Ok(Err(format!("the archive has no restore point '{name}'")))
}

fn recovery(backup: &Backup, line: &History, end: Option<Position>) -> Recovery {
    Recovery {
        backup: backup.label.clone(),
        timeline: line.timeline,
        // A replay cannot stop before the backup is consistent.
        position: end
            .filter(|end| *end >= backup.end)
            .map(|it| it.to_string()),
        ..Recovery::default()
    }
}
