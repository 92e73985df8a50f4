//! What a new version of the declared types means for the stored objects.
//!
//! Names decide where data is stored: the field `hidden` of the type `Post` is the column `hidden`
//! of the table `post`. So two versions are compared by their tables and columns. A renamed field
//! is then a removed column and a new one, in which all objects have the default.
//!
//! The operator holds back what looks like such a rename, and `orlop plan` shows all changes. Neither
//! reads the database. The API compares its types with the real tables when it starts.

use std::fmt;

use super::{Column, ColumnType, Entity, IndexKind, Kind, Model, Type, validate};

/// One difference between two versions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    pub effect: Effect,
    /// For example "column `note` is added to table `post`".
    pub description: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// All stored data stays visible.
    Harmless,
    /// Data stays in the database, but no type shows it.
    Hides,
    /// The API refuses the change, always or because of some rows.
    MayBeRefused,
    /// It may be a rename. The user must set the field at this path, such as `types[Article].table`.
    Ambiguous(String),
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.effect {
            Effect::Ambiguous(path) => write!(f, "{path} {}", self.description),
            _ => f.write_str(&self.description),
        }
    }
}

/// The changes from `old` to `new`, in the order of the declarations. There are none if one of the
/// versions is not valid.
#[must_use]
pub fn between(old: &[Type], new: &[Type]) -> Vec<Change> {
    let (Ok(before), Ok(after)) = (validate(old), validate(new)) else {
        return Vec::new();
    };
    let mut comparison = Comparison {
        before: &before,
        after: &after,
        changes: Vec::new(),
    };
    let removed = before.entities().map(|(_, entity)| entity);
    let removed: Vec<_> = removed
        .filter(|entity| with_table(&after, &entity.table).is_none())
        .collect();
    for ((_, entity), declared) in after.entities().zip(new) {
        match with_table(&before, &entity.table) {
            Some(former) => comparison.kept_table(former, entity, declared),
            None => comparison.new_table(entity, declared, &removed),
        }
    }
    for Entity { table, .. } in removed {
        comparison.add(
            Effect::Hides,
            format!("table `{table}` keeps its rows, but no type shows them"),
        );
    }
    comparison.changes
}

struct Comparison<'a> {
    before: &'a Model,
    after: &'a Model,
    changes: Vec<Change>,
}

impl Comparison<'_> {
    fn new_table(&mut self, entity: &Entity, declared: &Type, removed: &[&Entity]) {
        let table = &entity.table;
        // A rename keeps most fields.
        let is_similar = |former: &&&Entity| {
            let columns = former.columns.iter();
            let kept = columns.filter(|column| with_column(entity, &column.column).is_some());
            2 * kept.count() >= former.columns.len()
        };
        match removed.iter().find(is_similar) {
            Some(former) if declared.table.is_none() => self.add(
                Effect::Ambiguous(format!("types[{}].table", entity.name)),
                format!(
                    "must be set, because `{}` looks like the removed `{}`: `{}` keeps its rows, and `{table}` starts an empty table",
                    entity.name, former.name, former.table
                ),
            ),
            _ => self.add(Effect::Harmless, format!("table `{table}` is created")),
        }
    }

    fn kept_table(&mut self, former: &Entity, entity: &Entity, declared: &Type) {
        let table = &entity.table;
        let removed = former.columns.iter();
        let removed: Vec<_> = removed
            .filter(|column| with_column(entity, &column.column).is_none())
            .collect();
        for column in &entity.columns {
            if let Some(old) = with_column(former, &column.column) {
                self.kept_column(table, old, column);
                continue;
            }
            let is_similar =
                |old: &&&Column| content(self.before, old) == content(self.after, column);
            match removed.iter().find(is_similar).zip(unset_column(declared, &column.name)) {
                Some((old, path)) => self.add(
                    Effect::Ambiguous(path),
                    format!(
                        "must be set, because `{}` looks like the removed `{}`: `{}` keeps its values, and `{}` starts a new column",
                        column.name, old.name, old.column, column.column
                    ),
                ),
                None => self.new_column(table, column),
            }
        }
        for Column { column, .. } in removed {
            self.add(
                Effect::Hides,
                format!(
                    "column `{column}` of table `{table}` keeps its values, but no field shows them"
                ),
            );
        }
        self.indexes(former, entity);
    }

    fn new_column(&mut self, table: &str, column: &Column) {
        let name = &column.column;
        if column.optional || column.default.is_some() {
            return self.add(
                Effect::Harmless,
                format!("column `{name}` is added to table `{table}`"),
            );
        }
        self.add(
            Effect::MayBeRefused,
            format!(
                "the API refuses the required column `{name}` of table `{table}`, unless an earlier revision has had it: give it a default or make it optional"
            ),
        );
    }

    fn kept_column(&mut self, table: &str, old: &Column, new: &Column) {
        let column = format!("column `{}` of table `{table}`", new.column);
        let (from, to) = (content(self.before, old), content(self.after, new));
        if from != to {
            self.add(
                Effect::MayBeRefused,
                format!(
                    "the API refuses to change {column} from {from} to {to}: set another `column`"
                ),
            );
        } else if old.optional && !new.optional {
            self.add(
                Effect::MayBeRefused,
                format!("the API refuses to require {column} if a row has no value"),
            );
        }
    }

    fn indexes(&mut self, former: &Entity, entity: &Entity) {
        let table = &entity.table;
        for index in &entity.indexes {
            let (name, columns) = (&index.name, index.columns.join(", "));
            let old = former
                .indexes
                .iter()
                .find(|old| old.identifier == index.identifier);
            let (effect, description) = match (old, index.kind) {
                (Some(old), _) if old.columns == index.columns && old.kind == index.kind => {
                    continue;
                }
                (_, IndexKind::Plain | IndexKind::Search) => (
                    Effect::Harmless,
                    format!("table `{table}` gets an index on {columns}"),
                ),
                (Some(_), IndexKind::Unique) => (
                    Effect::MayBeRefused,
                    format!(
                        "the API refuses other fields for the unique index `{name}` of table `{table}`: give it another name"
                    ),
                ),
                (None, IndexKind::Unique) => (
                    Effect::MayBeRefused,
                    format!(
                        "the API refuses the unique index `{name}` if rows of table `{table}` have the same {columns}"
                    ),
                ),
            };
            self.add(effect, description);
        }
        for old in former
            .indexes
            .iter()
            .filter(|old| old.kind == IndexKind::Unique)
        {
            let mut unique = entity
                .indexes
                .iter()
                .filter(|index| index.kind == IndexKind::Unique);
            if !unique.any(|index| index.columns == old.columns) {
                let columns = old.columns.join(", ");
                self.add(
                    Effect::Harmless,
                    format!("rows of table `{table}` can have the same {columns} once the old revision has ended"),
                );
            }
        }
    }

    fn add(&mut self, effect: Effect, description: String) {
        self.changes.push(Change {
            effect,
            description,
        });
    }
}

/// What a column stores.
#[derive(PartialEq)]
enum Content<'a> {
    Values(ColumnType),
    /// Ids of the rows of this table.
    References(&'a str),
}

impl fmt::Display for Content<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Values(column_type) => f.write_str(column_type.as_str()),
            Self::References(table) => write!(f, "a reference to `{table}`"),
        }
    }
}

fn content<'a>(model: &'a Model, column: &Column) -> Content<'a> {
    match &column.kind {
        Kind::Reference { to, .. } => Content::References(&model.entity(*to).table),
        other => Content::Values(other.column_type()),
    }
}

/// Path of the setting `column` of a field or a relation, unless it is set. The parent of a part has
/// no such setting.
fn unset_column(declared: &Type, name: &str) -> Option<String> {
    let fields = declared
        .fields
        .iter()
        .map(|field| ("fields", &field.name, &field.column));
    let relations = declared.relations.iter();
    let relations = relations.map(|relation| ("relations", &relation.name, &relation.column));
    let (list, ..) = fields
        .chain(relations)
        .find(|(_, own, column)| *own == name && column.is_none())?;
    Some(format!("types[{}].{list}[{name}].column", declared.name))
}

fn with_table<'a>(model: &'a Model, table: &str) -> Option<&'a Entity> {
    let mut entities = model.entities().map(|(_, entity)| entity);
    entities.find(|entity| entity.table == table)
}

fn with_column<'a>(entity: &'a Entity, name: &str) -> Option<&'a Column> {
    entity.columns.iter().find(|column| column.column == name)
}

#[cfg(test)]
mod tests {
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
        let [old, new] =
            [blog(), new].map(|types| serde_json::from_value::<Vec<Type>>(types).unwrap());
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
                "types[Post].fields[isHidden].column must be set, because `isHidden` looks like the removed `hidden`: `hidden` keeps its values, and `is_hidden` starts a new column",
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
}
