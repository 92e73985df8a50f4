//! Validation of declared types. The result is a [`Model`] or the list of all problems.

pub(super) mod access;
mod attributes;
mod column;
mod relations;

use std::{collections::BTreeMap, fmt};

use super::{Entity, EntityId, Model, Type, bound, name::collection};

/// Maximum number of types of one API.
pub const TYPES_MAX: usize = 64;

/// Problem in a declaration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Path of the declaration, such as `types[Order].fields[state].values`.
    pub path: String,
    /// What is wrong or what is allowed, in lower case and without a full stop.
    pub message: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.path, self.message)
    }
}

/// Validates all types and derives the names of tables, columns and paths.
///
/// # Errors
/// All problems, in the order of the declarations.
pub fn validate(types: &[Type]) -> Result<Model, Vec<Problem>> {
    let mut problems = Problems::default();
    if types.len() > TYPES_MAX {
        problems.add("types", format!("at most {TYPES_MAX} types are allowed"));
        return Err(problems.found);
    }
    let ids = identify(types, &mut problems);
    let entities = types
        .iter()
        .map(|declared| entity(declared, types, &ids, &mut problems))
        .collect();
    let mut model = Model { entities };
    if problems.found.is_empty() {
        for (at, declared) in types.iter().enumerate() {
            model.entities[at].rules = access::rules(declared, EntityId(at), &model, &mut problems);
        }
        relations::check(types, &model, &mut problems);
    }
    if problems.found.is_empty() {
        Ok(model)
    } else {
        Err(problems.found)
    }
}

/// Ids of the types by their names.
type Ids<'a> = BTreeMap<&'a str, EntityId>;

#[derive(Debug, Default)]
pub(crate) struct Problems {
    pub(crate) found: Vec<Problem>,
}

impl Problems {
    pub(crate) fn add(&mut self, path: impl Into<String>, message: impl Into<String>) {
        self.found.push(Problem {
            path: path.into(),
            message: message.into(),
        });
    }
}

fn identify<'a>(types: &'a [Type], problems: &mut Problems) -> Ids<'a> {
    let mut ids = Ids::new();
    for (at, declared) in types.iter().enumerate() {
        let name = declared.name.as_str();
        let path = format!("types[{name}].name");
        if !bound::is_type_name(name, 30) {
            problems.add(
                &path,
                "must be at most 30 letters and digits and start with an upper-case letter",
            );
        } else if name.starts_with("Orlop") {
            problems.add(&path, "names that start with `Orlop` are reserved");
        }
        if let Some(table) = &declared.table
            && (!bound::is_column_name(table, 60)
                || table.starts_with("orlop_")
                || table.starts_with("pg_"))
        {
            problems.add(
                format!("types[{name}].table"),
                "must be at most 60 lower-case letters, digits and underscores and start with a letter, not with `orlop_` or `pg_`",
            );
        }
        if ids.insert(name, EntityId(at)).is_some() {
            problems.add(&path, "is declared twice");
        }
    }
    ids
}

fn entity(declared: &Type, types: &[Type], ids: &Ids<'_>, problems: &mut Problems) -> Entity {
    // Destructured so that the compiler reports a new field here.
    let Type {
        name,
        table: _,
        part_of,
        fields,
        relations,
        indexes,
        cache,
        access,
        events,
    } = declared;
    let at = format!("types[{name}]");
    let table = declared.table();

    for (what, count, max) in [
        ("fields", fields.len(), 48),
        ("relations", relations.len(), 16),
        ("indexes", indexes.len(), 16),
        ("access", access.len(), 16),
        ("events", events.len(), 16),
    ] {
        if count > max {
            problems.add(format!("{at}.{what}"), format!("at most {max} are allowed"));
        }
    }
    let mut columns: Vec<_> = fields
        .iter()
        .filter_map(|field| column::of_field(&at, field, problems))
        .collect();
    columns.extend(
        relations
            .iter()
            .filter_map(|relation| column::of_relation(&at, relation, ids, problems)),
    );
    let parent = part_of
        .as_ref()
        .and_then(|part_of| column::of_parent(&at, part_of, types, ids, problems));
    let parent_name = parent.as_ref().map(|column| column.name.clone());
    columns.extend(parent);
    column::check_unique(&at, &columns, problems);
    attributes::check_search(&at, indexes, &columns, problems);

    let indexes = indexes
        .iter()
        .filter_map(|index| attributes::index(&at, &table, index, &columns, problems))
        .collect();
    let events = events
        .iter()
        .map(|event| attributes::event(&at, event, &columns, problems))
        .collect();
    Entity {
        name: name.clone(),
        path: collection(name),
        cache_class: cache
            .as_ref()
            .and_then(|cache| attributes::cache_class(&at, cache, problems)),
        table,
        columns,
        parent: parent_name,
        indexes,
        rules: Vec::new(),
        events,
    }
}

#[cfg(test)]
mod tests;
