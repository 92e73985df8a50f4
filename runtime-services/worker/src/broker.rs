//! Connections to the broker and their errors.

use std::{
    error::Error as _,
    io,
    net::{Shutdown, TcpStream},
    os::fd::{AsFd as _, BorrowedFd},
    pin::pin,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use futures::{StreamExt as _, stream::BoxStream};
use lapin::{
    AsyncTcpStream, Channel, Connection, ConnectionProperties, ErrorKind, Event,
    protocol::{AMQPErrorKind, AMQPHardError, AMQPSoftError},
    tcp::{AMQPUriTcpExt as _, TLSConfig},
    uri::{AMQPScheme, AMQPUri},
};
use orlop_contract::worker::{BrokerError, BrokerErrorKind};
use rustix::net::sockopt;
use thiserror::Error;
use tokio::time::timeout;

use crate::config::RabbitMq;

/// Time limit for a connection with its AMQP handshake. A broker under load answers late.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Time limits for the first attempts to open the TCP connection. A Service keeps a lost node for many seconds,
/// so after a refusal or a silence the next attempt follows at once, and may reach another node. The last
/// attempt has the whole time, for a slow name server.
const REACH_TIMEOUTS: [Duration; 3] = [Duration::from_secs(1); 3];

/// Idle time and interval of TCP keep-alive probes. They find a dead connection also while lapin
/// sends no heartbeats, which is the case after `connection.blocked`.
const KEEP_ALIVE: Duration = Duration::from_secs(10);

/// Number of unanswered keep-alive probes after which the system closes a connection.
const KEEP_ALIVE_PROBES: u32 = 3;

/// AMQP 0-9-1, section 1.2: success.
const REPLY_SUCCESS: u16 = 200;

/// Reason why the worker takes no jobs. A new connection can solve it.
#[derive(Debug, Error)]
pub(crate) enum SessionError {
    #[error("failed to connect to the broker at {address}")]
    Connect {
        address: String,
        source: lapin::Error,
    },
    #[error("failed to connect to the broker at {address} within {CONNECT_TIMEOUT:?}")]
    ConnectTimeout { address: String },
    #[error("failed to find queue '{queue}'")]
    Queue { queue: String, source: lapin::Error },
    #[error("failed to consume from queue '{queue}'")]
    Consume { queue: String, source: lapin::Error },
    #[error("the broker did not stop its deliveries from queue '{queue}' in time")]
    CancelTimeout { queue: String },
    #[error("the connection to the broker is lost")]
    Lost(#[source] lapin::Error),
}

impl SessionError {
    pub(crate) fn kind(&self) -> BrokerErrorKind {
        match self {
            Self::ConnectTimeout { .. } | Self::CancelTimeout { .. } => {
                BrokerErrorKind::Unreachable
            }
            Self::Connect { source, .. }
            | Self::Queue { source, .. }
            | Self::Consume { source, .. }
            | Self::Lost(source) => kind(source),
        }
    }

    /// Whether the client has closed the connection because of a message: one of its properties
    /// is not UTF-8, or the headers of its copy for a retry exceed a frame.
    pub(crate) fn is_caused_by_message(&self) -> bool {
        let Self::Lost(error) = self else {
            return false;
        };
        match error.kind() {
            ErrorKind::ParsingError(_) | ErrorKind::SerialisationError(_) => true,
            ErrorKind::ProtocolError(error) => {
                *error.kind() == AMQPErrorKind::Hard(AMQPHardError::FRAMEERROR)
            }
            _ => false,
        }
    }

    /// The error as the worker's statistics contain it.
    pub(crate) fn report(&self) -> BrokerError {
        let mut message = self.to_string();
        if let Some(source) = self.source() {
            message = format!("{message}: {source}");
        }
        BrokerError {
            kind: self.kind(),
            message,
        }
    }
}

fn kind(error: &lapin::Error) -> BrokerErrorKind {
    match error.kind() {
        ErrorKind::ProtocolError(error) => match error.kind() {
            AMQPErrorKind::Soft(AMQPSoftError::NOTFOUND) => BrokerErrorKind::QueueMissing,
            // RabbitMQ answers NOT_ALLOWED if the virtual host does not exist.
            AMQPErrorKind::Soft(AMQPSoftError::ACCESSREFUSED)
            | AMQPErrorKind::Hard(AMQPHardError::NOTALLOWED) => BrokerErrorKind::AccessRefused,
            AMQPErrorKind::Hard(AMQPHardError::CONNECTIONFORCED) => BrokerErrorKind::Unreachable,
            _ => BrokerErrorKind::Other,
        },
        ErrorKind::IOError(_)
        | ErrorKind::MissingHeartbeatError
        | ErrorKind::InvalidChannelState(..)
        | ErrorKind::InvalidConnectionState(_) => BrokerErrorKind::Unreachable,
        _ => BrokerErrorKind::Other,
    }
}

/// Connection to the broker. Dropping it closes the socket at once, so that nothing is sent later
/// that still waits in lapin's buffers.
pub(crate) struct BrokerConnection {
    connection: Connection,
    socket: Socket,
}

impl BrokerConnection {
    /// Connects. RabbitMQ shows `name` in its list of connections.
    pub(crate) async fn open(broker: &RabbitMq, name: &str) -> Result<Self, SessionError> {
        let server = &broker.uri.authority;
        let address = format!("{}:{}", server.host, server.port);
        let mut failure = None;
        for reach_timeout in REACH_TIMEOUTS.into_iter().chain([CONNECT_TIMEOUT]) {
            let socket = Socket::default();
            let mut opening = pin!(handshake(broker, name, socket.clone()));
            let mut opened = timeout(reach_timeout, &mut opening).await;
            let is_reached = socket.is_set();
            if opened.is_err() && is_reached {
                opened = timeout(CONNECT_TIMEOUT.saturating_sub(reach_timeout), opening).await;
            }
            failure = match opened {
                Ok(Ok(connection)) => return Ok(Self { connection, socket }),
                Ok(Err(error)) => Some(error),
                Err(_elapsed) => None,
            };
            // lapin's thread continues the handshake until the socket is closed.
            socket.shut_down();
            if is_reached {
                break;
            }
        }
        Err(match failure {
            Some(source) => SessionError::Connect { address, source },
            None => SessionError::ConnectTimeout { address },
        })
    }

    pub(crate) async fn open_channel(&self) -> Result<Channel, SessionError> {
        self.connection
            .create_channel()
            .await
            .map_err(SessionError::Lost)
    }

    /// Notifications from the broker about this connection.
    pub(crate) fn events(&self) -> BoxStream<'static, Event> {
        self.connection.events_listener().boxed()
    }

    /// Closes the connection. Afterwards the broker has processed everything that was sent.
    pub(crate) async fn close(&self) -> Result<(), lapin::Error> {
        self.connection.close(REPLY_SUCCESS, "".into()).await
    }
}

impl Drop for BrokerConnection {
    fn drop(&mut self) {
        self.socket.shut_down();
    }
}

async fn handshake(
    broker: &RabbitMq,
    name: &str,
    socket: Socket,
) -> Result<Connection, lapin::Error> {
    let properties = ConnectionProperties::default().with_connection_name(name.into());
    let runtime = lapin::runtime::default_runtime()?;
    // The closure gets the same runtime, but of a generic type.
    let known_runtime = runtime.clone();
    let authority = broker.authority.clone();
    let connect = async move |mut uri: AMQPUri, _| {
        // The socket is only accessible before TLS starts.
        let scheme = std::mem::replace(&mut uri.scheme, AMQPScheme::AMQP);
        let stream = uri.connect_async(&known_runtime).await?;
        if let AsyncTcpStream::Plain(stream) = &stream {
            let stream = stream.get_ref().as_fd();
            set_keep_alive(stream)?;
            socket.set(stream)?;
        }
        let tls = TLSConfig {
            identity: None,
            cert_chain: authority.as_deref(),
        };
        Ok(match scheme {
            AMQPScheme::AMQP => stream,
            AMQPScheme::AMQPS => stream.into_tls(&uri.authority.host, tls).await?,
        })
    };
    Connection::connector(broker.uri.clone(), runtime, connect, properties).await
}

fn set_keep_alive(socket: BorrowedFd<'_>) -> io::Result<()> {
    sockopt::set_socket_keepalive(socket, true)?;
    sockopt::set_tcp_keepidle(socket, KEEP_ALIVE)?;
    sockopt::set_tcp_keepintvl(socket, KEEP_ALIVE)?;
    sockopt::set_tcp_keepcnt(socket, KEEP_ALIVE_PROBES)?;
    Ok(())
}

/// Second handle of the socket that a thread of lapin uses.
#[derive(Clone, Debug, Default)]
struct Socket(Arc<Mutex<Option<TcpStream>>>);

impl Socket {
    fn set(&self, socket: BorrowedFd<'_>) -> io::Result<()> {
        // Only lapin's thread is left after an attempt was given up.
        if Arc::strong_count(&self.0) == 1 {
            return Err(io::ErrorKind::TimedOut.into());
        }
        *self.lock() = Some(socket.try_clone_to_owned()?.into());
        Ok(())
    }

    fn is_set(&self) -> bool {
        self.lock().is_some()
    }

    /// Ends the connection for both sides.
    fn shut_down(&self) {
        if let Some(socket) = self.lock().take()
            && let Err(error) = socket.shutdown(Shutdown::Both)
        {
            tracing::debug!(%error, "the connection to the broker was already closed");
        }
    }

    fn lock(&self) -> MutexGuard<'_, Option<TcpStream>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
