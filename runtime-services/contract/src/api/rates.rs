//! Rate limits of an API.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Duration, URL_PATH,
    types::{LABEL, Model, Problems},
};

/// Limit on the number of requests in a time, counted over all replicas.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Rate {
    /// Name of the limit in headers and metrics.
    #[schemars(length(min = 1, max = 40), regex(pattern = LABEL))]
    pub name: String,
    /// Number of requests that are allowed in one window.
    #[schemars(range(min = 1, max = 1_000_000_000))]
    pub requests: i32,
    /// Length of the window, in whole seconds from 1s to 24h.
    pub window: Duration,
    /// `Client`: each address has its own count. `User`: each user has one, and so has each address
    /// without a token. `Route`: all requests share one. Default: `Client`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per: Option<Per>,
    /// Path below the base path whose requests count, such as `/orders`. Default: all paths.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 100), regex(pattern = URL_PATH))]
    pub path: Option<String>,
    /// Methods that count. `GET` includes `HEAD`. Default: all methods.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 4), extend("x-kubernetes-list-type" = "set"))]
    pub methods: Vec<Method>,
}

/// Who has a count of their own.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum Per {
    #[default]
    Client,
    User,
    Route,
}

/// Method of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
#[schemars(inline)]
pub enum Method {
    Get,
    Post,
    Patch,
    Delete,
}

/// What a replica does with its rate limits while it cannot count in the cache.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum WithoutCache {
    #[default]
    Local,
    Allow,
    Refuse,
}

impl Rate {
    pub(super) fn check(&self, model: &Model, has_auth: bool, problems: &mut Problems) {
        let at = format!("limits.rates[{}]", self.name);
        let millis = self.window.as_millis();
        if !(1000..=24 * 3_600_000).contains(&millis) || !millis.is_multiple_of(1000) {
            problems.add(
                format!("{at}.window"),
                "must be whole seconds from 1s to 24h",
            );
        }
        let first = self.path.as_deref().and_then(|path| path.split('/').nth(1));
        if first.is_some_and(|it| {
            !["", "auth", "graphql", "openapi.json", "transaction"].contains(&it)
                && model.by_path(it).is_none()
        }) {
            let message = "must be a path of the API without its base path, such as `/auth` or that of a collection";
            problems.add(format!("{at}.path"), message);
        }
        if self.requests < 1 {
            problems.add(format!("{at}.requests"), "must be at least 1");
        }
        if self.per == Some(Per::User) && !has_auth {
            problems.add(format!("{at}.per"), "`User` is allowed only with `auth`");
        }
    }
}
