//! One step of a migration, and its statement.

use std::collections::BTreeMap;

use crate::sql::{
    catalogue::Columns,
    schema::{Table, TableColumn, TableIndex, reference_name},
    verified::Trigger,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    /// A short statement that locks its table. The same transaction adds `recorded` to the record.
    Change {
        table: String,
        /// Empty if only the record changes.
        statement: String,
        recorded: Table,
    },
    AddIndex {
        table: String,
        index: String,
        definition: TableIndex,
        /// Whether the table is new. Otherwise the index is built without blocking writes.
        is_new: bool,
    },
    /// Validates existing rows without blocking writes.
    ValidateReference { table: String, name: String },
    /// Changes nothing. It fails if a row has a null.
    RequireNoNull { table: String, column: String },
    /// Changes nothing. It fails if two rows will be equal in a unique index once its new columns have their
    /// defaults. `stored` are its other columns.
    RequireDistinct {
        table: String,
        index: String,
        stored: Vec<String>,
    },
}

impl Step {
    pub(super) fn create_table(table: &str, columns: &BTreeMap<String, TableColumn>) -> Self {
        let declared = columns
            .iter()
            .map(|(name, column)| format!(", {}", column_sql(name, column)));
        Self::Change {
            table: table.to_owned(),
            statement: format!(
                "create table \"{table}\" (\"id\" uuid primary key, \
                 \"created_at\" timestamptz not null default now(), \
                 \"updated_at\" timestamptz not null default now(), \
                 \"version\" bigint not null default 1{})",
                declared.collect::<Vec<_>>().concat()
            ),
            recorded: Table {
                columns: columns
                    .iter()
                    .map(|(name, column)| (name.clone(), column.clone().for_record()))
                    .collect(),
                ..Table::default()
            },
        }
    }

    pub(super) fn add_column(table: &str, name: &str, column: &TableColumn) -> Self {
        Self::alter(table, &format!("add column {}", column_sql(name, column)))
    }

    pub(super) fn allow_null(table: &str, column: &str) -> Self {
        Self::alter(table, &format!("alter column \"{column}\" drop not null"))
    }

    pub(super) fn set_default(table: &str, column: &str, default: &str) -> Self {
        Self::alter(
            table,
            &format!("alter column \"{column}\" set default {default}"),
        )
    }

    /// `is_new`: whether the table is new, so that there are no rows to validate.
    pub(super) fn add_reference(table: &str, column: &str, to: &str, is_new: bool) -> Self {
        let (name, validation) = (
            reference_name(table, column),
            if is_new { "" } else { " not valid" },
        );
        let key = format!("foreign key (\"{column}\") references \"{to}\" (\"id\")");
        Self::alter(
            table,
            &format!("add constraint \"{name}\" {key}{validation}"),
        )
    }

    pub(super) fn create_trigger(trigger: &Trigger) -> Self {
        Self::Change {
            table: trigger.table.clone(),
            statement: trigger.create(),
            recorded: Table::default(),
        }
    }

    /// The check for a unique index with new columns that all have a default. Without it, the index would be
    /// refused after the columns are added, and the corrected revision would find their values.
    pub(super) fn require_distinct(
        (table, declared): (&str, &Table),
        (index, definition): (&str, &TableIndex),
        existing: &Columns,
    ) -> Option<Self> {
        let columns = definition.columns.iter().cloned();
        let (stored, new): (Vec<_>, Vec<_>) = columns.partition(|name| existing.contains_key(name));
        let has_default = |name: &String| {
            let column = declared.columns.get(name);
            column.is_some_and(|column| column.default.is_some())
        };
        (definition.unique && !new.is_empty() && new.iter().all(has_default)).then(|| {
            Self::RequireDistinct {
                table: table.to_owned(),
                index: index.to_owned(),
                stored,
            }
        })
    }

    /// A step without a statement, to which the record of a column or an index is added.
    pub(super) fn note(table: &str) -> Self {
        Self::Change {
            table: table.to_owned(),
            statement: String::new(),
            recorded: Table::default(),
        }
    }

    fn alter(table: &str, action: &str) -> Self {
        Self::Change {
            table: table.to_owned(),
            statement: format!("alter table \"{table}\" {action}"),
            recorded: Table::default(),
        }
    }

    pub(super) fn recording(mut self, name: &str, column: TableColumn) -> Self {
        if let Self::Change { recorded, .. } = &mut self {
            recorded
                .columns
                .insert(name.to_owned(), column.for_record());
        }
        self
    }

    pub(super) fn recording_index(mut self, name: &str, index: TableIndex) -> Self {
        if let Self::Change { recorded, .. } = &mut self {
            recorded.indexes.insert(name.to_owned(), index);
        }
        self
    }

    pub(crate) fn sql(&self) -> String {
        match self {
            Self::Change { statement, .. } => statement.clone(),
            Self::AddIndex {
                table,
                index,
                definition,
                is_new,
            } => {
                let unique = if definition.unique { "unique " } else { "" };
                let concurrently = if *is_new { "" } else { "concurrently " };
                let keys = definition.keys();
                format!("create {unique}index {concurrently}\"{index}\" on \"{table}\" {keys}")
            }
            Self::ValidateReference { table, name } => {
                format!("alter table \"{table}\" validate constraint \"{name}\"")
            }
            Self::RequireNoNull { table, column } => {
                format!("select exists (select from \"{table}\" where \"{column}\" is null)")
            }
            Self::RequireDistinct { table, stored, .. } => {
                let columns: Vec<_> = stored.iter().map(|name| format!("\"{name}\"")).collect();
                // A null differs from all values. Without columns, all rows are one group.
                let rows = match columns.join(", ").as_str() {
                    "" => String::new(),
                    columns => format!(" where ({columns}) is not null group by {columns}"),
                };
                format!("select exists (select from \"{table}\"{rows} having count(*) > 1)")
            }
        }
    }

    /// The table, and what the step adds to its record.
    pub(crate) fn recorded(&self) -> Option<(&str, Table)> {
        match self {
            Self::Change {
                table, recorded, ..
            } => Some((table, recorded.clone())),
            Self::AddIndex {
                table,
                index,
                definition,
                ..
            } => {
                let indexes = BTreeMap::from([(index.clone(), definition.clone())]);
                Some((
                    table,
                    Table {
                        indexes,
                        ..Table::default()
                    },
                ))
            }
            Self::ValidateReference { .. }
            | Self::RequireNoNull { .. }
            | Self::RequireDistinct { .. } => None,
        }
    }
}

fn column_sql(name: &str, column: &TableColumn) -> String {
    let null = if column.nullable { "" } else { " not null" };
    let default = column
        .default
        .as_ref()
        .map_or_default(|literal| format!(" default {literal}"));
    format!("\"{name}\" {}{null}{default}", column.kind.as_str())
}
