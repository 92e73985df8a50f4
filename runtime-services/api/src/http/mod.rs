//! HTTP: routes, methods and responses.

mod auth;
mod batch;
mod graphql;
mod read;
mod response;
mod route;
mod write;

use std::{
    net::{IpAddr, SocketAddr},
    sync::Arc,
    time::Duration,
};

use axum::{
    Router,
    body::{Body, HttpBody as _},
    extract::{ConnectInfo, Request, State},
    http::{HeaderMap, HeaderValue, Method, header, request::Parts},
    response::Response,
};
use bytes::Bytes;
use orlop_contract::{
    api::ApiConfig,
    types::{Action, EntityId},
};
use orlop_telemetry::trace::{self, Context, Details, Kind, TraceId};
use tokio::{
    sync::Semaphore,
    time::{Instant, timeout},
};
use tracing::Instrument as _;

use crate::{
    access::{Access, Caller, Policy},
    auth::Auth,
    cdn::Keys,
    graphql::Graphql,
    limits::{Client, Limiter, Proxies, Usage},
    metrics::Metrics,
    problem::Problem,
    request::{Bounds, etag},
    store::Store,
    writes::Writes,
};
use route::{Route, Routes};

/// Maximum number of requests in progress. Further requests would wait for a database connection
/// until their timeout.
const REQUESTS_MAX: usize = 256;
/// Maximum size of their bodies together. All requests can have a body of the default size.
const BODIES_BYTES_MAX: usize = 64 << 20;

/// State of all requests.
#[derive(Debug)]
pub(crate) struct Api {
    routes: Routes,
    policy: Arc<Policy>,
    store: Arc<Store>,
    writes: Writes,
    auth: Option<Auth>,
    graphql: Option<Graphql>,
    limiter: Limiter,
    proxies: Proxies,
    metrics: Metrics,
    openapi: Document,
    /// Set if responses have surrogate keys.
    keys: Option<Keys>,
    bounds: Bounds,
    body_bytes_max: usize,
    /// 0 if the API has no transactions.
    transaction_writes_max: usize,
    request_timeout: Duration,
    slots: Semaphore,
    body_bytes: Semaphore,
}

/// What an [`Api`] is composed of.
#[derive(Debug)]
pub(crate) struct Components {
    pub(crate) policy: Arc<Policy>,
    pub(crate) writes: Writes,
    pub(crate) auth: Option<Auth>,
    pub(crate) graphql: Option<Graphql>,
    pub(crate) limiter: Limiter,
    pub(crate) metrics: Metrics,
}

#[derive(Debug)]
struct Document {
    tag: String,
    json: Bytes,
}

/// A request without its body.
#[derive(Debug)]
struct Call {
    head: Parts,
    peer: IpAddr,
    caller: Caller,
}

impl Call {
    fn query(&self) -> &str {
        self.head.uri.query().unwrap_or_default()
    }
}

impl Api {
    pub(crate) fn new(settings: &ApiConfig, components: Components) -> Self {
        let Components {
            policy,
            writes,
            auth,
            graphql,
            limiter,
            metrics,
        } = components;
        let json = Bytes::from(orlop_descriptions::openapi(settings, &policy.model));
        let limits = &settings.limits;
        Self {
            routes: Routes::new(&settings.base_path, &policy.model),
            policy,
            store: Arc::clone(&writes.store),
            writes,
            auth,
            graphql,
            limiter,
            proxies: Proxies::new(&limits.trusted_proxies),
            metrics,
            openapi: Document {
                tag: etag::of_bytes(&json),
                json,
            },
            keys: settings.cdn.as_ref().map(|cdn| Keys::new(&cdn.key_prefix)),
            bounds: Bounds::REST.or_declared(limits),
            body_bytes_max: limits.body_bytes.try_into().unwrap_or(usize::MAX),
            transaction_writes_max: limits.transaction_writes.unwrap_or(0) as usize,
            request_timeout: Duration::from_millis(u64::from(limits.request_millis)),
            slots: Semaphore::new(REQUESTS_MAX),
            body_bytes: Semaphore::new(BODIES_BYTES_MAX),
        }
    }

    /// Keeps the keys of tokens and the connection of the rate limits. It returns if there are none.
    pub(crate) async fn maintain(&self) {
        let keys = async {
            if let Some(auth) = &self.auth {
                auth.maintain().await;
            }
        };
        futures::join!(keys, self.limiter.monitor());
    }
}

/// The router needs the address of the peer as [`ConnectInfo`].
pub(crate) fn router(api: Arc<Api>) -> Router {
    Router::new().fallback(serve).with_state(api)
}

async fn serve(
    State(api): State<Arc<Api>>,
    ConnectInfo(peer): ConnectInfo<SocketAddr>,
    request: Request,
) -> Response {
    let started = Instant::now();
    let (head, body) = request.into_parts();
    let method = head.method.clone();
    let (route, label) = api.routes.find(head.uri.path());
    let traced = parent_of(&head.headers).child(Kind::Server);
    let trace_id = traced.context.trace;
    let span = tracing::info_span!("request", %trace_id, %method, route = label);

    let _in_progress = api.metrics.request_started();
    let mut call = Call {
        head,
        peer: peer.ip(),
        caller: Caller::default(),
    };
    let mut usage = Usage::default();
    let outcome = timeout(
        api.request_timeout,
        api.admit(route, &mut call, body, &mut usage),
    );
    let outcome = trace::scope(Some(traced.context), outcome)
        .instrument(span.clone())
        .await
        .unwrap_or_else(|_| Err(Problem::timeout()));
    let mut response = outcome.unwrap_or_else(|problem| {
        span.in_scope(|| problem.log());
        let lacks_token = route.needs_caller() && api.access(&call).lacks_token();
        problem
            .or_sign_in(lacks_token)
            .into_response(&trace_id.to_string())
    });
    if api.auth.is_some() {
        response::depend_on_caller(response.headers_mut(), call.caller.identity().is_some());
    }
    usage.add_headers(response.headers_mut());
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

impl Api {
    /// Finds the caller and applies the limits, then answers.
    async fn admit<'a>(
        &'a self,
        route: Route,
        call: &mut Call,
        body: Body,
        usage: &mut Usage<'a>,
    ) -> Result<Response, Problem> {
        let busy = |_| Problem::unavailable("Too many requests are in progress.");
        let _slot = self.slots.try_acquire().map_err(busy)?;
        let max = self.body_bytes_max as u64;
        let size = body.size_hint().upper().map_or(max, |size| size.min(max));
        let _memory = self
            .body_bytes
            .try_acquire_many(size.try_into().unwrap_or(u32::MAX))
            .map_err(busy)?;

        let mut verified = Ok(());
        if let Some(auth) = self.auth.as_ref().filter(|_| route.needs_caller()) {
            let authorization = call.head.headers.get(header::AUTHORIZATION);
            let caller = auth.caller(authorization.map(HeaderValue::as_bytes)).await;
            verified = caller.map(|caller| call.caller = caller);
        }
        // A request with a refused token counts too.
        let (call, head) = (&*call, &call.head);
        let target = (&head.method, head.uri.path());
        self.limiter
            .count(target, &call.caller, || self.client(call), usage)
            .await?;
        verified?;
        self.dispatch(route, call, body).await
    }

    async fn dispatch(&self, route: Route, call: &Call, body: Body) -> Result<Response, Problem> {
        const GET: &Method = &Method::GET;
        const READ: (Action, &str) = (Action::Read, "GET, HEAD");
        let method = &call.head.method;
        match (route, if method == Method::HEAD { GET } else { method }) {
            (Route::Description, &Method::GET) => Ok(self.describe(&call.head.headers)),
            (Route::Count(entity), &Method::GET) => self.count(entity, call).await,
            (Route::Description, _) => Err(Problem::method("GET, HEAD")),
            (Route::Groups(entity), &Method::GET) => self.groups(entity, call).await,
            (Route::Count(entity) | Route::Groups(entity), _) => {
                Err(self.other_method(entity, &[READ]))
            }
            (Route::Transaction, _) if self.transaction_writes_max == 0 => {
                Err(Problem::not_found())
            }
            (Route::Transaction, &Method::POST) => Box::pin(self.transaction(call, body)).await,
            (Route::Upsert(entity), &Method::POST) => {
                Box::pin(self.upsert(entity, call, body)).await
            }
            (Route::Import(entity), &Method::POST) => {
                Box::pin(self.import(entity, call, body)).await
            }
            (Route::Transaction | Route::Upsert(_) | Route::Import(_), _) => {
                Err(Problem::method("POST"))
            }
            (Route::Graphql, _) => Box::pin(self.graphql(call, body)).await,
            (Route::Account(account), _) => Box::pin(self.account(account, call, body)).await,
            (Route::Collection(entity), &Method::GET) => self.list(entity, call).await,
            (Route::Collection(entity), &Method::POST) => {
                Box::pin(self.create(entity, call, body)).await
            }
            (Route::Collection(entity), _) => {
                Err(self.other_method(entity, &[READ, (Action::Create, "POST")]))
            }
            (Route::Item(entity, id), &Method::GET) => self.get(entity, id, call).await,
            (Route::Item(entity, id), &Method::PATCH) => {
                Box::pin(self.update(entity, id, call, body)).await
            }
            (Route::Item(entity, id), &Method::DELETE) => {
                Box::pin(self.delete(entity, id, call)).await
            }
            (Route::Item(entity, _), _) => Err(self.other_method(
                entity,
                &[READ, (Action::Update, "PATCH"), (Action::Delete, "DELETE")],
            )),
            (Route::Unknown, _) => Err(Problem::not_found()),
        }
    }

    /// Names the methods that a rule allows to any caller.
    fn other_method(&self, entity: EntityId, methods: &[(Action, &str)]) -> Problem {
        let allowed = methods
            .iter()
            .filter(|(action, _)| self.policy.model.allows(entity, *action));
        Problem::method(
            &allowed
                .map(|(_, method)| *method)
                .collect::<Vec<_>>()
                .join(", "),
        )
    }

    fn access<'a>(&'a self, call: &'a Call) -> Access<'a> {
        self.policy.of(&call.caller)
    }

    fn client(&self, call: &Call) -> Client {
        self.proxies.client(call.peer, &call.head.headers)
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
