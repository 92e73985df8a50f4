//! Arguments, environment variables and the configuration file.

use std::{fs, io, net::SocketAddr, path::PathBuf};

use clap::Parser;
use orlop_contract::{
    HEALTH_PORT,
    api::{self, ApiConfig},
    types::{Model, Problem},
};
use orlop_telemetry::logs;
use thiserror::Error;

use crate::events::{Broker, BrokerError, RabbitMq};

/// Serves declared types with REST and GraphQL, and stores their objects in PostgreSQL.
// Does not implement Debug because URLs contain passwords.
#[derive(Parser)]
#[command(version)]
pub struct Args {
    /// Path of the configuration file (JSON).
    #[arg(long, default_value = api::CONFIG_PATH)]
    pub config: PathBuf,
    /// Address of the API.
    #[arg(long, default_value_t = orlop_telemetry::any_address(api::PORT))]
    pub listen: SocketAddr,
    /// Address of the health, readiness and metrics endpoints.
    #[arg(long, default_value_t = orlop_telemetry::any_address(HEALTH_PORT))]
    pub listen_health: SocketAddr,
    /// URL of the database: `postgres://user:password@host:port/database`.
    #[arg(long, env = api::DATABASE_URL, hide_env_values = true)]
    pub database_url: String,
    /// URL of the database's standbys, in the same format. Default: all reads use the primary.
    #[arg(long, env = api::DATABASE_READ_URL, hide_env_values = true)]
    pub database_read_url: Option<String>,
    /// URL of a cache server or of any node of a cluster: `redis://user:password@host:port`.
    #[arg(long, env = api::REDIS_URL, hide_env_values = true)]
    pub redis_url: Option<String>,
    /// Addresses of a cluster's nodes: `host:port`, separated by commas.
    #[arg(long, env = api::REDIS_NODES)]
    pub redis_nodes: Option<String>,
    /// URL of the cache itself, if `--redis-url` leads to a proxy.
    #[arg(long, env = api::REDIS_DIRECT_URL, hide_env_values = true)]
    pub redis_direct_url: Option<String>,
    /// Certificates in PEM that are trusted for `rediss://` instead of the public ones.
    #[arg(long, env = api::REDIS_CA, hide_env_values = true)]
    pub redis_ca: Option<String>,
    /// URL of the broker: `amqp://user:password@host:port/vhost`.
    #[arg(long, env = api::AMQP_URL, hide_env_values = true)]
    pub amqp_url: Option<String>,
    /// Certificates in PEM that are trusted for `amqps://` beside the public ones.
    #[arg(long, env = orlop_contract::queue::AUTHORITY_VARIABLE, hide_env_values = true)]
    pub amqp_ca: Option<String>,
    /// URL of the CDN's endpoint that purges by surrogate keys.
    #[arg(long, env = api::PURGE_URL, hide_env_values = true)]
    pub purge_url: Option<String>,
    /// Token for that endpoint.
    #[arg(long, env = api::PURGE_TOKEN, hide_env_values = true)]
    pub purge_token: Option<String>,
    /// Email address of the first administrator.
    #[arg(long, env = api::ADMINISTRATOR_EMAIL, hide_env_values = true)]
    pub administrator_email: Option<String>,
    /// Password of the first administrator.
    #[arg(long, env = api::ADMINISTRATOR_PASSWORD, hide_env_values = true)]
    pub administrator_password: Option<String>,
    /// Format of the log.
    #[arg(long, value_enum, default_value_t = logs::Format::Json)]
    pub log_format: logs::Format,
    /// Log levels as a list of directives. The default hides the warnings of the cache client,
    /// which it repeats for each attempt to connect. This program reports a lost cache once.
    #[arg(long, env = "ORLOP_LOG", default_value = "info,redis=error")]
    pub log: String,
}

/// Addresses to listen on, URLs of the servers that the service uses, and other secret values.
#[derive(Clone)]
pub struct Addresses {
    pub api: SocketAddr,
    pub health: SocketAddr,
    pub database: String,
    pub database_read: Option<String>,
    pub redis_url: Option<String>,
    pub redis_nodes: Option<String>,
    pub redis_ca: Option<String>,
    pub purge_url: Option<String>,
    pub purge_token: Option<String>,
    pub administrator: Option<Administrator>,
}

/// The first of the API's own users.
#[derive(Clone)]
pub struct Administrator {
    pub email: String,
    pub password: String,
}

impl std::fmt::Debug for Administrator {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Administrator").finish_non_exhaustive()
    }
}

impl Args {
    /// The RabbitMQ for events, if there is one.
    ///
    /// # Errors
    /// If its URL is not valid.
    pub fn broker(&self) -> Result<Option<Box<dyn Broker>>, BrokerError> {
        let Some(url) = &self.amqp_url else {
            return Ok(None);
        };
        Ok(Some(Box::new(RabbitMq::new(url, self.amqp_ca.clone())?)))
    }

    #[must_use]
    pub fn addresses(&self) -> Addresses {
        let email = self.administrator_email.clone();
        let administrator = email.zip(self.administrator_password.clone());
        Addresses {
            administrator: administrator.map(|(email, password)| Administrator { email, password }),
            api: self.listen,
            health: self.listen_health,
            database: self.database_url.clone(),
            database_read: self.database_read_url.clone(),
            redis_url: self.redis_direct_url.clone().or(self.redis_url.clone()),
            redis_ca: self.redis_ca.clone(),
            redis_nodes: self.redis_nodes.clone(),
            purge_url: self.purge_url.clone(),
            purge_token: self.purge_token.clone(),
        }
    }
}

/// Validated configuration.
#[derive(Debug)]
pub struct Config {
    pub settings: ApiConfig,
    /// Model of the declared types. No other code reads the declarations.
    pub model: Model,
}

#[derive(Debug, Error)]
pub enum ConfigError {
    #[error("failed to read {path}")]
    Read { path: PathBuf, source: io::Error },
    #[error("failed to parse {path}")]
    Parse {
        path: PathBuf,
        source: serde_json::Error,
    },
    #[error("the configuration is not valid: {}", join(.0))]
    Invalid(Vec<Problem>),
}

impl Config {
    /// Reads and validates the file.
    ///
    /// # Errors
    /// If the file cannot be read, is not an [`ApiConfig`] or is not valid.
    pub fn read(path: &PathBuf) -> Result<Self, ConfigError> {
        let text = fs::read(path).map_err(|source| ConfigError::Read {
            path: path.clone(),
            source,
        })?;
        let settings = serde_json::from_slice(&text).map_err(|source| ConfigError::Parse {
            path: path.clone(),
            source,
        })?;
        Self::new(settings)
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// All problems.
    pub fn new(settings: ApiConfig) -> Result<Self, ConfigError> {
        let model = settings.validate().map_err(ConfigError::Invalid)?;
        Ok(Self { settings, model })
    }
}

fn join(problems: &[Problem]) -> String {
    let messages: Vec<_> = problems.iter().map(ToString::to_string).collect();
    messages.join("; ")
}
