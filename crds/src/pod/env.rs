//! Environment variables.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::LocalReference;
use crate::{Quantity, rules};

/// Environment variable with exactly one of `value`, `secretKeyRef`, `configMapKeyRef`, `fieldRef`
/// and `resourceFieldRef`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.value), has(self.secretKeyRef), has(self.configMapKeyRef), has(self.fieldRef), has(self.resourceFieldRef)].filter(x, x).size() == 1",
    "message": "exactly one of `value`, `secretKeyRef`, `configMapKeyRef`, `fieldRef`, `resourceFieldRef` must be set"
}]))]
#[schemars(description = "")]
pub struct EnvVar {
    /// Variable name.
    #[schemars(length(min = 1, max = 128), regex(pattern = rules::ENV_NAME))]
    pub name: String,
    /// Text, with `$(NAME)` for an earlier variable and `$$` for `$`. Exactly one of `value` and the
    /// references must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 32768))]
    pub value: Option<String>,
    /// Key of a Secret.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_key_ref: Option<KeyReference>,
    /// Key of a ConfigMap.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_map_key_ref: Option<KeyReference>,
    /// Field of the pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field_ref: Option<FieldReference>,
    /// Own request or limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resource_field_ref: Option<ResourceReference>,
}

/// Reference to a key of a Secret or ConfigMap in the same namespace.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KeyReference {
    /// Name of the object.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub name: String,
    /// Key in its data.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::DATA_KEY))]
    pub key: String,
}

/// Reference to a field of the pod.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FieldReference {
    /// Path, such as `status.podIP`.
    #[schemars(length(min = 12, max = 400), regex(pattern = rules::POD_FIELD))]
    pub field_path: String,
}

/// Reference to a request or limit of the container.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ResourceReference {
    /// Without such a limit, the value is the node's amount.
    pub resource: ResourceField,
    /// Unit; the value is rounded up. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub divisor: Option<Quantity>,
}

/// Request or limit of a container.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum ResourceField {
    #[serde(rename = "limits.cpu")]
    CpuLimit,
    #[serde(rename = "limits.memory")]
    MemoryLimit,
    #[serde(rename = "requests.cpu")]
    CpuRequest,
    #[serde(rename = "requests.memory")]
    MemoryRequest,
}

impl ResourceField {
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::CpuLimit => "limits.cpu",
            Self::MemoryLimit => "limits.memory",
            Self::CpuRequest => "requests.cpu",
            Self::MemoryRequest => "requests.memory",
        }
    }
}

/// Secret or ConfigMap: exactly one of `secretRef` and `configMapRef`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "has(self.secretRef) != has(self.configMapRef)",
    "message": "exactly one of `secretRef`, `configMapRef` must be set"
}]))]
#[schemars(description = "")]
pub struct EnvFrom {
    /// Text before the name of each variable. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 64), regex(pattern = rules::ENV_NAME))]
    pub prefix: Option<String>,
    /// Secret in the same namespace. Exactly one of `secretRef` and `configMapRef` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret_ref: Option<LocalReference>,
    /// ConfigMap in the same namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_map_ref: Option<LocalReference>,
}
