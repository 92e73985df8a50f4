//! Connections of pods: those that users declare, and those that a status reports.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::rules;

/// Destination that isolated pods may connect to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(description = "", extend("x-kubernetes-validations" = [
    {
        "rule": "has(self.network) != (has(self.application) || has(self.__namespace__))",
        "message": "either `network` must be set, or `application` or `namespace`"
    },
    {
        "rule": "!has(self.component) || has(self.application) && !has(self.__namespace__)",
        "message": "`component` must only be set with `application`, and not with `namespace`"
    },
    {
        "rule": "has(self.ports) ? !has(self.application) && (!has(self.network) || self.network != 'ApiServer') : !has(self.protocol)",
        "message": "`ports` must not be set with `application` or 'ApiServer', and `protocol` needs `ports`"
    }
]))]
pub struct Egress {
    /// `Internet` for all public addresses, `ApiServer` for the API of Kubernetes, or addresses
    /// outside the cluster, such as `203.0.113.0/24`. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 2, max = 43), regex(pattern = rules::NETWORK))]
    pub network: Option<String>,

    /// AppPlatform whose edge is reached. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 30), regex(pattern = rules::LABEL))]
    pub application: Option<String>,

    /// Component of `application` that is reached instead of its edge. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub component: Option<String>,

    /// Namespace of `application`. Without `application`, all pods of this namespace that admit
    /// the connection. Default: the own namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 63), regex(pattern = rules::NAMESPACE))]
    pub namespace: Option<String>,

    /// Ports of the destination. For pods, these are the ports of their containers and not those of
    /// a Service. Default: all.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(min = 1, max = 16), inner(range(min = 1, max = 65535)))]
    pub ports: Vec<i32>,

    /// Protocol of `ports`. Default: TCP.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub protocol: Option<Transport>,
}

impl Egress {
    /// Values of `network` that are no addresses.
    pub const INTERNET: &str = "Internet";
    pub const API_SERVER: &str = "ApiServer";
}

/// Protocol of a port.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
#[serde(rename_all = "UPPERCASE")]
pub enum Transport {
    Tcp,
    Udp,
}

/// Connections that pods open or accept.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
pub struct Flow {
    /// Who opens them: pods such as `AppService/shop-web`, or `operator`, `monitoring` or `anywhere`.
    /// `clients` stands for all pods that use this object.
    pub from: String,
    /// Who accepts them.
    pub to: String,
    /// Ports, such as `5432,6432`, `123/UDP` or `all`. Absent if the pods use an object, and so have
    /// the flows of its `clients`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ports: Option<String>,
}
