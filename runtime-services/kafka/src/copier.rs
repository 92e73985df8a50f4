//! Publishes a record again: as a dead letter, or back to its topic.
//!
//! Kafka limits the size of a record as it was sent, but a consumer gets it without its compression. So a topic
//! that allows 1 MiB can have a record of 5 MiB, and refuses its plain copy. Such a copy is sent again with
//! gzip, which all clients can read. The others stay plain, because some hosted services allow no compression.

use std::time::Duration;

use rdkafka::{
    Message as _,
    error::{KafkaError, KafkaResult, RDKafkaErrorCode},
    message::{Header, OwnedHeaders, OwnedMessage},
    producer::FutureRecord,
};

use crate::{
    client::{Cluster, LastError, Producer, headers},
    replaceable::Replaceable,
};

/// Kafka refuses a whole batch that exceeds the limit of its topic. No usual limit is below this size, so only
/// larger records are refused, and each of them is a batch of its own.
const BATCH_BYTES_MAX: usize = 16 << 10;
/// The most that the library allows. It applies its own limit before it compresses.
const UNCOMPRESSED_BYTES_MAX: &str = "1000000000";

pub(crate) struct Copier {
    plain: Replaceable<Producer>,
    compressing: Replaceable<Producer>,
}

impl Copier {
    pub(crate) fn new(cluster: &Cluster, name: &str, errors: LastError) -> Self {
        let mut config = cluster.producer(name);
        config.set("batch.size", BATCH_BYTES_MAX.to_string());
        let plain = Replaceable::new(config.clone(), errors.clone());
        config
            .set("compression.type", "gzip")
            .set("compression.level", "9")
            .set("message.max.bytes", UNCOMPRESSED_BYTES_MAX);
        let compressing = Replaceable::new(config, errors);
        Self { plain, compressing }
    }

    /// Publishes the key, the value and the headers. `own` replaces the headers that Orlop has added before.
    pub(crate) async fn publish(
        &self,
        record: &OwnedMessage,
        topic: &str,
        own: &[(&str, String)],
    ) -> KafkaResult<()> {
        let kept = headers(record).filter(|header| !header.key.starts_with("x-orlop-"));
        let own = own.iter().map(|(key, value)| Header {
            key,
            value: Some(value.as_bytes()),
        });
        let all = kept
            .chain(own)
            .fold(OwnedHeaders::new(), OwnedHeaders::insert);
        self.publish_with(record, topic, Some(all)).await
    }

    /// Adds an unchanged copy to the end of the record's own topic.
    pub(crate) async fn append(&self, record: &OwnedMessage) -> KafkaResult<()> {
        self.publish_with(record, record.topic(), record.headers().cloned())
            .await
    }

    async fn publish_with(
        &self,
        record: &OwnedMessage,
        topic: &str,
        headers: Option<OwnedHeaders>,
    ) -> KafkaResult<()> {
        let sent = send(&self.plain, record, topic, headers.clone()).await;
        if !is_too_large(&sent) {
            return sent;
        }
        send(&self.compressing, record, topic, headers).await
    }
}

/// Whether the copy of this record may need a second attempt, which later records must not overtake.
pub(crate) fn is_large(record: &OwnedMessage) -> bool {
    let parts = headers(record)
        .map(|header| header.value)
        .chain([record.key(), record.payload()]);
    parts.flatten().map(<[u8]>::len).sum::<usize>() > BATCH_BYTES_MAX
}

/// Kafka has one error for a record above the limit of its topic, and another for one above the size of a
/// segment. A small volume has small segments.
pub(crate) fn is_too_large(sent: &KafkaResult<()>) -> bool {
    use RDKafkaErrorCode::{MessageBatchTooLarge, MessageSizeTooLarge};
    let code = sent.as_ref().err().and_then(KafkaError::rdkafka_error_code);
    matches!(code, Some(MessageSizeTooLarge | MessageBatchTooLarge))
}

async fn send(
    producer: &Replaceable<Producer>,
    record: &OwnedMessage,
    topic: &str,
    headers: Option<OwnedHeaders>,
) -> KafkaResult<()> {
    let copy = FutureRecord {
        key: record.key(),
        payload: record.payload(),
        headers,
        ..FutureRecord::to(topic)
    };
    producer
        .call_async(|producer| async move {
            let sent = producer.send(copy, Duration::ZERO).await;
            sent.map(drop).map_err(|(error, _)| error)
        })
        .await
}

#[cfg(test)]
mod tests {
    use rdkafka::{
        Timestamp,
        mocking::MockCluster,
        types::{RDKafkaApiKey, RDKafkaRespErr},
    };

    use super::*;
    use crate::scripted_node::cluster_at;

    #[tokio::test]
    async fn a_copy_above_the_limit_of_a_topic_or_of_a_segment_is_sent_again() {
        let kafka = MockCluster::new(1).unwrap();
        kafka.create_topic("jobs.dead", 1, 1).unwrap();
        let (topic, time) = ("jobs".to_owned(), Timestamp::NotAvailable);
        let record = OwnedMessage::new(Some(vec![0; 100_000]), None, topic, time, 0, 0, None);
        for (refusal, is_stored) in [
            (RDKafkaRespErr::RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE, true),
            (
                RDKafkaRespErr::RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE,
                true,
            ),
            (
                RDKafkaRespErr::RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED,
                false,
            ),
        ] {
            kafka.request_errors(RDKafkaApiKey::Produce, &[refusal]);
            let cluster = cluster_at(&kafka.bootstrap_servers());
            let copier = Copier::new(&cluster, "test", LastError::default());
            let sent = copier.publish(&record, "jobs.dead", &[]).await;
            assert_eq!(sent.is_ok(), is_stored, "{refusal:?}: {sent:?}");
        }
    }
}
