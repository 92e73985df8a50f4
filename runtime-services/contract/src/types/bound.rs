//! Name patterns and lengths of the schema. Runtimes check them because their configuration does
//! not pass through the API server.

/// `^[A-Z][A-Za-z0-9]*$`, at most `max` long.
pub(super) fn is_type_name(text: &str, max: usize) -> bool {
    text.len() <= max
        && text.starts_with(|first: char| first.is_ascii_uppercase())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric())
}

/// `^[a-z][A-Za-z0-9]*$`, at most `max` long.
pub(super) fn is_name(text: &str, max: usize) -> bool {
    text.len() <= max
        && text.starts_with(|first: char| first.is_ascii_lowercase())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric())
}

/// `^[a-z][a-z0-9_]*$`, at most `max` long.
pub(super) fn is_column_name(text: &str, max: usize) -> bool {
    text.len() <= max
        && text.starts_with(|first: char| first.is_ascii_lowercase())
        && text
            .bytes()
            .all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_')
}

/// `^[a-z]{2,3}(-[A-Za-z]{2,4}){0,2}$`
pub(super) fn is_locale(text: &str) -> bool {
    let parts: Vec<_> = text.split('-').collect();
    let is_word = |part: &&str| {
        (2..=4).contains(&part.len()) && part.bytes().all(|byte| byte.is_ascii_alphabetic())
    };
    parts.len() <= 3
        && parts.iter().all(is_word)
        && parts[0].len() <= 3
        && parts[0].bytes().all(|byte| byte.is_ascii_lowercase())
}

/// `^[a-z]([-a-z0-9]*[a-z0-9])?$`, at most `max` long.
pub(crate) fn is_label(text: &str, max: usize) -> bool {
    text.len() <= max
        && text.starts_with(|first: char| first.is_ascii_lowercase())
        && !text.ends_with('-')
        && text
            .bytes()
            .all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
}

/// `^[A-Za-z0-9][A-Za-z0-9._-]*$`, at most `max` long.
pub(super) fn is_enum_value(text: &str, max: usize) -> bool {
    text.len() <= max
        && text.starts_with(|first: char| first.is_ascii_alphanumeric())
        && text
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}
