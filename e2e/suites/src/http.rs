//! One request over one connection, without retries.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, Result};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Request, StatusCode};
use http_body_util::{BodyExt as _, Full};
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use tokio::net::{TcpSocket, TcpStream};

/// Limit of one request. A server that works responds within seconds, also on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(20);

/// A complete HTTP response.
#[derive(Clone, Debug)]
pub struct Response {
    pub status: StatusCode,
    pub headers: HeaderMap,
    pub body: String,
}

impl Response {
    /// Value of a header, or an empty text without it.
    #[must_use]
    pub fn header(&self, name: &str) -> &str {
        self.headers
            .get(name)
            .and_then(|value| value.to_str().ok())
            .unwrap_or_default()
    }
}

/// Sends `GET path` over a new connection.
///
/// # Errors
/// When there is no complete response in time.
pub async fn get(address: SocketAddr, path: &str) -> Result<Response> {
    send(address, Request::get(path).body(String::new())?).await
}

/// Sends a request over a new connection.
///
/// # Errors
/// When there is no complete response in time.
pub async fn send(address: SocketAddr, request: Request<String>) -> Result<Response> {
    send_within(TIMEOUT, address, request).await
}

/// The same for a request that takes long.
///
/// # Errors
/// When no answer arrives within the limit.
pub async fn send_within(
    limit: Duration,
    address: SocketAddr,
    request: Request<String>,
) -> Result<Response> {
    let what = format!("{} {address}{}", request.method(), request.uri());
    let sent = async {
        let mut connection = connect(address).await?;
        exchange(&mut connection, request).await
    };
    tokio::time::timeout(limit, sent)
        .await
        .with_context(|| format!("no response to {what} within {limit:?}"))?
}

pub(crate) type Connection = SendRequest<Full<Bytes>>;

pub(crate) async fn connect(address: SocketAddr) -> Result<Connection> {
    connect_from(socket_for(address)?, address).await
}

/// A socket with the family of the address.
pub(crate) fn socket_for(address: SocketAddr) -> std::io::Result<TcpSocket> {
    match address {
        SocketAddr::V4(_) => TcpSocket::new_v4(),
        SocketAddr::V6(_) => TcpSocket::new_v6(),
    }
}

/// Connects over a socket that may be bound to a port.
pub(crate) async fn connect_from(socket: TcpSocket, address: SocketAddr) -> Result<Connection> {
    let stream = stream_from(socket, address).await?;
    let (sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    // The task ends with the sender. An error reaches the open request.
    tokio::spawn(connection);
    Ok(sender)
}

pub(crate) async fn stream_from(socket: TcpSocket, address: SocketAddr) -> Result<TcpStream> {
    let stream = socket
        .connect(address)
        .await
        .with_context(|| format!("failed to connect to {address}"))?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

pub(crate) async fn exchange(
    connection: &mut Connection,
    request: Request<String>,
) -> Result<Response> {
    let mut request = request.map(|body| Full::new(Bytes::from(body)));
    request
        .headers_mut()
        .entry("host")
        .or_insert(HeaderValue::from_static("suites.test"));
    let response = connection
        .send_request(request)
        .await
        .context("failed to send the request")?;
    let (head, body) = response.into_parts();
    let body = body.collect().await.context("the response is incomplete")?;
    Ok(Response {
        status: head.status,
        headers: head.headers,
        body: String::from_utf8_lossy(&body.to_bytes()).into_owned(),
    })
}
