//! Messages from the broker, and the properties of their copies.

use std::{collections::BTreeMap, time::Duration};

use bytes::Bytes;
use jiff::Timestamp;
use lapin::{
    BasicProperties,
    message::Delivery,
    types::{AMQPValue, FieldTable, LongString, ShortString},
};
use orlop_contract::{
    queue::{
        ATTEMPT_HEADER, DEAD_ERROR_HEADER, DEAD_QUEUE_HEADER, DEAD_REASON_HEADER, DEFAULT_PRIORITY,
        DeadReason, NOT_BEFORE_HEADER, PRIORITY_MAX,
    },
    worker::DELIVERY_TIME_MAX,
};
use orlop_telemetry::trace::Context;
use tokio::time::Instant;

use crate::{handler::Job, retry::Failure};

/// Number of earlier deliveries that ended without an acknowledgement. Quorum queues set it.
const DELIVERY_COUNT_HEADER: &str = "x-delivery-count";

/// Headers that describe the route of the original message. RabbitMQ would detect a cycle from
/// `x-death` in a copy, and would route a copy by `CC` a second time.
const ROUTING_HEADERS: [&str; 11] = [
    "BCC",
    "CC",
    "x-acquired-count",
    DELIVERY_COUNT_HEADER,
    "x-death",
    "x-first-death-exchange",
    "x-first-death-queue",
    "x-first-death-reason",
    "x-last-death-exchange",
    "x-last-death-queue",
    "x-last-death-reason",
];

/// Tolerated difference between the clocks of two nodes.
const CLOCK_DIFFERENCE_MAX: Duration = Duration::from_secs(1);

/// Delivery mode of messages that survive a restart of the broker.
const PERSISTENT: u8 = 2;

/// A job as the broker delivered it.
#[derive(Clone, Debug)]
pub(crate) struct Message {
    pub(crate) tag: u64,
    pub(crate) body: Bytes,
    /// Time at which the message must be acknowledged or returned.
    pub(crate) settle_by: Instant,
    pub(crate) is_redelivered: bool,
    properties: BasicProperties,
}

impl From<Delivery> for Message {
    fn from(delivery: Delivery) -> Self {
        Self {
            tag: delivery.delivery_tag,
            body: delivery.data.into(),
            settle_by: Instant::now() + DELIVERY_TIME_MAX,
            is_redelivered: delivery.redelivered,
            properties: delivery.properties,
        }
    }
}

impl Message {
    /// Number of this attempt as the handler gets it, from 1. It includes lost deliveries, because
    /// the handler may have got a request for them.
    pub(crate) fn attempt(&self) -> u32 {
        self.counted_attempt().saturating_add(self.deliveries())
    }

    /// Number of this attempt in the retry schedule, from 1. Lost deliveries do not count, because
    /// their jobs may only have waited in a worker.
    pub(crate) fn counted_attempt(&self) -> u32 {
        u32::try_from(self.integer_header(ATTEMPT_HEADER) + 1).unwrap_or(u32::MAX)
    }

    /// Whether a worker has published it, for a further attempt or after a postponement.
    pub(crate) fn is_copy(&self) -> bool {
        self.header(ATTEMPT_HEADER).is_some()
    }

    /// Number of earlier deliveries that ended without an acknowledgement.
    pub(crate) fn deliveries(&self) -> u32 {
        u32::try_from(self.integer_header(DELIVERY_COUNT_HEADER)).unwrap_or(u32::MAX)
    }

    /// Time until which the handler postponed the job. A time further away than `max_backoff` does
    /// not come from a handler and is ignored.
    pub(crate) fn not_before(&self, now: Timestamp, max_backoff: Duration) -> Option<Timestamp> {
        let millis = i64::try_from(self.integer_header(NOT_BEFORE_HEADER)).ok()?;
        let time = Timestamp::from_millisecond(millis).ok()?;
        let latest = max_backoff.saturating_add(CLOCK_DIFFERENCE_MAX);
        (time > now && remaining(time, now) <= latest).then_some(time)
    }

    /// What the handler gets.
    pub(crate) fn job(&self) -> Job {
        let properties = &self.properties;
        let [content_type, encoding] = [properties.content_type(), properties.content_encoding()]
            .map(|text| text.as_ref().map(|text| text.as_str().as_bytes()));
        let id = self.id().map(str::as_bytes);
        let header = |name: &str| self.text_header(name);
        Job::new(self.body.clone(), id, content_type, encoding, header)
    }

    /// Priority as a quorum queue understands it.
    pub(crate) fn priority(&self) -> u8 {
        let priority = self.properties.priority().unwrap_or(DEFAULT_PRIORITY);
        priority.min(PRIORITY_MAX)
    }

    pub(crate) fn id(&self) -> Option<&str> {
        self.properties
            .message_id()
            .as_ref()
            .map(ShortString::as_str)
    }

    /// Value of a text header.
    pub(crate) fn text_header(&self, name: &str) -> Option<&[u8]> {
        match self.header(name)? {
            AMQPValue::LongString(text) => Some(text.as_bytes()),
            AMQPValue::ShortString(text) => Some(text.as_str().as_bytes()),
            _ => None,
        }
    }

    /// Trace of the publisher, from the header `traceparent`.
    pub(crate) fn trace(&self) -> Option<Context> {
        Context::parse(std::str::from_utf8(self.text_header("traceparent")?).ok()?)
    }

    /// Properties of the copy that waits for the next attempt after `failed_attempts`.
    pub(crate) fn for_retry(&self, failed_attempts: u32) -> BasicProperties {
        self.copy([(ATTEMPT_HEADER, integer(failed_attempts))])
    }

    /// Properties of the copy that waits for attempt number `attempt` until `not_before`.
    pub(crate) fn for_postponement(&self, attempt: u32, not_before: Timestamp) -> BasicProperties {
        let not_before = AMQPValue::LongLongInt(not_before.as_millisecond());
        self.copy([
            (ATTEMPT_HEADER, integer(attempt.saturating_sub(1))),
            (NOT_BEFORE_HEADER, not_before),
        ])
    }

    /// Properties of the dead letter after `attempts` attempts.
    pub(crate) fn for_dead_letter(
        &self,
        queue: &str,
        reason: DeadReason,
        attempts: u32,
        failure: &Failure,
    ) -> BasicProperties {
        self.copy([
            (ATTEMPT_HEADER, integer(attempts)),
            (DEAD_QUEUE_HEADER, text(queue)),
            (DEAD_REASON_HEADER, text(reason.as_str())),
            (DEAD_ERROR_HEADER, text(&failure.for_dead_letter())),
        ])
    }

    /// Properties of the publisher, with `headers` added. The expiration is left out because it
    /// applied to the original queue. The user id is left out because RabbitMQ requires that of the
    /// connection.
    fn copy<const N: usize>(&self, headers: [(&str, AMQPValue); N]) -> BasicProperties {
        let mut copied: BTreeMap<ShortString, AMQPValue> = self
            .headers()
            .filter(|(name, _)| !ROUTING_HEADERS.contains(&name.as_str()))
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect();
        copied.extend(headers.map(|(name, value)| (name.into(), value)));
        let original = &self.properties;
        let mut copy = BasicProperties::default()
            .with_delivery_mode(PERSISTENT)
            .with_headers(FieldTable::from(copied));
        let with = BasicProperties::with_content_type;
        copy = apply(copy, original.content_type().as_ref(), with);
        let with = BasicProperties::with_content_encoding;
        copy = apply(copy, original.content_encoding().as_ref(), with);
        let with = BasicProperties::with_correlation_id;
        copy = apply(copy, original.correlation_id().as_ref(), with);
        let with = BasicProperties::with_priority;
        copy = apply(copy, original.priority().as_ref(), with);
        let with = BasicProperties::with_reply_to;
        copy = apply(copy, original.reply_to().as_ref(), with);
        let with = BasicProperties::with_message_id;
        copy = apply(copy, original.message_id().as_ref(), with);
        let with = BasicProperties::with_timestamp;
        copy = apply(copy, original.timestamp().as_ref(), with);
        let with = BasicProperties::with_type;
        copy = apply(copy, original.kind().as_ref(), with);
        let with = BasicProperties::with_app_id;
        apply(copy, original.app_id().as_ref(), with)
    }

    /// Value of a number header, or 0 if it is absent, negative or not a number.
    fn integer_header(&self, name: &str) -> u64 {
        let number = match self.header(name) {
            Some(AMQPValue::ShortShortInt(number)) => i64::from(*number),
            Some(AMQPValue::ShortShortUInt(number)) => i64::from(*number),
            Some(AMQPValue::ShortInt(number)) => i64::from(*number),
            Some(AMQPValue::ShortUInt(number)) => i64::from(*number),
            Some(AMQPValue::LongInt(number)) => i64::from(*number),
            Some(AMQPValue::LongUInt(number)) => i64::from(*number),
            Some(AMQPValue::LongLongInt(number)) => *number,
            _ => 0,
        };
        u64::try_from(number).unwrap_or(0)
    }

    fn header(&self, name: &str) -> Option<&AMQPValue> {
        self.properties.headers().as_ref()?.inner().get(name)
    }

    fn headers(&self) -> impl Iterator<Item = (&ShortString, &AMQPValue)> {
        self.properties.headers().iter().flat_map(FieldTable::inner)
    }
}

fn integer(number: u32) -> AMQPValue {
    AMQPValue::LongLongInt(number.into())
}

fn text(text: &str) -> AMQPValue {
    AMQPValue::LongString(LongString::from(text))
}

fn apply<T: Clone>(
    copy: BasicProperties,
    value: Option<&T>,
    set: fn(BasicProperties, T) -> BasicProperties,
) -> BasicProperties {
    match value {
        Some(value) => set(copy, value.clone()),
        None => copy,
    }
}

/// Time from `now` to `time`, or zero if it has passed.
pub(crate) fn remaining(time: Timestamp, now: Timestamp) -> Duration {
    Duration::try_from(time.duration_since(now)).unwrap_or_default()
}

/// Beginning of a text, at most `bytes` long.
pub(crate) fn truncated(text: &str, bytes: usize) -> &str {
    &text[..text.floor_char_boundary(bytes)]
}

#[cfg(test)]
pub(crate) mod tests {
    use orlop_contract::queue::DEAD_ERROR_MAX;

    use crate::retry::NextAttempt;

    use super::*;

    pub(crate) fn with_priority(tag: u64, priority: Option<u8>) -> Message {
        let with = BasicProperties::with_priority;
        let properties = apply(BasicProperties::default(), priority.as_ref(), with);
        Message {
            tag,
            properties,
            ..message(&[])
        }
    }

    pub(crate) fn message(headers: &[(&str, AMQPValue)]) -> Message {
        let headers: BTreeMap<ShortString, AMQPValue> = headers
            .iter()
            .map(|(name, value)| ((*name).into(), value.clone()))
            .collect();
        let mut delivery = Delivery::mock(7, "".into(), "emails".into(), false, b"{}".to_vec());
        delivery.properties = BasicProperties::default()
            .with_message_id("order-1".into())
            .with_expiration("1000".into())
            .with_user_id("someone".into())
            .with_headers(FieldTable::from(headers));
        delivery.into()
    }

    fn names(properties: &BasicProperties) -> Vec<String> {
        let headers = properties.headers().as_ref().unwrap();
        headers
            .inner()
            .keys()
            .map(|name| name.as_str().to_owned())
            .collect()
    }

    /// The message as it comes back from a queue with these properties.
    fn redelivered(properties: BasicProperties) -> Message {
        Message {
            properties,
            ..message(&[])
        }
    }

    #[test]
    fn lost_deliveries_are_in_the_attempt_number_but_not_in_the_retry_schedule() {
        assert_eq!(message(&[]).attempt(), 1);
        let failed = (ATTEMPT_HEADER, AMQPValue::LongLongInt(2));
        let delivered = (DELIVERY_COUNT_HEADER, AMQPValue::ShortShortInt(3));
        let repeated = message(&[failed, delivered]);
        assert_eq!((repeated.attempt(), repeated.counted_attempt()), (6, 3));
        let negative = (ATTEMPT_HEADER, AMQPValue::LongLongInt(-4));
        assert_eq!(message(&[negative]).attempt(), 1);
        let largest = (ATTEMPT_HEADER, AMQPValue::LongLongInt(i64::MAX));
        assert_eq!(message(&[largest]).attempt(), u32::MAX);
    }

    #[test]
    fn a_copy_keeps_the_publishers_properties_without_the_route_of_the_original() {
        let message = message(&[
            ("tenant", AMQPValue::Boolean(true)),
            ("x-death", AMQPValue::Void),
            (DELIVERY_COUNT_HEADER, AMQPValue::LongLongInt(1)),
        ]);
        let copy = message.for_retry(2);
        assert_eq!(names(&copy), ["tenant", ATTEMPT_HEADER]);
        assert_eq!(copy.message_id().as_ref().unwrap().as_str(), "order-1");
        assert_eq!(copy.delivery_mode(), &Some(PERSISTENT));
        assert_eq!((copy.expiration(), copy.user_id()), (&None, &None));
    }

    #[test]
    fn a_postponed_job_keeps_its_attempt_number_and_its_time() {
        let now = Timestamp::from_second(1_800_000_000).unwrap();
        let later = Timestamp::from_second(1_800_000_025).unwrap();
        let max_backoff = Duration::from_secs(30);
        for attempt in [1, 3] {
            let copy = redelivered(message(&[]).for_postponement(attempt, later));
            assert_eq!(copy.attempt(), attempt);
            assert_eq!(copy.not_before(now, max_backoff), Some(later));
            assert_eq!(copy.not_before(later, max_backoff), None);
            assert_eq!(copy.not_before(now, Duration::from_secs(20)), None);
        }
        assert_eq!(message(&[]).not_before(now, max_backoff), None);
    }

    #[test]
    fn a_dead_letter_has_its_reason_and_an_error_of_bounded_length() {
        let failure = Failure {
            next: NextAttempt::Never(DeadReason::Refused),
            message: "handler answered 422 Unprocessable Entity".to_owned(),
            detail: "ö".repeat(DEAD_ERROR_MAX),
            outcome_unknown: false,
        };
        let copy = message(&[]).for_dead_letter("emails", DeadReason::Refused, 1, &failure);
        assert_eq!(
            names(&copy),
            [
                ATTEMPT_HEADER,
                DEAD_ERROR_HEADER,
                DEAD_QUEUE_HEADER,
                DEAD_REASON_HEADER
            ]
        );
        let headers = copy.headers().as_ref().unwrap().inner();
        let AMQPValue::LongString(error) = &headers[DEAD_ERROR_HEADER] else {
            panic!("{headers:?}");
        };
        assert!(error.len() <= DEAD_ERROR_MAX);
        assert!(
            error
                .to_string()
                .starts_with("handler answered 422 Unprocessable Entity: öö")
        );
    }
}
