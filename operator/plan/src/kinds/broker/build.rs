//! Builds the Kubernetes objects of a broker.

use std::collections::BTreeMap;

use k8s_openapi::{
    ByteString,
    api::core::v1::{
        ConfigMap, EnvVar, EnvVarSource, ObjectFieldSelector, Probe, Secret, SecretKeySelector,
        Service, ServicePort, ServiceSpec, TCPSocketAction,
    },
    apimachinery::pkg::util::intstr::IntOrString,
};
use orlop_contract::queue::{AMQP_PORT, APP_USER, MANAGEMENT_PORT, PROMETHEUS_PORT, VHOST};

use super::{
    config::{self, ADVANCED, CONF, CONFIG_PATH, DEFINITIONS, DEFINITIONS_PATH, PLUGINS},
    reading::User,
    validate::ValidatedBroker,
};
use crate::{
    Object, Observed,
    kinds::tier::{self, Credential, Credentials, DataNodes, Mounted},
};

const COOKIE: &str = "erlang-cookie";
pub(super) const ADMIN_PASSWORD: &str = "admin-password";
const PASSWORD: &str = "password";

const CREDENTIALS: [Credential; 3] = [
    Credential {
        key: COOKIE,
        published: None,
    },
    Credential {
        key: ADMIN_PASSWORD,
        published: None,
    },
    Credential {
        key: PASSWORD,
        published: Some("password"),
    },
];

/// Names and port numbers.
const PORTS: [(&str, u16); 3] = [
    ("amqp", AMQP_PORT),
    ("management", MANAGEMENT_PORT),
    ("prometheus", PROMETHEUS_PORT),
];

/// Mount path of the volume. The official image expects it there too.
const DATA_PATH: &str = "/var/lib/rabbitmq";

/// Termination grace period. The broker closes connections and flushes its memory.
const GRACE_SECS: i64 = 60;

const STARTUP_PERIOD_SECS: i32 = 1;
const READINESS_PERIOD_SECS: i32 = 5;
/// Ten minutes. A node replays its logs at its start.
const STARTUP_FAILURES_MAX: i32 = 600;

/// Credentials of a broker.
#[derive(Clone, Debug)]
pub(super) struct BrokerCredentials(Credentials);

impl BrokerCredentials {
    pub(super) fn of(broker: &ValidatedBroker, observed: &Observed) -> Self {
        Self(Credentials::of(&broker.tier, &CREDENTIALS, observed))
    }

    pub(super) fn admin_password(&self) -> &str {
        self.0.get(ADMIN_PASSWORD)
    }

    pub(super) fn users(&self) -> BTreeMap<String, User> {
        config::users(self.admin_password(), self.0.get(PASSWORD))
    }

    /// Changes with any credential.
    fn fingerprint(&self) -> String {
        self.0.fingerprint()
    }
}

/// Gives the broker its existing rendering and image, unless its pods restart anyway.
pub(super) fn keep_rendering(
    broker: &ValidatedBroker,
    credentials: &BrokerCredentials,
    observed: &Observed,
) -> ValidatedBroker {
    let as_existing = |broker: &ValidatedBroker, rendering| ValidatedBroker {
        rendering,
        image: broker
            .existing_image
            .as_ref()
            .unwrap_or(&broker.image)
            .clone(),
        ..broker.clone()
    };
    tier::choose(broker.clone(), observed, as_existing, |broker| {
        vec![nodes(broker, credentials, observed).stateful_set(&broker.tier)]
    })
}

/// All objects in the order in which they are applied. Referenced objects come first.
pub(super) fn objects(
    broker: &ValidatedBroker,
    credentials: &BrokerCredentials,
    observed: &Observed,
) -> Vec<Object> {
    let BrokerCredentials(all) = credentials;
    vec![
        all.auth(&broker.tier, BTreeMap::new()).into(),
        definitions(broker, credentials).into(),
        binding(broker, all).into(),
        config_map(broker, observed).into(),
        nodes_service(broker).into(),
        service(broker).into(),
        nodes(broker, credentials, observed)
            .stateful_set(&broker.tier)
            .into(),
    ]
}

/// Names of the Secrets of the broker `tier`.
pub(super) fn secrets(tier: &str) -> Vec<String> {
    ["auth", "binding", "definitions"]
        .map(|part| format!("{tier}-{part}"))
        .into()
}

/// DNS name of the Service for clients.
pub(super) fn host(broker: &ValidatedBroker) -> String {
    broker.tier.host(&broker.tier.name, &broker.cluster_domain)
}

/// The file with users and permissions. It has a Secret of its own, because the Secret with the
/// credentials is immutable.
fn definitions(broker: &ValidatedBroker, credentials: &BrokerCredentials) -> Secret {
    let text = config::definitions(&credentials.users()).to_string();
    Secret {
        metadata: broker.tier.metadata(broker.tier.object_name("definitions")),
        type_: Some("Opaque".to_owned()),
        data: Some(BTreeMap::from([(
            DEFINITIONS.to_owned(),
            ByteString(text.into_bytes()),
        )])),
        ..Secret::default()
    }
}

fn binding(broker: &ValidatedBroker, credentials: &Credentials) -> Secret {
    let (host, password) = (host(broker), credentials.get(PASSWORD));
    let entries = [
        ("type", "rabbitmq".to_owned()),
        ("provider", "orlop".to_owned()),
        (
            "uri",
            format!("amqp://{APP_USER}:{password}@{host}:{AMQP_PORT}/{VHOST}"),
        ),
        ("host", host),
        ("port", AMQP_PORT.to_string()),
        ("virtual-host", VHOST.to_owned()),
        ("username", APP_USER.to_owned()),
        ("password", password.to_owned()),
    ];
    tier::binding(&broker.tier, entries.into())
}

/// A node reads these files at its start. Its limits follow the size that its volume has, because
/// limits for a size that it never gets would block all publishers.
fn config_map(broker: &ValidatedBroker, observed: &Observed) -> ConfigMap {
    let reached = broker.volumes.reached(observed).size.units();
    let broker = &ValidatedBroker {
        disk: reached.unwrap_or(broker.disk),
        ..broker.clone()
    };
    ConfigMap {
        metadata: broker.tier.metadata(broker.tier.object_name("config")),
        data: Some(config::files(broker)),
        ..ConfigMap::default()
    }
}

fn service(broker: &ValidatedBroker) -> Service {
    Service {
        metadata: broker.tier.metadata(broker.tier.name.clone()),
        spec: Some(ServiceSpec {
            type_: Some("ClusterIP".to_owned()),
            selector: Some(broker.tier.selector()),
            ports: Some(service_ports()),
            ..ServiceSpec::default()
        }),
        ..Service::default()
    }
}

/// Gives each node its DNS name, also while it is not ready.
fn nodes_service(broker: &ValidatedBroker) -> Service {
    Service {
        metadata: broker.tier.metadata(nodes_name(broker)),
        spec: Some(ServiceSpec {
            cluster_ip: Some("None".to_owned()),
            publish_not_ready_addresses: Some(true),
            selector: Some(broker.tier.selector()),
            ports: Some(service_ports()),
            ..ServiceSpec::default()
        }),
        ..Service::default()
    }
}

fn nodes_name(broker: &ValidatedBroker) -> String {
    broker.tier.object_name("nodes")
}

fn service_ports() -> Vec<ServicePort> {
    let port = |(name, number): (&str, u16)| ServicePort {
        name: Some(name.to_owned()),
        port: i32::from(number),
        protocol: Some("TCP".to_owned()),
        target_port: Some(IntOrString::String(name.to_owned())),
        ..ServicePort::default()
    };
    PORTS.into_iter().map(port).collect()
}

fn nodes<'a>(
    broker: &'a ValidatedBroker,
    credentials: &BrokerCredentials,
    observed: &Observed,
) -> DataNodes<'a> {
    DataNodes {
        name: broker.tier.name.clone(),
        extra_labels: BTreeMap::new(),
        rendering: broker.rendering,
        nodes: broker.nodes,
        service: nodes_name(broker),
        pods: &broker.pods,
        resources: Some(broker.resources.clone()),
        image: broker.image.clone(),
        command: None,
        args: None,
        env: env(broker),
        ports: PORTS.map(|(name, number)| (name, i32::from(number))).into(),
        data_path: DATA_PATH,
        storage: broker.volumes.template(&broker.tier.name, observed),
        shared_memory: None,
        mounted: vec![
            Mounted::config_map(broker.tier.object_name("config"), CONFIG_PATH),
            Mounted::secret(broker.tier.object_name("definitions"), DEFINITIONS_PATH),
        ],
        scratch: Vec::new(),
        startup: Some(Probe {
            failure_threshold: Some(STARTUP_FAILURES_MAX),
            ..port_probe(STARTUP_PERIOD_SECS)
        }),
        readiness: Some(port_probe(READINESS_PERIOD_SECS)),
        // A TCP probe would not detect a node that accepts connections and does nothing else.
        liveness: None,
        grace_secs: GRACE_SECS,
        affinity: None,
        spread: Vec::new(),
        config: credentials.fingerprint(),
    }
}

/// Checks the AMQP port. RabbitMQ's command-line tools would start an Erlang virtual machine for
/// each probe.
fn port_probe(period_secs: i32) -> Probe {
    Probe {
        tcp_socket: Some(TCPSocketAction {
            port: IntOrString::String("amqp".to_owned()),
            ..TCPSocketAction::default()
        }),
        period_seconds: Some(period_secs),
        timeout_seconds: Some(2),
        ..Probe::default()
    }
}

fn env(broker: &ValidatedBroker) -> Vec<EnvVar> {
    let value = |name: &str, value: String| EnvVar {
        name: name.to_owned(),
        value: Some(value),
        ..EnvVar::default()
    };
    let from = |name: &str, source: EnvVarSource| EnvVar {
        name: name.to_owned(),
        value_from: Some(source),
        ..EnvVar::default()
    };
    let domain = broker
        .tier
        .host(&nodes_name(broker), &broker.cluster_domain);
    vec![
        from(
            "POD_NAME",
            EnvVarSource {
                field_ref: Some(ObjectFieldSelector {
                    field_path: "metadata.name".to_owned(),
                    ..ObjectFieldSelector::default()
                }),
                ..EnvVarSource::default()
            },
        ),
        // The directory of the data contains this name, so it must not depend on the pod's address.
        value("RABBITMQ_NODENAME", format!("rabbit@$(POD_NAME).{domain}")),
        value("RABBITMQ_USE_LONGNAME", "true".to_owned()),
        from(
            "RABBITMQ_ERLANG_COOKIE",
            EnvVarSource {
                secret_key_ref: Some(SecretKeySelector {
                    name: broker.tier.object_name("auth"),
                    key: COOKIE.to_owned(),
                    ..SecretKeySelector::default()
                }),
                ..EnvVarSource::default()
            },
        ),
        value("RABBITMQ_CONFIG_FILE", format!("{CONFIG_PATH}/{CONF}")),
        value(
            "RABBITMQ_ADVANCED_CONFIG_FILE",
            format!("{CONFIG_PATH}/{ADVANCED}"),
        ),
        value(
            "RABBITMQ_ENABLED_PLUGINS_FILE",
            format!("{CONFIG_PATH}/{PLUGINS}"),
        ),
        value("RABBITMQ_MNESIA_BASE", format!("{DATA_PATH}/mnesia")),
        value("RABBITMQ_LOG_BASE", "/tmp/log".to_owned()),
        // A value that the image sets would take precedence over the configuration file.
        value("RABBITMQ_LOGS", String::new()),
        // Erlang refuses a cookie file that its group can read. On the volume the group can.
        value("HOME", "/tmp".to_owned()),
        // The log contains the cause of a crash. A dump could fill the volume.
        value("ERL_CRASH_DUMP_SECONDS", "0".to_owned()),
    ]
}
