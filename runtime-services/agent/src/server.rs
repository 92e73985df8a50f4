//! The part of a backup server that is the same for all engines: its status, its routes, the queue of
//! requested backups, and the repetition of failed ones.

use std::{collections::VecDeque, future::pending, sync::Arc, time::Duration};

use anyhow::{Context as _, Result};
use axum::{
    Json, Router,
    extract::State,
    routing::{get, post},
};
use jiff::Timestamp;
use orlop_contract::backup::{
    Answer, BACKUP_PATH, BackupInfo, Protected, SEARCH_PATH, STATUS_PATH, STORE_DIR, Schedule,
    Search, StoreConfig, StoreProblem, StoreStatus,
};
use orlop_telemetry::Health;
use tokio::{
    sync::{Mutex, watch},
    time::{Instant, sleep},
};

use crate::{files::Usage, http, metrics};

/// Interval in which the engine is asked whether a backup is due.
const TICK: Duration = Duration::from_secs(1);
/// Interval in which the store is read. Each reading costs some requests to a bucket.
const READ_INTERVAL: Duration = Duration::from_mins(1);
const READ_INTERVAL_AFTER_FAILURE: Duration = Duration::from_secs(10);
/// Pause after a failed backup. It doubles with each further failure.
const RETRY_PAUSE: Duration = Duration::from_secs(5);
const RETRY_PAUSE_MAX: Duration = Duration::from_mins(30);
/// Failures in a row that are reported. A failover interrupts one attempt.
const ATTEMPTS: u32 = 3;
/// Searches, waiting requests and failed requests that are remembered.
const REMEMBERED_MAX: usize = 64;

/// What differs between the backup servers of PostgreSQL, MongoDB and shared volumes.
pub trait Engine: Sized + Send + Sync + 'static {
    /// Name of the program, for its metrics.
    const PROGRAM: &'static str;

    /// Reads the store.
    fn read(&self) -> impl Future<Output = Result<Content>>;

    /// Sorts the message of a failed reading.
    fn problem(message: &str) -> StoreProblem;

    /// Makes a backup if one is due or requested. Returns whether it has made one.
    fn back_up(server: &Server<Self>, due: Due<'_>) -> impl Future<Output = Result<bool>>;

    /// Finds the way to a target.
    fn search(
        server: &Server<Self>,
        search: &Search,
    ) -> impl Future<Output = Result<Answer>> + Send;
}

/// What a store has.
#[derive(Debug, Default)]
pub struct Content {
    /// Oldest first.
    pub backups: Vec<BackupInfo>,
    /// Newest time that a restore can reach.
    pub until: Option<Timestamp>,
    /// `<namespace>/<name>` of the DatabaseTier that has made the backups.
    pub owner: Option<String>,
    /// See [`StoreStatus::last_timeline`]. 0 for an engine without timelines.
    pub last_timeline: u32,
}

/// What decides whether a backup is due.
#[derive(Clone, Copy, Debug)]
pub struct Due<'a> {
    pub protected: &'a Protected,
    pub schedule: &'a Schedule,
    /// Identifier of the oldest request that waits.
    pub request: Option<&'a String>,
    /// Whether the last attempt has failed.
    pub has_failed: bool,
}

#[derive(Debug)]
pub struct Server<E> {
    pub engine: E,
    pub config: StoreConfig,
    pub status: watch::Sender<StoreStatus>,
    /// Locked during a reading, so that an older one cannot replace a newer one.
    reading: Mutex<()>,
    searches: Mutex<VecDeque<(String, Answer)>>,
}

impl<E: Engine> Server<E> {
    pub fn new(engine: E, config: StoreConfig) -> Arc<Self> {
        Arc::new(Self {
            engine,
            config,
            status: watch::Sender::default(),
            reading: Mutex::default(),
            searches: Mutex::default(),
        })
    }

    /// Serves the routes, reads the store and makes the backups, until the future is dropped.
    pub async fn run(self: &Arc<Self>) -> Result<()> {
        let routes = Router::new()
            .route(STATUS_PATH, get(status::<E>))
            .route(BACKUP_PATH, post(request_backup::<E>))
            .route(SEARCH_PATH, post(search::<E>))
            .with_state(Arc::clone(self));
        // Ready also with a store that fails, so that its Service leads to the status.
        let health = Health::default();
        health.set_ready();
        let metrics = metrics::OfStore {
            status: self.status.subscribe(),
            volume: self.volume(),
        };
        tokio::select! {
            ended = http::serve(E::PROGRAM, routes, health, metrics) => ended,
            Err(error) = self.protect() => Err(error),
            never = self.keep_reading() => match never {},
        }
    }

    /// Reads the store and updates the status.
    pub async fn read(&self) {
        let _only = self.reading.lock().await;
        let read = async {
            let content = self.engine.read().await?;
            anyhow::Ok((content, self.volume().map(Usage::of).transpose()?))
        };
        let read = read.await;
        let own = self.config.protects.as_ref().map(|it| &it.database);
        self.status.send_modify(|status| {
            status.is_read = true;
            match read {
                Ok((content, usage)) => {
                    status.backups = content.backups;
                    status.until = content.until;
                    status.last_timeline = content.last_timeline;
                    status.space = usage.map_or_default(Usage::space);
                    // Only a comparison with the database can end this problem.
                    let earlier = status
                        .problem
                        .take_if(|it| *it == StoreProblem::EarlierDatabase);
                    let other = content.owner.filter(|it| own.is_some_and(|own| own != it));
                    status.problem = other.map(StoreProblem::OtherTier).or(earlier);
                }
                Err(error) => {
                    tracing::warn!(error = format!("{error:#}"), "failed to read the store");
                    status.problem = Some(E::problem(&format!("{error:#}")));
                }
            }
        });
    }

    /// Whether the database may write to the store. `is_earlier`: the backups there are those of an
    /// earlier database of this name. The status then says so.
    pub fn may_write(&self, is_earlier: bool) -> bool {
        let mut may_write = false;
        self.status.send_modify(|status| {
            if matches!(status.problem, None | Some(StoreProblem::EarlierDatabase)) {
                status.problem = is_earlier.then_some(StoreProblem::EarlierDatabase);
            }
            may_write = status.is_read && status.problem.is_none();
        });
        may_write
    }

    fn volume(&self) -> Option<&'static str> {
        self.config.s3.is_none().then_some(STORE_DIR)
    }

    async fn keep_reading(&self) -> ! {
        loop {
            self.read().await;
            let has_failed = self.status.borrow().problem.is_some();
            sleep(if has_failed {
                READ_INTERVAL_AFTER_FAILURE
            } else {
                READ_INTERVAL
            })
            .await;
        }
    }

    /// Makes the backups.
    async fn protect(&self) -> Result<!> {
        let Some(protected) = &self.config.protects else {
            return pending().await;
        };
        let schedule: Schedule = protected.schedule.parse().context("invalid schedule")?;
        let (mut failures, mut not_before) = (0, Instant::now());
        loop {
            sleep(TICK).await;
            if Instant::now() < not_before {
                continue;
            }
            let request = self.status.borrow().requested.first().cloned();
            let due = Due {
                protected,
                schedule: &schedule,
                request: request.as_ref(),
                has_failed: failures > 0,
            };
            let failure = match E::back_up(self, due).await {
                Ok(false) => continue,
                Ok(true) => None,
                Err(error) => Some(format!("{error:#}")),
            };
            failures = if failure.is_some() { failures + 1 } else { 0 };
            if let Some(error) = &failure {
                tracing::warn!(error, "failed to make a backup");
                let pause = RETRY_PAUSE.saturating_mul(2_u32.saturating_pow(failures - 1));
                not_before = Instant::now() + pause.min(RETRY_PAUSE_MAX);
            }
            self.read().await;
            if failure.is_none() || failures >= ATTEMPTS {
                self.status.send_modify(|it| finish(it, request, failure));
            }
        }
    }
}

/// Records the result of a backup.
fn finish(status: &mut StoreStatus, request: Option<String>, failure: Option<String>) {
    status.requested.retain(|it| Some(it) != request.as_ref());
    status.failed.extend(request.zip(failure.clone()));
    let forgotten = status.failed.len().saturating_sub(REMEMBERED_MAX);
    status.failed.drain(..forgotten);
    status.failure = failure;
}

async fn status<E>(State(server): State<Arc<Server<E>>>) -> Json<StoreStatus> {
    Json(server.status.borrow().clone())
}

/// A request that does not fit into the queue is not in the status, so the operator repeats it.
async fn request_backup<E>(
    State(server): State<Arc<Server<E>>>,
    Json(id): Json<String>,
) -> Json<()> {
    server.status.send_modify(|status| {
        let is_done = |backup: &_| matches!(backup, Some(done) if *done == id);
        let is_known =
            status.requested.contains(&id) || status.backups.iter().any(|it| is_done(&it.request));
        if !is_known && status.requested.len() < REMEMBERED_MAX {
            status.requested.push(id);
        }
    });
    Json(())
}

/// Starts the search unless it is known, and answers with its present state.
async fn search<E: Engine>(
    State(server): State<Arc<Server<E>>>,
    Json(search): Json<Search>,
) -> Json<Answer> {
    let mut searches = server.searches.lock().await;
    let known = searches.iter().find(|(id, _)| *id == search.id);
    let answer = match known {
        None => Answer::Searching,
        Some((_, failed @ Answer::Failed(_))) => failed.clone(),
        Some((_, answer)) => return Json(answer.clone()),
    };
    searches.retain(|(id, _)| *id != search.id);
    searches.push_front((search.id.clone(), Answer::Searching));
    searches.truncate(REMEMBERED_MAX);
    drop(searches);
    tokio::spawn(async move {
        let found = E::search(&server, &search).await;
        let found = found.unwrap_or_else(|error| Answer::Failed(format!("{error:#}")));
        tracing::info!(target = ?search.target, ?found, "searched");
        let mut searches = server.searches.lock().await;
        if let Some((_, answer)) = searches.iter_mut().find(|(id, _)| *id == search.id) {
            *answer = found;
        }
    });
    Json(answer)
}
