//! Gets the last writes of a primary into the store, also when its database is being deleted.
//!
//! Kubernetes deletes the Service of the backup server before the pods get their stop signal. The server
//! itself still accepts files for some seconds. So the node remembers the address of the server's pod.
//! pgBackRest cannot use an address, because it compares the host with the certificate. That certificate
//! is also valid for `localhost`, from where the agent forwards the connections.
//!
//! A push that PostgreSQL has begun just before the signal still tries the Service, and blocks all later ones until
//! the backup server has ended. So the agent itself sends the files that are left waiting, also while PostgreSQL stops.

use std::{
    collections::BTreeSet,
    future::pending,
    net::{IpAddr, Ipv4Addr},
    sync::atomic::Ordering,
    time::Duration,
};

use anyhow::Result;
use orlop_contract::{
    backup::{STATUS_PATH, StoreStatus},
    postgres::{BACKUP_PORT, Role},
};
use tokio::{
    io::{self, copy_bidirectional},
    net::{TcpListener, TcpStream},
    time::{Instant, sleep, timeout, timeout_at},
};

use super::{Node, archive};
use crate::{http, pgbackrest, sql};

/// Interval in which a primary asks for the address.
const INTERVAL: Duration = Duration::from_secs(5);
/// The backup server waits no longer than this.
const STEP_MAX: Duration = Duration::from_secs(8);
/// A primary that has lost its lock must stop soon.
const CLOSE_MAX: Duration = Duration::from_secs(2);
const RETRY_PAUSE: Duration = Duration::from_millis(500);
/// PostgreSQL gets this time to archive a file by itself. Then the agent sends it, while the backup server still waits.
const OWN_PUSH_MAX: Duration = Duration::from_secs(2);

pub(super) async fn remember_server(node: &Node) -> ! {
    loop {
        if let Some(host) = node
            .config
            .backup_host
            .as_ref()
            .filter(|_| node.role() == Role::Primary)
        {
            match http::ask_agent::<StoreStatus>(host, STATUS_PATH, None::<&()>).await {
                Ok(status) => _ = node.backup_address.send_replace(status.address),
                // The database's status reports a server that is away.
                Err(error) => {
                    tracing::debug!(error = format!("{error:#}"), "no backup server answers");
                }
            }
        }
        if node.role() == Role::Standby {
            node.backup_address.send_replace(None);
        }
        sleep(INTERVAL).await;
    }
}

/// Closes the present file of the log, so that PostgreSQL archives it while it stops.
pub(super) async fn close_before_shutdown(node: &Node) -> Result<()> {
    // A further file would only wait behind those that a failing archive has left.
    if node.config.backup_host.is_none() || node.status.borrow().state.is_archive_late {
        return Ok(());
    }
    reroute(node).await?;
    timeout(STEP_MAX, archive::heartbeat(true)).await?.map(drop)
}

/// Patroni's command before it stops PostgreSQL. When its lock and its rights are deleted, it kills the primary
/// before the pod gets its stop signal.
pub(crate) async fn close_for_patroni() -> Result<()> {
    let statement = "select pg_switch_wal() where not pg_is_in_recovery()";
    let closing = async {
        Ok(sql::local("postgres")
            .await?
            .batch_execute(statement)
            .await?)
    };
    timeout(CLOSE_MAX, closing).await?
}

/// Sends the files that PostgreSQL does not archive in time while it stops. Each one is added to `sent`.
pub(super) async fn send_overdue(node: &Node, sent: &mut BTreeSet<String>) -> ! {
    let sending = async {
        loop {
            sleep(RETRY_PAUSE).await;
            if archive::waiting(node)?.age > OWN_PUSH_MAX {
                send_remaining(node, sent).await?;
            }
        }
    };
    let Err(error): Result<!> = sending.await;
    tracing::warn!(
        error = format!("{error:#}"),
        "failed to archive the log during the shutdown"
    );
    pending().await
}

/// Sends the waiting files that are not among the `sent` ones, and adds them.
pub(super) async fn send_remaining(node: &Node, sent: &mut BTreeSet<String>) -> Result<()> {
    let mut names = archive::waiting_names(node)?;
    names.retain(|name| !name.ends_with(archive::PARTIAL) && !sent.contains(name));
    if names.is_empty() || node.backup_address.borrow().is_none() {
        return Ok(());
    }
    reroute(node).await?;
    let deadline = Instant::now() + STEP_MAX;
    for name in names {
        // PostgreSQL's last push may still run, and the server allows one at a time.
        while let Err(error) = timeout_at(deadline, archive::push(node, &name)).await? {
            if Instant::now() + 2 * RETRY_PAUSE >= deadline {
                return Err(error);
            }
            sleep(RETRY_PAUSE).await;
        }
        sent.insert(name);
    }
    Ok(())
}

/// Lets all further pushes go through the agent.
async fn reroute(node: &Node) -> Result<()> {
    let address = *node.backup_address.borrow();
    let Some((host, address)) = node.config.backup_host.clone().zip(address) else {
        return Ok(());
    };
    if node.is_rerouted.swap(true, Ordering::Relaxed) {
        return Ok(());
    }
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
    let through_agent = pgbackrest::remote("repo1", "localhost", listener.local_addr()?.port());
    // It ends with the agent.
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            let host = host.clone();
            tokio::spawn(async move {
                if let Err(error) = forward(client, &host, address).await {
                    tracing::debug!(%error, "a connection to the backup server has ended");
                }
            });
        }
    });
    pgbackrest::configure(through_agent, &node.volume.data())
}

/// In an ordinary restart the Service still exists, and the server may have another pod by now.
async fn forward(mut client: TcpStream, host: &str, address: IpAddr) -> io::Result<()> {
    let mut server = tokio::select! {
        Ok(pod) = TcpStream::connect((address, BACKUP_PORT)) => pod,
        Ok(service) = TcpStream::connect((host, BACKUP_PORT)) => service,
        else => return Err(io::ErrorKind::HostUnreachable.into()),
    };
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    copy_bidirectional(&mut client, &mut server).await.map(drop)
}
