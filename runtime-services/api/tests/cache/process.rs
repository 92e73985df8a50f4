//! Process of the API, with a cache and a database.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use deadpool_postgres::{Manager, Pool, Runtime};
use orlop_api::cache::{Address, Cache, Key, Lookup, Metrics, Row, RowFormat};
use tokio_postgres::{Config, NoTls, types::Type};
use tokio_util::sync::{CancellationToken, DropGuard};

use crate::support::{DEADLINE, postgres::Postgres, redis::Redis, until};

pub(crate) const TTL: Duration = Duration::from_mins(5);
pub(crate) const FORMAT: RowFormat = RowFormat(1);

#[derive(Clone)]
pub(crate) struct Process {
    pub(crate) cache: Cache,
    pub(crate) database: Pool,
    _stop: Arc<DropGuard>,
}

impl Process {
    pub(crate) fn start(postgres: &Postgres, redis: Option<&Redis>) -> Self {
        let url = redis.map(Redis::url);
        Self::with(postgres, Address::parse(url.as_deref(), None).unwrap())
    }

    /// Reads wait for a slow cache, so that the result of each lookup is certain.
    pub(crate) fn patient(postgres: &Postgres, redis: &Redis) -> Self {
        let mut process = Self::start(postgres, Some(redis));
        process.cache = process.cache.with_read_timeout(DEADLINE);
        process
    }

    pub(crate) fn with(postgres: &Postgres, address: Option<Address>) -> Self {
        let cache = Cache::new(address, [("item", "item:")], Metrics::default());
        let stop = CancellationToken::new();
        let (monitored, background, stopped) = (cache.clone(), pool(postgres, 2), stop.clone());
        tokio::spawn(async move { monitored.monitor(background.into(), stopped).await });
        Self {
            cache,
            database: pool(postgres, 8),
            _stop: Arc::new(stop.drop_guard()),
        }
    }

    pub(crate) async fn read(&self, row: usize) -> Result<(i64, Lookup), tokio_postgres::Error> {
        let load = async {
            let Ok(client) = self.database.get().await else {
                return load_from(None, row).await;
            };
            load_from(Some(&client), row).await
        };
        let (found, lookup) = self.cache.read(&key(row), TTL, FORMAT, load).await?;
        let found = found.unwrap();
        assert_eq!(found.body, found.version.to_string());
        Ok((found.version, lookup))
    }

    /// Returns the new version, or `None` if it is unknown whether the write took effect.
    pub(crate) async fn write(&self, row: usize) -> Option<i64> {
        let mut client = self.database.get().await.ok()?;
        let transaction = client.transaction().await.ok()?;
        let keys = vec![key(row)];
        let invalidation = self.cache.invalidate(&transaction, keys).await.ok()?;
        let update = "update item set version = version + 1 where id = $1 returning version";
        let id = i64::try_from(row).unwrap();
        let written = transaction
            .query_typed(update, &[(&id, Type::INT8)])
            .await
            .ok()?;
        transaction.commit().await.ok()?;
        invalidation.complete(&client).await.ok()?;
        Some(written[0].get(0))
    }

    pub(crate) async fn until_hit(&self) {
        until("rows are read from the cache", async || {
            matches!(self.read(0).await, Ok((_, Lookup::Hit)))
        })
        .await;
    }
}

pub(crate) async fn load_from(
    client: Option<&deadpool_postgres::Client>,
    row: usize,
) -> Result<Option<Row>, tokio_postgres::Error> {
    let Some(client) = client else {
        // The error type of the driver has no public constructor.
        return Err("port=none".parse::<Config>().unwrap_err());
    };
    let select = "select version from item where id = $1";
    let id = i64::try_from(row).unwrap();
    let rows = client.query_typed(select, &[(&id, Type::INT8)]).await?;
    let version: i64 = rows[0].get(0);
    Ok(Some(Row {
        version,
        body: Bytes::from(version.to_string()),
    }))
}

pub(crate) fn key(row: usize) -> Key {
    Key::new("item:", "item", row)
}

pub(crate) fn pool(postgres: &Postgres, size: usize) -> Pool {
    let manager = Manager::new(postgres.url().parse().unwrap(), NoTls);
    Pool::builder(manager)
        .max_size(size)
        .wait_timeout(Some(Duration::from_secs(10)))
        .create_timeout(Some(Duration::from_secs(10)))
        .runtime(Runtime::Tokio1)
        .build()
        .unwrap()
}
