//! A client that speaks to the nodes of a cache, without its proxy.

use std::time::Duration;

use anyhow::{Result, ensure};
use redis::{cluster::ClusterClientBuilder, cluster_async::ClusterConnection};

use super::{Cache, USER};

/// Connection to all nodes of a CacheTier.
pub struct ClusterClient(ClusterConnection);

impl ClusterClient {
    /// Connects to the present addresses of the pods.
    ///
    /// # Errors
    /// When no node responds within `timeout`, which is also the limit of each later command.
    pub async fn connect(cache: &Cache, password: &str, timeout: Duration) -> Result<Self> {
        let pods = cache.node_pods().await?.into_iter();
        let addresses = pods.filter_map(|pod| pod.status?.pod_ip);
        let nodes: Vec<_> = addresses.map(|ip| format!("redis://{ip}:6379")).collect();
        ensure!(
            !nodes.is_empty(),
            "no node of {} has an address",
            cache.name
        );
        let client = ClusterClientBuilder::new(nodes)
            .username(USER)
            .password(password)
            .connection_timeout(timeout)
            .response_timeout(timeout)
            .retries(3)
            .build()?;
        Ok(Self(client.get_async_connection().await?))
    }

    /// Stores a number under a key of its own.
    ///
    /// # Errors
    /// When the cache does not acknowledge it.
    pub async fn set(&mut self, number: u64) -> Result<()> {
        self.set_text(&key(number), &number.to_string()).await
    }

    /// # Errors
    /// When the cache does not acknowledge it.
    pub async fn set_text(&mut self, key: &str, text: &str) -> Result<()> {
        let mut command = redis::cmd("SET");
        command.arg(key).arg(text);
        Ok(command.query_async(&mut self.0).await?)
    }

    /// Whether the cache has a number that [`Self::set`] has stored.
    ///
    /// # Errors
    /// When the cache does not respond.
    pub async fn has(&mut self, number: u64) -> Result<bool> {
        let mut command = redis::cmd("GET");
        command.arg(key(number));
        let value: Option<u64> = command.query_async(&mut self.0).await?;
        Ok(value == Some(number))
    }
}

fn key(number: u64) -> String {
    format!("key:{number}")
}
