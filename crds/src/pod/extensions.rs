//! User, files and further containers of a pod.

use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{EnvVar, Mount, Probe, Resources, Volume};
use crate::rules;

/// User, files and further containers of a pod that runs an image of the user.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct PodExtensions {
    #[serde(flatten)]
    pub run_as: RunAs,

    /// Files from ConfigMaps and Secrets, scratch space and persistent volumes. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 16),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub volumes: Vec<Volume>,

    /// Containers that must succeed one after another before the main container starts. They have
    /// the variables and files of `uses`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 4),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]),
        transform = remove_probes
    )]
    pub init_containers: Vec<FurtherContainer>,

    /// Containers that run beside the main container. They start before the init containers, and
    /// have the variables and files of `uses`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 4),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub sidecars: Vec<FurtherContainer>,
}

/// User and group of one container.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct RunAs {
    /// Numeric user of this container. 0 is root, and needs the Pod Security level `baseline`. Default: that of
    /// the image, or 1000 if the image names its user.
    #[serde(rename = "runAsUser", default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 2_147_483_647))]
    pub user: Option<i64>,

    /// Numeric group of this container. Default: that of its user.
    #[serde(
        rename = "runAsGroup",
        default,
        skip_serializing_if = "Option::is_none"
    )]
    #[schemars(range(min = 0, max = 2_147_483_647))]
    pub group: Option<i64>,
}

/// Sidecar or init container. It has the variables and files of `uses`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(description = "")]
pub struct FurtherContainer {
    /// Name of the container, unique in the pod.
    #[schemars(length(min = 1, max = 40), regex(pattern = rules::LABEL))]
    pub name: String,

    /// Container image.
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: String,

    /// Command of the container. Default: the entry point of the image.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(length(max = 4096)))]
    pub command: Vec<String>,

    /// Arguments of the command. Default: those of the image, or none if `command` is set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), inner(length(max = 4096)))]
    pub args: Vec<String>,

    #[serde(flatten)]
    pub run_as: RunAs,

    /// Environment variables. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub env: Vec<EnvVar>,

    /// CPU and memory. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,

    /// Volumes in this container. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 16),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["path"])
    )]
    pub mounts: Vec<Mount>,

    /// Probes of the sidecar. Only `exec` reaches a port on 127.0.0.1. Default: none, and later
    /// containers do not wait.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probes: Option<SidecarProbes>,
}

/// Probes of a sidecar.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SidecarProbes {
    /// Later containers start when it has succeeded. Default: `readiness`, or else `liveness`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = require_ports)]
    pub startup: Option<Probe>,
    /// The pod is ready only while it succeeds. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = require_ports)]
    pub readiness: Option<Probe>,
    /// The sidecar is restarted when it fails. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(transform = require_ports)]
    pub liveness: Option<Probe>,
}

/// Kubernetes allows no probes in an init container, so its schema does not have the field.
fn remove_probes(containers: &mut Schema) {
    if let Some(Value::Object(fields)) = containers.pointer_mut("/items/properties") {
        fields.remove("probes");
    }
}

/// The default port of a probe is that of the main container, which starts after its sidecars.
fn require_ports(probe: &mut Schema) {
    for (action, required) in [
        ("/properties/httpGet", json!(["path", "port"])),
        ("/properties/tcpSocket", json!(["port"])),
    ] {
        if let Some(action) = probe.pointer_mut(action) {
            action["required"] = required;
            action["properties"]["port"]["description"] = "Port of the sidecar.".into();
        }
    }
}
