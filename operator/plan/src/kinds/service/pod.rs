//! The pod template of a service's revision.
//!
//! The operator adds the Pod Security profile `restricted`, spreading over zones and nodes, and a
//! pause before a pod stops. Meanwhile all nodes stop sending requests to the pod.

use k8s_openapi::api::core::v1::{
    Container, ContainerPort, EnvVar, PodSpec, PodTemplateSpec, Sysctl,
};
use orlop_crds::{
    job::JobContainer,
    pod::{ContainerOptions, PodExtensions, RunAs},
};

use super::{
    api::ShippedApi,
    build, single_instance,
    validate::{ValidatedService, Workload},
};
use crate::{
    kube::{
        labels,
        pods::{self, DRAIN_PAUSE_SECS, non_empty},
    },
    program::{self, Bindings, Program, bindings, probes, volumes},
    release,
};

/// Time for open requests after the pause and the stop signal.
const STOP_SECS: i64 = 30;

pub(super) fn template(service: &ValidatedService) -> PodTemplateSpec {
    let mut labels = build::common_labels(service);
    labels.insert(labels::REVISION.to_owned(), service.revision.to_string());
    let (annotation, config) = match &service.workload {
        Workload::Container { .. } => (None, None),
        Workload::Api(api) => (Some(api.annotation()), Some(ShippedApi::volume())),
    };
    let main = match &service.workload {
        Workload::Container { image, port } => own_container(&service.spec.container, image, *port),
        Workload::Api(api) => api.container(),
    };
    let has_clients = main.ports.is_some();
    let pause = if has_clients { DRAIN_PAUSE_SECS } else { 0 };
    let main = Container {
        lifecycle: has_clients.then(pods::drain_pause),
        ..container(service, main)
    };
    let mut program = program(service, service.spec.container.extensions.clone());
    if let Some(config) = config {
        program.bindings.volumes.push(config);
        program.bindings.env.extend(pods::log_origin(&labels));
    }
    let mut template = PodTemplateSpec {
        metadata: Some(pods::metadata(
            &service.spec.template.program.pods,
            labels,
            annotation,
        )),
        spec: Some(PodSpec {
            termination_grace_period_seconds: Some(pause + stop_secs(service)),
            topology_spread_constraints: Some(pods::spread(&build::selector(
                &service.name,
                &service.revision,
            ))),
            ..program::pod(&program, main)
        }),
    };
    service.exclusive.guard(&mut template, service.conflict());
    if let Some(pod) = &mut template.spec {
        allow_low_ports(pod);
        if service.spec.container.single_instance {
            single_instance::guard(&service.name, pod);
        }
    }
    template
}

/// Lets a user other than root listen on a port below 1024. Docker and containerd 2 allow that by themselves,
/// but other runtimes do not. The setting concerns only the pod's own network, and `restricted` permits it.
fn allow_low_ports(pod: &mut PodSpec) {
    let mut ports = pod
        .containers
        .iter()
        .flat_map(|container| &container.ports)
        .flatten();
    if ports.any(|port| port.container_port < 1024) {
        pod.security_context.get_or_insert_default().sysctls = Some(vec![Sysctl {
            name: "net.ipv4.ip_unprivileged_port_start".to_owned(),
            value: "0".to_owned(),
        }]);
    }
}

/// A revision that must stop before the next one starts has no phase `Draining`. It finishes its
/// requests while its pod stops.
fn stop_secs(service: &ValidatedService) -> i64 {
    let drain = release::signed(service.release.strategy.drain()).as_secs();
    let runs_alone = service.exclusive.volume().is_some() || service.spec.container.single_instance;
    match service.stop_timeout() {
        Some(declared) => declared.as_secs(),
        None if runs_alone => drain.max(STOP_SECS),
        None => STOP_SECS,
    }
}

/// Pod template of a Job with the environment, bindings and placement of the service's pods, and
/// with their files and sidecars, except for persistent volumes. Without labels for revision and component, no
/// Service selects its pods. `further`: additional variables, which replace others of the same
/// name.
pub(super) fn job_template(
    service: &ValidatedService,
    declared: &JobContainer,
    purpose: &str,
    further: &[EnvVar],
) -> PodTemplateSpec {
    let JobContainer {
        image,
        command,
        args,
        run_as,
    } = declared;
    let own_image = match &service.workload {
        Workload::Container { image, port: _ } => image,
        Workload::Api(api) => &api.image,
    };
    let main = Container {
        image: Some(image.as_ref().unwrap_or(own_image).clone()),
        command: non_empty(command.clone()),
        args: non_empty(args.clone()),
        security_context: Some(pods::restricted_container()),
        ..pods::container()
    };
    let of_service = &service.spec.container.extensions;
    // A migration may reach its database through a sidecar.
    let (volumes, sidecars) = volumes::without_claims(of_service);
    // Another image may have other users.
    let inherited = image
        .as_ref()
        .map_or(of_service.run_as, |_| RunAs::default());
    let extensions = PodExtensions {
        run_as: RunAs {
            user: run_as.user.or(inherited.user),
            group: run_as.group.or(inherited.group),
        },
        volumes,
        init_containers: Vec::new(),
        sidecars,
    };
    let mut pod = program::pod(&program(service, extensions), container(service, main));
    for container in &mut pod.containers {
        let env = container.env.take().unwrap_or_default().into_iter();
        let is_kept = |own: &EnvVar| further.iter().all(|other| other.name != own.name);
        let env = env.filter(is_kept).chain(further.iter().cloned());
        container.env = non_empty(env.collect());
    }
    let mut labels = build::common_labels(service);
    labels.remove(labels::NAME);
    labels.insert(labels::JOB.to_owned(), purpose.to_owned());
    let mut template = PodTemplateSpec {
        metadata: Some(pods::metadata(
            &service.spec.template.program.pods,
            labels,
            None,
        )),
        spec: Some(PodSpec {
            // Each attempt has its own pod, which keeps its log.
            restart_policy: Some("Never".to_owned()),
            ..pod
        }),
    };
    service.exclusive.one_node.keep_together(&mut template);
    template
}

fn program(service: &ValidatedService, extensions: PodExtensions) -> Program<'_> {
    Program {
        owner: &service.name,
        options: &service.spec.template.program,
        extensions,
        copies: &service.configuration.copies,
        bindings: bindings(service),
    }
}

/// Adds the name and the resources that all containers of the service share.
fn container(service: &ValidatedService, main: Container) -> Container {
    let declared = service.spec.template.resources.clone();
    let resources = match &service.workload {
        Workload::Container { .. } => declared,
        Workload::Api(_) => Some(declared.unwrap_or_else(ShippedApi::default_resources)),
    };
    Container {
        name: service.component.clone(),
        resources: resources.as_ref().and_then(pods::resources),
        ..main
    }
}

fn own_container(options: &ContainerOptions, image: &str, port: Option<i32>) -> Container {
    let ContainerOptions {
        command,
        args,
        probes,
        protocol: _,
        ports,
        expose: _,
        stop_timeout: _,
        single_instance: _,
        extensions: _,
    } = options;
    let container_port = |name: String, port: i32| ContainerPort {
        name: Some(name),
        container_port: port,
        protocol: Some("TCP".to_owned()),
        ..ContainerPort::default()
    };
    // The API does not allow a port twice.
    let further = ports.iter().filter(|further| Some(further.port) != port);
    let further = further.map(|it| container_port(it.name.clone(), it.port));
    let main = port.map(|port| container_port(build::port_name(), port));
    let container = Container {
        image: Some(image.to_owned()),
        command: non_empty(command.clone()),
        args: non_empty(args.clone()),
        ports: non_empty(main.into_iter().chain(further).collect()),
        security_context: Some(pods::restricted_container()),
        ..pods::container()
    };
    let probes = probes.clone().unwrap_or_default();
    probes::probed(
        container,
        &probes,
        port.map(|_| build::port_name()).as_deref(),
    )
}

/// Variables and files for all used components.
fn bindings(service: &ValidatedService) -> Bindings {
    match &service.workload {
        Workload::Api(api) => Bindings {
            env: bindings::of_api(&api.declared),
            ..Bindings::default()
        },
        Workload::Container { .. } => {
            let ValidatedService {
                spec,
                namespace,
                cluster_domain,
                ..
            } = service;
            bindings::of_uses(&spec.uses, namespace, cluster_domain)
        }
    }
}
