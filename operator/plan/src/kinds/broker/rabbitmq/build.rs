//! Builds the Kubernetes objects of a RabbitMQ that Orlop runs.

use std::collections::BTreeMap;

use k8s_openapi::{
    ByteString,
    api::{
        apps::v1::StatefulSet,
        batch::v1::Job,
        core::v1::{ConfigMap, EmptyDirVolumeSource, EnvVar, Secret, Volume},
    },
};
use orlop_contract::queue::{AMQP_PORT, APP_USER, MANAGEMENT_PORT, PROMETHEUS_PORT, VHOST};
use orlop_crds::Duration;

use super::config::{self, ADVANCED, CONF, CONFIG_PATH, DEFINITIONS, DEFINITIONS_PATH, PLUGINS};
use crate::{
    Object, Observed,
    kube::{
        labels,
        pods::{from_field, from_secret, variable},
    },
    program::job,
    protocols::rabbitmq::reading::User,
    tier::{self, Credential, Credentials, DataNodes, Mounted, nodes::Nodes},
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

/// The commands of a [`Task`] take seconds. They hang if a node has no majority.
const TASK_TIMEOUT: Duration = Duration::from_secs(180);

/// Stops the node `$0`, which then takes no further queue, and lets it leave with the vote of all members.
/// `reset` also deletes its data, so that its volume can join again later. The node must run, because one
/// of two nodes is no majority.
///
/// The coordinator of streams has members of its own, and `reset` keeps that of the node. With this outdated member,
/// the node would refuse consumers of streams when it returns. So the member is deleted first, and the node stops at
/// once, because the coordinator takes a running node back. If the coordinator has no majority for that, the first node
/// `$1` becomes its only member when the second one leaves. The node must still leave if these two commands fail.
///
/// A client may have declared a queue since the operator has last looked. If the node left with it, a classic queue would
/// be deleted, and a quorum queue with two members would never have a majority again. So the script asks once more,
/// before and after the stop. If the node has a queue, it runs on, and the operator moves that queue first.
pub(super) const LEAVE: Task = Task {
    name: "leave",
    script: r#"stay_if_needed() {
  queues=$(rabbitmqctl --node "$1" eval 'length([Queue || Queue <- rabbit_amqqueue:list_durable(),
    not rabbit_amqqueue:is_exclusive(Queue), lists:member(binary_to_atom(_1), rabbit_queue_type:get_nodes(Queue))]).' "$0") || exit
  [ "$queues" = 0 ] || exec rabbitmqctl --node "$0" start_app
}
stay_if_needed "$1"
rabbitmqctl --node "$0" eval 'Forgotten = catch rabbit_stream_coordinator:forget_node(node()),
  {Forgotten, catch ra:force_delete_server(coordination, {rabbit_stream_coordinator, node()}), rabbit:stop()}.'
rabbitmqctl --node "$0" stop_app || exit
stay_if_needed "$1"
rabbitmqctl --node "$1" eval '[ra_server_proc:force_shrink_members_to_current_member({rabbit_stream_coordinator, node()})
  || is_pid(whereis(rabbit_stream_coordinator)), length(rabbit_nodes:list_members()) =< 2].'
rabbitmqctl --node "$0" reset"#,
};

/// Deletes each copy of a queue on the node `$0` that the leader of the queue does not count as a member.
pub(super) const CLEAN: Task = Task {
    name: "clean",
    script: r#"rabbitmqctl --node "$0" eval '[ra:force_delete_server(quorum_queues, {Name, node()})
  || Queue <- rabbit_amqqueue:list_by_type(rabbit_quorum_queue),
     {Name, _} = Leader <- [amqqueue:get_pid(Queue)], is_pid(whereis(Name)),
     {ok, Members, _} <- [ra:members(Leader)], not lists:member({Name, node()}, Members)].'"#,
};

/// Gives each stream a copy on the node `$0`. RabbitMQ refuses that while another copy of the stream is behind.
pub(super) const ADD_STREAMS: Task = Task {
    name: "copy",
    script: r#"rabbitmqctl --node "$0" eval '[] = [{Name, Result}
  || Stream <- rabbit_amqqueue:list_by_type(rabbit_stream_queue),
     not lists:member(node(), maps:get(nodes, amqqueue:get_type_state(Stream))),
     {resource, Vhost, queue, Name} <- [amqqueue:get_name(Stream)],
     Result <- [rabbit_stream_queue:add_replica(Vhost, Name, node())], Result =/= ok].'"#,
};

/// Deletes the copies of streams on the node `$0`.
///
/// RabbitMQ does not check that another copy has all messages, and a new copy counts from its first moment. So the
/// script notes the time of the last message of each stream, and deletes a copy only if all others have reached that
/// time two seconds later. Newer messages are confirmed by a majority of the copies.
pub(super) const DROP_STREAMS: Task = Task {
    name: "drop",
    script: r#"rabbitmqctl --node "$0" eval 'Nodes = fun(Stream) -> maps:get(nodes, amqqueue:get_type_state(Stream)) end,
Reached = fun(Stream, Node) ->
  element(2, maps:get(Node, osiris_writer:query_replication_state(amqqueue:get_pid(Stream)), {-1, -1})) end,
Ends = [{Stream, Reached(Stream, node(amqqueue:get_pid(Stream)))}
  || Stream <- rabbit_amqqueue:list_by_type(rabbit_stream_queue), lists:member(node(), Nodes(Stream))],
timer:sleep(2000),
[] = [{Name, Result} || {Stream, End} <- Ends, {resource, Vhost, queue, Name} <- [amqqueue:get_name(Stream)],
  Result <- [case [Node || Node <- Nodes(Stream) -- [node()], Reached(Stream, Node) < End] of
    [] -> rabbit_stream_queue:delete_replica(Vhost, Name, node());
    Behind -> {behind, Behind}
  end], Result =/= ok].'"#,
};

/// A change of a node for which the management interface has no call.
pub(super) struct Task {
    /// End of the name of its Job.
    name: &'static str,
    script: &'static str,
}

pub(super) struct Builder<'a> {
    pub(super) nodes: &'a Nodes,
    pub(super) credentials: &'a Credentials,
    pub(super) observed: &'a Observed,
}

pub(super) fn credentials(nodes: &Nodes, observed: &Observed) -> Credentials {
    Credentials::of(&nodes.tier, &CREDENTIALS, observed)
}

pub(super) fn users(credentials: &Credentials) -> BTreeMap<String, User> {
    config::users(credentials.get(ADMIN_PASSWORD), credentials.get(PASSWORD))
}

/// DNS name of the Service for clients.
pub(super) fn host(nodes: &Nodes) -> String {
    nodes.tier.host(&nodes.tier.name, &nodes.cluster_domain)
}

impl Builder<'_> {
    /// The objects for this number of nodes, in the order in which they are applied. Referenced objects
    /// come first.
    pub(super) fn objects(&self, members: u8) -> Vec<Object> {
        let tier = &self.nodes.tier;
        let nodes = self.nodes.with_reached_disk(self.observed);
        let files = config::files(&nodes, members, self.observed.cluster.is_ipv6);
        let config_map = |index| ConfigMap {
            metadata: tier.metadata(self.config_name(index)),
            data: Some(files.clone()),
            ..ConfigMap::default()
        };
        let mut objects = self.credentials.secrets(tier, self.observed);
        objects.extend([self.definitions().into(), self.binding().into()]);
        objects.extend((0..members.min(2)).map(|index| config_map(index).into()));
        objects.push(tier::headless(tier, None, &PORTS).into());
        objects.push(tier::service(tier, tier.name.clone(), None, &PORTS).into());
        objects.extend(self.stateful_sets(members).into_iter().map(Object::from));
        objects
    }

    /// Further nodes have a ConfigMap of their own, of which every version names their peers. With an
    /// outdated version of the first node's ConfigMap they would start a second cluster.
    fn config_name(&self, index: u8) -> String {
        let part = if index == 0 {
            "config"
        } else {
            "cluster-config"
        };
        self.nodes.tier.object_name(part)
    }

    /// The file with users and permissions. It has a Secret of its own, because the Secret with the
    /// credentials is immutable.
    fn definitions(&self) -> Secret {
        let (tier, text) = (
            &self.nodes.tier,
            config::definitions(&users(self.credentials)),
        );
        Secret {
            metadata: tier.metadata(tier.object_name("definitions")),
            type_: Some("Opaque".to_owned()),
            data: Some(BTreeMap::from([(
                DEFINITIONS.to_owned(),
                ByteString(text.to_string().into_bytes()),
            )])),
            ..Secret::default()
        }
    }

    fn binding(&self) -> Secret {
        let (host, password) = (host(self.nodes), self.credentials.get(PASSWORD));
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
        tier::binding(&self.nodes.tier, entries.into())
    }

    pub(super) fn stateful_sets(&self, members: u8) -> Vec<StatefulSet> {
        let nodes = (0..members).map(|index| self.node(index));
        nodes.map(|it| it.stateful_set(&self.nodes.tier)).collect()
    }

    fn node(&self, index: u8) -> DataNodes<'_> {
        let definitions = self.nodes.tier.object_name("definitions");
        let on_ipv6 = self.observed.cluster.is_ipv6.then(on_ipv6);
        DataNodes {
            env: [env(self.nodes, self.observed), on_ipv6.unwrap_or_default()].concat(),
            data_path: DATA_PATH,
            mounted: vec![
                Mounted::config_map(self.config_name(index), CONFIG_PATH),
                Mounted::secret(definitions, DEFINITIONS_PATH),
            ],
            config: self.credentials.fingerprint(),
            ..self.nodes.base(index, &PORTS, None, self.observed)
        }
    }

    pub(super) fn job(&self, task: &Task, index: u8) -> Job {
        let (nodes, tier) = (self.nodes, &self.nodes.tier);
        let [node, first] = [index, 0].map(|index| format!("rabbit@{}", nodes.host(index)));
        // The images of released versions have no `rabbitmqctl`.
        let is_older = nodes.existing_image.as_ref() == Some(&nodes.image);
        let pod = DataNodes {
            image: if is_older {
                &nodes.default_image
            } else {
                &nodes.image
            }
            .clone(),
            command: Some(
                ["sh", "-c", task.script, &node, &first]
                    .map(str::to_owned)
                    .into(),
            ),
            ports: Vec::new(),
            startup: None,
            readiness: None,
            ..self.node(0)
        };
        let empty = Volume {
            empty_dir: Some(EmptyDirVolumeSource::default()),
            ..Volume::default()
        };
        let mut template = pod.pod(tier, empty);
        // The Services and the disruption budget must not take this pod for a node.
        let pod_labels = template
            .metadata
            .get_or_insert_default()
            .labels
            .get_or_insert_default();
        pod_labels.retain(|key, _| {
            ![labels::OWNER, labels::OWNER_KIND, labels::OWNER_NAME].contains(&key.as_str())
        });
        pod_labels.insert(labels::TASK_OF.to_owned(), tier.name.clone());
        Job {
            metadata: tier.metadata(format!("{}-{}", nodes.set_name(index), task.name)),
            spec: Some(job::spec(template, 3, TASK_TIMEOUT)),
            status: None,
        }
    }
}

/// Erlang connects its nodes by one family of addresses: <https://www.rabbitmq.com/docs/networking#distribution-ipv6>.
fn on_ipv6() -> Vec<EnvVar> {
    let arguments = "-proto_dist inet6_tcp";
    vec![
        variable("ERL_INETRC", format!("{CONFIG_PATH}/{}", config::RESOLVER)),
        variable("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", arguments),
        variable("RABBITMQ_CTL_ERL_ARGS", arguments),
    ]
}

fn env(nodes: &Nodes, observed: &Observed) -> Vec<EnvVar> {
    let tier = &nodes.tier;
    let domain = tier.host(&tier.object_name("nodes"), &nodes.cluster_domain);
    vec![
        from_field("POD_NAME", "metadata.name"),
        // The directory of the data contains this name, so it must not depend on the pod's address.
        variable("RABBITMQ_NODENAME", format!("rabbit@$(POD_NAME).{domain}")),
        variable("RABBITMQ_USE_LONGNAME", "true"),
        from_secret(
            "RABBITMQ_ERLANG_COOKIE",
            &tier::secret_of_pods(tier, observed),
            COOKIE,
            true,
        ),
        variable("RABBITMQ_CONFIG_FILE", format!("{CONFIG_PATH}/{CONF}")),
        variable(
            "RABBITMQ_ADVANCED_CONFIG_FILE",
            format!("{CONFIG_PATH}/{ADVANCED}"),
        ),
        variable(
            "RABBITMQ_ENABLED_PLUGINS_FILE",
            format!("{CONFIG_PATH}/{PLUGINS}"),
        ),
        variable("RABBITMQ_MNESIA_BASE", format!("{DATA_PATH}/mnesia")),
        variable("RABBITMQ_LOG_BASE", "/tmp/log"),
        // A value that the image sets would take precedence over the configuration file.
        variable("RABBITMQ_LOGS", String::new()),
        // Erlang refuses a cookie file that its group can read. On the volume the group can.
        variable("HOME", "/tmp"),
        // The log contains the cause of a crash. A dump could fill the volume.
        variable("ERL_CRASH_DUMP_SECONDS", "0"),
    ]
}
