//! Errors of the database, as far as clients can act on them.

use std::{error::Error as _, io};

use deadpool_postgres::PoolError;
use thiserror::Error;
use tokio_postgres::error::SqlState;

use super::constraint::{Constraint, Constraints};

#[derive(Debug, Error)]
pub(crate) enum StoreError {
    #[error("the object does not exist")]
    NotFound,
    #[error("no access rule of {0} allows the write")]
    Forbidden(String),
    #[error("the session of the token has ended, or its user has other rights")]
    OutdatedToken,
    /// The object does not have the version of the precondition.
    #[error("the object has changed")]
    VersionChanged,
    #[error("the object conflicts with another one: {0}")]
    Conflict(String),
    /// The body refers to an object that does not exist.
    #[error("a referenced object does not exist: {0}")]
    MissingReference(String),
    #[error("a request with this Idempotency-Key is in progress")]
    KeyInUse,
    #[error("the Idempotency-Key was used for another request")]
    KeyReused,
    #[error("the statement has too many parameters")]
    TooManyValues,
    /// A foreign key or an index that this revision does not declare has refused the write.
    #[error(
        "{conflict} `{constraint}`, which is from another revision that still runs or was made by hand"
    )]
    Undeclared {
        constraint: String,
        conflict: &'static str,
    },
    #[error(
        "the removed constraint `{0}` refuses this write, and cannot be dropped before a long transaction such as pg_dump has ended"
    )]
    ConstraintInUse(String),
    /// The request had no effect and can be repeated on another connection. Code that runs after a
    /// commit was sent must use [`Self::unrepeatable`].
    #[error("there is no connection to the primary")]
    Disconnected(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// The same request may succeed later.
    #[error("the database is not available")]
    Unavailable(#[source] Box<dyn std::error::Error + Send + Sync>),
    #[error("the database rejected a statement")]
    Internal(#[source] Box<dyn std::error::Error + Send + Sync>),
}

impl From<PoolError> for StoreError {
    fn from(error: PoolError) -> Self {
        match &error {
            // For example a wrong password.
            PoolError::Backend(cause) if cause.code().is_some() && !is_disconnection(cause) => {
                Self::Unavailable(Box::new(error))
            }
            _ => Self::Disconnected(Box::new(error)),
        }
    }
}

impl From<tokio_postgres::Error> for StoreError {
    fn from(error: tokio_postgres::Error) -> Self {
        match error.code() {
            _ if is_disconnection(&error) => Self::Disconnected(Box::new(error)),
            Some(code) if !is_transient(code) => Self::Internal(Box::new(error)),
            _ => Self::Unavailable(Box::new(error)),
        }
    }
}

impl StoreError {
    /// For a request that may have taken effect.
    pub(super) fn unrepeatable(self) -> Self {
        match self {
            Self::Disconnected(cause) => Self::Unavailable(cause),
            other => other,
        }
    }

    /// For statements that insert or update rows.
    pub(super) fn of_write(error: tokio_postgres::Error, constraints: &Constraints) -> Self {
        let name = error.as_db_error().and_then(|error| error.constraint());
        match (
            error.code(),
            name.and_then(|name| constraints.get(name)),
            name,
        ) {
            (Some(&SqlState::UNIQUE_VIOLATION), Some(Constraint::Unique { duplicate }), _) => {
                Self::Conflict(duplicate.clone())
            }
            (
                Some(&SqlState::FOREIGN_KEY_VIOLATION),
                Some(Constraint::Reference { missing, .. }),
                _,
            ) => Self::MissingReference(missing.clone()),
            (Some(&SqlState::UNIQUE_VIOLATION), None, Some(index)) => {
                Self::undeclared("another object has the same values in the index", index)
            }
            (Some(&SqlState::PROGRAM_LIMIT_EXCEEDED), _, Some(index)) => {
                Self::undeclared("a text is too long for the index", index)
            }
            _ => error.into(),
        }
    }

    /// For statements that delete rows.
    pub(super) fn of_deletion(error: tokio_postgres::Error, constraints: &Constraints) -> Self {
        let name = error.as_db_error().and_then(|error| error.constraint());
        let Some(key) = name.filter(|_| error.code() == Some(&SqlState::FOREIGN_KEY_VIOLATION))
        else {
            return error.into();
        };
        match constraints.get(key) {
            Some(Constraint::Reference { in_use, .. }) => Self::Conflict(in_use.clone()),
            _ => Self::undeclared("a row refers to it by the foreign key", key),
        }
    }

    fn undeclared(conflict: &'static str, constraint: &str) -> Self {
        let constraint = constraint.to_owned();
        Self::Undeclared {
            constraint,
            conflict,
        }
    }
}

/// Whether the connection has ended, or does not lead to a server that accepts writes.
fn is_disconnection(error: &tokio_postgres::Error) -> bool {
    const CODES: [SqlState; 5] = [
        SqlState::ADMIN_SHUTDOWN,
        SqlState::CRASH_SHUTDOWN,
        SqlState::CANNOT_CONNECT_NOW,
        SqlState::IDLE_SESSION_TIMEOUT,
        SqlState::READ_ONLY_SQL_TRANSACTION,
    ];
    error.is_closed()
        || error
            .source()
            .is_some_and(<dyn std::error::Error>::is::<io::Error>)
        || error.code().is_some_and(|code| CODES.contains(code))
}

/// Whether the same statement may succeed later (PostgreSQL, appendix A).
fn is_transient(code: &SqlState) -> bool {
    const CLASSES: [&str; 4] = [
        "08", // connection
        "40", // rolled back: serialization, deadlock
        "53", // resources: connections, disk, memory
        "57", // operator intervention: shutdown, statement timeout
    ];
    CLASSES.contains(&&code.code()[..2])
        || *code == SqlState::LOCK_NOT_AVAILABLE
        || *code == SqlState::IDLE_IN_TRANSACTION_SESSION_TIMEOUT
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transient_errors_are_distinguished_from_permanent_ones() {
        for code in [
            SqlState::QUERY_CANCELED,
            SqlState::ADMIN_SHUTDOWN,
            SqlState::TOO_MANY_CONNECTIONS,
            SqlState::T_R_DEADLOCK_DETECTED,
            SqlState::LOCK_NOT_AVAILABLE,
        ] {
            assert!(is_transient(&code), "{code:?}");
        }
        for code in [
            SqlState::SYNTAX_ERROR,
            SqlState::UNDEFINED_TABLE,
            SqlState::UNIQUE_VIOLATION,
        ] {
            assert!(!is_transient(&code), "{code:?}");
        }
    }
}
