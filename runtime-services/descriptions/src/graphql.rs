//! The GraphQL schema. `orlop_contract::api::graphql` has checked that its names are unique.
//!
//! No declared name has an underscore. So types that were added later have one, such as `Order_Group`,
//! and cannot collide with those of an existing API.

use orlop_contract::{
    api::{
        Graphql, LIMIT_DEFAULT,
        graphql::{Names, RemoteField, RemoteType, has_dates, is_enum},
    },
    types::{Action, Column, Entity, EntityId, Kind, Model, SEARCH, System},
};

use crate::{
    IMPORTED, is_public, is_required, members, numbers, ordered, upsert_indexes, writable,
};

const FIXED: &str = r#""An exact number as a string, such as \"12.50\"."
scalar Decimal

"A whole number of at most 2^53 - 1, positive or negative."
scalar Long

"A time as a string in the format of RFC 3339."
scalar Timestamp

scalar UUID

scalar JSON

input JSON_Filter {
  isNull: Boolean
}

"All mutations take effect together, or none does."
directive @transaction on MUTATION

"Null is last in both directions."
enum SortOrder {
  ASC
  DESC
}

"#;

/// The schema in the schema definition language.
#[must_use]
pub fn schema(settings: &Graphql, model: &Model) -> String {
    let mut schema = Schema {
        model,
        text: FIXED.to_owned(),
    };
    for scalar in [
        "Boolean",
        "Decimal",
        "ID",
        "Int",
        "Long",
        "String",
        "Timestamp",
        "UUID",
    ] {
        schema.comparisons(scalar);
    }
    for scalar in ["Int", "Long", "String", "UUID"] {
        schema.list_filter(scalar);
    }
    if has_dates(model) {
        schema
            .text
            .push_str("\"A day as a string, such as 2026-01-31.\"\nscalar Date\n\n");
        schema.comparisons("Date");
    }
    for (id, entity) in model.entities() {
        let remote = settings.fields.iter().filter(|it| it.of == entity.name);
        schema.object(id, &remote.collect::<Vec<_>>());
        schema.list(id);
        schema.groups(entity);
        schema.inputs(id);
    }
    let all = |fields: fn(&Model, EntityId) -> Vec<String>| {
        model.entities().flat_map(move |(id, _)| fields(model, id))
    };
    schema.add("type Query", all(queries));
    schema.add("type Mutation", all(mutations));
    schema.text
}

struct Schema<'a> {
    model: &'a Model,
    text: String,
}

impl Schema<'_> {
    /// Adds a type, unless it has no fields: GraphQL does not allow that.
    fn add(&mut self, head: &str, fields: impl IntoIterator<Item = String>) {
        let fields = fields.into_iter().collect::<Vec<_>>().join("\n  ");
        if !fields.is_empty() {
            self.text.extend([head, " {\n  ", &fields, "\n}\n\n"]);
        }
    }

    fn comparisons(&mut self, scalar: &str) {
        let operators = ["eq", "ne", "lt", "lte", "gt", "gte"].map(|it| format!("{it}: {scalar}"));
        let others = [format!("in: [{scalar}!]"), "isNull: Boolean".to_owned()];
        self.add(
            &format!("input {scalar}Filter"),
            operators.into_iter().chain(others),
        );
    }

    fn list_filter(&mut self, scalar: &str) {
        self.add(
            &format!("input {scalar}_ListFilter"),
            [format!("has: {scalar}"), "isNull: Boolean".to_owned()],
        );
    }

    fn groups(&mut self, entity: &Entity) {
        let name = &entity.name;
        let keys = ordered(entity).map(|(field, kind)| {
            format!(
                "{}: {}",
                field_name(field, &kind),
                scalar(entity, field, &kind)
            )
        });
        self.add(&format!("type {name}_Key"), keys);
        self.add(
            &format!("type {name}_Sum"),
            numbers(entity).map(|field| format!("{field}: Decimal!")),
        );
        let own = [
            format!("\"The objects are grouped by the selected fields.\" key: {name}_Key!"),
            "count: Int!".to_owned(),
        ];
        let sum = numbers(entity).next().map(|_| format!("sum: {name}_Sum!"));
        self.add(&format!("type {name}_Group"), own.into_iter().chain(sum));
    }

    fn object(&mut self, id: EntityId, remote: &[&RemoteField]) {
        let (model, entity) = (self.model, self.model.entity(id));
        let names = Names(&entity.name);
        let system = System::ALL
            .map(|it| format!("{}: {}!", it.name(), scalar(entity, it.name(), &it.kind())));
        let mut fields = Vec::from(system);
        for Column {
            name,
            kind,
            optional,
            ..
        } in &entity.columns
        {
            let (own, mark) = (scalar(entity, name, kind), if *optional { "" } else { "!" });
            fields.push(format!("{}: {own}{mark}", field_name(name, kind)));
            match kind.item() {
                Kind::Reference { to, .. } if model.allows(*to, Action::Read) => {
                    let mark = if is_public(model, *to) { mark } else { "" };
                    fields.push(format!("{name}: {}{mark}", model.entity(*to).name));
                }
                Kind::Enum { values } if is_enum(values) => {
                    let own = scalar(entity, name, kind.item());
                    self.add(&format!("enum {own}"), values.iter().cloned());
                    if kind.is_ordered() {
                        self.comparisons(&own);
                    } else {
                        self.list_filter(&own);
                    }
                }
                _ => {}
            }
        }
        for (other, name) in lists(model, id) {
            fields.push(list_field(name, Names(&other.name)));
        }
        for field in remote {
            let own = field.kind.map_or_else(
                || names.with(&field.name),
                |it| remote_scalar(it).to_owned(),
            );
            let members = field.fields.iter();
            let members = members.map(|it| format!("{}: {}", it.name, remote_scalar(it.kind)));
            self.add(&format!("type {own}"), members);
            let own = if field.list { format!("[{own}!]") } else { own };
            fields.push(format!("{}: {own}", field.name));
        }
        self.add(&format!("type {}", entity.name), fields);
    }

    /// The page of a list, its filter and its order.
    fn list(&mut self, id: EntityId) {
        let (model, entity) = (self.model, self.model.entity(id));
        let names = Names(&entity.name);
        let page = [
            format!("items: [{}!]!", entity.name),
            "\"`after` for the next page, or null on the last one.\" next: String".to_owned(),
            "\"Number of objects on all pages.\" count: Int!".to_owned(),
            format!(
                "\"Summaries of the objects on all pages.\" groups: [{}_Group!]!",
                entity.name
            ),
        ];
        self.add(&format!("type {}", names.with("Page")), page);

        let filter = names.with("Filter");
        let mut fields = vec![
            format!("and: [{filter}!]"),
            format!("or: [{filter}!]"),
            format!("not: {filter}"),
        ];
        let related =
            |name: &str, other: &Entity| format!("{name}: {}", Names(&other.name).with("Filter"));
        for (name, kind) in members(entity) {
            let suffix = match kind {
                Kind::List(_) => "_ListFilter",
                Kind::Json { .. } => "_Filter",
                _ => "Filter",
            };
            fields.push(format!(
                "{}: {}{suffix}",
                field_name(name, &kind),
                scalar(entity, name, kind.item())
            ));
            if let Kind::Reference { to, .. } = kind
                && model.allows(to, Action::Read)
            {
                fields.push(related(name, model.entity(to)));
            }
        }
        let lists = lists(model, id).map(|(other, name)| related(name, other));
        fields.extend(lists.map(|field| format!("\"At least one object matches.\" {field}")));
        fields.extend(
            entity
                .search_index()
                .map(|_| format!("\"Words, or their beginnings.\" {SEARCH}: String")),
        );
        self.add(&format!("input {filter}"), fields);

        let keys =
            ordered(entity).map(|(name, kind)| format!("{}: SortOrder", field_name(name, &kind)));
        self.add(
            &format!(
                "\"Exactly one field must be set.\"\ninput {}",
                names.with("Sort")
            ),
            keys,
        );
    }

    fn inputs(&mut self, id: EntityId) {
        let entity = self.model.entity(id);
        let names = Names(&entity.name);
        self.add(
            &format!("input {}", names.input(false)),
            new_fields(self.model, id, false),
        );
        if entity.parent.is_some() {
            self.add(
                &format!("input {}", names.input(true)),
                new_fields(self.model, id, true),
            );
        }
        let changes = writable(entity, false)
            .map(|it| format!("{}: {}", it.name, scalar(entity, &it.name, &it.kind)));
        self.add(&format!("input {}", names.with("Changes")), changes);
        let indexes = upsert_indexes(self.model, id)
            .into_iter()
            .filter(|index| is_enum(&[(*index).to_owned()]));
        self.add(
            &format!("enum {}_Index", entity.name),
            indexes.map(str::to_owned),
        );
        if self.model.allows(id, Action::Import) {
            let own = IMPORTED.map(|system| {
                format!(
                    "{}: {}",
                    system.name(),
                    scalar(entity, system.name(), &system.kind())
                )
            });
            self.add(
                &format!("input {}_Import", entity.name),
                own.into_iter().chain(new_fields(self.model, id, false)),
            );
        }
    }
}

fn queries(model: &Model, id: EntityId) -> Vec<String> {
    let names = Names(&model.entity(id).name);
    if !model.allows(id, Action::Read) {
        return Vec::new();
    }
    let one = format!("{}(id: ID!): {}", names.one(), names.0);
    vec![one, list_field(&names.many(), names)]
}

fn mutations(model: &Model, id: EntityId) -> Vec<String> {
    let entity = model.entity(id);
    let (name, names) = (&entity.name, Names(&entity.name));
    let mut input = String::new();
    if !new_fields(model, id, false).is_empty() {
        input = format!("(input: {}!)", names.input(false));
    }
    let mut target =
        "id: ID!, \"Version that the object must have. Default: any.\" version: Long".to_owned();
    let delete = format!("delete{name}({target}): ID");
    if writable(entity, false).next().is_some() {
        target = format!("{target}, changes: {}!", names.with("Changes"));
    }
    let fields = [
        (Action::Create, format!("create{name}{input}: {name}")),
        (Action::Update, format!("update{name}({target}): {name}")),
        (Action::Delete, delete),
        (
            Action::Import,
            format!("import{name}(input: {name}_Import!): {name}"),
        ),
    ];
    let allowed = fields
        .into_iter()
        .filter(|(action, _)| model.allows(id, *action));
    let has_index = upsert_indexes(model, id)
        .into_iter()
        .any(|index| is_enum(&[index.to_owned()]));
    let upsert = format!(
        "upsert{name}(index: {name}_Index!, {}: {name}",
        input.trim_start_matches('(')
    );
    allowed
        .map(|(_, field)| field)
        .chain((has_index && !input.is_empty()).then_some(upsert))
        .collect()
}

fn new_fields(model: &Model, id: EntityId, is_nested: bool) -> Vec<String> {
    let entity = model.entity(id);
    let own = writable(entity, !is_nested).map(|it| {
        let mark = if is_required(it) { "!" } else { "" };
        format!("{}: {}{mark}", it.name, scalar(entity, &it.name, &it.kind))
    });
    let parts = model
        .parts(id)
        .filter(|(part, ..)| !new_fields(model, *part, true).is_empty());
    let parts = parts.map(|(part, _, name)| {
        format!("{name}: [{}!]", Names(&model.entity(part).name).input(true))
    });
    own.chain(parts).collect()
}

/// The lists of an object that some caller can read. Who creates an object gets its parts.
fn lists(model: &Model, id: EntityId) -> impl Iterator<Item = (&Entity, &str)> {
    model.inverses(id).filter_map(|(other, column, name)| {
        let is_part = model.entity(other).parent.as_ref() == Some(&column.name);
        (is_part || model.allows(other, Action::Read)).then(|| (model.entity(other), name))
    })
}

fn list_field(name: &str, of: Names<'_>) -> String {
    let [filter, sort, page] = ["Filter", "Sort", "Page"].map(|suffix| of.with(suffix));
    format!(
        "{name}(where: {filter}, sort: [{sort}!], limit: Int = {LIMIT_DEFAULT}, after: String): {page}!"
    )
}

/// The relation `customer` has its id in `customerId`.
fn field_name(name: &str, kind: &Kind) -> String {
    match kind {
        Kind::Reference { .. } => format!("{name}Id"),
        _ => name.to_owned(),
    }
}

fn scalar(entity: &Entity, name: &str, kind: &Kind) -> String {
    let scalar = match kind {
        Kind::Enum { values } if is_enum(values) => return Names(&entity.name).with(name),
        Kind::Text { .. } | Kind::Enum { .. } => "String",
        // `Int` has 32 bits.
        Kind::Int { min, max } if i32::try_from(*min).and(i32::try_from(*max)).is_ok() => "Int",
        Kind::Int { .. } => "Long",
        Kind::Decimal { .. } => "Decimal",
        Kind::Bool => "Boolean",
        Kind::Timestamp => "Timestamp",
        Kind::Date => "Date",
        Kind::Json { .. } => "JSON",
        Kind::List(item) => return format!("[{}!]", scalar(entity, name, item)),
        Kind::Uuid if name != System::Id.name() => "UUID",
        Kind::Uuid | Kind::Reference { .. } => "ID",
    };
    scalar.to_owned()
}

fn remote_scalar(kind: RemoteType) -> &'static str {
    match kind {
        RemoteType::Text => "String",
        RemoteType::Int => "Int",
        RemoteType::Float => "Float",
        RemoteType::Bool => "Boolean",
        RemoteType::Json => "JSON",
    }
}
