//! Validates fields and relations and converts them to columns.

use std::collections::BTreeSet;

use super::{Ids, Problems};
use crate::types::{
    Column, Decimal, Field, FieldAccess, FieldType, Kind, Literal, OnDelete, PartOf, Relation,
    System, Type, bound,
    name::{lower_first, snake},
};

/// Default maximum length of a Text.
const TEXT_LENGTH: usize = 1000;
const JSON_LENGTH: usize = 10_000;
const TEXT_LENGTH_MAX: usize = 100_000;
/// Largest integer that every JSON parser reads exactly (RFC 7493 section 2.2).
const INT_MAX: i64 = (1 << 53) - 1;
/// Query parameters of a list. A field with such a name could not be used as a filter.
const QUERY_PARAMETERS: [&str; 4] = ["after", "include", "limit", "sort"];

pub(super) fn of_field(at: &str, field: &Field, problems: &mut Problems) -> Option<Column> {
    let at = format!("{at}.fields[{}]", field.name);
    let before = problems.found.len();
    check_name(&at, &field.name, problems);
    let column = column_name(
        &at,
        field.column.as_deref(),
        || snake(&field.name),
        problems,
    );
    let kind = kind(&at, field, problems)?;
    let default = match &field.default {
        Some(text) => Some(default(&at, text, &kind, problems)?),
        None => None,
    };
    (problems.found.len() == before).then(|| Column {
        optional: field.optional,
        locale: field.locale.clone(),
        default,
        ..required(field.name.clone(), column, kind, &field.access)
    })
}

pub(super) fn of_relation(
    at: &str,
    relation: &Relation,
    ids: &Ids<'_>,
    problems: &mut Problems,
) -> Option<Column> {
    let at = format!("{at}.relations[{}]", relation.name);
    check_name(&at, &relation.name, problems);
    if let Some(inverse) = &relation.inverse {
        check_name(&format!("{at}.inverse"), inverse, problems);
    }
    let derived = || format!("{}_id", snake(&relation.name));
    let column = column_name(&at, relation.column.as_deref(), derived, problems);
    let Some(to) = ids.get(relation.to.as_str()) else {
        problems.add(format!("{at}.to"), unknown_type(&relation.to));
        return None;
    };
    let kind = Kind::Reference {
        to: *to,
        inverse: relation.inverse.clone(),
    };
    if relation.on_delete == Some(OnDelete::Clear) && !relation.optional {
        problems.add(
            format!("{at}.onDelete"),
            "must not be `Clear` unless the relation is optional",
        );
    }
    Some(Column {
        optional: relation.optional,
        on_delete: relation.on_delete.unwrap_or_default(),
        ..required(relation.name.clone(), column, kind, &relation.access)
    })
}

pub(super) fn of_parent(
    at: &str,
    part_of: &PartOf,
    types: &[Type],
    ids: &Ids<'_>,
    problems: &mut Problems,
) -> Option<Column> {
    let at = format!("{at}.partOf");
    check_name(&format!("{at}.inverse"), &part_of.inverse, problems);
    let Some(to) = ids.get(part_of.whole.as_str()) else {
        problems.add(format!("{at}.type"), unknown_type(&part_of.whole));
        return None;
    };
    let kind = Kind::Reference {
        to: *to,
        inverse: Some(part_of.inverse.clone()),
    };
    // Named after the table, so that the parts of a renamed type keep their column.
    let column = format!("{}_id", types[to.index()].table());
    let name = lower_first(&part_of.whole);
    Some(Column {
        on_delete: OnDelete::Delete,
        ..required(name, column, kind, &FieldAccess::default())
    })
}

/// Column that needs a value and has no default.
fn required(name: String, column: String, kind: Kind, access: &FieldAccess) -> Column {
    let FieldAccess {
        read_roles,
        write_roles,
        set_from,
    } = access.clone();
    Column {
        name,
        column,
        kind,
        optional: false,
        default: None,
        locale: None,
        on_delete: OnDelete::Refuse,
        read_roles,
        write_roles,
        set_from: set_from.map(|it| it.claim),
    }
}

/// Checks that names are unique and that no two names use the same column.
pub(super) fn check_unique(at: &str, columns: &[Column], problems: &mut Problems) {
    let mut names = BTreeSet::new();
    let mut column_names: BTreeSet<_> = System::ALL.into_iter().map(System::column).collect();
    for column in columns {
        if !names.insert(column.name.as_str()) {
            problems.add(
                at,
                format!(
                    "more than one field or relation has the name `{}`",
                    column.name
                ),
            );
        } else if !column_names.insert(column.column.as_str()) {
            problems.add(
                at,
                format!(
                    "`{}` uses column `{}`, which another field uses: set another `column`",
                    column.name, column.column
                ),
            );
        }
    }
}

fn check_name(at: &str, name: &str, problems: &mut Problems) {
    if !bound::is_name(name, 40) {
        problems.add(
            at,
            "the name must be at most 40 letters and digits and start with a lower-case letter",
        );
    } else if System::by_name(name).is_some() {
        problems.add(at, "the name is reserved for a field that every type has");
    } else if QUERY_PARAMETERS.contains(&name) {
        problems.add(at, "the name is reserved for a query parameter of lists");
    }
}

fn column_name(
    at: &str,
    declared: Option<&str>,
    derived: impl Fn() -> String,
    problems: &mut Problems,
) -> String {
    let Some(declared) = declared else {
        return derived();
    };
    if !bound::is_column_name(declared, 60) {
        problems.add(
            format!("{at}.column"),
            "must be at most 60 lower-case letters, digits and underscores and start with a letter",
        );
    }
    declared.to_owned()
}

fn kind(at: &str, field: &Field, problems: &mut Problems) -> Option<Kind> {
    let before = problems.found.len();
    check_members(at, field, problems);
    let kind = match field.kind {
        FieldType::Text => Kind::Text {
            max_length: length(at, field, problems).unwrap_or(TEXT_LENGTH),
        },
        FieldType::Int => int(at, field, problems),
        FieldType::Decimal => decimal(at, field, problems),
        FieldType::Bool => Kind::Bool,
        FieldType::Timestamp => Kind::Timestamp,
        FieldType::Enum => Kind::Enum {
            values: field.values.clone(),
        },
        FieldType::Uuid => Kind::Uuid,
        FieldType::Date => Kind::Date,
        FieldType::Json => Kind::Json {
            max_length: length(at, field, problems).unwrap_or(JSON_LENGTH),
        },
    };
    let kind = if field.list {
        Kind::List(Box::new(kind))
    } else {
        kind
    };
    (problems.found.len() == before).then_some(kind)
}

/// Rejects attributes that have no effect for this type of field.
fn check_members(at: &str, field: &Field, problems: &mut Problems) {
    let is_number = matches!(field.kind, FieldType::Int | FieldType::Decimal);
    let has_default = field.list
        || !matches!(
            field.kind,
            FieldType::Timestamp | FieldType::Date | FieldType::Uuid
        );
    let is_item = matches!(
        field.kind,
        FieldType::Text | FieldType::Int | FieldType::Enum | FieldType::Uuid
    );
    let members = [
        (
            "maxLength",
            field.max_length.is_some(),
            matches!(field.kind, FieldType::Text | FieldType::Json),
            "a Text or a Json",
        ),
        ("list", field.list, is_item, "a Text, Int, Enum or Uuid"),
        (
            "locale",
            field.locale.is_some(),
            field.kind == FieldType::Text && !field.list,
            "a Text that is no list",
        ),
        ("min", field.min.is_some(), is_number, "an Int or a Decimal"),
        ("max", field.max.is_some(), is_number, "an Int or a Decimal"),
        (
            "values",
            !field.values.is_empty(),
            field.kind == FieldType::Enum,
            "an Enum",
        ),
        (
            "default",
            field.default.is_some(),
            has_default,
            "a Text, Int, Decimal, Bool, Enum, Json or list",
        ),
    ];
    for (member, is_set, is_allowed, of) in members {
        if is_set && !is_allowed {
            problems.add(
                format!("{at}.{member}"),
                format!("is allowed only for {of}"),
            );
        }
    }
    if field
        .locale
        .as_deref()
        .is_some_and(|locale| !bound::is_locale(locale))
    {
        problems.add(
            format!("{at}.locale"),
            "must be a language such as `de` or `pt-BR`, or `und`",
        );
    }
    if field.kind == FieldType::Enum {
        check_values(at, &field.values, problems);
    }
}

fn check_values(at: &str, values: &[String], problems: &mut Problems) {
    let at = format!("{at}.values");
    if values.is_empty() || values.len() > 64 {
        problems.add(&at, "must have 1 to 64 values");
    }
    let mut seen = BTreeSet::new();
    for value in values {
        if !bound::is_enum_value(value, 40) {
            problems.add(
                &at,
                format!(
                    "`{value}` must be at most 40 letters, digits, dots, dashes and underscores"
                ),
            );
        } else if !seen.insert(value) {
            problems.add(&at, format!("`{value}` is listed twice"));
        }
    }
}

fn length(at: &str, field: &Field, problems: &mut Problems) -> Option<usize> {
    let length = usize::try_from(field.max_length?)
        .ok()
        .filter(|length| (1..=TEXT_LENGTH_MAX).contains(length));
    parsed(
        at,
        "maxLength",
        length,
        &format!("must be 1 to {TEXT_LENGTH_MAX}"),
        problems,
    )
}

fn int(at: &str, field: &Field, problems: &mut Problems) -> Kind {
    let allowed = "must be a whole number of at most 2^53 - 1, either sign";
    let mut end = |member, declared: &Option<String>| {
        let text = declared.as_deref()?;
        parsed(at, member, whole(text), allowed, problems)
    };
    let min = end("min", &field.min).unwrap_or(-INT_MAX);
    let max = end("max", &field.max).unwrap_or(INT_MAX);
    if min > max {
        problems.add(at, "`min` must not be greater than `max`");
    }
    Kind::Int { min, max }
}

fn decimal(at: &str, field: &Field, problems: &mut Problems) -> Kind {
    let allowed = "must be a decimal number of at most 20 digits before and 10 after the point";
    let mut end = |member, declared: &Option<String>| {
        let text = declared.as_deref()?;
        parsed(at, member, Decimal::parse(text), allowed, problems)
    };
    let min = end("min", &field.min);
    let max = end("max", &field.max);
    if let (Some(min), Some(max)) = (&min, &max)
        && min > max
    {
        problems.add(at, "`min` must not be greater than `max`");
    }
    Kind::Decimal { min, max }
}

fn parsed<T>(
    at: &str,
    member: &str,
    number: Option<T>,
    allowed: &str,
    problems: &mut Problems,
) -> Option<T> {
    if number.is_none() {
        problems.add(format!("{at}.{member}"), allowed);
    }
    number
}

fn whole(text: &str) -> Option<i64> {
    text.parse()
        .ok()
        .filter(|number| (-INT_MAX..=INT_MAX).contains(number))
}

fn default(at: &str, text: &str, kind: &Kind, problems: &mut Problems) -> Option<Literal> {
    let allowed = format!("`{text}` is not a valid value of the field");
    parsed(at, "default", literal(text, kind), &allowed, problems)
}

pub(super) fn literal(text: &str, kind: &Kind) -> Option<Literal> {
    match kind {
        Kind::Text { max_length } => (text.chars().count() <= *max_length && !text.contains('\0'))
            .then(|| Literal::Text(text.to_owned())),
        Kind::Int { min, max } => whole(text)
            .filter(|number| (min..=max).contains(&number))
            .map(Literal::Int),
        Kind::Decimal { min, max } => Decimal::parse(text)
            .filter(|number| min.as_ref().is_none_or(|min| number >= min))
            .filter(|number| max.as_ref().is_none_or(|max| number <= max))
            .map(Literal::Decimal),
        Kind::Bool => text.parse().ok().map(Literal::Bool),
        Kind::Enum { values } => values
            .iter()
            .any(|value| value == text)
            .then(|| Literal::Text(text.to_owned())),
        Kind::Json { .. } => ["{}", "[]"]
            .contains(&text)
            .then(|| Literal::Json(text.to_owned())),
        Kind::List(_) => (text == "[]").then_some(Literal::EmptyList),
        Kind::Timestamp | Kind::Date | Kind::Uuid | Kind::Reference { .. } => None,
    }
}

fn unknown_type(name: &str) -> String {
    format!("type `{name}` is not declared")
}
