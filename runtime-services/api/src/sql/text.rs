//! Texts as people read them: the order of a language, and the search for words.
//!
//! Both use collations of ICU that the API creates in its schema. So they do not depend on the locale
//! of the database, which is often `C`: that sorts `Z` before `a`, and knows no upper case beyond ASCII.

/// The locale of a search, which needs only the letters and their cases.
pub(super) const NEUTRAL: &str = "und";

/// Maximum number of searched characters of an object. A `tsvector` has at most 1 MiB.
const SEARCHED_CHARS_MAX: usize = 100_000;

pub(crate) fn collation_name(locale: &str) -> String {
    format!("orlop_{}", locale.to_ascii_lowercase().replace('-', "_"))
}

/// `kn` sorts `item 2` before `item 10`. The collation is deterministic, so only equal bytes are equal.
pub(crate) fn create_collation(locale: &str) -> String {
    format!(
        "create collation {} (provider = icu, locale = '{locale}-u-kn');",
        collation_name(locale)
    )
}

pub(super) fn collated(expression: String, locale: Option<&str>) -> String {
    match locale {
        Some(locale) => format!("({expression} collate {})", collation_name(locale)),
        None => expression,
    }
}

/// The words of these columns. An index is used only for exactly its expression.
pub(super) fn document(columns: impl Iterator<Item = String>) -> String {
    let texts: Vec<_> = columns
        .map(|column| format!("coalesce({column}, '')"))
        .collect();
    format!(
        "to_tsvector('simple', {})",
        words(&format!("({})", texts.join(" || ' ' || ")))
    )
}

/// A query for objects with a word that begins like each word of the parameter. It is null if the
/// parameter has no word. Only letters and digits are left of it, so it cannot contain an operator.
pub(super) fn query(parameter: &str) -> String {
    format!(
        "to_tsquery('simple', replace(nullif(trim({}), ''), ' ', ':* & ') || ':*')",
        words(parameter)
    )
}

/// A text in lower case and without accents, with one space between its words. Without the signs,
/// PostgreSQL does not take `a.b` for a host or `<b>` for a tag.
fn words(text: &str) -> String {
    let decomposed = collated(
        format!("left(normalize({text}, nfkd), {SEARCHED_CHARS_MAX})"),
        Some(NEUTRAL),
    );
    // These letters have no decomposition. `lower` gives a final sigma to the beginning of a word too.
    let single = format!("translate(lower({decomposed}), 'łøđıς', 'lodiσ')");
    let plain = format!("replace(replace(replace({single}, 'ß', 'ss'), 'œ', 'oe'), 'æ', 'ae')");
    format!(
        r"regexp_replace(regexp_replace({plain}, E'[\u0300-\u036f]', '', 'g'), '[^[:alnum:]]+', ' ', 'g')"
    )
}
