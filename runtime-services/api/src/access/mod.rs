//! What one caller can read and write. No IO.
//!
//! Every statement that reads gets its rows from a [`Rows`], and only this module creates them. So
//! no kind of read can leave out the access rules.

mod caller;
pub(crate) mod write;

use std::collections::BTreeMap;

use orlop_contract::{
    api::{ApiConfig, SEARCH_CHARS_MAX},
    types::{Action, Column, EntityId, Kind, Model, ModelCondition, Operand, SEARCH},
};
use serde_json::Value as Json;
use tokio::sync::watch;

use crate::{
    member::{self, Member},
    predicate::{Condition, Link, Predicate},
    request::{Fault, Rejection},
    selection::Selection,
    sql::schema::{Schema, TableColumn},
    value::Value,
};
pub(crate) use caller::{Caller, Identity};

/// Rows of one type that meet a predicate.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Rows {
    entity: EntityId,
    predicate: Predicate,
}

impl Rows {
    /// Rows without the access rules: for the server's own use, and for a row that the caller has
    /// just written.
    pub(crate) fn unchecked(entity: EntityId, predicate: Predicate) -> Self {
        Self { entity, predicate }
    }

    pub(crate) fn entity(&self) -> EntityId {
        self.entity
    }

    pub(crate) fn predicate(&self) -> &Predicate {
        &self.predicate
    }

    /// Those of the rows that also meet `filter`.
    pub(crate) fn and(self, filter: Predicate) -> Self {
        let predicate = Predicate::all([filter, self.predicate]);
        Self { predicate, ..self }
    }
}

/// Declared types with the settings that their access rules depend on.
#[derive(Debug)]
pub(crate) struct Policy {
    pub(crate) model: Model,
    pub(crate) has_auth: bool,
    /// Type of the API's own users.
    pub(crate) users: Option<EntityId>,
    /// Their fields that tokens contain, beside the role.
    pub(crate) user_claims: Vec<String>,
    /// What all revisions have declared.
    record: watch::Receiver<Schema>,
}

impl Policy {
    pub(crate) fn new(settings: &ApiConfig, model: Model, record: watch::Receiver<Schema>) -> Self {
        let auth = settings.auth.as_ref();
        Self {
            has_auth: auth.is_some(),
            users: auth.and_then(|auth| auth.users_in(&model)),
            user_claims: auth.map_or_default(|auth| auth.claims.clone()),
            model,
            record,
        }
    }

    pub(crate) fn of<'a>(&'a self, caller: &'a Caller) -> Access<'a> {
        Access {
            model: &self.model,
            policy: self,
            caller,
        }
    }
}

/// The rights of one caller.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Access<'a> {
    pub(crate) model: &'a Model,
    pub(crate) caller: &'a Caller,
    policy: &'a Policy,
}

impl Access<'_> {
    /// The rows that the caller can read.
    ///
    /// # Errors
    /// If no rule lets a role of the caller read the type.
    pub(crate) fn rows(self, entity: EntityId) -> Result<Rows, Rejection> {
        let predicate = self.allowed(entity, Action::Read)?;
        Ok(Rows { entity, predicate })
    }

    /// All members that the caller can read.
    pub(crate) fn selection(self, entity: EntityId) -> Selection {
        let declared = self.model.entity(entity);
        Selection::named(member::those(declared, |column| self.can_read(column)))
    }

    /// Names of all fields that the caller cannot read, as one text.
    pub(crate) fn hidden_fields(self) -> String {
        let mut names = Vec::new();
        for (_, entity) in self.model.entities() {
            let hidden = entity.columns.iter().filter(|it| !self.can_read(it));
            names.extend(hidden.flat_map(|it| [entity.name.as_str(), &it.name]));
        }
        names.join(" ")
    }

    /// Whether the API accepts tokens, and the caller has sent none.
    pub(crate) fn lacks_token(self) -> bool {
        self.policy.has_auth && self.caller.identity().is_none()
    }

    /// Finds a member that the caller selects, or filters or sorts by. An `Enum` also has the values
    /// of other revisions, or all if it was a `Text`, so that a filter finds the rows that still have them.
    ///
    /// # Errors
    /// If the caller cannot read it.
    pub(crate) fn member(self, entity: EntityId, name: &str) -> Result<Option<Member>, Rejection> {
        let declared = self.model.entity(entity);
        if let Some(column) = declared.column(name) {
            self.check_read(entity, column)?;
        }
        let mut member = member::named(declared, name);
        if let Some(Member { kind, column, .. }) = &mut member
            && let Some(recorded) = self.policy.record.borrow().column(&declared.table, column)
        {
            admit_stored_values(kind, recorded);
        }
        Ok(member)
    }

    /// The filter `search`. `None` if the type has no index for it.
    ///
    /// # Errors
    /// If the text is too long, or the caller cannot read one of the searched fields.
    pub(crate) fn search(
        self,
        entity: EntityId,
        text: &str,
    ) -> Result<Option<Predicate>, Rejection> {
        let Some(index) = self.model.entity(entity).search_index() else {
            return Ok(None);
        };
        for field in &index.fields {
            self.member(entity, field)?;
        }
        if text.chars().count() > SEARCH_CHARS_MAX || text.contains('\0') {
            let allowed =
                format!("must have at most {SEARCH_CHARS_MAX} characters, without U+0000");
            return Err(Fault::parameter(SEARCH, allowed).into());
        }
        Ok(Some(Predicate::Search(
            index.columns.clone(),
            text.to_owned(),
        )))
    }

    /// Finds a relation or an inverse, and the rows that the caller can read through it.
    ///
    /// # Errors
    /// If the caller cannot read the other type, or the reference. Following a reference shows its
    /// value, in both directions.
    pub(crate) fn follow(
        self,
        from: EntityId,
        name: &str,
    ) -> Result<Option<(Link, Rows)>, Rejection> {
        if let Some(column) = self.model.entity(from).column(name) {
            let Some(link) = link(column) else {
                return Ok(None);
            };
            self.check_read(from, column)?;
            let rows = self.rows(link.to)?;
            return Ok(Some((link, rows)));
        }
        let Some((to, column)) = self.model.inverse(from, name) else {
            return Ok(None);
        };
        self.check_read(to, column)?;
        let link = inverse_link(to, column);
        // A part has the rules of its parent, which the caller has already reached.
        let rows = if self.model.entity(to).parent.as_ref() == Some(&column.name) {
            Rows::unchecked(to, Predicate::TRUE)
        } else {
            self.rows(to)?
        };
        Ok(Some((link, rows)))
    }

    /// The rows on which a rule allows the action.
    ///
    /// # Errors
    /// If no rule allows it to a role of the caller.
    pub(crate) fn allowed(self, entity: EntityId, action: Action) -> Result<Predicate, Rejection> {
        let forbidden = || Rejection::Forbidden(self.model.entity(entity).name.clone());
        self.rule(entity, action).ok_or_else(forbidden)
    }

    fn rule(self, entity: EntityId, action: Action) -> Option<Predicate> {
        if let Some(parent) = self.model.entity(entity).parent_column().and_then(link) {
            let mut rule = self.rule(parent.to, action)?;
            // A new part changes a parent that exists. The rule for `Create` alone would admit the
            // parents of other users, because it needs no condition on a field with `setFrom`.
            if matches!(action, Action::Create | Action::Import) {
                let changeable = self.rule(parent.to, Action::Update);
                // A part that grants rights, such as a member of a team, is not for all who could have
                // created the parent.
                let grants_rights = self.model.grants_rights(entity);
                let own = (!grants_rights).then(|| self.with_own_claims(parent.to));
                rule = Predicate::all([rule, Predicate::any(changeable.into_iter().chain(own))]);
            }
            // A part always has a parent.
            return Some(if rule.is_true() {
                rule
            } else {
                Predicate::related(parent, rule)
            });
        }
        let rules = self.model.rules(entity).iter();
        let mut rules = rules
            .filter(|rule| rule.actions.contains(&action) && self.caller.has_any(&rule.roles))
            .peekable();
        rules.peek()?;
        Some(Predicate::any(rules.map(|rule| {
            let conditions: Vec<_> = rule.conditions.iter().collect();
            self.conditions(entity, &conditions, 0)
        })))
    }

    /// The rows whose fields with `setFrom` have values that an object of the caller can have, for
    /// example the recipes whose `author` is the caller.
    fn with_own_claims(self, entity: EntityId) -> Predicate {
        let declared = self.model.entity(entity);
        let is_forced = |column: &&Column| {
            column.set_from.is_some() && !self.caller.has_any(&column.write_roles)
        };
        let has_own_value = |column: &Column| {
            let Some(member) = member::named(declared, &column.name) else {
                return Predicate::FALSE;
            };
            let default = column.default.as_ref().map(Value::from);
            match self.claimed(column).or(default) {
                Some(value) => Predicate::one_of(member, vec![value]),
                None => Predicate::Is(Box::new(member), Condition::Null),
            }
        };
        Predicate::all(declared.columns.iter().filter(is_forced).map(has_own_value))
    }

    /// The conditions of a rule whose first `depth` relations have led to `entity`.
    ///
    /// Conditions behind the same inverse apply to the same object. So `memberships.user` and
    /// `memberships.role` ask for one membership with that user and that role, and not for any two.
    fn conditions(
        self,
        entity: EntityId,
        conditions: &[&ModelCondition],
        depth: usize,
    ) -> Predicate {
        let mut operands = Vec::new();
        let mut behind: BTreeMap<&str, Vec<&ModelCondition>> = BTreeMap::new();
        for condition in conditions {
            match condition.relations.get(depth) {
                Some(relation) => behind.entry(relation).or_default().push(condition),
                None => operands.push(self.comparison(entity, condition)),
            }
        }
        for (relation, conditions) in behind {
            let inverse = || {
                self.model
                    .inverse(entity, relation)
                    .map(|(to, column)| inverse_link(to, column))
            };
            // Validation has checked the names.
            let link = self
                .model
                .entity(entity)
                .column(relation)
                .and_then(link)
                .or_else(inverse);
            operands.push(link.map_or(Predicate::FALSE, |link| {
                let other = self.conditions(link.to, &conditions, depth + 1);
                Predicate::related(link, other)
            }));
        }
        Predicate::all(operands)
    }

    /// A condition on a field of `entity` itself.
    fn comparison(self, entity: EntityId, of: &ModelCondition) -> Predicate {
        let declared = self.model.entity(entity);
        let Some(member) = member::named(declared, &of.field) else {
            return Predicate::FALSE;
        };
        let values = match &of.operand {
            Operand::Values(literals) => literals.iter().map(Value::from).collect(),
            Operand::Claim(name) => {
                let claimed = match self.caller.claim(name) {
                    Some(Json::Array(values)) => values.as_slice(),
                    Some(value) => std::slice::from_ref(value),
                    None => &[],
                };
                let values = claimed.iter();
                values.filter_map(|it| of_claim(&member.kind, it)).collect()
            }
        };
        Predicate::one_of(member, values)
    }

    fn can_read(self, column: &Column) -> bool {
        column.read_roles.is_empty() || self.caller.has_any(&column.read_roles)
    }

    fn check_read(self, entity: EntityId, column: &Column) -> Result<(), Rejection> {
        if self.can_read(column) {
            return Ok(());
        }
        Err(self.forbidden_column(entity, column))
    }

    fn forbidden_column(self, entity: EntityId, column: &Column) -> Rejection {
        Rejection::Forbidden(format!(
            "{}.{}",
            self.model.entity(entity).name,
            column.name
        ))
    }
}

fn admit_stored_values(kind: &mut Kind, recorded: &TableColumn) {
    match kind {
        // Filters ignore the length.
        Kind::Enum { .. } if recorded.has_any_text => *kind = Kind::Text { max_length: 0 },
        Kind::Enum { values } => {
            let others = recorded
                .values
                .iter()
                .filter(|value| !values.contains(value));
            values.extend(others.cloned().collect::<Vec<_>>());
        }
        Kind::List(item) => admit_stored_values(item, recorded),
        _ => (),
    }
}

fn link(column: &Column) -> Option<Link> {
    let Kind::Reference { to, .. } = column.kind else {
        return None;
    };
    Some(Link {
        to,
        column: column.column.clone(),
        many: false,
    })
}

/// The way to the objects of `to` that have a reference in `column`.
fn inverse_link(to: EntityId, column: &Column) -> Link {
    Link {
        to,
        column: column.column.clone(),
        many: true,
    }
}

/// `None` if no field of this kind can have the value. Issuers send numbers with and without quotes.
fn of_claim(kind: &Kind, claim: &Json) -> Option<Value> {
    match claim {
        Json::String(text) => Value::from_text(kind, text).ok(),
        Json::Number(_) | Json::Bool(_) => Value::from_text(kind, &claim.to_string()).ok(),
        Json::Null | Json::Array(_) | Json::Object(_) => None,
    }
}
