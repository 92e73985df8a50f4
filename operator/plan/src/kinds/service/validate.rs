//! Validation of an AppService.

use jiff::SignedDuration;
use orlop_crds::{
    AppService, AppServiceSpec,
    pod::{Protocol, ServiceTemplate},
    release::{self, CheckTime, Preview, Release, ReleaseRecord},
};

use super::{
    api::{self, ShippedApi},
    single_instance, without_port,
};
use crate::{
    Invalid, Kind, Observed, Settings,
    engine::validation::{NAME_CHARS_MAX, bounded, object_name},
    kube::{
        labels,
        metadata::{self, annotation},
    },
    names,
    program::{
        self,
        configuration::{self, Configuration, Sources},
        revision::Revision,
        volumes::{Conflict, ExclusiveClaims, Mounter},
    },
    release::{ReleasePolicy, signed},
};

/// A validated AppService.
#[derive(Clone, Debug)]
pub struct ValidatedService {
    pub(crate) name: String,
    pub(crate) namespace: String,
    pub(crate) uid: String,
    pub(crate) generation: i64,
    /// The component for whose migration the first revision waits.
    pub(crate) awaited_migration: Option<String>,
    /// Name of the component in its application. Outside an application: the name of the service.
    pub(crate) component: String,
    /// Name of the application.
    pub(crate) part_of: Option<String>,
    /// Revision of the spec. After [`Self::configured`], the declared revision.
    pub(crate) revision: Revision,
    /// ConfigMaps and Secrets that the pods read.
    pub(crate) sources: Sources,
    /// Their values, after [`Self::configured`].
    pub(crate) configuration: Configuration,
    /// Claims that keep two revisions from running together, after [`Self::configured`].
    pub(crate) exclusive: ExclusiveClaims,
    pub(crate) workload: Workload,
    pub(crate) release: Release,
    pub(crate) policy: ReleasePolicy,
    /// Recorded state of the releases.
    pub(crate) record: ReleaseRecord,
    /// Command in the annotation of the object.
    pub(crate) command: Option<String>,
    /// Path that a ready replica answers. Empty if it does not use HTTP.
    pub(crate) ready_path: String,
    pub(crate) spec: AppServiceSpec,
    pub(crate) cluster_domain: String,
}

impl ValidatedService {
    /// The service with the revision that the observed ConfigMaps and Secrets declare.
    pub(crate) fn configured(&self, observed: &Observed) -> Self {
        let (revision, configuration) = configuration::declare(
            &self.revision,
            &self.sources,
            &self.name,
            &self.record,
            observed,
        );
        let exclusive = ExclusiveClaims::new(&self.mounter(), observed);
        let mut policy = self.policy.clone();
        if exclusive.are_shared(&revision, &self.record, observed)
            || single_instance::is_needed(self, observed)
        {
            policy = policy.stopping_old_first();
            policy.deadline = policy
                .deadline
                .saturating_add(self.stop_timeout().unwrap_or_default());
        }
        Self {
            revision,
            configuration,
            exclusive,
            policy,
            ..self.clone()
        }
    }

    pub(crate) fn stop_timeout(&self) -> Option<SignedDuration> {
        self.spec.container.stop_timeout.map(signed)
    }

    pub(crate) fn mounter(&self) -> Mounter<'_> {
        Mounter {
            kind: Kind::AppService,
            name: &self.name,
            volumes: &self.spec.container.extensions.volumes,
            record: &self.record,
        }
    }

    /// A declared setting that needs two pods at the same time.
    pub(crate) fn conflict(&self) -> Option<Conflict> {
        let (template, strategy) = (&self.spec.template, &self.release.strategy);
        let conflicts = [
            (template.replicas > Some(1), Conflict::Replicas),
            (
                template.scale.as_ref().is_some_and(|it| it.max > 1),
                Conflict::Scale,
            ),
            (strategy.preview.is_some(), Conflict::Preview),
            (
                strategy.keep_old.is_some_and(|it| it.as_millis() > 0),
                Conflict::KeepOld,
            ),
            (self.spec.keep_assets.is_some(), Conflict::KeepAssets),
        ];
        let mut conflicts = conflicts.into_iter();
        conflicts.find_map(|(is_set, conflict)| is_set.then_some(conflict))
    }

    /// Port of the Service.
    pub(crate) fn port(&self) -> i32 {
        match &self.workload {
            Workload::Container {
                port: Some(port), ..
            } if !self.speaks_http() => *port,
            _ => names::SERVICE_PORT,
        }
    }

    /// URL of the Service with this name: the service's own, or its preview.
    pub(crate) fn url(&self, name: &str) -> String {
        let host = names::host(name, &self.namespace, &self.cluster_domain);
        if self.speaks_http() {
            format!("http://{host}")
        } else {
            format!("tcp://{host}:{}", self.port())
        }
    }

    pub(crate) fn speaks_http(&self) -> bool {
        self.spec.container.protocol != Some(Protocol::Tcp)
    }

    /// Whether the edge routes preview requests. Their Service then exists all the time.
    pub(crate) fn is_previewed_at_edge(&self) -> bool {
        let preview = self.release.strategy.preview.as_ref();
        preview.is_some_and(Preview::is_at_edge)
    }
}

/// The program in the pods.
#[derive(Clone, Debug)]
pub(crate) enum Workload {
    /// An image of the user.
    Container { image: String, port: Option<i32> },
    /// Orlop's API runtime.
    Api(Box<ShippedApi>),
}

/// Repeats the checks of the schema whose violation would do harm. An object may have been stored
/// under another version of the definition.
pub(super) fn validate(
    object: &AppService,
    settings: &Settings,
) -> Result<ValidatedService, Invalid> {
    let metadata = &object.metadata;
    let name = object_name(metadata, NAME_CHARS_MAX)?;
    let mut spec = object.spec.clone();
    let revision = Revision::of(&spec).map_err(|error| Invalid::new("spec", error.to_string()))?;
    api::add_secret_variables(&mut spec);
    check_size(&spec.template)?;
    check_exposed(&spec)?;
    if !spec.has_port() {
        without_port::validate(&spec)?;
    }
    let extensions = &spec.container.extensions;
    let template = &spec.template;
    let scale = template.scale.as_ref();
    let replicas = scale.map_or(template.replicas, |scale| Some(scale.max));
    let (component, part_of) = metadata::component(metadata);
    program::check(
        (&template.program, extensions),
        &component,
        replicas.unwrap_or(1),
    )?;
    let namespace = metadata.namespace.clone().unwrap_or_default();
    let release = spec.template.release.clone().unwrap_or_default();
    let annotations = metadata.annotations.as_ref();
    let command = annotations.and_then(|annotations| annotations.get(release::COMMAND));
    let service = ValidatedService {
        workload: workload(&spec, &name, &namespace, &component, settings)?,
        policy: policy(&spec, &release),
        release,
        record: object
            .status
            .as_ref()
            .map_or_default(|status| status.record.clone()),
        command: command.cloned(),
        ready_path: ready_path(&spec),
        sources: Sources::of(&template.program, extensions),
        configuration: Configuration::default(),
        exclusive: ExclusiveClaims::default(),
        component,
        part_of,
        namespace,
        uid: metadata.uid.clone().unwrap_or_default(),
        generation: metadata.generation.unwrap_or_default(),
        awaited_migration: annotation(metadata, labels::AWAITED_MIGRATION).map(str::to_owned),
        cluster_domain: settings.cluster_domain.clone(),
        name,
        revision,
        spec,
    };
    if let Some(conflict) = service
        .conflict()
        .filter(|_| service.spec.container.single_instance)
    {
        let (field, why) = conflict.explained();
        return Err(Invalid::new(
            field,
            format!("{why}, because `singleInstance` is set"),
        ));
    }
    Ok(service)
}

fn check_exposed(spec: &AppServiceSpec) -> Result<(), Invalid> {
    let mut exposed = spec.container.expose.iter().flat_map(|it| &it.ports);
    let unknown = exposed.find(|it| spec.port_named(&it.name).is_none());
    unknown.map_or(Ok(()), |port| {
        let message = format!(
            "must be `main` or a name in `ports`, but is '{}'",
            port.name
        );
        Err(Invalid::new("spec.expose.ports[].name", message))
    })
}

fn check_size(template: &ServiceTemplate) -> Result<(), Invalid> {
    if template.replicas.is_some_and(|replicas| replicas < 0) {
        return Err(Invalid::new("spec.replicas", "must be at least 0"));
    }
    let Some(scale) = &template.scale else {
        return Ok(());
    };
    if template.replicas.is_some() {
        let message = "must not be set with `scale`";
        return Err(Invalid::new("spec.replicas", message));
    }
    if scale.min() < 1 || scale.max < scale.min() {
        let message = "must have a `min` of at least 1 and a `max` of at least `min`";
        return Err(Invalid::new("spec.scale", message));
    }
    if scale.cpu_percent() < 1 {
        return Err(Invalid::new("spec.scale.cpuPercent", "must be at least 1"));
    }
    Ok(())
}

fn workload(
    spec: &AppServiceSpec,
    name: &str,
    namespace: &str,
    component: &str,
    settings: &Settings,
) -> Result<Workload, Invalid> {
    match (&spec.image, &spec.api) {
        (Some(image), None) => {
            if image.trim().is_empty() {
                return Err(Invalid::new("spec.image", "must not be empty"));
            }
            Ok(Workload::Container {
                image: image.clone(),
                port: spec
                    .port
                    .map(|port| bounded("spec.port", port, 1..=65_535))
                    .transpose()?,
            })
        }
        (None, Some(api)) => {
            let api = ShippedApi::new(api, spec, name, namespace, component, settings)?;
            Ok(Workload::Api(Box::new(api)))
        }
        _ => {
            let message = "must have exactly one of `image`, `api`";
            Err(Invalid::new("spec", message))
        }
    }
}

fn policy(spec: &AppServiceSpec, release: &Release) -> ReleasePolicy {
    let checks = |time| release.checks.iter().any(|check| check.when() == time);
    let policy = ReleasePolicy::of_service(
        &release.strategy,
        checks(CheckTime::BeforeSwitch),
        checks(CheckTime::AfterSwitch),
    );
    if spec.has_port() {
        policy
    } else {
        policy.without_waiting_pods()
    }
}

/// Path of the HTTP readiness probe, or else `/`. Every answer shows that the service is reachable,
/// so the path need not exist.
fn ready_path(spec: &AppServiceSpec) -> String {
    if spec.container.protocol == Some(Protocol::Tcp) {
        return String::new();
    }
    let probes = spec.container.probes.as_ref();
    let readiness = probes.and_then(|probes| probes.readiness.as_ref());
    let request = readiness.and_then(|probe| probe.http_get.as_ref());
    request.map_or_else(|| "/".to_owned(), |request| request.path.clone())
}
