//! Prefixes of long texts in index entries.
//!
//! An entry of a B-tree has at most 2,704 bytes. If the texts of an index can exceed this, the
//! index holds only the first characters of each text. A unique index also holds a hash of longer
//! texts.

use orlop_contract::types::{Column, Entity, IndexKind, Kind, ModelIndex};

/// Maximum size of an entry with pages of 8 KiB (`BTMaxItemSize` in PostgreSQL).
const ENTRY_BYTES_MAX: usize = 2_704;
/// Header and null bitmap of an entry.
const ENTRY_HEADER_BYTES: usize = 16;
/// Length and alignment of one value.
const VALUE_HEADER_BYTES: usize = 8;
/// Maximum size of a character in UTF-8.
const CHARACTER_BYTES_MAX: usize = 4;
/// Bytes of an entry for the prefixes of all its texts. The rest is enough for eight hashes or
/// other values.
const PREFIX_BYTES: usize = 2_200;

/// Number of characters that an index holds of each text, or `None` if it holds whole values.
pub(super) fn of_index(entity: &Entity, index: &ModelIndex) -> Option<usize> {
    let fits = entry_bytes_max(entity, index) <= ENTRY_BYTES_MAX;
    let texts = texts(entity, index).count();
    if fits {
        None
    } else {
        (PREFIX_BYTES / CHARACTER_BYTES_MAX).checked_div(texts)
    }
}

/// Whether the largest entry of an index can also hold the id. One with prefixes always can.
pub(super) fn has_room_for_id(entity: &Entity, index: &ModelIndex) -> bool {
    let id = VALUE_HEADER_BYTES + value_bytes_max(None);
    of_index(entity, index).is_some() || entry_bytes_max(entity, index) + id <= ENTRY_BYTES_MAX
}

/// Size of the largest entry with whole values.
fn entry_bytes_max(entity: &Entity, index: &ModelIndex) -> usize {
    let columns = index.columns.iter();
    let values = columns.map(|name| VALUE_HEADER_BYTES + value_bytes_max(column(entity, name)));
    ENTRY_HEADER_BYTES + values.sum::<usize>()
}

/// Number of characters by which lists sort and filter a column first, so that its index is used.
///
/// If several indexes contain the column, the one in which it comes first decides.
pub(crate) fn of_column(entity: &Entity, column: &Column) -> Option<usize> {
    if !matches!(column.kind, Kind::Text { .. }) {
        return None;
    }
    let position =
        |index: &ModelIndex| index.columns.iter().position(|name| *name == column.column);
    let index = entity
        .indexes
        .iter()
        .filter(|index| index.kind != IndexKind::Search && position(index).is_some())
        .min_by_key(|index| position(index))?;
    of_index(entity, index)
}

/// Names of the columns of an index that are texts.
pub(super) fn texts<'a>(
    entity: &'a Entity,
    index: &'a ModelIndex,
) -> impl Iterator<Item = &'a String> {
    index.columns.iter().filter(|name| {
        let column = column(entity, name);
        column.is_some_and(|column| matches!(column.kind, Kind::Text { .. }))
    })
}

fn column<'a>(entity: &'a Entity, name: &str) -> Option<&'a Column> {
    entity.columns.iter().find(|column| column.column == name)
}

fn value_bytes_max(column: Option<&Column>) -> usize {
    match column.map(|column| &column.kind) {
        Some(Kind::Text { max_length }) => CHARACTER_BYTES_MAX * max_length,
        // Values have at most 40 ASCII characters.
        Some(Kind::Enum { .. }) => 40,
        // At most 30 digits.
        Some(Kind::Decimal { .. }) => 24,
        // System columns have no declaration.
        Some(_) | None => 16,
    }
}

#[cfg(test)]
mod tests {
    use orlop_contract::types::{Model, Type, validate};
    use serde_json::json;

    use super::*;

    /// Prefix of the first index of a type with these fields.
    fn prefix(fields: &serde_json::Value, indexed: &[&str]) -> Option<usize> {
        let model = model(fields, indexed);
        let (_, entity) = model.entities().next()?;
        of_index(entity, &entity.indexes[0])
    }

    fn model(fields: &serde_json::Value, indexed: &[&str]) -> Model {
        let types: Vec<Type> = serde_json::from_value(json!([{
            "name": "Product",
            "fields": fields,
            "indexes": [{"name": "lookup", "fields": indexed}],
        }]))
        .unwrap();
        validate(&types).unwrap()
    }

    #[test]
    fn an_index_holds_whole_texts_if_every_value_fits() {
        let short = json!([{"name": "sku", "type": "Text", "maxLength": 600}]);
        assert_eq!(prefix(&short, &["sku", "createdAt"]), None);
        let long = json!([{"name": "sku", "type": "Text", "maxLength": 700}]);
        assert_eq!(prefix(&long, &["sku", "createdAt"]), Some(550));
    }

    #[test]
    fn several_long_texts_share_the_space_of_an_entry() {
        let names = ["a", "b", "c", "d", "e", "f", "g", "h"];
        let fields = names.map(|name| json!({"name": name, "type": "Text"}));
        let characters = prefix(&json!(fields), &names).unwrap();
        let hash_bytes = 32;
        let bytes =
            names.len() * (CHARACTER_BYTES_MAX * characters + VALUE_HEADER_BYTES + hash_bytes);
        assert!(ENTRY_HEADER_BYTES + bytes <= ENTRY_BYTES_MAX, "{bytes}");
    }
}
