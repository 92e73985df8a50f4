//! APIs with declared types. The API runtime stores their objects in a database and serves them
//! over HTTP.

use orlop_contract::types::Publish;
use orlop_contract::{
    api::{ApiConfig, ApiLimits, Auth, Graphql, Per, Rate, WRITES_MAX, WithoutCache},
    types::{COLUMN_NAME, TYPES_MAX, Type},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{Duration, Quantity, rules};

/// Declared types of an API and the data services that it uses.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Api {
    /// Name of the DatabaseTier that stores all objects. In an AppPlatform, name of the component.
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub database: String,

    /// Schema of the tables in that database. Set it when you rename an API, so that the API keeps
    /// its objects and users. Default: the name of the API, with underscores for dashes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 60), regex(pattern = COLUMN_NAME))]
    pub schema: Option<String>,

    /// Name of the CacheTier for the types with `cache` and for rate limits. In an AppPlatform, name
    /// of the component. Default: none, and all reads go to the database.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub cache: Option<String>,

    /// Path prefix of all collections, for example `/api`. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 2, max = 100), regex(pattern = rules::BASE_PATH))]
    pub base_path: Option<String>,

    /// Types of the objects that the API stores and serves.
    #[schemars(
        length(min = 1, max = TYPES_MAX),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub types: Vec<Type>,

    /// Tokens that identify callers for the access rules. Default: every caller is `anonymous`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub auth: Option<Auth>,

    /// Limits of requests. Default: the defaults of its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub limits: Option<RequestLimits>,

    /// Serves the types with GraphQL too, at `/graphql` below the base path. Default: only REST.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub graphql: Option<Graphql>,
}

/// Limits of the requests to an API.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RequestLimits {
    /// Maximum size of a body, from 1Ki to 8Mi. Default: 256Ki.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::quantity_between("1Ki", "8Mi")))]
    pub body_size: Option<Quantity>,

    /// Maximum duration of a request, from 1s to 5m. An SQL statement gets a third of it.
    /// Default: 12s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "5m")))]
    pub timeout: Option<Duration>,

    /// Maximum number of levels of relations in a read. Default: 3 for REST, and 6 for GraphQL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 10))]
    pub depth: Option<i32>,

    /// Maximum number of objects that a read could return if all its lists were full. Default: none
    /// for REST, and 50,000 for GraphQL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1_000_000))]
    pub cost: Option<i32>,

    /// Maximum number of writes of a request to `/transaction`, to which the rates of collections do
    /// not apply. Default: that route does not exist.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = WRITES_MAX))]
    pub transaction_writes: Option<i32>,

    /// Limits on the number of requests. A request must be within all that apply. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 16),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub rates: Vec<Rate>,

    /// What happens while the rates cannot be counted in the cache. `Local`: each replica counts on
    /// its own. `Allow`: requests are not limited. `Refuse`: they get status 503. Default: `Local`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub without_cache: Option<WithoutCache>,

    /// Addresses of the proxies in `X-Forwarded-For`. The last other one is the client.
    /// Default: `edge.trustedProxies` of the AppPlatform, or else all private addresses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        inner(length(min = 2, max = 43), regex(pattern = rules::ADDRESS_RANGE))
    )]
    pub trusted_proxies: Vec<String>,
}

impl RequestLimits {
    fn config(self) -> ApiLimits {
        let Self {
            body_size,
            timeout,
            depth,
            cost,
            transaction_writes,
            rates,
            without_cache,
            trusted_proxies,
        } = self;
        let defaults = ApiLimits::default();
        let body_bytes = body_size.and_then(|size| u32::try_from(size.units()?).ok());
        let request_millis = timeout.and_then(|timeout| u32::try_from(timeout.as_millis()).ok());
        let request_millis = request_millis.unwrap_or(defaults.request_millis);
        ApiLimits {
            body_bytes: body_bytes.unwrap_or(defaults.body_bytes),
            request_millis,
            statement_millis: request_millis / 3,
            depth: depth.map(i32::unsigned_abs),
            cost: cost.map(i32::unsigned_abs),
            transaction_writes: transaction_writes.map(i32::unsigned_abs),
            rates,
            without_cache,
            trusted_proxies,
            ..defaults
        }
    }
}

impl Api {
    /// Configuration of the runtime, without what depends on other objects. `name` is that of the
    /// component.
    #[must_use]
    pub fn config(&self, name: &str) -> ApiConfig {
        ApiConfig {
            name: name.to_owned(),
            base_path: self.base_path.clone().unwrap_or_default(),
            schema: self.schema(name),
            types: self.types.clone(),
            limits: self.limits.clone().unwrap_or_default().config(),
            auth: self.auth.clone(),
            graphql: self.graphql.clone(),
            ..ApiConfig::default()
        }
    }

    /// Schema of the tables. `name` is that of the component.
    #[must_use]
    pub fn schema(&self, name: &str) -> String {
        let derived = || name.replace('-', "_");
        self.schema.clone().unwrap_or_else(derived)
    }

    /// Whether it counts the requests or the failed logins of each client.
    #[must_use]
    pub fn counts_clients(&self) -> bool {
        let mut rates = self.limits.iter().flat_map(|limits| &limits.rates);
        rates.any(|rate| rate.per != Some(Per::Route))
            || self.auth.as_ref().is_some_and(|auth| auth.users.is_some())
    }

    /// Names of the services that answer fields of GraphQL. A name can occur several times.
    pub fn services(&self) -> impl Iterator<Item = &str> {
        let fields = self.graphql.iter().flat_map(|graphql| &graphql.fields);
        fields.map(|field| field.remote.service.as_str())
    }

    /// Where its events go.
    pub fn destinations(&self) -> impl Iterator<Item = &Publish> {
        let events = self.types.iter().flat_map(|declared| &declared.events);
        events.map(|event| &event.publish)
    }

    /// Whether some of its events go to topics of a Kafka.
    #[must_use]
    pub fn has_topics(&self) -> bool {
        self.destinations().any(|it| it.topic.is_some())
    }
}
