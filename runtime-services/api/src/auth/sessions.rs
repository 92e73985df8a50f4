//! Sessions of the API's own users, and their tokens.

use std::{
    sync::{Arc, PoisonError, RwLock},
    time::Duration,
};

use bytes::Bytes;
use jsonwebtoken::{Algorithm, get_current_timestamp};
use orlop_contract::api;
use serde_json::json;
use uuid::Uuid;

use super::{
    Metrics,
    keys::{Keys, RefreshToken},
    token::{Claims, Expected},
};
use crate::{
    problem::Problem,
    store::{Store, accounts::Rotation},
};

#[derive(Debug)]
pub(crate) struct Sessions {
    pub(super) expected: Expected,
    pub(super) store: Arc<Store>,
    pub(super) metrics: Metrics,
    keys: RwLock<Arc<Keys>>,
    access_ttl: Duration,
    refresh_ttl: Duration,
}

/// Result of a login or a refresh.
#[derive(Debug)]
pub(crate) struct Tokens {
    pub(crate) user: Uuid,
    pub(crate) access: String,
    pub(crate) access_ttl: Duration,
    pub(crate) refresh: String,
    pub(crate) refresh_ttl: Duration,
}

impl Sessions {
    pub(super) async fn start(
        name: &str,
        auth: &api::Auth,
        store: Arc<Store>,
        metrics: Metrics,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            expected: Expected {
                issuer: format!("urn:orlop:api:{name}"),
                audience: name.to_owned(),
                audience_claim: None,
                algorithms: vec![Algorithm::ES256],
                leeway_secs: 0,
                roles_claim: "roles".to_owned(),
                subject_prefix: String::new(),
            },
            keys: RwLock::new(Arc::new(load_keys(&store).await?)),
            store,
            metrics,
            access_ttl: Duration::from_millis(auth.access_ttl().as_millis()),
            refresh_ttl: Duration::from_millis(auth.refresh_ttl().as_millis()),
        })
    }

    pub(super) fn keys(&self) -> Arc<Keys> {
        Arc::clone(&self.keys.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// The public keys as a JSON Web Key Set.
    pub(crate) fn published_keys(&self) -> Bytes {
        self.keys().published.clone()
    }

    pub(super) async fn reload_keys(&self) -> anyhow::Result<()> {
        let keys = Arc::new(load_keys(&self.store).await?);
        *self.keys.write().unwrap_or_else(PoisonError::into_inner) = keys;
        Ok(())
    }

    /// Begins a session. `None` if the user no longer has the password with this hash.
    pub(super) async fn begin(
        &self,
        user: Uuid,
        hash: &str,
    ) -> Result<Option<RefreshToken>, Problem> {
        let session = Uuid::now_v7();
        let has_begun = self
            .store
            .begin_session(session, user, hash, self.refresh_ttl);
        Ok(has_begun.await?.then_some(RefreshToken {
            session,
            generation: 0,
        }))
    }

    /// Returns the user and the next refresh token. An old token ends its session.
    pub(super) async fn rotate(&self, text: &str) -> Result<(Uuid, RefreshToken), Problem> {
        let token = self.keys().decode(text).ok_or_else(ended)?;
        let rotation = self
            .store
            .rotate_session(token.session, token.generation, self.refresh_ttl);
        match rotation.await? {
            Rotation::Valid { user, generation } => Ok((
                user,
                RefreshToken {
                    generation,
                    ..token
                },
            )),
            Rotation::Reused { user } => {
                self.metrics.reused_tokens.inc();
                tracing::warn!(%user, "an old refresh token was used; its session has ended");
                Err(ended())
            }
            Rotation::Ended => Err(ended()),
        }
    }

    /// Ends the session of a refresh token. Other texts have no effect.
    pub(crate) async fn end(&self, text: &str) -> Result<(), Problem> {
        if let Some(token) = self.keys().decode(text) {
            self.store.end_session(token.session).await?;
        }
        Ok(())
    }

    /// `claims` are those that come from the fields of the user.
    pub(super) fn tokens(
        &self,
        user: Uuid,
        mut claims: Claims,
        refresh: RefreshToken,
    ) -> Result<Tokens, Problem> {
        let now = get_current_timestamp();
        let usual = [
            ("iss", json!(self.expected.issuer)),
            ("aud", json!(self.expected.audience)),
            ("sub", json!(user.to_string())),
            ("sid", json!(refresh.session.to_string())),
            ("iat", json!(now)),
            ("exp", json!(now + self.access_ttl.as_secs())),
        ];
        claims.extend(usual.map(|(name, value)| (name.to_owned(), value)));
        let keys = self.keys();
        Ok(Tokens {
            user,
            access: keys.sign(&claims).map_err(Problem::internal)?,
            access_ttl: self.access_ttl,
            refresh: keys.encode(refresh),
            refresh_ttl: self.refresh_ttl,
        })
    }
}

pub(super) fn ended() -> Problem {
    Problem::unauthorized("session-ended", "The session has ended. Log in again.")
}

async fn load_keys(store: &Store) -> anyhow::Result<Keys> {
    Keys::load(store, jiff::Timestamp::now().as_second()).await
}
