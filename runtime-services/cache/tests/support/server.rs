//! Servers and clusters. `ORLOP_TEST_CACHE_SERVER` names another program than `redis-server`.

use std::{
    collections::BTreeSet,
    fs,
    net::SocketAddr,
    process::Command,
    time::{Duration, Instant},
};

use super::{
    PASSWORD,
    connection::{Connection, words},
    process::{Directory, Process},
    until,
};

const READY: &str = "Ready to accept connections";

pub(crate) struct Server {
    pub(crate) process: Process,
    pub(crate) address: SocketAddr,
    bus_port: u16,
}

pub(crate) fn free_port() -> u16 {
    orlop_ports::free_address().unwrap().port()
}

fn command() -> Command {
    let program = std::env::var("ORLOP_TEST_CACHE_SERVER");
    let mut command = Command::new(program.as_deref().unwrap_or("redis-server"));
    command.arg("./server.conf");
    command
}

impl Server {
    pub(crate) fn standalone() -> Self {
        Self::start(false)
    }

    /// The user `app` has the permissions that a CacheTier gives to its clients.
    pub(crate) fn start(is_cluster: bool) -> Self {
        let (directory, port, bus_port) = (Directory::new(), free_port(), free_port());
        let cluster = if is_cluster { "yes" } else { "no" };
        let config = format!(
            "port {port}\nbind 127.0.0.1\nsave \"\"\ncluster-enabled {cluster}\n\
             cluster-port {bus_port}\ncluster-node-timeout 600000\n\
             cluster-allow-replica-migration no\ncluster-require-full-coverage no\n\
             repl-diskless-sync-delay 0\nenable-debug-command local\n\
             requirepass {PASSWORD}\nmasterauth {PASSWORD}\n\
             user app on >{PASSWORD} ~* &* +@all -@admin -@dangerous +info +cluster|nodes \
             +cluster|slots +cluster|shards +cluster|info +cluster|keyslot +keys +flushdb +flushall \
             +swapdb +sort +sort_ro +restore +role +lastsave +config|get +client|list\n"
        );
        fs::write(directory.0.join("server.conf"), config).unwrap();
        let mut process = Process::start(&mut command(), directory);
        until("the server starts or ends", || {
            process.has_ended() || process.log().contains(READY)
        });
        assert!(!process.has_ended(), "{}", process.log());
        Self {
            process,
            address: SocketAddr::from(([127, 0, 0, 1], port)),
            bus_port,
        }
    }

    /// A Sentinel that watches this primary, and never takes it for lost.
    pub(crate) fn sentinel(primary: SocketAddr, quorum: usize) -> Self {
        let (directory, port, watched) = (Directory::new(), free_port(), primary.port());
        let config = format!(
            "port {port}\nbind 127.0.0.1\nrequirepass {PASSWORD}\nuser app on >{PASSWORD} +sentinel|masters\n\
             sentinel monitor cache 127.0.0.1 {watched} {quorum}\nsentinel auth-pass cache {PASSWORD}\n\
             sentinel down-after-milliseconds cache 600000\n"
        );
        fs::write(directory.0.join("server.conf"), config).unwrap();
        let process = Process::start(command().arg("--sentinel"), directory);
        until("the Sentinel starts", || process.log().contains("+monitor"));
        Self {
            process,
            address: SocketAddr::from(([127, 0, 0, 1], port)),
            bus_port: 0,
        }
    }

    pub(crate) fn follow(&self, primary: &Self) {
        self.run(&format!("REPLICAOF 127.0.0.1 {}", primary.address.port()));
        self.until_in_sync();
    }

    pub(crate) fn until_in_sync(&self) {
        until("the replica follows", || {
            self.ask("INFO replication")
                .contains("master_link_status:up")
        });
    }

    /// Kills the server and starts it with its place in the cluster.
    pub(crate) fn restart(&mut self) {
        self.process.replace(&mut command());
        until("the server starts", || self.process.log().contains(READY));
    }

    /// Sends commands as the administrator.
    pub(crate) fn ask(&self, commands: &str) -> String {
        Connection::open(self.address).ask(commands)
    }

    #[track_caller]
    pub(crate) fn run(&self, command: &str) {
        assert_eq!(self.ask(command), "+OK", "{command}");
    }

    /// Value of a line `name:value` in the reply to a command.
    fn field(&self, command: &str, name: &str) -> Option<String> {
        let reply = self.ask(command);
        let mut fields = reply.lines().filter_map(|line| line.split_once(':'));
        fields
            .find(|(other, _)| *other == name)
            .map(|(_, value)| value.to_owned())
    }

    /// Number of executions of a command.
    pub(crate) fn calls(&self, command: &str) -> u64 {
        let line = self.field("INFO commandstats", &format!("cmdstat_{command}"));
        line.map_or(0, |line| {
            line.split([',', '=']).nth(1).unwrap().parse().unwrap()
        })
    }

    /// Closes the connections whose line in `CLIENT LIST` contains the text.
    pub(crate) fn kill_clients(&self, text: &str) -> usize {
        let list = self.ask("CLIENT LIST");
        let lines = list.lines().filter(|line| line.contains(text));
        let ids = lines.map(|line| line.split([' ', '=']).nth(1).unwrap());
        ids.filter(|id| self.ask(&format!("CLIENT KILL ID {id}")) == ":1")
            .count()
    }

    pub(crate) fn id(&self) -> String {
        self.ask("CLUSTER MYID")
    }

    pub(crate) fn is_primary(&self) -> bool {
        self.ask("INFO replication").contains("role:master")
    }

    /// Also makes a known node receive the present role and slots at once.
    fn meet(&self, other: &Self) {
        let (port, bus_port) = (other.address.port(), other.bus_port);
        self.run(&format!("CLUSTER MEET 127.0.0.1 {port} {bus_port}"));
    }
}

/// Three primaries, and further nodes without slots. The keys `{b}`, `{c}` and `{a}` are on the
/// first, second and third node. No node suspects another one during a test.
pub(crate) struct Cluster(pub(crate) Vec<Server>);

impl Cluster {
    pub(crate) fn start(further_nodes: usize) -> Self {
        let cluster = Self(
            (0..3 + further_nodes)
                .map(|_| Server::start(true))
                .collect(),
        );
        for (index, node) in cluster.0.iter().enumerate() {
            node.run(&format!("CLUSTER SET-CONFIG-EPOCH {}", index + 1));
        }
        for (node, slots) in cluster
            .0
            .iter()
            .zip(["0 5460", "5461 10922", "10923 16383"])
        {
            node.run(&format!("CLUSTER ADDSLOTSRANGE {slots}"));
        }
        let ids: Vec<_> = cluster.0.iter().map(Server::id).collect();
        cluster.until_all("the cluster is formed", |node| {
            let (info, nodes) = (node.ask("CLUSTER INFO"), node.ask("CLUSTER NODES"));
            let is_served = info.contains("cluster_state:ok") && info.contains("slots_ok:16384");
            is_served && ids.iter().all(|id| nodes.contains(id))
        });
        cluster
    }

    /// Waits until the condition is true for all nodes, and speeds up their gossip.
    pub(crate) fn until_all(&self, what: &str, condition: impl Fn(&Server) -> bool) {
        let mut met: Option<Instant> = None;
        until(what, || {
            let is_true = self.0.iter().all(&condition);
            if !is_true && met.is_none_or(|met| met.elapsed() > Duration::from_millis(500)) {
                for node in &self.0 {
                    let others = self.0.iter().filter(|other| other.address != node.address);
                    others.for_each(|other| node.meet(other));
                }
                met = Some(Instant::now());
            }
            is_true
        });
    }

    pub(crate) fn replicate(&self, replica: usize, primary: usize) {
        self.0[replica].run(&format!("CLUSTER REPLICATE {}", self.0[primary].id()));
        self.until_replica(replica, primary);
    }

    pub(crate) fn until_replica(&self, replica: usize, primary: usize) {
        let (id, role) = (
            self.0[replica].id(),
            format!("slave {}", self.0[primary].id()),
        );
        self.until_all("all nodes know the replica", |node| {
            let nodes = node.ask("CLUSTER NODES");
            nodes
                .lines()
                .any(|line| line.starts_with(&id) && line.contains(&role))
        });
        self.0[replica].until_in_sync();
    }

    /// Makes a replica the primary without a loss of writes. These are the steps of
    /// `CLUSTER FAILOVER` without its election, whose time limits a busy machine can exceed.
    pub(crate) fn fail_over(&self, replica: usize, primary: usize) {
        let (new, old) = (&self.0[replica], &self.0[primary]);
        self.until_agreed();
        old.run("CLIENT PAUSE 600000 WRITE");
        let offset = |node: &Server| node.field("INFO replication", "master_repl_offset");
        until("the replica has all writes", || offset(new) == offset(old));
        new.run("CLUSTER FAILOVER TAKEOVER");
        self.until_all("the primary has given up its slots", |_| !old.is_primary());
        old.run("CLIENT UNPAUSE");
        self.until_replica(primary, replica);
    }

    /// A node that takes slots needs an epoch above all others.
    fn until_agreed(&self) {
        let state = |node: &Server| {
            let nodes = node.ask("CLUSTER NODES");
            let primaries = nodes.lines().filter(|line| line.contains("master"));
            let claims = primaries.map(|line| {
                let fields = line.split(' ').filter(|field| !field.starts_with('['));
                let fields: Vec<_> = fields.collect();
                format!("{} {} {:?}", fields[0], fields[6], &fields[8..])
            });
            let claims: BTreeSet<_> = claims.filter(|claim| !claim.ends_with("[]")).collect();
            (node.field("CLUSTER INFO", "cluster_current_epoch"), claims)
        };
        self.until_all("all nodes agree", |node| state(node) == state(&self.0[0]));
    }

    /// Moves the slot of a key, one key after the other. `between` runs after each step.
    pub(crate) fn move_slot(&self, key: &str, from: usize, to: usize, mut between: impl FnMut()) {
        let (source, target) = (&self.0[from], &self.0[to]);
        self.until_agreed();
        let slot = source
            .ask(&format!("CLUSTER KEYSLOT {key}"))
            .replace(':', "");
        target.run(&format!("CLUSTER SETSLOT {slot} IMPORTING {}", source.id()));
        source.run(&format!("CLUSTER SETSLOT {slot} MIGRATING {}", target.id()));
        between();
        let port = target.address.port();
        while let [key] = words(&source.ask(&format!("CLUSTER GETKEYSINSLOT {slot} 1")))[..] {
            source.run(&format!(
                "MIGRATE 127.0.0.1 {port} {key} 0 90000 AUTH {PASSWORD}"
            ));
            between();
        }
        self.until_agreed();
        let assign = format!("CLUSTER SETSLOT {slot} NODE {}", target.id());
        target.run(&assign);
        source.run(&assign);
    }
}
