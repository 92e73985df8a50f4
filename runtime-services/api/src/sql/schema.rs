//! Tables, columns and indexes of the declared types.

use std::collections::{BTreeMap, BTreeSet};

use orlop_contract::types::{
    Column, ColumnType, Entity, IndexKind, Kind, Literal, Model, ModelIndex, System,
};
use serde::{Deserialize, Serialize};

use super::{key_prefix, text, verified::Trigger};
use crate::request::etag;

/// All tables of one API.
///
/// The database stores it as JSON (`orlop_catalogue.recorded`). Older versions read that JSON too,
/// so fields may be added but not renamed or removed.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Schema {
    pub(crate) tables: BTreeMap<String, Table>,
    /// The locales that need a collation.
    #[serde(skip)]
    pub(crate) locales: BTreeSet<String>,
    /// Only in the declaration of a revision, never in the record.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) trigger: Option<Trigger>,
}

/// Table without the columns that every table has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Table {
    pub(crate) columns: BTreeMap<String, TableColumn>,
    pub(crate) indexes: BTreeMap<String, TableIndex>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TableColumn {
    #[serde(rename = "type")]
    pub(crate) kind: ColumnType,
    /// In the record, it is false if any revision has served with the column as required.
    pub(crate) nullable: bool,
    /// SQL literal.
    pub(crate) default: Option<String>,
    /// Table that the column refers to.
    pub(crate) references: Option<String>,
    /// Values of an `Enum`. The record has those of all revisions, because rows may still have them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) values: BTreeSet<String>,
    /// Whether it is a `Text`. In the record, it stays true after a change to an `Enum`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_any_text: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TableIndex {
    pub(crate) columns: Vec<String>,
    pub(crate) unique: bool,
    /// Columns of which the index holds only a prefix, with the number of characters.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) prefixes: BTreeMap<String, usize>,
    /// Columns in which null comes before all values. In the others it comes last.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) nulls_first: BTreeSet<String>,
    /// Columns that are sorted as in a language.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) locales: BTreeMap<String, String>,
    /// The key of an inverted index (GIN), which finds the words of texts or the values of a list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) inverted: Option<String>,
}

impl TableColumn {
    /// The column as the record has it. Released versions cannot start if the record has a type that they
    /// do not know. Later ones take the type from the catalogue, so the record calls such a column a text.
    pub(super) fn for_record(self) -> Self {
        use ColumnType::{Bigint, Boolean, Numeric, Text, Timestamptz, Uuid};
        let is_released = matches!(self.kind, Bigint | Boolean | Numeric | Timestamptz | Uuid);
        let kind = if is_released { self.kind } else { Text };
        Self { kind, ..self }
    }
}

impl TableIndex {
    /// What follows the name of the table in `create index`.
    pub(super) fn keys(&self) -> String {
        if let Some(key) = &self.inverted {
            return format!("using gin ({key})");
        }
        let key = |column: &String| {
            let nulls = if self.nulls_first.contains(column) {
                " nulls first"
            } else {
                ""
            };
            let value = match self.prefixes.get(column) {
                Some(characters) => format!("left(\"{column}\", {characters})"),
                None => format!("\"{column}\""),
            };
            text::collated(value, self.locales.get(column).map(String::as_str)) + nulls
        };
        let mut keys: Vec<_> = self.columns.iter().map(key).collect();
        if self.unique {
            let prefixes = self.prefixes.iter();
            keys.extend(prefixes.map(|(column, characters)| hash_of_long(column, *characters)));
        }
        format!("({})", keys.join(", "))
    }
}

impl Schema {
    /// Schema for a model. Limits of values are not part of it, because they apply only to new
    /// values.
    pub(crate) fn of(model: &Model) -> Self {
        let tables = model
            .entities()
            .map(|(_, entity)| {
                let columns = entity
                    .columns
                    .iter()
                    .map(|column| (column.column.clone(), table_column(model, column)))
                    .collect();
                let declared = entity
                    .indexes
                    .iter()
                    .flat_map(|index| indexes_of(entity, index));
                let indexes = declared.chain(reference_indexes(entity));
                let table = Table {
                    columns,
                    indexes: indexes.collect(),
                };
                (entity.table.clone(), table)
            })
            .collect();
        let entities = || model.entities().map(|(_, entity)| entity);
        let of_columns = entities()
            .flat_map(|entity| &entity.columns)
            .filter_map(|column| column.locale.clone());
        let of_searches = entities()
            .filter_map(Entity::search_index)
            .map(|_| text::NEUTRAL.to_owned());
        let locales = of_columns.chain(of_searches).collect();
        Self {
            tables,
            locales,
            trigger: entities().find_map(Trigger::of),
        }
    }

    pub(crate) fn column(&self, table: &str, column: &str) -> Option<&TableColumn> {
        self.tables.get(table)?.columns.get(column)
    }

    /// Adds these columns and indexes of a table, and replaces those with the same names.
    pub(crate) fn add(&mut self, table: &str, Table { columns, indexes }: Table) {
        let table = self.tables.entry(table.to_owned()).or_default();
        table.columns.extend(columns);
        table.indexes.extend(indexes);
    }
}

/// Name of a unique index in the database. One that holds prefixes has another name than the one over
/// whole values, because both exist after an upgrade.
pub(crate) fn unique_index_name(entity: &Entity, index: &ModelIndex) -> String {
    match key_prefix::of_index(entity, index) {
        Some(_) => truncated(format!("{}_prefix", index.identifier)),
        None => index.identifier.clone(),
    }
}

/// Name of the foreign key of a column.
pub(crate) fn reference_name(table: &str, column: &str) -> String {
    identifier(table, column, "fkey")
}

/// The indexes in the database that serve one declared index.
///
/// A list reads only its page if an index has exactly its order. That order ends with the id, or all
/// rows with equal values would have to be sorted. PostgreSQL reads an index in both directions, but
/// lists have null last in both. So optional fields need a second index, in which null comes first.
fn indexes_of(entity: &Entity, index: &ModelIndex) -> Vec<(String, TableIndex)> {
    let members = || {
        entity
            .columns
            .iter()
            .filter(|column| index.columns.contains(&column.column))
    };
    let names = || index.columns.iter().map(|column| format!("\"{column}\""));
    let inverted = match index.kind {
        IndexKind::Search => Some(text::document(names())),
        _ => names()
            .next()
            .filter(|_| members().any(|column| matches!(column.kind, Kind::List(_)))),
    };
    if inverted.is_some() {
        return vec![named(
            entity,
            TableIndex {
                columns: index.columns.clone(),
                inverted,
                ..TableIndex::default()
            },
        )];
    }
    let prefixes = key_prefix::of_index(entity, index).map(|characters| {
        key_prefix::texts(entity, index)
            .map(|column| (column.clone(), characters))
            .collect()
    });
    let mut ordered = TableIndex {
        columns: index.columns.clone(),
        prefixes: prefixes.unwrap_or_default(),
        ..TableIndex::default()
    };
    let optional: BTreeSet<_> = members()
        .filter(|column| column.optional)
        .map(|column| column.column.clone())
        .collect();
    let locales: BTreeMap<_, _> = members()
        .filter_map(|column| Some((column.column.clone(), column.locale.clone()?)))
        .collect();
    let mut indexes = Vec::new();
    if index.kind == IndexKind::Unique {
        let unique = TableIndex {
            unique: true,
            ..ordered.clone()
        };
        indexes.push((unique_index_name(entity, index), unique));
        // Only rows with a null can have equal values. A new locale must not replace the constraint.
        if optional.is_empty() && locales.is_empty() {
            return indexes;
        }
    }
    ordered.locales = locales;
    let id = System::Id.column().to_owned();
    if !ordered.columns.contains(&id) && key_prefix::has_room_for_id(entity, index) {
        ordered.columns.push(id);
    }
    let descending = (!optional.is_empty()).then(|| TableIndex {
        nulls_first: optional,
        ..ordered.clone()
    });
    indexes.extend(
        [ordered]
            .into_iter()
            .chain(descending)
            .map(|definition| named(entity, definition)),
    );
    indexes
}

/// The name follows from the keys, so two revisions never mean different indexes by one name.
fn named(entity: &Entity, definition: TableIndex) -> (String, TableIndex) {
    let hash = etag::fingerprint(definition.keys().as_bytes());
    let first = definition.columns.first().map_or("", String::as_str);
    (identifier(&entity.table, first, &hash[..8]), definition)
}

/// SHA-256 of a text that is longer than its prefix, so that only equal texts have equal keys.
///
/// An index needs an immutable expression, and `convert_to` is not immutable. The cast from text to
/// bytes is. It interprets backslashes, which are therefore doubled.
fn hash_of_long(column: &str, characters: usize) -> String {
    let bytes = format!(r#"replace("{column}", E'\\', E'\\\\')::bytea"#);
    format!("(case when char_length(\"{column}\") > {characters} then sha256({bytes}) else '' end)")
}

/// Indexes of references without a declared index. Includes and deletions search by reference.
fn reference_indexes(entity: &Entity) -> impl Iterator<Item = (String, TableIndex)> {
    entity
        .columns
        .iter()
        .filter(|column| matches!(column.kind, Kind::Reference { .. }))
        .filter(|column| {
            let is_first = |index: &ModelIndex| index.columns.first() == Some(&column.column);
            !entity.indexes.iter().any(is_first)
        })
        .map(|column| {
            let definition = TableIndex {
                columns: vec![column.column.clone()],
                ..TableIndex::default()
            };
            (identifier(&entity.table, &column.column, "ref"), definition)
        })
}

/// Maximum length of an identifier in PostgreSQL, which truncates longer ones.
const IDENTIFIER_MAX: usize = 63;

/// Name of an index or constraint of a column.
fn identifier(table: &str, column: &str, suffix: &str) -> String {
    truncated(format!("{table}_{column}_{suffix}"))
}

/// Replaces the end of a name that is too long by a hash, so that it stays unique.
fn truncated(name: String) -> String {
    if name.len() <= IDENTIFIER_MAX {
        return name;
    }
    let digits = etag::fingerprint(name.as_bytes());
    format!("{}_{digits}", &name[..IDENTIFIER_MAX - 1 - digits.len()])
}

fn table_column(model: &Model, column: &Column) -> TableColumn {
    let (references, values) = match column.kind.item() {
        Kind::Reference { to, .. } => (Some(model.entity(*to).table.clone()), BTreeSet::new()),
        Kind::Enum { values } => (None, values.iter().cloned().collect()),
        _ => (None, BTreeSet::new()),
    };
    TableColumn {
        kind: column.kind.column_type(),
        nullable: column.optional,
        default: column.default.as_ref().map(literal),
        references,
        values,
        has_any_text: matches!(column.kind.item(), Kind::Text { .. }),
    }
}

fn literal(default: &Literal) -> String {
    match default {
        Literal::Text(text) | Literal::Json(text) => quoted(text),
        Literal::EmptyList => quoted("{}"),
        Literal::Int(number) => number.to_string(),
        Literal::Decimal(number) => number.to_string(),
        Literal::Bool(boolean) => boolean.to_string(),
    }
}

/// String constant with escapes (PostgreSQL, section 4.1.2.2). Its meaning does not depend on the
/// settings of the server.
fn quoted(text: &str) -> String {
    format!("E'{}'", text.replace('\\', "\\\\").replace('\'', "''"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_and_backslashes_of_a_default_are_escaped() {
        assert_eq!(quoted("a'b\\"), "E'a''b\\\\'");
    }

    #[test]
    fn long_identifiers_are_truncated_and_stay_unique() {
        let one = identifier(&"t".repeat(50), &"c".repeat(50), "fkey");
        let other = identifier(&"t".repeat(50), &"c".repeat(51), "fkey");
        assert_eq!(one.len(), IDENTIFIER_MAX);
        assert_ne!(one, other);
        assert_eq!(
            identifier("shipment", "product_id", "fkey"),
            "shipment_product_id_fkey"
        );
    }
}
