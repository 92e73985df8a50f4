//! What a change of an API does to its tables. The database is not read, so this follows from the specs alone.
//!
//! The new spec is compared with the active revision, and not with the stored spec, which may have been refused.

use orlop_contract::{
    api::ApiConfig,
    types::changes::{self, Change, Effect},
};
use orlop_crds::Api;
use orlop_plan::{Object, labels};

use super::namespace::label;

pub(super) struct Tables(Vec<Change>);

impl Tables {
    /// `active`: the configuration of the revision that serves. `None` for other components than APIs.
    pub(super) fn new(
        active: Option<ApiConfig>,
        before: Option<&Object>,
        after: Option<&Object>,
    ) -> Self {
        let (Some(active), Some((old, _))) = (active, before.and_then(api_and_schema)) else {
            return Self(Vec::new());
        };
        let kept = format!(
            "the tables in schema `{}` of '{}' keep their rows",
            active.schema, old.database
        );
        let (effect, description) = match after.and_then(api_and_schema) {
            Some((new, schema)) if new.database == old.database && schema == active.schema => {
                return Self(changes::between(&active.types, &new.types));
            }
            Some((new, schema)) => (
                Effect::Hides,
                format!(
                    "{kept}, which are not copied to schema `{schema}` of '{}'",
                    new.database
                ),
            ),
            None => (
                Effect::Harmless,
                format!("{kept} while that database exists"),
            ),
        };
        Self(vec![Change {
            effect,
            description,
        }])
    }

    /// The changes after which all data stays visible.
    pub(super) fn notes(&self) -> Vec<String> {
        self.described(&[Effect::Harmless])
    }

    /// The changes that hide or show data, or that the API may refuse. The operator itself reports those that look like a rename.
    pub(super) fn warnings(&self) -> Vec<String> {
        self.described(&[Effect::Hides, Effect::Exposes, Effect::MayBeRefused])
    }

    fn described(&self, effects: &[Effect]) -> Vec<String> {
        let changes = self
            .0
            .iter()
            .filter(|change| effects.contains(&change.effect));
        changes.map(|change| change.description.clone()).collect()
    }
}

fn api_and_schema(object: &Object) -> Option<(&Api, String)> {
    let Object::AppService(service) = object else {
        return None;
    };
    let api = service.spec.api.as_ref()?;
    let component = label(object, labels::NAME).or(service.metadata.name.as_deref())?;
    Some((api, api.schema(component)))
}
