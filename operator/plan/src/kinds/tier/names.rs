//! Names of objects that have a limit on their length.

use serde_json::json;

use crate::engine::diff::fingerprint;

const HASH_CHARS: usize = 8;

/// `<name>-<suffix>`. If that is longer than `chars`, a hash replaces the end of the name.
pub(crate) fn at_most(name: &str, chars: usize, suffix: &str) -> String {
    let whole = format!("{name}-{suffix}");
    if whole.len() <= chars {
        return whole;
    }
    let room = chars.saturating_sub(HASH_CHARS + 1 + suffix.len());
    let start: String = name.chars().take(room).collect();
    format!("{start}{}-{suffix}", hash(name))
}

pub(crate) fn hash(text: &str) -> String {
    fingerprint(&json!(text)).chars().take(HASH_CHARS).collect()
}
