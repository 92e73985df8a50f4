//! An HTTP handler that records its jobs.

use std::{
    collections::BTreeSet,
    net::SocketAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use anyhow::{Result, ensure};
use axum::{
    Router,
    http::{HeaderMap, StatusCode},
    routing::post,
};
use orlop_contract::worker::{ATTEMPT_REQUEST_HEADER, MESSAGE_ID_REQUEST_HEADER};
use orlop_suites::eventually_intact;
use tokio::net::TcpListener;

/// Time for two thousand jobs of about ten milliseconds, while other tests use the same cores.
const WITHIN: Duration = Duration::from_mins(2);

/// A request from the worker.
#[derive(Clone, Debug)]
pub(super) struct Job {
    pub(super) id: String,
    pub(super) attempt: u32,
    pub(super) at: Instant,
}

#[derive(Clone, Debug)]
pub(super) struct Handler {
    pub(super) address: SocketAddr,
    records: Arc<Mutex<Records>>,
}

#[derive(Debug, Default)]
struct Records {
    started: Vec<Job>,
    done: Vec<String>,
}

impl Handler {
    /// Answers each job with the result of `answer`.
    pub(super) async fn start<A: Future<Output = StatusCode> + Send>(
        answer: impl Fn(Job) -> A + Clone + Send + Sync + 'static,
    ) -> Result<Self> {
        let listener = TcpListener::bind(("127.0.0.1", 0)).await?;
        let handler = Self {
            address: listener.local_addr()?,
            records: Arc::default(),
        };
        let recorder = handler.clone();
        let answer = async move |headers: HeaderMap| {
            let Some(job) = job(&headers) else {
                return StatusCode::BAD_REQUEST;
            };
            recorder.records().started.push(job.clone());
            let id = job.id.clone();
            let status = answer(job).await;
            if status.is_success() {
                recorder.records().done.push(id);
            }
            status
        };
        let router = Router::new().route("/jobs", post(answer));
        tokio::spawn(async move { axum::serve(listener, router).await });
        Ok(handler)
    }

    /// Number of successful requests.
    pub(super) fn count(&self) -> usize {
        self.records().done.len()
    }

    /// Waits until at least `count` requests have succeeded.
    pub(super) async fn has_done(&self, count: usize) -> Result<()> {
        eventually_intact(WITHIN, format!("{count} jobs are done"), async || {
            let done = self.count();
            ensure!(done >= count, "{done} jobs are done");
            Ok(())
        })
        .await
    }

    /// Ids of the jobs with a successful request.
    pub(super) fn done(&self) -> BTreeSet<String> {
        self.records().done.iter().cloned().collect()
    }

    /// Requests for one job.
    pub(super) fn attempts(&self, id: &str) -> Vec<Job> {
        let records = self.records();
        records
            .started
            .iter()
            .filter(|job| job.id == id)
            .cloned()
            .collect()
    }

    fn records(&self) -> MutexGuard<'_, Records> {
        self.records.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The job of a request, or `None` if the worker left out a header.
fn job(headers: &HeaderMap) -> Option<Job> {
    let text = |name: &str| headers.get(name)?.to_str().ok();
    (text("content-type")? == "application/json").then_some(())?;
    Some(Job {
        id: text(MESSAGE_ID_REQUEST_HEADER)?.to_owned(),
        attempt: text(ATTEMPT_REQUEST_HEADER)?.parse().ok()?,
        at: Instant::now(),
    })
}
