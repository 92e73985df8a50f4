//! What the operator knows about the cluster as a whole: its settings and the labels of its nodes.
//!
//! Nodes are listed and not watched. Each node writes its large status every few minutes, but their
//! labels rarely change, and a pass needs them only for pods that exist or that it creates.

use std::{sync::Arc, time::Duration};

use k8s_openapi::api::core::v1::Node;
use kube::{Api, Client, api::ListParams};
use orlop_plan::{Cluster, Nodes, Observed};
use tokio::{sync::Mutex, time::Instant};

use crate::{
    client::{CallError, call},
    error_chain::ErrorChain,
};

/// Age at which the next pass lists the nodes again.
const AGE_MAX: Duration = Duration::from_secs(30);
/// The same for a new object, because a cache keeps its choice of zones, and for a pod on an unknown node.
const FRESH_AGE_MAX: Duration = Duration::from_secs(3);
/// Nodes in one answer of the API server. Their metadata is about a megabyte.
const NODES_PER_PAGE: u32 = 250;

#[derive(Default)]
pub(crate) struct ClusterReader {
    /// The cluster without its nodes.
    settings: Cluster,
    /// Without a client, the nodes stay unknown.
    client: Option<Client>,
    /// The last list with its time. A pass waits while another one lists the nodes.
    listed: Mutex<Option<(Instant, Option<Arc<Nodes>>)>>,
}

impl ClusterReader {
    pub(crate) fn new(settings: Cluster, client: Client) -> Self {
        Self {
            settings,
            client: Some(client),
            listed: Mutex::default(),
        }
    }

    pub(crate) fn pull_secrets(&self) -> &[String] {
        &self.settings.pull_secrets
    }

    /// The cluster for a pass that has observed the children and the pods of its object.
    ///
    /// # Errors
    /// The nodes have never been listed. A cache would be created for the wrong number of zones.
    pub(crate) async fn read(&self, observed: &Observed) -> Result<Cluster, CallError> {
        let mut listed = self.listed.lock().await;
        let is_recent = |(at, nodes): &&(Instant, Option<Arc<Nodes>>)| {
            let specs = observed.pods.iter().filter_map(|it| it.spec.as_ref());
            let mut names = specs.filter_map(|it| it.node_name.as_ref());
            let needs_fresh = nodes.as_ref().is_some_and(|all| {
                observed.children.is_empty() || names.any(|name| !all.contains_key(name))
            });
            at.elapsed() < if needs_fresh { FRESH_AGE_MAX } else { AGE_MAX }
        };
        let nodes = match (listed.as_ref().filter(is_recent), &self.client) {
            (Some((_, nodes)), _) => nodes.clone(),
            (None, None) => None,
            (None, Some(client)) => {
                let nodes = match (list(client).await, listed.take()) {
                    (Ok(nodes), _) => nodes.map(Arc::new),
                    (Err(error), Some((_, earlier))) => {
                        tracing::warn!(error = %ErrorChain(&error), "failed to list the nodes");
                        earlier
                    }
                    (Err(error), None) => return Err(error),
                };
                listed.insert((Instant::now(), nodes)).1.clone()
            }
        };
        Ok(Cluster {
            nodes,
            ..self.settings.clone()
        })
    }
}

/// `None` if the operator may not list nodes, as with the chart's `operator.watchNamespaces`.
async fn list(client: &Client) -> Result<Option<Nodes>, CallError> {
    let api: Api<Node> = Api::all(client.clone());
    let mut parameters = ListParams::default().limit(NODES_PER_PAGE);
    let mut nodes = Nodes::new();
    loop {
        let allowed = async {
            match api.list_metadata(&parameters).await {
                Err(kube::Error::Api(status)) if status.is_forbidden() => Ok(None),
                page => page.map(Some),
            }
        };
        let Some(page) = call(allowed).await? else {
            return Ok(None);
        };
        let all = page.items.into_iter().map(|node| node.metadata);
        nodes.extend(all.filter_map(|it| Some((it.name?, it.labels.unwrap_or_default()))));
        match page.metadata.continue_.filter(|token| !token.is_empty()) {
            Some(token) => parameters = parameters.continue_token(&token),
            None => return Ok(Some(nodes)),
        }
    }
}
