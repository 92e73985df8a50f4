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

use orlop_crds::{AppService, Backup, BrokerTier, CommonStatus, DatabaseTier, Restore};

use super::{Cluster, Entropy, Password, Surroundings};
use crate::{
    Snapshots,
    kube::{Kind, Object, ObjectName, Owner, owners::Ownership},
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
    pub probe_failures: Vec<ProbeFailure>,
    /// Newest stop of a container because of its probe, for each of these pods.
    pub probe_kills: Vec<ProbeKill>,
    /// Why the pods of StatefulSets and Jobs could not be created at the last attempt.
    pub refusals: Vec<Refusal>,
    /// All ResourceQuotas of the namespace.
    pub quotas: Vec<ResourceQuota>,
    /// Referenced objects that exist.
    pub existing: BTreeSet<ObjectName>,
    /// Referenced objects that are ready.
    pub ready: BTreeSet<ObjectName>,
    /// Referenced AppServices.
    pub services: Vec<AppService>,
    /// Referenced BrokerTiers.
    pub brokers: Vec<BrokerTier>,
    /// Referenced DatabaseTiers.
    pub databases: Vec<DatabaseTier>,
    /// Referenced Backups.
    pub backups: Vec<Backup>,
    /// Referenced Namespaces and EnvironmentNamespaces. They are never deleted for being in this list.
    pub namespaces: Vec<Object>,
    /// Restores whose [target](crate::Reconcile::target) is the reconciled object.
    pub restores: Vec<Restore>,
    /// Requested Secrets that exist.
    pub secrets: Vec<Secret>,
    /// Requested ConfigMaps that exist.
    pub config_maps: Vec<ConfigMap>,
    /// Requested PersistentVolumeClaims that exist.
    pub claims: Vec<PersistentVolumeClaim>,
    /// All pods of the namespace that have a PersistentVolumeClaim, also those of other owners. They
    /// are read only if the plan [needs them](crate::Reconcile::needs_pods_with_claims).
    pub pods_with_claims: Vec<Pod>,
    /// Last answers of the data services.
    pub snapshots: Snapshots,
    pub cluster: Cluster,
    pub surroundings: Surroundings,
    pub entropy: Entropy,
    /// A new certificate, if the plan [needs one](crate::Reconcile::needs_certificate).
    pub certificate: Option<Certificate>,
}

/// A certificate for servers and clients, in PEM. The key of its authority is not kept, so the
/// authority vouches for nothing else.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    pub authority: String,
    pub certificate: String,
    pub key: Password,
}

/// The newest `Unhealthy` event of a pod.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProbeFailure {
    pub pod: String,
    /// The kubelet's message: `Readiness probe failed: HTTP probe failed with statuscode: 500`.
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
            Object::AppService(service) => self.services.push(*service),
            Object::BrokerTier(broker) => self.brokers.push(*broker),
            Object::DatabaseTier(database) => self.databases.push(*database),
            Object::Backup(backup) => self.backups.push(*backup),
            Object::Namespace(_) | Object::EnvironmentNamespace(_) => self.namespaces.push(object),
            _ => (),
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
            refusals: refusals.cloned().collect(),
            ..Self::default()
        }
    }

    pub(crate) fn get(&self, kind: Kind, name: &str) -> Option<&Object> {
        let objects = self.children.iter().chain(&self.left_components);
        objects
            .chain(&self.namespaces)
            .find(|object| object.kind() == kind && object.metadata().name.as_deref() == Some(name))
    }

    pub(crate) fn pod(&self, name: &str) -> Option<&Pod> {
        let mut pods = self.pods.iter();
        pods.find(|pod| pod.metadata.name.as_deref() == Some(name))
    }

    /// A requested Secret, whoever owns it.
    pub(crate) fn secret(&self, name: &str) -> Option<&Secret> {
        let mut secrets = self.secrets.iter();
        secrets.find(|secret| secret.metadata.name.as_deref() == Some(name))
    }

    pub(crate) fn claim(&self, name: &str) -> Option<&PersistentVolumeClaim> {
        let mut claims = self.claims.iter();
        claims.find(|claim| claim.metadata.name.as_deref() == Some(name))
    }

    pub(crate) fn broker(&self, name: &str) -> Option<&BrokerTier> {
        let mut brokers = self.brokers.iter();
        brokers.find(|broker| broker.metadata.name.as_deref() == Some(name))
    }

    pub(crate) fn database(&self, name: &str) -> Option<&DatabaseTier> {
        let mut databases = self.databases.iter();
        databases.find(|database| database.metadata.name.as_deref() == Some(name))
    }

    pub(crate) fn stateful_set(&self, name: &str) -> Option<&StatefulSet> {
        self.stateful_sets()
            .find(|object| object.metadata.name.as_deref() == Some(name))
    }

    pub(crate) fn deployments(&self) -> impl Iterator<Item = &Deployment> {
        self.children.iter().filter_map(|object| match object {
            Object::Deployment(deployment) => Some(deployment.as_ref()),
            _ => None,
        })
    }

    pub(crate) fn stateful_sets(&self) -> impl Iterator<Item = &StatefulSet> {
        self.children.iter().filter_map(|object| match object {
            Object::StatefulSet(set) => Some(set.as_ref()),
            _ => None,
        })
    }

    pub(crate) fn deployment(&self, name: &str) -> Option<&Deployment> {
        self.deployments()
            .find(|object| object.metadata.name.as_deref() == Some(name))
    }

    pub(crate) fn job(&self, name: &str) -> Option<&Job> {
        match self.get(Kind::Job, name) {
            Some(Object::Job(job)) => Some(job),
            _ => None,
        }
    }

    pub(crate) fn jobs(&self) -> impl Iterator<Item = &Job> {
        self.children.iter().filter_map(|object| match object {
            Object::Job(job) => Some(job.as_ref()),
            _ => None,
        })
    }

    pub(crate) fn service(&self, name: &str) -> Option<&Service> {
        match self.get(Kind::Service, name) {
            Some(Object::Service(service)) => Some(service),
            _ => None,
        }
    }

    pub(crate) fn autoscaler(&self, name: &str) -> Option<&HorizontalPodAutoscaler> {
        match self.get(Kind::HorizontalPodAutoscaler, name) {
            Some(Object::HorizontalPodAutoscaler(autoscaler)) => Some(autoscaler),
            _ => None,
        }
    }

    pub(crate) fn controller_revisions(&self) -> impl Iterator<Item = &ControllerRevision> {
        self.children.iter().filter_map(|object| match object {
            Object::ControllerRevision(revision) => Some(revision.as_ref()),
            _ => None,
        })
    }
}
