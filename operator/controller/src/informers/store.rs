//! Last received objects of one kind, with indexes by key, namespace and owner.
//!
//! Objects are [packed](super::kept), so reading an object takes time. It is unpacked after the
//! lock is released.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    hash::{BuildHasher as _, RandomState},
    sync::{Arc, OnceLock, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard},
};

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::Resource;
use orlop_plan::{Owner, owners};

use super::{
    Digest, Watched,
    kept::{Kept, Packer},
};
use crate::{key::ObjectKey, kinds::Primary};

/// The objects of one kind.
#[derive(Debug)]
pub(crate) struct Store<T> {
    inner: RwLock<Inner<T>>,
    packer: Packer,
    /// Entries keep hashes, because the texts would take a quarter of a store's memory.
    hasher: RandomState,
}

#[derive(Debug)]
struct Inner<T> {
    objects: BTreeMap<Arc<ObjectKey>, Arc<Entry<T>>>,
    /// The hash of each of the [`owners::index_keys`] of an object, with the key of the object.
    by_owner: BTreeSet<(u64, Arc<ObjectKey>)>,
    /// Highest resource version of each namespace. The versions of one kind can be compared as
    /// numbers (KEP-5504). The empty name has the highest of all, which an Environment waits for. Entries
    /// are small and are not removed.
    progress: HashMap<String, u64>,
}

/// One version of an object, with what the indexes need of it.
#[derive(Debug)]
pub(crate) struct Entry<T> {
    key: Arc<ObjectKey>,
    /// The hash of the UID and the resource version.
    identity: u64,
    version: Option<u64>,
    owners: Box<[u64]>,
    object: Kept<T>,
    /// Only for the kinds of Orlop, and only after somebody has asked for it.
    digest: OnceLock<Option<Arc<Digest>>>,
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
            by_owner: BTreeSet::new(),
            progress: HashMap::new(),
        };
        Self {
            inner: RwLock::new(inner),
            packer: Packer::default(),
            hasher: RandomState::new(),
        }
    }
}

impl<T: Watched> Store<T> {
    pub(crate) fn get(&self, key: &ObjectKey) -> Option<Arc<T>> {
        let entry = self.read().objects.get(key).cloned();
        self.object(entry)
    }

    /// Objects whose labels or references name the owner.
    pub(crate) fn of_owner(&self, owner: &Owner<'_>) -> Vec<Arc<T>> {
        let wanted = owners::keys_of(owner);
        let mut objects = self.select(|inner| {
            let mut keys = BTreeSet::new();
            for hash in wanted.iter().map(|owner| self.hasher.hash_one(owner)) {
                let first = (hash, Arc::new(ObjectKey::new("", "")));
                let following = inner.by_owner.range(first..);
                let found = following.take_while(|(owner, _)| *owner == hash);
                keys.extend(found.map(|(_, key)| key));
            }
            let entries = keys.into_iter().filter_map(|key| inner.objects.get(key));
            entries.cloned().collect()
        });
        // Two owners may have the same hash.
        objects.retain(|object| owners::index_keys(object.meta()).any(|key| wanted.contains(&key)));
        objects
    }

    pub(crate) fn in_namespace(&self, namespace: &str) -> Vec<Arc<T>> {
        self.select(|inner| inner.entries(Some(namespace)))
    }

    /// The namespaces that have objects.
    pub(crate) fn namespaces(&self) -> Vec<String> {
        let inner = self.read();
        let has_objects = |namespace: &&String| {
            let mut following = inner.objects.range(ObjectKey::new(namespace, "")..);
            following
                .next()
                .is_some_and(|(key, _)| key.namespace == **namespace)
        };
        inner.progress.keys().filter(has_objects).cloned().collect()
    }

    /// Whether the store has all changes of the namespace up to this version.
    pub(crate) fn has_received(&self, namespace: &str, version: u64) -> bool {
        self.read()
            .progress
            .get(namespace)
            .is_some_and(|received| *received >= version)
    }

    pub(crate) fn apply(&self, object: T) -> Change<T> {
        let object = Arc::new(object);
        let entry = self.entry(&object);
        let before = self.write().insert(entry);
        Change {
            before: self.object(before),
            after: Some(object),
        }
    }

    /// Removes an object that was deleted or no longer matches the watch.
    pub(crate) fn remove(&self, last: &ObjectMeta) -> Change<T> {
        let key = ObjectKey::of(last);
        let mut inner = self.write();
        inner.advance(&key, version_of(last));
        let before = inner.take(&key);
        drop(inner);
        Change {
            before: self.object(before),
            after: None,
        }
    }

    /// Removes an object whose last state is unknown.
    pub(crate) fn forget(&self, key: &ObjectKey) -> Change<T> {
        let before = self.write().take(key);
        Change {
            before: self.object(before),
            after: None,
        }
    }

    /// The entry of a listed object for [`Self::replace`]. If the store has this version, it is the
    /// stored entry, so a new list needs no second copy of what has not changed.
    pub(crate) fn listed(&self, object: T) -> Arc<Entry<T>> {
        let metadata = object.meta();
        let stored = self.read().objects.get(&ObjectKey::of(metadata)).cloned();
        match stored.filter(|entry| entry.identity == self.identity(metadata)) {
            Some(entry) => entry,
            None => self.entry(&Arc::new(object)),
        }
    }

    /// Replaces all objects of one namespace, or of all, in one step. The result contains only objects
    /// with another version, and unpacks them one by one.
    pub(crate) fn replace(
        &self,
        namespace: Option<&str>,
        list: Vec<Arc<Entry<T>>>,
    ) -> impl Iterator<Item = Change<T>> {
        let mut inner = self.write();
        let listed: BTreeSet<_> = list.iter().map(|entry| &entry.key).collect();
        let is_gone = |key: &&Arc<ObjectKey>| {
            namespace.is_none_or(|wanted| key.namespace == wanted) && !listed.contains(*key)
        };
        let gone: Vec<_> = inner.objects.keys().filter(is_gone).cloned().collect();
        let mut changes: Vec<_> = gone.iter().map(|key| (inner.take(key), None)).collect();
        for entry in list {
            let stored = inner.objects.get(&entry.key);
            if !stored.is_some_and(|stored| Arc::ptr_eq(stored, &entry)) {
                changes.push((inner.insert(Arc::clone(&entry)), Some(entry)));
            }
        }
        changes.into_iter().map(|(before, after)| Change {
            before: self.object(before),
            after: self.object(after),
        })
    }

    fn entry(&self, object: &Arc<T>) -> Arc<Entry<T>> {
        let metadata = object.meta();
        let owners = owners::index_keys(metadata).map(|owner| self.hasher.hash_one(owner));
        Arc::new(Entry {
            key: Arc::new(ObjectKey::of(metadata)),
            identity: self.identity(metadata),
            version: version_of(metadata),
            owners: owners.collect(),
            object: self.packer.keep(object),
            digest: OnceLock::new(),
        })
    }

    fn identity(&self, metadata: &ObjectMeta) -> u64 {
        self.hasher
            .hash_one((&metadata.uid, &metadata.resource_version))
    }

    fn object(&self, entry: Option<Arc<Entry<T>>>) -> Option<Arc<T>> {
        entry.and_then(|entry| self.packer.object(&entry.key, &entry.object))
    }

    fn select(&self, select: impl FnOnce(&Inner<T>) -> Vec<Arc<Entry<T>>>) -> Vec<Arc<T>> {
        let entries = select(&self.read());
        let objects = entries.into_iter().map(|entry| self.object(Some(entry)));
        objects.flatten().collect()
    }

    fn read(&self) -> RwLockReadGuard<'_, Inner<T>> {
        // A panic cannot leave a partial change, so a poisoned lock is safe.
        self.inner.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(&self) -> RwLockWriteGuard<'_, Inner<T>> {
        self.inner.write().unwrap_or_else(PoisonError::into_inner)
    }
}

impl<K: Primary> Store<K> {
    /// The digests of all objects, or of those in one namespace.
    pub(crate) fn digests(&self, namespace: Option<&str>) -> Vec<Arc<Digest>> {
        let entries = self.read().entries(namespace);
        let digest = |entry: &Arc<Entry<K>>| {
            let object = || self.packer.object(&entry.key, &entry.object);
            let new = || object().map(|object| Arc::new(Digest::of(&*object)));
            entry.digest.get_or_init(new).clone()
        };
        entries.iter().filter_map(digest).collect()
    }
}

impl<T> Inner<T> {
    /// All entries, or those of one namespace.
    fn entries(&self, namespace: Option<&str>) -> Vec<Arc<Entry<T>>> {
        let first = ObjectKey::new(namespace.unwrap_or_default(), "");
        let is_wanted = |key: &ObjectKey| namespace.is_none_or(|wanted| key.namespace == wanted);
        let following = self.objects.range(first..);
        let wanted = following.take_while(|(key, _)| is_wanted(key));
        wanted.map(|(_, entry)| Arc::clone(entry)).collect()
    }

    /// Returns the entry that it replaces.
    fn insert(&mut self, entry: Arc<Entry<T>>) -> Option<Arc<Entry<T>>> {
        self.advance(&entry.key, entry.version);
        let before = self.take(&entry.key);
        self.by_owner.extend(entry.owned_by());
        self.objects.insert(Arc::clone(&entry.key), entry);
        before
    }

    fn take(&mut self, key: &ObjectKey) -> Option<Arc<Entry<T>>> {
        let entry = self.objects.remove(key)?;
        for owned in entry.owned_by() {
            self.by_owner.remove(&owned);
        }
        Some(entry)
    }

    fn advance(&mut self, key: &ObjectKey, version: Option<u64>) {
        let Some(version) = version else {
            return;
        };
        for namespace in [&key.namespace, ""] {
            match self.progress.get_mut(namespace) {
                Some(received) => *received = version.max(*received),
                None => {
                    self.progress.insert(namespace.to_owned(), version);
                }
            }
        }
    }
}

impl<T> Entry<T> {
    /// Its elements of the index by owner.
    fn owned_by(&self) -> impl Iterator<Item = (u64, Arc<ObjectKey>)> {
        let owners = self.owners.iter();
        owners.map(|owner| (*owner, Arc::clone(&self.key)))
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
}

fn version_of(metadata: &ObjectMeta) -> Option<u64> {
    metadata.resource_version.as_ref()?.parse().ok()
}

#[cfg(test)]
mod tests;
