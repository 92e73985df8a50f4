//! The trace id in the log of the edge, and in the requests that services get.

use anyhow::{Context as _, Result, ensure};
use http::Request;
use orlop_suites::{
    TestNamespace, WAIT_MAX, eventually, eventually_intact, fixture, in_namespace, send, with,
};
use serde_json::{Value, json};

const TRACE: &str = "5e1f00000000000000000000000000c3";
const CALLER: &str = "00000000000000d4";

#[tokio::test]
async fn the_edge_logs_the_trace_and_changes_its_header_only_if_it_writes_spans() -> Result<()> {
    in_namespace("edge-traces", async |namespace| {
        let traced = format!("00-{TRACE}-{CALLER}-01");
        namespace.start(&application("plain", None)?).await?;
        namespace.start(&application("traced", Some(100))?).await?;

        let (line, sent) = request(namespace, "plain", None).await?;
        ensure!(line["trace_id"] == line["request_id"], "{line}");
        ensure!(
            line["application"] == "plain" && sent.is_null(),
            "{line} {sent}"
        );
        let (line, sent) = request(namespace, "plain", Some(("traceparent", &traced))).await?;
        ensure!(line["trace_id"] == TRACE && sent == traced, "{line} {sent}");
        let uuid = ("x-request-id", "5e1f0000-0000-0000-0000-0000000000c3");
        let (line, _) = request(namespace, "plain", Some(uuid)).await?;
        ensure!(line["trace_id"] == TRACE, "{line}");

        let untraced = format!("00-{TRACE}-{CALLER}-00");
        for (header, parent, flags) in [
            (None, "", "01"),
            (Some(("traceparent", "00-\"}")), "", "01"),
            (Some(("traceparent", traced.as_str())), CALLER, "01"),
            (Some(("traceparent", untraced.as_str())), CALLER, "00"),
        ] {
            let (line, sent) = request(namespace, "traced", header).await?;
            let text = |field: &str| line[field].as_str().unwrap_or_default();
            let own = format!("00-{}-{}-{flags}", text("trace_id"), text("span_id"));
            ensure!(sent == own && own.len() == traced.len(), "{line} {sent}");
            ensure!(text("parent_span_id") == parent, "{line}");
            ensure!((text("trace_id") == TRACE) == (parent == CALLER), "{line}");
            ensure!(text("span_end").is_empty() == (flags == "00"), "{line}");
        }
        Ok(())
    })
    .await
}

/// Its service answers with the headers of the request.
fn application(name: &str, percent: Option<u8>) -> Result<Value> {
    let script = include_str!("../../../../fixtures/edge/web.js");
    let mut edge = json!({"replicas": 1});
    if let Some(percent) = percent {
        edge["tracePercent"] = percent.into();
    }
    let web = fixture("edge")?["spec"]["services"][0].take();
    let web = with(web, "/env/0/value", json!(script))?;
    let manifest = with(fixture("edge")?, "/metadata/name", json!(name))?;
    with(manifest, "/spec", json!({"edge": edge, "services": [web]}))
}

/// Returns the line of a request, and the `traceparent` that the service has got.
async fn request(
    namespace: &TestNamespace,
    application: &str,
    header: Option<(&str, &str)>,
) -> Result<(Value, Value)> {
    let edge = namespace.edge_address(application).await?;
    let mut sent = eventually(WAIT_MAX, "the service responds", async || {
        let headers = header.into_iter();
        let request = headers.fold(Request::get("/headers"), |it, (name, value)| {
            it.header(name, value)
        });
        let response = send(edge, request.body(String::new())?).await?;
        ensure!(response.status == 200, "{}", response.status);
        Ok(serde_json::from_str::<Value>(&response.body)?)
    })
    .await?;
    let deployment = format!("deployment/{application}-edge");
    let line = eventually_intact(WAIT_MAX, "the edge logs the request", async || {
        let logs = ["logs", &deployment, "-n", namespace.name()];
        let log = namespace.cluster.kubectl(&logs).await?;
        let mut lines = log
            .lines()
            .filter_map(|it| serde_json::from_str::<Value>(it).ok());
        let line = lines.find(|it| it["request_id"] == sent["x-request-id"]);
        line.context("there is no line")
    })
    .await?;
    Ok((line, sent["traceparent"].take()))
}
