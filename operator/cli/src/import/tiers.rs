//! Containers of known images become data services.

use serde_json::{Value, json};

use super::{Notes, container::Container};

/// A container with one of these programs only sets up a server or copies its data.
const CLIENTS: [&str; 12] = [
    "chown",
    "createdb",
    "kafka-topics",
    "kafka-topics.sh",
    "mongo",
    "mongodump",
    "mongosh",
    "pg_dump",
    "psql",
    "rabbitmqadmin",
    "redis-cli",
    "valkey-cli",
];
const SERVERS: [&str; 4] = [
    "docker-entrypoint.sh",
    "mongod",
    "redis-server",
    "valkey-server",
];
/// Endings of the variables with which images create the first user and its database.
const OF_LOGIN: [&str; 7] = [
    "_USER",
    "_USERNAME",
    "_PASS",
    "_PASSWORD",
    "_PASSWORD_FILE",
    "_DB",
    "_DATABASE",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Engine {
    Postgres,
    MongoDb,
    Redis,
    RabbitMq,
    Kafka,
}

impl Engine {
    pub(super) fn of(container: &Container) -> Option<Self> {
        Some(match container.image_name() {
            "postgres" | "postgresql" | "pgvector" | "postgis" => Self::Postgres,
            "mongo" | "mongodb" | "mongodb-community-server" => Self::MongoDb,
            "redis" | "valkey" => Self::Redis,
            "rabbitmq" => Self::RabbitMq,
            "kafka" | "cp-kafka" => Self::Kafka,
            _ => return None,
        })
    }
}

/// Why a container has no counterpart, if Orlop does its work.
pub(super) fn why_needless(container: &Container, has_kafka: bool) -> Option<&'static str> {
    match container.image_name() {
        "traefik" => {
            Some("the edge routes the requests; its certificates and middlewares are not converted")
        }
        "zookeeper" | "cp-zookeeper" if has_kafka => Some("Orlop's Kafka needs no ZooKeeper"),
        _ if only_changes_owners(container) => {
            Some("Kubernetes lets the user of each program write to its volumes")
        }
        _ => (Engine::of(container).is_some()
            && container.runs(&CLIENTS)
            && !container.runs(&SERVERS))
        .then_some(
            "it seems to set up or back up a data service; add a job if Orlop does not do its work",
        ),
    }
}

fn only_changes_owners(container: &Container) -> bool {
    let line = [&container.entrypoint[..], &container.command]
        .concat()
        .join(" ");
    let script = line
        .split_once("sh -c ")
        .map_or(&*line, |(_, script)| script);
    let mut programs = script
        .split(['&', '|', ';', '\n'])
        .filter_map(|command| command.split_whitespace().next());
    container.runs(&["chown"]) && programs.all(|program| ["chmod", "chown"].contains(&program))
}

/// The list of the application for the tier, and its entry there.
pub(super) fn convert(
    container: &mut Container,
    engine: Engine,
    notes: &Notes,
) -> (&'static str, Value) {
    let (list, field, mut settings) = match engine {
        Engine::Postgres => ("databases", "postgres", postgres(container, notes)),
        Engine::MongoDb => ("databases", "mongodb", json!({})),
        // Job libraries and most other clients of one server fail with shards.
        Engine::Redis => ("caches", "valkey", json!({"mode": "Replicated"})),
        Engine::RabbitMq => ("brokers", "rabbitmq", json!({})),
        Engine::Kafka => ("brokers", "kafka", json!({})),
    };
    container.add_resources(&mut settings, notes);
    let Container {
        name, place, image, ..
    } = &*container;
    notes.add(place, format!("'{name}' is in `{list}`, with Orlop's own version instead of {image}, a new login and no data"));
    if !container.words().is_empty() {
        notes.add(place, format!("the command of '{name}' is dropped: declare the settings that you need in `{field}`"));
    }
    if engine == Engine::Kafka {
        notes.add(place, "declare the `topics`, and let the clients log in with KAFKA_USERNAME and KAFKA_PASSWORD");
    }
    for (variable, _, place) in container.variables() {
        if !OF_LOGIN.iter().any(|ending| variable.ends_with(ending)) {
            notes.add(place, format!("{variable} is dropped from '{name}'"));
        }
    }
    let entry = json!({"name": name, field: settings});
    // The tier has its own probes and its own volume.
    container.rest.take("healthcheck");
    for mount in container.rest.take("volumes").items() {
        if mount
            .text()
            .or(mount.text_of("source"))
            .is_some_and(|source| source.starts_with(['.', '/', '~']))
        {
            notes.add(
                &mount.place,
                "this mount is dropped, with any data, settings or first scripts in it",
            );
        }
    }
    (list, entry)
}

fn postgres(container: &Container, notes: &Notes) -> Value {
    let mut settings = json!({});
    let options = container.environment.text_of("POSTGRES_INITDB_ARGS");
    let has_locale =
        options.is_some_and(|options| options.contains("locale") || options.contains("--lc-"));
    // Alpine's C library sorts by code points, as Orlop does by default.
    if !container.image.contains("alpine") && !has_locale {
        settings["locale"] = json!("en-US");
        notes.add(
            &container.place,
            "guess: text is sorted as in en_US, the default of the official image",
        );
    }
    if container.image.contains("pgvector") {
        settings["extensions"] = json!(["vector"]);
    }
    for (part, extension) in [("postgis", "PostGIS"), ("vectorchord", "VectorChord")] {
        if container.image.contains(part) {
            notes.add(
                &container.place,
                format!("Orlop's image lacks {extension}: set `postgres.image` and `extensions`"),
            );
        }
    }
    settings
}
