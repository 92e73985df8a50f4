//! Responses with JSON and an entity tag.

use axum::{
    body::Body,
    http::{HeaderMap, HeaderValue, StatusCode, header},
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;

use super::header_text;
use crate::{problem::Problem, request::etag};

const JSON: HeaderValue = HeaderValue::from_static("application/json");
/// Clients may store the response, but must check its tag before they use it again.
const REVALIDATE: HeaderValue = HeaderValue::from_static("no-cache");
/// The same, but only for the client itself.
const PRIVATE: HeaderValue = HeaderValue::from_static("private, no-cache");
pub(super) const NO_STORE: HeaderValue = HeaderValue::from_static("no-store");

/// Keeps shared caches from giving the answer for one caller to another.
pub(super) fn depend_on_caller(headers: &mut HeaderMap, has_token: bool) {
    headers.append(header::VARY, HeaderValue::from_static("Authorization"));
    if has_token && headers.get(header::CACHE_CONTROL) != Some(&NO_STORE) {
        headers.insert(header::CACHE_CONTROL, PRIVATE);
    }
}

pub(super) fn json(status: StatusCode, json: Bytes) -> Response {
    let mut response = Response::new(Body::from(json));
    *response.status_mut() = status;
    response.headers_mut().insert(header::CONTENT_TYPE, JSON);
    response
}

/// Returns 200 with the body, or 304 if the client already has it.
pub(super) fn read(headers: &HeaderMap, tag: &str, json: Bytes) -> Response {
    let if_none_match = header_text(headers, header::IF_NONE_MATCH.as_str());
    let mut response = if if_none_match.is_some_and(|header| etag::matches(header, tag)) {
        StatusCode::NOT_MODIFIED.into_response()
    } else {
        self::json(StatusCode::OK, json)
    };
    let headers = response.headers_mut();
    headers.insert(header::CACHE_CONTROL, REVALIDATE);
    // A tag consists of quotes, hexadecimal digits and a dash, so it is a valid header.
    if let Ok(tag) = HeaderValue::from_str(tag) {
        headers.insert(header::ETAG, tag);
    }
    response
}

/// Returns the written object.
pub(super) fn written(status: StatusCode, tag: &str, json: Bytes) -> Result<Response, Problem> {
    let mut response = self::json(status, json);
    response
        .headers_mut()
        .insert(header::ETAG, super::header_value(tag)?);
    Ok(response)
}
