//! One service of a Compose file, with the fields that several steps need, and those that are simply converted.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{
    Notes,
    compose::{Item, Place},
};
use crate::Failure;

pub(super) const NAME_CHARS_MAX: usize = 20;
/// Official images that name no user.
const ROOT_IMAGES: &str = "alpine busybox caddy debian ghost httpd mariadb mysql nats nextcloud nginx node php python ruby \
    ubuntu wordpress";

pub(super) struct Container {
    /// Name of its component.
    pub(super) name: String,
    /// The names by which others reach it, first that of the service.
    pub(super) hosts: Vec<String>,
    pub(super) place: Place,
    pub(super) image: String,
    build: Option<Item>,
    pub(super) entrypoint: Vec<String>,
    pub(super) command: Vec<String>,
    pub(super) environment: Item,
    pub(super) depends_on: Item,
    /// Whether Docker starts it again whenever it ends.
    pub(super) is_restarted: bool,
    /// The keys that no step has taken yet.
    pub(super) rest: Item,
}

/// Makes valid and distinct names for Kubernetes.
#[derive(Default)]
pub(super) struct Names(BTreeSet<String>);

impl Names {
    pub(super) fn unique(&mut self, wanted: &str) -> String {
        let lower = wanted.to_ascii_lowercase();
        let parts = lower
            .split(|character: char| !character.is_ascii_alphanumeric())
            .filter(|part| !part.is_empty());
        let mut base = parts.collect::<Vec<_>>().join("-");
        if !base.starts_with(|first: char| first.is_ascii_alphabetic()) {
            base.insert_str(0, "app-");
        }
        let cut = |length: usize| {
            base[..length.min(base.len())]
                .trim_end_matches('-')
                .to_owned()
        };
        let (mut name, mut number) = (cut(NAME_CHARS_MAX), 1);
        while !self.0.insert(name.clone()) {
            number += 1;
            name = format!("{}-{number}", cut(NAME_CHARS_MAX - 4));
        }
        name
    }
}

impl Container {
    pub(super) fn new(
        service: String,
        mut rest: Item,
        application: &str,
        names: &mut Names,
        notes: &Notes,
    ) -> Result<Self, Failure> {
        let place = rest.place.clone();
        // The names of its objects begin with that of the application anyway.
        let short = service
            .strip_prefix(application)
            .and_then(|rest| rest.strip_prefix(['-', '_']));
        let name = names.unique(short.unwrap_or(&service));
        if name != service {
            notes.add(&place, format!("'{service}' gets the name '{name}'"));
        }
        let (build, image) = (rest.take("build"), rest.take("image"));
        let is_built = !build.items().is_empty();
        let image = match image.text() {
            Some(image) => image.to_owned(),
            None if is_built => format!("registry.example/{application}/{name}:1"),
            None => return Err(place.mistake(format!("'{service}' must have `image` or `build`"))),
        };
        if is_built {
            notes.add(
                &build.place,
                "`build` is dropped: build and push the image, and set its name in `image`",
            );
        }
        let own_names = ["container_name", "hostname"]
            .into_iter()
            .filter_map(|key| rest.entry(key));
        let networks = rest.entry("networks").into_iter().flat_map(Item::entries);
        let aliases = networks
            .filter_map(|(_, network)| network.entry("aliases"))
            .flat_map(Item::items);
        let further = own_names
            .chain(aliases)
            .filter_map(Item::text)
            .map(str::to_owned);
        let hosts = [service].into_iter().chain(further).collect();
        rest.take("container_name");
        // That is what Kubernetes does.
        let is_restarted = matches!(rest.text_of("restart"), Some("always" | "unless-stopped"));
        if is_restarted {
            rest.take("restart");
        }
        let entrypoint = rest.take("entrypoint");
        let is_replaced = entrypoint.is_set();
        let (mut entrypoint, mut command) = (entrypoint.words()?, rest.take("command").words()?);
        if is_replaced && entrypoint.concat().is_empty() {
            entrypoint = std::mem::take(&mut command);
        }
        Ok(Self {
            name,
            hosts,
            place,
            image,
            build: is_built.then_some(build),
            entrypoint,
            command,
            environment: rest.take("environment"),
            depends_on: rest.take("depends_on"),
            is_restarted,
            rest,
        })
    }

    /// Takes the image of an earlier container with the same `build`. Later steps recognise the programs of one
    /// codebase by their image, for example to give them one migration.
    pub(super) fn share_image(&mut self, earlier: &[Self]) {
        let is_same = |other: &&Self| {
            let builds = self.build.as_ref().zip(other.build.as_ref());
            // An included file can have the same `build` in another folder.
            builds.is_some_and(|(own, other)| {
                own.equals(other) && own.place.path(".") == other.place.path(".")
            })
        };
        if let Some(first) = earlier.iter().find(is_same) {
            self.image.clone_from(&first.image);
        }
    }

    /// `redis` for `docker.io/library/redis:7`.
    pub(super) fn image_name(&self) -> &str {
        let last = self.image.rsplit('/').next().unwrap_or_default();
        last.split([':', '@']).next().unwrap_or_default()
    }

    pub(super) fn variables(&self) -> impl Iterator<Item = (&str, &str, &Place)> {
        self.environment
            .entries()
            .iter()
            .filter_map(|(name, item)| Some((name.as_str(), item.text()?, &item.place)))
    }

    /// The words of its entry point and its command, also those in a script. A program has no folder.
    pub(super) fn words(&self) -> Vec<&str> {
        let words = self
            .entrypoint
            .iter()
            .chain(&self.command)
            .flat_map(|text| text.split_whitespace());
        words
            .filter_map(|word| word.trim_matches(['"', '\'', ';']).rsplit('/').next())
            .collect()
    }

    pub(super) fn runs(&self, words: &[&str]) -> bool {
        self.words().iter().any(|word| words.contains(word))
    }

    /// Whether a part of its name is one of these words, such as `init` in `db-init`.
    pub(super) fn is_called(&self, words: &[&str]) -> bool {
        self.name.split('-').any(|part| words.contains(&part))
    }

    pub(super) fn depends_on(&self, other: &Self) -> Option<&Item> {
        self.depends_on.entry(other.hosts.first()?)
    }

    pub(super) fn add_user(&mut self, spec: &mut Value, notes: &Notes) {
        let item = self.rest.take("user");
        let Some(text) = item.text().filter(|text| !matches!(*text, "" | ":")) else {
            let is_official = !self
                .image
                .trim_start_matches("docker.io/")
                .trim_start_matches("library/")
                .contains('/');
            if is_official
                && ROOT_IMAGES
                    .split(' ')
                    .any(|known| known == self.image_name())
            {
                spec["runAsUser"] = json!(0);
                notes.add(
                    &self.place,
                    format!(
                        "guess: the image of '{}' starts as root, which the namespace must allow",
                        self.name
                    ),
                );
            }
            return;
        };
        for (field, name) in ["runAsUser", "runAsGroup"].into_iter().zip(text.split(':')) {
            match name.parse::<u32>().ok().or((name == "root").then_some(0)) {
                Some(number) => spec[field] = json!(number),
                None => notes.add(
                    &item.place,
                    format!("'{name}' is dropped: set `{field}` to its number"),
                ),
            }
        }
    }

    pub(super) fn add_resources(&mut self, spec: &mut Value, notes: &Notes) {
        for (key, section, resource) in [
            ("cpus", "limits", "cpu"),
            ("mem_limit", "limits", "memory"),
            ("mem_reservation", "requests", "memory"),
            ("deploy.resources.limits.cpus", "limits", "cpu"),
            ("deploy.resources.limits.memory", "limits", "memory"),
            ("deploy.resources.reservations.cpus", "requests", "cpu"),
            ("deploy.resources.reservations.memory", "requests", "memory"),
        ] {
            // For Docker, 0 means no limit.
            if let Some(amount) = self
                .parsed(key, quantity, notes)
                .filter(|amount| amount != "0")
            {
                spec["resources"][section][resource] = json!(amount);
            }
        }
    }

    /// Takes a key, and reports a value that cannot be read.
    pub(super) fn parsed<T>(
        &mut self,
        key: &str,
        parse: fn(&str) -> Option<T>,
        notes: &Notes,
    ) -> Option<T> {
        let item = self.rest.take(key);
        let value = item.text().and_then(parse);
        if value.is_none() && item.is_set() {
            notes.add(
                &item.place,
                format!("`{key}` is dropped, because its value cannot be read"),
            );
        }
        value
    }
}

/// `512Mi` for `512m` or `512MB`, whose units are binary for Docker.
pub(super) fn quantity(text: &str) -> Option<String> {
    let lower = text.to_ascii_lowercase();
    let (number, unit) = lower.split_at(
        lower
            .find(|character: char| character.is_ascii_alphabetic())
            .unwrap_or(lower.len()),
    );
    let number = number
        .trim()
        .parse::<f64>()
        .ok()
        .filter(|number| *number >= 0.0)?;
    match unit.trim_end_matches(['b', 'i']) {
        "" => Some(number.to_string()),
        unit @ ("k" | "m" | "g" | "t") => Some(format!("{number}{}i", unit.to_uppercase())),
        _ => None,
    }
}

/// Whole seconds of a duration such as `1m30s`, and at least one.
pub(super) fn seconds(text: &str) -> Option<i64> {
    Some(text.parse::<jiff::SignedDuration>().ok()?.as_secs().max(1))
}
