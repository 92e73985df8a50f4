//! Makes a definition smaller before it is installed.
//!
//! `kubectl apply` stores a whole object in an annotation, and all annotations together can have
//! 256 KiB. A definition cannot refer to a type, so it repeats types such as `env` in full, and their
//! descriptions are a large part of its size.

use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::{
    CustomResourceDefinition, JSONSchemaProps, JSONSchemaPropsOrArray, JSONSchemaPropsOrBool,
};

/// Bytes of descriptions below which a repeated field keeps them, because the reference to the other
/// place would save little.
const DESCRIPTIONS_BYTES_MIN: usize = 90;
/// The field that users know best. Its types keep their descriptions.
const FIRST: &str = "services";

/// The largest kind, and the kinds of its components whose descriptions it does not repeat.
const APPLICATION: &str = "appplatforms";
const COMPONENTS: [&str; 5] = [
    "appservices",
    "brokertiers",
    "cachetiers",
    "databasetiers",
    "workerpools",
];

/// The definitions of all kinds, in which each type and field is described once. A repetition says
/// where, so that `kubectl explain` still leads to every description. Nothing changes for validation.
#[must_use]
pub fn compact_definitions() -> Vec<CustomResourceDefinition> {
    let mut definitions = crate::definitions();
    let mut ordered: Vec<_> = definitions.iter_mut().collect();
    ordered.sort_by_key(|it| it.spec.names.plural == APPLICATION);
    let mut of_components = Vec::new();
    for definition in ordered {
        let plural = definition.spec.names.plural.as_str();
        let mut described = Vec::new();
        let others = if plural == APPLICATION {
            &of_components[..]
        } else {
            &[]
        };
        let schemas = definition.spec.versions.iter_mut();
        for schema in schemas.filter_map(|it| it.schema.as_mut()?.open_api_v3_schema.as_mut()) {
            describe_once(schema, plural, others, &mut described);
        }
        if COMPONENTS.contains(&plural) {
            of_components.extend(described);
        }
    }
    definitions
}

/// A field whose descriptions stay.
struct Described {
    path: String,
    own: String,
    /// The descriptions of all fields below.
    below: String,
}

/// `others` are fields of other kinds. The recursion ends because no type contains itself.
fn describe_once(
    schema: &mut JSONSchemaProps,
    path: &str,
    others: &[Described],
    described: &mut Vec<Described>,
) {
    let mut fields: Vec<_> = fields(schema).collect();
    fields.sort_by_key(|(name, _)| *name != FIRST);
    for (name, field) in fields {
        drop_description_of_values(field);
        let (path, mut undescribed) = (format!("{path}.{name}"), field.clone());
        let below = take_descriptions(&mut undescribed);
        let own = field.description.clone().unwrap_or_default();
        let others = if name == FIRST { &[] } else { others };
        let same_type = || {
            described
                .iter()
                .chain(others)
                .filter(|it| it.below == below)
        };
        let same_field = same_type().find(|it| it.own == own);
        let reference = match (same_field, same_type().next()) {
            (Some(first), _) if own.len() + below.len() >= DESCRIPTIONS_BYTES_MIN => {
                format!("See `{}`.", first.path)
            }
            (_, Some(first)) if below.len() >= DESCRIPTIONS_BYTES_MIN => {
                format!("{own} Fields: see `{}`.", first.path)
            }
            _ => {
                describe_once(field, &path, others, described);
                described.push(Described { path, own, below });
                continue;
            }
        };
        undescribed.description = Some(reference);
        *field = undescribed;
    }
}

/// Removes the descriptions of all fields below, and returns them with the names of the fields.
fn take_descriptions(schema: &mut JSONSchemaProps) -> String {
    let mut text = String::new();
    for (name, field) in fields(schema) {
        drop_description_of_values(field);
        text.push_str(name);
        text.push_str(&field.description.take().unwrap_or_default());
        text.push_str(&take_descriptions(field));
    }
    text
}

/// The description of a map says what its values are.
fn drop_description_of_values(field: &mut JSONSchemaProps) {
    if let Some(JSONSchemaPropsOrBool::Schema(values)) = &mut field.additional_properties {
        values.description = None;
    }
}

/// Fields of an object, or of the items of a list.
fn fields(schema: &mut JSONSchemaProps) -> impl Iterator<Item = (&String, &mut JSONSchemaProps)> {
    let properties = match &mut schema.items {
        Some(JSONSchemaPropsOrArray::Schema(items)) => &mut items.properties,
        _ => &mut schema.properties,
    };
    properties.iter_mut().flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn root(definition: &CustomResourceDefinition) -> JSONSchemaProps {
        let schema = definition.spec.versions[0].schema.clone();
        schema.unwrap().open_api_v3_schema.unwrap()
    }

    type Roots = std::collections::BTreeMap<String, JSONSchemaProps>;

    fn roots(definitions: &[CustomResourceDefinition]) -> Roots {
        let named = |it: &CustomResourceDefinition| (it.spec.names.plural.clone(), root(it));
        definitions.iter().map(named).collect()
    }

    /// The description that a user finds by following the references. A path starts with the kind.
    fn explain(roots: &mut Roots, path: &[&str]) -> String {
        let mut schema = roots.get_mut(path[0]).unwrap();
        for (index, name) in path.iter().enumerate().skip(1) {
            schema = fields(schema).find(|(it, _)| it == name).unwrap().1;
            let own = schema.description.clone().unwrap();
            let of_fields = own
                .split_once(" Fields: see `")
                .filter(|_| index + 1 < path.len());
            if let Some(other) = own.strip_prefix("See `").or(of_fields.map(|it| it.1)) {
                let other = other.trim_end_matches("`.").split('.');
                let path: Vec<_> = other.chain(path[index + 1..].iter().copied()).collect();
                return explain(roots, &path);
            }
        }
        schema.description.clone().unwrap()
    }

    fn assert_described(full: &mut JSONSchemaProps, path: &[&str], compact: &mut Roots) {
        for (name, field) in fields(full) {
            let path = [path, &[name.as_str()]].concat();
            let found = explain(compact, &path);
            assert!(
                found.starts_with(field.description.as_ref().unwrap()),
                "{path:?}: {found}"
            );
            assert_described(field, &path, compact);
        }
    }

    #[test]
    fn every_description_can_be_found_and_nothing_else_changes() {
        let mut compact = roots(&compact_definitions());
        for (plural, mut full) in roots(&crate::definitions()) {
            assert_described(&mut full, &[&plural], &mut compact);
            let mut small = compact[&plural].clone();
            take_descriptions(&mut full);
            take_descriptions(&mut small);
            assert_eq!(small, full);
        }
    }

    /// A tenth of the 256 KiB is left, for example for the annotations of other tools.
    #[test]
    fn every_definition_fits_into_the_annotation_of_kubectl() {
        for definition in compact_definitions() {
            let size = serde_json::to_string(&definition).unwrap().len();
            assert!(size < 230_000, "{:?}: {size}", definition.metadata.name);
        }
    }
}
