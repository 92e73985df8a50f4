//! Operations for the API's own users.

use orlop_contract::{
    api::{ApiConfig, Auth, EMAIL_FIELD, PASSWORD_CHARS},
    types::{EntityId, EventOn, Kind, Model},
};
use serde_json::{Value, json};

use super::{body, responses, schemas};

/// Paths with their operations.
pub(super) fn paths(auth: &Auth, model: &Model, users: EntityId) -> Vec<(String, Value)> {
    let (min, max) = PASSWORD_CHARS.into_inner();
    let password = json!({"type": "string", "minLength": min, "maxLength": max});
    let cookie = json!({"type": "boolean", "description": "Whether the refresh token is a cookie instead of a part of the response"});
    let (text, id) = (json!({"type": "string"}), schemas::unbounded(&Kind::Uuid));
    let tokens = json!({"type": "object", "required": ["user", "accessToken", "expiresIn"], "properties": {
        "user": id,
        "accessToken": text,
        "expiresIn": {"type": "integer", "description": "Seconds until the access token expires"},
        "refreshToken": text,
    }});
    let login = form(
        &["email", "password"],
        &json!({"email": text, "password": text, "cookie": cookie}),
    );
    let session = form(
        &[],
        &json!({"refreshToken": {"type": "string", "description": "Default: the cookie"}}),
    );
    let change = json!({"oneOf": [
        form(&["currentPassword", "password"], &json!({"currentPassword": text, "password": password})),
        form(&["user", "password"], &json!({"user": id, "password": password})),
    ]});
    let change = signed_in(post("changePassword", &change, "204", None));
    let keys = json!({"type": "object", "required": ["keys"], "properties": {"keys": {"type": "array", "items": {"type": "object"}}}});
    let mut paths = vec![
        ("login", post("logIn", &login, "200", Some(&tokens))),
        ("refresh", post("refresh", &session, "200", Some(&tokens))),
        ("logout", post("logOut", &session, "204", None)),
        ("password", change),
        (
            "jwks.json",
            json!({"get": {"operationId": "publicKeys", "responses": responses("200", "The public keys", Some(&keys))}}),
        ),
    ];
    if model.entity(users).publishes(EventOn::PasswordForgotten) {
        let forgotten = form(&["email"], &json!({"email": text}));
        let reset = form(
            &["token", "password"],
            &json!({"token": text, "password": password, "cookie": cookie}),
        );
        paths.push((
            "forgot-password",
            post("forgotPassword", &forgotten, "202", None),
        ));
        paths.push((
            "reset-password",
            post("resetPassword", &reset, "200", Some(&tokens)),
        ));
    }
    if model.entity(users).publishes(EventOn::AddressUnverified) {
        let (nothing, proof) = (
            form(&[], &json!({})),
            form(&["token"], &json!({"token": text})),
        );
        paths.push((
            "send-verification",
            signed_in(post("sendVerification", &nothing, "202", None)),
        ));
        paths.push((
            "verify",
            signed_in(post("verifyAddress", &proof, "204", None)),
        ));
    }
    if auth.sign_up {
        let open = model
            .entity(users)
            .columns
            .iter()
            .filter(|it| it.write_roles.is_empty());
        let mut user = with_address(schemas::new_object_with(model, users, open));
        (user["properties"]["password"], user["properties"]["cookie"]) = (password, cookie);
        if let Some(required) = user["required"].as_array_mut() {
            required.push("password".into());
        }
        paths.push(("sign-up", post("signUp", &user, "201", Some(&tokens))));
    }
    let paths = paths.into_iter();
    paths
        .map(|(path, item)| (format!("/auth/{path}"), item))
        .collect()
}

pub(super) fn with_address_if_user(
    config: &ApiConfig,
    model: &Model,
    id: EntityId,
    body: Value,
) -> Value {
    let users = config.auth.as_ref().and_then(|auth| auth.users_in(model));
    if users == Some(id) {
        with_address(body)
    } else {
        body
    }
}

/// The schema of a body with the fields of a user, in which `email` must be an address.
fn with_address(mut user: Value) -> Value {
    // No control character and no white space of Unicode. Not all dialects have classes for these.
    const PART: &str = concat!(
        r#"[^\x00-\x20\x7f-\xa0@<>(),;""#,
        "\u{1680}\u{2000}-\u{200a}\u{2028}\u{2029}\u{202f}\u{205f}\u{3000}]+"
    );
    if let Some(email) = user["properties"].get_mut(EMAIL_FIELD) {
        email["pattern"] = json!(format!(r"^\s*{PART}@{PART}\s*$"));
    }
    user
}

fn signed_in(mut path: Value) -> Value {
    path["post"]["security"] = json!([{"token": []}]);
    path
}

fn form(required: &[&str], properties: &Value) -> Value {
    json!({"type": "object", "required": required, "properties": properties, "additionalProperties": false})
}

fn post(id: &str, form: &Value, status: &str, answer: Option<&Value>) -> Value {
    json!({"post": {
        "operationId": id,
        "requestBody": body(&["application/json"], form),
        "responses": responses(status, "Done", answer),
    }})
}
