//! The state machine of a cache against real servers, with the users that the operator renders.
//!
//! The live tests use Valkey 9. These use Debian's Redis 7, which moves slots key by key as Valkey 8
//! does. `ORLOP_TEST_CACHE_SERVER` names another server.

use std::{
    env, fs,
    net::IpAddr,
    path::PathBuf,
    process::{self, Child, Stdio},
};

use jiff::Timestamp;
use orlop_crds::CacheTier;
use orlop_plan::{
    Entropy, Images, Object, Observed, Password, Reconciler, Settings, ValkeyNode, Write,
    cache::reading::{Node, State},
    cache::{Formation, Restarts, Shape, Size, ZoneRule},
};
use redis::{AsyncCommands as _, cluster::ClusterClient};
use serde_json::json;
use tokio::time::{Instant, interval};

use super::*;

const WITHIN: Duration = Duration::from_mins(3);
const KEYS: usize = 3_000;
const FUNCTION: &str = "#!lua name=library\n\
    redis.register_function('read', function(keys) return redis.call('GET', keys[1]) end)";

/// Two nodes without replicas, on loopback.
struct Servers {
    folder: PathBuf,
    processes: Vec<Child>,
    source: ValkeySource,
    password: String,
    shape: Shape,
    formation: Option<Formation>,
}

impl Drop for Servers {
    fn drop(&mut self) {
        for process in &mut self.processes {
            process.kill().and_then(|()| process.wait()).unwrap();
        }
        fs::remove_dir_all(&self.folder).unwrap();
    }
}

/// Values of the Secrets of a new cache.
fn secrets() -> impl Fn(&str) -> String {
    let cache = json!({
        "apiVersion": "orlop.dev/v1alpha1", "kind": "CacheTier",
        "metadata": {"name": "cache", "namespace": "test", "uid": "1"},
        "spec": {"valkey": {"image": "valkey:8"}},
    });
    let cache: CacheTier = serde_json::from_value(cache).unwrap();
    let settings = Settings {
        cluster_domain: "cluster.local".to_owned(),
        images: Images::default(),
    };
    let observed = Observed {
        entropy: Entropy::new([7; 32]),
        ..Observed::default()
    };
    let plan = Reconciler::new(&cache, &settings).plan(&observed, Timestamp::now());
    move |key| {
        let value = plan.writes.iter().find_map(|write| match write {
            Write::Create(Object::Secret(secret)) => secret.data.as_ref()?.get(key),
            _ => None,
        });
        String::from_utf8(value.unwrap().0.clone()).unwrap()
    }
}

impl Servers {
    fn start() -> Self {
        let secret = secrets();
        let folder = env::temp_dir().join(format!("orlop-valkey-{}", process::id()));
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join("users.acl"), secret("users.acl")).unwrap();
        let port = orlop_ports::free_address().unwrap().port();
        let shape = Shape {
            tier: "cache".to_owned(),
            size: Size {
                shards: 1,
                replicas_per_shard: 0,
            },
            zones: ZoneRule::AnyMajority,
            promotion: None,
            failover: None,
            restarts: Restarts::default(),
            stopping: [].into(),
            outdated_volumes: [].into(),
        };
        let node = |shard: u8| ValkeyNode {
            name: shape.pod(shard.into(), 0),
            address: Some(IpAddr::from([127, 0, 17, shard + 1])),
            zone: None,
        };
        let nodes = vec![node(0), node(1)];
        let start = |node: &ValkeyNode| {
            let address = node.address.unwrap();
            let settings = format!(
                "--port {port} --bind {address} --bind-source-addr {address} --aclfile users.acl \
                 --cluster-enabled yes --cluster-config-file {address}.conf \
                 --cluster-announce-ip {address} --cluster-allow-replica-migration no \
                 --masteruser orlop-replica --masterauth {}",
                secret("replica-password")
            );
            let program = env::var("ORLOP_TEST_CACHE_SERVER");
            let mut server = process::Command::new(program.as_deref().unwrap_or("redis-server"));
            server.args(settings.split(' ')).current_dir(&folder);
            server.stdout(Stdio::null()).spawn().unwrap()
        };
        Self {
            processes: nodes.iter().map(start).collect(),
            source: ValkeySource {
                nodes,
                port,
                has_move_log: true,
                user: "orlop-admin".to_owned(),
                password: Password::new(secret("admin-password")),
            },
            password: secret("password"),
            formation: None,
            shape,
            folder,
        }
    }

    /// Runs the state machine until the cluster has recorded this number of shards.
    async fn resize(&mut self, shards: u16) {
        let shrinks = shards < self.shape.size.shards;
        self.shape.size.shards = shards;
        let (deadline, mut ticks) = (Instant::now() + WITHIN, interval(Duration::from_millis(50)));
        loop {
            ticks.tick().await;
            let step = cache::step(
                &self.shape,
                &read(&self.source, &Connections::default()).await,
                self.formation.as_ref(),
            );
            assert!(Instant::now() < deadline, "{step:?}");
            self.formation = step.formation;
            let is_recorded = self
                .formation
                .as_ref()
                .is_some_and(|it| it.size() == self.shape.size);
            // The removed node still runs here, so the others do not forget it.
            let is_done = step
                .cause
                .is_none_or(|cause| shrinks && cause == cache::CacheCause::RemovingLostNodes);
            if is_recorded && is_done {
                return;
            }
            for action in step.actions {
                let task = ValkeyTask {
                    source: self.source.clone(),
                    shape: self.shape.clone(),
                    formation: self.formation.clone(),
                    action,
                };
                perform(&task).await.unwrap();
            }
        }
    }

    async fn keys_of_nodes(&self) -> Vec<usize> {
        let mut counts = Vec::new();
        for node in &self.source.nodes {
            let mut connection = connect(&self.source, node.address.unwrap()).await.unwrap();
            counts.push(
                redis::cmd("DBSIZE")
                    .query_async(&mut connection)
                    .await
                    .unwrap(),
            );
        }
        counts
    }

    async fn client(&self) -> redis::cluster_async::ClusterConnection {
        let url = format!(
            "redis://app:{}@127.0.17.1:{}",
            self.password, self.source.port
        );
        ClusterClient::new([url])
            .unwrap()
            .get_async_connection()
            .await
            .unwrap()
    }
}

#[tokio::test]
#[ignore = "needs redis-server"]
async fn slots_move_with_their_keys_and_functions_and_with_the_rendered_users() {
    let mut servers = Servers::start();
    servers.resize(1).await;
    let mut client = servers.client().await;
    // One slot has more keys than one command moves.
    let key = |number: usize| match number % 10 {
        0 => format!("{{a}}{number}"),
        _ => format!("key {number}"),
    };
    for number in 0..KEYS {
        let () = client.set_ex(key(number), number, 3_600).await.unwrap();
    }
    let mut load = redis::cmd("FUNCTION");
    load.arg("LOAD")
        .arg(FUNCTION)
        .exec_async(&mut client)
        .await
        .unwrap();

    for shards in [2, 1] {
        servers.resize(shards).await;
        let counts = servers.keys_of_nodes().await;
        assert_eq!(counts.iter().sum::<usize>(), KEYS);
        assert_eq!(counts[1] > KEYS / 3, shards == 2, "{counts:?}");
        let mut client = servers.client().await;
        for number in 0..KEYS {
            let mut read = redis::cmd("FCALL");
            read.arg("read").arg(1).arg(key(number));
            assert_eq!(
                read.query_async::<usize>(&mut client).await.unwrap(),
                number
            );
        }
        assert!(client.ttl::<_, i64>(key(0)).await.unwrap() > 3_000);
    }
}

#[test]
fn only_a_node_that_was_not_known_to_be_down_has_gone_silent() {
    let reading = |answers: bool| {
        let state = if answers {
            State::<NodeView>::Loading
        } else {
            State::Unreachable("late".to_owned())
        };
        let node = Node {
            address: None,
            zone: None,
            state,
        };
        nodes::Nodes::from([("cache-0-0-0".to_owned(), node)])
    };
    for (answered, answers, expected) in [
        (Some(true), true, false),
        (Some(true), false, true),
        // The first poll after a restart of the operator.
        (None, false, true),
        // A node that is known to be down does not delay the polls.
        (Some(false), false, false),
    ] {
        let (last, new) = (answered.map(reading), reading(answers));
        assert_eq!(nodes::has_gone_silent(last.as_ref(), &new), expected);
    }
}
