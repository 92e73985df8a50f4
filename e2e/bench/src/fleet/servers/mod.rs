//! Servers that answer the operator's polls for all simulated pods, over the real protocols.
//!
//! Each listens on all addresses, and tells the pods apart by the address that was called. They keep what
//! the operator declares, have no data and no clients, and accept any password.

mod postgres;
mod rabbitmq;
mod valkey;

use std::{error::Error, io, net::Ipv4Addr};

use anyhow::{Context as _, Result};
use axum::{Json, Router, routing::get};
use orlop_contract::{
    HEALTH_PORT,
    backup::STATUS_PATH,
    postgres::{NodeState, NodeStatus, Role},
    queue::{MANAGEMENT_PORT, PROMETHEUS_PORT},
};
use tokio::net::{TcpListener, TcpSocket, TcpStream};

/// After a restart the operator connects to all pods at once.
const BACKLOG: u32 = 4096;

/// Runs until a server fails.
pub(super) async fn run() -> Result<()> {
    let primary = async || {
        let state = NodeState {
            role: Role::Primary,
            ..NodeState::default()
        };
        Json(NodeStatus {
            state,
            ..NodeStatus::default()
        })
    };
    // The agent of a database and the proxy of a cache have the same port.
    let pods = Router::new().route(STATUS_PATH, get(primary));
    let pods = pods.route("/metrics", get(async || ""));
    let (brokers, nodes) = (rabbitmq::routes(), valkey::Nodes::default());
    let ended = tokio::try_join!(
        http(HEALTH_PORT, pods),
        http(MANAGEMENT_PORT, brokers.clone()),
        http(PROMETHEUS_PORT, brokers),
        accept(orlop_contract::postgres::PORT, postgres::serve),
        accept(orlop_contract::cache::PORT, |stream| nodes
            .clone()
            .serve(stream)),
    );
    ended.map(drop).context("a simulated server has failed")
}

async fn http(port: u16, routes: Router) -> io::Result<()> {
    axum::serve(listen(port)?, routes).await
}

async fn accept<F>(port: u16, serve: impl Fn(TcpStream) -> F) -> io::Result<()>
where
    F: Future<Output = io::Result<()>> + Send + 'static,
{
    let listener = listen(port)?;
    loop {
        let session = serve(listener.accept().await?.0);
        tokio::spawn(async move {
            // Any other error is the end of the connection.
            if let Err(error) = session.await
                && error.kind() == io::ErrorKind::InvalidData
            {
                eprintln!("port {port}: {error}");
            }
        });
    }
}

fn listen(port: u16) -> io::Result<TcpListener> {
    let socket = TcpSocket::new_v4()?;
    socket.set_nodelay(true)?;
    socket.bind((Ipv4Addr::UNSPECIFIED, port).into())?;
    socket.listen(BACKLOG)
}

fn invalid(error: impl Into<Box<dyn Error + Send + Sync>>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error)
}
