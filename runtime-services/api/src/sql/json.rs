//! JSON of objects, built by PostgreSQL in the statement that reads them.

use orlop_contract::types::Kind;

use super::{Builder, rows::Origin};
use crate::{
    member::Member,
    selection::{Form, Output, Read, Returns, Selection},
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
        };
        let rows = self.rows(&read.rows, &alias, origin, page);
        match page {
            Some(_) => format!("array_to_json(array(select {value} {rows}))"),
            None => format!("(select {value} {rows})"),
        }
    }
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
