//! Requests are parsed into checked values. No IO.

pub(crate) mod body;
pub(crate) mod cursor;
pub(crate) mod etag;
pub(crate) mod idempotency;
pub(crate) mod include;
pub(crate) mod list;

/// Problem with one part of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Fault {
    pub(crate) location: Location,
    /// What is allowed, in lower case and without a full stop.
    pub(crate) detail: String,
}

/// Part of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Location {
    /// JSON Pointer into the body (RFC 6901).
    Pointer(String),
    /// Name of a query parameter.
    Parameter(String),
    /// Name of a header.
    Header(&'static str),
}

impl Fault {
    pub(crate) fn parameter(name: impl Into<String>, detail: impl Into<String>) -> Self {
        Self {
            location: Location::Parameter(name.into()),
            detail: detail.into(),
        }
    }

    pub(crate) fn pointer(pointer: impl Into<String>, detail: impl Into<String>) -> Self {
        Self {
            location: Location::Pointer(pointer.into()),
            detail: detail.into(),
        }
    }
}

/// Reason to reject a request without a query to the database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Rejection {
    /// The query or a header is not valid.
    Query(Vec<Fault>),
    /// The body is not JSON.
    Json(String),
    /// The body is JSON, but some of its values are not allowed.
    Body(Vec<Fault>),
    /// The access rules of a type do not allow the request.
    Forbidden { type_name: String },
}
