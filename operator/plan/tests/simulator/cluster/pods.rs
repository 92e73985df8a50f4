//! Pods of Deployments and StatefulSets, and what their containers do.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash as _, Hasher as _},
    net::Ipv6Addr,
};

use k8s_openapi::{
    api::core::v1::{
        ContainerState, ContainerStateRunning, ContainerStateTerminated, ContainerStateWaiting,
        ContainerStatus, Pod, PodCondition, PodStatus, PodTemplateSpec,
    },
    apimachinery::pkg::apis::meta::v1::{ObjectMeta, OwnerReference, Time},
};
use orlop_plan::labels;

use super::{Cluster, Image, Task, at, name_of};
use crate::{
    api_server::{ApiServer, Body, NAMESPACE, Resource},
    seed::Dice,
};

/// Annotation on a pod with a hash of the template that it was created from.
const TEMPLATE: &str = "simulator/template";
/// Label that the API server copies from a node to its pods.
const ZONE: &str = "topology.kubernetes.io/zone";
const ZONES: [&str; 3] = ["a", "b", "c"];

/// A pod that is not being deleted.
pub(super) struct ActivePod {
    pub(super) name: String,
    pub(super) ready: bool,
    pub(super) template: String,
}

pub(super) fn active_pods(api: &ApiServer, owner: &str) -> Vec<ActivePod> {
    let pods = api
        .list(Resource::Pod)
        .filter(|pod| !pod.body.is_terminating());
    pods.filter(|pod| pod.body.owners().any(|(_, _, uid)| uid == owner))
        .map(|pod| {
            let annotations = pod.body.meta().annotations.as_ref();
            ActivePod {
                name: name_of(pod),
                ready: is_ready(&pod.body),
                template: annotations
                    .and_then(|map| map.get(TEMPLATE))
                    .cloned()
                    .unwrap_or_default(),
            }
        })
        .collect()
}

/// Hash of a pod template. The simulator compares it only within one run.
pub(super) fn template_key(template: &PodTemplateSpec) -> String {
    let mut hasher = DefaultHasher::new();
    serde_json::to_string(template).unwrap().hash(&mut hasher);
    format!("{:016x}", hasher.finish())
}

impl Cluster {
    /// Creates a pod of a Deployment or a StatefulSet. It becomes ready if its image runs.
    pub(super) fn create_pod(
        &mut self,
        api: &mut ApiServer,
        name: String,
        (owner, template): (&Body, &PodTemplateSpec),
        now: i64,
        dice: &mut Dice,
    ) {
        self.created_pods += 1;
        let number = u16::try_from(self.created_pods).unwrap();
        let address = Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, number);
        let pod = new_pod(&name, owner, template, address, now);
        api.create(Body::Pod(Box::new(pod)), at(now)).unwrap();
        let body = &api.get(Resource::Pod, &name).unwrap().body;
        self.migrations.service_pod_created(body, api);
        if image_of(body).map(Image::of).is_some_and(Image::runs) {
            self.schedule(now, dice.between(100, 6000), Task::PodReady(name));
        }
    }
}

fn new_pod(
    name: &str,
    owner: &Body,
    template: &PodTemplateSpec,
    address: Ipv6Addr,
    now: i64,
) -> Pod {
    let image = template.spec.as_ref().unwrap().containers[0].image.clone();
    let image = image.unwrap();
    let meta = template.metadata.clone().unwrap_or_default();
    let mut annotations = meta.annotations.unwrap_or_default();
    annotations.insert(TEMPLATE.to_owned(), template_key(template));
    let mut labels = meta.labels.unwrap_or_default();
    labels.insert(ZONE.to_owned(), zone(&labels).to_owned());
    if owner.stateful_set().is_some() {
        labels.insert(labels::POD_NAME.to_owned(), name.to_owned());
    }
    let status = ContainerStatus {
        name: "main".to_owned(),
        state: Some(initial_state(Image::of(&image))),
        restart_count: i32::from(Image::of(&image) == Image::Crashes),
        image,
        ..ContainerStatus::default()
    };
    let mut pod = Pod {
        metadata: ObjectMeta {
            name: Some(name.to_owned()),
            namespace: Some(NAMESPACE.to_owned()),
            labels: Some(labels),
            annotations: Some(annotations),
            owner_references: Some(vec![reference_to(owner)]),
            ..ObjectMeta::default()
        },
        status: Some(PodStatus {
            container_statuses: Some(vec![status]),
            pod_ip: Some(address.to_string()),
            ..PodStatus::default()
        }),
        // The operator only reads the spec of pods with a claim.
        spec: template.spec.clone().filter(|spec| {
            let mut volumes = spec.volumes.iter().flatten();
            volumes.any(|volume| volume.persistent_volume_claim.is_some())
        }),
    };
    set_ready(&mut pod, false, now);
    pod
}

/// Reference to a Deployment or a StatefulSet.
pub(super) fn reference_to(owner: &Body) -> OwnerReference {
    let kind = owner.object().unwrap().kind();
    OwnerReference {
        api_version: "apps/v1".to_owned(),
        kind: kind.as_str().to_owned(),
        name: owner.name().to_owned(),
        uid: owner.uid().to_owned(),
        ..OwnerReference::default()
    }
}

/// The nodes of one shard of a cache are in different zones.
fn zone(labels: &BTreeMap<String, String>) -> &'static str {
    let numbers = [labels::SHARD, labels::NODE_INDEX].map(|label| labels.get(label));
    let numbers = numbers.into_iter().flatten();
    let sum: usize = numbers.map(|number| number.parse::<usize>().unwrap()).sum();
    ZONES[sum % ZONES.len()]
}

fn initial_state(image: Image) -> ContainerState {
    let waiting = |reason: &str| ContainerState {
        waiting: Some(ContainerStateWaiting {
            reason: Some(reason.to_owned()),
            message: None,
        }),
        ..ContainerState::default()
    };
    match image {
        Image::Good | Image::Wrong | Image::Deaf => waiting("ContainerCreating"),
        Image::CannotBePulled => waiting("ImagePullBackOff"),
        Image::Crashes => ContainerState {
            terminated: Some(ContainerStateTerminated {
                exit_code: 1,
                ..ContainerStateTerminated::default()
            }),
            ..ContainerState::default()
        },
        Image::NeverReady => running(),
    }
}

fn running() -> ContainerState {
    ContainerState {
        running: Some(ContainerStateRunning::default()),
        ..ContainerState::default()
    }
}

pub(super) fn set_ready(pod: &mut Pod, ready: bool, now: i64) {
    let condition = |kind: &str, status: bool| PodCondition {
        type_: kind.to_owned(),
        status: if status { "True" } else { "False" }.to_owned(),
        last_transition_time: Some(Time(at(now))),
        ..PodCondition::default()
    };
    let status = pod.status.get_or_insert_default();
    status.conditions = Some(vec![
        condition("PodScheduled", true),
        condition("Ready", ready),
    ]);
    if ready {
        status.phase = Some("Running".to_owned());
        let containers = status.container_statuses.iter_mut().flatten();
        containers.for_each(|container| container.state = Some(running()));
    }
}

pub(crate) fn is_ready(body: &Body) -> bool {
    let conditions = body
        .pod()
        .and_then(|pod| pod.status.as_ref()?.conditions.as_ref());
    !body.is_terminating()
        && conditions.is_some_and(|list| {
            list.iter()
                .any(|c| c.type_ == "Ready" && c.status == "True")
        })
}

pub(crate) fn image_of(pod: &Body) -> Option<&str> {
    let containers = pod.pod()?.status.as_ref()?.container_statuses.as_ref()?;
    Some(&containers.first()?.image)
}
