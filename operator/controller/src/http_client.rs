//! Requests with JSON and credentials to data services and checks, with failures as a status reports
//! them.

use std::{collections::BTreeMap, io};

use base64::{Engine as _, prelude::BASE64_STANDARD};
use bytes::Bytes;
use http::{Method, Request, StatusCode};
use orlop_http::tls::Authorities;
use orlop_plan::ReadFailure;
use serde_json::Value;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    net::TcpStream,
};

use crate::kept_connections::KeptConnections;

/// Largest body. A broker describes a thousand queues in about one megabyte.
const BODY_MAX: usize = 8 << 20;

#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    pub(crate) body: Bytes,
}

/// By host, and by what is asked. Questions that are asked at the same time need a connection each.
pub(crate) type Connections = KeptConnections<(String, &'static str), Connection>;

/// A connection. It is closed when it is dropped.
#[derive(Debug)]
pub(crate) struct Connection {
    transport: orlop_http::Connection,
    /// By their names in lowercase.
    headers: BTreeMap<String, String>,
}

impl Connection {
    /// `credentials`: user and password for basic authentication (RFC 7617).
    pub(crate) async fn open(
        host: &str,
        port: u16,
        credentials: Option<(&str, &str)>,
    ) -> Result<Self, ReadFailure> {
        Ok(Self::over(connect(host, port).await?, host, credentials))
    }

    /// Like [`Self::open`], with TLS. `authority` has certificates in PEM that are trusted beside the
    /// public ones.
    pub(crate) async fn open_secure(
        host: &str,
        port: u16,
        credentials: Option<(&str, &str)>,
        authority: Option<&str>,
    ) -> Result<Self, ReadFailure> {
        let stream = secure(
            connect(host, port).await?,
            host,
            authority.unwrap_or_default(),
        )
        .await?;
        Ok(Self::over(stream, host, credentials))
    }

    fn over(
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        host: &str,
        credentials: Option<(&str, &str)>,
    ) -> Self {
        let encoded = credentials
            .map(|(user, password)| BASE64_STANDARD.encode(format!("{user}:{password}")));
        let headers = [
            ("host", host.to_owned()),
            ("content-type", "application/json".to_owned()),
        ];
        let headers = headers
            .into_iter()
            .chain(encoded.map(|encoded| ("authorization", format!("Basic {encoded}"))));
        Self {
            transport: orlop_http::Connection::over(stream),
            headers: headers
                .map(|(name, value)| (name.to_owned(), value))
                .collect(),
        }
    }

    /// Sends this header with the requests, instead of an earlier one of the same name.
    pub(crate) fn with_header(mut self, name: &str, value: &str) -> Self {
        self.headers
            .insert(name.to_ascii_lowercase(), value.to_owned());
        self
    }

    /// Sends this bearer token with the requests (RFC 6750).
    pub(crate) fn with_token(self, token: &str) -> Self {
        self.with_header("authorization", &format!("Bearer {token}"))
    }

    /// Sends a request and reads the whole answer.
    pub(crate) async fn ask(
        &mut self,
        method: &Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Answer, ReadFailure> {
        let request = self.request(method, path, body)?;
        let response = self.transport.send(request, BODY_MAX).await;
        let (head, body) = response.map_err(|error| unreachable(&error))?.into_parts();
        let status = head.status;
        let body = body.map_err(|error| {
            ReadFailure::Failed(format!("the answer is incomplete or too long: {error}"))
        })?;
        Ok(Answer { status, body })
    }

    /// Sends a GET request and reads at least the first `bytes` of the body, if it has so many.
    pub(crate) async fn peek(self, path: &str, bytes: usize) -> Result<Answer, ReadFailure> {
        let request = self.request(&Method::GET, path, None)?;
        let response = self.transport.peek(request, bytes).await;
        let (head, body) = response.map_err(|error| unreachable(&error))?.into_parts();
        let status = head.status;
        Ok(Answer { status, body })
    }

    fn request(
        &self,
        method: &Method,
        path: &str,
        body: Option<&Value>,
    ) -> Result<Request<Bytes>, ReadFailure> {
        let mut request = Request::builder().method(method).uri(path);
        for (name, value) in &self.headers {
            request = request.header(name, value);
        }
        let body = body.map_or_default(Value::to_string);
        request
            .body(body.into())
            .map_err(|error| ReadFailure::Failed(format!("invalid request: {error}")))
    }
}

pub(crate) async fn connect(host: &str, port: u16) -> Result<TcpStream, ReadFailure> {
    let stream = TcpStream::connect((host, port)).await;
    stream.map_err(|error| ReadFailure::Unreachable(format!("port {port}: {error}")))
}

/// Starts TLS. `authorities` has certificates in PEM that are trusted beside the public ones.
pub(crate) async fn secure(
    stream: TcpStream,
    host: &str,
    authorities: &str,
) -> Result<impl AsyncRead + AsyncWrite + Send + Unpin + use<>, ReadFailure> {
    let failed = |error| ReadFailure::Unreachable(format!("TLS: {error}"));
    let public = Authorities::public().unwrap_or_else(Authorities::none);
    let trusted = public.and(authorities.as_bytes());
    // The state of TLS has several kilobytes, which the future of every caller would contain.
    let handshake = Box::pin(trusted.map_err(failed)?.secure(stream, host));
    Ok(Box::new(handshake.await.map_err(failed)?))
}

pub(crate) fn unreachable(error: &io::Error) -> ReadFailure {
    ReadFailure::Unreachable(error.to_string())
}
