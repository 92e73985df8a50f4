//! What a change of an API does to its tables. The database is not read, so this follows from the specs alone.

use orlop_contract::types::changes::{self, Change, Effect};
use orlop_crds::Api;
use orlop_plan::{Object, labels};

use super::namespace::label;

/// The changes after which all data stays visible.
pub(super) fn notes(before: Option<&Object>, after: Option<&Object>) -> Vec<String> {
    let changes = between(before, after).into_iter();
    let harmless = changes.filter(|change| change.effect == Effect::Harmless);
    harmless.map(|change| change.description).collect()
}

/// The changes that hide data, or that the API may refuse. The operator itself reports those that look like a rename.
pub(super) fn warnings(before: Option<&Object>, after: Option<&Object>) -> Vec<String> {
    let changes = between(before, after).into_iter();
    let risky =
        changes.filter(|change| matches!(change.effect, Effect::Hides | Effect::MayBeRefused));
    risky.map(|change| change.description).collect()
}

fn between(before: Option<&Object>, after: Option<&Object>) -> Vec<Change> {
    let Some((old, schema)) = before.and_then(api_and_schema) else {
        return Vec::new();
    };
    let place = format!(
        "the tables in schema `{schema}` of '{}' keep their rows",
        old.database
    );
    let (effect, description) = match after.and_then(api_and_schema) {
        Some((new, new_schema)) if new.database == old.database && new_schema == schema => {
            return changes::between(&old.types, &new.types);
        }
        Some((new, new_schema)) => (
            Effect::Hides,
            format!(
                "{place}, which are not copied to schema `{new_schema}` of '{}'",
                new.database
            ),
        ),
        None => (
            Effect::Harmless,
            format!("{place} while that database exists"),
        ),
    };
    vec![Change {
        effect,
        description,
    }]
}

fn api_and_schema(object: &Object) -> Option<(&Api, String)> {
    let Object::AppService(service) = object else {
        return None;
    };
    let api = service.spec.api.as_ref()?;
    let component = label(object, labels::NAME).or(service.metadata.name.as_deref())?;
    Some((api, api.schema(component)))
}
