//! Runs each transaction in its own task, so that it completes even if the client disconnects.

use std::sync::Arc;

use orlop_telemetry::trace::{self, Context};
use tokio_util::task::TaskTracker;
use tracing::Instrument as _;

use crate::{
    problem::Problem,
    store::{Batch, Failure, Outcome, Store},
};

#[derive(Clone, Debug)]
pub(crate) struct Writes {
    pub(crate) store: Arc<Store>,
    /// The writes in progress.
    pub(crate) tasks: TaskTracker,
}

impl Writes {
    /// # Errors
    /// The problem, and the position of the write that has it, if it is not the whole transaction.
    pub(crate) async fn run(&self, batch: Batch) -> Result<Vec<Outcome>, (Problem, Option<usize>)> {
        let store = Arc::clone(&self.store);
        let write = async move { store.transact(&batch).await }.in_current_span();
        let task = self.tasks.spawn(trace::scope(Context::current(), write));
        let result = task
            .await
            .map_err(|error| (Problem::internal(error), None))?;
        result.map_err(|Failure { write, error }| (error.into(), write))
    }

    /// Runs a batch that has one outcome.
    pub(crate) async fn one(&self, batch: Batch) -> Result<Outcome, Problem> {
        let mut outcomes = self.run(batch).await.map_err(|(problem, _)| problem)?;
        Ok(outcomes.pop().unwrap_or_default())
    }
}
