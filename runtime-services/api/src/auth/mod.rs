//! Sign-in: turns the token of a request into its caller, and issues tokens to the API's own users.

mod crypto;
mod issuer;
mod keys;
mod metrics;
mod passwords;
mod sessions;
mod token;
mod users;

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, PoisonError, RwLock},
};

use jsonwebtoken::get_current_timestamp;
use orlop_contract::api::ApiConfig;
use serde_json::Value as Json;
use sha2::{Digest as _, Sha256};

use crate::{
    access::{Caller, Policy},
    config::Administrator,
    problem::Problem,
    store::Store,
};
use issuer::Issuer;
pub(crate) use metrics::Metrics;
pub(crate) use sessions::{Sessions, Tokens};
use token::{Claims, Refusal};
pub(crate) use users::Users;

/// Longest token. Those with hundreds of groups have about half of it.
const TOKEN_BYTES_MAX: usize = 16 << 10;
/// Time for which a signature is not verified again. A removed key is accepted so much longer.
const VERIFIED_SECS: u64 = 60;
/// Maximum number of verified tokens in memory. Each needs about 1 KiB.
const VERIFIED_MAX: usize = 10_000;

#[derive(Debug)]
pub(crate) struct Auth {
    issuers: Vec<Arc<Issuer>>,
    pub(crate) users: Option<Users>,
    administrator: Option<Administrator>,
    needed_claims: BTreeSet<String>,
    /// Callers by the hashes of their tokens, with the end of their entries.
    verified: RwLock<HashMap<[u8; 32], (Caller, u64)>>,
}

impl Auth {
    /// Prepares the keys and the first administrator. Returns `None` if the API accepts no tokens.
    ///
    /// # Errors
    /// If the database fails, or the values of the administrator are not valid.
    pub(crate) async fn start(
        settings: &ApiConfig,
        policy: &Arc<Policy>,
        store: &Arc<Store>,
        administrator: Option<&Administrator>,
        metrics: &Metrics,
    ) -> anyhow::Result<Option<Self>> {
        let Some(auth) = &settings.auth else {
            return Ok(None);
        };
        crypto::install();
        let mut users = None;
        if let Some(entity) = policy.users {
            let sessions =
                Sessions::start(&settings.name, auth, Arc::clone(store), metrics.clone());
            let own = Users::new(entity, auth, Arc::clone(policy), sessions.await?)?;
            if auth.administrator_secret_name.is_some() {
                own.create_administrator(administrator).await?;
            }
            users = Some(own);
        }
        let issuers = auth.issuers.iter();
        let issuers = issuers.map(|declared| Issuer::new(declared, metrics.clone()).map(Arc::new));
        Ok(Some(Self {
            issuers: issuers.collect::<Result<_, _>>()?,
            users,
            administrator: administrator
                .filter(|_| auth.administrator_secret_name.is_some())
                .cloned(),
            needed_claims: token::needed_claims(&policy.model),
            verified: RwLock::default(),
        }))
    }

    /// Keeps all keys current and an administrator in place, and deletes what has expired. It never returns.
    pub(crate) async fn maintain(&self) {
        let issuers = async {
            loop {
                futures::future::join_all(self.issuers.iter().map(|it| it.refresh())).await;
                tokio::time::sleep(issuer::REFRESH).await;
            }
        };
        let own = async {
            if let Some(users) = &self.users {
                users.maintain().await;
            }
        };
        let administrator = async {
            if let (Some(users), Some(values)) = (&self.users, &self.administrator) {
                Box::pin(users.keep_administrator(values)).await;
            }
        };
        futures::join!(issuers, own, administrator);
    }

    /// The caller of a request with this header `Authorization`. Other schemes than `Bearer` are
    /// meant for a proxy in front of the API.
    ///
    /// # Errors
    /// If the token is not valid. Such a request is not treated as anonymous, so that the client
    /// notices an expired token.
    pub(crate) async fn caller(&self, authorization: Option<&[u8]>) -> Result<Caller, Problem> {
        let parts = authorization.and_then(|value| value.split_at_checked("Bearer ".len()));
        let Some((_, token)) = parts.filter(|(it, _)| it.eq_ignore_ascii_case(b"Bearer ")) else {
            return Ok(Caller::default());
        };
        let (hash, now) = (Sha256::digest(token).into(), get_current_timestamp());
        if let Some(caller) = self.known(&hash, now) {
            return Ok(caller);
        }
        let (caller, expires) = Box::pin(self.verify(token.trim_ascii())).await?;
        let mut verified = self
            .verified
            .write()
            .unwrap_or_else(PoisonError::into_inner);
        if verified.len() >= VERIFIED_MAX {
            verified.clear();
        }
        verified.insert(hash, (caller.clone(), expires.min(now + VERIFIED_SECS)));
        Ok(caller)
    }

    fn known(&self, hash: &[u8; 32], now: u64) -> Option<Caller> {
        let verified = self.verified.read().unwrap_or_else(PoisonError::into_inner);
        let (caller, end) = verified.get(hash)?;
        (now < *end).then(|| caller.clone())
    }

    /// Returns the caller and the end of the token.
    async fn verify(&self, token: &[u8]) -> Result<(Caller, u64), Problem> {
        const MALFORMED: Refusal = "must be a signed JWT of at most 16 KiB";
        let token = str::from_utf8(token)
            .ok()
            .filter(|it| it.len() <= TOKEN_BYTES_MAX);
        let token = token.ok_or_else(|| refused(MALFORMED))?;
        let header = jsonwebtoken::decode_header(token).map_err(|_| refused(MALFORMED))?;
        // Only chooses the keys. The claims count after the signature is verified.
        let unverified = jsonwebtoken::dangerous::insecure_decode_claims::<Claims>(token);
        let unverified = unverified.map_err(|_| refused(MALFORMED))?;
        let named = unverified
            .get("iss")
            .and_then(Json::as_str)
            .unwrap_or_default();

        let own = self.users.as_ref().map(|users| &users.sessions);
        let own = own.filter(|it| it.expected.issuer == named);
        let (expected, claims) = if let Some(own) = own {
            (
                &own.expected,
                own.expected.verify(token, &header, &own.keys().public),
            )
        } else {
            let issuer = self.issuers.iter().find(|it| it.expected.issuer == named);
            let issuer = issuer.ok_or_else(|| refused("is from an issuer that is not declared"))?;
            let keys = issuer.keys_for(&header).await;
            let keys = keys
                .ok_or_else(|| Problem::unavailable("The keys of the issuer are not available."))?;
            (
                &issuer.expected,
                issuer.expected.verify(token, &header, &keys),
            )
        };
        let claims = claims.map_err(refused)?;
        let mut identity = expected
            .identity(&claims, &self.needed_claims)
            .map_err(refused)?;
        identity.session = own.and_then(|_| claims.get("sid")?.as_str()?.parse().ok());
        let expires = claims.get("exp").and_then(Json::as_u64).unwrap_or_default();
        Ok((Caller::new(identity), expires))
    }
}

fn refused(reason: Refusal) -> Problem {
    Problem::invalid_token(format!("The token {reason}."))
}
