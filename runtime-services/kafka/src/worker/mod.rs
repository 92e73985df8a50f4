//! A worker that takes its jobs from a topic.
//!
//! One thread polls Kafka and passes each record to the [`Lane`] of its partition. A lane runs its jobs
//! one after another, so they keep their order. The group's position moves past a record only after its
//! job is done or Kafka has stored its dead letter. So every job is done at least once.
//!
//! Before a partition goes to another worker, its running job ends and its position is committed. So
//! scaling and releases repeat no job.

mod lane;
mod readiness;

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread::JoinHandle,
    time::{Duration, Instant},
};

use anyhow::{Context as _, bail, ensure};
use orlop_contract::worker::BrokerError;
use orlop_worker::Jobs;
use rdkafka::{
    ClientContext, Message as _, Offset, TopicPartitionList,
    consumer::{BaseConsumer, CommitMode, Consumer as _, ConsumerContext, Rebalance},
    error::{KafkaError, KafkaResult, RDKafkaErrorCode},
    message::OwnedMessage,
    topic_partition_list::TopicPartitionListElem,
};
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;

use self::{
    lane::{Lane, Shared},
    readiness::ReadinessCheck,
};
use crate::client::{self, Cluster, LastError};
use crate::copier::Copier;

/// Longest wait for a record. The positions and the pauses of the lanes are updated at this interval.
const POLL: Duration = Duration::from_millis(20);
/// Interval at which a worker checks that it reaches its topic, for its readiness.
const CHECK_INTERVAL: Duration = Duration::from_secs(2);
/// Time limit of that check. It is longer than a connection to a lost node needs to fail.
const CHECK_TIMEOUT: Duration = Duration::from_secs(8);
/// Most attempts of a commit while the group changes. It is no time limit, because a single attempt
/// waits behind the worker's request to join, which Kafka answers when all members have joined.
const COMMIT_ATTEMPTS: u32 = 250;

type GroupConsumer = BaseConsumer<Partitions>;

/// Runs jobs until `stop` is cancelled, and then lets the running ones end.
pub(crate) async fn consume(
    cluster: Cluster,
    group: String,
    jobs: Jobs,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let errors = LastError::default();
    let shared = Arc::new(Shared {
        jobs,
        group: group.clone(),
        copier: Copier::new(&cluster, "orlop-worker", errors.clone()),
        refused: Mutex::default(),
        stop: stop.child_token(),
    });
    let partitions = Partitions {
        shared: Arc::clone(&shared),
        lanes: Mutex::default(),
        errors,
        group_refusal: Mutex::default(),
        runtime: Handle::current(),
    };
    let consumer: GroupConsumer = cluster
        .config("orlop-worker")
        .set("group.id", group)
        .set("auto.offset.reset", "earliest")
        // Only the partitions that move are interrupted when a worker joins or leaves.
        .set("partition.assignment.strategy", "cooperative-sticky")
        .set("enable.auto.offset.store", "false")
        .set("auto.commit.interval.ms", "200")
        // The partitions of a killed worker wait for this time. Kafka's smallest value is 6 s.
        .set("session.timeout.ms", "10000")
        .set("heartbeat.interval.ms", "500")
        // A rebalance waits for running jobs, which take at most ten minutes.
        .set("max.poll.interval.ms", "720000")
        .set("queued.max.messages.kbytes", "4096")
        .set("fetch.max.bytes", "4194304")
        .set("fetch.wait.max.ms", "100")
        .set("fetch.queue.backoff.ms", "20")
        .create_with_context(partitions)
        .context("failed to configure the Kafka client")?;
    consumer.subscribe(&[shared.jobs.queues().0])?;
    // It lives until the process ends. `poll` closes it, and a drop would do so again and log an error.
    let consumer: &'static GroupConsumer = Box::leak(Box::new(consumer));
    // The process does not wait for this thread at its end.
    let checks = std::thread::spawn(move || report_readiness(consumer, &cluster));
    tokio::task::spawn_blocking(move || poll(consumer, checks)).await?
}

/// Returns when the worker needs a restart.
fn report_readiness(consumer: &GroupConsumer, cluster: &Cluster) {
    let Partitions { shared, errors, .. } = &**consumer.context();
    let mut readiness = ReadinessCheck::new(cluster, shared.jobs.queues().0, CHECK_TIMEOUT);
    while !readiness.needs_restart() {
        let checked = readiness.check(consumer, errors);
        let refusal = consumer.context().group_refusal().clone();
        match checked.and(refusal.map_or(Ok(()), Err)) {
            _ if shared.stop.is_cancelled() => (),
            Ok(()) => shared.jobs.stats().connected(),
            Err(error) => shared.jobs.stats().disconnected(Some(error)),
        }
        std::thread::sleep(CHECK_INTERVAL);
    }
}

fn poll(consumer: &GroupConsumer, checks: JoinHandle<()>) -> anyhow::Result<()> {
    let partitions = consumer.context();
    let mut updated = Instant::now();
    while !partitions.shared.stop.is_cancelled() {
        match consumer.poll(POLL) {
            Some(Ok(record)) => partitions.accept(consumer, record.detach())?,
            Some(Err(error)) => tracing::warn!(%error, "failed to read from Kafka"),
            None => (),
        }
        if let Some((code, reason)) = consumer.client().fatal_error() {
            bail!("the Kafka client cannot continue: {code}: {reason}");
        }
        if checks.is_finished() {
            partitions.shared.stop.cancel();
        }
        if updated.elapsed() >= POLL {
            partitions.update(consumer)?;
            updated = Instant::now();
        }
    }
    partitions.shared.jobs.stats().draining();
    let all: Vec<i32> = partitions.lanes().keys().copied().collect();
    partitions.hand_over(consumer, &all);
    if checks.is_finished() {
        ensure!(
            checks.join().is_ok(),
            "the check of the worker's readiness has panicked"
        );
        bail!(
            "the worker starts again, because its Kafka client has an old password or has forgotten all nodes"
        );
    }
    Ok(leave(consumer)?)
}

/// Leaves the group. Otherwise its next rebalance would wait for this worker until its session ends.
fn leave(consumer: &GroupConsumer) -> KafkaResult<()> {
    let began = Instant::now();
    let is_in_time = || began.elapsed() < CHECK_TIMEOUT;
    // librdkafka 2.16 does not leave when it closes a cooperative consumer without partitions. It
    // does when the subscription ends, which it delays until the end of a running rebalance.
    if consumer.assignment()?.count() == 0 {
        consumer.unsubscribe();
        while consumer.subscription()?.count() > 0 && is_in_time() {
            consumer.poll(POLL);
        }
    }
    consumer.close_queue()?;
    while !consumer.closed() && is_in_time() {
        consumer.poll(POLL);
    }
    Ok(())
}

/// Commits positions, also while the group changes.
///
/// In a release all old workers stop at once, and each one that leaves starts a new generation of the
/// group. Kafka refuses commits until this worker has joined that generation, which the client does in
/// the background. No other worker gets its partitions before it polls again, unless it has lost them.
fn commit(consumer: &GroupConsumer, positions: &TopicPartitionList) -> KafkaResult<()> {
    for _ in 1..COMMIT_ATTEMPTS {
        match consumer.commit(positions, CommitMode::Sync) {
            Err(KafkaError::ConsumerCommit(
                RDKafkaErrorCode::IllegalGeneration | RDKafkaErrorCode::RebalanceInProgress,
            )) if !consumer.assignment_lost() => std::thread::sleep(POLL),
            result => return result,
        }
    }
    consumer.commit(positions, CommitMode::Sync)
}

/// The partitions of this worker. Only the thread that polls uses the lanes.
struct Partitions {
    shared: Arc<Shared>,
    lanes: Mutex<BTreeMap<i32, Lane>>,
    errors: LastError,
    /// Set while Kafka forbids the group. librdkafka reports that only once, and the topic stays visible.
    group_refusal: Mutex<Option<BrokerError>>,
    runtime: Handle,
}

impl Partitions {
    fn accept(&self, consumer: &GroupConsumer, record: OwnedMessage) -> KafkaResult<()> {
        let partition = record.partition();
        let mut lanes = self.lanes();
        let start = || Lane::start(Arc::clone(&self.shared), &self.runtime);
        let lane = lanes.entry(partition).or_insert_with(start);
        if lane.push(record) {
            consumer.pause(&self.list([(partition, Offset::Invalid)])?)?;
        }
        Ok(())
    }

    /// Passes the positions of the lanes to the next commit, and resumes partitions that have room again.
    fn update(&self, consumer: &GroupConsumer) -> KafkaResult<()> {
        for (partition, lane) in self.lanes().iter_mut() {
            if let Some(position) = lane.new_position() {
                let position = self.list([(*partition, Offset::Offset(position))])?;
                consumer.store_offsets(&position)?;
            }
            if lane.resumes() {
                consumer.resume(&self.list([(*partition, Offset::Invalid)])?)?;
            }
        }
        Ok(())
    }

    /// Ends the lanes of these partitions and commits their positions.
    fn hand_over(&self, consumer: &GroupConsumer, partitions: &[i32]) {
        let mut lanes = self.lanes();
        let ending = partitions.iter().filter_map(|it| lanes.remove_entry(it));
        let ending = ending
            .map(async |(partition, lane)| Some((partition, Offset::Offset(lane.finish().await?))));
        let positions = self.runtime.block_on(futures::future::join_all(ending));
        let release = |positions: TopicPartitionList| {
            // A paused partition would stay paused if it came back to this worker.
            let all = partitions.iter().map(|it| (*it, Offset::Invalid));
            consumer.resume(&self.list(all)?)?;
            if positions.count() == 0 {
                return Ok(());
            }
            // Otherwise the last automatic commit would set the position back.
            consumer.store_offsets(&positions)?;
            commit(consumer, &positions)
        };
        if let Err(error) = self.list(positions.into_iter().flatten()).and_then(release) {
            tracing::warn!(%error, "failed to commit the position, so some jobs may run again");
        }
    }

    fn list(
        &self,
        partitions: impl IntoIterator<Item = (i32, Offset)>,
    ) -> KafkaResult<TopicPartitionList> {
        let mut list = TopicPartitionList::new();
        for (partition, offset) in partitions {
            list.add_partition_offset(self.shared.jobs.queues().0, partition, offset)?;
        }
        Ok(list)
    }

    fn group_refusal(&self) -> MutexGuard<'_, Option<BrokerError>> {
        self.group_refusal
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    fn lanes(&self) -> MutexGuard<'_, BTreeMap<i32, Lane>> {
        self.lanes.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ClientContext for Partitions {
    fn error(&self, error: KafkaError, reason: &str) {
        if error.rdkafka_error_code() == Some(RDKafkaErrorCode::GroupAuthorizationFailed) {
            *self.group_refusal() = Some(client::describe(&error));
        } else {
            self.errors.error(error, reason);
        }
    }
}

impl ConsumerContext for Partitions {
    fn pre_rebalance(&self, consumer: &GroupConsumer, rebalance: &Rebalance<'_>) {
        match rebalance {
            // Each worker that joins gets an assignment, if only an empty one.
            Rebalance::Assign(_) => *self.group_refusal() = None,
            Rebalance::Revoke(list) => {
                let partitions: Vec<_> = list
                    .elements()
                    .iter()
                    .map(TopicPartitionListElem::partition)
                    .collect();
                self.hand_over(consumer, &partitions);
            }
            // rdkafka has already logged it.
            Rebalance::Error(_) => (),
        }
    }
}

#[cfg(test)]
mod tests {
    use orlop_contract::worker::{BrokerErrorKind, WorkerStats};
    use orlop_telemetry::logs;
    use orlop_worker::{Worker, WorkerArgs};
    use rdkafka::{
        mocking::MockCluster,
        types::{RDKafkaApiKey, RDKafkaRespErr},
    };

    use super::*;
    use crate::scripted_node::cluster_at;

    fn worker() -> Worker {
        let args = WorkerArgs {
            config: concat!(env!("CARGO_MANIFEST_DIR"), "/src/worker/test-config.json").into(),
            http_address: ([127, 0, 0, 1], 0).into(),
            log_format: logs::Format::Json,
            log_filter: String::new(),
        };
        Worker::new(&args).unwrap()
    }

    async fn until(jobs: &Jobs, is_expected: impl Fn(&WorkerStats) -> bool) {
        let (began, mut polls) = (Instant::now(), tokio::time::interval(POLL));
        while !is_expected(&jobs.stats().snapshot()) {
            assert!(
                began.elapsed() < Duration::from_mins(1),
                "{:?}",
                jobs.stats().snapshot()
            );
            polls.tick().await;
        }
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_worker_is_not_ready_while_kafka_forbids_its_group() {
        let kafka = MockCluster::new(1).unwrap();
        kafka.create_topic("jobs", 1, 1).unwrap();
        let refusals = [RDKafkaRespErr::RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED; 1000];
        kafka.request_errors(RDKafkaApiKey::FindCoordinator, &refusals);
        let (cluster, stop) = (
            cluster_at(&kafka.bootstrap_servers()),
            CancellationToken::new(),
        );
        let story = async |jobs: Jobs| {
            let running = tokio::spawn(consume(
                cluster,
                "pool".to_owned(),
                jobs.clone(),
                stop.clone(),
            ));
            // It also stops the worker after a failed assertion.
            let stop = stop.drop_guard();
            until(&jobs, |stats| {
                let kind = stats.last_error.as_ref().map(|error| error.kind);
                !stats.connected && kind == Some(BrokerErrorKind::AccessRefused)
            })
            .await;
            kafka.clear_request_errors(RDKafkaApiKey::FindCoordinator);
            until(&jobs, |stats| stats.connected && stats.last_error.is_none()).await;
            drop(stop);
            running.await?
        };
        worker().run(story).await.unwrap();
    }
}
