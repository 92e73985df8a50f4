//! The cluster under test, and the programs that a user runs.

use std::{
    env,
    ffi::OsString,
    net::IpAddr,
    path::{Path, PathBuf},
    process::Output,
    time::Duration,
};

use anyhow::{Context as _, Result, ensure};
use kube::{
    Client, Config,
    config::{KubeConfigOptions, Kubeconfig},
};
use rustix::process::Pid;
use serde_json::Value;
use tokio::process::Command;

use crate::{WAIT_MAX, audit::AuditLog};

/// Variable with the path of the cluster's kubeconfig.
const KUBECONFIG: &str = "ORLOP_KUBECONFIG";
/// Limit of a program that takes seconds on an idle machine.
const PROGRAM_WITHIN: Duration = Duration::from_mins(2);
/// Limit of helm, which also waits for the installed pods.
const HELM_WITHIN: Duration = Duration::from_mins(5);

/// The cluster that `cargo xtask up` has started.
#[derive(Clone)]
pub struct Cluster {
    client: Client,
    kubeconfig: PathBuf,
    /// Host in the API server's URL.
    host: String,
}

/// Change of a zone's network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ZoneFault {
    /// Disconnects the zone.
    Cut,
    /// Connects it again.
    Heal,
}

impl Cluster {
    /// # Errors
    /// When `ORLOP_KUBECONFIG` is not set or the API server does not respond. A test is never
    /// skipped.
    pub async fn connect() -> Result<Self> {
        let path = env::var_os(KUBECONFIG).with_context(|| {
            format!("{KUBECONFIG} is not set; run the tests with `cargo xtask test cluster`")
        })?;
        let kubeconfig = PathBuf::from(path)
            .canonicalize()
            .with_context(|| format!("{KUBECONFIG} names no file; run `cargo xtask up` first"))?;
        let read = Kubeconfig::read_from(&kubeconfig).context("failed to read the kubeconfig")?;
        let config = Config::from_custom_kubeconfig(read, &KubeConfigOptions::default()).await?;
        let host = config.cluster_url.host().unwrap_or_default().to_owned();
        let client = Client::try_from(config)?;
        client
            .apiserver_version()
            .await
            .context("the API server does not respond; run `cargo xtask up`")?;
        Ok(Self {
            client,
            kubeconfig,
            host,
        })
    }

    #[must_use]
    pub fn client(&self) -> Client {
        self.client.clone()
    }

    /// Kubeconfig of the administrator.
    #[must_use]
    pub fn kubeconfig(&self) -> &Path {
        &self.kubeconfig
    }

    #[must_use]
    pub fn audit_log(&self) -> AuditLog {
        AuditLog::at(self.state().join("logs/audit.log"))
    }

    /// Runs kubectl and returns its output.
    ///
    /// # Errors
    /// When it fails. The error holds what it printed to standard error.
    pub async fn kubectl(&self, arguments: &[&str]) -> Result<String> {
        let mut command = Command::new(self.state().join("bin/cluster"));
        command.arg("kubectl").args(arguments);
        let name = format!("kubectl {}", arguments.join(" "));
        self.run(command, &name, PROGRAM_WITHIN).await
    }

    /// Runs helm and returns its output.
    ///
    /// # Errors
    /// When it fails. The error holds what it printed to standard error.
    pub async fn helm(&self, arguments: &[&str]) -> Result<String> {
        let mut command = Command::new(self.state().join("bin/helm"));
        command.args(arguments);
        self.run(command, "helm", HELM_WITHIN).await
    }

    /// Runs `orlop` and returns its output, also when it fails: `orlop why` fails while an object
    /// is not ready.
    ///
    /// # Errors
    /// When it cannot be started.
    pub async fn orlop(&self, arguments: &[&str]) -> Result<String> {
        let mut command = Command::new(built("orlop")?);
        command.args(arguments);
        let output = self.output(command, "orlop", PROGRAM_WITHIN).await?;
        Ok(text(&output))
    }

    /// Runs `orlop` and returns its standard output.
    ///
    /// # Errors
    /// When it fails. The error holds what it printed to standard error.
    pub async fn orlop_succeeds(&self, arguments: &[&str]) -> Result<String> {
        let mut command = Command::new(built("orlop")?);
        command.args(arguments);
        let name = format!("orlop {}", arguments.join(" "));
        self.run(command, &name, PROGRAM_WITHIN).await
    }

    /// Runs a script of the repository that calls `$KUBECTL` and `$ORLOP` in `$NAMESPACE`, and
    /// returns its output.
    ///
    /// # Errors
    /// When it fails or does not end in time.
    pub async fn script(&self, path: &str, namespace: &str, within: Duration) -> Result<String> {
        let mut command = Command::new(crate::repository(path));
        command
            .envs(self.command_lines()?)
            .env("NAMESPACE", namespace);
        let output = self.output(command, path, within).await?;
        let text = text(&output);
        ensure!(output.status.success(), "{path} failed:\n{text}");
        Ok(text)
    }

    /// The variables `KUBECTL` and `ORLOP` for scripts. Scripts split them at spaces, so the folders of
    /// the programs are in `PATH`.
    ///
    /// # Errors
    /// When `orlop` is not built.
    pub fn command_lines(&self) -> Result<[(&'static str, OsString); 3]> {
        let folders = [self.state().join("bin"), built("orlop")?.with_file_name("")];
        let inherited = env::var_os("PATH").context("PATH is not set")?;
        let path = env::join_paths(folders.into_iter().chain(env::split_paths(&inherited)))?;
        Ok([
            ("PATH", path),
            ("KUBECTL", "cluster kubectl".into()),
            ("ORLOP", "orlop".into()),
        ])
    }

    /// Disconnects a zone, or connects it again.
    ///
    /// # Errors
    /// When xtask fails.
    pub async fn zone(&self, fault: ZoneFault, zone: u8) -> Result<()> {
        let verb = match fault {
            ZoneFault::Cut => "cut",
            ZoneFault::Heal => "heal",
        };
        let zone = zone.to_string();
        let mut command = Command::new(built("xtask")?);
        command.args(["zone", verb, &zone]);
        let name = format!("xtask zone {verb} {zone}");
        self.run(command, &name, PROGRAM_WITHIN).await?;
        Ok(())
    }

    /// Starts the components of the cluster that do not run.
    ///
    /// # Errors
    /// When xtask fails.
    pub async fn start_components(&self) -> Result<()> {
        let mut command = Command::new(built("xtask")?);
        command.args(["up", "--cluster-only"]);
        self.run(command, "xtask up", WAIT_MAX).await.map(drop)
    }

    /// Address of the control plane, which runs on this machine.
    pub fn address(&self) -> Result<IpAddr> {
        let host = self.host.trim_matches(['[', ']']);
        host.parse()
            .with_context(|| format!("the API server's host '{host}' is not an address"))
    }

    /// Process id of a component of the control plane, from the record of its start.
    pub(crate) async fn process(&self, name: &str) -> Result<Pid> {
        let file = self.state().join(format!("run/{name}.json"));
        let record = tokio::fs::read(&file).await;
        let record = record.with_context(|| format!("{name} does not run on this machine"))?;
        let record: Value = serde_json::from_slice(&record)?;
        let pid = record["pid"].as_i64().context("the record has no pid")?;
        Pid::from_raw(pid.try_into()?).context("a process id is positive")
    }

    /// Directory of the cluster's files, which contains the kubeconfig.
    fn state(&self) -> &Path {
        self.kubeconfig.parent().unwrap_or(Path::new("/"))
    }

    /// Runs a program with the kubeconfig of the administrator, and returns its standard output.
    ///
    /// # Errors
    /// When it fails. The error holds what it printed to standard error.
    pub async fn run(&self, command: Command, name: &str, within: Duration) -> Result<String> {
        let output = self.output(command, name, within).await?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "{name} failed: {}", errors.trim());
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// Like [`Self::run`], but also returns the output of a program that fails.
    ///
    /// # Errors
    /// When it cannot be started or does not end in time.
    pub async fn output(
        &self,
        mut command: Command,
        name: &str,
        within: Duration,
    ) -> Result<Output> {
        command
            .env("KUBECONFIG", &self.kubeconfig)
            .kill_on_drop(true);
        tokio::time::timeout(within, command.output())
            .await
            .with_context(|| format!("{name} did not end within {within:?}"))?
            .with_context(|| format!("failed to start {name}"))
    }
}

/// Standard output and standard error.
fn text(output: &Output) -> String {
    let text = [output.stdout.as_slice(), &output.stderr].concat();
    String::from_utf8_lossy(&text).into_owned()
}

/// Path of a program of this workspace, from the same build as the running test.
///
/// # Errors
/// When it is not built.
pub fn built(name: &str) -> Result<PathBuf> {
    let test = env::current_exe()?;
    // A benchmark lies in the folder of the programs, and a test in its `build/PACKAGE/HASH/out`.
    let is_test = test.parent().is_some_and(|folder| folder.ends_with("out"));
    let directory = test.ancestors().nth(if is_test { 5 } else { 1 });
    let program = directory.context("the program has no folder")?.join(name);
    ensure!(
        program.exists(),
        "{} is not built; run `cargo build` and `cargo xtask up` first",
        program.display()
    );
    Ok(program)
}
