//! AppService: a service with one active revision.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::MicroTime;
use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::Api,
    cache_tier::CacheClass,
    cdn::ApiCdn,
    pod::{ContainerOptions, CpuScale, ServiceTemplate},
    release::ReleaseRecord,
    rules,
};

/// Desired state of the service.
#[derive(CustomResource, Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[kube(
    group = "orlop.dev",
    version = "v1alpha1",
    kind = "AppService",
    plural = "appservices",
    namespaced,
    status = "AppServiceStatus",
    category = "orlop",
    derive = "PartialEq",
    doc = "Service with a stable address: a container image, or an API with declared types. A change of the spec is released as a new revision.",
    scale(
        spec_replicas_path = ".spec.replicas",
        status_replicas_path = ".status.replicas",
        label_selector_path = ".status.selector"
    ),
    validation = kube::core::Rule::new(rules::SHORT_NAME).message(rules::SHORT_NAME_MESSAGE),
    printcolumn(name = "Revision", type_ = "string", json_path = ".status.activeRevision"),
    printcolumn(name = "Replicas", type_ = "string", json_path = ".status.summary")
)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    rules::jobs_need_an_image("!has(self.api) || "),
    {
        "rule": "has(self.image) ? !has(self.api) : has(self.api)",
        "message": "exactly one of `image`, `api` must be set"
    },
    {
        "rule": "!has(self.api) || !(has(self.port) || has(self.runAsGroup) || has(self.stopTimeout) || has(self.singleInstance))",
        "message": "`port`, `runAsGroup`, `stopTimeout` and `singleInstance` must not be set with `api`"
    },
    {
        "rule": "!has(self.api) || !(has(self.command) || has(self.args) || has(self.probes) || has(self.uses))",
        "message": "`command`, `args`, `probes` and `uses` must not be set with `api`"
    },
    {
        "rule": "!has(self.api) || !(has(self.protocol) || has(self.ports) || has(self.runAsUser) || has(self.volumes) || has(self.initContainers) || has(self.sidecars))",
        "message": "`protocol`, `ports`, `runAsUser`, `volumes`, `initContainers` and `sidecars` must not be set with `api`"
    },
    {
        "rule": "!has(self.api) || !has(self.expose)",
        "message": "`expose` must not be set with `api`"
    },
    {
        "rule": "has(self.api) || !has(self.classes)",
        "message": "`classes` must not be set without `api`"
    },
    {
        "rule": "has(self.api) || !has(self.cdn)",
        "message": "`cdn` must not be set without `api`"
    },
    {
        "rule": "!has(self.api) || !has(self.keepAssets)",
        "message": "`keepAssets` must not be set with `api`"
    },
    rules::scale_or_replicas(),
    rules::scale_needs_cpu("has(self.api)")
]))]
pub struct AppServiceSpec {
    /// Container image. Exactly one of `image` and `api` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: Option<String>,

    /// Port of the container for requests. Without it, the program fetches its own work, and a new revision
    /// starts only after its promotion. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65535))]
    pub port: Option<i32>,

    #[serde(flatten)]
    pub container: ContainerOptions,

    /// API with declared types. Orlop provides the image.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub api: Option<Api>,

    /// Classes of keys in the cache of the API. An AppPlatform copies them from the cache. Default:
    /// none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 64),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub classes: Vec<CacheClass>,

    /// If it is set, the responses of the API have surrogate keys, which start with the name of the
    /// AppService. An AppPlatform derives it from `cdn` of the routes. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cdn: Option<ApiCdn>,

    /// Time after a release for which one pod of the previous revision keeps running. The Services
    /// `<name>-assets-a` and `<name>-assets-b` lead to it and to the active revision. An AppPlatform
    /// uses the longest `keepAssets` of the routes. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "720h")))]
    pub keep_assets: Option<crate::Duration>,

    #[serde(flatten)]
    pub template: ServiceTemplate,

    /// Objects in the same namespace that the service connects to. Their addresses are in the
    /// variables `<NAME>_URL`, and for services also in `<NAME>_HOST` and `<NAME>_PORT`. The
    /// binding of a database, a cache or a broker is in the files of
    /// `$SERVICE_BINDING_ROOT/<name>`. If it is the only one of its kind, its address is also in
    /// `DATABASE_URL`, `REDIS_URL` or `AMQP_URL`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 32),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub uses: Vec<Use>,
}

impl AppServiceSpec {
    /// Whether the service gets requests. An API has the port of its runtime.
    #[must_use]
    pub const fn has_port(&self) -> bool {
        self.port.is_some() || self.api.is_some()
    }

    /// The port of the container that an entry of `expose.ports` names.
    #[must_use]
    pub fn port_named(&self, name: &str) -> Option<i32> {
        let further = self.container.ports.iter().find(|it| it.name == name);
        let main = self.port.filter(|_| name == "main");
        further.map(|it| it.port).or(main)
    }
}

/// Object that a service connects to: exactly one of `service`, `database`, `mongodb`, `cache`, `broker` and
/// `kafka`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [{
    "rule": "[has(self.service), has(self.database), has(self.mongodb), has(self.cache), has(self.broker), has(self.kafka)].filter(x, x).size() == 1",
    "message": "exactly one of `service`, `database`, `mongodb`, `cache`, `broker`, `kafka` must be set"
}]))]
pub struct Use {
    /// Name in the environment variables: `api` sets `API_URL`.
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub name: String,
    /// AppService. Exactly one of `service`, `database`, `mongodb`, `cache`, `broker` and `kafka` must be set.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service: Option<ObjectReference>,
    /// DatabaseTier with PostgreSQL.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub database: Option<ObjectReference>,
    /// DatabaseTier with MongoDB.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mongodb: Option<ObjectReference>,
    /// CacheTier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cache: Option<ObjectReference>,
    /// BrokerTier with RabbitMQ.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub broker: Option<ObjectReference>,
    /// BrokerTier with Kafka.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kafka: Option<ObjectReference>,
    /// Port of a `service` with `protocol: TCP`. Default: HTTP at port 80.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65535))]
    pub port: Option<i32>,
}

impl Use {
    /// Object that the service connects to. `None` if no object is set, which the schema rejects.
    #[must_use]
    pub fn target(&self) -> Option<UseTarget<'_>> {
        let Self {
            name: _,
            service,
            database,
            mongodb,
            cache,
            broker,
            kafka,
            port: _,
        } = self;
        let service = service.as_ref().map(|it| UseTarget::Service(&it.name));
        let database = database.as_ref().map(|it| UseTarget::Database(&it.name));
        let mongodb = mongodb.as_ref().map(|it| UseTarget::MongoDb(&it.name));
        let cache = cache.as_ref().map(|it| UseTarget::Cache(&it.name));
        let broker = broker.as_ref().map(|it| UseTarget::Broker(&it.name));
        let kafka = kafka.as_ref().map(|it| UseTarget::Kafka(&it.name));
        service
            .or(database)
            .or(mongodb)
            .or(cache)
            .or(broker)
            .or(kafka)
    }
}

/// Kind and name of the object that a service connects to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UseTarget<'a> {
    Service(&'a str),
    /// A database with PostgreSQL.
    Database(&'a str),
    MongoDb(&'a str),
    Cache(&'a str),
    /// A broker with RabbitMQ.
    Broker(&'a str),
    Kafka(&'a str),
}

/// Reference to an object in the same namespace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ObjectReference {
    /// Name of the object.
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub name: String,
}

crate::status! {
    /// Last observed state and recorded decisions.
    pub struct AppServiceStatus {
        #[serde(flatten)]
        pub record: ReleaseRecord,
        /// Claims of the shared volumes that any of its revisions still mounts.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub shared_claims: Vec<String>,
        /// Generation of the spec, once `release.migrate` of its revision has succeeded. Absent until then.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub migrated_generation: Option<i64>,
        /// Number of existing replicas of the active revision.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub replicas: Option<i32>,
        /// Number of ready replicas of the active revision.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub ready_replicas: Option<i32>,
        /// Label selector of the active revision's pods, for autoscalers.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub selector: Option<String>,
        /// Address inside the cluster. Absent without a port.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub endpoint: Option<String>,
        /// Values in use, including defaults.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub effective: Option<EffectiveService>,
        /// Previous revision that runs with one pod because of `keepAssets`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub kept_for_assets: Option<KeptRevision>,
    }
}

/// Revision that no longer gets requests, except those for its assets.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct KeptRevision {
    /// Name of the revision.
    pub revision: String,
    /// Time at which requests switched to its successor.
    pub since: MicroTime,
}

/// Values in use, including the defaults.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EffectiveService {
    /// Fixed number of replicas. Absent with `scale`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<i32>,
    /// Settings of the autoscaler. Absent without `scale`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scale: Option<CpuScale>,
    /// Time for which the previous revision finishes its requests after the switch.
    pub drain: crate::Duration,
    /// Volume that only one node can mount. A release stops the previous revision before it starts
    /// the next one. Absent without such a volume.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exclusive_volume: Option<String>,
}
