//! Fills the empty replica sets of a database with a backup and its log.

mod apply;
mod routing;
mod transactions;

use std::{collections::BTreeMap, path::Path, process::Stdio};

use anyhow::{Context as _, Result, ensure};
use bson::{Document, RawDocument, doc};
use jiff::Timestamp;
use orlop_agent::{files, progress};
use orlop_contract::mongodb::{RESTORES, RestoreConfig};
use tokio::{
    process::{ChildStdout, Command},
    time::Instant,
};

pub(crate) use self::routing::TABLES as ROUTING_TABLES;
use self::{apply::Applier, transactions::Transactions};
use crate::{
    catalog::{Backup, Catalog},
    cluster::{Cluster, Mark, ReplicaSet},
    documents::Documents,
    node::Node,
    position::Position,
    programs::Program,
    store::{self, Store},
};

/// Slices that are copied from the store at once: one hour of the log, unless that was busy.
const SLICES_AT_ONCE: usize = 64;
const SLICES_DIR: &str = "/tmp/slices";

/// What a restore reads.
pub(crate) struct Source<'a> {
    pub(crate) store: &'a Store,
    pub(crate) catalog: &'a Catalog,
    pub(crate) backup: &'a Backup,
    pub(crate) target: Position,
}

/// The Job of a Restore. Returns a sentence about its result.
pub(crate) async fn job(config: RestoreConfig) -> Result<String> {
    let store = Store::open(&config.store).await?;
    let (catalog, label) = (Catalog::read(&store).await?, &config.recovery.backup);
    let backup = catalog.backups.iter().find(|it| it.label == *label);
    let backup = backup.with_context(|| format!("the backup {label} has expired"))?;
    let target = config
        .recovery
        .position
        .context("the target is missing")?
        .parse()?;
    let mut cluster = Cluster::find(&config.members).await?;
    let source = Source {
        store: &store,
        catalog: &catalog,
        backup,
        target,
    };
    let result = run(&source, &mut cluster).await?;

    let own = Mark {
        key: config.key,
        at: Timestamp::now(),
    };
    let first = &mut cluster.shards.first_mut().context("no shard")?.primary;
    for mark in backup.restores.iter().chain([&own]) {
        let change =
            doc! {"q": {"_id": &mark.key}, "u": bson::serialize_to_document(mark)?, "upsert": true};
        first
            .send(doc! {"update": RESTORES, "updates": [change], "$db": "config"})
            .await?;
    }
    // All members restart next, so a majority must have everything. The clocks then also are later than the
    // versions in the routing tables.
    for set in cluster.sets() {
        set.primary.advance(target.next()).await?;
    }
    Ok(result)
}

/// Returns a sentence about the result.
pub(crate) async fn run(source: &Source<'_>, cluster: &mut Cluster) -> Result<String> {
    let Source { backup, target, .. } = source;
    ensure!(
        source.catalog.reach(backup) >= Some(*target),
        "the store no longer has the log of the backup {}",
        backup.label
    );
    ensure!(
        cluster.shard_count() == backup.shards,
        "the backup {} has another number of shards than the database",
        backup.label
    );
    for set in cluster.sets() {
        set.primary.allow_long_commands();
        check_closed(&mut set.primary).await?;
    }
    if let Some(config) = &mut cluster.config {
        routing::clear(&mut config.primary).await?;
        let path = backup.dump_path(&config.name);
        apply_file(source.store, &path, &mut Applier::new(config)).await?;
    }
    for shard in &mut cluster.shards {
        clear(&mut shard.primary).await?;
        load(source, shard).await?;
    }
    replay(source, cluster).await?;
    if let Some(config) = &mut cluster.config {
        routing::install(&mut config.primary, &mut cluster.shards).await?;
    }
    Ok(format!(
        "the data has the state of {}, from the backup {}",
        target.next().second(),
        backup.label
    ))
}

/// A restore deletes what an earlier attempt has left, so it must never reach a member that serves clients.
async fn check_closed(primary: &mut Node) -> Result<()> {
    let answer: Document = primary
        .ask(doc! {"getParameter": 1, "ttlMonitorEnabled": 1})
        .await?;
    ensure!(
        !answer.get_bool("ttlMonitorEnabled")?,
        "a member was not started for a restore"
    );
    Ok(())
}

/// Deletes what an earlier attempt has left.
async fn clear(primary: &mut Node) -> Result<()> {
    for name in primary
        .databases()
        .await?
        .iter()
        .filter(|it| *it != "admin")
    {
        primary.send(doc! {"dropDatabase": 1, "$db": name}).await?;
    }
    Ok(())
}

/// The routing tables name each collection by its UUID, so that must stay.
async fn load(source: &Source<'_>, shard: &ReplicaSet) -> Result<()> {
    let [rclone, mut zstd] = source
        .store
        .download(&source.backup.dump_path(&shard.name))?;
    let mut command = Command::new("mongorestore");
    command.args([
        "--archive",
        "--noIndexRestore",
        "--drop",
        "--preserveUUID",
        "--stopOnError",
    ]);
    command.args(["--bypassDocumentValidation", "--numParallelCollections=2"]);
    command.arg(format!("--uri={}", shard.primary.uri()));
    let loaded = Program::start(&mut command, zstd.pipe()?, Stdio::null())?;
    // The pipe must close when its reader ends.
    drop(command);
    let total = (source.backup.dumps.len() == 1).then_some(source.backup.bytes);
    // The measurement may be dropped in the middle of a command, so it has its own connection.
    let size = async || {
        let bytes = Node::open(&shard.primary.host).await?.data_bytes().await?;
        Ok(progress::copied(bytes, total))
    };
    let loaded = progress::of(loaded.end(), size).await;
    rclone.end().await?;
    zstd.end().await.and(loaded)
}

async fn apply_file(store: &Store, path: &str, applier: &mut Applier<'_>) -> Result<()> {
    let entries = store.read(path).await?;
    let mut entries = Documents::new(entries.as_slice());
    while let Some(entry) = entries.next().await? {
        applier.add(RawDocument::from_bytes(entry)?).await?;
    }
    applier.flush().await
}

/// The replay into one replica set.
struct Replay<'a> {
    transactions: Transactions,
    applier: Applier<'a>,
    /// Until the end of a shard's dump is reached: that position, and the file with the indexes.
    dump: Option<(Position, String)>,
}

impl Replay<'_> {
    /// Builds the indexes if the dump has ended before this position.
    async fn reach(&mut self, position: Position, store: &Store) -> Result<()> {
        if let Some((_, indexes)) = self.dump.take_if(|(end, _)| *end < position) {
            self.applier.end_dump();
            apply_file(store, &indexes, &mut self.applier).await?;
        }
        Ok(())
    }
}

/// Applies the changes between the beginning of the dumps and the target.
async fn replay(source: &Source<'_>, cluster: &mut Cluster) -> Result<()> {
    let Source {
        store,
        catalog,
        backup,
        target,
    } = source;
    let mut sets = BTreeMap::new();
    for set in cluster.sets() {
        let name = set.name.clone();
        let dump = backup
            .dumps
            .get(&name)
            .map(|end| (*end, backup.indexes_path(&name)));
        let applier = if dump.is_some() {
            Applier::during_dump(set)
        } else {
            Applier::new(set)
        };
        sets.insert(
            name,
            Replay {
                transactions: Transactions::new(backup.begun, *target),
                applier,
                dump,
            },
        );
    }
    let mut paths = Vec::new();
    for slice in catalog.slices_after(backup) {
        paths.push(slice.path(&backup.line));
        if slice.settled >= *target {
            break;
        }
    }
    for paths in paths.chunks(SLICES_AT_ONCE) {
        files::remove(Path::new(SLICES_DIR))?;
        store.copy(paths, Path::new(SLICES_DIR)).await?;
        let mut decompress = store::decompress();
        let mut zstd = Program::start(
            decompress.args(paths).current_dir(SLICES_DIR),
            Stdio::null(),
            Stdio::piped(),
        )?;
        let applied = apply_all(Documents::new(zstd.output()?), &mut sets, store).await;
        zstd.end().await.and(applied)?;
    }
    for replay in sets.values_mut() {
        replay.reach(target.next(), store).await?;
        replay.applier.flush().await?;
    }
    Ok(())
}

async fn apply_all(
    mut slices: Documents<ChildStdout>,
    sets: &mut BTreeMap<String, Replay<'_>>,
    store: &Store,
) -> Result<()> {
    let (mut name, mut logged_at) = (String::new(), Instant::now());
    while let Some(document) = slices.next().await? {
        let document = RawDocument::from_bytes(document)?;
        if let Some(next) = document.get("set")?.and_then(bson::RawBsonRef::as_str) {
            next.clone_into(&mut name);
            continue;
        }
        let replay = sets
            .get_mut(&name)
            .context("the log has an unknown replica set")?;
        let position = Position::from(document.get_timestamp("ts")?);
        if logged_at.elapsed() >= progress::INTERVAL {
            progress::log(&format!("replayed the log until {}", position.second()));
            logged_at = Instant::now();
        }
        replay.reach(position, store).await?;
        for operation in replay.transactions.operations(document)? {
            replay.applier.add(&operation).await?;
        }
    }
    Ok(())
}
