//! The jobs of one partition, which run one after another.

use std::{
    collections::BTreeSet,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicUsize, Ordering},
    },
};

use bytes::Bytes;
use orlop_contract::{
    kafka::{CONTENT_TYPE_HEADER, GROUP_HEADER, ID_HEADER},
    queue::{ATTEMPT_HEADER, DEAD_ERROR_HEADER, DEAD_QUEUE_HEADER, DEAD_REASON_HEADER},
    worker::{BrokerError, BrokerErrorKind, KEY_REQUEST_HEADER},
};
use orlop_worker::{Backoff, Finished, Job, Jobs};
use rdkafka::{Message as _, message::OwnedMessage};
use tokio::{
    runtime::Handle,
    sync::{mpsc, watch},
    task::JoinHandle,
    time::sleep,
};
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use crate::{
    client::{self, header},
    copier::Copier,
};

/// Size of the waiting records at which Kafka stops to deliver those of a partition. It continues at half
/// of it, so that the lane has work while the next records are on their way.
const WAITING_BYTES_MAX: usize = 512 << 10;
/// Memory of a record beside its value.
const RECORD_BYTES: usize = 512;

/// What all lanes of a worker use.
pub(super) struct Shared {
    pub(super) jobs: Jobs,
    pub(super) group: String,
    /// For dead letters.
    pub(super) copier: Copier,
    /// The partitions whose dead letter Kafka refuses. The status shows that error until none is left.
    pub(super) refused: Mutex<BTreeSet<i32>>,
    /// Cancelled by SIGTERM, and before the worker restarts itself.
    pub(super) stop: CancellationToken,
}

pub(super) struct Lane {
    shared: Arc<Shared>,
    /// Pauses of the partition limit its length.
    waiting: mpsc::UnboundedSender<OwnedMessage>,
    waiting_bytes: Arc<AtomicUsize>,
    is_paused: bool,
    /// Offset after the last finished record.
    position: watch::Receiver<Option<i64>>,
    stop: CancellationToken,
    task: JoinHandle<Option<()>>,
}

impl Lane {
    pub(super) fn start(shared: Arc<Shared>, runtime: &Handle) -> Self {
        let (waiting, mut records) = mpsc::unbounded_channel::<OwnedMessage>();
        let (finished, position) = watch::channel(None);
        let (waiting_bytes, stop) = (Arc::<AtomicUsize>::default(), shared.stop.child_token());
        let (own, bytes, stopped) = (
            Arc::clone(&shared),
            Arc::clone(&waiting_bytes),
            stop.clone(),
        );
        let task = runtime.spawn(async move {
            loop {
                let record = stopped.run_until_cancelled(records.recv()).await??;
                let (partition, offset) = (record.partition(), record.offset());
                let span = tracing::info_span!("job", partition, offset);
                own.run(&record, &stopped).instrument(span).await?;
                bytes.fetch_sub(size(&record), Ordering::Relaxed);
                finished.send_replace(Some(offset + 1));
            }
        });
        Self {
            shared,
            waiting,
            waiting_bytes,
            is_paused: false,
            position,
            stop,
            task,
        }
    }

    /// Adds a record. Returns whether the partition must be paused now.
    pub(super) fn push(&mut self, record: OwnedMessage) -> bool {
        let bytes = size(&record);
        let waiting = self.waiting_bytes.fetch_add(bytes, Ordering::Relaxed) + bytes;
        // A lane that has stopped takes no record, and its position stays before it.
        let has_stopped = self.waiting.send(record).is_err();
        let pauses = !self.is_paused && (has_stopped || waiting > WAITING_BYTES_MAX);
        self.is_paused |= pauses;
        pauses
    }

    /// Returns whether the paused partition must be resumed now.
    pub(super) fn resumes(&mut self) -> bool {
        let has_room = self.waiting_bytes.load(Ordering::Relaxed) <= WAITING_BYTES_MAX / 2;
        let resumes = self.is_paused && has_room;
        self.is_paused &= !resumes;
        resumes
    }

    /// The position, if it has moved since the last call.
    pub(super) fn new_position(&mut self) -> Option<i64> {
        let position = self.position.borrow_and_update();
        position.filter(|_| position.has_changed())
    }

    /// Starts no further job, waits for the running one, and returns the position. A worker that ends,
    /// after SIGTERM or to restart itself, waits only for the drain time.
    pub(super) async fn finish(mut self) -> Option<i64> {
        self.stop.cancel();
        let drained = async {
            self.shared.stop.cancelled().await;
            sleep(self.shared.jobs.drain()).await;
        };
        tokio::select! {
            ended = &mut self.task => if let Err(error) = ended {
                tracing::error!(%error, "the jobs of a partition have ended unexpectedly");
            },
            () = drained => {
                tracing::warn!("a job runs again on another worker, because the drain time is over");
                self.task.abort();
            }
        }
        *self.position.borrow()
    }
}

impl Shared {
    /// Returns `None` if the lane was stopped before the job was finished.
    async fn run(&self, record: &OwnedMessage, stop: &CancellationToken) -> Option<()> {
        if header(record, GROUP_HEADER).is_some_and(|group| group != self.group.as_bytes()) {
            return Some(());
        }
        let id = id(record);
        let job = Job::new(
            Bytes::copy_from_slice(record.payload().unwrap_or_default()),
            Some(id.as_bytes()),
            header(record, CONTENT_TYPE_HEADER),
            header(record, "content-encoding"),
            |name| header(record, name),
        );
        let job = job.with_header(KEY_REQUEST_HEADER, record.key());
        let Finished::Dead {
            reason,
            attempts,
            error,
        } = self.jobs.finish(&job, stop).await?
        else {
            return Some(());
        };
        let (topic, _) = self.jobs.queues();
        let mut headers = vec![
            (ATTEMPT_HEADER, attempts.to_string()),
            (DEAD_QUEUE_HEADER, topic.to_owned()),
            (DEAD_REASON_HEADER, reason.as_str().to_owned()),
            (DEAD_ERROR_HEADER, error),
            (GROUP_HEADER, self.group.clone()),
        ];
        // The job keeps its id when it is requeued.
        if header(record, ID_HEADER).is_none() {
            headers.push((ID_HEADER, id));
        }
        let published = self.publish_dead_letter(record, &headers, stop).await;
        let mut refused = self.refused();
        if refused.remove(&record.partition()) && refused.is_empty() {
            self.jobs.stats().set_broker_error(None);
        }
        published
    }

    fn refused(&self) -> MutexGuard<'_, BTreeSet<i32>> {
        self.refused.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Tries until Kafka has stored it, and reports each refusal. Returns `None` if the lane was stopped before.
    async fn publish_dead_letter(
        &self,
        record: &OwnedMessage,
        headers: &[(&str, String)],
        stop: &CancellationToken,
    ) -> Option<()> {
        let (_, dead) = self.jobs.queues();
        let mut backoff = Backoff::default();
        while let Err(error) = self.copier.publish(record, dead, headers).await {
            tracing::error!(%error, "failed to publish a dead letter, trying again");
            self.refused().insert(record.partition());
            let cause = client::describe(&error).message;
            self.jobs.stats().set_broker_error(Some(BrokerError {
                kind: BrokerErrorKind::PublishRefused,
                message: format!("topic '{dead}' accepts no dead letter: {cause}"),
            }));
            stop.run_until_cancelled(sleep(backoff.next())).await?;
        }
        Some(())
    }
}

/// The id that the publisher has set, or else the place of the record, which is as stable.
fn id(record: &OwnedMessage) -> String {
    let place = || {
        format!(
            "{}/{}/{}",
            record.topic(),
            record.partition(),
            record.offset()
        )
    };
    header(record, ID_HEADER).map_or_else(place, |id| String::from_utf8_lossy(id).into_owned())
}

fn size(record: &OwnedMessage) -> usize {
    RECORD_BYTES + record.payload().map_or(0, <[u8]>::len)
}
