//! OpenSearch on this machine, which the pods of the local cluster can reach.

use std::{fmt::Debug, fs, net::SocketAddr, ops::RangeBounds, os::unix::fs::chown};

use anyhow::{Context as _, Result, ensure};
use http::Request;
use orlop_suites::{
    TestNamespace, WAIT_MAX, eventually, eventually_intact, free_address, free_address_at, get,
    send,
};
use serde_json::{Value, json};
use tokio::process::Child;

use crate::tools::{Scratch, prepared};

/// OpenSearch does not run as root.
const NOBODY: u32 = 65_534;
const LOG_SETTINGS: &str = "
appender.console.type = Console
appender.console.name = console
rootLogger.level = warn
rootLogger.appenderRef.console.ref = console
";
/// A test ends before the second compiler pays off.
const JAVA_OPTIONS: &str = "-Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1";

/// The process ends when the value is dropped.
pub(super) struct OpenSearch {
    address: SocketAddr,
    _process: Child,
    _scratch: Scratch,
}

impl OpenSearch {
    pub(super) async fn start(namespace: &TestNamespace) -> Result<Self> {
        let address = free_address_at(namespace.cluster.address()?)?;
        let (scratch, installed) = (
            Scratch::new(namespace.name())?,
            prepared("ORLOP_OPENSEARCH")?,
        );
        let home = installed.join("libexec/opensearch");
        let settings = json!({
            "discovery.type": "single-node",
            "http.host": address.ip(),
            "http.port": address.port(),
            "transport.port": free_address()?.port(),
            "path.data": scratch.path("data"),
            "path.logs": scratch.path("logs"),
            "cluster.routing.allocation.disk.threshold_enabled": false,
        });
        fs::write(scratch.path("opensearch.yml"), settings.to_string())?;
        fs::write(scratch.path("log4j2.properties"), LOG_SETTINGS)?;
        let agent = home.join("agent/opensearch-agent.jar");
        let options = format!(
            "-javaagent:{}\n-Djava.io.tmpdir=${{OPENSEARCH_TMPDIR}}\n--add-modules=jdk.incubator.vector",
            agent.display()
        );
        fs::write(scratch.path("jvm.options"), options)?;
        fs::create_dir_all(home.join("plugins"))?;
        chown(scratch.path(""), Some(NOBODY), Some(NOBODY))?;
        let mut command = scratch.command(home.join("bin/opensearch"));
        command
            .env("OPENSEARCH_JAVA_HOME", installed.join("lib/jvm"))
            .env("OPENSEARCH_JAVA_OPTS", JAVA_OPTIONS)
            .env("OPENSEARCH_PATH_CONF", scratch.path(""));
        let mut process = command.uid(NOBODY).gid(NOBODY).spawn()?;
        let responds = eventually(WAIT_MAX, "OpenSearch responds", async || {
            let health = get(address, "/_cluster/health").await?;
            ensure!(health.status == 200, "{}", health.body);
            Ok(())
        });
        tokio::select! {
            responds = responds => responds?,
            status = process.wait() => anyhow::bail!("OpenSearch has ended: {}", status?),
        }
        Ok(Self {
            address,
            _process: process,
            _scratch: scratch,
        })
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// The first hundred documents.
    pub(super) async fn find(&self, index: &str, query: &Value) -> Result<Vec<Value>> {
        let found = self
            .ask(&format!("/{index}/_search?size=100"), query)
            .await?;
        let hits = found["hits"]["hits"]
            .as_array()
            .context("there are no hits")?;
        Ok(hits.iter().map(|hit| hit["_source"].clone()).collect())
    }

    /// Waits until the number of documents is in the range.
    pub(super) async fn has(
        &self,
        index: &str,
        query: &Value,
        expected: impl RangeBounds<u64> + Debug,
    ) -> Result<()> {
        let what = format!("{index} has {expected:?} of {query}");
        eventually_intact(WAIT_MAX, what, async || {
            let found = self.ask(&format!("/{index}/_count"), query).await?;
            let count = found["count"].as_u64().context("there is no count")?;
            ensure!(expected.contains(&count), "it has {count}");
            Ok(())
        })
        .await
    }

    async fn ask(&self, path: &str, query: &Value) -> Result<Value> {
        let request = Request::post(path)
            .header("content-type", "application/json")
            .body(json!({"query": query}).to_string())?;
        let response = send(self.address, request).await?;
        ensure!(response.status == 200, "{}", response.body);
        Ok(serde_json::from_str(&response.body)?)
    }
}
