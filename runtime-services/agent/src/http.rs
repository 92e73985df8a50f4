//! The port of an agent: its routes beside health and metrics, and the password that commands need.

use anyhow::Result;
use axum::{
    Router,
    extract::Request,
    http::{Method, StatusCode, header},
    middleware::{self, Next},
    response::{IntoResponse as _, Response},
};
use orlop_contract::{
    HEALTH_PORT,
    backup::{AGENT_PASSWORD, KEYS_DIR},
};
use orlop_telemetry::{Health, Server, build};
use prometheus_client::{collector::Collector, registry::Registry};
use sha2::{Digest as _, Sha256};
use tokio_util::sync::CancellationToken;

use crate::files;

/// Serves the routes beside health and metrics, until the future is dropped.
pub async fn serve(
    program: &'static str,
    routes: Router,
    health: Health,
    metrics: impl Collector,
) -> Result<()> {
    let mut registry = Registry::default();
    build::register(&mut registry, program, env!("CARGO_PKG_VERSION"));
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
pub fn bearer() -> Result<String> {
    let password = files::secret(KEYS_DIR, AGENT_PASSWORD)?;
    Ok(format!("Bearer {password}"))
}

pub fn failure(error: &anyhow::Error) -> Response {
    (StatusCode::SERVICE_UNAVAILABLE, format!("{error:#}")).into_response()
}
