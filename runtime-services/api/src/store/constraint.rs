//! Constraints of the tables, by the names that PostgreSQL reports when one is violated.

use std::collections::BTreeMap;

use orlop_contract::types::{Column, Entity, IndexKind, Kind, Model};

use crate::sql::schema::{reference_name, unique_index_name};

#[derive(Debug, Default)]
pub(super) struct Constraints {
    constraints: BTreeMap<String, Constraint>,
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
            // PostgreSQL shortens the name of the table to make room for the suffix.
            let duplicate = format!("another {} has the same id", entity.name);
            all.constraints.insert(
                format!("{:.58}_pkey", entity.table),
                Constraint::Unique { duplicate },
            );
            for index in entity
                .indexes
                .iter()
                .filter(|index| index.kind == IndexKind::Unique)
            {
                // The index over whole texts may still exist beside its successor over prefixes.
                for name in [unique_index_name(entity, index), index.identifier.clone()] {
                    let fields = index.fields.join(", ");
                    let duplicate = format!("another {} has the same {fields}", entity.name);
                    all.constraints
                        .insert(name, Constraint::Unique { duplicate });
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
