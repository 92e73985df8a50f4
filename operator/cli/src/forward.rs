//! Connects to pods through the Kubernetes API, and reads their credentials.

use std::{
    io::{self, ErrorKind},
    time::Duration,
};

use anyhow::{Context as _, ensure};
use bytes::Bytes;
use http::{StatusCode, header::HOST, request};
use k8s_openapi::api::core::v1::{Pod, Secret};
use kube::{Api, api::ListParams};
use orlop_http::Connection;
use orlop_plan::{Kind, labels};
use tokio::io::{AsyncRead, AsyncWrite};

use crate::cluster::Cluster;

/// Longest wait for one step of the API server or of a pod. Both answer within a second unless they
/// are overloaded.
pub(crate) const STEP_TIMEOUT: Duration = Duration::from_secs(15);
/// Largest answer over HTTP. A thousand queues need about half a megabyte.
const ANSWER_MAX: usize = 8 << 20;

/// Selects the pods of a tier, or only those with a role.
pub(crate) fn selector(kind: Kind, name: &str, role: Option<&str>) -> String {
    let role = role.map(|role| format!(",{}={role}", labels::ROLE));
    let (kind_label, name_label) = (labels::OWNER_KIND, labels::OWNER_NAME);
    format!(
        "{kind_label}={kind},{name_label}={name}{}",
        role.unwrap_or_default()
    )
}

/// Returns the pods with these labels.
pub(crate) async fn pods(selector: &str, cluster: &Cluster) -> anyhow::Result<Vec<Pod>> {
    let pods: Api<Pod> = Api::namespaced(cluster.client(), cluster.namespace());
    let params = ListParams::default().labels(selector);
    Ok(step("list the pods", pods.list(&params)).await?.items)
}

/// Returns the names of the ready pods with these labels.
pub(crate) async fn ready_pods(selector: &str, cluster: &Cluster) -> anyhow::Result<Vec<String>> {
    let ready = pods(selector, cluster).await?.into_iter().filter(is_ready);
    Ok(ready.filter_map(|pod| pod.metadata.name).collect())
}

pub(crate) async fn connect(
    pod: &str,
    port: u16,
    cluster: &Cluster,
) -> anyhow::Result<impl AsyncRead + AsyncWrite + Unpin + Send + use<>> {
    let pods: Api<Pod> = Api::namespaced(cluster.client(), cluster.namespace());
    let what = format!(
        "connect to the pod {pod}, which needs the permissions to get and to create pods/portforward"
    );
    let mut forwarder = step(&what, pods.portforward(pod, &[port])).await?;
    forwarder
        .take_stream(port)
        .with_context(|| format!("the API server forwards no connection to port {port}"))
}

/// Sends a request without a body, and returns the body of the answer. `what` completes "failed to".
pub(crate) async fn http(
    what: &str,
    request: request::Builder,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> anyhow::Result<Bytes> {
    http_up_to(ANSWER_MAX, what, request, stream).await
}

/// Like [`http`], for an answer that may be larger than others.
pub(crate) async fn http_up_to(
    bytes_max: usize,
    what: &str,
    request: request::Builder,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> anyhow::Result<Bytes> {
    let answer = exchange_up_to(bytes_max, request, Bytes::new(), stream);
    let (status, body) = step(what, answer).await?;
    ensure!(
        status.is_success(),
        "failed to {what}: the pod answered {status}"
    );
    Ok(body)
}

/// Sends a request with a body, and returns the status and the body of the answer. The caller must limit its time.
pub(crate) async fn exchange(
    request: request::Builder,
    body: Bytes,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> anyhow::Result<(StatusCode, Bytes)> {
    exchange_up_to(ANSWER_MAX, request, body, stream).await
}

async fn exchange_up_to(
    bytes_max: usize,
    request: request::Builder,
    body: Bytes,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> anyhow::Result<(StatusCode, Bytes)> {
    let request = request.header(HOST, "localhost").body(body)?;
    let mut connection = Connection::over(stream);
    let (head, body) = connection.send(request, bytes_max).await?.into_parts();
    Ok((head.status, body?))
}

/// Returns the text of one key of a Secret.
pub(crate) async fn secret(name: &str, key: &str, cluster: &Cluster) -> anyhow::Result<String> {
    let value = optional_key(name, key, cluster).await?;
    value.with_context(|| format!("the Secret {name} has no key {key}"))
}

/// Like [`secret`], for a key that the Secret may lack.
pub(crate) async fn optional_key(
    name: &str,
    key: &str,
    cluster: &Cluster,
) -> anyhow::Result<Option<String>> {
    let secrets: Api<Secret> = Api::namespaced(cluster.client(), cluster.namespace());
    let what = format!("read the Secret {name}, which needs the permission to get it");
    let secret = step(&what, secrets.get(name)).await?;
    let value = secret.data.and_then(|mut data| data.remove(key));
    let text = value.map(|value| String::from_utf8(value.0));
    text.transpose()
        .with_context(|| format!("the key {key} of the Secret {name} is not text"))
}

/// Runs one step with a time limit. `what` completes "failed to".
pub(crate) async fn step<T, E: Into<anyhow::Error>>(
    what: &str,
    step: impl Future<Output = Result<T, E>>,
) -> anyhow::Result<T> {
    step_within(STEP_TIMEOUT, what, step).await
}

/// Like [`step`], with a time limit of its own.
pub(crate) async fn step_within<T, E: Into<anyhow::Error>>(
    limit: Duration,
    what: &str,
    step: impl Future<Output = Result<T, E>>,
) -> anyhow::Result<T> {
    let Ok(result) = tokio::time::timeout(limit, step).await else {
        let message = format!("failed to {what} within {} s", limit.as_secs());
        return Err(io::Error::new(ErrorKind::TimedOut, message).into());
    };
    result
        .map_err(Into::into)
        .with_context(|| format!("failed to {what}"))
}

pub(crate) fn is_ready(pod: &Pod) -> bool {
    let conditions = pod.status.as_ref().and_then(|it| it.conditions.as_ref());
    let mut conditions = conditions.into_iter().flatten();
    conditions.any(|condition| condition.type_ == "Ready" && condition.status == "True")
}
