//! HTTP: routes, methods and responses.

mod problem;
mod read;
mod response;
mod route;
mod write;

use std::{sync::Arc, time::Duration};

use axum::{
    Router,
    extract::{Request, State},
    http::{HeaderMap, HeaderValue, Method, header},
    response::Response,
};
use bytes::Bytes;
use orlop_contract::types::{Action, EntityId, Model};
use orlop_telemetry::trace::{self, Context, Details, Kind, TraceId};
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout},
};
use tokio_util::task::TaskTracker;
use tracing::Instrument as _;

use crate::{cdn::Keys, config::Config, metrics::Metrics, openapi, request::etag, store::Store};
use problem::Problem;
use route::{Route, Routes};

/// Maximum number of requests in progress. With bodies of 256 KiB they need 64 MiB. Further
/// requests would wait for a database connection until their timeout.
const REQUESTS_MAX: usize = 256;

/// State of all requests.
#[derive(Debug)]
pub(crate) struct Api {
    routes: Routes,
    model: Arc<Model>,
    store: Arc<Store>,
    metrics: Metrics,
    openapi: Document,
    /// Set if responses have surrogate keys.
    keys: Option<Keys>,
    body_bytes_max: usize,
    request_timeout: Duration,
    slots: Semaphore,
    /// Writes in progress. They continue when their client disconnects.
    writes: TaskTracker,
}

#[derive(Debug)]
struct Document {
    tag: String,
    json: Bytes,
}

impl Api {
    pub(crate) fn new(
        config: &Config,
        model: Arc<Model>,
        store: Store,
        metrics: Metrics,
        writes: TaskTracker,
    ) -> Self {
        let json = Bytes::from(openapi::document(&config.settings, &model).to_string());
        let limits = &config.settings.limits;
        let cdn = config.settings.cdn.as_ref();
        Self {
            routes: Routes::new(&config.settings.base_path, &model),
            model,
            store: Arc::new(store),
            metrics,
            openapi: Document {
                tag: etag::of_bytes(&json),
                json,
            },
            keys: cdn.map(|cdn| Keys::new(&cdn.key_prefix)),
            body_bytes_max: limits.body_bytes.try_into().unwrap_or(usize::MAX),
            request_timeout: Duration::from_millis(u64::from(limits.request_millis)),
            slots: Semaphore::new(REQUESTS_MAX),
            writes,
        }
    }
}

pub(crate) fn router(api: Arc<Api>) -> Router {
    Router::new().fallback(serve).with_state(api)
}

async fn serve(State(api): State<Arc<Api>>, request: Request) -> Response {
    let started = Instant::now();
    let method = request.method().clone();
    let route = api.routes.find(request.uri().path());
    let label = api.routes.label(&route);
    let traced = parent_of(request.headers()).child(Kind::Server);
    let trace_id = traced.context.trace;
    let span = tracing::info_span!("request", %trace_id, %method, route = label);

    let _in_progress = api.metrics.request_started();
    let outcome = timeout(api.request_timeout, dispatch(&api, route, request));
    let outcome = trace::scope(Some(traced.context), outcome)
        .instrument(span.clone())
        .await
        .unwrap_or_else(|_| Err(Problem::timeout()));
    let response = outcome.unwrap_or_else(|problem| {
        span.in_scope(|| problem.log());
        problem.into_response(&trace_id.to_string())
    });
    let status = response.status();
    let details = Details {
        status: Some(status.as_u16()),
        error: status.is_server_error().then(|| status.as_str()),
        ..Details::default()
    };
    traced.end(format_args!("{method} {label}"), details);
    let elapsed = started.elapsed();
    span.in_scope(|| tracing::debug!(status = response.status().as_u16(), ?elapsed, "responded"));
    api.metrics
        .responded(label, &method, response.status(), elapsed);
    response
}

/// Without a valid `traceparent`, the trace has the id that the edge has written to its log.
fn parent_of(headers: &HeaderMap) -> Context {
    let received = header_text(headers, "traceparent").and_then(Context::parse);
    received.unwrap_or_else(|| {
        let of_edge = header_text(headers, "x-request-id").and_then(TraceId::of_request_id);
        Context::unsampled(of_edge.unwrap_or_else(TraceId::random))
    })
}

async fn dispatch(api: &Arc<Api>, route: Route, request: Request) -> Result<Response, Problem> {
    let _slot = api
        .slots
        .try_acquire()
        .map_err(|_| Problem::too_many_requests())?;
    let (head, body) = request.into_parts();
    match route {
        Route::Description => match head.method {
            Method::GET | Method::HEAD => Ok(api.describe(&head.headers)),
            _ => Err(Problem::method("GET, HEAD")),
        },
        Route::Collection(entity) => match head.method {
            Method::GET | Method::HEAD => {
                api.authorize(entity, Action::Read)?;
                api.list(entity, &head).await
            }
            Method::POST => {
                api.authorize(entity, Action::Create)?;
                api.create(entity, &head.headers, body).await
            }
            _ => Err(Problem::method("GET, HEAD, POST")),
        },
        Route::Item(entity, id) => match head.method {
            Method::GET | Method::HEAD => {
                api.authorize(entity, Action::Read)?;
                api.get(entity, id, &head).await
            }
            Method::PATCH => {
                api.authorize(entity, Action::Update)?;
                api.update(entity, id, &head.headers, body).await
            }
            Method::DELETE => {
                api.authorize(entity, Action::Delete)?;
                api.delete(entity, id, &head.headers).await
            }
            _ => Err(Problem::method("GET, HEAD, PATCH, DELETE")),
        },
        Route::Unknown => Err(Problem::not_found()),
    }
}

impl Api {
    /// Rejects the action unless an access rule allows it.
    fn authorize(&self, entity: EntityId, action: Action) -> Result<(), Problem> {
        if self.model.anonymous_may(entity, action) {
            return Ok(());
        }
        Err(Problem::forbidden(&self.model.entity(entity).name))
    }

    fn describe(&self, headers: &HeaderMap) -> Response {
        response::read(headers, &self.openapi.tag, self.openapi.json.clone())
    }
}

fn header_text<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name).and_then(|value| value.to_str().ok())
}

fn header_value(text: &str) -> Result<HeaderValue, Problem> {
    HeaderValue::from_str(text).map_err(Problem::internal)
}

/// Media type of the body without its parameters.
fn media_type(headers: &HeaderMap) -> Option<&str> {
    let whole = header_text(headers, header::CONTENT_TYPE.as_str())?;
    whole.split(';').next().map(str::trim)
}
