//! What the API must answer, from rows in memory. It knows nothing of migrations: a column has a value
//! or it has none, and a constraint holds while a running revision declares it.

use std::{cmp::Ordering, collections::BTreeMap};

use serde_json::{Map, Value, json};

/// The columns that a revision can declare for notes. Each keeps its type for ever.
pub(super) const COLUMNS: [&str; 4] = ["stars", "state", "title", "label"];
pub(super) const STATES: [&str; 3] = ["done", "held", "open"];

/// Values by column. A column without a value is left out.
pub(super) type Row = BTreeMap<&'static str, Value>;

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Field {
    pub(super) is_renamed: bool,
    pub(super) is_optional: bool,
    pub(super) default: Option<Value>,
    pub(super) index: Option<&'static str>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Revision {
    /// Whether the type of the notes is called `Memo`.
    pub(super) is_renamed: bool,
    pub(super) fields: BTreeMap<&'static str, Field>,
    pub(super) states: Vec<&'static str>,
    /// Whether only notes with 1 or 2 stars can be read. All can be created.
    pub(super) is_guarded: bool,
}

impl Revision {
    pub(super) fn path(&self) -> &'static str {
        if self.is_renamed {
            "/api/memos"
        } else {
            "/api/notes"
        }
    }

    pub(super) fn name(&self, column: &str) -> String {
        let suffix = if self.fields[column].is_renamed {
            "Now"
        } else {
            ""
        };
        format!("{column}{suffix}")
    }

    pub(super) fn types(&self) -> Value {
        let (mut fields, mut relations, mut indexes) = (Vec::new(), Vec::new(), Vec::new());
        for (&column, field) in &self.fields {
            let mut declared = match column {
                "stars" => json!({"type": "Int"}),
                "state" => json!({"type": "Enum", "values": self.states}),
                "title" => json!({"type": "Text"}),
                _ => json!({"to": "Label"}),
            };
            (declared["name"], declared["column"], declared["optional"]) = (
                json!(self.name(column)),
                json!(column),
                json!(field.is_optional),
            );
            if let Some(default) = &field.default {
                declared["default"] = json!(text(default));
            }
            if column == "label" {
                &mut relations
            } else {
                &mut fields
            }
            .push(declared);
            indexes.extend(
                field.index.map(
                    |kind| json!({"name": column, "fields": [self.name(column)], "kind": kind}),
                ),
            );
        }
        let rule = |name: &str, allow: Value, conditions: Value| json!({"name": name, "roles": ["anonymous"], "allow": allow, "where": conditions});
        let conditions = if self.guards() {
            json!([{"field": self.name("stars"), "values": ["1", "2"]}])
        } else {
            json!([])
        };
        json!([
            {"name": "Label", "access": [rule("all", json!(["Read", "Write"]), json!([]))]},
            {"name": if self.is_renamed { "Memo" } else { "Note" }, "table": "note",
             "fields": fields, "relations": relations, "indexes": indexes,
             "access": [rule("read", json!(["Read", "Update", "Delete"]), conditions), rule("create", json!(["Create"]), json!([]))]},
        ])
    }

    fn guards(&self) -> bool {
        self.is_guarded && self.fields.contains_key("stars")
    }

    pub(super) fn can_read(&self, row: &Row) -> bool {
        !self.guards()
            || row
                .get("stars")
                .is_some_and(|stars| stars == 1 || stars == 2)
    }

    /// The declared members of an object.
    pub(super) fn show(&self, row: &Row) -> Map<String, Value> {
        let columns = self.fields.keys();
        columns
            .map(|column| {
                (
                    self.name(column),
                    row.get(column).cloned().unwrap_or_default(),
                )
            })
            .collect()
    }

    /// Whether the values that a client sends are valid. Null clears a column.
    pub(super) fn accepts(&self, sent: &Row) -> bool {
        sent.iter().all(|(&column, value)| match value {
            Value::Null => self.fields[column].is_optional,
            value => column != "state" || self.states.iter().any(|state| value == state),
        })
    }

    fn unique_columns(&self) -> impl Iterator<Item = &'static str> {
        let unique = self
            .fields
            .iter()
            .filter(|(_, field)| field.index == Some("Unique"));
        unique.map(|(column, _)| *column)
    }
}

/// A column that some revision has added.
#[derive(Clone, Debug, Default)]
struct Column {
    was_required: bool,
    default: Option<Value>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Database {
    /// By id, which is also the order of their creation.
    pub(super) notes: BTreeMap<String, Row>,
    pub(super) labels: Vec<String>,
    columns: BTreeMap<&'static str, Column>,
    has_table: bool,
}

impl Database {
    /// Starts a revision. Returns false, and changes nothing, if the rows do not allow it.
    pub(super) fn start(&mut self, revision: &Revision) -> bool {
        let mut after = self.clone();
        for (&name, field) in &revision.fields {
            let is_new = !after.columns.contains_key(name);
            let column = after.columns.entry(name).or_default();
            if let Some(default) = field.default.as_ref().filter(|_| is_new) {
                after
                    .notes
                    .values_mut()
                    .for_each(|row| drop(row.insert(name, default.clone())));
            }
            let lacks_values = if is_new {
                self.has_table && field.default.is_none()
            } else {
                after.notes.values().any(|row| !row.contains_key(name))
            };
            if !field.is_optional && !column.was_required && lacks_values {
                return false;
            }
            column.was_required |= !field.is_optional;
            column.default = field.default.clone().or(column.default.take());
        }
        if revision.unique_columns().any(|column| {
            after
                .notes
                .iter()
                .any(|(id, row)| after.has_twin(column, id, row))
        }) {
            return false;
        }
        *self = Self {
            has_table: true,
            ..after
        };
        true
    }

    pub(super) fn has_column(&self, column: &str) -> bool {
        self.columns.contains_key(column)
    }

    /// The row that a revision stores for these values. The database fills the columns that it lacks.
    pub(super) fn new_row(&self, revision: &Revision, sent: &Row) -> Row {
        let defaults = self.columns.iter().filter_map(|(&name, column)| {
            let default = revision
                .fields
                .get(name)
                .map_or(&column.default, |field| &field.default);
            Some((name, default.clone()?))
        });
        changed(&defaults.collect(), sent)
    }

    /// Whether one of the running revisions forbids this row beside the others.
    pub(super) fn has_conflict(&self, running: &[&Revision], id: &str, row: &Row) -> bool {
        let mut unique = running
            .iter()
            .flat_map(|revision| revision.unique_columns());
        unique.any(|column| self.has_twin(column, id, row))
    }

    fn has_twin(&self, column: &str, id: &str, row: &Row) -> bool {
        let mut others = self.notes.iter().filter(|(other, _)| *other != id);
        row.contains_key(column) && others.any(|(_, other)| other.get(column) == row.get(column))
    }

    pub(super) fn is_label_in_use(&self, running: &[&Revision], label: &str) -> bool {
        running
            .iter()
            .any(|revision| revision.fields.contains_key("label"))
            && self
                .notes
                .values()
                .any(|row| row.get("label").is_some_and(|id| id == label))
    }

    /// The ids of the readable notes, sorted by the columns, of which `true` marks the descending ones.
    pub(super) fn sorted(
        &self,
        revision: &Revision,
        sort: &[(&'static str, bool)],
    ) -> Vec<&String> {
        let directed = |order: Ordering, is_descending: bool| {
            if is_descending {
                order.reverse()
            } else {
                order
            }
        };
        let mut notes: Vec<_> = self
            .notes
            .iter()
            .filter(|(_, row)| revision.can_read(row))
            .collect();
        notes.sort_by(|(one_id, one), (other_id, other)| {
            let by_columns = sort.iter().map(|&(column, is_descending)| {
                match (one.get(column), other.get(column)) {
                    (Some(one), Some(other)) => {
                        directed(text(one).cmp(&text(other)), is_descending)
                    }
                    // Null is last. Only a required field has it first when it descends.
                    (one, other) => directed(
                        one.is_none().cmp(&other.is_none()),
                        is_descending && !revision.fields[column].is_optional,
                    ),
                }
            });
            let by_id = directed(
                one_id.cmp(other_id),
                sort.last().is_some_and(|(_, is_descending)| *is_descending),
            );
            by_columns.fold(Ordering::Equal, Ordering::then).then(by_id)
        });
        notes.into_iter().map(|(id, _)| id).collect()
    }
}

pub(super) fn changed(row: &Row, sent: &Row) -> Row {
    let mut row = row.clone();
    row.extend(sent.clone());
    row.retain(|_, value| !value.is_null());
    row
}

/// A value as in a query. Numbers have one digit, so these texts sort like the values.
pub(super) fn text(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}
