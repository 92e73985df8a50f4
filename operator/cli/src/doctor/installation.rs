//! Checks of the installed operator: whether it runs, its settings and its images.

use std::collections::BTreeMap;

use k8s_openapi::api::{
    apps::v1::Deployment,
    core::v1::{Node, Pod},
};
use kube::ResourceExt as _;
use orlop_plan::labels::SERVED_BY;

use super::{Facts, Finding, facts::is_of};
use crate::{
    args::REGISTRY,
    installed::{container, knows_additional, own_name, variable},
};

const SET_REGISTRY: &str =
    "push the images as docs/guides/install.md shows, and set `images.registry` of the chart";

pub(super) fn findings(facts: &Facts) -> Vec<Finding> {
    let Some(operator) = facts.operator() else {
        return facts
            .operators
            .iter()
            .map(|all| absent(all, facts))
            .collect();
    };
    let together = facts.installed_together();
    let others = together.iter().filter(|other| *other != operator);
    let failing = others.map(state).filter(|finding| finding.fix.is_some());
    let mut findings: Vec<_> = [state(operator)].into_iter().chain(failing).collect();
    findings.extend(namespace_label(facts, &together));
    if facts.is_openshift && variable(operator, "ORLOP_ASSIGNED_USERS") != Some("true") {
        findings.push(Finding::warning(
            "operator",
            "OpenShift refuses the fixed user of data services, unless their accounts may use `nonroot-v2`",
            "set `operator.userIds=assigned` of the chart",
        ));
    }
    if facts.is_blind_to_nodes {
        findings.push(Finding::warning(
            "operator",
            "it may not list nodes, so a cache with shards needs three zones and Kubernetes 1.35, or `zoneMajority: Allow`",
            "set `rbac.listNodes=true` of the chart",
        ));
    }
    findings.extend(images(operator, facts));
    findings
}

/// If the label of the namespace names an additional operator, checks that only this one serves it.
///
/// The main operator reads the names of the additional ones at its start. Until its rollout has ended,
/// it still has the namespaces of a new one, and still leaves those of a removed one alone.
fn namespace_label(facts: &Facts, operators: &[Deployment]) -> Option<Finding> {
    let name = facts.served_by.as_deref()?;
    let main = operators
        .iter()
        .find(|operator| own_name(operator).is_none())?;
    let is_installed = facts.additional_operator().is_some();
    let mut pods = facts.pods.iter().filter(|pod| is_of(pod, main));
    let outdated = pods.find(|pod| may_lead(pod) && knows_additional(pod, name) != is_installed);
    let finish_rollout = format!(
        "finish the rollout of the main operator, which may be paused: `kubectl describe --namespace {} deployment/{}`",
        main.namespace().unwrap_or_default(),
        main.name_any()
    );
    let (text, fix) = match (is_installed, outdated.map(Pod::name_any)) {
        (true, None) => return None,
        (true, Some(pod)) => (
            format!(
                "two operators may have the namespace, because the pod {pod} is older than the operator '{name}'"
            ),
            finish_rollout,
        ),
        (false, Some(pod)) => (
            format!(
                "the namespace may have no operator, because the pod {pod} leaves it to '{name}', which is not installed"
            ),
            format!("remove the label {SERVED_BY} from the namespace, or {finish_rollout}"),
        ),
        (false, None) => (
            format!(
                "the namespace asks for the operator '{name}', which is not installed, so the main one has it"
            ),
            format!(
                "add that name to `operator.additional` of the chart, or correct the label {SERVED_BY} of the namespace"
            ),
        ),
    };
    Some(Finding::warning("operator", text, fix))
}

/// A pod whose container is restarting counts too, because it returns with the same arguments.
fn may_lead(pod: &Pod) -> bool {
    let status = pod.status.as_ref();
    let phase = status.and_then(|status| status.phase.as_deref());
    phase == Some("Running") && pod.metadata.deletion_timestamp.is_none()
}

fn absent(others: &[Deployment], facts: &Facts) -> Finding {
    if others.is_empty() {
        return Finding::warning(
            "operator",
            "it is not installed",
            "install it as docs/guides/install.md shows",
        );
    }
    Finding::problem(
        "operator",
        format!("no operator watches the namespace {}", facts.namespace),
        "name another namespace with --namespace, or add this one to `operator.watchNamespaces` of the chart",
    )
}

fn state(operator: &Deployment) -> Finding {
    let (name, namespace) = (
        operator.name_any(),
        operator.namespace().unwrap_or_default(),
    );
    let status = operator.status.clone().unwrap_or_default();
    if status.available_replicas.unwrap_or(0) > 0 && status.unavailable_replicas.unwrap_or(0) == 0 {
        return Finding::ok(
            "operator",
            format!("{name} runs in the namespace {namespace}"),
        );
    }
    let mut conditions = status.conditions.into_iter().flatten();
    let refusal = conditions.find(|it| it.type_ == "ReplicaFailure");
    let refusal = refusal
        .and_then(|it| it.message)
        .map(|it| format!(": {it}"));
    Finding::problem(
        "operator",
        format!(
            "pods of {name} are not ready{}",
            refusal.unwrap_or_default()
        ),
        format!(
            "mend the other problems, or read `kubectl logs --namespace {namespace} deployment/{name}`"
        ),
    )
}

fn images(operator: &Deployment, facts: &Facts) -> Vec<Finding> {
    let failed = failed_pulls(facts).into_iter().map(|(image, cause)| {
        let fix = if is_unpublished(image) {
            SET_REGISTRY
        } else {
            "correct its name, or give the pods credentials: `images.pullSecrets` of the chart, or `imagePullSecrets` of the component"
        };
        Finding::problem("images", format!("{image} cannot be pulled: {cause}"), fix)
    });
    let mut findings: Vec<_> = failed.collect();
    findings.extend(facts.missing_secrets.iter().map(|name| {
        let namespace = &facts.namespace;
        Finding::warning(
            "images",
            format!("the namespace {namespace} lacks the pull Secret {name} of the chart"),
            format!("run `kubectl create secret docker-registry {name} --namespace {namespace}` with your credentials"),
        )
    }));
    let variables = container(operator).and_then(|it| it.env.as_ref());
    let defaults = variables
        .into_iter()
        .flatten()
        .filter(|it| it.name.ends_with("_IMAGE"));
    let defaults = defaults.filter_map(|it| it.value.as_deref());
    let is_absent = |image: &&str| {
        let nodes = facts.nodes.as_ref();
        is_unpublished(image) && nodes.is_some_and(|all| !all.iter().any(|it| has_image(it, image)))
    };
    let absent: Vec<_> = defaults.filter(is_absent).collect();
    if !absent.is_empty() {
        findings.push(Finding::warning(
            "images",
            format!(
                "no registry has {}, and no node lists it",
                absent.join(", ")
            ),
            format!("if your applications need it, {SET_REGISTRY}"),
        ));
    }
    if findings.is_empty() {
        findings.push(Finding::ok("images", "no pod waits for an image"));
    }
    findings
}

/// The kubelet's message for each image that a pod cannot pull.
fn failed_pulls(facts: &Facts) -> BTreeMap<&str, &str> {
    let statuses = facts.pods.iter().filter_map(|pod| pod.status.as_ref());
    let containers = statuses.flat_map(|it| [&it.init_container_statuses, &it.container_statuses]);
    let failed = containers.flatten().flatten().filter_map(|container| {
        let waiting = container.state.as_ref()?.waiting.as_ref()?;
        let reason = waiting
            .reason
            .as_deref()
            .filter(|it| it.contains("Image"))?;
        Some((
            container.image.as_str(),
            waiting.message.as_deref().unwrap_or(reason),
        ))
    });
    failed.collect()
}

/// Such an image works only if it was loaded into the nodes.
fn is_unpublished(image: &str) -> bool {
    image.split('/').next() == Some(REGISTRY)
}

/// A node lists its 50 largest images.
fn has_image(node: &Node, image: &str) -> bool {
    let images = node.status.iter().flat_map(|it| &it.images).flatten();
    let mut names = images.flat_map(|it| &it.names).flatten();
    names.any(|name| name == image)
}
