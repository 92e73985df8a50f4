//! Files of a pod: ConfigMaps, Secrets, scratch space and persistent volumes.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::LocalReference;
use crate::{DeletionPolicy, Quantity, rules};

/// Volume of a pod with exactly one of `configMap`, `secret`, `scratch`, `claim`, `existingClaim`
/// and `shared`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.configMap), has(self.secret), has(self.scratch), has(self.claim), has(self.existingClaim), has(self.shared)].filter(x, x).size() == 1",
    "message": "exactly one of `configMap`, `secret`, `scratch`, `claim`, `existingClaim`, `shared` must be set"
}]))]
pub struct Volume {
    /// Name of the volume, unique in the pod.
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub name: String,
    /// Absolute path in the main container: a file if the volume has a `key`, otherwise a
    /// directory. Default: only containers with `mounts` have the volume.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 256), regex(pattern = rules::FILE_PATH))]
    pub path: Option<String>,
    /// ConfigMap with the files. A change is released as a new revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_map: Option<FileSource>,
    /// Secret with the files. A change is released as a new revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub secret: Option<FileSource>,
    /// Empty directory that is deleted with the pod.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scratch: Option<Scratch>,
    /// Persistent volume. Orlop creates its PersistentVolumeClaim `<object>-<volume>`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub claim: Option<Claim>,
    /// Existing PersistentVolumeClaim in the same namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub existing_claim: Option<LocalReference>,
    /// Persistent volume to which several programs, replicas and revisions write at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared: Option<SharedFolder>,
}

impl Volume {
    /// Name of the PersistentVolumeClaim for `claim` or `existingClaim`, in a volume of the object `owner`.
    #[must_use]
    pub fn claim_name(&self, owner: &str) -> Option<String> {
        let existing = self.existing_claim.as_ref().map(|claim| claim.name.clone());
        let own = self.claim.as_ref();
        existing.or_else(|| own.map(|_| format!("{owner}-{}", self.name)))
    }
}

/// Folder of a shared volume.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SharedFolder {
    /// Name of a PersistentVolumeClaim. In an AppPlatform, name of one of its `volumes`. A pod can
    /// share only one that lacks `ReadWriteMany`.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub name: String,
    /// Folder in that volume, which is created if it is missing. Default: the whole volume.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::DATA_KEY))]
    pub folder: Option<String>,
}

/// ConfigMap or Secret with the content of files.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct FileSource {
    /// Name of the ConfigMap or Secret.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub name: String,
    /// Key whose value is mounted as a single file. Default: all keys, as a directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::DATA_KEY))]
    pub key: Option<String>,
    /// Whether the files can be run as programs. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub executable: bool,
}

/// Empty directory.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Scratch {
    /// Maximum size. A pod that exceeds it is replaced. Default: no limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub size: Option<Quantity>,
    /// Whether the files are in memory. They count towards the memory limits. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub memory: bool,
}

/// PersistentVolumeClaim that Orlop creates.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Claim {
    /// Size of the volume. It can grow if the storage class allows it.
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("1Mi", "64Ti")))]
    pub size: Quantity,
    /// How nodes can mount the volume. Without `ReadWriteMany`, a program's own `claim` allows one
    /// replica, which a release stops first, and a shared volume keeps its pods on one node. Default: `[ReadWriteOnce]`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 2), extend("x-kubernetes-list-type" = "set"))]
    pub access_modes: Vec<AccessMode>,
    /// Storage class. Default: that of the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub storage_class_name: Option<String>,
    /// Whether the volume stays when its owner is deleted. Default: Keep.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deletion: Option<DeletionPolicy>,
}

impl Claim {
    #[must_use]
    pub fn access_modes(&self) -> &[AccessMode] {
        if self.access_modes.is_empty() {
            &[AccessMode::ReadWriteOnce]
        } else {
            &self.access_modes
        }
    }

    /// Whether only one node at a time can mount the volume.
    #[must_use]
    pub fn is_exclusive(&self) -> bool {
        !self.access_modes().contains(&AccessMode::ReadWriteMany)
    }

    #[must_use]
    pub fn deletion(&self) -> DeletionPolicy {
        self.deletion.unwrap_or_default()
    }
}

/// How nodes can mount a volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum AccessMode {
    ReadWriteOnce,
    ReadWriteMany,
}

impl AccessMode {
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::ReadWriteOnce => "ReadWriteOnce",
            Self::ReadWriteMany => "ReadWriteMany",
        }
    }
}

/// Volume in a sidecar or an init container.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(description = "")]
pub struct Mount {
    /// Name of a volume in `volumes`.
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub volume: String,
    /// Absolute path in the container.
    #[schemars(length(min = 1, max = 256), regex(pattern = rules::FILE_PATH))]
    pub path: String,
}
