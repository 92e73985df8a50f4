//! The program `orlop-cache`.
//!
//! ```text
//! client --> Client: parses, keeps the order --> Backend: near cache, links --> primary
//!                                                   ^
//!                     slots, invalidations, lease   +------- monitor link ----- each node
//! ```
//!
//! One thread serves all clients and links, see [`server`]. The main thread serves health and
//! metrics, and resolves names. `docs/reference/cache-proxy.md` contains the guarantees.

mod args;
mod backend;
mod client;
mod commands;
mod directory;
mod hot;
mod id;
mod metrics;
mod near;
mod resp;
mod server;
mod settings;
mod socket;
mod tls;
mod topology;
mod warming;

use std::{collections::BTreeMap, net::SocketAddr, process::ExitCode, time::Duration};

use anyhow::Context as _;
use clap::Parser as _;
use mio::net::TcpListener;
use orlop_telemetry::{Health, Server, build, process, program};
use prometheus_client::registry::Registry;
use tokio::{net::lookup_host, sync::watch, task::JoinSet, time::timeout};
use tokio_util::sync::CancellationToken;

use crate::{args::Args, metrics::Metrics, server::Control, settings::Settings};

/// Interval in which the names of the binding are resolved, and the limit of one attempt. The names
/// are the only way to a cluster whose addresses have all changed.
const RESOLVE_INTERVAL: Duration = Duration::from_secs(2);
/// Connections that wait to be accepted. After a restart all clients connect at once.
const BACKLOG: u32 = 4096;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let args = Args::parse();
    program::run(args.log_format, &args.log_filter, async |stop| {
        run(&args, stop).await
    })
    .await
}

async fn run(args: &Args, stop: CancellationToken) -> anyhow::Result<()> {
    let settings = Settings::read(&args.config, args.address)?;
    let health = Health::default();
    let mut registry = Registry::default();
    build::register(&mut registry, "orlop-cache", env!("CARGO_PKG_VERSION"));
    process::register(&mut registry);
    let metrics = Metrics::register(&mut registry);
    let http = Server::bind(args.http_address, health.clone(), registry).await?;
    let listener =
        listen(args.address).with_context(|| format!("failed to listen on {}", args.address))?;
    let (address, http_address) = (listener.local_addr()?, http.address()?);
    tracing::info!(%address, %http_address, "listening");

    let (sender, seeds) = watch::channel(Vec::new());
    let names = [&settings.servers.nodes[..], &settings.sentinels].concat();
    let control = Control {
        health,
        stop,
        seeds,
    };
    let proxy =
        tokio::task::spawn_blocking(move || server::run(listener, settings, metrics, control));
    // The runtime waits for the thread of the proxy, which ends when `sender` is dropped.
    tokio::select! {
        ended = http.run(CancellationToken::new()) => ended?,
        ended = resolve(&names, sender) => ended?,
        ended = proxy => ended?.context("failed to wait for sockets")?,
    }
    Ok(())
}

fn listen(address: SocketAddr) -> std::io::Result<TcpListener> {
    let socket = match address {
        SocketAddr::V4(_) => tokio::net::TcpSocket::new_v4()?,
        SocketAddr::V6(_) => tokio::net::TcpSocket::new_v6()?,
    };
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    Ok(TcpListener::from_std(socket.listen(BACKLOG)?.into_std()?))
}

/// Publishes the addresses of the names. A name keeps its addresses while it cannot be resolved.
async fn resolve(names: &[String], seeds: watch::Sender<Vec<SocketAddr>>) -> anyhow::Result<()> {
    let mut known: BTreeMap<String, Vec<SocketAddr>> = BTreeMap::new();
    loop {
        let mut lookups = JoinSet::new();
        for name in names.iter().cloned() {
            lookups.spawn(async move {
                let found = timeout(RESOLVE_INTERVAL, lookup_host(name.clone())).await;
                (name, found.unwrap_or_else(|elapsed| Err(elapsed.into())))
            });
        }
        while let Some(joined) = lookups.join_next().await {
            match joined? {
                (name, Ok(addresses)) => {
                    known.insert(name, addresses.collect());
                    seeds.send_replace(known.values().flatten().copied().collect());
                }
                (name, Err(error)) if !known.contains_key(&name) => {
                    tracing::warn!(name, %error, "failed to resolve a node");
                    known.insert(name, Vec::new());
                }
                (name, Err(error)) => tracing::debug!(name, %error, "failed to resolve a node"),
            }
        }
        tokio::time::sleep(RESOLVE_INTERVAL).await;
    }
}
