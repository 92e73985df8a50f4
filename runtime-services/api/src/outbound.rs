//! Requests to other servers: a CDN, the issuers of tokens, and the services behind GraphQL.

use std::io;

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::{
    Request, StatusCode,
    header::{HeaderValue, USER_AGENT},
};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::{
    client::legacy::{self, connect::HttpConnector},
    rt::TokioExecutor,
};
use thiserror::Error;
use tokio::time::{Instant, timeout_at};

#[derive(Debug, Error)]
#[error("failed to read the certificates of authorities; set SSL_CERT_FILE or SSL_CERT_DIR")]
pub(crate) struct RootsError(#[source] io::Error);

#[derive(Debug, Error)]
pub(crate) enum SendError {
    #[error("failed to send the request")]
    Request(#[from] legacy::Error),
    #[error("failed to read the response")]
    Response(#[source] Box<dyn std::error::Error + Send + Sync>),
    #[error("the server did not answer in time")]
    Timeout,
    #[error("the server answered with {0}")]
    Status(StatusCode),
}

/// Only HTTPS needs the certificates of authorities.
#[derive(Debug)]
pub(crate) enum Client {
    Plain(legacy::Client<HttpConnector, Full<Bytes>>),
    Tls(legacy::Client<HttpsConnector<HttpConnector>, Full<Bytes>>),
}

impl Client {
    pub(crate) fn plain() -> Self {
        Self::Plain(legacy::Client::builder(TokioExecutor::new()).build_http())
    }

    /// Client that sends nothing without TLS.
    ///
    /// # Errors
    /// If the system has no certificates.
    pub(crate) fn tls() -> Result<Self, RootsError> {
        let tls = HttpsConnectorBuilder::new().with_native_roots();
        let connector = tls.map_err(RootsError)?.https_only().enable_http1().build();
        Ok(Self::Tls(
            legacy::Client::builder(TokioExecutor::new()).build(connector),
        ))
    }

    /// Returns the body of a successful response. Follows no redirect, so credentials only reach the
    /// host of the request.
    pub(crate) async fn send(
        &self,
        mut request: Request<Full<Bytes>>,
        bytes_max: usize,
        deadline: Instant,
    ) -> Result<Bytes, SendError> {
        let agent = HeaderValue::from_static("orlop-api");
        request.headers_mut().insert(USER_AGENT, agent);
        let answered = async {
            let response = match self {
                Self::Plain(client) => client.request(request).await?,
                Self::Tls(client) => client.request(request).await?,
            };
            if !response.status().is_success() {
                return Err(SendError::Status(response.status()));
            }
            let body = Limited::new(response.into_body(), bytes_max)
                .collect()
                .await;
            Ok(body.map_err(SendError::Response)?.to_bytes())
        };
        let result = timeout_at(deadline, answered).await;
        result.unwrap_or(Err(SendError::Timeout))
    }
}
