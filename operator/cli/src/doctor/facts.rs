//! What `doctor` reads from a cluster.

use std::{collections::BTreeSet, fmt::Debug};

use anyhow::Context as _;
use k8s_openapi::api::{
    apps::v1::{DaemonSet, Deployment},
    authorization::v1::{ResourceAttributes, SubjectAccessReview, SubjectAccessReviewSpec},
    core::v1::{Namespace, Node, Pod, Secret},
    discovery::v1::EndpointSlice,
    networking::v1::NetworkPolicy,
    storage::v1::StorageClass,
};
use kube::{
    Api, Client, Resource, ResourceExt as _,
    api::{ListParams, PostParams},
};
use orlop_plan::labels;
use serde::de::DeserializeOwned;

use super::memory::{self, Memory};
use crate::{
    cluster::{Cluster, list_all},
    failure, installed,
};

/// The label of an operator's Deployment that names its release of the chart.
const HELM_RELEASE: &str = "app.kubernetes.io/instance";

/// A list is `None` if the user may not read it.
#[derive(Default)]
pub(super) struct Facts {
    /// For example `v1.33.4-eks-1234`.
    pub(super) version: String,
    pub(super) is_openshift: bool,
    /// The namespace of applications that is checked.
    pub(super) namespace: String,
    /// The additional operator that its label names.
    pub(super) served_by: Option<String>,
    pub(super) nodes: Option<Vec<Node>>,
    pub(super) storage_classes: Option<Vec<StorageClass>>,
    /// The DaemonSets of all namespaces. The network plugin is among them.
    pub(super) daemon_sets: Option<Vec<DaemonSet>>,
    /// The endpoints of the Service `kubernetes`.
    pub(super) api_servers: Option<Vec<EndpointSlice>>,
    pub(super) operators: Option<Vec<Deployment>>,
    /// The pods of the operators, and those that they have created in the namespace.
    pub(super) pods: Vec<Pod>,
    /// The policies in the namespace of applications.
    pub(super) policies: Option<Vec<NetworkPolicy>>,
    /// One entry for each pod of the operators that were [installed together](Self::installed_together).
    pub(super) memory: Vec<Memory>,
    /// The following facts are about the [operator of the namespace](Self::operator).
    pub(super) operator_namespace: Option<Namespace>,
    pub(super) operator_policies: Option<Vec<NetworkPolicy>>,
    pub(super) is_blind_to_nodes: bool,
    /// Its pull Secrets that the namespace of applications lacks.
    pub(super) missing_secrets: Vec<String>,
    /// The kinds that the user may not read.
    pub(super) forbidden: BTreeSet<String>,
}

impl Facts {
    pub(super) async fn read(cluster: &Cluster) -> anyhow::Result<Self> {
        let (client, namespace) = (cluster.client(), cluster.namespace());
        let version = client.apiserver_version().await;
        let version = version.context("failed to reach the API server")?;
        let groups = client.list_api_groups().await;
        let groups = groups.context("failed to list the API groups")?.groups;
        let mut facts = Self {
            version: version.git_version,
            is_openshift: groups.iter().any(|it| it.name == "security.openshift.io"),
            namespace: namespace.to_owned(),
            ..Self::default()
        };
        let of_operator = installed::selector();
        let managed = format!("{}={}", labels::MANAGED_BY, labels::ORLOP);
        let of_api = format!("{}=kubernetes", labels::SERVICE_NAME);
        let found = Api::<Namespace>::all(client.clone())
            .get_opt(namespace)
            .await;
        let found = facts.allowed::<Namespace, _>(found)?.flatten();
        facts.served_by = found.and_then(|found| found.labels().get(labels::SERVED_BY).cloned());
        facts.nodes = facts.list(Api::all(client.clone()), "").await?;
        facts.storage_classes = facts.list(Api::all(client.clone()), "").await?;
        facts.daemon_sets = facts.list(Api::all(client.clone()), "").await?;
        facts.api_servers = facts
            .list(Api::namespaced(client.clone(), "default"), &of_api)
            .await?;
        facts.operators = facts.list(Api::all(client.clone()), &of_operator).await?;
        facts.policies = facts
            .list(Api::namespaced(client.clone(), namespace), "")
            .await?;
        let operators = facts.list(Api::all(client.clone()), &of_operator).await?;
        let created = facts
            .list(Api::namespaced(client.clone(), namespace), &managed)
            .await?;
        facts.pods = operators.into_iter().chain(created).flatten().collect();
        if let Some(operator) = facts.operator().cloned() {
            facts.read_about(&operator, client).await?;
        }
        for operator in facts.installed_together() {
            facts.read_memory(&operator, cluster).await;
        }
        Ok(facts)
    }

    /// The operator that watches the namespace of applications.
    pub(super) fn operator(&self) -> Option<&Deployment> {
        let main = || installed::watching(self.operators.as_deref()?, &self.namespace);
        self.additional_operator().or_else(main)
    }

    pub(super) fn additional_operator(&self) -> Option<&Deployment> {
        installed::additional(self.operators.as_deref()?, self.served_by.as_deref()?)
    }

    /// The operator of the namespace, and the others from its release of the chart. Each matters to the
    /// namespace or to the one who runs the cluster: the main one has all Environments.
    pub(super) fn installed_together(&self) -> Vec<Deployment> {
        let release = |operator: &Deployment| {
            let instance = operator.labels().get(HELM_RELEASE).cloned();
            (operator.namespace(), instance)
        };
        let own = self.operator().map(release);
        let all = self.operators.iter().flatten();
        let together = all.filter(|operator| own == Some(release(operator)));
        together.cloned().collect()
    }

    async fn read_about(&mut self, operator: &Deployment, client: Client) -> anyhow::Result<()> {
        let own = operator.metadata.namespace.as_deref().unwrap_or_default();
        let namespace = Api::<Namespace>::all(client.clone()).get(own).await;
        self.operator_namespace = self.allowed::<Namespace, _>(namespace)?;
        self.operator_policies = self.list(Api::namespaced(client.clone(), own), "").await?;
        let secrets = Api::<Secret>::namespaced(client.clone(), &self.namespace);
        let names = installed::variable(operator, "ORLOP_IMAGE_PULL_SECRETS");
        for name in names.into_iter().flat_map(|names| names.split(',')) {
            let found = secrets.get_metadata_opt(name).await;
            if matches!(self.allowed::<Secret, _>(found)?, Some(None)) {
                self.missing_secrets.push(name.to_owned());
            }
        }
        let pod = operator
            .spec
            .as_ref()
            .and_then(|it| it.template.spec.as_ref());
        let account = pod.and_then(|it| it.service_account_name.as_deref());
        // A review is an answer, and nothing is stored.
        let review = SubjectAccessReview {
            spec: SubjectAccessReviewSpec {
                user: Some(format!(
                    "system:serviceaccount:{own}:{}",
                    account.unwrap_or("default")
                )),
                resource_attributes: Some(ResourceAttributes {
                    resource: Some("nodes".to_owned()),
                    verb: Some("list".to_owned()),
                    ..ResourceAttributes::default()
                }),
                ..SubjectAccessReviewSpec::default()
            },
            ..SubjectAccessReview::default()
        };
        let review = Api::all(client)
            .create(&PostParams::default(), &review)
            .await;
        let review = self.allowed::<SubjectAccessReview, _>(review)?;
        self.is_blind_to_nodes = review
            .and_then(|it| it.status)
            .is_some_and(|it| !it.allowed);
        Ok(())
    }

    /// A pod that does not answer is a finding, and does not end the other checks.
    async fn read_memory(&mut self, operator: &Deployment, cluster: &Cluster) {
        for pod in self.pods.iter().filter(|pod| is_of(pod, operator)) {
            let resident = if memory::runs(pod) {
                match memory::resident(pod, cluster).await {
                    Err(error) if is_forbidden(&error) => {
                        self.forbidden.insert("pods/portforward".to_owned());
                        None
                    }
                    answer => Some(answer.map_err(|error| failure::describe(&error))),
                }
            } else {
                None
            };
            self.memory.push(Memory {
                pod: pod.clone(),
                additional: installed::own_name(operator).map(str::to_owned),
                resident,
            });
        }
    }

    async fn list<K>(&mut self, api: Api<K>, selector: &str) -> anyhow::Result<Option<Vec<K>>>
    where
        K: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned,
    {
        let listed = list_all(&api, &ListParams::default().labels(selector)).await;
        self.allowed::<K, _>(listed)
    }

    /// `None` if the user may not read the kind.
    fn allowed<K: Resource<DynamicType = ()>, T>(
        &mut self,
        answer: kube::Result<T>,
    ) -> anyhow::Result<Option<T>> {
        match answer {
            Err(kube::Error::Api(status)) if status.is_forbidden() => {
                self.forbidden.insert(K::plural(&()).into_owned());
                Ok(None)
            }
            answer => answer
                .map(Some)
                .with_context(|| format!("failed to read {}", K::plural(&()))),
        }
    }
}

/// A namespace may have several operators, each from its own release of the chart.
pub(super) fn is_of(pod: &Pod, operator: &Deployment) -> bool {
    let specs = operator.spec.iter();
    let mut selected = specs.flat_map(|spec| &spec.selector.match_labels).flatten();
    pod.metadata.namespace == operator.metadata.namespace
        && selected.all(|(label, value)| pod.labels().get(label) == Some(value))
}

fn is_forbidden(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(kube::Error::Api(status)) if status.is_forbidden())
}
