//! WorkerPool: workers that take jobs from one queue.

mod scale;
mod source;

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use kube::CustomResource;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::{
    scale::{Day, Scale, TimedMinimum},
    source::{JobLibrary, KafkaSource, PostgresSource, RabbitMqSource, RedisSource, Source},
};
use crate::{
    Duration,
    app_service::{Use, UseTarget},
    pod::{PodExtensions, ProgramOptions, Resources, SidecarProbes},
    release::{ReleaseRecord, WorkerRelease},
    rules,
};

/// Desired state of the workers.
#[derive(CustomResource, Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[kube(
    group = "orlop.dev",
    version = "v1alpha1",
    kind = "WorkerPool",
    plural = "workerpools",
    namespaced,
    status = "WorkerPoolStatus",
    category = "orlop",
    derive = "PartialEq",
    doc = "Workers that take jobs from one queue or topic. Their number can follow the length of the queue.",
    scale(
        spec_replicas_path = ".spec.replicas",
        status_replicas_path = ".status.replicas",
        label_selector_path = ".status.selector"
    ),
    validation = kube::core::Rule::new(rules::SHORT_NAME).message(rules::SHORT_NAME_MESSAGE),
    printcolumn(name = "Revision", type_ = "string", json_path = ".status.activeRevision"),
    printcolumn(name = "Replicas", type_ = "string", json_path = ".status.summary"),
    printcolumn(name = "Queue", type_ = "string", json_path = ".spec.source.rabbitmq.queue")
)]
#[serde(rename_all = "camelCase")]
#[schemars(extend("x-kubernetes-validations" = [
    {
        "rule": "!(has(self.replicas) && has(self.scale))",
        "message": "`replicas` must not be set with `scale`"
    },
    {
        "rule": "!has(self.prefetch) || self.prefetch >= (has(self.concurrency) ? self.concurrency : 4)",
        "message": "`prefetch` must be at least `concurrency` (default 4)"
    },
    {
        "rule": "!has(self.prefetch) || (has(self.handler) && !has(self.source.kafka))",
        "message": "`prefetch` must only be set with `handler` and `source.rabbitmq`"
    },
    {
        "rule": "!has(self.handler) || !(has(self.source.redis) || has(self.source.postgres))",
        "message": "`handler` must not be set with `source.redis` or `source.postgres`: set `image` with a program that takes the jobs itself"
    },
    {
        "rule": "has(self.handler) || has(self.image)",
        "message": "`handler` must be set, or `image` with a program that takes the jobs itself"
    },
    {
        "rule": "!has(self.handler) || !(has(self.command) || has(self.args) || has(self.probes) || has(self.uses))",
        "message": "`command`, `args`, `probes` and `uses` must not be set with `handler`"
    }
]))]
pub struct WorkerPoolSpec {
    /// Queue or topic of the jobs.
    pub source: Source,

    /// Service to which the workers send the jobs. Default: none, and `image` is your own consumer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub handler: Option<Handler>,

    /// Number of jobs that each worker runs at the same time. For your own consumer it only tells
    /// the scaler what the program does, and 1 is assumed without it. Default: 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 256))]
    pub concurrency: Option<i32>,

    /// Number of unfinished jobs that each worker takes from the queue, at least `concurrency`. A
    /// higher number hides the latency of the broker, but other workers cannot take these jobs.
    /// Default: the same as `concurrency`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1024))]
    pub prefetch: Option<i32>,

    /// Fixed number of workers. Not allowed with `scale`. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 0, max = 1000))]
    pub replicas: Option<i32>,

    /// Scales the number of workers by the jobs in the queue. Default: a fixed number of
    /// `replicas`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub scale: Option<Scale>,

    /// Time for which a worker that stops can finish its jobs. Unfinished jobs return to the queue.
    /// Default: the `timeout` of the handler, or 30s for your own consumer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("1s", "1h")))]
    pub drain: Option<Duration>,

    /// Steps from one revision of the workers to the next. Default: the defaults of its settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<WorkerRelease>,

    /// Container image of the workers. Without `handler` it is your own consumer, which connects to
    /// the source itself. Default: the worker runtime that Orlop provides.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(length(min = 1, max = 512), regex(pattern = rules::IMAGE))]
    pub image: Option<String>,

    /// Command of your own consumer. Default: the entry point of the image.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 64), inner(length(max = 4096)))]
    pub command: Vec<String>,

    /// Arguments of the command. Default: those of the image, or none if `command` is set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(length(max = 256), inner(length(max = 4096)))]
    pub args: Vec<String>,

    /// Probes of your own consumer. Default: none, and it is ready when it has run for 5 seconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub probes: Option<SidecarProbes>,

    /// Objects that your own consumer connects to beside its source, as for an AppService. Default:
    /// none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schemars(
        length(max = 32),
        extend("x-kubernetes-list-type" = "map", "x-kubernetes-list-map-keys" = ["name"])
    )]
    pub uses: Vec<Use>,

    /// CPU and memory of each worker. Default: requests of 10m CPU and 24Mi memory and a limit of
    /// 128Mi memory, or none for your own consumer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resources: Option<Resources>,

    #[serde(flatten)]
    pub program: ProgramOptions,

    #[serde(flatten)]
    pub extensions: PodExtensions,
}

impl WorkerPoolSpec {
    pub const DEFAULT_CONCURRENCY: i32 = 4;
    pub const DEFAULT_REPLICAS: i32 = 1;

    #[must_use]
    pub fn concurrency(&self) -> i32 {
        let default = self
            .handler
            .as_ref()
            .map_or(1, |_| Self::DEFAULT_CONCURRENCY);
        self.concurrency.unwrap_or(default)
    }

    #[must_use]
    pub fn prefetch(&self) -> i32 {
        self.prefetch.unwrap_or_else(|| self.concurrency())
    }

    /// The objects to which the workers connect: the source first, then the handler or `uses`.
    pub fn targets(&self) -> impl Iterator<Item = UseTarget<'_>> {
        let handler = self
            .handler
            .iter()
            .map(|it| UseTarget::Service(&it.http.service));
        let used = self.uses.iter().filter_map(Use::target);
        [self.source.target()]
            .into_iter()
            .chain(handler)
            .chain(used)
    }

    /// Fixed number of workers. `None` with `scale`.
    #[must_use]
    pub fn fixed_replicas(&self) -> Option<i32> {
        match self.scale {
            Some(_) => None,
            None => Some(self.replicas.unwrap_or(Self::DEFAULT_REPLICAS)),
        }
    }

    #[must_use]
    pub fn drain(&self) -> Duration {
        let timeout = || Some(self.handler.as_ref()?.http.timeout());
        let drain = self.drain.or_else(timeout);
        drain.unwrap_or(HttpHandler::DEFAULT_TIMEOUT)
    }
}

/// Program that handles the jobs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct Handler {
    /// Service that gets each job in a POST request. Status 2xx: the job is done. 429, 503, no
    /// connection, or 502 or 504 within a second: the job is sent again later, and no attempt is
    /// counted. 408, 425, other 5xx or no answer in time: the attempt has failed. Any other status:
    /// the job becomes a dead letter.
    pub http: HttpHandler,
}

/// Service that gets each job in a POST request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct HttpHandler {
    /// Name of the AppService. In an AppPlatform, name of the component.
    #[schemars(length(min = 1, max = 52), regex(pattern = rules::LABEL))]
    pub service: String,
    /// Absolute path of the request, with an optional query.
    #[schemars(length(min = 1, max = 256), regex(pattern = rules::REQUEST_TARGET))]
    pub path: String,
    /// Time limit of one attempt. Default: 30s.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(extend("x-kubernetes-validations" = rules::duration_between("100ms", "10m")))]
    pub timeout: Option<Duration>,
}

impl HttpHandler {
    pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

    #[must_use]
    pub fn timeout(&self) -> Duration {
        self.timeout.unwrap_or(Self::DEFAULT_TIMEOUT)
    }
}

crate::status! {
    /// Last observed state and recorded decisions.
    pub struct WorkerPoolStatus {
        #[serde(flatten)]
        pub record: ReleaseRecord,
        /// Claims of the shared volumes that any of its revisions still mounts.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pub shared_claims: Vec<String>,
        /// Last decision about the number of workers, with its inputs.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub scaling: Option<ScalingDecision>,
        /// Number of existing workers of the active revision.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub replicas: Option<i32>,
        /// Number of ready workers of the active revision.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub ready_replicas: Option<i32>,
        /// Label selector of the active revision's pods, for autoscalers.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub selector: Option<String>,
        /// A problem with `source.redis` that does not stop the workers, such as a queue that has never appeared.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub warning: Option<String>,
        /// Values in use, including defaults.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        pub effective: Option<EffectivePool>,
    }
}

/// Decision on the number of workers, with all its inputs. The result is between `min` and `max`:
/// `(arrivals x serviceTime / utilisation + backlog x serviceTime / drainWithin) / concurrency`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct ScalingDecision {
    /// Desired number of workers.
    pub desired: i32,
    /// What determined the number.
    pub reason: ScalingReason,
    /// Number of jobs that waited in the queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready: Option<i64>,
    /// Number of jobs that workers had taken and not finished.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unacknowledged: Option<i64>,
    /// Number of these jobs that no worker had started.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backlog: Option<i64>,
    /// New jobs per second, a decimal number such as `12.5`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub arrivals_per_second: Option<String>,
    /// Percentage of the workers' time that was planned for new jobs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub utilisation_percent: Option<i32>,
    /// Time in which the backlog should be finished.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drain_within: Option<Duration>,
    /// Duration of one job.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_time: Option<Duration>,
    /// Source of `serviceTime`: `Expected` is `scale.expectedServiceTime`, `Measured` comes from
    /// the workers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub service_time_from: Option<ServiceTimeSource>,
    /// Number of jobs that each worker ran at the same time.
    pub concurrency: i32,
    /// Time of the decision.
    pub decided_at: Time,
}

/// What determined the number of workers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum ScalingReason {
    /// The number is fixed by `replicas`.
    Fixed,
    /// The workers keep up with new jobs and finish the backlog in time.
    Load,
    /// The load needs fewer workers than `min`.
    Minimum,
    /// The load needs more workers than `max`.
    Maximum,
    /// Fewer workers would be enough, but not for long enough yet.
    Settling,
    /// Fewer workers would be enough, but jobs are running.
    InFlight,
    /// The statistics of the broker are missing or old, so the number stays.
    StatisticsMissing,
}

/// Source of the duration of a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub enum ServiceTimeSource {
    Expected,
    Measured,
}

/// Values in use, including the defaults.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct EffectivePool {
    /// Container image of the workers.
    pub image: String,
    /// Number of jobs that each worker runs at the same time.
    pub concurrency: i32,
    /// Number of unfinished jobs that each worker takes from the queue. Absent for Kafka and for your
    /// own consumer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prefetch: Option<i32>,
    /// Minimum number of workers.
    pub min: i32,
    /// Maximum number of workers. For Kafka it is at most the number of partitions.
    pub max: i32,
    /// Time limit of one attempt. Absent for your own consumer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub timeout: Option<Duration>,
    /// Time for which a worker that stops can finish its jobs.
    pub drain: Duration,
    /// Volume that only one node can mount. A release stops the previous revision before it starts
    /// the next one. Absent without such a volume.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exclusive_volume: Option<String>,
}
