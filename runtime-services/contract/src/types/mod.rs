//! Declared types of the objects that an API stores.
//!
//! [`validate`] converts all declarations into a [`Model`]. The operator calls it before it renders
//! an API, and the API calls it at its start, so both accept the same declarations.
//!
//! Every type has four further fields: `id` (UUID version 7), `createdAt`, `updatedAt` and
//! `version`, which starts at 1 and grows by 1 with every change.

mod access;
mod bound;
pub mod changes;
mod decimal;
mod model;
pub(crate) mod name;
mod validate;

pub use access::{
    ANONYMOUS, AUTHENTICATED, Access, Action, CLAIM, Condition, FIELD_PATH, FieldAccess, SIGNS,
    SetFrom,
};
pub use decimal::Decimal;
pub use model::{
    Column, ColumnType, Entity, EntityId, Kind, Literal, Model, ModelCondition, ModelEvent,
    ModelIndex, Operand, Rule, System,
};
pub use validate::{Problem, TYPES_MAX, validate};
pub(crate) use validate::{Problems, access::check_callers};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::kafka;

/// Name of the filter of a type with a [`IndexKind::Search`].
pub const SEARCH: &str = "search";
/// Maximum number of values of a list in a field.
pub const LIST_MAX: usize = 200;
/// Pattern for names of types.
pub const TYPE_NAME: &str = "^[A-Z][A-Za-z0-9]*$";
/// Pattern for names of fields, relations, indexes, access rules and events.
pub const NAME: &str = "^[a-z][A-Za-z0-9]*$";
/// Pattern for names of schemas, tables and columns in the database.
pub const COLUMN_NAME: &str = "^[a-z][a-z0-9_]*$";
/// Pattern for a language, with an optional script or region (BCP 47).
pub const LOCALE: &str = "^[a-z]{2,3}(-[A-Za-z]{2,4}){0,2}$";
/// Pattern for names of components and queues.
pub(crate) const LABEL: &str = "^[a-z]([-a-z0-9]*[a-z0-9])?$";
/// Pattern for the values of an `Enum`.
pub const ENUM_VALUE: &str = "^[A-Za-z0-9][A-Za-z0-9._-]*$";

/// Type of objects, with a table in the database and a collection below the base path of the API.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Type {
    /// Name of the type in the singular. `OrderItem` is served at `/order-items`.
    #[schemars(length(min = 1, max = 30), regex(pattern = TYPE_NAME))]
    pub name: String,
    /// Table in the database. Set it when you rename a type, so that the type keeps its objects.
    /// Default: the name in lower case with underscores, for example `order_item`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 60), regex(pattern = COLUMN_NAME))]
    pub table: Option<String>,
    /// Parent of these objects. A part is created with its parent in one transaction, is deleted
    /// with it, and has its access rules. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part_of: Option<PartOf>,
    /// Fields of the objects, besides `id`, `createdAt`, `updatedAt` and `version`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 48),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub fields: Vec<Field>,
    /// References to other objects. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 16),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub relations: Vec<Relation>,
    /// Indexes for lists that are often sorted or filtered, and for unique values. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 16),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub indexes: Vec<Index>,
    /// Caches reads of single objects. Default: not cached.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cache: Option<TypeCache>,
    /// Access rules. Default: none, and all requests are rejected.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 16),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub access: Vec<Access>,
    /// Jobs that are published if and only if a change is committed. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 16),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub events: Vec<Event>,
}

impl Type {
    /// Name of its table in SQL.
    #[must_use]
    pub fn table(&self) -> String {
        let derived = || name::snake(&self.name);
        self.table.clone().unwrap_or_else(derived)
    }
}

/// Parent of a part.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PartOf {
    /// Type of the parent. The part refers to an `Order` by the name `order`.
    #[serde(rename = "type")]
    #[schemars(length(min = 1, max = 30), regex(pattern = TYPE_NAME))]
    pub whole: String,
    /// Name of the list of parts in the parent, for example `items`.
    #[schemars(length(min = 1, max = 40), regex(pattern = NAME))]
    pub inverse: String,
}

/// Field of an object.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Field {
    /// Name of the field in JSON.
    #[schemars(length(min = 1, max = 40), regex(pattern = NAME))]
    pub name: String,
    /// Type of the value. An `Int` is at most 2^53 - 1. A `Decimal` has at most 20 digits before
    /// and 10 after the point. Values of `Decimal`, `Timestamp`, `Date`, `Enum` and `Uuid` are strings
    /// in JSON. A `Json` is any value, which the API stores and returns whole.
    #[serde(rename = "type")]
    pub kind: FieldType,
    /// Whether the value is a list of at most 200 values of a `Text`, `Int`, `Enum` or `Uuid`. Its only
    /// `default` is `[]`. Default: false.
    #[serde(default, skip_serializing_if = "is_false")]
    pub list: bool,
    /// Language in whose order a `Text` is sorted and compared, such as `de`, or `und` for none in
    /// particular. Numbers in it count by their value. Default: the order of the database.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 2, max = 13), regex(pattern = LOCALE))]
    pub locale: Option<String>,
    /// Maximum number of characters of a `Text` or a `Json`. Default: 1000, or 10,000 for a `Json`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 100_000))]
    pub max_length: Option<i32>,
    /// Minimum of an `Int` or a `Decimal`. Default: the minimum of the type.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40))]
    pub min: Option<String>,
    /// Maximum of an `Int` or a `Decimal`. Default: the maximum of the type.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40))]
    pub max: Option<String>,
    /// Allowed values of an `Enum`. Required for an `Enum`, and not allowed for other types.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        inner(length(min = 1, max = 40), regex(pattern = ENUM_VALUE)),
        extend("x-kubernetes-list-type" = "set")
    )]
    pub values: Vec<String>,
    /// Value that is used if a client sends none, and for objects from before the field was
    /// declared. Not allowed for `Timestamp`, `Date` and `Uuid`. A `Json` can have `{}` or `[]`.
    /// Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(max = 1000))]
    pub default: Option<String>,
    /// Whether the value can be null. Default: false.
    #[serde(default, skip_serializing_if = "is_false")]
    pub optional: bool,
    /// Column in the database. Set it when you rename a field, so that the field keeps its column.
    /// Default: the name in lower case with underscores, for example `unit_price`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 60), regex(pattern = COLUMN_NAME))]
    pub column: Option<String>,
    #[serde(flatten)]
    pub access: FieldAccess,
}

/// Type of the value of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum FieldType {
    /// JSON string without U+0000.
    Text,
    /// Whole number of at most 2^53 - 1, positive or negative. JSON readers keep such numbers
    /// exactly (RFC 7493).
    Int,
    /// Exact decimal number with at most 20 digits before and 10 after the point. A JSON string.
    Decimal,
    /// True or false.
    Bool,
    /// Time with microseconds. A JSON string as in RFC 3339, which the API returns in UTC.
    Timestamp,
    /// One of the declared values. A JSON string.
    Enum,
    /// UUID. A JSON string.
    Uuid,
    /// Day without a time. A JSON string such as `2026-01-31`.
    Date,
    /// Any JSON but null.
    Json,
}

/// Reference to another object by its `id`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Relation {
    /// Name of the relation in JSON.
    #[schemars(length(min = 1, max = 40), regex(pattern = NAME))]
    pub name: String,
    /// Type of the other object.
    #[schemars(length(min = 1, max = 30), regex(pattern = TYPE_NAME))]
    pub to: String,
    /// Name by which the other type can `include` the objects that refer to it. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40), regex(pattern = NAME))]
    pub inverse: Option<String>,
    /// Whether the reference can be null. Default: false.
    #[serde(default, skip_serializing_if = "is_false")]
    pub optional: bool,
    /// What happens to this object when the other one is deleted, whatever its access rules say.
    /// `Refuse`: the deletion gets status 409. `Delete`: it is deleted too. `Clear`: its optional
    /// reference becomes null. Default: `Refuse`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_delete: Option<OnDelete>,
    /// Column in the database. Default: the name in lower case with underscores and `_id`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 60), regex(pattern = COLUMN_NAME))]
    pub column: Option<String>,
    #[serde(flatten)]
    pub access: FieldAccess,
}

/// What happens to an object when the one that it refers to is deleted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum OnDelete {
    #[default]
    Refuse,
    Delete,
    Clear,
}

/// Index over fields of a type.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Index {
    /// Name of the index.
    #[schemars(length(min = 1, max = 40), regex(pattern = NAME))]
    pub name: String,
    /// Fields and relations in the order of the index. `createdAt` and `updatedAt` are also
    /// allowed.
    #[schemars(
        length(min = 1, max = 8),
        inner(length(min = 1, max = 40), regex(pattern = NAME)),
        extend("x-kubernetes-list-type" = "atomic")
    )]
    pub fields: Vec<String>,
    /// `Plain`: objects can have the same values. `Unique`: a second object with the same values is
    /// rejected with status 409. `Search`: the filter `search` finds the words of these texts.
    /// Default: `Plain`.
    #[serde(default, skip_serializing_if = "IndexKind::is_plain")]
    pub kind: IndexKind,
}

/// What an index is for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum IndexKind {
    /// Filters and sorts.
    #[default]
    Plain,
    /// The same, and a second object with the same values is rejected with status 409.
    Unique,
    /// Searches for words.
    Search,
}

impl IndexKind {
    #[allow(
        clippy::trivially_copy_pass_by_ref,
        reason = "serde passes a reference"
    )]
    fn is_plain(&self) -> bool {
        *self == Self::Plain
    }
}

/// Cache settings of a type.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct TypeCache {
    /// Class of the cache, which defines the time to live.
    #[schemars(length(min = 1, max = 20), regex(pattern = LABEL))]
    pub class: String,
}

/// Job that a change publishes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Event {
    /// Name of the event. It is part of the job.
    #[schemars(length(min = 1, max = 40), regex(pattern = NAME))]
    pub name: String,
    /// Change that publishes the job. `PasswordForgotten` and `AddressUnverified` are for the type of
    /// the users, and add a `token` that your worker sends by mail.
    // The field is not called `on`, because YAML 1.1 reads this as `true`.
    pub when: EventOn,
    /// Queue of the job.
    pub publish: Publish,
    /// Fields and relations in the job, with their values after the change, or before it for
    /// `Deleted`. Default: `id`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 32),
        inner(length(min = 1, max = 40), regex(pattern = NAME)),
        extend("x-kubernetes-list-type" = "set")
    )]
    pub payload: Vec<String>,
}

/// Change that publishes a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum EventOn {
    Created,
    Updated,
    Deleted,
    PasswordForgotten,
    AddressUnverified,
}

impl EventOn {
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Created => "Created",
            Self::Updated => "Updated",
            Self::Deleted => "Deleted",
            Self::PasswordForgotten => "PasswordForgotten",
            Self::AddressUnverified => "AddressUnverified",
        }
    }

    /// Whether its job has a token for a user, which works once.
    #[must_use]
    pub const fn has_token(self) -> bool {
        matches!(self, Self::PasswordForgotten | Self::AddressUnverified)
    }
}

/// Queue or topic of a job.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Publish {
    /// Name of the BrokerTier. In an AppPlatform, name of the component. An API can publish to one
    /// RabbitMQ and to one Kafka. Default: the only broker of the AppPlatform with the fitting engine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 52), regex(pattern = LABEL))]
    pub broker: Option<String>,
    /// Name of a queue of a RabbitMQ broker. Exactly one of `queue` and `topic` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 40), regex(pattern = LABEL))]
    pub queue: Option<String>,
    /// Name of a topic of a Kafka broker. The key of each record is the id of the object. Exactly one
    /// of `queue` and `topic` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = kafka::NAME_CHARS_MAX), regex(pattern = kafka::NAME))]
    pub topic: Option<String>,
    /// Priority in the `queue`. Jobs with a higher number start first. Default: 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 31))]
    pub priority: Option<i32>,
}

impl Publish {
    /// Name of the queue or of the topic.
    #[must_use]
    pub fn destination(&self) -> &str {
        let name = self.queue.as_ref().or(self.topic.as_ref());
        name.map_or_default(String::as_str)
    }
}

#[allow(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde passes a reference"
)]
fn is_false(value: &bool) -> bool {
    !*value
}
