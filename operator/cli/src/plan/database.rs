//! Databases in a forecast: what Patroni and MongoDB do, and what their changes mean for clients.

use std::collections::BTreeMap;

use k8s_openapi::api::apps::v1::StatefulSetStatus;
use orlop_crds::{
    DatabaseTier, Restore,
    database_tier::{MongoDb, Postgres, ShardingStatus},
    restore::RestorePhase,
};
use orlop_plan::{
    DatabaseNames, Kind, Object, ObjectName,
    mongodb::{self, Cluster, Node, PrimaryView, Reading, Role},
};

use super::namespace::{self, Namespace};
use crate::patroni::{FAILOVER, LEADER, SYNC};

/// Starts the nodes, and elects a primary as Patroni does. Returns whether that was a switchover.
pub(super) fn run_nodes(database: &DatabaseTier, namespace: &mut Namespace) -> bool {
    let name = database.metadata.name.as_deref().unwrap_or_default();
    let mut pods = start_nodes(DatabaseNames(name), namespace);
    let requests = annotations(name, FAILOVER, namespace);
    let is_switchover = requests.is_some_and(|it| it.remove(LEADER).is_some()) && pods.len() > 1;
    let present = database.status.as_ref().and_then(|it| it.primary.as_ref());
    let is_present = |pod: &String| present.is_some_and(|it| it.pod == *pod);
    // The present primary first, or last after a switchover.
    pods.sort_by_key(|pod| is_present(pod) == is_switchover);
    let Some((primary, standbys)) = pods.split_first() else {
        return false;
    };
    if let Some(lock) = annotations(name, LEADER, namespace) {
        lock.insert(LEADER.to_owned(), primary.clone());
        if is_switchover {
            // A request for a switchover names this time.
            lock.remove("acquireTime");
        }
    }
    if let Some(sync) = annotations(name, SYNC, namespace) {
        sync.insert(LEADER.to_owned(), primary.clone());
        sync.insert("sync_standby".to_owned(), standbys.join(","));
    }
    is_switchover
}

/// Lets the routers of a replica set that gets `shards` become ready, so that its clients are released.
pub(super) fn convert(database: &mut DatabaseTier) {
    let has_shards = database
        .spec
        .mongodb
        .as_ref()
        .is_some_and(|it| it.shards.is_some());
    if let Some(status) = database
        .status
        .as_mut()
        .filter(|it| has_shards && it.endpoint.is_some())
    {
        status.sharding.get_or_insert(ShardingStatus {
            converted: true,
            ..ShardingStatus::default()
        });
    }
}

/// What a MongoDB reports when it has the declared members and shards.
pub(super) fn expected_mongodb(database: &DatabaseTier) -> Option<Reading> {
    let declared = database.spec.mongodb.as_ref()?;
    let primary = Node::Configured {
        set_id: String::new(),
        members: declared.members().try_into().ok()?,
        role: Role::Primary(PrimaryView {
            is_committed: true,
            ..PrimaryView::default()
        }),
    };
    let shards = declared.shards.and_then(|it| it.try_into().ok());
    let sets = mongodb::parts(shards)
        .into_iter()
        .map(|part| (part, [(0, primary.clone())].into()));
    Some(Reading {
        sets: sets.collect(),
        cluster: shards.map(|shards| Cluster {
            shards,
            ..Cluster::default()
        }),
        ..Reading::default()
    })
}

/// Returns the pods of the nodes that run.
fn start_nodes(names: DatabaseNames<'_>, namespace: &mut Namespace) -> Vec<String> {
    let start = |index: i32| {
        let index = index.try_into().ok()?;
        let name = ObjectName::new(Kind::StatefulSet, &names.node(index));
        let object = namespace.objects.get_mut(&name)?;
        let (Some(1), Object::StatefulSet(set)) = (namespace::replicas(object), object) else {
            return None;
        };
        set.status = Some(StatefulSetStatus {
            observed_generation: set.metadata.generation,
            ready_replicas: Some(1),
            ..StatefulSetStatus::default()
        });
        Some(names.pod(index))
    };
    (0..=Postgres::STANDBYS_MAX).filter_map(start).collect()
}

fn annotations<'a>(
    database: &str,
    suffix: &str,
    namespace: &'a mut Namespace,
) -> Option<&'a mut BTreeMap<String, String>> {
    let name = ObjectName::new(Kind::ConfigMap, &DatabaseNames(database).patroni(suffix));
    let metadata = namespace.objects.get_mut(&name)?.metadata_mut();
    Some(metadata.annotations.get_or_insert_default())
}

/// The Restores of a database that have ended. A forecast executes no other one, because the objects
/// of the database are the same afterwards.
pub(super) fn ended_restores(database: &str, namespace: &Namespace) -> Vec<Restore> {
    let restores = namespace.objects.values().filter_map(|it| match it {
        Object::Restore(restore) if restore.spec.subject() == database => Some(&**restore),
        _ => None,
    });
    let phase = |restore: &Restore| restore.status.as_ref()?.phase;
    let has_ended = |it: &&Restore| phase(it).is_some_and(|it| it != RestorePhase::Accepted);
    restores.filter(has_ended).cloned().collect()
}

/// What the forecast has shown about the nodes of a database.
#[derive(Clone, Copy)]
pub(super) struct NodeChanges {
    pub(super) restart: bool,
    pub(super) switch_over: bool,
}

/// Effects on the clients and on the data of a database, for a changed component.
pub(super) fn notes(
    before: Option<&Object>,
    after: Option<&Object>,
    changes: NodeChanges,
    observed: &Namespace,
) -> Vec<String> {
    match (before, after) {
        (Some(Object::DatabaseTier(old)), Some(Object::DatabaseTier(new))) => {
            let [from, to] = [old, new].map(|it| it.spec.standbys().unwrap_or_default());
            match old.spec.mongodb.as_ref().zip(new.spec.mongodb.as_ref()) {
                Some((old, new)) => of_mongodb(old, new, changes.restart),
                None => of_database(from, to, changes),
            }
        }
        (None, Some(Object::Restore(new))) => vec![of_new_restore(new, observed)],
        (Some(Object::Restore(old)), Some(Object::Restore(new)))
            if new.spec.confirmed && !old.spec.confirmed =>
        {
            vec!["the data that this Restore has replaced is deleted".to_owned()]
        }
        _ => Vec::new(),
    }
}

fn of_database(from: i32, to: i32, changes: NodeChanges) -> Vec<String> {
    let is_rolling = changes.restart && from > 0 && to > 0;
    let notes = [
        (
            to > from,
            format!("standbys are added, from {from} to {to}; each new one copies the data"),
        ),
        (
            to < from,
            format!("standbys are removed, from {from} to {to}"),
        ),
        (
            is_rolling,
            "the standbys restart one by one; then the primary switches over to one of them, which \
             ends open connections"
                .to_owned(),
        ),
        (
            changes.switch_over && !is_rolling,
            "the primary switches over to a standby, which ends open connections".to_owned(),
        ),
        (
            changes.restart && !is_rolling,
            "the database is interrupted while its only node restarts".to_owned(),
        ),
    ];
    let notes = notes.into_iter();
    notes
        .filter_map(|(is_due, note)| is_due.then_some(note))
        .collect()
}

fn of_mongodb(old: &MongoDb, new: &MongoDb, restarts: bool) -> Vec<String> {
    let (from, to) = (old.members(), new.members());
    let resize = format!("each replica set goes from {from} to {to} members, one at a time");
    let restart = match to {
        1 => "the database is interrupted while its only member restarts",
        _ => "the secondaries restart one by one; then the primary steps down and restarts",
    };
    let shards = match (old.shards, new.shards) {
        (None, Some(_)) => Some(
            "the replica set becomes the first shard, which cannot be undone; then its clients are released \
             with the address of the routers".to_owned(),
        ),
        (Some(from), Some(to)) if from != to => Some(format!("the data moves from {from} to {to} shards")),
        _ => None,
    };
    let mut notes = Vec::from_iter((from != to).then_some(resize));
    notes.extend(
        restarts
            .then(|| restart.to_owned())
            .into_iter()
            .chain(shards),
    );
    let added = new
        .collections
        .iter()
        .filter(|it| !old.collections.contains(it));
    notes.extend(added.map(|it| {
        format!(
            "the collection '{}' gets a shard key that cannot be changed",
            it.name
        )
    }));
    notes
}

fn of_new_restore(restore: &Restore, observed: &Namespace) -> String {
    let database = ObjectName::new(Kind::DatabaseTier, restore.spec.subject());
    if restore.spec.volume.is_none() && !observed.objects.contains_key(&database) {
        return format!("{database} starts with the restored data, and serves no clients before");
    }
    let old_data = if restore.spec.confirmed {
        "is deleted, because `confirmed` is true"
    } else {
        "is kept until `confirmed` is true"
    };
    if let Some(volume) = &restore.spec.volume {
        return format!(
            "the files of the volume {volume} are replaced, unless a Restore of this name has run before; its \
             programs keep running; the replaced data {old_data}"
        );
    }
    format!(
        "the data of {database} is replaced, unless a Restore of this name has run before; the \
         database serves no clients meanwhile; the replaced data {old_data}"
    )
}
