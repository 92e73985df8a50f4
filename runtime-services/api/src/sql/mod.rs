//! SQL statements with parameters, built from the model and from checked values. No IO.
//!
//! Identifiers come only from the model, whose names consist of letters, digits and underscores.
//! Values of clients are always parameters.

pub(crate) mod catalogue;
mod json;
pub(crate) mod key_prefix;
pub(crate) mod migration;
mod rows;
pub(crate) mod schema;
pub(crate) mod select;
pub(crate) mod text;
pub(crate) mod verified;
pub(crate) mod write;

use orlop_contract::types::{Kind, Model};
use tokio_postgres::types::Type;

use crate::value::{Value, parameter_type};

/// Longest statement that a connection keeps. Clients choose how long a statement is, and its plan
/// needs about thirty times as much memory in PostgreSQL.
const PREPARED_BYTES_MAX: usize = 8 << 10;

/// Statement with its parameters.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Sql {
    pub(crate) text: String,
    pub(crate) parameters: Vec<(Value, Type)>,
    /// Whether each connection keeps the prepared statement. This saves planning, which takes
    /// longer than most statements run.
    pub(crate) is_prepared: bool,
}

/// Collects the parameters of a statement while its text is composed.
#[derive(Debug)]
struct Builder<'a> {
    model: &'a Model,
    parameters: Vec<(Value, Type)>,
    aliases: usize,
    /// Whether a condition locks the rows that it finds through an inverse.
    locks_inverses: bool,
}

impl<'a> Builder<'a> {
    fn new(model: &'a Model) -> Self {
        Self {
            model,
            parameters: Vec::new(),
            aliases: 0,
            locks_inverses: false,
        }
    }

    /// Returns a new alias of a table: `t0`, `t1`, ...
    fn alias(&mut self) -> String {
        self.aliases += 1;
        format!("t{}", self.aliases - 1)
    }

    /// Adds a parameter and returns its placeholder, such as `$1`. Some kinds are sent as text,
    /// which is exact and needs no binary format of its own.
    fn parameter(&mut self, kind: &Kind, value: Value) -> String {
        self.parameters.push((value, parameter_type(kind)));
        let cast = match kind {
            Kind::Decimal { .. } | Kind::Date | Kind::Json { .. } => {
                format!("::text::{}", kind.column_type().as_str())
            }
            Kind::List(_) => format!("::text[]::{}", kind.column_type().as_str()),
            _ => String::new(),
        };
        format!("${}{cast}", self.parameters.len())
    }

    fn ids(&mut self, ids: &[uuid::Uuid]) -> String {
        let value = Value::Uuids(ids.to_vec());
        self.parameters.push((value, Type::UUID_ARRAY));
        format!("${}", self.parameters.len())
    }

    fn finish(self, text: String) -> Sql {
        Sql {
            is_prepared: text.len() <= PREPARED_BYTES_MAX,
            text,
            parameters: self.parameters,
        }
    }
}
