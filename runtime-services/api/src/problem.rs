//! Error responses (RFC 9457).

use std::{error::Error, time::Duration};

use axum::{
    body::Body,
    http::{HeaderValue, StatusCode, header},
    response::Response,
};
use orlop_telemetry::trace::Context;
use serde_json::{Value, json};

use crate::{
    limits::whole_secs,
    request::{Fault, Location, Rejection},
    store::StoreError,
};

/// Seconds after which the same request may succeed.
const RETRY_AFTER: (&str, HeaderValue) = ("retry-after", HeaderValue::from_static("1"));

#[derive(Debug)]
pub(crate) struct Problem {
    status: StatusCode,
    /// Last part of the type, by which programs distinguish problems.
    name: &'static str,
    detail: String,
    faults: Vec<Fault>,
    header: Option<Box<(&'static str, HeaderValue)>>,
    /// Written to the log, not to the response.
    cause: Option<Box<dyn Error + Send + Sync>>,
}

impl Problem {
    fn new(status: StatusCode, name: &'static str, detail: impl Into<String>) -> Self {
        Self {
            status,
            name,
            detail: detail.into(),
            faults: Vec::new(),
            header: None,
            cause: None,
        }
    }

    pub(crate) fn not_found() -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            "not-found",
            "There is nothing at this address.",
        )
    }

    /// `what` is a type or a field.
    pub(crate) fn forbidden(what: &str) -> Self {
        let detail = format!("No access rule of {what} allows this.");
        Self::new(StatusCode::FORBIDDEN, "forbidden", detail)
    }

    pub(crate) fn unauthorized(name: &'static str, detail: impl Into<String>) -> Self {
        Self {
            header: Some(Box::new((
                "www-authenticate",
                HeaderValue::from_static("Bearer"),
            ))),
            ..Self::new(StatusCode::UNAUTHORIZED, name, detail)
        }
    }

    /// RFC 6750 section 3.1.
    pub(crate) fn invalid_token(detail: String) -> Self {
        let challenge = HeaderValue::from_static("Bearer error=\"invalid_token\"");
        Self {
            header: Some(Box::new(("www-authenticate", challenge))),
            ..Self::unauthorized("invalid-token", detail)
        }
    }

    /// Asks for a token instead, if the caller has none and could have sent one.
    pub(crate) fn or_sign_in(self, lacks_token: bool) -> Self {
        if lacks_token && self.status == StatusCode::FORBIDDEN {
            return Self::unauthorized("token-missing", format!("{} Send a token.", self.detail));
        }
        self
    }

    /// The same request may succeed after `wait`.
    pub(crate) fn too_many(detail: impl Into<String>, wait: Duration) -> Self {
        Self {
            header: Some(Box::new(("retry-after", whole_secs(wait).into()))),
            ..Self::new(StatusCode::TOO_MANY_REQUESTS, "rate-limited", detail)
        }
    }

    /// A service behind GraphQL has failed.
    pub(crate) fn service(detail: &str) -> Self {
        Self::new(StatusCode::BAD_GATEWAY, "service-failed", detail)
    }

    pub(crate) fn bad_request(name: &'static str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, name, detail)
    }

    pub(crate) fn method(allowed: &str) -> Self {
        let detail = format!("The methods of this address are {allowed}.");
        Self {
            header: HeaderValue::from_str(allowed)
                .ok()
                .map(|it| Box::new(("allow", it))),
            ..Self::new(StatusCode::METHOD_NOT_ALLOWED, "method-not-allowed", detail)
        }
    }

    pub(crate) fn media_type(allowed: &'static str) -> Self {
        let detail = format!("The body must be {allowed} without compression.");
        Self {
            header: Some(Box::new(("accept", HeaderValue::from_static(allowed)))),
            ..Self::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "media-type", detail)
        }
    }

    pub(crate) fn body_too_large(limit: usize) -> Self {
        let detail = format!("The body must have at most {limit} bytes.");
        Self::new(StatusCode::PAYLOAD_TOO_LARGE, "too-large", detail)
    }

    pub(crate) fn body_incomplete(cause: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        Self {
            cause: Some(cause.into()),
            ..Self::new(
                StatusCode::BAD_REQUEST,
                "cut-off",
                "The body is incomplete.",
            )
        }
    }

    pub(crate) fn precondition_missing() -> Self {
        Self::new(
            StatusCode::PRECONDITION_REQUIRED,
            "condition-missing",
            "The header If-Match is required: the ETag of the object, or * for any version.",
        )
    }

    pub(crate) fn header(name: &'static str, detail: &str) -> Self {
        let fault = Fault {
            location: Location::Header(name),
            detail: detail.into(),
        };
        Rejection::Query(vec![fault]).into()
    }

    pub(crate) fn timeout() -> Self {
        Self::unavailable("The request took too long. A write may have taken effect.")
    }

    pub(crate) fn internal(cause: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        Self {
            cause: Some(cause.into()),
            ..Self::new(
                StatusCode::INTERNAL_SERVER_ERROR,
                "internal",
                "An internal error occurred. Search the log of the API for the trace id.",
            )
        }
    }

    pub(crate) fn unavailable(detail: &str) -> Self {
        Self {
            header: Some(Box::new(RETRY_AFTER)),
            ..Self::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", detail)
        }
    }

    pub(crate) fn status(&self) -> StatusCode {
        self.status
    }

    /// The problem of one item of a body, whose place is `pointer`, such as `/writes/3`. `body` is the
    /// place of the object within that item.
    pub(crate) fn within(mut self, pointer: &str, body: &str) -> Self {
        for fault in &mut self.faults {
            fault.location = Location::Pointer(match &fault.location {
                Location::Pointer(inner) => format!("{pointer}{body}{inner}"),
                other => format!("{pointer}/{}", other.parts().1),
            });
        }
        if self.faults.is_empty() {
            self.faults
                .push(Fault::pointer(pointer, "has failed, so nothing is written"));
        }
        self
    }

    /// The detail and all faults in one line.
    pub(crate) fn summary(&self) -> String {
        let faults = self.faults.iter().map(|fault| {
            let (_, name) = fault.location.parts();
            format!(" `{name}`: {}.", fault.detail)
        });
        faults.fold(self.detail.clone(), |text, fault| text + &fault)
    }

    /// The problem as an entry of `errors` in GraphQL.
    pub(crate) fn to_graphql(&self) -> Value {
        let code = self.name.to_ascii_uppercase().replace('-', "_");
        let mut entry = json!({"message": self.summary(), "extensions": {"code": code}});
        if !self.faults.is_empty() {
            entry["extensions"]["errors"] = self.faults.iter().map(error).collect();
        }
        if let Some(context) = Context::current().filter(|_| self.status.is_server_error()) {
            entry["extensions"]["traceId"] = context.trace.to_string().into();
        }
        entry
    }

    /// Logs errors of the server. Errors of clients are not logged.
    pub(crate) fn log(&self) {
        let cause = self.cause.as_deref().map(|cause| cause as &dyn Error);
        if self.status == StatusCode::SERVICE_UNAVAILABLE {
            tracing::warn!(error = cause, detail = self.detail, "request not served");
        } else if self.status.is_server_error() {
            tracing::error!(error = cause, "request failed");
        }
    }

    pub(crate) fn into_response(self, trace_id: &str) -> Response {
        let mut body = json!({
            "type": format!("tag:orlop.dev,2026:problem/{}", self.name),
            "title": self.status.canonical_reason(),
            "status": self.status.as_u16(),
            "detail": self.detail,
            "traceId": trace_id,
        });
        if !self.faults.is_empty() {
            body["errors"] = self.faults.iter().map(error).collect();
        }
        let mut response = Response::new(Body::from(body.to_string()));
        *response.status_mut() = self.status;
        let headers = response.headers_mut();
        headers.insert(
            header::CONTENT_TYPE,
            HeaderValue::from_static("application/problem+json"),
        );
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        if let Some((name, value)) = self.header.map(|header| *header) {
            headers.insert(name, value);
        }
        response
    }
}

fn error(fault: &Fault) -> Value {
    let (location, name) = fault.location.parts();
    json!({location: name, "detail": fault.detail})
}

impl From<Rejection> for Problem {
    fn from(rejection: Rejection) -> Self {
        let (status, name, detail, faults) = match rejection {
            Rejection::Query(faults) => (
                StatusCode::BAD_REQUEST,
                "query",
                "The query or a header is not valid.".into(),
                faults,
            ),
            Rejection::Json(message) => (
                StatusCode::BAD_REQUEST,
                "json",
                format!("The body is not JSON: {message}"),
                Vec::new(),
            ),
            Rejection::Body(faults) => (
                StatusCode::UNPROCESSABLE_ENTITY,
                "body",
                "The body is not valid.".into(),
                faults,
            ),
            Rejection::Forbidden(what) => return Self::forbidden(&what),
            Rejection::TooComplex(detail) => return Self::bad_request("too-complex", detail),
        };
        Self {
            faults,
            ..Self::new(status, name, detail)
        }
    }
}

impl From<StoreError> for Problem {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::NotFound => Self::not_found(),
            StoreError::Forbidden(type_name) => Self::forbidden(&type_name),
            StoreError::OutdatedToken => Self::invalid_token(
                "The session of the token has ended, or its user has other rights now. Refresh the token or log in again.".to_owned(),
            ),
            StoreError::TooManyValues => Self::bad_request(
                "too-complex",
                "The filters and the claims of the token must have at most 32,767 values, counted wherever they are used.",
            ),
            StoreError::VersionChanged => Self::new(
                StatusCode::PRECONDITION_FAILED,
                "changed",
                "The object has changed since it was read. Read it again.",
            ),
            StoreError::Conflict(reason) => {
                Self::new(StatusCode::CONFLICT, "conflict", sentence(&reason))
            }
            StoreError::MissingReference(reason) => Self::new(
                StatusCode::UNPROCESSABLE_ENTITY,
                "dangling",
                sentence(&reason),
            ),
            StoreError::KeyInUse => Self {
                header: Some(Box::new(RETRY_AFTER)),
                ..Self::new(
                    StatusCode::CONFLICT,
                    "key-in-use",
                    "A request with this Idempotency-Key is in progress.",
                )
            },
            StoreError::KeyReused => Self::new(
                StatusCode::UNPROCESSABLE_ENTITY,
                "key-reused",
                "This Idempotency-Key was used with another body.",
            ),
            StoreError::Undeclared { .. } => Self::new(StatusCode::CONFLICT, "conflict", sentence(&error.to_string())),
            StoreError::ConstraintInUse(_) => Self::unavailable(&sentence(&error.to_string())),
            StoreError::Unavailable(cause) | StoreError::Disconnected(cause) => Self {
                cause: Some(cause),
                ..Self::unavailable("The database is not available.")
            },
            StoreError::Internal(cause) => Self::internal(cause),
        }
    }
}

fn sentence(text: &str) -> String {
    let mut letters = text.chars();
    match letters.next() {
        Some(first) => format!("{}{}.", first.to_uppercase(), letters.as_str()),
        None => String::new(),
    }
}
