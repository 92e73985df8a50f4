//! Environment: namespaces with a common quota, access, isolation, defaults and rules.
//!
//! An Environment belongs to the whole cluster. It puts an EnvironmentNamespace with its settings into
//! each of its namespaces, so that developers and the operator find them there.

mod defaults;
mod usage;

use std::collections::BTreeMap;

use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::{
    defaults::{Defaults, InheritedValue, Rules},
    usage::{ApplicationState, NamespaceState, QuotaUse, Usage},
};
use crate::{Quantity, pod::Amounts, rules};

/// Namespaces of the environment, and the settings that each of them gets.
#[derive(CustomResource, Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[kube(
    group = "orlop.dev",
    version = "v1alpha1",
    kind = "Environment",
    plural = "environments",
    status = "EnvironmentStatus",
    derive = "PartialEq",
    doc = "Namespaces with a common quota, access, isolation, defaults and rules, such as those of production.",
    validation = kube::core::Rule::new(rules::SHORT_NAME).message(rules::SHORT_NAME_MESSAGE),
    printcolumn(name = "Namespaces", type_ = "string", json_path = ".status.summary")
)]
#[serde(rename_all = "camelCase")]
pub struct EnvironmentSpec {
    /// Names of the namespaces. Missing ones are created, and existing ones are taken with all that
    /// runs in them. A namespace that leaves the list is not deleted.
    #[schemars(
        length(min = 1, max = 256),
        inner(length(min = 1, max = 63), regex(pattern = rules::NAMESPACE)),
        extend("x-kubernetes-validations" = [{
            "rule": "self.all(name, !name.startsWith('kube-'))",
            "message": "must not have names that start with 'kube-', which belong to Kubernetes"
        }])
    )]
    pub namespaces: Vec<String>,

    /// Level of the Pod Security Standards that new pods must meet. All pods of Orlop meet
    /// `Restricted`, unless they have `runAsUser: 0`. Default: Restricted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pod_security: Option<PodSecurity>,

    /// The additional operator that gets the namespaces, by its name in `operator.additional` of the
    /// chart. It becomes their label `orlop.dev/operator`. Default: each namespace keeps the label that it
    /// has got from others.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), regex(pattern = rules::NAMESPACE))]
    pub operator: Option<String>,

    #[serde(flatten)]
    pub settings: EnvironmentNamespaceSpec,
}

/// Level of the Pod Security Standards.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum PodSecurity {
    #[default]
    Restricted,
    Baseline,
    Privileged,
}

/// Settings of one namespace of an environment.
#[derive(CustomResource, Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[kube(
    group = "orlop.dev",
    version = "v1alpha1",
    kind = "EnvironmentNamespace",
    plural = "environmentnamespaces",
    namespaced,
    status = "EnvironmentNamespaceStatus",
    derive = "PartialEq",
    doc = "Settings and state of one namespace of an Environment, which creates this object. It has the name of its namespace.",
    printcolumn(name = "Applications", type_ = "string", json_path = ".status.summary")
)]
#[serde(rename_all = "camelCase")]
pub struct EnvironmentNamespaceSpec {
    /// Limits of each namespace as in `hard` of a ResourceQuota, for example `requests.memory: 16Gi`
    /// or `pods: 100`. CPU and memory need defaults in `containers`. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 32, "x-kubernetes-validations" = rules::label_keys()))]
    pub quota: BTreeMap<String, Quantity>,

    /// CPU and memory of containers, as a LimitRange. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub containers: Option<ContainerLimits>,

    /// Who may deploy applications, and read and write the ConfigMaps and Secrets. They cannot change
    /// the quota, the policies or the rules. Default: nobody.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    pub deployers: Vec<Subject>,

    /// Who may read applications, pods and logs, but no Secrets. Default: nobody.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64))]
    pub viewers: Vec<Subject>,

    /// `Isolated`: all pods of the namespaces have only DNS and the connections that applications
    /// declare. `Open`: the environment writes no NetworkPolicies. Default: Isolated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub network: Option<NetworkMode>,

    /// Values for the components of AppPlatforms that do not set them. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub defaults: Option<Defaults>,

    /// Requirements for all objects of Orlop. A new or changed object that breaks one is held back.
    /// What runs already keeps running. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rules: Option<Rules>,
}

impl EnvironmentNamespaceSpec {
    #[must_use]
    pub fn is_isolated(&self) -> bool {
        self.network != Some(NetworkMode::Open)
    }
}

/// Whether an environment writes NetworkPolicies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum NetworkMode {
    Isolated,
    Open,
}

/// CPU and memory of containers.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ContainerLimits {
    /// Requests of a container that declares neither these nor limits. Default: `defaultLimits`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_requests: Option<Amounts>,
    /// Limits of a container that declares none. Default: `max`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_limits: Option<Amounts>,
    /// Highest limits that a container may declare. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max: Option<Amounts>,
}

/// Somebody who gets a role.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(description = "", extend("x-kubernetes-validations" = [{
    "rule": "self.kind == 'ServiceAccount' || !has(self.__namespace__)",
    "message": "`namespace` must only be set for a ServiceAccount"
}]))]
pub struct Subject {
    /// Kind of the subject.
    pub kind: SubjectKind,
    /// Name, as the API server knows it.
    #[schemars(length(min = 1, max = 512))]
    pub name: String,
    /// Namespace of a ServiceAccount. Default: the namespace in which it gets the role.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), regex(pattern = rules::NAMESPACE))]
    pub namespace: Option<String>,
}

/// Kind of a subject in a RoleBinding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum SubjectKind {
    Group,
    User,
    ServiceAccount,
}

crate::status! {
    /// Last observed state and recorded decisions.
    pub struct EnvironmentStatus {
        /// State of each namespace.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub namespaces: Vec<NamespaceState>,
    }
}

crate::status! {
    /// Last observed state and recorded decisions.
    pub struct EnvironmentNamespaceStatus {
        #[serde(flatten)]
        pub usage: Usage,
        /// Whether no pod has run yet on which the NetworkPolicies could be tested.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub isolation_untested: bool,
    }
}
