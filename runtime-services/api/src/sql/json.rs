//! JSON of objects, built by PostgreSQL in the statement that reads them.

use orlop_contract::{api::GROUPS_MAX, types::Kind};

use super::{Builder, rows::Origin, text};
use crate::{
    member::Member,
    selection::{Form, Grouping, Output, Read, Returns, Selection},
};

impl Builder<'_> {
    /// Expression for the selected values of the row `alias`.
    pub(super) fn object(&mut self, selection: &Selection, alias: &str) -> String {
        let values = selection.outputs.iter().map(|output| {
            let value = match output {
                Output::Member(member) => scalar(alias, member),
                Output::Related(related) => self.read(&related.read, Some((alias, &related.link))),
            };
            match selection.form {
                Form::Named => format!("{value} as \"{}\"", output.name()),
                Form::Positional => value,
            }
        });
        let values = values.collect::<Vec<_>>().join(", ");
        match selection.form {
            Form::Named => {
                let row = self.alias();
                format!("(select row_to_json({row}) from (select {values}) {row})")
            }
            Form::Positional => format!("json_build_array({values})"),
        }
    }

    /// Expression for one object, an array of objects or their number.
    pub(super) fn read(&mut self, read: &Read, origin: Origin<'_>) -> String {
        let alias = self.alias();
        let (value, page) = match &read.returns {
            Returns::Object(selection) => (self.object(selection, &alias), None),
            Returns::List(page, selection) => (self.object(selection, &alias), Some(page)),
            Returns::Count => ("count(*)".to_owned(), None),
            Returns::Groups(grouping) => {
                return groups(
                    grouping,
                    &alias,
                    &self.rows(&read.rows, &alias, origin, None),
                );
            }
        };
        let rows = self.rows(&read.rows, &alias, origin, page);
        match page {
            Some(_) => format!("array_to_json(array(select {value} {rows}))"),
            None => format!("(select {value} {rows})"),
        }
    }
}

/// An array for each group: its number of rows, its keys and its sums. There is one group more than
/// allowed if there are too many. A sum is a text, because it can exceed what a number in JSON keeps.
fn groups(grouping: &Grouping, alias: &str, rows: &str) -> String {
    let keys = grouping.keys.iter().map(|member| scalar(alias, member));
    let sums = grouping
        .sums
        .iter()
        .map(|member| format!("coalesce(sum({alias}.\"{}\"), 0)::text", member.column));
    let values: Vec<_> = ["count(*)".to_owned()]
        .into_iter()
        .chain(keys)
        .chain(sums)
        .collect();
    let mut end = String::new();
    if !grouping.keys.is_empty() {
        let columns = grouping
            .keys
            .iter()
            .map(|member| format!("{alias}.\"{}\"", member.column));
        let order = grouping
            .keys
            .iter()
            .zip(columns.clone())
            .map(|(member, column)| text::collated(column, member.locale.as_deref()));
        let [columns, order] =
            [columns.collect::<Vec<_>>(), order.collect()].map(|keys| keys.join(", "));
        end = format!(
            " group by {columns} order by {order} limit {}",
            GROUPS_MAX + 1
        );
    }
    format!(
        "array_to_json(array(select json_build_array({}) {rows}{end}))",
        values.join(", ")
    )
}

/// `store::json` writes the same text for the rows of lists.
fn scalar(alias: &str, member: &Member) -> String {
    let column = &member.column;
    match member.kind {
        Kind::Decimal { .. } => format!("{alias}.\"{column}\"::text"),
        Kind::Timestamp => format!(
            "to_char({alias}.\"{column}\" at time zone 'UTC', 'YYYY-MM-DD\"T\"HH24:MI:SS.US\"Z\"')"
        ),
        _ => format!("{alias}.\"{column}\""),
    }
}
