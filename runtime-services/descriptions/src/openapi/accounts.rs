//! Operations for the API's own users.

use orlop_contract::{
    api::{Auth, PASSWORD_CHARS},
    types::{EntityId, Kind, Model},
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
    let mut change = post("changePassword", &change, "204", None);
    change["post"]["security"] = json!([{"token": []}]);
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
    if auth.sign_up {
        let open = model
            .entity(users)
            .columns
            .iter()
            .filter(|it| it.write_roles.is_empty());
        let mut user = schemas::new_object_with(model, users, open);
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
