//! The log of one container, and how much of it was shown.

use std::pin::pin;

use anyhow::Context as _;
use futures::{AsyncBufRead, AsyncBufReadExt as _, AsyncReadExt as _};
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Pod;
use kube::{Api, ResourceExt as _, api::LogParams};
use tokio::time::timeout;

use crate::{Failure, cluster::Cluster, forward::STEP_TIMEOUT, output, terminal::printable};

/// A longer line is shown in pieces.
const LINE_BYTES_MAX: u64 = 1 << 20;

#[derive(Default)]
pub(super) struct ContainerLog {
    pod: String,
    container: String,
    /// The beginning of each line: the pod, and the container unless it is the main one.
    origin: String,
    /// ID of the container's last run, if that has ended.
    ended_run: Option<String>,
    progress: Progress,
}

#[derive(Default)]
struct Progress {
    /// Time of the newest line that was read.
    last: Option<Timestamp>,
    /// Limit of the earlier lines, until a request with it has succeeded.
    tail: Option<i64>,
    /// ID of the run that was read to its end.
    complete_run: Option<String>,
    /// Whether the last request has failed, so that the user already has a warning.
    has_failed: bool,
}

pub(super) struct Line {
    pub(super) time: Timestamp,
    text: String,
}

impl ContainerLog {
    /// The logs of the containers that have started.
    pub(super) fn of_pod(pod: &Pod) -> Vec<Self> {
        let main = pod.spec.as_ref().and_then(|spec| spec.containers.first());
        let lists = pod
            .status
            .iter()
            .flat_map(|status| [&status.init_container_statuses, &status.container_statuses]);
        let logs = lists.flatten().flatten().filter_map(|status| {
            let (run, name) = (status.container_id.clone()?, pod.name_any());
            let is_main = main.is_some_and(|main| main.name == status.name);
            Some(Self {
                origin: if is_main {
                    name.clone()
                } else {
                    format!("{name}/{}", status.name)
                },
                pod: name,
                container: status.name.clone(),
                ended_run: status.state.as_ref()?.running.is_none().then_some(run),
                progress: Progress::default(),
            })
        });
        logs.collect()
    }

    pub(super) fn key(&self) -> String {
        self.origin.clone()
    }

    /// Takes over the progress from the last list of the pods.
    pub(super) fn continue_after(&mut self, earlier: Option<Self>) {
        self.progress = earlier.unwrap_or_default().progress;
    }

    /// Whether there will be no further line before the container starts again.
    pub(super) fn is_complete(&self) -> bool {
        self.ended_run.is_some() && self.ended_run == self.progress.complete_run
    }

    /// Prints new lines until the container or the connection ends. Fails only if nobody reads them any more.
    pub(super) async fn follow(
        mut self,
        cluster: Cluster,
        timestamps: bool,
    ) -> anyhow::Result<Self> {
        // The API takes whole seconds, and the client would round up.
        let since_time = self
            .progress
            .last
            .map(|last| Timestamp::from_second(last.as_second()))
            .transpose()?;
        let parameters = LogParams {
            follow: true,
            since_time,
            tail_lines: self.progress.tail.filter(|_| since_time.is_none()),
            ..LogParams::default()
        };
        let result = self
            .read(parameters, &cluster, |line| {
                output::print(&line.text(timestamps))
            })
            .await;
        let had_failed = std::mem::replace(&mut self.progress.has_failed, result.is_err());
        match result {
            Err(error) if output::is_closed(&error) => return Err(error),
            Err(error) if !had_failed => Failure::warn(&error),
            _ => (),
        }
        Ok(self)
    }

    pub(super) async fn read(
        &mut self,
        parameters: LogParams,
        cluster: &Cluster,
        show: impl FnMut(Line) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let parameters = LogParams {
            container: Some(self.container.clone()),
            timestamps: true,
            ..parameters
        };
        let (pods, pod) = (
            Api::<Pod>::namespaced(cluster.client(), cluster.namespace()),
            self.pod.clone(),
        );
        self.progress.tail = parameters.tail_lines;
        let read = match timeout(STEP_TIMEOUT, pods.log_stream(&pod, &parameters)).await {
            Ok(Ok(body)) => self.read_lines(body, show).await,
            // The pod was deleted after it was listed.
            Ok(Err(kube::Error::Api(status))) if status.code == 404 => Ok(()),
            Ok(Err(error)) => Err(error.into()),
            Err(late) => Err(late.into()),
        };
        read.with_context(|| format!("failed to read the log of {}", self.origin))?;
        self.progress.tail = None;
        self.progress.complete_run.clone_from(&self.ended_run);
        Ok(())
    }

    /// Skips the lines that an earlier request has shown. The kubelet starts each with its time and a space.
    async fn read_lines(
        &mut self,
        body: impl AsyncBufRead,
        mut show: impl FnMut(Line) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let (mut body, mut bytes) = (pin!(body), Vec::new());
        let (shown_until, mut time) = (self.progress.last, Timestamp::UNIX_EPOCH);
        while body
            .as_mut()
            .take(LINE_BYTES_MAX)
            .read_until(b'\n', &mut bytes)
            .await?
            > 0
        {
            let line = String::from_utf8_lossy(&bytes);
            let timed = line
                .split_once(' ')
                .and_then(|(time, text)| Some((time.parse().ok()?, text)));
            // The further pieces of a long line have the time of the first one.
            let (own_time, text) = timed.unwrap_or((time, &line));
            time = own_time;
            if Some(time) > shown_until {
                show(Line {
                    time,
                    text: format!("{} {}", self.origin, plain(text)),
                })?;
                self.progress.last = self.progress.last.max(Some(time));
            }
            bytes.clear();
        }
        Ok(())
    }
}

impl Line {
    pub(super) fn text(&self, has_time: bool) -> String {
        let Self { time, text } = self;
        if has_time {
            format!("{time:.3} {text}\n")
        } else {
            format!("{text}\n")
        }
    }
}

/// A line without its colours, which cannot control the terminal. It keeps the tabs of stack traces.
fn plain(line: &str) -> String {
    const START: &str = "\x1b[";
    let mut parts = line.trim_end_matches(['\n', '\r']).split(START);
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let after_numbers = part
            .trim_start_matches(|character: char| character.is_ascii_digit() || character == ';');
        match after_numbers.strip_prefix('m') {
            Some(after_colour) => text.push_str(after_colour),
            None => text.extend([START, part]),
        }
    }
    text.split('\t')
        .map(printable)
        .collect::<Vec<_>>()
        .join("\t")
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn read(log: &mut ContainerLog, body: &[u8]) -> Vec<String> {
        let mut lines = Vec::new();
        let collect = |line: Line| {
            lines.push(line.text.trim().to_owned());
            Ok(())
        };
        log.read_lines(body, collect).await.unwrap();
        lines
    }

    #[tokio::test]
    async fn a_second_request_shows_only_the_new_lines() {
        let mut log = ContainerLog::default();
        let first = b"2026-01-01T00:00:00.1Z one\n2026-01-01T00:00:00.1Z two \xff\n";
        assert_eq!(read(&mut log, first).await, ["one", "two \u{fffd}"]);
        let second = [&first[..], b"2026-01-01T00:00:00.2Z three"].concat();
        assert_eq!(read(&mut log, &second).await, ["three"]);
    }

    #[tokio::test]
    async fn a_very_long_line_is_shown_whole_in_pieces() {
        let text = "x".repeat(3 << 19);
        let pieces = read(
            &mut ContainerLog::default(),
            format!("2026-01-01T00:00:00Z {text}\n").as_bytes(),
        )
        .await;
        assert!(pieces.len() == 2 && pieces.concat() == text);
    }

    #[test]
    fn colours_are_removed_and_other_controls_are_escaped() {
        assert_eq!(
            plain("\t\x1b[1;31mfailed\x1b[0m \x1b[2J\rok\r\n"),
            "\tfailed \\u{1b}[2J\\rok"
        );
    }
}
