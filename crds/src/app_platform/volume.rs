//! Volumes that belong to an application.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{pod::Claim, rules};

/// Files that several programs share, such as uploads.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SharedVolume {
    /// Name of the volume. Its PersistentVolumeClaim has the name `<application>.<name>`.
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub name: String,

    #[serde(flatten)]
    pub claim: Claim,
}
