//! Start and stop of the service.

use std::{fmt, net::SocketAddr, sync::Arc, time::Duration};

use anyhow::Context as _;
use deadpool_postgres::Pool;
use orlop_contract::{api, types::Model};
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
    store::{Servers, Store, idempotency, migrate, pool},
    writes::Writes,
};

/// Database connections for background work, so that requests cannot use them up: the cache monitor
/// and the deletion of idempotency keys. The relay has a session of its own.
const BACKGROUND_CONNECTIONS: usize = 2;

/// Service that listens, but does not serve requests yet.
pub struct Service {
    listener: TcpListener,
    health: Health,
    telemetry: Server,
    config: Config,
    model: Arc<Model>,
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
    async fn start(self, config: &Config, writes: Writes) -> anyhow::Result<Api> {
        let settings = &config.settings;
        let policy = Arc::new(Policy::new(settings, config.model.clone()));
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
            model: Arc::new(config.model.clone()),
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
    /// If the tables cannot be changed as declared, or the port no longer accepts connections.
    pub async fn run(self, stop: CancellationToken) -> anyhow::Result<()> {
        // Health checks are answered and events are published until the last request has completed.
        let ended = CancellationToken::new();
        let telemetry = tokio::spawn(self.telemetry.run(ended.clone()));
        let settings = self.config.settings.clone();

        let migration = migrate::migrate(&self.background, &settings, &self.model);
        match stop.run_until_cancelled(migration).await {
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
            Arc::clone(&self.model),
            self.servers,
            self.cache,
            relays,
            purges,
        );
        let (store, tasks) = (Arc::new(store), writes.clone());
        let api = Arc::new(
            self.requests
                .start(&self.config, Writes { store, tasks })
                .await?,
        );
        let (maintained, token) = (Arc::clone(&api), ended.clone());
        background.spawn(async move { token.run_until_cancelled(maintained.maintain()).await });
        self.health.set_ready();
        tracing::info!("serving");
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
        Ok(telemetry.await??)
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
