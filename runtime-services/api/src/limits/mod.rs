//! Rate limits, with the headers of draft-ietf-httpapi-ratelimit-headers.

mod client;
mod counters;

use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, Method};
use orlop_contract::api::{self, ApiConfig, Per, Rate, WithoutCache};
use prometheus_client::{
    metrics::{counter::Counter, family::Family},
    registry::Registry,
};

use crate::{access::Caller, cache::Address, problem::Problem, request::etag};
pub(crate) use client::{Client, Proxies};
use counters::{Count, Local, Shared};

#[derive(Debug)]
pub(crate) struct Limiter {
    /// Those of routes are last, so that a refused client does not use up what all share.
    rates: Vec<Rate>,
    name: String,
    base_path: String,
    shared: Option<Shared>,
    local: Local,
    without_cache: WithoutCache,
    refused: Family<[(&'static str, String); 1], Counter>,
    uncounted: Counter,
}

/// The rates that apply to a request, with their counts.
#[derive(Debug, Default)]
pub(crate) struct Usage<'a>(Vec<(&'a Rate, Count)>);

impl Limiter {
    /// Does not connect yet.
    pub(crate) fn new(
        settings: &ApiConfig,
        cache: Option<Address>,
        registry: &mut Registry,
    ) -> Self {
        let mut rates = settings.limits.rates.clone();
        rates.sort_by_key(|rate| rate.per == Some(Per::Route));
        let limiter = Self {
            shared: cache.filter(|_| !rates.is_empty()).map(Shared::new),
            rates,
            name: settings.name.clone(),
            base_path: settings.base_path.clone(),
            local: Local::default(),
            without_cache: settings.limits.without_cache.unwrap_or_default(),
            refused: Family::default(),
            uncounted: Counter::default(),
        };
        registry.register(
            "orlop_api_limited_requests",
            "Requests that a rate limit has refused",
            limiter.refused.clone(),
        );
        registry.register(
            "orlop_api_rate_cache_failures",
            "Counts of rate limits that the cache has not taken",
            limiter.uncounted.clone(),
        );
        limiter
    }

    /// Tries once to connect, so that the first requests of a new replica are counted too.
    pub(crate) async fn connect(&self) {
        if let Some(shared) = &self.shared {
            shared.check().await;
        }
    }

    /// Keeps the connection to the cache. Without one it returns, otherwise never.
    pub(crate) async fn monitor(&self) {
        if let Some(shared) = &self.shared {
            shared.monitor().await;
        }
    }

    /// Counts a request, and adds the counts to `usage`.
    ///
    /// # Errors
    /// If the request is above a limit, or must not pass without a count.
    pub(crate) async fn count<'a>(
        &'a self,
        (method, path): (&Method, &str),
        caller: &Caller,
        client: impl Fn() -> Client,
        usage: &mut Usage<'a>,
    ) -> Result<(), Problem> {
        let path = path.strip_prefix(self.base_path.as_str()).unwrap_or(path);
        for rate in self.rates.iter().filter(|rate| applies(rate, method, path)) {
            let who = match (rate.per.unwrap_or_default(), caller.identity()) {
                (Per::Route, _) => String::new(),
                (Per::User, Some(identity)) => etag::fingerprint(identity.subject.as_bytes()),
                (Per::User | Per::Client, _) => client().to_string(),
            };
            let Some(count) = self.count_one(rate, &who).await? else {
                continue;
            };
            usage.0.push((rate, count));
            if count.requests > u64::from(rate.requests.unsigned_abs()) {
                self.refused
                    .get_or_create(&[("limit", rate.name.clone())])
                    .inc();
                let Rate {
                    name,
                    requests,
                    window,
                    ..
                } = rate;
                let detail = format!("The limit `{name}` allows {requests} requests in {window}.");
                return Err(Problem::too_many(detail, count.rest));
            }
        }
        Ok(())
    }

    async fn count_one(&self, rate: &Rate, who: &str) -> Result<Option<Count>, Problem> {
        // With the window in the key, a shorter one applies at once.
        let key = format!(
            "orlop-rate:{}:{}:{}:{who}",
            self.name, rate.name, rate.window
        );
        let window = Duration::from_millis(rate.window.as_millis());
        if let Some(shared) = &self.shared {
            if let Some(count) = Box::pin(shared.count(&key, window)).await {
                return Ok(Some(count));
            }
            self.uncounted.inc();
        }
        match self.without_cache {
            WithoutCache::Local => Ok(Some(self.local.count(key, window))),
            WithoutCache::Allow => Ok(None),
            WithoutCache::Refuse => Err(Problem::unavailable("The rate limits cannot be checked.")),
        }
    }
}

impl Usage<'_> {
    pub(crate) fn add_headers(&self, headers: &mut HeaderMap) {
        for (rate, count) in &self.0 {
            let (name, quota) = (&rate.name, u64::from(rate.requests.unsigned_abs()));
            let (window, rest) = (rate.window.as_millis() / 1000, whole_secs(count.rest));
            let remaining = quota.saturating_sub(count.requests);
            for (header, value) in [
                (
                    "ratelimit-policy",
                    format!("\"{name}\";q={quota};w={window}"),
                ),
                ("ratelimit", format!("\"{name}\";r={remaining};t={rest}")),
            ] {
                // A name consists of letters, digits and dashes, so the value is valid.
                if let Ok(value) = HeaderValue::try_from(value) {
                    headers.append(header, value);
                }
            }
        }
    }
}

/// Rounds up, so that a client that waits so long is not too early.
pub(crate) fn whole_secs(time: Duration) -> u64 {
    (time.as_secs() + u64::from(time.subsec_nanos() > 0)).max(1)
}

/// The API neither decodes nor normalises paths, so no other spelling of a path avoids its limit.
fn applies(rate: &Rate, method: &Method, path: &str) -> bool {
    let is_listed = |listed: &api::Method| match listed {
        api::Method::Get => method == Method::GET || method == Method::HEAD,
        api::Method::Post => method == Method::POST,
        api::Method::Patch => method == Method::PATCH,
        api::Method::Delete => method == Method::DELETE,
    };
    let prefix = rate
        .path
        .as_deref()
        .unwrap_or_default()
        .trim_end_matches('/');
    let rest = path.strip_prefix(prefix);
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        && (rate.methods.is_empty() || rate.methods.iter().any(is_listed))
}
