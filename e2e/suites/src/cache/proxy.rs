//! A client without support for clusters, which reaches a cache through its Service.

use std::{net::SocketAddr, time::Duration};

use anyhow::{Context as _, Result, ensure};
use orlop_contract::cache::PORT;
use redis::{
    AsyncConnectionConfig, Client, Cmd, FromRedisValue, IntoConnectionInfo as _,
    RedisConnectionInfo, RedisResult, aio::MultiplexedConnection,
};

use super::{Cache, USER};
use crate::{WAIT_MAX, eventually};

/// Longer than the 15 s for which the proxy repeats a command, so that its own error is reported.
const REPLY_WITHIN: Duration = Duration::from_secs(30);
/// Enough for TCP to repeat its first packet three times.
const CONNECTED_WITHIN: Duration = Duration::from_secs(10);
/// Keys in one command.
const BATCH: usize = 200;
/// Lost keys that an error names.
const NAMED_MAX: usize = 20;

/// Opens connections to the proxy of a cache.
#[derive(Clone)]
pub struct ProxyClient(Client);

/// Keys whose writes were acknowledged. Each of them is a name with a number.
pub struct Keys {
    pub(super) name: String,
    pub(super) numbers: Vec<u64>,
}

impl ProxyClient {
    /// Waits until the Service of the cache leads to a proxy that serves requests.
    pub async fn of(cache: &Cache) -> Result<Self> {
        let address = cache.namespace.service_ip(&cache.name).await?;
        let client = Self::at(SocketAddr::new(address, PORT), &cache.password().await?)?;
        let what = format!("the Service {} leads to the proxy", cache.name);
        eventually(WAIT_MAX, what, async || {
            // These keys are in each third of the slots. A node answers with `CROSSSLOT`.
            let mut read = redis::cmd("MGET");
            client.query::<()>(read.arg(&["a", "b", "c"])).await
        })
        .await?;
        Ok(client)
    }

    /// A client of one pod of the proxy.
    pub fn at(address: SocketAddr, password: &str) -> Result<Self> {
        let credentials = RedisConnectionInfo::default()
            .set_username(USER)
            .set_password(password);
        let server = (address.ip().to_string(), address.port()).into_connection_info()?;
        Ok(Self(Client::open(server.set_redis_settings(credentials))?))
    }

    pub async fn connect(&self) -> RedisResult<MultiplexedConnection> {
        let config = AsyncConnectionConfig::new()
            .set_connection_timeout(Some(CONNECTED_WITHIN))
            .set_response_timeout(Some(REPLY_WITHIN));
        self.0
            .get_multiplexed_async_connection_with_config(&config)
            .await
    }

    /// Sends one command over a new connection.
    pub async fn query<T: FromRedisValue>(&self, command: &Cmd) -> Result<T> {
        Ok(command.query_async(&mut self.connect().await?).await?)
    }

    /// Stores `count` keys.
    pub async fn fill(&self, name: &str, count: u64) -> Result<Keys> {
        let keys = Keys {
            name: name.to_owned(),
            numbers: (0..count).collect(),
        };
        for batch in keys.numbers.chunks(BATCH) {
            let mut write = redis::cmd("MSET");
            for number in batch {
                write.arg(key(name, *number)).arg(value(*number));
            }
            let written = self.query::<()>(&write).await;
            written.with_context(|| format!("failed to store the keys of {name}"))?;
        }
        Ok(keys)
    }

    /// Numbers of the keys that are absent or have another value.
    pub async fn lost(&self, keys: &Keys) -> Result<Vec<u64>> {
        let Keys { name, numbers } = keys;
        let mut connection = self.connect().await?;
        let mut lost = Vec::new();
        for batch in numbers.chunks(BATCH) {
            let mut read = redis::cmd("MGET");
            for number in batch {
                read.arg(key(name, *number));
            }
            let values = match read.query_async(&mut connection).await {
                // The proxy closes idle connections during its rollout.
                Err(error) if error.is_connection_dropped() => {
                    connection = self.connect().await?;
                    read.query_async(&mut connection).await
                }
                values => values,
            };
            let values: Vec<Option<String>> =
                values.with_context(|| format!("failed to read the keys of {name}"))?;
            let (asked, got) = (batch.len(), values.len());
            ensure!(asked == got, "MGET of {asked} keys has {got} values");
            let found = batch.iter().copied().zip(values);
            let wrong = found.filter(|(number, found)| *found != Some(value(*number)));
            lost.extend(wrong.map(|(number, _)| number));
        }
        Ok(lost)
    }

    /// Checks that each key has its value.
    pub async fn ensure_kept(&self, keys: &Keys) -> Result<()> {
        keys.ensure_none_is(&self.lost(keys).await?)
    }
}

impl Keys {
    /// Checks the result of [`ProxyClient::lost`].
    pub fn ensure_none_is(&self, lost: &[u64]) -> Result<()> {
        let named = lost.iter().take(NAMED_MAX);
        let named: Vec<_> = named.map(|number| key(&self.name, *number)).collect();
        let (lost, all) = (lost.len(), self.numbers.len());
        ensure!(
            lost == 0,
            "{lost} of {all} acknowledged writes are lost, among them {named:?}"
        );
        Ok(())
    }
}

pub(super) fn key(name: &str, number: u64) -> String {
    format!("{name}:{number}")
}

pub(super) fn value(number: u64) -> String {
    format!("{number:032}")
}
