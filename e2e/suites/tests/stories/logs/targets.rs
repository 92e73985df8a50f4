//! The collector with targets that fail.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    sync::Arc,
};

use anyhow::{Result, ensure};
use axum::{Router, response::IntoResponse as _};
use bytes::Bytes;
use http::{StatusCode, Uri};
use orlop_suites::{WAIT_MAX, eventually_intact, free_address};
use serde_json::{Value, json};
use tokio::{net::TcpListener, sync::Mutex};

use super::process::Process;

const IPV4: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);
/// The escape makes the name of the span differ from the text of its line.
const SPAN_LINE: &str = concat!(
    r#"{"trace_id":"5e1f00000000000000000000000000f6","span_id":"00000000000000f6","#,
    r#""span_name":"written\u002dspan","span_kind":"server","span_end":"1767225600.25","seconds":1}"#,
);
const LINES: [&str; 3] = ["first-line", SPAN_LINE, "last-line"];
const SENT: [&str; 2] = ["sent-line", "sent-span"];
/// The records of [`LINES`] and [`SENT`].
const RECORDS: [&str; 5] = ["first-line", "last-line", "written-span", SENT[0], SENT[1]];

#[tokio::test]
#[ignore = "cargo xtask soak logs"]
async fn every_record_arrives_once_after_an_outage_of_all_targets_and_a_crash() -> Result<()> {
    let targets = [Target::new()?, Target::new()?, Target::new()?];
    let [elasticsearch, opensearch, otlp] = targets.each_ref().map(Target::values);
    let values = json!({"elasticsearch": elasticsearch, "opensearch": opensearch, "otlp": otlp});
    let mut collector = Process::start("outage", IPV4, values).await?;
    collector.write(&LINES)?;
    collector.send(SENT, &json!([])).await?;
    for exporter in [r#""opensearch""#, r#""otlp_http""#] {
        collector.logs(&[exporter, "connection refused"]).await?;
    }
    for target in &targets {
        target.set(Answer::Request(StatusCode::BAD_GATEWAY)).await;
        target.listen().await?;
    }
    all_refuse(&targets, Answer::Request(StatusCode::BAD_GATEWAY)).await?;
    all_refuse(&targets, Answer::Request(StatusCode::SERVICE_UNAVAILABLE)).await?;

    collector.kill().await?;
    collector.start_again().await?;
    all_refuse(&targets, Answer::Records(StatusCode::TOO_MANY_REQUESTS)).await?;
    all_refuse(&targets, Answer::Records(StatusCode::SERVICE_UNAVAILABLE)).await?;
    for target in &targets {
        target.set(Answer::Store).await;
        target.has_stored(&RECORDS, 1).await?;
    }
    Ok(())
}

#[tokio::test]
#[ignore = "cargo xtask soak logs"]
async fn a_record_that_opensearch_rejects_is_stored_as_text_and_blocks_no_other() -> Result<()> {
    let target = Target::new()?;
    target.listen().await?;
    let values = json!({"opensearch": target.values()});
    let collector = Process::start("rejection", IPV4, values).await?;
    let rejected = ["rejected-line", "rejected-span"];
    let conflict = json!([{"key": "conflict", "value": {"stringValue": "kept-value"}}]);
    collector.write(&LINES)?;
    collector.send(rejected, &conflict).await?;
    target.has_stored(&rejected, 1).await?;
    target.has_stored(&["kept-value"], 2).await?;
    collector.send(SENT, &json!([])).await?;
    target.has_stored(&RECORDS, 1).await
}

#[tokio::test]
#[ignore = "cargo xtask soak logs"]
async fn grpc_without_tls_reaches_a_collector_with_an_ipv6_address() -> Result<()> {
    let target = Target::new()?;
    target.listen().await?;
    let values = json!({"otlp": target.values()});
    let receiver = Process::start("grpc-receiver", Ipv6Addr::LOCALHOST.into(), values).await?;
    receiver.accepts("2001:db8:1::").await?;
    let values = json!({"otlp": {"url": format!("http://{}", receiver.grpc), "protocol": "grpc"}});
    let sender = Process::start("grpc-sender", IPV4, values).await?;
    sender.write(&LINES)?;
    sender.send(SENT, &json!([])).await?;
    target.has_stored(&RECORDS, 1).await
}

/// Waits until each target has given this answer for each record.
async fn all_refuse(targets: &[Target], answer: Answer) -> Result<()> {
    for target in targets {
        target.set(answer).await;
    }
    for (index, target) in targets.iter().enumerate() {
        let what = format!("target {index} answers {answer:?} for each record");
        eventually_intact(WAIT_MAX, what, async || {
            let state = target.state.lock().await;
            for record in RECORDS {
                ensure!(state.refused.contains(record), "{record} is not sent");
            }
            Ok(())
        })
        .await?;
    }
    Ok(())
}

/// Stands in for a search server or an OTLP target. It refuses connections until it listens.
struct Target {
    address: SocketAddr,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    answer: Answer,
    stored: String,
    /// Since the last change of the answer.
    refused: String,
}

#[derive(Clone, Copy, Debug, Default)]
enum Answer {
    /// Stores each record that has no field `conflict`.
    #[default]
    Store,
    Request(StatusCode),
    /// A bulk request succeeds, and each of its records has this status.
    Records(StatusCode),
}

impl Target {
    fn new() -> Result<Self> {
        Ok(Self {
            address: free_address()?,
            state: Arc::default(),
        })
    }

    fn values(&self) -> Value {
        json!({"url": format!("http://{}", self.address)})
    }

    async fn listen(&self) -> Result<()> {
        let state = Arc::clone(&self.state);
        let respond = async move |uri: Uri, body: Bytes| {
            let body = String::from_utf8_lossy(&body).into_owned();
            let mut state = state.lock().await;
            if uri.path() != "/_bulk" || matches!(state.answer, Answer::Request(_)) {
                return state.receive(&body).into_response();
            }
            let headers = [
                ("content-type", "application/json"),
                ("x-elastic-product", "Elasticsearch"),
            ];
            (headers, state.receive_bulk(&body).to_string()).into_response()
        };
        let listener = TcpListener::bind(self.address).await?;
        // The task ends with the test.
        tokio::spawn(axum::serve(listener, Router::new().fallback(respond)).into_future());
        Ok(())
    }

    async fn set(&self, answer: Answer) {
        let mut state = self.state.lock().await;
        state.answer = answer;
        state.refused.clear();
    }

    async fn has_stored(&self, records: &[&str], times: usize) -> Result<()> {
        let what = format!("the target stores {records:?} {times} times");
        eventually_intact(WAIT_MAX, what, async || {
            let state = self.state.lock().await;
            for record in records {
                let count = state.stored.matches(*record).count();
                ensure!(count == times, "it has {record} {count} times");
            }
            Ok(())
        })
        .await
    }
}

impl State {
    fn receive(&mut self, text: &str) -> StatusCode {
        let status = match self.answer {
            Answer::Store if text.contains(r#""conflict":"#) => StatusCode::BAD_REQUEST,
            Answer::Store => StatusCode::OK,
            Answer::Request(status) | Answer::Records(status) => status,
        };
        if status.is_success() {
            self.stored.push_str(text);
        } else {
            self.refused.push_str(text);
        }
        status
    }

    /// Each record follows a line with its action.
    fn receive_bulk(&mut self, body: &str) -> Value {
        let result = |record: &str| match self.receive(record) {
            StatusCode::OK => json!({"create": {"status": 201}}),
            status => json!({"create": {"status": status.as_u16(), "error": {"type": "refused"}}}),
        };
        let items: Vec<_> = body.lines().skip(1).step_by(2).map(result).collect();
        json!({"items": items})
    }
}
