//! Changes of a small blog.

use serde_json::{Value, json};

use super::*;

fn blog() -> Value {
    json!([
        {"name": "Post", "fields": [
            {"name": "title", "type": "Text"},
            {"name": "hidden", "type": "Bool", "default": "false"},
        ], "relations": [{"name": "original", "to": "Post", "optional": true}],
        "indexes": [{"name": "title", "fields": ["title"], "kind": "Unique"}]},
        {"name": "Line", "partOf": {"type": "Post", "inverse": "lines"}},
    ])
}

fn after(edit: impl FnOnce(&mut Value)) -> Vec<String> {
    let mut new = blog();
    edit(&mut new);
    let [old, new] = [blog(), new].map(|types| serde_json::from_value::<Vec<Type>>(types).unwrap());
    validate(&new).unwrap();
    between(&old, &new).iter().map(Change::to_string).collect()
}

#[test]
fn a_field_that_takes_the_place_of_a_similar_one_must_name_its_column() {
    let renamed = |column: Value| {
        after(|types| {
            types[0]["fields"][1]["name"] = json!("isHidden");
            types[0]["fields"][1]["column"] = column;
        })
    };
    let hidden = "column `hidden` of table `post` keeps its values, but no field shows them";
    assert_eq!(
        renamed(Value::Null),
        [
            "types[Post].fields[isHidden].column must be set, because `isHidden` looks like the former `hidden`: `hidden` keeps its values, and `is_hidden` starts a new column",
            hidden
        ]
    );
    assert_eq!(renamed(json!("hidden")), [""; 0]);
    assert_eq!(
        renamed(json!("is_hidden")),
        ["column `is_hidden` is added to table `post`", hidden]
    );
    let other_type = after(|types| {
        types[0]["fields"][1] = json!({"name": "stars", "type": "Int", "default": "0"});
    });
    assert_eq!(
        other_type,
        ["column `stars` is added to table `post`", hidden]
    );
    let relation = after(|types| types[0]["relations"][0]["name"] = json!("source"));
    assert!(
        relation[0].starts_with("types[Post].relations[source].column must be set"),
        "{relation:?}"
    );
}

#[test]
fn a_renamed_type_keeps_its_rows_references_and_parts_with_its_table() {
    let renamed = |table: Value| {
        after(|types| {
            types[0]["name"] = json!("Article");
            types[0]["table"] = table;
            types[0]["relations"][0]["to"] = json!("Article");
            types[1]["partOf"]["type"] = json!("Article");
        })
    };
    assert_eq!(
        renamed(Value::Null)[0],
        "types[Article].table must be set, because `Article` looks like the removed `Post`: `post` keeps its rows, and `article` starts an empty table"
    );
    assert_eq!(renamed(json!("post")), [""; 0]);
    assert_eq!(renamed(json!("article"))[0], "table `article` is created");
    assert_eq!(
        after(|types| types[1] = json!({"name": "Tag"})),
        [
            "table `tag` is created",
            "table `line` keeps its rows, but no type shows them"
        ]
    );
}

#[test]
fn changes_that_the_api_refuses_are_foreseen() {
    let changes = after(|types| {
        types[0]["fields"][1] = json!({"name": "hidden", "type": "Int"});
        types[0]["relations"][0]["optional"] = json!(false);
        types[0]["indexes"] = json!([
            {"name": "title", "fields": ["title", "hidden"], "kind": "Unique"},
            {"name": "once", "fields": ["original"], "kind": "Unique"},
        ]);
        types[1]["fields"] = json!([{"name": "text", "type": "Text"}]);
    });
    assert_eq!(
        changes,
        [
            "the API refuses to change column `hidden` of table `post` from boolean to bigint: set another `column`",
            "the API refuses to require column `original_id` of table `post` if a row has no value",
            "the API refuses other fields for the unique index `title` of table `post`: give it another name",
            "the API refuses the unique index `once` if rows of table `post` have the same original_id",
            "rows of table `post` can have the same title once the old revision has ended",
            "the API refuses the required column `text` of table `line`, unless an earlier revision has had it: give it a default or make it optional",
        ]
    );
}

#[test]
fn a_name_that_passes_to_another_field_does_not_take_its_values_along_silently() {
    let changes = |old: Value, new: Value| {
        let [old, new] = [old, new].map(|fields| {
            serde_json::from_value::<Vec<Type>>(json!([{"name": "Post", "fields": fields}]))
                .unwrap()
        });
        between(&old, &new)
            .iter()
            .map(Change::to_string)
            .collect::<Vec<_>>()
    };
    let field = |name: &str, roles: &[&str], column: Option<&str>| json!({"name": name, "type": "Text", "optional": true, "readRoles": roles, "column": column});
    assert_eq!(
        changes(
            json!([field("memo", &["admin"], None)]),
            json!([field("secret", &["admin"], None), field("memo", &[], None)])
        ),
        [
            "types[Post].fields[secret].column must be set, because `secret` looks like the former `memo`: `memo` keeps its values, and `secret` starts a new column",
            "more callers can read the stored values of column `memo` of table `post`",
        ]
    );
    let swapped = json!([
        field("one", &[], Some("two")),
        field("two", &[], Some("one"))
    ]);
    assert_eq!(
        changes(
            swapped,
            json!([field("one", &[], None), field("two", &[], None)])
        )[0],
        "types[Post].fields[one].column must be set, because `one` has had another column: `two` keeps its values, and `one` has those of another field"
    );
}
