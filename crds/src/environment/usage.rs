//! What runs in a namespace of an environment, and how much of its quota that takes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::Reason;

/// State of one namespace of an environment.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NamespaceState {
    /// Name of the namespace.
    pub name: String,
    /// `Available` if it has all settings, and otherwise why not.
    pub reason: Reason,
    #[serde(flatten)]
    pub usage: Usage,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Usage {
    /// AppPlatforms, and services, workers and data services outside of them. If there are too many
    /// for a status, those with a problem are listed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub applications: Vec<ApplicationState>,
    /// Use of each resource of each ResourceQuota in the namespace.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub quotas: Vec<QuotaUse>,
}

/// State of one application.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ApplicationState {
    /// Kind of its object.
    pub kind: String,
    /// Name of its object.
    pub name: String,
    /// Reason of its `Ready` condition.
    pub reason: Reason,
    /// Number of rules that it breaks, although it runs. Its own status names them.
    pub broken_rules: u32,
    /// Whether the quotas have room for a new revision of each service and worker pool beside the old
    /// one, if they are released one after another.
    pub next_release_fits: bool,
    /// What is missing for that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shortage: Option<String>,
}

/// Use of one resource of a quota.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct QuotaUse {
    /// Name of the ResourceQuota.
    pub quota: String,
    /// Name of the resource, for example `requests.memory`.
    pub resource: String,
    /// Amount in use.
    pub used: String,
    /// Highest amount.
    pub hard: String,
}
