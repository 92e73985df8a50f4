//! A local port that leads through the Kubernetes API to a node of a database.

use std::{ffi::OsStr, net::Ipv4Addr, sync::Arc};

use anyhow::Context as _;
use orlop_contract::postgres::{DATABASE, PORT, PRIMARY, STANDBY, USER, USER_PASSWORD};
use orlop_crds::BindingReference;
use orlop_plan::mongodb::{self, Part};
use tokio::{
    net::{TcpListener, TcpStream},
    process::Command,
};

use super::{Database, nodes};
use crate::{Failure, cluster::Cluster, forward};

pub(super) const HOST: Ipv4Addr = Ipv4Addr::LOCALHOST;
/// The Kubernetes API encrypts the way to the pod, and older databases have no certificate.
const SSL_MODE: &str = "disable";
/// Variables that libpq prefers to `PGHOST`. They would lead the client to another database.
const OVERRIDING: [&str; 2] = ["PGHOSTADDR", "PGSERVICE"];

pub(super) struct Tunnel {
    pub(super) database: Database,
    /// Whether a standby is preferred.
    pub(super) is_read: bool,
    /// A connection without a time limit for reads.
    pub(super) cluster: Cluster,
}

/// How a client on this machine reaches the database. Generated passwords consist of letters and digits,
/// so the URL needs no encoding.
pub(super) struct Login {
    pub(super) url: String,
    pub(super) port: u16,
    pub(super) password: String,
    variables: Vec<(&'static str, String)>,
}

impl Tunnel {
    /// Keeps the port `wanted` open while `client` runs. With 0, a free port is chosen.
    pub(super) async fn open<T>(
        self,
        wanted: u16,
        client: impl AsyncFnOnce(Login) -> anyhow::Result<T>,
    ) -> anyhow::Result<T> {
        let binding = BindingReference::of(self.database.name()).name;
        let password = forward::secret(&binding, USER_PASSWORD, &self.cluster).await?;
        // Fails here, because a client would only report a closed connection.
        self.pod().await?;
        let failed = || format!("failed to listen on {HOST}:{wanted}");
        let listener = TcpListener::bind((HOST, wanted)).await;
        let listener = listener.with_context(failed)?;
        let port = listener.local_addr().with_context(failed)?.port();
        let login = match self.database.spec.mongodb {
            Some(_) => Login::mongodb(port, &password),
            None => Login::postgres(port, &password),
        };
        tokio::select! {
            Err(error) = Arc::new(self).serve(listener) => Err(error),
            result = client(login) => result,
        }
    }

    /// The database limits the number of connections.
    async fn serve(self: Arc<Self>, listener: TcpListener) -> anyhow::Result<!> {
        loop {
            let accepted = listener.accept().await;
            let (client, _) = accepted.context("failed to accept a connection")?;
            let tunnel = Arc::clone(&self);
            tokio::spawn(async move {
                if let Err(error) = tunnel.forward(client).await {
                    Failure::warn(&error);
                }
            });
        }
    }

    /// Each connection chooses its node, so a client that connects again finds a new primary.
    async fn forward(&self, mut client: TcpStream) -> anyhow::Result<()> {
        let pod = self.pod().await?;
        let port = self
            .database
            .spec
            .mongodb
            .as_ref()
            .map_or(PORT, |_| mongodb::PORT);
        let mut server = forward::connect(&pod, port, &self.cluster).await?;
        let lost = || format!("failed to forward a connection to the pod {pod}");
        client.set_nodelay(true).with_context(lost)?;
        let copied = tokio::io::copy_bidirectional(&mut client, &mut server).await;
        copied.map(drop).with_context(lost)
    }

    async fn pod(&self) -> anyhow::Result<String> {
        let mut nodes = nodes::read(&self.database, &self.cluster).await?;
        let node = if self.database.status.sharding.is_some() {
            nodes::ready(&nodes, nodes::ROUTER)
        } else {
            // The config servers and further shards of a MongoDB may be starting already.
            let first = (0..mongodb::NODES_MAX)
                .map(|it| mongodb::pod_name(self.database.name(), Part::Shard(0), it));
            let first: Vec<_> = first.collect();
            nodes.retain(|it| self.database.spec.mongodb.is_none() || first.contains(&it.pod));
            let standby = nodes::ready(&nodes, STANDBY).filter(|_| self.is_read);
            standby.or_else(|| nodes::ready(&nodes, PRIMARY))
        };
        node.map(|node| node.pod.clone()).with_context(|| {
            let (title, status) = (self.database.title(), self.database.command("status"));
            format!("{title} has no ready primary or router: `{status}` shows the nodes")
        })
    }
}

impl Login {
    /// A program that finds the database in its variables.
    pub(super) fn command(&self, program: impl AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        command.envs(self.variables.clone()).kill_on_drop(true);
        for name in OVERRIDING {
            command.env_remove(name);
        }
        command
    }

    fn postgres(port: u16, password: &str) -> Self {
        let url =
            format!("postgresql://{USER}:{password}@{HOST}:{port}/{DATABASE}?sslmode={SSL_MODE}");
        let variables = vec![
            ("PGHOST", HOST.to_string()),
            ("PGPORT", port.to_string()),
            ("PGUSER", USER.to_owned()),
            ("PGPASSWORD", password.to_owned()),
            ("PGDATABASE", DATABASE.to_owned()),
            ("PGSSLMODE", SSL_MODE.to_owned()),
            ("DATABASE_URL", url.clone()),
        ];
        Self {
            url,
            variables,
            port,
            password: password.to_owned(),
        }
    }

    /// Without `directConnection`, a driver would go on to the names of the members in the cluster.
    fn mongodb(port: u16, password: &str) -> Self {
        let (user, database) = (mongodb::USER, mongodb::DATABASE);
        let url = format!(
            "mongodb://{user}:{password}@{HOST}:{port}/{database}?authSource=admin&directConnection=true"
        );
        Self {
            variables: vec![("MONGODB_URI", url.clone())],
            url,
            port,
            password: password.to_owned(),
        }
    }
}
