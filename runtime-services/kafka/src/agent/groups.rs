//! The progress of consumer groups.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use rdkafka::{
    ClientConfig, Offset,
    consumer::{BaseConsumer, CommitMode, Consumer as _},
    error::KafkaResult,
};

use super::{Agent, Extent, TIMEOUT, list, offsets};
use crate::{
    client::{LastError, take_events},
    replaceable::Replaceable,
};

/// Time after which the client of a group is closed if nobody has asked for the group.
const IDLE_MAX: Duration = Duration::from_mins(1);
/// Largest lag of a partition that may consist of the markers of transactions and of aborted records.
const INVISIBLE_MAX: i64 = 100;

/// What the agent keeps of each group between two calls. It is only a cache.
#[derive(Default)]
pub(super) struct Groups(Mutex<HashMap<String, (Instant, Arc<Group>)>>);

struct Group {
    /// Reads the positions. It never joins the group, so it takes no partitions from the workers.
    reader: Replaceable<BaseConsumer<LastError>>,
    /// The last small lag of each topic and partition.
    tails: Mutex<HashMap<(String, i32), Tail>>,
}

/// The offsets from a group's position to the end of a partition.
#[derive(Clone, Copy)]
struct Tail {
    extent: Extent,
    /// Whether a consumer gets any record from it. `None` until it has been read.
    has_records: Option<bool>,
}

#[derive(Default)]
pub(super) struct Progress {
    pub(super) lag: u64,
    pub(super) finished: u64,
}

impl Agent {
    pub(super) fn progress(
        &self,
        topic: &str,
        name: &str,
        extents: &[Extent],
    ) -> KafkaResult<Progress> {
        let group = self.group(name);
        let positions = group
            .reader
            .call(|client| positions(client, topic, extents))?;
        let mut progress = Progress::default();
        for (extent, position) in extents.iter().zip(positions) {
            // The retention may have deleted the records at the position.
            let start = position.unwrap_or(0).max(extent.start).min(extent.end);
            let tail = Extent { start, ..*extent };
            let position = if self.has_records(&group, topic, tail)? {
                start
            } else {
                extent.end
            };
            progress.lag += extent.end.abs_diff(position);
            progress.finished += position.unsigned_abs();
        }
        Ok(progress)
    }

    /// A transaction ends with a marker that has an offset and that no consumer gets. So the lag of
    /// many clients stays above zero, and their pool would never stop. A small lag that does not
    /// change between two calls is therefore read once.
    fn has_records(&self, group: &Group, topic: &str, extent: Extent) -> KafkaResult<bool> {
        if !(1..=INVISIBLE_MAX).contains(&(extent.end - extent.start)) {
            return Ok(extent.end > extent.start);
        }
        let mut tails = group.tails.lock().unwrap_or_else(PoisonError::into_inner);
        let key = (topic.to_owned(), extent.partition);
        let last = tails.get(&key).filter(|last| last.extent == extent);
        let has_records = match last.map(|last| last.has_records) {
            None => None,
            Some(None) => Some(self.read(topic, &[extent])?.next().transpose()?.is_some()),
            Some(known) => known,
        };
        tails.insert(
            key,
            Tail {
                extent,
                has_records,
            },
        );
        Ok(has_records.unwrap_or(true))
    }

    fn group(&self, name: &str) -> Arc<Group> {
        let mut groups = self.groups.0.lock().unwrap_or_else(PoisonError::into_inner);
        let group = match groups.remove(name) {
            Some((_, group)) => group,
            None => Arc::new(Group {
                reader: Replaceable::new(self.consumer_config(name), self.errors.clone()),
                tails: Mutex::default(),
            }),
        };
        groups.insert(name.to_owned(), (Instant::now(), Arc::clone(&group)));
        let idle = groups.extract_if(|_, (used, _)| used.elapsed() > IDLE_MAX);
        let idle: Vec<_> = idle.collect();
        // Closing a client can wait for Kafka, so other calls must not wait for it.
        drop(groups);
        drop(idle);
        group
    }

    /// Settings of a consumer that commits nothing by itself, and reports the end of a partition.
    pub(super) fn consumer_config(&self, group: &str) -> ClientConfig {
        let mut config = self.cluster.config("orlop-agent");
        config
            .set("group.id", group)
            .set("enable.auto.commit", "false")
            .set("enable.partition.eof", "true")
            .set("auto.offset.reset", "earliest")
            .set("queued.max.messages.kbytes", "4096")
            .set("fetch.max.bytes", "4194304")
            .set("fetch.wait.max.ms", "10");
        config
    }
}

/// The group's position in each partition. Where it has none, the start of the partition is committed.
fn positions(
    client: &BaseConsumer<LastError>,
    topic: &str,
    extents: &[Extent],
) -> KafkaResult<Vec<Option<i64>>> {
    take_events(client);
    let all = extents
        .iter()
        .map(|extent| (extent.partition, Offset::Invalid));
    let positions = offsets(&client.committed_offsets(list(topic, all)?, TIMEOUT)?)?;
    let new = extents
        .iter()
        .zip(&positions)
        .filter(|(_, position)| position.is_none());
    let new = new.map(|(extent, _)| (extent.partition, Offset::Offset(extent.start)));
    let new = list(topic, new)?;
    // Kafka refuses it while the group has members, and they choose their start themselves.
    if new.count() > 0 {
        client.commit(&new, CommitMode::Async)?;
    }
    Ok(positions)
}
