//! The client of the API server. Every call has a deadline, and every request is counted.
//!
//! The client does not retry, since the queue does. It has no fixed rate either: the number of
//! concurrent passes is bounded, and they pause when the API server reports an [`Overload`].

use std::{
    task::{Context, Poll},
    time::Duration,
};

use futures::{FutureExt as _, future::BoxFuture};
use http::{HeaderValue, Method, Request, Response, header::USER_AGENT};
use kube::{Client, Config, client::ClientBuilder, core::Status};
use prometheus_client::metrics::{counter::Counter, family::Family};
use thiserror::Error;
use tower::{Layer, Service};

use crate::{
    informers::WATCH_LIFETIME,
    metrics::{Metrics, RequestLabels},
    overload::Overload,
};

/// User agent in audit logs.
const AGENT: &str = concat!("orlop-operator/", env!("CARGO_PKG_VERSION"));
const CONNECT_DEADLINE: Duration = Duration::from_secs(5);
/// Deadline of a call other than a watch. It allows for three admission webhooks with their default
/// timeout of 10 s.
const CALL_DEADLINE: Duration = Duration::from_secs(30);
/// Longest time without data on a connection. A watch without changes is silent for its lifetime.
const READ_DEADLINE: Duration = WATCH_LIFETIME.saturating_add(Duration::from_secs(10));

/// Error of a call.
#[derive(Debug, Error)]
pub(crate) enum CallError {
    #[error("no answer from the API server within {} s", .0.as_secs())]
    Deadline(Duration),
    #[error("the API server answered {}: {}", .0.code, .0.message)]
    Answered(Box<Status>),
    #[error("failed to reach the API server")]
    Unreachable(#[source] Box<kube::Error>),
}

impl CallError {
    /// The object has changed, or exists already.
    pub(crate) fn is_conflict(&self) -> bool {
        matches!(self, Self::Answered(status) if status.code == 409)
    }

    /// The object is invalid.
    pub(crate) fn is_invalid(&self) -> bool {
        matches!(self, Self::Answered(status) if status.code == 422)
    }

    /// The namespace is being deleted, so nothing can be created in it.
    pub(crate) fn is_terminating(&self) -> bool {
        let Self::Answered(status) = self else {
            return false;
        };
        let mut causes = status.details.iter().flat_map(|details| &details.causes);
        status.code == 403 && causes.any(|cause| cause.reason == "NamespaceTerminating")
    }
}

impl From<kube::Error> for CallError {
    fn from(error: kube::Error) -> Self {
        match error {
            kube::Error::Api(status) => Self::Answered(status),
            other => Self::Unreachable(Box::new(other)),
        }
    }
}

/// Waits for the answer to a call until the deadline.
pub(crate) async fn call<T>(
    request: impl Future<Output = kube::Result<T>>,
) -> Result<T, CallError> {
    within(CALL_DEADLINE, request).await
}

/// Like [`call`], with another deadline.
pub(crate) async fn within<T>(
    deadline: Duration,
    request: impl Future<Output = kube::Result<T>>,
) -> Result<T, CallError> {
    match tokio::time::timeout(deadline, request).await {
        Ok(answer) => Ok(answer?),
        Err(_) => Err(CallError::Deadline(deadline)),
    }
}

/// Creates a client with connections of its own. Its answers can start a pause of `overload`, if it has one.
///
/// # Errors
/// An invalid configuration.
pub(crate) fn connect(
    mut config: Config,
    metrics: &Metrics,
    overload: Option<Overload>,
) -> kube::Result<Client> {
    config.connect_timeout = Some(CONNECT_DEADLINE);
    config.read_timeout = Some(READ_DEADLINE);
    // Otherwise the idle time of a pooled connection counts against its next request.
    config.reset_reader_on_write = true;
    config.default_retry = false;
    config
        .headers
        .push((USER_AGENT, HeaderValue::from_static(AGENT)));
    let count = Count {
        requests: metrics.requests.clone(),
        overload,
    };
    Ok(ClientBuilder::try_from(config)?.with_layer(&count).build())
}

/// Counts requests by method and status code, and notices an overload.
#[derive(Clone, Debug)]
struct Count {
    requests: Family<RequestLabels, Counter>,
    overload: Option<Overload>,
}

#[derive(Clone, Debug)]
struct Counted<S> {
    inner: S,
    count: Count,
}

impl<S> Layer<S> for Count {
    type Service = Counted<S>;

    fn layer(&self, inner: S) -> Counted<S> {
        Counted {
            inner,
            count: self.clone(),
        }
    }
}

impl<S, B, R> Service<Request<B>> for Counted<S>
where
    S: Service<Request<B>, Response = Response<R>>,
    S::Future: Send + 'static,
{
    type Response = S::Response;
    type Error = S::Error;
    type Future = BoxFuture<'static, Result<S::Response, S::Error>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<B>) -> Self::Future {
        let method = name(request.method());
        let Count { requests, overload } = self.count.clone();
        let answer = self.inner.call(request);
        async move {
            let answer = answer.await;
            let code = match &answer {
                Ok(response) => {
                    if let Some(overload) = overload {
                        overload.notice(response);
                    }
                    response.status().as_str().to_owned()
                }
                Err(_) => "<error>".to_owned(),
            };
            requests
                .get_or_create(&RequestLabels { code, method })
                .inc();
            answer
        }
        .boxed()
    }
}

const fn name(method: &Method) -> &'static str {
    match *method {
        Method::GET => "GET",
        Method::PATCH => "PATCH",
        Method::POST => "POST",
        Method::PUT => "PUT",
        Method::DELETE => "DELETE",
        _ => "OTHER",
    }
}
