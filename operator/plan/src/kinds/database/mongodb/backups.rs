//! The backup server of a MongoDB, and the pods of the Jobs that read its store.
//!
//! The members have no agent, so `backup` restarts none of them. The server connects as one of them.

use k8s_openapi::api::core::v1::{
    Container, EmptyDirVolumeSource, PodTemplateSpec, Volume, VolumeMount,
};
use orlop_contract::{
    HEALTH_PORT,
    mongodb::{
        DATA_DIR, DRILL_CONFIG_PORT, DRILL_ROUTER_PORT, DRILL_SHARD_PORT, DrillConfig,
        MEMBER_KEYS_DIR,
    },
};
use orlop_crds::{Flow, database_tier::RestoreDrill};
use serde_json::{Value, json};

use super::{ValidatedMongoDb, build, keys_name, layout};
use crate::{
    AgentsSource, Kind, Object, Observed,
    isolation::{Peer, Pods, flows::flow},
    kinds::database::{
        agent::{self, Agent},
        backup::{
            Backups, DRILL,
            flows::to_store,
            server::{self, Means, Server},
        },
        keys::Keys,
    },
    kube::{labels, pods},
    protocols::mongodb::Part,
    tier::Mounted,
};

impl ValidatedMongoDb {
    pub(super) fn backups<'a>(&'a self, observed: &'a Observed) -> Option<Backups<'a>> {
        Some(Backups {
            agent: Agent::MongoDb,
            tier: &self.nodes.tier,
            declared: self.backup.as_ref()?,
            pods: &self.nodes.pods,
            name: &self.nodes.tier.name,
            storage: (self.nodes.volumes.size(), self.nodes.volumes.class()),
            shards: self.shards.unwrap_or(1),
            recorded: (&self.recorded).into(),
            observed,
        })
    }

    pub(super) fn backup_source(&self) -> Option<AgentsSource> {
        let (tier, domain) = (&self.nodes.tier, &self.nodes.cluster_domain);
        self.backup.as_ref().map(|_| AgentsSource {
            store: Some(tier.host(&Agent::MongoDb.server(&tier.name), domain)),
            ..AgentsSource::default()
        })
    }
}

/// The server, its password, and the drill. `image`: that of the members. During a restore the server only
/// reads, because a backup would have half of the data.
pub(super) fn objects(
    mongodb: &ValidatedMongoDb,
    backups: Backups<'_>,
    image: &str,
    member_keys: &Keys,
    is_restoring: bool,
) -> Vec<Object> {
    let (tier, observed) = (backups.tier, backups.observed);
    let keys = Keys::of_agent(tier, Agent::MongoDb.keys(&tier.name), observed);
    let members = layout::seeds(&mongodb.nodes);
    let means = backups.means(&mongodb.agent_image, &keys, String::new(), members);
    let means = Means {
        member_keys: Some(member_keys),
        protects: means.protects.filter(|_| !is_restoring),
        ..means
    };
    let mut objects = vec![keys.secret(tier).into()];
    objects.extend(backups.server().objects(means, observed));
    let drill = backups.drill(|query| drill_pod(mongodb, &backups.server(), image, query));
    objects.extend(drill.map(Object::from));
    objects
}

pub(super) fn flows(mongodb: &ValidatedMongoDb) -> Vec<Flow> {
    let (Some(backup), tier) = (&mongodb.backup, &mongodb.nodes.tier) else {
        return Vec::new();
    };
    let part = |role| Pods::of(Kind::DatabaseTier, &tier.name).part(role);
    let readers = [Peer::Operator, Peer::Monitoring];
    let mut all = Vec::from(readers.map(|it| flow(it, &part(server::ROLE), [HEALTH_PORT])));
    for role in [server::ROLE]
        .into_iter()
        .chain(backup.drill.as_ref().map(|_| DRILL))
    {
        all.extend(to_store(&part(role), &backup.store, &tier.namespace));
    }
    all
}

/// The pod of a Job that reads the store of `server`, and connects as a member.
pub(super) fn reader_pod(
    mongodb: &ValidatedMongoDb,
    server: &Server<'_>,
    job: &str,
    config: &Value,
) -> PodTemplateSpec {
    let (tier, resources) = (&mongodb.nodes.tier, layout::helper_resources("128Mi"));
    let mut pod = agent::base(&mongodb.agent_image, &mongodb.nodes.pods, Some(&resources));
    let volume = server.mount_store(&mut pod);
    pod.mounted
        .push(Mounted::secret(keys_name(&tier.name), MEMBER_KEYS_DIR));
    pod.affinity = server
        .store
        .s3
        .is_none()
        .then(|| agent::beside((labels::BACKUP_SERVER, &server.name)));
    Agent::MongoDb.run(pod, job, config).pod(tier, volume)
}

/// Beside the agent, it has a whole database with one member in each replica set.
fn drill_pod(
    mongodb: &ValidatedMongoDb,
    server: &Server<'_>,
    image: &str,
    query: Option<&str>,
) -> PodTemplateSpec {
    // The newest backup has the present shards, which may not be the declared ones yet.
    let present = mongodb
        .recorded
        .sharding
        .as_ref()
        .and_then(|it| it.shards.try_into().ok());
    let config = DrillConfig {
        store: server.config(None),
        shards: present.filter(|it| *it > 0),
        query: query.unwrap_or(RestoreDrill::DEFAULT_COMMAND).to_owned(),
    };
    let mut template = reader_pod(mongodb, server, DRILL, &json!(config));
    let pod = template.spec.get_or_insert_default();
    let agent = pod.containers.first().cloned().unwrap_or_default();
    for part in layout::parts(config.shards) {
        let name = format!("drill-{}", part.name());
        let keys = agent
            .volume_mounts
            .iter()
            .flatten()
            .filter(|it| it.mount_path == MEMBER_KEYS_DIR);
        let data = VolumeMount {
            name: name.clone(),
            mount_path: DATA_DIR.to_owned(),
            ..VolumeMount::default()
        };
        pod.init_containers.get_or_insert_default().push(Container {
            name: name.clone(),
            image: Some(image.to_owned()),
            command: Some(drill_command(part, config.shards.is_some())),
            env: Some(vec![build::for_new_kernels()]),
            volume_mounts: Some(keys.cloned().chain([data]).collect()),
            resources: pods::resources(&layout::helper_resources("256Mi")),
            // A sidecar, which ends with the agent.
            restart_policy: Some("Always".to_owned()),
            security_context: agent.security_context.clone(),
            ..pods::container()
        });
        pod.volumes.get_or_insert_default().push(Volume {
            name,
            empty_dir: Some(EmptyDirVolumeSource::default()),
            ..Volume::default()
        });
    }
    template
}

fn drill_command(part: Part, has_shards: bool) -> Vec<String> {
    let member = |role: Option<&str>| {
        let set = format!("--replSet={}", part.name());
        let fixed = [
            "mongod",
            &set,
            &format!("--dbpath={DATA_DIR}"),
            "--wiredTigerCacheSizeGB=0.5",
            "--oplogSize=256",
            build::KEEPS_EXPIRED,
        ];
        fixed
            .into_iter()
            .chain(role)
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    let (mut command, number) = match part {
        Part::Config => (member(Some("--configsvr")), DRILL_CONFIG_PORT),
        Part::Shard(index) => (
            member(has_shards.then_some("--shardsvr")),
            DRILL_SHARD_PORT + u16::from(index),
        ),
        Part::Routers => {
            let config = format!(
                "--configdb={}/localhost:{DRILL_CONFIG_PORT}",
                Part::Config.name()
            );
            let at_once = "--setParameter=mongosShutdownTimeoutMillisForSignaledShutdown=0";
            (
                vec!["mongos".to_owned(), config, at_once.to_owned()],
                DRILL_ROUTER_PORT,
            )
        }
    };
    // Without `--bind_ip`, a node listens only on localhost.
    command.push(format!("--port={number}"));
    command.extend(
        build::of_connections()
            .into_iter()
            .chain(build::CLOSED.map(str::to_owned)),
    );
    command
}
