//! Configuration of `orlop-api`: a JSON file at [`CONFIG_PATH`] and environment variables.

mod auth;
pub mod graphql;
mod rates;

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    address::Range,
    types::{Model, Problem, Problems, Type, check_callers, validate},
};
pub use auth::{
    ADMINISTRATOR_ROLE, Algorithm, Auth, EMAIL_FIELD, ISSUER_URL, Issuer, ROLE_FIELD, TOKEN_MEMBER,
    VERIFIED_FIELD,
};
pub use graphql::Graphql;
pub use rates::{Method, Per, Rate, WithoutCache};

/// Path of the mounted configuration file.
pub const CONFIG_PATH: &str = "/etc/orlop/api/api.json";
/// Port of the API.
pub const PORT: u16 = 8080;
/// Environment variable with the address of the database:
/// `postgres://user:password@host:port/database`. Required.
pub const DATABASE_URL: &str = "DATABASE_URL";
/// Optional variable with the URL of the database's standbys.
pub const DATABASE_READ_URL: &str = "DATABASE_READ_URL";
/// Environment variable with the address of a cache server or of any node of a cluster:
/// `redis://user:password@host:port`. Default: no cache.
pub const REDIS_URL: &str = "REDIS_URL";
/// Environment variable with the addresses of a cluster's nodes: `host:port`, separated by commas.
/// The credentials are those of [`REDIS_URL`].
pub const REDIS_NODES: &str = "REDIS_NODES";
/// Optional variable that replaces [`REDIS_URL`] if that leads to a proxy. A proxy hides failovers,
/// which the API must notice.
pub const REDIS_DIRECT_URL: &str = "REDIS_DIRECT_URL";
/// Optional variable with the certificate of a private authority for `rediss://`, in PEM.
pub const REDIS_CA: &str = "REDIS_CA";
/// Environment variable with the address of the broker: `amqp://user:password@host:port/vhost`.
/// Required if a type declares events.
pub const AMQP_URL: &str = "AMQP_URL";
/// Environment variable with the URL to which purge requests are sent. Required with
/// [`Cdn::purge`].
pub const PURGE_URL: &str = "CDN_PURGE_URL";
/// Environment variable with the token of purge requests. Required with [`Cdn::purge`].
pub const PURGE_TOKEN: &str = "CDN_PURGE_TOKEN";
/// Environment variable with the email address of the first administrator.
pub const ADMINISTRATOR_EMAIL: &str = "ADMINISTRATOR_EMAIL";
/// Environment variable with the password of the first administrator.
pub const ADMINISTRATOR_PASSWORD: &str = "ADMINISTRATOR_PASSWORD";

/// Number of objects of a page without `limit`.
pub const LIMIT_DEFAULT: u32 = 50;
/// Maximum number of objects of a page or of an included list.
pub const LIMIT_MAX: u32 = 200;
/// Maximum number of sort fields. Further ones rarely change the order.
pub const SORT_MAX: usize = 3;
/// Maximum number of values of one `in`, so that a URL stays below the usual 8 KiB.
pub const IN_MAX: usize = 100;
/// Maximum number of groups of one read. More are a list, and no summary.
pub const GROUPS_MAX: u32 = 1000;
/// Maximum number of characters of a search. Each word is looked up in the index.
pub const SEARCH_CHARS_MAX: usize = 200;
/// Maximum number of objects of an import, and of writes of a transaction. Each needs a few statements,
/// and all must end within the time of a request.
pub const WRITES_MAX: u16 = 500;
/// Maximum number of included relations. Each is a subquery for every row.
pub const INCLUDES_MAX: usize = 16;
/// Default for the maximum number of levels of `include`.
pub const REST_DEPTH: usize = 3;
/// Maximum number of parts in one body, at all depths together. Each is a row of one statement.
pub const PARTS_MAX: usize = 500;
/// Length of a password. The minimum is that of NIST SP 800-63B-3.
pub const PASSWORD_CHARS: std::ops::RangeInclusive<usize> = 8..=256;

/// The termination message of an API whose types do not fit the stored data.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Refusal {
    /// Each names a table or an index, the cause and the fix.
    pub refused_changes: Vec<String>,
}

/// The configuration of one API.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ApiConfig {
    /// Name of the API in its OpenAPI document.
    pub name: String,
    /// Path prefix of all collections, such as `/api`. It starts with a slash and does not end with
    /// one. Default: empty.
    #[serde(default)]
    pub base_path: String,
    /// Database schema of the tables. It is created if it does not exist.
    pub schema: String,
    /// Declared types.
    pub types: Vec<Type>,
    /// Classes of the cache. Default: none, and nothing is cached.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub cache_classes: Vec<CacheClass>,
    /// Surrogate keys and purges. Default: none, and responses have no keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cdn: Option<Cdn>,
    /// Limits of requests. Default: see [`ApiLimits`].
    #[serde(default)]
    pub limits: ApiLimits,
    /// Accepted tokens. Default: none, and every caller is anonymous.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auth: Option<Auth>,
    /// Settings of GraphQL. Default: none, and the API serves only REST.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub graphql: Option<Graphql>,
    /// URLs of the services that answer fields of GraphQL, by their names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub services: BTreeMap<String, String>,
}

/// Lifetime of the cache entries of one class.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct CacheClass {
    /// Name that types refer to.
    pub name: String,
    /// Prefix of its keys, such as `product:`.
    pub prefix: String,
    /// Maximum lifetime of an entry, in seconds.
    pub ttl_seconds: u32,
}

/// Surrogate keys of the responses, and their purge after writes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Cdn {
    /// Key of all responses, and the start of all other keys.
    pub key_prefix: String,
    /// Format of the purge requests. Default: none, and nothing is purged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub purge: Option<PurgeFormat>,
}

/// Format of a purge request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum PurgeFormat {
    Fastly,
    Cloudflare,
}

/// Limits of requests and of the resources that they use.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct ApiLimits {
    /// Maximum size of a request body, in bytes. Larger bodies are answered with 413.
    /// Default: 262,144.
    pub body_bytes: u32,
    /// Maximum duration of a request, in milliseconds. A longer one is answered with 503. Default:
    /// 12,000, so that a request outlasts a switchover of the database.
    pub request_millis: u32,
    /// Maximum duration of one SQL statement, in milliseconds. Default: 4,000.
    pub statement_millis: u32,
    /// Maximum number of database connections for the requests of one replica. Default: 10.
    pub connections: u16,
    /// Time that a stopping replica waits for requests in progress, in seconds. Default: 20.
    pub drain_seconds: u16,
    /// Time that the response to an `Idempotency-Key` is kept, in hours. Default: 24.
    pub idempotency_hours: u16,
    /// Maximum number of levels of relations in a read. Default: 3 for REST, and 6 for GraphQL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub depth: Option<u32>,
    /// Maximum number of objects that a read could return. Default: none for REST, and 50,000 for
    /// GraphQL.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cost: Option<u32>,
    /// Maximum number of writes of a request to `/transaction`. Default: that route does not exist.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub transaction_writes: Option<u32>,
    /// Limits on the number of requests. Default: none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rates: Vec<Rate>,
    /// Behaviour of the rates without the cache. Default: each replica counts on its own.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub without_cache: Option<WithoutCache>,
    /// Proxies in `X-Forwarded-For`, as addresses or ranges. Default: all private addresses.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub trusted_proxies: Vec<String>,
}

impl Default for ApiLimits {
    fn default() -> Self {
        Self {
            // An object has at most 48 fields, and most values are short.
            body_bytes: 256 * 1024,
            // Shorter than the timeout of most clients, so that they see the 503.
            request_millis: 12_000,
            statement_millis: 4_000,
            // Two replicas of two revisions stay below PostgreSQL's default of 100 connections.
            connections: 10,
            drain_seconds: 20,
            idempotency_hours: 24,
            depth: None,
            cost: None,
            transaction_writes: None,
            rates: Vec::new(),
            without_cache: None,
            trusted_proxies: Vec::new(),
        }
    }
}

impl ApiConfig {
    /// Validates the configuration and builds the model of its types.
    ///
    /// # Errors
    /// All problems.
    pub fn validate(&self) -> Result<Model, Vec<Problem>> {
        let mut problems = Problems::default();
        self.check_settings(&mut problems);
        let model = validate(&self.types).map_err(|found| {
            let own = problems.found.drain(..);
            own.chain(found).collect::<Vec<_>>()
        })?;
        check_callers(&model, self.auth.is_some(), &mut problems);
        if let Some(auth) = &self.auth {
            auth.check(&model, &mut problems);
        }
        let users = self.auth.as_ref().and_then(|auth| auth.users_in(&model));
        auth::check_token_events(&model, users, &mut problems);
        if let Some(graphql) = &self.graphql {
            graphql.check(&model, self.limits.request_millis, &mut problems);
        }
        for rate in &self.limits.rates {
            rate.check(&model, self.auth.is_some(), &mut problems);
        }
        let mut proxies = self.limits.trusted_proxies.iter();
        if let Some(proxy) = proxies.find(|it| Range::parse(it).is_none()) {
            let message = format!("`{proxy}` must be an IP address or a range of addresses");
            problems.add("limits.trustedProxies", message);
        }
        if problems.found.is_empty() {
            Ok(model)
        } else {
            Err(problems.found)
        }
    }

    fn check_settings(&self, problems: &mut Problems) {
        let mut add = |path: String, message: &str| problems.add(path, message);
        if !is_base_path(&self.base_path) {
            add(
                "basePath".into(),
                "must be empty or a path of lower-case letters, digits and dashes, such as `/api`",
            );
        }
        if !is_schema(&self.schema) {
            add(
                "schema".into(),
                "must be at most 60 lower-case letters, digits and underscores and start with a letter, not with `pg_`",
            );
        }
        if self.cdn.as_ref().is_some_and(|it| !is_key(&it.key_prefix)) {
            add(
                "cdn.keyPrefix".into(),
                "must be 1 to 63 lower-case letters, digits and dashes",
            );
        }
        let mut names = BTreeSet::new();
        for class in &self.cache_classes {
            let path = format!("cacheClasses[{}]", class.name);
            if !names.insert(class.name.as_str()) {
                add(path.clone(), "is listed twice");
            }
            if class.prefix.is_empty() || class.ttl_seconds == 0 {
                add(path, "must have a prefix and a TTL of at least one second");
            }
        }
        for declared in &self.types {
            // Without classes there is no cache, and `cache` of a type has no effect.
            if let Some(cache) = &declared.cache
                && !names.is_empty()
                && !names.contains(cache.class.as_str())
            {
                add(
                    format!("types[{}].cache.class", declared.name),
                    "must be a class of the cache",
                );
            }
        }
    }
}

fn is_base_path(path: &str) -> bool {
    let Some(segments) = path.strip_prefix('/') else {
        return path.is_empty();
    };
    path.len() <= 100
        && segments.split('/').all(|segment| {
            !segment.is_empty()
                && segment
                    .bytes()
                    .all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-')
        })
}

fn is_key(key: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
    (1..=63).contains(&key.len()) && key.bytes().all(is_plain)
}

fn is_schema(schema: &str) -> bool {
    schema.len() <= 60
        && !schema.starts_with("pg_")
        && schema.starts_with(|first: char| first.is_ascii_lowercase())
        && schema
            .bytes()
            .all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'_')
}

#[cfg(test)]
mod tests;
