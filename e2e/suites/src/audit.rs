//! The API server's audit log, which records every write.

use std::{io::SeekFrom, path::PathBuf};

use anyhow::{Context as _, Result, ensure};
use jiff::{SignedDuration, Timestamp};
use serde::Deserialize;
use tokio::{
    fs::File,
    io::{AsyncBufReadExt as _, AsyncSeekExt as _, BufReader, Lines},
};

use crate::{Operator, TestNamespace, WAIT_MAX, eventually};

/// Bytes from the end of the log that are read first, some thousand writes. Most tests ask for less
/// than the last minute.
const WINDOW: u64 = 4 << 20;
/// Requests that end at the same time are logged in any order.
const DISORDER: SignedDuration = SignedDuration::from_secs(5);
/// The operator has finished its work when it has written nothing for this time. It is longer than
/// its delays between two steps.
const SETTLED_AFTER: SignedDuration = SignedDuration::from_secs(8);

/// Log file of the API server.
#[derive(Clone, Debug)]
pub struct AuditLog {
    file: PathBuf,
}

/// A request that writes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Write {
    pub at: Timestamp,
    pub user: String,
    pub verb: String,
    pub resource: String,
    pub subresource: String,
    /// Empty for objects without a namespace.
    pub namespace: String,
    pub name: String,
    /// Status code of the response.
    pub code: u16,
}

impl Write {
    /// Whether the API server has accepted it. The log also has refused requests, such as one with
    /// an outdated resource version, which the operator then sends again.
    #[must_use]
    pub fn is_accepted(&self) -> bool {
        (200..300).contains(&self.code)
    }
}

impl AuditLog {
    pub(crate) fn at(file: PathBuf) -> Self {
        Self { file }
    }

    /// Writes of one user since a time, in the order of the log.
    ///
    /// # Errors
    /// When the log cannot be read.
    pub async fn writes_by(&self, user: &str, since: Timestamp) -> Result<Vec<Write>> {
        let start = self.offset_of(since).await?;
        let mut lines = self.lines_from(start).await?;
        let mut writes = Vec::new();
        while let Some(line) = lines.next_line().await? {
            // This is cheaper than parsing the lines about other users.
            if !line.contains(user) {
                continue;
            }
            let Ok(event) = serde_json::from_str::<Event>(&line) else {
                // The last line is being written.
                continue;
            };
            let write = Write::from(event);
            if write.user == user && write.at >= since {
                writes.push(write);
            }
        }
        Ok(writes)
    }

    /// Offset in the file before which no request is logged that came at `since` or later. Requests
    /// are logged when they end.
    async fn offset_of(&self, since: Timestamp) -> Result<u64> {
        let length = self.open().await?.metadata().await?.len();
        let mut window = WINDOW;
        while window < length {
            let start = length - window;
            let line = self.lines_from(start).await?.next_line().await?;
            let first = line.and_then(|line| serde_json::from_str::<Event>(&line).ok());
            if first.is_some_and(|first| first.stage_timestamp + DISORDER < since) {
                return Ok(start);
            }
            window *= 4;
        }
        Ok(0)
    }

    /// Whole lines after an offset.
    async fn lines_from(&self, start: u64) -> Result<Lines<BufReader<File>>> {
        let mut file = self.open().await?;
        file.seek(SeekFrom::Start(start)).await?;
        let mut lines = BufReader::new(file).lines();
        if start > 0 {
            // The first line is incomplete.
            lines.next_line().await?;
        }
        Ok(lines)
    }

    async fn open(&self) -> Result<File> {
        let file = File::open(&self.file).await;
        file.with_context(|| format!("failed to open the audit log {}", self.file.display()))
    }
}

impl TestNamespace {
    /// Writes of the operator in this namespace since a time.
    ///
    /// # Errors
    /// When the operator does not run, or the log cannot be read.
    pub async fn operator_writes(&self, since: Timestamp) -> Result<Vec<Write>> {
        let user = Operator::of(&self.cluster).user().await?;
        let mut writes = self.cluster.audit_log().writes_by(&user, since).await?;
        writes.retain(|write| write.namespace == self.name());
        Ok(writes)
    }

    /// Waits until the operator has written nothing in this namespace for some seconds.
    ///
    /// # Errors
    /// When it still writes after [`WAIT_MAX`].
    pub async fn settled(&self) -> Result<()> {
        let began = Timestamp::now();
        eventually(WAIT_MAX, "the operator has finished", async || {
            let last = self.operator_writes(began).await?.pop();
            let since = last.as_ref().map_or(began, |write| write.at);
            ensure!(
                since.duration_until(Timestamp::now()) > SETTLED_AFTER,
                "it still writes: {last:?}"
            );
            Ok(())
        })
        .await
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Event {
    user: User,
    verb: String,
    object_ref: Option<ObjectRef>,
    response_status: Option<ResponseStatus>,
    request_received_timestamp: Timestamp,
    /// When the request ended.
    stage_timestamp: Timestamp,
}

#[derive(Deserialize)]
struct User {
    username: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ObjectRef {
    resource: String,
    subresource: String,
    namespace: String,
    name: String,
}

#[derive(Deserialize)]
struct ResponseStatus {
    code: Option<u16>,
}

impl From<Event> for Write {
    fn from(event: Event) -> Self {
        let object = event.object_ref.unwrap_or_default();
        let code = event.response_status.and_then(|status| status.code);
        Self {
            at: event.request_received_timestamp,
            user: event.user.username,
            verb: event.verb,
            resource: object.resource,
            subresource: object.subresource,
            namespace: object.namespace,
            name: object.name,
            code: code.unwrap_or(0),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(user: &str, at: Timestamp) -> String {
        let at = at.to_string();
        serde_json::json!({
            "kind": "Event", "apiVersion": "audit.k8s.io/v1", "level": "Metadata",
            "stage": "ResponseComplete", "verb": "patch", "user": {"username": user},
            "objectRef": {
                "resource": "deployments", "namespace": "test", "name": "web",
                "apiGroup": "apps", "apiVersion": "v1",
            },
            "responseStatus": {"metadata": {}, "code": 200},
            "requestReceivedTimestamp": at, "stageTimestamp": at,
        })
        .to_string()
    }

    #[tokio::test]
    async fn the_latest_writes_of_one_user_are_found_at_the_end_of_a_long_log() {
        let began: Timestamp = "2026-11-22T12:00:00.123456Z".parse().unwrap();
        let file = std::env::temp_dir().join(format!("orlop-audit-{}", std::process::id()));
        let lines = (0..30_000).map(|second| {
            let user = if second % 2 == 0 {
                "operator"
            } else {
                "developer"
            };
            line(user, began + SignedDuration::from_secs(second)) + "\n"
        });
        std::fs::write(&file, lines.collect::<String>()).unwrap();
        assert!(std::fs::metadata(&file).unwrap().len() > 2 * WINDOW);

        let log = AuditLog::at(file.clone());
        let since = began + SignedDuration::from_secs(29_990);
        assert!(log.offset_of(since).await.unwrap() > 0);
        let writes = log.writes_by("operator", since).await.unwrap();
        let all = log.writes_by("operator", began).await.unwrap();
        std::fs::remove_file(&file).unwrap();

        assert_eq!((writes.len(), all.len()), (5, 15_000));
        let write = &writes[0];
        assert_eq!((write.at, write.code), (since, 200));
        assert_eq!(
            [&write.verb, &write.resource, &write.namespace, &write.name],
            ["patch", "deployments", "test", "web"]
        );
    }
}
