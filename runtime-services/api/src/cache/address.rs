//! Addresses of the cache, and the way from them to a connection.

use std::time::Duration;

use futures::future::select_ok;
use redis::{
    AsyncConnectionConfig, ConnectionAddr, ConnectionInfo, ErrorKind, IntoConnectionInfo as _,
    RedisError, TlsCertificates, Value, aio::ConnectionLike as _, cluster::ClusterClientBuilder,
};
use thiserror::Error;
use tokio::time::timeout;

use super::connection::{CallError, Client, is_primary};

/// Timeout of an attempt to connect. The API serves requests during this time.
const CONNECT: Duration = Duration::from_secs(2);

#[derive(Debug, Error)]
pub enum AddressError {
    #[error("the URL of the cache is not valid")]
    Url(#[source] RedisError),
}

/// Addresses of the cache.
#[derive(Clone, Debug)]
pub struct Address {
    /// At least one: a server, a primary and its replicas, or any nodes of a cluster.
    nodes: Vec<ConnectionInfo>,
    /// Certificates in PEM.
    authority: Option<String>,
}

impl Address {
    /// Parses the URL `redis://user:password@host:port` and the nodes `host:port,host:port`, which
    /// use the credentials of the URL. Returns `None` if neither is given.
    ///
    /// # Errors
    /// If one of them is not valid.
    pub fn parse(url: Option<&str>, nodes: Option<&str>) -> Result<Option<Self>, AddressError> {
        let base = url
            .map(redis::IntoConnectionInfo::into_connection_info)
            .transpose()
            .map_err(AddressError::Url)?;
        let nodes: Vec<&str> = nodes
            .unwrap_or_default()
            .split(',')
            .map(str::trim)
            .filter(|node| !node.is_empty())
            .collect();
        if nodes.is_empty() {
            return Ok(base.map(|base| Self {
                nodes: vec![base],
                authority: None,
            }));
        }
        let nodes = nodes
            .into_iter()
            .map(|node| {
                let info = format!("redis://{node}").into_connection_info()?;
                Ok(match &base {
                    Some(base) => base.clone().set_addr(info.addr().clone()),
                    None => info,
                })
            })
            .collect::<Result<_, _>>()
            .map_err(AddressError::Url)?;
        Ok(Some(Self {
            nodes,
            authority: None,
        }))
    }

    /// Trusts a private authority for `rediss://`, instead of the public ones.
    #[must_use]
    pub fn trusting(self, authority: Option<&str>) -> Self {
        let authority = authority.map(str::to_owned);
        Self { authority, ..self }
    }

    /// Asks all nodes at once, so that one in a lost zone does not delay the others.
    pub(super) async fn connect(&self) -> Result<Client, CallError> {
        let attempts = self.nodes.iter().map(|node| {
            Box::pin(async {
                let attempt = timeout(CONNECT, self.connect_to(node)).await;
                attempt
                    .map_err(|_| CallError::Timeout)?
                    .map_err(CallError::Failed)
            })
        });
        let connected = match select_ok(attempts).await?.0 {
            Some(single) => return Ok(single),
            None => timeout(CONNECT, self.connect_to_cluster()).await,
        };
        connected
            .map_err(|_| CallError::Timeout)?
            .map_err(CallError::Failed)
    }

    /// Returns `None` for a node of a cluster. Among several other nodes, only the primary is accepted.
    async fn connect_to(&self, node: &ConnectionInfo) -> Result<Option<Client>, RedisError> {
        let config = AsyncConnectionConfig::new()
            .set_connection_timeout(Some(CONNECT))
            // Callers set the timeout of each command.
            .set_response_timeout(None);
        let client = match self.certificates() {
            Some(certificates) => redis::Client::build_with_tls(node.clone(), certificates)?,
            None => redis::Client::open(node.clone())?,
        };
        let mut single = client
            .get_multiplexed_async_connection_with_config(&config)
            .await?;
        let mut slots = redis::cmd("CLUSTER");
        let reply = single.req_packed_command(slots.arg("SLOTS")).await;
        match reply.and_then(Value::extract_error) {
            Ok(_) => return Ok(None),
            // The server is not part of a cluster.
            Err(error) if matches!(error.kind(), ErrorKind::Server(_)) => {}
            Err(error) => return Err(error),
        }
        if self.nodes.len() > 1 {
            let role = single.req_packed_command(&redis::cmd("ROLE")).await?;
            if !is_primary(&role.extract_error()?) {
                return Err((ErrorKind::Client, "the node is no primary").into());
            }
        }
        Ok(Some(Client::Single(single)))
    }

    async fn connect_to_cluster(&self) -> Result<Client, RedisError> {
        let mut builder = ClusterClientBuilder::new(self.nodes.iter().cloned())
            .connection_timeout(CONNECT)
            .response_timeout(CONNECT)
            // Enough to follow a moved slot. After other failures rows are read from the database.
            .retries(2)
            .min_retry_wait(5)
            .max_retry_wait(50);
        if let Some(certificates) = self.certificates() {
            builder = builder.certs(certificates);
        }
        builder
            .build()?
            .get_async_connection()
            .await
            .map(Client::Cluster)
    }

    fn certificates(&self) -> Option<TlsCertificates> {
        let has_tls = matches!(self.nodes.first()?.addr(), ConnectionAddr::TcpTls { .. });
        let authority = self.authority.as_ref().filter(|_| has_tls)?;
        Some(TlsCertificates {
            client_tls: None,
            root_cert: Some(authority.clone().into_bytes()),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hosts(address: &Address) -> Vec<String> {
        address
            .nodes
            .iter()
            .map(|node| node.addr().to_string())
            .collect()
    }

    #[test]
    fn nodes_use_the_credentials_of_the_url() {
        let address = Address::parse(
            Some("redis://app:secret@cache:6379"),
            Some("cache-0:6379, cache-1:6380"),
        )
        .unwrap()
        .unwrap();
        assert_eq!(hosts(&address), ["cache-0:6379", "cache-1:6380"]);
        for node in &address.nodes {
            assert_eq!(node.redis_settings().username(), Some("app"));
            assert_eq!(node.redis_settings().password(), Some("secret"));
        }
    }

    #[test]
    fn the_list_of_nodes_is_optional() {
        let address = Address::parse(Some("redis://cache:7000"), None)
            .unwrap()
            .unwrap();
        assert_eq!(hosts(&address), ["cache:7000"]);
        assert!(Address::parse(None, Some("")).unwrap().is_none());
        assert!(Address::parse(Some("cache"), None).is_err());
    }
}
