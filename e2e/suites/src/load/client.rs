//! Sends one request.

use std::{
    collections::VecDeque,
    io::ErrorKind,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    ops::Range,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use anyhow::{Result, bail, ensure};
use http::Request;
use tokio::{net::TcpSocket, time::Instant};

use super::{Outcome, RequestKind, RequestStream, web_socket};
use crate::http::{Connection, Response, connect_from, exchange, stream_from};

/// A request is lost when its response comes later than this after the time that the server needs.
/// Six tests may share two cores.
const LOST_AFTER: Duration = Duration::from_secs(10);

/// Idle connections that are kept before one is used again. So each pod of a service has some, as
/// with the clients of a busy service.
const IDLE: usize = 16;

/// Source ports of new connections, below those that the kernel assigns. They are used in turn,
/// because the kernel could assign a port again too soon: if a connection got no response, a node
/// sends new connections from its port to the same pod for two minutes, even if that pod is lost.
const PORTS: Range<u16> = 12_000..32_000;

/// Body of [`RequestKind::Post`].
const BODY: &str = "sent back unchanged";

pub(super) struct Client {
    address: SocketAddr,
    started: Instant,
    /// At most [`IDLE`] more than the requests that were open at once.
    idle: Mutex<VecDeque<Connection>>,
    /// Number of [`PORTS`] that were used.
    ports: AtomicUsize,
}

/// Response of the server, and the pod that sent it.
pub(super) struct Answered {
    pub(super) status: u16,
    pub(super) revision: String,
    pub(super) pod: String,
}

impl Client {
    pub(super) fn new(address: SocketAddr, started: Instant) -> Self {
        Self {
            address,
            started,
            idle: Mutex::default(),
            ports: AtomicUsize::new(0),
        }
    }

    pub(super) async fn request(self: Arc<Self>, due: Instant, stream: RequestStream) -> Outcome {
        let RequestStream {
            kind, keep_alive, ..
        } = stream;
        let idle = keep_alive.then(|| self.idle_connection()).flatten();
        let is_reused = idle.is_some();
        let deadline = due + kind.duration() + LOST_AFTER;
        let answered = async {
            match kind {
                RequestKind::WebSocket => {
                    let stream = stream_from(self.socket()?, self.address).await?;
                    web_socket::converse(stream, self.address).await
                }
                _ => self.send(kind, idle, keep_alive).await,
            }
        };
        let (result, revision, pod) = match tokio::time::timeout_at(deadline, answered).await {
            Ok(Ok(answered)) => (Ok(answered.status), answered.revision, answered.pod),
            Ok(Err(error)) => (Err(format!("{error:#}")), String::new(), String::new()),
            Err(_) => (
                Err(format!("no response within {LOST_AFTER:?}")),
                String::new(),
                String::new(),
            ),
        };
        Outcome {
            kind,
            due: due.saturating_duration_since(self.started),
            took: due.elapsed(),
            reused: is_reused,
            result,
            revision,
            pod,
        }
    }

    async fn send(
        &self,
        kind: RequestKind,
        idle: Option<Connection>,
        keep_alive: bool,
    ) -> Result<Answered> {
        let mut connection = match idle {
            Some(connection) => connection,
            None => connect_from(self.socket()?, self.address).await?,
        };
        let request = match kind {
            RequestKind::Post => Request::post("/echo").body(BODY.to_owned()),
            RequestKind::Slow => {
                let path = format!("/slow?millis={}", RequestKind::SLOW.as_millis());
                Request::get(path).body(String::new())
            }
            RequestKind::Work => {
                let path = format!("/burn?millis={}", RequestKind::WORK.as_millis());
                Request::get(path).body(String::new())
            }
            RequestKind::Get | RequestKind::WebSocket => Request::get("/").body(String::new()),
        };
        let response = exchange(&mut connection, request?).await?;
        if kind == RequestKind::Post && response.status.is_success() {
            ensure!(response.body == BODY, "another body came back");
        }
        // The server announces that it closes a connection. Such a connection is not used again.
        let closes = response.header("connection").eq_ignore_ascii_case("close");
        if keep_alive && !closes {
            self.idle().push_back(connection);
        }
        Ok(Answered::from(&response))
    }

    /// The connection that has been idle for the longest time, once there are [`IDLE`] of them.
    /// Connections that the server has closed are dropped.
    fn idle_connection(&self) -> Option<Connection> {
        let mut idle = self.idle();
        idle.retain(|connection| !connection.is_closed());
        if idle.len() < IDLE {
            return None;
        }
        idle.pop_front()
    }

    /// A socket with the next source port.
    fn socket(&self) -> Result<TcpSocket> {
        for _ in PORTS {
            let next = self.ports.fetch_add(1, Ordering::Relaxed);
            let port = PORTS.start + u16::try_from(next % PORTS.len())?;
            let socket = crate::http::socket_for(self.address)?;
            let any = match self.address {
                SocketAddr::V4(_) => IpAddr::from(Ipv4Addr::UNSPECIFIED),
                SocketAddr::V6(_) => IpAddr::from(Ipv6Addr::UNSPECIFIED),
            };
            // The kernel holds the port of a closed connection for a while.
            socket.set_reuseaddr(true)?;
            match socket.bind((any, port).into()) {
                Err(error) if error.kind() == ErrorKind::AddrInUse => (),
                bound => return Ok(bound.map(|()| socket)?),
            }
        }
        bail!("every source port of the load is in use")
    }

    fn idle(&self) -> MutexGuard<'_, VecDeque<Connection>> {
        // No code panics while it holds the lock.
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl From<&Response> for Answered {
    fn from(response: &Response) -> Self {
        Self {
            status: response.status.as_u16(),
            revision: response.header("x-revision").to_owned(),
            pod: response.header("x-pod").to_owned(),
        }
    }
}
