//! Shows, requeues and deletes the oldest records of a topic, for `orlop queue`.

use std::{
    collections::{BTreeMap, BTreeSet, btree_map::Entry},
    sync::PoisonError,
    time::{Duration, Instant},
};

use base64::{Engine as _, prelude::BASE64_STANDARD};
use futures::future::join_all;
use orlop_contract::kafka::{GROUP_HEADER, Purpose, Record, Visit, Visited};
use rdkafka::{
    Message as _, Offset,
    consumer::{BaseConsumer, Consumer as _},
    error::{KafkaError, KafkaResult, RDKafkaErrorCode},
    message::OwnedMessage,
};

use super::{Agent, CHANGE_TIMEOUT, Extent, admin_options, list, offsets};
use crate::{
    client,
    copier::{Copier, is_large, is_too_large},
};

/// Size of the values after which a call takes no further record.
const BYTES_MAX: usize = 4 << 20;
/// Records in which a call searches for a text. More would take longer than the caller waits.
const SEARCHED_MAX: usize = 100_000;
/// Time after which a call starts to copy no further record, so that its caller still waits for the answer.
const COPY_TIME: Duration = Duration::from_secs(10);

/// Where a requeued record is now.
#[derive(PartialEq, Eq)]
enum Copied {
    AsJob,
    /// It is too large for its topic. Kafka deletes only the oldest records, so it moves behind the others.
    AsDeadLetter,
}

impl Agent {
    pub(super) fn visit(&self, visit: &Visit) -> KafkaResult<Visited> {
        let removes = !matches!(visit.purpose, Purpose::Peek { .. });
        let _removal = removes.then(|| self.removal.lock().unwrap_or_else(PoisonError::into_inner));
        let topic = visit.topic.as_str();
        let metadata = self.metadata(Some(topic))?;
        let partitions = metadata
            .topics()
            .first()
            .map_or(0, |it| it.partitions().len());
        let partitions = u32::try_from(partitions).ok().filter(|count| *count > 0);
        let missing = KafkaError::MetadataFetch(RDKafkaErrorCode::UnknownTopicOrPartition);
        let mut extents = self.extents(topic, partitions.ok_or(missing)?)?;
        for extent in &mut extents {
            extent.end = *visit.ends.get(&extent.partition).unwrap_or(&extent.end);
        }
        let (mut taken, mut count, mut bytes) = (Vec::new(), 0, 0);
        for record in self.read(topic, &extents)?.take(SEARCHED_MAX) {
            let record = record?;
            if count >= visit.limit.min(Visit::RECORDS_MAX) || bytes > BYTES_MAX {
                break;
            }
            if !matches!(&visit.purpose, Purpose::Peek { filter } if !contains(&record, filter)) {
                bytes += record.payload().map_or(0, <[u8]>::len);
                count += 1;
                taken.push(record);
            }
        }
        let (mut records, mut too_large) = (Vec::new(), 0);
        match &visit.purpose {
            Purpose::Peek { .. } => records.extend(taken.iter().map(show)),
            // An interruption between the two steps can repeat a record, but cannot lose one.
            Purpose::Requeue { to, groups } => {
                let results = self.runtime.block_on(self.requeue(&taken, to, groups))?;
                // Also after a failure, because the next call would repeat these.
                let deleted = self.delete(topic, deletable(&taken, &results));
                if let Err(error) = &deleted {
                    // If a copy has failed too, the caller gets only that error.
                    tracing::warn!(%error, "failed to delete requeued dead letters, so they may return twice");
                }
                count = u32::try_from(results.len()).unwrap_or(u32::MAX);
                for copy in results {
                    too_large += u32::from(copy? == Copied::AsDeadLetter);
                }
                deleted?;
            }
            Purpose::Delete => self.delete(topic, &taken)?,
        }
        Ok(Visited {
            count,
            too_large,
            ends: extents
                .iter()
                .map(|extent| (extent.partition, extent.end))
                .collect(),
            records,
        })
    }

    /// Publishes the records in their order, until a batch has a failure or the time is over. Returns the result
    /// of each attempt.
    async fn requeue(
        &self,
        records: &[OwnedMessage],
        to: &str,
        groups: &[String],
    ) -> KafkaResult<Vec<KafkaResult<Copied>>> {
        /// `join_all` starts only so many futures in their order.
        const IN_ORDER_MAX: usize = 30;
        let copier = Copier::new(&self.cluster, "orlop-agent", self.errors.clone());
        let copy = async |record| {
            let failed_in = client::header(record, GROUP_HEADER);
            let group = groups
                .iter()
                .find(|group| Some(group.as_bytes()) == failed_in);
            let header = group.map(|group| (GROUP_HEADER, group.clone()));
            let sent = copier.publish(record, to, header.as_slice()).await;
            if is_too_large(&sent) {
                return copier.append(record).await.map(|()| Copied::AsDeadLetter);
            }
            sent.map(|()| Copied::AsJob)
        };
        let (mut results, began) = (Vec::new(), Instant::now());
        for batch in records
            .split_inclusive(is_large)
            .flat_map(|part| part.chunks(IN_ORDER_MAX))
        {
            results.extend(join_all(batch.iter().map(&copy)).await);
            if results.iter().any(Result::is_err) || began.elapsed() > COPY_TIME {
                break;
            }
        }
        Ok(results)
    }

    /// Deletes these records, which must be the oldest ones of their partitions.
    fn delete<'a>(
        &self,
        topic: &str,
        records: impl IntoIterator<Item = &'a OwnedMessage>,
    ) -> KafkaResult<()> {
        let after = |it: &OwnedMessage| (it.partition(), Offset::Offset(it.offset() + 1));
        let ends: BTreeMap<_, _> = records.into_iter().map(after).collect();
        if !ends.is_empty() {
            let options = admin_options(CHANGE_TIMEOUT);
            let ends = list(topic, ends)?;
            offsets(&self.administer(async |admin| admin.delete_records(&ends, &options).await)?)?;
        }
        Ok(())
    }

    /// The records of these extents, in order within each partition.
    pub(super) fn read(
        &self,
        topic: &str,
        extents: &[Extent],
    ) -> KafkaResult<impl Iterator<Item = KafkaResult<OwnedMessage>> + use<>> {
        let extents = extents.iter().filter(|it| it.end > it.start);
        let mut ends: BTreeMap<_, _> = extents.clone().map(|it| (it.partition, it.end)).collect();
        let consumer: BaseConsumer<_> = self
            .consumer_config("orlop-agent")
            .create_with_context(self.errors.clone())?;
        let starts = extents.map(|it| (it.partition, Offset::Offset(it.start)));
        consumer.assign(&list(topic, starts)?)?;
        Ok(std::iter::from_fn(move || {
            while !ends.is_empty() {
                match consumer.poll(CHANGE_TIMEOUT) {
                    Some(Ok(record)) => match ends.entry(record.partition()) {
                        Entry::Occupied(end) if record.offset() < *end.get() => {
                            return Some(Ok(record.detach()));
                        }
                        Entry::Occupied(end) => drop(end.remove_entry()),
                        Entry::Vacant(_) => (),
                    },
                    Some(Err(KafkaError::PartitionEOF(partition))) => drop(ends.remove(&partition)),
                    Some(Err(error)) => return Some(Err(error)),
                    None => return Some(Err(KafkaError::NoMessageReceived)),
                }
            }
            None
        }))
    }
}

/// The records of each partition until the first one without a copy, which must not be deleted.
fn deletable<'a>(
    records: &'a [OwnedMessage],
    results: &[KafkaResult<Copied>],
) -> Vec<&'a OwnedMessage> {
    let (mut oldest, mut failed_partitions) = (Vec::new(), BTreeSet::new());
    for (record, copy) in records.iter().zip(results) {
        if copy.is_err() {
            failed_partitions.insert(record.partition());
        } else if !failed_partitions.contains(&record.partition()) {
            oldest.push(record);
        }
    }
    oldest
}

fn contains(record: &OwnedMessage, text: &str) -> bool {
    let headers = client::headers(record).map(|header| header.value);
    let mut parts = [record.key(), record.payload()]
        .into_iter()
        .chain(headers)
        .flatten();
    let text = text.as_bytes();
    text.is_empty() || parts.any(|part| part.windows(text.len()).any(|it| it == text))
}

fn show(record: &OwnedMessage) -> Record {
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let headers = client::headers(record);
    let headers = headers.map(|it| (it.key.to_owned(), text(it.value.unwrap_or_default())));
    Record {
        key: record.key().map(text),
        headers: headers.collect(),
        value_base64: BASE64_STANDARD.encode(record.payload().unwrap_or_default()),
    }
}

#[cfg(test)]
mod tests {
    use rdkafka::Timestamp;

    use super::*;

    #[test]
    fn after_a_failed_requeue_only_records_with_a_copy_are_deleted() {
        let records = [(0, 0), (0, 1), (0, 2), (1, 0), (1, 1)].map(|(partition, offset)| {
            OwnedMessage::new(
                None,
                None,
                "jobs.dead".to_owned(),
                Timestamp::NotAvailable,
                partition,
                offset,
                None,
            )
        });
        let results = [
            Ok(Copied::AsJob),
            Err(KafkaError::Canceled),
            Ok(Copied::AsJob),
            Ok(Copied::AsDeadLetter),
        ];
        let deleted = deletable(&records, &results).into_iter();
        let deleted: Vec<_> = deleted
            .map(|record| (record.partition(), record.offset()))
            .collect();
        assert_eq!(deleted, [(0, 0), (1, 0)]);
    }
}
