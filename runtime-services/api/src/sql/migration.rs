//! Steps from the tables that exist to the tables of the declared types.
//!
//! Several revisions of an API use the same database, and each may start at any time. So no step
//! removes what another revision needs: a column that is no longer declared stays and becomes
//! nullable. `store::revisions` removes a constraint when it is in the way and nobody declares it.
//!
//! The [`Catalogue`] says what exists. The *record* adds what it cannot say: which tables, columns
//! and indexes belong to the API, and what earlier revisions have declared for them.

mod step;

use super::{
    catalogue::{Catalogue, Columns, StoredColumn, missing_system_column},
    schema::{Schema, Table, TableColumn, TableIndex, reference_name},
};
pub(crate) use step::Step;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Occasion {
    /// A process starts, perhaps with a new revision. Its required columns must have values, unless an
    /// earlier revision has required them too.
    Start,
    /// The tables have changed under a process that serves, for example by a restore. A refusal would
    /// be an outage, so rows without a required value are accepted and show null.
    Repair,
}

/// Steps in the order in which they must run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Migration {
    /// The revision does not serve before these have run.
    pub(crate) needed: Vec<Step>,
    /// The revision works without these: defaults for the inserts of other revisions, and the
    /// validation of foreign keys.
    pub(crate) further: Vec<Step>,
}

/// Compares the tables with the declared ones.
///
/// # Errors
/// All changes that are not possible without changing or removing existing data.
pub(crate) fn plan(
    catalogue: &Catalogue,
    record: &Schema,
    declared: &Schema,
    occasion: Occasion,
) -> Result<Migration, Vec<String>> {
    let mut plan = Plan {
        catalogue,
        record,
        occasion,
        steps: Steps::default(),
        refusals: Vec::new(),
    };
    for (name, table) in &declared.tables {
        plan.table(name, table);
    }
    let trigger = declared.trigger.iter();
    let missing = trigger.filter(|trigger| !catalogue.triggers.contains(&trigger.name));
    plan.steps.tables.extend(missing.map(Step::create_trigger));
    if !plan.refusals.is_empty() {
        return Err(plan.refusals);
    }
    let Steps {
        checks,
        tables,
        references,
        indexes,
        further,
    } = plan.steps;
    Ok(Migration {
        needed: [checks, tables, references, indexes].concat(),
        further,
    })
}

struct Plan<'a> {
    catalogue: &'a Catalogue,
    record: &'a Schema,
    occasion: Occasion,
    steps: Steps,
    refusals: Vec<String>,
}

#[derive(Default)]
struct Steps {
    /// Existing rows can make a check fail, and then nothing must have changed.
    checks: Vec<Step>,
    tables: Vec<Step>,
    /// Tables refer to each other in any order, so references follow when all tables exist.
    references: Vec<Step>,
    indexes: Vec<Step>,
    further: Vec<Step>,
}

impl Plan<'_> {
    fn table(&mut self, table: &str, declared: &Table) {
        let stored = self.catalogue.tables.get(table);
        let is_recorded = self.record.tables.contains_key(table);
        match stored.map(|stored| (stored, missing_system_column(stored))) {
            None => self
                .steps
                .tables
                .push(Step::create_table(table, &declared.columns)),
            Some((_, Some(_))) if !is_recorded => {
                return self.refusals.push(format!(
                    "table `{table}` exists but was not created by this API: set another `table` or `schema`"
                ));
            }
            Some((_, Some(system))) => {
                return self.refusals.push(format!(
                    "table `{table}` lacks the column `{}` of type {}: add it again",
                    system.column(),
                    system.kind().column_type().as_str()
                ));
            }
            // Also without a record: a table with the API's own columns has only lost it.
            Some((stored, None)) => self.columns(table, stored, declared),
        }
        for (column, definition) in &declared.columns {
            if let Some(to) = &definition.references {
                self.reference(table, column, to, stored.is_none());
            }
        }
        for (index, definition) in &declared.indexes {
            self.index(table, index, definition, stored);
            // After a restore, the rows can only be corrected once they have the column.
            let check = stored
                .filter(|_| self.occasion == Occasion::Start)
                .and_then(|stored| {
                    Step::require_distinct((table, declared), (index, definition), stored)
                });
            self.steps.checks.extend(check);
        }
    }

    fn columns(&mut self, table: &str, stored: &Columns, declared: &Table) {
        for (name, column) in &declared.columns {
            match stored.get(name) {
                None => self.add_column(table, name, column),
                Some(stored) => self.change_column(table, name, stored, column),
            }
        }
        // A column that somebody else has added is left alone.
        for (name, column) in stored {
            let blocks_inserts =
                !column.nullable && !column.has_default && !declared.columns.contains_key(name);
            if blocks_inserts && self.record.column(table, name).is_some() {
                self.steps.tables.push(Step::allow_null(table, name));
            }
        }
    }

    fn add_column(&mut self, table: &str, name: &str, declared: &TableColumn) {
        let lacks_values = !declared.nullable && declared.default.is_none();
        if lacks_values && self.needs_values(table, name) {
            let fix = match declared.references {
                Some(_) => "make it optional, or set another `table` if it is the parent of a part",
                None => "give it a default or make it optional",
            };
            return self.refusals.push(format!(
                "column `{name}` of table `{table}` is new and required, but existing rows have no value: {fix}"
            ));
        }
        let added = TableColumn {
            nullable: declared.nullable || lacks_values,
            ..declared.clone()
        };
        self.steps
            .tables
            .push(Step::add_column(table, name, &added).recording(name, declared.clone()));
    }

    fn change_column(
        &mut self,
        table: &str,
        name: &str,
        stored: &StoredColumn,
        declared: &TableColumn,
    ) {
        if !stored.holds(declared.kind) {
            return self.refusals.push(format!(
                "column `{name}` of table `{table}` is {} and cannot become {}: set another `column`",
                stored.sql_type(),
                declared.kind.as_str()
            ));
        }
        let recorded = self.record.column(table, name);
        let key = self
            .catalogue
            .reference(table, &reference_name(table, name));
        let referenced = key
            .map(|key| Some(&key.to))
            .or(recorded.map(|recorded| recorded.references.as_ref()));
        if let Some(referenced) =
            referenced.filter(|referenced| *referenced != declared.references.as_ref())
        {
            return self.refusals.push(format!(
                "column `{name}` of table `{table}` refers to {} and cannot refer to {}: set another `column`",
                referenced.map_or("nothing", String::as_str),
                declared.references.as_deref().unwrap_or("nothing")
            ));
        }
        if declared.nullable && !stored.nullable {
            self.steps.tables.push(Step::allow_null(table, name));
        }
        // The column stays nullable, because the previous revision still stores nulls.
        if !declared.nullable && stored.nullable && self.needs_values(table, name) {
            self.steps.checks.push(Step::RequireNoNull {
                table: table.to_owned(),
                column: name.to_owned(),
            });
        }
        let mut merged = TableColumn {
            default: recorded.and_then(|recorded| recorded.default.clone()),
            ..declared.clone().for_record()
        };
        if let Some(recorded) = recorded {
            merged.nullable &= recorded.nullable;
            merged.has_any_text |= recorded.has_any_text && !declared.values.is_empty();
            merged.values.extend(recorded.values.iter().cloned());
        }
        if recorded != Some(&merged) {
            self.steps
                .tables
                .push(Step::note(table).recording(name, merged.clone()));
        }
        // A default is never removed, because another revision may insert rows without this column.
        if let Some(default) = &declared.default
            && (!stored.has_default || declared.default != merged.default)
        {
            merged.default = Some(default.clone());
            self.steps
                .further
                .push(Step::set_default(table, name, default).recording(name, merged));
        }
    }

    /// Whether all rows must have a value before this revision can require the column. The nulls of a
    /// column that was required before are from another revision, and must not prevent an undo.
    fn needs_values(&self, table: &str, column: &str) -> bool {
        let recorded = self.record.column(table, column);
        self.occasion == Occasion::Start && recorded.is_none_or(|recorded| recorded.nullable)
    }

    fn reference(&mut self, table: &str, column: &str, to: &str, is_new: bool) {
        let name = reference_name(table, column);
        let existing = self.catalogue.reference(table, &name);
        if existing.is_none() {
            self.steps
                .references
                .push(Step::add_reference(table, column, to, is_new));
        }
        if !is_new && existing.is_none_or(|key| !key.is_validated) {
            let table = table.to_owned();
            self.steps
                .further
                .push(Step::ValidateReference { table, name });
        }
    }

    /// The record contains an index before it is built, so a recorded one may be missing. `stored` is
    /// `None` for a new table.
    fn index(&mut self, table: &str, name: &str, declared: &TableIndex, stored: Option<&Columns>) {
        let of_table = self.record.tables.get(table);
        let recorded = of_table.and_then(|recorded| recorded.indexes.get(name));
        let Some(indexed) = self.catalogue.indexes.get(name) else {
            let has_columns = stored.is_some_and(|stored| {
                declared
                    .columns
                    .iter()
                    .all(|column| stored.contains_key(column))
            });
            let steps = if declared.unique && has_columns {
                &mut self.steps.checks
            } else {
                &mut self.steps.indexes
            };
            return steps.push(Step::AddIndex {
                table: table.to_owned(),
                index: name.to_owned(),
                definition: declared.clone(),
                is_new: stored.is_none(),
            });
        };
        // The name of a plain index follows from its keys, but users choose that of a unique one.
        match recorded {
            _ if indexed != table => self.refusals.push(format!(
                "index `{name}` belongs to table `{indexed}`: drop it, or set `table` if `{table}` was renamed"
            )),
            Some(recorded) if declared.unique && recorded != declared => self.refusals.push(format!(
                "index `{name}` of table `{table}` exists with other fields: give the declared index another name"
            )),
            Some(_) => {}
            None if declared.unique && of_table.is_some() => self.refusals.push(format!(
                "index `{name}` exists but was not created by this API: drop it or give the declared index another name"
            )),
            // Before all other steps, because those give the table a record.
            None => self.steps.checks.insert(0, Step::note(table).recording_index(name, declared.clone())),
        }
    }
}

#[cfg(test)]
mod tests;
