//! Statements that read. Related objects need no further statement.

use orlop_contract::types::{Kind, Model};

use super::{Builder, Sql, rows::order};
use crate::{
    access::Rows,
    member::Member,
    request::list::List,
    selection::{Output, Read, Selection},
};

/// A statement that is never run. Its text has the members in order, with their formats, and its hash is a part of
/// each `ETag` of the released versions. So it must stay as it is, or the tags that clients have stored would no longer
/// match.
pub(crate) fn representation(model: &Model, rows: &Rows, selection: &Selection) -> Sql {
    let mut builder = Builder::new(model);
    let alias = builder.alias();
    let object = builder.object(selection, &alias);
    let rows = builder.rows(rows, &alias, None, None);
    builder.finish(format!("select {alias}.\"version\", {object}::text {rows}"))
}

/// Reads the only one of the rows, as the [`columns`] from which `store::json` builds the object.
pub(crate) fn one(model: &Model, rows: &Rows, selection: &Selection) -> Sql {
    let mut builder = Builder::new(model);
    let alias = builder.alias();
    let columns = columns(&mut builder, selection, &alias);
    let rows = builder.rows(rows, &alias, None, None);
    builder.finish(format!("select {columns} {rows}"))
}

/// The outputs of the row `alias`, then its version.
pub(super) fn columns(builder: &mut Builder<'_>, selection: &Selection, alias: &str) -> String {
    let mut columns = outputs(builder, selection, alias);
    columns.push(format!("{alias}.\"version\""));
    columns.join(", ")
}

fn outputs(builder: &mut Builder<'_>, selection: &Selection, alias: &str) -> Vec<String> {
    let outputs = selection.outputs.iter().map(|output| match output {
        Output::Member(member) => value(alias, member),
        Output::Related(related) => {
            let origin = Some((alias, &related.link));
            format!("{}::text", builder.read(&related.read, origin))
        }
    });
    outputs.collect()
}

/// Reads the rows and locks them against changes. Columns: id, JSON.
pub(crate) fn locked(model: &Model, rows: &Rows, selection: &Selection) -> Sql {
    let mut builder = Builder::new(model);
    let alias = builder.alias();
    let object = builder.object(selection, &alias);
    let rows = builder.rows(rows, &alias, None, None);
    builder.finish(format!(
        "select {alias}.\"id\", {object}::text {rows} for no key update"
    ))
}

/// Reads a page. Columns: the outputs, then the sort keys that are not among them.
///
/// `store::json` builds the objects from these, which is several times faster than `row_to_json`.
pub(crate) fn list(model: &Model, list: &List) -> Sql {
    let mut builder = Builder::new(model);
    let alias = builder.alias();
    let page = &list.page;
    let rows = builder.rows(&list.rows, &alias, None, Some(page));
    let mut columns = outputs(&mut builder, &list.selection, &alias);
    columns.extend(list.unselected_keys().map(|member| value(&alias, member)));
    let columns = columns.join(", ");
    // The subquery applies the limit before PostgreSQL reads included objects.
    builder.finish(format!(
        "select {columns} from (select {alias}.* {rows}) {alias} order by {}",
        order(&alias, &page.sort)
    ))
}

/// Runs several reads in one snapshot. Columns: the JSON of each.
pub(crate) fn all(model: &Model, reads: &[Read]) -> Sql {
    let mut builder = Builder::new(model);
    let columns = reads
        .iter()
        .map(|it| format!("{}::text", builder.read(it, None)));
    let text = format!("select {}", columns.collect::<Vec<_>>().join(", "));
    builder.finish(text)
}

/// A Decimal is read as text, which is exact. Rarer kinds are read as their JSON.
fn value(alias: &str, member: &Member) -> String {
    let column = format!("{alias}.\"{}\"", member.column);
    match member.kind {
        Kind::Decimal { .. } => format!("{column}::text"),
        Kind::Date | Kind::Json { .. } | Kind::List(_) => format!("to_json({column})::text"),
        _ => column,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use uuid::Uuid;

    use super::*;
    use crate::{fixture, predicate::Predicate, value::Value};

    fn listed(path: &str, query: &str) -> Sql {
        list(&fixture::model(), &fixture::list(path, query).unwrap())
    }

    #[test]
    fn an_object_is_read_with_its_includes_in_one_statement() {
        let list = fixture::list("shipments", "include=product,items.warehouse").unwrap();
        let rows = list.rows.and(Predicate::id(Uuid::nil()));
        insta::assert_snapshot!(one(&fixture::model(), &rows, &list.selection).text);
        // The hash of this text is a part of each `ETag`.
        insta::assert_snapshot!(
            "representation",
            representation(&fixture::model(), &rows, &list.selection).text
        );
    }

    #[test]
    fn a_list_is_read_in_one_statement() {
        insta::assert_snapshot!(
            listed("products", "price.lt=20&stock.in=1,2&note.ne=x&limit=10").text
        );
    }

    #[test]
    fn a_page_continues_after_the_last_row_also_after_null() {
        let sorted = fixture::list("products", "sort=-note,price").unwrap().page;
        let id = json!("67e55044-10b1-426f-9247-bb680e5fe0c8");
        let after_null = sorted.cursor(&[json!(null), json!("1"), id.clone()]);
        let after_value = sorted.cursor(&[json!("a"), json!("1"), id]);
        let text =
            |cursor: String| listed("products", &format!("sort=-note,price&after={cursor}")).text;
        insta::assert_snapshot!(format!("{}\n\n{}", text(after_null), text(after_value)));
    }

    #[test]
    fn values_of_clients_are_parameters() {
        let sql = listed("products", "sku=%27%3B+drop+table+product%3B--");
        assert!(!sql.text.contains("drop"), "{}", sql.text);
        assert_eq!(
            sql.parameters[0].0,
            Value::Text("'; drop table product;--".into())
        );
    }

    #[test]
    fn long_texts_are_compared_by_the_prefix_that_their_index_holds() {
        let policy = fixture::policy_of(json!({"types": [{
            "name": "Page",
            "fields": [{"name": "title", "type": "Text"}],
            "indexes": [{"name": "title", "fields": ["title"]}],
            "access": [{"name": "all", "roles": ["anonymous"], "allow": ["Read"]}],
        }]}));
        let text = |query: &str| {
            let parsed = fixture::list_of(&policy, "pages", query).unwrap();
            list(&policy.model, &parsed).text
        };
        let condition = |query: &str| {
            let text = text(query);
            let (_, rest) = text.split_once(" where ").unwrap();
            let (condition, _) = rest.split_once(" order by ").unwrap();
            condition.to_owned()
        };
        assert_eq!(
            condition("title=a"),
            r#"left(t0."title", 550) = left($1, 550) and t0."title" = $1"#
        );
        assert_eq!(
            condition("title.in=a,b"),
            r#"left(t0."title", 550) in (left($1, 550), left($2, 550)) and t0."title" in ($1, $2)"#
        );
        assert_eq!(
            condition("title.lt=a"),
            r#"(left(t0."title", 550), t0."title") < (left($1, 550), $1)"#
        );
        let sorted = text("sort=title");
        assert!(
            sorted.ends_with(r#"order by left(t0."title", 550), t0."title", t0."id""#),
            "{sorted}"
        );
    }
}
