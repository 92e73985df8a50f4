//! Observed state: everything that one pass has read, without interpretation.

use std::collections::BTreeSet;

use jiff::Timestamp;
use k8s_openapi::api::{
    apps::v1::{ControllerRevision, Deployment, StatefulSet},
    autoscaling::v2::HorizontalPodAutoscaler,
    batch::v1::Job,
    core::v1::{ConfigMap, PersistentVolumeClaim, Pod, ResourceQuota, Secret, Service},
    discovery::v1::EndpointSlice,
};
use kube::Resource;
use orlop_crds::{BrokerTier, CacheTier, CommonStatus, DatabaseTier, Restore};

use super::{Cluster, Entropy, Surroundings};
use crate::{
    Password, Snapshots, Sources,
    kube::{Kind, Object, ObjectName, OfKind, Owner, labels, metadata, owners::Ownership},
};

/// Everything that one pass has read. All objects are in the namespace of the reconciled object, unless
/// that is an Environment.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Observed {
    /// Objects that belong to the owner, and objects of Kubernetes that an earlier owner left.
    pub children: Vec<Object>,
    /// Objects of Orlop that an earlier owner left. They are adopted if the owner declares them, and
    /// are never deleted, because they may have data.
    pub left_components: Vec<Object>,
    /// Pods whose labels name the owner.
    pub pods: Vec<Pod>,
    /// EndpointSlices of the Services among the children.
    pub endpoint_slices: Vec<EndpointSlice>,
    /// Newest failed probe of each pod that runs but is not ready.
    pub probe_failures: Vec<PodEvent>,
    /// Newest stop of a container because of its probe, for each of these pods.
    pub probe_kills: Vec<ProbeKill>,
    /// Newest failure to attach or mount a volume, for each pod that has waited for a minute on its node.
    pub mount_failures: Vec<PodEvent>,
    /// Why the pods of StatefulSets and Jobs could not be created at the last attempt.
    pub refusals: Vec<Refusal>,
    /// All ResourceQuotas of the namespace.
    pub quotas: Vec<ResourceQuota>,
    /// Referenced objects that exist.
    pub existing: BTreeSet<ObjectName>,
    /// Referenced objects that are ready.
    pub ready: BTreeSet<ObjectName>,
    /// The referenced objects themselves. They are never deleted for being in this list.
    pub referenced: Vec<Object>,
    /// Restores whose [target](crate::Reconcile::target) is the reconciled object.
    pub restores: Vec<Restore>,
    /// Requested Secrets that exist.
    pub secrets: Vec<Secret>,
    /// Requested ConfigMaps that exist.
    pub config_maps: Vec<ConfigMap>,
    /// Requested PersistentVolumeClaims that exist.
    pub claims: Vec<PersistentVolumeClaim>,
    /// All pods of the namespace that have a PersistentVolumeClaim, also those of other owners. They
    /// are read only if the plan [needs them](Needs::pods_with_claims).
    pub pods_with_claims: Vec<Pod>,
    /// Last answers of the data services.
    pub snapshots: Snapshots,
    pub cluster: Cluster,
    pub surroundings: Surroundings,
    pub entropy: Entropy,
    /// A new certificate, if the plan [needs one](Needs::certificate).
    pub certificate: Option<Certificate>,
}

/// What a plan needs beside objects with known names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Needs {
    /// Data services to poll, as far as their addresses are known.
    pub sources: Sources,
    /// Whether to read [`Observed::pods_with_claims`]. The pods of other owners are not watched, so the
    /// operator lists all pods of the namespace.
    pub pods_with_claims: bool,
    /// Host names for [`Observed::certificate`]. A key cannot come from a pure function.
    pub certificate: Option<Vec<String>>,
}

impl From<Sources> for Needs {
    fn from(sources: Sources) -> Self {
        Self {
            sources,
            ..Self::default()
        }
    }
}

/// A certificate for servers and clients, in PEM. The key of its authority is not kept, so the
/// authority vouches for nothing else.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    pub authority: String,
    pub certificate: String,
    pub key: Password,
}

/// The newest event of one sort about a pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PodEvent {
    pub pod: String,
    /// For example `Readiness probe failed: HTTP probe failed with statuscode: 500`.
    pub message: String,
}

/// The newest `Killing` event of a pod that names a probe.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProbeKill {
    pub pod: String,
    pub at: Timestamp,
}

/// The newest `FailedCreate` event of a StatefulSet or a Job. These kinds have no condition for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal {
    pub object: ObjectName,
    /// The controller's message: `create Pod x-0 in StatefulSet x failed error: pods "x-0" is
    /// forbidden: exceeded quota: ...`.
    pub message: String,
}

impl Observed {
    /// Sorts the objects whose labels or references name the owner.
    #[must_use]
    pub fn of_owner(found: impl IntoIterator<Item = Object>, owner: &Owner<'_>) -> Self {
        let mut observed = Self::default();
        for object in found {
            match Ownership::of(object.metadata(), owner) {
                Ownership::Left if object.kind().is_own() => observed.left_components.push(object),
                Ownership::Own | Ownership::Left => observed.children.push(object),
                Ownership::Other => (),
            }
        }
        observed
    }

    /// Adds an object that was read by its name.
    pub fn add(&mut self, object: Object, owner: &Owner<'_>) {
        let name = object.name();
        let is_ready = object.status().is_some_and(CommonStatus::is_ready);
        match object {
            Object::Secret(secret) => {
                if Ownership::of(&secret.metadata, owner) != Ownership::Other {
                    self.children.push(Object::Secret(secret.clone()));
                }
                self.secrets.push(*secret);
                return;
            }
            Object::PersistentVolumeClaim(claim) => {
                if Ownership::of(&claim.metadata, owner) != Ownership::Other {
                    self.children
                        .push(Object::PersistentVolumeClaim(claim.clone()));
                }
                self.claims.push(*claim);
                return;
            }
            Object::ConfigMap(config_map) => {
                self.config_maps.push(*config_map);
                return;
            }
            _ => self.referenced.push(object),
        }
        if is_ready {
            self.ready.insert(name.clone());
        }
        self.existing.insert(name);
    }

    /// Only the events: those of the pods, and those of one object.
    pub(crate) fn events_of(&self, object: &ObjectName) -> Self {
        let refusals = self.refusals.iter().filter(|it| it.object == *object);
        Self {
            probe_failures: self.probe_failures.clone(),
            probe_kills: self.probe_kills.clone(),
            mount_failures: self.mount_failures.clone(),
            refusals: refusals.cloned().collect(),
            ..Self::default()
        }
    }

    /// A child, or an object for an Environment. Those have the names of their namespaces, and no owner or
    /// another one.
    pub(crate) fn get(&self, kind: Kind, name: &str) -> Option<&Object> {
        let for_environment = self
            .referenced
            .iter()
            .filter(|_| matches!(kind, Kind::Namespace | Kind::EnvironmentNamespace));
        let mut objects = self
            .children
            .iter()
            .chain(&self.left_components)
            .chain(for_environment);
        objects
            .find(|object| object.kind() == kind && object.metadata().name.as_deref() == Some(name))
    }

    /// The children of one kind.
    fn children_of<T: OfKind>(&self) -> impl Iterator<Item = &T> {
        self.children.iter().filter_map(T::of)
    }

    /// The referenced objects of one kind.
    pub(crate) fn references<T: OfKind>(&self) -> impl Iterator<Item = &T> {
        self.referenced.iter().filter_map(T::of)
    }

    pub(crate) fn pod(&self, name: &str) -> Option<&Pod> {
        named(&self.pods, name)
    }

    /// A requested Secret, whoever owns it.
    pub(crate) fn secret(&self, name: &str) -> Option<&Secret> {
        named(&self.secrets, name)
    }

    pub(crate) fn claim(&self, name: &str) -> Option<&PersistentVolumeClaim> {
        named(&self.claims, name)
    }

    pub(crate) fn broker(&self, name: &str) -> Option<&BrokerTier> {
        named(self.references(), name)
    }

    pub(crate) fn cache(&self, name: &str) -> Option<&CacheTier> {
        named(self.references(), name)
    }

    pub(crate) fn database(&self, name: &str) -> Option<&DatabaseTier> {
        named(self.references(), name)
    }

    pub(crate) fn stateful_set(&self, name: &str) -> Option<&StatefulSet> {
        named(self.children_of(), name)
    }

    pub(crate) fn deployment(&self, name: &str) -> Option<&Deployment> {
        named(self.children_of(), name)
    }

    pub(crate) fn job(&self, name: &str) -> Option<&Job> {
        named(self.children_of(), name)
    }

    pub(crate) fn service(&self, name: &str) -> Option<&Service> {
        named(self.children_of(), name)
    }

    pub(crate) fn autoscaler(&self, name: &str) -> Option<&HorizontalPodAutoscaler> {
        named(self.children_of(), name)
    }

    pub(crate) fn deployments(&self) -> impl Iterator<Item = &Deployment> {
        self.children_of()
    }

    pub(crate) fn stateful_sets(&self) -> impl Iterator<Item = &StatefulSet> {
        self.children_of()
    }

    /// The pods of StatefulSets. For a data service these are its nodes, without proxies, agents and Jobs.
    pub(crate) fn stateful_pods(&self) -> impl Iterator<Item = &Pod> {
        let pods = self.pods.iter();
        pods.filter(|pod| metadata::label(&pod.metadata, labels::POD_NAME).is_some())
    }

    pub(crate) fn jobs(&self) -> impl Iterator<Item = &Job> {
        self.children_of()
    }

    pub(crate) fn controller_revisions(&self) -> impl Iterator<Item = &ControllerRevision> {
        self.children_of()
    }
}

fn named<'a, T: Resource>(objects: impl IntoIterator<Item = &'a T>, name: &str) -> Option<&'a T> {
    let mut objects = objects.into_iter();
    objects.find(|object| object.meta().name.as_deref() == Some(name))
}
