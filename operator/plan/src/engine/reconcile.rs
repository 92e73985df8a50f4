//! The interface between the engine and the kinds, and the interface for the callers of the engine.

use std::{collections::BTreeSet, fmt::Debug};

use jiff::Timestamp;
use kube::{Resource, core::object::HasStatus};
use orlop_crds::{CommonStatus, Reason, environment::Rules, release::ReleaseRecord};
use serde::{Serialize, de::DeserializeOwned};

use super::{Failure, Invalid, Observed, Plan, Report, fence, report, rules};
use crate::{
    Settings, Sources,
    kube::{Kind, ObjectName},
};

/// A kind that the operator reconciles. [`Reconciler`] calls these functions in their order.
pub trait Reconcile:
    Sized
    + Resource<DynamicType = ()>
    + HasStatus<
        Status: CommonStatus
                    + Clone
                    + Debug
                    + Default
                    + PartialEq
                    + Serialize
                    + DeserializeOwned
                    + Send
                    + Sync,
    >
{
    /// The validated object. The other functions do not see the object itself.
    type Valid: Send + Sync;

    /// Field manager of all server-side applies for this kind. It must never change: Kubernetes
    /// removes a field when its manager stops sending it.
    const FIELD_MANAGER: &'static str;
    /// Kinds of the objects that are created for this kind.
    const CHILDREN: &'static [Kind];

    /// # Errors
    /// The first field with a value that the operator cannot use.
    fn validate(&self, settings: &Settings) -> Result<Self::Valid, Invalid>;

    /// Watched objects that the plan depends on. [`ObjectName::namespace`] says where they are.
    fn references(_valid: &Self::Valid) -> Vec<ObjectName> {
        Vec::new()
    }

    /// The object that executes this one, as a DatabaseTier does a Restore. It observes this object,
    /// and gets a pass after each change of it.
    fn target(&self) -> Option<ObjectName> {
        None
    }

    /// Names of the Secrets that the plan needs. The operator reads them one by one, since it may
    /// not list Secrets.
    fn secrets(_valid: &Self::Valid) -> Vec<String> {
        Vec::new()
    }

    /// ConfigMaps, Secrets and PersistentVolumeClaims that the plan needs. `observed` has only the
    /// children and pods. The operator reads these objects by name, since it does not watch them.
    fn configuration(_valid: &Self::Valid, _observed: &Observed) -> Vec<ObjectName> {
        Vec::new()
    }

    /// Whether the plan needs the pods of other owners. They are not watched, so the operator lists
    /// all pods of the namespace. `observed` already has the objects of [`Self::configuration`].
    fn needs_pods_with_claims(_valid: &Self::Valid, _observed: &Observed) -> bool {
        false
    }

    /// Whether the plan needs all objects and pods of Orlop in the namespace, as NetworkPolicies do. A
    /// changed [`Neighbour`](crate::Neighbour) then causes a pass.
    fn needs_neighbours(&self) -> bool {
        false
    }

    /// The rules of the Environment that the spec breaks, each as a sentence that names the object.
    fn broken_rules(
        &self,
        _valid: &Self::Valid,
        _rules: &Rules,
        _observed: &Observed,
    ) -> Vec<String> {
        Vec::new()
    }

    /// Host names for a new certificate, if the plan needs one. A key cannot come from a pure function.
    fn needs_certificate(_valid: &Self::Valid, _observed: &Observed) -> Option<Vec<String>> {
        None
    }

    /// A field whose value cannot work with the observed objects. It has the same effect as an error
    /// of [`Self::validate`].
    fn refusal(_valid: &Self::Valid, _observed: &Observed) -> Option<Invalid> {
        None
    }

    /// Data services whose state the plan needs, as far as their addresses are known.
    fn sources(_valid: &Self::Valid, _observed: &Observed) -> Sources {
        Sources::default()
    }

    fn plan(
        valid: &Self::Valid,
        recorded: Option<&Self::Status>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<Self::Status>;

    /// Record of the releases, for kinds with revisions.
    fn releases(_status: &Self::Status) -> Option<&ReleaseRecord> {
        None
    }

    /// Status after a failed write. `planned` is the status of the plan. No kind overrides this.
    fn failed(&self, planned: Self::Status, failure: &Failure, now: Timestamp) -> Self::Status {
        report::failed(self, planned, failure, now)
    }
}

/// One pass over one object, which is validated once.
pub struct Reconciler<'a, K: Reconcile> {
    object: &'a K,
    valid: Result<K::Valid, Invalid>,
}

impl<'a, K: Reconcile> Reconciler<'a, K> {
    #[must_use]
    pub fn new(object: &'a K, settings: &Settings) -> Self {
        Self {
            valid: object.validate(settings),
            object,
        }
    }

    /// Objects to read for [`Observed`].
    pub fn references(&self) -> Vec<ObjectName> {
        self.valid.as_ref().map(K::references).unwrap_or_default()
    }

    /// Names of the Secrets to read for [`Observed`].
    pub fn secrets(&self) -> Vec<String> {
        self.valid.as_ref().map(K::secrets).unwrap_or_default()
    }

    /// All objects to read by name for [`Observed`], which has only the children and pods yet.
    pub fn unwatched(&self, observed: &Observed) -> BTreeSet<ObjectName> {
        let of_images = observed.cluster.pull_secrets.iter().cloned();
        let secrets = self.secrets().into_iter().chain(of_images);
        let secrets = secrets.map(|name| ObjectName::new(Kind::Secret, &name));
        let configuration = |valid| K::configuration(valid, observed);
        let configuration = self.valid.as_ref().map(configuration).unwrap_or_default();
        secrets.chain(configuration).collect()
    }

    /// Secrets whose deletion the status records. They are read by name too, because nothing else
    /// may name them any more.
    pub fn recorded_secrets(&self) -> Vec<ObjectName> {
        let recorded = self.object.status().map(CommonStatus::pruning);
        let recorded = recorded.into_iter().flatten();
        let secrets = recorded.filter(|it| it.kind == Kind::Secret.as_str());
        let names = secrets.map(|it| ObjectName::new(Kind::Secret, &it.name));
        names.collect()
    }

    /// Whether to read [`Observed::pods_with_claims`].
    pub fn needs_pods_with_claims(&self, observed: &Observed) -> bool {
        let valid = self.valid.as_ref();
        valid.is_ok_and(|valid| K::needs_pods_with_claims(valid, observed))
    }

    /// Host names for [`Observed::certificate`].
    pub fn needs_certificate(&self, observed: &Observed) -> Option<Vec<String>> {
        K::needs_certificate(self.valid.as_ref().ok()?, observed)
    }

    /// Data services to poll. `observed` lacks only their snapshots.
    pub fn sources(&self, observed: &Observed) -> Sources {
        let sources = |valid| K::sources(valid, observed);
        self.valid.as_ref().map(sources).unwrap_or_default()
    }

    pub fn plan(&self, observed: &Observed, now: Timestamp) -> Plan<K::Status> {
        let recorded = self.object.status();
        if fence::is_behind(self.object.meta(), observed) {
            return Plan::nothing(recorded.cloned().unwrap_or_default());
        }
        let refused =
            |it: &Invalid| report::unchanged(self.object, Reason::InvalidSpec, it.to_string());
        let report = match &self.valid {
            Ok(valid) => match K::refusal(valid, observed) {
                None => rules::apply((self.object, valid), observed, now, || {
                    K::plan(valid, recorded, observed, now)
                }),
                Some(invalid) => refused(&invalid),
            },
            Err(invalid) => refused(invalid),
        };
        report::plan(self.object, report, now)
    }
}
