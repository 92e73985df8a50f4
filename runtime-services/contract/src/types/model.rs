//! Validated types with the derived names of tables, columns and paths.

use serde::{Deserialize, Serialize};

use super::{Action, Decimal, EventOn, IndexKind, OnDelete};

/// Validated set of types. An [`EntityId`] is valid only for the model that returned it.
#[derive(Clone, Debug, PartialEq)]
pub struct Model {
    pub(super) entities: Vec<Entity>,
}

/// Index of an entity in its [`Model`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct EntityId(pub(super) usize);

impl EntityId {
    /// Position in [`Model::entities`].
    #[must_use]
    pub const fn index(self) -> usize {
        self.0
    }
}

impl Model {
    /// All entities in the order of their declaration.
    pub fn entities(&self) -> impl Iterator<Item = (EntityId, &Entity)> {
        self.entities
            .iter()
            .enumerate()
            .map(|(at, entity)| (EntityId(at), entity))
    }

    /// # Panics
    /// If the id belongs to another model.
    #[must_use]
    pub fn entity(&self, id: EntityId) -> &Entity {
        &self.entities[id.0]
    }

    /// Entity with the collection `path`, such as `order-items`.
    #[must_use]
    pub fn by_path(&self, path: &str) -> Option<EntityId> {
        self.entities
            .iter()
            .position(|entity| entity.path == path)
            .map(EntityId)
    }

    /// Entity with the declared name, such as `OrderItem`.
    #[must_use]
    pub fn by_name(&self, name: &str) -> Option<EntityId> {
        let mut entities = self.entities.iter();
        entities.position(|it| it.name == name).map(EntityId)
    }

    /// Relations that refer to `id` and have an inverse name: the referring entity, its column, and
    /// the inverse name. Parts are included.
    pub fn inverses(&self, id: EntityId) -> impl Iterator<Item = (EntityId, &Column, &str)> {
        self.references_to(id)
            .filter_map(|(other, column)| match &column.kind {
                Kind::Reference { inverse, .. } => Some((other, column, inverse.as_deref()?)),
                _ => None,
            })
    }

    /// All columns that refer to `id`, each with its entity.
    pub fn references_to(&self, id: EntityId) -> impl Iterator<Item = (EntityId, &Column)> {
        let all = self
            .entities()
            .flat_map(|(other, entity)| entity.columns.iter().map(move |column| (other, column)));
        all.filter(move |(_, column)| matches!(column.kind, Kind::Reference { to, .. } if to == id))
    }

    /// Whether objects of this type can give rights on the objects that they refer to, as a membership
    /// does on its team.
    #[must_use]
    pub fn grants_rights(&self, id: EntityId) -> bool {
        let rules = self.entities().flat_map(|(_, entity)| &entity.rules);
        let mut conditions = rules.flat_map(|rule| &rule.conditions);
        conditions.any(|condition| condition.memberships.contains(&self.entity(id).table))
    }

    /// The types whose objects the deletion of an object of `id` can delete or change, with `id` itself.
    #[must_use]
    pub fn reached_by_deletion(&self, id: EntityId) -> Vec<EntityId> {
        let (mut deleted, mut cleared) = (vec![id], Vec::new());
        let mut next = 0;
        while let Some(&entity) = deleted.get(next) {
            for (other, column) in self.references_to(entity) {
                match column.on_delete {
                    OnDelete::Delete if !deleted.contains(&other) => deleted.push(other),
                    OnDelete::Clear => cleared.push(other),
                    OnDelete::Delete | OnDelete::Refuse => {}
                }
            }
            next += 1;
        }
        [deleted, cleared].concat()
    }

    /// The entity that refers to `id` by the inverse `name`, and its column with the reference.
    #[must_use]
    pub fn inverse(&self, id: EntityId, name: &str) -> Option<(EntityId, &Column)> {
        let (other, column, _) = self.inverses(id).find(|(_, _, inverse)| *inverse == name)?;
        Some((other, column))
    }

    /// Parts of `id`: the entity, its column that refers to the parent, and the name of the list.
    pub fn parts(&self, id: EntityId) -> impl Iterator<Item = (EntityId, &Column, &str)> {
        self.inverses(id).filter(|(other, column, _)| {
            self.entity(*other).parent.as_deref() == Some(column.name.as_str())
        })
    }

    /// Access rules that apply to `id`. A part has those of its outermost parent.
    #[must_use]
    pub fn rules(&self, id: EntityId) -> &[Rule] {
        &self.entity(self.whole(id)).rules
    }

    /// The outermost parent of a part. Any other type is its own whole.
    #[must_use]
    pub fn whole(&self, mut id: EntityId) -> EntityId {
        // The loop ends because `validate` rejects a type that is a part of itself.
        while let Some(Kind::Reference { to, .. }) =
            self.entity(id).parent_column().map(|column| &column.kind)
        {
            id = *to;
        }
        id
    }

    /// Whether a rule allows `action` on `id` to any caller.
    #[must_use]
    pub fn allows(&self, id: EntityId, action: Action) -> bool {
        let mut rules = self.rules(id).iter();
        rules.any(|rule| rule.actions.contains(&action))
    }
}

/// One type with its table and its collection.
#[derive(Clone, Debug, PartialEq)]
pub struct Entity {
    /// Declared name, such as `OrderItem`.
    pub name: String,
    /// Name of the table, such as `order_item`.
    pub table: String,
    /// Path of the collection, such as `order-items`.
    pub path: String,
    /// Declared fields, then relations, then the reference to the parent. [`System`] columns are
    /// not included.
    pub columns: Vec<Column>,
    /// Name of the column that refers to the parent, if this type is a part.
    pub parent: Option<String>,
    pub indexes: Vec<ModelIndex>,
    /// Class of the cache, if objects of this type are cached.
    pub cache_class: Option<String>,
    /// Own access rules only. [`Model::rules`] also considers the parent.
    pub(super) rules: Vec<Rule>,
    pub events: Vec<ModelEvent>,
}

impl Entity {
    /// Declared column with this name in JSON.
    #[must_use]
    pub fn column(&self, name: &str) -> Option<&Column> {
        self.columns.iter().find(|column| column.name == name)
    }

    /// The index that the filter [`SEARCH`](super::SEARCH) uses.
    #[must_use]
    pub fn search_index(&self) -> Option<&ModelIndex> {
        self.indexes
            .iter()
            .find(|index| index.kind == IndexKind::Search)
    }

    /// The indexes by which an upsert can find its object.
    pub fn unique_indexes(&self) -> impl Iterator<Item = &ModelIndex> {
        let is_declared = |field: &String| self.column(field).is_some();
        self.indexes.iter().filter(move |index| {
            index.kind == IndexKind::Unique && index.fields.iter().all(is_declared)
        })
    }

    #[must_use]
    pub fn publishes(&self, on: EventOn) -> bool {
        self.events.iter().any(|event| event.on == on)
    }

    /// Column that refers to the parent, if this type is a part.
    #[must_use]
    pub fn parent_column(&self) -> Option<&Column> {
        self.parent.as_deref().and_then(|name| self.column(name))
    }
}

/// Field or relation: a column of the table and a member of the JSON object.
#[derive(Clone, Debug, PartialEq)]
pub struct Column {
    /// Name in JSON, such as `unitPrice` or `customer`.
    pub name: String,
    /// Name in SQL, such as `unit_price` or `customer_id`.
    pub column: String,
    pub kind: Kind,
    /// Whether it may be null.
    pub optional: bool,
    pub default: Option<Literal>,
    /// Language in whose order a Text is sorted.
    pub locale: Option<String>,
    /// Only for a reference. That of a part to its parent has [`OnDelete::Delete`].
    pub on_delete: OnDelete,
    /// Empty if everybody who can read the object can read the column.
    pub read_roles: Vec<String>,
    /// Empty if everybody who can write the object can set the column, or nobody with `set_from`.
    pub write_roles: Vec<String>,
    /// Claim with the value for a new object.
    pub set_from: Option<String>,
}

impl Column {
    /// Whether the column is read or written depending on the caller.
    #[must_use]
    pub fn is_restricted(&self) -> bool {
        !self.read_roles.is_empty() || !self.write_roles.is_empty() || self.set_from.is_some()
    }
}

/// Validated access rule.
#[derive(Clone, Debug, PartialEq)]
pub struct Rule {
    pub name: String,
    pub roles: Vec<String>,
    /// Never contains [`Action::Write`], but the actions that it stands for.
    pub actions: Vec<Action>,
    pub conditions: Vec<ModelCondition>,
}

/// Condition of a rule: a field equals one of some values.
#[derive(Clone, Debug, PartialEq)]
pub struct ModelCondition {
    /// Relations and inverses that lead from the object to the one with the field.
    pub relations: Vec<String>,
    /// The tables to which the inverses among them lead.
    pub memberships: Vec<String>,
    pub field: String,
    pub operand: Operand,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Operand {
    Claim(String),
    Values(Vec<Literal>),
}

/// Type and limits of the values of a column.
#[derive(Clone, Debug, PartialEq)]
pub enum Kind {
    Text {
        /// Maximum number of characters.
        max_length: usize,
    },
    /// The limits are inclusive.
    Int {
        min: i64,
        max: i64,
    },
    /// The limits are inclusive.
    Decimal {
        min: Option<Decimal>,
        max: Option<Decimal>,
    },
    Bool,
    Timestamp,
    Enum {
        values: Vec<String>,
    },
    Uuid,
    Date,
    Json {
        /// Maximum number of characters without white space.
        max_length: usize,
    },
    /// Of a Text, an Int, an Enum or a Uuid.
    List(Box<Kind>),
    Reference {
        to: EntityId,
        /// Name of the list of referring objects on the other side.
        inverse: Option<String>,
    },
}

impl Kind {
    /// Kinds with the same type of column can replace each other, such as a Text and an Enum.
    #[must_use]
    pub fn column_type(&self) -> ColumnType {
        match self {
            Self::Text { .. } | Self::Enum { .. } => ColumnType::Text,
            Self::Int { .. } => ColumnType::Bigint,
            Self::Decimal { .. } => ColumnType::Numeric,
            Self::Bool => ColumnType::Boolean,
            Self::Timestamp => ColumnType::Timestamptz,
            Self::Uuid | Self::Reference { .. } => ColumnType::Uuid,
            Self::Date => ColumnType::Date,
            Self::Json { .. } => ColumnType::Json,
            Self::List(item) => match item.column_type() {
                ColumnType::Bigint => ColumnType::BigintArray,
                ColumnType::Uuid => ColumnType::UuidArray,
                _ => ColumnType::TextArray,
            },
        }
    }

    /// Whether its values can be compared, and so be sorted and grouped.
    #[must_use]
    pub fn is_ordered(&self) -> bool {
        !matches!(self, Self::Json { .. } | Self::List(_))
    }

    /// The kind of the values of a list. Any other kind is its own.
    #[must_use]
    pub fn item(&self) -> &Self {
        match self {
            Self::List(item) => item,
            other => other,
        }
    }
}

/// Type of a column in PostgreSQL.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ColumnType {
    Text,
    Bigint,
    Numeric,
    Boolean,
    Timestamptz,
    Uuid,
    Date,
    Json,
    TextArray,
    BigintArray,
    UuidArray,
}

impl ColumnType {
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Text => "text",
            Self::Bigint => "bigint",
            Self::Numeric => "numeric",
            Self::Boolean => "boolean",
            Self::Timestamptz => "timestamptz",
            Self::Uuid => "uuid",
            Self::Date => "date",
            Self::Json => "json",
            Self::TextArray => "text[]",
            Self::BigintArray => "bigint[]",
            Self::UuidArray => "uuid[]",
        }
    }
}

/// Declared value of a default or a condition.
#[derive(Clone, Debug, PartialEq)]
pub enum Literal {
    /// Value of a Text or an Enum.
    Text(String),
    Int(i64),
    Decimal(Decimal),
    Bool(bool),
    /// `{}` or `[]`.
    Json(String),
    EmptyList,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ModelIndex {
    /// Declared name.
    pub name: String,
    /// Name in SQL, such as `product_sku_key`. It is unique in the schema.
    pub identifier: String,
    /// Names of the columns in SQL, in order.
    pub columns: Vec<String>,
    /// Names of the same columns in JSON.
    pub fields: Vec<String>,
    pub kind: IndexKind,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ModelEvent {
    /// Declared name.
    pub name: String,
    pub on: EventOn,
    /// Name of the queue or of the topic.
    pub queue: String,
    pub priority: Option<u8>,
    /// Members of the JSON object that the job contains. Never empty.
    pub payload: Vec<String>,
}

/// Members that every object has without a declaration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum System {
    Id,
    CreatedAt,
    UpdatedAt,
    Version,
}

impl System {
    pub const ALL: [Self; 4] = [Self::Id, Self::CreatedAt, Self::UpdatedAt, Self::Version];

    /// Name in JSON.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Id => "id",
            Self::CreatedAt => "createdAt",
            Self::UpdatedAt => "updatedAt",
            Self::Version => "version",
        }
    }

    /// Name in SQL.
    #[must_use]
    pub const fn column(self) -> &'static str {
        match self {
            Self::Id => "id",
            Self::CreatedAt => "created_at",
            Self::UpdatedAt => "updated_at",
            Self::Version => "version",
        }
    }

    #[must_use]
    pub const fn kind(self) -> Kind {
        match self {
            Self::Id => Kind::Uuid,
            Self::CreatedAt | Self::UpdatedAt => Kind::Timestamp,
            Self::Version => Kind::Int {
                min: 1,
                max: i64::MAX,
            },
        }
    }

    /// Finds a member by its name in JSON.
    #[must_use]
    pub fn by_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|system| system.name() == name)
    }
}
