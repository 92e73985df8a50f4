//! WorkerPool: workers on one queue or topic. Their number follows the queue.

mod build;
mod flows;
mod job_queues;
mod minimums;
mod observation;
mod pod;
mod rq_scheduler;
pub mod scaler;
mod source;
mod source_problems;
mod status;
mod validate;

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{
    api::{apps::v1::Deployment, core::v1::Pod},
    apimachinery::pkg::apis::meta::v1::Time,
};
use orlop_contract::HEALTH_PORT;
use orlop_crds::{
    BindingReference, CommonStatus as _, RootCause, WorkerPool, WorkerPoolStatus,
    environment::Rules,
    release::{ReleaseRecord, ReleaseStrategy},
    worker_pool::{ScalingDecision, ScalingReason},
};

pub use crate::protocols::window::{History, NewestSample, STALE_AFTER, Sample, Window};
pub use crate::protocols::workers::reading::{Worker, WorkerReading};

use self::{
    scaler::{ScalerInput, ScalerOutput, StatisticsState},
    source::{Declaration, Polled},
    status::View,
    validate::{Size, ValidatedPool},
};
use crate::{
    BrokenRule, Invalid, Kind, Needs, Object, ObjectName, Observed, Reconcile, Report, Settings,
    Sources, WorkersSource, Writes,
    engine::{is_unwatched, next_while_starting, present_reason, remedy, rules, soon},
    kinds::{broker, cache},
    kube::stable::whole_second,
    program::{
        bindings,
        configuration::{self, Configuration},
        revision::Revision,
        revision_template::{self, Template},
        volumes::ExclusiveClaims,
    },
    protocols::window,
    quota::{self, QuotaHeadroom},
    release::{self, DesiredRelease, ReleasePolicy},
};

/// Time for the kubelet to report that a worker has ended, after the time for its jobs.
const STOP_MARGIN_SECS: u64 = 30;

impl Reconcile for WorkerPool {
    type Valid = ValidatedPool;

    const FIELD_MANAGER: &'static str = "orlop-workerpool";
    const CHILDREN: &'static [Kind] = &[
        Kind::ConfigMap,
        Kind::Secret,
        Kind::PersistentVolumeClaim,
        Kind::ControllerRevision,
        Kind::Deployment,
    ];

    fn validate(&self, settings: &Settings) -> Result<ValidatedPool, Invalid> {
        validate::validate(self, settings)
    }

    fn references(pool: &ValidatedPool) -> Vec<ObjectName> {
        pool.targets()
            .into_iter()
            .map(bindings::object_name)
            .collect()
    }

    fn unwatched(pool: &ValidatedPool, observed: &Observed) -> Vec<ObjectName> {
        let mut names = pool
            .sources
            .to_read(&pool.identity.name, &pool.record, observed);
        names.extend(pool.mounter().claim_names(observed));
        let binding = || vec![BindingReference::of(&pool.tier.name).name];
        let secrets = pool
            .source
            .broker()
            .map_or_else(binding, broker::secrets_of_clients);
        names.extend(ObjectName::secrets(secrets));
        names
    }

    fn needs(pool: &ValidatedPool, observed: &Observed) -> Needs {
        Needs {
            pods_with_claims: !pool.is_idle && pool.mounter().may_acquire(observed),
            sources: Sources {
                // Only Orlop's own runtime has statistics.
                workers: pool.handler().and_then(|_| workers(observed)),
                ..source::sources(pool, observed)
            },
            certificate: None,
        }
    }

    fn refusal(pool: &ValidatedPool, observed: &Observed) -> Option<Invalid> {
        if let Some(invalid) = bindings::wrong_engine(pool.targets(), observed) {
            return Some(invalid);
        }
        if let Some(source) = &pool.source.redis
            && let Some(tier) = observed.cache(&source.cache)
            && let Err(invalid) =
                cache::check_for_jobs("source.redis.cache", &source.cache, &tier.spec)
        {
            return Some(invalid);
        }
        let conflict = pool
            .conflict()
            .filter(|_| !pool.extensions.volumes.is_empty())?;
        let spec = source::declaration(pool, observed).map(|queue| build::revision(pool, &queue));
        pool.mounter()
            .refusal(spec.as_ref(), Some(conflict), observed)
    }

    fn broken_rules(&self, _: &ValidatedPool, rules: &Rules, _: &Observed) -> Vec<BrokenRule> {
        rules::broken_rules(&self.clone().into(), rules)
    }

    fn releases(status: &WorkerPoolStatus) -> Option<&ReleaseRecord> {
        Some(&status.record)
    }

    fn field(&self, setting: &str, _: &RootCause) -> Option<String> {
        remedy::within("spec", &["handler", "probes", "source"], setting)
            .or_else(|| remedy::of_program("spec", &self.spec.extensions, setting))
    }

    fn plan(
        pool: &ValidatedPool,
        recorded: Option<&WorkerPoolStatus>,
        observed: &Observed,
        now: Timestamp,
    ) -> Report<WorkerPoolStatus> {
        let known = release::without_messages(&pool.record);
        let declared = Declared::new(pool, observed);
        let scaling = recorded.and_then(|status| status.scaling.as_ref());
        let polled = Polled::of(pool, observed, now);
        let size = source::size(pool, observed, polled, now);
        let decision = decide(pool, (&size, polled), scaling, observed, now);
        let pruning = recorded.map_or_default(WorkerPoolStatus::pruning);
        let policy = declared.policy(pool, observed);
        let release = declared.revision.as_ref().map(|revision| {
            let desired = DesiredRelease {
                revision: revision.clone(),
                replicas: decision.record.desired,
                policy: policy.clone(),
                command: pool.command.clone(),
                instead: declared.configuration.instead.clone(),
            };
            let quota_headroom = quota_headroom(pool, revision, &declared, observed);
            let observation =
                observation::observe(pool, &declared, observed, pruning, quota_headroom);
            let mut decision = release::step(&desired, &observation, &known, now);
            let exclusive = &declared.exclusive;
            exclusive.start_after_others(&mut decision.run, policy.stops_old_first, observed);
            rq_scheduler::replace_worker(&mut decision, polled, observed, now);
            decision
        });
        let record = release.as_ref().map_or(&known, |release| &release.record);
        let is_recorded = *record == known && scaling == Some(&decision.record);

        let view = View {
            pool,
            declared: &declared,
            record,
            policy: &policy,
            decision: &decision,
            size: &size,
            polled,
            observed,
            now,
        };
        let (mut status, readiness) = (view.status(recorded), view.readiness(recorded));
        status.flows = flows::running(pool, declared.current(), record, observed);
        let reason = present_reason(readiness.as_ref(), recorded);
        let wakes = [
            decision.wake_at,
            pool.minimums.next_check(now),
            release.as_ref().and_then(|release| release.wake_at),
            reason.and_then(|reason| next_while_starting(reason, now)),
            reason.is_some_and(is_unwatched).then(|| soon(now)),
        ];
        let writes = match objects(pool, &declared, release.as_ref(), observed) {
            Ok(objects) if is_recorded => {
                let keep = keep(pool, record, &objects, observed);
                Writes::new(objects, keep, recorded, observed)
            }
            // This pass records the decision, and the next one acts on it.
            Ok(objects) => {
                Writes::none(&keep(pool, record, &objects, observed), recorded, observed)
            }
            Err(error) => Writes {
                error: Some(error),
                ..Writes::none(&keep(pool, record, &[], observed), recorded, observed)
            },
        };
        Report {
            conditions: readiness.iter().map(|it| view.released(it)).collect(),
            notices: status::notices(recorded, &status),
            wake_at: wakes.into_iter().flatten().min(),
            deadline: policy.deadline,
            ..Report::new(status, readiness, writes)
        }
    }
}

/// What the pool's spec, its queue and the values that it refers to declare.
struct Declared {
    /// Declaration of the queue in the spec of its broker.
    queue: Option<Declaration>,
    revision: Option<Revision>,
    configuration: Configuration,
    /// Claims that keep two revisions from running together.
    exclusive: ExclusiveClaims,
}

impl Declared {
    fn new(pool: &ValidatedPool, observed: &Observed) -> Self {
        let name = &pool.identity.name;
        let queue = source::declaration(pool, observed);
        let declared = queue.as_ref().map(|queue| {
            let spec = build::revision(pool, queue);
            configuration::declare(&spec, &pool.sources, name, &pool.record, observed)
        });
        let (revision, configuration) = match declared {
            Some((revision, configuration)) => (Some(revision), configuration),
            // Without the declaration of the queue, the present workers continue.
            None => (release::active(&pool.record), Configuration::default()),
        };
        Self {
            queue,
            revision,
            configuration,
            exclusive: ExclusiveClaims::new(&pool.mounter(), observed),
        }
    }

    /// The revision of the present spec. Without the queue, `revision` is that of an earlier one.
    fn current(&self) -> Option<&Revision> {
        self.queue.as_ref().and(self.revision.as_ref())
    }

    fn policy(&self, pool: &ValidatedPool, observed: &Observed) -> ReleasePolicy {
        let policy = ReleasePolicy::of_workers(&pool.release, stop(pool));
        let revision = self.revision.as_ref();
        if revision.is_some_and(|it| self.exclusive.are_shared(it, &pool.record, observed)) {
            policy.stopping_old_first()
        } else {
            policy
        }
    }
}

/// All running workers with an address. A worker that is stopping still finishes its jobs.
fn workers(observed: &Observed) -> Option<WorkersSource> {
    let address = |pod: &Pod| -> Option<(String, IpAddr)> {
        let status = pod.status.as_ref()?;
        let runs = status.phase.as_deref() == Some("Running");
        let address = status.pod_ip.as_deref().filter(|_| runs)?;
        Some((pod.metadata.name.clone()?, address.parse().ok()?))
    };
    let mut pods: Vec<_> = observed.pods.iter().filter_map(address).collect();
    pods.sort();
    (!pods.is_empty()).then_some(WorkersSource {
        pods,
        port: HEALTH_PORT,
    })
}

/// Free quota for workers of the declared revision. Unlimited without a template, since no worker
/// can start then.
fn quota_headroom(
    pool: &ValidatedPool,
    revision: &Revision,
    declared: &Declared,
    observed: &Observed,
) -> QuotaHeadroom {
    if observed.quotas.is_empty() {
        return QuotaHeadroom::default();
    }
    let template = template(pool, revision, declared, observed).ok().flatten();
    template.map_or_else(QuotaHeadroom::default, |template| {
        QuotaHeadroom::of(&observed.quotas, &template.pod)
    })
}

/// Longest time until the workers of a revision have ended. Workers on a lost node are ignored
/// after it.
fn stop(pool: &ValidatedPool) -> SignedDuration {
    let secs = build::stop_secs(pool).saturating_add(STOP_MARGIN_SECS);
    SignedDuration::from_secs(i64::try_from(secs).unwrap_or(i64::MAX))
}

fn decide(
    pool: &ValidatedPool,
    (size, polled): (&Size, Option<Polled<'_>>),
    recorded: Option<&ScalingDecision>,
    observed: &Observed,
    now: Timestamp,
) -> ScalerOutput {
    let policy = match size {
        Size::Scaled(policy) => policy,
        Size::Fixed(replicas) => return fixed(*replicas, pool.concurrency, recorded, now),
    };
    let workers = observed.snapshots.workers.as_ref();
    let workers = workers.and_then(|snapshot| Some(&snapshot.answer.as_ref()?.value));
    // Kubernetes chooses the pods that stop, so a long job occupies all of them.
    let counted = polled.and_then(|polled| polled.job_queues);
    let all_occupied = counted.and_then(|reading| reading.has_long_job.then_some(u64::MAX));
    let input = ScalerInput {
        window: polled.and_then(|polled| polled.window),
        service_time: workers.and_then(|reading| reading.service_time),
        in_flight: all_occupied.or(workers.map(WorkerReading::in_flight)),
        // During a release both revisions have the same size.
        replicas: observed.deployments().filter_map(replicas).max(),
    };
    scaler::decide(policy, recorded, &input, now)
}

/// Replicas in the spec of a Deployment that is not being deleted.
fn replicas(deployment: &Deployment) -> Option<u32> {
    if deployment.metadata.deletion_timestamp.is_some() {
        return None;
    }
    u32::try_from(deployment.spec.as_ref()?.replicas?).ok()
}

fn fixed(
    replicas: u32,
    concurrency: u16,
    recorded: Option<&ScalingDecision>,
    now: Timestamp,
) -> ScalerOutput {
    let desired = i32::try_from(replicas).unwrap_or(i32::MAX);
    let same = recorded
        .filter(|recorded| recorded.desired == desired && recorded.reason == ScalingReason::Fixed);
    let record = same.cloned().unwrap_or_else(|| ScalingDecision {
        desired,
        reason: ScalingReason::Fixed,
        ready: None,
        unacknowledged: None,
        backlog: None,
        arrivals_per_second: None,
        utilisation_percent: None,
        drain_within: None,
        service_time: None,
        service_time_from: None,
        concurrency: concurrency.into(),
        decided_at: Time(whole_second(now)),
    });
    ScalerOutput {
        record,
        statistics: StatisticsState::Current,
        wake_at: None,
    }
}

/// Empty while the queue's declaration and all revisions are unknown.
fn objects(
    pool: &ValidatedPool,
    declared: &Declared,
    release: Option<&release::Decision>,
    observed: &Observed,
) -> Result<Vec<Object>, serde_json::Error> {
    let Some(release) = release else {
        return Ok(Vec::new());
    };
    let mut templates = BTreeMap::new();
    let taken_back = release::taken_back(&release.record);
    for revision in release.run.keys().chain(&taken_back) {
        if let Some(template) = template(pool, revision, declared, observed)? {
            let users = template.users.clone().with_refused(revision, observed);
            templates.insert(revision.clone(), template.with_users(users));
        }
    }
    let sizes = &release.run;
    Ok(build::objects(pool, declared, &templates, sizes, observed))
}

/// Stored pod template of a revision. `None` if it exists nowhere any more.
fn template(
    pool: &ValidatedPool,
    revision: &Revision,
    declared: &Declared,
    observed: &Observed,
) -> Result<Option<Template>, serde_json::Error> {
    let name = build::revision_name(pool, revision);
    let is_declared = declared.revision.as_ref() == Some(revision);
    let noted = declared.configuration.note.clone().filter(|_| is_declared);
    let template = if let Some(kept) = Template::kept(&name, observed) {
        Some(kept)
    } else if let Some(queue) = declared.queue.as_ref().filter(|_| is_declared) {
        let mut pod = pod::template(pool, declared, revision, queue)?;
        quota::add_required_limits(&mut pod, &observed.quotas);
        let template = Template::new(&name, pod, observed);
        Some(template.with_copies(declared.configuration.stored()))
    } else {
        let renewed = declared.configuration.renewed(revision);
        renewed.or_else(|| Template::running(&name, observed))
    };
    let template = match template {
        Some(it) if declared.current() == Some(revision) => {
            Some(it.with_flows(flows::declared(pool)))
        }
        other => other,
    };
    Ok(template.map(|template| match noted {
        Some(values) => template.with_values(Some(values)),
        None => template,
    }))
}

/// The desired objects and the history of revisions. All objects while nothing is known.
fn keep(
    pool: &ValidatedPool,
    record: &ReleaseRecord,
    objects: &[Object],
    observed: &Observed,
) -> BTreeSet<ObjectName> {
    if objects.is_empty() {
        return observed.children.iter().map(Object::name).collect();
    }
    let limit = pool.release.history;
    let limit = limit.unwrap_or(ReleaseStrategy::DEFAULT_HISTORY);
    let history = revision_template::history(&pool.identity.name, record, limit, observed);
    let mut kept: BTreeSet<_> = objects.iter().map(Object::name).chain(history).collect();
    kept.extend(configuration::keep(&kept, observed));
    kept
}
