//! Descriptions of an API for its clients. The API serves them, and `orlop client` prints them
//! without a cluster.
//!
//! They contain the operations that any caller can use. Whether one caller can is decided for each
//! request.

mod graphql;
mod openapi;

pub use graphql::schema as graphql;
pub use openapi::document as openapi;

use orlop_contract::types::{ANONYMOUS, Action, Column, Entity, EntityId, Kind, Model, System};

/// Name and kind of all members of an object.
fn members(entity: &Entity) -> impl Iterator<Item = (&str, Kind)> {
    let declared = entity.columns.iter();
    let declared = declared.map(|column| (column.name.as_str(), column.kind.clone()));
    let system = System::ALL.map(|system| (system.name(), system.kind()));
    system.into_iter().chain(declared)
}

/// The members by which objects can be sorted and grouped.
fn ordered(entity: &Entity) -> impl Iterator<Item = (&str, Kind)> {
    members(entity).filter(|(_, kind)| kind.is_ordered())
}

/// The fields that have a sum.
fn numbers(entity: &Entity) -> impl Iterator<Item = &str> {
    let numbers = entity
        .columns
        .iter()
        .filter(|column| matches!(column.kind, Kind::Int { .. } | Kind::Decimal { .. }));
    numbers.map(|column| column.name.as_str())
}

/// The indexes by which some caller can upsert.
fn upsert_indexes(model: &Model, id: EntityId) -> Vec<&str> {
    let is_allowed = model.allows(id, Action::Create) && model.allows(id, Action::Update);
    let indexes = model.entity(id).unique_indexes().filter(|_| is_allowed);
    indexes.map(|index| index.name.as_str()).collect()
}

/// The members that only an import can set.
const IMPORTED: [System; 3] = [System::Id, System::CreatedAt, System::UpdatedAt];

/// Columns that the body of a write can have. A part cannot name its parent within the body of that
/// parent, nor change it.
fn writable(entity: &Entity, with_parent: bool) -> impl Iterator<Item = &Column> {
    entity.columns.iter().filter(move |column| {
        (with_parent || entity.parent.as_ref() != Some(&column.name))
            && (column.set_from.is_none() || !column.write_roles.is_empty())
    })
}

/// Whether the body of a new object must have the column.
fn is_required(column: &Column) -> bool {
    !column.optional && column.default.is_none() && column.set_from.is_none()
}

/// Whether everybody can read every object of the type, so that a reference to it is never hidden.
fn is_public(model: &Model, id: EntityId) -> bool {
    model.rules(id).iter().any(|rule| {
        rule.actions.contains(&Action::Read)
            && rule.conditions.is_empty()
            && rule.roles.iter().any(|role| role == ANONYMOUS)
    })
}
