//! When the objects that no watch reports are read: Secrets, claims and the ConfigMaps of users.
//!
//! A pass reads them by name, and its object gets a *routine pass* 15 seconds later, which reads them
//! again. Two rules keep that cheap for the API server.
//!
//! - **A busy object reuses what it has read.** A worker pool gets a pass for each new length of its queue.
//!   Such a pass plans with the last read, and reads again only if that is 15 seconds old, or if the plan
//!   would change anything. So nothing is ever written because of an old read.
//! - **Routine passes have a budget.** In a large fleet, those of ready objects wait for their turn, which
//!   can take minutes. The Secrets and ConfigMaps that users have given are [polled](given) in between, so
//!   only the repair of Orlop's own objects is late.

mod given;
#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use futures::{StreamExt as _, TryStreamExt as _, stream};
use k8s_openapi::api::core::v1::{ConfigMap, PersistentVolumeClaim, Secret};
use kube::Client;
use orlop_plan::{Kind, Object, ObjectName};
use tokio::time::Instant;

use self::given::Given;
use crate::{
    client::CallError, controller::Context, informers::Queues, key::Reader, pollers::PollersOf,
    untyped::get,
};

/// After this time a changed value is released, and a deleted Secret is restored.
const INTERVAL: Duration = Duration::from_secs(15);
/// The budget: the routine passes of ready objects read 100 objects in a second.
const TIME_FOR_ONE_READ: Duration = Duration::from_millis(10);
/// Objects that one pass reads from the API server at the same time.
const READS_MAX: usize = 8;

/// The unwatched objects of one pass.
#[derive(Debug)]
pub(crate) struct Read {
    /// The time before the first request.
    at: Instant,
    names: BTreeSet<ObjectName>,
    /// Those that exist.
    pub(crate) objects: Vec<Object>,
    /// Whether an earlier pass has read them.
    pub(crate) is_reused: bool,
}

impl Read {
    /// Reuses `earlier` if it has the same names.
    pub(crate) async fn of(
        client: &Client,
        namespace: &str,
        names: BTreeSet<ObjectName>,
        earlier: Option<Self>,
    ) -> Result<Self, CallError> {
        if let Some(earlier) = earlier.filter(|earlier| earlier.names == names) {
            return Ok(Self {
                is_reused: true,
                ..earlier
            });
        }
        let at = Instant::now();
        let objects = read_all(client, namespace, names.clone()).await?;
        Ok(Self {
            at,
            names,
            objects,
            is_reused: false,
        })
    }
}

/// What the passes have read, and when they read again. No decision depends on it.
#[derive(Debug)]
pub(crate) struct Unwatched {
    state: Mutex<State>,
    given: PollersOf<Given>,
}

#[derive(Debug, Default)]
struct State {
    resting: HashMap<Reader, Rest>,
    /// The budget is spent up to this time.
    booked_until: Option<Instant>,
}

/// The last pass over a ready object, which has changed nothing but its status.
#[derive(Debug)]
struct Rest {
    read_at: Instant,
    routine_at: Instant,
    /// Kept only for a busy object, because the Secrets of a fleet would take much memory.
    read: Option<Box<Read>>,
}

impl Unwatched {
    pub(crate) fn new(queues: &Arc<Queues>) -> Self {
        Self {
            state: Mutex::default(),
            given: PollersOf::new(queues),
        }
    }

    /// Takes the read that the next pass may reuse.
    pub(crate) fn reusable(&self, reader: &Reader) -> Option<Read> {
        let read = self.state().resting.get_mut(reader)?.read.take()?;
        (read.at.elapsed() < INTERVAL).then_some(*read)
    }

    /// Returns the time of the routine pass after this one. `is_at_rest`: whether the object is ready, and
    /// the pass has changed nothing but its status.
    pub(crate) fn next_pass(
        &self,
        context: &Context,
        reader: &Reader,
        read: Read,
        is_at_rest: bool,
    ) -> Option<Instant> {
        if read.names.is_empty() {
            self.forget(reader);
            return None;
        }
        let (now, usual) = (Instant::now(), read.at + INTERVAL);
        if !is_at_rest {
            return Some(usual);
        }
        let mut state = self.state();
        let last = state.resting.remove(reader);
        let is_busy = last
            .as_ref()
            .is_some_and(|last| now < last.read_at + INTERVAL);
        // An object has one place in the budget, however many passes it gets until then.
        let booked = last.map(|last| last.routine_at).filter(|at| now < *at);
        let routine_at = booked.unwrap_or_else(|| state.book(read.names.len()));
        // A routine pass soon after this one would make the object look busy, and so cause another one.
        let routine_at = routine_at.max(usual);
        // A poller stays once it runs, because the first poll of each new one causes a pass.
        let is_polled = routine_at > usual || self.given.source(reader).is_some();
        let given = is_polled.then(|| Given::among(context, reader, &read));
        self.given.snapshot(reader, given.flatten());
        let rest = Rest {
            read_at: read.at,
            routine_at,
            read: is_busy.then(|| Box::new(read)),
        };
        state.resting.insert(reader.clone(), rest);
        // The pass at the usual time drops the kept read, and finds what a reused one has missed.
        Some(if is_busy { usual } else { routine_at })
    }

    pub(crate) fn forget(&self, reader: &Reader) {
        self.state().resting.remove(reader);
        self.given.snapshot(reader, None);
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A panic cannot leave a partial change, so a poisoned lock is safe.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    /// Returns the time at which the budget allows these reads. In a small fleet it is before the usual one.
    fn book(&mut self, reads: usize) -> Instant {
        let now = Instant::now();
        let from = self.booked_until.map_or(now, |until| until.max(now));
        let reads = u32::try_from(reads).unwrap_or(u32::MAX);
        *self.booked_until.insert(from + TIME_FOR_ONE_READ * reads)
    }
}

/// Reads objects by name from the API server. Missing objects are left out.
async fn read_all(
    client: &Client,
    namespace: &str,
    names: BTreeSet<ObjectName>,
) -> Result<Vec<Object>, CallError> {
    let reads = names.into_iter().map(|name| read(client, namespace, name));
    let objects: Vec<_> = stream::iter(reads)
        .buffered(READS_MAX)
        .try_collect()
        .await?;
    Ok(objects.into_iter().flatten().collect())
}

async fn read(
    client: &Client,
    namespace: &str,
    ObjectName { kind, name }: ObjectName,
) -> Result<Option<Object>, CallError> {
    Ok(match kind {
        Kind::ConfigMap => get::<ConfigMap>(client, namespace, &name)
            .await?
            .map(Object::from),
        Kind::PersistentVolumeClaim => get::<PersistentVolumeClaim>(client, namespace, &name)
            .await?
            .map(Object::from),
        Kind::Secret => get::<Secret>(client, namespace, &name)
            .await?
            .map(Object::from),
        // All other kinds are watched.
        _ => None,
    })
}
