//! The queues of all controllers.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use orlop_plan::{Kind, ObjectName, owners};

use crate::{
    key::{ObjectKey, Reader},
    kinds::Primary,
    metrics::Metrics,
    queue::Queue,
};

#[derive(Debug)]
pub(crate) struct Queues {
    queues: BTreeMap<Kind, Arc<Queue>>,
    references: Mutex<References>,
}

/// Objects that other objects read. An entry is removed together with its reader. The readers of one
/// namespace follow each other.
type References = BTreeMap<(ObjectKey, Kind), Vec<ObjectName>>;

impl Queues {
    pub(crate) fn new(metrics: &Metrics) -> Self {
        fn queue<K: Primary>(metrics: &Metrics) -> (Kind, Arc<Queue>) {
            (K::KIND, Arc::new(Queue::new(K::controller(), metrics)))
        }
        macro_rules! queues {
            ($($kind:ident),*) => {
                BTreeMap::from([$(queue::<orlop_crds::$kind>(metrics)),*])
            };
        }
        Self {
            queues: orlop_crds::for_each_kind!(queues),
            references: Mutex::default(),
        }
    }

    pub(crate) fn of<K: Primary>(&self) -> &Arc<Queue> {
        // `new` adds a queue for every kind that implements `Primary`.
        &self.queues[&K::KIND]
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Queue> {
        self.queues.values().map(AsRef::as_ref)
    }

    /// Adds an object to the queue of its kind. Kinds without a controller are ignored.
    pub(crate) fn add(&self, (kind, key): Reader) {
        if let Some(queue) = self.queues.get(&kind) {
            queue.add(key);
        }
    }

    /// Records the objects on which the plan for `reader` depends. It must be called before they
    /// are read, so that no later change is missed.
    pub(crate) fn set_references(&self, reader: &Reader, references: Vec<ObjectName>) {
        let (mut all, reader) = (self.references(), (reader.1.clone(), reader.0));
        if references.is_empty() {
            all.remove(&reader);
        } else {
            all.insert(reader, references);
        }
    }

    pub(super) fn add_owners(&self, metadata: &ObjectMeta) {
        let namespace = metadata.namespace.as_deref().unwrap_or_default();
        for owner in owners::names(metadata) {
            self.add((owner.kind, ObjectKey::named(&owner, namespace)));
        }
    }

    pub(crate) fn add_readers(&self, namespace: &str, target: &ObjectName) {
        let all = self.references();
        // No object has an empty name, so the kind does not matter.
        let following = all.range((ObjectKey::new(namespace, ""), target.kind)..);
        let readers = following.take_while(|((key, _), _)| key.namespace == namespace);
        for ((key, kind), references) in readers {
            if references.contains(target) {
                self.add((*kind, key.clone()));
            }
        }
    }

    fn references(&self) -> MutexGuard<'_, References> {
        // A panic cannot leave a partial change, so a poisoned lock is safe.
        let references = self.references.lock();
        references.unwrap_or_else(PoisonError::into_inner)
    }
}
