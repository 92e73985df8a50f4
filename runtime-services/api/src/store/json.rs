//! JSON of rows from their columns. It is equal to the text that `sql::json` lets PostgreSQL build.

use std::error::Error;

use jiff::fmt::temporal::DateTimePrinter;
use orlop_contract::types::Kind;
use serde::Serialize;
use tokio_postgres::{
    Row,
    types::{FromSql, Type, accepts},
};
use uuid::Uuid;

use super::StoreError;
use crate::{
    member::Member,
    selection::{Form, Output, Selection},
};

const MICROSECONDS: DateTimePrinter = DateTimePrinter::new().precision(Some(6));

/// Writes an array of the rows of [`crate::sql::select::list`].
pub(super) fn array(rows: &[Row], selection: &Selection) -> Result<Vec<u8>, StoreError> {
    // Most objects fit, which saves copies while the text grows.
    let mut json = Vec::with_capacity(rows.len() * selection.outputs.len() * 48);
    json.push(b'[');
    for (at, row) in rows.iter().enumerate() {
        if at > 0 {
            json.push(b',');
        }
        push_object(&mut json, row, selection)?;
    }
    json.push(b']');
    Ok(json)
}

/// Converts a row that begins with the outputs and the version.
pub(super) fn object(row: &Row, selection: &Selection) -> Result<super::Row, StoreError> {
    let mut json = Vec::with_capacity(selection.outputs.len() * 48);
    push_object(&mut json, row, selection)?;
    Ok(super::Row {
        version: row.try_get(selection.outputs.len())?,
        json: json.into(),
    })
}

/// Value of the member in a column.
pub(super) fn value(
    row: &Row,
    at: usize,
    member: &Member,
) -> Result<serde_json::Value, StoreError> {
    let mut json = Vec::new();
    push_value(&mut json, row, at, member)?;
    serde_json::from_slice(&json).map_err(|error| StoreError::Internal(error.into()))
}

fn push_object(json: &mut Vec<u8>, row: &Row, selection: &Selection) -> Result<(), StoreError> {
    let is_named = selection.form == Form::Named;
    json.push(if is_named { b'{' } else { b'[' });
    for (at, output) in selection.outputs.iter().enumerate() {
        if at > 0 {
            json.push(b',');
        }
        if is_named {
            push_plain(json, output.name());
            json.push(b':');
        }
        match output {
            Output::Member(member) => push_value(json, row, at, member)?,
            Output::Related(_) => push_json(json, row, at)?,
        }
    }
    json.push(if is_named { b'}' } else { b']' });
    Ok(())
}

fn push_value(json: &mut Vec<u8>, row: &Row, at: usize, member: &Member) -> Result<(), StoreError> {
    match member.kind {
        Kind::Text { .. } | Kind::Enum { .. } | Kind::Decimal { .. } => {
            push(json, &row.try_get::<_, Option<&str>>(at)?)
        }
        Kind::Int { .. } => push(json, &row.try_get::<_, Option<i64>>(at)?),
        Kind::Date | Kind::Json { .. } | Kind::List(_) => push_json(json, row, at),
        Kind::Bool => push(json, &row.try_get::<_, Option<bool>>(at)?),
        Kind::Timestamp => match row
            .try_get::<_, Option<Timestamp>>(at)?
            .and_then(Timestamp::finite)
        {
            Some(timestamp) => {
                json.push(b'"');
                let printed = MICROSECONDS.print_timestamp(&timestamp, &mut *json);
                json.push(b'"');
                printed.map_err(|error| StoreError::Internal(error.into()))
            }
            None => push(json, &()),
        },
        Kind::Uuid | Kind::Reference { .. } => match row.try_get::<_, Option<Uuid>>(at)? {
            Some(id) => {
                push_plain(
                    json,
                    id.hyphenated().encode_lower(&mut Uuid::encode_buffer()),
                );
                Ok(())
            }
            None => push(json, &()),
        },
    }
}

/// Copies a column that is JSON already.
fn push_json(json: &mut Vec<u8>, row: &Row, at: usize) -> Result<(), StoreError> {
    let text: Option<&str> = row.try_get(at)?;
    json.extend_from_slice(text.unwrap_or("null").as_bytes());
    Ok(())
}

/// Writes a text that needs no escaping.
fn push_plain(json: &mut Vec<u8>, text: &str) {
    json.push(b'"');
    json.extend_from_slice(text.as_bytes());
    json.push(b'"');
}

fn push(json: &mut Vec<u8>, value: &impl Serialize) -> Result<(), StoreError> {
    serde_json::to_writer(json, value).map_err(|error| StoreError::Internal(error.into()))
}

/// Microseconds since 2000, as PostgreSQL sends them.
struct Timestamp(i64);

impl Timestamp {
    /// `None` for an infinite timestamp, for which `to_char` returns null too.
    fn finite(self) -> Option<jiff::Timestamp> {
        const YEAR_2000: i64 = 946_684_800_000_000;
        jiff::Timestamp::from_microsecond(self.0.checked_add(YEAR_2000)?).ok()
    }
}

impl<'a> FromSql<'a> for Timestamp {
    fn from_sql(_: &Type, bytes: &'a [u8]) -> Result<Self, Box<dyn Error + Sync + Send>> {
        Ok(Self(i64::from_be_bytes(bytes.try_into()?)))
    }

    accepts!(TIMESTAMPTZ);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn timestamps_have_six_digits_and_the_zone_utc() {
        for (microseconds, text) in [
            (0, Some("2000-01-01T00:00:00.000000Z")),
            (-1, Some("1999-12-31T23:59:59.999999Z")),
            (823_262_400_120_000, Some("2026-02-01T12:00:00.120000Z")),
            (-63_082_281_600_000_000, Some("0001-01-01T00:00:00.000000Z")),
            (i64::MAX, None),
            (i64::MIN, None),
        ] {
            let finite = Timestamp(microseconds).finite();
            assert_eq!(
                finite
                    .map(|it| MICROSECONDS.timestamp_to_string(&it))
                    .as_deref(),
                text
            );
        }
    }
}
