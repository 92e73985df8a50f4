//! The operator as a whole: server, watches, leader election and controllers.

use std::sync::Arc;

use anyhow::{Context as _, bail};
use kube::Config;
use orlop_plan::{Cluster, Network, Settings};
use orlop_telemetry::{Health, Server, build, process};
use prometheus_client::registry::Registry;
use tokio_util::sync::CancellationToken;

use crate::{
    Args, client,
    cluster::ClusterReader,
    controller::{Context, Controller, HEARTBEAT_TIMEOUT},
    gauges::{Gauges, PoolGauges},
    informers::{Informers, Watches},
    kinds::Primary,
    lease::{Election, lead},
    metrics::{Metrics, NameLabel},
    overload::Overload,
    statistics::Statistics,
};

type StartElection = Box<dyn FnOnce() -> anyhow::Result<Election> + Send>;

/// The operator, ready to run.
pub struct Operator {
    health: Health,
    server: Server,
    watches: Watches,
    /// `None` without leader election.
    election: Option<StartElection>,
    context: Context,
    statistics: Statistics,
    concurrency: usize,
}

impl Operator {
    /// Connects to the cluster and starts the watches. Writes nothing.
    ///
    /// # Errors
    /// An invalid configuration of the cluster, or an HTTP address that is in use.
    pub async fn new(args: Args, config: Config) -> anyhow::Result<Self> {
        let Args {
            http_address,
            namespace,
            identity,
            lease_name,
            no_leader_election,
            concurrency,
            watch_namespace,
            environments,
            share,
            network,
            cluster_domain,
            pod_ip,
            assigned_users,
            image_pull_secret,
            images,
            log_format: _,
            log_filter: _,
        } = args;
        let namespace = namespace.unwrap_or_else(|| config.default_namespace.clone());
        let identity = identity.unwrap_or_else(|| format!("orlop-{:016x}", rand::random::<u64>()));
        let metrics = Metrics::new();
        let connect = {
            let metrics = metrics.clone();
            move |overload| {
                let client = client::connect(config.clone(), &metrics, overload);
                client.context("failed to create a client")
            }
        };
        let overload = Overload::default();
        let client = connect(Some(overload.clone()))?;
        let settings = Settings {
            cluster_domain,
            images: images.into(),
        };
        let cluster = Cluster {
            nodes: None,
            is_ipv6: pod_ip.is_some_and(|address| address.is_ipv6()),
            assigns_users: assigned_users,
            registries: settings.images.registries(),
            pull_secrets: image_pull_secret,
            network: Network {
                operator_namespace: namespace.clone(),
                monitoring_namespaces: network.monitoring_namespace,
                api_server_ports: network.api_server_port,
                api_server_ranges: network.api_server_cidr,
                wait_image: Some(settings.images.edge.clone()).filter(|it| !it.is_empty()),
            },
        };
        let context = Context {
            cluster: Arc::new(ClusterReader::new(cluster, client.clone())),
            informers: Arc::new(Informers::new(share.into())),
            overload,
            ..Context::new(client, settings, metrics, identity.clone())
        };
        let health = Health::default();
        let statistics = Statistics::new();
        let registry = registry(&context, &statistics);
        let server = Server::bind(http_address, health.clone(), registry).await?;
        // A watch gets a 429 while the API server fills its cache of that kind, which is no overload.
        let watching = Context {
            client: connect(None)?,
            ..context.clone()
        };
        let election = (!no_leader_election).then(|| -> StartElection {
            let name = lease_name.clone();
            let leader = context
                .metrics
                .leader
                .get_or_create_owned(&NameLabel { name });
            Box::new(move || {
                let client = connect(None)?;
                Ok(Election::new(
                    client, &namespace, lease_name, identity, leader,
                ))
            })
        });
        Ok(Self {
            health,
            server,
            watches: Watches::start(&watching, &watch_namespace, environments),
            election,
            context,
            statistics,
            concurrency: usize::from(concurrency),
        })
    }

    /// Address of health and metrics.
    ///
    /// # Errors
    /// An error of the system call.
    pub fn address(&self) -> std::io::Result<std::net::SocketAddr> {
        self.server.address()
    }

    /// Runs until `stop`. Then running passes end, and the lease is released.
    ///
    /// # Errors
    /// A lost lease, or a part that has ended. The process must be restarted.
    pub async fn run(self, stop: CancellationToken) -> anyhow::Result<()> {
        let Self {
            health,
            server,
            mut watches,
            election,
            context,
            statistics,
            concurrency,
        } = self;
        let synced = watches.synced();
        let work = async {
            tokio::select! {
                () = synced => (),
                () = stop.cancelled() => return Ok(()),
            }
            tracing::info!("all kinds are listed");
            health.set_ready();
            let controllers = run_controllers(&context, concurrency, &health, &stop);
            let duties = async {
                tokio::select! {
                    () = controllers => (),
                    () = statistics.run(&context) => (),
                }
            };
            let duties = Box::pin(duties);
            let Some(election) = election else {
                duties.await;
                return Ok(());
            };
            lead(election, &stop, duties).await
        };
        // The server answers until everything else has ended.
        let serve = server.run(CancellationToken::new());
        tokio::select! {
            ended = work => ended,
            ended = serve => {
                ended?;
                bail!("the server of health and metrics has ended");
            }
            () = watches.ended() => bail!("a watch has ended"),
        }
    }
}

async fn run_controllers(
    context: &Context,
    concurrency: usize,
    health: &Health,
    stop: &CancellationToken,
) {
    macro_rules! run {
        ($($kind:ident),*) => {
            tokio::join!($(run_controller::<orlop_crds::$kind>(context, concurrency, health, stop)),*);
        };
    }
    orlop_crds::for_each_kind!(run);
}

async fn run_controller<K: Primary>(
    context: &Context,
    concurrency: usize,
    health: &Health,
    stop: &CancellationToken,
) {
    let heartbeat = health.heartbeat(K::controller(), HEARTBEAT_TIMEOUT);
    let controller = Controller::<K>::new(context);
    controller.run(concurrency, stop.clone(), heartbeat).await;
}

fn registry(context: &Context, statistics: &Statistics) -> Registry {
    let mut registry = Registry::default();
    build::register(&mut registry, "orlop-operator", env!("CARGO_PKG_VERSION"));
    process::register(&mut registry);
    context.metrics.register(&mut registry);
    let gauges = Gauges {
        informers: Arc::clone(&context.informers),
        queues: Arc::clone(&context.queues),
    };
    registry.register_collector(Box::new(gauges));
    registry.register_collector(Box::new(PoolGauges {
        informers: Arc::clone(&context.informers),
        pollers: Arc::clone(&context.pollers),
    }));
    registry.register_collector(Box::new(statistics.clone()));
    registry
}
