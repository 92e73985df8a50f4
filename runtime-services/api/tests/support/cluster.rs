//! Redis Cluster of three primaries, each with a replica.

use std::{
    process::Command,
    time::{Duration, Instant},
};

use redis::Value;

use super::{
    server::{Directory, Process, free_port},
    until,
};

const PRIMARIES: usize = 3;

pub(crate) struct Cluster {
    nodes: Vec<Node>,
}

struct Node {
    directory: Directory,
    port: u16,
    process: Option<Process>,
}

impl Cluster {
    pub(crate) async fn start() -> Self {
        let mut nodes = Vec::new();
        for _ in 0..2 * PRIMARIES {
            let mut node = Node {
                directory: Directory::new("cluster"),
                port: free_port(),
                process: None,
            };
            node.start().await;
            nodes.push(node);
        }
        let made = Command::new("redis-cli")
            .args(["--cluster", "create"])
            .args(nodes.iter().map(|node| format!("127.0.0.1:{}", node.port)))
            .args(["--cluster-replicas", "1", "--cluster-yes"])
            .output()
            .unwrap();
        assert!(
            made.status.success(),
            "{}",
            String::from_utf8_lossy(&made.stdout)
        );
        let cluster = Self { nodes };
        until("every replica follows", async || {
            let mut replicas = 0;
            for node in 0..cluster.nodes.len() {
                let info = cluster.text(node, &["INFO", "replication"]).await;
                replicas += usize::from(info.contains("master_link_status:up"));
            }
            replicas == PRIMARIES
        })
        .await;
        cluster
    }

    /// Value of `REDIS_NODES`.
    pub(crate) fn addresses(&self) -> String {
        let addresses: Vec<_> = self
            .nodes
            .iter()
            .map(|node| format!("127.0.0.1:{}", node.port))
            .collect();
        addresses.join(",")
    }

    /// Returns the primary of a key and its replica.
    pub(crate) async fn pair_of(&self, key: &str) -> (usize, usize) {
        let slot: u16 = self
            .text(0, &["CLUSTER", "KEYSLOT", key])
            .await
            .parse()
            .unwrap();
        let mut pair = None;
        // The other nodes learn of a replica shortly after it follows its primary.
        until("every node's replica is known", async || {
            let slots = self.ask(0, &["CLUSTER", "SLOTS"]).await.unwrap();
            let ranges = redis::from_redis_value::<Vec<(u16, u16, Value, Value)>>(slots);
            let mut ranges = ranges.unwrap_or_default().into_iter();
            let range = ranges.find(|(first, last, ..)| (*first..=*last).contains(&slot));
            pair = range.map(|(.., primary, replica)| (primary, replica));
            pair.is_some()
        })
        .await;
        let (primary, replica) = pair.unwrap();
        (self.node_of(primary), self.node_of(replica))
    }

    fn node_of(&self, node: Value) -> usize {
        let (_, port, ..): (String, u16, String, Value) = redis::from_redis_value(node).unwrap();
        self.nodes
            .iter()
            .position(|node| node.port == port)
            .unwrap()
    }

    pub(crate) fn pause(&self, node: usize, paused: bool) {
        let signal = if paused { "-STOP" } else { "-CONT" };
        self.nodes[node].process.as_ref().unwrap().signal(signal);
    }

    pub(crate) fn kill(&mut self, node: usize) {
        self.nodes[node].process = None;
    }

    pub(crate) async fn restart(&mut self, node: usize) {
        self.nodes[node].start().await;
    }

    pub(crate) async fn until_primary(&self, node: usize) {
        until("the node is a primary", async || {
            self.text(node, &["INFO", "replication"])
                .await
                .contains("role:master")
        })
        .await;
    }

    pub(crate) async fn until_follows(&self, node: usize) {
        until("the node is a replica", async || {
            self.text(node, &["INFO", "replication"])
                .await
                .contains("master_link_status:up")
        })
        .await;
    }

    /// Makes a replica the primary, in agreement with the old primary.
    pub(crate) async fn fail_over_to(&self, node: usize) {
        assert_eq!(self.text(node, &["CLUSTER", "FAILOVER"]).await, "OK");
        let mut asked = Instant::now();
        until("the node is a primary", async || {
            // Redis gives a failover up after 5 s.
            if asked.elapsed() > Duration::from_secs(6) {
                println!("again: {}", self.text(node, &["CLUSTER", "FAILOVER"]).await);
                asked = Instant::now();
            }
            let info = self.text(node, &["INFO", "replication"]).await;
            info.contains("role:master")
        })
        .await;
    }

    async fn text(&self, node: usize, arguments: &[&str]) -> String {
        match self.ask(node, arguments).await {
            Ok(answer) => redis::from_redis_value(answer).unwrap(),
            Err(error) => error.to_string(),
        }
    }

    async fn ask(&self, node: usize, arguments: &[&str]) -> redis::RedisResult<Value> {
        let url = format!("redis://127.0.0.1:{}", self.nodes[node].port);
        let mut connection = redis::Client::open(url)?
            .get_multiplexed_async_connection()
            .await?;
        let mut command = redis::cmd(arguments[0]);
        command
            .arg(&arguments[1..])
            .query_async(&mut connection)
            .await
    }
}

impl Node {
    async fn start(&mut self) {
        self.process = None;
        let mut command = Command::new("redis-server");
        command
            .args(["--port", &self.port.to_string(), "--bind", "127.0.0.1"])
            .args(["--cluster-enabled", "yes", "--cluster-node-timeout", "1000"])
            // A replica may become the primary even if it has missed many writes.
            .args(["--cluster-replica-validity-factor", "0"])
            .args([
                "--appendonly",
                "yes",
                "--appendfsync",
                "everysec",
                "--save",
                "",
            ])
            .arg("--dir")
            .arg(self.directory.path());
        self.process = Some(Process::start(&mut command));
        let address = format!("127.0.0.1:{}", self.port);
        until("the node listens", async || {
            tokio::net::TcpStream::connect(&address).await.is_ok()
        })
        .await;
    }
}
