//! The terminal of a reader: one bash in an empty folder, with `orlop` and `kubectl` for the test's namespace.

use std::{env, fs, os::unix::fs::symlink, process::Stdio, time::Duration};

use anyhow::{Context as _, Result, ensure};
use orlop_suites::{TestNamespace, built, free_address};
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::{
    io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines},
    process::{Child, ChildStdin, ChildStdout},
    time::timeout,
};

use crate::tools::Scratch;

/// For one command, such as the start of an application with three brokers on a busy machine.
const COMMAND_WITHIN: Duration = Duration::from_mins(10);
/// Follows the output of each command, with its exit code.
const END: &str = "the command has ended with ";
/// The port of `kubectl port-forward` in the pages.
const PORT: &str = "8080";

/// The local cluster has no internet, so it runs Debian's build instead of this image of its makers.
const MINIFLUX: (&str, &str) = ("miniflux/miniflux:2.2.6", "orlop.dev/fixture-miniflux:1");

pub(super) struct Shell {
    bash: Child,
    input: ChildStdin,
    output: Lines<BufReader<ChildStdout>>,
    scratch: Scratch,
    namespace: String,
    port: String,
}

impl Shell {
    pub(super) async fn start(namespace: &TestNamespace) -> Result<Self> {
        let scratch = Scratch::new(namespace.name())?;
        let (tools, kubeconfig) = (scratch.path(".bin"), namespace.cluster.kubeconfig());
        fs::create_dir(&tools)?;
        symlink(built("orlop")?, tools.join("orlop"))?;
        let cluster = kubeconfig.with_file_name("bin/cluster");
        let path = env::var("PATH")?;
        fs::copy(kubeconfig, scratch.path(".kubeconfig"))?;
        let mut bash = scratch.command("bash");
        bash.env("PATH", format!("{}:{path}", tools.display()))
            .env("KUBECONFIG", scratch.path(".kubeconfig"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .process_group(0);
        let mut bash = bash.spawn()?;
        let mut shell = Self {
            input: bash.stdin.take().context("bash has no input")?,
            output: BufReader::new(bash.stdout.take().context("bash has no output")?).lines(),
            bash,
            scratch,
            namespace: namespace.name().to_owned(),
            port: free_address()?.port().to_string(),
        };
        // In a terminal, curl shows no progress, and a reader types after the port is open.
        let setup = format!(
            r#"exec 2>&1; set -o pipefail; kubectl() {{ '{}' kubectl "$@"; }}
            printf '%s\n' silent show-error > .curlrc
            kubectl config set-context --current --namespace {}"#,
            cluster.display(),
            shell.namespace,
        );
        let (output, succeeded) = shell.send(&setup).await?;
        ensure!(succeeded, "{output}");
        Ok(shell)
    }

    /// Returns the output as a reader in the namespace `default` sees it, and whether the exit code is 0.
    pub(super) async fn run(&mut self, line: &str) -> Result<(String, bool)> {
        let line = line.replace(
            "/namespaces/default/",
            &format!("/namespaces/{}/", self.namespace),
        );
        let mut line = line.replace(PORT, &self.port);
        if let Some(forward) = line.strip_suffix(" &") {
            line = format!(
                "{forward} > .forward 2>&1 & until grep -qs Forwarding .forward; do kill -0 $! || break; sleep 0.1; done"
            );
        }
        let (output, succeeded) = self.send(&format!("{{ {line}\n}} < /dev/null")).await?;
        let output = output.replace(&self.namespace, "default");
        let output = output.replace(
            &format!("localhost:{}", self.port),
            &format!("localhost:{PORT}"),
        );
        Ok((output, succeeded))
    }

    async fn send(&mut self, script: &str) -> Result<(String, bool)> {
        let script = format!("{script}\nprintf '\\n{END}%d\\n' $?\n");
        self.input.write_all(script.as_bytes()).await?;
        let mut output = String::new();
        loop {
            let line = timeout(COMMAND_WITHIN, self.output.next_line()).await??;
            let line = line.context("bash has ended")?;
            if let Some(code) = line.strip_prefix(END) {
                return Ok((output, code == "0"));
            }
            output.extend([&line, "\n"]);
        }
    }

    pub(super) fn write(&self, name: &str, content: &str) -> Result<()> {
        Ok(fs::write(
            self.scratch.path(name),
            content.replace(MINIFLUX.0, MINIFLUX.1),
        )?)
    }

    pub(super) fn read(&self, name: &str) -> Result<String> {
        Ok(fs::read_to_string(self.scratch.path(name))?)
    }
}

impl Drop for Shell {
    /// Also ends the commands in the background.
    fn drop(&mut self) {
        let group = self
            .bash
            .id()
            .and_then(|id| Pid::from_raw(id.try_into().ok()?));
        if let Some(Err(error)) = group.map(|group| kill_process_group(group, Signal::KILL)) {
            eprintln!("failed to end bash: {error}");
        }
    }
}
