//! Requests and responses that pass through the edge.

use std::{collections::BTreeMap, net::SocketAddr, time::Duration};

use anyhow::{Context as _, Result, ensure};
use futures::{SinkExt as _, StreamExt as _};
use http::Request;
use k8s_openapi::api::core::v1::Pod;
use kube::{
    Api, ResourceExt as _,
    api::{DeleteParams, ListParams},
};
use orlop_suites::{
    Response, TestNamespace, WAIT_MAX, eventually, figure, figure_seconds, fixture, get,
    in_namespace, observe_for, ready_object, send, wait_for_reason, with,
};
use rcgen::{KeyPair, generate_simple_self_signed};
use serde_json::{Value, json};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
    time::{Instant, timeout},
};
use tokio_tungstenite::{client_async, tungstenite::Message};

const KIB: usize = 1024;
/// Longer than the timeout of a minute that most proxies have.
const QUIET: Duration = Duration::from_secs(65);
/// Time in which the edge uses a changed certificate.
const CERTIFIED_WITHIN: Duration = Duration::from_mins(1);
const HOST: &str = "shop.example.com";

/// The fixture with its programs.
fn application() -> Result<Value> {
    let mut manifest = fixture("edge")?;
    let scripts = [
        include_str!("../../../fixtures/edge/web.js"),
        include_str!("../../../fixtures/edge/rpc.js"),
        include_str!("../../../fixtures/edge/client.js"),
    ];
    for (index, script) in scripts.into_iter().enumerate() {
        let pointer = format!("/spec/services/{index}/env/0/value");
        manifest = with(manifest, &pointer, json!(script))?;
    }
    Ok(manifest)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_edge_passes_requests_as_clients_and_services_send_them() -> Result<()> {
    in_namespace("edge", async |namespace| {
        namespace.start(&application()?).await?;
        let edge = namespace.edge_address("routes").await?;
        let client = SocketAddr::new(namespace.service_ip("routes-client").await?, 80);
        let quiet = tokio::spawn(quiet_connection_stays_open(edge));
        headers_pass(edge).await?;
        forwarded_headers_are_replaced(edge).await?;
        bodies_are_limited(edge).await?;
        events_are_sent_at_once(edge).await?;
        pages_of_other_origins_are_allowed(edge).await?;
        host_selects_the_route(edge).await?;
        http2_and_grpc_pass(client).await?;
        errors_are_counted(namespace, edge).await?;
        quiet.await?
    })
    .await
}

async fn quiet_connection_stays_open(edge: SocketAddr) -> Result<()> {
    let stream = TcpStream::connect(edge).await?;
    let (mut socket, _) = client_async(format!("ws://{edge}/ws"), stream).await?;
    observe_for(QUIET, "a quiet WebSocket").await;
    socket.send(Message::text("still open")).await?;
    let message = socket.next().await.context("the WebSocket was closed")??;
    ensure!(message == Message::text("still open"), "{message:?}");
    Ok(())
}

async fn headers_pass(edge: SocketAddr) -> Result<()> {
    let large = 32 * KIB - 100;
    let response = get(edge, &format!("/cookie?bytes={large}")).await?;
    ensure!(response.status == 200, "the status is {}", response.status);
    let cookie = response.header("set-cookie").len();
    ensure!(cookie > large, "the cookie has {cookie} bytes");

    let cookie = "x".repeat(large);
    let request = Request::get("/headers")
        .header("cookie", &cookie)
        .header("api_key", "k1");
    let headers = json_of(&send(edge, request.body(String::new())?).await?)?;
    ensure!(
        headers["cookie"] == cookie.as_str(),
        "the cookie is missing"
    );
    ensure!(headers["api_key"] == "k1", "api_key is missing");
    Ok(())
}

async fn forwarded_headers_are_replaced(edge: SocketAddr) -> Result<()> {
    let request = Request::get("/headers")
        .header("x-forwarded-for", "192.0.2.1")
        .header("x_real_ip", "192.0.2.1")
        .header("x-request-id", "192.0.2.1")
        .header("x-forwarded-proto", "https");
    let headers = json_of(&send(edge, request.body(String::new())?).await?)?;
    ensure!(headers["x-forwarded-proto"] == "http", "{headers}");
    ensure!(!headers.to_string().contains("192.0.2.1"), "{headers}");
    Ok(())
}

async fn bodies_are_limited(edge: SocketAddr) -> Result<()> {
    for (bytes, status) in [(KIB * KIB, 200), (KIB * KIB + 1, 413)] {
        let response = send(edge, Request::post("/size").body("x".repeat(bytes))?).await?;
        let answered = response.status;
        ensure!(
            answered == status,
            "{bytes} bytes got the status {answered}"
        );
    }
    Ok(())
}

/// The response stays open, so the event arrives only if the edge does not buffer responses.
async fn events_are_sent_at_once(edge: SocketAddr) -> Result<()> {
    let mut stream = TcpStream::connect(edge).await?;
    let request = "GET /events HTTP/1.1\r\nhost: routes\r\n\r\n";
    stream.write_all(request.as_bytes()).await?;
    let mut received = Vec::new();
    let event = async {
        while !String::from_utf8_lossy(&received).contains("data: first") {
            ensure!(stream.read_buf(&mut received).await? > 0, "it was closed");
        }
        Ok(())
    };
    timeout(WAIT_MAX, event).await.context("no event arrived")?
}

async fn pages_of_other_origins_are_allowed(edge: SocketAddr) -> Result<()> {
    let preflight = |origin: &str| {
        Request::options("/headers")
            .header("origin", origin)
            .header("access-control-request-method", "PUT")
            .header("access-control-request-headers", "content-type")
            .body(String::new())
    };
    let allowed = send(edge, preflight("http://localhost:5173")?).await?;
    ensure!(allowed.status == 204, "the status is {}", allowed.status);
    for (header, value) in [
        ("access-control-allow-origin", "http://localhost:5173"),
        ("access-control-allow-methods", "PUT"),
        ("access-control-allow-headers", "content-type"),
    ] {
        ensure!(allowed.header(header) == value, "{:?}", allowed.headers);
    }
    let refused = send(edge, preflight("http://other.example")?).await?;
    let origin = refused.header("access-control-allow-origin");
    ensure!(origin.is_empty(), "{origin} is allowed");

    let request = Request::get("/headers").header("origin", "http://localhost:5173");
    let response = send(edge, request.body(String::new())?).await?;
    let exposed = response.header("access-control-expose-headers");
    ensure!(
        exposed == "ETag, Link, Location, RateLimit, RateLimit-Policy, Retry-After",
        "{exposed}"
    );
    Ok(())
}

async fn host_selects_the_route(edge: SocketAddr) -> Result<()> {
    let request = Request::get("/").header("host", "sockets.example.com");
    let response = send(edge, request.body(String::new())?).await?;
    ensure!(response.body == "sockets", "{}", response.body);
    let response = get(edge, "/").await?;
    ensure!(
        response.body.starts_with("routes-web-"),
        "{}",
        response.body
    );
    Ok(())
}

async fn http2_and_grpc_pass(client: SocketAddr) -> Result<()> {
    let response = json_of(&get(client, "/http2").await?)?;
    ensure!(response["status"] == 200, "{response}");
    let response = json_of(&get(client, "/grpc?text=hello").await?)?;
    ensure!(response["trailers"]["grpc-status"] == "0", "{response}");
    ensure!(response["body"] == "\0\0\0\0\u{5}hello", "{response}");
    Ok(())
}

async fn errors_are_counted(namespace: &TestNamespace, edge: SocketAddr) -> Result<()> {
    let response = send(edge, Request::post("/drop").body(String::new())?).await?;
    ensure!(response.status == 502, "the status is {}", response.status);
    let pods = namespace.api::<Pod>();
    let of_edge = ListParams::default().labels("app.kubernetes.io/name=edge");
    let pod = pods.list(&of_edge).await?.items.pop();
    let status = pod
        .and_then(|pod| pod.status)
        .context("the edge has no pod")?;
    let address = status.pod_ip.context("the pod has no address")?;
    let metrics = SocketAddr::new(address.parse()?, 9090);
    let counted = r#"orlop_edge_errors_total{route="web/root",cause="connection_closed"} 1"#;
    eventually(WAIT_MAX, "the error is counted", async || {
        let body = get(metrics, "/metrics").await?.body;
        ensure!(body.contains(counted), "{body}");
        Ok(())
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_request_that_crashes_pods_is_sent_to_two_of_them_at_most() -> Result<()> {
    in_namespace("fatal-request", async |namespace| {
        let manifest = with(application()?, "/spec/services/0/replicas", json!(3))?;
        namespace.start(&manifest).await?;
        let edge = namespace.edge_address("routes").await?;
        let pods = namespace.api::<Pod>();
        let response = send(edge, Request::post("/exit").body(String::new())?).await?;
        ensure!(response.status == 502, "the status is {}", response.status);
        ended(&pods, 1).await?;
        get(edge, "/exit").await?;
        ended(&pods, 2).await?;
        let total = restarts(&pods).await?;
        figure("edge.pods-ended-by-two-requests", total, "pods");
        ensure!(total <= 3, "two requests have ended {total} pods");
        Ok(())
    })
    .await
}

/// Waits until containers of the service `web` have restarted this often.
async fn ended(pods: &Api<Pod>, count: i32) -> Result<()> {
    let what = format!("{count} containers have restarted");
    eventually(WAIT_MAX, what, async || {
        let restarts = restarts(pods).await?;
        ensure!(restarts >= count, "there were {restarts} restarts");
        Ok(())
    })
    .await
}

async fn restarts(pods: &Api<Pod>) -> Result<i32> {
    let of_web = ListParams::default().labels("app.kubernetes.io/name=web");
    let pods = pods.list(&of_web).await?;
    let statuses = pods.into_iter().filter_map(|pod| pod.status);
    let containers = statuses.flat_map(|status| status.container_statuses.unwrap_or_default());
    Ok(containers.map(|container| container.restart_count).sum())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_edge_works_while_its_certificate_is_missing_changed_and_invalid() -> Result<()> {
    in_namespace("certificate", async |namespace| {
        let tls = json!([{"secretName": "certificate"}]);
        let manifest = with(application()?, "/spec/edge/tls", tls)?;
        namespace.apply(&manifest).await?;
        // An issuer needs HTTP before it creates the Secret.
        wait_for_reason(
            namespace,
            &manifest,
            "ConfigMissing",
            &["edge.tls"],
            WAIT_MAX,
        )
        .await?;
        let edge = namespace.edge_address("routes").await?;
        eventually(WAIT_MAX, "the edge answers over HTTP", async || {
            json_of(&get(edge, "/headers").await?)
        })
        .await?;
        store_certificate(namespace, "first.example.com", None).await?;
        ready_object(namespace, &manifest, WAIT_MAX).await?;
        let client = SocketAddr::new(namespace.service_ip("routes-client").await?, 80);
        has_certificate(client, "first.example.com", WAIT_MAX).await?;
        store_certificate(namespace, "second.example.com", None).await?;
        let changed = Instant::now();
        has_certificate(client, "second.example.com", CERTIFIED_WITHIN).await?;
        figure_seconds("edge.certificate-used-after", changed.elapsed());

        store_certificate(namespace, "third.example.com", Some(KeyPair::generate()?)).await?;
        let facts = ["Secret 'certificate'", "last good certificate"];
        wait_for_reason(namespace, &manifest, "CertificateInvalid", &facts, WAIT_MAX).await?;
        let of_edge = ListParams::default().labels("app.kubernetes.io/name=edge");
        let at_once = DeleteParams::default().grace_period(1);
        let pods = namespace.api::<Pod>();
        let old = pods.list(&of_edge).await?;
        pods.delete_collection(&at_once, &of_edge).await?;
        eventually(WAIT_MAX, "the old pods have ended", async || {
            for pod in &old {
                ensure!(
                    pods.get_opt(&pod.name_any()).await?.is_none(),
                    "one is left"
                );
            }
            Ok(())
        })
        .await?;
        has_certificate(client, "second.example.com", WAIT_MAX).await
    })
    .await
}

/// Stores a certificate for a host, with its own key or with another one.
async fn store_certificate(
    namespace: &TestNamespace,
    host: &str,
    other: Option<KeyPair>,
) -> Result<()> {
    let certified = generate_simple_self_signed([host.to_owned()])?;
    let data = BTreeMap::from([
        ("tls.crt", certified.cert.pem()),
        (
            "tls.key",
            other.unwrap_or(certified.signing_key).serialize_pem(),
        ),
    ]);
    let secret = json!({
        "apiVersion": "v1", "kind": "Secret", "metadata": {"name": "certificate"},
        "type": "kubernetes.io/tls", "stringData": data,
    });
    namespace.apply(&secret).await?;
    Ok(())
}

async fn has_certificate(client: SocketAddr, name: &str, within: Duration) -> Result<()> {
    let what = format!("the edge has the certificate of {name}");
    eventually(within, what, async || {
        let response = json_of(&get(client, &format!("/tls?host={HOST}")).await?)?;
        let names = response["names"].as_str().unwrap_or_default();
        ensure!(names.contains(name), "the names are {names}");
        ensure!(response["status"] == 200, "{response}");
        Ok(())
    })
    .await
}

fn json_of(response: &Response) -> Result<Value> {
    let (status, body) = (response.status, &response.body);
    serde_json::from_str(body).with_context(|| format!("{status}: {body}"))
}
