//! AppPlatform: an application. It consists of one child object for each component, and the edge.

mod job;
mod secret;
mod volume;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    Api, BrokerTierSpec, CacheTierSpec, DatabaseTierSpec, Reason, RootCause, WorkerPoolSpec,
    edge::{Edge, RatePer, Route},
    environment::InheritedValue,
    pod::{ContainerOptions, ServiceTemplate},
    release::ReleaseStrategy,
    rules,
};

pub use job::{ConcurrencyPolicy, JobComponent, JobRun, RunPhase};
pub use secret::{GeneratedSecret, SecretEncoding, SecretRecord};
pub use volume::{SharedVolume, VolumeBackups, VolumeRemoval, VolumeServer, VolumeStatus};

/// Desired components of the application.
#[derive(CustomResource, Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[kube(
    group = "orlop.dev",
    version = "v1alpha1",
    kind = "AppPlatform",
    plural = "appplatforms",
    namespaced,
    status = "AppPlatformStatus",
    category = "orlop",
    derive = "PartialEq",
    doc = "Application with all its components.",
    validation = kube::core::Rule::new(
        "self.metadata.name.size() <= 30 && self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')"
    ).message("`metadata.name` must be at most 30 lowercase letters, digits and dashes, start with a letter and not end with a dash"),
    printcolumn(name = "Components", type_ = "string", json_path = ".status.summary"),
    printcolumn(name = "Endpoint", type_ = "string", json_path = ".status.endpoint")
)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = rules::application()))]
pub struct AppPlatformSpec {
    /// Databases. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub databases: Vec<DatabaseComponent>,

    /// Caches. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub caches: Vec<CacheComponent>,

    /// Message brokers with their queues. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub brokers: Vec<BrokerComponent>,

    /// APIs with declared types. They need no image. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub apis: Vec<ApiComponent>,

    /// Services, each with its own image. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 24),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub services: Vec<ServiceComponent>,

    /// Workers that take jobs from queues. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 24),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub workers: Vec<WorkerComponent>,

    /// Programs that run on a schedule, or once for each change of their spec. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 16),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub jobs: Vec<JobComponent>,

    /// Random values such as keys, which are generated once and never replaced by themselves. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 32),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub secrets: Vec<GeneratedSecret>,

    /// Volumes that programs mount by `volumes[].shared`. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub volumes: Vec<SharedVolume>,

    /// Further host names of components, such as `db`. They apply to the whole namespace. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 32),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub host_names: Vec<HostName>,

    /// Release settings for all services, APIs and workers. A component can override each of them.
    /// Workers get only `promote`, `deadline` and `history`. A service with a `claim` for one writer
    /// or with `singleInstance` gets no `preview` and no `keepOld`, and one without a `port` no `drain` either.
    /// Default: the defaults of its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<ReleaseStrategy>,

    /// Proxy that accepts requests for the components with `routes`. It runs only if there is a
    /// route. Default: the defaults of its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edge: Option<Edge>,

    /// Whether NetworkPolicies allow the pods only the connections that this spec declares. An
    /// Environment can isolate the application without this field. Default: false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub isolated: bool,
}

impl AppPlatformSpec {
    /// Whether a component has a route. Otherwise the edge does not run.
    #[must_use]
    pub fn has_routes(&self) -> bool {
        let of_services = self.services.iter().flat_map(|service| &service.routes);
        let of_apis = self.apis.iter().flat_map(|api| &api.routes);
        of_services.chain(of_apis).next().is_some()
    }

    /// Whether a limit counts the requests of each client, and so needs its address.
    #[must_use]
    pub fn counts_clients(&self) -> bool {
        let of_services = self.services.iter().flat_map(|service| &service.routes);
        let routes = of_services.chain(self.apis.iter().flat_map(|api| &api.routes));
        let mut limits = routes.filter_map(|route| route.rate_limit.as_ref());
        limits.any(|limit| limit.per != Some(RatePer::Route))
            || self.apis.iter().any(|it| it.api.counts_clients())
    }
}

/// Database of the application.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct DatabaseComponent {
    /// Name of the component, unique in the application. Its DatabaseTier has the name
    /// `<application>-<name>`.
    #[schemars(
        length(min = 1, max = 20),
        regex(pattern = rules::LABEL),
        extend("x-kubernetes-validations" = rules::not_the_edge())
    )]
    pub name: String,

    #[serde(flatten)]
    pub spec: DatabaseTierSpec,
}

/// Cache of the application.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CacheComponent {
    /// Name of the component, unique in the application. Its CacheTier has the name
    /// `<application>-<name>`, with at most 47 characters.
    #[schemars(
        length(min = 1, max = 20),
        regex(pattern = rules::LABEL),
        extend("x-kubernetes-validations" = rules::not_the_edge())
    )]
    pub name: String,

    #[serde(flatten)]
    pub spec: CacheTierSpec,
}

/// Message broker of the application.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct BrokerComponent {
    /// Name of the component, unique in the application. Its BrokerTier has the name
    /// `<application>-<name>`.
    #[schemars(
        length(min = 1, max = 20),
        regex(pattern = rules::LABEL),
        extend("x-kubernetes-validations" = rules::not_the_edge())
    )]
    pub name: String,

    #[serde(flatten)]
    pub spec: BrokerTierSpec,
}

/// Workers of the application. Their source and the service of their handler are components.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct WorkerComponent {
    /// Name of the component, unique in the application. Its WorkerPool has the name
    /// `<application>-<name>`.
    #[schemars(
        length(min = 1, max = 20),
        regex(pattern = rules::LABEL),
        extend("x-kubernetes-validations" = rules::not_the_edge())
    )]
    pub name: String,

    #[serde(flatten)]
    pub spec: WorkerPoolSpec,

    /// Service whose `release.migrate` must have succeeded before new workers start. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub migrated_by: Option<String>,

    /// Components that your own consumer connects to beside its source, as for a service. Default:
    /// none.
    // It comes after `spec`, so that it replaces the field of the same name there.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 24),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub uses: Vec<ComponentUse>,
}

/// API of the application. Its database, its cache and the brokers of its events are components.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    rules::scale_or_replicas(),
    rules::scale_needs_cpu("true"),
    rules::jobs_need_an_image("")
]))]
pub struct ApiComponent {
    /// Name of the component, unique in the application. Its AppService has the name
    /// `<application>-<name>`.
    #[schemars(
        length(min = 1, max = 20),
        regex(pattern = rules::LABEL),
        extend("x-kubernetes-validations" = rules::not_the_edge())
    )]
    pub name: String,

    #[serde(flatten)]
    pub api: Api,

    #[serde(flatten)]
    pub template: ServiceTemplate,

    /// Requests that the edge forwards to this API. The route with the longest matching path wins.
    /// Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend(
            "x-kubernetes-list-type" = "map",
            "x-kubernetes-list-map-keys" = ["name"],
            "x-kubernetes-validations" = rules::unique_paths()
        )
    )]
    pub routes: Vec<Route>,
}

/// Service of the application.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    rules::scale_or_replicas(),
    rules::scale_needs_cpu("false"),
    {
        "rule": "!has(self.protocol) || self.protocol != 'TCP' || !has(self.routes) || self.routes.size() == 0",
        "message": "`routes` must not be set with `protocol: TCP`"
    },
    {
        "rule": "has(self.port) || !has(self.routes) || self.routes.size() == 0",
        "message": "`port` must be set with `routes`"
    }
]))]
pub struct ServiceComponent {
    /// Name of the component, unique in the application. Its AppService has the name
    /// `<application>-<name>`.
    #[schemars(
        length(min = 1, max = 20),
        regex(pattern = rules::LABEL),
        extend("x-kubernetes-validations" = rules::not_the_edge())
    )]
    pub name: String,

    /// Container image.
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: String,

    /// Port of the container for requests. Without it, the program fetches its own work, and a new revision
    /// starts only after its promotion. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 65535))]
    pub port: Option<i32>,

    #[serde(flatten)]
    pub container: ContainerOptions,

    #[serde(flatten)]
    pub template: ServiceTemplate,

    /// Service whose `release.migrate` must have succeeded before a new revision starts. Default: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub migrated_by: Option<String>,

    /// Components that the service connects to. Their addresses are in the variables `<NAME>_URL`,
    /// and for services and APIs also in `<NAME>_HOST` and `<NAME>_PORT`. The binding of a
    /// database, a cache or a broker is in the files of `$SERVICE_BINDING_ROOT/<name>`. If it is
    /// the only one of its kind, its address is also in `DATABASE_URL`, `REDIS_URL` or `AMQP_URL`.
    /// Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 24),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub uses: Vec<ComponentUse>,

    /// Requests that the edge forwards to this service. The route with the longest matching path
    /// wins. Default: none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 8),
        extend(
            "x-kubernetes-list-type" = "map",
            "x-kubernetes-list-map-keys" = ["name"],
            "x-kubernetes-validations" = rules::unique_paths()
        )
    )]
    pub routes: Vec<Route>,
}

/// Component that a service or a job connects to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ComponentUse {
    /// Name of the component.
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub name: String,
}

/// Further host name of a component.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct HostName {
    /// Host name. No other Service of the namespace may have it.
    #[schemars(length(min = 1, max = 63), regex(pattern = rules::LABEL))]
    pub name: String,
    /// Component that answers. Default: the one with this name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 20), regex(pattern = rules::LABEL))]
    pub component: Option<String>,
}

impl HostName {
    #[must_use]
    pub fn component(&self) -> &str {
        self.component.as_ref().unwrap_or(&self.name)
    }
}

crate::status! {
    /// Last observed state and recorded decisions.
    pub struct AppPlatformStatus {
        /// State of each component and of the edge.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        #[schemars(extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"]))]
        pub components: Vec<ComponentStatus>,
        /// Address of the edge inside the cluster.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub endpoint: Option<String>,
        /// Components that are no longer declared. Each is deleted when nothing needs it any more.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub retiring: Vec<RetiringComponent>,
        /// Generated secrets that have had a value. If the Secret of one is missing, it counts as lost.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub secrets: Vec<SecretRecord>,
        /// State of each shared volume.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub volumes: Vec<VolumeStatus>,
        /// Certificates that the edge serves.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub certificates: Vec<CertificateStatus>,
        /// Values that components have from an Environment. All others are from this spec, or are the
        /// defaults of their fields.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub effective: Vec<InheritedValue>,
        /// Whether no pod has run yet on which the NetworkPolicies could be tested.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        pub isolation_untested: bool,
    }
}

/// Component that is no longer declared, but still runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct RetiringComponent {
    /// Name of the component.
    pub name: String,
    /// Kind of its object.
    pub kind: String,
    /// Components that still use it or do not replace it yet, and `edge`.
    pub needed_by: Vec<String>,
}

/// Certificate that the edge serves.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct CertificateStatus {
    /// Secret that the certificate was read from.
    pub secret_name: String,
    /// End of its validity.
    pub expires_at: Time,
    /// Time from which the status warns of its end.
    pub renew_by: Time,
}

/// State of one component.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ComponentStatus {
    /// Name of the component, or `edge`.
    pub name: String,
    /// Kind of the object that runs the component.
    pub kind: String,
    /// Whether the component is ready.
    pub ready: bool,
    /// Reason for the state.
    pub reason: Reason,
    /// Root cause if the component is not ready. A ready component can have a warning here.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// Root cause while the component is not ready. Absent when it is ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<RootCause>,
    /// Revision that gets the requests, or takes the jobs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<String>,
    /// Number of ready replicas and of all replicas, for example `3/3`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replicas: Option<String>,
    /// Address inside the cluster.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,
    /// Last runs of a job, the newest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 10),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub runs: Vec<JobRun>,
}
