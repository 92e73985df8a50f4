//! An operator that runs on this machine in place of the one in the cluster.
//!
//! It can be killed hundreds of times. The kubelet would wait longer before each restart.

use std::{
    io::Write as _,
    net::SocketAddr,
    os::unix::fs::OpenOptionsExt as _,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use k8s_openapi::api::{apps::v1::Deployment, core::v1::Pod};
use kube::{
    Api,
    api::{ListParams, Patch, PatchParams},
};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tokio::{
    process::{Child, Command},
    time::timeout,
};

use crate::{
    Cluster, Metrics, OPERATOR_NAMESPACE, Operator, WAIT_MAX, built, eventually, free_address,
    operator::{PODS, ensure_leads, metrics},
    process::{Memory, memory_of},
};

const NAME: &str = "orlop-operator";
/// Arguments of the cluster's operator that are replaced.
const REPLACED: [&str; 2] = ["--http-address", "--log-filter"];
/// Time to finish the running passes and to release the Lease.
const STOPS_WITHIN: Duration = Duration::from_mins(1);

/// The program of the operator, with the arguments and permissions of the cluster's operator.
pub struct LocalOperator {
    program: Program,
    process: Child,
}

impl LocalOperator {
    /// Runs `work` with a local operator. The cluster's operator is stopped before and started
    /// again afterwards.
    ///
    /// # Errors
    /// When `work` fails, or one of the operators does not start.
    pub async fn replace(
        cluster: &Cluster,
        work: impl AsyncFnOnce(&mut Self) -> Result<()>,
    ) -> Result<()> {
        without_operator(cluster, async || {
            let mut operator = Self::start(cluster).await?;
            let done = work(&mut operator).await;
            done.and(operator.stop().await)
        })
        .await
    }

    /// Starts one. The cluster's own must not run, because it is stopped or its pod is simulated.
    ///
    /// # Errors
    /// When the chart is not installed, or the program does not start.
    pub async fn start(cluster: &Cluster) -> Result<Self> {
        let program = Program::of(cluster, deployments(cluster).get(NAME).await?).await?;
        let process = program.start()?;
        Ok(Self { program, process })
    }

    /// # Errors
    /// When it does not respond.
    pub async fn metrics(&self) -> Result<Metrics> {
        metrics(self.program.address).await
    }

    /// # Errors
    /// When it has ended.
    pub fn memory(&self) -> Result<Memory> {
        memory_of(self.pid()?.context("the operator has ended")?)
    }

    /// Kills the process and starts another one.
    ///
    /// # Errors
    /// When the process had ended before, or does not start.
    pub async fn kill(&mut self) -> Result<()> {
        let ended = self.process.try_wait()?;
        ensure!(ended.is_none(), "the operator had ended: {ended:?}");
        self.process.kill().await?;
        self.process = self.program.start()?;
        Ok(())
    }

    /// Waits until it holds the Lease.
    ///
    /// # Errors
    /// When it does not hold it in time.
    pub async fn leads(&self) -> Result<()> {
        eventually(WAIT_MAX, "the local operator leads", async || {
            ensure_leads(&self.metrics().await?)
        })
        .await
    }

    /// `None` after its end.
    fn pid(&self) -> Result<Option<Pid>> {
        let id = self.process.id().map(i32::try_from).transpose()?;
        Ok(id.and_then(Pid::from_raw))
    }

    /// Stops the process with SIGTERM, so that it releases the Lease.
    async fn stop(mut self) -> Result<()> {
        if let Some(pid) = self.pid()? {
            kill_process(pid, Signal::TERM)?;
            let stopped = timeout(STOPS_WITHIN, self.process.wait()).await;
            stopped.context("the local operator does not stop")??;
        }
        std::fs::remove_file(&self.program.kubeconfig)?;
        Ok(())
    }
}

/// Runs `work` while the cluster's operator is stopped.
///
/// # Errors
/// When `work` fails, or the operator does not stop or start.
pub async fn without_operator(
    cluster: &Cluster,
    work: impl AsyncFnOnce() -> Result<()>,
) -> Result<()> {
    let replicas = deployments(cluster)
        .get(NAME)
        .await?
        .spec
        .and_then(|spec| spec.replicas);
    let done = async {
        scale(cluster, 0).await?;
        no_pod_is_left(cluster).await?;
        work().await
    }
    .await;
    let restored = scale(cluster, replicas.unwrap_or(1)).await;
    done.and(restored)?;
    Operator::of(cluster).leads().await
}

/// How the process is started.
struct Program {
    path: PathBuf,
    arguments: Vec<String>,
    environment: Vec<(String, String)>,
    kubeconfig: PathBuf,
    /// Address of its metrics.
    address: SocketAddr,
}

impl Program {
    /// The program as it runs in the cluster's Deployment.
    async fn of(cluster: &Cluster, deployment: Deployment) -> Result<Self> {
        let spec = deployment.spec.context("the operator has no spec")?;
        let pod = spec.template.spec.context("its pods have no spec")?;
        let account = pod.service_account_name;
        let account = account.context("its pods have no service account")?;
        let container = pod.containers.into_iter().next();
        let container = container.context("its pods have no container")?;
        let arguments = container.args.into_iter().flatten();
        let is_kept = |argument: &String| !REPLACED.iter().any(|it| argument.starts_with(it));
        let variables = container.env.into_iter().flatten();
        let variables = variables.filter_map(|variable| Some((variable.name, variable.value?)));
        Ok(Self {
            path: built(NAME)?,
            arguments: arguments.filter(is_kept).collect(),
            environment: variables.collect(),
            kubeconfig: kubeconfig_of_account(cluster, &account).await?,
            address: free_address()?,
        })
    }

    fn start(&self) -> Result<Child> {
        Command::new(&self.path)
            .args(&self.arguments)
            .arg(format!("--http-address={}", self.address))
            .arg("--log-filter=warn")
            .envs(self.environment.iter().map(|(name, value)| (name, value)))
            .env("KUBECONFIG", &self.kubeconfig)
            .env("POD_NAMESPACE", OPERATOR_NAMESPACE)
            // As in a container that is restarted, the pod's name stays the same. So the new
            // process still holds the Lease.
            .env("POD_NAME", "local-operator")
            .stdout(Stdio::null())
            .kill_on_drop(true)
            .spawn()
            .with_context(|| format!("failed to start {}", self.path.display()))
    }
}

async fn scale(cluster: &Cluster, replicas: i32) -> Result<()> {
    let replicas = Patch::Merge(json!({"spec": {"replicas": replicas}}));
    deployments(cluster)
        .patch(NAME, &PatchParams::default(), &replicas)
        .await?;
    Ok(())
}

async fn no_pod_is_left(cluster: &Cluster) -> Result<()> {
    let pods: Api<Pod> = Api::namespaced(cluster.client(), OPERATOR_NAMESPACE);
    let list = ListParams::default().labels(PODS);
    eventually(WAIT_MAX, "the cluster's operator has stopped", async || {
        let left = pods.list(&list).await?.items.len();
        ensure!(left == 0, "{left} pods are left");
        Ok(())
    })
    .await
}

fn deployments(cluster: &Cluster) -> Api<Deployment> {
    Api::namespaced(cluster.client(), OPERATOR_NAMESPACE)
}

/// Writes a kubeconfig with a token of a service account in the operator's namespace. The caller removes the file.
///
/// # Errors
/// When there is no such account.
pub async fn kubeconfig_of_account(cluster: &Cluster, account: &str) -> Result<PathBuf> {
    let token = [
        "create",
        "token",
        account,
        "-n",
        OPERATOR_NAMESPACE,
        "--duration=4h",
    ];
    let token = cluster.kubectl(&token).await?;
    let view = ["config", "view", "--raw", "--minify", "--output", "json"];
    let mut config: Value = serde_json::from_str(&cluster.kubectl(&view).await?)?;
    config["users"][0]["user"] = json!({"token": token.trim()});
    let path = std::env::temp_dir().join(format!("orlop-operator-{}", std::process::id()));
    write_secret(&path, &config.to_string())?;
    Ok(path)
}

fn write_secret(path: &Path, text: &str) -> Result<()> {
    let mut options = std::fs::OpenOptions::new();
    let mut file = options
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(path)?;
    Ok(file.write_all(text.as_bytes())?)
}
