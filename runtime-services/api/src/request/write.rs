//! Writes with their checks. REST and GraphQL both plan them here, alone or for a transaction.

use orlop_contract::types::{Action, EntityId, Kind};
use serde_json::Value as Json;
use uuid::Uuid;

use super::{
    Fault, Rejection,
    body::{self, Change, NewObject},
    etag::Precondition,
};
use crate::{
    access::{
        Access,
        write::{Check, Target},
    },
    predicate::Predicate,
    selection::Selection,
    value::{self, Value},
};

#[derive(Debug)]
pub(crate) enum Write {
    Create(Creation),
    Update(Update),
    Upsert(Box<Upsert>),
    Delete(Target),
}

/// New object with its parts.
#[derive(Debug)]
pub(crate) struct Creation {
    pub(crate) object: NewObject,
    pub(crate) checks: Vec<Check>,
    /// What the response contains.
    pub(crate) answer: Selection,
    /// An imported object is old, so it has no events: nobody wants the receipts of past orders.
    pub(crate) is_import: bool,
    /// Set if the object is a user who signs up.
    pub(crate) password_hash: Option<String>,
}

#[derive(Debug)]
pub(crate) struct Update {
    pub(crate) target: Target,
    pub(crate) changes: Vec<Change>,
    pub(crate) answer: Selection,
}

/// Updates the object with the key, or creates it if there is none.
#[derive(Debug)]
pub(crate) struct Upsert {
    pub(crate) key: Predicate,
    pub(crate) creation: Creation,
    /// Its target has no id yet.
    pub(crate) update: Update,
}

impl Write {
    /// Largest number of objects that it can return.
    pub(crate) fn cost(&self) -> u64 {
        match self {
            Self::Create(Creation { answer, .. }) | Self::Update(Update { answer, .. }) => {
                answer.cost()
            }
            Self::Upsert(upsert) => upsert.update.answer.cost(),
            Self::Delete(_) => 1,
        }
    }
}

/// Plans the writes of one request. Each method fails if a rule or the body is against the write.
///
/// A write can refer to an object that an earlier one creates: the value `$0` of a relation stands for
/// the id of the first write.
#[derive(Debug)]
pub(crate) struct Plan<'a> {
    access: Access<'a>,
    pub(crate) writes: Vec<Write>,
}

impl<'a> Plan<'a> {
    pub(crate) fn new(access: Access<'a>) -> Self {
        Self {
            access,
            writes: Vec::new(),
        }
    }

    /// `action` is `Create` or `Import`. `answer` gets the new object.
    pub(crate) fn create(
        &mut self,
        entity: EntityId,
        action: Action,
        json: Json,
        answer: impl FnOnce(&NewObject) -> Result<Selection, Rejection>,
    ) -> Result<(), Rejection> {
        let creation = self.creation(entity, action, self.with_ids(entity, json), answer)?;
        self.writes.push(Write::Create(creation));
        Ok(())
    }

    pub(crate) fn update(
        &mut self,
        entity: EntityId,
        (id, precondition): (Uuid, Precondition),
        json: Json,
        answer: Selection,
    ) -> Result<(), Rejection> {
        self.access.allowed(entity, Action::Update)?;
        let changes = body::patch(self.access, entity, &self.with_ids(entity, json))?;
        let target = self.access.update(entity, id, &changes, precondition)?;
        self.writes.push(Write::Update(Update {
            target,
            changes,
            answer,
        }));
        Ok(())
    }

    /// The body must do for both a creation and an update, and the caller needs a rule for both.
    pub(crate) fn upsert(
        &mut self,
        entity: EntityId,
        index: &str,
        json: Json,
        answer: Selection,
    ) -> Result<(), Rejection> {
        let (access, declared) = (self.access, self.access.model.entity(entity));
        access.allowed(entity, Action::Update)?;
        let index = declared
            .unique_indexes()
            .find(|unique| unique.name == index);
        let index = index.ok_or_else(|| {
            Fault::parameter("index", "must name a unique index of declared fields")
        })?;
        let mut json = self.with_ids(entity, json);
        let creation =
            self.creation(entity, Action::Create, json.clone(), |_| Ok(answer.clone()))?;
        // A part cannot move to another parent, so that belongs to its key.
        if let (Some(members), Some(parent)) = (json.as_object_mut(), &declared.parent) {
            members.remove(parent);
        }
        let mut key = Vec::new();
        for (column, value) in declared.columns.iter().zip(&creation.object.values) {
            if !index.fields.contains(&column.name)
                && declared.parent.as_ref() != Some(&column.name)
            {
                continue;
            }
            if *value == Value::Null {
                return Err(Fault::pointer(
                    format!("/{}", column.name),
                    "must have a value, because it finds the object",
                )
                .into());
            }
            // The answer would show whether a row has the value, as a filter does.
            let member = access.member(entity, &column.name)?;
            key.extend(member.map(|member| Predicate::one_of(member, vec![value.clone()])));
        }
        let changes = body::patch(access, entity, &json)?;
        let target = access.update(entity, Uuid::nil(), &changes, Precondition::Exists)?;
        let (key, update) = (
            Predicate::all(key),
            Update {
                target,
                changes,
                answer,
            },
        );
        self.writes.push(Write::Upsert(Box::new(Upsert {
            key,
            creation,
            update,
        })));
        Ok(())
    }

    pub(crate) fn delete(
        &mut self,
        entity: EntityId,
        (id, precondition): (Uuid, Precondition),
    ) -> Result<(), Rejection> {
        self.writes.push(Write::Delete(self.access.deletion(
            entity,
            id,
            precondition,
        )?));
        Ok(())
    }

    fn creation(
        &self,
        entity: EntityId,
        action: Action,
        json: Json,
        answer: impl FnOnce(&NewObject) -> Result<Selection, Rejection>,
    ) -> Result<Creation, Rejection> {
        self.access.allowed(entity, action)?;
        let is_import = action == Action::Import;
        let object = if is_import {
            body::import(self.access, entity, json)?
        } else {
            body::create(self.access, entity, &json, &mut Uuid::now_v7)?
        };
        Ok(Creation {
            checks: self.access.creation(&object, action)?,
            answer: answer(&object)?,
            object,
            is_import,
            password_hash: None,
        })
    }

    /// Replaces each `$N` of a relation, also in the parts. One that names no creation stays, and is no id.
    fn with_ids(&self, entity: EntityId, mut json: Json) -> Json {
        let model = self.access.model;
        let Some(members) = json.as_object_mut().filter(|_| !self.writes.is_empty()) else {
            return json;
        };
        let id_of = |value: &Json| match self
            .writes
            .get(value.as_str()?.strip_prefix('$')?.parse::<usize>().ok()?)?
        {
            Write::Create(creation) => Some(creation.object.id),
            _ => None,
        };
        for column in model
            .entity(entity)
            .columns
            .iter()
            .filter(|column| matches!(column.kind, Kind::Reference { .. }))
        {
            if let Some(value) = members.get_mut(&column.name)
                && let Some(id) = id_of(value)
            {
                *value = id.to_string().into();
            }
        }
        for (part, _, name) in model.parts(entity) {
            for item in members
                .get_mut(name)
                .and_then(Json::as_array_mut)
                .into_iter()
                .flatten()
            {
                *item = self.with_ids(part, item.take());
            }
        }
        json
    }
}

/// The object of an update or a deletion, from its id and its optional version in JSON.
///
/// # Errors
/// If one of them is not valid.
pub(crate) fn target(id: &Json, version: &Json) -> Result<(Uuid, Precondition), Rejection> {
    let id = id
        .as_str()
        .and_then(value::uuid)
        .ok_or_else(|| Fault::parameter("id", "must be a UUID"))?;
    if version.is_null() {
        return Ok((id, Precondition::Exists));
    }
    let version = version
        .as_i64()
        .ok_or_else(|| Fault::parameter("version", "must be a whole number"))?;
    Ok((id, Precondition::Version(vec![version])))
}
