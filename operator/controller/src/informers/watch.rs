//! The watch of one kind.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use futures::{StreamExt as _, stream::BoxStream};
use http::StatusCode;
use k8s_openapi::{
    api::{
        autoscaling::v2::{
            HorizontalPodAutoscaler, HorizontalPodAutoscalerCondition,
            HorizontalPodAutoscalerStatus,
        },
        core::v1::{Pod, PodSpec},
    },
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use kube::{
    Api,
    api::DynamicObject,
    runtime::{
        WatchStreamExt as _,
        watcher::{
            self,
            Error::{InitialListFailed, WatchStartFailed},
            Event, watcher,
        },
    },
};
use orlop_plan::{Kind, labels};
use tokio::sync::watch as channel;

use super::{
    Informers, Queues, Watched,
    backoff::WatchBackoff,
    store::{Change, Entry},
};
use crate::{
    controller::Context,
    error_chain::ErrorChain,
    key::ObjectKey,
    metrics::{KindLabel, Metrics},
    untyped,
};

/// Objects in a page of the first list. A page of large pods has less than one megabyte.
const PAGE: u32 = 100;
/// Time after which a watch is renewed from its last version. A connection that ended without
/// notice is replaced then, so no change is missed for longer.
pub(crate) const LIFETIME: Duration = Duration::from_mins(1);

/// Which objects of a kind are watched.
#[derive(Clone, Copy, Debug)]
pub(super) enum Selection {
    All,
    /// Objects with the label of the operator.
    Managed,
}

pub(super) struct Watch<T: 'static> {
    api: Api<DynamicObject>,
    namespace: Option<String>,
    selection: Selection,
    informers: Arc<Informers>,
    queues: Arc<Queues>,
    on_change: fn(&Change<T>, &Informers, &Queues),
    strip: fn(&mut T),
    metrics: Metrics,
    listed: channel::Sender<bool>,
}

/// The pages of a list that have arrived.
struct List<T> {
    entries: Vec<Arc<Entry<T>>>,
    /// The namespaces of other operators that had objects.
    left_out: BTreeSet<String>,
}

impl<T> Default for List<T> {
    fn default() -> Self {
        Self {
            entries: Vec::new(),
            left_out: BTreeSet::new(),
        }
    }
}

impl<T: Watched> Watch<T> {
    pub(super) fn new(
        context: &Context,
        namespace: Option<&str>,
        selection: Selection,
        on_change: fn(&Change<T>, &Informers, &Queues),
    ) -> Self {
        let Context {
            client,
            informers,
            queues,
            metrics,
            ..
        } = context;
        let is_cluster_scoped = Kind::parse(&T::kind(&())).is_some_and(Kind::is_cluster_scoped);
        let watched = namespace.filter(|_| !is_cluster_scoped);
        Self {
            api: untyped::api_of::<T>(client, watched.unwrap_or_default()),
            namespace: namespace.map(str::to_owned),
            selection,
            informers: Arc::clone(informers),
            queues: Arc::clone(queues),
            on_change,
            strip: |_| (),
            metrics: metrics.clone(),
            listed: channel::Sender::new(false),
        }
    }

    /// Removes fields that are not kept in memory.
    pub(super) fn stripped(self, strip: fn(&mut T)) -> Self {
        Self { strip, ..self }
    }

    /// Becomes true after the first list.
    pub(super) fn listed(&self) -> channel::Receiver<bool> {
        self.listed.subscribe()
    }

    /// Watches without end.
    pub(super) async fn run(self) {
        let mut stream = events(self.api.clone(), self.selection);
        let mut moves = self.informers.division.moves();
        let mut list = Some(List::default());
        loop {
            let event = tokio::select! {
                event = stream.next() => event,
                // A list is not interrupted, so that it ends although many namespaces move.
                Ok(()) = moves.changed(), if list.is_none() => {
                    self.drop_other_namespaces();
                    if self.informers.division.needs_list::<T>() {
                        stream = events(self.api.clone(), self.selection);
                        list = Some(List::default());
                    }
                    continue;
                }
            };
            match event {
                Some(Ok(Event::Init)) => list = Some(List::default()),
                Some(Ok(Event::InitApply(object))) => {
                    self.add(object, list.get_or_insert_default());
                }
                Some(Ok(Event::InitDone)) => self.replace(list.take().unwrap_or_default()),
                Some(Ok(Event::Apply(object))) => self.apply(object),
                Some(Ok(Event::Delete(object))) => self.remove(&object),
                Some(Err(error)) => self.failed(&error),
                None => return,
            }
        }
    }

    fn add(&self, listed: DynamicObject, list: &mut List<T>) {
        let namespace = listed.metadata.namespace.as_deref().unwrap_or_default();
        if self.informers.division.leaves_out::<T>(namespace) {
            list.left_out.insert(namespace.to_owned());
        } else if let Some(object) = self.decoded(listed) {
            list.entries.push(T::store(&self.informers).listed(object));
        }
    }

    fn replace(&self, List { entries, left_out }: List<T>) {
        let store = T::store(&self.informers);
        for change in store.replace(self.namespace.as_deref(), entries) {
            self.changed(&change);
        }
        self.informers.division.listed::<T>(left_out);
        self.listed.send_replace(true);
    }

    fn drop_other_namespaces(&self) {
        let store = T::store(&self.informers);
        for namespace in store.namespaces() {
            if self.informers.division.leaves_out::<T>(&namespace) {
                for change in store.replace(Some(&namespace), Vec::new()) {
                    self.changed(&change);
                }
            }
        }
    }

    fn apply(&self, object: DynamicObject) {
        let key = ObjectKey::of(&object.metadata);
        if self.informers.division.leaves_out::<T>(&key.namespace) {
            return;
        }
        let store = T::store(&self.informers);
        let change = match self.decoded(object) {
            Some(object) => store.apply(object),
            // Its state is unknown until it can be read again.
            None => store.forget(&key),
        };
        self.changed(&change);
    }

    fn remove(&self, object: &DynamicObject) {
        self.changed(&T::store(&self.informers).remove(&object.metadata));
    }

    fn changed(&self, change: &Change<T>) {
        (self.on_change)(change, &self.informers, &self.queues);
    }

    fn decoded(&self, mut object: DynamicObject) -> Option<T> {
        object.metadata.managed_fields = None;
        let key = ObjectKey::of(&object.metadata);
        let resource_version = object.metadata.resource_version.clone();
        match untyped::decode(object) {
            Ok(mut object) => {
                (self.strip)(&mut object);
                Some(object)
            }
            Err(error) => {
                self.metrics.undecodable.get_or_create(&Self::label()).inc();
                tracing::error!(
                    kind = %T::kind(&()),
                    object = %key,
                    resource_version,
                    %error,
                    "failed to read an object; it is ignored until it changes",
                );
                None
            }
        }
    }

    /// The stream starts again by itself after a delay.
    fn failed(&self, error: &watcher::Error) {
        if matches!(error, watcher::Error::WatchError(status) if status.code == StatusCode::GONE) {
            tracing::debug!(kind = %T::kind(&()), "the watch is too old and lists again");
            return;
        }
        self.metrics
            .watch_errors
            .get_or_create(&Self::label())
            .inc();
        // A 429 is usual right after an installation, until the API server has filled its cache of the kind.
        if let InitialListFailed(kube::Error::Api(status))
        | WatchStartFailed(kube::Error::Api(status)) = error
            && status.code == StatusCode::TOO_MANY_REQUESTS
        {
            let cause = &status.message;
            tracing::info!(kind = %T::kind(&()), cause, "the API server has asked a watch to come back later");
            return;
        }
        tracing::warn!(
            kind = %T::kind(&()),
            namespace = self.namespace,
            error = %ErrorChain(error),
            "failed to watch; check that the CustomResourceDefinitions are installed and that \
             the operator's role may list and watch this kind",
        );
    }

    fn label() -> KindLabel {
        KindLabel {
            kind: T::kind(&()).into_owned(),
        }
    }
}

/// The stream is the same for all kinds, so that it is compiled once.
fn events(
    api: Api<DynamicObject>,
    selection: Selection,
) -> BoxStream<'static, watcher::Result<Event<DynamicObject>>> {
    let config = watcher::Config::default().page_size(PAGE);
    let config = config.timeout(u32::try_from(LIFETIME.as_secs()).unwrap_or(u32::MAX));
    let config = match selection {
        Selection::All => config,
        Selection::Managed => config.labels(&format!("{}={}", labels::MANAGED_BY, labels::ORLOP)),
    };
    watcher(api, config).backoff(WatchBackoff::new()).boxed()
}

/// Keeps the identity, the labels, the node and the status of a pod.
pub(super) fn strip_pod(pod: &mut Pod) {
    let metadata = std::mem::take(&mut pod.metadata);
    pod.metadata = ObjectMeta {
        name: metadata.name,
        namespace: metadata.namespace,
        uid: metadata.uid,
        resource_version: metadata.resource_version,
        creation_timestamp: metadata.creation_timestamp,
        deletion_timestamp: metadata.deletion_timestamp,
        labels: metadata.labels,
        ..ObjectMeta::default()
    };
    let node_name = pod.spec.take().and_then(|spec| spec.node_name);
    pod.spec = node_name.map(|name| PodSpec {
        node_name: Some(name),
        ..PodSpec::default()
    });
}

/// Keeps the spec, the desired replicas and whether the autoscaler is active. The rest of the
/// status is written every few seconds.
pub(super) fn strip_autoscaler(autoscaler: &mut HorizontalPodAutoscaler) {
    let Some(status) = autoscaler.status.take() else {
        return;
    };
    let conditions = status.conditions.into_iter().flatten();
    let active = conditions.filter(|condition| condition.type_ == "ScalingActive");
    let without_messages = active.map(|condition| HorizontalPodAutoscalerCondition {
        message: None,
        ..condition
    });
    autoscaler.status = Some(HorizontalPodAutoscalerStatus {
        conditions: Some(without_messages.collect()),
        desired_replicas: status.desired_replicas,
        ..HorizontalPodAutoscalerStatus::default()
    });
}

#[cfg(test)]
mod tests;
