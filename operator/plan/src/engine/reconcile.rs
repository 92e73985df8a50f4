//! The interface between the engine and the kinds, and the interface for the callers of the engine.

use std::{collections::BTreeSet, fmt::Debug};

use jiff::Timestamp;
use kube::{Resource, core::object::HasStatus};
use orlop_crds::{
    CommonStatus, Fix, Reason, RootCause, environment::Rules, release::ReleaseRecord,
};
use serde::{Serialize, de::DeserializeOwned};

use super::{BrokenRule, Failure, Invalid, Needs, Observed, Plan, Report, fence, report, rules};
use crate::{
    Settings,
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

    /// First read: watched objects that the spec names. [`ObjectName::namespace`] says where they are.
    fn references(_valid: &Self::Valid) -> Vec<ObjectName> {
        Vec::new()
    }

    /// Second read: ConfigMaps, Secrets and PersistentVolumeClaims. The operator does not watch them, and
    /// reads each by its name. `observed` has the children, the pods and the references.
    fn unwatched(_valid: &Self::Valid, _observed: &Observed) -> Vec<ObjectName> {
        Vec::new()
    }

    /// Third read: all that depends on the objects of the first two.
    fn needs(_valid: &Self::Valid, _observed: &Observed) -> Needs {
        Needs::default()
    }

    /// The object that executes this one, as a DatabaseTier does a Restore. It observes this object,
    /// and gets a pass after each change of it.
    fn target(&self) -> Option<ObjectName> {
        None
    }

    /// Whether objects that refer to this one need a pass, although its spec and its readiness are as `before`.
    fn has_news_for_readers(&self, _before: &Self) -> bool {
        false
    }

    /// Whether the plan needs all objects and pods of Orlop in the namespace, as NetworkPolicies do. A
    /// changed [`Neighbour`](crate::Neighbour) then causes a pass.
    fn needs_neighbours(&self) -> bool {
        false
    }

    /// The rules of the Environment that the spec breaks.
    fn broken_rules(
        &self,
        _valid: &Self::Valid,
        _rules: &Rules,
        _observed: &Observed,
    ) -> Vec<BrokenRule> {
        Vec::new()
    }

    /// A field whose value cannot work with the observed objects. It has the same effect as an error
    /// of [`Self::validate`].
    fn refusal(_valid: &Self::Valid, _observed: &Observed) -> Option<Invalid> {
        None
    }

    fn plan(
        valid: &Self::Valid,
        recorded: Option<&Self::Status>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<Self::Status>;

    /// The path of a setting that fixes name, such as `spec.postgres.storage` for `storage`. `None` if the
    /// object has no such setting for the part that `cause` blames.
    fn field(&self, _setting: &str, _cause: &RootCause) -> Option<String> {
        None
    }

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
        self.valid.as_ref().map_or_default(K::references)
    }

    /// All objects to read by name for [`Observed`], which has the children, pods and references.
    pub fn unwatched(&self, observed: &Observed) -> BTreeSet<ObjectName> {
        let of_images = ObjectName::secrets(observed.cluster.pull_secrets.iter().cloned());
        let of_kind = self
            .valid
            .iter()
            .flat_map(|valid| K::unwatched(valid, observed));
        of_kind.chain(of_images).collect()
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

    /// What is left to read after the [unwatched](Self::unwatched) objects.
    pub fn needs(&self, observed: &Observed) -> Needs {
        let needs = self.valid.as_ref().map(|valid| K::needs(valid, observed));
        needs.unwrap_or_default()
    }

    pub fn plan(&self, observed: &Observed, now: Timestamp) -> Plan<K::Status> {
        let recorded = self.object.status();
        if fence::is_behind(self.object.meta(), observed) {
            return Plan::nothing(recorded.cloned().unwrap_or_default());
        }
        let refused = |invalid: &Invalid| {
            let reason = Reason::InvalidSpec;
            let fix = Fix::change(&invalid.field, reason.fix());
            report::unchanged(self.object, reason, invalid.to_string(), fix)
        };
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
