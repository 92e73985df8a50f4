//! Query of a list: filters, sort, page and included relations.

use orlop_contract::{
    api::{IN_MAX, LIMIT_DEFAULT, SORT_MAX},
    types::{EntityId, Kind, SEARCH},
};

use super::{
    Bounds, Fault, Rejection, include,
    page::{self, Page, SortKey},
};
use crate::{
    access::{Access, Rows},
    member::Member,
    predicate::{Comparison, Condition, Predicate},
    selection::{Grouping, Selection},
    value::Value,
};

/// Maximum number of filters: enough for each operator on each field of the largest type.
const FILTERS_MAX: usize = 500;

/// Parsed query of a list.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct List {
    pub(crate) rows: Rows,
    pub(crate) page: Page,
    pub(crate) selection: Selection,
}

impl List {
    /// Parses the percent-encoded query.
    ///
    /// # Errors
    /// All parameters that are not valid, or the type or field that must not be read.
    pub(crate) fn parse(
        access: Access<'_>,
        bounds: Bounds,
        entity: EntityId,
        query: &str,
    ) -> Result<Self, Rejection> {
        let rows = access.rows(entity)?;
        let mut parser = Parser::new(access, entity);
        let (mut limit, mut sort) = (LIMIT_DEFAULT, Vec::new());
        let (mut after, mut included) = (None, None);
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            match name.as_ref() {
                "limit" => {
                    let checked = page::check_limit(value.parse().ok());
                    limit = parser.keep("limit", checked).unwrap_or(limit);
                }
                "sort" => sort = parser.sort(&value)?,
                "after" => after = Some(value),
                "include" => included = Some(value),
                name => parser.filter(name, &value)?,
            }
        }
        let selection = include::parse(access, bounds, entity, included.as_deref())?;
        let mut page = Page::first(sort, limit);
        page.looks_ahead = true;
        if let Some(cursor) = after {
            parser.keep("after", page.begin_after(&cursor));
        }
        let rows = rows.and(parser.finish()?);
        bounds.check_cost(selection.cost().saturating_mul(limit.into()))?;
        Ok(Self {
            rows,
            page,
            selection,
        })
    }

    /// Sort keys that the cursor needs, but that the objects do not contain.
    pub(crate) fn unselected_keys(&self) -> impl Iterator<Item = &Member> {
        let keys = self.page.sort.iter().map(|key| &key.member);
        keys.filter(|member| self.selection.position(member).is_none())
    }
}

/// Parses a query that has only filters.
///
/// # Errors
/// As [`List::parse`].
pub(crate) fn filtered(
    access: Access<'_>,
    entity: EntityId,
    query: &str,
) -> Result<Rows, Rejection> {
    let rows = access.rows(entity)?;
    let mut parser = Parser::new(access, entity);
    for (name, value) in form_urlencoded::parse(query.as_bytes()) {
        parser.filter(&name, &value)?;
    }
    Ok(rows.and(parser.finish()?))
}

/// Parses a query with filters, and with the fields of `by` and of `sum`.
///
/// # Errors
/// As [`List::parse`].
pub(crate) fn grouped(
    access: Access<'_>,
    entity: EntityId,
    query: &str,
) -> Result<(Rows, Grouping), Rejection> {
    let rows = access.rows(entity)?;
    let (mut parser, mut grouping) = (Parser::new(access, entity), Grouping::default());
    for (parameter, value) in form_urlencoded::parse(query.as_bytes()) {
        let add = match parameter.as_ref() {
            "by" => Grouping::add_key,
            "sum" => Grouping::add_sum,
            name => {
                parser.filter(name, &value)?;
                continue;
            }
        };
        if value.split(',').count() > IN_MAX {
            let allowed = format!("at most {IN_MAX} fields are allowed");
            parser.faults.push(Fault::parameter(&*parameter, allowed));
            continue;
        }
        for name in value.split(',') {
            if let Some(member) = parser.member(&parameter, name)? {
                parser.keep(&parameter, add(&mut grouping, member));
            }
        }
    }
    Ok((rows.and(parser.finish()?), grouping))
}

/// Collects filters and faults. Its methods fail only if the caller cannot read a field.
struct Parser<'a> {
    access: Access<'a>,
    entity: EntityId,
    filters: Vec<Predicate>,
    faults: Vec<Fault>,
}

impl<'a> Parser<'a> {
    fn new(access: Access<'a>, entity: EntityId) -> Self {
        Self {
            access,
            entity,
            filters: Vec::new(),
            faults: Vec::new(),
        }
    }

    fn finish(self) -> Result<Predicate, Rejection> {
        if self.faults.is_empty() {
            return Ok(Predicate::all(self.filters));
        }
        Err(Rejection::Query(self.faults))
    }

    fn keep<T>(&mut self, parameter: &str, outcome: Result<T, impl Into<String>>) -> Option<T> {
        let fault = |detail| self.faults.push(Fault::parameter(parameter, detail));
        outcome.map_err(fault).ok()
    }

    fn member(&mut self, parameter: &str, name: &str) -> Result<Option<Member>, Rejection> {
        let type_name = &self.access.model.entity(self.entity).name;
        let member = self.access.member(self.entity, name)?;
        let member = member.ok_or_else(|| format!("`{type_name}` has no field `{name}`"));
        Ok(self.keep(parameter, member))
    }

    fn sort(&mut self, text: &str) -> Result<Vec<SortKey>, Rejection> {
        let mut keys = Vec::new();
        for key in text.split(',').take(SORT_MAX + 1) {
            let descending = key.starts_with('-');
            let Some(member) = self.member("sort", &key[usize::from(descending)..])? else {
                return Ok(Vec::new());
            };
            keys.push(SortKey { member, descending });
        }
        let checked = page::check_sort(&keys).map(|()| keys);
        Ok(self.keep("sort", checked).unwrap_or_default())
    }

    fn filter(&mut self, parameter: &str, text: &str) -> Result<(), Rejection> {
        if parameter == SEARCH
            && let Some(search) = self.access.search(self.entity, text)?
        {
            self.add(parameter, search);
            return Ok(());
        }
        let (name, operator) = match parameter.split_once('.') {
            Some((name, operator)) => (name, Some(operator)),
            None => (parameter, None),
        };
        if let Some(member) = self.member(parameter, name)?
            && let Some(condition) = self.keep(parameter, condition(&member.kind, operator, text))
        {
            self.add(name, Predicate::Is(Box::new(member), condition));
        }
        Ok(())
    }

    fn add(&mut self, name: &str, filter: Predicate) {
        if self.filters.len() == FILTERS_MAX {
            let detail = format!("at most {FILTERS_MAX} filters are allowed");
            self.faults.push(Fault::parameter(name, detail));
        }
        self.filters.push(filter);
    }
}

fn condition(kind: &Kind, operator: Option<&str>, text: &str) -> Result<Condition, String> {
    Ok(match operator {
        None => Condition::In(vec![value(kind, text)?]),
        Some("in") => {
            let values = split(text)?.into_iter().map(|text| value(kind, &text));
            Condition::In(values.collect::<Result<_, _>>()?)
        }
        Some("isNull") if text == "true" => Condition::Null,
        Some("isNull") if text == "false" => Condition::NotNull,
        Some("isNull") => return Err("must be true or false".to_owned()),
        Some("has") if matches!(kind, Kind::List(_)) => Condition::Has(value(kind.item(), text)?),
        Some("ne") => Condition::NotEqual(value(kind, text)?),
        Some(other) => {
            let comparison = Comparison::named(other);
            let comparison = comparison.ok_or(
                "the operators are ne, lt, lte, gt, gte, in and isNull, and has for a list",
            )?;
            Condition::Compare(comparison, value(kind, text)?)
        }
    })
}

/// Parses one value. A `+` that is not percent-encoded arrives as a space, and a space before the
/// offset of a timestamp can only be such a `+`.
fn value(kind: &Kind, text: &str) -> Result<Value, String> {
    if *kind == Kind::Timestamp
        && let Some((time, offset)) = text.rsplit_once(' ')
        && time.contains(':')
    {
        return Value::from_text(kind, &format!("{time}+{offset}"));
    }
    Value::from_text(kind, text)
}

/// Splits the values of an `in` at commas. A value in double quotes can contain commas, and two
/// double quotes in it stand for one.
fn split(text: &str) -> Result<Vec<String>, String> {
    let mut values = Vec::new();
    let mut rest = text;
    loop {
        let (value, after) = if let Some(quoted) = rest.strip_prefix('"') {
            unquote(quoted)?
        } else {
            let end = rest.find(',').unwrap_or(rest.len());
            (rest[..end].to_owned(), &rest[end..])
        };
        values.push(value);
        if values.len() > IN_MAX {
            return Err(format!("at most {IN_MAX} values are allowed"));
        }
        match after.strip_prefix(',') {
            Some(next) => rest = next,
            None if after.is_empty() => return Ok(values),
            None => return Err("must have a comma after a value in quotes".to_owned()),
        }
    }
}

/// Reads a quoted value after its first quote. Returns the value and the text after its last quote.
fn unquote(text: &str) -> Result<(String, &str), String> {
    let mut value = String::new();
    let mut rest = text;
    while let Some((part, after)) = rest.split_once('"') {
        value.push_str(part);
        match after.strip_prefix('"') {
            Some(next) => {
                value.push('"');
                rest = next;
            }
            None => return Ok((value, after)),
        }
    }
    Err("must have a quote at the end of a value that starts with one".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;

    fn parse(query: &str) -> Result<List, Rejection> {
        fixture::list("products", query)
    }

    fn faults(query: &str) -> Vec<String> {
        match parse(query) {
            Err(Rejection::Query(faults)) => faults.into_iter().map(|fault| fault.detail).collect(),
            other => panic!("{query} is not rejected: {other:?}"),
        }
    }

    /// Conditions of the only filter of a query.
    fn condition(query: &str) -> Condition {
        match parse(query).unwrap().rows.predicate() {
            Predicate::Is(_, condition) => condition.clone(),
            other => panic!("{query} has not one filter: {other:?}"),
        }
    }

    fn texts(texts: &[&str]) -> Condition {
        let values = texts.iter().map(|text| Value::Text((*text).to_owned()));
        Condition::In(values.collect())
    }

    #[test]
    fn an_empty_query_sorts_by_id() {
        let list = parse("").unwrap();
        assert_eq!(list.page.sort_text(), "id");
        assert_eq!(list.page.limit, 50);
    }

    #[test]
    fn the_id_is_sorted_in_the_direction_of_the_last_key() {
        assert_eq!(
            parse("sort=price,-sku").unwrap().page.sort_text(),
            "price,-sku,-id"
        );
        assert_eq!(parse("sort=-id,price").unwrap().page.sort_text(), "-id");
    }

    #[test]
    fn filters_have_operators() {
        let twenty = Value::from_text(
            &Kind::Decimal {
                min: None,
                max: None,
            },
            "20",
        );
        assert_eq!(
            condition("price.lt=20"),
            Condition::Compare(Comparison::Less, twenty.unwrap())
        );
        assert_eq!(
            condition("stock.in=1,2"),
            Condition::In(vec![Value::Int(1), Value::Int(2)])
        );
        assert_eq!(condition("sku=a%2Cb"), texts(&["a,b"]));
    }

    #[test]
    fn a_value_of_in_can_be_quoted() {
        assert_eq!(
            condition("sku.in=%22a,%20b%22,c"),
            texts(&["a, b", "c"]),
            "a comma in quotes does not end the value"
        );
        assert_eq!(
            condition("sku.in=%225%22%22%20nail%22"),
            texts(&["5\" nail"]),
            "two quotes stand for one"
        );
        assert_eq!(
            condition("sku.in=5%22%20nail,%22%22,"),
            texts(&["5\" nail", "", ""]),
            "a quote within an unquoted value is a character"
        );
        assert_eq!(
            condition("sku=%22a%22"),
            texts(&["\"a\""]),
            "a single value is never unquoted"
        );
        assert_eq!(
            faults("sku.in=%22a&note.in=%22a%22b"),
            [
                "must have a quote at the end of a value that starts with one",
                "must have a comma after a value in quotes",
            ]
        );
        assert_eq!(
            faults(&format!("stock.in={}", "1,".repeat(IN_MAX))),
            ["at most 100 values are allowed"]
        );
    }

    #[test]
    fn a_space_before_the_offset_of_a_time_is_a_plus() {
        let expected = condition("createdAt.gte=2026-01-01T00:00:00%2B02:00");
        for written in [
            "2026-01-01T00:00:00+02:00",
            "2026-01-01+00:00:00+02:00",
            "2025-12-31T22:00:00Z",
            "2025-12-31+22:00:00Z",
        ] {
            assert_eq!(
                condition(&format!("createdAt.gte={written}")),
                expected,
                "{written}"
            );
        }
    }

    #[test]
    fn all_faults_are_reported() {
        assert_eq!(
            faults("limit=201&sort=color&price.like=1&stock=x&after=zzz"),
            [
                "must be 1 to 200",
                "`Product` has no field `color`",
                "the operators are ne, lt, lte, gt, gte, in and isNull, and has for a list",
                "must be a whole number",
                "must be the `next` of a list with the same sort",
            ]
        );
    }

    #[test]
    fn a_cursor_of_another_sort_is_rejected() {
        let list = parse("sort=price").unwrap();
        let id = "67e55044-10b1-426f-9247-bb680e5fe0c8";
        let cursor = list.page.cursor(&["1.5".into(), id.into()]);
        assert!(parse(&format!("sort=price&after={cursor}")).is_ok());
        assert_eq!(
            faults(&format!("sort=-price&after={cursor}")),
            ["must be the `next` of a list with the same sort"]
        );
    }
}
