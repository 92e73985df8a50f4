//! The rows of a type: one function produces them for every kind of read.

use orlop_contract::types::EntityId;

use super::Builder;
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
        if let Some(after) = &page.after {
            conditions.push(self.after(alias, &page.sort, after));
        }
        // A number, not a parameter: the plan of a prepared statement depends on it.
        let (from, limit) = (
            self.from(rows.entity(), alias, &conditions),
            page.limit + u32::from(page.looks_ahead),
        );
        format!("{from} order by {} limit {limit}", order(alias, &page.sort))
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
            Predicate::Related(link, predicate) => {
                let other = self.alias();
                let mut conditions = vec![join(alias, link, &other)];
                conditions.extend(self.operands(&other, predicate));
                format!(
                    "exists (select {})",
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
            Condition::Null => is_null(alias, member),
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

    /// Rows after a given one: the first key is greater, or it is equal and the second key is
    /// greater, and so on.
    fn after(&mut self, alias: &str, sort: &[SortKey], after: &[Value]) -> String {
        let is_uniform =
            |key: &SortKey| !key.member.nullable && key.descending == sort[0].descending;
        if sort.iter().all(is_uniform) {
            return self.after_row(alias, sort, after);
        }
        let mut cases = vec!["false".to_owned()];
        // Nulls are last, so no other value follows them.
        for last in (0..sort.len()).filter(|last| after[*last] != Value::Null) {
            let mut conditions = Vec::with_capacity(last + 1);
            for (key, value) in sort.iter().zip(after).take(last) {
                conditions.push(match value {
                    Value::Null => is_null(alias, &key.member),
                    value => self.equal(alias, &key.member, std::slice::from_ref(value)),
                });
            }
            conditions.push(self.greater(alias, &sort[last], &after[last]));
            cases.push(format!("({})", conditions.join(" and ")));
        }
        format!("({})", cases.join(" or "))
    }

    /// The same condition as one comparison of rows, for which PostgreSQL can use an index.
    fn after_row(&mut self, alias: &str, sort: &[SortKey], after: &[Value]) -> String {
        let (mut keys, mut values) = (Vec::new(), Vec::new());
        for (key, value) in sort.iter().zip(after) {
            keys.extend(index_keys(alias, &key.member));
            values.extend(self.index_values(&key.member, value));
        }
        row_comparison(&keys, if sort[0].descending { "<" } else { ">" }, &values)
    }

    /// The key comes after the value in the order of the list.
    fn greater(&mut self, alias: &str, key: &SortKey, value: &Value) -> String {
        let operator = if key.descending { "<" } else { ">" };
        let comparison = self.comparison(alias, &key.member, operator, value);
        if key.member.nullable {
            return format!("({comparison} or {})", is_null(alias, &key.member));
        }
        comparison
    }
}

pub(super) fn order(alias: &str, sort: &[SortKey]) -> String {
    let keys = sort.iter().flat_map(|key| {
        let direction = match (key.descending, key.member.nullable) {
            (false, _) => "",
            (true, false) => " desc",
            // Nulls are last in both directions.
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
    format!("{alias}.\"{}\" is null", member.column)
}

/// Expressions by which a member is ordered and compared, so that its index can be used.
fn index_keys(alias: &str, member: &Member) -> Vec<String> {
    with_prefix(member, format!("{alias}.\"{}\"", member.column))
}

fn with_prefix(member: &Member, expression: String) -> Vec<String> {
    match member.key_prefix {
        Some(characters) => vec![format!("left({expression}, {characters})"), expression],
        None => vec![expression],
    }
}

fn row_comparison(keys: &[String], operator: &str, values: &[String]) -> String {
    match (keys, values) {
        ([key], [value]) => format!("{key} {operator} {value}"),
        _ => format!("({}) {operator} ({})", keys.join(", "), values.join(", ")),
    }
}
