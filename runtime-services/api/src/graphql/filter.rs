//! The arguments of a list: `where`, `sort`, `limit` and `after`.

use std::cell::Cell;

use orlop_contract::{
    api::{IN_MAX, LIMIT_DEFAULT},
    types::{EntityId, Kind, SEARCH},
};
use serde_json::Value as Json;

use super::fields::spend;
use crate::{
    access::Access,
    member::Member,
    predicate::{Comparison, Condition, Predicate},
    request::{
        Fault, Rejection,
        page::{self, Page, SortKey},
    },
    value::Value,
};

/// Maximum number of conditions of all filters of a request.
const CONDITIONS_MAX: usize = 100;

/// Parses the filters of one request.
#[derive(Debug)]
pub(super) struct Filters<'a> {
    access: Access<'a>,
    conditions: Cell<usize>,
}

impl<'a> Filters<'a> {
    pub(super) fn new(access: Access<'a>) -> Self {
        Self {
            access,
            conditions: Cell::new(0),
        }
    }

    /// `levels` is the number of relations that the filter can still follow. It sees only the related
    /// rows that the caller can read.
    pub(super) fn parse(
        &self,
        entity: EntityId,
        filter: &Json,
        levels: usize,
    ) -> Result<Predicate, Rejection> {
        let mut all = Vec::new();
        for (name, operand) in filter.as_object().into_iter().flatten() {
            spend(&self.conditions, 1, CONDITIONS_MAX, "conditions")?;
            let each = || {
                let filters = operand.as_array().into_iter().flatten();
                filters
                    .map(|it| self.parse(entity, it, levels))
                    .collect::<Result<Vec<_>, _>>()
            };
            all.push(match name.as_str() {
                // A mistaken null must not select all objects.
                _ if operand.is_null() => return Err(fault(format!("`{name}` must not be null"))),
                "and" => Predicate::all(each()?),
                "or" => Predicate::any(each()?),
                "not" => Predicate::Not(Box::new(self.parse(entity, operand, levels)?)),
                name => self.field(entity, name, operand, levels)?,
            });
        }
        Ok(Predicate::all(all))
    }

    fn field(
        &self,
        entity: EntityId,
        name: &str,
        operand: &Json,
        levels: usize,
    ) -> Result<Predicate, Rejection> {
        if name == SEARCH
            && let Some(search) = self
                .access
                .search(entity, operand.as_str().unwrap_or_default())?
        {
            return Ok(search);
        }
        if let Some((link, rows)) = self.access.follow(entity, name)? {
            let filter = self.parse(link.to, operand, deeper(levels)?)?;
            return Ok(Predicate::related(
                link,
                rows.and(filter).predicate().clone(),
            ));
        }
        let member = member(self.access, entity, name)?;
        let operators = operand.as_object().into_iter().flatten();
        let conditions = operators.map(|(operator, operand)| {
            condition(&member, operator, operand)
                .map_err(|it| fault(format!("`{name}.{operator}` {it}")))
        });
        Ok(Predicate::all(conditions.collect::<Result<Vec<_>, _>>()?))
    }
}

/// The number of levels that are left below a relation.
pub(super) fn deeper(levels: usize) -> Result<usize, Rejection> {
    let detail = "The request follows more levels of relations than `limits.depth` allows.";
    levels
        .checked_sub(1)
        .ok_or_else(|| Rejection::TooComplex(detail.to_owned()))
}

/// The member behind a field of the schema. `customerId` is the relation `customer`.
pub(super) fn member(
    access: Access<'_>,
    entity: EntityId,
    field: &str,
) -> Result<Member, Rejection> {
    let member = match (access.member(entity, field)?, field.strip_suffix("Id")) {
        (None, Some(relation)) => access.member(entity, relation)?,
        (member, _) => member,
    };
    member.ok_or_else(|| Fault::parameter(field, "is not a field").into())
}

pub(super) fn page(
    access: Access<'_>,
    entity: EntityId,
    [sort, limit, after]: &[Json; 3],
) -> Result<Page, Rejection> {
    let mut keys = Vec::new();
    for key in sort.as_array().into_iter().flatten() {
        let mut set = key
            .as_object()
            .into_iter()
            .flatten()
            .filter(|(_, order)| !order.is_null());
        // The fields of an input have no order.
        let (Some((name, order)), None) = (set.next(), set.next()) else {
            return Err(Fault::parameter("sort", "each entry must have exactly one field").into());
        };
        keys.push(SortKey {
            member: member(access, entity, name)?,
            descending: order == "DESC",
        });
    }
    page::check_sort(&keys).map_err(|detail| Fault::parameter("sort", detail))?;
    let limit = match limit {
        Json::Null => Some(LIMIT_DEFAULT),
        limit => limit.as_u64().and_then(|limit| limit.try_into().ok()),
    };
    let limit = page::check_limit(limit).map_err(|detail| Fault::parameter("limit", detail))?;
    let mut page = Page::first(keys, limit);
    if let Some(cursor) = after.as_str() {
        page.begin_after(cursor)
            .map_err(|detail| Fault::parameter("after", detail))?;
    }
    Ok(page)
}

fn condition(member: &Member, operator: &str, operand: &Json) -> Result<Predicate, String> {
    let is = |condition| Predicate::Is(Box::new(member.clone()), condition);
    Ok(match (operator, operand) {
        (_, Json::Null) => return Err("must not be null: use `isNull`".to_owned()),
        ("isNull", _) => Predicate::null(member.clone(), *operand == true),
        ("has", _) => is(Condition::Has(value(member.kind.item(), operand)?)),
        ("in", Json::Array(items)) if items.len() <= IN_MAX => {
            let values = items.iter().map(|it| value(&member.kind, it));
            Predicate::one_of(member.clone(), values.collect::<Result<_, _>>()?)
        }
        ("in", _) => return Err(format!("must have at most {IN_MAX} values")),
        ("eq", _) => is(Condition::In(vec![value(&member.kind, operand)?])),
        ("ne", _) => is(Condition::NotEqual(value(&member.kind, operand)?)),
        (other, _) => {
            let comparison = Comparison::named(other).ok_or("is not an operator")?;
            is(Condition::Compare(
                comparison,
                value(&member.kind, operand)?,
            ))
        }
    })
}

fn value(kind: &Kind, json: &Json) -> Result<Value, String> {
    match json {
        Json::String(text) => Value::from_text(kind, text),
        other => Value::from_text(kind, &other.to_string()),
    }
}

fn fault(detail: String) -> Rejection {
    Fault::parameter("where", detail).into()
}
