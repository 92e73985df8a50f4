//! Verification of one token, and the identity in its claims. No IO.

use std::collections::BTreeSet;

use jsonwebtoken::{Algorithm, DecodingKey, Header, Validation, errors::ErrorKind, jwk::Jwk};
use orlop_contract::types::{Model, Operand};
use serde_json::{Map, Value as Json};

use crate::access::Identity;

pub(super) type Claims = Map<String, Json>;

/// Why a token is refused, as the end of a sentence that starts with "The token".
pub(super) type Refusal = &'static str;

/// What the tokens of one issuer must be like.
#[derive(Debug)]
pub(super) struct Expected {
    pub(super) issuer: String,
    pub(super) audience: String,
    /// The claim with the audience, unless it is `aud`.
    pub(super) audience_claim: Option<String>,
    pub(super) algorithms: Vec<Algorithm>,
    /// Allowed difference of the clocks.
    pub(super) leeway_secs: u64,
    pub(super) roles_claim: String,
    pub(super) subject_prefix: String,
}

#[derive(Debug)]
pub(super) struct PublicKey {
    id: Option<String>,
    key: DecodingKey,
}

impl PublicKey {
    /// `None` for keys that cannot verify a signature. Sets often contain some for encryption.
    pub(super) fn of_jwk(json: &Json) -> Option<Self> {
        if json.get("use").is_some_and(|purpose| purpose != "sig") {
            return None;
        }
        let jwk: Jwk = serde_json::from_value(json.clone()).ok()?;
        Some(Self {
            key: DecodingKey::from_jwk(&jwk).ok()?,
            id: jwk.common.key_id,
        })
    }

    /// A token or a key without an id fits all.
    pub(super) fn fits(&self, header: &Header) -> bool {
        header.kid.is_none() || self.id.is_none() || header.kid == self.id
    }
}

impl Expected {
    /// Returns the claims if one of the keys has signed the token.
    pub(super) fn verify(
        &self,
        token: &str,
        header: &Header,
        keys: &[PublicKey],
    ) -> Result<Claims, Refusal> {
        if !self.algorithms.contains(&header.alg) || header.crit.is_some() {
            return Err("has an algorithm that is not declared for its issuer");
        }
        let mut validation = Validation::new(header.alg);
        validation.leeway = self.leeway_secs;
        validation.validate_nbf = true;
        validation.set_issuer(&[&self.issuer]);
        validation.set_audience(&[&self.audience]);
        validation.set_required_spec_claims(&["exp", "iss", "aud", "sub"]);
        if self.audience_claim.is_some() {
            validation.validate_aud = false;
            validation.required_spec_claims.remove("aud");
        }
        for key in keys.iter().filter(|key| key.fits(header)) {
            let error = match jsonwebtoken::decode(token, &key.key, &validation) {
                Ok(decoded) => return self.check_audience_claim(decoded.claims),
                Err(error) => error,
            };
            return Err(match error.kind() {
                ErrorKind::InvalidSignature | ErrorKind::InvalidAlgorithm => continue,
                ErrorKind::ExpiredSignature => "has expired",
                ErrorKind::ImmatureSignature => "is not valid yet",
                ErrorKind::InvalidAudience => "is for another audience",
                _ => "must have valid claims `iss`, `sub`, `aud` and `exp`",
            });
        }
        Err("is not signed with a key of its issuer")
    }

    fn check_audience_claim(&self, claims: Claims) -> Result<Claims, Refusal> {
        let Some(name) = &self.audience_claim else {
            return Ok(claims);
        };
        let audiences = match find(&claims, name) {
            Some(Json::Array(audiences)) => audiences.as_slice(),
            Some(audience) => std::slice::from_ref(audience),
            None => &[],
        };
        let is_meant = audiences.iter().any(|audience| *audience == self.audience);
        is_meant.then_some(claims).ok_or("is for another audience")
    }

    /// Keeps only the `needed` claims, so that many identities fit into memory.
    pub(super) fn identity(
        &self,
        claims: &Claims,
        needed: &BTreeSet<String>,
    ) -> Result<Identity, Refusal> {
        let subject = claims.get("sub").and_then(Json::as_str);
        let subject = subject
            .filter(|it| !it.is_empty())
            .ok_or("has no subject")?;
        let subject = format!("{}{subject}", self.subject_prefix);
        let roles = match find(claims, &self.roles_claim) {
            Some(Json::String(words)) => words.split_whitespace().collect(),
            Some(Json::Array(roles)) => roles.iter().filter_map(Json::as_str).collect(),
            Some(Json::Object(roles)) => roles.keys().map(String::as_str).collect(),
            _ => Vec::new(),
        };
        let kept = needed.iter().filter_map(|name| {
            let value = match name.as_str() {
                "sub" => subject.as_str().into(),
                name => find(claims, name)?.clone(),
            };
            Some((name.clone(), value))
        });
        Ok(Identity {
            claims: kept.collect(),
            roles: roles.into_iter().map(str::to_owned).collect(),
            subject,
            session: None,
        })
    }
}

/// Names of the claims that rules and fields refer to.
pub(super) fn needed_claims(model: &Model) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for (id, entity) in model.entities() {
        names.extend(entity.columns.iter().filter_map(|it| it.set_from.clone()));
        for condition in model.rules(id).iter().flat_map(|rule| &rule.conditions) {
            if let Operand::Claim(name) = &condition.operand {
                names.insert(name.clone());
            }
        }
    }
    names
}

/// A dot leads into an object, or is part of a name such as `https://example.com/roles`.
fn find<'a>(claims: &'a Claims, path: &str) -> Option<&'a Json> {
    claims.get(path).or_else(|| {
        path.match_indices('.').find_map(|(at, _)| {
            let inner = claims.get(&path[..at])?.as_object()?;
            find(inner, &path[at + 1..])
        })
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn roles_are_found_in_the_forms_of_common_issuers() {
        for (claim, claims) in [
            ("roles", json!({"roles": ["a", 1, "b"]})),
            ("scope", json!({"scope": "a  b"})),
            (
                "realm_access.roles",
                json!({"realm_access": {"roles": ["a", "b"]}}),
            ),
            (
                "https://x.example/roles",
                json!({"https://x.example/roles": ["a", "b"]}),
            ),
            (
                "https://x.example/c.roles",
                json!({"https://x.example/c": {"roles": ["a", "b"]}}),
            ),
            (
                "urn:project:roles",
                json!({"urn:project:roles": {"a": {}, "b": {}}}),
            ),
        ] {
            let expected = Expected {
                issuer: String::new(),
                audience: String::new(),
                audience_claim: None,
                algorithms: Vec::new(),
                leeway_secs: 0,
                roles_claim: claim.to_owned(),
                subject_prefix: "x:".to_owned(),
            };
            let mut claims = claims.as_object().unwrap().clone();
            claims.insert("sub".into(), "7".into());
            let identity = expected
                .identity(&claims, &["sub".to_owned()].into())
                .unwrap();
            assert_eq!(identity.roles, ["a", "b"], "{claim}");
            assert_eq!(identity.claims["sub"], "x:7");
        }
    }
}
