//! TLS to clients and to servers.

use std::{
    io::{self, ErrorKind, Read as _, Write as _},
    path::Path,
    sync::Arc,
};

use bytes::{Buf as _, BytesMut};
use mio::net::TcpStream;
use rustls::{
    ClientConfig, ClientConnection, Connection, RootCertStore, ServerConfig, ServerConnection,
    crypto::{CryptoProvider, ring},
    pki_types::{CertificateDer, PrivateKeyDer, ServerName, pem::PemObject as _},
};

/// First byte of a handshake. No command begins with it.
const HANDSHAKE: u8 = 0x16;

/// Accepts TLS from clients.
#[derive(Clone, Debug)]
pub(crate) struct Acceptor {
    config: Arc<ServerConfig>,
    pub(crate) allows_plaintext: bool,
}

/// Opens TLS to the nodes of one server. All of them must have a certificate for its name.
#[derive(Debug)]
pub(crate) struct Connector {
    config: Arc<ClientConfig>,
    name: ServerName<'static>,
}

/// TLS of one connection.
#[derive(Debug)]
pub(crate) struct Tls {
    connection: Connection,
    /// The peer has announced that it sends nothing more.
    pub(crate) has_ended: bool,
}

impl Acceptor {
    /// Reads `tls.crt` and `tls.key` in the folder.
    pub(crate) fn read(folder: &Path, allows_plaintext: bool) -> io::Result<Self> {
        let chain = CertificateDer::pem_file_iter(folder.join("tls.crt"));
        let chain = chain
            .and_then(Iterator::collect)
            .map_err(io::Error::other)?;
        let key = PrivateKeyDer::from_pem_file(folder.join("tls.key")).map_err(io::Error::other)?;
        let config = ServerConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, key))
            .map_err(io::Error::other)?;
        Ok(Self {
            config: Arc::new(config),
            allows_plaintext,
        })
    }

    /// Decides by the first bytes of a client. Returns `None` if it does not use TLS.
    pub(crate) fn accept(&self, first: &[u8]) -> io::Result<Option<Tls>> {
        if first.first() != Some(&HANDSHAKE) {
            return Ok(None);
        }
        let connection = ServerConnection::new(Arc::clone(&self.config));
        Ok(Some(Tls::new(connection.map_err(io::Error::other)?.into())))
    }
}

impl Connector {
    /// Trusts the certificates in `authority`, or else the public authorities.
    pub(crate) fn new(host: &str, authority: Option<&str>) -> io::Result<Self> {
        let trusted = match authority {
            Some(text) => CertificateDer::pem_slice_iter(text.as_bytes())
                .collect::<Result<_, _>>()
                .map_err(io::Error::other)?,
            None => rustls_native_certs::load_native_certs().certs,
        };
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(trusted);
        if roots.is_empty() {
            return Err(io::Error::other("no certificate of an authority was found"));
        }
        let config = ClientConfig::builder_with_provider(provider())
            .with_safe_default_protocol_versions()
            .map_err(io::Error::other)?
            .with_root_certificates(roots)
            .with_no_client_auth();
        let name = ServerName::try_from(host.trim_matches(['[', ']']).to_owned());
        Ok(Self {
            config: Arc::new(config),
            name: name.map_err(io::Error::other)?,
        })
    }

    pub(crate) fn connect(&self) -> io::Result<Tls> {
        let connection = ClientConnection::new(Arc::clone(&self.config), self.name.clone());
        Ok(Tls::new(connection.map_err(io::Error::other)?.into()))
    }
}

impl Tls {
    fn new(connection: Connection) -> Self {
        Self {
            connection,
            has_ended: false,
        }
    }

    /// Adds the content of received bytes to `input`.
    pub(crate) fn decrypt(&mut self, mut received: &[u8], input: &mut BytesMut) -> io::Result<()> {
        while !received.is_empty() && !self.has_ended {
            self.connection.read_tls(&mut received)?;
            let state = self.connection.process_new_packets();
            let state = state.map_err(io::Error::other)?;
            let start = input.len();
            input.resize(start + state.plaintext_bytes_to_read(), 0);
            self.connection.reader().read_exact(&mut input[start..])?;
            self.has_ended = state.peer_has_closed();
        }
        Ok(())
    }

    /// Writes until nothing is left, or fails with `WouldBlock`. It takes nothing from `output`
    /// during the handshake, so a server that is not trusted has certainly received none of it.
    pub(crate) fn write(
        &mut self,
        output: &mut BytesMut,
        stream: &mut TcpStream,
    ) -> io::Result<()> {
        loop {
            if self.connection.wants_write() {
                if self.connection.write_tls(stream)? == 0 {
                    return Err(ErrorKind::WriteZero.into());
                }
            } else if output.is_empty() || self.connection.is_handshaking() {
                return Ok(());
            } else {
                let taken = self.connection.writer().write(output)?;
                output.advance(taken);
            }
        }
    }

    pub(crate) fn has_output(&self) -> bool {
        self.connection.wants_write()
    }

    /// Announces the end of the output, so that the peer does not take it for a truncation.
    pub(crate) fn end(&mut self) {
        self.connection.send_close_notify();
    }
}

#[expect(deprecated, reason = "ring has no post-quantum key exchange")]
fn provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}
