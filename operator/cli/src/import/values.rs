//! What stays out of the manifest: passwords, and the contents of mounted files.

use std::collections::{BTreeMap, BTreeSet};

use base64::{Engine as _, prelude::BASE64_STANDARD};
use serde_json::{Map, Value, json};

use super::{addresses, container::Names};

/// Endings of the words that make the name of a variable or an option that of a secret.
const SECRET_WORDS: &str = "AUTH CREDENTIAL CREDENTIALS DSN KEY KEYS PASS PASSPHRASE PASSWD PASSWORD PEPPER PW PWD SALT SECRET \
    SECRETS TOKEN TOKENS";
/// Last words of names that only describe a secret, such as `TOKEN_TTL`.
const SETTING_WORDS: &str = "ALGORITHM BACKEND BACKENDS DAYS DIR EXPIRY FILE HEADER HOST LENGTH LIFETIME MANAGER METHOD MINUTES MODE \
    NAME PATH PORT PREFIX SECONDS TIMEOUT TTL TYPE URL USER USERNAME";

pub(super) type Files = BTreeMap<String, Vec<u8>>;

pub(super) struct Values {
    application: String,
    /// Passwords that are unusual enough to be recognised in any other text.
    known: BTreeSet<String>,
    secrets: Files,
    /// Kind, name and content of the objects with mounted files.
    mounted: Vec<(&'static str, String, Files)>,
    names: Names,
}

pub(super) fn is_secret_name(name: &str) -> bool {
    let upper = name.to_ascii_uppercase();
    let words: Vec<_> = upper
        .split(|character: char| !character.is_ascii_alphabetic())
        .filter(|word| !word.is_empty())
        .collect();
    words
        .iter()
        .any(|word| SECRET_WORDS.split(' ').any(|secret| word.ends_with(secret)))
        && SETTING_WORDS
            .split(' ')
            .all(|setting| words.last() != Some(&setting))
}

pub(super) fn is_secret(name: &str, value: &str) -> bool {
    let is_switch =
        ["", "0", "1", "true", "false", "yes", "no", "on", "off"].contains(&&*value.to_lowercase());
    is_secret_name(name) && !is_switch
}

impl Values {
    /// `variables`: those of all services and of the project.
    pub(super) fn new<'a>(
        application: &str,
        variables: impl Iterator<Item = (&'a str, &'a str)>,
    ) -> Self {
        // A password such as `postgres` is also an ordinary word, and the shell's `PWD` is a folder.
        let is_unusual = |value: &str| {
            value.len() >= 12
                || value.len() >= 6
                    && value.contains(|character: char| !character.is_ascii_lowercase())
        };
        let known = variables.filter(|(name, value)| {
            is_secret(name, value) && is_unusual(value) && !matches!(*name, "PWD" | "OLDPWD")
        });
        let mut names = Names::default();
        names.unique("secrets");
        Self {
            application: application.to_owned(),
            known: known.map(|(_, value)| value.to_owned()).collect(),
            secrets: Files::new(),
            mounted: Vec::new(),
            names,
        }
    }

    /// Whether a text has a known password, one in an address, or one after a name as in `--password=word`.
    pub(super) fn has_secret(&self, text: &str) -> bool {
        let is_literal = |value: &str| !value.is_empty() && !value.starts_with('$');
        let spaced = text.replace('=', " = ").replace(':', " : ");
        let separates =
            |character: char| character.is_whitespace() || "\"';&?,{}".contains(character);
        let words: Vec<_> = spaced
            .split(separates)
            .filter(|word| !word.is_empty())
            .chain([""])
            .collect();
        let has_named = words.windows(3).any(|words| match *words {
            [name, "=" | ":", value] => {
                is_secret(name, value) && is_literal(value) && !name.contains('/')
            }
            [name, value, _] => {
                (name == "Bearer" || name.starts_with("--") && is_secret(name, value))
                    && is_literal(value)
                    && !value.starts_with('-')
            }
            _ => false,
        });
        has_named
            || text.contains("PRIVATE KEY")
            || self.known.iter().any(|secret| text.contains(secret))
            || addresses::find(text).iter().any(|address| {
                address
                    .login
                    .split_once(':')
                    .is_some_and(|(_, password)| is_literal(password))
            })
    }

    /// Stores a value, and returns the name of its Secret and its key.
    pub(super) fn secret(&mut self, name: &str, value: &[u8]) -> Value {
        let (mut key, mut number) = (valid_key(name), 1);
        while self
            .secrets
            .entry(key.clone())
            .or_insert_with(|| value.to_vec())
            != value
        {
            number += 1;
            key = format!("{}.{number}", valid_key(name));
        }
        json!({"name": format!("{}-secrets", self.application), "key": key})
    }

    /// Stores mounted files. Returns the field of a volume for them, and the name of their object.
    pub(super) fn files(&mut self, name: &str, files: Files) -> (&'static str, String) {
        let is_secret = files
            .values()
            .any(|content| str::from_utf8(content).map_or(true, |text| self.has_secret(text)));
        let (field, kind) = if is_secret {
            ("secret", "Secret")
        } else {
            ("configMap", "ConfigMap")
        };
        if let Some((_, name, _)) = self.mounted.iter().find(|(_, _, known)| *known == files) {
            return (field, name.clone());
        }
        let name = format!("{}-{}", self.application, self.names.unique(name));
        self.mounted.push((kind, name.clone(), files));
        (field, name)
    }

    /// The texts of all mounted files.
    pub(super) fn texts(&self) -> impl Iterator<Item = &str> {
        self.mounted
            .iter()
            .flat_map(|(_, _, files)| files.values())
            .filter_map(|content| str::from_utf8(content).ok())
    }

    pub(super) fn into_objects(self) -> Vec<Value> {
        let secrets = (!self.secrets.is_empty()).then(|| {
            (
                "Secret",
                format!("{}-secrets", self.application),
                self.secrets,
            )
        });
        let objects = secrets
            .into_iter()
            .chain(self.mounted)
            .map(|(kind, name, files)| {
                let text = |content: Vec<u8>| match kind {
                    "Secret" => BASE64_STANDARD.encode(content),
                    _ => String::from_utf8_lossy(&content).into_owned(),
                };
                let data: Map<_, _> = files
                    .into_iter()
                    .map(|(key, content)| (key, text(content).into()))
                    .collect();
                json!({"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "data": data})
            });
        objects.collect()
    }
}

/// A name as a key of a ConfigMap or a Secret.
pub(super) fn valid_key(name: &str) -> String {
    name.replace(
        |character: char| !character.is_ascii_alphanumeric() && !"-_.".contains(character),
        "_",
    )
}
