//! Sign-in: the issuers of the tokens that an API accepts.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Duration,
    types::{
        ANONYMOUS, AUTHENTICATED, CLAIM, Column, Entity, EntityId, EventOn, IndexKind, Kind, LABEL,
        Literal, Model, NAME, Problems, SIGNS, TYPE_NAME,
    },
};

/// Field of a user with the name for the login.
pub const EMAIL_FIELD: &str = "email";
/// Field of a user with the role. A type of users does not need it.
pub const ROLE_FIELD: &str = "role";
/// Field of a user that the API sets when the address is verified, if the type publishes
/// [`EventOn::AddressUnverified`].
pub const VERIFIED_FIELD: &str = "emailVerified";
/// Member of a job's data with the token for a user.
pub const TOKEN_MEMBER: &str = "token";
/// Role of the first administrator.
pub const ADMINISTRATOR_ROLE: &str = "admin";
/// Claims that the API sets in its own tokens, and that no field can replace.
const RESERVED_CLAIMS: [&str; 9] = [
    "aud", "exp", "iat", "iss", "jti", "nbf", "roles", "sid", "sub",
];
/// Pattern for the addresses of an issuer.
pub const ISSUER_URL: &str = "^https?://[-a-zA-Z0-9._~:/%?=&@+,]+$";

/// Tokens that identify the callers of an API.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Auth {
    /// Type whose objects are the users. The API then signs them in below `/auth`. The type needs a
    /// Text `email` with a unique index, and can have an Enum `role`. Default: no own users.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 30), regex(pattern = TYPE_NAME))]
    pub users: Option<String>,
    /// Whether everybody can create a user. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sign_up: bool,
    /// Secret with the keys `email` and `password`. While no user has the role `admin`, the API
    /// creates one with them. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 253), regex(pattern = crate::SUBDOMAIN))]
    pub administrator_secret_name: Option<String>,
    /// Fields and relations of a user that its tokens contain as claims, also those with
    /// `readRoles`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        inner(length(min = 1, max = 40), regex(pattern = NAME)),
        extend("x-kubernetes-list-type" = "set")
    )]
    pub claims: Vec<String>,
    /// Lifetime of a user's access token, from 1s to 24h. A logout or a new role has its full
    /// effect after this time. Default: 10m.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access_ttl: Option<Duration>,
    /// Time without a refresh after which a user must log in again, from 1s to 8760h.
    /// Default: 720h.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refresh_ttl: Option<Duration>,
    /// External issuers, such as Keycloak or Auth0. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub issuers: Vec<Issuer>,
}

/// External issuer of tokens.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Issuer {
    /// Name of the issuer in logs and metrics.
    #[schemars(length(min = 1, max = 40), regex(pattern = LABEL))]
    pub name: String,
    /// Exact value of the claim `iss`.
    #[schemars(length(min = 8, max = 300), regex(pattern = ISSUER_URL))]
    pub url: String,
    /// Value that the claim `aud`, or the one of `audienceClaim`, must contain.
    #[schemars(length(min = 1, max = 300))]
    pub audience: String,
    /// Claim that contains `audience`. The access tokens of Amazon Cognito need `client_id`.
    /// Default: `aud`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 200), regex(pattern = CLAIM))]
    pub audience_claim: Option<String>,
    /// Address of the public keys. Default: the one that OIDC discovery finds below `url`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 8, max = 300), regex(pattern = ISSUER_URL))]
    pub jwks_url: Option<String>,
    /// Accepted algorithms of signatures. Default: `RS256`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 9), extend("x-kubernetes-list-type" = "set"))]
    pub algorithms: Vec<Algorithm>,
    /// Claim with the roles: a list, or words with spaces between them. Dots lead into objects, as
    /// in `realm_access.roles`. Default: `roles`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 200), regex(pattern = CLAIM))]
    pub roles_claim: Option<String>,
    /// Text that access rules see before the claim `sub`, such as `google:`. With several issuers it
    /// keeps their users apart. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40), regex(pattern = SIGNS))]
    pub subject_prefix: Option<String>,
}

/// Algorithm of a signature with a public key (RFC 7518 and RFC 8037).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum Algorithm {
    RS256,
    RS384,
    RS512,
    PS256,
    PS384,
    PS512,
    ES256,
    ES384,
    EdDSA,
}

impl Auth {
    #[must_use]
    pub fn access_ttl(&self) -> Duration {
        self.access_ttl.unwrap_or(Duration::from_secs(600))
    }

    #[must_use]
    pub fn refresh_ttl(&self) -> Duration {
        self.refresh_ttl.unwrap_or(Duration::from_secs(720 * 3600))
    }

    /// Type of the users, if the API has its own.
    #[must_use]
    pub fn users_in(&self, model: &Model) -> Option<EntityId> {
        model.by_name(self.users.as_deref()?)
    }

    pub(super) fn check(&self, model: &Model, problems: &mut Problems) {
        self.check_issuers(problems);
        for (field, ttl, hours_max) in [
            ("auth.accessTtl", self.access_ttl, 24),
            ("auth.refreshTtl", self.refresh_ttl, 8760),
        ] {
            let allowed = Duration::from_secs(1)..=Duration::from_secs(hours_max * 3600);
            if ttl.is_some_and(|ttl| !allowed.contains(&ttl)) {
                problems.add(field, format!("must be from 1s to {hours_max}h"));
            }
        }
        match (&self.users, self.users_in(model)) {
            (_, Some(users)) => self.check_users(model.entity(users), problems),
            (Some(name), None) => {
                problems.add("auth.users", format!("type `{name}` is not declared"));
            }
            (None, None) => self.check_without_users(problems),
        }
    }

    fn check_without_users(&self, problems: &mut Problems) {
        if self.issuers.is_empty() {
            problems.add("auth", "must have `users` or `issuers`");
        }
        for (field, is_set) in [
            ("signUp", self.sign_up),
            (
                "administratorSecretName",
                self.administrator_secret_name.is_some(),
            ),
            ("claims", !self.claims.is_empty()),
            ("accessTtl", self.access_ttl.is_some()),
            ("refreshTtl", self.refresh_ttl.is_some()),
        ] {
            if is_set {
                problems.add(format!("auth.{field}"), "is allowed only with `users`");
            }
        }
    }

    /// A subject is unique only within its issuer, so no prefix may be the start of another one.
    /// One issuer can have none, if the API has no users of its own.
    fn check_issuers(&self, problems: &mut Problems) {
        let mut urls = BTreeSet::new();
        let mut has_plain_subjects = self.users.is_some();
        let mut prefixes: Vec<&str> = Vec::new();
        for issuer in &self.issuers {
            let at = format!("auth.issuers[{}]", issuer.name);
            if !urls.insert(&issuer.url) {
                problems.add(format!("{at}.url"), "is listed twice");
            }
            let is_ambiguous = match issuer.subject_prefix.as_deref() {
                Some(own) => {
                    let overlaps = |it: &&str| it.starts_with(own) || own.starts_with(it);
                    let is_ambiguous = prefixes.iter().any(overlaps);
                    prefixes.push(own);
                    is_ambiguous
                }
                None => std::mem::replace(&mut has_plain_subjects, true),
            };
            if is_ambiguous {
                problems.add(
                    format!("{at}.subjectPrefix"),
                    format!(
                        "must keep the users of this issuer apart from the others: set `{}:`",
                        issuer.name
                    ),
                );
            }
        }
    }

    fn check_users(&self, users: &Entity, problems: &mut Problems) {
        let at = format!("types[{}]", users.name);
        if users.parent.is_some() {
            problems.add("auth.users", "must not name a part");
        }
        let email = users.column(EMAIL_FIELD);
        let is_text = email.is_some_and(|it| matches!(it.kind, Kind::Text { .. }) && !it.optional);
        let mut indexes = users.indexes.iter();
        if !is_text || !indexes.any(|it| it.kind == IndexKind::Unique && it.fields == [EMAIL_FIELD])
        {
            problems.add(
                &at,
                "a type of users must have a required Text `email` with a unique index",
            );
        }
        let role = users.column(ROLE_FIELD);
        let roles = match role.map(|role| &role.kind) {
            Some(Kind::Enum { values }) => values.as_slice(),
            Some(_) => return problems.add(format!("{at}.fields[role].type"), "must be `Enum`"),
            None => &[],
        };
        let claims = self.claims.iter().filter_map(|name| {
            let column = users.column(name);
            if column.is_none() || RESERVED_CLAIMS.contains(&name.as_str()) {
                let message = format!("`{name}` must be a field of the users, and no usual claim");
                problems.add("auth.claims", message);
            }
            if column.is_some_and(|column| matches!(column.kind, Kind::Json { .. })) {
                problems.add("auth.claims", format!("`{name}` must not be a Json"));
            }
            column
        });
        for column in claims.collect::<Vec<_>>().into_iter().chain(role) {
            check_trusted(&at, column, problems);
        }
        self.check_first_values(users, roles, problems);
    }

    /// Checks that a sign-up and the first administrator have a value for each field.
    fn check_first_values(&self, users: &Entity, roles: &[String], problems: &mut Problems) {
        let has_administrator = self.administrator_secret_name.is_some();
        if has_administrator && !roles.iter().any(|role| role == ADMINISTRATOR_ROLE) {
            problems.add(
                "auth.administratorSecretName",
                format!(
                    "needs an Enum `role` with the value `admin` in `{}`",
                    users.name
                ),
            );
        }
        for column in &users.columns {
            let name = &column.name;
            // A sign-up has no token, and its body has these two members beside the fields.
            if column.set_from.is_some() || ["password", "cookie"].contains(&name.as_str()) {
                let message = format!(
                    "`{name}` of the users must not have `setFrom`, nor be named `password` or `cookie`"
                );
                problems.add("auth.users", message);
            }
            if column.optional || column.default.is_some() {
                continue;
            }
            let fix = format!(
                "make `{name}` of `{}` optional, or give it a default",
                users.name
            );
            if has_administrator && ![EMAIL_FIELD, ROLE_FIELD].contains(&name.as_str()) {
                let message = format!("sets only `email` and `role`: {fix}");
                problems.add("auth.administratorSecretName", message);
            }
            if self.sign_up && !column.write_roles.is_empty() && name != EMAIL_FIELD {
                let message = format!("cannot set fields with `writeRoles`: {fix}");
                problems.add("auth.signUp", message);
            }
        }
    }
}

/// Checks the events that have a token. `users` is the type of the API's own users.
pub(super) fn check_token_events(model: &Model, users: Option<EntityId>, problems: &mut Problems) {
    for (id, entity) in model.entities() {
        for event in entity.events.iter().filter(|event| event.on.has_token()) {
            let at = format!("types[{}].events[{}]", entity.name, event.name);
            if users != Some(id) {
                problems.add(
                    format!("{at}.when"),
                    "is allowed only for the type in `auth.users`",
                );
            }
            if event.payload.iter().any(|field| field == TOKEN_MEMBER) {
                problems.add(
                    format!("{at}.payload"),
                    "must not have a field `token`, which the API adds",
                );
            }
            let starts_unverified = |column: &Column| {
                column.default == Some(Literal::Bool(false))
                    && !column.optional
                    && is_guarded(column)
            };
            if event.on == EventOn::AddressUnverified
                && !entity.column(VERIFIED_FIELD).is_some_and(starts_unverified)
            {
                problems.add(at, "needs the field {name: emailVerified, type: Bool, default: \"false\", writeRoles: [admin]}");
            }
        }
    }
}

/// Whether only some roles can set the column.
fn is_guarded(column: &Column) -> bool {
    let is_everybody = |role: &String| role == ANONYMOUS || role == AUTHENTICATED;
    !column.write_roles.is_empty() && !column.write_roles.iter().any(is_everybody)
}

/// Access rules trust the roles and claims of a token, so users must not choose them.
fn check_trusted(at: &str, column: &Column, problems: &mut Problems) {
    if !is_guarded(column) {
        problems.add(
            at,
            format!(
                "`{}` is part of the tokens, so it must have `writeRoles` such as `[admin]`: otherwise users choose their own rights",
                column.name
            ),
        );
    }
}
