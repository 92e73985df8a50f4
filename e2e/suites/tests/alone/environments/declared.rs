//! Which connections the manifests declare. It follows the manual, and shares no code with the operator.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt as _;
use serde_json::Value;

const EDGE: &str = "edge";
const EDGE_PORTS: [u64; 2] = [8080, 8443];
const TIERS: [&str; 3] = ["databases", "caches", "brokers"];
const PROGRAMS: [&str; 4] = ["apis", "services", "workers", "jobs"];

/// Applications, each with its namespace.
#[derive(Clone)]
pub(super) struct Declared {
    applications: Vec<(String, Value)>,
    /// The application before its last change, and the UIDs of the pods of that time.
    earlier: Option<(Value, BTreeSet<String>)>,
}

/// The component of a pod.
struct Member<'a> {
    namespace: &'a str,
    application: &'a Value,
    /// Its list in the spec, or `edge`.
    list: &'a str,
    name: &'a str,
    spec: &'a Value,
    role: Option<&'a str>,
}

impl Declared {
    pub(super) fn new<'a>(applications: impl IntoIterator<Item = (&'a str, &'a Value)>) -> Self {
        let applications = applications.into_iter();
        Self {
            applications: applications
                .map(|(name, it)| (name.to_owned(), it.clone()))
                .collect(),
            earlier: None,
        }
    }

    /// Replaces the first application. Its existing pods keep the flows of the old manifest.
    pub(super) fn changed(mut self, manifest: &Value, existing: &[Pod]) -> Self {
        let old = std::mem::replace(&mut self.applications[0].1, manifest.clone());
        self.earlier = Some((old, existing.iter().filter_map(Pod::uid).collect()));
        self
    }

    pub(super) fn namespaces(&self) -> BTreeSet<&str> {
        self.applications
            .iter()
            .map(|(name, _)| name.as_str())
            .collect()
    }

    /// `from` is `None` for a client outside the cluster.
    pub(super) fn allows(&self, from: Option<&Pod>, to: &Pod, port: u16) -> bool {
        let (Some(to), port) = (self.member(to), u64::from(port)) else {
            return false;
        };
        let is_edge = to.list == EDGE && EDGE_PORTS.contains(&port);
        let Some(from) = from else {
            return is_edge || to.spec["expose"].is_object() && to.spec["port"] == port;
        };
        let Some(from) = self.member(from) else {
            return false;
        };
        let by_egress = items(&from.spec["egress"]).any(|it| {
            it["application"] == to.application["metadata"]["name"]
                && it["namespace"].as_str().unwrap_or(from.namespace) == to.namespace
                && it["component"]
                    .as_str()
                    .map_or(is_edge, |name| name == to.name && to.serves(port))
        });
        let is_same_application = from.namespace == to.namespace
            && from.application["metadata"]["name"] == to.application["metadata"]["name"];
        let is_same_tier = from.name == to.name && TIERS.contains(&from.list);
        by_egress || is_same_application && (is_same_tier || from.uses(&to) && to.serves(port))
    }

    /// Whether Prometheus may connect.
    pub(super) fn has_metrics(&self, pod: &Pod, port: u16) -> bool {
        self.member(pod).is_some_and(|it| match it.list {
            "brokers" => port == 15692,
            "caches" => port == 9090 && it.role == Some("proxy"),
            "apis" | "databases" | "workers" | EDGE => port == 9090,
            _ => false,
        })
    }

    fn member<'a>(&'a self, pod: &'a Pod) -> Option<Member<'a>> {
        let label = |name| pod.labels().get(name).map(String::as_str);
        let namespace = pod.metadata.namespace.as_deref()?;
        let part_of = label("app.kubernetes.io/part-of")?;
        let mut all = self.applications.iter();
        let index =
            all.position(|(own, it)| own == namespace && it["metadata"]["name"] == part_of)?;
        let earlier = self
            .earlier
            .as_ref()
            .filter(|(_, pods)| index == 0 && pod.uid().is_some_and(|it| pods.contains(&it)));
        let application = earlier.map_or(&self.applications[index].1, |(it, _)| it);
        let name = label("app.kubernetes.io/name")?;
        let mut lists = TIERS.into_iter().chain(PROGRAMS);
        let found = lists.find_map(|list| {
            Some((
                list,
                items(&application["spec"][list]).find(|it| it["name"] == name)?,
            ))
        });
        let (list, spec) = found.unwrap_or((EDGE, &Value::Null));
        Some(Member {
            namespace,
            application,
            list,
            name,
            spec,
            role: label("orlop.dev/role"),
        })
    }
}

impl Member<'_> {
    fn uses(&self, other: &Member<'_>) -> bool {
        if self.list == EDGE {
            return other.spec["routes"].is_array();
        }
        let spec = self.spec;
        let events = items(&spec["types"]).flat_map(|it| items(&it["events"]));
        let mut names = items(&spec["uses"])
            .map(|it| &it["name"])
            .chain(events.map(|it| &it["publish"]["broker"]))
            .chain([
                &spec["database"],
                &spec["cache"],
                &spec["source"]["rabbitmq"]["broker"],
                &spec["source"]["kafka"]["broker"],
                &spec["handler"]["http"]["service"],
            ]);
        names.any(|it| it == other.name)
    }

    /// Whether the port is one for clients.
    fn serves(&self, port: u64) -> bool {
        match self.list {
            "databases" => [5432, 6432].contains(&port) && self.role != Some("backup"),
            "caches" => port == 6379,
            "brokers" => [5672, 9092].contains(&port),
            "apis" => port == 8080,
            _ => self.spec["port"] == port,
        }
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
