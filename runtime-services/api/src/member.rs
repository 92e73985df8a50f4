//! Members of an object in JSON, with their columns in SQL.

use orlop_contract::types::{Column, Entity, Kind, System};

use crate::sql::key_prefix;

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Member {
    /// Name in JSON.
    pub(crate) name: String,
    /// Name in SQL.
    pub(crate) column: String,
    pub(crate) kind: Kind,
    pub(crate) nullable: bool,
    /// Language in whose order a Text is sorted and compared.
    pub(crate) locale: Option<String>,
    /// Number of characters that the index of this column holds, or `None` if it holds whole
    /// values.
    pub(crate) key_prefix: Option<usize>,
}

/// All members: first those that every type has, then the declared ones.
pub(crate) fn all(entity: &Entity) -> impl Iterator<Item = Member> {
    those(entity, |_| true)
}

/// Like [`all`], but only with some of the declared members.
pub(crate) fn those(
    entity: &Entity,
    keep: impl Fn(&Column) -> bool,
) -> impl Iterator<Item = Member> {
    let kept = entity.columns.iter().filter(move |column| keep(column));
    let kept = kept.map(|column| declared(entity, column));
    System::ALL.into_iter().map(system).chain(kept)
}

/// Finds a member by its name in JSON.
pub(crate) fn named(entity: &Entity, name: &str) -> Option<Member> {
    let column = entity.column(name).map(|column| declared(entity, column));
    column.or_else(|| System::by_name(name).map(system))
}

fn declared(entity: &Entity, column: &Column) -> Member {
    Member {
        name: column.name.clone(),
        column: column.column.clone(),
        kind: column.kind.clone(),
        nullable: column.optional,
        locale: column.locale.clone(),
        key_prefix: key_prefix::of_column(entity, column),
    }
}

/// Member that every type has.
pub(crate) fn system(system: System) -> Member {
    Member {
        name: system.name().to_owned(),
        column: system.column().to_owned(),
        kind: system.kind(),
        nullable: false,
        locale: None,
        key_prefix: None,
    }
}
