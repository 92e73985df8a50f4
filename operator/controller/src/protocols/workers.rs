//! Reads the statistics of the workers of a pool.

use std::time::Duration;

use futures::future::join_all;
use jiff::Timestamp;
use orlop_contract::worker::{STATS_PATH, WorkerStats};
use orlop_plan::{ReadFailure, WorkersSource, worker::WorkerReading};

use super::pods;
use crate::pollers::{Last, Poll};

/// Workers that are read in one poll. A larger pool needs several polls.
const WORKERS_MAX: usize = 16;

impl Poll for WorkersSource {
    type Kept = ();

    const INTERVAL: Duration = Duration::from_secs(2);
    const TIMEOUT: Duration = Duration::from_secs(3);
    /// The source changes with the pods, but the duration of jobs stays known.
    const KEEPS_SNAPSHOT: bool = true;

    async fn read(
        &self,
        (): &mut (),
        last: impl Last<Self::Reading>,
    ) -> Result<Self::Reading, ReadFailure> {
        let turn = Timestamp::now().as_second() / Self::INTERVAL.as_secs().cast_signed();
        let reading = read(self, turn.unsigned_abs()).await;
        Ok(reading.following(last().as_ref(), Timestamp::now(), |pod| self.has(pod)))
    }
}

/// Reads the workers of this turn concurrently. Workers without an answer are left out. The state
/// of their pods contains the cause.
async fn read(source: &WorkersSource, turn: u64) -> WorkerReading {
    let answers = due(&source.pods, turn).map(|(pod, address)| async move {
        let statistics = pods::read((*address, source.port).into(), STATS_PATH, statistics).await?;
        Some((pod.clone(), statistics))
    });
    WorkerReading::answered(join_all(answers).await.into_iter().flatten().collect())
}

/// The workers of one turn.
fn due<T>(pods: &[T], turn: u64) -> impl Iterator<Item = &T> {
    let turns = pods.len().div_ceil(WORKERS_MAX).max(1);
    let turn = usize::try_from(turn).unwrap_or(0) % turns;
    pods.iter().skip(turn * WORKERS_MAX).take(WORKERS_MAX)
}

fn statistics(body: &[u8]) -> Result<WorkerStats, ReadFailure> {
    serde_json::from_slice(body)
        .map_err(|error| ReadFailure::Failed(format!("no statistics: {error}")))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn every_worker_is_read_once_in_a_round() {
        for pods in [0, 1, 15, 16, 17, 100, 1000] {
            let pods: Vec<usize> = (0..pods).collect();
            let turns = pods.len().div_ceil(WORKERS_MAX);
            let asked: Vec<_> = (7..)
                .take(turns)
                .flat_map(|turn| due(&pods, turn))
                .collect();
            assert_eq!(asked.len(), pods.len());
            assert_eq!(asked.into_iter().collect::<BTreeSet<_>>().len(), pods.len());
        }
    }
}
