//! The two ends of a flow, and their names in `status.flows`.

use std::{collections::BTreeMap, fmt};

use k8s_openapi::{
    api::core::v1::Pod,
    apimachinery::pkg::apis::meta::v1::{LabelSelector, LabelSelectorRequirement},
};
use kube::core::{Selector, SelectorExt as _};
use orlop_contract::address::Range;

use crate::{Kind, ObjectName, kube::labels};

/// One end of a flow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Peer {
    /// Pods in the same namespace: `DatabaseTier/shop-db/backup`.
    Pods(Pods),
    /// Some or all pods of a named namespace: `namespace/billing/AppPlatform/billing/edge`.
    Namespace(String, Option<Pods>),
    /// Addresses outside the cluster: `203.0.113.0/24`.
    Network(Range),
    /// All pods that use the object which reports the flow.
    Clients,
    Operator,
    /// The namespaces in which Prometheus runs.
    Monitoring,
    ApiServer,
    /// All public addresses.
    Internet,
    /// All addresses, inside and outside the cluster.
    Anywhere,
}

const WORDS: [(Peer, &str); 6] = [
    (Peer::Clients, "clients"),
    (Peer::Operator, "operator"),
    (Peer::Monitoring, "monitoring"),
    (Peer::ApiServer, "api-server"),
    (Peer::Internet, "internet"),
    (Peer::Anywhere, "anywhere"),
];

impl Peer {
    /// The reverse of `to_string`.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        if let Some(rest) = text.strip_prefix("namespace/") {
            return Some(match rest.split_once('/') {
                Some((name, pods)) => Self::Namespace(name.to_owned(), Some(Pods::parse(pods)?)),
                None => Self::Namespace(rest.to_owned(), None),
            });
        }
        let word = WORDS.into_iter().find(|(_, word)| *word == text);
        word.map(|(peer, _)| peer)
            .or_else(|| Pods::parse(text).map(Self::Pods))
            .or_else(|| Range::parse(text).map(Self::Network))
    }
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Pods(pods) => pods.fmt(f),
            Self::Namespace(name, Some(pods)) => write!(f, "namespace/{name}/{pods}"),
            Self::Namespace(name, None) => write!(f, "namespace/{name}"),
            Self::Network(range) => range.fmt(f),
            _ => {
                let word = WORDS.into_iter().find(|(peer, _)| peer == self);
                f.write_str(word.map_or("", |(_, word)| word))
            }
        }
    }
}

impl From<&Pods> for Peer {
    fn from(pods: &Pods) -> Self {
        Self::Pods(pods.clone())
    }
}

/// The pods of one object, or a part of them. Two such groups have no pod in common, or one contains
/// the other.
///
/// | kind | parts |
/// |---|---|
/// | AppPlatform | the edge or a job, and then the revision of the job |
/// | AppService, WorkerPool | a revision, or [`JOBS`](Self::JOBS) |
/// | others | a role, [`NODES`](Self::NODES) or [`TASKS`](Self::TASKS) |
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Pods {
    pub(crate) owner: ObjectName,
    parts: Vec<String>,
}

/// Roles of the pods of a data service that are no nodes. The nodes of most engines have no role.
const HELPERS: [&str; 6] = ["agent", "backup", "drill", "proxy", "restore", "sentinel"];

impl Pods {
    /// The pods of migrations and checks.
    pub(crate) const JOBS: &str = "jobs";
    /// The pods with data.
    pub(crate) const NODES: &str = "nodes";
    /// The pods of a broker's Jobs. They lack the labels of their owner, so they are not among its pods.
    pub(crate) const TASKS: &str = "tasks";

    pub(crate) fn of(kind: Kind, name: &str) -> Self {
        Self {
            owner: ObjectName::new(kind, name),
            parts: Vec::new(),
        }
    }

    #[must_use]
    pub(crate) fn part(&self, part: &str) -> Self {
        let mut pods = self.clone();
        pods.parts.push(part.to_owned());
        pods
    }

    fn parse(text: &str) -> Option<Self> {
        let mut words = text.split('/');
        Some(Self {
            owner: ObjectName::new(Kind::parse(words.next()?)?, words.next()?),
            parts: words.map(str::to_owned).collect(),
        })
    }

    /// Whether all pods of `other` are among these.
    pub(super) fn includes(&self, other: &Self) -> bool {
        self.owner == other.owner
            && other.parts.starts_with(&self.parts)
            && self.are_tasks() == other.are_tasks()
    }

    pub(super) fn are_tasks(&self) -> bool {
        self.owner.kind == Kind::BrokerTier && self.parts == [Self::TASKS]
    }

    pub(crate) fn contains(&self, pod: &Pod) -> bool {
        let labels = pod.metadata.labels.as_ref();
        let selector = Selector::try_from(self.selector()).ok();
        selector
            .zip(labels)
            .is_some_and(|(it, labels)| it.matches(labels))
    }

    /// It uses the labels by which Services select, because EKS allows the address of a Service only if
    /// the selector of a policy matches that of the Service.
    pub(super) fn selector(&self) -> LabelSelector {
        let ObjectName { kind, name } = &self.owner;
        if self.are_tasks() {
            return selector_of([(labels::TASK_OF, name.as_str())]);
        }
        let mut equal = vec![
            (labels::OWNER_KIND, kind.as_str()),
            (labels::OWNER_NAME, name),
        ];
        let mut expression = None;
        for (index, part) in self.parts.iter().enumerate() {
            match (kind, index, part.as_str()) {
                (Kind::AppPlatform, 0, _) => equal.push((labels::NAME, part)),
                (Kind::AppService, _, Self::JOBS) => {
                    expression = Some((labels::JOB, "Exists", None));
                }
                (Kind::AppPlatform | Kind::AppService | Kind::WorkerPool, ..) => {
                    equal.push((labels::REVISION, part));
                }
                (.., Self::NODES) => expression = Some((labels::ROLE, "NotIn", Some(HELPERS))),
                _ => equal.push((labels::ROLE, part)),
            }
        }
        let expression = expression.map(|(key, operator, values)| LabelSelectorRequirement {
            key: key.to_owned(),
            operator: operator.to_owned(),
            values: values.map(|all| all.map(str::to_owned).into()),
        });
        LabelSelector {
            match_expressions: expression.map(|it| vec![it]),
            ..selector_of(equal)
        }
    }
}

impl fmt::Display for Pods {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.owner.fmt(f)?;
        self.parts.iter().try_for_each(|part| write!(f, "/{part}"))
    }
}

/// Selects by equal labels. Without labels it selects everything.
pub(super) fn selector_of<'a>(
    labels: impl IntoIterator<Item = (&'a str, &'a str)>,
) -> LabelSelector {
    let labels = labels.into_iter();
    let labels = labels.map(|(key, value)| (key.to_owned(), value.to_owned()));
    let labels: BTreeMap<_, _> = labels.collect();
    LabelSelector {
        match_labels: (!labels.is_empty()).then_some(labels),
        match_expressions: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_peer_is_read_from_its_name() {
        let names = WORDS.map(|(_, word)| word).into_iter().chain([
            "AppService/web",
            "AppPlatform/shop/report/0123456789",
            "namespace/vault",
            "namespace/billing/AppPlatform/billing/edge",
            "203.0.113.0/24",
            "2001:db8::1",
        ]);
        for name in names {
            assert_eq!(Peer::parse(name).unwrap().to_string(), name);
        }
        for other in ["", "AppService", "Unknown/web", "203.0.113.0/33"] {
            assert_eq!(Peer::parse(other), None, "{other}");
        }
    }
}
