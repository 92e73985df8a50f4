//! HTTP client that opens a connection for each request and never repeats a request.

use std::{net::SocketAddr, time::Duration};

use bytes::Bytes;
use http::{HeaderMap, Method, Request, StatusCode};
use orlop_http::Connection;
use serde_json::Value;
use tokio::{net::TcpStream, time::timeout};

/// Longer than the timeout of a request in the API.
const TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Debug)]
pub(crate) struct Answer {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

impl Answer {
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers
            .get(name)
            .map_or("", |value| value.to_str().unwrap())
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap()
    }

    /// Last part of the type of a problem.
    pub(crate) fn problem(&self) -> String {
        assert_eq!(self.header("content-type"), "application/problem+json");
        let problem = self.json();
        assert_eq!(problem["status"], self.status.as_u16());
        let name = problem["type"].as_str().unwrap().rsplit('/').next();
        name.unwrap().to_owned()
    }

    #[track_caller]
    pub(crate) fn expect(self, status: u16) -> Self {
        let body = String::from_utf8_lossy(&self.body);
        assert_eq!(self.status.as_u16(), status, "{body}");
        self
    }
}

/// Client of one API.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Client(pub(crate) SocketAddr);

impl Client {
    pub(crate) async fn get(self, path: &str) -> Answer {
        self.send("GET", path, &[], "").await
    }

    /// All objects of a list, page by page. `path` has a query.
    pub(crate) async fn all(self, path: &str) -> Vec<Value> {
        let (mut objects, mut after) = (Vec::new(), String::new());
        loop {
            let page = self.get(&format!("{path}{after}")).await.expect(200).json();
            objects.extend(page["items"].as_array().unwrap().clone());
            assert!(objects.len() < 100_000, "{path} has no last page");
            match page["next"].as_str() {
                Some(next) => after = format!("&after={next}"),
                None => return objects,
            }
        }
    }

    pub(crate) async fn post(self, path: &str, body: &Value) -> Answer {
        self.post_with(path, &[], body).await
    }

    pub(crate) async fn post_with(
        self,
        path: &str,
        headers: &[(&str, &str)],
        body: &Value,
    ) -> Answer {
        let headers = [headers, &[("content-type", "application/json")]].concat();
        self.send("POST", path, &headers, &body.to_string()).await
    }

    pub(crate) async fn patch(self, path: &str, if_match: &str, body: &Value) -> Answer {
        let headers = [
            ("content-type", "application/merge-patch+json"),
            ("if-match", if_match),
        ];
        self.send("PATCH", path, &headers, &body.to_string()).await
    }

    pub(crate) async fn delete(self, path: &str, if_match: &str) -> Answer {
        self.send("DELETE", path, &[("if-match", if_match)], "")
            .await
    }

    pub(crate) async fn send(
        self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Answer {
        self.try_send(method, path, headers, body).await.unwrap()
    }

    pub(crate) async fn try_send(
        self,
        method: &str,
        path: &str,
        headers: &[(&str, &str)],
        body: &str,
    ) -> Result<Answer, Box<dyn std::error::Error + Send + Sync>> {
        let mut request = Request::builder()
            .method(Method::from_bytes(method.as_bytes())?)
            .uri(path);
        if headers.iter().all(|(name, _)| *name != "host") {
            request = request.header("host", "api");
        }
        for (name, value) in headers {
            request = request.header(*name, value.as_bytes());
        }
        let request = request.body(body.to_owned().into())?;
        let answered = async {
            let mut connection = Connection::over(TcpStream::connect(self.0).await?);
            let (head, body) = connection.send(request, usize::MAX).await?.into_parts();
            Ok(Answer {
                status: head.status,
                headers: head.headers,
                body: body?,
            })
        };
        timeout(TIMEOUT, answered).await?
    }
}
