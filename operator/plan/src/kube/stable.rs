//! Values that stay the same when Kubernetes stores them and a later pass computes them again.

use jiff::Timestamp;
use serde_json::Value;
use sha2::{Digest as _, Sha256};

/// The first 16 hexadecimal digits of the SHA-256 hash of the JSON text with sorted keys.
#[must_use]
pub fn fingerprint(value: &Value) -> String {
    format!("{:016x}", hash(&value.to_string()))
}

/// The first 64 bits of the SHA-256 hash.
pub(crate) fn hash(text: &str) -> u64 {
    let digest = Sha256::digest(text.as_bytes());
    let head = digest.iter().take(8);
    head.fold(0, |head, byte| (head << 8) | u64::from(*byte))
}

/// Kubernetes stores whole seconds. A finer time would differ after it was stored.
pub(crate) fn whole_second(now: Timestamp) -> Timestamp {
    Timestamp::from_second(now.as_second()).unwrap_or(now)
}
