//! API server in the process of the test.

use std::net::SocketAddr;

use orlop_api::{
    Service,
    config::{Addresses, Config},
};
use orlop_contract::api::{ApiConfig, ApiLimits};
use serde_json::Value;
use tokio::task::JoinHandle;
use tokio_postgres::NoTls;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::{
    client::Client,
    support::{postgres::Postgres, redis::Redis, until},
};

pub(crate) const SCHEMA: &str = "shop";

/// Server that stops when it is dropped.
#[derive(Debug)]
pub(crate) struct TestServer {
    pub(crate) api: Client,
    pub(crate) health: Client,
    pub(crate) task: JoinHandle<anyhow::Result<()>>,
    _stop: DropGuard,
}

pub(crate) fn types() -> Value {
    serde_json::from_str(include_str!("../fixtures/declared-types.json")).unwrap()
}

pub(crate) fn config(types: Value) -> ApiConfig {
    ApiConfig {
        name: "shop".into(),
        base_path: "/api".into(),
        schema: SCHEMA.into(),
        types: serde_json::from_value(types).unwrap(),
        cache_classes: Vec::new(),
        cdn: None,
        limits: ApiLimits::default(),
    }
}

impl TestServer {
    /// Starts a server with the types of the fixture and waits until it is ready.
    pub(crate) async fn open(postgres: &Postgres) -> Self {
        let server = Self::start(postgres, config(types())).await;
        server.until_ready().await;
        server
    }

    pub(crate) async fn start(postgres: &Postgres, settings: ApiConfig) -> Self {
        Self::start_with(&postgres.url(), None, settings).await
    }

    pub(crate) async fn start_with(
        database: &str,
        redis: Option<&Redis>,
        settings: ApiConfig,
    ) -> Self {
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        let addresses = Addresses {
            api: any,
            health: any,
            database: database.to_owned(),
            redis_url: redis.map(Redis::url),
            redis_nodes: None,
            // No broker listens there, so events stay in the outbox.
            amqp_url: Some("amqp://127.0.0.1:1".into()),
            purge_url: None,
            purge_token: None,
        };
        let service = Service::bind(Config::new(settings).unwrap(), &addresses)
            .await
            .unwrap();
        let stop = CancellationToken::new();
        Self {
            api: Client(service.address().unwrap()),
            health: Client(service.health_address().unwrap()),
            task: tokio::spawn(service.run(stop.clone())),
            _stop: stop.drop_guard(),
        }
    }

    pub(crate) async fn until_ready(&self) {
        until("the API is ready", async || {
            assert!(!self.task.is_finished(), "the API ended");
            self.health.get("/readyz").await.status.is_success()
        })
        .await;
    }

    /// Waits until the server ends, and returns its error.
    pub(crate) async fn error(self) -> String {
        format!("{:#}", self.task.await.unwrap().unwrap_err())
    }
}

/// Connection that does not belong to the API.
pub(crate) async fn database(postgres: &Postgres) -> tokio_postgres::Client {
    let mut config: tokio_postgres::Config = postgres.url().parse().unwrap();
    config.options(format!("-c search_path={SCHEMA},public"));
    let (client, connection) = config.connect(NoTls).await.unwrap();
    tokio::spawn(connection);
    client
}

pub(crate) async fn count(database: &tokio_postgres::Client, from: &str) -> i64 {
    let row = database
        .query_one(&format!("select count(*) from {from}"), &[])
        .await
        .unwrap();
    row.get(0)
}
