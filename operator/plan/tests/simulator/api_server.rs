//! A simulated Kubernetes API server with conditional writes, server-side apply and watches.

mod merge;
mod object;

use std::{collections::BTreeMap, sync::Arc};

use jiff::Timestamp;
use k8s_openapi::{
    api::{
        apps::v1::{Deployment, StatefulSet},
        batch::v1::Job,
    },
    apimachinery::pkg::apis::meta::v1::Time,
};
use orlop_plan::{Kind, Object};
use serde_json::{Value, json};

pub(crate) use self::object::{Body, Resource};

/// An object, and the last apply request of each field manager.
#[derive(Clone, Debug)]
pub(crate) struct Stored {
    pub(crate) body: Body,
    applied: BTreeMap<&'static str, Arc<Value>>,
}

/// A change of an object, as a watch reports it.
#[derive(Clone, Debug)]
pub(crate) struct Event {
    pub(crate) name: String,
    /// `None` if the object was deleted.
    pub(crate) object: Option<Arc<Stored>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ApiError {
    /// Status 409.
    Conflict,
    /// Status 404.
    NotFound,
    /// Status 422. A retry would fail again.
    Invalid(String),
    /// A lost connection, 429 or 5xx. The write may have been made.
    Unclear(&'static str),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Propagation {
    /// Deletes the object at once, and its dependents later.
    Background,
    /// Deletes the object when its dependents are deleted.
    Foreground,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct ApiServer {
    objects: BTreeMap<Resource, BTreeMap<String, Arc<Stored>>>,
    events: BTreeMap<Resource, Vec<Event>>,
    version: u64,
    uids: u64,
    /// Mutating admission policy for applied objects.
    pub(crate) policy: Option<fn(&mut Value)>,
}

pub(crate) const NAMESPACE: &str = "simulation";
const FOREGROUND: &str = "foregroundDeletion";

impl ApiServer {
    pub(crate) fn get(&self, resource: Resource, name: &str) -> Option<&Arc<Stored>> {
        self.objects.get(&resource)?.get(name)
    }

    pub(crate) fn list(&self, resource: Resource) -> impl Iterator<Item = &Arc<Stored>> {
        self.objects
            .get(&resource)
            .into_iter()
            .flat_map(BTreeMap::values)
    }

    pub(crate) fn all(&self) -> impl Iterator<Item = &Arc<Stored>> {
        self.objects.values().flat_map(BTreeMap::values)
    }

    pub(crate) fn version(&self) -> u64 {
        self.version
    }

    pub(crate) fn events(&self, resource: Resource) -> &[Event] {
        self.events.get(&resource).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn create(&mut self, mut body: Body, now: Timestamp) -> Result<(), ApiError> {
        if self.get(body.resource(), body.name()).is_some() {
            return Err(ApiError::Conflict);
        }
        self.uids += 1;
        let uid = format!("uid-{}", self.uids);
        let meta = body.meta_mut();
        meta.uid = Some(uid);
        meta.generation = Some(1);
        meta.namespace = Some(NAMESPACE.to_owned());
        // An API server stores whole seconds.
        meta.creation_timestamp = Some(Time(Timestamp::from_second(now.as_second()).unwrap()));
        self.commit(Stored {
            body,
            applied: BTreeMap::new(),
        });
        Ok(())
    }

    /// Server-side apply with `force`. It changes only an object of the given resource version.
    /// Without a version it creates the object, and fails if that exists.
    pub(crate) fn apply(
        &mut self,
        manager: &'static str,
        object: &Object,
        version: Option<&str>,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        let name = object.name();
        let mut desired = value_of(object);
        if let Some(policy) = self.policy {
            policy(&mut desired);
        }
        let live = self.get(Resource::Of(name.kind), &name.name).cloned();
        match (&live, version) {
            (None, None) => {
                let object = defaulted(name.kind, desired.clone());
                self.create(Body::Object(object), now)?;
                let stored = self.get(Resource::Of(name.kind), &name.name).unwrap();
                let mut stored = Stored::clone(stored);
                stored.applied.insert(manager, Arc::new(desired));
                self.replace_without_event(stored);
                Ok(())
            }
            (Some(live), Some(version))
                if live.body.meta().resource_version.as_deref() == Some(version) =>
            {
                let merged = merged(live, manager, name.kind, &desired);
                reject_immutable_changes(&live.body, &merged)?;
                let mut stored = Stored {
                    body: merged,
                    applied: live.applied.clone(),
                };
                stored.applied.insert(manager, Arc::new(desired));
                self.update(live, stored);
                Ok(())
            }
            _ => Err(ApiError::Conflict),
        }
    }

    /// Adds the labels of `object` to the stored object, if that has this resource version.
    pub(crate) fn relabel(
        &mut self,
        object: &Object,
        version: Option<&str>,
    ) -> Result<(), ApiError> {
        let name = object.name();
        let resource = Resource::Of(name.kind);
        let live = self.get(resource, &name.name).ok_or(ApiError::NotFound)?;
        if live.body.meta().resource_version.as_deref() != version {
            return Err(ApiError::Conflict);
        }
        self.edit(resource, &name.name, |body| {
            let labels = body.meta_mut().labels.get_or_insert_default();
            labels.extend(object.metadata().labels.clone().unwrap_or_default());
        });
        Ok(())
    }

    /// An unconditional change, as users and Kubernetes' controllers make it.
    pub(crate) fn edit(&mut self, resource: Resource, name: &str, change: impl FnOnce(&mut Body)) {
        let Some(live) = self.get(resource, name).cloned() else {
            return;
        };
        let mut stored = Stored::clone(&live);
        change(&mut stored.body);
        self.update(&live, stored);
    }

    /// Replaces the status, if `object` has the UID and the resource version of the stored object.
    pub(crate) fn put_status(&mut self, object: &Object) -> Result<(), ApiError> {
        let name = object.name();
        let live = self.get(Resource::Of(name.kind), &name.name);
        let live = live.ok_or(ApiError::NotFound)?.clone();
        let (stored, sent) = (live.body.meta(), object.metadata());
        if (&stored.uid, &stored.resource_version) != (&sent.uid, &sent.resource_version) {
            return Err(ApiError::Conflict);
        }
        let stored = Stored {
            // The rest of this version is the same.
            body: Body::Object(object.clone()),
            applied: live.applied.clone(),
        };
        self.update(&live, stored);
        Ok(())
    }

    /// `precondition`: UID and resource version that the object must have.
    pub(crate) fn delete(
        &mut self,
        resource: Resource,
        name: &str,
        precondition: Option<(&str, &str)>,
        propagation: Propagation,
        now: Timestamp,
    ) -> Result<(), ApiError> {
        let live = self.get(resource, name).ok_or(ApiError::NotFound)?.clone();
        if let Some((uid, version)) = precondition
            && (live.body.uid() != uid
                || live.body.meta().resource_version.as_deref() != Some(version))
        {
            return Err(ApiError::Conflict);
        }
        let stays_for_now = propagation == Propagation::Foreground || resource == Resource::Pod;
        if !stays_for_now && !live.body.is_terminating() {
            self.remove(resource, name);
        } else if !live.body.is_terminating() {
            let mut stored = Stored::clone(&live);
            let meta = stored.body.meta_mut();
            meta.deletion_timestamp = Some(Time(now));
            meta.finalizers = Some(vec![FOREGROUND.to_owned()]);
            self.update(&live, stored);
        }
        Ok(())
    }

    /// Removes an object from the store.
    pub(crate) fn remove(&mut self, resource: Resource, name: &str) {
        self.version += 1;
        let removed = self
            .objects
            .get_mut(&resource)
            .and_then(|objects| objects.remove(name));
        if removed.is_some() {
            let event = Event {
                name: name.to_owned(),
                object: None,
            };
            self.events.entry(resource).or_default().push(event);
        }
    }

    fn update(&mut self, live: &Stored, mut stored: Stored) {
        if stored.body == live.body {
            self.replace_without_event(stored);
            return;
        }
        if !stored.body.same_spec(&live.body) {
            let generation = &mut stored.body.meta_mut().generation;
            *generation = generation.map(|generation| generation + 1);
        }
        self.commit(stored);
    }

    /// A change of the stored apply requests alone creates no new version and no event.
    fn replace_without_event(&mut self, stored: Stored) {
        let objects = self.objects.entry(stored.body.resource()).or_default();
        objects.insert(stored.body.name().to_owned(), Arc::new(stored));
    }

    fn commit(&mut self, mut stored: Stored) {
        self.version += 1;
        stored.body.meta_mut().resource_version = Some(self.version.to_string());
        let resource = stored.body.resource();
        let name = stored.body.name().to_owned();
        let stored = Arc::new(stored);
        let event = Event {
            name: name.clone(),
            object: Some(Arc::clone(&stored)),
        };
        self.events.entry(resource).or_default().push(event);
        self.objects
            .entry(resource)
            .or_default()
            .insert(name, stored);
    }
}

fn value_of(object: &Object) -> Value {
    object.to_value().unwrap()
}

fn merged(live: &Stored, manager: &str, kind: Kind, desired: &Value) -> Body {
    let Body::Object(object) = &live.body else {
        unreachable!("only objects that the operator manages are applied")
    };
    let mut value = value_of(object);
    let none = Value::Null;
    let last = live.applied.get(manager).map_or(&none, Arc::as_ref);
    merge::apply(&mut value, last, desired);
    Body::Object(Object::from_value(kind, value).unwrap())
}

/// Adds some of the API server's default values.
fn defaulted(kind: Kind, mut value: Value) -> Object {
    match kind {
        Kind::Service => {
            value["spec"]["clusterIP"] = json!("192.0.2.1");
            value["spec"]["sessionAffinity"] = json!("None");
        }
        Kind::Deployment => {
            value["spec"]["progressDeadlineSeconds"] = json!(600);
            value["spec"]["template"]["spec"]["restartPolicy"] = json!("Always");
        }
        _ => {}
    }
    Object::from_value(kind, value).unwrap()
}

fn reject_immutable_changes(live: &Body, desired: &Body) -> Result<(), ApiError> {
    let (Body::Object(live), Body::Object(desired)) = (live, desired) else {
        return Ok(());
    };
    let is_allowed = match (live, desired) {
        (Object::Deployment(a), Object::Deployment(b)) => {
            let selector = |object: &Deployment| object.spec.as_ref().map(|s| s.selector.clone());
            selector(a) == selector(b)
        }
        (Object::StatefulSet(a), Object::StatefulSet(b)) => immutable(a) == immutable(b),
        (Object::ControllerRevision(a), Object::ControllerRevision(b)) => a.data == b.data,
        (Object::Secret(a), Object::Secret(b)) => a.immutable != Some(true) || a.data == b.data,
        (Object::Job(a), Object::Job(b)) => {
            let template = |job: &Job| job.spec.as_ref().map(|spec| spec.template.clone());
            template(a) == template(b)
        }
        _ => true,
    };
    if is_allowed {
        return Ok(());
    }
    Err(ApiError::Invalid("field is immutable".to_owned()))
}

/// The fields of a StatefulSet that cannot change.
fn immutable(set: &StatefulSet) -> Option<impl PartialEq + use<>> {
    let spec = set.spec.clone()?;
    Some((
        spec.selector,
        spec.service_name,
        spec.pod_management_policy,
        spec.volume_claim_templates,
    ))
}
