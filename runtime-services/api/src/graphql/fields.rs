//! The fields that a document selects, and their arguments.

use std::cell::Cell;

use apollo_compiler::{
    ExecutableDocument, Schema,
    executable::{DirectiveList, Field, Selection, SelectionSet, Type, Value},
};
use serde_json::{Map, Value as Json};

use crate::request::Rejection;

/// Maximum number of fields and fragments, with each fragment counted wherever it is used. A few
/// lines can otherwise expand to billions.
const SELECTIONS_MAX: usize = 2000;
/// A field of the introspection counts this often, because it is answered for the whole schema. The
/// usual introspection query has about 250.
const INTROSPECTION_WEIGHT: usize = 4;
/// Maximum number of aliases in the introspection. Each can repeat a part of the answer for every
/// field of the schema.
const INTROSPECTION_ALIASES_MAX: usize = 16;
/// Maximum number of values in all arguments, with each variable counted wherever it is used.
const VALUES_MAX: usize = 100_000;

/// All fields with one key in the response. They have the same name and arguments.
#[derive(Debug)]
pub(super) struct Group<'a> {
    pub(super) field: &'a Field,
    /// The selections of all of them.
    pub(super) below: Vec<&'a SelectionSet>,
}

impl<'a> Group<'a> {
    pub(super) fn key(&self) -> &'a str {
        self.field.response_key()
    }

    pub(super) fn name(&self) -> &'a str {
        &self.field.name
    }
}

/// A validated document with the variables of one request.
#[derive(Debug)]
pub(super) struct Fields<'a> {
    schema: &'a Schema,
    document: &'a ExecutableDocument,
    variables: Map<String, Json>,
    selections: Cell<usize>,
    values: Cell<usize>,
    aliases: Cell<usize>,
}

impl<'a> Fields<'a> {
    pub(super) fn new(
        schema: &'a Schema,
        document: &'a ExecutableDocument,
        variables: Map<String, Json>,
    ) -> Self {
        Self {
            schema,
            document,
            variables,
            selections: Cell::new(0),
            values: Cell::new(0),
            aliases: Cell::new(0),
        }
    }

    /// `CollectFields` of the specification. The schema has no abstract types, so every fragment
    /// applies.
    pub(super) fn collect(&self, sets: &[&'a SelectionSet]) -> Result<Vec<Group<'a>>, Rejection> {
        let mut groups = Vec::new();
        for set in sets {
            self.add(set, &mut groups, &mut Vec::new())?;
        }
        Ok(groups)
    }

    fn add(
        &self,
        set: &'a SelectionSet,
        groups: &mut Vec<Group<'a>>,
        spread: &mut Vec<&'a str>,
    ) -> Result<(), Rejection> {
        let weight = if set.ty.starts_with("__") {
            INTROSPECTION_WEIGHT
        } else {
            1
        };
        spend(
            &self.selections,
            weight * set.selections.len(),
            SELECTIONS_MAX,
            "fields",
        )?;
        for selection in set
            .selections
            .iter()
            .filter(|it| self.is_included(it.directives()))
        {
            match selection {
                Selection::Field(field) => {
                    let below = &field.selection_set;
                    match groups
                        .iter_mut()
                        .find(|it| it.key() == field.response_key().as_str())
                    {
                        Some(group) => group.below.push(below),
                        None => groups.push(Group {
                            field,
                            below: vec![below],
                        }),
                    }
                }
                Selection::InlineFragment(fragment) => {
                    self.add(&fragment.selection_set, groups, spread)?;
                }
                Selection::FragmentSpread(used) => {
                    if !spread.contains(&used.fragment_name.as_str())
                        && let Some(fragment) = used.fragment_def(self.document)
                    {
                        spread.push(&used.fragment_name);
                        self.add(&fragment.selection_set, groups, spread)?;
                    }
                }
            }
        }
        Ok(())
    }

    /// Counts a field of the introspection and everything below it against the limits.
    pub(super) fn count(&self, group: &Group<'a>) -> Result<(), Rejection> {
        let aliases = usize::from(group.key() != group.name());
        spend(
            &self.aliases,
            aliases,
            INTROSPECTION_ALIASES_MAX,
            "aliases in its introspection",
        )?;
        self.collect(&group.below)?
            .iter()
            .try_for_each(|it| self.count(it))
    }

    fn is_included(&self, directives: &DirectiveList) -> bool {
        let condition =
            |name: &str| match &**directives.get(name)?.specified_argument_by_name("if")? {
                Value::Variable(name) => self.variables.get(name.as_str())?.as_bool(),
                value => value.to_bool(),
            };
        condition("skip") != Some(true) && condition("include") != Some(false)
    }

    /// Value of an argument. Null if it is not given.
    pub(super) fn argument(&self, group: &Group<'a>, name: &str) -> Result<Json, Rejection> {
        let definition = group.field.definition.argument_by_name(name);
        let given = group.field.specified_argument_by_name(name).zip(definition);
        match given {
            Some((value, definition)) => Ok(self.json(value, &definition.ty)?.unwrap_or_default()),
            None => Ok(Json::Null),
        }
    }

    /// `None` for a variable without a value, which differs from null in the changes of an object.
    fn json(&self, value: &Value, expected: &Type) -> Result<Option<Json>, Rejection> {
        let json = match value {
            Value::Variable(name) => {
                let value = self.variables.get(name.as_str());
                spend(
                    &self.values,
                    value.map_or(0, size),
                    VALUES_MAX,
                    "values in arguments",
                )?;
                return Ok(value.cloned());
            }
            Value::Null => return Ok(Some(Json::Null)),
            Value::List(items) => {
                let items = items
                    .iter()
                    .map(|it| Ok(self.json(it, expected.item_type())?.unwrap_or_default()));
                return items.collect::<Result<Json, _>>().map(Some);
            }
            Value::Enum(name) => name.as_str().into(),
            Value::String(text) => text.as_str().into(),
            Value::Boolean(boolean) => (*boolean).into(),
            Value::Int(number) => self::number(number.as_str()),
            Value::Float(number) => self::number(number.as_str()),
            Value::Object(members) => {
                let input = self.schema.get_input_object(expected.inner_named_type());
                let mut object = Map::new();
                for (name, value) in members {
                    let member = input.and_then(|input| input.fields.get(name));
                    let json = self.json(value, member.map_or(expected, |it| &it.ty))?;
                    object.extend(json.map(|json| (name.to_string(), json)));
                }
                object.into()
            }
        };
        spend(&self.values, 1, VALUES_MAX, "values in arguments")?;
        // One value stands for a list with that value.
        Ok(Some(if expected.is_list() {
            Json::Array(vec![json])
        } else {
            json
        }))
    }
}

/// A number beyond the range of JSON stays text, which no field accepts.
fn number(text: &str) -> Json {
    text.parse().map_or_else(|_| text.into(), Json::Number)
}

/// Number of values. A long text counts as several.
fn size(json: &Json) -> usize {
    1 + match json {
        Json::Array(items) => items.iter().map(size).sum(),
        Json::Object(members) => members.values().map(size).sum(),
        Json::String(text) => text.len() / 128,
        _ => 0,
    }
}

/// Adds `amount` to a count of the request.
pub(super) fn spend(
    count: &Cell<usize>,
    amount: usize,
    max: usize,
    what: &str,
) -> Result<(), Rejection> {
    count.set(count.get() + amount);
    if count.get() <= max {
        return Ok(());
    }
    Err(Rejection::TooComplex(format!(
        "The request must have at most {max} {what}."
    )))
}
