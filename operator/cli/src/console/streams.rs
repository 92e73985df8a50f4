//! Connects the input and the output of `orlop run` with its container.
//!
//! A connection to a container lacks what it has printed before, which is everything for a short command. So the
//! output comes from the container's log. Only a terminal continues with the connection, because the log has no
//! prompt before its line is complete.

use std::{
    io::{Read as _, Write as _},
    pin::pin,
};

use anyhow::{Context as _, anyhow};
use futures::{AsyncReadExt as _, SinkExt as _, channel::mpsc::Sender};
use kube::api::{AttachParams, AttachedProcess, LogParams, TerminalSize};
use rustix::termios::{self, OptionalActions, Termios};
use tokio::{
    io::{AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _},
    signal::unix::{SignalKind, signal},
    sync::mpsc,
};

use super::Console;
use crate::{Failure, forward::step};

const CHUNK_BYTES: usize = 16 << 10;

/// What the log has made of the output. It drops a carriage return before a line feed, and mixes both
/// outputs. That is harmless for text, but destroys an archive or a dump.
#[derive(PartialEq, Eq)]
pub(super) enum Output {
    Text,
    /// It has a zero byte, so it is no text.
    Damaged,
}

/// Returns at the end of the output.
pub(super) async fn connect(console: &Console) -> anyhow::Result<Output> {
    let is_terminal = console.has_terminal;
    let streams = AttachParams::default()
        .stdin(true)
        .stdout(is_terminal)
        .stderr(false)
        .tty(is_terminal);
    let streams = streams
        .container(&console.container)
        .max_stdin_buf_size(CHUNK_BYTES);
    let mut attached = match step(
        "attach to the pod",
        console.pods.attach(&console.name, &streams),
    )
    .await
    {
        Ok(attached) => attached,
        Err(error) => {
            // That is no failure if the command has already ended.
            console
                .wait_for("end", super::END_MAX, |state, _| state.terminated)
                .await
                .context(error)?;
            return print_log(console, false).await;
        }
    };
    let (command, status) = attached
        .stdin()
        .zip(attached.take_status())
        .context("failed to get the input of the command")?;
    let input = async {
        tokio::select! {
            sent = send_input(command) => sent,
            // Only the missing status tells a lost connection from the end of the command.
            None = status => Err(anyhow!("failed to send all input, because the connection was lost")),
        }
    };
    let output = async {
        if is_terminal {
            show_terminal(console, &mut attached)
                .await
                .map(|()| Output::Text)
        } else {
            print_log(console, true).await
        }
    };
    tokio::select! {
        Err(error) = input => Err(error),
        ended = output => ended,
    }
}

async fn print_log(console: &Console, follow: bool) -> anyhow::Result<Output> {
    let parameters = LogParams {
        container: Some(console.container.clone()),
        follow,
        ..LogParams::default()
    };
    let mut log = pin!(
        step(
            "read the output",
            console.pods.log_stream(&console.name, &parameters)
        )
        .await?
    );
    let mut is_binary = false;
    print(async |chunk| {
        let length = log.read(chunk).await?;
        is_binary |= chunk[..length].contains(&0);
        Ok(length)
    })
    .await?;
    Ok(if is_binary && !console.has_terminal {
        Output::Damaged
    } else {
        Output::Text
    })
}

async fn show_terminal(console: &Console, attached: &mut AttachedProcess) -> anyhow::Result<()> {
    let (mut output, sizes) = attached
        .stdout()
        .zip(attached.terminal_size())
        .context("failed to get a terminal")?;
    eprintln!(
        "connected to the pod {}; press Enter if no prompt appears",
        console.name
    );
    print_log(console, false).await?;
    let _raw = RawMode::enter().context("failed to set up the terminal")?;
    tokio::select! {
        Err(error) = send_sizes(sizes) => Err(error),
        ended = print(async |chunk| output.read(chunk).await) => ended,
    }
}

async fn print(
    mut read: impl AsyncFnMut(&mut [u8]) -> std::io::Result<usize>,
) -> anyhow::Result<()> {
    let (mut chunk, mut stdout) = (vec![0; CHUNK_BYTES], std::io::stdout());
    loop {
        match read(&mut chunk)
            .await
            .context("failed to read the output")?
        {
            0 => return Ok(()),
            length => stdout
                .write_all(&chunk[..length])
                .and_then(|()| stdout.flush())
                .context("failed to print")?,
        }
    }
}

/// The end of this program's input closes that of the command.
async fn send_input(mut command: impl AsyncWrite + Unpin) -> anyhow::Result<()> {
    let (sender, mut chunks) = mpsc::channel(1);
    // A read cannot be cancelled, and the runtime would wait for one of its own threads.
    std::thread::spawn(move || {
        loop {
            let mut chunk = vec![0; CHUNK_BYTES];
            let read = std::io::stdin()
                .read(&mut chunk)
                .map(|length| chunk[..length].to_vec());
            if read.as_ref().is_ok_and(Vec::is_empty) || sender.blocking_send(read).is_err() {
                break;
            }
        }
    });
    while let Some(chunk) = chunks.recv().await {
        command
            .write_all(&chunk.context("failed to read the input")?)
            .await?;
    }
    // The library does not notice that its stream is dropped.
    Ok(command.shutdown().await?)
}

async fn send_sizes(mut sizes: Sender<TerminalSize>) -> anyhow::Result<()> {
    let mut changes = signal(SignalKind::window_change())?;
    loop {
        let size = termios::tcgetwinsize(std::io::stdout())
            .context("failed to read the size of the terminal")?;
        // The channel closes when the command ends.
        if sizes
            .send(TerminalSize {
                width: size.ws_col,
                height: size.ws_row,
            })
            .await
            .is_err()
        {
            return Ok(());
        }
        changes.recv().await;
    }
}

/// While it exists, each key goes to the command at once, also Ctrl-C.
struct RawMode {
    before: Termios,
}

impl RawMode {
    fn enter() -> std::io::Result<Self> {
        let before = termios::tcgetattr(std::io::stdin())?;
        let mut raw = before.clone();
        raw.make_raw();
        termios::tcsetattr(std::io::stdin(), OptionalActions::Now, &raw)?;
        Ok(Self { before })
    }
}

impl Drop for RawMode {
    fn drop(&mut self) {
        let restored = termios::tcsetattr(std::io::stdin(), OptionalActions::Now, &self.before);
        if let Err(error) = restored.context("failed to restore the terminal") {
            Failure::warn(&error);
        }
    }
}
