//! The requests that a node sends to the API server, with the rights that Patroni has.

use std::{env, fs, net::SocketAddr};

use anyhow::{Context as _, Result};
use axum::http::{Method, Request, header};
use orlop_agent::files;
use orlop_contract::postgres::{FIRST_NODE, PRIMARY, Patroni, ROLE_LABEL, SCOPE_LABEL};
use orlop_http::{Client, tls::Authorities};
use serde_json::{Value, json};

use crate::http;

const ACCOUNT_DIR: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

pub(super) struct Api<'a> {
    client: Client,
    /// URL of the namespace.
    base: String,
    cluster: &'a Patroni,
}

/// What Patroni's ConfigMaps say about the database. Nodes have the names of their pods.
pub(super) struct Record {
    /// UID of the ConfigMap with the primary and its voters. It is created again after each restore.
    pub(super) uid: String,
    /// UID of the ConfigMap with the settings.
    pub(super) config_uid: String,
    /// Whether a node has registered the identifier of a database.
    pub(super) has_database: bool,
    /// The last primary.
    pub(super) writer: Option<String>,
    /// The standbys of which one has confirmed each commit of the writer.
    pub(super) voters: Vec<String>,
    /// The node that may start while there is no writer.
    pub(super) first: Option<String>,
}

impl<'a> Api<'a> {
    pub(super) fn new(cluster: &'a Patroni) -> Result<Self> {
        let authority = Authorities::none().and(&fs::read(format!("{ACCOUNT_DIR}/ca.crt"))?)?;
        let variable = |name| env::var(name).with_context(|| format!("failed to read {name}"));
        let host = variable("KUBERNETES_SERVICE_HOST")?;
        let port = variable("KUBERNETES_SERVICE_PORT")?.parse()?;
        let address = match host.parse() {
            Ok(address) => SocketAddr::new(address, port).to_string(),
            Err(_) => format!("{host}:{port}"),
        };
        Ok(Self {
            client: Client::tls(authority),
            base: format!("https://{address}/api/v1/namespaces/{}", cluster.namespace),
            cluster,
        })
    }

    pub(super) async fn record(&self) -> Result<Record> {
        let metadata = async |suffix: &str| {
            let path = format!("configmaps/{}-{suffix}", self.cluster.scope);
            anyhow::Ok(self.send(Method::GET, &path, None).await?["metadata"].take())
        };
        let (sync, config) = (metadata("sync").await?, metadata("config").await?);
        let text = |value: &Value| Some(value.as_str().filter(|text| !text.is_empty())?.to_owned());
        let voters = text(&sync["annotations"]["sync_standby"]).unwrap_or_default();
        Ok(Record {
            uid: text(&sync["uid"]).unwrap_or_default(),
            config_uid: text(&config["uid"]).unwrap_or_default(),
            has_database: text(&config["annotations"]["initialize"]).is_some(),
            writer: text(&sync["annotations"]["leader"]),
            voters: voters.split(',').map(str::to_owned).collect(),
            first: text(&sync["annotations"][FIRST_NODE]),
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
        let body = body.map_or_default(|body| body.to_string());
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
