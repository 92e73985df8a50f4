//! Connections to the database.
//!
//! An overloaded server can need seconds for a login, and a login that is given up has only added to its load.
//! So a login goes on when its caller stops waiting, and its connection serves the next caller. It also gets
//! twice the time that the last one took: after a login that failed at 2 s, the next one has 4 s.

use std::{
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant},
};

use deadpool_postgres::{
    BuildError, Client, Hook, HookError, Manager, ManagerConfig, PoolBuilder, QueueMode,
    RecyclingMethod, Runtime, Status, TimeoutType, Timeouts,
};
use futures::future::BoxFuture;
use orlop_contract::api::{ApiConfig, DATABASE_READ_URL, DATABASE_URL};
use thiserror::Error;
use tokio::{runtime::Handle, time::timeout};
use tokio_postgres::{
    NoTls, SimpleQueryMessage,
    config::SslMode,
    types::{ToSql, Type},
};

/// Time to wait for a free connection, and the shortest time for a login.
const WAIT: Duration = Duration::from_secs(2);
/// Longest time for a login. A server that is frozen accepts connections and never answers.
const LOGIN_MAX: Duration = Duration::from_secs(8);
/// Time after which a connection is lost if the peer does not acknowledge data.
const USER_TIMEOUT: Duration = Duration::from_secs(5);
/// Idle time after which TCP checks whether the peer still answers.
const KEEPALIVE_IDLE: Duration = Duration::from_secs(10);
/// Time between two such checks.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(5);
/// Number of checks without an answer after which a connection is lost.
const KEEPALIVE_RETRIES: u32 = 3;
/// Idle time after which a connection is checked before a request uses it. Under load, connections
/// are never idle that long, so the check costs nothing.
const CHECK_IDLE: Duration = Duration::from_secs(1);
/// Time for that check. It is far more than a round trip, because a failed check replaces all idle
/// connections, and their logins would make a busy server slower still.
const CHECK: Duration = Duration::from_secs(1);
/// Maximum time that a statement waits for a row that another transaction has locked.
const LOCK_MILLIS: u32 = 3_000;
/// Time after which the server ends a transaction whose process is stuck.
const IDLE_IN_TRANSACTION_MILLIS: u32 = 15_000;
/// Age at which a connection to a standby is replaced, so that new standbys get their share.
const STANDBY_AGE_MAX: Duration = Duration::from_mins(5);

#[derive(Debug, Error)]
pub(crate) enum PoolError {
    // Has no source, because it would show the URL with the password.
    #[error("{0} must be a URL such as postgres://user:password@host:5432/database")]
    Url(&'static str),
    #[error("{0} must not require TLS, which is not supported: remove `sslmode`")]
    Tls(&'static str),
    #[error("failed to create the connection pool")]
    Build(#[from] BuildError),
}

/// Connections to one address. Its clones share them.
#[derive(Clone, Debug)]
pub struct Pool {
    connections: deadpool_postgres::Pool,
    last_login: Arc<Mutex<Duration>>,
}

type Connected = Result<Client, deadpool_postgres::PoolError>;

impl From<deadpool_postgres::Pool> for Pool {
    fn from(connections: deadpool_postgres::Pool) -> Self {
        Self {
            connections,
            last_login: Arc::default(),
        }
    }
}

impl Pool {
    /// An idle connection, or a new one.
    pub(crate) async fn get(&self) -> Connected {
        let mut attempt = Attempt(None);
        let connected = attempt.0.insert(Box::pin(self.clone().connect())).await;
        attempt.0 = None;
        connected
    }

    async fn connect(self) -> Connected {
        let timeouts = Timeouts {
            create: Some((*lock(&self.last_login) * 2).clamp(WAIT, LOGIN_MAX)),
            ..self.connections.timeouts()
        };
        let began = Instant::now();
        let connected = self.connections.timeout_get(&timeouts).await;
        let was_login = match &connected {
            Ok(client) => Client::metrics(client).recycled.is_none(),
            Err(error) => matches!(
                error,
                deadpool_postgres::PoolError::Timeout(TimeoutType::Create)
            ),
        };
        if was_login {
            *lock(&self.last_login) = began.elapsed();
        }
        connected
    }

    /// Closes the connections that are not in use. The next ones may lead to another server.
    pub(crate) fn close_idle(&self) {
        drop(self.connections.retain(|_, _| false));
    }

    pub(crate) fn status(&self) -> Status {
        self.connections.status()
    }
}

/// An unfinished attempt to get a connection. If it is dropped, it goes on in a task of its own.
struct Attempt(Option<BoxFuture<'static, Connected>>);

impl Drop for Attempt {
    fn drop(&mut self) {
        if let Some(unfinished) = self.0.take()
            && let Ok(runtime) = Handle::try_current()
        {
            runtime.spawn(unfinished);
        }
    }
}

/// Creates a pool of at most `size` connections to the primary. Connections are opened when they
/// are needed.
///
/// # Errors
/// If the URL is not valid or requires TLS.
pub(crate) fn primary(url: &str, config: &ApiConfig, size: usize) -> Result<Pool, PoolError> {
    let builder = builder(DATABASE_URL, url, config, size)?;
    Ok(builder.post_create(reject_standby()).build()?.into())
}

/// Like [`primary`], for the read address.
pub(super) fn standbys(url: &str, config: &ApiConfig, size: usize) -> Result<Pool, PoolError> {
    let limit_age = Hook::sync_fn(|_, metrics| {
        if metrics.age() < STANDBY_AGE_MAX {
            return Ok(());
        }
        Err(HookError::message("the connection is too old"))
    });
    let builder = builder(DATABASE_READ_URL, url, config, size)?;
    Ok(builder.pre_recycle(limit_age).build()?.into())
}

fn builder(
    variable: &'static str,
    url: &str,
    config: &ApiConfig,
    size: usize,
) -> Result<PoolBuilder, PoolError> {
    let mut database: tokio_postgres::Config = url.parse().map_err(|_| PoolError::Url(variable))?;
    match database.get_ssl_mode() {
        SslMode::Disable | SslMode::Prefer => {}
        _ => return Err(PoolError::Tls(variable)),
    }
    let settings = settings(config);
    let options = match database.get_options() {
        // Later options override earlier ones.
        Some(options) => format!("{options} {settings}"),
        None => settings,
    };
    database
        .options(options)
        .application_name("orlop-api")
        .connect_timeout(WAIT)
        .tcp_user_timeout(USER_TIMEOUT)
        .keepalives(true)
        .keepalives_idle(KEEPALIVE_IDLE)
        .keepalives_interval(KEEPALIVE_INTERVAL)
        .keepalives_retries(KEEPALIVE_RETRIES);
    let manager = Manager::from_config(
        database,
        NoTls,
        ManagerConfig {
            // Discards closed connections. The hook finds those that are lost but not closed.
            recycling_method: RecyclingMethod::Fast,
        },
    );
    Ok(deadpool_postgres::Pool::builder(manager)
        .max_size(size)
        // The most recently used connection first: it needs no check.
        .queue_mode(QueueMode::Lifo)
        .wait_timeout(Some(WAIT))
        .recycle_timeout(Some(WAIT))
        .runtime(Runtime::Tokio1)
        .pre_recycle(check_idle()))
}

/// Changes a setting of a session. Has no effect if the version of PostgreSQL does not have it.
///
/// # Errors
/// If the database fails.
pub(crate) async fn set_if_supported(
    client: &tokio_postgres::Client,
    name: &str,
    value: &str,
) -> Result<(), tokio_postgres::Error> {
    let set = "select set_config(name, $2, false) from pg_settings where name = $1";
    let parameters: [(&(dyn ToSql + Sync), Type); 2] = [(&name, Type::TEXT), (&value, Type::TEXT)];
    client.query_typed(set, &parameters).await?;
    Ok(())
}

/// Settings of each session, as command-line options of the server.
fn settings(config: &ApiConfig) -> String {
    let settings = [
        format!("search_path={}", config.schema),
        "timezone=UTC".to_owned(),
        // The cache protocol relies on it, and the default of the server may be different.
        r"default_transaction_isolation=read\ committed".to_owned(),
        format!("statement_timeout={}", config.limits.statement_millis),
        format!("lock_timeout={LOCK_MILLIS}"),
        format!("idle_in_transaction_session_timeout={IDLE_IN_TRANSACTION_MILLIS}"),
        // The server releases the locks of a process whose machine is gone.
        format!("tcp_keepalives_idle={}", KEEPALIVE_IDLE.as_secs()),
        format!("tcp_keepalives_interval={}", KEEPALIVE_INTERVAL.as_secs()),
        format!("tcp_keepalives_count={KEEPALIVE_RETRIES}"),
    ];
    settings.map(|setting| format!("-c {setting}")).join(" ")
}

/// During a switchover, the address of the primary can lead to a standby, whose rows may be old.
/// One check is enough, because a primary must restart to become a standby.
fn reject_standby() -> Hook {
    Hook::async_fn(|client, _| {
        Box::pin(async move {
            let check = client.simple_query("select where not pg_is_in_recovery()");
            let messages = timeout(WAIT, check)
                .await
                .map_err(|_| HookError::message("the connection does not answer"))?
                .map_err(HookError::Backend)?;
            match messages.last() {
                Some(SimpleQueryMessage::CommandComplete(1)) => Ok(()),
                _ => Err(HookError::message("the server is a standby")),
            }
        })
    })
}

/// Checks a connection that was idle, and replaces it if it does not answer.
///
/// A network failure usually affects all connections. So after a failed check, connections that
/// were last used before it are replaced without a check.
fn check_idle() -> Hook {
    let last_failure: Arc<Mutex<Option<Instant>>> = Arc::default();
    Hook::async_fn(move |client, metrics| {
        let last_failure = Arc::clone(&last_failure);
        let last_used = metrics.recycled.unwrap_or(metrics.created);
        Box::pin(async move {
            if last_used.elapsed() < CHECK_IDLE {
                return Ok(());
            }
            let failed_at = *lock(&last_failure);
            if failed_at.is_none_or(|failed_at| last_used > failed_at) {
                if let Ok(Ok(_)) = timeout(CHECK, client.simple_query("")).await {
                    return Ok(());
                }
                *lock(&last_failure) = Some(Instant::now());
            }
            Err(HookError::message("the connection does not answer"))
        })
    })
}

fn lock<T>(shared: &Mutex<T>) -> MutexGuard<'_, T> {
    shared.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture;

    #[test]
    fn the_error_for_an_invalid_url_does_not_contain_it() {
        let config = fixture::config();
        let error = |url: &str| primary(url, &config, 1).unwrap_err().to_string();
        assert!(!error("postgres://shop:secret@[").contains("secret"));
        assert!(error("postgres://shop@db/shop?sslmode=require").contains("TLS"));
        assert!(primary("postgres://shop@db/shop", &config, 1).is_ok());
        let error = standbys("postgres://shop:secret@[", &config, 1).unwrap_err();
        assert!(error.to_string().starts_with("DATABASE_READ_URL must"));
    }
}
