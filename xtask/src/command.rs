//! Runs other programs, each with a time limit and with its output in the error.

use std::io::{Read, Write};
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, bail};

use crate::{parallel, process_tree};

/// Runs a program and returns its standard output.
///
/// # Errors
/// It cannot be started, fails (the error contains its standard error) or takes longer than `limit`
/// (it is killed then).
pub(crate) fn output(command: &mut Command, limit: Duration) -> anyhow::Result<String> {
    output_with_input(command, "", limit)
}

/// As [`output`], with `input` on standard input.
pub(crate) fn output_with_input(
    command: &mut Command,
    input: &str,
    limit: Duration,
) -> anyhow::Result<String> {
    String::from_utf8(bytes(command, input, limit)?)
        .with_context(|| format!("{} printed binary data", describe(command)))
}

/// As [`output_with_input`], for output that is not text.
pub(crate) fn bytes(
    command: &mut Command,
    input: &str,
    limit: Duration,
) -> anyhow::Result<Vec<u8>> {
    let name = describe(command);
    let child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .with_context(|| format!("failed to start {name}"))?;
    let output = collect(child, input, limit).with_context(|| format!("failed to run {name}"))?;
    if !output.status.success() {
        let errors = without_credentials(&String::from_utf8_lossy(&output.stderr));
        bail!("{name} failed ({}): {}", output.status, errors.trim());
    }
    Ok(output.stdout)
}

/// As [`output`], without the output.
pub(crate) fn run(command: &mut Command, limit: Duration) -> anyhow::Result<()> {
    output(command, limit).map(drop)
}

/// Runs a program that prints to the terminal.
///
/// # Errors
/// It cannot be started, fails or takes longer than `limit` (it is killed then).
pub(crate) fn run_visibly(command: &mut Command, limit: Duration) -> anyhow::Result<()> {
    let name = describe(command);
    let mut child = command
        .spawn()
        .with_context(|| format!("failed to start {name}"))?;
    let status = wait(&mut child, limit).with_context(|| format!("failed to run {name}"))?;
    if !status.success() {
        bail!("{name} failed ({status})");
    }
    Ok(())
}

/// Calls `done` until it returns true, for at most `limit`.
///
/// # Errors
/// `what` did not happen in time. The error contains the last error of `done`.
pub(crate) fn wait_until(
    what: &str,
    limit: Duration,
    mut done: impl FnMut() -> anyhow::Result<bool>,
) -> anyhow::Result<()> {
    const INTERVAL: Duration = Duration::from_millis(150);
    let deadline = Instant::now() + limit;
    loop {
        let answer = done();
        if matches!(answer, Ok(true)) {
            return Ok(());
        }
        if parallel::has_failed() {
            bail!("another step has failed before {what}");
        }
        if Instant::now() >= deadline {
            let late = format!("{what} did not happen within {} s", limit.as_secs());
            return answer
                .map(drop)
                .context(late.clone())
                .and_then(|()| bail!(late));
        }
        std::thread::sleep(INTERVAL);
    }
}

fn collect(mut child: Child, input: &str, limit: Duration) -> anyhow::Result<Output> {
    let (stdin, stdout, stderr) = (child.stdin.take(), child.stdout.take(), child.stderr.take());
    std::thread::scope(|scope| {
        // Each pipe has a thread of its own, so that a full pipe never blocks another one.
        scope.spawn(move || stdin.map(|mut pipe| pipe.write_all(input.as_bytes())));
        let stdout = scope.spawn(move || read_all(stdout));
        let stderr = scope.spawn(move || read_all(stderr));
        let status = wait(&mut child, limit)?;
        let read = |pipe: std::thread::ScopedJoinHandle<'_, std::io::Result<Vec<u8>>>| {
            pipe.join()
                .unwrap_or_else(|_| Err(std::io::Error::other("the reading thread has panicked")))
        };
        Ok(Output {
            status,
            stdout: read(stdout)?,
            stderr: read(stderr)?,
        })
    })
}

fn wait(child: &mut Child, limit: Duration) -> anyhow::Result<ExitStatus> {
    /// The interval is a hundredth of the elapsed time, within these limits.
    const INTERVAL: (Duration, Duration) = (Duration::from_millis(5), Duration::from_millis(100));
    let started = Instant::now();
    let deadline = started + limit;
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(status);
        }
        if parallel::has_failed() {
            process_tree::kill(child)?;
            bail!("it was killed because another step has failed");
        }
        if Instant::now() >= deadline {
            process_tree::kill(child)?;
            bail!(
                "it did not finish within {} s and was killed",
                limit.as_secs()
            );
        }
        std::thread::sleep((started.elapsed() / 100).clamp(INTERVAL.0, INTERVAL.1));
    }
}

fn read_all(pipe: Option<impl Read>) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if let Some(mut pipe) = pipe {
        pipe.read_to_end(&mut bytes)?;
    }
    Ok(bytes)
}

fn describe(command: &Command) -> String {
    /// Enough to recognise the command.
    const WORDS: usize = 8;
    let words = std::iter::once(command.get_program()).chain(command.get_args());
    let shown: Vec<_> = words
        .take(WORDS)
        .map(|word| word.to_string_lossy())
        .collect();
    format!("`{}`", without_credentials(&shown.join(" ")))
}

/// Replaces the user and the password of each URL. apt prints those of a mirror in its errors.
fn without_credentials(text: &str) -> String {
    let mut parts = text.split("://");
    let mut masked = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let authority = part
            .split(|it: char| it == '/' || it.is_whitespace())
            .next();
        let at = authority.and_then(|authority| authority.rfind('@'));
        masked.push_str(if at.is_some() { "://***" } else { "://" });
        masked.push_str(&part[at.unwrap_or(0)..]);
    }
    masked
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_secs(20);

    fn shell(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        command
    }

    #[test]
    fn a_program_gets_the_input_and_its_output_is_returned() {
        assert_eq!(
            output_with_input(&mut shell("tr a-z A-Z"), "words", LIMIT).unwrap(),
            "WORDS"
        );
    }

    #[test]
    fn the_error_contains_what_the_program_printed() {
        let error = run(&mut shell("echo no such thing >&2; exit 3"), LIMIT).unwrap_err();
        let text = format!("{error:#}");
        assert!(
            text.contains("no such thing") && text.contains('3'),
            "{text}"
        );
    }

    #[test]
    fn the_error_contains_no_credentials_of_a_url() {
        let script = |login: &str| {
            let urls = format!("http://{login}@a.example/b@v1 http://c.example d@e");
            (format!("echo {urls} >&2; exit 1"), urls)
        };
        let (shown, printed) = script("***");
        for login in ["user:password", "token", "user@team:pä%2Fss"] {
            let error = run(&mut shell(&script(login).0), LIMIT).unwrap_err();
            let expected = format!("`sh -c {shown}` failed (exit status: 1): {printed}");
            assert_eq!(error.to_string(), expected);
        }
    }

    #[test]
    fn a_program_that_exceeds_its_limit_is_killed() {
        let error = run(&mut shell("exec sleep 60"), Duration::from_millis(50)).unwrap_err();
        assert!(format!("{error:#}").contains("was killed"), "{error:#}");
    }

    #[test]
    fn waiting_ends_with_the_last_error() {
        let error =
            wait_until("the start", Duration::ZERO, || bail!("no such server")).unwrap_err();
        let text = format!("{error:#}");
        assert!(
            text.contains("the start did not happen") && text.contains("no such server"),
            "{text}"
        );
        assert!(wait_until("the start", Duration::ZERO, || Ok(true)).is_ok());
    }
}
