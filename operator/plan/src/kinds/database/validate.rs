//! Validation of a DatabaseTier.

use std::collections::BTreeMap;

use orlop_contract::{backup::Schedule, postgres::Locale};
use orlop_crds::{
    DatabaseTier, DatabaseTierStatus, Quantity,
    database_tier::{
        Backups, ParameterValue, Pooler, Postgres, PostgresVersion, Primary, RestoreDrill, Store,
    },
    pod::{PodOptions, Resources},
};

use super::{
    Names,
    mongodb::{self, ValidatedMongoDb},
    pass::Pass,
};
use crate::{
    Invalid, Observed, Settings,
    engine::validation,
    kinds::tier::{Storage, Tier, Volumes},
};

const DAY_MILLIS: u64 = 24 * 3600 * 1000;
/// Parameters with which the agent, Patroni and pgBackRest find and control PostgreSQL. A `*` stands
/// for any end.
const OWN_PARAMETERS: [&str; 20] = [
    "archive_*",
    "cluster_name",
    "config_file",
    "data_directory",
    "external_pid_file",
    "hba_file",
    "hot_standby",
    "ident_file",
    "include*",
    "listen_addresses",
    "port",
    "primary_*",
    "recovery_end_command",
    "recovery_target*",
    "restore_command",
    "ssl",
    "ssl_cert_file",
    "ssl_key_file",
    "synchronous_standby_names",
    "unix_socket_*",
];

/// A validated DatabaseTier.
#[derive(Clone, Debug)]
pub struct ValidatedDatabase {
    pub(super) tier: Tier,
    pub(super) engine: Engine,
}

impl ValidatedDatabase {
    /// `None` unless it is a PostgreSQL that Orlop runs.
    pub(super) fn pass<'a>(&'a self, observed: &'a Observed) -> Option<Pass<'a>> {
        match &self.engine {
            Engine::Postgres(postgres) => Some(Pass {
                tier: &self.tier,
                postgres,
                observed,
            }),
            Engine::MongoDb(_) | Engine::External { .. } => None,
        }
    }
}

#[derive(Clone, Debug)]
pub(super) enum Engine {
    Postgres(Box<ValidatedPostgres>),
    MongoDb(Box<ValidatedMongoDb>),
    /// A database outside Orlop.
    External {
        /// Secret with its binding.
        secret_name: String,
        is_mongodb: bool,
    },
}

/// PostgreSQL that Orlop runs.
#[derive(Clone, Debug)]
pub(super) struct ValidatedPostgres {
    pub(super) images: Images,
    pub(super) version: PostgresVersion,
    pub(super) locale: Option<Locale>,
    pub(super) standbys: u8,
    pub(super) volumes: Volumes,
    pub(super) resources: Option<Resources>,
    pub(super) pods: PodOptions,
    /// With names in lowercase.
    pub(super) parameters: BTreeMap<String, String>,
    pub(super) extensions: Vec<String>,
    pub(super) pool_size: Option<u16>,
    pub(super) backup: Option<ValidatedBackups>,
    /// Value of the annotation that asks for a switchover.
    pub(super) switchover: Option<String>,
    pub(super) cluster_domain: String,
    pub(super) generation: Option<i64>,
    pub(super) recorded: DatabaseTierStatus,
}

impl ValidatedPostgres {
    /// Whether the spec asks for more than the official image can do.
    pub(super) fn needs_agent(&self) -> bool {
        self.standbys > 0
            || self.locale.is_some()
            || !self.parameters.is_empty()
            || !self.extensions.is_empty()
            || self.pool_size.is_some()
            || self.backup.is_some()
    }
}

/// The images between which the [`Runner`](super::runner::Runner) chooses.
#[derive(Clone, Debug)]
pub(super) struct Images {
    pub(super) declared: Option<String>,
    /// The image of the last pass.
    pub(super) recorded: Option<String>,
    pub(super) default: String,
}

#[derive(Clone, Debug)]
pub(super) struct ValidatedBackups {
    pub(super) schedule: String,
    pub(super) keep_days: u32,
    pub(super) store: Store,
    pub(super) drill: Option<RestoreDrill>,
    pub(super) resources: Option<Resources>,
}

/// Repeats the checks of the schema whose violation would do harm. An object may have been stored
/// under another version of the definition.
pub(super) fn validate(
    object: &DatabaseTier,
    settings: &Settings,
) -> Result<ValidatedDatabase, Invalid> {
    let spec = &object.spec;
    let tier = Tier::new("DatabaseTier", &object.metadata, spec.deletion())?;
    let (field, engine) = match (&spec.postgres, &spec.mongodb, &spec.external) {
        (Some(declared), None, None) => (
            "postgres",
            Engine::Postgres(Box::new(postgres(object, declared, settings)?)),
        ),
        (None, Some(declared), None) => {
            let validated = mongodb::validate(object, declared, &tier, settings)?;
            ("mongodb", Engine::MongoDb(Box::new(validated)))
        }
        (None, None, Some(external)) => {
            let (secret_name, is_mongodb) = (external.secret_name.clone(), spec.is_mongodb());
            (
                "external",
                Engine::External {
                    secret_name,
                    is_mongodb,
                },
            )
        }
        _ => {
            let message = "must have exactly one of `postgres`, `mongodb`, `external`";
            return Err(Invalid::new("spec", message));
        }
    };
    if let Some(former) = object
        .status
        .as_ref()
        .and_then(engine_with_data)
        .filter(|it| *it != field)
    {
        let message = format!(
            "must not replace `{former}`, whose data would be left behind; create another database"
        );
        return Err(Invalid::new(format!("spec.{field}"), message));
    }
    Ok(ValidatedDatabase { tier, engine })
}

/// Field of the engine that Orlop has started for this database.
fn engine_with_data(status: &DatabaseTierStatus) -> Option<&'static str> {
    let is_mongodb = status
        .endpoint
        .as_ref()
        .is_some_and(|it| it.starts_with(mongodb::SCHEME));
    status
        .effective
        .as_ref()
        .map(|_| if is_mongodb { "mongodb" } else { "postgres" })
}

fn postgres(
    object: &DatabaseTier,
    declared: &Postgres,
    settings: &Settings,
) -> Result<ValidatedPostgres, Invalid> {
    let Postgres {
        image,
        version,
        locale: declared_locale,
        standbys,
        storage,
        storage_class_name,
        resources,
        parameters: declared_parameters,
        extensions,
        pooler,
    } = declared;
    let recorded = object.status.clone().unwrap_or_default();
    // Values of the existing database. They stay when the defaults change.
    let fixed = recorded.effective.as_ref();
    let version = match (version, fixed.and_then(|it| it.version)) {
        (Some(version), Some(fixed)) if *version != fixed => {
            let fixed = fixed.as_str();
            let message =
                format!("must stay '{fixed}': it cannot be changed once the database exists");
            return Err(Invalid::new("spec.postgres.version", message));
        }
        (_, Some(fixed)) => fixed,
        (_, None) => declared.version(),
    };
    let volumes = Volumes::new(
        storage.as_ref(),
        &Quantity::new(Postgres::DEFAULT_STORAGE),
        storage_class_name.as_ref(),
        fixed.map(|it| Storage::new(&it.storage, it.storage_class_name.as_ref())),
    );
    let standbys = standbys.unwrap_or(Postgres::DEFAULT_STANDBYS);
    let standbys_max = Names::indices().last().unwrap_or_default();
    let pool_size = pooler.as_ref().map(|pooler| {
        let size = pooler.connections.unwrap_or(Pooler::DEFAULT_CONNECTIONS);
        validation::bounded("spec.postgres.pooler.connections", size, 1..=1000)
    });
    let annotations = object.metadata.annotations.as_ref();
    let switchover = annotations.and_then(|it| it.get(Primary::SWITCHOVER_ANNOTATION));
    let postgres = ValidatedPostgres {
        images: images(image.as_ref(), fixed.map(|it| &it.image), settings)?,
        version,
        locale: declared_locale.as_deref().map(locale).transpose()?,
        standbys: validation::bounded("spec.postgres.standbys", standbys, 0..=standbys_max)?,
        volumes,
        resources: resources.clone(),
        pods: object.spec.pods.clone(),
        parameters: declared_parameters
            .iter()
            .map(parameter)
            .collect::<Result<_, _>>()?,
        extensions: extensions.clone(),
        pool_size: pool_size.transpose()?,
        backup: object.spec.backup.as_ref().map(backups).transpose()?,
        switchover: switchover.cloned(),
        cluster_domain: settings.cluster_domain.clone(),
        generation: object.metadata.generation,
        recorded,
    };
    if postgres.needs_agent() && image.as_deref().is_some_and(is_official) {
        let message = "must not be the official image with `standbys`, `locale`, `parameters`, \
                       `extensions`, `pooler` or `backup`, which need programs that only Orlop's image has";
        return Err(Invalid::new("spec.postgres.image", message));
    }
    Ok(postgres)
}

/// An image with the same name in another registry may be built on Orlop's.
fn is_official(image: &str) -> bool {
    let name = image.strip_prefix("docker.io/").unwrap_or(image);
    let name = name.strip_prefix("library/").unwrap_or(name);
    !name.contains('/') && name.split([':', '@']).next() == Some("postgres")
}

fn images(
    declared: Option<&String>,
    recorded: Option<&String>,
    settings: &Settings,
) -> Result<Images, Invalid> {
    let default = &settings.images.postgres;
    let default = recorded.filter(|_| default.is_empty()).unwrap_or(default);
    validation::image("spec.postgres.image", declared, default)?;
    Ok(Images {
        declared: declared.cloned(),
        recorded: recorded.cloned(),
        default: default.clone(),
    })
}

fn locale(declared: &str) -> Result<Locale, Invalid> {
    let message = "must be `C.UTF-8`, `C`, or a language such as `de-DE`";
    Locale::parse(declared).ok_or_else(|| Invalid::new("spec.postgres.locale", message))
}

/// The agent quotes the value, and asks PostgreSQL whether it is valid.
fn parameter((name, value): (&String, &ParameterValue)) -> Result<(String, String), Invalid> {
    let refused = |message| {
        Err(Invalid::new(
            format!("spec.postgres.parameters.{name}"),
            message,
        ))
    };
    let name = name.to_ascii_lowercase();
    let is_word = |word: &str| {
        word.starts_with(|c: char| c.is_ascii_lowercase() || c == '_')
            && word.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
    };
    let is_own = |own: &&str| {
        own.strip_suffix('*')
            .map_or(name == *own, |it| name.starts_with(it))
    };
    if !name.split('.').all(is_word) {
        refused("must be the name of a parameter, such as `work_mem` or `auto_explain.log_analyze`")
    } else if OWN_PARAMETERS.iter().any(is_own) {
        refused("must not be set, because Orlop needs its own value")
    } else if name == "wal_level" && value.0.eq_ignore_ascii_case("minimal") {
        refused("must be `replica` or `logical`, because standbys and backups need the whole log")
    } else {
        Ok((name, value.0.clone()))
    }
}

pub(super) fn backups(declared: &Backups) -> Result<ValidatedBackups, Invalid> {
    let drill = declared.restore_drill.as_ref();
    let schedules = [
        ("spec.backup.schedule", Some(declared.schedule())),
        (
            "spec.backup.restoreDrill.schedule",
            drill.map(|it| &*it.schedule),
        ),
    ];
    for (field, schedule) in schedules {
        if let Some(Err(error)) = schedule.map(str::parse::<Schedule>) {
            let message = format!("must be a cron schedule such as `30 3 * * *`: {error}");
            return Err(Invalid::new(field, message));
        }
    }
    let keep_days = declared.keep().as_millis().div_ceil(DAY_MILLIS).max(1);
    Ok(ValidatedBackups {
        schedule: declared.schedule().to_owned(),
        keep_days: keep_days.try_into().unwrap_or(u32::MAX),
        store: declared.store.clone().unwrap_or_default(),
        drill: drill.cloned(),
        resources: declared.resources.clone(),
    })
}
