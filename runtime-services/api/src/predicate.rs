//! Conditions on rows. The filters of clients and the access rules are both trees of them.

use orlop_contract::types::{EntityId, System};
use uuid::Uuid;

use crate::{
    member::{self, Member},
    value::Value,
};

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Predicate {
    /// True if it has no operands.
    All(Vec<Predicate>),
    /// False if it has no operands.
    Any(Vec<Predicate>),
    Not(Box<Predicate>),
    Is(Box<Member>, Condition),
    /// These columns have words that begin like each word of the text.
    Search(Vec<String>, String),
    /// A related row meets the predicate.
    Related(Link, Box<Predicate>),
    /// Each id belongs to a row that meets the predicate. The ids are distinct.
    Exist(EntityId, Vec<Uuid>, Box<Predicate>),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Condition {
    /// Equals one of the values. There is at least one.
    In(Vec<Value>),
    NotEqual(Value),
    /// A list contains the value.
    Has(Value),
    Compare(Comparison, Value),
    Null,
    NotNull,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Comparison {
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

impl Comparison {
    /// Finds a comparison by its name in filters.
    pub(crate) fn named(name: &str) -> Option<Self> {
        Some(match name {
            "lt" => Self::Less,
            "lte" => Self::LessOrEqual,
            "gt" => Self::Greater,
            "gte" => Self::GreaterOrEqual,
            _ => return None,
        })
    }
}

/// Way from a row to related rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    pub(crate) to: EntityId,
    /// Column with the reference. It belongs to the other type if `many` is set.
    pub(crate) column: String,
    pub(crate) many: bool,
}

impl Predicate {
    pub(crate) const TRUE: Self = Self::All(Vec::new());
    pub(crate) const FALSE: Self = Self::Any(Vec::new());

    pub(crate) fn is_true(&self) -> bool {
        matches!(self, Self::All(operands) if operands.is_empty())
    }

    pub(crate) fn is_false(&self) -> bool {
        matches!(self, Self::Any(operands) if operands.is_empty())
    }

    /// Leaves out operands that do not change the result.
    pub(crate) fn all(operands: impl IntoIterator<Item = Self>) -> Self {
        let operands: Vec<_> = operands.into_iter().filter(|it| !it.is_true()).collect();
        if operands.iter().any(Self::is_false) {
            return Self::FALSE;
        }
        <[Self; 1]>::try_from(operands).map_or_else(Self::All, |[only]| only)
    }

    /// Leaves out operands that do not change the result.
    pub(crate) fn any(operands: impl IntoIterator<Item = Self>) -> Self {
        let operands: Vec<_> = operands.into_iter().filter(|it| !it.is_false()).collect();
        if operands.iter().any(Self::is_true) {
            return Self::TRUE;
        }
        <[Self; 1]>::try_from(operands).map_or_else(Self::Any, |[only]| only)
    }

    pub(crate) fn one_of(member: Member, values: Vec<Value>) -> Self {
        if values.is_empty() {
            return Self::FALSE;
        }
        Self::Is(Box::new(member), Condition::In(values))
    }

    /// The member is null, or it is not.
    pub(crate) fn null(member: Member, is_null: bool) -> Self {
        let condition = if is_null {
            Condition::Null
        } else {
            Condition::NotNull
        };
        Self::Is(Box::new(member), condition)
    }

    pub(crate) fn id(id: Uuid) -> Self {
        Self::one_of(member::system(System::Id), vec![Value::Uuid(id)])
    }

    pub(crate) fn related(link: Link, other: Self) -> Self {
        if other.is_false() {
            return Self::FALSE;
        }
        Self::Related(link, Box::new(other))
    }

    pub(crate) fn exist(entity: EntityId, ids: Vec<Uuid>, predicate: Self) -> Self {
        if predicate.is_false() {
            return Self::FALSE;
        }
        Self::Exist(entity, ids, Box::new(predicate))
    }

    /// The predicate of an access rule for a row that is not written yet. `value` returns the new
    /// value of a column, by its name in SQL, or `None` if the column keeps its value.
    pub(crate) fn with_values(&self, value: &impl Fn(&str) -> Option<Value>) -> Self {
        let each = |operands: &[Self]| -> Vec<Self> {
            operands.iter().map(|it| it.with_values(value)).collect()
        };
        match self {
            Self::All(operands) => Self::all(each(operands)),
            Self::Any(operands) => Self::any(each(operands)),
            Self::Is(member, Condition::In(values)) => match value(&member.column) {
                Some(new) if values.contains(&new) => Self::TRUE,
                Some(_) => Self::FALSE,
                None => self.clone(),
            },
            Self::Related(link, other) if !link.many => match value(&link.column) {
                Some(Value::Uuid(id)) => Self::exist(link.to, vec![id], (**other).clone()),
                Some(_) => Self::FALSE,
                None => self.clone(),
            },
            // Only a new row gets an id, and nothing refers to it yet.
            Self::Related(..) => match value(System::Id.column()) {
                Some(_) => Self::FALSE,
                None => self.clone(),
            },
            // Rules do not contain these. Should one ever do, it must not allow a write unchecked.
            Self::Not(_) | Self::Is(..) | Self::Search(..) | Self::Exist(..) => Self::FALSE,
        }
    }

    /// Adds the other types on which the result depends.
    pub(crate) fn add_types(&self, types: &mut Vec<EntityId>) {
        match self {
            Self::All(operands) | Self::Any(operands) => {
                for operand in operands {
                    operand.add_types(types);
                }
            }
            Self::Not(operand) => operand.add_types(types),
            Self::Is(..) | Self::Search(..) => {}
            Self::Related(Link { to, .. }, operand) | Self::Exist(to, _, operand) => {
                types.push(*to);
                operand.add_types(types);
            }
        }
    }
}
