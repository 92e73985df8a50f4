//! A client with a token.

use serde_json::{Value, json};

use crate::{
    client::{Answer, Client},
    test_server::ADMINISTRATOR,
};

#[derive(Clone, Debug)]
pub(crate) struct User {
    pub(crate) api: Client,
    pub(crate) token: Option<String>,
}

impl User {
    pub(crate) fn anonymous(api: Client) -> Self {
        Self { api, token: None }
    }

    pub(crate) fn with(api: Client, token: &str) -> Self {
        let token = Some(token.to_owned());
        Self { api, token }
    }

    /// The user of a response to a login.
    pub(crate) fn of(api: Client, tokens: &Value) -> Self {
        Self::with(api, tokens["accessToken"].as_str().unwrap())
    }

    pub(crate) async fn administrator(api: Client) -> Self {
        let login = json!({"email": ADMINISTRATOR.0, "password": ADMINISTRATOR.1});
        Self::of(
            api,
            &api.post("/api/auth/login", &login).await.expect(200).json(),
        )
    }

    pub(crate) async fn get(&self, path: &str) -> Answer {
        self.send("GET", path, &[], &Value::Null).await
    }

    pub(crate) async fn post(&self, path: &str, body: &Value) -> Answer {
        self.send("POST", path, &[], body).await
    }

    pub(crate) async fn patch(&self, path: &str, body: &Value) -> Answer {
        self.send("PATCH", path, &[("if-match", "*")], body).await
    }

    /// Creates an object and returns its id.
    pub(crate) async fn create(&self, path: &str, body: &Value) -> String {
        let created = self.post(path, body).await.expect(201).json();
        created["id"].as_str().unwrap().to_owned()
    }

    /// The whole response to a document.
    pub(crate) async fn graphql(&self, query: &str, variables: &Value) -> Value {
        let body = json!({"query": query, "variables": variables});
        self.post("/graphql", &body).await.expect(200).json()
    }

    /// The data of a document that must succeed.
    pub(crate) async fn data(&self, query: &str) -> Value {
        let mut response = self.graphql(query, &Value::Null).await;
        assert_eq!(response["errors"], Value::Null, "{query}");
        response["data"].take()
    }

    /// `path` is below the base path. A body of null is not sent.
    pub(crate) async fn send(
        &self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &Value,
    ) -> Answer {
        let bearer = self.token.as_ref().map(|token| format!("Bearer {token}"));
        let mut headers = headers.to_vec();
        headers.push(("content-type", "application/json"));
        headers.extend(bearer.as_deref().map(|value| ("authorization", value)));
        let body = if body.is_null() {
            String::new()
        } else {
            body.to_string()
        };
        self.api
            .send(method, &format!("/api{path}"), &headers, &body)
            .await
    }
}

/// Code of the first error of a GraphQL response.
pub(crate) fn code(response: &Value) -> &str {
    response["errors"][0]["extensions"]["code"]
        .as_str()
        .unwrap_or_default()
}
