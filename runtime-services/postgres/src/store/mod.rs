//! The backup server: serves a store to nodes and Jobs, makes backups, and answers what they reach.

mod backups;
mod catalog;
mod repository;
mod search;

use std::{net::IpAddr, sync::OnceLock, time::Duration};

use anyhow::{Context as _, Result};
use jiff::{SignedDuration, Timestamp};
use orlop_agent::{
    files,
    server::{Content, Due, Engine, Server},
};
use orlop_contract::{
    backup::{Answer, Protected, STATUS_PATH, Search, StoreConfig, StoreProblem, StoreStatus},
    postgres::{FLUSH_PATH, NodeState, NodeStatus, Role},
};
use tokio::{net::lookup_host, sync::Mutex, time::sleep};
use tokio_util::sync::CancellationToken;

use self::{
    catalog::{Backup, Catalogs},
    search::Reach,
};
use crate::{history, http, pgbackrest, programs};

#[derive(Debug, Default)]
struct Store {
    catalogs: Mutex<Catalogs>,
    reach: Mutex<Reach>,
    /// Time of a commit that the primary has made since this server started. Until the archive has it, the
    /// store may only look complete: the database may have run without `backup` for a while.
    probe: OnceLock<Timestamp>,
}

/// Time for which the store is read at each tick while the probe is on its way. It usually takes a second.
const PROBE_WAIT: SignedDuration = SignedDuration::from_secs(30);

/// Time for which files are accepted after the stop signal. If the database is being deleted, its primary
/// has got that signal too, and sends its last log.
const LAST_LOG_WAIT: Duration = Duration::from_secs(8);

pub(crate) async fn run(config: StoreConfig, stop: CancellationToken) -> Result<()> {
    repository::configure(&config)?;
    let server = Server::new(Store::default(), config);
    let failed = |error: &_| {
        tracing::warn!(
            error = format!("{error:#}"),
            "failed to find the pod's address"
        );
    };
    let address = own_address().await.inspect_err(failed).ok();
    server
        .status
        .send_modify(|status| (status.awaits_backup, status.address) = (true, address));
    let work = async {
        stop.run_until_cancelled(Box::pin(server.run()))
            .await
            .transpose()?;
        if server.config.protects.is_some() {
            sleep(LAST_LOG_WAIT).await;
        }
        Ok(())
    };
    tokio::select! {
        ended = work => ended,
        Err(error) = serve_files(&server) => Err(error),
    }
}

/// The kubelet writes it into `/etc/hosts`.
async fn own_address() -> Result<IpAddr> {
    let name = files::read("/proc/sys/kernel/hostname")?;
    let address = lookup_host((name.trim(), 0)).await?.next();
    Ok(address.context("its name has none")?.ip())
}

async fn serve_files(server: &Server<Store>) -> Result<!> {
    server.status.subscribe().wait_for(may_serve).await?;
    programs::keep_running(pgbackrest::server()).await
}

/// Whether the store is known not to belong to another DatabaseTier. That may be the original of this database, with
/// the same identifier, so pgBackRest would accept the log of both.
///
/// An earlier database of this name has another identifier, and a Restore needs its files.
fn may_serve(status: &StoreStatus) -> bool {
    status.is_read && matches!(status.problem, None | Some(StoreProblem::EarlierDatabase))
}

impl Engine for Store {
    const PROGRAM: &'static str = crate::PROGRAM;

    async fn read(&self) -> Result<Content> {
        let mut catalogs = self.catalogs.lock().await;
        *catalogs = repository::catalogs(&catalogs).await?;
        let reach = search::reach(&catalogs.present).await?;
        *self.reach.lock().await = reach;
        Ok(Content {
            backups: catalogs.backups().map(Backup::info).collect(),
            until: reach.until,
            owner: catalogs.owner().map(str::to_owned),
            last_timeline: catalogs.last_timeline(),
        })
    }

    /// Only the first line of a failure of pgBackRest is the same at each attempt.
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

    async fn back_up(server: &Server<Self>, due: Due<'_>) -> Result<bool> {
        let reach = *server.engine.reach.lock().await;
        let probe = server.engine.probe.get().copied();
        let is_followed = probe.is_some() && reach.until >= probe;
        server.status.send_modify(|status| {
            status.awaits_backup = reach.has_gap || !is_followed;
        });
        let Some(primary) = &primary(due.protected).await else {
            return Ok(false);
        };
        let catalogs = server.engine.catalogs.lock().await.clone();
        let catalog = &catalogs.present;
        let is_same = catalog.system_id == primary.system_id;
        // Another database may use a store with backups only if a Restore has brought it here.
        let mut restores = primary.restores.iter();
        let is_restored = restores.any(|key| history::is_key_of(key, &due.protected.database));
        if !server.may_write(!is_same && !is_restored && catalogs.backups().next().is_some()) {
            return Ok(false);
        }
        if !is_same {
            let verb = catalog
                .system_id
                .map_or("stanza-create", |_| "stanza-upgrade");
            programs::run(&mut pgbackrest::command(verb)).await?;
            server.read().await;
            return Ok(false);
        }
        let now = Timestamp::now();
        if probe.is_none() {
            let time = http::ask_agent(&due.protected.primary_host, FLUSH_PATH, Some(&())).await?;
            server.engine.probe.get_or_init(|| time);
        }
        let is_due = due.request.is_some()
            || reach.has_gap
            || backups::is_due(catalog, primary, due.schedule, now);
        if !is_due {
            if !is_followed && probe.is_some_and(|sent| now.duration_since(sent) < PROBE_WAIT) {
                server.read().await;
            }
            return Ok(false);
        }
        backups::make(catalog, primary, due.protected, due.request).await?;
        Ok(true)
    }

    async fn search(server: &Server<Self>, search: &Search) -> Result<Answer> {
        let known = server.engine.catalogs.lock().await.clone();
        let is_written = server.status.borrow().problem.is_none();
        let primary = server.config.protects.as_ref().filter(|_| is_written);
        search::run(search, &known, primary.map(|it| &*it.primary_host)).await
    }
}

/// `None` while the database has no primary, or one that has not restarted with `backup` yet. Its own status says why.
async fn primary(protected: &Protected) -> Option<NodeState> {
    let status = http::ask_agent(&protected.primary_host, STATUS_PATH, None::<&()>).await;
    let failed = |error: &_| tracing::debug!(error = format!("{error:#}"), "no primary answers");
    let NodeStatus { state, .. } = status.inspect_err(failed).ok()?;
    (state.role == Role::Primary && state.has_archive).then_some(state)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_backups_of_an_earlier_database_are_served_also_if_that_is_known_from_the_start() {
        for (problem, is_served) in [
            (StoreProblem::EarlierDatabase, true),
            (StoreProblem::OtherTier("shop/original".to_owned()), false),
            (StoreProblem::Unreadable("no route".to_owned()), false),
        ] {
            let status = StoreStatus {
                is_read: true,
                problem: Some(problem),
                ..StoreStatus::default()
            };
            assert_eq!(may_serve(&status), is_served, "{status:?}");
        }
    }
}
