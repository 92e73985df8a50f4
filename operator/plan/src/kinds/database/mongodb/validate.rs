//! Validation of `spec.mongodb`.

use orlop_crds::{
    DatabaseTier, DatabaseTierStatus,
    database_tier::{Backups, KeyField, MongoDb, Primary, ShardedCollection},
};
use serde_json::Map;

use super::{DATABASE, layout::WORD};
use crate::{
    Invalid, Settings,
    engine::validation::bounded,
    kinds::database::backup::{self, ValidatedBackups},
    tier::{
        Storage, Tier,
        nodes::{NodeSettings, Nodes, Recorded},
    },
};

/// An idle `mongod` uses 210 MiB, and its smallest cache has 256 MiB.
const MEMORY_MIN: u64 = 512 << 20;

/// MongoDB that Orlop runs.
#[derive(Clone, Debug)]
pub(in crate::kinds::database) struct ValidatedMongoDb {
    /// The nodes of the first replica set. Further shards have the same settings.
    pub(in crate::kinds::database) nodes: Nodes,
    /// `None` for a replica set without routers.
    pub(super) shards: Option<u8>,
    /// Each name, as `database.collection`, with its shard key.
    pub(super) collections: Vec<(String, Vec<KeyField>)>,
    /// Value of the annotation that asks for a switchover.
    pub(super) switchover: Option<String>,
    pub(super) backup: Option<ValidatedBackups>,
    /// Image of the backup server, and of the Jobs of restores and drills.
    pub(super) agent_image: String,
    /// Whether its nodes admit no clients, because a Job fills them from a backup.
    pub(super) is_closed: bool,
    pub(super) generation: Option<i64>,
    pub(super) recorded: DatabaseTierStatus,
}

pub(in crate::kinds::database) fn validate(
    object: &DatabaseTier,
    declared: &MongoDb,
    tier: &Tier,
    settings: &Settings,
) -> Result<ValidatedMongoDb, Invalid> {
    let MongoDb {
        image,
        members: _,
        shards,
        collections,
        storage,
        storage_class_name,
        resources,
    } = declared;
    let node_settings = NodeSettings {
        field: "spec.mongodb",
        word: WORD,
        image: (image.as_ref(), &settings.images.mongodb),
        count: ("members", declared.members(), &[1, 3, 5]),
        storage: (storage.as_ref(), MongoDb::DEFAULT_STORAGE),
        class: storage_class_name.as_ref(),
        resources: resources.as_ref(),
        default_memory: "1Gi",
    };
    let recorded = object.status.clone().unwrap_or_default();
    let existing = recorded.effective.as_ref().map(|it| Recorded {
        image: &it.image,
        storage: Storage::new(&it.storage, it.storage_class_name.as_ref()),
        history: recorded.volumes.clone(),
        // MongoDB has the list of the members, and node 0 is always in it.
        members: 1,
    });
    let nodes = node_settings.validate(tier, existing, &object.spec.pods, settings)?;
    let limit = resources
        .as_ref()
        .and_then(|it| it.limits.as_ref()?.memory.as_ref());
    if limit.is_some() && nodes.memory < MEMORY_MIN {
        let message =
            "must be at least 512Mi, because MongoDB needs that for itself and its smallest cache";
        return Err(Invalid::new(
            "spec.mongodb.resources.limits.memory",
            message,
        ));
    }
    if shards.is_none() && (recorded.sharding.is_some() || !collections.is_empty()) {
        let message = "must be set for `collections`, and for a database that has had shards";
        return Err(Invalid::new("spec.mongodb.shards", message));
    }
    let shards = shards.map(|it| bounded("spec.mongodb.shards", it, 1..=MongoDb::SHARDS_MAX));
    let annotations = object.metadata.annotations.as_ref();
    let switchover = annotations.and_then(|it| it.get(Primary::SWITCHOVER_ANNOTATION));
    Ok(ValidatedMongoDb {
        nodes,
        shards: shards.transpose()?,
        collections: sharded(collections)?,
        switchover: switchover.cloned(),
        backup: object
            .spec
            .backup
            .as_ref()
            .map(|it| backups(it, settings))
            .transpose()?,
        agent_image: settings.images.mongodb_backup.clone(),
        is_closed: false,
        generation: object.metadata.generation,
        recorded,
    })
}

fn backups(declared: &Backups, settings: &Settings) -> Result<ValidatedBackups, Invalid> {
    if settings.images.mongodb_backup.is_empty() {
        let message = "must not be set: the operator was installed without `images.mongodbBackup`";
        return Err(Invalid::new("spec.backup", message));
    }
    let query = declared
        .restore_drill
        .as_ref()
        .and_then(|it| it.query.as_ref());
    let is_command =
        |text: &String| serde_json::from_str::<Map<_, _>>(text).is_ok_and(|it| !it.is_empty());
    if !query.is_none_or(is_command) {
        let message = r#"must be a command of MongoDB as JSON, such as {"count": "orders"}"#;
        return Err(Invalid::new("spec.backup.restoreDrill.query", message));
    }
    backup::validate(declared)
}

fn sharded(declared: &[ShardedCollection]) -> Result<Vec<(String, Vec<KeyField>)>, Invalid> {
    let mut all: Vec<(String, Vec<KeyField>)> = Vec::new();
    for ShardedCollection {
        name,
        database,
        key,
    } in declared
    {
        let database = database.as_deref().unwrap_or(DATABASE);
        let whole = format!("{database}.{name}");
        let is_repeated = |(index, it): (usize, &KeyField)| {
            key[..index].iter().any(|other| other.field == it.field)
        };
        let message = if database.contains('.') || ["admin", "config", "local"].contains(&database)
        {
            "must have a `database` without a dot that is none of MongoDB's own"
        } else if all.iter().any(|(other, _)| *other == whole) {
            "must be declared once"
        } else if key.iter().filter(|it| it.hashed).count() > 1
            || key.iter().enumerate().any(is_repeated)
        {
            "must have a `key` with different fields, of which at most one is hashed"
        } else {
            all.push((whole, key.clone()));
            continue;
        };
        return Err(Invalid::new(
            format!("spec.mongodb.collections[{name}]"),
            message,
        ));
    }
    Ok(all)
}
