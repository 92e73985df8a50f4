//! The backup server: serves a store to nodes and Jobs, makes backups, and answers what they reach.

mod backups;
mod catalog;
mod repository;
mod search;

use std::{collections::VecDeque, convert::Infallible, future::pending, sync::Arc, time::Duration};

use anyhow::{Context as _, Result};
use axum::{
    Json, Router,
    extract::State,
    routing::{get, post},
};
use jiff::Timestamp;
use orlop_contract::postgres::{
    Answer, BACKUP_PATH, NodeState, NodeStatus, Protected, Role, SEARCH_PATH, STATUS_PATH,
    STORE_DIR, Schedule, Search, StoreConfig, StoreProblem, StoreStatus,
};
use orlop_telemetry::Health;
use tokio::{
    sync::{Mutex, watch},
    time::{Instant, sleep},
};
use tokio_util::sync::CancellationToken;

use self::catalog::{Backup, Catalog};
use crate::{history, http, metrics, pgbackrest, programs, volume::Usage};

/// Interval in which the primary is asked whether a backup is due.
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

#[derive(Debug)]
struct Store {
    config: StoreConfig,
    status: watch::Sender<StoreStatus>,
    /// Locked during a reading, so that an older one cannot replace a newer one.
    catalog: Mutex<Catalog>,
    searches: Mutex<VecDeque<(String, Answer)>>,
}

pub(crate) async fn run(config: StoreConfig, stop: CancellationToken) -> Result<()> {
    repository::configure(&config)?;
    let store = Arc::new(Store {
        config,
        status: watch::Sender::default(),
        catalog: Mutex::default(),
        searches: Mutex::default(),
    });
    let routes = Router::new()
        .route(STATUS_PATH, get(status))
        .route(BACKUP_PATH, post(request_backup))
        .route(SEARCH_PATH, post(search))
        .with_state(Arc::clone(&store));
    // Ready also with a store that fails, so that its Service leads to the status.
    let health = Health::default();
    health.set_ready();
    let metrics = metrics::OfStore {
        status: store.status.subscribe(),
        volume: store.volume(),
    };
    tokio::select! {
        () = stop.cancelled() => Ok(()),
        ended = http::serve(routes, health, metrics) => ended,
        Err(error) = store.serve_files() => Err(error),
        Err(error) = store.protect() => Err(error),
        never = store.keep_reading() => match never {},
    }
}

impl Store {
    fn volume(&self) -> Option<&'static str> {
        self.config.s3.is_none().then_some(STORE_DIR)
    }

    /// Starts only when the store is known not to belong to another database. A copy of a database
    /// has the same identifier, so pgBackRest would accept its log.
    async fn serve_files(&self) -> Result<Infallible> {
        let is_usable = |status: &StoreStatus| status.is_read && status.problem.is_none();
        self.status.subscribe().wait_for(is_usable).await?;
        programs::keep_running(pgbackrest::server()).await
    }

    async fn keep_reading(&self) -> Infallible {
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

    /// Reads the store and updates the status.
    async fn read(&self) {
        let mut catalog = self.catalog.lock().await;
        let read = async {
            *catalog = repository::catalog(&catalog).await?;
            let usage = self.volume().map(Usage::of).transpose()?;
            anyhow::Ok((search::until(&catalog).await?, usage))
        };
        let read = read.await;
        let own = self.config.protects.as_ref().map(|it| &*it.database);
        let other = catalog
            .owner()
            .filter(|it| own.is_some_and(|own| own != *it));
        self.status.send_modify(|status| {
            status.is_read = true;
            match read {
                Ok((until, usage)) => {
                    status.backups = catalog.backups.iter().map(Backup::info).collect();
                    status.until = until;
                    status.space = usage.map(Usage::space).unwrap_or_default();
                    // Only a comparison with the primary can end this problem.
                    let earlier = status
                        .problem
                        .take_if(|it| *it == StoreProblem::EarlierDatabase);
                    let other = other.map(|it| StoreProblem::OtherTier(it.to_owned()));
                    status.problem = other.or(earlier);
                }
                Err(error) => {
                    tracing::warn!(error = format!("{error:#}"), "failed to read the store");
                    status.problem = Some(problem(&format!("{error:#}")));
                }
            }
        });
    }

    /// Makes the backups.
    async fn protect(&self) -> Result<Infallible> {
        let Some(protected) = &self.config.protects else {
            return pending().await;
        };
        let schedule: Schedule = protected.schedule.parse().context("invalid schedule")?;
        let (mut failures, mut not_before) = (0, Instant::now());
        loop {
            sleep(TICK).await;
            let Some(primary) = primary(protected).await else {
                continue;
            };
            if Instant::now() < not_before {
                continue;
            }
            let request = self.status.borrow().requested.first().cloned();
            let attempt = self.back_up(protected, &schedule, &primary, request.as_ref());
            let failure = match attempt.await {
                Ok(false) => continue,
                Ok(true) => None,
                Err(error) => Some(format!("{error:#}")),
            };
            failures = if failure.is_some() { failures + 1 } else { 0 };
            if failure.is_some() {
                let pause = RETRY_PAUSE.saturating_mul(2_u32.saturating_pow(failures - 1));
                not_before = Instant::now() + pause.min(RETRY_PAUSE_MAX);
            }
            self.read().await;
            if failure.is_none() || failures >= ATTEMPTS {
                self.status.send_modify(|it| finish(it, request, failure));
            }
        }
    }

    /// Makes a backup if one is due. Returns whether it has made one.
    async fn back_up(
        &self,
        protected: &Protected,
        schedule: &Schedule,
        primary: &NodeState,
        request: Option<&String>,
    ) -> Result<bool> {
        let catalog = self.catalog.lock().await.clone();
        let is_same = catalog.system_id == primary.system_id;
        // Another database may use a store with backups only if a Restore has brought it here.
        let mut restores = primary.restores.iter();
        let is_restored = restores.any(|key| history::is_key_of(key, &protected.database));
        let is_earlier = !is_same && !is_restored && !catalog.backups.is_empty();
        let mut may_write = false;
        self.status.send_modify(|status| {
            if matches!(status.problem, None | Some(StoreProblem::EarlierDatabase)) {
                status.problem = is_earlier.then_some(StoreProblem::EarlierDatabase);
            }
            may_write = status.is_read && status.problem.is_none();
        });
        if !may_write {
            return Ok(false);
        }
        if !is_same {
            let verb = catalog
                .system_id
                .map_or("stanza-create", |_| "stanza-upgrade");
            programs::run(&mut pgbackrest::command(verb)).await?;
            self.read().await;
            return Ok(false);
        }
        if request.is_none() && !backups::is_due(&catalog, primary, schedule, Timestamp::now()) {
            return Ok(false);
        }
        backups::make(&catalog, primary, protected, request).await?;
        Ok(true)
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

/// `None` while the database has no primary, or one that has not restarted with `backup` yet. Its own status says why.
async fn primary(protected: &Protected) -> Option<NodeState> {
    let status = http::ask_agent(&protected.primary_host, STATUS_PATH, None::<&()>).await;
    let failed = |error: &_| tracing::debug!(error = format!("{error:#}"), "no primary answers");
    let NodeStatus { state, .. } = status.inspect_err(failed).ok()?;
    (state.role == Role::Primary && state.has_archive).then_some(state)
}

/// Sorts a failure of pgBackRest. Only its first line is the same at each attempt.
fn problem(message: &str) -> StoreProblem {
    let has = |parts: &[&str]| parts.iter().any(|part| message.contains(part));
    if has(&["failed with 401", "failed with 403"]) {
        StoreProblem::Refused("the bucket does not accept the keys".to_owned())
    } else if has(&["CryptoError", "FormatError"]) {
        let cause = "the store was not written with this passphrase, or only one side has one";
        StoreProblem::Refused(cause.to_owned())
    } else {
        let first = message.lines().next().unwrap_or_default();
        StoreProblem::Unreadable(first.trim_end_matches(':').to_owned())
    }
}

async fn status(State(store): State<Arc<Store>>) -> Json<StoreStatus> {
    Json(store.status.borrow().clone())
}

/// A request that does not fit into the queue is not in the status, so the operator repeats it.
async fn request_backup(State(store): State<Arc<Store>>, Json(id): Json<String>) -> Json<()> {
    store.status.send_modify(|status| {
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
async fn search(State(store): State<Arc<Store>>, Json(search): Json<Search>) -> Json<Answer> {
    let mut searches = store.searches.lock().await;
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
        let known = store.catalog.lock().await.clone();
        let is_written = store.status.borrow().problem.is_none();
        let primary = store.config.protects.as_ref().filter(|_| is_written);
        let found = search::run(&search, &known, primary.map(|it| &*it.primary_host)).await;
        let found = found.unwrap_or_else(|error| Answer::Failed(format!("{error:#}")));
        tracing::info!(target = ?search.target, ?found, "searched");
        let mut searches = store.searches.lock().await;
        if let Some((_, answer)) = searches.iter_mut().find(|(id, _)| *id == search.id) {
            *answer = found;
        }
    });
    Json(answer)
}
