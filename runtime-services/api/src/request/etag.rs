//! Entity tags and preconditions (RFC 9110 section 13).

use ring::digest::{SHA256, digest};

/// Maximum number of tags in one header.
const TAGS_MAX: usize = 16;

/// Tag of an object: `"<version>-<hash of the JSON>"`. `If-Match` compares only the version, because other callers
/// and revisions get other members. The version alone does not identify the content: after a restore or an import, it
/// counts again from an earlier number.
pub(crate) fn of_object(version: i64, json: &[u8]) -> String {
    format!("\"{version}-{}\"", fingerprint(json))
}

/// Tag of a whole response body.
pub(crate) fn of_bytes(bytes: &[u8]) -> String {
    format!("\"{}\"", fingerprint(bytes))
}

/// Hash as 16 hexadecimal digits.
pub(crate) fn fingerprint(bytes: &[u8]) -> String {
    format!("{:016x}", hash(bytes))
}

/// First eight bytes of the SHA-256. On processors without instructions for it, `ring` is faster than `sha2`.
pub(crate) fn hash(bytes: &[u8]) -> u64 {
    digest(&SHA256, bytes).as_ref()[..8]
        .iter()
        .fold(0, |hash, byte| hash << 8 | u64::from(*byte))
}

/// Whether an `If-None-Match` header contains the tag. Uses the weak comparison.
pub(crate) fn matches(if_none_match: &str, tag: &str) -> bool {
    if_none_match
        .split(',')
        .map(str::trim)
        .any(|listed| listed == "*" || strong(listed) == tag)
}

/// Condition of an `If-Match` header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Precondition {
    /// `*`: the object must exist.
    Exists,
    /// The object must have one of these versions. Empty if no tag is from this API.
    Version(Vec<i64>),
}

impl Precondition {
    /// Parses the header. Only the version counts, not the fingerprint.
    ///
    /// A proxy that compresses or changes a response makes its tag weak. The version still
    /// identifies the row, so weak tags match here although RFC 9110 section 13.1.1 compares strong
    /// tags only.
    pub(crate) fn parse(if_match: &str) -> Option<Self> {
        if if_match.trim() == "*" {
            return Some(Self::Exists);
        }
        let tags: Vec<_> = if_match.split(',').map(str::trim).collect();
        if tags.len() > TAGS_MAX {
            return None;
        }
        let mut versions = Vec::with_capacity(tags.len());
        for tag in tags {
            let opaque = strong(tag).strip_prefix('"')?.strip_suffix('"')?;
            let version = opaque
                .split_once('-')
                .and_then(|(version, _)| version.parse::<i64>().ok());
            versions.extend(version);
        }
        Some(Self::Version(versions))
    }

    pub(crate) fn is_met(&self, version: i64) -> bool {
        match self {
            Self::Exists => true,
            Self::Version(versions) => versions.contains(&version),
        }
    }
}

/// The tag without the mark of a weak one.
fn strong(tag: &str) -> &str {
    tag.strip_prefix("W/").unwrap_or(tag)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_precondition_compares_only_the_version() {
        let precondition = Precondition::parse("\"3-00ff\", \"4-11aa\"").unwrap();
        assert!(precondition.is_met(3) && precondition.is_met(4) && !precondition.is_met(5));
        assert!(Precondition::parse("*").unwrap().is_met(9));
    }

    #[test]
    fn a_tag_that_a_proxy_made_weak_matches() {
        for text in ["W/\"3-00ff\"", "W/\"3-00ff-gzip\"", "\"3-00ff-gzip\""] {
            assert_eq!(
                Precondition::parse(text),
                Some(Precondition::Version(vec![3])),
                "{text}"
            );
        }
    }

    #[test]
    fn a_foreign_tag_matches_no_version() {
        for text in ["\"abc\"", "\"\"", "W/\"abc\""] {
            assert_eq!(
                Precondition::parse(text),
                Some(Precondition::Version(Vec::new())),
                "{text}"
            );
        }
        for text in ["", "3", "\"3", "W/3"] {
            assert_eq!(Precondition::parse(text), None, "{text}");
        }
    }

    #[test]
    fn if_none_match_finds_strong_and_weak_tags() {
        let tag = "\"3-00ff\"";
        assert!(matches("\"x\", W/\"3-00ff\"", tag));
        assert!(matches("*", tag));
        assert!(!matches("\"3-00fe\"", tag));
    }
}
