//! API server in the process of the test.

use std::net::SocketAddr;

use orlop_api::{
    Service,
    config::{Addresses, Administrator, Config},
};
use orlop_contract::api::ApiConfig;
use serde_json::{Value, json};
use tokio::task::JoinHandle;
use tokio_postgres::NoTls;
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::{
    client::Client,
    support::{postgres::Postgres, redis::Redis, until},
};

pub(crate) const SCHEMA: &str = "shop";
/// Email address and password.
pub(crate) const ADMINISTRATOR: (&str, &str) = ("admin@shop.example", "the first password");

/// Server that stops when it is dropped.
#[derive(Debug)]
pub(crate) struct TestServer {
    pub(crate) api: Client,
    pub(crate) health: Client,
    pub(crate) task: JoinHandle<anyhow::Result<()>>,
    stop: DropGuard,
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
        ..ApiConfig::default()
    }
}

/// Settings in which everybody can read and write these types.
pub(crate) fn open_config(mut types: Value) -> ApiConfig {
    for declared in types
        .as_array_mut()
        .unwrap()
        .iter_mut()
        .filter(|declared| declared["partOf"].is_null())
    {
        declared["access"] =
            json!([{"name": "all", "roles": ["anonymous"], "allow": ["Read", "Write"]}]);
    }
    config(types)
}

/// An API with users, access rules and GraphQL. `changes` replace members of its configuration.
pub(crate) fn protected(changes: &Value) -> ApiConfig {
    let mut settings: Value =
        serde_json::from_str(include_str!("../fixtures/protected.json")).unwrap();
    for (name, value) in changes.as_object().unwrap() {
        settings[name] = value.clone();
    }
    serde_json::from_value(settings).unwrap()
}

impl TestServer {
    /// Starts a server and waits until it is ready.
    pub(crate) async fn ready(
        postgres: &Postgres,
        redis: Option<&Redis>,
        settings: ApiConfig,
    ) -> Self {
        let server = Self::start_with(&postgres.url(), redis, settings).await;
        server.until_ready().await;
        server
    }

    /// Starts a server with the types of the fixture and waits until it is ready.
    pub(crate) async fn open(postgres: &Postgres) -> Self {
        Self::ready(postgres, None, config(types())).await
    }

    pub(crate) async fn start(postgres: &Postgres, settings: ApiConfig) -> Self {
        Self::start_with(&postgres.url(), None, settings).await
    }

    pub(crate) async fn start_with(
        database: &str,
        redis: Option<&Redis>,
        settings: ApiConfig,
    ) -> Self {
        Self::start_with_standbys(database, None, redis, settings).await
    }

    pub(crate) async fn start_with_standbys(
        database: &str,
        standbys: Option<&str>,
        redis: Option<&Redis>,
        settings: ApiConfig,
    ) -> Self {
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        let addresses = Addresses {
            api: any,
            health: any,
            database: database.to_owned(),
            database_read: standbys.map(str::to_owned),
            redis_url: redis.map(Redis::url),
            redis_nodes: None,
            redis_ca: None,
            // No broker listens there, so events stay in the outbox.
            purge_url: None,
            purge_token: None,
            administrator: Some(Administrator {
                email: ADMINISTRATOR.0.into(),
                password: format!("{}\n", ADMINISTRATOR.1),
            }),
        };
        let broker = orlop_api::events::RabbitMq::new("amqp://127.0.0.1:1", None).unwrap();
        let service = Service::bind(
            Config::new(settings).unwrap(),
            &addresses,
            orlop_api::events::Brokers {
                queues: Some(Box::new(broker)),
                topics: None,
            },
        )
        .await
        .unwrap();
        let stop = CancellationToken::new();
        Self {
            api: Client(service.address().unwrap()),
            health: Client(service.health_address().unwrap()),
            task: tokio::spawn(service.run(stop.clone())),
            stop: stop.drop_guard(),
        }
    }

    pub(crate) async fn until_ready(&self) {
        until("the API is ready", async || {
            assert!(!self.task.is_finished(), "the API ended");
            self.health.get("/readyz").await.status.is_success()
        })
        .await;
    }

    /// Number of reads that a `Primary` or a `Standby` has answered.
    pub(crate) async fn reads(&self, server: &str) -> u64 {
        self.counter(&format!(
            "orlop_api_database_reads_total{{server=\"{server}\"}}"
        ))
        .await
    }

    /// Value of a metric, by its name with its labels.
    pub(crate) async fn counter(&self, name: &str) -> u64 {
        let metrics = self.health.get("/metrics").await.expect(200);
        let text = String::from_utf8_lossy(&metrics.body);
        let value = text
            .lines()
            .find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
        value.map_or(0, |value| value.parse().unwrap())
    }

    /// Reads until a standby answers.
    pub(crate) async fn until_standby_answers(&self) {
        let before = self.reads("Standby").await;
        until("a standby answers", async || {
            self.api.get("/api/warehouses").await.expect(200);
            self.reads("Standby").await > before
        })
        .await;
    }

    /// Stops the server, and waits until PostgreSQL has noticed that and has only the `others` left.
    pub(crate) async fn end(self, postgres: &Postgres, others: usize) {
        drop(self.stop);
        self.task.await.unwrap().unwrap();
        until_running(postgres, others).await;
    }

    /// Waits until the server ends, and returns its error.
    pub(crate) async fn error(self) -> String {
        until("the API ends", async || self.task.is_finished()).await;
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

pub(crate) async fn execute(postgres: &Postgres, statements: &str) {
    let client = database(postgres).await;
    client.batch_execute(statements).await.unwrap();
}

/// Waits until this number of processes holds the lock of a revision.
pub(crate) async fn until_running(postgres: &Postgres, processes: usize) {
    let database = database(postgres).await;
    let locks = "pg_locks where locktype = 'advisory' and mode = 'ShareLock'";
    until("no other API runs", async || {
        usize::try_from(count(&database, locks).await) == Ok(processes)
    })
    .await;
}

/// Waits until the standby has replayed the present WAL of the primary.
pub(crate) async fn until_replayed(primary: &Postgres, standby: &Postgres) {
    let select = "select pg_current_wal_flush_lsn()::text";
    let row = database(primary).await.query_one(select, &[]).await;
    let position: String = row.unwrap().get(0);
    let replayed = format!("pg_last_wal_replay_lsn() as lsn where lsn >= '{position}'");
    let standby = database(standby).await;
    until("the standby has replayed the WAL", async || {
        count(&standby, &replayed).await == 1
    })
    .await;
}

pub(crate) async fn count(database: &tokio_postgres::Client, from: &str) -> i64 {
    let row = database
        .query_one(&format!("select count(*) from {from}"), &[])
        .await
        .unwrap();
    row.get(0)
}
