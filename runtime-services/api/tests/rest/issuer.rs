//! An external issuer of tokens.

use std::sync::{Arc, Mutex};

use axum::response::IntoResponse as _;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use http::StatusCode;
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use serde_json::{Value, json};

use crate::support::mock::Mock;

/// Its keys are numbered, and key 1 is published at first.
#[derive(Debug)]
pub(crate) struct Issuer {
    pub(crate) server: Mock,
    /// `None` while the issuer fails.
    published: Arc<Mutex<Option<Vec<u8>>>>,
}

impl Issuer {
    pub(crate) async fn start() -> Self {
        let published = Arc::new(Mutex::new(Some(vec![1])));
        let keys = Arc::clone(&published);
        let server = Mock::start(move |request, _| {
            let host = request.headers()["host"].to_str().unwrap();
            let document = match (request.uri().path(), &*keys.lock().unwrap()) {
                ("/realm/.well-known/openid-configuration", Some(_)) => {
                    json!({"issuer": format!("http://{host}/realm/"), "jwks_uri": format!("http://{host}/keys")})
                }
                ("/keys", Some(keys)) => {
                    let unusable = [
                        json!({"kty": "future"}),
                        json!({"kty": "oct", "k": "AAAA", "kid": "shared"}),
                    ];
                    json!({"keys": keys.iter().map(|it| jwk(*it)).chain(unusable).collect::<Value>()})
                }
                _ => return StatusCode::BAD_GATEWAY.into_response(),
            };
            document.to_string().into_response()
        });
        Self {
            server: server.await,
            published,
        }
    }

    /// It ends with a slash, as that of some issuers does.
    fn url(&self) -> String {
        format!("http://{}/realm/", self.server.address)
    }

    /// `auth` of an API that accepts only its tokens.
    pub(crate) fn auth(&self) -> Value {
        json!({"issuers": [{"name": "company", "url": self.url(), "audience": "shop", "algorithms": ["EdDSA"]}]})
    }

    pub(crate) fn publish(&self, keys: Option<&[u8]>) {
        *self.published.lock().unwrap() = keys.map(<[u8]>::to_vec);
    }

    /// Valid claims, in which `changes` replace members. Null removes a member.
    pub(crate) fn claims(&self, changes: &Value) -> Value {
        let end = jiff::Timestamp::now().as_second() + 3600;
        let mut claims =
            json!({"iss": self.url(), "aud": ["other", "shop"], "sub": "someone", "exp": end});
        let members = claims.as_object_mut().unwrap();
        members.extend(changes.as_object().unwrap().clone());
        members.retain(|_, value| !value.is_null());
        claims
    }

    pub(crate) fn token(&self, changes: &Value) -> String {
        self.token_of(1, changes)
    }

    pub(crate) fn token_of(&self, key: u8, changes: &Value) -> String {
        sign(
            key,
            &json!({"alg": "EdDSA", "kid": key.to_string()}),
            &self.claims(changes),
        )
    }
}

pub(crate) fn sign(key: u8, header: &Value, claims: &Value) -> String {
    let content = unsigned(header, claims);
    format!(
        "{content}.{}",
        URL_SAFE_NO_PAD.encode(pair(key).sign(content.as_bytes()))
    )
}

pub(crate) fn unsigned(header: &Value, claims: &Value) -> String {
    [header, claims]
        .map(|it| URL_SAFE_NO_PAD.encode(it.to_string()))
        .join(".")
}

pub(crate) fn jwk(key: u8) -> Value {
    let public = URL_SAFE_NO_PAD.encode(pair(key).public_key());
    json!({"kty": "OKP", "crv": "Ed25519", "kid": key.to_string(), "x": public})
}

fn pair(key: u8) -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[key; 32]).unwrap()
}
