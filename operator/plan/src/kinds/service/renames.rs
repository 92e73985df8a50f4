//! A revision of an API waits if it looks like a rename that would hide stored data.
//!
//! For example, `hidden` becomes `isHidden`: all objects would get the default, and drafts would be public. Only the
//! user knows whether a new column is meant, and says so with `column`, `table` or `schema`. The same holds if a
//! removed name returns and would show its old data under other rules.

use orlop_contract::{
    api::ApiConfig,
    types::changes::{self, Change},
};

use super::{build, validate::ValidatedService};
use crate::{
    Invalid, Observed,
    kube::{labels, metadata::annotation},
    program::{revision::Revision, revision_template::Template},
};

pub(super) fn refusal(service: &ValidatedService, observed: &Observed) -> Option<Invalid> {
    let api = service.spec.api.as_ref()?;
    let active = Revision::parse(service.record.active_revision.as_deref()?)
        .filter(|active| *active != service.revision)?;
    let active = stored_config(&build::revision_name(&service.name, &active), observed)?;
    let schema = api.schema(&service.component);
    let names = observed
        .controller_revisions()
        .filter_map(|stored| stored.metadata.name.as_deref());
    let configs = names.filter_map(|name| stored_config(name, observed));
    let earlier: Vec<_> = configs.filter(|config| config.schema == schema).collect();
    // Types that were released before need no new answer, for example when a commit is reverted.
    if earlier.iter().any(|config| config.types == api.types) {
        return None;
    }
    if schema != active.schema {
        let message = format!(
            "must be set: `{}` keeps the tables of the API, and `{schema}` starts with other ones",
            active.schema
        );
        return api
            .schema
            .is_none()
            .then(|| Invalid::new("spec.api.schema", message));
    }
    let reuse = || {
        let earlier = earlier.iter().map(|config| config.types.as_slice());
        changes::reuse(earlier, &active.types, &api.types)?.into_question()
    };
    let mut changes = changes::between(&active.types, &api.types).into_iter();
    let (path, question) = changes.find_map(Change::into_question).or_else(reuse)?;
    Some(Invalid::new(format!("spec.api.{path}"), question))
}

/// The configuration of the revision with this name. `None` if it is no API.
fn stored_config(name: &str, observed: &Observed) -> Option<ApiConfig> {
    let template = Template::kept(name, observed).or_else(|| Template::running(name, observed))?;
    serde_json::from_str(annotation(
        template.pod.metadata.as_ref()?,
        labels::API_CONFIG,
    )?)
    .ok()
}
