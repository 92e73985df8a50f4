//! Statements that write, and that check and lock before a write.
//!
//! Each write returns for its rows: the id, the version, the JSON for the caller, the JSON of
//! all members if the type has events, and the position of the type in the model.

use orlop_contract::types::{EntityId, Kind, Model};
use uuid::Uuid;

use super::{Builder, Sql, select};
use crate::{
    access::write::{Check, Target},
    member,
    predicate::Predicate,
    request::{
        body::{Change, NewObject},
        etag::Precondition,
    },
    selection::Selection,
    value::Value,
};

const NEXT_VERSION: &str = r#""version" = "version" + 1, "updated_at" = now()"#;

/// Inserts objects of one type. There must be at least one. `answer` must be flat.
pub(crate) fn insert(
    model: &Model,
    entity: EntityId,
    objects: &[&NewObject],
    answer: Option<&Selection>,
) -> Sql {
    let mut builder = Builder::new(model);
    let insert = insertion(&mut builder, entity, objects);
    Sql {
        // The text depends on the number of objects, and few numbers are used again.
        is_prepared: objects.len() == 1,
        ..returning(builder, &[(entity, insert)], answer)
    }
}

/// Inserts one object of a type without events. It returns the columns of [`select::columns`] instead of the
/// usual ones, and then the expressions `further`, which PostgreSQL evaluates after the change.
pub(crate) fn insert_one(
    model: &Model,
    object: &NewObject,
    answer: &Selection,
    further: &str,
) -> Sql {
    let mut builder = Builder::new(model);
    let insert = insertion(&mut builder, object.entity, &[object]);
    let table = format!("\"{}\"", model.entity(object.entity).table);
    let columns = select::columns(&mut builder, answer, &table);
    builder.finish(format!("{insert} returning {columns}, {further}"))
}

fn insertion(builder: &mut Builder<'_>, entity: EntityId, objects: &[&NewObject]) -> String {
    let declared = builder.model.entity(entity);
    let mut columns = vec!["id"];
    // Only a single object has its own times.
    let times = objects.iter().flat_map(|object| &object.times);
    columns.extend(times.map(|(system, _)| system.column()));
    columns.extend(declared.columns.iter().map(|it| it.column.as_str()));
    let rows = objects.iter().map(|object| {
        let mut values = vec![builder.parameter(&Kind::Uuid, Value::Uuid(object.id))];
        for (_, time) in &object.times {
            values.push(builder.parameter(&Kind::Timestamp, time.clone()));
        }
        for (column, value) in declared.columns.iter().zip(&object.values) {
            values.push(builder.parameter(&column.kind, value.clone()));
        }
        format!("({})", values.join(", "))
    });
    format!(
        "insert into \"{}\" (\"{}\") values {}",
        declared.table,
        columns.join("\", \""),
        rows.collect::<Vec<_>>().join(", ")
    )
}

/// Updates one object if the precondition is met. Otherwise it changes no row. `answer` must be
/// flat.
pub(crate) fn update(
    model: &Model,
    target: &Target,
    changes: &[Change],
    answer: Option<&Selection>,
) -> Sql {
    let entity = target.rows.entity();
    let declared = model.entity(entity);
    let mut builder = Builder::new(model);
    let changes = changes.iter().map(|(at, value)| {
        let column = &declared.columns[*at];
        let value = builder.parameter(&column.kind, value.clone());
        format!("\"{}\" = {value}, ", column.column)
    });
    let changes = changes.collect::<Vec<_>>().concat();
    let id = builder.parameter(&Kind::Uuid, Value::Uuid(target.id));
    let versions = match &target.precondition {
        Precondition::Exists => String::new(),
        Precondition::Version(versions) => {
            let kind = Kind::Int {
                min: 0,
                max: i64::MAX,
            };
            let mut listed = vec!["null".to_owned()];
            listed.extend(
                versions
                    .iter()
                    .map(|it| builder.parameter(&kind, Value::Int(*it))),
            );
            format!(" and \"version\" in ({})", listed.join(", "))
        }
    };
    let update = format!(
        "update \"{}\" set {changes}{NEXT_VERSION} where \"id\" = {id}{versions}",
        declared.table
    );
    returning(builder, &[(entity, update)], answer)
}

/// Locks one object against changes and new references. Columns: the result of each check, then
/// the version. An object that does not exist for the caller gives no row.
pub(crate) fn lock(model: &Model, target: &Target) -> Sql {
    let mut builder = Builder::new(model);
    let alias = builder.alias();
    let mut columns = results(&mut builder, &alias, &target.checks);
    columns.push(format!("{alias}.\"version\""));
    let rows = target.rows.clone().and(Predicate::id(target.id));
    let rows = builder.rows(&rows, &alias, None, None);
    builder.finish(format!("select {} {rows} for update", columns.join(", ")))
}

/// Runs the checks of a new object, which refer to no row of its own. Columns: their results.
pub(crate) fn check(model: &Model, checks: &[Check]) -> Sql {
    let mut builder = Builder::new(model);
    let columns = results(&mut builder, "", checks);
    builder.finish(format!("select {}", columns.join(", ")))
}

/// The membership that allows a write is locked until its commit. Otherwise a member could pass the
/// check just before being removed, and add a new membership just after it.
fn results(builder: &mut Builder<'_>, alias: &str, checks: &[Check]) -> Vec<String> {
    builder.locks_inverses = true;
    let results = checks
        .iter()
        .map(|check| format!("({}) is true", builder.predicate(alias, &check.predicate)));
    let results = results.collect();
    builder.locks_inverses = false;
    results
}

/// Locks the rows whose `column` refers to one of the locked objects, and returns their ids.
pub(crate) fn lock_referring(
    model: &Model,
    entity: EntityId,
    column: &str,
    ids: &[Uuid],
    limit: Option<usize>,
) -> Sql {
    let mut builder = Builder::new(model);
    let (table, ids) = (&model.entity(entity).table, builder.ids(ids));
    let limit = limit.map_or_default(|limit| format!(" limit {limit}"));
    builder.finish(format!(
        "select \"id\" from \"{table}\" where \"{column}\" = any({ids}) order by \"id\"{limit} for update"
    ))
}

/// Sets a reference of objects to null.
pub(crate) fn clear(model: &Model, entity: EntityId, column: &str, ids: &[Uuid]) -> Sql {
    let mut builder = Builder::new(model);
    let (table, ids) = (&model.entity(entity).table, builder.ids(ids));
    let update = format!(
        "update \"{table}\" set \"{column}\" = null, {NEXT_VERSION} where \"id\" = any({ids})"
    );
    returning(builder, &[(entity, update)], None)
}

/// Deletes objects of several types, and returns them as they were. PostgreSQL checks the foreign keys
/// at the end of a statement, so the objects can refer to each other in any order.
pub(crate) fn delete(model: &Model, objects: &[(EntityId, Vec<Uuid>)]) -> Sql {
    let mut builder = Builder::new(model);
    let deletions = objects.iter().map(|(entity, ids)| {
        let (table, ids) = (&model.entity(*entity).table, builder.ids(ids));
        (
            *entity,
            format!("delete from \"{table}\" where \"id\" = any({ids})"),
        )
    });
    let deletions: Vec<_> = deletions.collect();
    returning(builder, &deletions, None)
}

fn returning(
    mut builder: Builder<'_>,
    writes: &[(EntityId, String)],
    answer: Option<&Selection>,
) -> Sql {
    let (mut named, mut selects) = (Vec::new(), Vec::new());
    for (entity, write) in writes {
        let declared = builder.model.entity(*entity);
        let alias = builder.alias();
        let whole = (!declared.events.is_empty()).then(|| Selection::named(member::all(declared)));
        let [answer, whole] = [answer, whole.as_ref()].map(|selection| {
            selection.map_or_else(
                || "null".to_owned(),
                |selection| builder.object(selection, &alias),
            )
        });
        named.push(format!("{alias} as ({write} returning *)"));
        selects.push(format!(
            "select {alias}.\"id\", {alias}.\"version\", {answer}::text, {whole}::text, {} from {alias}",
            entity.index()
        ));
    }
    builder.finish(format!(
        "with {} {}",
        named.join(", "),
        selects.join(" union all ")
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        access::{Caller, Rows},
        fixture,
        request::body,
    };

    #[test]
    fn writes_return_the_changed_rows() {
        let (policy, caller) = (fixture::policy(), Caller::default());
        let (model, access) = (&policy.model, policy.of(&caller));
        let warehouse = model.by_path("warehouses").unwrap();
        let json = serde_json::json!({"number": 7});
        let object = body::create(access, warehouse, &json, &mut Uuid::nil).unwrap();
        let target = Target {
            id: Uuid::nil(),
            rows: Rows::unchecked(warehouse, Predicate::TRUE),
            checks: Vec::new(),
            precondition: Precondition::Version(vec![3]),
        };
        let answer = access.selection(warehouse);
        let texts = [
            insert(model, warehouse, &[&object, &object], Some(&answer)).text,
            update(model, &target, &[(0, Value::Int(8))], Some(&answer)).text,
            delete(model, &[(warehouse, vec![Uuid::nil()])]).text,
        ];
        insta::assert_snapshot!(texts.join("\n\n"));
    }

    #[test]
    fn parts_are_locked_by_the_id_of_their_parent() {
        let model = fixture::model();
        let item = model.by_path("shipment-items").unwrap();
        assert_eq!(
            lock_referring(&model, item, "shipment_id", &[Uuid::nil()], None).text,
            "select \"id\" from \"shipment_item\" where \"shipment_id\" = any($1) order by \"id\" for update"
        );
    }
}
