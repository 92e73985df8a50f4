//! Restarts and lost volumes, compared with a plan.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, ensure};
use k8s_openapi::api::core::v1::{PersistentVolumeClaim, Pod};
use kube::{ResourceExt as _, api::ListParams};
use orlop_suites::TestNamespace;
use serde_json::Value;

use super::items;

/// Changes that end all pods of a component.
const ENDS_PODS: [&str; 4] = ["deleted", "released", "replaced", "restarted"];

/// The pods and claims that are not being deleted.
pub(super) struct Running {
    /// By the name of their component in a plan. A pod is its UID with the number of its restarts.
    pods: BTreeMap<String, BTreeSet<(String, i32)>>,
    /// Names by UID.
    claims: BTreeMap<String, String>,
}

/// What has happened between two states.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Effects {
    pub(super) writes: usize,
    /// Components whose pods have all ended.
    pub(super) restarts: usize,
    pub(super) destroyed: usize,
}

impl Running {
    pub(super) async fn read(namespace: &TestNamespace) -> Result<Self> {
        let all = ListParams::default();
        let mut pods: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for pod in namespace.api::<Pod>().list(&all).await? {
            let label = |name: &str| pod.labels().get(name).cloned().unwrap_or_default();
            let component = [
                label("app.kubernetes.io/part-of"),
                label("app.kubernetes.io/name"),
            ];
            let containers = pod
                .status
                .iter()
                .flat_map(|it| it.container_statuses.iter().flatten());
            let restarts = containers.map(|it| it.restart_count).sum();
            if pod.metadata.deletion_timestamp.is_none() {
                let of_component = pods.entry(component.join("-")).or_default();
                of_component.insert((pod.uid().unwrap_or_default(), restarts));
            }
        }
        let claims = namespace.api::<PersistentVolumeClaim>().list(&all).await?;
        let claims = claims.into_iter();
        let claims = claims.filter(|claim| claim.metadata.deletion_timestamp.is_none());
        let claims = claims.map(|claim| (claim.uid().unwrap_or_default(), claim.name_any()));
        Ok(Self {
            pods,
            claims: claims.collect(),
        })
    }

    /// Checks that exactly the announced pods and claims are gone in the later state.
    pub(super) fn compare(&self, later: &Self, plan: &Value) -> Result<Effects> {
        let mut restarts = 0;
        for (name, before) in &self.pods {
            let left = later.pods.get(name);
            let left = left.map_or(0, |after| before.intersection(after).count());
            let component = items(&plan["components"]).find(|it| it["name"] == **name);
            let component = component.unwrap_or(&Value::Null);
            let announced = match (
                component["change"].as_str(),
                component["replicas"]["to"].as_u64(),
            ) {
                (Some(change), _) if ENDS_PODS.contains(&change) => 0,
                (_, Some(replicas)) => before.len().min(replicas.try_into()?),
                _ => before.len(),
            };
            ensure!(
                left == announced,
                "{left} of {before:?} are left of {name}: {component}"
            );
            restarts += usize::from(left == 0);
        }
        let gone = self
            .claims
            .iter()
            .filter(|(uid, _)| !later.claims.contains_key(*uid));
        let gone: BTreeSet<_> = gone.map(|(_, name)| name.as_str()).collect();
        let destroyed = items(&plan["components"]).flat_map(|it| items(&it["data"]["destroyed"]));
        let destroyed: BTreeSet<_> = destroyed.filter_map(Value::as_str).collect();
        ensure!(
            gone == destroyed,
            "{gone:?} are gone instead of {destroyed:?}"
        );
        Ok(Effects {
            writes: 0,
            restarts,
            destroyed: gone.len(),
        })
    }
}
