//! The collector with the configuration of the chart, as a process of this machine.

use std::{
    fs::{self, File},
    net::{IpAddr, SocketAddr},
};

use anyhow::{Context as _, Result, ensure};
use http::Request;
use orlop_suites::{Cluster, WAIT_MAX, eventually, free_address, free_address_at, send};
use serde_json::{Value, json};
use tokio::{process::Child, time::timeout};

use super::collector::rendered;
use crate::tools::{Scratch, prepared};

const CONFIG: &str = "--config=file:config.yaml";
const CONTAINER: &str = "pods/shop_web_0a1b/main";

/// The process ends when the value is dropped.
pub(super) struct Process {
    child: Child,
    pub(super) grpc: SocketAddr,
    http: SocketAddr,
    scratch: Scratch,
}

impl Process {
    /// `values` are those below `collector`, and `pod_ip` is a loopback address.
    pub(super) async fn start(name: &str, pod_ip: IpAddr, values: Value) -> Result<Self> {
        let scratch = Scratch::new(name)?;
        let objects = rendered(&Cluster::connect().await?, "shop", values).await?;
        let text = objects
            .iter()
            .find_map(|it| it["data"]["config.yaml"].as_str());
        let mut text = text.context("the chart has no configuration")?.to_owned();
        for (path, folder) in [("/var/lib/collector", "state"), ("/var/log/pods", "pods")] {
            fs::create_dir(scratch.path(folder))?;
            text = text.replace(path, &scratch.path(folder).to_string_lossy());
        }
        let (grpc, http) = (free_address_at(pod_ip)?, free_address_at(pod_ip)?);
        for (port, free) in [
            (4317, grpc),
            (4318, http),
            (13133, free_address_at(pod_ip)?),
        ] {
            let endpoint = |port: u16| format!("[${{env:POD_IP}}]:{port}");
            text = text.replace(&endpoint(port), &endpoint(free.port()));
        }
        for relay in ["127.0.0.1:4320", "127.0.0.1:4321"] {
            text = text.replace(relay, &free_address()?.to_string());
        }
        let config = for_this_machine(serde_json::from_str(&text)?, pod_ip)?;
        fs::write(scratch.path("config.yaml"), config.to_string())?;
        let process = Self {
            child: spawn(&scratch, pod_ip)?,
            grpc,
            http,
            scratch,
        };
        process.logs(&["Everything is ready"]).await?;
        Ok(process)
    }

    /// The process gets no time to save anything.
    pub(super) async fn kill(&mut self) -> Result<()> {
        Ok(self.child.kill().await?)
    }

    pub(super) async fn start_again(&mut self) -> Result<()> {
        self.child = spawn(&self.scratch, self.http.ip())?;
        self.logs(&["Everything is ready"]).await
    }

    /// Checks the configuration for another address of the pod, without opening it.
    pub(super) async fn accepts(&self, pod_ip: &str) -> Result<()> {
        let mut command = self.scratch.command(prepared("ORLOP_COLLECTOR")?);
        command.args(["validate", CONFIG]).env("POD_IP", pod_ip);
        let output = timeout(WAIT_MAX, command.output()).await??;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "{errors}");
        Ok(())
    }

    /// Waits for a line of the collector itself that contains all parts.
    pub(super) async fn logs(&self, parts: &[&str]) -> Result<()> {
        let what = format!("the collector logs {parts:?}");
        eventually(WAIT_MAX, what, async || {
            let log = fs::read_to_string(self.scratch.path("log"))?;
            let matches = |line: &str| parts.iter().all(|part| line.contains(part));
            ensure!(log.lines().any(matches), "{log}");
            Ok(())
        })
        .await
    }

    /// Writes the log of a container, as a kubelet does.
    pub(super) fn write(&self, lines: &[&str]) -> Result<()> {
        let with_prefix = |line: &&str| ["2026-01-01T00:00:00.5Z stdout F ", *line, "\n"].concat();
        let text: String = lines.iter().map(with_prefix).collect();
        let folder = self.scratch.path(CONTAINER);
        fs::create_dir_all(&folder)?;
        Ok(fs::write(folder.join("0.log"), text)?)
    }

    /// Sends a log record and a span by OTLP, as a program does.
    pub(super) async fn send(&self, [line, span]: [&str; 2], attributes: &Value) -> Result<()> {
        let line = json!({"body": {"stringValue": line}, "attributes": attributes});
        let span = json!({
            "traceId": "5e1f00000000000000000000000000e5", "spanId": "00000000000000e5",
            "name": span, "attributes": attributes,
        });
        let logs = json!({"resourceLogs": [{"scopeLogs": [{"logRecords": [line]}]}]});
        let traces = json!({"resourceSpans": [{"scopeSpans": [{"spans": [span]}]}]});
        for (path, body) in [("/v1/logs", logs), ("/v1/traces", traces)] {
            let request = Request::post(path).header("content-type", "application/json");
            let response = send(self.http, request.body(body.to_string())?).await?;
            ensure!(response.status == 200, "{}", response.body);
        }
        Ok(())
    }
}

/// No pod belongs to the files, and the targets of the tests search the bodies of requests for text.
fn for_this_machine(mut config: Value, pod_ip: IpAddr) -> Result<Value> {
    config["processors"]["k8s_attributes"] = json!({"passthrough": true});
    config["processors"]["filter/orlop"] = json!({});
    for name in ["elasticsearch", "otlp_http"] {
        if let Some(exporter) = config["exporters"].get_mut(name) {
            exporter["compression"] = "none".into();
        }
    }
    let metrics = &mut config["service"]["telemetry"]["metrics"]["readers"][0];
    metrics["pull"]["exporter"]["prometheus"]["port"] = free_address_at(pod_ip)?.port().into();
    Ok(config)
}

fn spawn(scratch: &Scratch, pod_ip: IpAddr) -> Result<Child> {
    let mut command = scratch.command(prepared("ORLOP_COLLECTOR")?);
    command
        .arg(CONFIG)
        .env("POD_IP", pod_ip.to_string())
        .stderr(File::create(scratch.path("log"))?);
    Ok(command.spawn()?)
}
