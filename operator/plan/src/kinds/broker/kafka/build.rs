//! Builds the nodes of a Kafka that Orlop runs. Each node is a broker and a KRaft controller.

use std::collections::BTreeMap;

use base64::{Engine as _, prelude::BASE64_URL_SAFE_NO_PAD};
use k8s_openapi::api::{apps::v1::StatefulSet, core::v1::ConfigMap};
use orlop_contract::{
    kafka::{CLIENT_PORT, MECHANISM, PROTOCOL, SERVERS},
    queue::APP_USER,
};
use sha2::{Digest as _, Sha256};

use crate::{
    Object, Observed,
    kube::pods::{from_secret, variable},
    names,
    tier::{self, Credentials, DataNodes, Mounted, external::Entries, nodes::Nodes},
};

/// Key of the password with which the nodes authenticate each other.
pub(super) const NODE_PASSWORD: &str = "node-password";
/// Key of the password of the clients.
pub(super) const PASSWORD: &str = "password";
pub(super) const ROLE: Option<&str> = Some(names::KAFKA_NODE_ROLE);

const CONTROLLER_PORT: u16 = 9093;
const REPLICATION_PORT: u16 = 9094;
const PORTS: [(&str, u16); 3] = [
    ("kafka", CLIENT_PORT),
    ("controller", CONTROLLER_PORT),
    ("replication", REPLICATION_PORT),
];

const CONFIG_PATH: &str = "/etc/orlop/kafka";
/// Mount path of the volume. The official image has its data there too.
const DATA_PATH: &str = "/var/lib/kafka/data";
const MEBI: u64 = 1 << 20;

/// Prepares an empty volume, and starts Kafka. It calls Java directly, because the scripts of the
/// official image write to its file system. Java would keep the address of a restarted node for 30 s.
/// Without the trap, the first process of a container ignores SIGTERM, and a pod that is deleted while it
/// prepares its volume would stay for its whole grace period.
///
/// The clients' password is part of Kafka's data. If the Secrets were lost, the node sets the new one as soon as
/// it runs. It notices that by the start of its own password, which is generated together with the other one.
const START: &str = r#"set -eu
trap 'exit 143' TERM
options="-cp /opt/kafka/libs/* -Dlog4j2.configurationFile=$CONFIG/log4j2.properties"
set -f
marker="${DATA%/*}/credentials"
present=$(printf %.6s "$NODE_PASSWORD")
earlier=
[ ! -e "$marker" ] || read -r earlier < "$marker" || true
set_password() {
  java $options -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx48m "$tool" \
    --bootstrap-server localhost:9094 --command-config "$CONFIG/node.properties" --alter \
    --entity-type users --entity-name "$CLIENT_USER" --add-config "$1=[password=$CLIENT_PASSWORD]" > /dev/null
}
if [ ! -e "$DATA/meta.properties" ]; then
  java $options -XX:TieredStopAtLevel=1 kafka.tools.StorageTool format \
    --config "$CONFIG/server.properties" --cluster-id="$CLUSTER_ID" \
    --add-scram "SCRAM-SHA-512=[name=$CLIENT_USER,password=$CLIENT_PASSWORD]" \
    --add-scram "SCRAM-SHA-256=[name=$CLIENT_USER,password=$CLIENT_PASSWORD]" > /dev/null
  echo "$present" > "$marker"
elif [ "$earlier" != "$present" ]; then
  # An attempt waits up to a minute for the node. The tool has the second name in older versions of Kafka.
  for attempt in 1 2 3 4 5 6 7 8 9 10; do
    for tool in org.apache.kafka.tools.ConfigCommand kafka.admin.ConfigCommand; do
      set_password SCRAM-SHA-256 && set_password SCRAM-SHA-512 && echo "$present" > "$marker" && break 2
    done
  done &
fi
exec java $options "-Xmx$HEAP" -XX:+ExitOnOutOfMemoryError \
  -Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=0 \
  kafka.Kafka "$CONFIG/server.properties"
"#;

/// Settings with which a tool in the pod connects as a node.
const AS_NODE: &str = r#"config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="${env:NODE_PASSWORD}";
"#;

/// One JSON object for each line. Kafka logs many lines for each connection and partition at level `info`.
const LOGGING: &str = r#"appender.out.type = Console
appender.out.name = out
appender.out.layout.type = PatternLayout
appender.out.layout.alwaysWriteExceptions = false
appender.out.layout.pattern = {"timestamp":"%d{ISO8601}{UTC}Z","level":"%p","target":"%c","message":"%enc{%m %ex}{JSON}"}%n
rootLogger.level = warn
rootLogger.appenderRef.out.ref = out
logger.server.name = kafka.server.KafkaRaftServer
logger.server.level = info
"#;

/// Entries of the binding.
pub(super) fn entries(nodes: &Nodes, credentials: &Credentials) -> Entries {
    let host = nodes.tier.host(&nodes.tier.name, &nodes.cluster_domain);
    Entries::from([
        ("provider", "orlop".to_owned()),
        (SERVERS, format!("{host}:{CLIENT_PORT}")),
        (PROTOCOL, "SASL_PLAINTEXT".to_owned()),
        (MECHANISM, "SCRAM-SHA-512".to_owned()),
        ("username", APP_USER.to_owned()),
        ("password", credentials.get(PASSWORD).to_owned()),
    ])
}

/// The objects in the order in which they are applied. Referenced objects come first.
pub(super) fn objects(
    nodes: &Nodes,
    credentials: &Credentials,
    observed: &Observed,
) -> Vec<Object> {
    let tier = &nodes.tier;
    let config = ConfigMap {
        metadata: tier.metadata(tier.object_name("config")),
        data: Some(BTreeMap::from([
            (
                "server.properties".to_owned(),
                properties(&nodes.with_reached_disk(observed)),
            ),
            ("log4j2.properties".to_owned(), LOGGING.to_owned()),
            ("node.properties".to_owned(), AS_NODE.to_owned()),
            ("start.sh".to_owned(), START.to_owned()),
        ])),
        ..ConfigMap::default()
    };
    let mut objects = vec![
        config.into(),
        tier::headless(tier, ROLE, &PORTS).into(),
        tier::service(tier, tier.name.clone(), ROLE, &PORTS[..1]).into(),
    ];
    objects.extend(
        stateful_sets(nodes, credentials, observed)
            .into_iter()
            .map(Object::from),
    );
    objects
}

pub(super) fn stateful_sets(
    nodes: &Nodes,
    credentials: &Credentials,
    observed: &Observed,
) -> Vec<StatefulSet> {
    let (tier, auth) = (&nodes.tier, tier::secret_of_pods(&nodes.tier, observed));
    // It is no secret, and it must outlive the Secrets.
    let id = Sha256::digest(format!("{}/{}", tier.namespace, tier.name));
    let node = |index: u8| DataNodes {
        command: Some(vec!["sh".to_owned(), format!("{CONFIG_PATH}/start.sh")]),
        env: vec![
            variable("NODE_ID", index.to_string()),
            variable("NODE_HOST", nodes.host(index)),
            variable("CLUSTER_ID", BASE64_URL_SAFE_NO_PAD.encode(&id[..16])),
            variable("CONFIG", CONFIG_PATH),
            // Kafka refuses a directory that contains `lost+found`.
            variable("DATA", format!("{DATA_PATH}/log")),
            variable("HEAP", format!("{}m", nodes.memory / MEBI / 2)),
            variable("CLIENT_USER", APP_USER),
            from_secret("CLIENT_PASSWORD", &auth, PASSWORD, true),
            from_secret("NODE_PASSWORD", &auth, NODE_PASSWORD, true),
        ],
        data_path: DATA_PATH,
        mounted: vec![Mounted::config_map(tier.object_name("config"), CONFIG_PATH)],
        config: credentials.fingerprint(),
        ..nodes.base(index, &PORTS, ROLE, observed)
    };
    (0..nodes.wanted)
        .map(|it| node(it).stateful_set(tier))
        .collect()
}

/// The settings of all nodes. A node reads them at its start, and takes its own values from variables.
fn properties(nodes: &Nodes) -> String {
    let voter = |index| format!("{index}@{}:{CONTROLLER_PORT}", nodes.host(index));
    let voters = (0..nodes.wanted).map(voter).collect::<Vec<_>>().join(",");
    let (replicas, in_sync) = (nodes.wanted, nodes.wanted / 2 + 1);
    // Kafka deletes only whole segments, and each partition has one that is open.
    let segment = (nodes.disk / 256).clamp(8 * MEBI, 1024 * MEBI);
    let listeners = |host: &str| {
        format!(
            "CLIENT://{host}:{CLIENT_PORT},CONTROLLER://{host}:{CONTROLLER_PORT},REPLICATION://{host}:{REPLICATION_PORT}"
        )
    };
    let (bound, advertised) = (listeners(""), listeners("${env:NODE_HOST}"));
    let scram = "org.apache.kafka.common.security.scram.ScramLoginModule required;";
    let plain = r#"org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="${env:NODE_PASSWORD}" user_node="${env:NODE_PASSWORD}";"#;
    format!(
        "\
config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
node.id=${{env:NODE_ID}}
process.roles=broker,controller
controller.quorum.voters={voters}
log.dirs=${{env:DATA}}

listeners={bound}
advertised.listeners={advertised}
listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT,REPLICATION:SASL_PLAINTEXT
controller.listener.names=CONTROLLER
inter.broker.listener.name=REPLICATION
listener.name.client.sasl.enabled.mechanisms=SCRAM-SHA-512,SCRAM-SHA-256
listener.name.client.scram-sha-512.sasl.jaas.config={scram}
listener.name.client.scram-sha-256.sasl.jaas.config={scram}
# The nodes use PLAIN, because the users of SCRAM are known only once the controllers have a majority.
sasl.enabled.mechanisms=PLAIN
sasl.mechanism.controller.protocol=PLAIN
sasl.mechanism.inter.broker.protocol=PLAIN
listener.name.controller.plain.sasl.jaas.config={plain}
listener.name.replication.plain.sasl.jaas.config={plain}

default.replication.factor={replicas}
min.insync.replicas={in_sync}
offsets.topic.replication.factor={replicas}
transaction.state.log.replication.factor={replicas}
transaction.state.log.min.isr={in_sync}
share.coordinator.state.topic.replication.factor={replicas}
share.coordinator.state.topic.min.isr={in_sync}
offsets.topic.num.partitions=6
transaction.state.log.num.partitions=6

log.segment.bytes={segment}
log.roll.hours=24
offsets.topic.segment.bytes={segment}
transaction.state.log.segment.bytes={segment}
metadata.log.segment.bytes={segment}
metadata.max.retention.bytes={segment}
log.cleaner.dedupe.buffer.size=16777216
# A killed node has the deleted records of this time again, such as dead letters that were requeued.
log.flush.start.offset.checkpoint.interval.ms=1000

# Ten years. With the default of a week, a pool that has no workers for so long would lose its position.
offsets.retention.minutes=5256000
group.initial.rebalance.delay.ms=500
"
    )
}
