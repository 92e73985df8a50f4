//! The installed operator, and the settings that the chart passes to it.

use k8s_openapi::api::{
    apps::v1::Deployment,
    core::v1::{Container, Pod},
};
use orlop_plan::labels;

/// Name of the operator's container. A service mesh may add others to its pod.
pub(crate) const CONTAINER: &str = "operator";
/// Argument that only an additional operator has.
const OWN_NAME: &str = "--operator-name=";

/// Label selector of the Deployments and the pods of all operators.
pub(crate) fn selector() -> String {
    format!("{}={}", labels::NAME, labels::OPERATOR)
}

pub(crate) fn container(operator: &Deployment) -> Option<&Container> {
    let pod = operator.spec.as_ref()?.template.spec.as_ref()?;
    pod.containers.iter().find(|it| it.name == CONTAINER)
}

/// The additional operator with this name. It has the namespaces whose label names it.
pub(crate) fn additional<'a>(operators: &'a [Deployment], name: &str) -> Option<&'a Deployment> {
    let mut operators = operators.iter();
    operators.find(|operator| own_name(operator) == Some(name))
}

/// The name of an additional operator, or `None` for a main one.
pub(crate) fn own_name(operator: &Deployment) -> Option<&str> {
    options(operator, OWN_NAME).pop()
}

/// Whether this pod of a main operator leaves the namespaces of the additional operator `name` alone.
pub(crate) fn knows_additional(pod: &Pod, name: &str) -> bool {
    let containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    values(containers, "--additional-operator=").contains(&name)
}

/// The main operator that watches the namespace. Its additional operators have the same settings.
pub(crate) fn watching<'a>(operators: &'a [Deployment], namespace: &str) -> Option<&'a Deployment> {
    let mut operators = operators.iter().filter(|it| container(it).is_some());
    operators.find(|operator| {
        let watched = options(operator, "--watch-namespace=");
        own_name(operator).is_none() && (watched.is_empty() || watched.contains(&namespace))
    })
}

/// The values of all arguments with this prefix, such as `--cluster-domain=`.
pub(crate) fn options<'a>(operator: &'a Deployment, prefix: &str) -> Vec<&'a str> {
    values(container(operator).into_iter(), prefix)
}

fn values<'a>(containers: impl Iterator<Item = &'a Container>, prefix: &str) -> Vec<&'a str> {
    let arguments = containers.flat_map(|container| &container.args).flatten();
    let values = arguments.filter_map(|argument| argument.strip_prefix(prefix));
    values.collect()
}

/// The value of an environment variable.
pub(crate) fn variable<'a>(operator: &'a Deployment, name: &str) -> Option<&'a str> {
    let mut variables = container(operator)?.env.iter().flatten();
    variables.find(|it| it.name == name)?.value.as_deref()
}
