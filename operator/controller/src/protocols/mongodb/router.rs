//! Reads the shards and the collections through a router, and changes them beside the passes.

use std::{
    collections::HashMap,
    net::IpAddr,
    sync::{LazyLock, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use bson::{Bson, Document, doc};
use orlop_crds::database_tier::KeyField;
use orlop_plan::{
    MongoDbSource, Password,
    mongodb::{Cluster, Command, Failure, Part, Work},
};
use serde::Deserialize;
use tokio::time::{Instant, timeout};

use super::{
    connection::{Connection, Error},
    state,
};

/// Longest wait for the answer, because the router may be lost. MongoDB goes on with the command, and a
/// repetition waits for the same work.
const WAIT_MAX: Duration = Duration::from_mins(2);
/// Pause after a command. Its end causes a pass, which would otherwise repeat it at once.
const PAUSE: Duration = Duration::from_secs(3);
/// After this time nobody asks for the result any more.
const KEPT_FOR: Duration = Duration::from_mins(10);
/// Errors that say that a collection cannot have its key.
const INVALID: [&str; 6] = [
    "BadValue",
    "CannotCreateIndex",
    "CommandNotSupportedOnView",
    "IllegalOperation",
    "InvalidNamespace",
    "InvalidOptions",
];

/// The last command of each database, by its certificate, with the time of its end.
type Commands = HashMap<Password, (Work, Option<Instant>)>;

static COMMANDS: LazyLock<Mutex<Commands>> = LazyLock::new(Mutex::default);

/// Row of `config.shards`.
#[derive(Deserialize)]
struct Shard {
    #[serde(default)]
    draining: bool,
}

/// Row of `config.collections`.
#[derive(Deserialize)]
struct Collection {
    #[serde(rename = "_id")]
    name: String,
    key: Document,
}

/// Answer of `removeShard`.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Removal {
    remaining: Option<Remaining>,
    collections_to_move: Vec<String>,
    dbs_to_move: Vec<String>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Remaining {
    chunks: i64,
    collections_to_move: i64,
    dbs: i64,
}

pub(super) async fn read(source: &MongoDbSource, router: u8, ip: IpAddr) -> Result<Cluster, Error> {
    // This comes first. If no command runs now, the following answers contain the result of the last one.
    let work = commands()
        .get(&source.identity)
        .map(|(work, _)| work.clone());
    let mut connection = Connection::to(source, ip).await?;
    let query = |collection: &str, filter: Document| {
        doc! {"find": collection, "filter": filter, "readConcern": {"level": "majority"}, "$db": "config"}
    };
    let shards: Vec<Shard> = connection.rows(query("shards", doc! {})).await?;
    // MongoDB also lists a collection without a key once that has been moved.
    let sharded = doc! {"_id": {"$in": source.collections.clone()}, "unsplittable": {"$ne": true}};
    let collections: Vec<Collection> = connection.rows(query("collections", sharded)).await?;
    let credentials = state::credentials(&mut connection).await?;
    connection.keep();
    let field = |(field, order): (String, Bson)| KeyField {
        field,
        hashed: order.as_str() == Some("hashed"),
    };
    let keys = collections
        .into_iter()
        .map(|it| (it.name, it.key.into_iter().map(field).collect()));
    Ok(Cluster {
        router,
        shards: shards.len().try_into().unwrap_or(u8::MAX),
        is_draining: shards.iter().any(|it| it.draining),
        credentials,
        keys: keys.collect(),
        work: work.unwrap_or_default(),
    })
}

/// Starts the command, unless one runs or has just ended. The next polls report its state.
pub(super) fn start(source: MongoDbSource, ip: IpAddr, command: Command) {
    let mut all = commands();
    all.retain(|_, (_, ended)| ended.is_none_or(|it| it.elapsed() < KEPT_FOR));
    let (work, ended) = all.entry(source.identity.clone()).or_default();
    if work.is_running || ended.is_some_and(|it| it.elapsed() < PAUSE) {
        return;
    }
    (work.is_running, *ended) = (true, None);
    tokio::spawn(async move {
        let failure = match timeout(WAIT_MAX, run(&source, ip, &command)).await {
            Ok(Err(error)) => {
                tracing::warn!(?command, %error, "failed to run a command");
                let is_for_collection = matches!(command, Command::ShardCollection { .. });
                let is_invalid = is_for_collection && INVALID.iter().any(|it| error.is(it));
                Some(Failure {
                    command,
                    message: error.to_string(),
                    is_invalid,
                })
            }
            Ok(Ok(())) | Err(_) => None,
        };
        if let Some((work, ended)) = commands().get_mut(&source.identity) {
            (work.is_running, work.failure, *ended) = (false, failure, Some(Instant::now()));
        }
    });
}

async fn run(source: &MongoDbSource, ip: IpAddr, command: &Command) -> Result<(), Error> {
    let connection = &mut Connection::to(source, ip).await?;
    match command {
        Command::AddShard { shard, host } => {
            let name = Part::Shard(*shard).name();
            connection
                .send(doc! {"addShard": format!("{name}/{host}"), "name": &name})
                .await
        }
        Command::RemoveShard { shard } => remove_shard(source, connection, *shard).await,
        Command::ShardCollection { name, key } => shard_collection(connection, name, key).await,
        // They are for members, and take no time.
        Command::Initiate { .. }
        | Command::Reconfigure { .. }
        | Command::StepDown { .. }
        | Command::RaiseTerm { .. }
        | Command::ResizeLog { .. }
        | Command::SetUser { .. } => Ok(()),
    }
}

/// The balancer moves only sharded collections. The others move to the first shard, which is never
/// removed. Their databases follow when they are empty, because `movePrimary` refuses writes while it copies.
async fn remove_shard(
    source: &MongoDbSource,
    connection: &mut Connection,
    shard: u8,
) -> Result<(), Error> {
    let removal: Removal = match connection
        .ask(doc! {"removeShard": Part::Shard(shard).name()})
        .await
    {
        Err(error) if error.is("ShardNotFound") => Removal::default(),
        answer => answer?,
    };
    if let Some((work, _)) = commands().get_mut(&source.identity) {
        work.remaining = removal
            .remaining
            .map(|it| it.chunks + it.collections_to_move + it.dbs);
    }
    let first = Part::Shard(0).name();
    match (
        removal.collections_to_move.first(),
        removal.dbs_to_move.first(),
    ) {
        (Some(collection), _) => {
            connection
                .send(doc! {"moveCollection": collection, "toShard": first})
                .await
        }
        (None, Some(database)) => {
            connection
                .send(doc! {"movePrimary": database, "to": first})
                .await
        }
        (None, None) => Ok(()),
    }
}

/// MongoDB creates the index of the key itself only for an empty collection.
async fn shard_collection(
    connection: &mut Connection,
    name: &str,
    key: &[KeyField],
) -> Result<(), Error> {
    let order = |it: &KeyField| {
        if it.hashed {
            Bson::from("hashed")
        } else {
            Bson::from(1)
        }
    };
    let fields: Document = key.iter().map(|it| (it.field.clone(), order(it))).collect();
    let request = doc! {"shardCollection": name, "key": &fields};
    match connection.send(request.clone()).await {
        Err(Error::Refused { message, .. }) if message.contains("create an index") => (),
        result => return result,
    }
    // Drivers give an index this name, so a program that declares the same one finds it.
    let words = key
        .iter()
        .map(|it| format!("{}_{}", it.field, if it.hashed { "hashed" } else { "1" }));
    let index = doc! {"key": fields, "name": words.collect::<Vec<_>>().join("_")};
    let (database, collection) = name.split_once('.').unwrap_or_default();
    connection
        .send(doc! {"createIndexes": collection, "indexes": [index], "$db": database})
        .await?;
    connection.send(request).await
}

fn commands() -> MutexGuard<'static, Commands> {
    // A panic cannot leave a partial change, so a poisoned lock is safe.
    COMMANDS.lock().unwrap_or_else(PoisonError::into_inner)
}
