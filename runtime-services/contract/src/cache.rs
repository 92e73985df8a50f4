//! Configuration of `orlop-cache`, and what else it shares with the operator and the API.

pub mod cluster_nodes;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{url::Schemes, worker::Millis};

/// Path of the [`CacheConfig`], a JSON file.
pub const CONFIG_PATH: &str = "/etc/orlop/cache/cache.json";

/// Port on which the proxy serves clients.
pub const PORT: u16 = 6379;

/// Schemes of the URL of a cache.
pub const SCHEMES: Schemes = [("redis", PORT), ("rediss", PORT)];

/// Key of a binding with the URL of an external cache itself. `uri` can lead to a proxy instead.
pub const DIRECT_URI: &str = "direct-uri";
/// Key of a binding with the certificate of a private authority for [`DIRECT_URI`].
pub const DIRECT_AUTHORITY: &str = "direct-ca.crt";

/// Largest number of classes. A server compares each written key with each prefix.
pub const CLASSES_MAX: usize = 64;

/// Command of the proxy that lists the most used keys. A further argument is their number.
///
/// The reply is an array of pairs: the key, and its estimated number of commands in the last 30 to
/// 60 seconds.
pub const HOT_KEYS_COMMAND: [&str; 2] = ["ORLOP", "HOTKEYS"];

/// Largest number of keys in the reply to [`HOT_KEYS_COMMAND`].
pub const HOT_KEYS_MAX: usize = 100;

/// Longer keys are counted by their start.
pub const HOT_KEY_BYTES_MAX: usize = 256;

/// Gauge of the proxy that is 1 for ten minutes after a [`Conflict`], which is its label `reason`.
pub const RECENT_CONFLICTS_METRIC: &str = "orlop_cache_recent_conflicts";

/// A command that works on a plain server, but not on a cluster: one with keys of several slots,
/// `SELECT` of another database than 0, or a script without keys that searches for keys.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[schemars(inline)]
pub enum Conflict {
    CrossSlot,
    Database,
    KeylessScript,
}

impl Conflict {
    pub const ALL: [Self; 3] = [Self::CrossSlot, Self::Database, Self::KeylessScript];

    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::CrossSlot => "CrossSlot",
            Self::Database => "Database",
            Self::KeylessScript => "KeylessScript",
        }
    }
}

/// Configuration of a proxy. Only `bindingPath` is required.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CacheConfig {
    /// Folder with the files of a binding: `nodes`, or `host` and `port`, and optionally `username`
    /// and `password`. Clients authenticate with the same credentials. With the file
    /// [`DIRECT_URI`], the proxy takes the server and its own credentials from that URL.
    pub binding_path: String,
    /// `host:port` of Sentinels that watch one primary. A name can have several addresses. Absent:
    /// each server that says that it is a primary is believed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sentinels: Vec<String>,
    /// Absent: clients cannot use TLS.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<Tls>,
    /// Absent: every read goes to a server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub near_cache: Option<NearCache>,
    #[serde(default)]
    pub limits: Limits,
    #[serde(default)]
    pub timeouts: Timeouts,
}

/// TLS for clients. It has the same port as connections without TLS.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Tls {
    /// Folder with the files `tls.crt` and `tls.key`.
    pub path: String,
    /// Whether clients on other hosts may also connect without TLS.
    #[serde(default)]
    pub allows_plaintext: bool,
}

/// Replies that the proxy keeps in its memory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct NearCache {
    /// Size of all keys, requests and replies, with an estimate of their overhead.
    pub max_bytes: usize,
    /// Longest time for which a replaced value is returned after the write was acknowledged to a
    /// client of a server or of another proxy. Default: 1 s.
    #[serde(default = "default_max_age")]
    pub max_age_millis: Millis,
    /// A key belongs to the class with the longest matching prefix. Other keys are not cached.
    pub classes: Vec<KeyClass>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warming: Option<Warming>,
}

fn default_max_age() -> Millis {
    Millis(1000)
}

/// Keys with a common prefix.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct KeyClass {
    /// The empty prefix matches all keys.
    pub prefix: String,
    /// Time after which an unchanged value is read again. 0 excludes the keys from the near cache.
    pub ttl_millis: Millis,
    /// Time for which an outdated reply is returned while the new one is read. It adds to
    /// [`NearCache::max_age_millis`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stale_millis: Option<Millis>,
}

/// Repetition of the most frequent reads of the previous run.
///
/// The proxy reads their list at its start and writes it in its drain, a key also once a minute.
/// The list contains no values. Exactly one of `path` and `key` is required.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Warming {
    /// File with the list of reads.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// Key in the cluster with the list of reads. It has an expiry, and all proxies can share it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// Largest number of reads in the list.
    pub reads: usize,
    pub reads_per_second: u32,
}

/// Limits of clients and of their buffers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Limits {
    /// Number of connections of clients.
    pub clients: usize,
    /// Size of one request, transaction or reply, and of the replies that a client has not read.
    pub client_bytes: usize,
    /// Size of the buffers of all clients. Above it, the largest clients are disconnected.
    pub total_bytes: usize,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            clients: 10_000,
            client_bytes: 64 << 20,
            total_bytes: 256 << 20,
        }
    }
}

/// Limits of waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Timeouts {
    /// Time for which a server may be silent while it owes a reply.
    pub reply_millis: Millis,
    /// Time for which a command that no server has executed is sent again.
    pub retry_millis: Millis,
    /// Time for which a client may read none of its replies, or stay without authentication.
    pub slow_client_millis: Millis,
    /// Time after SIGTERM in which the proxy is not ready but still accepts clients.
    pub drain_pause_millis: Millis,
    /// Time after the pause in which the clients get their remaining replies.
    pub drain_millis: Millis,
}

impl Default for Timeouts {
    fn default() -> Self {
        Self {
            reply_millis: Millis(10_000),
            retry_millis: Millis(15_000),
            slow_client_millis: Millis(60_000),
            drain_pause_millis: Millis(0),
            drain_millis: Millis(10_000),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn absent_fields_have_defaults_and_unknown_fields_are_refused() {
        let text = r#"{"bindingPath": "/binding", "limits": {"clients": 5}}"#;
        let config: CacheConfig = serde_json::from_str(text).unwrap();
        assert_eq!(config.limits.clients, 5);
        assert_eq!(config.limits.client_bytes, Limits::default().client_bytes);
        assert_eq!(config.near_cache, None);
        let unknown = r#"{"bindingPath": "/binding", "limits": {"client": 5}}"#;
        assert!(serde_json::from_str::<CacheConfig>(unknown).is_err());
    }
}
