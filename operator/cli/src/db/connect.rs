//! `orlop db connect`: forwards a local port to a node, and runs a client.

use std::{
    convert::Infallible, ffi::OsString, io::ErrorKind, net::Ipv4Addr, process::ExitCode, sync::Arc,
};

use anyhow::{Context as _, anyhow};
use orlop_contract::postgres::{DATABASE, PORT, PRIMARY, STANDBY, USER, USER_PASSWORD};
use orlop_crds::BindingReference;
use orlop_plan::mongodb::{self, Part};
use tokio::{
    net::{TcpListener, TcpStream},
    process::Command,
    signal::ctrl_c,
};

use super::{Database, Named, nodes};
use crate::{Failure, args::Connection, cluster::Cluster, forward, output};

pub(super) const HELP: &str = "\
The program gets PGHOST, PGPORT, PGUSER, PGPASSWORD, PGDATABASE, PGSSLMODE and DATABASE_URL, or
MONGODB_URI for a MongoDB. Its exit code is that of this command. With --port and without a program,
the URL with the password is printed, and the port stays open until Ctrl-C.

The connections go through the Kubernetes API. They need the permissions to list pods, to get the
Secret <database>-binding, and to get and create pods/portforward.";

/// mongosh reads no variable by itself, and an argument would show the password to other users.
const MONGOSH: [&str; 5] = [
    "mongosh",
    "--nodb",
    "--shell",
    "--eval",
    "db = connect(process.env.MONGODB_URI)",
];
const HOST: Ipv4Addr = Ipv4Addr::LOCALHOST;
/// The Kubernetes API encrypts the way to the pod, and older databases have no certificate.
const SSL_MODE: &str = "disable";
/// Variables that libpq prefers to `PGHOST`. They would lead the client to another database.
const OVERRIDING: [&str; 2] = ["PGHOSTADDR", "PGSERVICE"];

#[derive(clap::Args)]
pub(crate) struct Args {
    #[command(flatten)]
    named: Named,
    /// Connect to a standby, or to the primary if no standby is ready
    #[arg(long)]
    read: bool,
    /// Port on 127.0.0.1; default and 0: a free one
    #[arg(long, value_name = "N")]
    port: Option<u16>,
    /// Program and its arguments; default: psql or mongosh
    #[arg(last = true)]
    command: Vec<OsString>,
}

/// The way from the local port to a node.
struct Tunnel {
    database: Database,
    is_read: bool,
    cluster: Cluster,
}

/// How a client on this machine reaches the database. Generated passwords consist of letters and digits,
/// so the URL needs no encoding.
struct Login {
    url: String,
    variables: Vec<(&'static str, String)>,
    /// The usual program with its arguments.
    client: &'static [&'static str],
}

pub(super) async fn run(
    args: &Args,
    cluster: &Cluster,
    connection: &Connection,
) -> Result<ExitCode, Failure> {
    let tunnel = Tunnel {
        database: args.named.find(cluster).await?,
        is_read: args.read,
        cluster: Cluster::connect_for_sessions(connection).await?,
    };
    let binding = BindingReference::of(tunnel.database.name()).name;
    let password = forward::secret(&binding, USER_PASSWORD, cluster).await?;
    // Fails here, because a client would only report a closed connection.
    tunnel.pod().await?;
    let wanted = args.port.unwrap_or_default();
    let failed = || format!("failed to listen on {HOST}:{wanted}");
    let listener = TcpListener::bind((HOST, wanted)).await;
    let listener = listener.with_context(failed)?;
    let port = listener.local_addr().with_context(failed)?.port();
    let login = match tunnel.database.spec.mongodb {
        Some(_) => Login::mongodb(port, &password),
        None => Login::postgres(port, &password),
    };
    tokio::select! {
        Err(error) = Arc::new(tunnel).serve(listener) => Err(error.into()),
        code = client(args, port, login) => Ok(code?),
    }
}

/// Runs the client, or waits for Ctrl-C if the user has an own one.
async fn client(args: &Args, port: u16, login: Login) -> anyhow::Result<ExitCode> {
    const NO_SIGNAL: &str = "failed to wait for Ctrl-C";
    if args.command.is_empty() && args.port.is_some() {
        output::print(&format!("{}\n", login.url))?;
        eprintln!("the port {port} is forwarded until Ctrl-C");
        ctrl_c().await.context(NO_SIGNAL)?;
        return Ok(ExitCode::SUCCESS);
    }
    let default = login.client.iter().map(OsString::from).collect();
    let words: Vec<_> = Some(args.command.clone())
        .filter(|it| !it.is_empty())
        .unwrap_or(default);
    let (program, arguments) = words.split_first().context("failed to choose a program")?;
    let mut command = Command::new(program);
    command.args(arguments).envs(login.variables);
    for name in OVERRIDING {
        command.env_remove(name);
    }
    let program = program.display();
    let mut child = match command.kill_on_drop(true).spawn() {
        Err(error) if error.kind() == ErrorKind::NotFound => Err(anyhow!(
            "failed to find the program {program}: install it, name another one after `--`, or \
             forward only a port with `--port`"
        )),
        child => child.with_context(|| format!("failed to start {program}")),
    }?;
    let status = loop {
        tokio::select! {
            status = child.wait() => break status,
            // The client gets the signal too. psql cancels its query then, through a new connection.
            signal = ctrl_c() => signal.context(NO_SIGNAL)?,
        }
    };
    let status = status.with_context(|| format!("failed to wait for {program}"))?;
    let code = status.code().and_then(|code| u8::try_from(code).ok());
    Ok(code.map_or(ExitCode::FAILURE, ExitCode::from))
}

impl Login {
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
            client: &["psql"],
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
            client: &MONGOSH,
        }
    }
}

impl Tunnel {
    /// The database limits the number of connections.
    async fn serve(self: Arc<Self>, listener: TcpListener) -> anyhow::Result<Infallible> {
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
