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
    /// Stored data becomes readable for more callers.
    Exposes,
    /// The API refuses the change, always or because of some rows.
    MayBeRefused,
    /// It may be a rename. The user must set the field at this path, such as `types[Article].table`.
    Ambiguous(String),
}

impl Change {
    /// The path of the setting and the question, if only the user can say what is meant.
    #[must_use]
    pub fn into_question(self) -> Option<(String, String)> {
        match self.effect {
            Effect::Ambiguous(path) => Some((path, self.description)),
            _ => None,
        }
    }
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

/// Finds a table or a column that `new` takes over from one of the `earlier` versions, although `active` does
/// not have it.
///
/// Its data has stayed, which the user may not expect. That matters if the data was protected in another
/// way, or if all objects were given another default, for example by a release that was undone.
#[must_use]
pub fn reuse<'a>(
    earlier: impl IntoIterator<Item = &'a [Type]>,
    active: &[Type],
    new: &[Type],
) -> Option<Change> {
    let (active, after) = (validate(active).ok()?, validate(new).ok()?);
    let mut earlier = earlier.into_iter().filter_map(|types| validate(types).ok());
    earlier.find_map(|earlier| {
        let mut entities = after.entities().zip(new);
        entities.find_map(|((_, entity), declared)| {
            let former = with_table(&earlier, &entity.table)?;
            reuse_in_table(former, with_table(&active, &entity.table), entity, declared)
        })
    })
}

/// `former`, `present` and `new` are three versions of one table.
fn reuse_in_table(
    former: &Entity,
    present: Option<&Entity>,
    new: &Entity,
    declared: &Type,
) -> Option<Change> {
    let question = |path, name: &str, what: &str| Change {
        effect: Effect::Ambiguous(path),
        description: format!(
            "must be set, because an earlier revision has stored `{name}` with {what}: `{name}` shows that data again, and another name starts without it"
        ),
    };
    if present.is_none() && declared.table.is_some() {
        return None;
    }
    if present.is_none() && former.rules != new.rules {
        let path = format!("types[{}].table", new.name);
        return Some(question(path, &new.table, "other access rules"));
    }
    let is_absent =
        |column: &&Column| present.is_none_or(|table| with_column(table, &column.column).is_none());
    new.columns.iter().filter(is_absent).find_map(|column| {
        let what = other_setting(with_column(former, &column.column)?, column)?;
        let path = unset_column(declared, &column.name)?;
        Some(question(path, &column.column, what))
    })
}

/// The setting by which the stored values of a column could surprise the user.
fn other_setting(old: &Column, new: &Column) -> Option<&'static str> {
    if old.read_roles != new.read_roles {
        Some("other `readRoles`")
    } else if (&old.write_roles, &old.set_from) != (&new.write_roles, &new.set_from) {
        Some("other `writeRoles` or `setFrom`")
    } else {
        (old.default != new.default).then_some("another default")
    }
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
            // A protected field can also get a new name, while a more public one takes its old name.
            let opened = former.columns.iter().filter(|old| {
                let namesake = with_column(entity, &old.column);
                old.read_roles == column.read_roles
                    && namesake.is_some_and(|new| has_more_readers(old, new))
            });
            let renamed: Vec<_> = removed.iter().copied().chain(opened).collect();
            let question = self.question(former, column, &renamed);
            match (
                unset_column(declared, &column.name).zip(question),
                with_column(former, &column.column),
            ) {
                (Some((path, question)), _) => self.add(Effect::Ambiguous(path), question),
                (None, Some(old)) => self.kept_column(table, old, column),
                (None, None) => self.new_column(entity, column),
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

    /// What to ask about a field without `column`. `renamed` are the columns whose fields may have a new name.
    fn question(&self, former: &Entity, new: &Column, renamed: &[&Column]) -> Option<String> {
        let (name, column) = (&new.name, &new.column);
        if with_column(former, column).is_some() {
            let old = &former
                .column(name)
                .filter(|old| old.column != *column)?
                .column;
            return Some(format!(
                "must be set, because `{name}` has had another column: `{old}` keeps its values, and `{column}` has those of another field"
            ));
        }
        let similar = renamed
            .iter()
            .filter(|old| content(self.before, old) == content(self.after, new));
        let (names, columns): (Vec<_>, Vec<_>) = similar
            .map(|old| (old.name.as_str(), old.column.as_str()))
            .unzip();
        (!names.is_empty()).then(|| {
            format!(
                "must be set, because `{name}` looks like the former `{}`: `{}` keeps its values, and `{column}` starts a new column",
                names.join("` or `"),
                columns.join("` or `")
            )
        })
    }

    fn new_column(&mut self, entity: &Entity, column: &Column) {
        let (table, name) = (&entity.table, &column.column);
        if column.optional || column.default.is_some() {
            return self.add(
                Effect::Harmless,
                format!("column `{name}` is added to table `{table}`"),
            );
        }
        let fix = match column.kind {
            _ if entity.parent.as_ref() == Some(&column.name) => "set another `table` for the part",
            Kind::Reference { .. } => "make it optional",
            _ => "give it a default or make it optional",
        };
        self.add(
            Effect::MayBeRefused,
            format!(
                "the API refuses the required column `{name}` of table `{table}`, unless an earlier revision has had it: {fix}"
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
        if has_more_readers(old, new) {
            self.add(
                Effect::Exposes,
                format!("more callers can read the stored values of {column}"),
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

fn has_more_readers(old: &Column, new: &Column) -> bool {
    let is_new = |role| !old.read_roles.contains(role);
    !old.read_roles.is_empty() && (new.read_roles.is_empty() || new.read_roles.iter().any(is_new))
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
mod tests;
