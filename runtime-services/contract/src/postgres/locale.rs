//! The locale of the clients' database: how it sorts text, folds case and finds words.
//!
//! PostgreSQL takes the order of text from a *provider*, and the classes of characters from the C
//! library (`LC_CTYPE`). Full-text search and `pg_trgm` need the latter: with `C` they take `É` and
//! `р` for no letters. Neither can change once the database exists.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{DATABASE, USER};

/// Pattern of a declared locale, such as `C.UTF-8`, `de`, `pt-BR`, `sr-Latn-RS` or `en_US.utf8`.
pub const LOCALE: &str = "^(C|[a-z]{2,3}([-_][A-Z][a-z]{3})?([-_][A-Z]{2})?)([.](UTF-8|utf8))?$";
/// The parameter with the language of searches that name none.
pub const TEXT_SEARCH: &str = "default_text_search_config";
/// The only locale of the C library that all images have, beside `C`.
const UNICODE: &str = "C.UTF-8";

/// Languages with their configuration of text search in PostgreSQL 17.
const LANGUAGES: [(&str, &str); 30] = [
    ("ar", "arabic"),
    ("ca", "catalan"),
    ("da", "danish"),
    ("de", "german"),
    ("el", "greek"),
    ("en", "english"),
    ("es", "spanish"),
    ("eu", "basque"),
    ("fi", "finnish"),
    ("fr", "french"),
    ("ga", "irish"),
    ("hi", "hindi"),
    ("hu", "hungarian"),
    ("hy", "armenian"),
    ("id", "indonesian"),
    ("it", "italian"),
    ("lt", "lithuanian"),
    ("nb", "norwegian"),
    ("ne", "nepali"),
    ("nl", "dutch"),
    ("nn", "norwegian"),
    ("no", "norwegian"),
    ("pt", "portuguese"),
    ("ro", "romanian"),
    ("ru", "russian"),
    ("sr", "serbian"),
    ("sv", "swedish"),
    ("ta", "tamil"),
    ("tr", "turkish"),
    ("yi", "yiddish"),
];

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum Locale {
    /// Searches know only the letters of ASCII. Databases of Orlop 0.2.0 and older have it.
    C,
    /// Text is sorted by code point, by PostgreSQL's built-in provider. That order never changes with
    /// the image, so indexes stay valid (documentation, 23.1.4).
    #[default]
    Unicode,
    /// Text is sorted by ICU, as is usual for a language tag such as `de-DE`.
    Language(String),
}

impl Locale {
    /// `None` for a text that would need escaping in SQL. The schema checks [`LOCALE`], which is stricter.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let name = text.strip_suffix(".UTF-8").or(text.strip_suffix(".utf8"));
        let tag = match name {
            None if text == "C" => return Some(Self::C),
            Some("C") => return Some(Self::Unicode),
            name => name.unwrap_or(text).replace('_', "-"),
        };
        let is_word =
            |word: &str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_alphabetic());
        tag.split('-').all(is_word).then_some(Self::Language(tag))
    }

    /// The locale of an existing database, from `pg_database`. `icu`: its locale if ICU is its provider.
    #[must_use]
    pub fn of_database(character_classes: &str, icu: Option<String>) -> Self {
        match icu {
            Some(tag) => Self::Language(tag),
            None if character_classes == UNICODE => Self::Unicode,
            None => Self::C,
        }
    }

    /// The statement that creates the clients' database. `template0` has the built-in provider.
    #[must_use]
    pub fn create_database(&self) -> String {
        let options = match self {
            Self::C => "lc_ctype 'C'".to_owned(),
            Self::Unicode => format!("lc_ctype '{UNICODE}'"),
            Self::Language(tag) => {
                format!("lc_ctype '{UNICODE}' locale_provider icu icu_locale '{tag}'")
            }
        };
        format!("create database {DATABASE} owner {USER} template template0 {options}")
    }

    /// The value of [`TEXT_SEARCH`] that `initdb` chooses for such a locale. `None` stands for
    /// PostgreSQL's default `simple`, which existing databases with `C` must keep: their stored
    /// vectors were made with it.
    #[must_use]
    pub fn text_search(&self) -> Option<String> {
        let language = match self {
            Self::C => return None,
            Self::Unicode => "en",
            Self::Language(tag) => tag.split('-').next()?,
        };
        let (_, name) = LANGUAGES.iter().find(|(code, _)| *code == language)?;
        Some(format!("pg_catalog.{name}"))
    }

    /// The statement that gives the clients' database that value.
    #[must_use]
    pub fn set_text_search(&self) -> Option<String> {
        let value = self.text_search()?;
        Some(format!(
            "alter database {DATABASE} set {TEXT_SEARCH} = '{value}'"
        ))
    }
}

impl fmt::Display for Locale {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::C => "C",
            Self::Unicode => UNICODE,
            Self::Language(tag) => tag,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_spellings_of_a_locale_mean_the_same() {
        for (text, name, search) in [
            ("C", "C", None),
            ("C.utf8", "C.UTF-8", Some("english")),
            ("de_DE.UTF-8", "de-DE", Some("german")),
            ("sr-Latn-RS", "sr-Latn-RS", Some("serbian")),
            ("ja", "ja", None),
        ] {
            let locale = Locale::parse(text).unwrap();
            assert_eq!(locale.to_string(), name);
            assert_eq!(
                locale.text_search(),
                search.map(|name| format!("pg_catalog.{name}"))
            );
        }
        for text in ["", "de-", "de' owner postgres --", "de_DE.ISO-8859-1"] {
            assert_eq!(Locale::parse(text), None, "{text}");
        }
    }
}
