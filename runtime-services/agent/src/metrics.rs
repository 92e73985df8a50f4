//! Metrics of a backup server. They are computed from the status when they are read.

use std::fmt;

use jiff::Timestamp;
use orlop_contract::backup::StoreStatus;
use prometheus_client::{collector::Collector, encoding::DescriptorEncoder, metrics::MetricType};
use tokio::sync::watch;

use crate::files::Usage;

#[derive(Debug)]
pub(crate) struct OfStore {
    pub(crate) status: watch::Receiver<StoreStatus>,
    /// `None` for a bucket.
    pub(crate) volume: Option<&'static str>,
}

impl Collector for OfStore {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let status = self.status.borrow().clone();
        let failure = status.failure.as_ref().or(status.archive_failure.as_ref());
        let seconds = |time: Option<Timestamp>| time.map_or(0, |it| it.as_second().unsigned_abs());
        let gauges = [
            (
                "orlop_database_backup_failing",
                "1 if the store cannot be used or backups fail",
                u64::from(status.problem.is_some() || failure.is_some()),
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

/// Writes the size and the free space of a volume.
pub fn volume(encoder: &mut DescriptorEncoder<'_>, Usage { size, free }: Usage) -> fmt::Result {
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

/// Writes gauges, each with its name, its description and its value.
pub fn encode<const N: usize>(
    encoder: &mut DescriptorEncoder<'_>,
    gauges: [(&str, &str, u64); N],
) -> fmt::Result {
    for (name, help, value) in gauges {
        let mut gauge = encoder.encode_descriptor(name, help, None, MetricType::Gauge)?;
        gauge.encode_gauge(&value)?;
    }
    Ok(())
}
