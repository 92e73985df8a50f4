//! Statistics of the databases that Orlop runs, read as the user of their clients.

use std::{
    collections::HashMap,
    sync::{Mutex, MutexGuard, PoisonError},
};

use anyhow::{Context as _, anyhow};
use futures::FutureExt as _;
use k8s_openapi::api::core::v1::Secret;
use orlop_crds::DatabaseTier;
use tokio_postgres::{Config, NoTls};

use crate::{
    controller::Context,
    key::ObjectKey,
    statistics::{Metric, Reads, Servers, counter, gauge},
    untyped,
};

const METRICS: [Metric; 10] = [
    gauge("connections", "Connections of clients", "numbackends - 1"),
    gauge(
        "connections_max",
        "Limit of the connections",
        "current_setting('max_connections')",
    ),
    gauge(
        "connections_waiting",
        "Connections that wait for a lock",
        "select count(*) from pg_stat_activity where wait_event_type = 'Lock'",
    ),
    gauge(
        "oldest_transaction_seconds",
        "Age of the oldest open transaction",
        "select extract(epoch from now() - min(xact_start)) from pg_stat_activity",
    ),
    gauge("size_bytes", "Size on disk", "pg_database_size(datid)"),
    counter("commits", "Committed transactions", "xact_commit"),
    counter("rollbacks", "Aborted transactions", "xact_rollback"),
    counter("deadlocks", "Deadlocks", "deadlocks"),
    counter("blocks_hit", "Blocks found in the buffers", "blks_hit"),
    counter("blocks_read", "Blocks read from files", "blks_read"),
];

/// Clients own the database, and could define functions with the names of PostgreSQL's own. They may also
/// choose a default isolation that a standby refuses.
const OPTIONS: &str = r"-c search_path=pg_catalog -c statement_timeout=3s -c default_transaction_isolation=read\ committed";

#[derive(Debug, Default)]
pub(in crate::protocols) struct Databases {
    /// Passwords that have worked, so that their Secrets are not read again.
    passwords: Mutex<HashMap<ObjectKey, Vec<u8>>>,
}

impl Databases {
    fn passwords(&self) -> MutexGuard<'_, HashMap<ObjectKey, Vec<u8>>> {
        self.passwords
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

impl Servers for Databases {
    fn metrics(&self) -> (&'static str, &'static [Metric]) {
        ("postgres", &METRICS)
    }

    fn reads<'a>(&'a self, context: &'a Context) -> Reads<'a> {
        let mut known = std::mem::take(&mut *self.passwords());
        let all = context.informers.store::<DatabaseTier>().digests(None);
        let own = all.into_iter().filter(|database| database.runs_postgres);
        Box::new(own.map(move |database| {
            let key = database.reader.1.clone();
            let password = known.remove(&key);
            let read = read_one(context, key, password, self);
            (database.labels([]), read.boxed())
        }))
    }
}

async fn read_one(
    context: &Context,
    key: ObjectKey,
    known: Option<Vec<u8>>,
    databases: &Databases,
) -> anyhow::Result<Vec<f64>> {
    let login = orlop_plan::DatabaseLogin::of(&key.namespace, &key.name, &context.settings);
    let password = if let Some(password) = known {
        password
    } else {
        let secret = untyped::get::<Secret>(&context.client, &key.namespace, &login.secret).await?;
        let entries = secret.context("the binding does not exist")?.data;
        let password = entries.and_then(|mut it| it.remove(login.password_key));
        password.context("the binding has no password")?.0
    };
    let mut config = Config::new();
    config.host(&login.host).port(login.port);
    config.dbname(login.database).user(login.user);
    config.password(&password).options(OPTIONS);
    config.application_name("orlop-operator");
    let (client, connection) = config.connect(NoTls).await?;
    let columns = METRICS.map(|metric| format!("({})::float8", metric.source));
    let columns = columns.join(", ");
    let query =
        format!("select {columns} from pg_stat_database where datname = current_database()");
    let mut connection = Box::pin(connection);
    let row = tokio::select! {
        row = client.query_typed_one(&query, &[]) => row?,
        ended = &mut connection => {
            ended?;
            return Err(anyhow!("the server has closed the connection"));
        }
    };
    // Without its client, the connection ends the session. Otherwise the server would log a loss.
    drop(client);
    connection.await?;
    databases.passwords().insert(key, password);
    let values = (0..METRICS.len()).map(|column| row.try_get(column));
    Ok(values.collect::<Result<_, _>>()?)
}
