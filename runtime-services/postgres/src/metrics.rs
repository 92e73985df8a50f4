//! Metrics of a node. They are computed from the status when they are read.

use std::fmt;

use orlop_agent::{
    files::Usage,
    metrics::{encode, volume},
};
use orlop_contract::postgres::{NodeStatus, Role};
use prometheus_client::{collector::Collector, encoding::DescriptorEncoder, metrics::MetricType};
use tokio::sync::watch;

#[derive(Debug)]
pub(crate) struct OfNode(pub(crate) watch::Receiver<NodeStatus>);

impl Collector for OfNode {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let NodeStatus { state, figures } = self.0.borrow().clone();
        let gauges = [
            (
                "orlop_database_primary",
                "1 on the node that accepts writes",
                u64::from(state.role == Role::Primary),
            ),
            (
                "orlop_database_standby",
                "1 on a standby that gets the changes of the primary",
                u64::from(state.role == Role::Standby),
            ),
            (
                "orlop_database_archive_waiting_seconds",
                "Age of the oldest file of the log that is not archived",
                figures.archive_waiting_seconds,
            ),
            (
                "orlop_database_archive_waiting_files",
                "Files of the log that are not archived",
                figures.archive_waiting_files,
            ),
        ];
        encode(&mut encoder, gauges)?;
        let usage = Usage {
            size: figures.volume_bytes,
            free: figures.volume_free_bytes,
        };
        volume(&mut encoder, usage)?;
        let mut lags = encoder.encode_descriptor(
            "orlop_database_standby_lag_bytes",
            "Log that a standby has not applied yet, as the primary sees it",
            None,
            MetricType::Gauge,
        )?;
        for (pod, bytes) in figures.lag_bytes {
            lags.encode_family(&[("standby", pod)])?
                .encode_gauge(&bytes)?;
        }
        Ok(())
    }
}
