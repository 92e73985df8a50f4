//! Metrics of a node and of a backup server. They are computed from the status when they are read.

use std::fmt;

use jiff::Timestamp;
use orlop_contract::postgres::{NodeStatus, Role, StoreStatus};
use prometheus_client::{collector::Collector, encoding::DescriptorEncoder, metrics::MetricType};
use tokio::sync::watch;

use crate::volume::Usage;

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

#[derive(Debug)]
pub(crate) struct OfStore {
    pub(crate) status: watch::Receiver<StoreStatus>,
    /// `None` for a bucket.
    pub(crate) volume: Option<&'static str>,
}

impl Collector for OfStore {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let status = self.status.borrow().clone();
        let seconds = |time: Option<Timestamp>| time.map_or(0, |it| it.as_second().unsigned_abs());
        let gauges = [
            (
                "orlop_database_backup_failing",
                "1 if the store cannot be used or backups fail",
                u64::from(status.problem.is_some() || status.failure.is_some()),
            ),
            (
                "orlop_database_backup_last_timestamp_seconds",
                "End of the newest backup, or 0",
                seconds(status.backups.last().map(|backup| backup.ended_at)),
            ),
            (
                "orlop_database_reachable_from_timestamp_seconds",
                "Oldest time that a restore can reach, or 0",
                seconds(status.from()),
            ),
            (
                "orlop_database_reachable_until_timestamp_seconds",
                "Newest time that a restore can reach, or 0",
                seconds(status.until),
            ),
        ];
        encode(&mut encoder, gauges)?;
        match self.volume.map(Usage::of) {
            Some(Ok(usage)) => volume(&mut encoder, usage),
            Some(Err(_)) => Err(fmt::Error),
            None => Ok(()),
        }
    }
}

fn volume(encoder: &mut DescriptorEncoder<'_>, Usage { size, free }: Usage) -> fmt::Result {
    let gauges = [
        ("orlop_database_volume_bytes", "Size of the volume", size),
        (
            "orlop_database_volume_free_bytes",
            "Free space of the volume",
            free,
        ),
    ];
    encode(encoder, gauges)
}

fn encode<const N: usize>(
    encoder: &mut DescriptorEncoder<'_>,
    gauges: [(&str, &str, u64); N],
) -> fmt::Result {
    for (name, help, value) in gauges {
        let mut gauge = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
        gauge.encode_gauge(&value)?;
    }
    Ok(())
}
