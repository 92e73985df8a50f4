//! Checks of the NetworkPolicies that apply to the operator and to applications.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::{
    api::{
        apps::v1::DaemonSet,
        networking::v1::{NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort, NetworkPolicySpec},
    },
    apimachinery::pkg::{apis::meta::v1::LabelSelector, util::intstr::IntOrString},
};
use kube::{
    ResourceExt as _,
    core::{Selector, SelectorExt as _},
};
use orlop_plan::labels;

use super::{Facts, Finding};

type Labels = BTreeMap<String, String>;

/// The default of the chart's `networkPolicy.apiServerPorts`.
const CHART_PORTS: [i32; 2] = [443, 6443];
/// Parts of the names of DaemonSets that enforce policies beside a network plugin that does not.
const ENFORCERS: [&str; 4] = ["calico", "canal", "cilium", "kube-router"];
const ISOLATE: &str =
    "set `isolated: true` in each AppPlatform, or add the namespace to an Environment";

pub(super) fn findings(facts: &Facts) -> Vec<Finding> {
    let mut findings: Vec<_> = api_server(facts).into_iter().collect();
    findings.extend(applications(facts));
    findings.extend(facts.daemon_sets.as_deref().and_then(plugin));
    findings
}

/// A policy applies to the port behind the Service `kubernetes`: 8443 with minikube, for example.
fn api_server(facts: &Facts) -> Option<Finding> {
    let slices = facts.api_servers.iter().flatten();
    let ports = slices.flat_map(|it| &it.ports).flatten();
    let port = ports.filter_map(|it| it.port).min()?;
    let fix = format!("add {port} to `networkPolicy.apiServerPorts` of the chart");
    let detail = format!("the API server has the port {port}");
    let Some(operator) = operator_labels(facts) else {
        return Some(if CHART_PORTS.contains(&port) {
            Finding::ok("network", detail)
        } else {
            Finding::warning(
                "network",
                format!("{detail}, which the chart's policy does not allow"),
                fix,
            )
        });
    };
    let policies = facts.operator_policies.as_deref()?;
    Some(if may_connect(policies, operator, &[port]) {
        Finding::ok("network", detail)
    } else {
        Finding::problem(
            "network",
            format!("{detail}, which no policy allows to the operator"),
            fix,
        )
    })
}

/// Policies are matched with the labels that all pods of Orlop have.
fn applications(facts: &Facts) -> Option<Finding> {
    let (policies, namespace) = (facts.policies.as_deref()?, &facts.namespace);
    let is_of_orlop = |it: &NetworkPolicy| it.labels().contains_key(labels::OWNER_KIND);
    if policies.iter().any(is_of_orlop) {
        let detail = format!("Orlop writes policies in the namespace {namespace}");
        return Some(Finding::ok("network", detail));
    }
    let pod = [
        (labels::MANAGED_BY, labels::ORLOP),
        (labels::OWNER_KIND, "AppService"),
    ];
    let pod: Labels = pod
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .into();
    let problem = |what: &str| {
        let detail = format!("the policies of the namespace {namespace} do not allow {what}");
        Some(Finding::problem("network", detail, ISOLATE))
    };
    if !may_connect(policies, &pod, &[53, 5353]) {
        return problem("DNS to the pods of Orlop");
    }
    let guards = selecting(policies, &pod, "Ingress");
    let mut rules = guards.iter().flat_map(|it| &it.ingress).flatten();
    let admits_operator = guards.is_empty()
        || rules.any(|rule| {
            let peers = rule.from.as_deref().unwrap_or_default();
            peers.is_empty() || peers.iter().any(|peer| is_operator(peer, facts))
        });
    if !admits_operator {
        return problem("connections from the operator");
    }
    let detail = format!("the policies of the namespace {namespace} allow DNS and the operator");
    (!policies.is_empty()).then(|| Finding::ok("network", detail))
}

/// Before the installation, any other namespace may be that of the operator.
fn is_operator(peer: &NetworkPolicyPeer, facts: &Facts) -> bool {
    let Some((pod, own)) = operator_labels(facts).zip(facts.operator_namespace.as_ref()) else {
        return peer.namespace_selector.is_some();
    };
    let is_in_namespace = match &peer.namespace_selector {
        Some(selector) => matches(Some(selector), own.labels()),
        None => peer.ip_block.is_none() && own.name_any() == facts.namespace,
    };
    is_in_namespace && matches(peer.pod_selector.as_ref(), pod)
}

fn operator_labels(facts: &Facts) -> Option<&Labels> {
    let template = &facts.operator()?.spec.as_ref()?.template;
    template.metadata.as_ref()?.labels.as_ref()
}

/// Whether the pod may connect to one of these ports outside its namespace.
fn may_connect(policies: &[NetworkPolicy], pod: &Labels, ports: &[i32]) -> bool {
    let has_port = |allowed: &NetworkPolicyPort| match &allowed.port {
        Some(IntOrString::Int(first)) => {
            let range = *first..=allowed.end_port.unwrap_or(*first);
            ports.iter().any(|port| range.contains(port))
        }
        Some(IntOrString::String(name)) => ports.contains(&53) && name.starts_with("dns"),
        None => true,
    };
    // DNS servers are pods that a selector may name. API servers are not.
    let is_wide = |peer: &NetworkPolicyPeer| {
        peer.ip_block.is_some()
            || (peer.namespace_selector.is_some()
                && (ports.contains(&53) || peer.pod_selector.is_none()))
    };
    let guards = selecting(policies, pod, "Egress");
    let mut rules = guards.iter().flat_map(|it| &it.egress).flatten();
    guards.is_empty()
        || rules.any(|rule| {
            let allowed = rule.ports.as_deref().unwrap_or_default();
            let peers = rule.to.as_deref().unwrap_or_default();
            (allowed.is_empty() || allowed.iter().any(has_port))
                && (peers.is_empty() || peers.iter().any(is_wide))
        })
}

/// The policies that isolate the pod in a direction.
fn selecting<'a>(
    policies: &'a [NetworkPolicy],
    pod: &Labels,
    direction: &str,
) -> Vec<&'a NetworkPolicySpec> {
    let specs = policies.iter().filter_map(|it| it.spec.as_ref());
    let isolates = |spec: &&NetworkPolicySpec| {
        let mut directions = spec.policy_types.iter().flatten();
        directions.any(|it| it == direction) && matches(spec.pod_selector.as_ref(), pod)
    };
    specs.filter(isolates).collect()
}

/// Without a selector, everything matches.
fn matches(selector: Option<&LabelSelector>, labels: &Labels) -> bool {
    selector.is_none_or(|it| Selector::try_from(it.clone()).is_ok_and(|it| it.matches(labels)))
}

/// Finds the two common network plugins that ignore policies. No API says whether a plugin enforces them.
fn plugin(daemon_sets: &[DaemonSet]) -> Option<Finding> {
    let names: BTreeSet<_> = daemon_sets.iter().map(DaemonSet::name_any).collect();
    let runs = |part: &str| names.iter().any(|name| name.contains(part));
    let pods = daemon_sets
        .iter()
        .flat_map(|it| &it.spec)
        .flat_map(|it| &it.template.spec);
    let mut arguments = pods
        .flat_map(|it| &it.containers)
        .flat_map(|it| &it.args)
        .flatten();
    let (plugin, fix) = if ENFORCERS.into_iter().any(runs) {
        return None;
    } else if runs("flannel") {
        (
            "Flannel",
            "install a controller for policies, such as Calico",
        )
    } else if names.contains("aws-node")
        && !arguments.any(|it| it == "--enable-network-policy=true")
    {
        ("the VPC CNI", "set `enableNetworkPolicy` of the add-on")
    } else {
        return None;
    };
    let detail = format!(
        "{plugin} does not enforce NetworkPolicies here, so every pod reaches every data service"
    );
    Some(Finding::warning("network", detail, fix))
}
