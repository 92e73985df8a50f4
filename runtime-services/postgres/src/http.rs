//! Requests to other agents, to Patroni and to the API server.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use axum::{
    extract::Request,
    http::{Method, header},
};
use bytes::Bytes;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper_util::{
    client::legacy::{Client, connect::Connect},
    rt::TokioExecutor,
};
use orlop_agent::http::bearer;
use orlop_contract::HEALTH_PORT;
use serde::{Serialize, de::DeserializeOwned};
use tokio::time::timeout;

/// Every peer answers from memory or after one statement.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Largest answer. A list of all pods of a database has some ten kilobytes.
const BODY_MAX: usize = 8 << 20;

/// Sends a request to the agent at `host`. With a body, it is a command.
pub(crate) async fn ask_agent<T: DeserializeOwned>(
    host: &str,
    path: &str,
    body: Option<&(impl Serialize + Sync)>,
) -> Result<T> {
    let request = Request::builder().uri(format!("http://{host}:{HEALTH_PORT}{path}"));
    let request = match body {
        Some(body) => request
            .method(Method::POST)
            .header(header::AUTHORIZATION, bearer()?)
            .header(header::CONTENT_TYPE, "application/json")
            .body(serde_json::to_vec(body)?.into())?,
        None => request.body(Full::default())?,
    };
    Ok(serde_json::from_slice(&send_plain(request).await?)?)
}

pub(crate) async fn send_plain(request: Request<Full<Bytes>>) -> Result<Bytes> {
    send(&Client::builder(TokioExecutor::new()).build_http(), request).await
}

/// Returns the body of a successful answer.
pub(crate) async fn send<C: Connect + Clone + Send + Sync + 'static>(
    client: &Client<C, Full<Bytes>>,
    request: Request<Full<Bytes>>,
) -> Result<Bytes> {
    let target = format!("{} {}", request.method(), request.uri());
    let exchange = async {
        let (head, body) = client.request(request).await?.into_parts();
        let body = Limited::new(body, BODY_MAX).collect().await;
        let body = body.map_err(|error| anyhow!(error))?.to_bytes();
        let status = head.status;
        let text = || String::from_utf8_lossy(&body);
        ensure!(status.is_success(), "status {status}: {}", text());
        Ok(body)
    };
    let answer = timeout(TIMEOUT, exchange).await;
    let answer = answer.unwrap_or_else(|elapsed| Err(elapsed.into()));
    answer.with_context(|| format!("failed to {target}"))
}
