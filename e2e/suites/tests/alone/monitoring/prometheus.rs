//! A Prometheus on this machine that scrapes the local cluster.

use std::{
    collections::BTreeMap,
    fs,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use jiff::Timestamp;
use orlop_suites::{TestNamespace, WAIT_MAX, eventually, free_address, get};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};
use tokio::{
    process::{Child, Command},
    task::JoinSet,
    time::interval,
};

use super::{chart::Chart, discovery};

/// Interval of the scrapes, of the rules and of the points of a query.
pub(super) const INTERVAL_SECS: u32 = 5;

pub(super) struct Prometheus {
    address: SocketAddr,
    /// The discovery and the process end with this value.
    _discovery: JoinSet<()>,
    _process: Child,
}

#[derive(Debug, Deserialize)]
pub(super) struct Series {
    pub(super) metric: BTreeMap<String, String>,
    /// Time and value of each point.
    pub(super) values: Vec<(f64, String)>,
}

#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Rule {
    pub(super) name: String,
    /// `inactive`, `pending` or `firing`.
    pub(super) state: String,
    pub(super) alerts: Vec<Alert>,
    last_error: Option<String>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Alert {
    pub(super) labels: BTreeMap<String, String>,
    pub(super) annotations: BTreeMap<String, String>,
}

impl Prometheus {
    /// Starts Prometheus, and waits until it has the metrics of the operator.
    pub(super) async fn start(namespace: &TestNamespace, chart: &Chart) -> Result<Self> {
        let directory = write_rules(namespace.name(), chart)?;
        let config = json!({
            "global": {"evaluation_interval": format!("{INTERVAL_SECS}s")},
            "rule_files": ["rules.json"],
            "scrape_configs": chart.scrape_configs()?,
        });
        fs::write(directory.join("prometheus.json"), config.to_string())?;
        let address = free_address()?;
        let process = Command::new("prometheus")
            .current_dir(&directory)
            .args(["--config.file=prometheus.json", "--storage.tsdb.path=data"])
            .args([
                "--log.level=warn",
                &format!("--web.listen-address={address}"),
            ])
            .kill_on_drop(true)
            .spawn()
            .context("failed to start prometheus; `cargo xtask soak monitoring` installs it")?;
        println!("prometheus: http://{address} in {}", directory.display());
        let prometheus = Self {
            address,
            _discovery: discover(namespace, directory),
            _process: process,
        };
        eventually(WAIT_MAX, "Prometheus scrapes the operator", async || {
            let leaders = "leader_election_master_status == 1";
            let leaders = prometheus.query(leaders, Timestamp::now()).await?;
            ensure!(!leaders.is_empty(), "it knows no leader");
            Ok(())
        })
        .await?;
        Ok(prometheus)
    }

    /// Results of a query from a time until now.
    pub(super) async fn query(&self, query: &str, since: Timestamp) -> Result<Vec<Series>> {
        let parameters = form_urlencoded::Serializer::new(String::new())
            .append_pair("query", query)
            .append_pair("start", &since.to_string())
            .append_pair("end", &Timestamp::now().to_string())
            .append_pair("step", &INTERVAL_SECS.to_string())
            .finish();
        let path = format!("query_range?{parameters}");
        self.read(&path, "/data/result").await
    }

    /// # Errors
    /// When Prometheus has failed to evaluate a rule.
    pub(super) async fn rules(&self) -> Result<Vec<Rule>> {
        let rules: Vec<Rule> = self.read("rules", "/data/groups/0/rules").await?;
        for rule in &rules {
            ensure!(rule.last_error.is_none(), "{rule:?}");
        }
        Ok(rules)
    }

    async fn read<T: DeserializeOwned>(&self, path: &str, pointer: &str) -> Result<T> {
        let response = get(self.address, &format!("/api/v1/{path}")).await?;
        let (status, body) = (response.status, &response.body);
        ensure!(status == 200, "{status} {body}");
        let answer: Value = serde_json::from_str(body)?;
        let part = answer.pointer(pointer);
        let part = part.with_context(|| format!("{pointer} is not in {body}"))?;
        Ok(T::deserialize(part)?)
    }
}

/// Updates the targets until the result is dropped. After a failure the previous ones stay.
fn discover(namespace: &TestNamespace, directory: PathBuf) -> JoinSet<()> {
    let (client, name) = (namespace.client(), namespace.name().to_owned());
    let mut task = JoinSet::new();
    task.spawn(async move {
        let mut ticks = interval(Duration::from_secs(INTERVAL_SECS.into()));
        loop {
            ticks.tick().await;
            if let Err(error) = discovery::write(&client, &name, &directory).await {
                println!("failed to update the targets: {error:#}");
            }
        }
    });
    task
}

/// Writes `rules.json` into a directory below `target`, and returns the directory.
pub(super) fn write_rules(name: &str, chart: &Chart) -> Result<PathBuf> {
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    fs::create_dir_all(&directory)?;
    fs::write(directory.join("rules.json"), chart.rules()?.to_string())?;
    Ok(directory)
}
