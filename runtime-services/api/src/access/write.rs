//! Checks of writes.
//!
//! They run before the write. Otherwise the error of a unique index would show a value to a caller
//! whom the rules refuse.

use std::collections::{BTreeMap, BTreeSet};

use orlop_contract::{
    api::{EMAIL_FIELD, ROLE_FIELD},
    types::{Action, Column, EntityId, Kind, System},
};
use serde_json::Value as Json;
use uuid::Uuid;

use super::{Access, Rows, of_claim};
use crate::{
    member,
    predicate::Predicate,
    request::{
        Rejection,
        body::{Change, NewObject},
        etag::Precondition,
    },
    value::Value,
};

/// Condition of a write that only the database can decide.
#[derive(Clone, Debug)]
pub(crate) struct Check {
    pub(crate) predicate: Predicate,
    pub(crate) refusal: Refusal,
}

#[derive(Clone, Debug)]
pub(crate) enum Refusal {
    /// No rule of the type with this name allows the write.
    Forbidden(String),
    /// The reference in this column leads to a row that is missing or hidden. Both look the same.
    Reference(EntityId, usize),
    /// The token of this login says something about its user that is no longer true.
    OutdatedToken(Login),
}

/// Session of one of the API's own users.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Login {
    /// Type of the users.
    pub(crate) users: EntityId,
    pub(crate) user: Uuid,
    pub(crate) session: Uuid,
}

/// Existing object that a caller changes or deletes.
#[derive(Clone, Debug)]
pub(crate) struct Target {
    pub(crate) id: Uuid,
    /// The rows of its type that exist for the caller.
    pub(crate) rows: Rows,
    /// Their predicates refer to the row before the write.
    pub(crate) checks: Vec<Check>,
    pub(crate) precondition: Precondition,
}

impl Access<'_> {
    /// `action` is `Create` or `Import`.
    ///
    /// # Errors
    /// If no rule allows it to a role of the caller.
    pub(crate) fn creation(
        self,
        object: &NewObject,
        action: Action,
    ) -> Result<Vec<Check>, Rejection> {
        let columns = &self.model.entity(object.entity).columns;
        let value = |name: &str| {
            if name == System::Id.column() {
                return Some(Value::Uuid(object.id));
            }
            let at = columns.iter().position(|column| column.column == name)?;
            object.values.get(at).cloned()
        };
        let rule = self.allowed(object.entity, action)?;
        let mut checks = Vec::from_iter(self.present_rights(object.entity));
        checks.extend(self.references_of_new(object));
        checks.extend(self.check(object.entity, rule.with_values(&value)));
        Ok(without_foreign_keys(checks))
    }

    /// The object must meet a rule before and after the change, and stay readable.
    ///
    /// # Errors
    /// If no rule lets a role of the caller update objects of the type.
    pub(crate) fn update(
        self,
        entity: EntityId,
        id: Uuid,
        changes: &[Change],
        precondition: Precondition,
    ) -> Result<Target, Rejection> {
        let columns = &self.model.entity(entity).columns;
        let value = |name: &str| {
            let mut changes = changes.iter();
            let (_, value) = changes.find(|(at, _)| columns[*at].column == name)?;
            Some(value.clone())
        };
        let (rule, known) = (self.allowed(entity, Action::Update)?, self.known(entity));
        let after = Predicate::all([rule.with_values(&value), known.with_values(&value)]);
        let mut checks = Vec::from_iter(self.present_rights(entity));
        checks.extend(self.check(entity, rule));
        let references = changes.iter().map(|(at, value)| (entity, *at, value));
        checks.extend(self.references(references));
        checks.extend(self.check(entity, after));
        Ok(Target {
            id,
            rows: Rows::unchecked(entity, known),
            checks: without_foreign_keys(checks),
            precondition,
        })
    }

    /// # Errors
    /// If no rule lets a role of the caller delete objects of the type.
    pub(crate) fn deletion(
        self,
        entity: EntityId,
        id: Uuid,
        precondition: Precondition,
    ) -> Result<Target, Rejection> {
        let rule = self.allowed(entity, Action::Delete)?;
        let mut reached = self.model.reached_by_deletion(entity).into_iter();
        let rights = reached.find_map(|changed| self.present_rights(changed));
        let checks = [rights, self.check(entity, rule)];
        Ok(Target {
            id,
            rows: Rows::unchecked(entity, self.known(entity)),
            checks: checks.into_iter().flatten().collect(),
            precondition,
        })
    }

    /// Checks that the caller still has the role and the claims of the token, if `entity` is the type
    /// of the users or of their parts.
    ///
    /// A token is valid for minutes, but a change of a user lasts. Without this check, a dismissed
    /// administrator could use the last token to become one again. Tokens of other issuers have no
    /// session here, and nothing to be compared with.
    pub(crate) fn present_rights(self, entity: EntityId) -> Option<Check> {
        let users = self
            .policy
            .users
            .filter(|users| *users == self.model.whole(entity))?;
        let identity = self.caller.identity()?;
        let login = Login {
            users,
            user: identity.subject.parse().ok()?,
            session: identity.session?,
        };
        let has = |field: &str, claim: &Json| {
            member::named(self.model.entity(users), field).map_or(Predicate::FALSE, |member| {
                let values = Vec::from_iter(of_own_claim(&member.kind, claim));
                Predicate::one_of(member, values)
            })
        };
        let roles = identity.roles.iter();
        let roles = roles.map(|role| has(ROLE_FIELD, &role.as_str().into()));
        let claims = self.policy.user_claims.iter();
        let claims = claims.filter_map(|name| Some(has(name, self.caller.claim(name)?)));
        let is_true = Predicate::all(roles.chain(claims));
        Some(Check {
            predicate: Predicate::exist(users, vec![login.user], is_true),
            refusal: Refusal::OutdatedToken(login),
        })
    }

    /// Checks that a new object and its parts refer only to rows that exist for the caller.
    pub(crate) fn references_of_new(self, object: &NewObject) -> Vec<Check> {
        let mut values = Vec::new();
        let mut objects = vec![object];
        while let Some(next) = objects.pop() {
            let parent = self.model.entity(next.entity).parent.as_ref();
            let columns = self.model.entity(next.entity).columns.iter();
            for (at, (column, value)) in columns.zip(&next.values).enumerate() {
                let is_own_parent = next.id != object.id && parent == Some(&column.name);
                if !is_own_parent {
                    values.push((next.entity, at, value));
                }
            }
            objects.extend(next.parts.iter().flatten());
        }
        self.references(values.into_iter())
    }

    /// # Errors
    /// If the caller cannot set the column.
    pub(crate) fn check_write(self, entity: EntityId, column: &Column) -> Result<(), Rejection> {
        let is_open = column.write_roles.is_empty() && column.set_from.is_none();
        if is_open || self.caller.has_any(&column.write_roles) {
            return Ok(());
        }
        Err(self.forbidden_column(entity, column))
    }

    /// Returns a value that the caller sends as it is stored. The address of a user is stored in lower
    /// case, so that its unique index refuses one that differs only in its case.
    ///
    /// # Errors
    /// If the address of a user is none, or could add recipients or headers to a mail.
    pub(crate) fn stored(
        self,
        entity: EntityId,
        column: &Column,
        value: Value,
    ) -> Result<Value, String> {
        let is_address = self.policy.users == Some(entity) && column.name == EMAIL_FIELD;
        let address = match &value {
            Value::Text(text) if is_address => text.trim().to_lowercase(),
            _ => return Ok(value),
        };
        let is_special =
            |sign: char| sign.is_control() || sign.is_whitespace() || r#"@<>(),;""#.contains(sign);
        let is_part = |part: &str| !part.is_empty() && !part.contains(is_special);
        let is_valid = address
            .split_once('@')
            .is_some_and(|(name, domain)| is_part(name) && is_part(domain));
        // The first administrator may have a plain name, such as `admin`.
        if is_valid || self.caller.is_server() {
            return Ok(Value::Text(address));
        }
        Err("must be an email address such as me@example.com".to_owned())
    }

    /// Value of a column with `setFrom`, if the caller has a claim that fits.
    pub(crate) fn claimed(self, column: &Column) -> Option<Value> {
        let claim = self.caller.claim(column.set_from.as_ref()?)?;
        of_claim(&column.kind, claim)
    }

    /// The rows that exist for the caller: it can change no others, and needs `Refer` to refer to them.
    ///
    /// An API without tokens can have types that nobody reads. Knowing an id is enough there.
    fn known(self, entity: EntityId) -> Predicate {
        self.rule(entity, Action::Read)
            .unwrap_or(if self.policy.has_auth {
                Predicate::FALSE
            } else {
                Predicate::TRUE
            })
    }

    fn references<'a>(
        self,
        values: impl Iterator<Item = (EntityId, usize, &'a Value)>,
    ) -> Vec<Check> {
        let mut ids: BTreeMap<_, BTreeSet<Uuid>> = BTreeMap::new();
        for (entity, at, value) in values {
            let column = &self.model.entity(entity).columns[at];
            // The issuer of the token vouches for an id in a claim.
            if let (Kind::Reference { to, .. }, Value::Uuid(id)) = (&column.kind, value)
                && self.claimed(column).as_ref() != Some(value)
            {
                ids.entry((entity, at, *to)).or_default().insert(*id);
            }
        }
        let checks = ids.into_iter().map(|((entity, at, to), ids)| {
            let declared = self.model.entity(entity);
            // A new part changes its parent, and a reference to a part keeps its parent from being deleted.
            let is_parent = declared.parent.as_ref() == Some(&declared.columns[at].name);
            let is_part = self.model.entity(to).parent.is_some();
            let unread = self
                .rule(to, Action::Refer)
                .filter(|_| !is_parent && !is_part);
            let allowed = Predicate::any(unread.into_iter().chain([self.known(to)]));
            Check {
                predicate: Predicate::exist(to, ids.into_iter().collect(), allowed),
                refusal: Refusal::Reference(entity, at),
            }
        });
        checks.collect()
    }

    fn check(self, entity: EntityId, predicate: Predicate) -> Option<Check> {
        (!predicate.is_true()).then(|| Check {
            predicate,
            refusal: Refusal::Forbidden(self.model.entity(entity).name.clone()),
        })
    }
}

/// The stored value from which the API has made a claim of one of its own users.
fn of_own_claim(kind: &Kind, claim: &Json) -> Option<Value> {
    let text = |json: &Json| {
        json.as_str()
            .map_or_else(|| json.to_string(), str::to_owned)
    };
    match claim {
        Json::Array(items) => Some(Value::List(items.iter().map(text).collect())),
        _ => Value::from_stored(kind, &text(claim)),
    }
}

/// Saves the statement of the checks if the foreign keys do all of them anyway.
fn without_foreign_keys(mut checks: Vec<Check>) -> Vec<Check> {
    let is_foreign_key = |check: &Check| {
        matches!(check.refusal, Refusal::Reference(..))
            && matches!(&check.predicate, Predicate::Exist(_, _, condition) if condition.is_true())
    };
    if checks.iter().all(is_foreign_key) {
        checks.clear();
    }
    checks
}
