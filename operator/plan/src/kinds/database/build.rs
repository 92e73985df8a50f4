//! Builds the Kubernetes objects of a database.

use std::collections::BTreeMap;

use k8s_openapi::{
    ByteString,
    api::{
        apps::v1::StatefulSet,
        core::v1::{
            ConfigMap, EnvVar, ExecAction, Probe, Secret, Service, ServicePort, ServiceSpec,
        },
    },
    apimachinery::pkg::{api::resource::Quantity, util::intstr::IntOrString},
};
use serde_json::json;

use super::{
    settings::{self, CONFIG_DIR, CONFIG_FILE, DATABASE, PORT, SOCKET_DIR, USER},
    validate::{Engine, ValidatedDatabase, ValidatedPostgres},
};
use crate::{
    Object, Observed,
    engine::diff,
    kinds::tier::{self, Credential, Credentials, DataNodes, Mounted, Rendering, Storage, Tier},
};

/// Suffixes of the object names.
pub(super) const AUTH: &str = "auth";
pub(super) const BINDING: &str = "binding";
pub(super) const STATEMENTS: &str = "statements";
const CONFIG: &str = "config";
const NODES: &str = "nodes";

const PORT_NAME: &str = "postgres";
/// Mount path of the volume. The official image expects it there too.
const VOLUME_DIR: &str = "/var/lib/postgresql/data";
const DATA_DIR: &str = "/var/lib/postgresql/data/pgdata";
const AUTH_DIR: &str = "/etc/orlop/postgres/auth";
/// Directory of the SQL files for a new database. Both images run them in the order of their names.
const STATEMENTS_DIR: &str = "/docker-entrypoint-initdb.d";
/// File that creates the clients' database.
const CREATE: &str = "10-create.sql";
/// File that sets the clients' password. Orlop's image runs it at every start, so that the password
/// in the Secret is always valid.
const PASSWORD: &str = "20-password.sql";
/// Collations of the C library and of ICU may change with the image and corrupt indexes.
/// PostgreSQL's built-in collations do not change (documentation, 23.1.4). Checksums detect disk
/// errors.
const INITDB_ARGS: &str = "--data-checksums --encoding=UTF8 --locale=C --locale-provider=builtin \
                           --builtin-locale=C.UTF-8";
/// A fast shutdown writes all changed buffers, up to a quarter of the memory, to a possibly slow
/// disk.
const GRACE_SECS: i64 = 120;

const SUPERUSER_PASSWORD: &str = "superuser-password";
pub(super) const USER_PASSWORD: &str = "password";
const CREDENTIALS: [Credential; 2] = [
    Credential {
        key: SUPERUSER_PASSWORD,
        published: None,
    },
    Credential {
        key: USER_PASSWORD,
        published: Some(USER_PASSWORD),
    },
];

/// Required keys of a binding: those of the Service Binding specification and `database`.
const BINDING_KEYS: [&str; 7] = [
    "type", "host", "port", "database", "username", "password", "uri",
];

/// Desired objects of a database.
pub(super) struct DesiredObjects {
    /// In the order in which they are applied.
    pub(super) objects: Vec<Object>,
    /// Why the binding of an external database cannot be created.
    pub(super) problem: Option<SecretProblem>,
}

/// What is wrong with the Secret of an external database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum SecretProblem {
    SecretMissing,
    KeysMissing(Vec<&'static str>),
}

pub(super) fn objects(database: &ValidatedDatabase, observed: &Observed) -> DesiredObjects {
    match &database.engine {
        Engine::Postgres(postgres) => DesiredObjects {
            objects: of_postgres(database, postgres, observed),
            problem: None,
        },
        Engine::External { secret_name } => match external(secret_name, observed) {
            Ok(entries) => DesiredObjects {
                objects: vec![tier::binding(&database.tier, entries).into()],
                problem: None,
            },
            Err(problem) => DesiredObjects {
                objects: Vec::new(),
                problem: Some(problem),
            },
        },
    }
}

/// URL of a database without credentials.
pub(super) fn endpoint(host: &str, port: &str, database: &str) -> String {
    format!("postgresql://{host}:{port}/{database}")
}

/// URL of a database that Orlop runs, without credentials.
pub(super) fn own_endpoint(database: &ValidatedDatabase) -> String {
    endpoint(&host(database), &PORT.to_string(), DATABASE)
}

fn host(database: &ValidatedDatabase) -> String {
    let tier = &database.tier;
    tier.host(&tier.name, &database.cluster_domain)
}

/// Reads the entries of a binding from the Secret of an external database.
pub(super) fn external(
    secret_name: &str,
    observed: &Observed,
) -> Result<BTreeMap<&'static str, String>, SecretProblem> {
    let secret = observed
        .secrets
        .iter()
        .find(|secret| secret.metadata.name.as_deref() == Some(secret_name))
        .ok_or(SecretProblem::SecretMissing)?;
    let entry = |key: &str| {
        let bytes = secret.data.as_ref()?.get(key)?;
        let text = String::from_utf8(bytes.0.clone()).ok()?;
        (!text.is_empty()).then_some(text)
    };
    let (mut entries, mut missing) = (BTreeMap::new(), Vec::new());
    for key in BINDING_KEYS {
        match entry(key) {
            Some(text) => drop(entries.insert(key, text)),
            None => missing.push(key),
        }
    }
    let optional = ["provider", "ca.crt"].map(|key| Some((key, entry(key)?)));
    entries.extend(optional.into_iter().flatten());
    if missing.is_empty() {
        Ok(entries)
    } else {
        Err(SecretProblem::KeysMissing(missing))
    }
}

fn of_postgres(
    database: &ValidatedDatabase,
    postgres: &ValidatedPostgres,
    observed: &Observed,
) -> Vec<Object> {
    let tier = &database.tier;
    let credentials = Credentials::of(tier, &CREDENTIALS, observed);
    let template = postgres.volumes.template(&tier.name, observed);
    let reached = postgres.volumes.reached(observed);
    let stateful_set =
        |rendering| stateful_set(tier, postgres, &credentials, template.clone(), rendering);
    let rendering = tier::choose(
        Rendering::NEWEST,
        observed,
        |_, existing| existing,
        |rendering| vec![stateful_set(*rendering)],
    );
    vec![
        credentials.auth(tier, BTreeMap::new()).into(),
        statements(tier, &credentials).into(),
        config_map(tier, postgres, &reached, rendering).into(),
        headless(tier).into(),
        service(tier).into(),
        stateful_set(rendering).into(),
        binding(database, &credentials).into(),
    ]
}

/// The SQL files. The clients' role owns their database and has no other rights. Passwords consist
/// of letters and digits, so they need no escaping.
fn statements(tier: &Tier, credentials: &Credentials) -> Secret {
    let password = credentials.get(USER_PASSWORD);
    let data = [
        (
            CREATE,
            format!(
                "CREATE ROLE \"{USER}\" LOGIN;\nCREATE DATABASE \"{DATABASE}\" OWNER \"{USER}\";\n"
            ),
        ),
        (
            PASSWORD,
            format!("ALTER ROLE \"{USER}\" PASSWORD '{password}';\n"),
        ),
    ];
    let data = data.map(|(key, text)| (key.to_owned(), ByteString(text.into_bytes())));
    Secret {
        metadata: tier.metadata(tier.object_name(STATEMENTS)),
        type_: Some("Opaque".to_owned()),
        data: Some(data.into()),
        ..Secret::default()
    }
}

fn config_map(
    tier: &Tier,
    postgres: &ValidatedPostgres,
    storage: &Storage,
    rendering: Rendering,
) -> ConfigMap {
    let data = [
        (
            "postgresql.conf",
            settings::postgresql_conf(postgres, &storage.size, rendering),
        ),
        ("pg_hba.conf", settings::PG_HBA.to_owned()),
    ];
    let data = data.map(|(file, text)| (file.to_owned(), text));
    ConfigMap {
        metadata: tier.metadata(tier.object_name(CONFIG)),
        data: Some(data.into()),
        ..ConfigMap::default()
    }
}

/// Gives the pod its DNS name, also while it is not ready.
fn headless(tier: &Tier) -> Service {
    Service {
        metadata: tier.metadata(tier.object_name(NODES)),
        spec: Some(ServiceSpec {
            cluster_ip: Some("None".to_owned()),
            publish_not_ready_addresses: Some(true),
            ..service_spec(tier)
        }),
        ..Service::default()
    }
}

/// The Service for clients.
fn service(tier: &Tier) -> Service {
    Service {
        metadata: tier.metadata(tier.name.clone()),
        spec: Some(service_spec(tier)),
        ..Service::default()
    }
}

fn service_spec(tier: &Tier) -> ServiceSpec {
    ServiceSpec {
        type_: Some("ClusterIP".to_owned()),
        selector: Some(tier.selector()),
        ports: Some(vec![ServicePort {
            name: Some(PORT_NAME.to_owned()),
            port: i32::from(PORT),
            protocol: Some("TCP".to_owned()),
            target_port: Some(IntOrString::String(PORT_NAME.to_owned())),
            ..ServicePort::default()
        }]),
        ..ServiceSpec::default()
    }
}

fn stateful_set(
    tier: &Tier,
    postgres: &ValidatedPostgres,
    credentials: &Credentials,
    storage: Storage,
    rendering: Rendering,
) -> StatefulSet {
    // With the size of the claim template, which never changes. So a larger volume restarts nothing,
    // and the server reads the settings for it at its next start.
    let config = config_map(tier, postgres, &storage, rendering).data;
    let shared_memory = match rendering {
        Rendering::V1 => None,
        Rendering::V2 => Some(settings::shared_memory_mib(postgres)),
    };
    let nodes = DataNodes {
        name: tier.name.clone(),
        extra_labels: BTreeMap::new(),
        rendering,
        nodes: 1,
        service: tier.object_name(NODES),
        pods: &postgres.pods,
        resources: postgres.resources.clone(),
        image: postgres.image.clone(),
        command: None,
        args: Some(vec!["-c".to_owned(), format!("config_file={CONFIG_FILE}")]),
        env: env(),
        ports: vec![(PORT_NAME, i32::from(PORT))],
        data_path: VOLUME_DIR,
        storage,
        shared_memory: shared_memory.map(|mib| Quantity(format!("{mib}Mi"))),
        mounted: vec![
            Mounted::config_map(tier.object_name(CONFIG), CONFIG_DIR),
            Mounted::secret(tier.object_name(AUTH), AUTH_DIR),
            Mounted::secret(tier.object_name(STATEMENTS), STATEMENTS_DIR),
        ],
        scratch: vec![SOCKET_DIR],
        startup: None,
        readiness: Some(accepts_connections()),
        // PostgreSQL restarts its own processes. A long crash recovery must not be interrupted.
        liveness: None,
        grace_secs: GRACE_SECS,
        affinity: None,
        spread: Vec::new(),
        config: diff::fingerprint(&json!([config, credentials.fingerprint()])),
    };
    nodes.stateful_set(tier)
}

/// Environment variables of the official image, then those of Orlop's image.
fn env() -> Vec<EnvVar> {
    let variables = [
        ("PGDATA", DATA_DIR.to_owned()),
        (
            "POSTGRES_PASSWORD_FILE",
            format!("{AUTH_DIR}/{SUPERUSER_PASSWORD}"),
        ),
        ("POSTGRES_INITDB_ARGS", INITDB_ARGS.to_owned()),
        (
            "ORLOP_POSTGRES_STATEMENTS",
            format!("{STATEMENTS_DIR}/{PASSWORD}"),
        ),
    ];
    variables
        .map(|(name, value)| EnvVar {
            name: name.to_owned(),
            value: Some(value),
            ..EnvVar::default()
        })
        .into()
}

/// Readiness probe. A server that starts, stops or recovers opens its port and then refuses
/// clients, so a TCP probe is not enough. User and database are given to avoid errors in the
/// server's log.
fn accepts_connections() -> Probe {
    let command = ["pg_isready", "-h", "127.0.0.1", "-U", USER, "-d", DATABASE];
    Probe {
        exec: Some(ExecAction {
            command: Some(command.map(str::to_owned).into()),
        }),
        period_seconds: Some(2),
        timeout_seconds: Some(3),
        failure_threshold: Some(2),
        ..Probe::default()
    }
}

fn binding(database: &ValidatedDatabase, credentials: &Credentials) -> Secret {
    let (host, password) = (host(database), credentials.get(USER_PASSWORD));
    let entries = [
        ("type", "postgresql".to_owned()),
        ("provider", "orlop".to_owned()),
        ("host", host.clone()),
        ("port", PORT.to_string()),
        ("database", DATABASE.to_owned()),
        ("username", USER.to_owned()),
        ("password", password.to_owned()),
        (
            "uri",
            format!("postgresql://{USER}:{password}@{host}:{PORT}/{DATABASE}"),
        ),
    ];
    tier::binding(&database.tier, entries.into())
}
