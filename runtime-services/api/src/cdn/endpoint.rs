//! The purge request of a CDN.

use std::{collections::BTreeSet, fmt, io, time::Duration};

use bytes::Bytes;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::{
    Method, Request, StatusCode, Uri,
    header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue, USER_AGENT},
};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::{
    client::legacy::{self, Client, connect::HttpConnector},
    rt::TokioExecutor,
};
use orlop_contract::api::{PURGE_TOKEN, PURGE_URL, PurgeFormat};
use serde_json::json;
use thiserror::Error;
use tokio::time::timeout;

/// Longest duration of a request. CDNs answer within a second.
pub(super) const TIMEOUT: Duration = Duration::from_secs(10);
/// Largest response that is read. That of Fastly has a short line for each key.
const RESPONSE_BYTES_MAX: usize = 256 << 10;

// No variant contains the URL or the token, which are secret.
#[derive(Debug, Error)]
pub(crate) enum EndpointError {
    #[error(
        "{PURGE_URL} (`url` in the Secret of `cdn.purge`) must be an https or http URL without a user"
    )]
    Url,
    #[error("{PURGE_TOKEN} (`token` in the Secret of `cdn.purge`) must be one line of text")]
    Token,
    #[error("failed to read the certificates of authorities; set SSL_CERT_FILE or SSL_CERT_DIR")]
    Roots(#[source] io::Error),
}

#[derive(Debug, Error)]
pub(super) enum SendError {
    #[error("failed to send the purge request")]
    Request(#[from] legacy::Error),
    #[error("failed to read the response to the purge request")]
    Response(#[source] Box<dyn std::error::Error + Send + Sync>),
    #[error("the CDN did not answer within {TIMEOUT:?}")]
    Timeout,
    #[error("the CDN answered with {0}")]
    Status(StatusCode),
}

pub(crate) struct Endpoint {
    format: PurgeFormat,
    url: Uri,
    headers: HeaderMap,
    transport: Transport,
}

/// Only HTTPS needs the certificates of authorities.
enum Transport {
    Plain(Client<HttpConnector, Full<Bytes>>),
    Tls(Client<HttpsConnector<HttpConnector>, Full<Bytes>>),
}

impl fmt::Debug for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Endpoint")
            .field("format", &self.format)
            .finish_non_exhaustive()
    }
}

impl Endpoint {
    /// White space around the values is ignored, since a Secret from a file often ends with a line
    /// break.
    ///
    /// # Errors
    /// If a value is missing or not valid.
    pub(crate) fn new(
        format: PurgeFormat,
        url: Option<&str>,
        token: Option<&str>,
    ) -> Result<Self, EndpointError> {
        let url = url.and_then(|url| url.trim().parse::<Uri>().ok());
        let url = url.filter(|url| url.authority().is_some_and(|it| !it.as_str().contains('@')));
        let url = url.ok_or(EndpointError::Url)?;
        let token = token.map(str::trim).filter(|token| !token.is_empty());
        let headers = headers(format, token.ok_or(EndpointError::Token)?)?;
        let client = Client::builder(TokioExecutor::new());
        let transport = match url.scheme_str() {
            Some("http") => Transport::Plain(client.build_http()),
            Some("https") => {
                let tls = HttpsConnectorBuilder::new().with_native_roots();
                let tls = tls.map_err(EndpointError::Roots)?;
                Transport::Tls(client.build(tls.https_only().enable_http1().build()))
            }
            _ => return Err(EndpointError::Url),
        };
        Ok(Self {
            format,
            url,
            headers,
            transport,
        })
    }

    /// Largest number of keys in a request.
    pub(super) fn keys_max(&self) -> u16 {
        match self.format {
            PurgeFormat::Fastly => 256,
            PurgeFormat::Cloudflare => 30,
        }
    }

    /// Follows no redirect, so the token only reaches the configured host.
    pub(super) async fn purge(&self, keys: &BTreeSet<String>) -> Result<(), SendError> {
        let body = match self.format {
            PurgeFormat::Fastly => json!({"surrogate_keys": keys}),
            PurgeFormat::Cloudflare => json!({"tags": keys}),
        };
        let mut request = Request::new(Full::from(body.to_string()));
        *request.method_mut() = Method::POST;
        *request.uri_mut() = self.url.clone();
        *request.headers_mut() = self.headers.clone();
        let answered = async {
            let response = match &self.transport {
                Transport::Plain(client) => client.request(request).await?,
                Transport::Tls(client) => client.request(request).await?,
            };
            if !response.status().is_success() {
                return Err(SendError::Status(response.status()));
            }
            // The connection is only used again after the end of the body.
            let body = Limited::new(response.into_body(), RESPONSE_BYTES_MAX);
            body.collect().await.map_err(SendError::Response)?;
            Ok(())
        };
        let result = timeout(TIMEOUT, answered).await;
        result.unwrap_or(Err(SendError::Timeout))
    }
}

fn headers(format: PurgeFormat, token: &str) -> Result<HeaderMap, EndpointError> {
    let (name, value) = match format {
        PurgeFormat::Fastly => (HeaderName::from_static("fastly-key"), token.to_owned()),
        PurgeFormat::Cloudflare => (AUTHORIZATION, format!("Bearer {token}")),
    };
    let mut value = HeaderValue::try_from(value).map_err(|_| EndpointError::Token)?;
    value.set_sensitive(true);
    Ok(HeaderMap::from_iter([
        (name, value),
        (CONTENT_TYPE, HeaderValue::from_static("application/json")),
        (USER_AGENT, HeaderValue::from_static("orlop-api")),
    ]))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_values_are_refused_without_showing_them() {
        let new = |url, token| Endpoint::new(PurgeFormat::Fastly, url, token);
        let (url, token) = (Some("http://cdn.example/hidden\n"), Some("hidden\n"));
        assert!(!format!("{:?}", new(url, token).unwrap()).contains("hidden"));
        let urls = [
            "",
            "/hidden",
            "ftp://a/hidden",
            "http://a:hidden@b/",
            "hidden",
        ];
        for bad in urls.map(Some).into_iter().chain([None]) {
            assert!(
                matches!(new(bad, token), Err(EndpointError::Url)),
                "{bad:?}"
            );
        }
        for bad in [None, Some(" "), Some("a\r\nHost: b")] {
            assert!(
                matches!(new(url, bad), Err(EndpointError::Token)),
                "{bad:?}"
            );
        }
    }
}
