//! Connections to one node: TLS with the certificate of the members, and commands as `OP_MSG`.
//!
//! The official driver would choose the node itself, and would be a large part of the operator's memory.

use std::{
    collections::HashMap,
    io,
    net::IpAddr,
    sync::{Arc, LazyLock, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use bson::{Document, doc};
use orlop_plan::{MongoDbSource, Password, ReadFailure, mongodb::PORT};
use rustls::{
    ClientConfig, RootCertStore,
    crypto::ring,
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject as _},
};
use serde::{
    Deserialize,
    de::{DeserializeOwned, IgnoredAny},
};
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
    time::Instant,
};
use tokio_rustls::{TlsConnector, client::TlsStream};

const OP_MSG: i32 = 2013;
/// Length, identity of the message, identity of its request, operation, flags, and the sort of the
/// only section.
const HEADER_BYTES: usize = 21;
/// The largest answer is that of `serverStatus`, with 110 KB.
const ANSWER_BYTES_MAX: usize = 4 << 20;
/// The nodes are polled every few seconds, so a connection that rests this long has lost its node.
const IDLE_MAX: Duration = Duration::from_secs(30);

/// Address of a node, and the certificate that was shown to it.
type Peer = (IpAddr, Password);
type Idle = HashMap<Peer, (Connection, Instant)>;

/// Connections between two polls. MongoDB logs five lines for each new one.
static IDLE: LazyLock<Mutex<Idle>> = LazyLock::new(Mutex::default);

pub(super) struct Connection {
    stream: TlsStream<TcpStream>,
    peer: Peer,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum Error {
    #[error("{}", .0.kind())]
    Connection(#[from] io::Error),
    #[error("{name}: {message}")]
    Refused { name: String, message: String },
    #[error("invalid message: {0}")]
    Invalid(#[from] bson::error::Error),
}

/// The fields of every answer.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Outcome {
    ok: f64,
    #[serde(default)]
    code_name: String,
    #[serde(default)]
    errmsg: String,
    /// The node has made a change, but no majority has confirmed it.
    write_concern_error: Option<Failure>,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct Failure {
    code_name: String,
    errmsg: String,
}

#[derive(Deserialize)]
struct Rows<T> {
    cursor: Cursor<T>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Cursor<T> {
    first_batch: Vec<T>,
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
        Self::open(source, ip).await
    }

    /// Keeps it for the next poll. All its questions must have their answers.
    pub(super) fn keep(self) {
        let mut idle = idle();
        idle.retain(|_, (_, since)| since.elapsed() < IDLE_MAX);
        idle.insert(self.peer.clone(), (self, Instant::now()));
    }

    async fn open(source: &MongoDbSource, ip: IpAddr) -> Result<Self, Error> {
        let connector = TlsConnector::from(Arc::new(tls(source).map_err(io::Error::other)?));
        let stream = TcpStream::connect((ip, PORT)).await?;
        stream.set_nodelay(true)?;
        // All nodes have one certificate, and its authority has signed no other.
        let name = ServerName::try_from("localhost").map_err(io::Error::other)?;
        let mut connection = Self {
            stream: connector.connect(name, stream).await?,
            peer: (ip, source.identity.clone()),
        };
        connection
            .send(doc! {"authenticate": 1, "mechanism": "MONGODB-X509", "$db": "$external"})
            .await?;
        Ok(connection)
    }

    /// Runs a command whose answer has nothing to read.
    pub(super) async fn send(&mut self, command: Document) -> Result<(), Error> {
        self.ask::<IgnoredAny>(command).await.map(drop)
    }

    /// Runs a query with at most 101 results, which is the size of MongoDB's first answer.
    pub(super) async fn rows<T: DeserializeOwned>(
        &mut self,
        query: Document,
    ) -> Result<Vec<T>, Error> {
        Ok(self.ask::<Rows<T>>(query).await?.cursor.first_batch)
    }

    /// Runs a command, in the database `admin` unless it names another.
    pub(super) async fn ask<T: DeserializeOwned>(&mut self, command: Document) -> Result<T, Error> {
        self.stream.write_all(&message(command)?).await?;
        self.stream.flush().await?;
        answer(&mut self.stream).await
    }
}

fn idle() -> MutexGuard<'static, Idle> {
    // A panic cannot leave a partial change, so a poisoned lock is safe.
    IDLE.lock().unwrap_or_else(PoisonError::into_inner)
}

fn tls(source: &MongoDbSource) -> anyhow::Result<ClientConfig> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(source.authority.as_bytes())?)?;
    let identity = source.identity.reveal().as_bytes();
    let certificate = CertificateDer::from_pem_slice(identity)?;
    Ok(
        ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_safe_default_protocol_versions()?
            .with_root_certificates(roots)
            .with_client_auth_cert(vec![certificate], PrivateKeyDer::from_pem_slice(identity)?)?,
    )
}

fn message(mut command: Document) -> Result<Vec<u8>, Error> {
    if !command.contains_key("$db") {
        command.insert("$db", "admin");
    }
    let body = command.to_vec()?;
    let length = i32::try_from(HEADER_BYTES + body.len()).map_err(io::Error::other)?;
    let header = [length, 1, 0, OP_MSG, 0].map(i32::to_le_bytes);
    Ok([header.as_flattened(), &[0], &body].concat())
}

async fn answer<T: DeserializeOwned>(stream: &mut (impl AsyncRead + Unpin)) -> Result<T, Error> {
    let length = usize::try_from(stream.read_u32_le().await?).unwrap_or(usize::MAX);
    if !(HEADER_BYTES..=ANSWER_BYTES_MAX).contains(&length) {
        return Err(io::Error::from(io::ErrorKind::InvalidData).into());
    }
    stream.read_exact(&mut [0; HEADER_BYTES - 4]).await?;
    let mut body = vec![0; length - HEADER_BYTES];
    stream.read_exact(&mut body).await?;
    let Outcome {
        ok,
        code_name,
        errmsg,
        write_concern_error,
    } = bson::deserialize_from_slice(&body)?;
    match (ok < 1.0)
        .then_some(Failure { code_name, errmsg })
        .or(write_concern_error)
    {
        Some(Failure { code_name, errmsg }) => Err(Error::Refused {
            name: code_name,
            message: errmsg,
        }),
        None => Ok(bson::deserialize_from_slice(&body)?),
    }
}

impl Error {
    /// Whether MongoDB has answered with the error of this name.
    pub(super) fn is(&self, wanted: &str) -> bool {
        matches!(self, Self::Refused { name, .. } if name == wanted)
    }
}

impl From<Error> for ReadFailure {
    fn from(error: Error) -> Self {
        match error {
            Error::Connection(_) => Self::Unreachable(error.to_string()),
            // MongoDB's messages contain figures, which would change the status.
            Error::Refused { name, .. }
                if name == "AuthenticationFailed" || name == "Unauthorized" =>
            {
                Self::CredentialsRefused(name)
            }
            Error::Refused { name, .. } => Self::Failed(name),
            Error::Invalid(_) => Self::Failed(error.to_string()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn read(bytes: &[u8]) -> Result<Document, Error> {
        answer(&mut &*bytes).await
    }

    #[tokio::test]
    async fn an_answer_is_an_error_unless_the_node_and_a_majority_have_agreed() {
        let good = message(doc! {"ok": 1.0, "n": 3}).unwrap();
        assert_eq!(read(&good).await.unwrap().get_i32("n").unwrap(), 3);
        let failure = doc! {"codeName": "WriteConcernFailed", "errmsg": "late"};
        for (answer, name) in [
            (
                doc! {"ok": 0.0, "codeName": "NotYetInitialized"},
                "NotYetInitialized",
            ),
            (
                doc! {"ok": 1.0, "writeConcernError": failure},
                "WriteConcernFailed",
            ),
        ] {
            assert!(read(&message(answer).unwrap()).await.unwrap_err().is(name));
        }
    }

    #[tokio::test]
    async fn a_cut_or_oversized_answer_is_an_error() {
        let good = message(doc! {"ok": 1.0}).unwrap();
        for length in 0..good.len() {
            assert!(read(&good[..length]).await.is_err(), "{length}");
        }
        let error = read(&[0xff; 64]).await.unwrap_err();
        assert_eq!(error.to_string(), "invalid data");
    }
}
