//! Objects in PostgreSQL.

mod account_tokens;
pub(crate) mod accounts;
mod checks;
mod commit;
mod constraint;
mod delete;
mod error;
mod executor;
pub(crate) mod idempotency;
mod json;
mod lone_insert;
mod migrate;
pub(crate) mod pool;
mod primary;
mod publish;
mod read;
mod revisions;
mod servers;
mod standbys;
mod tables;
mod transaction;
mod write;

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use deadpool_postgres::Client;
use orlop_contract::{
    api::CacheClass,
    types::{EntityId, Model},
};
use tokio::{sync::Notify, time::Instant};
use uuid::Uuid;

use crate::{
    access::Rows,
    cache::{Cache, Key, RowFormat},
    cdn::Queue,
    config::Config,
    events::Waker,
    member,
    predicate::Predicate,
    request::etag,
    selection::Selection,
    sql::select,
};
use commit::Commits;
use constraint::Constraints;
pub(crate) use error::StoreError;
pub(crate) use migrate::MigrateError;
pub use pool::Pool;
pub(crate) use read::Page;
use revisions::Revision;
pub(crate) use servers::Servers;
pub(crate) use tables::{Tables, Watch};
pub(crate) use transaction::{Batch, Failure, Outcome};

/// Maximum number of attempts at a write that unused constraints refuse. Each attempt drops one, and a
/// type has at most 16 relations and 16 indexes.
const ATTEMPTS_MAX: usize = 32;

/// Version and JSON of one object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Row {
    pub(crate) version: i64,
    pub(crate) json: Bytes,
}

impl Row {
    pub(crate) fn tag(&self) -> String {
        etag::of_object(self.version, &self.json)
    }
}

/// Tables of one API.
#[derive(Debug)]
pub(crate) struct Store {
    model: Arc<Model>,
    /// Type of the API's own users.
    users: Option<EntityId>,
    servers: Arc<Servers>,
    commits: Commits,
    cache: Cache,
    /// The relays of events, which each commit wakes.
    relays: Vec<Waker>,
    /// Takes the keys of each change, if a CDN is purged.
    purges: Option<Queue>,
    constraints: Constraints,
    revision: Arc<Revision>,
    tables_changed: Arc<Notify>,
    /// By entity.
    representations: Vec<Representation>,
}

/// Representation of one entity in responses and in the cache. It has no fields with `readRoles`.
#[derive(Debug)]
struct Representation {
    members: usize,
    /// Changes when the same row is returned with other members.
    format: RowFormat,
    class: Option<CacheClass>,
}

impl Store {
    pub(crate) fn new(
        config: &Config,
        tables: &Tables,
        servers: Arc<Servers>,
        cache: Cache,
        relays: Vec<Waker>,
        purges: Option<Queue>,
    ) -> Self {
        let model = Arc::new(config.model.clone());
        let representations = model
            .entities()
            .map(|(id, _)| representation(config, &model, id))
            .collect();
        let auth = config.settings.auth.as_ref();
        Self {
            users: auth.and_then(|auth| auth.users_in(&model)),
            constraints: Constraints::of(&model),
            revision: Arc::clone(&tables.revision),
            tables_changed: Arc::clone(&tables.changed),
            representations,
            model,
            servers,
            commits: Commits::default(),
            cache,
            relays,
            purges,
        }
    }

    /// The tag of this object in the released versions, which has no hash of the content. `None` for a selection whose
    /// tag has always had one.
    pub(crate) fn released_tag(
        &self,
        entity: EntityId,
        selection: &Selection,
        row: &Row,
    ) -> Option<String> {
        let format = self.representation(entity).format.0;
        self.is_plain(entity, selection)
            .then(|| format!("\"{}-{format:016x}\"", row.version))
    }

    /// Ends when the tables can be used again after a change that may have replaced their rows, such as a restore.
    /// It wakes only one caller.
    pub(crate) async fn tables_changed(&self) {
        self.tables_changed.notified().await;
    }

    /// Whether a selection of REST has just the members that all readers get.
    fn is_plain(&self, entity: EntityId, selection: &Selection) -> bool {
        selection.is_flat() && selection.outputs.len() == self.representation(entity).members
    }

    fn representation(&self, entity: EntityId) -> &Representation {
        &self.representations[entity.index()]
    }

    /// Cache key and time to live of an object, or `None` if its type is not cached.
    fn key(&self, entity: EntityId, id: Uuid) -> Option<(Key, Duration)> {
        let class = self.representation(entity).class.as_ref()?;
        let table = &self.model.entity(entity).table;
        let ttl = Duration::from_secs(u64::from(class.ttl_seconds));
        Some((Key::new(&class.prefix, table, id), ttl))
    }

    /// Runs a write, and repeats it if it failed without an effect. `attempt` gets a connection and
    /// the end of the wait for the primary.
    async fn repeat<T, F>(&self, attempt: impl Fn(Client, Instant) -> F) -> Result<T, StoreError>
    where
        F: Future<Output = Result<T, StoreError>>,
    {
        let primary = &self.servers.primary;
        let deadline = primary.deadline();
        let write = || primary.repeat(deadline, |client| attempt(client, deadline));
        for _ in 1..ATTEMPTS_MAX {
            let result = write().await;
            let Err(StoreError::Undeclared { constraint, .. }) = &result else {
                return result;
            };
            let dropped = primary.repeat(deadline, |client| {
                self.revision.drop_unused(client, constraint)
            });
            if !dropped.await? {
                return result;
            }
        }
        write().await
    }
}

fn representation(config: &Config, model: &Model, id: EntityId) -> Representation {
    let class = model.entity(id).cache_class.as_ref().and_then(|name| {
        let mut classes = config.settings.cache_classes.iter();
        classes.find(|class| class.name == *name).cloned()
    });
    let members = member::those(model.entity(id), |column| column.read_roles.is_empty());
    let selection = Selection::named(members);
    let rows = Rows::unchecked(id, Predicate::id(Uuid::nil()));
    let text = select::representation(model, &rows, &selection).text;
    Representation {
        members: selection.outputs.len(),
        format: RowFormat(etag::hash(text.as_bytes())),
        class,
    }
}
