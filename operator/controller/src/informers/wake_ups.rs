//! Adds the objects that a change affects to the queues.

use std::sync::Arc;

use k8s_openapi::api::core::v1::{ConfigMap, Namespace, ResourceQuota};
use kube::Resource;
use orlop_crds::{AppPlatform, EnvironmentNamespace};
use orlop_plan::{Kind, ObjectName};

use super::{Digest, Informers, Queues, Turn, store::Change};
use crate::{key::ObjectKey, kinds::Primary};

/// Wakes the owners before and after the change. An object that loses its labels looks deleted to
/// the watch, so the owner before the change is needed.
pub(super) fn child_changed<T: Resource<DynamicType = ()>>(
    change: &Change<T>,
    _informers: &Informers,
    queues: &Queues,
) {
    for state in change.states() {
        queues.add_owners(state.meta());
    }
}

/// Wakes the owner only if a field changes that is kept. The status of an autoscaler is written
/// every few seconds, and so is an annotation on the pods of a database.
pub(super) fn kept_field_changed<T: Resource<DynamicType = ()> + Clone + PartialEq>(
    change: &Change<T>,
    informers: &Informers,
    queues: &Queues,
) {
    if differs_beside(change, &[]) {
        child_changed(change, informers, queues);
    }
}

/// Does not wake a database when Patroni only renews its lock or notes its position.
pub(super) fn config_map_changed(
    change: &Change<ConfigMap>,
    informers: &Informers,
    queues: &Queues,
) {
    if differs_beside(change, &["renewTime", "optime", "slots", "retain_slots"]) {
        child_changed(change, informers, queues);
    }
}

/// Whether more has changed than the resource version and these annotations.
fn differs_beside<T: Resource + Clone + PartialEq>(change: &Change<T>, ignored: &[&str]) -> bool {
    let content = |state: &Arc<T>| {
        let mut state = T::clone(state);
        let metadata = state.meta_mut();
        metadata.resource_version = None;
        if let Some(annotations) = &mut metadata.annotations {
            annotations.retain(|name, _| !ignored.contains(&name.as_str()));
        }
        state
    };
    change.before.as_ref().map(content) != change.after.as_ref().map(content)
}

/// Wakes the object itself, its AppPlatform and its target. A change of its spec or its readiness also wakes
/// the objects that refer to it, and a change of its flows those that write NetworkPolicies.
pub(super) fn primary_changed<K: Primary>(
    change: &Change<K>,
    informers: &Informers,
    queues: &Queues,
) {
    let Some(state) = change.states().next() else {
        return;
    };
    let key = ObjectKey::of(state.meta());
    child_changed(change, informers, queues);
    let both = change.before.as_deref().zip(change.after.as_deref());
    let is_ready = |state: &Option<Arc<K>>| state.as_deref().is_some_and(K::is_ready);
    if change.changes_spec()
        || both.is_some_and(|(before, after)| after.has_news_for_readers(before))
        || is_ready(&change.before) != is_ready(&change.after)
    {
        queues.add_readers(&key.namespace, &ObjectName::new(K::KIND, &key.name));
    }
    if let Some(ObjectName { kind, name }) = state.target() {
        queues.add((kind, ObjectKey::new(&key.namespace, &name)));
    }
    let neighbour = |state: &Option<Arc<K>>| state.as_deref().map(K::neighbour);
    if K::KIND == Kind::EnvironmentNamespace {
        if change.changes_spec() {
            // Its objects have other defaults and rules.
            wake_namespace(&key.namespace, informers, queues);
        }
    } else if neighbour(&change.before) != neighbour(&change.after) {
        let namespace = Some(key.namespace.as_str());
        let platforms = informers.store::<AppPlatform>().digests(namespace);
        let environments = informers.store::<EnvironmentNamespace>().digests(namespace);
        let all = platforms.into_iter().chain(environments);
        wake(all.filter(|digest| digest.needs_neighbours), queues);
    }
    queues.add((K::KIND, key));
}

/// Wakes all objects of the namespace, and each Environment that names it.
fn wake_namespace(namespace: &str, informers: &Informers, queues: &Queues) {
    wake(informers.digests(Some(namespace)), queues);
    queues.add_readers("", &ObjectName::new(Kind::EnvironmentNamespace, namespace));
}

/// Wakes each Environment that names the namespace, and its objects if it has moved between operators.
pub(super) fn namespace_changed(
    change: &Change<Namespace>,
    informers: &Informers,
    queues: &Queues,
) {
    let Some(name) = change
        .states()
        .find_map(|state| state.metadata.name.as_deref())
    else {
        return;
    };
    if informers.division.assign(name, change.after.as_deref()) {
        let is_own = informers.division.turn(name) != Turn::Other;
        tracing::info!(
            namespace = name,
            is_own,
            "the namespace has moved between operators"
        );
        wake_namespace(name, informers, queues);
    }
    queues.add_readers("", &ObjectName::new(Kind::Namespace, name));
}

/// Wakes the objects of the namespace whose release waits for quota, and the one that reports its use.
pub(super) fn quota_changed(
    change: &Change<ResourceQuota>,
    informers: &Informers,
    queues: &Queues,
) {
    let mut states = change.states();
    let Some(namespace) = states.find_map(|state| state.metadata.namespace.as_deref()) else {
        return;
    };
    let is_affected = |digest: &Arc<Digest>| {
        digest.waits_for_quota || digest.reader.0 == Kind::EnvironmentNamespace
    };
    let all = informers.digests(Some(namespace)).into_iter();
    wake(all.filter(is_affected), queues);
}

fn wake(digests: impl IntoIterator<Item = Arc<Digest>>, queues: &Queues) {
    for digest in digests {
        queues.add(digest.reader.clone());
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
    use orlop_crds::{AppPlatform, AppService};
    use orlop_plan::{Kind, labels};
    use serde_json::json;

    use super::*;
    use crate::{informers::watch::strip_autoscaler, metrics::Metrics};

    fn service(name: &str) -> AppService {
        serde_json::from_value(json!({
            "apiVersion": "orlop.dev/v1alpha1",
            "kind": "AppService",
            "metadata": {"namespace": "test", "name": name, "resourceVersion": "1"},
            "spec": {"image": "service:1", "port": 80},
        }))
        .unwrap()
    }

    /// Names of the objects that wait for a pass.
    async fn drain<K: Primary>(queues: &Queues) -> Vec<String> {
        let mut names = Vec::new();
        let queue = queues.of::<K>();
        while let Ok(Some(key)) =
            tokio::time::timeout(std::time::Duration::ZERO, queue.next()).await
        {
            queue.done(&key);
            names.push(key.name);
        }
        names.sort();
        names
    }

    #[tokio::test(start_paused = true)]
    async fn a_new_service_wakes_the_services_that_use_it() {
        let (informers, queues) = (Informers::default(), Queues::new(&Metrics::new()));
        let reader = |namespace: &str| (Kind::AppService, ObjectKey::new(namespace, "user"));
        let used = ObjectName::new(Kind::AppService, "used");
        queues.set_references(&reader("test"), vec![used.clone()]);
        queues.set_references(&reader("other"), vec![used]);
        let services = informers.store::<AppService>();
        let change = services.apply(service("used"));
        primary_changed(&change, &informers, &queues);
        assert_eq!(drain::<AppService>(&queues).await, ["used", "user"]);
        let change = services.apply(service("used"));
        primary_changed(&change, &informers, &queues);
        assert_eq!(drain::<AppService>(&queues).await, ["used"]);
        queues.set_references(&reader("test"), Vec::new());
        let change = services.remove(&service("used").metadata);
        primary_changed(&change, &informers, &queues);
        assert_eq!(drain::<AppService>(&queues).await, ["used"]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_quota_change_wakes_the_services_that_wait_for_quota() {
        let (informers, queues) = (Informers::default(), Queues::new(&Metrics::new()));
        let shortage = json!({
            "quota": "pods", "resource": "pods", "pods": 3, "needed": "3", "left": "1", "hard": "4"
        });
        let mut waiting = service("waiting");
        let status = serde_json::from_value(json!({"shortage": shortage}));
        waiting.status = Some(status.unwrap());
        informers.store::<AppService>().apply(waiting);
        informers.store::<AppService>().apply(service("running"));
        let quota = |namespace: &str| -> ResourceQuota {
            let metadata = json!({"namespace": namespace, "name": "pods", "resourceVersion": "1"});
            serde_json::from_value(json!({"metadata": metadata})).unwrap()
        };
        let change = informers.store().apply(quota("other"));
        quota_changed(&change, &informers, &queues);
        assert!(drain::<AppService>(&queues).await.is_empty());
        let change = informers.store().apply(quota("test"));
        quota_changed(&change, &informers, &queues);
        assert_eq!(drain::<AppService>(&queues).await, ["waiting"]);
    }

    #[tokio::test(start_paused = true)]
    async fn an_autoscaler_wakes_its_service_only_when_a_kept_field_changes() {
        let (informers, queues) = (Informers::default(), Queues::new(&Metrics::new()));
        let autoscaler = |version: u32, can_scale: &str, percent: u32| {
            let mut autoscaler: HorizontalPodAutoscaler = serde_json::from_value(json!({
                "metadata": {"namespace": "test", "name": "web", "resourceVersion": version.to_string(),
                    "labels": {labels::OWNER_KIND: "AppService", labels::OWNER_NAME: "web"}},
                "spec": {"maxReplicas": 5, "scaleTargetRef": {"kind": "Deployment", "name": "web-1"}},
                "status": {"desiredReplicas": 3, "conditions": [
                    {"type": "AbleToScale", "status": "True", "message": format!("{percent} %")},
                    {"type": "ScalingActive", "status": can_scale, "message": format!("{percent} %")},
                ]},
            }))
            .unwrap();
            strip_autoscaler(&mut autoscaler);
            autoscaler
        };
        let store = informers.store::<HorizontalPodAutoscaler>();
        let cases = [(1, "True", 10, 1), (2, "True", 20, 0), (3, "False", 20, 1)];
        for (version, can_scale, percent, woken) in cases {
            let change = store.apply(autoscaler(version, can_scale, percent));
            kept_field_changed(&change, &informers, &queues);
            let names = drain::<AppService>(&queues).await;
            assert_eq!(names.len(), woken, "version {version}");
        }
        assert!(store.has_received("test", 3));
    }

    #[tokio::test(start_paused = true)]
    async fn an_object_that_loses_its_labels_wakes_its_last_owner() {
        let (informers, queues) = (Informers::default(), Queues::new(&Metrics::new()));
        let mut child = service("shop-web");
        child.metadata.labels = Some(
            [
                (labels::OWNER_KIND, "AppPlatform"),
                (labels::OWNER_NAME, "shop"),
            ]
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .into(),
        );
        let services = informers.store::<AppService>();
        services.apply(child.clone());
        child.metadata.labels = None;
        let change = services.apply(child);
        primary_changed(&change, &informers, &queues);
        assert_eq!(drain::<AppPlatform>(&queues).await, ["shop"]);
    }
}
