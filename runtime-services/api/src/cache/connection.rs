//! Connection to one cache server or to a cluster, with timeouts and a circuit breaker.
//!
//! The monitor checks the connection four times a second, so that a lost one is replaced after a
//! second.

use std::{
    collections::HashSet,
    sync::{
        PoisonError, RwLock,
        atomic::{AtomicBool, AtomicU32, Ordering},
    },
    time::Duration,
};

use orlop_contract::cache::cluster_nodes;
use redis::{
    Cmd, ErrorKind, RedisError, ServerErrorKind, Value,
    aio::{ConnectionLike as _, MultiplexedConnection},
    cluster_async::ClusterConnection,
    cluster_routing::{MultipleNodeRoutingInfo, RoutingInfo, SingleNodeRoutingInfo},
};
use thiserror::Error;
use tokio::time::timeout;

use super::address::Address;

/// Number of consecutive failed commands after which no command is sent until a check succeeds. So
/// a slow cache delays only a few requests.
const FAILURES_MAX: u32 = 5;
/// Number of consecutive failed checks after which a new connection is opened, which also resolves
/// the names again. The client follows moved slots by itself, but not a cluster whose addresses
/// have all changed.
const FAILED_CHECKS_MAX: u32 = 4;
/// Number of consecutive failed checks after which no command is sent.
const FAILED_CHECKS_SUSPEND: u32 = 2;
/// Timeout of a check. A later answer would extend the lease only a little.
const CHECK: Duration = Duration::from_millis(250);

/// Reason why a command has no reply.
#[derive(Debug, Error)]
pub(crate) enum CallError {
    /// The server does not know the script of the epoch, so it may have lost writes.
    #[error("the cache does not know the script of this epoch")]
    UnknownScript,
    #[error("no command is sent until the cache answers checks")]
    Suspended,
    #[error("the cache did not answer in time")]
    Timeout,
    #[error("the command failed")]
    Failed(#[source] RedisError),
    #[error("the reply of the cache is not valid")]
    InvalidReply,
}

/// Connection of this process, which all requests share.
#[derive(Debug)]
pub(crate) struct Connection {
    address: Address,
    client: RwLock<Option<Client>>,
    is_usable: AtomicBool,
    failures: AtomicU32,
    failed_checks: AtomicU32,
    is_outage_logged: AtomicBool,
}

#[derive(Clone)]
pub(super) enum Client {
    Single(MultiplexedConnection),
    Cluster(ClusterConnection),
}

impl Connection {
    pub(crate) fn new(address: Address) -> Self {
        Self {
            address,
            client: RwLock::new(None),
            is_usable: AtomicBool::new(false),
            failures: AtomicU32::new(0),
            failed_checks: AtomicU32::new(0),
            is_outage_logged: AtomicBool::new(false),
        }
    }

    /// Whether commands are sent.
    pub(super) fn is_usable(&self) -> bool {
        self.is_usable.load(Ordering::Acquire)
    }

    /// Sends one command for one key.
    pub(crate) async fn call(&self, command: Cmd, deadline: Duration) -> Result<Value, CallError> {
        if !self.is_usable() {
            return Err(CallError::Suspended);
        }
        let mut client = self.client().ok_or(CallError::Suspended)?;
        let result = match timeout(deadline, client.send(&command)).await {
            Ok(Ok(value)) => Ok(value),
            Ok(Err(error)) => Err(classify(error)),
            Err(_) => Err(CallError::Timeout),
        };
        self.count(&result);
        result
    }

    /// Checks that every primary answers and is still a primary. Opens the connection if there is
    /// none. Commands are sent after the first successful check.
    pub(crate) async fn check(&self) -> Result<Roles, CallError> {
        let result = match self.client() {
            Some(_) => self.roles().await,
            None => match self.connect().await {
                Ok(_) => self.roles().await,
                Err(error) => Err(error),
            },
        };
        if let Err(error) = &result {
            let failed = self.failed_checks.fetch_add(1, Ordering::AcqRel) + 1;
            if failed >= FAILED_CHECKS_SUSPEND {
                self.suspend(error);
            }
            if failed >= FAILED_CHECKS_MAX {
                self.failed_checks.store(0, Ordering::Release);
                self.replace(None);
            }
        } else {
            self.failed_checks.store(0, Ordering::Release);
            self.failures.store(0, Ordering::Release);
            self.is_outage_logged.store(false, Ordering::Release);
            if !self.is_usable.swap(true, Ordering::AcqRel) {
                tracing::info!("the cache is available");
            }
        }
        let roles = Roles::of(&result?);
        if roles == Roles::NotAllPrimaries {
            // The client learns the new owner of a slot only by a command for it, and no command is
            // sent while the cache is disabled.
            self.replace(None);
        }
        Ok(roles)
    }

    /// Opens a new connection and sends a command to every primary. Returns whether these were all
    /// primaries of the cluster.
    pub(super) async fn prepare(&self, command: Cmd) -> Result<bool, CallError> {
        let client = self.connect().await?;
        let primaries = timeout(CHECK, client.primaries()).await;
        let primaries = primaries
            .map_err(|_| CallError::Timeout)?
            .map_err(classify)?;
        let prepared = self.call_primaries(command).await?.len();
        let roles = self.roles().await?;
        Ok(primaries == Some(prepared)
            && prepared == roles.len()
            && Roles::of(&roles) == Roles::AllPrimaries)
    }

    /// Asks every server that the client uses as a primary for its role. In a cluster this uses a
    /// command for which an ordinary user has the permission, because `ROLE` needs an
    /// administrator.
    async fn roles(&self) -> Result<Vec<Value>, CallError> {
        let mut command = redis::cmd("ROLE");
        if let Some(Client::Cluster(_)) = self.client() {
            command = redis::cmd("CLUSTER");
            command.arg("NODES");
        }
        self.call_primaries(command).await
    }

    /// Sends a command to every primary that the client knows. Fails if one of them fails.
    async fn call_primaries(&self, command: Cmd) -> Result<Vec<Value>, CallError> {
        let client = self.client().ok_or(CallError::Suspended)?;
        let replies = async {
            match client {
                Client::Single(mut single) => {
                    let reply = single.req_packed_command(&command).await?;
                    Ok(vec![reply.extract_error()?])
                }
                Client::Cluster(mut cluster) => {
                    let primaries = MultipleNodeRoutingInfo::AllMasters;
                    let routing = RoutingInfo::MultiNode((primaries, None));
                    match cluster
                        .route_command(command, routing)
                        .await?
                        .extract_error()?
                    {
                        Value::Map(replies) => {
                            Ok(replies.into_iter().map(|(_, reply)| reply).collect())
                        }
                        reply => Ok(vec![reply]),
                    }
                }
            }
        };
        match timeout(CHECK, replies).await {
            Ok(replies) => replies.map_err(classify),
            Err(_) => Err(CallError::Timeout),
        }
    }

    fn client(&self) -> Option<Client> {
        self.client
            .read()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    async fn connect(&self) -> Result<Client, CallError> {
        let client = self.address.connect().await?;
        self.replace(Some(client.clone()));
        Ok(client)
    }

    fn replace(&self, client: Option<Client>) {
        let mut current = self.client.write().unwrap_or_else(PoisonError::into_inner);
        *current = client;
    }

    fn count(&self, result: &Result<Value, CallError>) {
        match result {
            // The server has answered.
            Ok(_) | Err(CallError::UnknownScript) => self.failures.store(0, Ordering::Release),
            Err(error) => {
                if self.failures.fetch_add(1, Ordering::AcqRel) + 1 >= FAILURES_MAX {
                    self.suspend(error);
                }
            }
        }
    }

    fn suspend(&self, error: &CallError) {
        self.is_usable.store(false, Ordering::Release);
        if !self.is_outage_logged.swap(true, Ordering::AcqRel) {
            let error = error as &dyn std::error::Error;
            tracing::warn!(
                error,
                "the cache is not available; rows are read from the database"
            );
        }
    }
}

/// Roles of the servers that the client uses as primaries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Roles {
    AllPrimaries,
    /// One server became a replica. It may miss writes when it becomes a primary again.
    NotAllPrimaries,
}

impl Roles {
    fn of(replies: &[Value]) -> Self {
        if replies.iter().all(is_primary) {
            Self::AllPrimaries
        } else {
            Self::NotAllPrimaries
        }
    }
}

impl Client {
    /// Returns the number of primaries, or `None` if some slots of a cluster have no owner.
    async fn primaries(self) -> Result<Option<usize>, RedisError> {
        let Self::Cluster(mut cluster) = self else {
            return Ok(Some(1));
        };
        let mut slots = redis::cmd("CLUSTER");
        slots.arg("SLOTS");
        let routing = RoutingInfo::SingleNode(SingleNodeRoutingInfo::Random);
        let reply = cluster.route_command(slots, routing).await?;
        let ranges: Vec<Vec<Value>> = redis::from_redis_value(reply.extract_error()?)?;
        let mut primaries = HashSet::new();
        let mut covered = 0;
        for range in ranges {
            let (first, last, primary) = parse_range(range)?;
            covered += last.saturating_sub(first) + 1;
            primaries.insert(primary);
        }
        Ok((covered == u32::from(cluster_nodes::SLOTS)).then_some(primaries.len()))
    }

    async fn send(&mut self, command: &Cmd) -> Result<Value, RedisError> {
        let value = match self {
            Self::Single(single) => single.req_packed_command(command).await?,
            Self::Cluster(cluster) => cluster.req_packed_command(command).await?,
        };
        value.extract_error()
    }
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Self::Single(_) => "Single",
            Self::Cluster(_) => "Cluster",
        })
    }
}

/// Parses a reply to `ROLE` or `CLUSTER NODES`.
pub(super) fn is_primary(reply: &Value) -> bool {
    if let Value::Array(parts) = reply {
        return matches!(parts.first(), Some(Value::BulkString(role)) if role == b"master");
    }
    let text: String = redis::from_redis_value_ref(reply).unwrap_or_default();
    let lines = cluster_nodes::parse(&text).unwrap_or_default();
    lines.iter().any(|it| it.has("myself") && it.has("master"))
}

/// Returns the first and last slot, and host and port of their primary. Further values are
/// replicas.
fn parse_range(range: Vec<Value>) -> Result<(u32, u32, (String, u16)), RedisError> {
    let mut range = range.into_iter();
    let mut next = || range.next().unwrap_or(Value::Nil);
    let (first, last, primary) = (next(), next(), next());
    let primary: Vec<Value> = redis::from_redis_value(primary)?;
    let mut primary = primary.into_iter();
    let mut part = || primary.next().unwrap_or(Value::Nil);
    let address = (
        redis::from_redis_value(part())?,
        redis::from_redis_value(part())?,
    );
    Ok((
        redis::from_redis_value(first)?,
        redis::from_redis_value(last)?,
        address,
    ))
}

fn classify(error: RedisError) -> CallError {
    if error.kind() == ErrorKind::Server(ServerErrorKind::NoScript) {
        CallError::UnknownScript
    } else {
        CallError::Failed(error)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_primary_that_became_a_replica_is_detected() {
        let role = |role: &str| Value::Array(vec![Value::BulkString(role.into())]);
        assert_eq!(Roles::of(&[role("master")]), Roles::AllPrimaries);
        assert_eq!(
            Roles::of(&[role("master"), role("slave")]),
            Roles::NotAllPrimaries
        );
        let nodes = |flags: &str| {
            let nodes = format!("a :1 master - 0 0 1 connected\nb :2 {flags} - 0 0 1 connected\n");
            Value::BulkString(nodes.into())
        };
        let (master, slave) = (nodes("myself,master"), nodes("myself,slave"));
        assert_eq!(
            Roles::of(std::slice::from_ref(&master)),
            Roles::AllPrimaries
        );
        assert_eq!(Roles::of(&[master, slave]), Roles::NotAllPrimaries);
    }
}
