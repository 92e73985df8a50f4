//! Last received objects of one kind, with indexes by key, namespace and owner.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::{Arc, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard},
};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::Resource;
use orlop_plan::{Owner, owners};

use crate::key::ObjectKey;

/// The objects of one kind.
#[derive(Debug)]
pub(crate) struct Store<T> {
    inner: RwLock<Inner<T>>,
}

#[derive(Debug)]
struct Inner<T> {
    objects: BTreeMap<ObjectKey, Arc<T>>,
    /// By [`owners::index_keys`].
    by_owner: HashMap<String, BTreeSet<ObjectKey>>,
    /// Highest resource version of each namespace. The versions of one kind can be compared as
    /// numbers (KEP-5504). The empty name has the highest of all, which an Environment waits for. Entries
    /// are small and are not removed.
    progress: HashMap<String, u64>,
}

/// The states of an object before and after an event.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Change<T> {
    pub(crate) before: Option<Arc<T>>,
    pub(crate) after: Option<Arc<T>>,
}

impl<T> Default for Store<T> {
    fn default() -> Self {
        let inner = Inner {
            objects: BTreeMap::new(),
            by_owner: HashMap::new(),
            progress: HashMap::new(),
        };
        Self {
            inner: RwLock::new(inner),
        }
    }
}

impl<T: Resource<DynamicType = ()>> Store<T> {
    pub(crate) fn get(&self, key: &ObjectKey) -> Option<Arc<T>> {
        self.read().objects.get(key).cloned()
    }

    /// Objects whose labels or references name the owner.
    pub(crate) fn of_owner(&self, owner: &Owner<'_>) -> Vec<Arc<T>> {
        let inner = self.read();
        let found = owners::keys_of(owner);
        let found = found.iter().filter_map(|key| inner.by_owner.get(key));
        let keys: BTreeSet<_> = found.flatten().collect();
        let objects = keys.into_iter().filter_map(|key| inner.objects.get(key));
        objects.cloned().collect()
    }

    pub(crate) fn all(&self) -> Vec<Arc<T>> {
        self.read().objects.values().cloned().collect()
    }

    pub(crate) fn in_namespace(&self, namespace: &str) -> Vec<Arc<T>> {
        let first = ObjectKey::new(namespace, "");
        let inner = self.read();
        let following = inner.objects.range(first..);
        following
            .take_while(|(key, _)| key.namespace == namespace)
            .map(|(_, object)| Arc::clone(object))
            .collect()
    }

    /// Number of objects that meet the condition.
    pub(crate) fn count(&self, condition: impl Fn(&T) -> bool) -> usize {
        self.read()
            .objects
            .values()
            .filter(|object| condition(object))
            .count()
    }

    /// Whether the store has all changes of the namespace up to this version.
    pub(crate) fn has_received(&self, namespace: &str, version: u64) -> bool {
        self.read()
            .progress
            .get(namespace)
            .is_some_and(|received| *received >= version)
    }

    pub(crate) fn apply(&self, object: T) -> Change<T> {
        self.write().insert(object)
    }

    /// Removes an object that was deleted or no longer matches the watch.
    pub(crate) fn remove(&self, last: &ObjectMeta) -> Change<T> {
        let mut inner = self.write();
        inner.advance(last);
        Change {
            before: inner.take(&ObjectKey::of(last)),
            after: None,
        }
    }

    /// Removes an object whose last state is unknown.
    pub(crate) fn forget(&self, key: &ObjectKey) -> Change<T> {
        Change {
            before: self.write().take(key),
            after: None,
        }
    }

    /// Replaces all objects of one namespace, or of all. The result contains only objects with
    /// another version.
    pub(crate) fn replace(&self, namespace: Option<&str>, objects: Vec<T>) -> Vec<Change<T>> {
        let mut inner = self.write();
        let listed: BTreeSet<_> = objects
            .iter()
            .map(|object| ObjectKey::of(object.meta()))
            .collect();
        let in_scope = |key: &&ObjectKey| namespace.is_none_or(|wanted| key.namespace == wanted);
        let known = inner.objects.keys().filter(in_scope);
        let gone: Vec<_> = known
            .filter(|key| !listed.contains(*key))
            .cloned()
            .collect();
        let removed = gone.iter().map(|key| inner.take(key));
        let mut changes: Vec<_> = removed
            .map(|before| Change {
                before,
                after: None,
            })
            .collect();
        for object in objects {
            let change = inner.insert(object);
            if !change.is_same_version() {
                changes.push(change);
            }
        }
        changes
    }

    fn read(&self) -> RwLockReadGuard<'_, Inner<T>> {
        // A panic cannot leave a partial change, so a poisoned lock is safe.
        self.inner.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Inner<T>> {
        self.inner.write().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<T: Resource<DynamicType = ()>> Inner<T> {
    fn insert(&mut self, object: T) -> Change<T> {
        self.advance(object.meta());
        let key = ObjectKey::of(object.meta());
        let before = self.take(&key);
        for owner in owners::index_keys(object.meta()) {
            let owned = self.by_owner.entry(owner).or_default();
            owned.insert(key.clone());
        }
        let object = Arc::new(object);
        self.objects.insert(key, Arc::clone(&object));
        Change {
            before,
            after: Some(object),
        }
    }

    fn take(&mut self, key: &ObjectKey) -> Option<Arc<T>> {
        let object = self.objects.remove(key)?;
        for owner in owners::index_keys(object.meta()) {
            if let Some(keys) = self.by_owner.get_mut(&owner) {
                keys.remove(key);
                if keys.is_empty() {
                    self.by_owner.remove(&owner);
                }
            }
        }
        Some(object)
    }

    fn advance(&mut self, metadata: &ObjectMeta) {
        let version = metadata.resource_version.as_deref();
        let version = version.and_then(|text| text.parse::<u64>().ok());
        let Some(version) = version else {
            return;
        };
        for namespace in metadata.namespace.as_deref().into_iter().chain([""]) {
            match self.progress.get_mut(namespace) {
                Some(received) => *received = version.max(*received),
                None => {
                    self.progress.insert(namespace.to_owned(), version);
                }
            }
        }
    }
}

impl<T: Resource<DynamicType = ()>> Change<T> {
    /// The states that exist, first the one before.
    pub(crate) fn states(&self) -> impl Iterator<Item = &T> {
        self.before.iter().chain(&self.after).map(AsRef::as_ref)
    }

    /// Whether the object was created, was deleted or has another spec.
    pub(crate) fn changes_spec(&self) -> bool {
        let generation =
            |state: &Option<Arc<T>>| state.as_ref().map(|object| object.meta().generation);
        generation(&self.before) != generation(&self.after)
    }

    fn is_same_version(&self) -> bool {
        match (&self.before, &self.after) {
            (Some(before), Some(after)) => {
                let (before, after) = (before.meta(), after.meta());
                before.uid == after.uid && before.resource_version == after.resource_version
            }
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests;
