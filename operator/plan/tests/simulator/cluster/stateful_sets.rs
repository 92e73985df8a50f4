//! The controller that keeps the pods of each StatefulSet and their volume claims. Pods are created
//! in parallel and replaced one by one.

use k8s_openapi::api::apps::v1::{StatefulSet, StatefulSetSpec, StatefulSetStatus};
use orlop_plan::{Kind, Object};

use super::{
    Cluster, Task, at,
    pods::{active_pods, reference_to, template_key},
};
use crate::{
    api_server::{ApiServer, Body, Resource},
    seed::Dice,
};

const STATEFUL_SETS: Resource = Resource::Of(Kind::StatefulSet);
const CLAIMS: Resource = Resource::Of(Kind::PersistentVolumeClaim);
/// Interval of the attempts to create a pod, in milliseconds.
const RETRY: i64 = 4000;

impl Cluster {
    pub(super) fn sync_stateful_set(
        &mut self,
        api: &mut ApiServer,
        name: &str,
        now: i64,
        dice: &mut Dice,
    ) {
        let Some(stored) = api.get(STATEFUL_SETS, name).cloned() else {
            return;
        };
        if stored.body.is_terminating() {
            return;
        }
        let spec = spec_of(&stored.body);
        let mut is_complete = true;
        for ordinal in 0..spec.replicas.unwrap_or(1) {
            let pod = format!("{name}-{ordinal}");
            let has_volumes = keep_claims(api, &stored.body, &pod, now);
            if api.get(Resource::Pod, &pod).is_some() {
                continue;
            }
            if has_volumes && self.free_quota(api) > 0 {
                let template = (&stored.body, &spec.template);
                self.create_pod(api, pod, template, now, dice);
            } else {
                is_complete = false;
            }
        }
        if !is_complete {
            let task = Task::Sync(Kind::StatefulSet, name.to_owned());
            self.schedule(now, RETRY, task);
        }
        if let Some(outdated) = next_outdated_pod(api, &stored.body) {
            self.delete_pod(api, &outdated, now, dice);
        }
        update_status(api, name);
    }
}

fn spec_of(body: &Body) -> &StatefulSetSpec {
    body.stateful_set().unwrap().spec.as_ref().unwrap()
}

/// Creates the missing claims of a pod. They belong to the StatefulSet if its policy is to delete
/// them with it. Returns whether the pod can use them: claims of a deleted StatefulSet disappear.
fn keep_claims(api: &mut ApiServer, set: &Body, pod: &str, now: i64) -> bool {
    let spec = spec_of(set);
    let policy = spec.persistent_volume_claim_retention_policy.as_ref();
    let when_deleted = policy.and_then(|policy| policy.when_deleted.as_deref());
    let owner = (when_deleted == Some("Delete")).then(|| vec![reference_to(set)]);
    let mut is_usable = true;
    for template in spec.volume_claim_templates.iter().flatten() {
        let volume = template.metadata.name.as_deref().unwrap();
        let name = format!("{volume}-{pod}");
        let Some(existing) = api.get(CLAIMS, &name) else {
            let mut claim = template.clone();
            claim.metadata.name = Some(name);
            claim.metadata.owner_references.clone_from(&owner);
            let claim = Body::Object(Object::from(claim));
            api.create(claim, at(now)).unwrap();
            continue;
        };
        let is_left = existing.body.owners().any(|(_, _, uid)| uid != set.uid());
        if is_left {
            is_usable = false;
            continue;
        }
        api.edit(CLAIMS, &name, |claim| {
            claim.meta_mut().owner_references.clone_from(&owner);
        });
    }
    is_usable
}

/// The pod to replace next: the last one with another template, if all pods after it are ready.
fn next_outdated_pod(api: &ApiServer, set: &Body) -> Option<String> {
    let spec = spec_of(set);
    let template = template_key(&spec.template);
    let pods = active_pods(api, set.uid());
    for ordinal in (0..spec.replicas.unwrap_or(1)).rev() {
        let name = format!("{}-{ordinal}", set.name());
        let pod = pods.iter().find(|pod| pod.name == name)?;
        if pod.template != template {
            return Some(name);
        }
        if !pod.ready {
            return None;
        }
    }
    None
}

fn update_status(api: &mut ApiServer, name: &str) {
    let stored = api.get(STATEFUL_SETS, name).unwrap().clone();
    let StatefulSet {
        metadata, status, ..
    } = stored.body.stateful_set().unwrap();
    let template = template_key(&spec_of(&stored.body).template);
    let pods = active_pods(api, stored.body.uid());
    let updated = pods.iter().filter(|pod| pod.template == template);
    let (updated, ready) = (updated.count(), pods.iter().filter(|pod| pod.ready).count());
    let last = status.as_ref().and_then(|it| it.current_revision.clone());
    let is_replaced = updated == pods.len() && ready == pods.len();
    let count = |count: usize| i32::try_from(count).unwrap();
    let status = StatefulSetStatus {
        observed_generation: metadata.generation,
        replicas: count(pods.len()),
        ready_replicas: Some(count(ready)),
        updated_replicas: Some(count(updated)),
        current_revision: last.filter(|_| !is_replaced).or(Some(template.clone())),
        update_revision: Some(template),
        ..StatefulSetStatus::default()
    };
    api.edit(STATEFUL_SETS, name, |body| {
        body.stateful_set_mut().unwrap().status = Some(status);
    });
}
