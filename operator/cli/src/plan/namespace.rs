//! A copy of a namespace, in which Kubernetes acts at once and never fails.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use k8s_openapi::{
    api::{
        apps::v1::{Deployment, DeploymentCondition, DeploymentStatus},
        core::v1::{ObjectReference, Pod, PodCondition, PodStatus, ResourceQuota, Service},
        discovery::v1::{Endpoint, EndpointSlice},
    },
    apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time},
};
use orlop_plan::{Kind, Object, ObjectName, Observed, Owner, Surroundings, application_of, labels};
use serde_json::Value;

use crate::render::succeeded;

/// Address of every written Service, from the range for documentation (RFC 5737). A release verifies
/// only a Service with an address. Nothing connects to it.
const CLUSTER_IP: &str = "192.0.2.1";

#[derive(Clone, Debug, Default)]
pub(super) struct Namespace {
    pub(super) name: String,
    pub(super) objects: BTreeMap<ObjectName, Object>,
    pub(super) quotas: Vec<ResourceQuota>,
    /// Names that were read one by one, also those without an object.
    pub(super) looked_up: BTreeSet<ObjectName>,
    /// Number of objects that were created in this copy.
    created: u64,
}

impl Namespace {
    pub(super) fn new(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            ..Self::default()
        }
    }

    /// What the operator's watches show for an owner with children of these kinds.
    pub(super) fn observe(&self, kinds: &[Kind], owner: &Owner<'_>) -> Observed {
        let is_watched = |kind| !matches!(kind, Kind::Secret | Kind::PersistentVolumeClaim);
        let objects = self.objects.values();
        let found = objects.filter(|it| kinds.contains(&it.kind()) && is_watched(it.kind()));
        let mut observed = Observed::of_owner(found.cloned(), owner);
        observed.pods = observed.children.iter().filter_map(pod).collect();
        for object in &observed.children {
            if let Object::Service(service) = object {
                let slice = endpoints(service, &observed.pods);
                observed.endpoint_slices.push(slice);
                let address = service.spec.as_ref().and_then(|it| it.cluster_ip.as_ref());
                observed.cluster.is_ipv6 |= address.is_some_and(|it| it.contains(':'));
            }
        }
        observed.quotas.clone_from(&self.quotas);
        observed
    }

    /// The environment and the application of an object. A forecast writes no NetworkPolicies that would
    /// need its neighbours.
    pub(super) fn surroundings(&self, kind: Kind, metadata: &ObjectMeta) -> Surroundings {
        let get = |kind, name: &str| self.objects.get(&ObjectName::new(kind, name));
        let mut surroundings = Surroundings::default();
        if let Some(Object::EnvironmentNamespace(it)) = get(Kind::EnvironmentNamespace, &self.name)
        {
            surroundings.environment = Some(it.clone().into());
        }
        let application = application_of(kind, metadata);
        if let Some(Object::AppPlatform(it)) =
            application.and_then(|it| get(Kind::AppPlatform, &it))
        {
            surroundings.application = Some(it.clone().into());
        }
        surroundings
    }

    /// Stores an object as a server-side apply of `manager` does.
    pub(super) fn store(
        &mut self,
        object: &Object,
        manager: &str,
        now: Timestamp,
    ) -> serde_json::Result<()> {
        let name = object.name();
        let live = self.objects.get(&name);
        let mut value = object.to_value()?;
        let live_value = live.map(Object::to_value).transpose()?.unwrap_or_default();
        if let Some(status) = live_value.get("status") {
            value["status"] = status.clone();
        }
        if name.kind.is_own() {
            keep_fields_of_others(&mut value, &live_value, manager);
        }
        let mut stored = Object::from_value(name.kind, value)?;
        let is_resized = live.map(replicas) != Some(replicas(object));
        let known = live.map_or_default(|live| live.metadata().clone());
        *stored.metadata_mut() = ObjectMeta {
            uid: known.uid.or_else(|| Some(self.new_uid(&name))),
            creation_timestamp: known.creation_timestamp.or(Some(Time(now))),
            generation: known.generation.or(Some(1)),
            resource_version: known.resource_version,
            managed_fields: known.managed_fields,
            ..object.metadata().clone()
        };
        match &mut stored {
            // Pods that fail keep failing, unless their number changes.
            Object::Deployment(it) if is_resized => start(it),
            Object::Service(it) => {
                let address = &mut it.spec.get_or_insert_default().cluster_ip;
                let live = live_value
                    .pointer("/spec/clusterIP")
                    .and_then(Value::as_str);
                address.get_or_insert_with(|| live.unwrap_or(CLUSTER_IP).to_owned());
            }
            _ => (),
        }
        self.objects.insert(name, stored);
        Ok(())
    }

    /// An object that is created again gets another one.
    fn new_uid(&mut self, name: &ObjectName) -> String {
        self.created += 1;
        format!("{name}#{}", self.created)
    }

    /// Deletes an object, and what Kubernetes deletes with it.
    pub(super) fn delete(&mut self, name: &ObjectName) {
        let mut due = vec![name.clone()];
        while let Some(name) = due.pop() {
            let Some(deleted) = self.objects.remove(&name) else {
                continue;
            };
            let objects = self.objects.values();
            let dependents = objects.filter(|it| is_deleted_with(it, &deleted));
            due.extend(dependents.map(Object::name));
        }
    }

    /// Lets all started Jobs succeed, except those of a Restore, whose answers only the store knows.
    pub(super) fn complete_jobs(&mut self) {
        for object in self.objects.values_mut() {
            let Object::Job(job) = &*object else {
                continue;
            };
            let is_suspended = job.spec.as_ref().and_then(|it| it.suspend) == Some(true);
            let status = job.status.iter();
            let mut conditions = status.flat_map(|it| it.conditions.iter().flatten());
            let has_ended = conditions.any(|it| matches!(&*it.type_, "Complete" | "Failed"));
            let is_restore = label(object, labels::OWNER_KIND) == Some(Kind::Restore.as_str());
            if !is_suspended && !has_ended && !is_restore {
                *object = succeeded(object.clone());
            }
        }
    }
}

/// Replicas in the spec of a Deployment or a StatefulSet.
pub(super) fn replicas(object: &Object) -> Option<i32> {
    match object {
        Object::Deployment(it) => it.spec.as_ref()?.replicas,
        Object::StatefulSet(it) => it.spec.as_ref()?.replicas,
        _ => None,
    }
}

pub(super) const BACKUP_SERVER: &str = "BackupServer";
pub(super) const EDGE: &str = "Edge";
pub(super) const JOB: &str = "Job";

/// Kind of a component that has no object of Orlop.
pub(super) fn kind_of(component: &str) -> &'static str {
    match component {
        "edge" => EDGE,
        _ if component.ends_with(orlop_crds::app_platform::SharedVolume::BACKUP_SUFFIX) => {
            BACKUP_SERVER
        }
        _ => JOB,
    }
}

pub(super) fn label<'a>(object: &'a Object, name: &str) -> Option<&'a str> {
    let labels = object.metadata().labels.as_ref()?;
    labels.get(name).map(String::as_str)
}

/// Makes all pods of a Deployment ready.
pub(super) fn start(deployment: &mut Deployment) {
    let replicas = deployment.spec.as_ref().and_then(|spec| spec.replicas);
    let available = DeploymentCondition {
        type_: "Progressing".to_owned(),
        status: "True".to_owned(),
        reason: Some("NewReplicaSetAvailable".to_owned()),
        ..DeploymentCondition::default()
    };
    deployment.status = Some(DeploymentStatus {
        observed_generation: deployment.metadata.generation,
        replicas,
        ready_replicas: replicas,
        available_replicas: replicas,
        updated_replicas: replicas,
        conditions: Some(vec![available]),
        ..DeploymentStatus::default()
    });
}

/// Keeps the fields of the spec that another manager has set, such as `kubectl scale`.
fn keep_fields_of_others(applied: &mut Value, live: &Value, manager: &str) {
    let entries = live["metadata"]["managedFields"].as_array().into_iter();
    let others = entries.flatten().filter(|it| it["manager"] != manager);
    let fields = others.filter_map(|it| it["fieldsV1"]["f:spec"].as_object());
    for name in fields.flatten().filter_map(|(it, _)| it.strip_prefix("f:")) {
        if let (None, Some(value)) = (applied["spec"].get(name), live["spec"].get(name)) {
            applied["spec"][name] = value.clone();
        }
    }
}

fn is_deleted_with(object: &Object, deleted: &Object) -> bool {
    let mut references = object.metadata().owner_references.iter().flatten();
    references.any(|it| Some(&it.uid) == deleted.metadata().uid.as_ref())
        || object.kind() == Kind::PersistentVolumeClaim && deletes_claim(deleted, &object.name())
}

/// Whether the object is a StatefulSet that deletes this claim. Kubernetes adds the owner reference
/// to the claim some time after the policy was set.
fn deletes_claim(object: &Object, claim: &ObjectName) -> bool {
    let Object::StatefulSet(set) = object else {
        return false;
    };
    let (Some(spec), Some((prefix, _ordinal))) = (&set.spec, claim.name.rsplit_once('-')) else {
        return false;
    };
    let policy = spec.persistent_volume_claim_retention_policy.as_ref();
    let templates = spec.volume_claim_templates.iter().flatten();
    let mut names = templates.filter_map(|template| template.metadata.name.as_ref());
    policy.and_then(|it| it.when_deleted.as_deref()) == Some("Delete")
        && names.any(|name| prefix == format!("{name}-{}", object.name().name))
}

/// One scheduled pod that stands for all pods of a workload. It is not ready, so that a cache updates
/// all its nodes without an answer from them. Only those of a database are, because its Services and
/// the removal of its standbys depend on that.
fn pod(workload: &Object) -> Option<Pod> {
    let template = match workload {
        Object::Deployment(it) => &it.spec.as_ref()?.template,
        Object::StatefulSet(it) => &it.spec.as_ref()?.template,
        _ => return None,
    };
    let is_ready = label(workload, labels::OWNER_KIND) == Some(Kind::DatabaseTier.as_str());
    let conditions = ["PodScheduled"]
        .into_iter()
        .chain(is_ready.then_some("Ready"));
    let conditions = conditions.map(|kind| PodCondition {
        type_: kind.to_owned(),
        status: "True".to_owned(),
        ..PodCondition::default()
    });
    (replicas(workload)? > 0).then(|| Pod {
        metadata: ObjectMeta {
            name: Some(format!("{}-0", workload.name().name)),
            ..template.metadata.clone().unwrap_or_default()
        },
        spec: None,
        status: Some(PodStatus {
            conditions: Some(conditions.collect()),
            ..PodStatus::default()
        }),
    })
}

fn endpoints(service: &Service, pods: &[Pod]) -> EndpointSlice {
    let selector = service.spec.as_ref().and_then(|it| it.selector.as_ref());
    let selected = pods.iter().filter(|pod| {
        let label = |name: &str| pod.metadata.labels.as_ref()?.get(name);
        let mut terms = selector.into_iter().flatten();
        terms.all(|(name, value)| label(name) == Some(value))
    });
    let endpoint = |pod: &Pod| Endpoint {
        target_ref: Some(ObjectReference {
            name: pod.metadata.name.clone(),
            ..ObjectReference::default()
        }),
        ..Endpoint::default()
    };
    let name = service.metadata.name.clone().unwrap_or_default();
    EndpointSlice {
        metadata: ObjectMeta {
            labels: Some([(labels::SERVICE_NAME.to_owned(), name)].into()),
            ..ObjectMeta::default()
        },
        endpoints: Some(selected.map(endpoint).collect()),
        ..EndpointSlice::default()
    }
}
