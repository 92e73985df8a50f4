//! Arguments of the operator.

use std::net::{IpAddr, SocketAddr};

use orlop_contract::address::Range;
use orlop_plan::Images;
use orlop_telemetry::{any_address, logs};

use crate::informers::Share;

/// The operator of Orlop.
#[derive(Clone, Debug, clap::Parser)]
#[command(name = "orlop-operator", version)]
pub struct Args {
    /// Address of /healthz, /readyz and /metrics
    #[arg(long, env = "ORLOP_HTTP_ADDRESS", default_value_t = any_address(8080))]
    pub http_address: SocketAddr,

    /// Namespace of the lease [default: the namespace of the kubeconfig or service account]
    #[arg(long, env = "POD_NAMESPACE")]
    pub namespace: Option<String>,

    /// Name of this process in the lease and in events [default: a random name]
    #[arg(long, env = "POD_NAME")]
    pub identity: Option<String>,

    /// Name of the lease for leader election
    #[arg(long, default_value = "orlop-operator")]
    pub lease_name: String,

    /// Run without leader election. Use it only if no other operator runs
    #[arg(long)]
    pub no_leader_election: bool,

    /// Maximum number of objects of one kind that are reconciled at the same time
    #[arg(long, default_value_t = 16, value_parser = clap::value_parser!(u16).range(1..=256))]
    pub concurrency: u16,

    /// Namespace to watch. Can be repeated [default: all]
    #[arg(long)]
    pub watch_namespace: Vec<String>,

    /// Reconcile Environments. It needs rights in the whole cluster, so not with --watch-namespace
    #[arg(long, conflicts_with = "watch_namespace")]
    pub environments: bool,

    #[command(flatten)]
    pub share: ShareArgs,

    #[command(flatten)]
    pub network: NetworkArgs,

    /// DNS suffix of the cluster
    #[arg(long, default_value = "cluster.local")]
    pub cluster_domain: String,

    /// Address of this pod. With an IPv6 address, the edge and RabbitMQ use IPv6 [default: IPv4]
    #[arg(long, env = "POD_IP")]
    pub pod_ip: Option<IpAddr>,

    /// Set no user and no group for pods, because the cluster assigns them, as OpenShift does
    #[arg(long, env = "ORLOP_ASSIGNED_USERS")]
    pub assigned_users: bool,

    /// Secret for the registries of the default images. Pods get it if their namespace has it. Can be repeated
    #[arg(long, env = "ORLOP_IMAGE_PULL_SECRETS", value_delimiter = ',')]
    pub image_pull_secret: Vec<String>,

    #[command(flatten)]
    pub images: ImageArgs,

    #[arg(long, value_enum, default_value_t = logs::Format::Json)]
    pub log_format: logs::Format,

    /// Log filter, for example info,kube=debug
    #[arg(long, env = "ORLOP_LOG", default_value = "info")]
    pub log_filter: String,
}

/// Which namespaces this operator has, if several divide them.
#[derive(Clone, Debug, clap::Args)]
#[group(multiple = false, conflicts_with = "watch_namespace")]
pub struct ShareArgs {
    /// Reconcile only the namespaces whose label orlop.dev/operator has this value
    #[arg(long, value_name = "NAME")]
    pub operator_name: Option<String>,

    /// Leave the namespaces whose label orlop.dev/operator has this value to another operator. Can be repeated
    #[arg(long, value_name = "NAME")]
    pub additional_operator: Vec<String>,
}

impl From<ShareArgs> for Share {
    fn from(args: ShareArgs) -> Self {
        match args.operator_name {
            Some(name) => Self::Additional(name),
            None if args.additional_operator.is_empty() => Self::All,
            None => Self::Main(args.additional_operator),
        }
    }
}

/// What the NetworkPolicies of isolated applications allow beside the declared flows.
#[derive(Clone, Debug, clap::Args)]
pub struct NetworkArgs {
    /// Namespace whose pods may read the metrics of isolated applications. Can be repeated
    #[arg(long)]
    pub monitoring_namespace: Vec<String>,

    /// Port of the API server, for isolated pods that need it. Can be repeated
    #[arg(long, default_values_t = [443, 6443])]
    pub api_server_port: Vec<u16>,

    /// Addresses of the API server, for isolated pods that need it. Can be repeated [default: all]
    #[arg(long, value_parser = |text: &str| Range::parse(text).ok_or("not a range of IP addresses"))]
    pub api_server_cidr: Vec<Range>,
}

/// Default images. Without a value, every spec must contain the image.
#[derive(Clone, Debug, clap::Args)]
pub struct ImageArgs {
    /// Image of the edge
    #[arg(long = "edge-image", env = "ORLOP_EDGE_IMAGE", default_value = "")]
    pub edge: String,

    /// Image of PostgreSQL
    #[arg(
        long = "postgres-image",
        env = "ORLOP_POSTGRES_IMAGE",
        default_value = ""
    )]
    pub postgres: String,

    /// Image of MongoDB
    #[arg(
        long = "mongodb-image",
        env = "ORLOP_MONGODB_IMAGE",
        default_value = ""
    )]
    pub mongodb: String,

    /// Image of the agent that makes and restores the backups of MongoDB
    #[arg(
        long = "mongodb-backup-image",
        env = "ORLOP_MONGODB_BACKUP_IMAGE",
        default_value = ""
    )]
    pub mongodb_backup: String,

    /// Image of the agent that makes and restores the backups of shared volumes
    #[arg(
        long = "volume-backup-image",
        env = "ORLOP_VOLUME_BACKUP_IMAGE",
        default_value = ""
    )]
    pub volume_backup: String,

    /// Image of RabbitMQ
    #[arg(
        long = "rabbitmq-image",
        env = "ORLOP_RABBITMQ_IMAGE",
        default_value = ""
    )]
    pub rabbitmq: String,

    /// Image of Valkey
    #[arg(long = "valkey-image", env = "ORLOP_VALKEY_IMAGE", default_value = "")]
    pub valkey: String,

    /// Image of the worker runtime
    #[arg(long = "worker-image", env = "ORLOP_WORKER_IMAGE", default_value = "")]
    pub worker: String,

    /// Image of the API runtime
    #[arg(long = "api-image", env = "ORLOP_API_IMAGE", default_value = "")]
    pub api: String,

    /// Image of the cache proxy
    #[arg(long = "cache-image", env = "ORLOP_CACHE_IMAGE", default_value = "")]
    pub cache: String,

    /// Image of Kafka
    #[arg(long = "kafka-image", env = "ORLOP_KAFKA_IMAGE", default_value = "")]
    pub kafka: String,

    /// Image of the agent, the worker and the API for Kafka
    #[arg(
        long = "kafka-runtime-image",
        env = "ORLOP_KAFKA_RUNTIME_IMAGE",
        default_value = ""
    )]
    pub kafka_runtime: String,
}

impl From<ImageArgs> for Images {
    fn from(args: ImageArgs) -> Self {
        let ImageArgs {
            edge,
            postgres,
            mongodb,
            mongodb_backup,
            volume_backup,
            rabbitmq,
            valkey,
            worker,
            api,
            cache,
            kafka,
            kafka_runtime,
        } = args;
        Self {
            edge,
            postgres,
            mongodb,
            mongodb_backup,
            volume_backup,
            rabbitmq,
            valkey,
            worker,
            api,
            cache,
            kafka,
            kafka_runtime,
        }
    }
}
