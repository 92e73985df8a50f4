//! What a pass knows about the namespace of its object: the environment, the application, and the other
//! objects of Orlop.

use std::sync::Arc;

use k8s_openapi::{
    api::{apps::v1::Deployment, core::v1::Pod},
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use orlop_crds::{AppPlatform, CommonStatus, ConditionType, EnvironmentNamespace, Flow, Reason};

use crate::kube::{Kind, ObjectName, labels, metadata};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Surroundings {
    /// The settings of the namespace, if it belongs to an Environment.
    pub environment: Option<Arc<EnvironmentNamespace>>,
    /// The AppPlatform with the name that [`application_of`] returns for the object.
    pub application: Option<Arc<AppPlatform>>,
    /// All objects of Orlop in the namespace. They and the following lists are read only if the plan
    /// [needs them](crate::Reconcile::needs_neighbours).
    pub neighbours: Vec<Neighbour>,
    /// All pods of Orlop in the namespace. An application needs only those of its [`crate::pod_owners`].
    pub pods: Vec<Arc<Pod>>,
    /// All Deployments of Orlop in the namespace. Only an EnvironmentNamespace reads them.
    pub deployments: Vec<Arc<Deployment>>,
}

impl Surroundings {
    /// Whether NetworkPolicies of Orlop apply to the pods of the object.
    #[must_use]
    pub fn is_isolated(&self) -> bool {
        self.environment
            .as_ref()
            .is_some_and(|it| it.spec.is_isolated())
            || self.application.as_ref().is_some_and(|it| it.spec.isolated)
    }

    /// Kind and name of the environment, for messages: `Environment/production`.
    pub(crate) fn environment_name(&self) -> Option<ObjectName> {
        let metadata = &self.environment.as_ref()?.metadata;
        Some(match metadata::label(metadata, labels::OWNER_NAME) {
            Some(name) => ObjectName::new(Kind::Environment, name),
            None => ObjectName::new(Kind::EnvironmentNamespace, metadata.name.as_ref()?),
        })
    }
}

/// The part of an object of Orlop that the others in its namespace depend on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Neighbour {
    pub name: ObjectName,
    pub application: Option<String>,
    pub flows: Vec<Flow>,
    /// Reason of its `Ready` condition. `None` before its first pass.
    pub reason: Option<Reason>,
    pub broken_rules: usize,
}

impl Neighbour {
    #[must_use]
    pub fn new(kind: Kind, metadata: &ObjectMeta, status: Option<&dyn CommonStatus>) -> Self {
        let ready = status.and_then(|it| it.condition(ConditionType::Ready));
        Self {
            name: ObjectName::new(kind, metadata.name.as_deref().unwrap_or_default()),
            application: application_of(kind, metadata),
            flows: status.map_or_default(|it| it.flows().to_vec()),
            reason: ready.and_then(|it| Reason::parse(&it.reason)),
            broken_rules: status.map_or(0, |it| it.broken_rules().len()),
        }
    }
}

/// Name of the AppPlatform that an object is, or is a component of.
#[must_use]
pub fn application_of(kind: Kind, metadata: &ObjectMeta) -> Option<String> {
    match kind {
        Kind::AppPlatform => metadata.name.clone(),
        _ => metadata::component(metadata).1,
    }
}
