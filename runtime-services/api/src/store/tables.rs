//! Keeps the tables fit for the declared types, from the start of a process to its end.
//!
//! Tables also change under a running process: a restore goes back to before a field existed, or
//! somebody drops a column by hand. So the process reads PostgreSQL's catalogue every two seconds. It
//! is not ready while it cannot answer, and it migrates again when the tables have come to rest. If
//! the data does not allow its types, it ends as a new process would, so that the status names the cause.

use std::{error::Error, sync::Arc, time::Duration};

use deadpool_postgres::ClientWrapper;
use orlop_contract::{api::ApiConfig, types::Model};
use tokio::{
    sync::{Notify, watch},
    time::{sleep, timeout},
};

use super::{
    Pool,
    migrate::{MigrateError, migrate, read_catalogue, read_record, session_for_lock},
    revisions::Revision,
};
use crate::sql::{catalogue::Catalogue, migration::Occasion, schema::Schema};

/// Time between two readings of the catalogue. The kubelet asks for readiness just as often.
const INTERVAL: Duration = Duration::from_secs(2);
/// Time after which a session that does not answer is replaced.
const ANSWER_MAX: Duration = Duration::from_secs(20);
/// Pause between two attempts at the start, which doubles from the first value to the second.
const PAUSE: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(3));

#[derive(Debug)]
pub(crate) struct Tables {
    pool: Pool,
    settings: ApiConfig,
    declared: Schema,
    pub(crate) revision: Arc<Revision>,
    /// What all revisions have declared, as of the last reading.
    pub(crate) record: watch::Sender<Schema>,
    /// Notified when the tables can be used again after a new session or another catalogue.
    pub(super) changed: Arc<Notify>,
}

/// The session that reads the catalogue and holds the lock of the revision.
#[derive(Debug, Default)]
pub(crate) struct Watch {
    session: Option<ClientWrapper>,
    /// Number of sessions so far. Each may lead to other data, such as that of a restore.
    sessions: u64,
    /// The session and the catalogue of the start, or of the last notice in `Tables::changed`.
    known: Option<(u64, Catalogue)>,
}

impl Tables {
    pub(crate) fn new(pool: Pool, settings: &ApiConfig, model: &Model) -> serde_json::Result<Self> {
        let declared = Schema::of(model);
        Ok(Self {
            pool,
            settings: settings.clone(),
            revision: Arc::new(Revision::new(&settings.schema, &declared)?),
            declared,
            record: watch::Sender::default(),
            changed: Arc::default(),
        })
    }

    /// Migrates, and repeats this while the database is not available or its tables are in use.
    ///
    /// # Errors
    /// If the tables cannot be changed as declared.
    pub(crate) async fn prepare(&self, watch: &mut Watch) -> Result<(), MigrateError> {
        let mut pause = PAUSE.0;
        loop {
            let attempt = async {
                // The revision is announced first, so that nobody drops what it is about to create.
                self.look(watch).await?;
                migrate(&self.pool, &self.settings, &self.declared, Occasion::Start).await?;
                // A new schema had no table for the announcement.
                let catalogue = self.look(watch).await?;
                watch.known = Some((watch.sessions, catalogue));
                Ok::<_, MigrateError>(())
            };
            match attempt.await {
                Err(error) if error.is_transient() => log_retry(&error, "the tables are not ready"),
                result => return result,
            }
            sleep(pause).await;
            pause = (pause * 2).min(PAUSE.1);
        }
    }

    /// Repairs the tables until their data does not allow that, and returns the refusal. `can_answer`
    /// gets the result of each reading. It is not called while the database is away, because requests
    /// then wait for a failover or get answers from the cache.
    pub(crate) async fn maintain(&self, watch: Watch, can_answer: impl Fn(bool)) -> MigrateError {
        let needs_repair = Notify::new();
        // The readings go on during a repair, which can take hours for an index.
        tokio::select! {
            never = self.notice_changes(watch, can_answer, &needs_repair) => match never {},
            refusal = self.repair(&needs_repair) => refusal,
        }
    }

    async fn notice_changes(
        &self,
        mut watch: Watch,
        can_answer: impl Fn(bool),
        needs_repair: &Notify,
    ) -> ! {
        let (mut previous, mut repaired, mut is_failing) = (None, None, false);
        loop {
            sleep(INTERVAL).await;
            let catalogue = match self.look(&mut watch).await {
                Ok(catalogue) => catalogue,
                Err(error) => {
                    if matches!(error, MigrateError::Loading) {
                        can_answer(false);
                    }
                    previous = None;
                    // Logged once for each outage.
                    if !std::mem::replace(&mut is_failing, true) {
                        let error = &error as &dyn Error;
                        tracing::warn!(error, "failed to check the tables; trying again");
                    }
                    continue;
                }
            };
            is_failing = false;
            let is_usable = catalogue.can_answer(&self.declared);
            can_answer(is_usable);
            let seen = Some((watch.sessions, catalogue));
            // Whoever changes the tables with several statements can finish first.
            if seen == previous && seen != repaired {
                repaired.clone_from(&seen);
                needs_repair.notify_one();
            }
            if is_usable && seen == previous && seen != watch.known {
                watch.known.clone_from(&seen);
                self.changed.notify_one();
            }
            previous = seen;
        }
    }

    async fn repair(&self, needs_repair: &Notify) -> MigrateError {
        loop {
            needs_repair.notified().await;
            match migrate(&self.pool, &self.settings, &self.declared, Occasion::Repair).await {
                Ok(()) => {}
                Err(refusal @ MigrateError::Refused(_)) => return refusal,
                Err(error) => {
                    log_retry(&error, "failed to repair the tables");
                    sleep(PAUSE.1).await;
                    needs_repair.notify_one();
                }
            }
        }
    }

    /// Reads the catalogue, and sees to it that the revision is announced.
    async fn look(&self, watch: &mut Watch) -> Result<Catalogue, MigrateError> {
        let look = async {
            let session = match watch.session.take().filter(|session| !session.is_closed()) {
                Some(session) => session,
                None => self.connect(&mut watch.sessions).await?,
            };
            let session = watch.session.insert(session);
            let catalogue = read_catalogue(session, &self.settings.schema).await?;
            if catalogue.is_being_loaded() {
                return Err(MigrateError::Loading);
            }
            if catalogue.tables.contains_key("orlop_revisions") {
                self.revision.announce(session).await?;
            }
            if catalogue.tables.contains_key("orlop_catalogue") {
                self.record.send_replace(read_record(session).await?);
            }
            Ok(catalogue)
        };
        timeout(ANSWER_MAX, look).await.unwrap_or_else(|elapsed| {
            watch.session = None;
            Err(MigrateError::Unavailable(Box::new(elapsed)))
        })
    }

    async fn connect(&self, sessions: &mut u64) -> Result<ClientWrapper, MigrateError> {
        let session = session_for_lock(&self.pool).await?;
        self.revision.lock(&session, *sessions > 0).await?;
        *sessions += 1;
        Ok(session)
    }
}

/// A table in use is left out, because [`migrate`] logs it before it waits for that table.
fn log_retry(error: &MigrateError, problem: &str) {
    if !matches!(error, MigrateError::InUse(_)) {
        tracing::warn!(error = error as &dyn Error, "{problem}; trying again");
    }
}
