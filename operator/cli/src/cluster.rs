//! Connects to a cluster and reads its objects.

use std::{fmt::Debug, future::Future, time::Duration};

use anyhow::{Context as _, anyhow};
use kube::{
    Api, Client, Config,
    api::{DynamicObject, ListParams},
    config::{KubeConfigOptions, Kubeconfig},
    core::{ApiResource, GroupVersionKind, Status},
};
use serde::de::DeserializeOwned;

use crate::{
    Failure,
    args::Connection,
    object::{AnyObject, StoredObject},
    proxy::ProxyVariables,
    report::Report,
};

/// Longest wait for an answer of the API server. It is short, because a user waits.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// Objects in one answer of the API server, as for kubectl. So each answer arrives within [`REQUEST_TIMEOUT`].
const PAGE_OBJECTS: u32 = 500;
/// Most objects of one kind in a list, which is held in memory. A fleet of 3,000 applications has about a tenth.
const LIST_OBJECTS_MAX: usize = 100_000;
/// Most failed reads in a row, twice a second: half a minute, in which an API server can restart.
const FAILED_READS_MAX: u32 = 60;
const READ_INTERVAL: Duration = Duration::from_millis(500);

const NO_CLUSTER: &str = "failed to find a cluster: name one with --kubeconfig and --context";

/// A connection, and the namespace in which names are looked up.
#[derive(Clone)]
pub(crate) struct Cluster {
    client: Client,
    namespace: String,
}

/// Namespaces in which objects are searched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    Namespace,
    All,
}

impl Cluster {
    pub(crate) async fn connect(connection: &Connection) -> anyhow::Result<Self> {
        Self::new(connection, Some(REQUEST_TIMEOUT)).await
    }

    /// A connection for forwarded sessions, which can be idle for hours. The caller must limit the
    /// time of each request.
    pub(crate) async fn connect_for_sessions(connection: &Connection) -> anyhow::Result<Self> {
        Self::new(connection, None).await
    }

    async fn new(connection: &Connection, read_timeout: Option<Duration>) -> anyhow::Result<Self> {
        let options = KubeConfigOptions {
            context: connection.context.clone(),
            ..KubeConfigOptions::default()
        };
        let kubeconfig = match &connection.kubeconfig {
            Some(file) => Kubeconfig::read_from(file)
                .with_context(|| format!("failed to read {}", file.display()))?,
            None => Kubeconfig::read().context(NO_CLUSTER)?,
        };
        let has_own_proxy = has_own_proxy(&kubeconfig, options.context.as_ref());
        let config = Config::from_custom_kubeconfig(kubeconfig, &options).await;
        let mut config = config.context(NO_CLUSTER)?;
        if !has_own_proxy {
            config.proxy_url = ProxyVariables::read().proxy_for(&config.cluster_url)?;
        }
        config.connect_timeout = Some(REQUEST_TIMEOUT);
        config.read_timeout = read_timeout;
        let namespace = connection.namespace.clone();
        let namespace = namespace.unwrap_or_else(|| config.default_namespace.clone());
        let client = Client::try_from(config).context("failed to set up the connection")?;
        Ok(Self { client, namespace })
    }

    pub(crate) fn client(&self) -> Client {
        self.client.clone()
    }

    pub(crate) fn namespace(&self) -> &str {
        &self.namespace
    }

    /// The same connection for another namespace.
    pub(crate) fn in_namespace(&self, namespace: &str) -> Self {
        Self {
            client: self.client(),
            namespace: namespace.to_owned(),
        }
    }

    /// Reads the services and worker pools of a namespace. Their status says which revision serves.
    pub(crate) async fn released(&self, namespace: &str) -> anyhow::Result<Vec<Report>> {
        let mut reports = Vec::new();
        for kind in AnyObject::RELEASED {
            let api = self.api(kind, namespace);
            let objects = list(kind, &api, &ListParams::default()).await?;
            reports.extend(objects.iter().map(StoredObject::report));
        }
        Ok(reports)
    }

    /// Reads all objects, ordered by kind, namespace and name.
    pub(crate) async fn find(&self, scope: Scope) -> anyhow::Result<Vec<StoredObject>> {
        let mut objects = Vec::new();
        for kind in AnyObject::KINDS {
            let api = match scope {
                Scope::Namespace => self.api(kind, &self.namespace),
                Scope::All => Api::all_with(self.client(), &resource(kind)),
            };
            match list(kind, &api, &ListParams::default()).await {
                Err(error) if error.downcast_ref().is_some_and(|it| lacks_kind(kind, it)) => (),
                listed => objects.extend(listed?),
            }
        }
        Ok(objects)
    }

    /// Reads the objects of one kind in the namespace that have these labels.
    pub(crate) async fn labelled(
        &self,
        kind: &str,
        selector: &str,
    ) -> anyhow::Result<Vec<StoredObject>> {
        let api = self.api(kind, &self.namespace);
        list(kind, &api, &ListParams::default().labels(selector)).await
    }

    /// Reads the object of this name. If several kinds have one, the first kind wins.
    pub(crate) async fn named(&self, name: &str) -> anyhow::Result<StoredObject> {
        for kind in AnyObject::KINDS {
            if let Some(object) = self.get(kind, name, &self.namespace).await? {
                return Ok(object);
            }
        }
        Err(anyhow!(
            "there is no {} '{name}' in the namespace {}",
            AnyObject::KINDS.join(" or "),
            self.namespace
        ))
    }

    /// Returns the object, if it exists.
    pub(crate) async fn get(
        &self,
        kind: &str,
        name: &str,
        namespace: &str,
    ) -> anyhow::Result<Option<StoredObject>> {
        let found = self.api(kind, namespace).get_opt(name).await;
        let found =
            found.with_context(|| format!("failed to read {kind}/{name} in {namespace}"))?;
        found
            .map(|object| StoredObject::new(kind, object))
            .transpose()
    }

    /// Returns the API of one of Orlop's kinds.
    pub(crate) fn api(&self, kind: &str, namespace: &str) -> Api<DynamicObject> {
        Api::namespaced_with(self.client(), namespace, &resource(kind))
    }
}

async fn list(
    kind: &str,
    api: &Api<DynamicObject>,
    params: &ListParams,
) -> anyhow::Result<Vec<StoredObject>> {
    let listed = list_all(api, params).await;
    let listed = listed.with_context(|| format!("failed to list {}", resource(kind).plural))?;
    let objects = listed.into_iter();
    objects
        .map(|object| StoredObject::new(kind, object))
        .collect()
}

/// Reads all pages of a list, or refuses it as soon as it is known to exceed [`LIST_OBJECTS_MAX`].
pub(crate) async fn list_all<K>(api: &Api<K>, params: &ListParams) -> kube::Result<Vec<K>>
where
    K: Clone + Debug + DeserializeOwned,
{
    let (mut params, mut objects) = (params.clone().limit(PAGE_OBJECTS), Vec::new());
    loop {
        let page = api.list(&params).await?;
        objects.extend(page.items);
        // The API server counts the remaining objects only for a list without a selector.
        let remaining = page.metadata.remaining_item_count.unwrap_or_default();
        if objects.len() + usize::try_from(remaining).unwrap_or_default() > LIST_OBJECTS_MAX {
            let message = format!(
                "there are more than {LIST_OBJECTS_MAX}, which is the most that orlop reads at once"
            );
            let status = Status::failure(&message, "RequestEntityTooLarge").with_code(413);
            return Err(kube::Error::Api(status.boxed()));
        }
        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok(objects);
        }
    }
}

fn resource(kind: &str) -> ApiResource {
    let plural = AnyObject::plural(kind).unwrap_or_default();
    let gvk = GroupVersionKind::gvk(orlop_crds::GROUP, orlop_crds::VERSION, kind);
    ApiResource::from_gvk_with_plural(&gvk, &plural)
}

/// Whether a list has failed because the installation is older than the kind. It has no definition of
/// the kind then, and its roles do not allow the list.
pub(crate) fn lacks_kind(kind: &str, error: &kube::Error) -> bool {
    let is_refused = matches!(error, kube::Error::Api(status) if matches!(status.code, 403 | 404));
    is_refused && (AnyObject::TASKS.contains(&kind) || kind == "EnvironmentNamespace")
}

/// Reads something again after a pause. A restart of the API server does not end a wait.
pub(crate) async fn read_again<T>(read: impl AsyncFn() -> anyhow::Result<T>) -> anyhow::Result<T> {
    let mut failures = 0;
    loop {
        tokio::time::sleep(READ_INTERVAL).await;
        match read().await {
            Err(error) if !is_permanent(&error) && failures < FAILED_READS_MAX => failures += 1,
            result => return result,
        }
    }
}

/// Whether another read fails as well: the object is gone, or the user may not read it.
fn is_permanent(error: &anyhow::Error) -> bool {
    match error.downcast_ref::<kube::Error>() {
        Some(kube::Error::Api(status)) => (400..500).contains(&status.code) && status.code != 429,
        Some(_) => false,
        None => error
            .downcast_ref::<std::io::Error>()
            .is_none_or(|error| error.kind() != std::io::ErrorKind::TimedOut),
    }
}

/// Runs a verb that needs a cluster. Ctrl-C ends it.
pub(crate) fn block_on<T>(verb: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    // Two threads: one for the verb, one for the connections that run beside it.
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(2)
        .enable_all()
        .build()
        .context("failed to start")?;
    runtime.block_on(verb)
}

/// Whether the cluster of the context has a `proxy-url`.
fn has_own_proxy(kubeconfig: &Kubeconfig, context: Option<&String>) -> bool {
    let name = context.or(kubeconfig.current_context.as_ref());
    let context = kubeconfig.contexts.iter().find(|it| Some(&it.name) == name);
    let name = context.and_then(|it| Some(&it.context.as_ref()?.cluster));
    let cluster = kubeconfig.clusters.iter().find(|it| Some(&it.name) == name);
    let proxy = cluster.and_then(|it| it.cluster.as_ref()?.proxy_url.as_ref());
    proxy.is_some_and(|proxy| !proxy.is_empty())
}
