//! One connection, which is only its socket between two requests.
//!
//! The operator keeps thousands of them open. hyper has about 25 KiB of buffers and queues for a connection,
//! so it gets the socket anew for each request. That sends nothing, because HTTP/1 has no handshake.

use std::{fmt, future::pending, io};

use http_body_util::Full;
use hyper::{Request, Response, body::Bytes, client::conn::http1};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};

use crate::Body;

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// Sends one request after another, each with a path and a `Host` header.
///
/// It is closed when an answer is not read to its end, so no request gets the rest of an earlier answer.
pub struct Connection(Option<Box<dyn Stream>>);

impl Connection {
    pub fn over(stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static) -> Self {
        Self(Some(Box::new(stream)))
    }

    /// Reads the whole answer. Its body is an error if it is incomplete or has more than `bytes_max`.
    pub async fn send(
        &mut self,
        request: Request<Bytes>,
        bytes_max: usize,
    ) -> io::Result<Response<io::Result<Bytes>>> {
        let mut stream = self.0.take().ok_or(io::ErrorKind::NotConnected)?;
        let read = |body: Body| body.read(bytes_max);
        // The state of hyper has several kilobytes, which the future of every caller would contain.
        let response = Box::pin(exchange(&mut *stream, request, read)).await?;
        self.0 = response.body().is_ok().then_some(stream);
        Ok(response)
    }

    /// Reads at least the first `bytes` of the body, if it has so many.
    pub async fn peek(self, request: Request<Bytes>, bytes: usize) -> io::Result<Response<Bytes>> {
        let mut stream = self.0.ok_or(io::ErrorKind::NotConnected)?;
        let read = |body: Body| async move {
            let mut beginning = Vec::new();
            let read = body.read_beginning(bytes, &mut beginning).await;
            read.map(|()| beginning.into())
        };
        let response = Box::pin(exchange(&mut *stream, request, read)).await?;
        let (head, body) = response.into_parts();
        Ok(Response::from_parts(head, body?))
    }
}

async fn exchange<Read: Future>(
    stream: &mut dyn Stream,
    request: Request<Bytes>,
    read: impl FnOnce(Body) -> Read,
) -> io::Result<Response<Read::Output>> {
    let handshake = http1::handshake(TokioIo::new(stream)).await;
    let (mut sender, transport) = handshake.map_err(io::Error::other)?;
    let response = sender.send_request(request.map(Full::new));
    let answer = async {
        let (head, body) = response.await.map_err(io::Error::other)?.into_parts();
        Ok(Response::from_parts(head, read(Body(body)).await))
    };
    let transport = async {
        // The answer gets the error too. After a clean end, the rest of its body is still to be read.
        if let Err(error) = transport.await {
            tracing::debug!(%error, "the connection has failed");
        }
        pending().await
    };
    tokio::select! {
        biased;
        never = transport => never,
        answer = answer => answer,
    }
}

impl fmt::Debug for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0.as_ref().map_or("closed", |_| "open"))
    }
}
