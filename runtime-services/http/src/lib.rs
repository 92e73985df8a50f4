//! The HTTP/1 client of all programs: a pool of connections, or one connection over any stream.
//!
//! Neither follows a redirect or uses a proxy, so credentials only reach the host of a request. The
//! caller limits the time of a request and the size of its answer.

mod connection;
pub mod tls;

use std::{error::Error as _, io, time::Duration};

use http_body_util::{BodyExt as _, Full, Limited};
use hyper::{
    Request, Response,
    body::{Bytes, Incoming},
};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
pub use hyper_util::client::legacy::connect::capture_connection;
use hyper_util::{
    client::legacy::{self, connect::HttpConnector},
    rt::{TokioExecutor, TokioTimer},
};

pub use self::connection::Connection;

/// Time after which a busy client closes idle connections. Most servers close them later: Node.js
/// after 5 seconds, nginx after 75.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);
/// Idle time after which the system checks a connection of a busy client. It finds the loss of a
/// node during a long request.
const KEEP_ALIVE: Duration = Duration::from_secs(10);

/// A pool of connections. Its requests have absolute URLs.
#[derive(Clone, Debug)]
pub enum Client {
    Plain(legacy::Client<HttpConnector, Full<Bytes>>),
    Tls(legacy::Client<HttpsConnector<HttpConnector>, Full<Bytes>>),
}

impl Client {
    pub fn plain() -> Self {
        Self::Plain(legacy::Client::builder(TokioExecutor::new()).build_http())
    }

    /// Client without TLS that keeps up to `connections` to one server busy.
    pub fn busy(connections: usize, connect_timeout: Duration) -> Self {
        let mut connector = HttpConnector::new();
        connector.set_nodelay(true);
        connector.set_connect_timeout(Some(connect_timeout));
        connector.set_keepalive(Some(KEEP_ALIVE));
        connector.set_keepalive_interval(Some(KEEP_ALIVE));
        let mut pool = legacy::Client::builder(TokioExecutor::new());
        pool.pool_timer(TokioTimer::new());
        pool.pool_idle_timeout(IDLE_TIMEOUT);
        Self::Plain(pool.pool_max_idle_per_host(connections).build(connector))
    }

    /// Client that sends nothing without TLS.
    pub fn tls(authorities: tls::Authorities) -> Self {
        let connector = HttpsConnectorBuilder::new().with_tls_config(authorities.config());
        let connector = connector.https_only().enable_http1().build();
        Self::Tls(legacy::Client::builder(TokioExecutor::new()).build(connector))
    }

    /// Sends a request and waits for the header of the answer.
    pub async fn send(&self, request: Request<Bytes>) -> io::Result<Response<Body>> {
        let response = match self {
            Self::Plain(pool) => pool.request(request.map(Full::new)),
            Self::Tls(pool) => pool.request(request.map(Full::new)),
        };
        Ok(response.await.map_err(io::Error::other)?.map(Body))
    }
}

/// Whether [`Client::send`] has failed because the connection was closed before anything was sent.
pub fn is_unsent(error: &io::Error) -> bool {
    let cause = error.source().and_then(|cause| cause.downcast_ref());
    cause.is_some_and(hyper::Error::is_canceled)
}

/// The body of an answer. Its connection is closed if it is not read to the end.
#[derive(Debug)]
pub struct Body(Incoming);

impl Body {
    /// Returns the whole body, and fails if it has more than `bytes_max`.
    pub async fn read(self, bytes_max: usize) -> io::Result<Bytes> {
        let body = Limited::new(self.0, bytes_max).collect().await;
        Ok(body.map_err(io::Error::other)?.to_bytes())
    }

    /// Appends to `read` until it has at least `bytes`, or the body ends.
    pub async fn read_beginning(mut self, bytes: usize, read: &mut Vec<u8>) -> io::Result<()> {
        while read.len() < bytes
            && let Some(frame) = self.0.frame().await
        {
            if let Some(data) = frame.map_err(io::Error::other)?.data_ref() {
                read.extend_from_slice(data);
            }
        }
        Ok(())
    }
}
