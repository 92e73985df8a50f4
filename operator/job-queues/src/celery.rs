//! The running tasks of Celery, from the heartbeats of its workers.
//!
//! By default a worker acknowledges a task before it starts it, so Redis has no key for a running task. But each
//! worker publishes its number of running tasks every two seconds, also if events of tasks are switched off.

use std::{collections::BTreeMap, time::Duration};

use base64::{Engine as _, prelude::BASE64_STANDARD};
use orlop_plan::job_queues::{Counts, RedisQueues};
use redis::{Msg, PushInfo};
use serde::Deserialize;
use tokio::{sync::mpsc::UnboundedReceiver, time::Instant};

pub(crate) const ALL_HEARD_AFTER: Duration = Duration::from_millis(2500);
/// A worker that was silent for this time has ended.
const SILENCE_MAX: Duration = Duration::from_secs(15);
/// Kubernetes shortens long names of pods, but leaves this many digits of the revision.
const REVISION_DIGITS_MIN: usize = 5;

pub(crate) struct Heartbeats {
    messages: UnboundedReceiver<PushInfo>,
    /// The number of tasks of each busy worker, and the time of its last heartbeat.
    busy: BTreeMap<String, (u32, Instant)>,
}

#[derive(Deserialize)]
struct Envelope {
    body: String,
}

#[derive(Deserialize)]
struct Heartbeat {
    /// By default `celery@` and the name of the pod.
    hostname: String,
    active: u32,
}

impl Heartbeats {
    pub(crate) fn new(messages: UnboundedReceiver<PushInfo>) -> Self {
        Self {
            messages,
            busy: BTreeMap::new(),
        }
    }

    pub(crate) fn channel(queues: &RedisQueues) -> String {
        format!(
            "{}/{}.celeryev/worker.heartbeat",
            queues.prefix, queues.database
        )
    }

    /// A heartbeat names neither tasks nor queues. So the tasks count for the first queue, and a worker counts as
    /// one job for as long as it is busy.
    pub(crate) fn add_running(&mut self, pool: &str, counts: &mut Counts) {
        while let Ok(message) = self.messages.try_recv() {
            if let Some(heartbeat) =
                Heartbeat::parse(message).filter(|heartbeat| is_in_pool(&heartbeat.hostname, pool))
            {
                self.busy
                    .insert(heartbeat.hostname, (heartbeat.active, Instant::now()));
            }
        }
        self.busy
            .retain(|_, (tasks, heard)| *tasks > 0 && heard.elapsed() < SILENCE_MAX);
        if let Some(first) = counts.queues.first_mut() {
            first.running = self.busy.values().map(|(tasks, _)| u64::from(*tasks)).sum();
        }
        counts.running.extend(self.busy.keys().cloned());
    }
}

impl Heartbeat {
    /// `None` for other messages, such as the confirmation of the subscription.
    fn parse(message: PushInfo) -> Option<Self> {
        let envelope: Envelope =
            serde_json::from_slice(Msg::from_push_info(message)?.get_payload_bytes()).ok()?;
        serde_json::from_slice(&BASE64_STANDARD.decode(envelope.body).ok()?).ok()
    }
}

/// Whether the name of a worker contains that of a pod of the pool, which is `<pool>-<revision>-...`.
fn is_in_pool(worker: &str, pool: &str) -> bool {
    let mut revisions = worker
        .split(['@', '.'])
        .filter_map(|part| part.strip_prefix(pool)?.strip_prefix('-'));
    revisions.any(|revision| {
        revision.bytes().take_while(u8::is_ascii_hexdigit).count() >= REVISION_DIGITS_MIN
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn workers_of_a_pool_with_a_longer_name_belong_to_another_pool() {
        assert!(is_in_pool(
            "celery@shop-mail-0a1b2c3d4e-7c9f-x2",
            "shop-mail"
        ));
        assert!(is_in_pool(
            "celery@first.shop-mail-0a1b2c3d4e-7c9f-x2",
            "shop-mail"
        ));
        assert!(!is_in_pool(
            "celery@shop-mail-bulk-0a1b2c3d4e-7c9f-x2",
            "shop-mail"
        ));
    }
}
