//! The objects of a service.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::{
        apps::v1::{Deployment, DeploymentSpec, DeploymentStrategy, RollingUpdateDeployment},
        autoscaling::v2::{
            ContainerResourceMetricSource, CrossVersionObjectReference, HPAScalingRules,
            HorizontalPodAutoscaler, HorizontalPodAutoscalerBehavior, HorizontalPodAutoscalerSpec,
            MetricSpec, MetricTarget,
        },
        core::v1::{Service, ServicePort, ServiceSpec},
        policy::v1::PodDisruptionBudget,
    },
    apimachinery::pkg::{
        apis::meta::v1::{LabelSelector, ObjectMeta},
        util::intstr::IntOrString,
    },
};
use orlop_crds::{
    app_service::KeptRevision,
    pod::{Expose, ExposedPort},
};

use super::{assets, job_checks, migration, single_instance, validate::ValidatedService};
use crate::{
    Object, Observed,
    kube::{Owner, labels, pods},
    names::preview_name,
    program::{revision::Revision, revision_template::Template, volumes},
    release::{self, Decision, PodReplacement},
};

const PORT_NAME: &str = "http";
/// Value for the revision label that no pod has.
const NO_REVISION: &str = "none";

/// All objects in the order in which they are applied. Referenced objects come first.
pub(super) fn objects(
    service: &ValidatedService,
    decision: &Decision,
    kept: Option<&KeptRevision>,
    templates: &BTreeMap<Revision, Template>,
    observed: &Observed,
) -> Vec<Object> {
    let named = |name| metadata(service, name);
    let configuration = &service.configuration;
    let mut objects = configuration.objects(templates.values(), observed, named);
    let volumes = &service.spec.container.extensions.volumes;
    let claims = volumes::claims(volumes, &service.name, named);
    objects.extend(claims.into_iter().map(Object::from));
    for (revision, template) in templates {
        let metadata = revision_metadata(service, revision);
        objects.push(template.controller_revision(metadata).into());
    }
    for (revision, template) in templates {
        let Some(replicas) = decision.run.get(revision).copied() else {
            continue;
        };
        let replacement = decision.pod_replacement.as_ref();
        let replacement = replacement.filter(|replacement| replacement.revision == *revision);
        let mut deployment = deployment(service, revision, template, replicas, replacement);
        mark(&mut deployment, replacement, observed);
        objects.push(deployment.into());
    }
    for (slot, revision) in assets::slots(service, kept, decision, observed) {
        objects.push(selecting(service, slot, selector(&service.name, &revision)).into());
    }
    let selected = selector(&service.name, &decision.select);
    objects.push(selecting(service, service.name.clone(), selected.clone()).into());
    let preview = decision.preview.as_ref();
    if preview.is_some() || service.is_previewed_at_edge() {
        let name = preview_name(&service.name);
        let selected = selector_of(&service.name, preview.map_or(NO_REVISION, Revision::as_str));
        objects.push(selecting(service, name, selected).into());
    }
    objects.extend(disruption_budget(service, &decision.select).map(Object::from));
    objects.extend(autoscaler(service, &decision.select, templates).map(Object::from));
    // Jobs come last, so that a refused Job does not stop the Service from being updated.
    let migration = migration::object(service, decision, templates, observed);
    let budget = migration::disruption_budget(service, migration.as_ref(), observed);
    objects.extend(budget.map(Object::from));
    objects.extend(migration.map(Object::from));
    objects.extend(
        job_checks::objects(service, observed)
            .into_iter()
            .map(Object::from),
    );
    // The API server may refuse a port of the nodes, which must not stop a release.
    objects.extend(exposed(service, selected).map(Object::from));
    objects
}

/// The revision that the Service selects, if it selects exactly one.
pub(super) fn selected(service: &ValidatedService, observed: &Observed) -> Option<Revision> {
    selected_by(&service.name, service, observed)
}

/// As [`selected`], for any Service of the service.
pub(super) fn selected_by(
    name: &str,
    service: &ValidatedService,
    observed: &Observed,
) -> Option<Revision> {
    let live = observed.service(name)?.spec.as_ref()?.selector.as_ref()?;
    let revision = Revision::parse(live.get(labels::REVISION)?)?;
    (*live == selector(&service.name, &revision)).then_some(revision)
}

pub(super) fn revision_name(service: &str, revision: &Revision) -> String {
    format!("{service}-{revision}")
}

/// Labels that select the pods of one revision.
pub(super) fn selector(service: &str, revision: &Revision) -> BTreeMap<String, String> {
    selector_of(service, revision.as_str())
}

fn selector_of(service: &str, revision: &str) -> BTreeMap<String, String> {
    let mut selector = selector_of_owner(service);
    selector.insert(labels::REVISION.to_owned(), revision.to_owned());
    selector
}

/// Labels of all pods of the service, also those of Jobs.
pub(super) fn selector_of_owner(service: &str) -> BTreeMap<String, String> {
    BTreeMap::from([
        (labels::OWNER_KIND.to_owned(), "AppService".to_owned()),
        (labels::OWNER_NAME.to_owned(), service.to_owned()),
    ])
}

fn deployment(
    service: &ValidatedService,
    revision: &Revision,
    template: &Template,
    replicas: i32,
    replacement: Option<&PodReplacement>,
) -> Deployment {
    Deployment {
        metadata: revision_metadata(service, revision),
        spec: Some(DeploymentSpec {
            replicas: Some(replicas),
            // The template of a revision never changes. A release creates another Deployment.
            revision_history_limit: Some(0),
            selector: LabelSelector {
                match_labels: Some(selector(&service.name, revision)),
                ..LabelSelector::default()
            },
            strategy: Some(strategy(service, template, replacement)),
            min_ready_seconds: replacement
                .filter(|replacement| !replacement.stops_old_pods)
                .map(|_| HELD_SECS)
                .or(pods::min_ready_seconds(&template.pod)),
            template: template.running_pod(),
            ..DeploymentSpec::default()
        }),
        ..Deployment::default()
    }
}

/// `minReadySeconds` that keeps the replaced pods running until the plan lowers it. It must be less
/// than the default progress deadline of 600 s.
const HELD_SECS: i32 = 599;

/// A pod replacement starts all new pods at once, so that connections to the old ones end in time.
fn strategy(
    service: &ValidatedService,
    template: &Template,
    replacement: Option<&PodReplacement>,
) -> DeploymentStrategy {
    if service.exclusive.are_in(&template.pod) || single_instance::is_guarded(&template.pod) {
        return DeploymentStrategy {
            type_: Some("Recreate".to_owned()),
            rolling_update: None,
        };
    }
    let surge = if replacement.is_some() { "100%" } else { "25%" };
    DeploymentStrategy {
        type_: Some("RollingUpdate".to_owned()),
        rolling_update: Some(RollingUpdateDeployment {
            max_surge: Some(IntOrString::String(surge.to_owned())),
            max_unavailable: Some(IntOrString::Int(0)),
        }),
    }
}

/// Sets the annotation that replaces the pods once. An earlier annotation stays, since removing it
/// would replace the pods again.
fn mark(deployment: &mut Deployment, replacement: Option<&PodReplacement>, observed: &Observed) {
    let name = deployment.metadata.name.as_deref().unwrap_or_default();
    let live = observed.deployment(name);
    let live = live.and_then(release::pod_replacement_mark);
    let mark = replacement.map(|replacement| replacement.mark.to_string());
    let mark = mark.or_else(|| live.map(str::to_owned));
    if let (Some(mark), Some(spec)) = (mark, &mut deployment.spec) {
        let metadata = spec.template.metadata.get_or_insert_default();
        let annotations = metadata.annotations.get_or_insert_default();
        annotations.insert(labels::FRESH_SINCE.to_owned(), mark);
    }
}

fn selecting(
    service: &ValidatedService,
    name: String,
    selector: BTreeMap<String, String>,
) -> Service {
    Service {
        metadata: metadata(service, name),
        spec: Some(ServiceSpec {
            type_: Some("ClusterIP".to_owned()),
            selector: Some(selector),
            ports: Some(ports(service)),
            ..ServiceSpec::default()
        }),
        ..Service::default()
    }
}

/// The Service for clients outside the cluster.
fn exposed(service: &ValidatedService, selector: BTreeMap<String, String>) -> Option<Service> {
    let Expose {
        type_,
        ports,
        annotations,
    } = service.spec.container.expose.as_ref()?;
    let port = |it: &ExposedPort| {
        let target = service.spec.port_named(&it.name)?;
        // Service meshes read the protocol from the name.
        let name = format!("tcp-{}", it.name);
        Some(ServicePort {
            node_port: it.node_port,
            ..port(&name, it.port.unwrap_or(target), IntOrString::Int(target))
        })
    };
    Some(Service {
        metadata: ObjectMeta {
            annotations: Some(pods::annotations(annotations)),
            ..metadata(service, format!("{}-exposed", service.name))
        },
        spec: Some(ServiceSpec {
            type_: Some(type_.unwrap_or_default().as_str().to_owned()),
            selector: Some(selector),
            ports: Some(ports.iter().filter_map(port).collect()),
            ..ServiceSpec::default()
        }),
        ..Service::default()
    })
}

fn port(name: &str, port: i32, target_port: IntOrString) -> ServicePort {
    ServicePort {
        name: Some(name.to_owned()),
        port,
        protocol: Some("TCP".to_owned()),
        target_port: Some(target_port),
        ..ServicePort::default()
    }
}

fn ports(service: &ValidatedService) -> Vec<ServicePort> {
    // Service meshes read the protocol from the name.
    let name = if service.speaks_http() {
        PORT_NAME
    } else {
        "tcp"
    };
    let main = ServicePort {
        app_protocol: service.spec.template.app_protocol.clone(),
        ..port(
            name,
            service.port(),
            IntOrString::String(PORT_NAME.to_owned()),
        )
    };
    let further = service.spec.container.ports.iter();
    let further = further.map(|it| port(&it.name, it.port, IntOrString::Int(it.port)));
    [main].into_iter().chain(further).collect()
}

/// Time for which fewer replicas must have been enough before one is removed. A new revision has
/// used little CPU when requests reach it, and must not shrink because of that.
const SHRINK_AFTER_SECS: i32 = 300;

/// Autoscaler by CPU usage. It measures only the service's own container: injected containers may
/// have no CPU request.
fn autoscaler(
    service: &ValidatedService,
    revision: &Revision,
    templates: &BTreeMap<Revision, Template>,
) -> Option<HorizontalPodAutoscaler> {
    let scale = service.spec.template.scale.as_ref()?;
    let pod = templates.get(revision)?.pod.spec.as_ref()?;
    let metric = MetricSpec {
        type_: "ContainerResource".to_owned(),
        container_resource: Some(ContainerResourceMetricSource {
            container: pod.containers.first()?.name.clone(),
            name: "cpu".to_owned(),
            target: MetricTarget {
                type_: "Utilization".to_owned(),
                average_utilization: Some(scale.cpu_percent()),
                ..MetricTarget::default()
            },
        }),
        ..MetricSpec::default()
    };
    Some(HorizontalPodAutoscaler {
        metadata: metadata(service, service.name.clone()),
        spec: HorizontalPodAutoscalerSpec {
            scale_target_ref: CrossVersionObjectReference {
                api_version: Some("apps/v1".to_owned()),
                kind: "Deployment".to_owned(),
                name: revision_name(&service.name, revision),
            },
            min_replicas: Some(scale.min()),
            max_replicas: scale.max,
            metrics: Some(vec![metric]),
            behavior: Some(HorizontalPodAutoscalerBehavior {
                scale_down: Some(HPAScalingRules {
                    stabilization_window_seconds: Some(SHRINK_AFTER_SECS),
                    ..HPAScalingRules::default()
                }),
                ..HorizontalPodAutoscalerBehavior::default()
            }),
        },
        ..HorizontalPodAutoscaler::default()
    })
}

/// A single replica needs no budget. Replicas that share a node can only leave it together, so a budget would block
/// its drain for ever.
fn disruption_budget(
    service: &ValidatedService,
    revision: &Revision,
) -> Option<PodDisruptionBudget> {
    let template = &service.spec.template;
    let scale = template.scale.as_ref();
    let most = scale.map_or(template.replicas, |scale| Some(scale.max));
    (most > Some(1) && service.exclusive.one_node.claim().is_none()).then(|| PodDisruptionBudget {
        metadata: metadata(service, service.name.clone()),
        spec: Some(pods::one_by_one(LabelSelector {
            match_labels: Some(selector(&service.name, revision)),
            ..LabelSelector::default()
        })),
        ..PodDisruptionBudget::default()
    })
}

/// Labels of all objects of the service.
pub(super) fn common_labels(service: &ValidatedService) -> BTreeMap<String, String> {
    owner(service).labels(&service.component, service.part_of.as_deref())
}

pub(super) fn port_name() -> String {
    PORT_NAME.to_owned()
}

fn owner(service: &ValidatedService) -> Owner<'_> {
    Owner {
        kind: "AppService",
        name: &service.name,
        namespace: &service.namespace,
        uid: &service.uid,
    }
}

pub(super) fn metadata(service: &ValidatedService, name: String) -> ObjectMeta {
    owner(service).child(name, common_labels(service))
}

pub(super) fn revision_metadata(service: &ValidatedService, revision: &Revision) -> ObjectMeta {
    let mut metadata = metadata(service, revision_name(&service.name, revision));
    let labels = metadata.labels.get_or_insert_default();
    labels.insert(labels::REVISION.to_owned(), revision.to_string());
    metadata
}
