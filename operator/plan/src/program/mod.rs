//! Pods that run programs of users: their environment, their files, and containers beside the main
//! one. Services, worker pools and Jobs share this module.

pub(crate) mod bindings;
pub(crate) mod configuration;
mod env;
pub(crate) mod job;
pub(crate) mod probes;
pub(crate) mod revision;
pub(crate) mod revision_template;
pub(crate) mod users;
pub(crate) mod volumes;

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{
    Container, EnvFromSource, EnvVar, PodDNSConfig, PodDNSConfigOption, PodSpec, Volume,
    VolumeMount,
};
use orlop_crds::pod::{FurtherContainer, Mount, PodExtensions, ProgramOptions};

use self::configuration::Copies;
use crate::{
    Invalid,
    kube::pods::{self, non_empty},
};

/// Declared settings of a program, and what Orlop adds to its containers.
pub(crate) struct Program<'a> {
    /// Name of the object that owns the pods.
    pub(crate) owner: &'a str,
    pub(crate) options: &'a ProgramOptions,
    pub(crate) extensions: PodExtensions,
    pub(crate) copies: &'a Copies,
    pub(crate) bindings: Bindings,
}

/// Variables and files that all containers of a pod get.
#[derive(Clone, Debug, Default)]
pub(crate) struct Bindings {
    /// A declared variable replaces one with the same name.
    pub(crate) env: Vec<EnvVar>,
    /// Each declared variable replaces one of these too, also one from `envFrom`.
    pub(crate) env_from: Vec<EnvFromSource>,
    pub(crate) volumes: Vec<Volume>,
    pub(crate) mounts: Vec<VolumeMount>,
}

/// The pod of a program. `main` is its container without the declared environment and files.
pub(crate) fn pod(program: &Program<'_>, main: Container) -> PodSpec {
    let Program {
        owner,
        options,
        extensions,
        copies,
        bindings,
    } = program;
    let ProgramOptions {
        egress: _,
        env,
        env_from,
        service_account_name,
        pods: scheduling,
    } = options;
    let own_mounts = main.volume_mounts.iter().flatten().cloned();
    let mounts = own_mounts
        .chain(bindings.mounts.clone())
        .chain(volumes::mounts(&extensions.volumes));
    let env_from = env_from.iter().map(|it| env::all(it, copies));
    let main = Container {
        env: non_empty(env::variables(&bindings.env, env, copies)),
        env_from: non_empty(bindings.env_from.iter().cloned().chain(env_from).collect()),
        volume_mounts: non_empty(mounts.collect()),
        security_context: main
            .security_context
            .clone()
            .map(|context| users::declared(context, extensions.run_as)),
        ..main
    };
    let sidecars = extensions.sidecars.iter().map(|declared| Container {
        restart_policy: Some("Always".to_owned()),
        ..further(program, declared)
    });
    // An init container may need a sidecar, for example a proxy to a database.
    let before = extensions.init_containers.iter();
    let before = sidecars.chain(before.map(|declared| further(program, declared)));
    let declared = volumes::volumes(&extensions.volumes, owner, copies);
    PodSpec {
        containers: vec![main],
        init_containers: non_empty(before.collect()),
        volumes: non_empty(bindings.volumes.iter().cloned().chain(declared).collect()),
        dns_config: Some(dns()),
        enable_service_links: Some(false),
        automount_service_account_token: Some(service_account_name.is_some()),
        service_account_name: service_account_name.clone(),
        security_context: Some(volumes::security(&extensions.volumes)),
        ..pods::options(scheduling)
    }
}

/// Lets the resolver try an address such as `shop-api.default.svc.cluster.local` as it is.
///
/// It has four dots, and Kubernetes' default is `ndots:5`. Each lookup would first try all search domains,
/// also those of the node, whose servers are outside the cluster. A lower value would break short names such as
/// `db-0.db.default.svc` with musl, which does not search after a failed lookup of the plain name.
fn dns() -> PodDNSConfig {
    PodDNSConfig {
        options: Some(vec![PodDNSConfigOption {
            name: Some("ndots".to_owned()),
            value: Some("4".to_owned()),
        }]),
        ..PodDNSConfig::default()
    }
}

/// A sidecar or an init container.
fn further(program: &Program<'_>, declared: &FurtherContainer) -> Container {
    let FurtherContainer {
        name,
        image,
        command,
        args,
        run_as,
        env,
        resources,
        mounts,
        probes,
    } = declared;
    let volumes = &program.extensions.volumes;
    let mounts = mounts
        .iter()
        .filter_map(|Mount { volume, path }| volumes::mount(volumes, volume, path));
    let mounts = program.bindings.mounts.iter().cloned().chain(mounts);
    let container = Container {
        name: name.clone(),
        image: Some(image.clone()),
        command: non_empty(command.clone()),
        args: non_empty(args.clone()),
        env: non_empty(env::variables(&program.bindings.env, env, program.copies)),
        env_from: non_empty(program.bindings.env_from.clone()),
        resources: resources.as_ref().and_then(pods::resources),
        volume_mounts: non_empty(mounts.collect()),
        security_context: Some(users::declared(pods::restricted_container(), *run_as)),
        ..pods::container()
    };
    // Only the schema of a sidecar has probes.
    probes::probed_sidecar(container, &probes.clone().unwrap_or_default())
}

/// Checks what the schema does not: names of containers and volumes, the addresses in `egress`, and
/// the number of replicas that a volume allows. `main` is the name of the main container, `replicas` the maximum.
pub(crate) fn check(
    (options, extensions): (&ProgramOptions, &PodExtensions),
    main: &str,
    replicas: i32,
) -> Result<(), Invalid> {
    crate::isolation::flows::check(&options.egress)?;
    let lists = [
        ("spec.initContainers", &extensions.init_containers),
        ("spec.sidecars", &extensions.sidecars),
    ];
    let mut names = BTreeSet::from([main]);
    for (field, containers) in lists {
        for container in containers {
            let name = container.name.as_str();
            if !names.insert(name) {
                let message =
                    format!("must not be '{name}', which another container of the pod has");
                return Err(Invalid::new(format!("{field}[].name"), message));
            }
            let mut mounts = container.mounts.iter().map(|mount| &mount.volume);
            let is_declared = |name: &String| extensions.volumes.iter().any(|it| it.name == *name);
            if let Some(unknown) = mounts.find(|name| !is_declared(name)) {
                let message =
                    format!("must be the name of a volume in `volumes`, but is '{unknown}'");
                return Err(Invalid::new(format!("{field}[].mounts[].volume"), message));
            }
        }
    }
    let mut claims = extensions
        .volumes
        .iter()
        .filter_map(|it| Some((&it.name, it.claim.as_ref()?)));
    match claims.find(|(_, claim)| claim.is_exclusive()) {
        Some((volume, _)) if replicas > 1 => {
            let message = format!(
                "must contain ReadWriteMany for volume '{volume}', because there can be {replicas} replicas"
            );
            Err(Invalid::new("spec.volumes[].claim.accessModes", message))
        }
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests;
