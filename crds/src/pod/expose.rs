//! Ports of a service that are reachable from outside the cluster.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{edge::AnnotationValue, rules};

/// The Service `<name>-exposed`, which leads to the revision that serves.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Expose {
    /// Type of the Service `<name>-exposed`. Default: `LoadBalancer`.
    #[serde(default, rename = "type", skip_serializing_if = "Option::is_none")]
    pub type_: Option<ExposeType>,
    /// TCP ports of the Service.
    #[schemars(
        length(min = 1, max = 9),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub ports: Vec<ExposedPort>,
    /// Annotations of the Service, for example for a load balancer. Default: none.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schemars(extend("maxProperties" = 16, "x-kubernetes-validations" = rules::label_keys()))]
    pub annotations: BTreeMap<String, AnnotationValue>,
}

/// Type of a Service that is reachable from outside.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum ExposeType {
    #[default]
    LoadBalancer,
    NodePort,
}

impl ExposeType {
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::LoadBalancer => "LoadBalancer",
            Self::NodePort => "NodePort",
        }
    }
}

/// Port that clients outside the cluster connect to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(description = "")]
pub struct ExposedPort {
    /// Name of an entry of the service's `ports`, or `main` for its `port`.
    #[schemars(length(min = 1, max = 15), regex(pattern = rules::LABEL))]
    pub name: String,
    /// Port of the load balancer. Default: that of the container.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65535))]
    pub port: Option<i32>,
    /// Port on each node of the cluster. Default: Kubernetes chooses one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65535))]
    pub node_port: Option<i32>,
}
