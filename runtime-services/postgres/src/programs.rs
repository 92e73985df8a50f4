//! Starts and stops other programs.

use std::{
    ffi::OsStr,
    path::Path,
    process::{Output, Stdio},
    time::Duration,
};

use anyhow::{Context as _, Result, bail, ensure};
use rustix::process::{Pid, Signal, kill_process};
use tokio::{
    process::{Child, Command},
    time::sleep,
};

use crate::{account, pgbackrest};

/// Pause before a server that has ended is started again.
const RESTART_PAUSE: Duration = Duration::from_secs(2);

/// A program that ends with its handle. PostgreSQL calls pgBackRest, so all get its configuration.
pub(crate) fn command(program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command.env("PGBACKREST_CONFIG", pgbackrest::CONFIG_FILE);
    command.envs(account::variables());
    command.stdin(Stdio::null()).kill_on_drop(true);
    command
}

pub(crate) fn postgres(data: &Path, config_file: &str) -> Command {
    let mut command = command("postgres");
    command.arg("-D").arg(data);
    command.arg(format!("--config_file={config_file}"));
    command
}

pub(crate) fn spawn(command: &mut Command) -> Result<Child> {
    command.spawn().with_context(|| not_started(command))
}

/// Runs a program to its end, whatever its exit code.
pub(crate) async fn output(command: &mut Command) -> Result<Output> {
    let output = command.output().await;
    output.with_context(|| not_started(command))
}

/// Runs a program to its end.
///
/// # Errors
/// The program's own [sentence](cause) about its failure.
pub(crate) async fn run(command: &mut Command) -> Result<Output> {
    let output = output(command).await?;
    if !output.status.success() {
        let log = String::from_utf8_lossy(&output.stderr);
        tracing::warn!(program = %name(command), %log, "a program has failed");
        match cause(&log) {
            Some(cause) => bail!("{cause}"),
            None => bail!("{} ended with {}", name(command), output.status),
        }
    }
    Ok(output)
}

/// The first error in a log of PostgreSQL or pgBackRest, without its time and its process.
pub(crate) fn cause(log: &str) -> Option<&str> {
    let mut lines = log.lines();
    let error = lines.find_map(|line| {
        let mut levels = ["FATAL: ", "PANIC: ", "ERROR: ", "error: "].into_iter();
        levels.find_map(|level| Some(line.split_once(level)?.1))
    })?;
    Some(error.trim().trim_end_matches([':', '.']))
}

/// Runs a server that no other program depends on, and starts it again when it ends.
///
/// # Errors
/// The image does not have the program.
pub(crate) async fn keep_running(mut command: Command) -> Result<!> {
    loop {
        let status = spawn(&mut command)?.wait().await?;
        tracing::warn!(program = %name(&command), %status, "a server has ended and starts again");
        sleep(RESTART_PAUSE).await;
    }
}

/// Sends a signal and waits for the end of the program.
pub(crate) async fn stop(child: &mut Child, signal: Signal) -> Result<()> {
    if let Some(pid) = child.id().and_then(|id| Pid::from_raw(id.cast_signed())) {
        kill_process(pid, signal).context("failed to send the stop signal")?;
    }
    let status = child.wait().await?;
    ensure!(status.success(), "the server has stopped with {status}");
    Ok(())
}

fn name(command: &Command) -> String {
    command.as_std().get_program().display().to_string()
}

fn not_started(command: &Command) -> String {
    format!(
        "failed to start {}, which the image must have",
        name(command)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_cause_has_nothing_that_changes_between_two_attempts() {
        for (log, expected) in [
            (
                "12:00:01 [7] LOG:  starting\n12:00:02 [7] FATAL:  no space left\n",
                Some("no space left"),
            ),
            (
                "ERROR: [039]: HTTP request failed with 403 (Forbidden):\n   x-amz-date: 2026\n",
                Some("[039]: HTTP request failed with 403 (Forbidden)"),
            ),
            ("WARN: slow\n", None),
        ] {
            assert_eq!(cause(log), expected);
        }
    }
}
