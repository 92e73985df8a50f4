//! A server on loopback, and its measurement.

use std::{fs, time::Duration};

use anyhow::{Context as _, Result, ensure};
use http_body_util::{BodyExt as _, Full};
use hyper::{Request, body::Bytes};
use hyper_util::{client::legacy::Client, rt::TokioExecutor};
use serde_json::Value;
use tokio::{
    net::TcpStream,
    process::{Child, Command},
    time::{interval, timeout},
};

/// Longest wait for a server or for wrk.
const TIMEOUT: Duration = Duration::from_mins(1);
/// Unit of the times in `/proc/PID/stat`.
const TICK_MICROS: f64 = 10_000.0;

/// A GET, or a POST if it has a body.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(crate) path: String,
    pub(crate) body: Option<Value>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Figures {
    pub(crate) per_second: f64,
    /// CPU time of the server for one request, without that of the database.
    pub(crate) cpu_micros: f64,
}

/// It ends when it is dropped.
#[derive(Debug)]
pub(crate) struct Server {
    pub(crate) name: &'static str,
    port: u16,
    process: Child,
}

impl Server {
    pub(crate) async fn start(
        name: &'static str,
        port: u16,
        command: &mut Command,
    ) -> Result<Self> {
        let process = command
            .env("PORT", port.to_string())
            .kill_on_drop(true)
            .spawn();
        let process = process.with_context(|| format!("failed to start {name}"))?;
        let listens = async {
            let mut ticks = interval(Duration::from_millis(50));
            while TcpStream::connect(("127.0.0.1", port)).await.is_err() {
                ticks.tick().await;
            }
        };
        timeout(TIMEOUT, listens)
            .await
            .with_context(|| format!("{name} does not listen"))?;
        Ok(Self {
            name,
            port,
            process,
        })
    }

    pub(crate) async fn send(&self, call: &Call, token: &str) -> Result<Value> {
        let request = Request::builder()
            .method(if call.body.is_some() { "POST" } else { "GET" })
            .uri(self.url(call))
            .header("authorization", format!("Bearer {token}"))
            .header("content-type", "application/json")
            .body(Full::<Bytes>::from(
                call.body.as_ref().map_or_default(Value::to_string),
            ))?;
        let client = Client::builder(TokioExecutor::new()).build_http();
        let (head, body) = timeout(TIMEOUT, client.request(request))
            .await??
            .into_parts();
        let body = timeout(TIMEOUT, body.collect()).await??.to_bytes();
        ensure!(
            head.status.is_success(),
            "{} answers {call:?} with {body:?}",
            self.name
        );
        Ok(serde_json::from_slice(&body)?)
    }

    /// Sends the request over 32 connections, one after the other on each, for two seconds.
    pub(crate) async fn measure(&self, call: &Call, token: &str) -> Result<Figures> {
        let mut wrk = Command::new("wrk");
        wrk.args([
            "--threads=1",
            "--connections=32",
            "--duration=2s",
            "--script=request.lua",
        ])
        .args([
            "--header",
            &format!("Authorization: Bearer {token}"),
            &self.url(call),
        ])
        .envs(call.body.iter().map(|body| ("BODY", body.to_string())))
        .kill_on_drop(true);
        let before = self.cpu_micros()?;
        let output = timeout(TIMEOUT, wrk.output())
            .await?
            .context("failed to start wrk")?;
        let cpu_micros = self.cpu_micros()? - before;
        let report = String::from_utf8_lossy(&output.stdout);
        let summary = report.lines().last().unwrap_or_default();
        let [requests, micros, failures]: [f64; 3] =
            serde_json::from_str(summary).with_context(|| format!("wrk has failed: {report}"))?;
        ensure!(
            requests > 0.0 && failures < 1.0,
            "requests to {} have failed: {report}",
            self.name
        );
        Ok(Figures {
            per_second: requests / micros * 1e6,
            cpu_micros: cpu_micros / requests,
        })
    }

    /// Resident memory in MiB.
    pub(crate) fn memory(&self) -> Result<u64> {
        let status = self.file("status")?;
        let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
        Ok(line
            .context("no memory")?
            .trim_end_matches("kB")
            .trim()
            .parse::<u64>()?
            / 1024)
    }

    fn cpu_micros(&self) -> Result<f64> {
        let stat = self.file("stat")?;
        // User time and system time are the 12th and 13th fields after the name.
        let times = stat
            .rsplit(')')
            .next()
            .unwrap_or_default()
            .split_whitespace()
            .skip(11)
            .take(2);
        Ok(times.map(str::parse::<f64>).sum::<Result<f64, _>>()? * TICK_MICROS)
    }

    fn file(&self, name: &str) -> Result<String> {
        let id = self
            .process
            .id()
            .with_context(|| format!("{} has ended", self.name))?;
        Ok(fs::read_to_string(format!("/proc/{id}/{name}"))?)
    }

    fn url(&self, call: &Call) -> String {
        format!("http://127.0.0.1:{}{}", self.port, call.path)
    }
}
