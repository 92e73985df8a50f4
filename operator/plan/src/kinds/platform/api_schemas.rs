//! Each API of an application has a schema of its own in its database.
//!
//! The schema is named after the API. So a renamed API would start with empty tables and without users, and the
//! application waits until `schema` says whether that is meant.

use orlop_contract::types::{
    Type,
    changes::{self, Change},
};
use orlop_crds::{Api, AppPlatformSpec};

use super::validate::ValidatedPlatform;
use crate::{Invalid, Kind, Object, Observed};

pub(super) fn validate(spec: &AppPlatformSpec) -> Result<(), Invalid> {
    for (at, api) in spec.apis.iter().enumerate() {
        let schema = api.api.schema(&api.name);
        let mut earlier = spec.apis[..at].iter();
        if let Some(other) = earlier.find(|other| {
            other.api.database == api.api.database && other.api.schema(&other.name) == schema
        }) {
            return Err(Invalid::in_spec(
                &format!("apis[{}].schema", api.name),
                &format!(
                    "must not be '{schema}', which has the tables of '{}'",
                    other.name
                ),
            ));
        }
    }
    Ok(())
}

/// Refuses a new API without `schema` while a similar one is removed: both use one database and share a table's name.
///
/// A new API that takes over the schema has no revision of its own to be compared with. So this also asks about its
/// renamed types and fields.
pub(super) fn unclear_rename(platform: &ValidatedPlatform, observed: &Observed) -> Option<Invalid> {
    let (application, declared) = (&platform.application, &platform.spec.apis);
    let exists = |name: &str| {
        observed
            .get(Kind::AppService, &application.object_name(name))
            .and_then(api_of)
            .is_some()
    };
    let mut added = declared.iter().filter(|new| !exists(&new.name));
    added.find_map(|new| {
        let database = application.object_name(&new.api.database);
        observed.children.iter().find_map(|child| {
            let metadata = child.metadata();
            let old = api_of(child).filter(|old| old.database == database)?;
            let name = metadata.name.as_deref()?;
            let name = name.strip_prefix(&application.object_name(""))?;
            let question = question(&platform.spec, (name, old), (&new.name, &new.api));
            question.filter(|_| metadata.deletion_timestamp.is_none())
        })
    })
}

/// What is unclear about a new API beside one that runs on the same database. Each comes with its name.
fn question(
    spec: &AppPlatformSpec,
    (old_name, old): (&str, &Api),
    (name, new): (&str, &Api),
) -> Option<Invalid> {
    let (kept, schema) = (old.schema(old_name), new.schema(name));
    if kept == schema {
        let mut changes = changes::between(&old.types, &new.types).into_iter();
        let (path, question) = changes.find_map(Change::into_question)?;
        return Some(Invalid::in_spec(&format!("apis[{name}].{path}"), &question));
    }
    let has_table = |former: &Type| {
        new.types
            .iter()
            .any(|declared| declared.table() == former.table())
    };
    let is_removed = spec
        .apis
        .iter()
        .all(|api| api.api.schema(&api.name) != kept);
    let message = format!(
        "must be set, because '{name}' looks like the removed '{old_name}': `{kept}` keeps its tables, and `{schema}` starts with empty ones"
    );
    (new.schema.is_none() && is_removed && old.types.iter().any(has_table))
        .then(|| Invalid::in_spec(&format!("apis[{name}].schema"), &message))
}

fn api_of(object: &Object) -> Option<&Api> {
    match object {
        Object::AppService(service) => service.spec.api.as_ref(),
        _ => None,
    }
}
