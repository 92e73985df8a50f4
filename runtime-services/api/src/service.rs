//! Start and stop of the service.

use std::{
    fmt, fs,
    io::{self, Write as _},
    net::SocketAddr,
    sync::Arc,
    time::Duration,
};

use anyhow::Context as _;
use orlop_contract::api;
use orlop_telemetry::{Health, Server, build, process};
use prometheus_client::registry::Registry;
use tokio::{net::TcpListener, time::timeout};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{
    access::Policy,
    auth::{self, Auth},
    cache::{self, Cache},
    cdn::{self, Purger},
    config::{Addresses, Administrator, Config},
    events::{self, Brokers, Relay},
    graphql::Graphql,
    http::{self, Api, Components},
    limits::Limiter,
    metrics::Metrics,
    store::{MigrateError, Pool, Servers, Store, Tables, Watch, idempotency, pool},
    writes::Writes,
};

/// Database connections for background work, so that requests cannot use them up: the cache monitor
/// and the deletion of idempotency keys. The relay and the watch of the tables have sessions of their own.
const BACKGROUND_CONNECTIONS: usize = 2;

/// Service that listens, but does not serve requests yet.
pub struct Service {
    listener: TcpListener,
    health: Health,
    telemetry: Server,
    config: Config,
    servers: Arc<Servers>,
    background: Pool,
    cache: Cache,
    relays: Vec<Relay>,
    purger: Option<Purger>,
    requests: Requests,
}

/// What only requests need.
struct Requests {
    graphql: Option<Graphql>,
    limiter: Limiter,
    administrator: Option<Administrator>,
    metrics: Metrics,
    auth_metrics: auth::Metrics,
}

impl Requests {
    fn new(
        config: &Config,
        addresses: &Addresses,
        registry: &mut Registry,
    ) -> anyhow::Result<Self> {
        let has_rates = !config.settings.limits.rates.is_empty();
        let cache = if has_rates {
            cache_address(addresses)?
        } else {
            None
        };
        Ok(Self {
            graphql: Graphql::new(config, registry)?,
            limiter: Limiter::new(&config.settings, cache, registry),
            administrator: addresses.administrator.clone(),
            metrics: Metrics::register(registry),
            auth_metrics: auth::Metrics::register(registry),
        })
    }

    /// The tables must exist.
    async fn start(self, config: &Config, tables: &Tables, writes: Writes) -> anyhow::Result<Api> {
        let settings = &config.settings;
        let policy = Arc::new(Policy::new(
            settings,
            config.model.clone(),
            tables.record.subscribe(),
        ));
        let administrator = self.administrator.as_ref();
        let auth = Auth::start(
            settings,
            &policy,
            &writes.store,
            administrator,
            &self.auth_metrics,
        )
        .await?;
        self.limiter.connect().await;
        let components = Components {
            policy,
            writes,
            auth,
            graphql: self.graphql,
            limiter: self.limiter,
            metrics: self.metrics,
        };
        Ok(Api::new(settings, components))
    }
}

impl fmt::Debug for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Service")
            .field("listener", &self.listener)
            .finish_non_exhaustive()
    }
}

impl Service {
    /// Opens the ports. Does not connect to other servers yet.
    ///
    /// # Errors
    /// If a port is in use or a URL is not valid.
    pub async fn bind(
        config: Config,
        addresses: &Addresses,
        brokers: Brokers,
    ) -> anyhow::Result<Self> {
        let mut registry = Registry::default();
        build::register(&mut registry, "orlop-api", env!("CARGO_PKG_VERSION"));
        process::register(&mut registry);
        let requests = Requests::new(&config, addresses, &mut registry)?;

        let settings = &config.settings;
        let servers = Arc::new(Servers::new(&config, addresses, &mut registry)?);
        let background = pool::primary(&addresses.database, settings, BACKGROUND_CONNECTIONS)?;
        let cache = create_cache(&config, addresses, &mut registry)?;
        let relays = create_relays(&config, brokers, &background, &mut registry)?;
        let purger = create_purger(&config, addresses, &mut registry)?;

        let health = Health::default();
        let telemetry = Server::bind(addresses.health, health.clone(), registry).await?;
        let listener = TcpListener::bind(addresses.api)
            .await
            .with_context(|| format!("failed to listen on {}", addresses.api))?;
        Ok(Self {
            listener,
            health,
            telemetry,
            config,
            servers,
            background,
            cache,
            relays,
            purger,
            requests,
        })
    }

    /// Address of the API. It contains the port that the system has chosen for port 0.
    ///
    /// # Errors
    /// If the system does not return the address.
    pub fn address(&self) -> std::io::Result<SocketAddr> {
        self.listener.local_addr()
    }

    /// Address of health and metrics.
    ///
    /// # Errors
    /// If the system does not return the address.
    pub fn health_address(&self) -> std::io::Result<SocketAddr> {
        self.telemetry.address()
    }

    /// Migrates the tables, then serves requests until `stop`. Requests in progress get the drain
    /// time to complete.
    ///
    /// # Errors
    /// If the tables cannot be changed as declared, also later, or the port no longer accepts connections.
    pub async fn run(self, stop: CancellationToken) -> anyhow::Result<()> {
        let result = Box::pin(self.migrate_and_serve(stop.child_token())).await;
        if let Some(MigrateError::Refused(changes)) =
            result.as_ref().err().and_then(anyhow::Error::downcast_ref)
        {
            report_refusal(changes);
        }
        result
    }

    async fn migrate_and_serve(self, stop: CancellationToken) -> anyhow::Result<()> {
        // Health checks are answered and events are published until the last request has completed.
        let ended = CancellationToken::new();
        let telemetry = tokio::spawn(self.telemetry.run(ended.clone()));
        let settings = self.config.settings.clone();

        let tables = Tables::new(self.background.clone(), &settings, &self.config.model)?;
        let mut watch = Watch::default();
        match stop.run_until_cancelled(tables.prepare(&mut watch)).await {
            Some(result) => result?,
            None => return Ok(()),
        }
        let relays = self.relays.iter().map(Relay::waker).collect();
        let purges = self.purger.as_ref().map(Purger::queue);
        let background = TaskTracker::new();
        if let Some(purger) = self.purger {
            background.spawn(purger.run(ended.clone()));
        }
        let (servers, token) = (Arc::clone(&self.servers), ended.clone());
        background.spawn(async move { token.run_until_cancelled(servers.monitor()).await });
        spawn_background(
            &background,
            &settings,
            self.background,
            &self.cache,
            self.relays,
            &ended,
        );

        let writes = TaskTracker::new();
        let store = Store::new(
            &self.config,
            &tables,
            self.servers,
            self.cache,
            relays,
            purges,
        );
        let (store, tasks) = (Arc::new(store), writes.clone());
        let api = Arc::new(
            self.requests
                .start(&self.config, &tables, Writes { store, tasks })
                .await?,
        );
        let (maintained, token) = (Arc::clone(&api), ended.clone());
        background.spawn(async move { token.run_until_cancelled(maintained.maintain()).await });
        self.health.set_ready();
        tracing::info!("serving");
        let refusal = background.spawn(maintain(
            tables,
            watch,
            self.health.clone(),
            stop.clone(),
            ended.clone(),
        ));
        let drain = Duration::from_secs(u64::from(settings.limits.drain_seconds));
        serve(self.listener, api, self.health, stop, drain).await?;

        writes.close();
        if timeout(drain, writes.wait()).await.is_err() {
            tracing::warn!(left = writes.len(), "some writes did not complete in time");
        }
        ended.cancel();
        background.close();
        if timeout(drain, background.wait()).await.is_err() {
            tracing::warn!("the background work did not end in time");
        }
        telemetry.await??;
        refusal.await?.map_or(Ok(()), |refusal| Err(refusal.into()))
    }
}

/// Keeps the tables and the readiness current until the last request has `ended`, because the revision
/// counts as running only so long. A refusal stops the service, and is returned.
async fn maintain(
    tables: Tables,
    watch: Watch,
    health: Health,
    stop: CancellationToken,
    ended: CancellationToken,
) -> Option<MigrateError> {
    let report = |can_answer: bool| {
        if can_answer && !stop.is_cancelled() {
            health.set_ready();
        } else {
            health.set_unready();
        }
    };
    let refusal = ended
        .run_until_cancelled(tables.maintain(watch, report))
        .await;
    stop.cancel();
    refusal
}

/// Leaves the causes where Kubernetes copies them into the status of the pod, for the operator.
fn report_refusal(changes: &[String]) {
    // Kubernetes keeps 4,096 bytes, and a cause has less than 400.
    const CAUSES_MAX: usize = 8;
    let refused_changes = changes.iter().take(CAUSES_MAX).cloned().collect();
    let write = || -> io::Result<()> {
        let json = serde_json::to_vec(&api::Refusal { refused_changes })?;
        let mut options = fs::OpenOptions::new();
        options
            .write(true)
            .open("/dev/termination-log")?
            .write_all(&json)
    };
    // The file does not exist outside of a pod.
    if let Err(error) = write()
        && error.kind() != io::ErrorKind::NotFound
    {
        tracing::warn!(%error, "failed to write the termination message");
    }
}

async fn serve(
    listener: TcpListener,
    api: Arc<Api>,
    health: Health,
    stop: CancellationToken,
    drain: Duration,
) -> anyhow::Result<()> {
    let router = http::router(api).into_make_service_with_connect_info::<SocketAddr>();
    let stopped = stop.clone();
    let stopping = async move {
        stopped.cancelled().await;
        health.set_unready();
    };
    let serving = axum::serve(listener, router)
        .with_graceful_shutdown(stopping)
        .into_future();
    let deadline = async {
        stop.cancelled().await;
        tokio::time::sleep(drain).await;
    };
    tokio::select! {
        result = serving => result.context("failed to accept connections"),
        () = deadline => {
            tracing::warn!("some requests did not complete in time");
            Ok(())
        }
    }
}

fn create_cache(
    config: &Config,
    addresses: &Addresses,
    registry: &mut Registry,
) -> anyhow::Result<Cache> {
    let classes = &config.settings.cache_classes;
    // Without classes no type is cached.
    let address = if classes.is_empty() {
        None
    } else {
        cache_address(addresses)?
    };
    let mut prefixes: Vec<_> = config
        .model
        .entities()
        .filter_map(|(_, entity)| {
            let name = entity.cache_class.as_ref()?;
            let class = classes.iter().find(|class| class.name == *name)?;
            Some((entity.table.as_str(), class.prefix.as_str()))
        })
        .collect();
    prefixes.sort_unstable();
    let metrics = cache::Metrics::register(registry);
    Ok(Cache::new(address, prefixes, metrics))
}

fn cache_address(addresses: &Addresses) -> Result<Option<cache::Address>, cache::AddressError> {
    let address = cache::Address::parse(
        addresses.redis_url.as_deref(),
        addresses.redis_nodes.as_deref(),
    )?;
    Ok(address.map(|address| address.trusting(addresses.redis_ca.as_deref())))
}

fn create_relays(
    config: &Config,
    brokers: Brokers,
    database: &Pool,
    registry: &mut Registry,
) -> anyhow::Result<Vec<Relay>> {
    if brokers.queues.is_none() && brokers.topics.is_none() {
        let has_events = config
            .model
            .entities()
            .any(|(_, entity)| !entity.events.is_empty());
        anyhow::ensure!(
            !has_events,
            "{} must be set, because types declare events",
            api::AMQP_URL
        );
        return Ok(Vec::new());
    }
    let metrics = events::Metrics::register(registry);
    Ok(Relay::of_brokers(
        brokers,
        &config.settings.types,
        database,
        &metrics,
    ))
}

fn create_purger(
    config: &Config,
    addresses: &Addresses,
    registry: &mut Registry,
) -> anyhow::Result<Option<Purger>> {
    let settings = &config.settings;
    let Some(api::Cdn {
        key_prefix,
        purge: Some(format),
    }) = &settings.cdn
    else {
        return Ok(None);
    };
    let (url, token) = (&addresses.purge_url, &addresses.purge_token);
    let endpoint = cdn::Endpoint::new(*format, url.as_deref(), token.as_deref())?;
    Ok(Some(Purger::new(
        // A connection of its own, so that a long queue does not delay the cache monitor.
        pool::primary(&addresses.database, settings, 1)?,
        endpoint,
        cdn::Keys::new(key_prefix),
        Duration::from_millis(settings.limits.request_millis.into()),
        cdn::Metrics::register(registry),
    )))
}

fn spawn_background(
    tasks: &TaskTracker,
    settings: &api::ApiConfig,
    database: Pool,
    cache: &Cache,
    relays: Vec<Relay>,
    stop: &CancellationToken,
) {
    let (cache, pool, token) = (cache.clone(), database.clone(), stop.clone());
    tasks.spawn(async move { cache.monitor(pool, token).await });
    for relay in relays {
        tasks.spawn(relay.run(stop.clone()));
    }
    let hours = settings.limits.idempotency_hours;
    tasks.spawn(idempotency::delete_old(database, hours, stop.clone()));
}
