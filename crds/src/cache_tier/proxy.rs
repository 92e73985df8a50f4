//! The proxy of a cache and its near cache.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Duration, Quantity, pod::Resources, rules};

/// Proxy that presents the nodes as one plain server.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.tls) || !has(self.replicas) || self.replicas > 0",
    "message": "`tls` needs pods of the proxy, so `replicas` must not be 0"
}]))]
pub struct CacheProxy {
    /// Number of pods. With 0, the address of the cache leads to the nodes, and clients must
    /// support Redis Cluster. Default: 2.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 16))]
    pub replicas: Option<i32>,

    /// Container image. Default: the image that Orlop provides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: Option<String>,

    /// Size of the near cache of each pod. Only classes with `nearCache` use it. Default: 64Mi.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("1Mi", "16Gi")))]
    pub memory: Option<Quantity>,

    /// Longest time for which the near cache returns a value after it was replaced. Default: 1s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("100ms", "1m")))]
    pub max_age: Option<Duration>,

    /// TLS between the clients and the proxy. The binding then has a `rediss://` address. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tls: Option<CacheTls>,

    /// CPU and memory of each pod. Default: requests of 20m CPU and of 32Mi plus the near cache,
    /// and a memory limit of 384Mi plus the near cache.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,
}

impl CacheProxy {
    pub const DEFAULT_REPLICAS: i32 = 2;
    pub const DEFAULT_MEMORY: &str = "64Mi";
    pub const DEFAULT_MAX_AGE_MILLIS: u64 = 1_000;

    #[must_use]
    pub fn replicas(&self) -> i32 {
        self.replicas.unwrap_or(Self::DEFAULT_REPLICAS)
    }

    #[must_use]
    pub fn memory(&self) -> Quantity {
        self.memory
            .clone()
            .unwrap_or_else(|| Quantity::new(Self::DEFAULT_MEMORY))
    }
}

/// TLS between the clients and the proxy.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CacheTls {
    /// Secret with `tls.crt` and `tls.key` for the host in `status.endpoint`. Its key `ca.crt` is
    /// copied to the binding.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub secret_name: String,

    /// Whether clients may still connect without TLS. Use `Allow` while the clients of an existing
    /// cache change over. Default: `Refuse`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plaintext: Option<Plaintext>,
}

/// Whether clients may connect without TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum Plaintext {
    Refuse,
    Allow,
}

/// Use of the proxy's memory for the keys of one class.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct NearCache {
    /// Time after which the proxy reads an unchanged value again. Default: `ttl` of the class.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("100ms", "8760h")))]
    pub ttl: Option<Duration>,

    /// Time for which the proxy returns an outdated value while it reads the new one. It adds to
    /// `proxy.maxAge`. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1ms", "1h")))]
    pub stale: Option<Duration>,
}
