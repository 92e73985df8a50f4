//! The keys of the API's own tokens.
//!
//! Time is divided into periods, and each period has its signing key in the database. The key of the
//! next period is always published too, so that other services know it long before its first token.

use anyhow::Context as _;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use bytes::Bytes;
use jsonwebtoken::{Algorithm, EncodingKey, Header};
use ring::{hmac, signature::KeyPair as _};
use serde_json::{Value as Json, json};
use uuid::Uuid;

use super::{
    crypto,
    token::{Claims, PublicKey},
};
use crate::{request::etag, store::Store};

/// Time for which one key signs.
const PERIOD_SECS: i64 = 30 * 24 * 3600;
/// Time for which a key stays after its period: the longest lifetime of a token, and an hour.
const KEPT_SECS: i64 = 25 * 3600;

#[derive(Debug)]
pub(super) struct Keys {
    /// Id and private key of the current period.
    signing: (String, EncodingKey),
    pub(super) public: Vec<PublicKey>,
    /// The public keys as a JSON Web Key Set.
    pub(super) published: Bytes,
    refresh: hmac::Key,
}

/// One of the refresh tokens of a session. The session has the number of the only valid one, so it
/// recognises all earlier ones without storing them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct RefreshToken {
    pub(super) session: Uuid,
    pub(super) generation: i64,
}

impl Keys {
    /// Reads the keys, after it has created the missing ones. `now` is in seconds since 1970.
    pub(super) async fn load(store: &Store, now: i64) -> anyhow::Result<Self> {
        let (current, oldest) = (now / PERIOD_SECS, (now - KEPT_SECS) / PERIOD_SECS);
        let mut stored = store.signing_keys(oldest).await?;
        for period in [current, current + 1] {
            if !stored.contains_key(&period) {
                store
                    .add_signing_key(period, &crypto::generate()?, oldest)
                    .await?;
                // Another replica may have been first.
                stored = store.signing_keys(oldest).await?;
            }
        }
        let private = stored.get(&current).context("a new signing key is gone")?;
        let id = jwk(private)?["kid"].as_str().unwrap_or_default().to_owned();
        let jwks = stored.values().map(|private| jwk(private));
        let jwks = jwks.collect::<anyhow::Result<Vec<_>>>()?;
        let secret = store.refresh_secret(&rand::random::<[u8; 32]>()).await?;
        Ok(Self {
            signing: (id, EncodingKey::from_ec_der(private)),
            public: jwks.iter().filter_map(PublicKey::of_jwk).collect(),
            published: json!({"keys": jwks}).to_string().into(),
            refresh: hmac::Key::new(hmac::HMAC_SHA256, &secret),
        })
    }

    pub(super) fn sign(&self, claims: &Claims) -> jsonwebtoken::errors::Result<String> {
        let mut header = Header::new(Algorithm::ES256);
        header.kid = Some(self.signing.0.clone());
        jsonwebtoken::encode(&header, claims, &self.signing.1)
    }

    pub(super) fn encode(&self, token: RefreshToken) -> String {
        let content = [
            &token.session.as_bytes()[..],
            &token.generation.to_be_bytes(),
        ]
        .concat();
        let tag = hmac::sign(&self.refresh, &content);
        URL_SAFE_NO_PAD.encode([&content, tag.as_ref()].concat())
    }

    /// `None` if this API has not issued the token.
    pub(super) fn decode(&self, text: &str) -> Option<RefreshToken> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let (session, rest) = bytes.split_first_chunk::<16>()?;
        let (generation, tag) = rest.split_first_chunk::<8>()?;
        hmac::verify(&self.refresh, &bytes[..bytes.len() - tag.len()], tag).ok()?;
        Some(RefreshToken {
            session: Uuid::from_bytes(*session),
            generation: i64::from_be_bytes(*generation),
        })
    }
}

/// The public part of a key (RFC 7518 section 6.2).
fn jwk(private: &[u8]) -> anyhow::Result<Json> {
    let pair = crypto::key_pair(private).context("failed to read a signing key")?;
    // One byte for the format, then both coordinates.
    let point = pair.public_key().as_ref();
    let (x, y) = point[1..].split_at(32);
    Ok(json!({
        "kty": "EC",
        "crv": "P-256",
        "alg": "ES256",
        "use": "sig",
        "kid": etag::fingerprint(point),
        "x": URL_SAFE_NO_PAD.encode(x),
        "y": URL_SAFE_NO_PAD.encode(y),
    }))
}
