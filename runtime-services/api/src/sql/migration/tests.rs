use orlop_contract::types::{ColumnType, System, Type, validate};
use serde_json::json;

use super::*;
use crate::{fixture, sql::catalogue::Reference};

fn schema(types: serde_json::Value) -> Schema {
    let types: Vec<Type> = serde_json::from_value(types).unwrap();
    Schema::of(&validate(&types).unwrap())
}

/// Type `Product` with these fields and indexes.
fn product(fields: &serde_json::Value, indexes: &serde_json::Value) -> Schema {
    schema(json!([{"name": "Product", "fields": fields, "indexes": indexes}]))
}

/// The catalogue of a database that has exactly these tables.
fn complete(tables: &Schema) -> Catalogue {
    let stored = |kind: ColumnType, nullable, has_default| StoredColumn {
        type_name: kind.as_str().to_owned(),
        nullable,
        has_default,
    };
    let mut catalogue = Catalogue::default();
    for (name, table) in &tables.tables {
        let system = System::ALL.map(|system| {
            (
                system.column().to_owned(),
                stored(system.kind().column_type(), false, true),
            )
        });
        let mut columns = Columns::from(system);
        for (column, definition) in &table.columns {
            columns.insert(
                column.clone(),
                stored(
                    definition.kind,
                    definition.nullable,
                    definition.default.is_some(),
                ),
            );
            catalogue
                .references
                .extend(definition.references.clone().map(|to| Reference {
                    name: reference_name(name, column),
                    table: name.clone(),
                    to,
                    is_validated: true,
                }));
        }
        catalogue.tables.insert(name.clone(), columns);
        catalogue.indexes.extend(
            table
                .indexes
                .keys()
                .map(|index| (index.clone(), name.clone())),
        );
    }
    catalogue
}

fn steps(catalogue: &Catalogue, record: &Schema, declared: &Schema) -> Vec<Step> {
    let Migration { needed, further } = plan(catalogue, record, declared, Occasion::Start).unwrap();
    [needed, further].concat()
}

fn sql(steps: &[Step]) -> Vec<String> {
    steps
        .iter()
        .map(Step::sql)
        .filter(|statement| !statement.is_empty())
        .collect()
}

fn recorded(mut record: Schema, steps: &[Step]) -> Schema {
    for (table, added) in steps.iter().filter_map(Step::recorded) {
        record.add(table, added);
    }
    record
}

fn statements(from: &Schema, to: &Schema) -> Vec<String> {
    sql(&steps(&complete(from), from, to))
}

fn errors(from: &Schema, to: &Schema) -> Vec<String> {
    plan(&complete(from), from, to, Occasion::Start).unwrap_err()
}

fn columns<'a>(catalogue: &'a mut Catalogue, table: &str) -> &'a mut Columns {
    catalogue.tables.get_mut(table).unwrap()
}

#[test]
fn an_empty_database_gets_all_tables_then_references_then_indexes() {
    let declared = Schema::of(&fixture::model());
    insta::assert_snapshot!(statements(&Schema::default(), &declared).join(";\n"));
}

#[test]
fn a_complete_migration_has_no_further_steps() {
    let declared = Schema::of(&fixture::model());
    let first = steps(&Catalogue::default(), &Schema::default(), &declared);
    assert_eq!(recorded(Schema::default(), &first), declared);
    assert_eq!(steps(&complete(&declared), &declared, &declared), []);
}

#[test]
fn a_new_field_is_added_if_existing_rows_get_a_value() {
    let before = product(&json!([]), &json!([]));
    let optional = product(
        &json!([{"name": "note", "type": "Text", "optional": true}]),
        &json!([]),
    );
    let with_default = product(
        &json!([{"name": "note", "type": "Text", "default": "it's"}]),
        &json!([]),
    );
    let required = product(&json!([{"name": "note", "type": "Text"}]), &json!([]));
    assert_eq!(
        statements(&before, &optional),
        ["alter table \"product\" add column \"note\" text"]
    );
    assert_eq!(
        statements(&before, &with_default),
        ["alter table \"product\" add column \"note\" text not null default E'it''s'"]
    );
    assert_eq!(errors(&before, &required).len(), 1);
}

#[test]
fn a_renamed_field_keeps_its_column() {
    let before = product(&json!([{"name": "cost", "type": "Decimal"}]), &json!([]));
    let renamed = product(
        &json!([{"name": "price", "type": "Decimal", "column": "cost"}]),
        &json!([]),
    );
    assert_eq!(statements(&before, &renamed), [""; 0]);
}

#[test]
fn changed_limits_change_no_table() {
    let before = product(
        &json!([{"name": "stock", "type": "Int", "max": "5"}]),
        &json!([]),
    );
    let after = product(
        &json!([{"name": "stock", "type": "Int", "max": "9"}]),
        &json!([]),
    );
    assert_eq!(statements(&before, &after), [""; 0]);
}

#[test]
fn a_removed_field_keeps_its_column_which_becomes_nullable() {
    let before = product(&json!([{"name": "note", "type": "Text"}]), &json!([]));
    let after = product(&json!([]), &json!([]));
    assert_eq!(
        statements(&before, &after),
        ["alter table \"product\" alter column \"note\" drop not null"]
    );
}

#[test]
fn only_a_column_that_was_never_required_must_have_values() {
    let note = |optional: bool| {
        product(
            &json!([{"name": "note", "type": "Text", "optional": optional}]),
            &json!([]),
        )
    };
    let (required, optional) = (note(false), note(true));
    let check = ["select exists (select from \"product\" where \"note\" is null)"];
    assert_eq!(statements(&optional, &required), check);
    let (nullable, eased) = (
        complete(&optional),
        steps(&complete(&required), &required, &optional),
    );
    assert_eq!(
        steps(&nullable, &recorded(required.clone(), &eased), &required),
        []
    );
    // A restore has brought back the earlier record, or the table from before the column.
    let repair = |record: &Schema| {
        plan(&complete(record), record, &required, Occasion::Repair)
            .unwrap()
            .needed
    };
    assert_eq!(sql(&repair(&optional)), [""; 0]);
    assert_eq!(recorded(optional.clone(), &repair(&optional)), required);
    let without = product(&json!([]), &json!([]));
    assert_eq!(
        sql(&repair(&without)),
        ["alter table \"product\" add column \"note\" text"]
    );
    assert_eq!(recorded(without.clone(), &repair(&without)), required);
}

#[test]
fn a_restore_gets_a_column_back_although_its_default_breaks_a_unique_index() {
    let declared = product(
        &json!([{"name": "code", "type": "Text", "default": "none"}]),
        &json!([{"name": "code", "fields": ["code"], "kind": "Unique"}]),
    );
    let restored = product(&json!([]), &json!([]));
    for (occasion, checks_rows) in [(Occasion::Start, true), (Occasion::Repair, false)] {
        let migration = plan(&complete(&restored), &restored, &declared, occasion).unwrap();
        let statements = sql(&migration.needed);
        let has = |words: &str| statements.iter().any(|statement| statement.contains(words));
        assert!(has("add column \"code\""), "{statements:?}");
        assert_eq!(has("select "), checks_rows, "{statements:?}");
    }
}

#[test]
fn a_lost_record_is_written_again_without_a_change_of_the_rows() {
    let declared = Schema::of(&fixture::model());
    let adoption = steps(&complete(&declared), &Schema::default(), &declared);
    assert!(
        sql(&adoption)
            .iter()
            .all(|statement| statement.contains(" set default ")),
        "{adoption:?}"
    );
    assert_eq!(recorded(Schema::default(), &adoption), declared);
}

#[test]
fn a_type_that_was_changed_by_hand_counts_as_it_is() {
    let stock = |kind: &str| product(&json!([{"name": "stock", "type": kind}]), &json!([]));
    let (text, int) = (stock("Text"), stock("Int"));
    assert_eq!(
        recorded(text.clone(), &steps(&complete(&int), &text, &int)),
        int
    );
    let mut catalogue = complete(&text);
    columns(&mut catalogue, "product")
        .get_mut("stock")
        .unwrap()
        .type_name = "varchar".to_owned();
    assert_eq!(steps(&catalogue, &text, &text), []);
    assert!(catalogue.can_answer(&text) && !catalogue.can_answer(&int));
    columns(&mut catalogue, "product").remove("version");
    assert_eq!(
        plan(&catalogue, &text, &text, Occasion::Repair).unwrap_err(),
        ["table `product` lacks the column `version` of type bigint: add it again"]
    );
}

#[test]
fn unsupported_changes_are_rejected_with_the_reason() {
    let before = schema(json!([
        {"name": "Product", "fields": [{"name": "stock", "type": "Int"}],
         "relations": [{"name": "supplier", "to": "Supplier"}],
         "indexes": [{"name": "stock", "fields": ["stock"], "kind": "Unique"}]},
        {"name": "Supplier"},
    ]));
    let after = schema(json!([
        {"name": "Product", "fields": [{"name": "stock", "type": "Text", "maxLength": 40}],
         "relations": [{"name": "supplier", "to": "Product"}],
         "indexes": [{"name": "stock", "fields": ["stock", "supplier"], "kind": "Unique"}]},
        {"name": "Supplier"},
    ]));
    assert_eq!(
        errors(&before, &after),
        [
            "column `stock` of table `product` is bigint and cannot become text: set another `column`",
            "column `supplier_id` of table `product` refers to supplier and cannot refer to product: set another `column`",
            "index `product_stock_key` of table `product` exists with other fields: give the declared index another name",
        ]
    );
}

#[test]
fn changes_of_a_table_with_rows_do_not_block_writes_for_long() {
    let before = schema(json!([
        {"name": "Product", "fields": [{"name": "stock", "type": "Int"}]},
        {"name": "Supplier"},
    ]));
    let after = schema(json!([
        {"name": "Product", "fields": [{"name": "stock", "type": "Int"}],
         "relations": [{"name": "supplier", "to": "Supplier", "optional": true}],
         "indexes": [
            {"name": "stock", "fields": ["stock"], "kind": "Unique"},
         ]},
        {"name": "Supplier"},
    ]));
    assert_eq!(
        statements(&before, &after),
        [
            // First, because duplicates would make it fail.
            "create unique index concurrently \"product_stock_key\" on \"product\" (\"stock\")",
            "alter table \"product\" add column \"supplier_id\" uuid",
            "alter table \"product\" add constraint \"product_supplier_id_fkey\" foreign key (\"supplier_id\") references \"supplier\" (\"id\") not valid",
            "create index concurrently \"product_supplier_id_ref\" on \"product\" (\"supplier_id\")",
            "alter table \"product\" validate constraint \"product_supplier_id_fkey\"",
        ]
    );
}

#[test]
fn an_interrupted_migration_is_completed() {
    let declared = Schema::of(&fixture::model());
    let mut catalogue = complete(&declared);
    catalogue.indexes.remove("shipment_secret_id_ref");
    catalogue.indexes.remove("product_sku_key");
    catalogue
        .references
        .retain(|key| key.name != "shipment_secret_id_fkey");
    catalogue.references[0].is_validated = false;
    let completion = steps(&catalogue, &declared, &declared);
    assert_eq!(
        sql(&completion),
        [
            "create unique index concurrently \"product_sku_key\" on \"product\" (\"sku\")",
            "alter table \"shipment\" add constraint \"shipment_secret_id_fkey\" foreign key (\"secret_id\") references \"secret\" (\"id\") not valid",
            "create index concurrently \"shipment_secret_id_ref\" on \"shipment\" (\"secret_id\")",
            "alter table \"shipment\" validate constraint \"shipment_product_id_fkey\"",
            "alter table \"shipment\" validate constraint \"shipment_secret_id_fkey\"",
        ]
    );
    assert_eq!(recorded(declared.clone(), &completion), declared);
}

#[test]
fn a_unique_index_that_the_api_did_not_create_is_not_used() {
    let fields = json!([{"name": "stock", "type": "Int"}]);
    let before = product(&fields, &json!([]));
    let after = product(
        &fields,
        &json!([{"name": "stock", "fields": ["stock"], "kind": "Unique"}]),
    );
    assert_eq!(
        plan(&complete(&after), &before, &after, Occasion::Start).unwrap_err(),
        [
            "index `product_stock_key` exists but was not created by this API: drop it or give the declared index another name"
        ]
    );
}

#[test]
fn an_index_over_whole_texts_gets_a_successor_over_prefixes() {
    let fields = json!([{"name": "name", "type": "Text"}]);
    let indexes = json!([{"name": "name", "fields": ["name"], "kind": "Unique"}]);
    let declared = product(&fields, &indexes);
    // Recorded by the first release, which indexed whole texts of any length.
    let recorded: Schema = serde_json::from_value(json!({"tables": {"product": {
        "columns": {"name": {"type": "text", "nullable": false, "default": null, "references": null}},
        "indexes": {"product_name_key": {"columns": ["name"], "unique": true}},
    }}}))
    .unwrap();
    assert_eq!(
        statements(&recorded, &declared),
        [concat!(
            r#"create unique index concurrently "product_name_key_prefix" on "product" "#,
            r#"(left("name", 550), (case when char_length("name") > 550 "#,
            r#"then sha256(replace("name", E'\\', E'\\\\')::bytea) else '' end))"#
        )]
    );
}
