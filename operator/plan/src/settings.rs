//! Settings of the operator that plans depend on.

/// Settings of the operator's installation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    /// DNS suffix of the cluster, usually `cluster.local`.
    pub cluster_domain: String,
    pub images: Images,
}

/// Images for specs that name none. An empty name means that there is no default.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Images {
    pub edge: String,
    pub postgres: String,
    pub mongodb: String,
    /// The backup server of a MongoDB, and the Jobs that restore it.
    pub mongodb_backup: String,
    /// The same for a shared volume.
    pub volume_backup: String,
    pub rabbitmq: String,
    pub valkey: String,
    pub worker: String,
    pub api: String,
    pub cache: String,
    pub kafka: String,
    /// The agent, the worker and the API with a Kafka client.
    pub kafka_runtime: String,
}

impl Images {
    /// The official image. Orlop publishes no image of MongoDB, because of its licence.
    pub const MONGODB: &str = "docker.io/library/mongo:8.0.26";

    /// Registries of the images, with their paths.
    #[must_use]
    pub fn registries(&self) -> std::collections::BTreeSet<String> {
        let Self {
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
        } = self;
        let all = [
            edge,
            postgres,
            mongodb_backup,
            volume_backup,
            rabbitmq,
            valkey,
            worker,
            api,
            cache,
            kafka,
            kafka_runtime,
        ];
        let registry = |image: &String| Some(image.rsplit_once('/')?.0.to_owned());
        // Only a mirror of MongoDB needs the pull Secrets of Orlop's images.
        let mirror = Some(mongodb).filter(|it| !it.starts_with("docker.io/library/"));
        all.into_iter().chain(mirror).filter_map(registry).collect()
    }

    /// Orlop's own images of one version: `REGISTRY/orlop-edge:VERSION` and so on.
    #[must_use]
    pub fn of(registry: &str, version: &str) -> Self {
        let image = |name: &str| format!("{registry}/orlop-{name}:{version}");
        Self {
            edge: image("edge"),
            postgres: image("postgres"),
            mongodb: Self::MONGODB.to_owned(),
            mongodb_backup: image("mongodb-backup"),
            volume_backup: image("volume-backup"),
            rabbitmq: image("rabbitmq"),
            valkey: image("valkey"),
            worker: image("worker"),
            api: image("api"),
            cache: image("cache"),
            kafka: image("kafka"),
            kafka_runtime: image("kafka-runtime"),
        }
    }
}
