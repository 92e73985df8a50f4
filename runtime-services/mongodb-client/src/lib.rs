//! A connection to one node of a MongoDB: TLS with the certificate of the members, and commands as `OP_MSG`.
//!
//! The official driver would choose the node itself, and would be a large part of the operator's memory.
//! No call has a deadline of its own. After a call that was given up, the connection must be dropped.

use std::{io, sync::Arc};

use bson::{Document, RawDocument, RawDocumentBuf, doc};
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
    net::{TcpStream, ToSocketAddrs},
};
use tokio_rustls::{TlsConnector, client::TlsStream};

const OP_MSG: i32 = 2013;
/// Length, identity of the message, identity of its request, operation, flags, and the sort of the
/// only section.
const HEADER_BYTES: usize = 21;
/// MongoDB's own limit for a message.
const ANSWER_BYTES_MAX: usize = 48_000_000;

#[derive(Debug)]
pub struct Connection(TlsStream<TcpStream>);

#[derive(Debug, thiserror::Error)]
pub enum Error {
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
    /// The documents of an insert, an update or a deletion that were refused.
    #[serde(default)]
    write_errors: Vec<Failure>,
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
    /// `authority`: certificate of the authority of the nodes. `identity`: their certificate and key. Both
    /// are PEM. The node then takes this client for a member, which has all rights.
    pub async fn open(
        address: impl ToSocketAddrs,
        authority: &str,
        identity: &str,
    ) -> Result<Self, Error> {
        let tls = tls(authority, identity).map_err(io::Error::other)?;
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        // All nodes have one certificate, and its authority has signed no other.
        let name = ServerName::try_from("localhost").map_err(io::Error::other)?;
        let mut connection = Self(
            TlsConnector::from(Arc::new(tls))
                .connect(name, stream)
                .await?,
        );
        connection
            .send(doc! {"authenticate": 1, "mechanism": "MONGODB-X509", "$db": "$external"})
            .await?;
        Ok(connection)
    }

    /// Runs a command whose answer has nothing to read.
    pub async fn send(&mut self, command: Document) -> Result<(), Error> {
        self.ask::<IgnoredAny>(command).await.map(drop)
    }

    /// Runs a query with at most 101 results, which is the size of MongoDB's first answer.
    pub async fn rows<T: DeserializeOwned>(&mut self, query: Document) -> Result<Vec<T>, Error> {
        Ok(self.ask::<Rows<T>>(query).await?.cursor.first_batch)
    }

    /// Runs a command, in the database `admin` unless it names another.
    pub async fn ask<T: DeserializeOwned>(&mut self, mut command: Document) -> Result<T, Error> {
        if !command.contains_key("$db") {
            command.insert("$db", "admin");
        }
        let answer = self.exchange(&RawDocumentBuf::try_from(&command)?).await?;
        Ok(bson::deserialize_from_slice(answer.as_bytes())?)
    }

    /// Runs a command that names its database in `$db`. The documents of clients stay as they are in both
    /// directions, also those with a key that occurs twice.
    pub async fn exchange(&mut self, command: &RawDocument) -> Result<RawDocumentBuf, Error> {
        self.0.write_all(&message(command)?).await?;
        self.0.flush().await?;
        answer(&mut self.0).await
    }
}

fn tls(
    authority: &str,
    identity: &str,
) -> Result<ClientConfig, Box<dyn std::error::Error + Send + Sync>> {
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(authority.as_bytes())?)?;
    let identity = identity.as_bytes();
    let certificate = CertificateDer::from_pem_slice(identity)?;
    #[expect(deprecated, reason = "ring has no post-quantum key exchange")]
    let provider = Arc::new(ring::default_provider());
    Ok(ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_client_auth_cert(vec![certificate], PrivateKeyDer::from_pem_slice(identity)?)?)
}

fn message(command: &RawDocument) -> Result<Vec<u8>, Error> {
    let body = command.as_bytes();
    let length = i32::try_from(HEADER_BYTES + body.len()).map_err(io::Error::other)?;
    let header = [length, 1, 0, OP_MSG, 0].map(i32::to_le_bytes);
    Ok([header.as_flattened(), &[0], body].concat())
}

async fn answer(stream: &mut (impl AsyncRead + Unpin)) -> Result<RawDocumentBuf, Error> {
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
        write_errors,
    } = bson::deserialize_from_slice(&body)?;
    match (ok < 1.0)
        .then_some(Failure { code_name, errmsg })
        .or(write_errors.into_iter().next())
        .or(write_concern_error)
    {
        Some(Failure { code_name, errmsg }) => Err(Error::Refused {
            name: code_name,
            message: errmsg,
        }),
        None => Ok(RawDocumentBuf::from_bytes(body)?),
    }
}

impl Error {
    /// Whether MongoDB has answered with the error of this name.
    pub fn is(&self, wanted: &str) -> bool {
        matches!(self, Self::Refused { name, .. } if name == wanted)
    }
}

#[cfg(test)]
mod tests {
    use bson::rawdoc;

    use super::*;

    async fn read(bytes: &[u8]) -> Result<RawDocumentBuf, Error> {
        answer(&mut &*bytes).await
    }

    #[tokio::test]
    async fn an_answer_is_an_error_unless_the_node_and_a_majority_have_agreed() {
        let good = message(&rawdoc! {"ok": 1.0, "n": 3}).unwrap();
        assert_eq!(read(&good).await.unwrap().get_i32("n").unwrap(), 3);
        let failure = rawdoc! {"codeName": "WriteConcernFailed", "errmsg": "late"};
        for (answer, name) in [
            (
                rawdoc! {"ok": 0.0, "codeName": "NotYetInitialized"},
                "NotYetInitialized",
            ),
            (
                rawdoc! {"ok": 1.0, "writeConcernError": failure},
                "WriteConcernFailed",
            ),
            (
                rawdoc! {"ok": 1.0, "writeErrors": [{"errmsg": "duplicate key"}]},
                "",
            ),
        ] {
            assert!(read(&message(&answer).unwrap()).await.unwrap_err().is(name));
        }
    }

    #[tokio::test]
    async fn a_cut_or_oversized_answer_is_an_error() {
        let good = message(&rawdoc! {"ok": 1.0}).unwrap();
        for length in 0..good.len() {
            assert!(read(&good[..length]).await.is_err(), "{length}");
        }
        let error = read(&[0xff; 64]).await.unwrap_err();
        assert_eq!(error.to_string(), "invalid data");
    }
}
