//! Makes the checks of a release: connections, HTTP requests and Prometheus queries.

use std::time::Duration;

use futures::future::join_all;
use http::{Method, StatusCode, Uri};
use jiff::Timestamp;
use orlop_crds::pod::HttpHeader;
use orlop_plan::{
    CheckRequest, ChecksSource, ReadFailure,
    check::{Address, CheckFailure, CheckResults, CheckTarget},
};
use serde_json::Value;
use tokio::time::timeout;

use crate::{
    http_client::Connection,
    pollers::{Last, Poll},
};

/// Deadline of the checks that declare none.
const DEADLINE: Duration = Duration::from_secs(3);
/// Deadline of a connection. It allows for one lost packet, which Linux repeats after 1 s. It is
/// shorter than [`DEADLINE`], so that dropped packets do not look like a slow revision.
const CONNECT_DEADLINE: Duration = Duration::from_secs(2);
/// Part of an answer that is searched for a text.
const BODY_BYTES: usize = 64 << 10;
/// Longest quoted part of an answer.
const QUOTE_CHARS: usize = 120;

impl Poll for ChecksSource {
    type Kept = ();

    /// A release waits for the first results.
    const INTERVAL: Duration = Duration::from_millis(250);
    /// Longer than the longest `timeout` that a check may declare.
    const TIMEOUT: Duration = Duration::from_secs(35);
    /// Results stay known when the release adds another check.
    const KEEPS_SNAPSHOT: bool = true;

    async fn read(
        &self,
        (): &mut (),
        last: impl Last<Self::Reading>,
    ) -> Result<Self::Reading, ReadFailure> {
        let last = last().unwrap_or_default();
        let results = run(self, &last).await;
        Ok(results.following(Some(&last)))
    }
}

/// Makes all checks that are due, at the same time.
async fn run(source: &ChecksSource, earlier: &CheckResults) -> CheckResults {
    let now = Timestamp::now();
    let due = source.requests.iter().filter(|it| earlier.is_due(it, now));
    let results = due.map(|request| async move { (request, check(request).await) });
    CheckResults::of_round(now, join_all(results).await)
}

/// Makes one check.
async fn check(request: &CheckRequest) -> Result<(), CheckFailure> {
    let deadline = match request.target {
        CheckTarget::Http { timeout, .. } => timeout,
        _ => DEADLINE,
    };
    let late = || format!("no answer within {} s", deadline.as_secs_f32());
    let bad = |_| CheckFailure::Bad(late());
    match &request.target {
        CheckTarget::Connect { address, times } => {
            let reached = timeout(deadline, reach(address, *times));
            reached.await.map_err(bad)?
        }
        CheckTarget::Http {
            address,
            headers,
            status,
            body,
            ..
        } => {
            let answered = timeout(deadline, http(address, headers, *status, body.as_deref()));
            answered.await.map_err(bad)?
        }
        CheckTarget::Prometheus {
            url,
            query,
            min,
            max,
        } => {
            let number = timeout(deadline, prometheus(url, query)).await;
            let number = number.map_err(|_| CheckFailure::Unreachable(late()))??;
            within(number, min.as_deref(), max.as_deref()).map_err(CheckFailure::Bad)
        }
    }
}

async fn connect(host: &str, port: u16) -> Result<Connection, CheckFailure> {
    let opened = timeout(CONNECT_DEADLINE, Connection::open(host, port, None)).await;
    let late = || format!("no connection within {} s", CONNECT_DEADLINE.as_secs());
    let opened = opened.map_err(|_| CheckFailure::Unreachable(late()))?;
    opened.map_err(|failure| CheckFailure::Unreachable(failure.to_string()))
}

/// Connects `times` times. A Service may forward each new connection to another pod. Any answer is
/// enough, since the service may not use HTTP/1. Without a path, the connection is enough: other
/// protocols may not answer to HTTP at all.
async fn reach(at: &Address, times: u32) -> Result<(), CheckFailure> {
    for _ in 0..times {
        let connection = connect(&at.ip.to_string(), at.port).await?;
        if !at.path.is_empty()
            && let Err(failure) = connection.peek(&at.path, 0).await
        {
            tracing::debug!(%failure, path = at.path, "connected, but the answer is not HTTP/1");
        }
    }
    Ok(())
}

async fn http(
    at: &Address,
    headers: &[HttpHeader],
    status: u16,
    text: Option<&str>,
) -> Result<(), CheckFailure> {
    let bytes = if text.is_some() { BODY_BYTES } else { 0 };
    let mut connection = connect(&at.ip.to_string(), at.port)
        .await?
        .with_header("host", &at.host);
    for HttpHeader { name, value } in headers {
        connection = connection.with_header(name, value);
    }
    let answer = connection.peek(&at.path, bytes).await;
    let bad = |cause: String| CheckFailure::Bad(format!("GET {}{cause}", at.path));
    let answer = answer.map_err(|failure| bad(format!(": {failure}")))?;
    let found = answer.status.as_u16();
    if found != status {
        return Err(bad(format!(" gives status {found} instead of {status}")));
    }
    match text {
        Some(text) if !String::from_utf8_lossy(&answer.body).contains(text) => {
            Err(bad(format!(" gives an answer without '{text}'")))
        }
        _ => Ok(()),
    }
}

/// Current result of a query, which must be a single number.
async fn prometheus(url: &str, query: &str) -> Result<f64, CheckFailure> {
    let address: Uri = url
        .parse()
        .map_err(|error| CheckFailure::Bad(format!("'{url}' is not an address: {error}")))?;
    let host = address.host().unwrap_or_default();
    let port = address.port_u16().unwrap_or(80);
    let query: String = form_urlencoded::Serializer::new(String::new())
        .append_pair("query", query)
        .finish();
    let path = format!(
        "{}/api/v1/query?{query}",
        address.path().trim_end_matches('/')
    );
    let mut connection = connect(host, port).await?;
    let answer = connection.ask(&Method::GET, &path, None).await;
    let answer = answer.map_err(|failure| CheckFailure::Unreachable(failure.to_string()))?;
    let body = String::from_utf8_lossy(&answer.body);
    if answer.status != StatusCode::OK {
        let body: String = body.chars().take(QUOTE_CHARS).collect();
        let cause = format!("Prometheus gives status {}: {body}", answer.status);
        // Prometheus answers 503 while it starts or is overloaded, and 400 or 422 to a wrong query.
        return Err(if answer.status.is_server_error() {
            CheckFailure::Unreachable(cause)
        } else {
            CheckFailure::Bad(cause)
        });
    }
    let value = serde_json::from_str(&body)
        .map_err(|error| format!("Prometheus gives an answer that is not JSON: {error}"));
    value.and_then(|it| number(&it)).map_err(CheckFailure::Bad)
}

/// Number in a scalar or in a vector with one sample:
/// <https://prometheus.io/docs/prometheus/latest/querying/api/#expression-query-result-formats>.
fn number(answer: &Value) -> Result<f64, String> {
    let result = &answer["data"]["result"];
    let sample = match answer["data"]["resultType"].as_str() {
        Some("scalar") => &result[1],
        Some("vector") => match result.as_array().map(Vec::as_slice) {
            Some([one]) => &one["value"][1],
            Some([]) => return Err("the query gives no number".to_owned()),
            _ => return Err("the query gives more than one number".to_owned()),
        },
        _ => return Err("the query gives neither a scalar nor a vector".to_owned()),
    };
    let text = sample.as_str().unwrap_or_default();
    text.parse()
        .map_err(|_| format!("the query gives '{text}', which is not a number"))
}

fn within(number: f64, min: Option<&str>, max: Option<&str>) -> Result<(), String> {
    let bound = |text: &str| {
        text.parse::<f64>()
            .map_err(|_| format!("'{text}' is not a number"))
    };
    if number.is_nan() {
        return Err("the query gives no number".to_owned());
    }
    if let Some(min) = min
        && number < bound(min)?
    {
        return Err(format!("{number} is less than {min}"));
    }
    if let Some(max) = max
        && number > bound(max)?
    {
        return Err(format!("{number} is more than {max}"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use tokio::{
        io::{AsyncReadExt as _, AsyncWriteExt as _},
        net::TcpListener,
    };

    use super::*;

    fn answer(kind: &str, result: &Value) -> Value {
        json!({"status": "success", "data": {"resultType": kind, "result": result}})
    }

    #[test]
    fn the_result_of_a_query_must_be_one_number() {
        let sample = |value: &str| json!({"metric": {}, "value": [1, value]});
        let cases = [
            (answer("scalar", &json!([1, "0.5"])), Ok(0.5)),
            (answer("vector", &json!([sample("3")])), Ok(3.0)),
            (
                answer("vector", &json!([])),
                Err("the query gives no number".to_owned()),
            ),
            (
                answer("vector", &json!([sample("1"), sample("2")])),
                Err("the query gives more than one number".to_owned()),
            ),
            (
                answer("matrix", &json!([])),
                Err("the query gives neither a scalar nor a vector".to_owned()),
            ),
        ];
        for (body, expected) in cases {
            assert_eq!(number(&body), expected, "{body}");
        }
    }

    /// Starts a server that answers each request with these bytes.
    async fn server(bytes: &'static [u8]) -> Address {
        let listener = listen().await;
        let at = address(&listener);
        tokio::spawn(async move {
            loop {
                let (mut stream, _) = listener.accept().await.unwrap();
                let mut request = [0; 4096];
                let read = stream.read(&mut request).await.unwrap();
                assert!(read > 0, "empty request");
                stream.write_all(bytes).await.unwrap();
            }
        });
        at
    }

    /// No other test gets the port when the listener is closed.
    async fn listen() -> TcpListener {
        let address = orlop_ports::free_address().unwrap();
        TcpListener::bind(address).await.unwrap()
    }

    fn address(listener: &TcpListener) -> Address {
        let address = listener.local_addr().unwrap();
        Address {
            ip: address.ip(),
            port: address.port(),
            host: "service".to_owned(),
            path: "/".to_owned(),
        }
    }

    const UNAVAILABLE: &[u8] = b"HTTP/1.1 503 Unavailable\r\ncontent-length: 4\r\n\r\ndown";

    #[tokio::test]
    async fn every_answer_proves_the_connection() {
        // The first frame of an HTTP/2 server.
        let settings = b"\x00\x00\x00\x04\x00\x00\x00\x00\x00";
        for bytes in [UNAVAILABLE, settings] {
            assert_eq!(reach(&server(bytes).await, 3).await, Ok(()));
        }
        let gone = address(&listen().await);
        assert!(reach(&gone, 3).await.is_err());
    }

    #[tokio::test]
    async fn a_service_without_http_need_not_answer() {
        let listener = listen().await;
        let at = Address {
            path: String::new(),
            ..address(&listener)
        };
        assert_eq!(reach(&at, 3).await, Ok(()));
        drop(listener);
        let refused = reach(&at, 3).await.unwrap_err();
        assert!(
            matches!(refused, CheckFailure::Unreachable(_)),
            "{refused:?}"
        );
    }

    #[tokio::test]
    async fn a_closed_port_and_an_unavailable_prometheus_are_no_bad_answers() {
        let gone = address(&listen().await);
        let refused = http(&gone, &[], 200, None).await.unwrap_err();
        assert!(
            matches!(refused, CheckFailure::Unreachable(_)),
            "{refused:?}"
        );
        let ask = async |answer| {
            let at = server(answer).await;
            let url = format!("http://{}:{}", at.ip, at.port);
            prometheus(&url, "up").await.unwrap_err()
        };
        let starting = ask(UNAVAILABLE).await;
        assert!(
            matches!(starting, CheckFailure::Unreachable(_)),
            "{starting:?}"
        );
        let wrong_query = ask(b"HTTP/1.1 400 Bad Request\r\ncontent-length: 0\r\n\r\n").await;
        assert!(
            matches!(wrong_query, CheckFailure::Bad(_)),
            "{wrong_query:?}"
        );
    }

    #[tokio::test]
    async fn the_status_and_the_text_of_an_answer_are_checked() {
        let at = server(UNAVAILABLE).await;
        assert_eq!(http(&at, &[], 503, Some("down")).await, Ok(()));
        let other = http(&at, &[], 200, None).await;
        assert_eq!(
            other,
            Err(CheckFailure::Bad(
                "GET / gives status 503 instead of 200".to_owned()
            ))
        );
        let other = http(&at, &[], 503, Some("ready")).await;
        assert_eq!(
            other,
            Err(CheckFailure::Bad(
                "GET / gives an answer without 'ready'".to_owned()
            ))
        );
    }

    #[tokio::test]
    async fn an_http_check_waits_as_long_as_it_declares() {
        let silent = listen().await;
        let request = CheckRequest {
            name: "home".to_owned(),
            since: Timestamp::UNIX_EPOCH,
            interval: Duration::from_secs(1),
            target: CheckTarget::Http {
                address: address(&silent),
                headers: Vec::new(),
                status: 200,
                body: None,
                timeout: Duration::from_millis(500),
            },
        };
        let late = CheckFailure::Bad("no answer within 0.5 s".to_owned());
        assert_eq!(check(&request).await, Err(late));
    }

    #[test]
    fn a_number_must_be_within_its_bounds() {
        assert_eq!(within(0.5, Some("0"), Some("0.5")), Ok(()));
        assert_eq!(
            within(0.6, None, Some("0.5")),
            Err("0.6 is more than 0.5".to_owned())
        );
        assert_eq!(
            within(-1.0, Some("0"), None),
            Err("-1 is less than 0".to_owned())
        );
        assert!(within(f64::NAN, Some("0"), None).is_err());
        assert!(within(f64::NAN, None, Some("0")).is_err());
    }
}
