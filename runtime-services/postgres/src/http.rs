//! HTTP between the agents, the operator and Patroni.

use std::time::Duration;

use anyhow::{Context as _, Result, anyhow, ensure};
use axum::{
    Router,
    extract::Request,
    http::{Method, StatusCode, header},
    middleware::{self, Next},
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper_util::{
    client::legacy::{Client, connect::Connect},
    rt::TokioExecutor,
};
use orlop_contract::{
    HEALTH_PORT,
    postgres::{AGENT_PASSWORD, KEYS_DIR},
};
use orlop_telemetry::{Health, Server, build};
use prometheus_client::{collector::Collector, registry::Registry};
use serde::{Serialize, de::DeserializeOwned};
use sha2::{Digest as _, Sha256};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::programs;

/// Every peer answers from memory or after one statement.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Largest answer. A list of all pods of a database has some ten kilobytes.
const BODY_MAX: usize = 8 << 20;

/// Serves the routes beside health and metrics, until the future is dropped.
pub(crate) async fn serve(routes: Router, health: Health, metrics: impl Collector) -> Result<()> {
    let mut registry = Registry::default();
    build::register(
        &mut registry,
        "orlop-postgres-agent",
        env!("CARGO_PKG_VERSION"),
    );
    registry.register_collector(Box::new(metrics));
    let address = orlop_telemetry::any_address(HEALTH_PORT);
    let server = Server::bind(address, health, registry).await?;
    let server = server.with_routes(routes.layer(middleware::from_fn(guard)));
    Ok(server.run(CancellationToken::new()).await?)
}

/// Everybody may read the status, which has no data of clients. Commands need the password.
async fn guard(request: Request, next: Next) -> Response {
    if request.method() != Method::GET {
        let expected = match bearer() {
            Ok(expected) => expected,
            Err(error) => return failure(&error),
        };
        let sent = request.headers().get(header::AUTHORIZATION);
        // The time that a comparison of hashes takes says nothing about the password.
        if sent.map(Sha256::digest) != Some(Sha256::digest(expected)) {
            return StatusCode::UNAUTHORIZED.into_response();
        }
    }
    next.run(request).await
}

/// Read for each request, because the kubelet replaces the file when the Secret changes.
fn bearer() -> Result<String> {
    let password = programs::secret(KEYS_DIR, AGENT_PASSWORD)?;
    Ok(format!("Bearer {password}"))
}

pub(crate) fn failure(error: &anyhow::Error) -> Response {
    (StatusCode::SERVICE_UNAVAILABLE, format!("{error:#}")).into_response()
}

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
