//! Reads a store with pgBackRest's commands, which know its protocol and its encryption.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::{Path, PathBuf},
    process::Stdio,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use anyhow::{Context as _, Result, bail};
use jiff::Timestamp;
use orlop_agent::{files, progress};
use orlop_contract::{
    backup::{
        AUTHORITY, Bucket, ENCRYPTION_DIR, PASSPHRASE, S3_DIR, S3_KEY, S3_KEY_ID, STORE_DIR,
        StoreConfig,
    },
    postgres::{BACKUP_PORT, DATA_DIR},
};
use serde::Deserialize;
use tokio::{
    io::{AsyncBufReadExt as _, BufReader},
    process::Command,
    time::timeout,
};

use super::catalog::{Backup, Catalog, Catalogs};
use crate::{
    history::{self, History},
    pgbackrest::{self, Options, STANZA, option},
    programs,
    wal::{Position, Record, Segment},
};

/// Longest command that reads one file or one directory.
const READ_TIMEOUT: Duration = Duration::from_mins(1);
/// Certificates of the public authorities: one file, or Debian's single ones.
const PUBLIC_BUNDLE: &str = "/etc/ssl/certs/ca-certificates.crt";
const PUBLIC_DIR: &str = "/usr/share/ca-certificates/mozilla";
const AUTHORITIES_FILE: &str = "/tmp/authorities.crt";

pub(super) fn configure(config: &StoreConfig) -> Result<()> {
    let mut options = match &config.s3 {
        Some(bucket) => of_bucket(bucket)?,
        None => vec![option("repo1-path", &format!("{STORE_DIR}/store"))],
    };
    if config.is_encrypted {
        let passphrase = files::secret(ENCRYPTION_DIR, PASSPHRASE)?;
        options.push(option("repo1-cipher-type", "aes-256-cbc"));
        options.push(option("repo1-cipher-pass", &passphrase));
    }
    if let Some(protected) = &config.protects {
        options.extend(pgbackrest::remote(
            "pg1",
            &protected.primary_host,
            BACKUP_PORT,
        ));
        options.extend([
            option("repo1-retention-full-type", "time"),
            option("repo1-retention-full", &protected.keep_days),
            // Small files are stored together, and of large ones only the changed blocks.
            option("repo1-bundle", "y"),
            option("repo1-block", "y"),
            option("start-fast", "y"),
        ]);
    }
    pgbackrest::configure(options, Path::new(DATA_DIR))
}

fn of_bucket(bucket: &Bucket) -> Result<Options> {
    let mut options = vec![
        option("repo1-type", "s3"),
        option("repo1-path", &bucket.path),
        option("repo1-s3-bucket", &bucket.name),
        option("repo1-s3-region", &bucket.region),
        option("repo1-s3-key", &files::secret(S3_DIR, S3_KEY_ID)?),
        option("repo1-s3-key-secret", &files::secret(S3_DIR, S3_KEY)?),
        option("repo1-storage-ca-file", AUTHORITIES_FILE),
    ];
    let amazon = format!("s3.{}.amazonaws.com", bucket.region);
    let endpoint = bucket.endpoint.as_ref().unwrap_or(&amazon);
    options.push(option("repo1-s3-endpoint", endpoint));
    // Other services have no host name for each bucket, and no certificate fits a name with dots.
    if bucket.endpoint.is_some() || bucket.name.contains('.') {
        options.push(option("repo1-s3-uri-style", "path"));
    }
    let public = files::list(Path::new(PUBLIC_DIR))?.into_iter();
    let public = public.map(|name| Path::new(PUBLIC_DIR).join(name));
    let own = [Path::new(S3_DIR).join(AUTHORITY), PUBLIC_BUNDLE.into()];
    let files = own.into_iter().filter(|file| file.exists()).chain(public);
    let authorities: Vec<_> = files.map(files::read).collect::<Result<_>>()?;
    files::write(AUTHORITIES_FILE, &authorities.join("\n"))?;
    Ok(options)
}

/// Reads the backups and the histories. `known` has histories that need not be read again.
pub(super) async fn catalogs(known: &Catalogs) -> Result<Catalogs> {
    let info = info().await?;
    if let Some(failed) = info.repo.iter().find(|it| it.status.code == Status::FAILED) {
        bail!("{}", failed.status.message);
    }
    let mut databases = info.db;
    databases.sort_by_key(|database| database.id);
    let mut parts = Vec::new();
    for database in &databases {
        let backups = info.backup.iter();
        let backups = backups.filter(|backup| backup.database.id == database.id);
        let directory = format!("archive/{STANZA}/{}-{}", database.version, database.id);
        parts.push(Catalog {
            system_id: Some(database.system_id),
            backups: backups.map(backup).collect::<Result<_>>()?,
            histories: histories(&directory, known).await?,
            directory,
            replaced_at: None,
        });
    }
    Ok(Catalogs::new(parts))
}

/// How far the running backup has come. pgBackRest counts whole files.
pub(super) async fn progress_of_backup() -> Result<String> {
    let status = info().await?.status;
    let bytes = |name| status.pointer(&format!("/lock/backup/{name}"))?.as_u64();
    let copied = bytes("size-cplt").context("the copy has not begun")?;
    Ok(progress::copied(copied, bytes("size")))
}

async fn info() -> Result<Info> {
    let info = read(pgbackrest::command("info").arg("--output=json")).await?;
    // With a wrong passphrase, a message quotes the bytes that it has decrypted without escaping them.
    let info = String::from_utf8_lossy(&info).replace(char::is_control, " ");
    let [info] = serde_json::from_str::<[Info; 1]>(&info).context("failed to parse the list")?;
    Ok(info)
}

async fn histories(directory: &str, known: &Catalogs) -> Result<BTreeMap<u32, History>> {
    let known = known.parts().find(|part| part.directory == directory);
    let (names, mut histories) = (list(directory).await?, BTreeMap::new());
    for timeline in names.iter().filter_map(|name| history::timeline_of(name)) {
        let history = if let Some(history) = known.and_then(|part| part.histories.get(&timeline)) {
            history.clone()
        } else {
            let path = format!("{directory}/{}", history::file_name(timeline));
            History::parse(timeline, &String::from_utf8(get(&path).await?)?)
        };
        histories.insert(timeline, history);
    }
    Ok(histories)
}

/// The archived log along one history.
pub(super) struct Log {
    /// Each file with its path in the store, without a gap.
    files: Vec<(Segment, String)>,
    /// Whether the store has a later file behind a missing one.
    pub(super) has_gap: bool,
}

impl Log {
    /// Lists the files that follow the start of a backup.
    pub(super) async fn after(backup: &Backup, line: &History, catalog: &Catalog) -> Result<Self> {
        let directories = list(&catalog.directory).await?;
        let mut stored = BTreeMap::new();
        let first = backup.start.segment();
        let timelines = backup.timeline..=line.timeline;
        let is_needed = |directory: &&String| {
            let last = Segment::parse(&format!("{directory}000000FF"));
            last.is_some_and(|last| last.number >= first && timelines.contains(&last.timeline))
        };
        for directory in directories.iter().filter(is_needed) {
            let directory = format!("{}/{directory}", catalog.directory);
            for name in list(&directory).await? {
                // A checksum follows the name. Partial files have a suffix before it, and those that
                // are still written one at the end.
                let parts = name.strip_suffix(".zst").and_then(|it| it.split_once('-'));
                let segment = parts.and_then(|(name, _)| Segment::parse(name));
                if let Some(segment) = segment.filter(|it| line.segment(it.number) == *it) {
                    stored.insert(segment.number, (segment, format!("{directory}/{name}")));
                }
            }
        }
        let mut stored = stored.split_off(&first);
        let files = (first..).map_while(|number| stored.remove(&number));
        Ok(Self {
            files: files.collect(),
            has_gap: !stored.is_empty(),
        })
    }

    /// The newest record for which `wanted` has a value, with its position.
    pub(super) async fn last<T>(
        &self,
        wanted: impl Fn(Record) -> Option<T>,
    ) -> Result<Option<(Position, T)>> {
        let scratch = Scratch::new()?;
        let mut unpacked = BTreeSet::new();
        for (segment, path) in self.files.iter().rev() {
            let packed = scratch.0.join(format!("{segment}.zst"));
            fs::write(&packed, get(path).await?).context("failed to store a file of the log")?;
            read(programs::command("zstd").args(["-d", "--rm"]).arg(&packed)).await?;
            // The next file stays, because the last record can continue in it.
            unpacked.insert(*segment);
            while unpacked.len() > 2
                && let Some(later) = unpacked.pop_last()
            {
                files::remove(&scratch.0.join(later.to_string()))?;
            }
            if let Some(found) = scan(&scratch.0, *segment, &wanted).await? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    pub(super) async fn last_commit(&self) -> Result<Option<(Position, Timestamp)>> {
        let time = |record| match record {
            Record::Commit(time) => Some(time),
            Record::Point(_) => None,
        };
        self.last(time).await
    }
}

async fn scan<T>(
    directory: &Path,
    segment: Segment,
    wanted: impl Fn(Record) -> Option<T>,
) -> Result<Option<(Position, T)>> {
    let mut dump = programs::command("pg_waldump");
    dump.args(["--rmgr=Transaction", "--rmgr=XLOG", "--path"]);
    dump.arg(directory).env("TZ", "UTC");
    dump.arg(format!("--timeline={}", segment.timeline));
    dump.arg(format!("--start={}", segment.start()));
    // It always ends with an error, at the first file that it does not find.
    let mut dump = programs::spawn(dump.stdout(Stdio::piped()).stderr(Stdio::null()))?;
    let output = dump.stdout.take().context("pg_waldump has no output")?;
    let (mut lines, mut last) = (BufReader::new(output).split(b'\n'), None);
    while let Some(line) = lines.next_segment().await? {
        let record = Record::parse(&String::from_utf8_lossy(&line));
        last = record.and_then(|(at, it)| Some((at, wanted(it)?))).or(last);
    }
    dump.wait().await?;
    Ok(last)
}

/// A directory that is removed with this value.
struct Scratch(PathBuf);

impl Scratch {
    fn new() -> Result<Self> {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let path = PathBuf::from(format!("/tmp/log-{number}"));
        files::remove(&path)?;
        fs::create_dir(&path).context("failed to create a directory for the log")?;
        Ok(Self(path))
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        if let Err(error) = files::remove(&self.0) {
            tracing::warn!(error = format!("{error:#}"), "failed to remove a directory");
        }
    }
}

async fn list(directory: &str) -> Result<Vec<String>> {
    let names = read(pgbackrest::command("repo-ls").arg(directory)).await?;
    let names = String::from_utf8(names)?;
    Ok(names.lines().map(str::to_owned).collect())
}

async fn get(path: &str) -> Result<Vec<u8>> {
    read(pgbackrest::command("repo-get").arg(path)).await
}

async fn read(command: &mut Command) -> Result<Vec<u8>> {
    let output = timeout(READ_TIMEOUT, programs::run(command)).await;
    Ok(output.context("the store does not answer")??.stdout)
}

fn backup(listed: &Listed) -> Result<Backup> {
    let first = Segment::parse(&listed.archive.start);
    Ok(Backup {
        is_full: listed.kind == "full",
        timeline: first.context("a backup has no log")?.timeline,
        start: listed.lsn.start.parse()?,
        end: listed.lsn.stop.parse()?,
        started_at: Timestamp::from_second(listed.timestamp.start)?,
        // pgBackRest cuts off the fraction of the second.
        ended_at: Timestamp::from_second(listed.timestamp.stop + 1)?,
        bytes: listed.info.size,
        annotations: listed.annotation.clone(),
        label: listed.label.clone(),
    })
}

/// The output of `pgbackrest info`.
#[derive(Deserialize)]
struct Info {
    repo: Vec<Repository>,
    db: Vec<Database>,
    backup: Vec<Listed>,
    #[serde(default)]
    status: serde_json::Value,
}

#[derive(Deserialize)]
struct Repository {
    status: Status,
}

#[derive(Deserialize)]
struct Status {
    code: u32,
    message: String,
}

impl Status {
    /// The store could not be read. Other codes are for a store without backups.
    const FAILED: u32 = 99;
}

#[derive(Deserialize)]
struct Database {
    id: u32,
    #[serde(default, rename = "system-id")]
    system_id: u64,
    #[serde(default)]
    version: String,
}

#[derive(Deserialize)]
struct Listed {
    label: String,
    #[serde(rename = "type")]
    kind: String,
    database: Database,
    archive: Range<String>,
    lsn: Range<String>,
    timestamp: Range<i64>,
    info: Size,
    #[serde(default)]
    annotation: BTreeMap<String, String>,
}

#[derive(Deserialize)]
struct Range<T> {
    start: T,
    stop: T,
}

#[derive(Deserialize)]
struct Size {
    size: u64,
}
