//! An external issuer and its public keys.

use std::{
    sync::{Arc, PoisonError, RwLock},
    time::Duration,
};

use anyhow::{Context as _, ensure};
use axum::http::Request;
use bytes::Bytes;
use jsonwebtoken::{Algorithm, Header};
use orlop_contract::api;
use orlop_http::Client;
use serde_json::Value as Json;
use tokio::{sync::Mutex, time::Instant};

use super::{
    Metrics,
    token::{Expected, PublicKey},
};
use crate::outbound::{self, RootsError};

/// Interval of the regular reads of the keys. A key that the issuer has removed is accepted so long.
pub(super) const REFRESH: Duration = Duration::from_mins(5);
/// Shortest time between two reads. Anybody can send a token with an unknown key.
const PAUSE: Duration = Duration::from_secs(2);
/// Time for the discovery and the keys together. Requests with an unknown key wait so long.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Largest document. A key with its certificates has about 3 KiB.
const BYTES_MAX: usize = 1 << 20;
/// Allowed difference between the clocks of the issuer and the API.
const LEEWAY_SECS: u64 = 30;

#[derive(Debug)]
pub(super) struct Issuer {
    pub(super) expected: Expected,
    declared: api::Issuer,
    client: Client,
    keys: RwLock<Arc<Vec<PublicKey>>>,
    /// End of the last read, and whether it succeeded. The lock allows one read at a time.
    last_read: Mutex<Option<(Instant, bool)>>,
    metrics: Metrics,
}

impl Issuer {
    pub(super) fn new(declared: &api::Issuer, metrics: Metrics) -> Result<Self, RootsError> {
        let first = declared.jwks_url.as_ref().unwrap_or(&declared.url);
        let mut algorithms: Vec<_> = declared.algorithms.iter().copied().map(algorithm).collect();
        if algorithms.is_empty() {
            algorithms.push(Algorithm::RS256);
        }
        Ok(Self {
            expected: Expected {
                issuer: declared.url.clone(),
                audience: declared.audience.clone(),
                audience_claim: declared.audience_claim.clone(),
                algorithms,
                leeway_secs: LEEWAY_SECS,
                roles_claim: declared
                    .roles_claim
                    .as_deref()
                    .unwrap_or("roles")
                    .to_owned(),
                subject_prefix: declared.subject_prefix.clone().unwrap_or_default(),
            },
            client: if first.starts_with("https:") {
                outbound::tls_client()?
            } else {
                Client::plain()
            },
            declared: declared.clone(),
            keys: RwLock::default(),
            last_read: Mutex::default(),
            metrics,
        })
    }

    /// The keys, after a further read if none of them fits the token. `None` if that read fails:
    /// the token may be valid.
    pub(super) async fn keys_for(self: &Arc<Self>, header: &Header) -> Option<Arc<Vec<PublicKey>>> {
        let known = || Arc::clone(&self.keys.read().unwrap_or_else(PoisonError::into_inner));
        if known().iter().any(|key| key.fits(header)) {
            return Some(known());
        }
        // In a task of its own, so that a client cannot stop all reads by disconnecting.
        let issuer = Arc::clone(self);
        let read = tokio::spawn(async move { issuer.refresh().await });
        matches!(read.await, Ok(true)).then(known)
    }

    /// Reads the keys, unless that has just been done. After a failure the known keys stay. Returns
    /// whether the last read succeeded.
    pub(super) async fn refresh(&self) -> bool {
        let mut last_read = self.last_read.lock().await;
        if let Some((ended, succeeded)) = *last_read
            && ended.elapsed() < PAUSE
        {
            return succeeded;
        }
        let issuer = self.declared.name.as_str();
        let result = self.read().await;
        *last_read = Some((Instant::now(), result.is_ok()));
        match result {
            Ok(keys) => *self.keys.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(keys),
            Err(error) => {
                self.metrics.key_read_failed(issuer);
                let error = format!("{error:#}");
                tracing::warn!(issuer, error, "failed to read the keys of an issuer");
                return false;
            }
        }
        true
    }

    async fn read(&self) -> anyhow::Result<Vec<PublicKey>> {
        let deadline = Instant::now() + TIMEOUT;
        let url = match &self.declared.jwks_url {
            Some(url) => url.clone(),
            None => self.discover(deadline).await?,
        };
        let set = self.get(&url, deadline).await?;
        let keys = set["keys"].as_array().into_iter().flatten();
        let keys: Vec<_> = keys.filter_map(PublicKey::of_jwk).collect();
        ensure!(!keys.is_empty(), "{url} has no key for signatures");
        Ok(keys)
    }

    /// Address of the keys (OpenID Connect Discovery 1.0, section 4).
    async fn discover(&self, deadline: Instant) -> anyhow::Result<String> {
        let issuer = &self.declared.url;
        let url = format!(
            "{}/.well-known/openid-configuration",
            issuer.trim_end_matches('/')
        );
        let document = self.get(&url, deadline).await?;
        let named = &document["issuer"];
        ensure!(
            named == issuer,
            "{url} names the issuer {named}: set `url` to that, or set `jwksUrl`"
        );
        let keys = document["jwks_uri"].as_str();
        Ok(keys
            .with_context(|| format!("{url} has no `jwks_uri`"))?
            .to_owned())
    }

    async fn get(&self, url: &str, deadline: Instant) -> anyhow::Result<Json> {
        let read = async {
            let request = Request::get(url).header("accept", "application/json");
            let request = request.body(Bytes::new())?;
            let body = outbound::send(&self.client, request, BYTES_MAX, deadline);
            anyhow::Ok(serde_json::from_slice(&body.await?)?)
        };
        read.await.with_context(|| format!("failed to read {url}"))
    }
}

fn algorithm(declared: api::Algorithm) -> Algorithm {
    match declared {
        api::Algorithm::RS256 => Algorithm::RS256,
        api::Algorithm::RS384 => Algorithm::RS384,
        api::Algorithm::RS512 => Algorithm::RS512,
        api::Algorithm::PS256 => Algorithm::PS256,
        api::Algorithm::PS384 => Algorithm::PS384,
        api::Algorithm::PS512 => Algorithm::PS512,
        api::Algorithm::ES256 => Algorithm::ES256,
        api::Algorithm::ES384 => Algorithm::ES384,
        api::Algorithm::EdDSA => Algorithm::EdDSA,
    }
}
