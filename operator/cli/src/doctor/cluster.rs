//! Checks of the cluster itself: its version, its zones and its storage classes.

use std::sync::Arc;

use k8s_openapi::api::{core::v1::Node, storage::v1::StorageClass};
use kube::ResourceExt as _;
use orlop_crds::pod::PodOptions;
use orlop_plan::{Cluster, Extent, labels::ZONE};

use super::{Facts, Finding};

/// The oldest version that the chart accepts.
const VERSION_MIN: (u32, u32) = (1, 33);
const IS_DEFAULT: &str = "storageclass.kubernetes.io/is-default-class";

pub(super) fn findings(facts: &Facts) -> Vec<Finding> {
    let mut findings = vec![version(&facts.version)];
    findings.extend(facts.nodes.as_deref().map(zones));
    let extent = facts.nodes.as_deref().and_then(extent);
    let has_zones = extent.is_some_and(|it| it.zones > 1);
    let classes = facts.storage_classes.as_deref();
    findings.extend(classes.map_or_default(|it| storage(it, has_zones)));
    findings
}

fn version(version: &str) -> Finding {
    let mut numbers = version.trim_start_matches('v').split('.');
    let mut number = || numbers.next()?.parse::<u32>().ok();
    let detail = format!("Kubernetes {version}");
    let (major, minor) = VERSION_MIN;
    let fix = format!("use Kubernetes {major}.{minor} or newer");
    match number().zip(number()) {
        Some(found) if found >= VERSION_MIN => Finding::ok("version", detail),
        Some(_) => Finding::problem("version", format!("{detail} is too old"), fix),
        None => Finding::warning("version", format!("{detail} is no known version"), fix),
    }
}

/// The nodes as the operator counts them.
fn extent(nodes: &[Node]) -> Option<Extent> {
    let nodes = nodes.iter().map(|it| (it.name_any(), it.labels().clone()));
    let cluster = Cluster {
        nodes: Some(Arc::new(nodes.collect())),
        ..Cluster::default()
    };
    cluster.extent(&PodOptions::default())
}

fn zones(all: &[Node]) -> Finding {
    let warning = |detail: &str, fix: &str| Finding::warning("zones", detail, fix);
    let label = format!("give each node the label {ZONE}");
    let more = "for production use nodes in three zones, before you create caches";
    let Some(Extent { nodes, zones }) = extent(all) else {
        return Finding::problem("zones", "the cluster has no node", "add a node");
    };
    let unlabelled = all.iter().find(|it| !it.labels().contains_key(ZONE));
    match (nodes, zones, unlabelled) {
        (1, ..) => warning(
            "one node: applications run, but do not survive its loss",
            more,
        ),
        (_, 0, _) => warning(
            &format!("{nodes} nodes without zones: pods are spread over the nodes"),
            &format!("if the nodes are in different zones or racks, {label}"),
        ),
        (_, _, Some(node)) => warning(
            &format!(
                "node {} has no zone, so the scheduler avoids it for most pods",
                node.name_any()
            ),
            &label,
        ),
        (_, 1, _) => warning(
            &format!("{nodes} nodes in one zone: applications do not survive its loss"),
            more,
        ),
        (_, 2, _) => warning(
            &format!(
                "{nodes} nodes in 2 zones: caches and brokers need a majority, which is in one of them"
            ),
            more,
        ),
        _ => Finding::ok("zones", format!("{nodes} nodes in {zones} zones")),
    }
}

fn storage(classes: &[StorageClass], has_zones: bool) -> Vec<Finding> {
    let is_default = |it: &&StorageClass| {
        it.annotations()
            .get(IS_DEFAULT)
            .is_some_and(|it| it == "true")
    };
    // Of several default classes, Kubernetes uses the newest.
    let defaults = classes.iter().filter(is_default);
    let Some(default) = defaults.max_by_key(|it| it.creation_timestamp()) else {
        return vec![without_default(classes)];
    };
    let name = default.name_any();
    let mut findings = Vec::new();
    if has_zones && default.volume_binding_mode.as_deref() != Some("WaitForFirstConsumer") {
        findings.push(Finding::warning(
            "storage",
            format!("class {name} chooses the zone of a volume before its pod is scheduled, so the copies of a data service may share one"),
            "use a class with `volumeBindingMode: WaitForFirstConsumer`",
        ));
    }
    if default.allow_volume_expansion != Some(true) {
        findings.push(Finding::warning(
            "storage",
            format!("volumes of class {name} cannot grow"),
            "choose `storage` of data services generously, or use a class with `allowVolumeExpansion: true`",
        ));
    }
    if findings.is_empty() {
        findings.push(Finding::ok(
            "storage",
            format!("the default class is {name}"),
        ));
    }
    findings
}

fn without_default(classes: &[StorageClass]) -> Finding {
    let Some(first) = classes.first() else {
        return Finding::problem(
            "storage",
            "there is no storage class, so databases, caches and brokers get no volumes",
            "install the storage driver of your cluster, and create a class for it",
        );
    };
    let names: Vec<_> = classes.iter().map(StorageClass::name_any).collect();
    Finding::warning(
        "storage",
        format!("no class is the default (there are: {})", names.join(", ")),
        format!(
            "set `storageClassName` in each data service, or run `kubectl annotate storageclass {} {IS_DEFAULT}=true --overwrite`",
            first.name_any()
        ),
    )
}
