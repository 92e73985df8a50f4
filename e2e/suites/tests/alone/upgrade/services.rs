//! What the shop does not have, during and after the same upgrade: a standby, backups of both engines, a
//! MongoDB, a Kafka, a cache without shards, a signed-in user and an Environment.

use std::{collections::BTreeMap, net::SocketAddr};

use anyhow::{Context as _, Result, ensure};
use http::{Method, Request};
use orlop_crds::restore::RestorePhase;
use orlop_suites::{
    Cache, DocumentLedger, JobLedger, Keys, ProxyClient, TestEnvironment, TestNamespace, WAIT_MAX,
    database::{Database, Ledger, Writer},
    document, eventually, ready_object, repository, send, with,
};
use serde_json::{Value, json};

use super::{data_containers, none_has_restarted};

const DATABASES: [&str; 2] = ["app-db", "app-docs"];

/// The application of the commit's recording. `None` for a commit that is older than these services.
pub(super) fn manifest(commit: &str) -> Result<Option<Value>> {
    let path = repository(&format!(
        "operator/plan/tests/fixtures/released/{commit}/services.yaml"
    ));
    let manifest = path.exists().then(|| document(&path.display().to_string()));
    manifest.transpose()
}

/// Its network is open, because the clients of the test run outside of the cluster.
pub(super) fn environment() -> Value {
    json!({"network": "Open", "quota": {"pods": 60}, "defaults": {"replicas": 1}, "rules": {"backup": true}})
}

/// The application with its clients, which write until [`Self::check`].
pub(super) struct Services<'a> {
    environment: &'a TestEnvironment,
    manifest: Value,
    containers: BTreeMap<String, String>,
    rows: Ledger,
    writer: Option<Writer>,
    documents: DocumentLedger,
    jobs: JobLedger,
    keys: Keys,
    /// The answer to a sign-up.
    tokens: Value,
}

impl<'a> Services<'a> {
    pub(super) async fn start(environment: &'a TestEnvironment, manifest: Value) -> Result<Self> {
        let namespace = &environment.namespace;
        namespace.start(&manifest).await?;
        let postgres = Database::of(namespace, "app-db");
        let rows = Ledger::create(&postgres.connect("uri").await?).await?;
        let tokens = call_api(
            namespace,
            Method::POST,
            "auth/sign-up",
            &Value::Null,
            &login(),
        )
        .await?;
        for name in DATABASES {
            Database::of(namespace, name)
                .reports_protection("Available", "")
                .await?;
        }
        let documents = SocketAddr::new(namespace.service_ip("app-documents").await?, 80);
        let jobs = JobLedger::of(namespace).await?;
        jobs.post("/start?queue=jobs").await?;
        Ok(Self {
            containers: data_containers(namespace).await?,
            writer: Some(rows.writer(postgres.access("uri").await?)),
            documents: DocumentLedger::at(namespace, documents).await?,
            keys: proxy(namespace).await?.fill("upgrade", 100).await?,
            environment,
            manifest,
            rows,
            jobs,
            tokens,
        })
    }

    /// Checks that the upgrade has lost and restarted nothing, and that the new programs open what the
    /// released ones have stored.
    pub(super) async fn check(mut self) -> Result<()> {
        let namespace = &self.environment.namespace;
        self.environment.set(environment()).await?;
        ready_object(namespace, &self.manifest, WAIT_MAX).await?;
        self.jobs.jobs_flow().await?;
        self.jobs.nothing_is_lost().await?;
        self.documents.nothing_is_lost().await?;
        proxy(namespace).await?.ensure_kept(&self.keys).await?;
        none_has_restarted(namespace, &self.containers).await?;

        self.all_restart_with_the_new_programs().await?;
        self.writer = None;
        self.has_rows_and_documents().await?;
        self.the_user_is_still_signed_in().await?;
        for name in DATABASES {
            let database = Database::of(namespace, name);
            database.reports_protection("Available", "").await?;
            // The search for the newest state first archives the log up to now.
            database
                .restore(name, json!({}), RestorePhase::Succeeded)
                .await?;
        }
        ready_object(namespace, &self.manifest, WAIT_MAX).await?;
        self.has_rows_and_documents().await?;
        let old_data = Database::of(namespace, "app-db").status().await?.old_data;
        ensure!(
            old_data.len() == 1,
            "a node has set data aside: {old_data:?}"
        );
        Ok(())
    }

    async fn all_restart_with_the_new_programs(&mut self) -> Result<()> {
        let namespace = &self.environment.namespace;
        for component in [
            "databases/0",
            "databases/1",
            "caches/0",
            "brokers/0",
            "apis/0",
        ] {
            let annotations = format!("/spec/{component}/podAnnotations");
            self.manifest = with(
                self.manifest.take(),
                &annotations,
                json!({"restarted": "yes"}),
            )?;
        }
        namespace.apply(&self.manifest).await?;
        // The nodes of each data service restart one after another.
        ready_object(namespace, &self.manifest, 2 * WAIT_MAX).await?;
        let now = data_containers(namespace).await?;
        let mut kept = now
            .iter()
            .filter(|(pod, id)| self.containers.get(*pod) == Some(id));
        ensure!(
            kept.next().is_none(),
            "not all nodes have restarted: {now:#?}"
        );
        self.jobs.post("/publish?queue=jobs&count=10").await?;
        self.jobs.nothing_is_lost().await?;
        proxy(namespace).await?.ensure_kept(&self.keys).await
    }

    async fn has_rows_and_documents(&self) -> Result<()> {
        let postgres = Database::of(&self.environment.namespace, "app-db");
        self.rows.verify(&postgres.access("uri").await?).await?;
        // Stored vectors and indexes depend on both.
        let locale =
            "select datctype, get_current_ts_config()::text from pg_database where datname = 'app'";
        let row = postgres
            .connect("uri")
            .await?
            .query_one(locale, &[])
            .await?;
        let locale: (&str, &str) = (row.try_get(0)?, row.try_get(1)?);
        ensure!(locale == ("C", "simple"), "the locale is now {locale:?}");
        self.documents.nothing_is_lost_after(None).await.map(drop)
    }

    async fn the_user_is_still_signed_in(&self) -> Result<()> {
        let (namespace, nobody) = (&self.environment.namespace, &Value::Null);
        let refresh = json!({"refreshToken": self.tokens["refreshToken"]});
        let tokens = call_api(namespace, Method::POST, "auth/refresh", nobody, &refresh).await?;
        let own = format!(
            "users/{}",
            tokens["user"].as_str().context("there is no user")?
        );
        call_api(
            namespace,
            Method::PATCH,
            &own,
            &tokens,
            &json!({"name": "new"}),
        )
        .await?;
        call_api(namespace, Method::POST, "auth/login", nobody, &login())
            .await
            .map(drop)
    }
}

fn login() -> Value {
    json!({"email": "user@app.example", "password": "long enough"})
}

async fn proxy(namespace: &TestNamespace) -> Result<ProxyClient> {
    ProxyClient::of(&Cache::of(namespace, "app-cache")).await
}

/// Sends a request with the access token in `tokens`, if that is not null, until it succeeds.
async fn call_api(
    namespace: &TestNamespace,
    method: Method,
    path: &str,
    tokens: &Value,
    body: &Value,
) -> Result<Value> {
    let edge = namespace.edge_address("app").await?;
    eventually(WAIT_MAX, format!("{method} {path} succeeds"), async || {
        let mut request = Request::builder()
            .method(&method)
            .uri(format!("/api/{path}"));
        if let Some(token) = tokens["accessToken"].as_str() {
            request = request.header("authorization", format!("Bearer {token}"));
        }
        let request = request
            .header("content-type", "application/json")
            .header("if-match", "*");
        let response = send(edge, request.body(body.to_string())?).await?;
        ensure!(response.status.is_success(), "{response:?}");
        Ok(serde_json::from_str(&response.body)?)
    })
    .await
}
