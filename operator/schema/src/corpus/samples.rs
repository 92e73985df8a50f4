//! Texts that do and do not match the patterns of the kinds.

use regex::Regex;

/// Returns a text of `length` code points that matches the pattern, or a shorter one.
pub(super) fn matching(pattern: Option<&Regex>, length: usize) -> Option<String> {
    let Some(pattern) = pattern else {
        // A character of two bytes: lengths count code points.
        return Some("ä".repeat(length));
    };
    let candidates = [
        "a".repeat(length),
        "A".repeat(length),
        format!("/{}", "a".repeat(length.saturating_sub(1))),
        format!(
            "{}/{}",
            "a".repeat(length.saturating_sub(64)),
            "b".repeat(63)
        ),
        "1".repeat(length),
        format!("a.{}", "a".repeat(length.saturating_sub(2))),
        "metadata.uid".to_owned(),
        "@daily".to_owned(),
        "99999ms".repeat(4),
        format!("http://{}", "a".repeat(length.saturating_sub(7))),
        format!("https://{}", "a".repeat(length.saturating_sub(8))),
        format!("{}.{}", "1".repeat(12), "1".repeat(6)),
        "*".to_owned(),
        "::".to_owned(),
        "sma-Latn-NO.UTF-8".to_owned(),
        "C".to_owned(),
        "sr-Latn-RS".to_owned(),
        "23:59".to_owned(),
        "0:00".to_owned(),
    ];
    candidates
        .into_iter()
        .filter(|candidate| candidate.chars().count() <= length)
        .find(|candidate| pattern.is_match(candidate))
}

/// Returns texts that do not match: with characters that no pattern allows, or with invalid ends.
pub(super) fn mismatching(pattern: &Regex, max_length: usize) -> Vec<String> {
    [
        "a b", "a\n", "é", "-", "a-", ".", "..a", "a..b", "A", "0", "_", "a/b/c",
    ]
    .into_iter()
    .filter(|text| text.chars().count() <= max_length && !pattern.is_match(text))
    .map(str::to_owned)
    .collect()
}
