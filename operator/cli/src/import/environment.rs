//! The variables and the command of one program, with the addresses that its neighbours have in Orlop.
//!
//! A data service gets a new login, so a URL is replaced as a whole. A program that has `DB_HOST` instead has its
//! login in variables with the same beginning, such as `DB_USER`, and these are replaced too.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{
    Notes,
    addresses::{self, Address},
    compose::Place,
    container::Container,
    tiers::Engine,
    values::{self, Values},
};

const HOST_ENDINGS: [&str; 6] = ["HOST", "HOSTNAME", "SERVER", "ADDR", "ADDRESS", "ENDPOINT"];
/// Endings of names, by the key of the binding that has their value.
const PARTS: [(&str, &[&str]); 5] = [
    ("port", &["PORT"]),
    ("username", &["USER", "USERNAME"]),
    ("password", &["PASSWORD", "PASS", "PASSWD", "PWD", "AUTH"]),
    (
        "database",
        &[
            "NAME",
            "DB",
            "DATABASE",
            "DBNAME",
            "DB_NAME",
            "DATABASE_NAME",
        ],
    ),
    ("virtual-host", &["VHOST"]),
];

/// A place in which a program names another container.
#[derive(Clone)]
pub(super) struct Mention {
    pub(super) component: String,
    pub(super) engine: Option<Engine>,
    /// The variable or the option with the address, in capitals.
    pub(super) variable: String,
    pub(super) port: Option<u16>,
    /// The number of a database in Redis.
    pub(super) database: Option<u8>,
}

struct Environment<'a> {
    application: &'a str,
    program: &'a Container,
    all: &'a [Container],
    notes: &'a Notes,
    /// Variables that others refer to, and that must therefore come first.
    helpers: BTreeMap<String, Value>,
    mentions: Vec<Mention>,
    /// Components whose address or login the program gets.
    used: BTreeSet<String>,
}

/// Returns the beginning of a component: its name, image, command, variables and `uses`.
pub(super) fn convert(
    program: &Container,
    all: &[Container],
    application: &str,
    values: &mut Values,
    notes: &Notes,
) -> (Value, Vec<Mention>) {
    let mut this = Environment {
        application,
        program,
        all,
        notes,
        helpers: BTreeMap::new(),
        mentions: Vec::new(),
        used: BTreeSet::new(),
    };
    let mut parts = this.parts_of_logins();
    let mut env = Vec::new();
    for (name, value, place) in program.variables() {
        env.extend(match parts.remove(name) {
            Some((tier, key)) => {
                if matches!(key, "database" | "virtual-host") {
                    notes.add(place, one_database(value, tier));
                }
                this.bound(name, tier, key)
            }
            None => this.variable((name, value, place), values),
        });
    }
    env.extend(
        parts
            .iter()
            .filter_map(|(name, (tier, key))| this.bound(name, tier, key)),
    );
    let (command, args) = (
        this.words(&program.entrypoint, values),
        this.words(&program.command, values),
    );
    let helpers = this
        .helpers
        .into_iter()
        .map(|(name, reference)| json!({"name": name, "secretKeyRef": reference}));
    let env: Vec<_> = helpers.chain(env).collect();
    let tiers = all.iter().filter(|other| {
        Engine::of(other).is_some()
            && (this.used.contains(&other.name) || program.depends_on(other).is_some())
    });
    let uses: Vec<_> = tiers.map(|tier| json!({"name": tier.name})).collect();
    let mut spec = json!({"name": program.name, "image": program.image});
    for (field, list) in [
        ("command", command),
        ("args", args),
        ("env", env),
        ("uses", uses),
    ] {
        if !list.is_empty() {
            spec[field] = list.into();
        }
    }
    (spec, this.mentions)
}

/// Keeps Kubernetes from replacing `$(NAME)` and `$$`.
pub(super) fn escaped(text: &str) -> String {
    if text.contains("$(") || text.contains("$$") {
        text.replace('$', "$$")
    } else {
        text.to_owned()
    }
}

/// The variable in which `uses` provides a key of a binding, if there is one.
fn provided(tier: &Container, key: &str) -> Option<String> {
    let ending = match (Engine::of(tier)?, key) {
        (Engine::Kafka, _) => "BROKERS",
        (_, "uri") => "URL",
        (Engine::Postgres, "host") => "HOST",
        (Engine::Postgres, "port") => "PORT",
        (Engine::Postgres, "username") => "USER",
        (Engine::Postgres, "password") => "PASSWORD",
        (Engine::Postgres, "database") => "NAME",
        _ => return None,
    };
    Some(variable_name(&format!("{}_{ending}", tier.name)))
}

fn variable_name(text: &str) -> String {
    text.to_uppercase().replace('-', "_")
}

fn without_ending(name: &str, endings: &[&str]) -> Option<String> {
    let upper = name.to_ascii_uppercase();
    endings
        .iter()
        .find_map(|ending| upper.strip_suffix(ending))
        .map(str::to_owned)
}

impl<'a> Environment<'a> {
    fn neighbour(&self, host: &str) -> Option<&'a Container> {
        self.all
            .iter()
            .find(|other| other.hosts.iter().any(|known| known == host))
    }

    /// The addresses of other containers in a value. A name alone is one only in a variable such as `DB_HOST`.
    fn addresses<'t>(&self, variable: &str, text: &'t str) -> Vec<(Address<'t>, &'a Container)> {
        let mut found = addresses::find(text);
        if found.is_empty() && without_ending(variable, &HOST_ENDINGS).is_some() {
            found.push(Address {
                range: 0..text.len(),
                host: text,
                ..Address::default()
            });
        }
        found
            .into_iter()
            // `redis:7` is an image.
            .filter(|address| {
                !address.scheme.is_empty() || address.port.is_none_or(|port| port > 20)
            })
            .filter_map(|address| self.neighbour(address.host).map(|other| (address, other)))
            .collect()
    }

    /// The variable that has the same beginning as another one, and one of these endings.
    fn sibling(&self, beginning: &str, endings: &[&str]) -> Option<(&'a str, &'a str)> {
        let mut variables = self
            .program
            .variables()
            .map(|(name, value, _)| (name, value));
        variables.find(|(name, _)| {
            endings
                .iter()
                .any(|ending| name.eq_ignore_ascii_case(&format!("{beginning}{ending}")))
        })
    }

    /// The variables that get one key of a binding, also those that the program lacks so far.
    fn parts_of_logins(&self) -> BTreeMap<String, (&'a Container, &'static str)> {
        let mut parts = BTreeMap::new();
        for (name, value, place) in self.program.variables() {
            let of_host = without_ending(name, &HOST_ENDINGS).filter(|_| !value.contains("://"));
            let by_address = || {
                Some((
                    of_host.clone().or(without_ending(name, &["URL", "URI"]))?,
                    self.addresses(name, value).pop()?.1,
                ))
            };
            let Some((beginning, tier)) = by_address().or_else(|| self.by_password(name, value))
            else {
                continue;
            };
            let keys: &[&str] = match Engine::of(tier) {
                Some(Engine::Postgres | Engine::MongoDb) => &["username", "password", "database"],
                Some(Engine::RabbitMq) => &["username", "password", "virtual-host"],
                Some(Engine::Redis) => &["password"],
                Some(Engine::Kafka) | None => continue,
            };
            for (key, endings) in PARTS
                .into_iter()
                .filter(|(key, _)| keys.contains(key) || ["port", "username"].contains(key))
            {
                let names = endings
                    .iter()
                    .flat_map(|ending| [(*ending).to_owned(), format!("{ending}_FILE")]);
                let mut names: Vec<_> = names
                    .filter_map(|ending| Some(self.sibling(&beginning, &[&ending])?.0.to_owned()))
                    .collect();
                if names.is_empty() && of_host.is_some() && keys.contains(&key) {
                    let guess =
                        format!("{beginning}{}", endings[0]).replace("PGNAME", "PGDATABASE");
                    self.notes.add(
                        place,
                        format!(
                            "guess: the program reads the {key} of '{}' from {guess}",
                            tier.name
                        ),
                    );
                    names.push(guess);
                }
                parts.extend(names.into_iter().map(|name| (name, (tier, key))));
            }
        }
        parts
    }

    /// For a program that has the host in its code: the tier whose password is in a variable such as `DB_PASSWORD`.
    fn by_password(&self, name: &str, value: &str) -> Option<(String, &'a Container)> {
        let beginning = without_ending(name, &["PASSWORD", "PASS"])
            .filter(|beginning| self.sibling(beginning, &HOST_ENDINGS).is_none())?;
        let tier = self.all.iter().find(|tier| {
            let words: &[&str] = match Engine::of(tier) {
                Some(Engine::Postgres) => &["DB", "DATABASE", "PG", "POSTGRES", "POSTGRESQL"],
                Some(Engine::Redis) => &["REDIS"],
                _ => &[],
            };
            beginning.split('_').any(|word| words.contains(&word))
                && tier
                    .variables()
                    .any(|(own, password, _)| own.ends_with("PASSWORD") && password == value)
        })?;
        Some((beginning, tier))
    }

    fn binding(&self, tier: &Container, key: &str) -> Value {
        json!({"name": format!("{}-{}-binding", self.application, tier.name), "key": key})
    }

    /// A variable with one key of a binding. `None` if `uses` sets it anyway.
    fn bound(&mut self, name: &str, tier: &Container, key: &str) -> Option<Value> {
        self.used.insert(tier.name.clone());
        match provided(tier, key) {
            _ if name.ends_with("_FILE") => {
                Some(json!({"name": name, "value": format!("/bindings/{}/{key}", tier.name)}))
            }
            Some(provided) if provided == name => None,
            Some(provided) if self.program.environment.entry(&provided).is_none() => {
                Some(json!({"name": name, "value": format!("$({provided})")}))
            }
            _ => Some(json!({"name": name, "secretKeyRef": self.binding(tier, key)})),
        }
    }

    /// A text that Kubernetes replaces by one key of a binding. A declared variable hides the one from `uses`.
    fn reference(&mut self, tier: &Container, key: &str) -> String {
        let free =
            provided(tier, key).filter(|name| self.program.environment.entry(name).is_none());
        let name = free.unwrap_or_else(|| {
            let helper = variable_name(&format!("binding_{}_{key}", tier.name));
            self.helpers.insert(helper.clone(), self.binding(tier, key));
            helper
        });
        format!("$({name})")
    }

    fn variable(
        &mut self,
        (name, value, place): (&str, &str, &Place),
        values: &mut Values,
    ) -> Option<Value> {
        if let [(address, tier)] = &self.addresses(name, value)[..]
            && address.range.len() == value.len()
            && let Some(key) = key_for(address, tier)
        {
            self.mention(name, address, tier, place);
            return self.bound(name, tier, key);
        }
        let value = &self.with_new_hosts(name, value);
        Some(match self.rewritten(name, value, place, values) {
            Ok(text) => json!({"name": name, "value": text}),
            Err(secret) => {
                json!({"name": name, "secretKeyRef": values.secret(name, secret.as_bytes())})
            }
        })
    }

    /// Frameworks such as Django only answer to the hosts in a list, and other programs now call this one by the name
    /// of its Service.
    fn with_new_hosts(&self, name: &str, value: &str) -> String {
        let separator = if value.contains(' ') && !value.contains(',') {
            " "
        } else {
            ","
        };
        let mut hosts = vec![value.to_owned()];
        if without_ending(name, &["ALLOWED_HOSTS", "TRUSTED_DOMAINS"]).is_some() {
            let servers = value
                .split(separator)
                .filter_map(|host| self.neighbour(host.trim()));
            hosts.extend(servers.map(|server| format!("{}-{}", self.application, server.name)));
        }
        hosts.join(separator)
    }

    fn words(&mut self, words: &[String], values: &mut Values) -> Vec<Value> {
        let (mut converted, mut option) = (Vec::new(), "");
        for word in words {
            let name = if word.starts_with('-') { "" } else { option };
            converted.push(json!(
                self.rewritten(name, word, &self.program.place, values)
                    .unwrap_or_else(|secret| {
                        let helper = format!("ARGUMENT_{}", self.helpers.len() + 1);
                        let key = format!("{}.{helper}", self.program.name);
                        self.helpers
                            .insert(helper.clone(), values.secret(&key, secret.as_bytes()));
                        format!("$({helper})")
                    })
            ));
            option = if word.starts_with("--") && !word.contains('=') {
                word
            } else {
                ""
            };
        }
        converted
    }

    /// A value with the new addresses. The error is a value that belongs in a Secret, which cannot refer to a binding.
    fn rewritten(
        &mut self,
        name: &str,
        text: &str,
        place: &Place,
        values: &Values,
    ) -> Result<String, String> {
        let (mut public, mut secret, mut end) = (String::new(), String::new(), 0);
        let mut tier = None;
        for (address, other) in self.addresses(name, text) {
            self.mention(name, &address, other, place);
            let before = &text[end..address.range.start];
            let renamed = address.with_host(&format!("{}-{}", self.application, other.name));
            let new = Engine::of(other).map_or_else(
                || escaped(&renamed),
                |engine| self.address_of_tier(&address, other, engine),
            );
            public.extend([escaped(before), new]);
            secret.extend([before, &renamed]);
            tier = tier.or(Engine::of(other).map(|_| &other.name));
            end = address.range.end;
        }
        public.push_str(&escaped(&text[end..]));
        if !(values.has_secret(&public)
            || tier.is_none() && (values::is_secret(name, text) || values.has_secret(text)))
        {
            return Ok(public);
        }
        if let Some(tier) = tier {
            self.notes.add(place, format!("a value in the Secret still has the old login of '{tier}': build it from the binding"));
        }
        Err(secret + &text[end..])
    }

    fn address_of_tier(
        &mut self,
        address: &Address<'_>,
        tier: &Container,
        engine: Engine,
    ) -> String {
        let mut part = |key| self.reference(tier, key);
        match (key_for(address, tier), engine, address.scheme) {
            (Some(key), ..) => part(key),
            (_, Engine::Redis, scheme) if scheme.starts_with("redis") => {
                part("uri") + &escaped(address.rest)
            }
            (.., scheme @ ("" | "tcp://")) => format!("{scheme}{}:{}", part("host"), part("port")),
            (_, Engine::Postgres, scheme) if scheme.starts_with("jdbc:") => {
                format!(
                    "{scheme}{}/{}?user={}&password={}",
                    part("host"),
                    part("database"),
                    part("username"),
                    part("password")
                )
            }
            (.., scheme) => {
                let path = if engine == Engine::Postgres {
                    format!("/{}", part("database"))
                } else {
                    escaped(address.rest)
                };
                format!(
                    "{scheme}{}:{}@{}:{}{path}",
                    part("username"),
                    part("password"),
                    part("host"),
                    part("port")
                )
            }
        }
    }

    fn mention(&mut self, variable: &str, address: &Address<'_>, other: &Container, place: &Place) {
        let engine = Engine::of(other);
        let beginning = without_ending(variable, &HOST_ENDINGS);
        if engine.is_some_and(|engine| engine != Engine::Redis) {
            if !address.database().is_empty() {
                self.notes
                    .add(place, one_database(address.database(), other));
            }
            if address.rest.contains('?') {
                self.notes
                    .add(place, "the options of this address are dropped");
            }
        }
        if engine.is_some() && address.scheme.is_empty() && beginning.is_none() {
            self.notes.add(
                place,
                format!(
                    "this address of '{}' lacks the login of its binding",
                    other.name
                ),
            );
        }
        let in_query = address
            .rest
            .split(['?', '&'])
            .find_map(|option| option.strip_prefix("db="));
        let sibling = |endings: &[&str]| Some(self.sibling(beginning.as_ref()?, endings)?.1);
        let port = address
            .port
            .or(address.scheme.starts_with("http:").then_some(80));
        let mention = Mention {
            component: other.name.clone(),
            engine,
            variable: variable.to_ascii_uppercase(),
            port: port.or_else(|| sibling(&["PORT"])?.parse().ok()),
            database: sibling(&["DB", "DATABASE"])
                .or(in_query)
                .unwrap_or(address.database())
                .parse()
                .ok(),
        };
        self.used.insert(other.name.clone());
        self.mentions.push(mention);
    }
}

fn one_database(name: &str, tier: &Container) -> String {
    format!(
        "'{name}' becomes the only database or virtual host of '{}': add a component for each further one",
        tier.name
    )
}

/// The key of a binding that replaces a whole address, if one does.
fn key_for(address: &Address<'_>, tier: &Container) -> Option<&'static str> {
    match (Engine::of(tier)?, address.scheme) {
        (Engine::Kafka, _) => Some(orlop_contract::kafka::SERVERS),
        (_, "") => address.port.is_none().then_some("host"),
        (_, "postgres://" | "postgresql://" | "mongodb://" | "amqp://" | "pyamqp://") => {
            Some("uri")
        }
        (_, "redis://") if address.rest.len() <= 1 => Some("uri"),
        _ => None,
    }
}
