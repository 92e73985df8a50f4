//! The object of each component.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use orlop_crds::{
    Api, AppService, AppServiceSpec, BrokerTier, CacheTier, DatabaseTier, WorkerPool,
    app_platform::{ApiComponent, ServiceComponent, WorkerComponent},
    app_service::{ObjectReference, Use},
    cache_tier::CacheClass,
    cdn::ApiCdn,
    edge::Route,
    pod::ContainerOptions,
    release::WorkerRelease,
};

use super::{release_settings::template_with_defaults, validate::ValidatedPlatform};
use crate::{Kind, Object};

/// Used components come before their users.
pub(super) fn objects(platform: &ValidatedPlatform) -> Vec<Object> {
    let spec = &platform.spec;
    let databases = spec.databases.iter().map(|database| DatabaseTier {
        metadata: metadata(platform, &database.name),
        spec: database.spec.clone(),
        status: None,
    });
    let caches = spec.caches.iter().map(|cache| CacheTier {
        metadata: metadata(platform, &cache.name),
        spec: cache.spec.clone(),
        status: None,
    });
    let brokers = spec.brokers.iter().map(|broker| BrokerTier {
        metadata: metadata(platform, &broker.name),
        spec: broker.spec.clone(),
        status: None,
    });
    let apis = spec.apis.iter().map(|it| api(platform, it));
    let services = spec.services.iter().map(|it| service(platform, it));
    let workers = spec.workers.iter().map(|it| worker(platform, it));
    databases
        .map(Object::from)
        .chain(caches.map(Object::from))
        .chain(brokers.map(Object::from))
        .chain(apis.chain(services).map(Object::from))
        .chain(workers.map(Object::from))
        .collect()
}

fn api(platform: &ValidatedPlatform, component: &ApiComponent) -> AppService {
    let ApiComponent {
        name,
        api,
        template,
        routes,
    } = component;
    AppService {
        metadata: metadata(platform, name),
        spec: AppServiceSpec {
            image: None,
            port: None,
            container: ContainerOptions::default(),
            api: Some(with_object_names(platform, api)),
            classes: classes(platform, api),
            cdn: cdn(routes),
            keep_assets: None,
            template: template_with_defaults(&platform.spec, template, None),
            uses: Vec::new(),
        },
        status: None,
    }
}

/// Replaces the names of components by the names of their objects.
fn with_object_names(platform: &ValidatedPlatform, api: &Api) -> Api {
    let Api {
        database,
        schema,
        cache,
        base_path,
        types,
        auth,
        limits,
        graphql,
    } = api;
    let mut limits = limits.clone();
    let proxies = platform
        .spec
        .edge
        .iter()
        .flat_map(|edge| edge.trusted_proxies.clone());
    let proxies: Vec<_> = proxies.collect();
    // Other APIs do not get the proxies, so that a change of them releases no revision.
    if api.counts_clients() && !proxies.is_empty() {
        let own = &mut limits.get_or_insert_default().trusted_proxies;
        if own.is_empty() {
            *own = proxies;
        }
    }
    let mut graphql = graphql.clone();
    for field in graphql.iter_mut().flat_map(|graphql| &mut graphql.fields) {
        field.remote.service = platform.application.object_name(&field.remote.service);
    }
    let mut types = types.clone();
    for event in types.iter_mut().flat_map(|declared| &mut declared.events) {
        let broker = platform.broker_of(&event.publish);
        event.publish.broker = broker.map(|broker| platform.application.object_name(&broker.name));
    }
    Api {
        database: platform.application.object_name(database),
        cache: cache
            .as_deref()
            .map(|cache| platform.application.object_name(cache)),
        schema: schema.clone(),
        base_path: base_path.clone(),
        types,
        auth: auth.clone(),
        limits,
        graphql,
    }
}

/// Key classes of the API's cache.
fn classes(platform: &ValidatedPlatform, api: &Api) -> Vec<CacheClass> {
    let mut caches = platform.spec.caches.iter();
    let cache = caches.find(|cache| Some(&cache.name) == api.cache.as_ref());
    let classes = cache.into_iter().flat_map(|cache| &cache.spec.classes);
    classes.map(|it| it.class.clone()).collect()
}

/// The times of the routes only concern the edge, so their change releases no revision.
fn cdn(routes: &[Route]) -> Option<ApiCdn> {
    let mut declared = routes.iter().filter_map(|it| it.cdn.as_ref()).peekable();
    declared.peek()?;
    let purge = declared.find_map(|cdn| cdn.purge.clone());
    Some(ApiCdn { purge })
}

fn service(platform: &ValidatedPlatform, component: &ServiceComponent) -> AppService {
    let ServiceComponent {
        name,
        image,
        port,
        container,
        template,
        migrated_by: _,
        uses,
        routes,
    } = component;
    let uses = uses.iter().map(|used| used_object(platform, &used.name));
    AppService {
        metadata: metadata(platform, name),
        spec: AppServiceSpec {
            image: Some(image.clone()),
            port: *port,
            container: container.clone(),
            api: None,
            classes: Vec::new(),
            cdn: None,
            keep_assets: routes.iter().filter_map(|it| it.keep_assets).max(),
            template: template_with_defaults(&platform.spec, template, Some(component)),
            uses: uses.collect(),
        },
        status: None,
    }
}

/// Reference to the object of a used component. Validation has checked that the component exists.
pub(super) fn used_object(platform: &ValidatedPlatform, component: &str) -> Use {
    let kind = platform.kind_of(component);
    let reference = |expected: Kind| {
        (kind == Some(expected)).then(|| ObjectReference {
            name: platform.application.object_name(component),
        })
    };
    let mut brokers = platform.spec.brokers.iter();
    let is_kafka = brokers.any(|it| it.name == component && it.spec.kafka.is_some());
    let mut databases = platform.spec.databases.iter();
    let is_mongodb = databases.any(|it| it.name == component && it.spec.is_mongodb());
    Use {
        name: component.to_owned(),
        service: reference(Kind::AppService),
        database: reference(Kind::DatabaseTier).filter(|_| !is_mongodb),
        mongodb: reference(Kind::DatabaseTier).filter(|_| is_mongodb),
        cache: reference(Kind::CacheTier),
        broker: reference(Kind::BrokerTier).filter(|_| !is_kafka),
        kafka: reference(Kind::BrokerTier).filter(|_| is_kafka),
        port: platform.tcp_port_of(component),
    }
}

fn worker(platform: &ValidatedPlatform, component: &WorkerComponent) -> WorkerPool {
    let mut spec = component.spec.clone();
    let queue = spec.source.rabbitmq.iter_mut().map(|it| &mut it.broker);
    let topic = spec.source.kafka.iter_mut().map(|it| &mut it.broker);
    let cache = spec.source.redis.iter_mut().map(|source| &mut source.cache);
    let database = spec
        .source
        .postgres
        .iter_mut()
        .map(|source| &mut source.database);
    let handler = spec.handler.iter_mut().map(|it| &mut it.http.service);
    for name in queue
        .chain(topic)
        .chain(cache)
        .chain(database)
        .chain(handler)
    {
        *name = platform.application.object_name(name);
    }
    let uses = component.uses.iter();
    spec.uses = uses.map(|used| used_object(platform, &used.name)).collect();
    if let Some(application) = &platform.spec.release {
        let release = spec.release.get_or_insert_default();
        let WorkerRelease {
            mode: _,
            promote,
            deadline,
            history,
        } = release;
        *promote = promote.take().or_else(|| application.promote.clone());
        *deadline = deadline.or(application.deadline);
        *history = history.or(application.history);
    }
    WorkerPool {
        metadata: metadata(platform, &component.name),
        spec,
        status: None,
    }
}

fn metadata(platform: &ValidatedPlatform, component: &str) -> ObjectMeta {
    let owner = platform.application.owner();
    let labels = owner.labels(component, Some(&platform.application.name));
    owner.child(platform.application.object_name(component), labels)
}
