//! RabbitMQ over HTTP. Definitions come from the management interface and statistics from the
//! endpoint for Prometheus.
//!
//! The management interface collects statistics only every few seconds, and its feature
//! `management_metrics_collection` is deprecated.

mod cluster;
mod definitions;
mod external;
mod metrics;

use std::{collections::BTreeSet, time::Duration};

use anyhow::{anyhow, bail};
use http::{Method, StatusCode};
use jiff::Timestamp;
use orlop_contract::queue::PROMETHEUS_PORT;
use orlop_crds::Fix;
use orlop_plan::{
    RabbitMqSource, RabbitMqTask, ReadFailure,
    broker::{
        Action, BrokerReading, Member,
        reading::{Alarm, Permission, User},
    },
};
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::{Value, json};

use self::definitions::Definitions;
use super::{Perform, Refusal};
use crate::{
    http_client::{Answer, Connection, Connections},
    pollers::{Last, Poll, Repeat},
};

/// Deadline of one poll or one command. It is longer than a loaded broker needs, and shorter than
/// the timeout of the pollers.
const DEADLINE: Duration = Duration::from_millis(2_500);
/// RabbitMQ abandons a change of members halfway when its client disconnects.
const MEMBER_DEADLINE: Duration = Duration::from_secs(20);

/// Longest quoted part of an error message of the broker.
const QUOTED_CHARS_MAX: usize = 300;

impl Poll for RabbitMqSource {
    type Kept = Connections;

    /// The scaler and the statistics of the broker have the same interval.
    const INTERVAL: Duration = Duration::from_secs(1);
    /// A cluster is read in two steps, and each may wait for a lost node.
    const TIMEOUT: Duration = Duration::from_secs(6);
    const REPEAT: Repeat = Repeat::OnceAtStart;

    /// A node whose queues are behind counts too, because `in_sync` lacks it just as it lacks a silent one.
    fn has_gone_silent(&self, _last: Option<&BrokerReading>, new: &BrokerReading) -> bool {
        let cluster = new.cluster.as_ref();
        cluster.map_or(0, |cluster| cluster.in_sync.len()) < self.nodes.len()
    }

    /// An external broker may serve others too, and refreshes its statistics only every five seconds.
    fn interval(&self) -> Duration {
        Self::INTERVAL * if self.external.is_some() { 2 } else { 1 }
    }

    async fn read(
        &self,
        kept: &mut Self::Kept,
        last: impl Last<Self::Reading>,
    ) -> Result<Self::Reading, ReadFailure> {
        let last = last().unwrap_or_default();
        let mut reading = if self.external.is_some() {
            within(external::read(self, kept)).await?
        } else if self.nodes.is_empty() {
            read(self, kept).await?
        } else {
            Box::pin(cluster::read(self, kept, &last)).await?
        };
        reading.history = last.history;
        reading.record(Timestamp::now());
        Ok(reading)
    }
}

impl Perform for RabbitMqTask {
    async fn perform(&self) -> anyhow::Result<()> {
        perform(&self.source, &self.action).await
    }
}

/// Reads the state of a broker with one node in three calls, regardless of the number of queues.
///
/// # Errors
/// A failed call. The text does not change while the cause is the same.
async fn read(source: &RabbitMqSource, kept: &Connections) -> Result<BrokerReading, ReadFailure> {
    within(async {
        let (declared, counted) = futures::join!(
            declared(source, kept, &source.host),
            counted(source, kept, &source.host, &metrics::FAMILIES)
        );
        let (mut reading, counted) = (declared?, counted?);
        for (name, statistics) in metrics::parse(&counted) {
            if let Some(queue) = reading.queues.get_mut(&name) {
                queue.statistics = statistics;
            }
        }
        Ok(reading)
    })
    .await
}

/// Sends one command. All commands are idempotent.
///
/// # Errors
/// A failed call, or the error of the broker.
async fn perform(source: &RabbitMqSource, action: &Action) -> anyhow::Result<()> {
    let deadline = match action {
        Action::AddMember(_) | Action::RemoveMember(_) => MEMBER_DEADLINE,
        _ => DEADLINE,
    };
    let (method, path, body) = request(&source.vhost, action);
    let root = source
        .external
        .as_ref()
        .map_or("", |external| &external.path);
    let sending = until(deadline, async {
        let mut connection = management(source, &source.host).await?;
        connection
            .ask(&method, &format!("{root}{path}"), body.as_ref())
            .await
    });
    let failed = |failure| anyhow!("failed to {action}: the broker {failure}");
    let answer = sending.await.map_err(failed)?;
    match answer.status {
        status if status.is_success() => Ok(()),
        StatusCode::NOT_FOUND if method == Method::DELETE => Ok(()),
        // A poll with this password has just succeeded, so 401 means that the user lacks a right.
        StatusCode::BAD_REQUEST | StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN
            if source.external.is_some() =>
        {
            let fix = "change or remove that queue, or ask the owner of the broker to allow it";
            bail!(Refusal {
                detail: format!("the broker refuses to {action}: {}", reason(&answer)),
                fix: Fix::change("spec.rabbitmq.queues", fix),
            })
        }
        _ => Err(failed(failure(&answer))),
    }
}

async fn within<T>(work: impl Future<Output = Result<T, ReadFailure>>) -> Result<T, ReadFailure> {
    until(DEADLINE, work).await
}

async fn until<T>(
    deadline: Duration,
    work: impl Future<Output = Result<T, ReadFailure>>,
) -> Result<T, ReadFailure> {
    tokio::time::timeout(deadline, work)
        .await
        .unwrap_or_else(|_| {
            let cause = format!("no answer within {} ms", deadline.as_millis());
            Err(ReadFailure::Unreachable(cause))
        })
}

/// Opens the management interface of the source, or of one of its nodes.
async fn management(source: &RabbitMqSource, host: &str) -> Result<Connection, ReadFailure> {
    let credentials = Some((source.user.as_str(), source.password.reveal()));
    match source.external.as_ref().filter(|external| external.has_tls) {
        Some(it) => {
            Connection::open_secure(host, source.port, credentials, it.authority.as_deref()).await
        }
        None => Connection::open(host, source.port, credentials).await,
    }
}

async fn get<T: DeserializeOwned>(
    connection: &mut Connection,
    path: &str,
) -> Result<T, ReadFailure> {
    parse(&connection.ask(&Method::GET, path, None).await?)
}

async fn declared(
    source: &RabbitMqSource,
    kept: &Connections,
    host: &str,
) -> Result<BrokerReading, ReadFailure> {
    let ask = |mut connection| async move {
        let definitions: Definitions = get(&mut connection, "/api/definitions").await?;
        let mut reading = definitions.reading(&source.vhost);
        let answer = connection
            .ask(&Method::GET, "/api/health/checks/alarms", None)
            .await?;
        reading.alarms = alarms(&answer)?;
        Ok((connection, reading))
    };
    kept.ask(
        (host.to_owned(), "definitions"),
        || management(source, host),
        ask,
    )
    .await
}

/// The metrics of one node, as text.
async fn counted(
    source: &RabbitMqSource,
    kept: &Connections,
    host: &str,
    families: &[&str],
) -> Result<String, ReadFailure> {
    let families: Vec<_> = families
        .iter()
        .map(|family| format!("&family={family}"))
        .collect();
    let path = &format!(
        "/metrics/detailed?vhost={}{}",
        encoded(&source.vhost),
        families.concat()
    );
    let ask = |mut connection: Connection| async move {
        let answer = connection.ask(&Method::GET, path, None).await?;
        if !answer.status.is_success() {
            return Err(failure(&answer));
        }
        Ok((
            connection,
            String::from_utf8_lossy(&answer.body).into_owned(),
        ))
    };
    let open = || Connection::open(host, PROMETHEUS_PORT, None);
    kept.ask((host.to_owned(), "metrics"), open, ask).await
}

/// The check answers 503 with a list while there are alarms.
fn alarms(answer: &Answer) -> Result<BTreeSet<Alarm>, ReadFailure> {
    #[derive(Deserialize)]
    struct Check {
        #[serde(default)]
        alarms: Vec<ActiveAlarm>,
    }
    #[derive(Deserialize)]
    struct ActiveAlarm {
        resource: String,
    }
    if answer.status.is_success() {
        return Ok(BTreeSet::new());
    }
    if answer.status != StatusCode::SERVICE_UNAVAILABLE {
        return Err(failure(answer));
    }
    let check: Check = serde_json::from_slice(&answer.body).map_err(|_| failure(answer))?;
    let known = check
        .alarms
        .iter()
        .filter_map(|alarm| match alarm.resource.as_str() {
            "disk space" => Some(Alarm::Disk),
            "memory" => Some(Alarm::Memory),
            _ => None,
        });
    Ok(known.collect())
}

fn request(vhost: &str, action: &Action) -> (Method, String, Option<Value>) {
    let vhost = encoded(vhost);
    let put = |path: String, body: Value| (Method::PUT, path, Some(body));
    match action {
        Action::PutVhost => put(
            format!("/api/vhosts/{vhost}"),
            json!({"default_queue_type": "quorum"}),
        ),
        Action::PutUser { name, user } => {
            let User {
                tags,
                password_hash,
            } = user;
            put(
                format!("/api/users/{}", encoded(name)),
                json!({
                    "tags": tags,
                    "password_hash": password_hash,
                    "hashing_algorithm": "rabbit_password_hashing_sha256",
                }),
            )
        }
        Action::PutPermission { user, permission } => {
            let Permission {
                configure,
                write,
                read,
            } = permission;
            put(
                format!("/api/permissions/{vhost}/{}", encoded(user)),
                json!({"configure": configure, "write": write, "read": read}),
            )
        }
        Action::PutPolicy { name, policy } => put(
            format!("/api/policies/{vhost}/{}", encoded(name)),
            json!(policy),
        ),
        Action::DeletePolicy { name } => (
            Method::DELETE,
            format!("/api/policies/{vhost}/{}", encoded(name)),
            None,
        ),
        Action::DeclareQueue { name } => put(
            format!("/api/queues/{vhost}/{}", encoded(name)),
            json!({"durable": true, "arguments": {"x-queue-type": "quorum"}}),
        ),
        Action::AddMember(member) => of_member(Method::POST, "add", member),
        Action::RemoveMember(member) => of_member(Method::DELETE, "delete", member),
    }
}

fn of_member(method: Method, verb: &str, member: &Member) -> (Method, String, Option<Value>) {
    let (vhost, queue) = (encoded(&member.vhost), encoded(&member.queue));
    let path = format!("/api/queues/quorum/{vhost}/{queue}/replicas/{verb}");
    (
        method,
        path,
        Some(json!({"node": format!("rabbit@{}", member.node)})),
    )
}

fn parse<T: DeserializeOwned>(answer: &Answer) -> Result<T, ReadFailure> {
    if !answer.status.is_success() {
        return Err(failure(answer));
    }
    serde_json::from_slice(&answer.body)
        .map_err(|error| ReadFailure::Failed(format!("invalid answer: {error}")))
}

fn failure(answer: &Answer) -> ReadFailure {
    if answer.status == StatusCode::UNAUTHORIZED {
        return ReadFailure::CredentialsRefused("user or password is wrong".to_owned());
    }
    ReadFailure::Failed(format!("{}: {}", answer.status, reason(answer)))
}

/// What the broker says about a failed call.
fn reason(answer: &Answer) -> String {
    let text = String::from_utf8_lossy(&answer.body);
    let reason = serde_json::from_str::<Value>(&text)
        .ok()
        .and_then(|value| Some(value.get("reason")?.as_str()?.to_owned()));
    reason
        .unwrap_or_else(|| text.into_owned())
        .chars()
        .take(QUOTED_CHARS_MAX)
        .collect()
}

/// Percent-encodes a path segment (RFC 3986, section 2.1).
fn encoded(segment: &str) -> String {
    let characters = segment.bytes().map(|byte| {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            char::from(byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    });
    characters.collect()
}

#[cfg(test)]
mod tests;
