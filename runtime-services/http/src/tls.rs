//! The authorities whose certificates a client accepts.

use std::{
    io,
    sync::{Arc, LazyLock},
};

use rustls::{
    ClientConfig, RootCertStore,
    pki_types::{CertificateDer, ServerName, pem::PemObject as _},
};
use tokio::net::TcpStream;
use tokio_rustls::{TlsConnector, client::TlsStream};

/// The public authorities of the image. They are read when the first connection needs them.
static PUBLIC: LazyLock<RootCertStore> = LazyLock::new(|| {
    let found = rustls_native_certs::load_native_certs();
    for error in &found.errors {
        tracing::warn!(%error, "failed to read certificates of public authorities");
    }
    let mut store = RootCertStore::empty();
    store.add_parsable_certificates(found.certs);
    store
});

#[derive(Debug)]
pub struct Authorities(RootCertStore);

impl Authorities {
    pub fn none() -> Self {
        Self(RootCertStore::empty())
    }

    /// Those of the system. `None` if it has no certificates.
    pub fn public() -> Option<Self> {
        (!PUBLIC.is_empty()).then(|| Self(PUBLIC.clone()))
    }

    /// Adds certificates in PEM.
    pub fn and(mut self, certificates: &[u8]) -> io::Result<Self> {
        for certificate in CertificateDer::pem_slice_iter(certificates) {
            let certificate = certificate.map_err(io::Error::other)?;
            self.0.add(certificate).map_err(io::Error::other)?;
        }
        Ok(self)
    }

    /// Checks that the server has a certificate for `host` from one of the authorities.
    pub async fn secure(self, stream: TcpStream, host: &str) -> io::Result<TlsStream<TcpStream>> {
        let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
        let connector = TlsConnector::from(Arc::new(self.config()));
        connector.connect(name, stream).await
    }

    pub(crate) fn config(self) -> ClientConfig {
        #[expect(deprecated, reason = "ring is the only provider that is compiled")]
        let config = ClientConfig::builder().with_root_certificates(self.0);
        config.with_no_client_auth()
    }
}
