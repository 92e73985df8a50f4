//! What PostgreSQL's own catalogue says about the schema of an API.
//!
//! It is the truth about the tables. The API's record can be older or newer, for example after a
//! column was dropped by hand.

use std::collections::{BTreeMap, BTreeSet};

use orlop_contract::types::{ColumnType, System};
use serde::Deserialize;

use super::{schema::Schema, text};

/// Returns a [`Catalogue`] as JSON. The parameter is the name of the schema. It locks no table, so it
/// also answers while one is changed.
pub(crate) const SELECT: &str = "
with relations as (
    select c.oid, relname, relkind from pg_class c join pg_namespace n on n.oid = relnamespace
    where nspname = $1
)
select json_strip_nulls(json_build_object(
    'tables', (select json_object_agg(relname, coalesce((
            select json_object_agg(attname, json_build_object('type', coalesce(base.typname, own.typname),
                'nullable', not attnotnull, 'hasDefault', atthasdef))
            from pg_attribute join pg_type own on own.oid = atttypid
            left join pg_type base on base.oid = own.typbasetype
            where attrelid = relations.oid and attnum > 0 and not attisdropped), '{}'))
        from relations where relkind in ('r', 'p', 'v', 'f')),
    'indexes', (select json_object_agg(i.relname, t.relname) from pg_index
        join relations i on i.oid = indexrelid join relations t on t.oid = indrelid where indisvalid),
    'references', (select json_agg(json_build_object('name', conname, 'table', t.relname,
            'to', target.relname, 'isValidated', convalidated) order by pg_constraint.oid)
        from pg_constraint join relations t on t.oid = conrelid
        join pg_class target on target.oid = confrelid where contype = 'f'),
    'identity', (select oid::int8 from relations where relname = 'orlop_catalogue'),
    'hasRestore', exists (select from pg_stat_activity where datname = current_database() and application_name = 'pg_restore'),
    'triggers', (select json_agg(tgname order by tgname) from pg_trigger join relations t on t.oid = tgrelid
        where tgname like 'orlop%'),
    'collations', (select json_agg(collname) from pg_collation
        where collnamespace = (select oid from pg_namespace where nspname = $1) and collname like 'orlop%')
))::text";

#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct Catalogue {
    /// The columns of each table.
    pub(crate) tables: BTreeMap<String, Columns>,
    /// The table of each index. An index whose construction has not ended is left out.
    pub(crate) indexes: BTreeMap<String, String>,
    pub(crate) references: Vec<Reference>,
    pub(super) triggers: BTreeSet<String>,
    collations: BTreeSet<String>,
    /// Differs after a dump has replaced the tables by equal ones.
    identity: Option<i64>,
    /// Whether `pg_restore` is connected to the database. It fails at an index or a trigger that the API has added.
    pub(crate) has_restore: bool,
}

pub(crate) type Columns = BTreeMap<String, StoredColumn>;

#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct StoredColumn {
    /// Name in `pg_type`, such as `int8`. A domain has that of its base type.
    #[serde(rename = "type")]
    pub(crate) type_name: String,
    pub(crate) nullable: bool,
    pub(crate) has_default: bool,
}

/// Foreign key.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Reference {
    pub(crate) name: String,
    pub(crate) table: String,
    pub(crate) to: String,
    /// False while rows from before its creation may refer to nothing.
    pub(crate) is_validated: bool,
}

impl Catalogue {
    /// Whether all tables and columns exist that the statements for the declared types use.
    pub(crate) fn can_answer(&self, declared: &Schema) -> bool {
        self.missing_locales(declared).is_empty()
            && declared.tables.iter().all(|(name, table)| {
                self.tables.get(name).is_some_and(|stored| {
                    let mut columns = table.columns.iter();
                    missing_system_column(stored).is_none()
                        && columns.all(|(name, column)| has(stored, name, column.kind))
                })
            })
    }

    /// The locales whose collation does not exist, each collation once.
    pub(crate) fn missing_locales<'a>(&self, declared: &'a Schema) -> Vec<&'a String> {
        let mut known = self.collations.clone();
        declared
            .locales
            .iter()
            .filter(|locale| known.insert(text::collation_name(locale)))
            .collect()
    }

    pub(super) fn reference(&self, table: &str, name: &str) -> Option<&Reference> {
        let mut references = self.references.iter();
        references.find(|key| key.table == table && key.name == name)
    }

    /// Whether the rows of a dump are being loaded. All primary keys are created after them,
    /// and a foreign key that the API added before would make the load fail.
    pub(crate) fn is_being_loaded(&self) -> bool {
        let has_primary_key = self
            .indexes
            .values()
            .any(|table| table == "orlop_catalogue");
        self.tables.contains_key("orlop_catalogue") && !has_primary_key
    }
}

/// One of the columns that all tables of an API have, if this table lacks it.
pub(super) fn missing_system_column(stored: &Columns) -> Option<System> {
    let mut all = System::ALL.into_iter();
    all.find(|system| !has(stored, system.column(), system.kind().column_type()))
}

fn has(stored: &Columns, name: &str, declared: ColumnType) -> bool {
    stored
        .get(name)
        .is_some_and(|column| column.holds(declared))
}

impl StoredColumn {
    /// Whether the API can read and write values of the declared type here.
    pub(super) fn holds(&self, declared: ColumnType) -> bool {
        let type_name = self.sql_type();
        type_name == declared.as_str()
            || declared == ColumnType::Text && ["varchar", "bpchar", "citext"].contains(&type_name)
    }

    /// The name of the type as people write it.
    pub(super) fn sql_type(&self) -> &str {
        match self.type_name.as_str() {
            "int8" => "bigint",
            "int4" => "integer",
            "bool" => "boolean",
            "_text" => "text[]",
            "_int8" => "bigint[]",
            "_uuid" => "uuid[]",
            other => other,
        }
    }
}
