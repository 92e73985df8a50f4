//! Each API of an application has a schema of its own in its database.
//!
//! The schema is named after the API. So a renamed API would start with empty tables and without users, and the
//! application waits until `schema` says whether that is meant.

use orlop_contract::types::changes::{self, Change};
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
        observed.children.iter().find_map(|child| {
            let old = api_of(child).filter(|old| child.metadata().deletion_timestamp.is_none() && old.database == application.object_name(&new.api.database))?;
            let old_name = child.metadata().name.as_deref()?.strip_prefix(&application.object_name(""))?;
            let (kept, schema) = (old.schema(old_name), new.api.schema(&new.name));
            if kept == schema {
                let (path, question) = changes::between(&old.types, &new.api.types).into_iter().find_map(Change::into_question)?;
                return Some(Invalid::in_spec(&format!("apis[{}].{path}", new.name), &question));
            }
            let shares_a_table = old.types.iter().any(|former| new.api.types.iter().any(|declared| declared.table() == former.table()));
            let is_removed = declared.iter().all(|api| api.api.schema(&api.name) != kept);
            (new.api.schema.is_none() && is_removed && shares_a_table).then(|| {
                Invalid::in_spec(
                    &format!("apis[{}].schema", new.name),
                    &format!(
                        "must be set, because '{}' looks like the removed '{old_name}': `{kept}` keeps its tables, and `{schema}` starts with empty ones",
                        new.name
                    ),
                )
            })
        })
    })
}

fn api_of(object: &Object) -> Option<&Api> {
    match object {
        Object::AppService(service) => service.spec.api.as_ref(),
        _ => None,
    }
}
