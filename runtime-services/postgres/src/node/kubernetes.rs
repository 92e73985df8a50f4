//! The three requests that a node sends to the API server, with the rights that Patroni has.

use std::{env, net::SocketAddr};

use anyhow::{Context as _, Result};
use bytes::Bytes;
use http_body_util::Full;
use hyper::{Method, Request, header};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::{
    client::legacy::{Client, connect::HttpConnector},
    rt::TokioExecutor,
};
use orlop_agent::files;
use orlop_contract::postgres::{PRIMARY, Patroni, ROLE_LABEL, SCOPE_LABEL};
use rustls::{
    ClientConfig, RootCertStore,
    pki_types::{CertificateDer, pem::PemObject as _},
};
use serde_json::{Value, json};

use crate::http;

const ACCOUNT_DIR: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

pub(super) struct Api<'a> {
    client: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    /// URL of the namespace.
    base: String,
    cluster: &'a Patroni,
}

/// What Patroni's ConfigMap says about the database.
pub(super) struct Registration {
    /// UID of the ConfigMap. It is created again after each restore.
    pub(super) uid: String,
    /// `None` until the first node has started.
    pub(super) system_id: Option<u64>,
}

impl<'a> Api<'a> {
    pub(super) fn new(cluster: &'a Patroni) -> Result<Self> {
        let mut roots = RootCertStore::empty();
        for certificate in CertificateDer::pem_file_iter(format!("{ACCOUNT_DIR}/ca.crt"))? {
            roots.add(certificate?)?;
        }
        let tls = ClientConfig::builder().with_root_certificates(roots);
        let connector = HttpsConnectorBuilder::new().with_tls_config(tls.with_no_client_auth());
        let connector = connector.https_only().enable_http1().build();
        let variable = |name| env::var(name).with_context(|| format!("failed to read {name}"));
        let host = variable("KUBERNETES_SERVICE_HOST")?;
        let port = variable("KUBERNETES_SERVICE_PORT")?.parse()?;
        let address = match host.parse() {
            Ok(address) => SocketAddr::new(address, port).to_string(),
            Err(_) => format!("{host}:{port}"),
        };
        Ok(Self {
            client: Client::builder(TokioExecutor::new()).build(connector),
            base: format!("https://{address}/api/v1/namespaces/{}", cluster.namespace),
            cluster,
        })
    }

    pub(super) async fn registration(&self) -> Result<Registration> {
        let path = format!("configmaps/{}-config", self.cluster.scope);
        let object = self.send(Method::GET, &path, None).await?;
        let metadata = &object["metadata"];
        let system_id = metadata["annotations"]["initialize"].as_str();
        Ok(Registration {
            uid: metadata["uid"].as_str().unwrap_or_default().to_owned(),
            system_id: system_id.and_then(|text| text.parse().ok()),
        })
    }

    /// Removes the label of the primary from all pods except `own`.
    pub(super) async fn unlabel_other_primaries(&self, own: &str) -> Result<()> {
        let selector = format!(
            "{SCOPE_LABEL}={},{ROLE_LABEL}={PRIMARY}",
            self.cluster.scope
        );
        let selector: String = form_urlencoded::byte_serialize(selector.as_bytes()).collect();
        let path = format!("pods?labelSelector={selector}");
        let pods = self.send(Method::GET, &path, None).await?;
        for pod in pods["items"].as_array().into_iter().flatten() {
            let metadata = &pod["metadata"];
            let Some(name) = metadata["name"].as_str().filter(|name| *name != own) else {
                continue;
            };
            let version = &metadata["resourceVersion"];
            let change =
                json!({"metadata": {"resourceVersion": version, "labels": {ROLE_LABEL: null}}});
            let path = format!("pods/{name}");
            self.send(Method::PATCH, &path, Some(change)).await?;
            tracing::info!(pod = name, "removed an earlier primary from the Service");
        }
        Ok(())
    }

    async fn send(&self, method: Method, path: &str, body: Option<Value>) -> Result<Value> {
        // The kubelet replaces the token every hour.
        let token = files::secret(ACCOUNT_DIR, "token")?;
        let body = body.map(|body| body.to_string()).unwrap_or_default();
        let request = Request::builder()
            .method(method)
            .uri(format!("{}/{path}", self.base))
            .header(header::AUTHORIZATION, format!("Bearer {token}"))
            .header(header::CONTENT_TYPE, "application/merge-patch+json")
            .body(body.into())?;
        let answer = http::send(&self.client, request).await?;
        Ok(serde_json::from_slice(&answer)?)
    }
}
