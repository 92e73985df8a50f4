//! TLS for the connections to data services outside of the cluster.

use std::{
    io,
    sync::{Arc, LazyLock},
};

use rustls::{
    ClientConfig, RootCertStore,
    crypto::ring,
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

/// Checks that the server has a certificate for `host` from a public authority or from `authority`.
pub(super) async fn secure(
    stream: TcpStream,
    host: &str,
    authority: Option<&str>,
) -> io::Result<TlsStream<TcpStream>> {
    let mut roots = PUBLIC.clone();
    for certificate in CertificateDer::pem_slice_iter(authority.unwrap_or_default().as_bytes()) {
        let certificate = certificate.map_err(io::Error::other)?;
        roots.add(certificate).map_err(io::Error::other)?;
    }
    let config = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()
        .map_err(io::Error::other)?
        .with_root_certificates(roots)
        .with_no_client_auth();
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    TlsConnector::from(Arc::new(config))
        .connect(name, stream)
        .await
}
