//! Logs and traces, from the pods through the collector of the chart to OpenSearch.

mod collector;
mod edge;
mod opensearch;
mod process;
mod targets;

use std::{collections::BTreeSet, fs, net::SocketAddr};

use anyhow::{Context as _, Result, ensure};
use http::Request;
use orlop_suites::{
    Shop, TestNamespace, WAIT_MAX, document, eventually_intact, figure, fixture, in_namespace,
    repository, send, with,
};
use serde_json::{Value, json};

use self::{
    collector::{Collector, OtlpTarget, RefusingServer},
    opensearch::OpenSearch,
};

const LOGS: &str = "ss4o_logs-orlop-*";
const TRACES: &str = "ss4o_traces-orlop-*";
/// The edge uses the request id of a trusted proxy as the trace id.
const TRACE: &str = "5e1f00000000000000000000000000a1";
/// Numbered lines of `e2e/fixtures/logs/lines.js`.
const LINES: u64 = 24_000;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "cargo xtask soak logs"]
async fn one_trace_id_finds_an_order_from_the_edge_to_the_handler() -> Result<()> {
    in_namespace("traces", async |namespace| {
        let search = OpenSearch::start(namespace).await?;
        let elasticsearch = RefusingServer::start(namespace).await?;
        let targets = json!({
            "opensearch": {"url": search.url()},
            "elasticsearch": elasticsearch.as_target(),
        });
        Collector::install(namespace, targets).await?;
        let traced = json!({"tracePercent": 100});
        let shop = with(document("examples/shop/app.yaml")?, "/spec/edge", traced)?;
        namespace.start(&shop).await?;
        let shop = Shop::open(namespace).await?;
        shop.order_with_id(TRACE).await?;

        let of_trace = json!({"match": {"traceId": TRACE}});
        let spans = eventually_intact(WAIT_MAX, "the spans form one tree", async || {
            let spans = search.find(TRACES, &of_trace).await?;
            spans_are_connected(&spans).map(|()| spans.len())
        });
        figure("traces.order", spans.await?, "spans");
        eventually_intact(WAIT_MAX, "every part has a line", async || {
            lines_name_their_origin(&search.find(LOGS, &of_trace).await?)
        })
        .await?;
        for part in ["db", "cache", "mq", "orlop-operator"] {
            let of_part = json!({"term": {"resource.service.name.keyword": part}});
            search.has(LOGS, &of_part, 1..).await?;
        }
        caller_decides(&search, shop.edge).await?;
        elasticsearch.has_got_credentials().await
    })
    .await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "cargo xtask soak logs"]
async fn every_line_arrives_once_after_a_rotation_a_restart_and_an_outage() -> Result<()> {
    in_namespace("logs", async |namespace| {
        let search = OpenSearch::start(namespace).await?;
        let otlp = OtlpTarget::new(namespace)?;
        let targets = json!({"opensearch": {"url": search.url()}, "otlp": {"url": otlp.url()}});
        let collector = Collector::install(namespace, targets).await?;
        write_lines(namespace, &collector).await?;
        every_line_is_stored_once(&search, LOGS).await?;
        ensure!(collector.has_rotated_file()?, "no log was rotated");
        let sent = json!({"term": {"resource.service.name.keyword": "web"}});
        search.has(TRACES, &sent, 1..=1).await?;

        // Until now, the OTLP target has refused all connections.
        collector.restart().await?;
        let _running = otlp.start(&search)?;
        every_line_is_stored_once(&search, OtlpTarget::LOGS).await?;
        every_line_is_stored_once(&search, LOGS).await?;
        search
            .has(LOGS, &with_text("of a foreign pod"), 0..=0)
            .await
    })
    .await
}

fn with_text(text: &str) -> Value {
    json!({"match_phrase": {"body": text}})
}

/// Each span is named by its component and its kind.
fn spans_are_connected(spans: &[Value]) -> Result<()> {
    let name = |span: &Value| {
        let parts = [&span["resource"]["service.name"], &span["kind"]];
        parts.map(|it| it.as_str().unwrap_or_default()).join(" ")
    };
    let with_parent = |span: &Value| {
        let parent = spans.iter().find(|it| it["spanId"] == span["parentSpanId"]);
        (name(span), parent.map_or_default(name))
    };
    let found: BTreeSet<_> = spans.iter().map(with_parent).collect();
    let expected = [
        ("edge Server", ""),
        ("api Server", "edge Server"),
        ("api Client", "api Server"),
        ("api Producer", "api Server"),
        ("receipts Consumer", "api Server"),
    ];
    let expected = expected.map(|(span, parent)| (span.to_owned(), parent.to_owned()));
    ensure!(found == expected.into(), "{found:?}");
    for span in spans {
        let time = |field: &str| serde_json::from_value::<jiff::Timestamp>(span[field].clone());
        let (start, end) = (time("startTime")?, time("endTime")?);
        let age = jiff::Timestamp::now().duration_since(start).unsigned_abs();
        ensure!(start <= end && age < 2 * WAIT_MAX, "{span}");
        let attribute = match span["kind"].as_str() {
            Some("Server") => "http.response.status_code",
            Some("Client") => "db.query.text",
            _ => "messaging.destination.name",
        };
        ensure!(!span["attributes"][attribute].is_null(), "{span}");
    }
    Ok(())
}

fn lines_name_their_origin(lines: &[Value]) -> Result<()> {
    for component in ["edge", "api", "receipts", "mailer"] {
        let line = lines
            .iter()
            .find(|it| it["resource"]["service.name"] == component);
        let line = line.with_context(|| format!("{component} has no line"))?;
        let revision = &line["resource"]["service.version"];
        ensure!(line["resource"]["service.namespace"] == "shop", "{line}");
        ensure!(revision.is_string() || component == "edge", "{line}");
        // Orlop's own programs also write their origin, for other collectors.
        let text: Value = serde_json::from_str(line["body"].as_str().unwrap_or_default())?;
        let origin = [&text["application"], &text["component"], &text["revision"]];
        let is_written = origin == [&json!("shop"), &json!(component), revision];
        ensure!(is_written || component == "mailer", "{line}");
    }
    Ok(())
}

/// A request that its caller does not trace has a line of the edge and no span. A traced one
/// continues the caller's span.
async fn caller_decides(search: &OpenSearch, edge: SocketAddr) -> Result<()> {
    let parent = "00000000000000b2";
    let trace = |flags: &str| format!("5e1f00000000000000000000000001{flags}");
    for flags in ["00", "01"] {
        let header = format!("00-{}-{parent}-{flags}", trace(flags));
        let request = Request::get("/api/nothing").header("traceparent", header);
        let problem = send(edge, request.body(String::new())?).await?.body;
        ensure!(problem.contains(&trace(flags)), "{problem}");
    }
    let below_caller = json!({"match": {"parentSpanId": parent}});
    search.has(TRACES, &below_caller, 1..=1).await?;
    let untraced = json!({"match": {"traceId": trace("00")}});
    search.has(LOGS, &untraced, 1..).await?;
    search.has(TRACES, &untraced, 0..=0).await
}

/// Starts a service that writes unusual lines, a job that ends at once, and a pod without Orlop.
async fn write_lines(namespace: &TestNamespace, collector: &Collector<'_>) -> Result<()> {
    let image = "orlop.dev/fixture-mailer:1";
    let script = fs::read_to_string(repository("e2e/fixtures/logs/lines.js"))?;
    let node = |script: &str| json!(["node", "-e", script]);
    let foreign = json!({
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "foreign"},
        "spec": {"restartPolicy": "Never", "containers": [
            {"name": "main", "image": image, "command": node("console.log('of a foreign pod')")},
        ]},
    });
    namespace.apply(&foreign).await?;
    let env = json!([
        {"name": "LINES", "value": LINES.to_string()},
        {"name": "COLLECTOR", "value": collector.url()},
    ]);
    let spec = json!({
        "services": [{
            "name": "web", "image": image, "port": 3000, "replicas": 1, "env": env,
            "command": node(&script),
        }],
        "jobs": [{"name": "short", "image": image, "command": node("console.log('of a short job')")}],
    });
    let application = with(fixture("one-service")?, "/spec", spec)?;
    namespace.start(&application).await.map(drop)
}

async fn every_line_is_stored_once(search: &OpenSearch, index: &str) -> Result<()> {
    search
        .has(index, &with_text("numbered line"), LINES..=LINES)
        .await?;
    for (text, count) in [
        ("of a short job", 1),
        ("with conflicting types", 3),
        ("with a wrong trace", 3),
        ("without valid UTF-8", 1),
        ("with an open brace", 1),
        ("of 800 kB", 1),
    ] {
        search.has(index, &with_text(text), count..=count).await?;
    }
    let long = search.find(index, &with_text("of 800 kB")).await?;
    let long: Value = serde_json::from_str(long[0]["body"].as_str().unwrap_or_default())?;
    ensure!(
        long["text"] == "größe ".repeat(100_000),
        "the long line has changed"
    );
    Ok(())
}
