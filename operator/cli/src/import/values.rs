//! What stays out of the manifest: passwords, and the contents of mounted files.

use std::collections::{BTreeMap, BTreeSet};

use base64::{Engine as _, prelude::BASE64_STANDARD};
use serde_json::{Map, Value, json};

use super::{addresses, container::Names};

/// Endings of the words that make the name of a variable or an option that of a secret.
const SECRET_WORDS: &str = "AUTH AUTHORIZATION CREDENTIAL CREDENTIALS CREDS DSN KEY KEYS PASS PASSPHRASE PASSWD PASSWORD PEPPER PW PWD SALT SECRET \
    SECRETS TOKEN TOKENS";
/// Last words of names that only describe a secret, such as `TOKEN_TTL`.
const SETTING_WORDS: &str = "ALGORITHM BACKEND BACKENDS DAYS DIR EXPIRY FILE HEADER HOST LENGTH LIFETIME LIMIT MANAGER METHOD MINUTES MODE \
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

fn is_secret_name(name: &str) -> bool {
    let mut upper = String::new();
    for (character, before) in name.chars().zip(" ".chars().chain(name.chars())) {
        // A capital after a small letter begins a word.
        upper.extend((character.is_uppercase() && before.is_lowercase()).then_some('_'));
        upper.push(character.to_ascii_uppercase());
    }
    let words: Vec<_> = upper
        .split(|character: char| !character.is_ascii_alphabetic())
        .filter(|word| !word.is_empty())
        .collect();
    words
        .iter()
        .any(|word| *word == "IV" || SECRET_WORDS.split(' ').any(|secret| word.ends_with(secret)))
        && SETTING_WORDS
            .split(' ')
            .all(|setting| words.last() != Some(&setting))
}

pub(super) fn is_secret(name: &str, value: &str) -> bool {
    let is_switch =
        ["", "0", "1", "true", "false", "yes", "no", "on", "off"].contains(&&*value.to_lowercase());
    // Whoever knows the path of a webhook can call it.
    let is_webhook =
        name.to_ascii_uppercase().contains("WEBHOOK") && value.matches('/').count() > 3;
    is_secret_name(name) && !is_switch || is_webhook
}

/// Whether a text only refers to a variable, as a shell or Kubernetes writes that.
fn is_variable(text: &str) -> bool {
    text.starts_with('$') && !text.contains(|character: char| character.is_lowercase())
}

impl Values {
    /// `variables`: those of all services and of the project, and the options of all commands.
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
        let is_literal = |value: &str| !value.is_empty() && !is_variable(value);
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
            ["-u" | "--user", user, ":"] => user.parse::<u32>().is_err() && text.contains("curl"),
            ["-a", value, _] => text.contains("-cli") && is_literal(value),
            [name, value, _] => {
                (name == "Bearer" || name.starts_with("--") && is_secret(name, value))
                    && is_literal(value)
                    && !value.starts_with('-')
            }
            _ => false,
        });
        let is_of_mysql = text.contains("mysql") || text.contains("mariadb");
        has_named
            || is_of_mysql
                && words
                    .iter()
                    .any(|word| word.strip_prefix("-p").is_some_and(is_literal))
            || text.contains("PRIVATE KEY")
            || self.known.iter().any(|secret| text.contains(secret))
            || addresses::find(text).iter().any(|address| {
                // A token can take the place of the user.
                let token = address.scheme.contains("http").then_some(address.login);
                address
                    .login
                    .split_once(':')
                    .map(|(_, password)| password)
                    .or(token)
                    .is_some_and(is_literal)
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
