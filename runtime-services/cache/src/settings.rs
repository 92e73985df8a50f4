//! The validated configuration and binding.

use std::{
    fs, io,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::Duration,
};

use orlop_contract::{
    cache::{
        CLASSES_MAX, CacheConfig, DIRECT_AUTHORITY, DIRECT_URI, Limits, NearCache, PORT, SCHEMES,
        Timeouts,
    },
    url::Url,
};
use orlop_telemetry::program::{ConfigFileError, read_config};
use thiserror::Error;

use crate::tls::{Acceptor, Connector};

/// Largest timeout or age in the configuration: one day.
const MILLIS_MAX: u64 = 86_400_000;
/// Largest time to live of a class, as in a CacheTier: one year.
const TTL_MILLIS_MAX: u64 = 365 * MILLIS_MAX;
/// Smallest buffer: the reply to `COMMAND` must fit.
const CLIENT_BYTES_MIN: u64 = 1 << 20;
/// Largest buffer. A server closes the shared connection after a larger request.
const CLIENT_BYTES_MAX: u64 = 512 << 20;

#[derive(Debug, Error)]
pub(crate) enum SettingsError {
    #[error(transparent)]
    File(#[from] ConfigFileError),
    #[error("failed to read {}", path.display())]
    Binding { path: PathBuf, source: io::Error },
    #[error("failed to set up TLS to the server")]
    ServerTls(#[source] io::Error),
    #[error("failed to use the configuration: {0}")]
    Invalid(String),
}

pub(crate) struct Settings {
    pub(crate) servers: Servers,
    /// `host:port` of the Sentinels.
    pub(crate) sentinels: Vec<String>,
    /// Credentials of the clients.
    pub(crate) credentials: Option<Credentials>,
    pub(crate) tls: Option<Acceptor>,
    pub(crate) near_cache: Option<NearCache>,
    pub(crate) limits: Limits,
    pub(crate) reply_timeout: Duration,
    pub(crate) retry_time: Duration,
    pub(crate) slow_client_time: Duration,
    pub(crate) drain_pause: Duration,
    pub(crate) drain_time: Duration,
}

/// The way to the servers.
pub(crate) struct Servers {
    /// `host:port` of some nodes.
    pub(crate) nodes: Vec<String>,
    pub(crate) credentials: Option<Credentials>,
    pub(crate) tls: Option<Connector>,
}

#[derive(Clone)]
pub(crate) struct Credentials {
    pub(crate) username: String,
    pub(crate) password: String,
}

impl Settings {
    /// Reads the configuration and its binding. `address` is where clients are served.
    pub(crate) fn read(path: &Path, address: SocketAddr) -> Result<Self, SettingsError> {
        let config: CacheConfig = read_config(path)?;
        validate(&config).map_err(SettingsError::Invalid)?;
        let binding = Path::new(&config.binding_path);
        let username = entry(binding, "username")?.unwrap_or_default();
        let credentials = entry(binding, "password")?.map(|it| Credentials::new(username, it));
        let servers = match entry(binding, DIRECT_URI)? {
            Some(url) => Servers::at(&url, entry(binding, DIRECT_AUTHORITY)?.as_deref())?,
            None => Servers {
                nodes: nodes(binding)?,
                credentials: credentials.clone(),
                tls: None,
            },
        };
        let tls = config.tls.map(|tls| {
            let path = PathBuf::from(tls.path);
            let acceptor = Acceptor::read(&path, tls.allows_plaintext);
            acceptor.map_err(|source| SettingsError::Binding { path, source })
        });
        if credentials.is_none() && !address.ip().is_loopback() {
            return Err(SettingsError::Invalid(format!(
                "the binding has no password, and {address} is open to other hosts; \
                 add the file password, or set --address to a loopback address"
            )));
        }
        Ok(Self {
            servers,
            sentinels: config.sentinels,
            credentials,
            tls: tls.transpose()?,
            near_cache: config.near_cache,
            limits: config.limits,
            reply_timeout: config.timeouts.reply_millis.into(),
            retry_time: config.timeouts.retry_millis.into(),
            slow_client_time: config.timeouts.slow_client_millis.into(),
            drain_pause: config.timeouts.drain_pause_millis.into(),
            drain_time: config.timeouts.drain_millis.into(),
        })
    }
}

impl Servers {
    fn at(url: &str, authority: Option<&str>) -> Result<Self, SettingsError> {
        let url = Url::parse(url, SCHEMES).ok_or_else(|| {
            let form = "rediss://user:password@host:port";
            SettingsError::Invalid(format!(
                "bindingPath: {DIRECT_URI} is not written as {form}"
            ))
        })?;
        let tls = url.has_tls.then(|| Connector::new(&url.host, authority));
        Ok(Self {
            nodes: vec![format!("{}:{}", url.host, url.port)],
            credentials: url
                .credentials
                .map(|(user, password)| Credentials::new(user, password)),
            tls: tls.transpose().map_err(SettingsError::ServerTls)?,
        })
    }
}

impl Credentials {
    fn new(mut username: String, password: String) -> Self {
        if username.is_empty() {
            username.push_str("default");
        }
        Self { username, password }
    }

    /// The duration does not depend on the position of the first wrong byte of the password.
    pub(crate) fn accepts(&self, username: &[u8], password: &[u8]) -> bool {
        let expected = self.password.as_bytes();
        let pairs = password.iter().zip(expected.iter().cycle());
        let difference = pairs.fold(0, |sum, (a, b)| std::hint::black_box(sum | (a ^ b)));
        let is_user = username == self.username.as_bytes() || username == b"default";
        difference == 0 && password.len() == expected.len() && is_user
    }
}

fn nodes(binding: &Path) -> Result<Vec<String>, SettingsError> {
    let list = match (entry(binding, "nodes")?, entry(binding, "host")?) {
        (Some(nodes), _) => nodes,
        (None, Some(host)) => {
            let port = entry(binding, "port")?.unwrap_or_else(|| PORT.to_string());
            format!("{host}:{port}")
        }
        (None, None) => {
            return Err(SettingsError::Invalid(format!(
                "bindingPath: {} names no server; add the file nodes or the file host",
                binding.display()
            )));
        }
    };
    let checked = list.split(',').map(str::trim).map(|node| {
        let port = node.rsplit_once(':').map(|(_, port)| port.parse::<u16>());
        match port {
            Some(Ok(_)) => Ok(node.to_owned()),
            _ => Err(SettingsError::Invalid(
                "bindingPath: a node is not written as host:port".to_owned(),
            )),
        }
    });
    checked.collect()
}

/// Content of a file of the binding without its last line break, or `None` if it is absent or empty.
fn entry(binding: &Path, name: &str) -> Result<Option<String>, SettingsError> {
    let path = binding.join(name);
    match fs::read_to_string(&path) {
        Ok(text) => {
            let text = text.trim_end_matches(['\r', '\n']);
            Ok((!text.is_empty()).then(|| text.to_owned()))
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(SettingsError::Binding { path, source }),
    }
}

fn validate(config: &CacheConfig) -> Result<(), String> {
    let Limits {
        clients,
        client_bytes,
        total_bytes,
    } = config.limits;
    let (client_bytes, total_bytes) = (client_bytes as u64, total_bytes as u64);
    within("limits.clients", clients as u64, 1, 1_000_000)?;
    let field = "limits.clientBytes";
    within(field, client_bytes, CLIENT_BYTES_MIN, CLIENT_BYTES_MAX)?;
    within("limits.totalBytes", total_bytes, client_bytes, 1 << 40)?;
    let Timeouts {
        reply_millis,
        retry_millis,
        slow_client_millis,
        drain_pause_millis,
        drain_millis,
    } = config.timeouts;
    for (field, millis, min) in [
        ("timeouts.replyMillis", reply_millis, 100),
        ("timeouts.retryMillis", retry_millis, 0),
        ("timeouts.slowClientMillis", slow_client_millis, 100),
        ("timeouts.drainPauseMillis", drain_pause_millis, 0),
        ("timeouts.drainMillis", drain_millis, 0),
    ] {
        within(field, millis.0, min, MILLIS_MAX)?;
    }
    config.near_cache.as_ref().map_or(Ok(()), validate_near)
}

fn validate_near(near: &NearCache) -> Result<(), String> {
    let NearCache {
        max_bytes,
        max_age_millis,
        classes,
        warming,
    } = near;
    within("nearCache.maxBytes", *max_bytes as u64, 1 << 16, 1 << 40)?;
    within("nearCache.maxAgeMillis", max_age_millis.0, 100, MILLIS_MAX)?;
    let field = "the length of nearCache.classes";
    within(field, classes.len() as u64, 1, CLASSES_MAX as u64)?;
    for (index, class) in classes.iter().enumerate() {
        let field = |name| format!("nearCache.classes[{index}].{name}");
        within(&field("ttlMillis"), class.ttl_millis.0, 0, TTL_MILLIS_MAX)?;
        let stale = class.stale_millis.map_or(0, |millis| millis.0);
        within(&field("staleMillis"), stale, 0, MILLIS_MAX)?;
        if classes[..index].iter().any(|c| c.prefix == class.prefix) {
            return Err(format!("{} is used twice; remove one", field("prefix")));
        }
    }
    if let Some(warming) = warming {
        if warming.path.is_some() == warming.key.is_some() {
            return Err("nearCache.warming needs either path or key; set one of them".to_owned());
        }
        if let Some(key) = &warming.key {
            let field = "the length of nearCache.warming.key";
            within(field, key.len() as u64, 1, 256)?;
        }
        within("nearCache.warming.reads", warming.reads as u64, 1, 100_000)?;
        let rate = warming.reads_per_second.into();
        within("nearCache.warming.readsPerSecond", rate, 1, 100_000)?;
    }
    Ok(())
}

fn within(field: &str, value: u64, min: u64, max: u64) -> Result<(), String> {
    if (min..=max).contains(&value) {
        return Ok(());
    }
    Err(format!("{field} is {value}; use {min} to {max}"))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_value_outside_of_its_bounds_is_named_with_them() {
        let classes = [json!({"prefix": "", "ttlMillis": 1})];
        let near = json!({"maxBytes": 1 << 20, "maxAgeMillis": 5, "classes": classes});
        let config = json!({"bindingPath": "/binding", "nearCache": near});
        assert_eq!(
            validate(&serde_json::from_value(config).unwrap()).unwrap_err(),
            "nearCache.maxAgeMillis is 5; use 100 to 86400000"
        );
    }

    #[test]
    fn warming_has_exactly_one_place() {
        for (path, key, is_valid) in [
            (Some("reads"), None, true),
            (None, Some("reads"), true),
            (None, Some(""), false),
            (None, None, false),
            (Some("reads"), Some("reads"), false),
        ] {
            let warming = json!({"path": path, "key": key, "reads": 1, "readsPerSecond": 1});
            let classes = [json!({"prefix": "", "ttlMillis": 1})];
            let near = json!({"maxBytes": 1 << 20, "classes": classes, "warming": warming});
            let result = validate_near(&serde_json::from_value(near).unwrap());
            assert_eq!(result.is_ok(), is_valid, "{warming}");
        }
    }

    #[test]
    fn only_the_whole_password_is_accepted() {
        let credentials = Credentials {
            username: "app".to_owned(),
            password: "secret".to_owned(),
        };
        assert!(credentials.accepts(b"app", b"secret"));
        assert!(credentials.accepts(b"default", b"secret"));
        assert!(!credentials.accepts(b"other", b"secret"));
        for wrong in ["", "secre", "secreT", "secretsecret"] {
            assert!(!credentials.accepts(b"app", wrong.as_bytes()), "{wrong}");
        }
    }
}
