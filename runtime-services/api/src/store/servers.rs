//! Database servers of the requests, and the choice between them.

use deadpool_postgres::Client;
use prometheus_client::{
    encoding::{EncodeLabelSet, EncodeLabelValue},
    metrics::{counter::Counter, family::Family},
    registry::Registry,
};
use tokio::time::Instant;
use tokio_postgres::Row;

use super::{
    StoreError,
    executor::Executor,
    pool::{self, PoolError},
    primary::Primary,
    standbys::Standbys,
};
use crate::{
    config::{Addresses, Config},
    metrics,
    sql::Sql,
};

#[derive(Debug)]
pub(crate) struct Servers {
    pub(super) primary: Primary,
    standbys: Option<Standbys>,
    reads: Family<ReadLabels, Counter>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct ReadLabels {
    server: Role,
}

/// The names of the variants are values of the label `server`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, EncodeLabelValue)]
pub(super) enum Role {
    Primary,
    Standby,
}

impl Servers {
    /// Does not connect yet.
    ///
    /// # Errors
    /// If a URL is not valid.
    pub(crate) fn new(
        config: &Config,
        addresses: &Addresses,
        registry: &mut Registry,
    ) -> Result<Self, PoolError> {
        let settings = &config.settings;
        let size = usize::from(settings.limits.connections);
        let requests = pool::primary(&addresses.database, settings, size)?;
        metrics::register_pool(registry, requests.clone());
        let standbys = match addresses.database_read.as_deref() {
            Some(url) if !url.is_empty() && url != addresses.database => Some(Standbys::new(
                pool::standbys(url, settings, size)?,
                pool::primary(&addresses.database, settings, 1)?,
            )),
            _ => None,
        };
        let reads = Family::default();
        registry.register(
            "orlop_api_database_reads",
            "Reads by the role of the server that answered",
            reads.clone(),
        );
        Ok(Self {
            primary: Primary::new(requests, &settings.limits),
            standbys,
            reads,
        })
    }

    /// Probes the standbys after their failures. Without standbys it returns, otherwise never.
    pub(crate) async fn monitor(&self) {
        if let Some(standbys) = &self.standbys {
            standbys.monitor().await;
        }
    }

    /// Runs a statement in a snapshot that contains all commits from before this call.
    pub(super) async fn read(&self, sql: &Sql, deadline: Instant) -> Result<Vec<Row>, StoreError> {
        // The protocol counts the parameters in 16 bits.
        if i16::try_from(sql.parameters.len()).is_err() {
            return Err(StoreError::TooManyValues);
        }
        let answered = match &self.standbys {
            Some(standbys) => standbys.read(sql).await,
            None => None,
        };
        let (rows, server) = if let Some(answered) = answered {
            answered
        } else {
            let read =
                |client: Client| async move { Ok(Executor::Connection(&client).rows(sql).await?) };
            (self.primary.repeat(deadline, read).await?, Role::Primary)
        };
        self.reads.get_or_create(&ReadLabels { server }).inc();
        Ok(rows)
    }
}
