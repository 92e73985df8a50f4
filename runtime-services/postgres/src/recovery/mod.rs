//! Jobs that restore a database: into the volume of a node, or as a test.
//!
//! Both build the database in a directory of its own. The data of a node is replaced only when the
//! result is complete, so a restore that fails changes nothing.

mod replay;

use std::{path::Path, time::Duration};

use anyhow::{Context as _, Result, anyhow, bail, ensure};
use jiff::Timestamp;
use orlop_agent::{files, progress};
use orlop_contract::{
    backup::{Answer, Recovery, SEARCH_PATH, Search, Target},
    postgres::{BACKUP_PORT, DATABASE, DrillConfig, Origin, RestoreConfig, SOCKET_DIR, USER},
};
use tokio::time::{Instant, sleep};
use tokio_postgres::SimpleQueryMessage;

pub(crate) use self::replay::Fetch;
use self::replay::Replay;
use crate::{
    copies::DataCopy,
    history::{History, Mark, Replaced},
    http, pgbackrest, programs, sql,
    volume::{Control, Volume},
};

/// Longest wait of a drill for the answer of the backup server.
const SEARCH_WAIT: Duration = Duration::from_mins(5);
const SEARCH_PAUSE: Duration = Duration::from_secs(1);

pub(crate) async fn restore(config: &RestoreConfig) -> Result<String> {
    let volume = Volume::of_pod().await?;
    let restored = replace(&volume, config).await;
    // The node could not start again on a volume that a failed attempt has filled.
    let removed = files::remove(&volume.unfinished());
    restored.and_then(|result| removed.map(|()| result))
}

async fn replace(volume: &Volume, config: &RestoreConfig) -> Result<String> {
    let before = History::of_data(&volume.data())?;
    if let Some(mark) = before.restores.iter().find(|it| it.key == config.key) {
        return Ok(format!("the data was restored at {:.0}", mark.at));
    }
    let (directory, replay) = match &config.origin {
        Origin::Store(host, recovery) => {
            let directory = volume.unfinished();
            let replay = download(host, recovery, &directory, before.timeline).await;
            (directory, replay)
        }
        Origin::OldData(name) => {
            let directory = volume.old(name);
            ensure!(
                directory.exists(),
                "this volume has no data from before '{name}'"
            );
            let replay = Replay::of_own_log(&directory, before.timeline).await;
            (directory, replay)
        }
    };
    let reached = replay?.finish().await?;
    let history = History::of_data(&directory)?;
    // A standby deletes its own copy only if this one has all of it.
    let replaced = DataCopy::of_volume(volume).await;
    let mut marks = before.restores;
    marks.push(Mark {
        at: Timestamp::now(),
        timeline: history.timeline,
        key: config.key.clone(),
        replaced: replaced.map(|copy| Replaced::of(&copy.version)),
    });
    history.add(&directory, &marks)?;
    volume.replace_data(&directory, &config.name)?;
    Ok(match (&config.origin, reached) {
        (Origin::OldData(name), _) => format!("the data is that from before '{name}'"),
        (Origin::Store(..), Some(time)) => format!("the last restored transaction is from {time}"),
        (Origin::Store(_, it), None) => format!("the data is that of the backup {}", it.backup),
    })
}

pub(crate) async fn drill(config: &DrillConfig) -> Result<String> {
    let volume = Volume::of_pod().await?;
    let recovery = search(&config.backup_host).await?;
    let replay = download(&config.backup_host, &recovery, &volume.unfinished(), 0).await?;
    let mut connection = tokio_postgres::Config::new();
    connection.host_path(SOCKET_DIR).user(USER).dbname(DATABASE);
    let client = sql::connect(&mut connection).await?;
    let answer = client.simple_query(&config.query).await;
    let answer = answer.map_err(|error| anyhow!("the query fails: {}", sql::cause(&error)))?;
    let first = answer.iter().find_map(|message| match message {
        SimpleQueryMessage::Row(row) => row.try_get(0).ok(),
        _ => None,
    });
    match first {
        None => bail!("the query returns no value"),
        Some(None) => bail!("the query returns null"),
        Some(Some("f")) => bail!("the query returns false"),
        Some(Some("0")) => bail!("the query returns 0"),
        Some(Some(_)) => replay.finish().await?,
    };
    Ok(format!(
        "restored the backup {} and its log",
        recovery.backup
    ))
}

/// Asks the backup server for the way to the newest state.
async fn search(host: &str) -> Result<Recovery> {
    let search = Search {
        id: format!("drill at {}", Timestamp::now()),
        restore: None,
        target: Target::Latest,
    };
    let deadline = Instant::now() + SEARCH_WAIT;
    loop {
        let cause = match http::ask_agent(host, SEARCH_PATH, Some(&search)).await {
            Ok(Answer::Found(recovery)) => return Ok(recovery),
            Ok(Answer::Unreachable(cause)) => bail!("{cause}"),
            Ok(Answer::Failed(cause)) => cause,
            Ok(Answer::Searching | Answer::HasRun(_)) => "it is still searching".to_owned(),
            Err(error) => format!("{error:#}"),
        };
        ensure!(
            Instant::now() < deadline,
            "the backup server fails: {cause}"
        );
        sleep(SEARCH_PAUSE).await;
    }
}

/// Copies a backup into `directory` and replays the log. `used`: highest timeline of the data that
/// is replaced.
async fn download(host: &str, recovery: &Recovery, directory: &Path, used: u32) -> Result<Replay> {
    pgbackrest::configure(pgbackrest::remote("repo1", host, BACKUP_PORT), directory)?;
    let mut restore = pgbackrest::command("restore");
    // With this type pgBackRest checks no timeline. The replay has its own settings.
    restore.args([
        "--type=immediate",
        "--process-max=2",
        "--set",
        &recovery.backup,
    ]);
    let size = async || Ok(progress::copied(files::size(directory)?, None));
    let copied = progress::of(programs::run(&mut restore), size).await;
    copied.context("failed to copy the backup")?;
    files::write(directory.join("postgresql.auto.conf"), "")?;
    let position = async || {
        let control = Control::read(directory).await?;
        let position = control.field("Minimum recovery ending location")?;
        Ok(format!("replayed the log until {position}"))
    };
    progress::of(Replay::of_archive(directory, recovery, used), position).await
}
