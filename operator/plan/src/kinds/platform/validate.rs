//! Validation of an AppPlatform.

mod cdn;
mod job;

use std::collections::BTreeSet;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use orlop_contract::types::Publish;
use orlop_crds::{
    AppPlatform, AppPlatformSpec, RootCause,
    app_platform::BrokerComponent,
    app_service::UseTarget,
    edge::{Edge, RouteProtocol},
    pod::Protocol,
    release::Preview,
};

pub(crate) use self::job::ValidatedJob;
use super::{
    api_schemas, host_names, migrations,
    release_settings::{self, Released, template_with_defaults},
    secrets::{self, ValidatedSecret},
    shared_volumes,
};
use crate::{
    Invalid, Kind, ObjectName, Settings,
    engine::{remedy, validation::object_name},
    kinds::{
        cache,
        edge::{self, Application, Routed},
        volume::{RemovedVolume, ValidatedVolume},
    },
    kube::labels,
    names::EDGE,
    program::bindings,
};

/// Longest name. It leaves room for `-` and the 20 characters of a component.
const NAME_CHARS_MAX: usize = 30;

/// A validated AppPlatform: component names are unique, and all references between components can
/// be resolved.
#[derive(Clone, Debug)]
pub struct ValidatedPlatform {
    pub(crate) application: Application,
    pub(crate) spec: AppPlatformSpec,
    pub(crate) jobs: Vec<ValidatedJob>,
    pub(crate) secrets: Vec<ValidatedSecret>,
    pub(crate) volumes: Vec<ValidatedVolume>,
    pub(crate) removed_volumes: Vec<RemovedVolume>,
    /// `None` if no component has a route.
    pub(crate) edge: Option<Edge>,
}

impl ValidatedPlatform {
    /// Name of each component and kind of its object. Used components come before their users.
    pub(crate) fn components(&self) -> Vec<(&str, Kind)> {
        components(&self.spec)
    }

    pub(crate) fn kind_of(&self, component: &str) -> Option<Kind> {
        let mut components = self.components().into_iter();
        components.find_map(|(name, kind)| (name == component).then_some(kind))
    }

    /// Port of a service that does not speak HTTP.
    pub(crate) fn tcp_port_of(&self, component: &str) -> Option<i32> {
        let mut services = self.spec.services.iter();
        let service = services.find(|service| service.name == component)?;
        (service.container.protocol == Some(Protocol::Tcp)).then_some(service.port?)
    }

    /// Completes the fix of the edge or of a job. They have no objects of Orlop that could do so.
    pub(crate) fn with_complete_fix(&self, mut cause: RootCause) -> RootCause {
        let mut jobs = self.spec.jobs.iter().enumerate();
        let job = jobs.find(|(_, job)| job.name == cause.component);
        let field = |setting: &str| match job {
            Some((index, job)) => {
                remedy::of_program(&format!("spec.jobs[{index}]"), &job.extensions, setting)
            }
            None => remedy::within(
                "spec.edge",
                &["nodeSelector", "replicas", "resources"],
                setting,
            ),
        };
        remedy::complete(
            &mut cause,
            &ObjectName::new(Kind::AppPlatform, &self.application.name),
            field,
        );
        cause
    }

    /// Metadata of an object that belongs to the application itself, and to none of its components.
    pub(crate) fn metadata(&self, name: String) -> ObjectMeta {
        let owner = self.application.owner();
        let mut labels = owner.labels("", Some(&self.application.name));
        labels.remove(labels::NAME);
        owner.child(name, labels)
    }

    /// Components with routes.
    pub(crate) fn routed(&self) -> Vec<Routed<'_>> {
        routed(&self.spec)
            .filter(|it| !it.routes.is_empty())
            .collect()
    }

    /// The broker to which an event is published.
    pub(crate) fn broker_of(&self, publish: &Publish) -> Option<&BrokerComponent> {
        broker_of(&self.spec, publish)
    }
}

/// Repeats the checks of the schema whose violation would do harm. An object may have been stored
/// under another version of the definition. The queues of events are only checked here, since such
/// a rule would exceed the API server's cost limit.
pub(crate) fn validate(
    object: &AppPlatform,
    settings: &Settings,
) -> Result<ValidatedPlatform, Invalid> {
    let name = object_name(&object.metadata, NAME_CHARS_MAX)?;
    let mut resolved = secrets::with_object_names(&object.spec, &name);
    shared_volumes::resolve(&mut resolved, &name)?;
    let spec = &resolved;
    let components = components(spec);
    let field = |component: &str, field: &str| format!("{}.{field}", field_of(spec, component));
    let names = components
        .iter()
        .map(|(name, _)| (*name, (*name).to_owned()));
    unique(names, |component| field(component, "name"))?;
    if components.iter().any(|(name, _)| *name == EDGE) {
        return Err(Invalid::in_spec(&field(EDGE, "name"), "must not be 'edge'"));
    }
    let addresses = routed(spec).flat_map(|component| {
        let addresses = component.addresses().into_iter();
        addresses.map(move |address| (component.name, address))
    });
    unique(addresses, |component| field(component, "routes[].path"))?;
    cache_names(&name, spec)?;
    references(spec, &components)?;
    events(spec)?;
    api_schemas::validate(spec)?;
    cdn::validate(spec)?;
    migrations::validate(spec)?;
    file_settings(spec)?;
    host_names::validate(spec, &name)?;
    let jobs = spec.jobs.iter();
    let jobs = jobs.map(|declared| job::validate(declared, &name, &object.metadata));
    let jobs = jobs.collect::<Result<_, _>>()?;
    let edge = spec
        .has_routes()
        .then(|| spec.edge.clone().unwrap_or_default());
    if let Some(edge) = &edge {
        let routed: Vec<_> = routed(spec).collect();
        let first = routed.iter().find(|component| !component.routes.is_empty());
        if let Some(first) = first.filter(|_| settings.images.edge.is_empty()) {
            return Err(Invalid::in_spec(
                &field(first.name, "routes"),
                "must be empty: this operator was installed without an image for the edge",
            ));
        }
        edge::validate(&routed, edge, |component| field_of(spec, component))?;
    }
    let application = Application {
        name,
        namespace: object.metadata.namespace.clone().unwrap_or_default(),
        uid: object.metadata.uid.clone().unwrap_or_default(),
        cluster_domain: settings.cluster_domain.clone(),
        edge_image: settings.images.edge.clone(),
        counts_clients: spec.counts_clients(),
    };
    let removed_volumes = RemovedVolume::all(object, &application.name, settings)?;
    let volumes = object.spec.volumes.iter();
    let volumes =
        volumes.map(|declared| ValidatedVolume::new(object, declared, &removed_volumes, settings));
    Ok(ValidatedPlatform {
        secrets: secrets::validate(object, &application.name)?,
        volumes: volumes.collect::<Result<_, _>>()?,
        removed_volumes,
        application,
        spec: resolved,
        jobs,
        edge,
    })
}

/// Name of each list of components, with their kind and their names. Used components come first.
fn lists(spec: &AppPlatformSpec) -> [(&'static str, Kind, Vec<&str>); 7] {
    macro_rules! list {
        ($list:ident, $kind:ident) => {{
            let names = spec.$list.iter().map(|component| component.name.as_str());
            (stringify!($list), Kind::$kind, names.collect())
        }};
    }
    [
        list!(databases, DatabaseTier),
        list!(caches, CacheTier),
        list!(brokers, BrokerTier),
        list!(apis, AppService),
        list!(services, AppService),
        list!(workers, WorkerPool),
        list!(jobs, Job),
    ]
}

fn components(spec: &AppPlatformSpec) -> Vec<(&str, Kind)> {
    let lists = lists(spec).into_iter();
    lists
        .flat_map(|(_, kind, names)| names.into_iter().map(move |name| (name, kind)))
        .collect()
}

/// Path of a component below `spec`, such as `services[web]`. Of two with one name, it is the second.
fn field_of(spec: &AppPlatformSpec, component: &str) -> String {
    let mut lists = lists(spec).into_iter();
    let list = lists.rfind(|(_, _, names)| names.contains(&component));
    format!(
        "{}[{component}]",
        list.map_or("services", |(list, ..)| list)
    )
}

fn routed(spec: &AppPlatformSpec) -> impl Iterator<Item = Routed<'_>> {
    release_settings::components(spec).map(|it| {
        let release = template_with_defaults(spec, it.template, it.service).release;
        let preview = release.and_then(|release| release.strategy.preview);
        Routed {
            name: it.name,
            routes: it.routes,
            preview: preview.filter(Preview::is_at_edge),
        }
    })
}

/// The objects of a cache have longer suffixes than those of other kinds.
fn cache_names(platform: &str, spec: &AppPlatformSpec) -> Result<(), Invalid> {
    let chars_max = cache::NAME_CHARS_MAX.saturating_sub(platform.len() + 1);
    let mut names = spec.caches.iter().map(|cache| cache.name.as_str());
    let too_long = names.find(|name| name.len() > chars_max);
    too_long.map_or(Ok(()), |name| {
        let message = format!(
            "must be at most {chars_max} characters in an application of this name, but is '{name}'"
        );
        Err(Invalid::in_spec(&format!("caches[{name}].name"), &message))
    })
}

/// Kinds with an address or a binding.
const USABLE: [Kind; 4] = [
    Kind::AppService,
    Kind::DatabaseTier,
    Kind::CacheTier,
    Kind::BrokerTier,
];

/// Checks the names of other components.
fn references(spec: &AppPlatformSpec, components: &[(&str, Kind)]) -> Result<(), Invalid> {
    let exists = |field: String, name: &str, wanted: &[Kind]| {
        let found = components
            .iter()
            .any(|(known, kind)| *known == name && wanted.contains(kind));
        if found {
            return needs_port(spec, &field, name);
        }
        let kinds: Vec<_> = wanted.iter().map(|kind| kind.as_str()).collect();
        let kinds = kinds.join(" or ");
        Err(Invalid::in_spec(
            &field,
            &format!("must name a component that is a {kinds}, but is '{name}'"),
        ))
    };
    let services = spec.services.iter();
    let services = services.map(|it| ("services", &it.name, &it.uses));
    let jobs = spec.jobs.iter().map(|it| ("jobs", &it.name, &it.uses));
    let workers = spec
        .workers
        .iter()
        .map(|it| ("workers", &it.name, &it.uses));
    for (list, name, uses) in services.chain(jobs).chain(workers) {
        for used in uses {
            let field = format!("{list}[{name}].uses[].name");
            exists(field, &used.name, &USABLE)?;
        }
    }
    for api in &spec.apis {
        let field = |name: &str| format!("apis[{}].{name}", api.name);
        exists(field("database"), &api.api.database, &[Kind::DatabaseTier])?;
        let mut databases = spec.databases.iter();
        if databases.any(|it| it.name == api.api.database && it.spec.is_mongodb()) {
            let message = "must name a PostgreSQL and not a MongoDB, because an API stores its types in tables";
            return Err(Invalid::in_spec(&field("database"), message));
        }
        if let Some(cache) = &api.api.cache {
            exists(field("cache"), cache, &[Kind::CacheTier])?;
        }
        for service in api.api.services() {
            let field = field("graphql.fields[].remote.service");
            exists(field, service, &[Kind::AppService])?;
        }
    }
    for worker in &spec.workers {
        let field = |name: &str| format!("workers[{}].{name}", worker.name);
        let target = worker.spec.source.target();
        let (source, tier) = (field(source_field(target)), bindings::object_name(target));
        exists(source.clone(), &tier.name, &[tier.kind])?;
        holds_jobs(spec, &source, &tier.name)?;
        if let Some(handler) = &worker.spec.handler {
            let field = field("handler.http.service");
            exists(field, &handler.http.service, &[Kind::AppService])?;
        }
    }
    Ok(())
}

/// The field of a pool that names the tier of its source.
const fn source_field(target: UseTarget<'_>) -> &'static str {
    match target {
        UseTarget::Cache(_) => "source.redis.cache",
        UseTarget::Database(_) => "source.postgres.database",
        UseTarget::Kafka(_) => "source.kafka.broker",
        _ => "source.rabbitmq.broker",
    }
}

/// Refuses a wrong source before its tier is created, because neither a mode nor an engine can change later.
fn holds_jobs(spec: &AppPlatformSpec, field: &str, tier: &str) -> Result<(), Invalid> {
    if spec
        .databases
        .iter()
        .any(|database| database.name == tier && database.spec.is_mongodb())
    {
        return Err(Invalid::in_spec(
            field,
            "must name a PostgreSQL and not a MongoDB",
        ));
    }
    let mut named = spec.caches.iter().filter(|cache| cache.name == tier);
    named.try_for_each(|declared| cache::check_for_jobs(field, tier, &declared.spec))
}

/// Refuses the address of a service that has none.
fn needs_port(spec: &AppPlatformSpec, field: &str, component: &str) -> Result<(), Invalid> {
    if spec
        .services
        .iter()
        .any(|service| service.name == component && service.port.is_none())
    {
        return Err(Invalid::in_spec(
            field,
            &format!("must not be '{component}', which has no `port`"),
        ));
    }
    Ok(())
}

/// Checks that each event is published to a declared queue or topic.
fn events(spec: &AppPlatformSpec) -> Result<(), Invalid> {
    for api in &spec.apis {
        for declared in &api.api.types {
            for event in &declared.events {
                let field = format!(
                    "apis[{}].types[{}].events[{}].publish",
                    api.name, declared.name, event.name
                );
                let Some(broker) = broker_of(spec, &event.publish) else {
                    return Err(Invalid::in_spec(
                        &format!("{field}.broker"),
                        "must be the name of a broker of this application",
                    ));
                };
                let (name, has_topic) =
                    (event.publish.destination(), event.publish.topic.is_some());
                if broker.spec.retry_of(name).is_none() || has_topic != broker.spec.kafka.is_some()
                {
                    let what = if has_topic { "topic" } else { "queue" };
                    return Err(Invalid::in_spec(
                        &format!("{field}.{what}"),
                        &format!(
                            "must be a {what} that is declared on '{}', but is '{name}'",
                            broker.name
                        ),
                    ));
                }
            }
        }
    }
    Ok(())
}

/// The named broker, or the only one, or the only one whose engine fits a `queue` or a `topic`.
fn broker_of<'a>(spec: &'a AppPlatformSpec, publish: &Publish) -> Option<&'a BrokerComponent> {
    let brokers = spec.brokers.iter();
    let mut candidates = brokers.filter(|it| match &publish.broker {
        Some(name) => it.name == *name,
        None => spec.brokers.len() == 1 || it.spec.kafka.is_some() == publish.topic.is_some(),
    });
    candidates.next().filter(|_| candidates.next().is_none())
}

/// Refuses the settings for pages and their files in other routes. An API must not be compressed by the edge,
/// because nginx would make its `ETag` weak, and `If-Match` accepts no weak one.
fn file_settings(spec: &AppPlatformSpec) -> Result<(), Invalid> {
    let routes = release_settings::components(spec)
        .flat_map(|component| component.routes.iter().map(move |route| (component, route)));
    for (Released { list, name, .. }, route) in routes {
        if list != "apis" && route.protocol() != RouteProtocol::Grpc {
            continue;
        }
        let settings = [
            ("keepAssets", route.keep_assets.is_some()),
            ("compress", route.compress),
        ];
        if let Some((field, _)) = settings.iter().find(|(_, is_set)| *is_set) {
            let message = "must not be set for an API or with the protocol GRPC";
            return Err(Invalid::in_spec(
                &format!("{list}[{name}].routes[{}].{field}", route.name),
                message,
            ));
        }
    }
    Ok(())
}

/// Refuses a value that occurs twice. Each value comes with its component, from which `field` makes a path.
fn unique<'a>(
    mut values: impl Iterator<Item = (&'a str, String)>,
    field: impl Fn(&str) -> String,
) -> Result<(), Invalid> {
    let mut seen = BTreeSet::new();
    let repeated = values.find(|(_, value)| !seen.insert(value.clone()));
    repeated.map_or(Ok(()), |(component, value)| {
        let message = format!("must be unique, but '{value}' occurs twice");
        Err(Invalid::in_spec(&field(component), &message))
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_names_of_a_cache_and_its_application_are_limited_together() {
        let spec: AppPlatformSpec = serde_json::from_value(json!({
            "caches": [{"name": "c".repeat(20), "valkey": {}}],
        }))
        .unwrap();
        assert!(cache_names(&"a".repeat(26), &spec).is_ok());
        let refused = cache_names(&"a".repeat(27), &spec).unwrap_err();
        assert_eq!(
            refused.field,
            format!("spec.caches[{}].name", "c".repeat(20))
        );
        assert!(refused.message.starts_with("must be at most 19 characters"));
    }
}
