//! Random values that an application needs, such as the key of its sessions.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{DeletionPolicy, rules};

/// Random value that is generated once.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct GeneratedSecret {
    /// Name by which `env`, `envFrom` and `volumes` of this application refer to it. The value is in the key
    /// `value` of the Secret `<application>.<name>`. If that Secret exists, nothing is generated.
    #[schemars(length(min = 1, max = 40), regex(pattern = rules::LABEL))]
    pub name: String,

    /// Number of random bytes, or of characters with `Alphanumeric`. Default: 32.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 16, max = 256))]
    pub length: Option<i32>,

    /// `Hex` has two digits for each byte. `Base64Url` with 32 bytes is a Fernet key. Default: `Alphanumeric`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub encoding: Option<SecretEncoding>,

    /// `Delete` deletes the Secret together with the application. Default: `Keep`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deletion: Option<DeletionPolicy>,
}

impl GeneratedSecret {
    pub const KEY: &str = "value";
    pub const DEFAULT_LENGTH: i32 = 32;

    /// Annotation of the application that gives up a lost value. It has the `uid` from `status.secrets`, so that
    /// it does not apply to a later loss.
    #[must_use]
    pub fn replacement_annotation(&self) -> String {
        format!("secrets.orlop.dev/replace-{}", self.name)
    }
}

/// Characters of a generated value. Both kinds of Base64 are padded with `=` (RFC 4648).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum SecretEncoding {
    #[default]
    Alphanumeric,
    Hex,
    Base64,
    Base64Url,
}

/// Entry of `secrets` that has had a value.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct SecretRecord {
    /// Name in `secrets`.
    pub name: String,
    /// UID of the Secret, or of the application if only its volumes were found.
    pub uid: String,
}
