//! What a read returns. REST and GraphQL both describe their reads with these types.

use orlop_contract::{
    api::{GROUPS_MAX, SORT_MAX},
    types::{EntityId, Kind},
};

use crate::{
    access::Rows,
    member::Member,
    predicate::Link,
    request::{Rejection, page::Page},
};

/// Rows, and what is returned for them.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Read {
    pub(crate) rows: Rows,
    pub(crate) returns: Returns,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Returns {
    /// The only row, or null.
    Object(Selection),
    List(Page, Selection),
    Count,
    Groups(Grouping),
}

/// The number of rows and the sums of some members, for each combination of the values of others.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Grouping {
    pub(crate) keys: Vec<Member>,
    pub(crate) sums: Vec<Member>,
}

impl Grouping {
    /// Adds a key unless it has it, and returns its position among the keys.
    ///
    /// # Errors
    /// What is allowed.
    pub(crate) fn add_key(&mut self, member: Member) -> Result<usize, String> {
        if !member.kind.is_ordered() {
            return Err(format!("`{}` must not be a Json or a list", member.name));
        }
        let at = position_or_push(&mut self.keys, member);
        (at < SORT_MAX)
            .then_some(at)
            .ok_or_else(|| format!("at most {SORT_MAX} fields are allowed"))
    }

    /// The same for a sum.
    ///
    /// # Errors
    /// What is allowed.
    pub(crate) fn add_sum(&mut self, member: Member) -> Result<usize, String> {
        if !matches!(member.kind, Kind::Int { .. } | Kind::Decimal { .. }) {
            return Err(format!("`{}` must be an Int or a Decimal", member.name));
        }
        Ok(position_or_push(&mut self.sums, member))
    }

    /// # Errors
    /// If the database has found more groups than allowed. A part of them would look like all.
    pub(crate) fn check_found(groups: usize) -> Result<(), Rejection> {
        let detail = || {
            format!(
                "There are more than {GROUPS_MAX} groups. Add a filter, or group by fewer fields."
            )
        };
        (groups <= GROUPS_MAX as usize)
            .then_some(())
            .ok_or_else(|| Rejection::TooComplex(detail()))
    }
}

fn position_or_push(members: &mut Vec<Member>, member: Member) -> usize {
    members
        .iter()
        .position(|known| *known == member)
        .unwrap_or_else(|| {
            members.push(member);
            members.len() - 1
        })
}

/// Values of one row.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Selection {
    pub(crate) outputs: Vec<Output>,
    pub(crate) form: Form,
}

/// JSON of a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Form {
    /// An object with the names of the outputs.
    Named,
    /// An array. GraphQL uses it, because clients choose the names in its responses.
    Positional,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Output {
    Member(Member),
    Related(Box<Related>),
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Related {
    pub(crate) name: String,
    pub(crate) link: Link,
    pub(crate) read: Read,
}

impl Output {
    pub(crate) fn name(&self) -> &str {
        match self {
            Self::Member(member) => &member.name,
            Self::Related(related) => &related.name,
        }
    }
}

impl Selection {
    pub(crate) fn named(members: impl Iterator<Item = Member>) -> Self {
        Self {
            outputs: members.map(Output::Member).collect(),
            form: Form::Named,
        }
    }

    pub(crate) fn positional() -> Self {
        Self {
            outputs: Vec::new(),
            form: Form::Positional,
        }
    }

    /// Position of a member among the outputs.
    pub(crate) fn position(&self, member: &Member) -> Option<usize> {
        let is_member = |it: &Output| matches!(it, Output::Member(it) if it.name == member.name);
        self.outputs.iter().position(is_member)
    }

    /// Adds a member unless it is selected already. Returns its position.
    pub(crate) fn add_member(&mut self, member: Member) -> usize {
        let known = self.position(&member);
        known.unwrap_or_else(|| self.add(Output::Member(member)))
    }

    /// Returns the position of the related rows.
    pub(crate) fn add_related(&mut self, name: &str, link: Link, read: Read) -> usize {
        let name = name.to_owned();
        self.add(Output::Related(Box::new(Related { name, link, read })))
    }

    fn add(&mut self, output: Output) -> usize {
        self.outputs.push(output);
        self.outputs.len() - 1
    }

    pub(crate) fn related(&self) -> impl Iterator<Item = &Related> {
        self.outputs.iter().filter_map(|output| match output {
            Output::Member(_) => None,
            Output::Related(related) => Some(&**related),
        })
    }

    /// Whether it needs no other row.
    pub(crate) fn is_flat(&self) -> bool {
        self.related().next().is_none()
    }

    /// Largest number of objects that it can return, with its own.
    pub(crate) fn cost(&self) -> u64 {
        let related = self.related().map(|it| it.read.cost());
        related.fold(1, u64::saturating_add)
    }

    /// Adds the other types on which the values depend.
    pub(crate) fn add_types(&self, types: &mut Vec<EntityId>) {
        for related in self.related() {
            related.read.add_types(types);
        }
    }
}

impl Read {
    /// Adds the types on which the result depends.
    pub(crate) fn add_types(&self, types: &mut Vec<EntityId>) {
        types.push(self.rows.entity());
        self.rows.predicate().add_types(types);
        if let Returns::Object(below) | Returns::List(_, below) = &self.returns {
            below.add_types(types);
        }
    }

    /// Largest number of objects that it can return.
    pub(crate) fn cost(&self) -> u64 {
        match &self.returns {
            Returns::Object(selection) => selection.cost(),
            Returns::List(page, selection) => selection.cost().saturating_mul(page.limit.into()),
            Returns::Groups(grouping) if !grouping.keys.is_empty() => GROUPS_MAX.into(),
            Returns::Count | Returns::Groups(_) => 1,
        }
    }
}
