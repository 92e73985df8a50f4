//! Conversion of values from JSON and query strings to parameters of SQL statements.

use std::error::Error;

use bytes::BytesMut;
use jiff::Timestamp;
use orlop_contract::types::{Decimal, Kind, LIST_MAX, Literal};
use tokio_postgres::types::{IsNull, ToSql, Type, to_sql_checked};
use uuid::Uuid;

/// Maximum number of levels of a Json. Parsers recurse, and an event or a response adds levels.
const JSON_DEPTH_MAX: usize = 32;

/// Checked value of a statement parameter.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Value {
    Null,
    /// Also a Date or a Json, which PostgreSQL converts.
    Text(String),
    /// The values of a list as texts, which PostgreSQL converts.
    List(Vec<String>),
    Int(i64),
    Decimal(Decimal),
    Bool(bool),
    Timestamp(Timestamp),
    Uuid(Uuid),
    /// Several ids in one parameter.
    Uuids(Vec<Uuid>),
}

impl Value {
    /// Converts a member of a request body and checks its declared limits. Callers handle null.
    ///
    /// # Errors
    /// Description of the allowed values.
    pub(crate) fn from_json(kind: &Kind, json: &serde_json::Value) -> Result<Self, String> {
        let text = json.as_str();
        match kind {
            Kind::Text { max_length } => text
                .filter(|text| text.chars().count() <= *max_length && !text.contains('\0'))
                .map(|text| Self::Text(text.to_owned()))
                .ok_or_else(|| {
                    format!("must be a string of at most {max_length} characters without U+0000")
                }),
            Kind::Int { min, max } => json
                .as_i64()
                // JSON has one type of numbers, and some programs write `2.0`.
                .or_else(|| json.as_f64()?.to_string().parse().ok())
                .filter(|number| (min..=max).contains(&number))
                .map(Self::Int)
                .ok_or_else(|| format!("must be a whole number from {min} to {max}")),
            Kind::Decimal { min, max } => text
                .and_then(Decimal::parse)
                .filter(|number| min.as_ref().is_none_or(|min| number >= min))
                .filter(|number| max.as_ref().is_none_or(|max| number <= max))
                .map(Self::Decimal)
                .ok_or_else(|| decimal_description(min.as_ref(), max.as_ref())),
            Kind::Bool => json
                .as_bool()
                .map(Self::Bool)
                .ok_or_else(|| "must be true or false".to_owned()),
            Kind::Json { max_length } => Some(json.to_string())
                .filter(|text| text.chars().count() <= *max_length && depth(json) <= JSON_DEPTH_MAX)
                .map(Self::Text)
                .ok_or_else(|| format!("must have at most {max_length} characters as JSON, and at most {JSON_DEPTH_MAX} levels")),
            Kind::List(item) => {
                let items = json.as_array().filter(|items| items.len() <= LIST_MAX);
                let items = items.ok_or_else(|| format!("must be an array of at most {LIST_MAX} values"))?;
                let texts = items.iter().map(|json| match Self::from_json(item, json) {
                    Ok(Self::Int(number)) => Ok(number.to_string()),
                    Ok(_) => Ok(json.as_str().unwrap_or_default().to_owned()),
                    Err(allowed) => Err(format!("each value {allowed}")),
                });
                texts.collect::<Result<_, _>>().map(Self::List)
            }
            Kind::Timestamp | Kind::Date | Kind::Enum { .. } | Kind::Uuid | Kind::Reference { .. } => text
                .ok_or_else(|| format!("must be {}", description(kind)))
                .and_then(|text| Self::from_text(kind, text)),
        }
    }

    /// Converts a value of a filter or a cursor. The declared limits do not apply.
    ///
    /// # Errors
    /// Description of the allowed values.
    pub(crate) fn from_text(kind: &Kind, text: &str) -> Result<Self, String> {
        let value = match kind {
            Kind::Text { .. } => (!text.contains('\0')).then(|| Self::Text(text.to_owned())),
            Kind::Int { .. } => text.parse().ok().map(Self::Int),
            Kind::Decimal { .. } => Decimal::parse(text).map(Self::Decimal),
            Kind::Bool => text.parse().ok().map(Self::Bool),
            Kind::Timestamp => timestamp(text).map(Self::Timestamp),
            Kind::Enum { values } => values
                .iter()
                .any(|value| value == text)
                .then(|| Self::Text(text.to_owned())),
            Kind::Uuid | Kind::Reference { .. } => uuid(text).map(Self::Uuid),
            Kind::Date => is_date(text).then(|| Self::Text(text.to_owned())),
            Kind::Json { .. } | Kind::List(_) => None,
        };
        value.ok_or_else(|| format!("must be {}", description(kind)))
    }

    /// Converts the text of a value that a row has had, from a cursor or a token. It may be a value of an
    /// Enum that only another revision allows.
    pub(crate) fn from_stored(kind: &Kind, text: &str) -> Option<Self> {
        let any_text = Kind::Text { max_length: 0 };
        let is_enum = matches!(kind, Kind::Enum { .. });
        Self::from_text(if is_enum { &any_text } else { kind }, text).ok()
    }
}

impl From<&Literal> for Value {
    fn from(literal: &Literal) -> Self {
        match literal {
            Literal::Text(text) | Literal::Json(text) => Self::Text(text.clone()),
            Literal::EmptyList => Self::List(Vec::new()),
            Literal::Int(number) => Self::Int(*number),
            Literal::Decimal(number) => Self::Decimal(number.clone()),
            Literal::Bool(boolean) => Self::Bool(*boolean),
        }
    }
}

/// Accepts only the hyphenated form, so that an object has exactly one path.
pub(crate) fn uuid(text: &str) -> Option<Uuid> {
    (text.len() == 36)
        .then(|| Uuid::try_parse(text).ok())
        .flatten()
}

/// Truncates to microseconds, as PostgreSQL stores them. RFC 3339 has no years before 0 or after
/// 9999.
fn timestamp(text: &str) -> Option<Timestamp> {
    const FIRST_SECOND: i64 = -62_135_596_800;
    let parsed: Timestamp = text.parse().ok()?;
    let truncated = Timestamp::from_microsecond(parsed.as_microsecond()).ok()?;
    (truncated.as_second() >= FIRST_SECOND).then_some(truncated)
}

/// Accepts only the form `2026-01-31`. PostgreSQL has no year 0.
fn is_date(text: &str) -> bool {
    let date = text.parse::<jiff::civil::Date>();
    date.is_ok_and(|date| date.year() > 0 && date.to_string() == text)
}

/// The recursion ends at 128 levels, beyond which a request is not parsed.
fn depth(json: &serde_json::Value) -> usize {
    match json {
        serde_json::Value::Array(items) => 1 + items.iter().map(depth).max().unwrap_or(0),
        serde_json::Value::Object(members) => 1 + members.values().map(depth).max().unwrap_or(0),
        _ => 0,
    }
}

fn decimal_description(min: Option<&Decimal>, max: Option<&Decimal>) -> String {
    let number = description(&Kind::Decimal {
        min: None,
        max: None,
    });
    match (min, max) {
        (Some(min), Some(max)) => format!("must be {number}, from {min} to {max}"),
        (Some(min), None) => format!("must be {number}, at least {min}"),
        (None, Some(max)) => format!("must be {number}, at most {max}"),
        (None, None) => format!("must be {number}"),
    }
}

fn description(kind: &Kind) -> String {
    match kind {
        Kind::Text { .. } => "text without U+0000".into(),
        Kind::Int { .. } => "a whole number".into(),
        Kind::Decimal { .. } => {
            "a decimal number such as \"12.50\", as a string, of at most 20 digits before and 10 after the point".into()
        }
        Kind::Bool => "true or false".into(),
        Kind::Timestamp => "a timestamp such as \"2026-01-31T12:00:00Z\" (RFC 3339)".into(),
        Kind::Enum { values } => format!("one of {}", values.join(", ")),
        Kind::Uuid => "a UUID".into(),
        Kind::Date => "a date such as \"2026-01-31\"".into(),
        Kind::Json { .. } => "filtered with `isNull`, because a Json cannot be compared".into(),
        Kind::List(_) => "filtered with `has` or `isNull`, because a list cannot be compared".into(),
        Kind::Reference { .. } => "the id of an existing object, a UUID".into(),
    }
}

/// SQL type of a parameter for values of this kind.
pub(crate) fn parameter_type(kind: &Kind) -> Type {
    match kind {
        Kind::Text { .. }
        | Kind::Enum { .. }
        | Kind::Decimal { .. }
        | Kind::Date
        | Kind::Json { .. } => Type::TEXT,
        Kind::List(_) => Type::TEXT_ARRAY,
        Kind::Int { .. } => Type::INT8,
        Kind::Bool => Type::BOOL,
        Kind::Timestamp => Type::TIMESTAMPTZ,
        Kind::Uuid | Kind::Reference { .. } => Type::UUID,
    }
}

impl ToSql for Value {
    fn to_sql(
        &self,
        ty: &Type,
        out: &mut BytesMut,
    ) -> Result<IsNull, Box<dyn Error + Sync + Send>> {
        match self {
            Self::Null => Ok(IsNull::Yes),
            Self::Text(text) => text.to_sql_checked(ty, out),
            Self::List(texts) => texts.to_sql_checked(ty, out),
            Self::Int(number) => number.to_sql_checked(ty, out),
            Self::Decimal(number) => number.to_string().to_sql_checked(ty, out),
            Self::Bool(boolean) => boolean.to_sql_checked(ty, out),
            Self::Timestamp(timestamp) => timestamp.to_sql_checked(ty, out),
            Self::Uuid(id) => id.to_sql_checked(ty, out),
            Self::Uuids(ids) => ids.to_sql_checked(ty, out),
        }
    }

    /// `to_sql` checks the type, because it depends on the variant.
    fn accepts(_: &Type) -> bool {
        true
    }

    to_sql_checked!();
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn values_outside_the_declared_limits_are_rejected() {
        let int = Kind::Int { min: 1, max: 9 };
        let decimal = Kind::Decimal {
            min: Decimal::parse("0"),
            max: None,
        };
        let text = Kind::Text { max_length: 2 };
        assert_eq!(Value::from_json(&int, &json!(9)), Ok(Value::Int(9)));
        for (kind, json) in [
            (&int, json!(10)),
            (&int, json!(1.5)),
            (&int, json!("1")),
            (&decimal, json!("-0.01")),
            (&decimal, json!(1)),
            (&text, json!("abc")),
            (&text, json!("\0")),
            (&Kind::Bool, json!("true")),
            (&Kind::Uuid, json!("{67e55044-10b1-426f-9247-bb680e5fe0c8}")),
            (&Kind::Timestamp, json!("yesterday")),
        ] {
            assert!(Value::from_json(kind, &json).is_err(), "{kind:?} {json}");
        }
        assert_eq!(
            Value::from_json(&text, &json!("äö")).unwrap(),
            Value::Text("äö".into())
        );
    }

    #[test]
    fn filters_accept_values_outside_the_declared_limits() {
        let int = Kind::Int { min: 1, max: 9 };
        assert_eq!(Value::from_text(&int, "1000"), Ok(Value::Int(1000)));
    }

    #[test]
    fn timestamps_are_truncated_to_microseconds() {
        let value = Value::from_text(&Kind::Timestamp, "2026-01-31T12:00:00.123456789+01:00");
        let Value::Timestamp(timestamp) = value.unwrap() else {
            panic!("the value is not a timestamp");
        };
        assert_eq!(timestamp.to_string(), "2026-01-31T11:00:00.123456Z");
    }
}
