//! The operator's watch caches, and what a pass observes in them.

use std::{collections::BTreeMap, sync::Arc};

use orlop_plan::{Kind, ObjectName, Observed, Owner, PodEvent, owners};

use super::wake_ups;
use crate::{
    api_server::{ApiServer, Resource, Stored},
    cluster::{Image, image_of},
    kinds::{PRIMARY, Primary},
};

/// One cache for each resource. Each lags behind the API server on its own.
#[derive(Clone, Debug, Default)]
pub(super) struct Caches(BTreeMap<Resource, Cache>);

#[derive(Clone, Debug, Default)]
struct Cache {
    /// Number of events that were read.
    position: usize,
    objects: BTreeMap<String, Arc<Stored>>,
}

/// An event, with the state of the object in the cache before and after it.
#[derive(Debug)]
pub(super) struct Change {
    pub(super) resource: Resource,
    pub(super) name: String,
    pub(super) before: Option<Arc<Stored>>,
    pub(super) after: Option<Arc<Stored>>,
}

impl Change {
    /// `None` for objects that the operator does not write.
    pub(super) fn object_name(&self) -> Option<ObjectName> {
        match self.resource {
            Resource::Of(kind) => Some(ObjectName::new(kind, &self.name)),
            _ => None,
        }
    }
}

impl Caches {
    pub(super) fn get(&self, resource: Resource, name: &str) -> Option<&Arc<Stored>> {
        self.0.get(&resource)?.objects.get(name)
    }

    fn list(&self, resource: Resource) -> impl Iterator<Item = &Arc<Stored>> {
        let cache = self.0.get(&resource).into_iter();
        cache.flat_map(|cache| cache.objects.values())
    }

    /// All objects that the operator reconciles.
    fn primary(&self) -> impl Iterator<Item = (ObjectName, &Arc<Stored>)> {
        PRIMARY.iter().flat_map(|kind| {
            let objects = self.list(Resource::Of(*kind));
            objects.map(|stored| (ObjectName::new(*kind, stored.body.name()), stored))
        })
    }

    pub(super) fn primary_names(&self) -> Vec<ObjectName> {
        self.primary().map(|(name, _)| name).collect()
    }

    /// Objects whose release waits for free quota.
    pub(super) fn waiting_for_quota(&self) -> Vec<ObjectName> {
        let is_waiting = |stored: &Stored| {
            let record = stored.body.primary().and_then(Primary::release_record);
            record.is_some_and(|record| record.shortage.is_some())
        };
        let waiting = self.primary().filter(|(_, stored)| is_waiting(stored));
        waiting.map(|(name, _)| name).collect()
    }

    /// Resources with events that were not read yet.
    pub(super) fn outdated(&self, api: &ApiServer) -> impl Iterator<Item = Resource> {
        Resource::all().filter(|resource| {
            let position = self.0.get(resource).map_or(0, |cache| cache.position);
            position < api.events(*resource).len()
        })
    }

    /// Reads at most `limit` events of a resource.
    pub(super) fn read_events(
        &mut self,
        api: &ApiServer,
        resource: Resource,
        limit: usize,
    ) -> Vec<Change> {
        let events = api.events(resource);
        let cache = self.0.entry(resource).or_default();
        let end = cache.position.saturating_add(limit).min(events.len());
        let new = &events[cache.position..end];
        cache.position = end;
        let changes = new.iter().map(|event| {
            let after = event.object.clone();
            let after = after.filter(|object| wake_ups::is_watched(&object.body));
            let before = match after.clone() {
                Some(object) => cache.objects.insert(event.name.clone(), object),
                None => cache.objects.remove(&event.name),
            };
            Change {
                resource,
                name: event.name.clone(),
                before,
                after,
            }
        });
        changes.collect()
    }

    /// The part of the observed state that is watched.
    pub(super) fn observe(&self, children: &[Kind], owner: &Owner<'_>) -> Observed {
        let keys = &owners::keys_of(owner);
        let of_owner = move |resource| {
            let objects = self.list(resource);
            objects.filter(move |stored| {
                let mut names = owners::index_keys(stored.body.meta());
                names.any(|key| keys.contains(&key))
            })
        };
        let children = children
            .iter()
            .flat_map(|kind| of_owner(Resource::Of(*kind)));
        let children = children.filter_map(|stored| stored.body.object().cloned());
        let probe_failures = of_owner(Resource::Pod)
            .filter(|pod| image_of(&pod.body).map(Image::of) == Some(Image::NeverReady))
            .map(|pod| PodEvent {
                pod: pod.body.name().to_owned(),
                message: "Readiness probe failed: HTTP probe failed with statuscode: 503"
                    .to_owned(),
            });
        let endpoint_slices = of_owner(Resource::EndpointSlice);
        let quotas = self.list(Resource::Quota);
        Observed {
            pods: of_owner(Resource::Pod)
                .filter_map(|stored| stored.body.pod().cloned())
                .collect(),
            endpoint_slices: endpoint_slices
                .filter_map(|stored| stored.body.endpoint_slice().cloned())
                .collect(),
            probe_failures: probe_failures.collect(),
            quotas: quotas
                .filter_map(|stored| stored.body.quota().cloned())
                .collect(),
            ..Observed::of_owner(children, owner)
        }
    }
}
