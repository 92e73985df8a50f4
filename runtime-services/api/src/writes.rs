//! Runs each write in its own task, so that it completes even if the client disconnects.

use std::sync::Arc;

use orlop_telemetry::trace::{self, Context};
use tokio_util::task::TaskTracker;
use tracing::Instrument as _;

use crate::{
    access::write::Target,
    problem::Problem,
    request::body::Change,
    selection::Selection,
    store::{Creation, Row, Store, StoreError, idempotency::Created},
};

#[derive(Clone, Debug)]
pub(crate) struct Writes {
    pub(crate) store: Arc<Store>,
    /// The writes in progress.
    pub(crate) tasks: TaskTracker,
}

impl Writes {
    pub(crate) async fn create(&self, creation: Creation) -> Result<Created, Problem> {
        self.complete(|store| async move { store.create(&creation).await })
            .await
    }

    pub(crate) async fn update(
        &self,
        target: Target,
        changes: Vec<Change>,
        answer: Selection,
    ) -> Result<Row, Problem> {
        self.complete(|store| async move { store.update(&target, &changes, &answer).await })
            .await
    }

    pub(crate) async fn delete(&self, target: Target) -> Result<(), Problem> {
        self.complete(|store| async move { store.delete(&target).await })
            .await
    }

    async fn complete<T, F>(&self, write: impl FnOnce(Arc<Store>) -> F) -> Result<T, Problem>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, StoreError>> + Send + 'static,
    {
        let write = write(Arc::clone(&self.store)).in_current_span();
        let task = self.tasks.spawn(trace::scope(Context::current(), write));
        Ok(task.await.map_err(Problem::internal)??)
    }
}
