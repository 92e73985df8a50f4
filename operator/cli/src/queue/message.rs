//! A message: its description for the user, and its properties when it returns to its queue.

use std::{collections::BTreeMap, fmt};

use anyhow::ensure;
use base64::{Engine as _, prelude::BASE64_STANDARD};
use lapin::{
    BasicProperties,
    message::Delivery,
    options::BasicAckOptions,
    types::{AMQPValue, FieldTable, ShortString},
};
use orlop_contract::kafka::{CONTENT_TYPE_HEADER, GROUP_HEADER, ID_HEADER, Record};
use orlop_contract::queue::{
    ATTEMPT_HEADER, DEAD_ERROR_HEADER, DEAD_QUEUE_HEADER, DEAD_REASON_HEADER, dead,
};
use serde::Serialize;

use crate::{
    forward::step,
    terminal::{controls_terminal, printable},
};

/// Start of the names of the headers in which workers record attempts and failures.
const WORKER_HEADERS: &str = "x-orlop-";

/// Headers in which the broker records former queues and deliveries.
const BROKER_HEADERS: [&str; 11] = [
    "BCC",
    "CC",
    "x-acquired-count",
    "x-delivery-count",
    "x-death",
    "x-first-death-exchange",
    "x-first-death-queue",
    "x-first-death-reason",
    "x-last-death-exchange",
    "x-last-death-queue",
    "x-last-death-reason",
];

/// Delivery mode of messages that survive a restart of the broker.
const PERSISTENT: u8 = 2;

/// Longest body that is shown as text, in characters. `-o json` has no limit.
const BODY_SHOWN: usize = 2_000;

/// A message that the broker has delivered to this program.
pub(super) struct Message(Delivery);

impl From<Delivery> for Message {
    fn from(delivery: Delivery) -> Self {
        Self(delivery)
    }
}

impl Message {
    pub(super) fn body(&self) -> &[u8] {
        &self.0.data
    }

    /// Removes the message from its queue.
    pub(super) async fn remove(&self) -> anyhow::Result<()> {
        let removed = step("remove a message", self.0.ack(BasicAckOptions::default())).await?;
        ensure!(removed, "the connection to the broker is lost");
        Ok(())
    }

    /// Whether the body, the ID or a header contains the text.
    pub(super) fn contains(&self, text: &str) -> bool {
        let bytes = text.as_bytes();
        let in_body = || self.body().windows(bytes.len()).any(|part| part == bytes);
        let in_id = || self.id().is_some_and(|id| id.contains(text));
        bytes.is_empty()
            || in_body()
            || in_id()
            || self.text_headers().any(|(_, value)| value.contains(text))
    }

    /// Returns the queue that the dead letter came from. A message that the broker itself has moved has
    /// no header with its queue.
    pub(super) fn origin(&self, dead_letter_queue: &str) -> String {
        let recorded = self.header(DEAD_QUEUE_HEADER);
        let queue = recorded.or_else(|| without_dead_suffix(dead_letter_queue).map(str::to_owned));
        queue.unwrap_or_else(|| dead_letter_queue.to_owned())
    }

    /// Returns the properties of a job that has not been attempted yet.
    pub(super) fn for_requeue(&self, user: &str) -> BasicProperties {
        let headers = self.headers();
        let headers: BTreeMap<ShortString, AMQPValue> = headers
            .filter(|(name, _)| is_from_publisher(name.as_str()))
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect();
        let properties = self.0.properties.clone();
        let has_user = properties.user_id().is_some();
        let properties = properties
            .with_headers(FieldTable::from(headers))
            .with_delivery_mode(PERSISTENT);
        // The broker accepts only the name of the user that publishes.
        if has_user {
            properties.with_user_id(user.into())
        } else {
            properties
        }
    }

    pub(super) fn view(&self) -> View {
        let body = text_of(self.body());
        let is_text = body.is_some();
        let content_type = self.0.properties.content_type();
        View {
            id: self.id().map(str::to_owned),
            queue: self.header(DEAD_QUEUE_HEADER),
            group: None,
            reason: self.header(DEAD_REASON_HEADER),
            error: self.header(DEAD_ERROR_HEADER),
            attempts: self.attempts(),
            priority: *self.0.properties.priority(),
            key: None,
            content_type: content_type.as_ref().map(|it| it.as_str().to_owned()),
            headers: self
                .text_headers()
                .filter(|(name, _)| is_from_publisher(name))
                .map(|(name, value)| (name.to_owned(), value))
                .collect(),
            bytes: self.body().len(),
            body,
            body_base64: (!is_text).then(|| BASE64_STANDARD.encode(self.body())),
        }
    }

    fn id(&self) -> Option<&str> {
        let id = self.0.properties.message_id();
        id.as_ref().map(ShortString::as_str)
    }

    /// Returns the number of failed attempts.
    fn attempts(&self) -> Option<i64> {
        let mut headers = self.headers();
        let (_, value) = headers.find(|(name, _)| name.as_str() == ATTEMPT_HEADER)?;
        match value {
            AMQPValue::LongLongInt(attempts) => Some(*attempts),
            AMQPValue::LongInt(attempts) => Some((*attempts).into()),
            _ => None,
        }
    }

    fn header(&self, wanted: &str) -> Option<String> {
        let mut headers = self.text_headers();
        let found = headers.find(|(name, _)| *name == wanted);
        found.map(|(_, value)| value)
    }

    fn text_headers(&self) -> impl Iterator<Item = (&str, String)> {
        self.headers().filter_map(|(name, value)| {
            let text = match value {
                AMQPValue::LongString(text) => {
                    String::from_utf8_lossy(text.as_bytes()).into_owned()
                }
                AMQPValue::ShortString(text) => text.as_str().to_owned(),
                _ => return None,
            };
            Some((name.as_str(), text))
        })
    }

    fn headers(&self) -> impl Iterator<Item = (&ShortString, &AMQPValue)> {
        let headers = self.0.properties.headers().iter();
        headers.flat_map(FieldTable::inner)
    }
}

/// Whether the header is neither from a worker nor from the broker.
fn is_from_publisher(header: &str) -> bool {
    !header.starts_with(WORKER_HEADERS) && !BROKER_HEADERS.contains(&header)
}

/// Returns the queue to which a dead-letter queue belongs. `None` for other queues.
pub(super) fn without_dead_suffix(queue: &str) -> Option<&str> {
    queue.strip_suffix(&dead(""))
}

/// Returns the text of a body, if it can be printed without changing the terminal.
fn text_of(body: &[u8]) -> Option<String> {
    let text = std::str::from_utf8(body).ok()?;
    let is_printable = !text
        .replace("\r\n", "\n")
        .chars()
        .any(|character| controls_terminal(character) && !matches!(character, '\n' | '\t'));
    is_printable.then(|| text.to_owned())
}

/// Description of a message for the user.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct View {
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<String>,
    /// Queue that a dead letter came from.
    #[serde(skip_serializing_if = "Option::is_none")]
    queue: Option<String>,
    /// Consumer group in which a dead letter of a Kafka has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    group: Option<String>,
    /// Reason why it is a dead letter.
    #[serde(skip_serializing_if = "Option::is_none")]
    reason: Option<String>,
    /// Result of the last attempt.
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<String>,
    /// Number of failed attempts.
    #[serde(skip_serializing_if = "Option::is_none")]
    attempts: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    priority: Option<u8>,
    /// Key of a Kafka record.
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    content_type: Option<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    headers: BTreeMap<String, String>,
    /// Size of the body.
    bytes: usize,
    /// Body, if it is text.
    #[serde(skip_serializing_if = "Option::is_none")]
    body: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    body_base64: Option<String>,
}

impl TryFrom<Record> for View {
    type Error = base64::DecodeError;

    fn try_from(record: Record) -> Result<Self, Self::Error> {
        let Record {
            key,
            mut headers,
            value_base64,
        } = record;
        let value = BASE64_STANDARD.decode(&value_base64)?;
        let body = text_of(&value);
        Ok(Self {
            id: headers.remove(ID_HEADER),
            queue: headers.remove(DEAD_QUEUE_HEADER),
            group: headers.remove(GROUP_HEADER),
            reason: headers.remove(DEAD_REASON_HEADER),
            error: headers.remove(DEAD_ERROR_HEADER),
            attempts: headers
                .remove(ATTEMPT_HEADER)
                .and_then(|it| it.parse().ok()),
            priority: None,
            key,
            content_type: headers.remove(CONTENT_TYPE_HEADER),
            headers,
            bytes: value.len(),
            body_base64: body.is_none().then_some(value_base64),
            body,
        })
    }
}

impl fmt::Display for View {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let id = self.id.as_deref().unwrap_or("without ID");
        writeln!(f, "message {}", printable(id))?;
        let attempts = self.attempts.map(|attempts| attempts.to_string());
        let priority = self.priority.map(|priority| priority.to_string());
        let fields = [
            ("queue", &self.queue),
            ("group", &self.group),
            ("reason", &self.reason),
            ("error", &self.error),
            ("attempts", &attempts),
            ("priority", &priority),
            ("key", &self.key),
            ("type", &self.content_type),
        ];
        for (name, value) in fields {
            if let Some(value) = value {
                writeln!(f, "  {name:<9} {}", printable(value))?;
            }
        }
        for (name, value) in &self.headers {
            writeln!(f, "  {:<9} {}", printable(name), printable(value))?;
        }
        let Some(body) = &self.body else {
            return writeln!(f, "  body      {} bytes that are not text", self.bytes);
        };
        let shown: String = body.chars().take(BODY_SHOWN).collect();
        let is_cut = shown.len() < body.len();
        let shown = shown.replace("\r\n", "\n").replace('\n', "\n            ");
        writeln!(f, "  body      {}", shown.trim_end())?;
        if is_cut {
            writeln!(f, "            ... {} bytes in all", self.bytes)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use orlop_contract::queue::ADMIN_USER;

    use lapin::types::LongString;

    use super::*;

    fn message(headers: &[(&str, AMQPValue)], body: &[u8]) -> Message {
        let headers: BTreeMap<ShortString, AMQPValue> = headers
            .iter()
            .map(|(name, value)| ((*name).into(), value.clone()))
            .collect();
        let mut delivery = Delivery::mock(1, "".into(), "emails.dead".into(), false, body.to_vec());
        delivery.properties = BasicProperties::default()
            .with_message_id("order-7".into())
            .with_headers(FieldTable::from(headers));
        delivery.into()
    }

    fn text(text: &str) -> AMQPValue {
        AMQPValue::LongString(LongString::from(text))
    }

    fn dead_letter() -> Message {
        let headers = [
            (ATTEMPT_HEADER, AMQPValue::LongLongInt(4)),
            (DEAD_QUEUE_HEADER, text("emails")),
            (DEAD_REASON_HEADER, text("attempts")),
            (DEAD_ERROR_HEADER, text("handler answered 500")),
            ("tenant", text("acme")),
            ("x-death", AMQPValue::Void),
        ];
        message(&headers, b"{\"order\": 7}")
    }

    #[test]
    fn a_dead_letter_returns_to_its_queue_without_failed_attempts() {
        let mut dead_letter = dead_letter();
        dead_letter.0.properties = dead_letter.0.properties.clone().with_priority(9);
        assert_eq!(dead_letter.origin("other.dead"), "emails");
        let properties = dead_letter.for_requeue("orlop-admin");
        let headers = properties.headers().as_ref().unwrap().inner();
        let names: Vec<_> = headers.keys().map(ShortString::as_str).collect();
        assert_eq!(names, ["tenant"]);
        assert_eq!(properties.delivery_mode(), &Some(PERSISTENT));
        assert_eq!(
            properties.message_id().as_ref().unwrap().as_str(),
            "order-7"
        );
        assert_eq!(properties.priority(), &Some(9));
        assert_eq!(properties.user_id(), &None);
    }

    #[test]
    fn a_message_that_the_broker_moved_returns_to_the_queue_of_the_same_name() {
        assert_eq!(message(&[], b"").origin("emails.dead"), "emails");
    }

    #[test]
    fn a_requeued_message_has_the_user_of_this_program() {
        let mut message = message(&[], b"");
        message.0.properties = BasicProperties::default().with_user_id("app".into());
        let properties = message.for_requeue("orlop-admin");
        let user = properties.user_id().as_ref().map(ShortString::as_str);
        assert_eq!(user, Some(ADMIN_USER));
    }

    #[test]
    fn the_filter_searches_body_id_and_headers() {
        let message = dead_letter();
        for text in ["", "\"order\": 7", "order-7", "acme", "answered 500"] {
            assert!(message.contains(text), "{text}");
        }
        assert!(!message.contains("order-8"));
    }

    #[test]
    fn a_message_is_shown_with_its_failure() {
        assert_eq!(
            dead_letter().view().to_string(),
            "\
message order-7
  queue     emails
  reason    attempts
  error     handler answered 500
  attempts  4
  tenant    acme
  body      {\"order\": 7}
"
        );
    }

    #[test]
    fn bodies_that_could_control_the_terminal_are_not_printed() {
        for body in [
            &b"\x1b[2J"[..],
            b"\xff\xfe",
            "\u{9b}31m".as_bytes(),
            b"a\rb",
        ] {
            let view = message(&[], body).view();
            assert_eq!(view.body, None);
            assert_eq!(view.body_base64, Some(BASE64_STANDARD.encode(body)));
            assert!(view.to_string().contains("bytes that are not text"));
        }
        let headers = [("note", text("\x1b[31mred"))];
        let view = message(&headers, b"two\r\nlines").view().to_string();
        assert!(!view.contains('\x1b') && !view.contains('\r'), "{view:?}");
        assert!(
            view.ends_with("body      two\n            lines\n"),
            "{view}"
        );
    }
}
