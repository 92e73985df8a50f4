//! Polls the versions of the Secrets and ConfigMaps that a user has given to an object whose routine pass
//! is late. A new version causes a pass, as a new answer of a data service does.

use std::{
    fmt,
    hash::{Hash, Hasher},
    time::Duration,
};

use k8s_openapi::api::core::v1::{ConfigMap, Secret};
use kube::Client;
use orlop_plan::{Kind, Object, ObjectName, ReadFailure, Source, labels};

use super::{INTERVAL, Read};
use crate::{
    client::call,
    controller::Context,
    key::Reader,
    overload::Overload,
    pollers::{Last, Poll},
    untyped,
};

#[derive(Clone)]
pub(super) struct Given {
    namespace: String,
    names: Vec<ObjectName>,
    client: Client,
    overload: Overload,
}

impl Given {
    /// `None` if all that was read is Orlop's own.
    pub(super) fn among(context: &Context, (kind, key): &Reader, read: &Read) -> Option<Self> {
        // A ready data service lacks only Secrets that Orlop creates on demand. A program may have an optional one.
        let is_data_service = matches!(
            kind,
            Kind::BrokerTier | Kind::CacheTier | Kind::DatabaseTier
        );
        let is_given = |name: &&ObjectName| {
            let object = read.objects.iter().find(|object| object.name() == **name);
            matches!(name.kind, Kind::ConfigMap | Kind::Secret)
                // Every object reads these, and only asks whether they exist.
                && !context.cluster.pull_secrets().contains(&name.name)
                && object.map_or(!is_data_service, |object| !is_of_orlop(object))
        };
        let names: Vec<_> = read.names.iter().filter(is_given).cloned().collect();
        (!names.is_empty()).then(|| Self {
            namespace: key.namespace.clone(),
            names,
            client: context.client.clone(),
            overload: context.overload.clone(),
        })
    }

    fn identity(&self) -> (&str, &[ObjectName]) {
        (&self.namespace, &self.names)
    }
}

fn is_of_orlop(object: &Object) -> bool {
    let all = object.metadata().labels.as_ref();
    let manager = all.and_then(|all| all.get(labels::MANAGED_BY));
    manager.is_some_and(|manager| manager == labels::ORLOP)
}

impl Source for Given {
    /// The resource version of each. `None` if it does not exist.
    type Reading = Vec<Option<String>>;
}

impl Poll for Given {
    type Kept = ();

    const INTERVAL: Duration = INTERVAL;
    const TIMEOUT: Duration = Duration::from_mins(1);

    async fn read(
        &self,
        (): &mut (),
        _last: impl Last<Self::Reading>,
    ) -> Result<Self::Reading, ReadFailure> {
        self.overload.has_ended().await;
        let mut versions = Vec::new();
        for ObjectName { kind, name } in &self.names {
            let api = match kind {
                Kind::ConfigMap => untyped::api_of::<ConfigMap>(&self.client, &self.namespace),
                _ => untyped::api_of::<Secret>(&self.client, &self.namespace),
            };
            // The pass that a failure causes reports it.
            let found = call(api.get_metadata_opt(name)).await;
            let found = found.map_err(|error| ReadFailure::Failed(error.to_string()))?;
            versions.push(found.and_then(|object| object.metadata.resource_version));
        }
        Ok(versions)
    }
}

impl PartialEq for Given {
    fn eq(&self, other: &Self) -> bool {
        self.identity() == other.identity()
    }
}

impl Eq for Given {}

impl Hash for Given {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.identity().hash(state);
    }
}

impl fmt::Debug for Given {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.identity().fmt(f)
    }
}
