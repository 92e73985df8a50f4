//! Environment variables and volumes for the components that a program uses.
//!
//! The address of a service and the name of a tier's binding follow from their names, so rendering
//! a pod reads nothing. The kubelet waits for a binding that does not exist yet.

use std::collections::BTreeMap;

use k8s_openapi::api::core::v1::{
    EnvFromSource, EnvVar, SecretEnvSource, SecretVolumeSource, Volume, VolumeMount,
};
use orlop_contract::{api as contract, cache, kafka, queue::AUTHORITY_VARIABLE};
use orlop_crds::{
    Api, AppServiceSpec, BindingReference,
    app_service::{Use, UseTarget},
};

use super::Bindings;
use crate::{
    Invalid, Kind, ObjectName, Observed,
    kube::pods::{self, variable as value},
    names,
};

/// Directory with one subdirectory for each binding: `$SERVICE_BINDING_ROOT` of the Service Binding
/// specification.
const ROOT: &str = "/bindings";
/// Key of a binding with the URL for clients.
const URI: &str = "uri";
/// Key of a cache's binding with the addresses of its nodes.
const NODES: &str = "nodes";
/// Key of a database's binding with the address for reads.
pub(crate) const READ_URI: &str = "read-uri";
/// The variable with that address, without its prefix.
pub(crate) const READ_URL: &str = "READ_URL";

/// Variables and files for used objects. Each variable occurs once, and each binding has a volume.
pub(crate) fn of_uses(uses: &[Use], namespace: &str, cluster_domain: &str) -> Bindings {
    let volume = |bound: Bound<'_>| Volume {
        name: bound.volume(),
        secret: Some(SecretVolumeSource {
            secret_name: Some(bound.secret()),
            ..SecretVolumeSource::default()
        }),
        ..Volume::default()
    };
    let mount = |(mount_path, name)| VolumeMount {
        name,
        mount_path,
        read_only: Some(true),
        ..VolumeMount::default()
    };
    let paths = bound(uses).map(|it| (format!("{ROOT}/{}", it.name), it.volume()));
    // A database that is used under two names has one such directory.
    let of_mongodb = bound(uses).filter(|it| it.kind == DataService::MongoDb);
    let of_mongodb: BTreeMap<_, _> = of_mongodb
        .map(|it| (mongodb_directory(it.tier), it.volume()))
        .collect();
    Bindings {
        env: env(uses, namespace, cluster_domain),
        env_from: single_values(uses),
        volumes: bound(uses).map(volume).collect(),
        mounts: paths.chain(of_mongodb).map(mount).collect(),
    }
}

/// Host, port, user and the other parts of the address of each database, with the prefixes of its URL.
///
/// Programs may have these names in an `envFrom` of their own, which comes later and so stays in force.
fn single_values(uses: &[Use]) -> Vec<EnvFromSource> {
    let databases = bound(uses).filter(|bound| bound.kind == DataService::Database);
    let mut prefixes: Vec<_> = databases.map(|it| (prefix(it.name), it.tier)).collect();
    if let [(only, tier)] = &prefixes[..]
        && only != "DATABASE"
    {
        prefixes.push(("DATABASE".to_owned(), tier));
    }
    let source = |(prefix, tier)| EnvFromSource {
        prefix: Some(format!("{prefix}_")),
        secret_ref: Some(SecretEnvSource {
            name: variables_secret(tier),
            optional: Some(true),
        }),
        config_map_ref: None,
    };
    prefixes.into_iter().map(source).collect()
}

/// Name of the Secret with the environment variables for the clients of a PostgreSQL.
pub(crate) fn variables_secret(tier: &str) -> String {
    format!("{tier}-binding-env")
}

/// Directory in which the pods of clients have the binding of a MongoDB, whatever they call the database. The
/// address names the certificate of the authority there.
pub(crate) fn mongodb_directory(tier: &str) -> String {
    format!("/orlop/mongodb/{tier}")
}

fn prefix(name: &str) -> String {
    name.to_uppercase().replace('-', "_")
}

/// Kind and name of a used object.
pub(crate) fn object_name(target: UseTarget<'_>) -> ObjectName {
    match target {
        UseTarget::Service(name) => ObjectName::new(Kind::AppService, name),
        UseTarget::Database(name) | UseTarget::MongoDb(name) => {
            ObjectName::new(Kind::DatabaseTier, name)
        }
        UseTarget::Cache(name) => ObjectName::new(Kind::CacheTier, name),
        UseTarget::Broker(name) | UseTarget::Kafka(name) => ObjectName::new(Kind::BrokerTier, name),
    }
}

/// The objects to which a service connects.
pub(crate) fn targets(spec: &AppServiceSpec) -> impl Iterator<Item = UseTarget<'_>> {
    let used = spec.uses.iter().filter_map(Use::target);
    used.chain(spec.api.iter().flat_map(targets_of_api))
}

/// Components that the API runtime uses.
pub(crate) fn targets_of_api(api: &Api) -> impl Iterator<Item = UseTarget<'_>> {
    [UseTarget::Database(&api.database)]
        .into_iter()
        .chain(api.cache.as_deref().map(UseTarget::Cache))
        .chain(broker_for(api, false).map(UseTarget::Broker))
        .chain(broker_for(api, true).map(UseTarget::Kafka))
}

/// The broker of the API's events with a topic, or of those with a queue. Only one of them has to name it.
pub(crate) fn broker_for(api: &Api, has_topic: bool) -> Option<&str> {
    api.destinations()
        .filter(|it| it.topic.is_some() == has_topic)
        .find_map(|it| it.broker.as_deref())
}

pub(crate) fn of_api(api: &Api) -> Vec<EnvVar> {
    let mut env = Vec::new();
    for target in targets_of_api(api) {
        match target {
            UseTarget::Service(_) | UseTarget::MongoDb(_) => {}
            UseTarget::Database(name) => {
                env.push(secret(contract::DATABASE_URL, name, URI));
                let variables = variables_secret(name);
                env.push(pods::from_secret(
                    contract::DATABASE_READ_URL,
                    &variables,
                    READ_URL,
                    false,
                ));
            }
            UseTarget::Cache(name) => {
                env.push(secret(contract::REDIS_URL, name, URI));
                // An own cache has the first key, and an external one the others.
                let binding = BindingReference::of(name).name;
                let optional = [
                    (contract::REDIS_NODES, NODES),
                    (contract::REDIS_DIRECT_URL, cache::DIRECT_URI),
                    (contract::REDIS_CA, cache::DIRECT_AUTHORITY),
                ];
                env.extend(
                    optional.map(|(name, key)| pods::from_secret(name, &binding, key, false)),
                );
            }
            UseTarget::Broker(name) => env.extend(of_rabbitmq(name)),
            UseTarget::Kafka(name) => env.extend(DataService::Kafka.variables(name)),
        }
    }
    env
}

/// The variables that clients of such a data service read, for example `REDIS_URL`.
pub(crate) fn usual_variables(target: UseTarget<'_>) -> Vec<EnvVar> {
    DataService::of(target).map_or_default(|(kind, tier)| kind.variables(tier))
}

/// Variables with which Orlop's own runtimes connect to a RabbitMQ.
pub(crate) fn of_rabbitmq(tier: &str) -> Vec<EnvVar> {
    let binding = BindingReference::of(tier).name;
    let authority = pods::from_secret(AUTHORITY_VARIABLE, &binding, "ca.crt", false);
    vec![secret(contract::AMQP_URL, tier, URI), authority]
}

/// The variables `<prefix>_BROKERS` and so on, for the clients of a Kafka.
pub(crate) fn of_kafka(prefix: &str, broker: &str) -> Vec<EnvVar> {
    let binding = BindingReference::of(broker).name;
    let variable = |(name, key)| {
        let is_required = [kafka::SERVERS, kafka::PROTOCOL].contains(&key);
        pods::from_secret(&format!("{prefix}_{name}"), &binding, key, is_required)
    };
    kafka::VARIABLES.map(variable).into()
}

/// A used broker or database whose engine is not the one that the spec expects. Its binding has other
/// keys, or an address for other drivers.
pub(crate) fn wrong_engine<'a>(
    targets: impl IntoIterator<Item = UseTarget<'a>>,
    observed: &Observed,
) -> Option<Invalid> {
    let is_kafka = |name| Some(observed.broker(name)?.spec.kafka.is_some());
    let is_mongodb = |name| Some(observed.database(name)?.spec.is_mongodb());
    targets.into_iter().find_map(|target| {
        let instead = match target {
            UseTarget::Broker(name) if is_kafka(name)? => "Kafka: use `kafka` or `topic`",
            UseTarget::Kafka(name) if !is_kafka(name)? => "RabbitMQ: use `broker`, `rabbitmq` or `queue`",
            UseTarget::Database(name) if is_mongodb(name)? => {
                "MongoDB: use `uses[].mongodb`; an API needs PostgreSQL, because it stores its types in tables"
            }
            UseTarget::MongoDb(name) if !is_mongodb(name)? => "PostgreSQL: use `database`",
            _ => return None,
        };
        let ObjectName { kind, name } = object_name(target);
        let message = format!("must refer to {kind} '{name}' as what it is, a {instead}");
        Some(Invalid::new("spec", message))
    })
}

fn env(uses: &[Use], namespace: &str, cluster_domain: &str) -> Vec<EnvVar> {
    let host = |service: &str| names::host(service, namespace, cluster_domain);
    let mut env: Vec<EnvVar> = uses
        .iter()
        .filter_map(|used| Some(named(used, used.target()?, host)))
        .flatten()
        .collect();
    let bound: Vec<_> = bound(uses).collect();
    for kind in [
        DataService::Database,
        DataService::MongoDb,
        DataService::Cache,
        DataService::Broker,
        DataService::Kafka,
    ] {
        let mut of_kind = bound.iter().filter(|bound| bound.kind == kind);
        // With several databases, `DATABASE_URL` would be ambiguous.
        if let (Some(only), None) = (of_kind.next(), of_kind.next()) {
            add_missing(&mut env, kind.variables(only.tier));
        }
    }
    if !bound.is_empty() {
        env.push(value("SERVICE_BINDING_ROOT", ROOT.to_owned()));
    }
    env
}

/// Adds the variables whose names are still free.
pub(crate) fn add_missing(env: &mut Vec<EnvVar>, mut further: Vec<EnvVar>) {
    further.retain(|new| env.iter().all(|known| known.name != new.name));
    env.extend(further);
}

/// `host`: DNS name of a service.
fn named(used: &Use, target: UseTarget<'_>, host: impl Fn(&str) -> String) -> Vec<EnvVar> {
    let prefix = prefix(&used.name);
    let name = |suffix: &str| format!("{prefix}_{suffix}");
    match target {
        UseTarget::Service(target) => {
            let host = host(target);
            let url = match used.port {
                Some(port) => format!("tcp://{host}:{port}"),
                None => format!("http://{host}"),
            };
            let port = used.port.unwrap_or(names::SERVICE_PORT);
            vec![
                value(&name("URL"), url),
                value(&name("HOST"), host),
                value(&name("PORT"), port.to_string()),
            ]
        }
        UseTarget::Database(tier) | UseTarget::Cache(tier) | UseTarget::Broker(tier) => {
            vec![secret(&name("URL"), tier, URI)]
        }
        UseTarget::MongoDb(tier) => vec![
            secret(&name("URL"), tier, URI),
            secret(&name(READ_URL), tier, READ_URI),
        ],
        UseTarget::Kafka(tier) => of_kafka(&prefix, tier),
    }
}

/// A used tier with the name that the service gives it.
struct Bound<'a> {
    name: &'a str,
    kind: DataService,
    tier: &'a str,
}

impl Bound<'_> {
    fn secret(&self) -> String {
        BindingReference::of(self.tier).name
    }

    fn volume(&self) -> String {
        format!("binding-{}", self.name)
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum DataService {
    Database,
    MongoDb,
    Cache,
    Broker,
    Kafka,
}

impl DataService {
    /// The kind and the name of a tier.
    fn of(target: UseTarget<'_>) -> Option<(Self, &str)> {
        Some(match target {
            UseTarget::Service(_) => return None,
            UseTarget::Database(tier) => (Self::Database, tier),
            UseTarget::MongoDb(tier) => (Self::MongoDb, tier),
            UseTarget::Cache(tier) => (Self::Cache, tier),
            UseTarget::Broker(tier) => (Self::Broker, tier),
            UseTarget::Kafka(tier) => (Self::Kafka, tier),
        })
    }

    /// Variables that clients of such a data service read.
    fn variables(self, tier: &str) -> Vec<EnvVar> {
        let url = match self {
            Self::Database => "DATABASE_URL",
            Self::Cache => "REDIS_URL",
            Self::Broker => "AMQP_URL",
            Self::MongoDb => {
                return vec![
                    secret("MONGODB_URI", tier, URI),
                    secret("MONGODB_READ_URI", tier, READ_URI),
                ];
            }
            Self::Kafka => return of_kafka("KAFKA", tier),
        };
        vec![secret(url, tier, URI)]
    }
}

fn bound(uses: &[Use]) -> impl Iterator<Item = Bound<'_>> {
    uses.iter().filter_map(|used| {
        let (kind, tier) = DataService::of(used.target()?)?;
        Some(Bound {
            name: &used.name,
            kind,
            tier,
        })
    })
}

/// A key of a tier's binding.
fn secret(name: &str, tier: &str, key: &str) -> EnvVar {
    pods::from_secret(name, &BindingReference::of(tier).name, key, true)
}
