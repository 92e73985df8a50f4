//! GraphQL over HTTP, as specified at <https://graphql.github.io/graphql-over-http/draft/>.

use axum::{
    body::Body,
    http::{HeaderValue, Method, StatusCode, header},
    response::{Html, IntoResponse as _, Response},
};
use serde_json::{Map, Value as Json, json};

use super::{Api, Call, header_text, response};
use crate::{
    graphql::{Errors, Request},
    problem::Problem,
    request::etag,
};

/// With this media type the status shows whether there is `data`. With JSON, clients expect 200.
const GRAPHQL: &str = "application/graphql-response+json";
const EXPLORER: &str = include_str!("explorer.html");
/// The page loads nothing, and talks only to this API.
const EXPLORER_POLICY: &str = "default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; connect-src 'self'; frame-ancestors 'none'";

impl Api {
    pub(super) async fn graphql(&self, call: &Call, body: Body) -> Result<Response, Problem> {
        let graphql = self.graphql.as_ref().ok_or_else(Problem::not_found)?;
        let headers = &call.head.headers;
        let accepted = header_text(headers, header::ACCEPT.as_str()).unwrap_or_default();
        let is_read_only = matches!(call.head.method, Method::GET | Method::HEAD);
        if is_read_only && graphql.has_explorer && call.query().is_empty() {
            return Ok((
                [(header::CONTENT_SECURITY_POLICY, EXPLORER_POLICY)],
                Html(EXPLORER),
            )
                .into_response());
        }
        let parameters = match call.head.method {
            _ if is_read_only => of_query(call.query())?,
            Method::POST => self.read_json(headers, body).await?,
            _ => return Err(Problem::method("GET, HEAD, POST")),
        };
        let request = Request {
            is_read_only,
            ..request(parameters)?
        };
        let authorization = call
            .caller
            .identity()
            .and(headers.get(header::AUTHORIZATION));
        let is_strict = accepted.contains(GRAPHQL);
        let mut response = match graphql
            .execute(&request, self.access(call), &self.writes, authorization)
            .await
        {
            Ok(answer) => match answer.types.filter(|_| is_read_only) {
                Some(types) => {
                    let response =
                        response::read(headers, &etag::of_bytes(&answer.json), answer.json.into());
                    self.add_keys(response, |keys| keys.of_types(&self.policy.model, &types))?
                }
                None => not_stored(StatusCode::OK, answer.json),
            },
            Err(errors) => refusal(errors, is_strict),
        };
        let media_type = if is_strict {
            "application/graphql-response+json; charset=utf-8"
        } else {
            "application/json; charset=utf-8"
        };
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static(media_type));
        headers.append(header::VARY, HeaderValue::from_static("Accept"));
        Ok(response)
    }
}

fn refusal(Errors { status, entries }: Errors, is_strict: bool) -> Response {
    let (status, header) = match status {
        StatusCode::METHOD_NOT_ALLOWED => (status, Some((header::ALLOW, "POST"))),
        StatusCode::SERVICE_UNAVAILABLE => (status, Some((header::RETRY_AFTER, "1"))),
        _ if status.is_client_error() && !is_strict => (StatusCode::OK, None),
        StatusCode::UNAUTHORIZED => (status, Some((header::WWW_AUTHENTICATE, "Bearer"))),
        _ => (status, None),
    };
    let mut response = not_stored(status, json!({"errors": entries}).to_string().into());
    let header = header.map(|(name, value)| (name, HeaderValue::from_static(value)));
    response.headers_mut().extend(header);
    response
}

fn not_stored(status: StatusCode, json: Vec<u8>) -> Response {
    let mut response = response::json(status, json.into());
    response
        .headers_mut()
        .insert(header::CACHE_CONTROL, response::NO_STORE);
    response
}

/// The parameters in a URL, where maps are JSON.
fn of_query(query: &str) -> Result<Json, Problem> {
    let mut parameters = Map::new();
    for (name, text) in form_urlencoded::parse(query.as_bytes()).filter(|(_, it)| !it.is_empty()) {
        let value = match &*name {
            "variables" | "extensions" => {
                serde_json::from_str(&text).map_err(|_| malformed(&name, "JSON"))?
            }
            _ => text.into(),
        };
        parameters.insert(name.into_owned(), value);
    }
    Ok(parameters.into())
}

fn request(parameters: Json) -> Result<Request, Problem> {
    let Json::Object(mut parameters) = parameters else {
        return Err(Problem::bad_request(
            "query",
            "The body must be one object. Batches are not supported.",
        ));
    };
    let mut take = |name: &str| parameters.remove(name).unwrap_or_default();
    let text = |name: &str, value| {
        serde_json::from_value::<Option<String>>(value).map_err(|_| malformed(name, "a string"))
    };
    let extensions = take("extensions");
    if !extensions.is_null() && !extensions.is_object() {
        return Err(malformed("extensions", "an object"));
    }
    let variables: Option<_> = serde_json::from_value(take("variables"))
        .map_err(|_| malformed("variables", "an object"))?;
    let request = Request {
        query: text("query", take("query"))?,
        hash: text(
            "sha256Hash",
            extensions["persistedQuery"]["sha256Hash"].clone(),
        )?,
        operation_name: text("operationName", take("operationName"))?.filter(|it| !it.is_empty()),
        variables: variables.unwrap_or_default(),
        is_read_only: true,
    };
    if request.query.is_none() && request.hash.is_none() {
        return Err(malformed("query", "a string"));
    }
    Ok(request)
}

fn malformed(name: &str, allowed: &str) -> Problem {
    Problem::bad_request("query", format!("`{name}` must be {allowed}."))
}
