//! The rows of a type: one function produces them for every kind of read.

use orlop_contract::types::{Entity, EntityId, IndexKind, Kind, System};

use super::{Builder, text};
use crate::{
    access::Rows,
    member::Member,
    predicate::{Comparison, Condition, Link, Predicate},
    request::page::{Page, SortKey},
    value::Value,
};

/// The row from which a link starts.
pub(super) type Origin<'a> = Option<(&'a str, &'a Link)>;

impl Builder<'_> {
    /// `from ... where ...`, and with a page also its order and its limit.
    pub(super) fn rows(
        &mut self,
        rows: &Rows,
        alias: &str,
        origin: Origin<'_>,
        page: Option<&Page>,
    ) -> String {
        let mut conditions = Vec::from_iter(origin.map(|(from, link)| join(from, link, alias)));
        conditions.extend(self.operands(alias, rows.predicate()));
        let Some(page) = page else {
            return self.from(rows.entity(), alias, &conditions);
        };
        // A number, not a parameter: the plan of a prepared statement depends on it.
        let limit = page.limit + u32::from(page.looks_ahead);
        let end = format!("order by {} limit {limit}", order(alias, &page.sort));
        let Some(after) = &page.after else {
            return format!("{} {end}", self.from(rows.entity(), alias, &conditions));
        };
        let mut ranges = self.ranges_after(alias, &page.sort, after);
        // PostgreSQL cannot begin to read an index at an `or`. So each range gets a query of its own, unless
        // each would read the whole table.
        if ranges.len() > 1 && !is_indexed(self.model.entity(rows.entity()), &page.sort[0].member) {
            ranges = vec![format!("({})", ranges.join(" or "))];
        }
        let queries = ranges.into_iter().map(|range| {
            let conditions = [conditions.as_slice(), &[range]].concat();
            format!("{} {end}", self.from(rows.entity(), alias, &conditions))
        });
        match queries.collect::<Vec<_>>().as_slice() {
            [only] => only.clone(),
            several => {
                let selects: Vec<_> = several
                    .iter()
                    .map(|query| format!("(select {alias}.* {query})"))
                    .collect();
                format!("from ({}) {alias} {end}", selects.join(" union all "))
            }
        }
    }

    fn from(&self, entity: EntityId, alias: &str, conditions: &[String]) -> String {
        let table = &self.model.entity(entity).table;
        let keyword = if conditions.is_empty() { "" } else { " where " };
        format!(
            "from \"{table}\" {alias}{keyword}{}",
            conditions.join(" and ")
        )
    }

    /// Expressions that must all be true.
    fn operands(&mut self, alias: &str, predicate: &Predicate) -> Vec<String> {
        match predicate {
            Predicate::All(all) => all.iter().flat_map(|it| self.operands(alias, it)).collect(),
            other => vec![self.predicate(alias, other)],
        }
    }

    /// Expression that is true if the row `alias` meets the predicate, and otherwise false or null.
    /// It needs no parentheses beside `and` and `or`.
    pub(super) fn predicate(&mut self, alias: &str, predicate: &Predicate) -> String {
        match predicate {
            _ if predicate.is_true() => "true".to_owned(),
            _ if predicate.is_false() => "false".to_owned(),
            Predicate::All(_) => self.operands(alias, predicate).join(" and "),
            Predicate::Any(any) => {
                let any: Vec<_> = any.iter().map(|it| self.predicate(alias, it)).collect();
                format!("({})", any.join(" or "))
            }
            Predicate::Not(operand) => format!("({}) is not true", self.predicate(alias, operand)),
            Predicate::Is(member, condition) => self.condition(alias, member, condition),
            Predicate::Search(columns, words) => {
                let words = self.parameter(
                    &Kind::Text {
                        max_length: words.len(),
                    },
                    Value::Text(words.clone()),
                );
                let columns = columns.iter().map(|column| format!("{alias}.\"{column}\""));
                format!("{} @@ {}", text::document(columns), text::query(&words))
            }
            Predicate::Related(link, predicate) => {
                let other = self.alias();
                let mut conditions = vec![join(alias, link, &other)];
                conditions.extend(self.operands(&other, predicate));
                let lock = if link.many && self.locks_inverses {
                    " for share"
                } else {
                    ""
                };
                format!(
                    "exists (select {}{lock})",
                    self.from(link.to, &other, &conditions)
                )
            }
            Predicate::Exist(entity, ids, predicate) => {
                let (other, ids) = (self.alias(), self.ids(ids));
                let mut conditions = vec![format!("{other}.\"id\" = any({ids})")];
                conditions.extend(self.operands(&other, predicate));
                let from = self.from(*entity, &other, &conditions);
                format!("(select count(*) {from}) = cardinality({ids})")
            }
        }
    }

    fn condition(&mut self, alias: &str, member: &Member, condition: &Condition) -> String {
        match condition {
            Condition::In(values) => self.equal(alias, member, values),
            // Null differs from every value.
            Condition::NotEqual(value) => {
                let value = self.parameter(&member.kind, value.clone());
                format!("{alias}.\"{}\" is distinct from {value}", member.column)
            }
            Condition::Compare(comparison, value) => {
                let operator = match comparison {
                    Comparison::Less => "<",
                    Comparison::LessOrEqual => "<=",
                    Comparison::Greater => ">",
                    Comparison::GreaterOrEqual => ">=",
                };
                self.comparison(alias, member, operator, value)
            }
            Condition::Has(value) => {
                let value = self.parameter(member.kind.item(), value.clone());
                format!("{alias}.\"{}\" @> array[{value}]", member.column)
            }
            Condition::Null => is_null(alias, member),
            Condition::NotNull => format!("not {}", is_null(alias, member)),
        }
    }

    /// The member equals one of the values.
    fn equal(&mut self, alias: &str, member: &Member, values: &[Value]) -> String {
        let candidates: Vec<_> = values
            .iter()
            .map(|it| self.index_values(member, it))
            .collect();
        let keys = index_keys(alias, member).into_iter().enumerate();
        let conditions = keys.map(|(at, key)| {
            let candidates: Vec<_> = candidates.iter().map(|keys| keys[at].as_str()).collect();
            match candidates.as_slice() {
                [candidate] => format!("{key} = {candidate}"),
                candidates => format!("{key} in ({})", candidates.join(", ")),
            }
        });
        conditions.collect::<Vec<_>>().join(" and ")
    }

    fn comparison(
        &mut self,
        alias: &str,
        member: &Member,
        operator: &str,
        value: &Value,
    ) -> String {
        let values = self.index_values(member, value);
        row_comparison(&index_keys(alias, member), operator, &values)
    }

    /// Adds a parameter and returns the expressions that correspond to [`index_keys`].
    fn index_values(&mut self, member: &Member, value: &Value) -> Vec<String> {
        with_prefix(member, self.parameter(&member.kind, value.clone()))
    }

    /// The rows after a given one, as conditions that exclude each other. Each is one range of an index.
    ///
    /// A row follows if its first key is greater, or that is equal and the second one is greater, and so
    /// on. One comparison of rows says this for neighbouring keys of one direction, but is never true at
    /// a null. So nulls have ranges of their own. Even a required field can have them, from a revision
    /// that did not require it.
    fn ranges_after(&mut self, alias: &str, sort: &[SortKey], after: &[Value]) -> Vec<String> {
        let keys: Vec<_> = sort
            .iter()
            .zip(after)
            .map(|(key, value)| {
                (
                    key,
                    (*value != Value::Null).then(|| self.index_values(&key.member, value)),
                )
            })
            .collect();
        let (mut ranges, mut equal) = (Vec::new(), Vec::new());
        let mut add =
            |equal: &[String], last: String| ranges.push([equal, &[last]].concat().join(" and "));
        let runs = keys.chunk_by(|(one, value), (next, next_value)| {
            one.descending == next.descending && value.is_some() && next_value.is_some()
        });
        for run in runs {
            let values: Vec<_> = run
                .iter()
                .filter_map(|(_, values)| values.clone())
                .flatten()
                .collect();
            if !values.is_empty() {
                let columns: Vec<_> = run
                    .iter()
                    .flat_map(|(key, _)| index_keys(alias, &key.member))
                    .collect();
                add(
                    &equal,
                    row_comparison(
                        &columns,
                        if run[0].0.descending { "<" } else { ">" },
                        &values,
                    ),
                );
            }
            for (key, values) in run {
                let (member, has_nulls_last) =
                    (&key.member, !key.descending || key.member.nullable);
                let null = is_null(alias, member);
                let Some(values) = values else {
                    if !has_nulls_last {
                        add(&equal, format!("not {null}"));
                    }
                    equal.push(null);
                    continue;
                };
                if has_nulls_last && System::by_name(&member.name).is_none() {
                    add(&equal, null);
                }
                let columns = index_keys(alias, member).into_iter().zip(values);
                equal.extend(columns.map(|(column, value)| format!("{column} = {value}")));
            }
        }
        ranges
    }
}

fn is_indexed(entity: &Entity, member: &Member) -> bool {
    let mut indexes = entity.indexes.iter();
    matches!(member.kind, Kind::Reference { .. })
        || indexes
            .any(|index| index.kind != IndexKind::Search && index.columns.contains(&member.column))
}

pub(super) fn order(alias: &str, sort: &[SortKey]) -> String {
    let keys = sort.iter().flat_map(|key| {
        let direction = match (key.descending, key.member.nullable) {
            (false, _) => "",
            (true, false) => " desc",
            // Nulls of an optional field are last in both directions.
            (true, true) => " desc nulls last",
        };
        let columns = index_keys(alias, &key.member).into_iter();
        columns.map(move |column| format!("{column}{direction}"))
    });
    keys.collect::<Vec<_>>().join(", ")
}

fn join(from: &str, link: &Link, alias: &str) -> String {
    if link.many {
        format!("{alias}.\"{}\" = {from}.\"id\"", link.column)
    } else {
        format!("{alias}.\"id\" = {from}.\"{}\"", link.column)
    }
}

fn is_null(alias: &str, member: &Member) -> String {
    format!("{} is null", index_keys(alias, member)[0])
}

/// Expressions by which a member is ordered and compared, so that its index can be used.
fn index_keys(alias: &str, member: &Member) -> Vec<String> {
    with_prefix(member, format!("{alias}.\"{}\"", member.column))
}

fn with_prefix(member: &Member, expression: String) -> Vec<String> {
    let prefix = member
        .key_prefix
        .map(|characters| format!("left({expression}, {characters})"));
    let keys = prefix.into_iter().chain([expression]);
    keys.map(|key| text::collated(key, member.locale.as_deref()))
        .collect()
}

fn row_comparison(keys: &[String], operator: &str, values: &[String]) -> String {
    match (keys, values) {
        ([key], [value]) => format!("{key} {operator} {value}"),
        _ => format!("({}) {operator} ({})", keys.join(", "), values.join(", ")),
    }
}
