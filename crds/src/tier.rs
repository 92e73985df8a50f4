//! Types that databases, caches and brokers share.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Whether data and credentials stay when their object is deleted. A new object with the same name
/// uses them again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum DeletionPolicy {
    #[default]
    Keep,
    Delete,
}

/// What shows the loss of all volumes of a data service.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct VolumeHistory {
    /// The claims that had the data when the data service was last ready are not newer than this.
    pub in_use_at: Time,
    /// Time at which all of them were last replaced by empty ones. Absent if that has never happened.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost_at: Option<Time>,
}

/// Secret with the address and the credentials of a data service. Its keys follow the Service
/// Binding specification for Kubernetes: `type`, `provider`, `host`, `port`, `username`, `password`
/// and `uri`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BindingReference {
    /// Name of the Secret.
    pub name: String,
}

impl BindingReference {
    /// Binding of the data service `tier`. Its name is fixed, so that manifests can refer to it.
    #[must_use]
    pub fn of(tier: &str) -> Self {
        Self {
            name: format!("{tier}-binding"),
        }
    }
}
