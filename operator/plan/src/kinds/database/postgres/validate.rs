//! Validation of `spec.postgres`.

use std::collections::{BTreeMap, BTreeSet};

use orlop_contract::postgres::{Locale, Privilege};
use orlop_crds::{
    DatabaseTier, DatabaseTierStatus, Quantity,
    database_tier::{ParameterValue, Pooler, Postgres, PostgresVersion, Primary},
    pod::{PodOptions, Resources},
};

use super::{Names, restoring};
use crate::{
    Invalid, Settings,
    engine::validation,
    kinds::database::backup::{self, ValidatedBackups},
    tier::{Storage, Volumes},
};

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

/// PostgreSQL that Orlop runs.
#[derive(Clone, Debug)]
pub(crate) struct ValidatedPostgres {
    pub(super) images: Images,
    pub(super) version: PostgresVersion,
    pub(super) locale: Option<Locale>,
    pub(super) standbys: u8,
    pub(in crate::kinds::database) volumes: Volumes,
    pub(super) resources: Option<Resources>,
    pub(super) pods: PodOptions,
    /// With names in lowercase.
    pub(super) parameters: BTreeMap<String, String>,
    pub(super) extensions: Vec<String>,
    pub(super) privileges: BTreeSet<Privilege>,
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
            || !self.privileges.is_empty()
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

pub(crate) fn validate(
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
        privileges,
        pooler,
    } = declared;
    let recorded = object.status.clone().unwrap_or_default();
    // Values of the existing database. They stay when the defaults change.
    let fixed = recorded.effective.as_ref();
    let version = version_in_use(*version, fixed.and_then(|effective| effective.version))?;
    let volumes = Volumes::new(
        storage.as_ref(),
        &Quantity::new(Postgres::DEFAULT_STORAGE),
        storage_class_name.as_ref(),
        fixed.map(|it| Storage::new(&it.storage, it.storage_class_name.as_ref())),
    )
    .with_history(recorded.volumes.clone());
    let standbys = standbys.unwrap_or(Postgres::DEFAULT_STANDBYS);
    let standbys_max = Names::indices().last().unwrap_or_default();
    let standbys = validation::bounded("spec.postgres.standbys", standbys, 0..=standbys_max)?;
    let name = object.metadata.name.as_deref().unwrap_or_default();
    let removed = restoring::removed_claims(name, standbys, &recorded.old_data);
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
        standbys,
        volumes: volumes.with_removed(removed),
        resources: resources.clone(),
        pods: object.spec.pods.clone(),
        parameters: declared_parameters
            .iter()
            .map(parameter)
            .collect::<Result<_, _>>()?,
        extensions: extensions.clone(),
        privileges: privileges.iter().copied().collect(),
        pool_size: pool_size.transpose()?,
        backup: object
            .spec
            .backup
            .as_ref()
            .map(backup::validate)
            .transpose()?,
        switchover: switchover.cloned(),
        cluster_domain: settings.cluster_domain.clone(),
        generation: object.metadata.generation,
        recorded,
    };
    if postgres.needs_agent() && image.as_deref().is_some_and(is_official) {
        let message = "must not be the official image with `standbys`, `locale`, `parameters`, \
                       `extensions`, `privileges`, `pooler` or `backup`, which need programs that only Orlop's image has";
        return Err(Invalid::new("spec.postgres.image", message));
    }
    Ok(postgres)
}

fn version_in_use(
    declared: Option<PostgresVersion>,
    existing: Option<PostgresVersion>,
) -> Result<PostgresVersion, Invalid> {
    let version = existing.or(declared).unwrap_or_default();
    if declared.is_some_and(|declared| declared != version) {
        let message = format!(
            "must stay '{}': it cannot be changed once the database exists",
            version.as_str()
        );
        return Err(Invalid::new("spec.postgres.version", message));
    }
    Ok(version)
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
