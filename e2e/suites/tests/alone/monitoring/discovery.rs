//! Targets with the labels of Prometheus' discovery for Kubernetes, which Debian's build lacks.

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::Result;
use k8s_openapi::{
    api::core::v1::{Pod, Service},
    apimachinery::pkg::util::intstr::IntOrString,
};
use kube::{Api, Client, ResourceExt as _, api::ListParams};
use orlop_suites::OPERATOR_NAMESPACE;
use serde_json::{Value, json};

pub(super) const PODS_FILE: &str = "pods.json";
pub(super) const SERVICES_FILE: &str = "services.json";

type Labels = BTreeMap<String, String>;

/// Name of a label of the discovery.
pub(super) fn meta(name: &str) -> String {
    let name = name.replace(|it: char| !it.is_ascii_alphanumeric(), "_");
    format!("__meta_kubernetes_{name}")
}

/// Writes the targets of a namespace and of the operator: one for each port of a pod, and one for
/// each Service that leads to it.
pub(super) async fn write(client: &Client, namespace: &str, directory: &Path) -> Result<()> {
    let (mut of_pods, mut of_services) = (Vec::new(), Vec::new());
    let all = ListParams::default();
    for namespace in [namespace, OPERATOR_NAMESPACE] {
        let services = Api::<Service>::namespaced(client.clone(), namespace);
        let services = services.list(&all).await?;
        let pods = Api::<Pod>::namespaced(client.clone(), namespace);
        for pod in pods.list(&all).await? {
            for (address, port, labels) in ports(&pod) {
                for service in &services {
                    if let Some(mut own) = through(service, &pod, &port) {
                        own.extend(labels.clone());
                        of_services.push(json!({"targets": [address], "labels": own}));
                    }
                }
                of_pods.push(json!({"targets": [address], "labels": labels}));
            }
        }
    }
    for (file, targets) in [(PODS_FILE, of_pods), (SERVICES_FILE, of_services)] {
        // Prometheus must not read a part of the file.
        let unfinished = directory.join("targets.tmp");
        fs::write(&unfinished, Value::from(targets).to_string())?;
        fs::rename(unfinished, directory.join(file))?;
    }
    Ok(())
}

/// Address, name and labels of each port.
fn ports(pod: &Pod) -> Vec<(String, String, Labels)> {
    let status = pod.status.clone().unwrap_or_default();
    let Some(address) = status.pod_ip else {
        return Vec::new();
    };
    let mut common = Labels::from([
        (meta("namespace"), pod.namespace().unwrap_or_default()),
        (meta("pod_name"), pod.name_any()),
        (meta("pod_phase"), status.phase.unwrap_or_default()),
    ]);
    add(&mut common, "pod_label", pod.labels());
    add(&mut common, "pod_annotation", pod.annotations());
    let mut ports = Vec::new();
    for container in pod.spec.iter().flat_map(|spec| &spec.containers) {
        for port in container.ports.iter().flatten() {
            let name = port.name.clone().unwrap_or_default();
            let mut labels = common.clone();
            labels.insert(meta("pod_container_name"), container.name.clone());
            labels.insert(meta("pod_container_port_name"), name.clone());
            ports.push((format!("{address}:{}", port.container_port), name, labels));
        }
    }
    ports
}

/// Labels of the Service, if it leads to the named port of the pod.
fn through(service: &Service, pod: &Pod, port: &str) -> Option<Labels> {
    let spec = service.spec.as_ref()?;
    let mut selector = spec.selector.as_ref()?.iter();
    if !selector.all(|(key, value)| pod.labels().get(key) == Some(value)) {
        return None;
    }
    let target = Some(IntOrString::String(port.to_owned()));
    let mut ports = spec.ports.iter().flatten();
    let name = ports.find(|it| it.target_port == target)?.name.clone()?;
    let mut labels = Labels::from([
        (meta("service_name"), service.name_any()),
        (meta("endpoint_port_name"), name),
    ]);
    add(&mut labels, "service_label", service.labels());
    Some(labels)
}

fn add(labels: &mut Labels, prefix: &str, pairs: &Labels) {
    for (key, value) in pairs {
        labels.insert(meta(&format!("{prefix}_{key}")), value.clone());
        labels.insert(meta(&format!("{prefix}present_{key}")), "true".to_owned());
    }
}
