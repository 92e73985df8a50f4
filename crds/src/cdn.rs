//! Shared caches in front of a route: a CDN, and the cache of the edge.

use orlop_contract::api::PurgeFormat;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Duration, rules};

/// Caching of responses in a CDN and in the edge. Requests with `Authorization` or cookies, and
/// responses with `Set-Cookie`, `private` or `no-store`, are never shared.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "!has(self.edgeTtl) || !has(self.purge)",
    "message": "`edgeTtl` must not be set with `purge`, because the cache of the edge cannot be purged"
}]))]
pub struct Cdn {
    /// Time for which a CDN uses a response, in whole seconds.
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "8760h")))]
    pub ttl: Duration,
    /// Time after `ttl` in which a CDN uses a response while it requests a new one. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "8760h")))]
    pub stale_while_revalidate: Option<Duration>,
    /// Time after `ttl` in which a CDN uses a response if the application fails. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "8760h")))]
    pub stale_if_error: Option<Duration>,
    /// Surrogate keys of all responses, in addition to those that the component sends. Default:
    /// none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        inner(length(min = 1, max = 64), regex(pattern = rules::HEADER_WORD))
    )]
    pub keys: Vec<String>,
    /// Time for which each replica of the edge uses a response, in whole seconds. Simultaneous
    /// readers share one request to the component. Responses are buffered. Default: none, and the
    /// edge stores nothing.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "1h")))]
    pub edge_ttl: Option<Duration>,
    /// CDN from which each write removes the responses that it changes. Only for the routes of an
    /// API, and equal in all routes that have it. Default: none, and responses expire.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub purge: Option<Purge>,
}

/// Endpoint of a CDN that removes responses by their surrogate keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Purge {
    /// Format of the requests. `Fastly`: `surrogate_keys` in the body and the token in
    /// `Fastly-Key`. `Cloudflare`: `tags` in the body and a bearer token.
    pub format: PurgeFormat,
    /// Secret with the keys `url` and `token`. A change of their values is released as a new
    /// revision.
    #[schemars(length(min = 1, max = 253), regex(pattern = rules::SUBDOMAIN))]
    pub secret_name: String,
}

/// Surrogate keys and purges of an API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ApiCdn {
    /// CDN from which each write removes the responses that it changes. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub purge: Option<Purge>,
}
