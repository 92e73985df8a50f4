//! Constraints of the tables, by the names that PostgreSQL reports when one is violated.

use std::collections::{BTreeMap, BTreeSet};

use orlop_contract::types::{Column, Entity, IndexKind, Kind, Model};

use crate::sql::{migration::reference_name, schema::index_name};

#[derive(Debug, Default)]
pub(super) struct Constraints {
    constraints: BTreeMap<String, Constraint>,
    replaced_indexes: BTreeSet<String>,
}

/// Messages for clients that violate a constraint.
#[derive(Debug)]
pub(super) enum Constraint {
    Unique {
        duplicate: String,
    },
    Reference {
        /// The referenced object does not exist.
        missing: String,
        /// The object cannot be deleted.
        in_use: String,
    },
}

impl Constraints {
    pub(super) fn of(model: &Model) -> Self {
        let mut all = Self::default();
        for (_, entity) in model.entities() {
            for index in &entity.indexes {
                let name = index_name(entity, index);
                let identifier = &index.identifier;
                if name != *identifier {
                    all.replaced_indexes.insert(identifier.clone());
                }
                if index.kind == IndexKind::Unique {
                    // After an upgrade the replaced index may still exist.
                    for name in [&name, identifier] {
                        let fields = index.fields.join(", ");
                        let duplicate = format!("another {} has the same {fields}", entity.name);
                        let constraint = Constraint::Unique { duplicate };
                        all.constraints.insert(name.clone(), constraint);
                    }
                }
            }
            for column in &entity.columns {
                if let Kind::Reference { .. } = column.kind {
                    let constraint = Constraint::Reference {
                        missing: missing(model, entity, column),
                        in_use: format!(
                            "`{}` of another {} refers to it",
                            column.name, entity.name
                        ),
                    };
                    let name = reference_name(&entity.table, &column.column);
                    all.constraints.insert(name, constraint);
                }
            }
        }
        all
    }

    pub(super) fn get(&self, name: &str) -> Option<&Constraint> {
        self.constraints.get(name)
    }

    /// Whether an index over whole texts has a successor over prefixes, which also rejects
    /// duplicates.
    pub(super) fn is_replaced(&self, index: &str) -> bool {
        self.replaced_indexes.contains(index)
    }
}

/// Message for a reference to an object that does not exist.
pub(super) fn missing(model: &Model, entity: &Entity, column: &Column) -> String {
    let to = match column.kind {
        Kind::Reference { to, .. } => &model.entity(to).name,
        _ => "object",
    };
    format!(
        "`{}` of {} must be the id of an existing {to}",
        column.name, entity.name
    )
}
