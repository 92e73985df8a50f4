//! Rules that protect the data services: their data, their credentials and their pods.

use std::{collections::BTreeMap, sync::Arc};

use k8s_openapi::api::core::v1::PodTemplateSpec;
use orlop_plan::{Kind, Object, ObjectName};

use super::{AppliedWrite, RuleResult};
use crate::api_server::{Body, Resource, Stored};

const SECRETS: Resource = Resource::Of(Kind::Secret);

/// Pod template of each StatefulSet at its last write, by the UID of the StatefulSet.
#[derive(Clone, Debug, Default)]
pub(super) struct PodTemplates(BTreeMap<String, WrittenTemplate>);

/// A pod template with everything that may change it.
#[derive(Clone, Debug)]
struct WrittenTemplate {
    template: PodTemplateSpec,
    /// The owner, whose spec counts. A new owner may have adopted the StatefulSet.
    owner: Arc<Stored>,
    /// UID of the Secret with the credentials. A user may delete it.
    credentials: Option<String>,
}

impl PodTemplates {
    /// The pods of a data service restart only after a change of its spec, of its credentials or of
    /// the StatefulSet itself.
    pub(super) fn change_only_with_a_cause(
        &mut self,
        write: &AppliedWrite<'_>,
        applied: &Object,
    ) -> RuleResult {
        let ObjectName { kind, name } = applied.name();
        let Some(after) = write.api.get(Resource::Of(kind), &name) else {
            return Ok(());
        };
        let auth = format!("{}-auth", write.pass.name.name);
        let auth = write.api.get(SECRETS, &auth);
        let new = WrittenTemplate {
            template: template(&after.body),
            owner: Arc::clone(&write.pass.main),
            credentials: auth.map(|secret| secret.body.uid().to_owned()),
        };
        let last = self.0.insert(after.body.uid().to_owned(), new.clone());
        let before = write.before.as_ref().map(|stored| template(&stored.body));
        let (Some(last), Some(before)) = (last, before) else {
            return Ok(());
        };
        let has_cause = last.template != before
            || !last.owner.body.same_spec(&new.owner.body)
            || last.credentials != new.credentials;
        if new.template == before || has_cause {
            return Ok(());
        }
        Err(format!("the pods of {name} restart without a cause"))
    }
}

fn template(body: &Body) -> PodTemplateSpec {
    let spec = body.stateful_set().unwrap().spec.as_ref();
    spec.unwrap().template.clone()
}

/// A stored password never changes, since the data service and its clients use it.
pub(super) fn keeps_stored_passwords(write: &AppliedWrite<'_>, applied: &Object) -> RuleResult {
    let ObjectName { kind, name } = applied.name();
    if name.ends_with(crate::snapshot::AUTH_COPY) {
        // It follows the original, which a user may delete a second time.
        return Ok(());
    }
    let after = write.api.get(Resource::Of(kind), &name);
    let data = |body: &Body| body.secret().and_then(|secret| secret.data.clone());
    let before = write.before.as_ref().and_then(|stored| data(&stored.body));
    let after = after.and_then(|stored| data(&stored.body));
    let after = after.unwrap_or_default();
    let mut stored = before.iter().flatten();
    let is_changed =
        |(key, value): &(&String, _)| key.ends_with("password") && after.get(*key) != Some(*value);
    match stored.find(is_changed) {
        Some((key, _)) => Err(format!("the value of {key} in Secret/{name} has changed")),
        None => Ok(()),
    }
}

/// The operator deletes neither volumes nor the pods or the credentials of an existing data service.
pub(super) fn deletes_no_data(write: &AppliedWrite<'_>, deleted: &ObjectName) -> RuleResult {
    let holds_data = match deleted.kind {
        Kind::PersistentVolumeClaim | Kind::StatefulSet => true,
        Kind::Secret => deleted.name == format!("{}-auth", write.pass.name.name),
        _ => false,
    };
    if holds_data {
        return Err(format!("{} deletes {deleted}", write.pass.name));
    }
    Ok(())
}
