//! GraphQL: its settings, and the names that it derives from the declared types.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Duration, URL_PATH,
    types::{
        Action, CLAIM, Entity, Kind, LABEL, Model, NAME, Problems, SEARCH, System, TYPE_NAME,
        name::{lower_first, plural, upper_first},
    },
};

/// Types that every schema has.
const FIXED_TYPES: [&str; 22] = [
    "Query",
    "Mutation",
    "Subscription",
    "Boolean",
    "Float",
    "ID",
    "Int",
    "String",
    "Decimal",
    "JSON",
    "Long",
    "Timestamp",
    "UUID",
    "SortOrder",
    "BooleanFilter",
    "DecimalFilter",
    "IDFilter",
    "IntFilter",
    "LongFilter",
    "StringFilter",
    "TimestampFilter",
    "UUIDFilter",
];

/// Settings of GraphQL.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Graphql {
    /// Whether browsers get a page for trying queries. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub explorer: bool,
    /// The only documents that clients can run, by their text or by its SHA-256. Default: clients
    /// can run any document.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 256),
        inner(length(min = 1, max = 16_384)),
        extend("x-kubernetes-list-type" = "atomic")
    )]
    pub persisted_queries: Vec<String>,
    /// Further fields of the types, which other services answer. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["of", "name"])
    )]
    pub fields: Vec<RemoteField>,
}

/// Field that a service answers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RemoteField {
    /// Type that gets the field.
    #[schemars(length(min = 1, max = 30), regex(pattern = TYPE_NAME))]
    pub of: String,
    /// Name of the field.
    #[schemars(length(min = 1, max = 40), regex(pattern = NAME))]
    pub name: String,
    /// Type of the value. Default: an object with `fields`.
    #[serde(rename = "type", default, skip_serializing_if = "Option::is_none")]
    pub kind: Option<RemoteType>,
    /// Fields of the value, if it is an object. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 48),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub fields: Vec<RemoteMember>,
    /// Whether the field is a list of such values. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub list: bool,
    /// Fields and relations that the service gets with the `id` of each object. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 16),
        inner(length(min = 1, max = 40), regex(pattern = NAME)),
        extend("x-kubernetes-list-type" = "set")
    )]
    pub send: Vec<String>,
    /// Roles that can read the field. Default: all that can read the object and the sent fields.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        inner(length(min = 1, max = 100), regex(pattern = CLAIM)),
        extend("x-kubernetes-list-type" = "set")
    )]
    pub read_roles: Vec<String>,
    /// Service that answers.
    pub remote: Remote,
}

/// Field of an object that a service returns.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct RemoteMember {
    /// Name of the field.
    #[schemars(length(min = 1, max = 40), regex(pattern = NAME))]
    pub name: String,
    /// Type of the value.
    #[serde(rename = "type")]
    pub kind: RemoteType,
}

/// Type of a value that a service returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum RemoteType {
    Text,
    Int,
    Float,
    Bool,
    Json,
}

/// Address that answers a field.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Remote {
    /// Name of the AppService. In an AppPlatform, name of the component.
    #[schemars(length(min = 1, max = 52), regex(pattern = LABEL))]
    pub service: String,
    /// Path that gets a POST with up to 200 objects.
    #[schemars(length(min = 1, max = 200), regex(pattern = URL_PATH))]
    pub path: String,
    /// Time for the answers, which must be shorter than that of a request. Default: 2s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeout: Option<Duration>,
}

impl Remote {
    #[must_use]
    pub fn timeout(&self) -> Duration {
        self.timeout.unwrap_or(Duration::from_secs(2))
    }
}

/// Names that GraphQL derives from a type, here from `Order`.
#[derive(Clone, Copy, Debug)]
pub struct Names<'a>(pub &'a str);

impl Names<'_> {
    /// Query `order`.
    #[must_use]
    pub fn one(self) -> String {
        lower_first(self.0)
    }

    /// Query `orders`.
    #[must_use]
    pub fn many(self) -> String {
        plural(&self.one())
    }

    /// Type `OrderPage` for the suffix `Page`, or `OrderState` for the field `state`.
    #[must_use]
    pub fn with(self, suffix: &str) -> String {
        format!("{}{}", self.0, upper_first(suffix))
    }

    /// Input `NewOrder`, or `NewOrderInWhole` for a part in the input of its parent.
    #[must_use]
    pub fn input(self, is_nested: bool) -> String {
        format!("New{}{}", self.0, if is_nested { "InWhole" } else { "" })
    }
}

/// Whether the values of an `Enum` are valid as those of a GraphQL enum. If they are not, the field
/// is a `String`.
#[must_use]
pub fn is_enum(values: &[String]) -> bool {
    values.iter().all(|value| {
        value.starts_with(|first: char| first.is_ascii_alphabetic())
            && !value.contains(['.', '-'])
            && !["true", "false", "null"].contains(&value.as_str())
    })
}

/// Whether the schema has the scalar `Date`. Otherwise that name is free for a declared type.
#[must_use]
pub fn has_dates(model: &Model) -> bool {
    let mut columns = model.entities().flat_map(|(_, entity)| &entity.columns);
    columns.any(|column| column.kind == Kind::Date)
}

impl Graphql {
    pub(super) fn check(&self, model: &Model, request_millis: u32, problems: &mut Problems) {
        for field in &self.fields {
            field.check(model, request_millis, problems);
        }
        if !model
            .entities()
            .any(|(id, _)| model.allows(id, Action::Read))
        {
            problems.add(
                "graphql",
                "needs a type with an access rule that allows `Read`",
            );
        }
        let fixed = FIXED_TYPES.map(|name| (name.to_owned(), "GraphQL"));
        let (mut types, mut queries) = (BTreeMap::from(fixed), BTreeMap::new());
        if has_dates(model) {
            types.extend(["Date", "DateFilter"].map(|name| (name.to_owned(), "GraphQL")));
        }
        for (id, entity) in model.entities() {
            let (at, names) = (format!("types[{}]", entity.name), Names(&entity.name));
            let remote = || self.fields.iter().filter(|it| it.of == entity.name);
            let objects = remote().filter(|it| !it.fields.is_empty());
            let own = type_names(entity).into_iter();
            let own = own.chain(objects.map(|it| names.with(&it.name)));
            claim(&mut types, own, &entity.name, &at, problems);
            let own = [names.one(), names.many()].into_iter();
            claim(&mut queries, own, &entity.name, &at, problems);

            let inverses = model.inverses(id).map(|(_, _, name)| name.to_owned());
            let search = entity.search_index().map(|_| SEARCH.to_owned());
            let own = field_names(entity).chain(inverses).chain(search);
            let own = own.chain(remote().map(|it| it.name.clone()));
            claim(&mut BTreeMap::new(), own, &entity.name, &at, problems);
        }
    }
}

fn type_names(entity: &Entity) -> Vec<String> {
    let names = Names(&entity.name);
    let mut all = vec![entity.name.clone(), names.input(false), names.input(true)];
    all.extend(["Page", "Filter", "Sort", "Changes"].map(|suffix| names.with(suffix)));
    for column in &entity.columns {
        if matches!(column.kind.item(), Kind::Enum { values } if is_enum(values)) {
            let name = names.with(&column.name);
            all.extend([format!("{name}Filter"), name]);
        }
    }
    all
}

/// Fields of a type and of its filter. A relation `customer` also has its id in `customerId`.
fn field_names(entity: &Entity) -> impl Iterator<Item = String> {
    let fixed = System::ALL.map(System::name).into_iter();
    let fixed = fixed.chain(["and", "or", "not"]).map(str::to_owned);
    fixed.chain(entity.columns.iter().flat_map(|column| {
        let is_relation = matches!(column.kind, Kind::Reference { .. });
        let id = is_relation.then(|| format!("{}Id", column.name));
        id.into_iter().chain([column.name.clone()])
    }))
}

fn claim<'a>(
    taken: &mut BTreeMap<String, &'a str>,
    names: impl Iterator<Item = String>,
    owner: &'a str,
    at: &str,
    problems: &mut Problems,
) {
    for name in names {
        if let Some(other) = taken.insert(name.clone(), owner) {
            let message = format!(
                "needs the name `{name}` in GraphQL, which {other} already uses: rename a type or a field"
            );
            problems.add(at, message);
        }
    }
}

impl RemoteField {
    fn check(&self, model: &Model, request_millis: u32, problems: &mut Problems) {
        let at = format!("graphql.fields[{}.{}]", self.of, self.name);
        if self.kind.is_some() != self.fields.is_empty() {
            problems.add(&at, "must have either `type` or `fields`");
        }
        if !(1..u64::from(request_millis)).contains(&self.remote.timeout().as_millis()) {
            let message = "must be at least 1ms, and shorter than `limits.timeout`";
            problems.add(format!("{at}.remote.timeout"), message);
        }
        let Some(entity) = model.by_name(&self.of) else {
            let message = format!("type `{}` is not declared", self.of);
            return problems.add(format!("{at}.of"), message);
        };
        for name in &self.send {
            if model.entity(entity).column(name).is_none() {
                let message = format!("field or relation `{name}` is not declared");
                problems.add(format!("{at}.send"), message);
            }
        }
    }
}
