//! Keeps the connections to the nodes between two polls, because MongoDB logs five lines for each new one.

use std::{
    collections::HashMap,
    net::IpAddr,
    ops::{Deref, DerefMut},
    sync::{LazyLock, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use bson::doc;
use orlop_mongodb_client as client;
pub(super) use orlop_mongodb_client::Error;
use orlop_plan::{MongoDbSource, Password, ReadFailure, mongodb::PORT};
use tokio::time::Instant;

/// The nodes are polled every few seconds, so a connection that rests this long has lost its node.
const IDLE_MAX: Duration = Duration::from_secs(30);

/// Address of a node, and the certificate that was shown to it.
type Peer = (IpAddr, Password);
type Idle = HashMap<Peer, (Connection, Instant)>;

static IDLE: LazyLock<Mutex<Idle>> = LazyLock::new(Mutex::default);

pub(super) struct Connection {
    client: client::Connection,
    peer: Peer,
}

impl Connection {
    /// The connection that an earlier poll has kept, or a new one.
    pub(super) async fn to(source: &MongoDbSource, ip: IpAddr) -> Result<Self, Error> {
        let kept = idle().remove(&(ip, source.identity.clone()));
        // A node closes its connections when it restarts or leaves the replica set.
        if let Some((mut connection, _)) = kept
            && connection.send(doc! {"ping": 1}).await.is_ok()
        {
            return Ok(connection);
        }
        let identity = source.identity.reveal();
        Ok(Self {
            client: client::Connection::open((ip, PORT), &source.authority, identity).await?,
            peer: (ip, source.identity.clone()),
        })
    }

    /// Keeps it for the next poll. All its questions must have their answers.
    pub(super) fn keep(self) {
        let mut idle = idle();
        idle.retain(|_, (_, since)| since.elapsed() < IDLE_MAX);
        idle.insert(self.peer.clone(), (self, Instant::now()));
    }
}

impl Deref for Connection {
    type Target = client::Connection;

    fn deref(&self) -> &Self::Target {
        &self.client
    }
}

impl DerefMut for Connection {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.client
    }
}

fn idle() -> MutexGuard<'static, Idle> {
    // A panic cannot leave a partial change, so a poisoned lock is safe.
    IDLE.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) fn failure(error: Error) -> ReadFailure {
    match error {
        Error::Connection(_) => ReadFailure::Unreachable(error.to_string()),
        // MongoDB's messages contain figures, which would change the status.
        Error::Refused { name, .. } if name == "AuthenticationFailed" || name == "Unauthorized" => {
            ReadFailure::CredentialsRefused(name)
        }
        Error::Refused { name, .. } => ReadFailure::Failed(name),
        Error::Invalid(_) => ReadFailure::Failed(error.to_string()),
    }
}
