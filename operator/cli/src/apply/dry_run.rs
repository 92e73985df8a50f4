//! Dry runs of an apply, and the update that replaces an apply which empties an object.
//!
//! If an apply removes the last field of an object or the last item of a list, the API server stores
//! `null` instead of the empty value, and then refuses that. So a dry run keeps the content, this
//! program removes it from the result, and an update stores the result. The spec changes in one
//! write: a spec between the old and the new one could start a release.

use anyhow::Context as _;
use kube::{
    Api,
    api::{DynamicObject, Patch, PatchParams, PostParams},
};
use serde_json::Value;

use super::{Applied, CONFLICTS_MAX, UPDATE_MANAGER, omitted, ownership};
use crate::cluster::Cluster;

/// The stored object, and the owners of its fields.
#[derive(Default)]
struct Live {
    object: Value,
    own: Value,
    others: Value,
    /// Managers whose fields an apply takes over first.
    former: Vec<String>,
}

impl Applied<'_> {
    /// Returns the object that an apply would store. Fails if the apply would fail.
    pub(super) async fn dry_run(&self, cluster: &Cluster, force: bool) -> anyhow::Result<Value> {
        let api = cluster.api(self.kind(), &self.namespace);
        let parameters = PostParams {
            dry_run: true,
            ..update_parameters()
        };
        self.update(&api, force, &parameters).await
    }

    /// Stores the manifest by an update if it empties an object or a list. Returns whether it does.
    pub(super) async fn remove_emptied(
        &self,
        api: &Api<DynamicObject>,
        force: bool,
    ) -> anyhow::Result<bool> {
        let is_emptied = self.filled(&self.live(api).await?) != self.body();
        if is_emptied {
            self.update(api, force, &update_parameters()).await?;
        }
        Ok(is_emptied)
    }

    /// Makes a dry run of the apply. If its result has fields that must be removed, sends an update
    /// without them.
    async fn update(
        &self,
        api: &Api<DynamicObject>,
        force: bool,
        parameters: &PostParams,
    ) -> anyhow::Result<Value> {
        let mut conflicts = 0;
        loop {
            let live = self.live(api).await?;
            let apply = super::parameters(self.manager, force);
            let merged = merged(api, &self.filled(&live), apply, &live.former).await;
            let merged = serde_json::to_value(merged.map_err(|error| self.refusal(error))?)?;
            let mut object = merged.clone();
            omitted::remove(&mut object, &self.body(), &live.own, &live.others);
            if object == merged {
                return Ok(merged);
            }
            let object = serde_json::from_value(object)?;
            match api.replace(self.manifest.name(), parameters, &object).await {
                Ok(stored) => return Ok(serde_json::to_value(stored)?),
                Err(kube::Error::Api(status))
                    if status.is_conflict() && conflicts < CONFLICTS_MAX =>
                {
                    conflicts += 1;
                }
                Err(error) => {
                    let failed = format!("failed to apply {} in {}", self.title(), self.namespace);
                    return Err(error).context(failed);
                }
            }
        }
    }

    /// The manifest with the live content of the objects and lists that it empties.
    fn filled(&self, live: &Live) -> Value {
        let mut body = self.body();
        if let Some(spec) = body.get_mut("spec") {
            omitted::fill_emptied(spec, &live.object["spec"], &live.own["f:spec"]);
        }
        body
    }

    async fn live(&self, api: &Api<DynamicObject>) -> anyhow::Result<Live> {
        let stored = api.get_opt(self.manifest.name()).await;
        let stored = stored.with_context(|| format!("failed to read {}", self.title()))?;
        let Some(stored) = stored else {
            return Ok(Live::default());
        };
        let managed = stored.metadata.managed_fields.unwrap_or_default();
        let (own, others) = ownership::own_and_other_fields(&managed, self.manager);
        let former = ownership::former_managers(&managed).into_iter();
        Ok(Live {
            object: stored.data,
            own,
            others,
            former: former.map(str::to_owned).collect(),
        })
    }
}

/// Result of a dry run. It has the conflicts of a real apply: those with the `former` managers do not
/// count, because their fields are taken over first.
pub(super) async fn merged(
    api: &Api<DynamicObject>,
    body: &Value,
    parameters: PatchParams,
    former: &[String],
) -> kube::Result<DynamicObject> {
    let name = body["metadata"]["name"].as_str().unwrap_or_default();
    let (parameters, patch) = (parameters.dry_run(), Patch::Apply(body));
    match api.patch(name, &parameters, &patch).await {
        Err(error) if is_conflict_only_with(&error, former) => {
            api.patch(name, &parameters.force(), &patch).await
        }
        result => result,
    }
}

/// Whether the API server refuses an object because its namespace does not exist.
pub(super) fn lacks_namespace(error: &kube::Error) -> bool {
    matches!(error, kube::Error::Api(status)
        if status.code == 404 && status.details.as_ref().is_some_and(|it| it.kind == "namespaces"))
}

fn update_parameters() -> PostParams {
    PostParams {
        dry_run: false,
        field_manager: Some(UPDATE_MANAGER.to_owned()),
    }
}

/// The API server reports one cause for each field: `conflict with "MANAGER" using VERSION`.
fn is_conflict_only_with(error: &kube::Error, managers: &[String]) -> bool {
    let kube::Error::Api(status) = error else {
        return false;
    };
    let causes = status.details.iter().flat_map(|details| &details.causes);
    let mut causes = causes.peekable();
    status.is_conflict()
        && causes.peek().is_some()
        && causes.all(|cause| {
            let manager = cause.message.split('"').nth(1);
            managers.iter().any(|it| Some(it.as_str()) == manager)
        })
}
