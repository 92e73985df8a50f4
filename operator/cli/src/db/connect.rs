//! `orlop db connect`: forwards a local port to a node, and runs a client.

use std::{ffi::OsString, io::ErrorKind, process::ExitCode};

use anyhow::{Context as _, anyhow};
use tokio::signal::ctrl_c;

use super::{
    Named,
    tunnel::{Login, Tunnel},
};
use crate::{Failure, args::Connection, cluster::Cluster, output};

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
    let usual: &[_] = if tunnel.database.spec.is_mongodb() {
        &MONGOSH
    } else {
        &["psql"]
    };
    Ok(tunnel
        .open(args.port.unwrap_or_default(), async |login| {
            client(args, usual, login).await
        })
        .await?)
}

/// Runs the client, or waits for Ctrl-C if the user has an own one.
async fn client(args: &Args, usual: &[&str], login: Login) -> anyhow::Result<ExitCode> {
    const NO_SIGNAL: &str = "failed to wait for Ctrl-C";
    if args.command.is_empty() && args.port.is_some() {
        output::print(&format!("{}\n", login.url))?;
        eprintln!("the port {} is forwarded until Ctrl-C", login.port);
        ctrl_c().await.context(NO_SIGNAL)?;
        return Ok(ExitCode::SUCCESS);
    }
    let default = usual.iter().map(OsString::from).collect();
    let words: Vec<_> = Some(args.command.clone())
        .filter(|it| !it.is_empty())
        .unwrap_or(default);
    let (program, arguments) = words.split_first().context("failed to choose a program")?;
    let mut command = login.command(program);
    let program = program.display();
    let mut child = match command.args(arguments).spawn() {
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
