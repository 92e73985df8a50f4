//! Other programs, which are joined by pipes.

use std::{os::unix::process::ExitStatusExt as _, process::Stdio};

use anyhow::{Context as _, Result, bail};
use tokio::{
    io::{AsyncBufReadExt as _, BufReader},
    process::{Child, ChildStderr, ChildStdin, ChildStdout, Command},
    task::JoinHandle,
};

const SIGPIPE: i32 = 13;

/// A running program. It ends with this value.
#[derive(Debug)]
pub(crate) struct Program {
    name: String,
    child: Child,
    /// The last line of its log, in which all of these programs say why they have failed.
    last_line: JoinHandle<String>,
}

impl Program {
    pub(crate) fn start(command: &mut Command, input: Stdio, output: Stdio) -> Result<Self> {
        let name = command.as_std().get_program().display().to_string();
        command.stdin(input).stdout(output).stderr(Stdio::piped());
        let started = command.kill_on_drop(true).spawn();
        let mut child = started
            .with_context(|| format!("failed to start {name}, which the image must have"))?;
        let log = child.stderr.take().context("the program has no log")?;
        Ok(Self {
            last_line: tokio::spawn(follow(name.clone(), log)),
            name,
            child,
        })
    }

    pub(crate) fn input(&mut self) -> Result<ChildStdin> {
        self.child.stdin.take().context("the program has no input")
    }

    pub(crate) fn output(&mut self) -> Result<ChildStdout> {
        self.child
            .stdout
            .take()
            .context("the program has no output")
    }

    /// The output, as the input of another program.
    pub(crate) fn pipe(&mut self) -> Result<Stdio> {
        Ok(self.output()?.try_into()?)
    }

    /// Waits for the end. A closed pipe is no error here, because the reader then has one with the cause.
    pub(crate) async fn end(mut self) -> Result<()> {
        let (status, line) = (self.child.wait().await?, self.last_line.await?);
        let has_no_reader =
            status.signal() == Some(SIGPIPE) || line.to_lowercase().contains("broken pipe");
        match status.code() {
            _ if status.success() || has_no_reader => Ok(()),
            Some(_) => bail!("{}: {}", self.name, cause(&line)),
            None => bail!(
                "{} has ended with {status}, perhaps for lack of memory",
                self.name
            ),
        }
    }
}

/// Copies the log of a program into the own one.
async fn follow(program: String, log: ChildStderr) -> String {
    let (mut lines, mut last) = (BufReader::new(log).split(b'\n'), String::new());
    while let Ok(Some(line)) = lines.next_segment().await {
        let line = String::from_utf8_lossy(&line).trim().to_owned();
        tracing::info!(program, "{line}");
        // `mongorestore` counts its documents after it has named the failure.
        if !line.is_empty() && !last.contains("Failed: ") {
            last = line;
        }
    }
    last
}

/// The line without its time and without the identifiers of a request, which differ at each attempt.
fn cause(line: &str) -> String {
    let starts = [
        "Failed: ",
        "last error was: ",
        "NOTICE: ",
        "CRITICAL: ",
        "ERROR : ",
    ];
    let rest = starts
        .iter()
        .find_map(|start| Some(line.split_once(start)?.1));
    let parts = rest.unwrap_or(line).split(", ");
    let parts = parts.filter(|it| !it.starts_with("RequestID") && !it.starts_with("HostID"));
    parts.collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn end_of(script: &str) -> Result<()> {
        let mut shell = Command::new("sh");
        Program::start(shell.args(["-c", script]), Stdio::null(), Stdio::null())?
            .end()
            .await
    }

    #[tokio::test]
    async fn a_failure_has_the_cause_and_nothing_that_differs_between_attempts() {
        for (log, expected) in [
            (
                "12:00\tFailed: no space\n12:00\t0 documents restored",
                "sh: no space",
            ),
            (
                "12:00 NOTICE: Failed to lsf: StatusCode: 403, RequestID: 7, HostID: x, denied",
                "sh: Failed to lsf: StatusCode: 403, denied",
            ),
        ] {
            let error = end_of(&format!("echo '{log}' >&2; exit 1"))
                .await
                .unwrap_err();
            assert_eq!(error.to_string(), expected);
        }
        let killed = end_of("kill -9 $$").await.unwrap_err().to_string();
        assert!(killed.contains("lack of memory"), "{killed}");
    }
}
