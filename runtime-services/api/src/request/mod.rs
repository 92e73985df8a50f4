//! Requests are parsed into checked values. No IO.

pub(crate) mod body;
pub(crate) mod etag;
pub(crate) mod idempotency;
pub(crate) mod include;
pub(crate) mod list;
pub(crate) mod page;
pub(crate) mod write;

use orlop_contract::api::{ApiLimits, REST_DEPTH};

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

impl Location {
    /// The kind of the part, and its name.
    pub(crate) fn parts(&self) -> (&'static str, &str) {
        match self {
            Self::Pointer(pointer) => ("pointer", pointer),
            Self::Parameter(parameter) => ("parameter", parameter),
            Self::Header(header) => ("header", header),
        }
    }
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
    /// The access rules of this type or field do not allow the request.
    Forbidden(String),
    /// The read is above a limit.
    TooComplex(String),
}

impl From<Fault> for Rejection {
    fn from(fault: Fault) -> Self {
        match fault.location {
            Location::Pointer(_) => Self::Body(vec![fault]),
            Location::Parameter(_) | Location::Header(_) => Self::Query(vec![fault]),
        }
    }
}

/// Limits of one read.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Bounds {
    /// Levels of relations.
    pub(crate) depth: usize,
    /// Objects that the read could return.
    pub(crate) cost: u64,
}

impl Bounds {
    /// Defaults of REST. Its number of relations is small, so it needs no limit on the cost.
    pub(crate) const REST: Self = Self {
        depth: REST_DEPTH,
        cost: u64::MAX,
    };
    /// Defaults of GraphQL. The cost allows two levels of the longest lists, or three of 35.
    pub(crate) const GRAPHQL: Self = Self {
        depth: 6,
        cost: 50_000,
    };

    pub(crate) fn or_declared(self, limits: &ApiLimits) -> Self {
        Self {
            depth: limits.depth.map_or(self.depth, |depth| depth as usize),
            cost: limits.cost.map_or(self.cost, u64::from),
        }
    }

    /// # Errors
    /// If the cost is above the limit.
    pub(crate) fn check_cost(self, cost: u64) -> Result<(), Rejection> {
        if cost <= self.cost {
            return Ok(());
        }
        Err(Rejection::TooComplex(format!(
            "The request could return {cost} objects, but at most {} are allowed. Set a lower `limit`, or read fewer relations.",
            self.cost
        )))
    }
}
