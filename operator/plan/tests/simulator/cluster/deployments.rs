//! The controller that keeps the pods of each Deployment.

use k8s_openapi::{
    api::apps::v1::{Deployment, DeploymentCondition, DeploymentStatus},
    apimachinery::pkg::util::intstr::IntOrString,
};
use orlop_plan::Kind;

use super::{
    Cluster, DEPLOYMENTS, Task,
    pods::{active_pods, template_key},
};
use crate::{api_server::ApiServer, seed::Dice};

impl Cluster {
    /// Creates and deletes pods, then updates the status.
    pub(super) fn sync_deployment(
        &mut self,
        api: &mut ApiServer,
        name: &str,
        now: i64,
        dice: &mut Dice,
    ) {
        let Some(stored) = api.get(DEPLOYMENTS, name).cloned() else {
            return;
        };
        let deployment = stored.body.deployment().unwrap();
        if stored.body.is_terminating() {
            return;
        }
        let desired = desired_replicas(deployment);
        let template = &deployment.spec.as_ref().unwrap().template;
        let key = template_key(template);
        let pods = active_pods(api, stored.body.uid());
        let (new, old): (Vec<_>, Vec<_>) = pods.into_iter().partition(|pod| pod.template == key);
        // With `minReadySeconds`, new pods do not count as available yet.
        let waits_for_new = deployment.spec.as_ref().unwrap().min_ready_seconds > Some(0);
        let available = new.iter().filter(|_| !waits_for_new).chain(&old);
        let ready = available.filter(|pod| pod.ready).count();

        let (surge, unavailable) = if old.is_empty() {
            (0, 0)
        } else {
            surge_and_unavailable(deployment, desired)
        };
        let allowed = (desired + surge).saturating_sub(new.len() + old.len());
        let missing = desired.saturating_sub(new.len()).min(allowed);
        let created = missing.min(self.free_quota(api));
        for _ in 0..created {
            let pod = format!("{name}-{}", self.created_pods + 1);
            self.create_pod(api, pod, (&stored.body, template), now, dice);
        }
        if created < missing {
            self.schedule(now, 4000, Task::Sync(Kind::Deployment, name.to_owned()));
        }
        let mut candidates: Vec<_> = new.iter().collect();
        candidates.sort_by_key(|pod| pod.ready);
        let surplus = new.len().saturating_sub(desired);
        let mut deleted: Vec<String> = candidates
            .iter()
            .take(surplus)
            .map(|pod| pod.name.clone())
            .collect();
        // Old pods that are not ready are deleted at once, ready ones only if enough others are
        // ready.
        let spare = ready.saturating_sub(desired.saturating_sub(unavailable));
        deleted.extend(
            old.iter()
                .filter(|pod| !pod.ready)
                .map(|pod| pod.name.clone()),
        );
        deleted.extend(
            old.iter()
                .filter(|pod| pod.ready)
                .take(spare)
                .map(|pod| pod.name.clone()),
        );
        for pod in deleted {
            self.delete_pod(api, &pod, now, dice);
        }
        update_status(api, name, created < missing);
    }
}

/// `maxSurge` and `maxUnavailable` as numbers of pods.
fn surge_and_unavailable(deployment: &Deployment, desired: usize) -> (usize, usize) {
    let strategy = deployment.spec.as_ref().unwrap().strategy.as_ref();
    let rolling = strategy.and_then(|strategy| strategy.rolling_update.as_ref());
    let (surge, unavailable) = rolling.map_or((None, None), |rolling| {
        (rolling.max_surge.as_ref(), rolling.max_unavailable.as_ref())
    });
    let count = |of: Option<&IntOrString>| match of {
        None => 0,
        Some(IntOrString::Int(number)) => usize::try_from(*number).unwrap(),
        Some(IntOrString::String(percent)) => {
            let percent: usize = percent.trim_end_matches('%').parse().unwrap();
            (desired * percent).div_ceil(100)
        }
    };
    (count(surge), count(unavailable))
}

fn update_status(api: &mut ApiServer, name: &str, quota_exceeded: bool) {
    let stored = api.get(DEPLOYMENTS, name).unwrap().clone();
    let deployment = stored.body.deployment().unwrap();
    let desired = desired_replicas(deployment);
    let template = template_key(&deployment.spec.as_ref().unwrap().template);
    let pods = active_pods(api, stored.body.uid());
    let ready = pods.iter().filter(|pod| pod.ready).count();
    let updated = pods.iter().filter(|pod| pod.template == template).count();
    let complete = updated == desired && pods.len() == desired && ready == desired;
    let last = deployment.status.clone().unwrap_or_default();
    let was_complete = last.updated_replicas == last.replicas
        && last
            .conditions
            .iter()
            .flatten()
            .any(|c| c.reason.as_deref() == Some("NewReplicaSetAvailable"));
    let reason = if complete || (was_complete && updated == pods.len()) {
        "NewReplicaSetAvailable"
    } else {
        "ReplicaSetUpdated"
    };
    let condition = |kind: &str, reason: &str, message: &str| DeploymentCondition {
        type_: kind.to_owned(),
        status: "True".to_owned(),
        reason: Some(reason.to_owned()),
        message: Some(message.to_owned()),
        ..DeploymentCondition::default()
    };
    let mut conditions = vec![condition("Progressing", reason, "")];
    if quota_exceeded {
        let message =
            format!(r#"pods "{name}-x" is forbidden: exceeded quota: small, requested: pods=1"#);
        conditions.push(condition("ReplicaFailure", "FailedCreate", &message));
    }
    let count = |count: usize| i32::try_from(count).unwrap();
    let status = DeploymentStatus {
        observed_generation: deployment.metadata.generation,
        replicas: Some(count(pods.len())),
        ready_replicas: Some(count(ready)).filter(|ready| *ready > 0),
        available_replicas: Some(count(ready)).filter(|ready| *ready > 0),
        updated_replicas: Some(count(updated)),
        conditions: Some(conditions),
        ..DeploymentStatus::default()
    };
    api.edit(DEPLOYMENTS, name, |body| {
        body.deployment_mut().unwrap().status = Some(status);
    });
}

fn desired_replicas(deployment: &Deployment) -> usize {
    let replicas = deployment
        .spec
        .as_ref()
        .and_then(|spec| spec.replicas)
        .unwrap_or(1);
    usize::try_from(replicas).unwrap()
}
