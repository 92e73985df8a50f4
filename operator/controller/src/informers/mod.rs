//! Watched objects in memory.
//!
//! There is one watch for each kind. It keeps only what a pass reads: all objects of Orlop's kinds,
//! all Namespaces and ResourceQuotas, and of the other kinds the objects with Orlop's label. Secrets and
//! PersistentVolumeClaims are not watched.
//!
//! With several operators, each keeps only the objects of [its own namespaces](division).
//!
//! Each change [wakes](wake_ups) the objects that it affects.

mod backoff;
mod digest;
pub(crate) mod division;
mod kept;
mod queues;
mod store;
mod wake_ups;
mod watch;

use std::{fmt::Debug, sync::Arc};

use futures::{FutureExt as _, future::BoxFuture};
use k8s_openapi::api::{
    apps::v1::{ControllerRevision, Deployment, StatefulSet},
    autoscaling::v2::HorizontalPodAutoscaler,
    batch::v1::{CronJob, Job},
    core::v1::{ConfigMap, LimitRange, Namespace, Pod, ResourceQuota, Service, ServiceAccount},
    discovery::v1::EndpointSlice,
    networking::v1::{Ingress, NetworkPolicy},
    policy::v1::PodDisruptionBudget,
    rbac::v1::{Role, RoleBinding},
};
use kube::Resource;
use orlop_crds::{
    AppPlatform, AppService, Backup, BrokerTier, CacheTier, DatabaseTier, Environment,
    EnvironmentNamespace, Restore, WorkerPool,
};
use orlop_plan::{Kind, Neighbour, Object, Owner};
use serde::{Serialize, de::DeserializeOwned};
use tokio::{sync::watch as channel, task::JoinSet};

pub(crate) use self::{
    digest::Digest,
    division::{Division, Share, Turn},
    queues::Queues,
    store::Store,
    watch::LIFETIME as WATCH_LIFETIME,
};
use self::{
    wake_ups::{
        child_changed, config_map_changed, kept_field_changed, namespace_changed, primary_changed,
        quota_changed,
    },
    watch::{Selection, Watch, strip_autoscaler, strip_pod},
};
use crate::{controller::Context, key::ObjectKey};

/// A watched kind.
pub(crate) trait Watched:
    Resource<DynamicType = ()> + Clone + Debug + Serialize + DeserializeOwned + Send + Sync + 'static
{
    fn store(informers: &Informers) -> &Store<Self>;
}

/// Declares [`Informers`] with one store for each watched kind.
macro_rules! informers {
    // Called with the kinds of Orlop: adds those of Kubernetes.
    ($($own:ident),*) => {
        informers! {
            objects: $($own,)* ConfigMap, ControllerRevision, CronJob, Deployment, HorizontalPodAutoscaler,
                Ingress, Job, LimitRange, Namespace, NetworkPolicy, PodDisruptionBudget, ResourceQuota, Role,
                RoleBinding, Service, ServiceAccount, StatefulSet;
            others: EndpointSlice, Pod;
        }
    };
    (objects: $($object:ident),*; others: $($other:ident),*;) => {
        /// The last received objects of all watched kinds.
        #[derive(Debug, Default)]
        #[allow(non_snake_case, reason = "each field has the name of its kind")]
        pub(crate) struct Informers {
            pub(crate) division: Division,
            $($object: Store<$object>,)*
            $($other: Store<$other>,)*
        }

        $(impl Watched for $object {
            fn store(informers: &Informers) -> &Store<Self> {
                &informers.$object
            }
        })*

        $(impl Watched for $other {
            fn store(informers: &Informers) -> &Store<Self> {
                &informers.$other
            }
        })*

        impl Informers {
            /// `None` for kinds that are not watched.
            fn objects(&self, kind: Kind) -> Option<&dyn Objects> {
                match kind {
                    $(Kind::$object => Some(&self.$object),)*
                    Kind::PersistentVolumeClaim | Kind::Secret => None,
                }
            }
        }
    };
}
orlop_crds::for_each_kind!(informers);

/// A store of one of the kinds in [`Kind`].
trait Objects {
    fn object(&self, key: &ObjectKey) -> Option<Object>;
    fn of_owner(&self, owner: &Owner<'_>) -> Vec<Object>;
    fn has_received(&self, namespace: &str, version: u64) -> bool;
}

impl<T: Watched + Into<Object>> Objects for Store<T> {
    fn object(&self, key: &ObjectKey) -> Option<Object> {
        self.get(key).map(Arc::unwrap_or_clone).map(T::into)
    }

    fn of_owner(&self, owner: &Owner<'_>) -> Vec<Object> {
        let objects = Self::of_owner(self, owner).into_iter();
        objects.map(Arc::unwrap_or_clone).map(T::into).collect()
    }

    fn has_received(&self, namespace: &str, version: u64) -> bool {
        Self::has_received(self, namespace, version)
    }
}

impl Informers {
    pub(crate) fn new(share: Share) -> Self {
        Self {
            division: Division::new(share),
            ..Self::default()
        }
    }

    pub(crate) fn store<T: Watched>(&self) -> &Store<T> {
        T::store(self)
    }

    pub(crate) fn get(&self, kind: Kind, key: &ObjectKey) -> Option<Object> {
        self.objects(kind)?.object(key)
    }

    /// Objects of this kind whose labels or references name the owner.
    pub(crate) fn of_owner(&self, kind: Kind, owner: &Owner<'_>) -> Vec<Object> {
        let objects = self.objects(kind);
        objects.map_or_default(|objects| objects.of_owner(owner))
    }

    /// Whether all changes of this kind in the namespace up to this version have been received.
    pub(crate) fn has_received(&self, kind: Kind, namespace: &str, version: u64) -> bool {
        let objects = self.objects(kind);
        objects.is_none_or(|objects| objects.has_received(namespace, version))
    }

    /// The digests of all objects of Orlop, or of those in one namespace.
    pub(crate) fn digests(&self, namespace: Option<&str>) -> Vec<Arc<Digest>> {
        let mut all = Vec::new();
        macro_rules! add {
            ($($kind:ident),*) => {
                $(all.extend(self.store::<$kind>().digests(namespace));)*
            };
        }
        orlop_crds::for_each_kind!(add);
        all
    }

    /// All objects of Orlop in the namespace.
    pub(crate) fn neighbours(&self, namespace: &str) -> Vec<Neighbour> {
        let digests = self.digests(Some(namespace)).into_iter();
        digests.map(|digest| digest.neighbour.clone()).collect()
    }

    /// Whether the object with this UID is deleted or being deleted.
    pub(crate) fn is_gone(&self, kind: Kind, key: &ObjectKey, uid: &str) -> bool {
        self.get(kind, key).is_none_or(|object| {
            let metadata = object.metadata();
            metadata.uid.as_deref() != Some(uid) || metadata.deletion_timestamp.is_some()
        })
    }
}

/// The running watches.
pub(crate) struct Watches {
    listed: Vec<channel::Receiver<bool>>,
    tasks: JoinSet<()>,
    has_environments: bool,
    /// With several operators, the other watches wait for the first list of the Namespaces. Before it they
    /// would keep the objects of the whole cluster.
    has_namespaces: Option<channel::Receiver<bool>>,
}

impl Watches {
    /// Starts one watch for each kind, or one for each kind and namespace if namespaces are given.
    pub(crate) fn start(context: &Context, namespaces: &[String], has_environments: bool) -> Self {
        let mut watches = Self {
            listed: Vec::new(),
            tasks: JoinSet::new(),
            has_environments,
            has_namespaces: None,
        };
        let watch = Watch::new(context, None, Selection::All, namespace_changed);
        if context.informers.division.is_divided() {
            watches.has_namespaces = Some(watch.listed());
            watches.listed.push(watch.listed());
            watches.tasks.spawn(watch.run());
        } else {
            watches.spawn(watch);
        }
        if namespaces.is_empty() {
            watches.start_in(context, None);
        }
        for namespace in namespaces {
            watches.start_in(context, Some(namespace));
        }
        watches
    }

    fn start_in(&mut self, context: &Context, namespace: Option<&str>) {
        macro_rules! primary {
            ($($kind:ident),*) => {
                $(self.spawn(Watch::<$kind>::new(context, namespace, Selection::All, primary_changed));)*
            };
        }
        orlop_crds::for_each_kind!(primary);

        let quotas = Watch::<ResourceQuota>::new(context, namespace, Selection::All, quota_changed);
        self.spawn(quotas);
        let autoscalers = Watch::<HorizontalPodAutoscaler>::new(
            context,
            namespace,
            Selection::Managed,
            kept_field_changed,
        );
        self.spawn(autoscalers.stripped(strip_autoscaler));
        let pods = Watch::<Pod>::new(context, namespace, Selection::Managed, kept_field_changed);
        self.spawn(pods.stripped(strip_pod));
        self.spawn(Watch::new(
            context,
            namespace,
            Selection::Managed,
            config_map_changed,
        ));

        self.start_children::<ControllerRevision>(context, namespace);
        self.start_children::<CronJob>(context, namespace);
        self.start_children::<Deployment>(context, namespace);
        // An EndpointSlice has the labels of its Service.
        self.start_children::<EndpointSlice>(context, namespace);
        self.start_children::<Ingress>(context, namespace);
        self.start_children::<Job>(context, namespace);
        self.start_children::<LimitRange>(context, namespace);
        self.start_children::<NetworkPolicy>(context, namespace);
        self.start_children::<PodDisruptionBudget>(context, namespace);
        self.start_children::<Role>(context, namespace);
        self.start_children::<RoleBinding>(context, namespace);
        self.start_children::<Service>(context, namespace);
        self.start_children::<ServiceAccount>(context, namespace);
        self.start_children::<StatefulSet>(context, namespace);
    }

    fn start_children<T: Watched>(&mut self, context: &Context, namespace: Option<&str>) {
        let watch = Watch::<T>::new(context, namespace, Selection::Managed, child_changed);
        self.spawn(watch);
    }

    fn spawn<T: Watched>(&mut self, watch: Watch<T>) {
        let kind = Kind::parse(&T::kind(&()));
        if !self.has_environments && kind.is_some_and(Kind::is_only_for_environments) {
            return;
        }
        self.listed.push(watch.listed());
        let has_namespaces = self.has_namespaces.clone();
        self.tasks.spawn(async move {
            if let Some(listed) = has_namespaces {
                is_listed(listed).await;
            }
            watch.run().await;
        });
    }

    /// Waits until all kinds have been listed.
    pub(crate) fn synced(&self) -> BoxFuture<'static, ()> {
        let listed = self.listed.clone();
        async move {
            for listed in listed {
                is_listed(listed).await;
            }
        }
        .boxed()
    }

    /// Waits until a watch ends. Watches end only by a bug.
    pub(crate) async fn ended(&mut self) {
        self.tasks.join_next().await;
    }
}

/// Waits for the first list of a watch.
async fn is_listed(mut listed: channel::Receiver<bool>) {
    // The sender is gone if the watch has ended. `Watches::ended` reports that.
    if listed.wait_for(|listed| *listed).await.is_err() {
        std::future::pending::<()>().await;
    }
}
