//! Turns the fields of an operation into reads and writes, and into the shape of the response. No IO.

use std::cell::Cell;

use apollo_compiler::executable::SelectionSet;
use orlop_contract::{
    api::graphql::RemoteField,
    types::{Action, EntityId, System},
};
use serde_json::json;
use uuid::Uuid;

use super::{
    fields::{Fields, Group, spend},
    filter::{self, Filters},
};
use crate::{
    access::{Access, Rows},
    member,
    predicate::Predicate,
    request::{
        Fault, Rejection,
        page::Page,
        write::{self, Plan},
    },
    selection::{Grouping, Read, Returns, Selection},
    value,
};

/// Maximum number of subqueries of a request: one for each object, list and count.
const READS_MAX: usize = 100;
/// Maximum number of values of one object. A function of PostgreSQL takes no more arguments.
const OUTPUTS_MAX: usize = 100;

/// The members of an object in the response, by their keys.
pub(super) type Object<'a> = Vec<(&'a str, Shape<'a>)>;

/// Source of a value of the response. A number is a position in the array that the database returns
/// for the enclosing object.
#[derive(Debug)]
pub(super) enum Shape<'a> {
    TypeName(&'a str),
    Value(usize),
    Object(usize, Object<'a>),
    /// An object whose members come from the same array.
    Inline(Object<'a>),
    Items(usize, u32, Object<'a>),
    /// The position of the list, and those of the sort keys in its objects.
    Next(usize, Page, Vec<usize>),
    /// The position of the groups, and the members of each.
    Groups(usize, Object<'a>),
    Remote(Remote<'a>),
}

/// A field that a service answers.
#[derive(Debug)]
pub(super) struct Remote<'a> {
    /// Position among the declared fields.
    pub(super) field: usize,
    /// Names and positions of the values that the service gets.
    pub(super) sent: Vec<(&'a str, usize)>,
    /// Keys and names of the selected members.
    pub(super) members: Vec<(&'a str, &'a str)>,
}

/// What a field of `Mutation` does.
#[derive(Clone, Copy, Debug)]
pub(super) enum Verb {
    Create,
    Import,
    Update,
    Upsert,
    Delete,
}

#[derive(Debug)]
pub(super) struct Planner<'a> {
    pub(super) fields: Fields<'a>,
    access: Access<'a>,
    remote: &'a [RemoteField],
    filters: Filters<'a>,
    reads: Cell<usize>,
}

impl<'a> Planner<'a> {
    pub(super) fn new(fields: Fields<'a>, access: Access<'a>, remote: &'a [RemoteField]) -> Self {
        Self {
            fields,
            access,
            remote,
            filters: Filters::new(access),
            reads: Cell::new(0),
        }
    }

    /// Plans the query of one object. `add` takes a read and returns its position.
    pub(super) fn by_id(
        &self,
        entity: EntityId,
        group: &Group<'a>,
        levels: usize,
        add: &mut dyn FnMut(Read) -> usize,
    ) -> Result<Shape<'a>, Rejection> {
        // An id in another format belongs to no object.
        let id = self.id(group)?.map_or(Predicate::FALSE, Predicate::id);
        self.one(self.access.rows(entity)?.and(id), group, levels, add)
    }

    /// Plans a page of the rows.
    pub(super) fn page(
        &self,
        rows: Rows,
        group: &Group<'a>,
        levels: usize,
        add: &mut dyn FnMut(Read) -> usize,
    ) -> Result<Shape<'a>, Rejection> {
        let (entity, argument) = (rows.entity(), |name| self.fields.argument(group, name));
        let rows = rows.and(self.filters.parse(entity, &argument("where")?, levels)?);
        let arguments = [argument("sort")?, argument("limit")?, argument("after")?];
        let mut page = filter::page(self.access, entity, &arguments)?;
        let members = self.fields.collect(&group.below)?;
        let has = |name| members.iter().any(|it| it.name() == name);

        // All aliases of `items` and the cursor share one read.
        let (mut selection, mut items, mut keys) =
            (Selection::positional(), Vec::new(), Vec::new());
        if has("next") {
            page.looks_ahead = true;
            keys.extend(
                page.sort
                    .iter()
                    .map(|key| selection.add_member(key.member.clone())),
            );
        }
        for member in members.iter().filter(|it| it.name() == "items") {
            items.push(self.object(entity, &member.below, levels, &mut selection)?);
        }
        let mut add_if = |is_needed: bool, returns| {
            if !is_needed {
                return Ok(0);
            }
            spend(&self.reads, 1, READS_MAX, "objects, lists and counts")?;
            Ok::<_, Rejection>(add(Read {
                rows: rows.clone(),
                returns,
            }))
        };
        let list = add_if(
            has("next") || has("items"),
            Returns::List(page.clone(), selection),
        )?;
        let count = add_if(has("count"), Returns::Count)?;
        let mut items = items.into_iter();
        let shapes = members.iter().map(|member| {
            let shape = match member.name() {
                "items" => Shape::Items(list, page.limit, items.next().unwrap_or_default()),
                "next" => Shape::Next(list, page.clone(), keys.clone()),
                "count" => Shape::Value(count),
                "groups" => {
                    let (grouping, object) = self.groups(entity, member)?;
                    Shape::Groups(add_if(true, Returns::Groups(grouping))?, object)
                }
                _ => Shape::TypeName(group.field.ty().inner_named_type()),
            };
            Ok((member.key(), shape))
        });
        shapes.collect::<Result<_, _>>().map(Shape::Inline)
    }

    /// The rows are grouped by the fields that are selected in `key`. The database returns the count, the
    /// keys and the sums of a group in one array, so all keys are planned before the first sum.
    fn groups(
        &self,
        entity: EntityId,
        groups: &Group<'a>,
    ) -> Result<(Grouping, Object<'a>), Rejection> {
        let (members, mut grouping) = (self.fields.collect(&groups.below)?, Grouping::default());
        let plain = |member: &Group<'a>| match member.name() {
            "count" => Shape::Value(0),
            _ => Shape::TypeName(groups.field.ty().inner_named_type()),
        };
        let mut object: Object<'a> = members
            .iter()
            .map(|member| (member.key(), plain(member)))
            .collect();
        for part in ["key", "sum"] {
            for (member, (_, shape)) in members
                .iter()
                .zip(&mut object)
                .filter(|(member, _)| member.name() == part)
            {
                *shape = Shape::Inline(self.keys_or_sums(entity, member, &mut grouping)?);
            }
        }
        Ok((grouping, object))
    }

    /// Adds the fields that are selected in the `key` or the `sum` of a group.
    fn keys_or_sums(
        &self,
        entity: EntityId,
        part: &Group<'a>,
        grouping: &mut Grouping,
    ) -> Result<Object<'a>, Rejection> {
        let mut values = Object::new();
        for field in self.fields.collect(&part.below)? {
            if field.name() == "__typename" {
                let name = part.field.ty().inner_named_type();
                values.push((field.key(), Shape::TypeName(name)));
                continue;
            }
            let value = filter::member(self.access, entity, field.name())?;
            let at = if part.name() == "key" {
                grouping.add_key(value)
            } else {
                grouping.add_sum(value).map(|at| grouping.keys.len() + at)
            };
            let at = at.map_err(|detail| Fault::parameter(part.name(), detail))?;
            values.push((field.key(), Shape::Value(1 + at)));
        }
        Ok(values)
    }

    /// Adds a mutation to the plan. Its shape refers to an array with just the result of the write.
    pub(super) fn write(
        &self,
        plan: &mut Plan<'_>,
        (entity, verb): (EntityId, Verb),
        group: &Group<'a>,
        levels: usize,
    ) -> Result<Shape<'a>, Rejection> {
        let argument = |name| self.fields.argument(group, name);
        // A type without fields has no input.
        let input =
            |name| argument(name).map(|input| if input.is_null() { json!({}) } else { input });
        let target = || write::target(&argument("id")?, &argument("version")?);
        let action = match verb {
            Verb::Create | Verb::Upsert => Action::Create,
            Verb::Import => Action::Import,
            Verb::Update => Action::Update,
            Verb::Delete => Action::Delete,
        };
        self.access.allowed(entity, action)?;
        let mut answer = Selection::positional();
        let shape = Shape::Object(0, self.object(entity, &group.below, levels, &mut answer)?);
        match verb {
            Verb::Create | Verb::Import => {
                plan.create(entity, action, input("input")?, |_| Ok(answer))?;
            }
            Verb::Update => plan.update(entity, target()?, input("changes")?, answer)?,
            Verb::Upsert => plan.upsert(
                entity,
                argument("index")?.as_str().unwrap_or_default(),
                input("input")?,
                answer,
            )?,
            Verb::Delete => return plan.delete(entity, target()?).map(|()| Shape::Value(0)),
        }
        Ok(shape)
    }

    fn id(&self, group: &Group<'a>) -> Result<Option<Uuid>, Rejection> {
        Ok(self
            .fields
            .argument(group, "id")?
            .as_str()
            .and_then(value::uuid))
    }

    fn one(
        &self,
        rows: Rows,
        group: &Group<'a>,
        levels: usize,
        add: &mut dyn FnMut(Read) -> usize,
    ) -> Result<Shape<'a>, Rejection> {
        spend(&self.reads, 1, READS_MAX, "objects, lists and counts")?;
        let mut selection = Selection::positional();
        let object = self.object(rows.entity(), &group.below, levels, &mut selection)?;
        let returns = Returns::Object(selection);
        Ok(Shape::Object(add(Read { rows, returns }), object))
    }

    /// Adds what the fields need to `selection`. `levels` is the number of relations that they can
    /// still follow.
    fn object(
        &self,
        entity: EntityId,
        sets: &[&'a SelectionSet],
        levels: usize,
        selection: &mut Selection,
    ) -> Result<Object<'a>, Rejection> {
        let type_name = &self.access.model.entity(entity).name;
        let mut object = Object::new();
        for group in self.fields.collect(sets)? {
            let name = group.name();
            let remote = self
                .remote
                .iter()
                .position(|it| it.of == *type_name && it.name == name);
            let shape = if name == "__typename" {
                Shape::TypeName(type_name)
            } else if let Some(field) = remote {
                Shape::Remote(self.remote(entity, field, &group, selection)?)
            } else if let Some((link, rows)) = self.access.follow(entity, name)? {
                let plan = if link.many { Self::page } else { Self::one };
                let mut add = |read| selection.add_related(name, link.clone(), read);
                plan(self, rows, &group, filter::deeper(levels)?, &mut add)?
            } else {
                Shape::Value(selection.add_member(filter::member(self.access, entity, name)?))
            };
            object.push((group.key(), shape));
        }
        spend(
            &Cell::new(0),
            selection.outputs.len(),
            OUTPUTS_MAX,
            "fields and relations of one object",
        )?;
        Ok(object)
    }

    fn remote(
        &self,
        entity: EntityId,
        field: usize,
        group: &Group<'a>,
        selection: &mut Selection,
    ) -> Result<Remote<'a>, Rejection> {
        let RemoteField {
            of,
            name,
            send,
            read_roles,
            ..
        } = &self.remote[field];
        if !read_roles.is_empty() && !self.access.caller.has_any(read_roles) {
            return Err(Rejection::Forbidden(format!("{of}.{name}")));
        }
        let mut sent = vec![(
            System::Id.name(),
            selection.add_member(member::system(System::Id)),
        )];
        for name in send {
            sent.push((
                name,
                selection.add_member(filter::member(self.access, entity, name)?),
            ));
        }
        let members = self.fields.collect(&group.below)?;
        Ok(Remote {
            field,
            sent,
            members: members.iter().map(|it| (it.key(), it.name())).collect(),
        })
    }
}
